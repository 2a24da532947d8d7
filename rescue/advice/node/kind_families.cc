#include "rescue/advice/node/kind_families.h"

#include "rescue/common/base/step_list.h"

namespace rescue::node::table {

std::map<std::string, std::string> TlsIn(std::string_view directory, TlsNames client,
                                         TlsNames peer) {
  std::map<std::string, std::string> files;
  for (const auto& [prefix, names] : {std::pair("", client), std::pair("peer-", peer)}) {
    const auto add = [&](std::string_view flag, std::string_view name, std::string_view type) {
      files[fmt::format("{}{}", prefix, flag)] = fmt::format("{}/{}.{}", directory, name, type);
    };
    add("trusted-ca-file", names.ca, "crt");
    add("cert-file", names.certificate, "crt");
    add("key-file", names.certificate, "key");
  }
  return files;
}

namespace {

constexpr const char* kPauseCluster =
    "kubectl -n {namespace} patch clusters.cluster.x-k8s.io {cluster} --type=merge -p "
    R"('{"spec":{"paused":true}}')";
constexpr const char* kResumeCluster =
    "kubectl -n {namespace} patch clusters.cluster.x-k8s.io {cluster} --type=merge -p "
    R"('{"spec":{"paused":false}}')";
constexpr const char* kListClusters = "kubectl get clusters.cluster.x-k8s.io -A";

// Only their own restore makes K3s and RKE2 replace server/tls and server/cred with what is stored in
// etcd (pkg/cluster/bootstrap.go). It gets a snapshot of our result, which has the revision bump.
Steps OwnRestore(const char* reset) {
  return {
      Heading("restore the cluster's certificates too, or the server exits, or creates new CAs "
              "that no agent trusts"),
      At("in {usual_settings}", Sentence("set `token` to the content of {usual_home}/server/token "
                                         "on the old server, and remove `server`; do the same in "
                                         "any drop-in, unit or environment file that sets them")),
      Here("etcd-rescue snapshot save {usual_home}/server/db/etcd --out "
           "{usual_home}/server/db/restored.db"),
      Here(Explained("the reset does not read the unit, so add any of its options that are "
                     "missing here, except --server",
                     reset))};
}

// Nothing is moved unless the archive has the certificates.
Step TakeK0sCertificates() {
  return Destroying(
      Destroys::kNewDirectory,
      Here(Explained("unless {usual_home}/pki is this cluster's, take it from the archive of `k0s "
                     "backup`, or k0s creates new CAs that no client trusts",
                     "tar -tzf {archive} pki/ca.crt && "
                     "(test ! -e {home}/pki || mv {home}/pki /root/pki-$(date +%s)) && "
                     "mkdir {home}/pki && tar -xzf {archive} -C {home} pki")));
}

void Inherit(const KindLayout& family, KindLayout& row) {
  if (row.supervisor == Supervisor::kUnknown) row.supervisor = family.supervisor;
  if (row.supervision == Supervision()) row.supervision = family.supervision;
  for (const auto text :
       {&KindLayout::data_directory, &KindLayout::manifest, &KindLayout::unit,
        &KindLayout::tombstone, &KindLayout::name_file, &KindLayout::sqlite,
        &KindLayout::annotation, &KindLayout::config_map, &KindLayout::keys_read_first}) {
    if ((row.*text).empty()) row.*text = family.*text;
  }
  if (row.form == ManifestForm::kPod) row.form = family.form;
  if (row.home.usual.empty()) row.home = family.home;
  if (row.places.empty()) row.places = family.places;
  if (row.program == "etcd") row.program = family.program;
  if (row.without_etcd.settings.front().empty()) row.without_etcd = family.without_etcd;
  if (row.members.variable.empty()) row.members = family.members;
  if (row.tls.empty()) row.tls = family.tls;
  if (row.log.file.empty() && row.log.journal.empty()) row.log = family.log;
  if (row.clusters_by_port.empty()) row.clusters_by_port = family.clusters_by_port;
  row.has_fixed_names = row.has_fixed_names || family.has_fixed_names;
  row.checks_own_address = row.checks_own_address || family.checks_own_address;
}

void Inherit(const KindProcedures& family, KindProcedures& row) {
  if (row.start.empty()) row.start_note = family.start_note;
  if (row.renew.empty()) row.has_kubeadm_certificates = family.has_kubeadm_certificates;
  if (row.hold_back.empty()) row.has_cluster_object = family.has_cluster_object;
  if (row.manager.name.empty()) row.manager = family.manager;
  if (!family.etcdctl.program.empty() && row.etcdctl.program.empty()) row.etcdctl = family.etcdctl;
  std::ranges::copy(family.lookups, std::back_inserter(row.lookups));
  for (const auto text : {&KindProcedures::stop_script, &KindProcedures::stopped_manifests,
                          &KindProcedures::undone_by}) {
    if ((row.*text).empty()) row.*text = family.*text;
  }
  for (const auto text :
       {&KindProcedures::stop, &KindProcedures::is_stopped, &KindProcedures::start,
        &KindProcedures::resume, &KindProcedures::hold_back, &KindProcedures::no_etcdctl,
        &KindProcedures::edited_in}) {
    if ((row.*text).empty()) row.*text = family.*text;
  }
  for (const auto steps :
       {&KindProcedures::first_start, &KindProcedures::restart, &KindProcedures::renew,
        &KindProcedures::others, &KindProcedures::set_aside}) {
    if ((row.*steps).empty()) row.*steps = family.*steps;
  }
}

}  // namespace

NodeKind With(const NodeKind& family, NodeKind row) {
  Inherit(family, row);
  Inherit(family.procedures, row.procedures);
  return row;
}

// A static pod, as kubeadm makes it.
NodeKind PodFamily() {
  return {{.data_directory = "/var/lib/etcd",
           .manifest = kPodManifest,
           .supervisor = Supervisor::kKubelet},
          {.stop = kMoveManifestAway,
           .stopped_manifests = "/root",
           .is_stopped = kPodIsStopped,
           .start = kMoveManifestBack,
           .restart = {Here("crictl stop $(crictl ps -q --name '^kube-')"),
                       At("then on every node", Command("systemctl restart kubelet"))},
           .renew = {At("on each control plane node", Command("kubeadm certs renew all"))},
           .has_kubeadm_certificates = true,
           .etcdctl = {.exec = "crictl exec",
                       .program = "$(crictl ps -q --name '^{usual_container}$') etcdctl",
                       .endpoint = "https://127.0.0.1:2379",
                       .tls = "--cacert=/etc/kubernetes/pki/etcd/ca.crt "
                              "--cert=/etc/kubernetes/pki/etcd/server.crt "
                              "--key=/etc/kubernetes/pki/etcd/server.key",
                       .needs_crictl = true,
                       .told = Told::kInContainer}}};
}

NodeKind UnitFamily() {
  return {{.data_directory = "/var/lib/etcd",
           .form = ManifestForm::kVariables,
           .unit = "etcd",
           .supervisor = Supervisor::kSystemd},
          {.stop = "systemctl stop {unit}",
           .is_stopped = kUnitIsStopped,
           .start = "systemctl start {usual_unit}"}};
}

NodeKind ClusterApiFamily() {
  return {{},
          {// A paused cluster deletes nothing yet.
           .others = {DeleteMachine(
                          "in the management cluster",
                          Sentence("kubectl -n {namespace} delete machine --wait=false, naming the "
                                   "Machines of all lost nodes in one command")),
                      InLine("then", kResumeCluster),
                      Sentence("Cluster API then creates new machines, one at a time")},
           .manager = {.name = "Cluster API",
                       .replace = {DeleteMachine(
                           "in the management cluster",
                           Command("kubectl -n {namespace} delete machine {machine}"))}},
           .undone_by = "Cluster API may also replace this machine while the cluster is unhealthy",
           .hold_back = kPauseCluster,
           .resume = kResumeCluster,
           .has_cluster_object = true,
           .lookups = {{"namespace", kListClusters},
                       {"cluster", kListClusters},
                       {"machine", "kubectl -n {namespace} get machines -o wide"}}}};
}

// Rancher manages its machines through Cluster API's objects.
NodeKind RancherFamily() {
  const NodeKind rancher = {
      {},
      {.others = {At("in the Rancher management cluster", Command(kResumeCluster)),
                  DeleteMachine(
                      "in Rancher",
                      Sentence("delete the machines of all lost nodes; Rancher creates new ones"))},
       .manager = {.name = "Rancher",
                   .replace = {DeleteMachine(
                       "in Rancher",
                       Sentence("delete the machine of {node}; Rancher creates a new one"))}},
       .undone_by = "Rancher may also replace this machine while the cluster is unhealthy"}};
  return With(ClusterApiFamily(), rancher);
}

NodeKind K3sFamily() {
  return {
      {.data_directory = "/var/lib/rancher/k3s/server/db/etcd",
       .manifest = "/var/lib/rancher/k3s/server/db/etcd/config",
       .form = ManifestForm::kYaml,
       .unit = "k3s",
       .home = {"/var/lib/rancher/k3s", "--data-dir", "-d", "K3S_DATA_DIR",
                "/etc/rancher/k3s/config.yaml"},
       .program = "k3s-server",
       .supervisor = Supervisor::kSystemd,
       .tombstone = "tombstone",
       .name_file = "name",
       .sqlite = "/var/lib/rancher/k3s/server/db/state.db",
       .annotation = "k3s.io/node-args",
       .without_etcd = {{"--datastore-endpoint", "--disable-etcd"}},
       .members = {"--server", "-s", "K3S_URL"},
       .tls = TlsIn("/var/lib/rancher/k3s/server/tls/etcd", {"server-ca", "server-client"},
                    {"peer-ca", "peer-server-client"}),
       .log = {.format = LogFormat::kShared, .file = "/var/log/k3s.log", .flag = "--log"},
       .checks_own_address = true,
       .keys_read_first = "/bootstrap/"},
      {.stop = "systemctl stop {unit}",
       .is_stopped = kUnitIsStopped,
       .start = "systemctl start {usual_unit}",
       .first_start = OwnRestore(
           "k3s server{home_option}{unit_options} --cluster-reset "
           "--cluster-reset-restore-path={usual_home}/server/db/restored.db --etcd-s3=false"),
       .renew = {At("on each server", Command("systemctl restart {unit}"))},
       // A server that still runs would join by itself as soon as its node is deleted.
       .others = {StopAndMoveData("systemctl stop {unit}", "{home}/server/db/etcd"), ConfirmReset(),
                  DeletesNode(Here("k3s kubectl delete node {node} --ignore-not-found")),
                  Here("cat {usual_home}/server/token"),
                  There(Sentence("in {usual_settings}, set `token` to the token printed "
                                 "above and `server` to https://{here}:6443 (and take --server and "
                                 "--cluster-init out of the unit, then run "
                                 "systemctl daemon-reload)")),
                  There("systemctl start {usual_unit}")},
       // It promotes and evicts learners, and checks the member's name at each start (pkg/etcd/etcd.go).
       .manager = {.name = "K3s", .continues_with_others = true},
       .etcdctl = {.program = "etcdctl",
                   .tls = "--cacert={usual_home}/server/tls/etcd/server-ca.crt "
                          "--cert={usual_home}/server/tls/etcd/client.crt "
                          "--key={usual_home}/server/tls/etcd/client.key",
                   .told = Told::kByRow},
       .no_etcdctl = kBringEtcdctl,
       .edited_in = "{usual_settings}"}};
}

NodeKind Rke2Family() {
  return {
      {.data_directory = "/var/lib/rancher/rke2/server/db/etcd",
       .manifest = "/var/lib/rancher/rke2/server/db/etcd/config",
       .form = ManifestForm::kYaml,
       .unit = "rke2-server",
       .home = {"/var/lib/rancher/rke2", "--data-dir", "-d", "RKE2_DATA_DIR",
                "/etc/rancher/rke2/config.yaml"},
       .supervisor = Supervisor::kSystemd,
       .has_fixed_names = true,
       .tombstone = "tombstone",
       .name_file = "name",
       .annotation = "rke2.io/node-args",
       .without_etcd = {{"--datastore-endpoint", "--disable-etcd"},
                        "/var/lib/rancher/rke2/agent",
                        "/var/lib/rancher/rke2/server"},
       .members = {"--server", "-s", "RKE2_URL"},
       .tls = TlsIn("/var/lib/rancher/rke2/server/tls/etcd", {"server-ca", "server-client"},
                    {"peer-ca", "peer-server-client"}),
       .checks_own_address = true,
       .keys_read_first = "/bootstrap/"},
      {.stop = "systemctl stop {unit}; {stop_script}",
       .stop_script = "rke2-killall.sh",
       .is_stopped = "pgrep -x etcd prints nothing",
       .start = "systemctl start {usual_unit}",
       .first_start = OwnRestore(
           "rke2 server{home_option}{unit_options} --cluster-reset "
           "--cluster-reset-restore-path={usual_home}/server/db/restored.db --etcd-s3=false"),
       .renew = {At("on each server", Command("systemctl restart {unit}"))},
       .others = {StopAndMoveData("systemctl stop {unit}; {stop_script}", "{home}/server/db/etcd"),
                  ConfirmReset(),
                  DeletesNode(
                      Here("{usual_home}/bin/kubectl --kubeconfig /etc/rancher/rke2/rke2.yaml "
                           "delete node {node} --ignore-not-found")),
                  Here("cat {usual_home}/server/token"),
                  There(Sentence("in {usual_settings}, set `token` to the token "
                                 "printed above and `server` to https://{here}:9345 (and take "
                                 "--server and --cluster-init out of the unit, then run "
                                 "systemctl daemon-reload)")),
                  There("systemctl start {usual_unit}")},
       .manager = {.name = "RKE2", .continues_with_others = true},
       .etcdctl = {.exec = "{usual_home}/bin/crictl -c "
                           "{usual_home}/agent/etc/crictl.yaml exec",
                   .program = "$({usual_home}/bin/crictl -c "
                              "{usual_home}/agent/etc/crictl.yaml ps -q --name '^etcd$') etcdctl",
                   .tls = "--cacert={usual_home}/server/tls/etcd/server-ca.crt "
                          "--cert={usual_home}/server/tls/etcd/server-client.crt "
                          "--key={usual_home}/server/tls/etcd/server-client.key",
                   .told = Told::kByRow},

       .edited_in = "{usual_settings}"}};
}

NodeKind K0sFamily(const char* show_service, const char* start) {
  const Steps reset = {
      There(Explained("note the controller's flags, because the reset deletes its service",
                      show_service)),
      // The reset would only unmount a disk that has etcd's directory.
      Destroying(Destroys::kDataDirectory,
                 There("k0s stop; rm -rf {home}/etcd/member; k0s reset{home_option}")),
      ConfirmReset()};
  const Steps join = {
      Here("k0s token create --role=controller"),
      There(Sentence("save the printed token in a file named token, and check that "
                     "port 2380 of {here} is reachable (before k0s 1.35.5 a new "
                     "member votes at once, so writes fail until it is running)")),
      There(Sentence("k0s install controller{home_option} --token-file token, with its previous "
                     "flags (such as --enable-worker)")),
      There(start)};
  const auto reset_and_join = [&](Steps between) {
    Steps steps = reset;
    Append(steps, std::move(between));
    Append(steps, join);
    return steps;
  };
  return {
      {.data_directory = "/var/lib/k0s/etcd",
       .manifest = "/etc/k0s/k0s.yaml",
       .form = ManifestForm::kK0s,
       .unit = "k0scontroller",
       .home = {"/var/lib/k0s", "--data-dir", "", "", ""},
       .supervisor = Supervisor::kSystemd,
       .has_fixed_names = true,
       .sqlite = "/var/lib/k0s/db/state.db",
       .annotation = "k0sproject.io/",
       .members = {.variable = "externalAddress"},
       .tls = TlsIn("/var/lib/k0s/pki/etcd", {"ca", "server"}, {"ca", "peer"}),
       .log = {.format = LogFormat::kShared}},
      {.stop = "systemctl stop {unit}",
       .is_stopped = kUnitIsStopped,
       .start = start,
       .first_start =
           {TakeK0sCertificates(),
            Here(Sentence("if it has no service yet: k0s install controller{home_option}, with the "
                          "old controller's flags and the archive's k0s.yaml"))},
       .renew = {At("on each controller", Command("systemctl restart {unit}"))},
       .others = reset_and_join({}),
       .manager = {.name = "k0s",
                   .replace = reset_and_join(
                       {Here("k0s etcd leave --peer-address {address}"),
                        Here(Sentence("if it reports that the peer is not found, the member has "
                                      "already been removed"))})},
       // The reset deletes all of k0s' directory, and so also the copies beside etcd's data.
       .set_aside = {There("k0s stop; d=/root/k0s-$(date +%s); mkdir -m 700 $d && "
                           "cp -aL {home}/etcd* $d")},
       .lookups = {{"address", "k0s etcd member-list"},
                   {"archive", "find / -xdev -name 'k0s_backup*.tar.gz'"}},
       .etcdctl =
           {.program = "etcdctl",
            .tls = "--cacert={usual_home}/pki/etcd/ca.crt --cert={usual_home}/pki/etcd/server.crt "
                   "--key={usual_home}/pki/etcd/server.key",
            .told = Told::kByRow},

       .no_etcdctl = kBringEtcdctl}};
}

// etcd in a StatefulSet. Scaling starts number 0, whichever the survivor is.
NodeKind SetFamily() {
  return {{.supervisor = Supervisor::kStatefulSet, .supervision = kRestartedPod, .places = kRoot},
          {.stop = kRunNoPod,
           .is_stopped = "kubectl -n {namespace} get pods lists no {statefulset}-N",
           .start_note = "run only the survivor's pod (ordinal {n})",
           .start = kRunOnlySurvivor,
           .others = {Command("kubectl -n {namespace} exec {survivor} -- etcdctl member add {name} "
                              "--peer-urls={url}"),
                      DeleteClaim(),
                      Sentence("then patch `replicas` and `ordinals.start` again so that the new "
                               "member's pod also runs, with --initial-cluster-state=existing"),
                      // In a cluster without writes, etcd 3.6 waits for a Raft entry.
                      Explained("if the new member logs \"too many requests\"",
                                "kubectl -n {namespace} exec {survivor} -- etcdctl alarm list")},
           .set_aside = {Explained(
               "keep the old volumes when their claims are deleted",
               "kubectl -n {namespace} get pvc {template}-{lost_pods} -o jsonpath='{..volumeName}' "
               "| xargs kubectl patch pv -p "
               R"('{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}')")},
           .lookups = {{"name", "kubectl -n {namespace} get pvc"}}}};
}

// Where /mnt cannot be written to, as on Container-Optimized OS, its volumes are below /mnt/disks.
NodeKind KopsFamily() {
  return {
      {.name = "kops",
       .data_directory = "/mnt/*/data/*",
       .signs = {"/mnt/*/state"},
       .supervisor = Supervisor::kKubelet,
       .supervision = kAlwaysRunning,
       .places = kKopsVolume,
       .names_current = "/mnt/*/state",
       .clusters_by_port = {{2380, "main"}, {2381, "events"}, {2382, "cilium"}}},
      {.stop = "mv /etc/kubernetes/manifests/etcd-{cluster}*.manifest /root/",
       .stopped_manifests = "/root",
       .is_stopped = "this cluster's etcd has exited",
       .start = "mv /root/etcd-{cluster}*.manifest /etc/kubernetes/manifests/",
       .others = {There(
           Sentence("start the machine with new etcd volumes; it joins automatically"))},
       .manager = {.name = "the etcd-manager of kOps",
                   .replace = {DeleteMachine(
                       "in the cloud",
                       Sentence("replace this machine and its etcd volumes with "
                                "empty ones; the new machine joins automatically"))}},
       .set_aside = {At("in the cloud", Sentence("take snapshots of this machine's etcd volumes"))},
       .undone_by = "if the volumes of an old control plane node are attached again, that node can "
                    "revert the rescue: first take snapshots of the etcd volumes of all lost nodes "
                    "in the cloud, and then delete the volumes",
       .lookups = {{"cluster", "find /etc/kubernetes/manifests /root -name 'etcd-*.manifest'"}},
       .etcdctl = {.program = "etcdctl",
                   .tls = "--cacert=/srv/kubernetes/kube-apiserver/etcd-ca.crt "
                          "--cert=/srv/kubernetes/kube-apiserver/etcd-client.crt "
                          "--key=/srv/kubernetes/kube-apiserver/etcd-client.key",
                   .uses_member_url = true,
                   .told = Told::kByRow},
       .no_etcdctl = kBringEtcdctl}};
}

}  // namespace rescue::node::table
