#include "rescue/node/kinds.h"

#include "rescue/base/step_list.h"

namespace rescue::node {
namespace {

constexpr std::string_view kPodManifest = "/etc/kubernetes/manifests/etcd.yaml";
constexpr std::string_view kAdmin = "/etc/kubernetes/admin.conf";
// After a reboot during the outage, kubelet does not stop the pod (moved_manifest.h).
constexpr std::string_view kPodIsStopped =
    "crictl ps --name etcd lists no container, or 30 seconds have passed";
constexpr std::string_view kBringEtcdctl = "install it from the etcd release of the same version";
constexpr std::string_view kRecoverPlaybook =
    "do not run Kubespray's playbook recover-control-plane.yml: it deletes this data directory";

// Where a volume's files are on the running node.
// Constellation, image/base/mkosi.skeleton/etc/fstab: the state disk is /run/state.
constexpr Place kStateDisk[] = {
    {"/run/state", ""}, {"/var/run/state", ""}, {"/var", "var"}, {"/etc/kubernetes", "kubernetes"}};
constexpr Place kRoot[] = {{"/", ""}};
constexpr Place kKopsVolume[] = {{"/mnt/*", ""}};
// Of the volume of a pod, which is the data directory itself, as kubelet mounts it.
constexpr Place kNowhere[] = {{"/nowhere", ""}};

// The forms of steps in the table. A command with a remark in it cannot be typed, so it is a sentence.
Step Command(const char* command) { return {.command = command}; }
Step Sentence(const char* sentence) { return {.sentence = sentence}; }
Step Explained(const char* sentence, const char* command) { return {sentence, command}; }
Step InLine(const char* sentence, const char* command) {
  return {.sentence = sentence, .command = command, .is_one_line = true};
}
Step Placed(StepPlace place, Step step) {
  step.place = std::move(place);
  return step;
}
Step At(const char* place, Step step) { return Placed(StepPlace::Other(place), std::move(step)); }
Step Here(Step step) { return Placed(StepPlace::Here(), std::move(step)); }
Step Here(const char* command) { return Here(Command(command)); }
Step There(Step step) { return Placed(StepPlace::There(), std::move(step)); }
Step There(const char* command) { return There(Command(command)); }

// What several kinds have in common. `row` keeps what it says itself.
NodeKind With(const NodeKind& family, NodeKind row) {
  if (row.supervisor == Supervisor::kUnknown) row.supervisor = family.supervisor;
  if (row.start.empty()) row.start_note = family.start_note;
  if (row.renew.empty()) row.has_kubeadm_certificates = family.has_kubeadm_certificates;
  if (row.hold_back.empty()) row.has_cluster_object = family.has_cluster_object;
  if (row.manager.name.empty()) row.manager = family.manager;
  if (row.etcdctl.program.empty()) {
    row.etcdctl = family.etcdctl;
    row.told = family.told;
  }
  for (const auto text :
       {&NodeKind::data_directory, &NodeKind::manifest, &NodeKind::unit, &NodeKind::stop,
        &NodeKind::stopped_manifests, &NodeKind::is_stopped, &NodeKind::start, &NodeKind::undone_by,
        &NodeKind::hold_back, &NodeKind::tombstone, &NodeKind::no_etcdctl, &NodeKind::name_file,
        &NodeKind::sqlite, &NodeKind::annotation}) {
    if ((row.*text).empty()) row.*text = family.*text;
  }
  for (const auto steps :
       {&NodeKind::first_start, &NodeKind::restart, &NodeKind::renew, &NodeKind::others}) {
    if ((row.*steps).empty()) row.*steps = family.*steps;
  }
  if (row.form == ManifestForm::kPod) row.form = family.form;
  if (row.home.usual.empty()) row.home = family.home;
  if (row.places.empty()) row.places = family.places;
  if (row.program == "etcd") row.program = family.program;
  return row;
}

// A static pod, as kubeadm makes it.
NodeKind PodFamily() {
  return {.data_directory = "/var/lib/etcd",
          .manifest = kPodManifest,
          .supervisor = Supervisor::kKubelet,
          .stop = "mv /etc/kubernetes/manifests/etcd.yaml /root/",
          .stopped_manifests = "/root",
          .is_stopped = kPodIsStopped,
          .start = "mv /root/etcd.yaml /etc/kubernetes/manifests/",
          .restart = {Here("crictl stop $(crictl ps -q --name '^kube-')"),
                      InLine("then on every node", "systemctl restart kubelet")},
          .renew = {At("on each control plane node", Command("kubeadm certs renew all"))},
          .has_kubeadm_certificates = true,
          .etcdctl = {.exec = "crictl exec",
                      .program = "$(crictl ps -q --name '^etcd$') etcdctl",
                      .endpoint = "https://127.0.0.1:2379",
                      .tls = "--cacert=/etc/kubernetes/pki/etcd/ca.crt "
                             "--cert=/etc/kubernetes/pki/etcd/server.crt "
                             "--key=/etc/kubernetes/pki/etcd/server.key"},
          .told = Told::kInContainer};
}

NodeKind UnitFamily() {
  return {.data_directory = "/var/lib/etcd",
          .form = ManifestForm::kVariables,
          .unit = "etcd",
          .supervisor = Supervisor::kSystemd,
          .stop = "systemctl stop etcd",
          .is_stopped = "systemctl is-active etcd prints inactive",
          .start = "systemctl start etcd"};
}

NodeKind ClusterApiFamily() {
  return {// A paused cluster deletes nothing yet.
          .others = {At("in the management cluster",
                        Sentence("kubectl -n NAMESPACE delete machine --wait=false, naming the "
                                 "Machines of all lost nodes in one command")),
                     InLine("then",
                            "kubectl -n NAMESPACE patch clusters.cluster.x-k8s.io CLUSTER "
                            "--type=merge -p '{\"spec\":{\"paused\":false}}'"),
                     Sentence("Cluster API then creates new machines, one at a time")},
          .manager = {.name = "Cluster API",
                      .replace = {At("in the management cluster",
                                     Command("kubectl -n NAMESPACE delete machine MACHINE"))}},
          .undone_by = "Cluster API may also replace this machine while the cluster is unhealthy",
          .hold_back =
              "kubectl -n NAMESPACE patch clusters.cluster.x-k8s.io CLUSTER --type=merge -p "
              "'{\"spec\":{\"paused\":true}}'",
          .has_cluster_object = true};
}

NodeKind RancherFamily() {
  return {
      .others =
          {At("in the Rancher management cluster",
              Sentence(
                  "repeat the kubectl patch that paused the cluster, with paused set to false")),
           At("in Rancher",
              Sentence("delete the machines of all lost nodes; Rancher creates new ones"))},
      .manager = {.name = "Rancher",
                  .replace = {At(
                      "in Rancher",
                      Sentence("delete the machine of NODE; Rancher creates a new one"))}},
      .undone_by = "Rancher may also replace this machine while the cluster is unhealthy",
      .hold_back =
          "kubectl -n fleet-default patch clusters.cluster.x-k8s.io CLUSTER --type=merge -p "
          "'{\"spec\":{\"paused\":true}}'",
      .has_cluster_object = true};
}

NodeKind K3sFamily() {
  return {
      .data_directory = "/var/lib/rancher/k3s/server/db/etcd",
      .manifest = "/var/lib/rancher/k3s/server/db/etcd/config",
      .form = ManifestForm::kYaml,
      .unit = "k3s",
      .home = {"/var/lib/rancher/k3s", "--data-dir", "-d", "K3S_DATA_DIR",
               "/etc/rancher/k3s/config.yaml"},
      .program = "k3s-server",
      .supervisor = Supervisor::kSystemd,
      .stop = "systemctl stop k3s",
      .is_stopped = "systemctl is-active k3s prints inactive",
      .start = "systemctl start k3s",
      .first_start = {Heading("start K3s with the old cluster's token, which decrypts the "
                              "certificates stored in the data"),
                      At("in /etc/rancher/k3s/config.yaml",
                         Sentence("set `token` to the content of /var/lib/rancher/k3s/server/token "
                                  "on the old server")),
                      Here("systemctl start k3s")},
      .renew = {At("on each server", Command("systemctl restart k3s"))},
      .others = {Here("k3s kubectl delete node NODE"),
                 Here("cat /var/lib/rancher/k3s/server/token"),
                 There("systemctl stop k3s; mv /var/lib/rancher/k3s/server/db /root/"),
                 There(Sentence("in /etc/rancher/k3s/config.yaml, set `token` to the token printed "
                                "above and `server` to https://HERE:6443 (and take --server and "
                                "--cluster-init out of the unit)")),
                 There("systemctl start k3s")},
      // It promotes and evicts learners, and checks the member's name at each start (pkg/etcd/etcd.go).
      .manager = {.name = "K3s", .continues_with_others = true},
      .etcdctl = {.program = "etcdctl",
                  .tls = "--cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt "
                         "--cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt "
                         "--key=/var/lib/rancher/k3s/server/tls/etcd/client.key"},
      .told = Told::kByRow,
      .no_etcdctl = kBringEtcdctl,
      .tombstone = "tombstone",
      .name_file = "name",
      .sqlite = "/var/lib/rancher/k3s/server/db/state.db",
      .annotation = "k3s.io/node-args"};
}

NodeKind Rke2Family() {
  return {
      .data_directory = "/var/lib/rancher/rke2/server/db/etcd",
      .manifest = "/var/lib/rancher/rke2/server/db/etcd/config",
      .form = ManifestForm::kYaml,
      .unit = "rke2-server",
      .home = {"/var/lib/rancher/rke2", "--data-dir", "-d", "RKE2_DATA_DIR",
               "/etc/rancher/rke2/config.yaml"},
      .supervisor = Supervisor::kSystemd,
      .stop = "systemctl stop rke2-server; rke2-killall.sh",
      .is_stopped = "pgrep -x etcd prints nothing",
      .start = "systemctl start rke2-server",
      .first_start = {Heading("start RKE2 with the old cluster's token, which decrypts the "
                              "certificates stored in the data"),
                      At("in /etc/rancher/rke2/config.yaml",
                         Sentence("set `token` to the content of "
                                  "/var/lib/rancher/rke2/server/token on the old server")),
                      Here("systemctl start rke2-server")},
      .renew = {At("on each server", Command("systemctl restart rke2-server"))},
      .others = {Here("/var/lib/rancher/rke2/bin/kubectl --kubeconfig /etc/rancher/rke2/rke2.yaml "
                      "delete node NODE"),
                 Here("cat /var/lib/rancher/rke2/server/token"),
                 There("systemctl stop rke2-server; rke2-killall.sh; mv "
                       "/var/lib/rancher/rke2/server/db /root/"),
                 There(Sentence("in /etc/rancher/rke2/config.yaml, set `token` to the token "
                                "printed above and `server` to https://HERE:9345 (and take "
                                "--server and --cluster-init out of the unit)")),
                 There("systemctl start rke2-server")},
      .manager = {.name = "RKE2", .continues_with_others = true},
      .etcdctl = {.exec = "/var/lib/rancher/rke2/bin/crictl -c "
                          "/var/lib/rancher/rke2/agent/etc/crictl.yaml exec",
                  .program =
                      "$(/var/lib/rancher/rke2/bin/crictl -c "
                      "/var/lib/rancher/rke2/agent/etc/crictl.yaml ps -q --name '^etcd$') etcdctl",
                  .tls = "--cacert=/var/lib/rancher/rke2/server/tls/etcd/server-ca.crt "
                         "--cert=/var/lib/rancher/rke2/server/tls/etcd/server-client.crt "
                         "--key=/var/lib/rancher/rke2/server/tls/etcd/server-client.key"},
      .told = Told::kByRow,
      .tombstone = "tombstone",
      .name_file = "name",
      .annotation = "rke2.io/node-args"};
}

// etcd in a StatefulSet. Scaling starts number 0, whichever the survivor is.
NodeKind SetFamily() {
  return {.supervisor = Supervisor::kStatefulSet,
          .stop = "kubectl scale statefulset etcd --replicas=0",
          .is_stopped = "kubectl get pods lists no etcd-N",
          .start_note = "run only the survivor's pod (ordinal N)",
          .start =
              "kubectl patch statefulset etcd --type=merge -p "
              "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
          .others = {Command("kubectl exec SURVIVOR -- etcdctl member add NAME --peer-urls=URL"),
                     Command("kubectl delete pvc data-NAME"),
                     Sentence("then patch `replicas` and `ordinals.start` again so that the new "
                              "member's pod also runs, with --initial-cluster-state=existing")},
          .places = kRoot};
}

// Where /mnt cannot be written to, as on Container-Optimized OS, its volumes are below /mnt/disks.
NodeKind KopsFamily() {
  return {.name = "kops",
          .data_directory = "/mnt/*/data/*",
          .signs = {"/mnt/*/state"},
          .supervisor = Supervisor::kKubelet,
          .stop = "mv /etc/kubernetes/manifests/etcd-*.manifest /root/",
          .stopped_manifests = "/root",
          .is_stopped = "pgrep -x etcd prints nothing",
          .start = "mv /root/etcd-*.manifest /etc/kubernetes/manifests/",
          .others = {There(
              Sentence("start the machine with new, empty etcd volumes; it joins automatically"))},
          .manager = {.name = "the etcd-manager of kOps",
                      .replace = {At("in the cloud",
                                     Sentence("replace this machine and its etcd volumes with "
                                              "empty ones; the new machine joins automatically"))}},
          .undone_by =
              "if the volumes of an old control plane node are attached again, that node can "
              "revert the "
              "rescue: first delete the etcd volumes of all lost nodes in the cloud",
          .etcdctl = {.program = "etcdctl",
                      .tls = "--cacert=/srv/kubernetes/kube-apiserver/etcd-ca.crt "
                             "--cert=/srv/kubernetes/kube-apiserver/etcd-client.crt "
                             "--key=/srv/kubernetes/kube-apiserver/etcd-client.key",
                      .uses_member_url = true},
          .told = Told::kByRow,
          .no_etcdctl = kBringEtcdctl,
          .places = kKopsVolume,
          .names_current = "/mnt/*/state"};
}

// The first that fits counts. tests/NODES.md names each row's source, or the case that ran it.
std::vector<NodeKind> MakeKinds() {
  return {
      With(
          PodFamily(),
          {.name = "constellation",
           .signs = {"/run/state/constellation", "/run/state/kubernetes"},
           // A volume with etc/ is the root file system of some other node.
           .others_signs = {"/run/state/etc"},
           // /root is on the read-only root file system.
           .supervisor = Supervisor::kKubelet,
           .stop = "mv /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/",
           .stopped_manifests = "/etc/kubernetes",
           .start = "mv /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/",
           .unlock =
               {Sentence("the node waits for its disk key until you run constellation recover"),
                Explained(
                    "when the node's serial console shows \"Starting RecoveryServer\", run this on "
                    "your workstation, in the directory with constellation-mastersecret.json, "
                    "constellation-conf.yaml and constellation-state.yaml",
                    "constellation recover")},
           .shell = "log in over emergency SSH (see constellation ssh --help)",
           .restart =
               {At("in the cloud", Sentence("reboot the worker VMs, one at a time")),
                Explained(
                    "run these commands only if this node was not rebooted, using emergency SSH",
                    "crictl stop $(crictl ps -q --name '^kube-'); systemctl restart kubelet")},
           .others = {Heading("only after kubectl works again"),
                      At("in the cloud", Sentence("delete both the VM and the state disk of NAME")),
                      Command("kubectl delete node NAME"),
                      At("in the cloud",
                         Sentence("add one control-plane VM; it joins automatically"))},
           .manager = {.name = "Constellation",
                       .replace = {At("in the cloud",
                                      Sentence("delete both the VM and the state disk of NAME")),
                                   Command("kubectl delete node NAME"),
                                   At("in the cloud",
                                      Sentence(
                                          "add one control-plane VM; it joins automatically"))}},
           .places = kStateDisk,
           .checks_disk = true}),
      {.name = "talos",
       .data_directory = "/var/lib/etcd",
       .signs = {"/var/system/overlays", "PARTLABEL=ETCD"},
       .supervisor = Supervisor::kTalos,
       .stop = "talosctl reboot, then rescue the disk offline; or let etcd-rescue apply kill etcd",
       .is_stopped = "the node is down",
       .start_note = "nothing to do; Talos starts etcd automatically",
       .others = {Command("talosctl -n NAME reset --graceful=false --reboot "
                          "--system-labels-to-wipe EPHEMERAL"),
                  Sentence("if etcd has its own volume (Talos 1.14 and later), use ETCD instead of "
                           "EPHEMERAL")},
       .manager = {.name = "Talos",
                   .replace = {Command("talosctl -n HEALTHY etcd members"),
                               InLine("with this member's ID",
                                      "talosctl -n HEALTHY etcd remove-member ID")},
                   .continues_with_others = true},
       .etcdctl = {.program = "talosctl etcd"},
       .told = Told::kByRow,
       .compacts = false},
      {.name = "openshift-two-nodes",
       .data_directory = "/var/lib/etcd",
       .signs = {"/var/lib/pacemaker/cib/cib.xml podman-etcd"},
       .others_signs = {kAdmin},
       .supervisor = Supervisor::kPacemaker,
       .container = "etcd",
       .stop = "pcs resource disable etcd",
       .is_stopped = "pcs status lists etcd as stopped",
       .start = "pcs resource enable etcd",
       .others = {There("pcs cluster start"), Sentence("the node then joins automatically")},
       .manager = {.name = "Pacemaker", .replace = {There("pcs resource cleanup etcd")}},
       .refused = "Pacemaker manages this etcd, and forces a new cluster once the other node is "
                  "fenced; `pcs status` shows what Pacemaker is waiting for, and `pcs resource "
                  "cleanup etcd` makes it retry"},
      {.name = "openshift",
       .data_directory = "/var/lib/etcd",
       .signs = {"/etc/kubernetes/static-pod-resources", "/etc/kubernetes/manifests/etcd-pod.yaml",
                 "/var/lib/etcd/revision.json"},
       .manifest = "/etc/kubernetes/manifests/etcd-pod.yaml",
       .supervisor = Supervisor::kKubelet,
       .stop = "mv /etc/kubernetes/manifests/etcd-pod.yaml /root/",
       .stopped_manifests = "/root",
       .is_stopped = kPodIsStopped,
       .start = "mv /root/etcd-pod.yaml /etc/kubernetes/manifests/",
       .others = {There(Sentence("boot the machine; it joins automatically")),
                  Here(InLine("if the machine is lost",
                              "oc delete machine -n openshift-machine-api MACHINE")),
                  Here(Sentence(
                      "without the Machine API: oc delete node NAME, then reinstall the node"))},
       .manager = {.name = "OpenShift's etcd operator",
                   .replace = {Command("oc delete machine -n openshift-machine-api MACHINE"),
                               Sentence("without the Machine API: follow \"Replacing an unhealthy "
                                        "etcd member\" in OpenShift's documentation")}},
       .undone_by = "if an old control plane node is still running, the etcd pod on this node "
                    "queries it at startup and may move the rescued data aside",
       .hold_back = "ssh core@NAME sudo systemctl poweroff",
       .etcdctl = {.exec = "crictl exec",
                   .program = "$(crictl ps -q --name '^etcdctl$') env -u ETCDCTL_ENDPOINTS etcdctl",
                   .endpoint = "https://localhost:2379"},
       .told = Told::kByRow},
      With(UnitFamily(), {.name = "kubespray",
                          .signs = {"/etc/etcd.env"},
                          .manifest = "/etc/etcd.env",
                          .undone_by = kRecoverPlaybook,
                          .etcdctl = {.program = "etcdctl.sh"},
                          .told = Told::kByRow}),
      {.name = "rke",
       .data_directory = "/var/lib/etcd",
       .signs = {"/opt/rke"},
       .supervisor = Supervisor::kContainer,
       .container = "etcd",
       .stop = "docker stop etcd",
       .is_stopped = "docker ps does not list etcd",
       .start = "docker start etcd",
       .others = {Sentence("take NAME out of cluster.yml, then run rke up"),
                  Sentence("add the node again with an empty /var/lib/etcd, then run rke up")},
       .manager = {.name = "RKE", .continues_with_others = true},
       .etcdctl = {.exec = "docker exec", .program = "etcd etcdctl", .has_endpoint_variable = true},
       .told = Told::kByRow},
      // On Ubuntu and RHEL. It lets etcdadm install to /usr/bin, others to /opt/bin.
      With(UnitFamily(), With(ClusterApiFamily(), {.name = "eks-anywhere-etcdadm",
                                                   .signs = {"/usr/bin/etcdctl.sh"},
                                                   .manifest = "/etc/etcd/etcd.env",
                                                   .etcdctl = {.program = "/usr/bin/etcdctl.sh",
                                                               .has_endpoint_variable = true},
                                                   .told = Told::kByRow})),
      // `join` adds a voter first, then fetches etcd: should that fail, the survivor would have no
      // majority. So `download` comes before.
      With(UnitFamily(),
           {.name = "etcdadm",
            .signs = {"/etc/etcd/etcd.env"},
            .manifest = "/etc/etcd/etcd.env",
            .others =
                {There("mkdir -p /etc/etcd/pki; scp root@HERE:/etc/etcd/pki/ca.* /etc/etcd/pki/"),
                 Here("v=$(/opt/bin/etcd --version | sed -n 's/^etcd Version: //p')"),
                 Here("echo \"etcdadm download --version $v && etcdadm join https://HERE:2379 "
                      "--version $v\""),
                 There(Sentence("run the join command that the previous step prints"))},
            .undone_by = "do not run etcdadm init or etcdadm reset on this node: both delete this "
                         "data directory",
            .etcdctl = {.program = "/opt/bin/etcdctl.sh", .has_endpoint_variable = true},
            .told = Told::kByRow}),
      // Gentoo's package has a unit of systemd, too.
      With(UnitFamily(),
           {.name = "openrc",
            .signs = {"/etc/init.d/etcd"},
            .others_signs = {kAdmin, kPodManifest, "/lib/systemd/systemd", "/etc/default/etcd"},
            .unit = "/etc/init.d/etcd",
            .supervisor = Supervisor::kOpenRc,
            .stop = "rc-service etcd stop",
            .is_stopped = "rc-service etcd status prints stopped",
            .start = "rc-service etcd start",
            .is_restarted = false}),
      With(UnitFamily(),
           {.name = "service",
            .signs = {"etcd"},
            .others_signs = {kAdmin, kPodManifest, "/etc/default/etcd", "/etc/etcd/etcd.conf"}}),
      // Flatcar's own. The unit is on another volume, that of /usr.
      With(UnitFamily(), {.name = "etcd-member",
                          .signs = {"etcd-member", "/etc/flatcar", "/etc/coreos"},
                          .others_signs = {kAdmin, kPodManifest, "/var/lib/kubelet"},
                          .unit = "etcd-member",
                          .supervisor = Supervisor::kSystemd,
                          .stop = "systemctl stop etcd-member",
                          .is_stopped = "systemctl is-active etcd-member prints inactive",
                          .start = "systemctl start etcd-member"}),
      With(PodFamily(),
           With(ClusterApiFamily(), {.name = "cluster-api", .signs = {"/run/cluster-api"}})),
      With(PodFamily(),
           {.name = "minikube",
            .data_directory = "/var/lib/minikube/etcd",
            .signs = {"/var/lib/minikube/certs"},
            .others = {At("on the minikube host", Command("minikube node delete NAME")),
                       InLine("then", "minikube node add --control-plane")}}),
      With(
          PodFamily(),
          {.name = "kubeadm",
           .needs = {"/etc/kubernetes", "kubelet"},
           .first_start = {Explained(
               "make this machine a node, using the old cluster's /etc/kubernetes/pki, its "
               "kubeadm-config and, if Secrets are encrypted at rest, its encryption configuration",
               "kubeadm init --config FILE --ignore-preflight-errors=DirAvailable--var-lib-etcd")},
           // For a minute after the loss its Node is still Ready, and whoever joins under that name is
           // refused.
           .others = {There("kubeadm reset -f"),
                      Here("kubectl --kubeconfig=/etc/kubernetes/admin.conf delete node NAME "
                           "--ignore-not-found"),
                      Here("k=$(kubeadm init phase upload-certs --upload-certs | tail -1)"),
                      Here("kubeadm token create --print-join-command --certificate-key $k"),
                      There(Sentence("run the join command that the previous step prints"))},
           .annotation = "kubeadm.alpha.kubernetes.io/cri-socket"}),
      // Nothing of Kubernetes is there, and nothing says how etcd is started.
      {.name = "plain", .data_directory = "/var/lib/etcd"},
      // What people start with Docker or Podman; CONTAINER stands for its name.
      {.name = "container",
       .data_directory = "/var/lib/etcd",
       .supervisor = Supervisor::kContainer,
       .stop = "docker stop CONTAINER",
       .is_stopped = "docker ps does not list CONTAINER",
       .start = "docker start CONTAINER",
       .is_restarted = false,
       .etcdctl = {.exec = "docker exec", .program = "CONTAINER etcdctl"},
       .told = Told::kInContainer},
      {.name = "kubespray-events",
       .data_directory = "/var/lib/etcd-events",
       .manifest = "/etc/etcd-events.env",
       .form = ManifestForm::kVariables,
       .unit = "etcd-events",
       .supervisor = Supervisor::kSystemd,
       .stop = "systemctl stop etcd-events",
       .is_stopped = "systemctl is-active etcd-events prints inactive",
       .start = "systemctl start etcd-events",
       .undone_by = kRecoverPlaybook,
       .etcdctl = {.program = "etcdctl.sh", .endpoint = "https://127.0.0.1:2383"},
       .told = Told::kByRow},
      With(PodFamily(), With(ClusterApiFamily(), {.name = "cluster-api-azure",
                                                  .data_directory = "/var/lib/etcddisk/etcd"})),
      With(ClusterApiFamily(),
           {.name = "eks-anywhere",
            .data_directory = "/var/lib/etcd/data",
            .manifest = "/etc/kubernetes/manifests/etcd",
            .supervisor = Supervisor::kKubelet,
            .stop = "mv /etc/kubernetes/manifests/etcd /root/",
            .stopped_manifests = "/root",
            .is_stopped = kPodIsStopped,
            .start = "mv /root/etcd /etc/kubernetes/manifests/",
            // As root's shell there has it (`sheltie`).
            .etcdctl = {.program = "ctr -n k8s.io t exec --exec-id etcdctl $(ctr -n k8s.io c ls | "
                                   "grep -w etcd-io | tail -1 | cut -d ' ' -f1) etcdctl",
                        .tls =
                            "--cacert=/var/lib/etcd/pki/ca.crt --cert=/var/lib/etcd/pki/server.crt "
                            "--key=/var/lib/etcd/pki/server.key"},
            .told = Told::kByRow}),
      With(K3sFamily(),
           With(RancherFamily(), {.name = "rancher-k3s",
                                  .signs = {"/etc/rancher/k3s/config.yaml.d/50-rancher.yaml"}})),
      // Alpine.
      With(K3sFamily(),
           {.name = "k3s-openrc",
            .signs = {"/etc/init.d/k3s"},
            .unit = "/etc/init.d/k3s",
            .supervisor = Supervisor::kOpenRc,
            .stop = "rc-service k3s stop",
            .is_stopped = "rc-service k3s status prints stopped",
            .start = "rc-service k3s start",
            .renew = {At("on each server", Command("rc-service k3s restart"))},
            .others = {Here("k3s kubectl delete node NODE"),
                       Here("cat /var/lib/rancher/k3s/server/token"),
                       There("rc-service k3s stop; mv /var/lib/rancher/k3s/server/db /root/"),
                       There(Sentence("in /etc/rancher/k3s/config.yaml, set `token` to the token "
                                      "printed above and `server` to https://HERE:6443 (and take "
                                      "--server and --cluster-init out of /etc/init.d/k3s)")),
                       There("rc-service k3s start")}}),
      With(K3sFamily(), {.name = "k3s"}),
      With(Rke2Family(),
           With(RancherFamily(), {.name = "rancher-rke2",
                                  .signs = {"/etc/rancher/rke2/config.yaml.d/50-rancher.yaml"}})),
      With(Rke2Family(), {.name = "rke2"}),
      {.name = "k0s",
       .data_directory = "/var/lib/k0s/etcd",
       .manifest = "/etc/k0s/k0s.yaml",
       .form = ManifestForm::kK0s,
       .unit = "k0scontroller",
       .home = {"/var/lib/k0s", "--data-dir", "", "", ""},
       .supervisor = Supervisor::kSystemd,
       .stop = "systemctl stop k0scontroller",
       .is_stopped = "systemctl is-active k0scontroller prints inactive",
       .start = "systemctl start k0scontroller",
       .renew = {At("on each controller", Command("systemctl restart k0scontroller"))},
       .others = {There("k0s stop; k0s reset"), Here("k0s token create --role=controller"),
                  There(Sentence("save the printed token in a file named token, and check that "
                                 "port 2380 of HERE is reachable (before k0s 1.35.5 a new member "
                                 "votes at once, so writes fail until it is running)")),
                  There(Sentence("k0s install controller --token-file token, with its previous "
                                 "flags (such as --enable-worker); k0s start"))},
       .manager = {.name = "k0s",
                   .replace = {Here(Sentence(
                       "k0s etcd leave --peer-address ADDRESS, with this node's address"))},
                   .continues_with_others = true},
       .etcdctl =
           {.program = "etcdctl",
            .tls = "--cacert=/var/lib/k0s/pki/etcd/ca.crt --cert=/var/lib/k0s/pki/etcd/server.crt "
                   "--key=/var/lib/k0s/pki/etcd/server.key"},
       .told = Told::kByRow,
       .no_etcdctl = kBringEtcdctl,
       .sqlite = "/var/lib/k0s/db/state.db",
       .annotation = "k0sproject.io/"},
      {.name = "canonical-kubernetes",
       .data_directory = "/var/snap/k8s/common/var/lib/etcd/data",
       .manifest = "/var/snap/k8s/common/args/etcd",
       .form = ManifestForm::kArguments,
       .supervisor = Supervisor::kSnap,
       .stop = "snap stop k8s.etcd",
       .is_stopped = "snap services k8s.etcd shows inactive",
       .start = "snap start k8s.etcd",
       .renew = {At("on each control plane node", Command("k8s refresh-certs --expires-in 1y"))},
       .others = {Here("snap stop k8s"),
                  Here("/snap/k8s/current/bin/k8sd cluster-recover "
                       "--state-dir=/var/snap/k8s/common/var/lib/k8sd/state"),
                  Here("snap start k8s"), Here("k8s remove-node --force NAME"),
                  Here("snap list k8s"),
                  There(Sentence("snap remove --purge k8s; snap install k8s --classic "
                                 "--channel=TRACKING, with the channel that snap list shows")),
                  Here("k8s get-join-token NAME"),
                  There(Sentence("k8s join-cluster with the token that the previous step prints"))},
       .manager =
           {.name = "k8sd",
            .replace =
                {Here("k8s remove-node --force NAME"),
                 There(Sentence(
                     "snap remove --purge k8s, then install it again from the same channel")),
                 Here("k8s get-join-token NAME"),
                 There(Sentence("k8s join-cluster with the token that the previous step prints"))}},
       .etcdctl = {.program = "etcdctl",
                   .endpoint = "https://127.0.0.1:2379",
                   .tls = "--cacert=/var/snap/k8s/common/var/lib/etcd/ca.crt "
                          "--cert=/var/snap/k8s/common/var/lib/etcd/server.crt "
                          "--key=/var/snap/k8s/common/var/lib/etcd/server.key"},
       .no_etcdctl = kBringEtcdctl},
      // A new unit joins at the address of Juju's leader: this one, once the others are gone.
      {.name = "charmed-kubernetes",
       .data_directory = "/var/snap/etcd/current",
       .manifest = "/var/snap/etcd/common/etcd.conf.yml",
       .form = ManifestForm::kYaml,
       .supervisor = Supervisor::kSnap,
       .stop = "snap stop etcd",
       .is_stopped = "snap services etcd shows inactive",
       .start = "snap start etcd",
       .others = {Here("systemctl start $(basename -a /etc/systemd/system/jujud-*.service)"),
                  At("on the Juju client",
                     Sentence("juju remove-unit --force etcd/N, for each lost unit N")),
                  InLine("then", "juju add-unit etcd -n 2")},
       .manager = {.name = "Juju",
                   .replace = {At("on the Juju client",
                                  Sentence(
                                      "juju remove-unit --force etcd/N, with this unit's number")),
                               InLine("then", "juju add-unit etcd")}},
       .undone_by =
           "the charm's agent may rewrite etcd's configuration and start etcd during the rescue",
       .hold_back = "systemctl stop $(basename -a /etc/systemd/system/jujud-*.service)",
       .etcdctl =
           {.program = "etcd.etcdctl",
            .tls = "--cacert=/var/snap/etcd/common/ca.crt --cert=/var/snap/etcd/common/client.crt "
                   "--key=/var/snap/etcd/common/client.key"},
       .told = Told::kByRow},
      KopsFamily(),
      With(KopsFamily(), {.name = "kops",
                          .data_directory = "/mnt/disks/*/data/*",
                          .signs = {"/mnt/disks/*/state"},
                          .names_current = "/mnt/disks/*/state"}),
      // Its ConfigMap can stay as it is. etcd-druid never sets `ordinals` back.
      {.name = "gardener",
       .data_directory = "/new.etcd",
       .supervisor = Supervisor::kStatefulSet,
       .stop = "kubectl scale statefulset etcd-main --replicas=0",
       .is_stopped = "kubectl get pods lists no etcd-main-N",
       .start_note = "run only the survivor's pod (ordinal N); at startup, the pod waits a minute "
                     "for the other members",
       .start = "kubectl patch statefulset etcd-main --type=merge -p "
                "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
       .others =
           {InLine("for each lost member", "kubectl delete pvc main-etcd-etcd-main-N"),
            Command("kubectl patch statefulset etcd-main --type=merge -p "
                    "'{\"spec\":{\"replicas\":3,\"ordinals\":null}}'"),
            Explained(
                "the members join automatically within a few minutes; then",
                "kubectl annotate etcd etcd-main druid.gardener.cloud/suspend-etcd-spec-reconcile- "
                "druid.gardener.cloud/disable-etcd-component-protection-")},
       .manager = {.name = "Gardener's etcd-druid",
                   .replace = {Command("kubectl delete pvc main-etcd-NAME --wait=false"),
                               Command("kubectl delete pod NAME")}},
       .undone_by =
           "etcd-druid reverts changes to the StatefulSet, and its webhook rejects scaling",
       .hold_back =
           "kubectl annotate etcd etcd-main druid.gardener.cloud/suspend-etcd-spec-reconcile= "
           "druid.gardener.cloud/disable-etcd-component-protection=",
       .told = Told::kByRow,
       // gardener/etcd-wrapper, docs/deployment/ops.md
       .no_etcdctl =
           "kubectl debug -it SURVIVOR --image=IMAGE --target=etcd, where IMAGE is etcd-wrapper's "
           "operations image; in that container, print-etcd-cheatsheet shows the arguments for "
           "etcdctl",
       .places = kRoot},
      With(SetFamily(),
           {.name = "bitnami",
            .data_directory = "/data",
            .signs = {"/data/member_id", "/data/new_member_envs"},
            // Its start script asks as many members as there are, by number from 0 on: another one
            // alone is never found, and who is to join founds a new cluster.
            .start_note = "pod 0 must start first. If the survivor is another pod, copy this data "
                          "directory to the volume of pod 0, and run etcd-rescue apply DIR "
                          "--peer-url=URL there, with the peer URL of pod 0",
            .start = "kubectl scale statefulset etcd --replicas=1",
            .others = {Sentence("kubectl delete pvc data-NAME, then scale to 2, wait, and scale to "
                                "3; each pod joins automatically")},
            .undone_by =
                "if disaster recovery is enabled, the chart's start script deletes the data "
                "directory when no other member responds",
            .hold_back = "kubectl set env statefulset/etcd ETCD_DISASTER_RECOVERY=no"}),
      With(SetFamily(),
           {.name = "statefulset",
            .data_directory = "/data",
            .others = {Sentence("HyperShift: steps 2 to 9 of its etcd-recovery.md"),
                       Sentence("Bitnami's chart: pod 0 must start first; the others join with "
                                "empty volumes as you scale up by one pod at a time")},
            .undone_by = "the HyperShift operator reverts changes to the number of replicas",
            .hold_back = "kubectl patch hostedcluster CLUSTER --type=merge -p "
                         "'{\"spec\":{\"pausedUntil\":\"true\"}}'"}),
      // Its etcd-launcher asks as many as there are replicas, from etcd-0 on: one alone does not
      // start.
      With(SetFamily(),
           {.name = "kubermatic",
            .data_directory = "/pod_*",
            .start_note =
                "first delete the volume of each lost member, with kubectl delete pvc data-NAME",
            .start = "kubectl scale statefulset etcd --replicas=3",
            .others = {Sentence("nothing to do: etcd-launcher adds the members one at a time"),
                       InLine("then",
                              "kubectl patch cluster CLUSTER --type=merge -p "
                              "'{\"spec\":{\"pause\":false}}'")},
            .manager = {.name = "Kubermatic's etcd-launcher",
                        .replace = {Command("kubectl delete pvc data-NAME --wait=false"),
                                    Command("kubectl delete pod NAME")}},
            .undone_by = "Kubermatic's controller reverts changes to the StatefulSet",
            .hold_back =
                "kubectl patch cluster CLUSTER --type=merge -p '{\"spec\":{\"pause\":true}}'"}),
      With(
          SetFamily(),
          {.name = "k3k",
           .data_directory = "/server/db/etcd",
           .supervisor = Supervisor::kStatefulSet,
           .stop = "kubectl scale statefulset k3k-CLUSTER-server --replicas=0",
           .is_stopped = "kubectl get pods lists no k3k-CLUSTER-server-N",
           .start_note = "run only the survivor's pod (ordinal N)",
           .start = "kubectl patch statefulset k3k-CLUSTER-server --type=merge -p "
                    "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
           .others = {Explained("empty the volumes of the lost members, and create the directory "
                                "server/db/etcd in the volume of pod 0; without that directory, "
                                "pod 0 would start a new cluster. Then",
                                "kubectl -n k3k-system scale deployment k3k --replicas=1"),
                      Sentence("k3k's controller then starts the pods, and they join the cluster")},
           .manager = {.name = "K3s",
                       .replace = {At("in the virtual cluster",
                                      Command("kubectl delete node NODE")),
                                   Sentence("then: delete this pod and its volume; the new pod "
                                            "joins automatically")}},
           .undone_by = "k3k's controller reverts changes to the StatefulSet",
           .hold_back = "kubectl -n k3k-system scale deployment k3k --replicas=0",
           .tombstone = "tombstone"}),
      With(SetFamily(), {.name = "statefulset-volume",
                         .data_directory = "/volumes/*/*/mount",
                         .places = kNowhere}),
      With(UnitFamily(), {.name = "debian",
                          .data_directory = "/var/lib/etcd/default",
                          .manifest = "/etc/default/etcd"}),
      With(UnitFamily(), {.name = "rpm",
                          .data_directory = "/var/lib/etcd/default.etcd",
                          .manifest = "/etc/etcd/etcd.conf"}),
      {.name = "bare"},
  };
}

}  // namespace

std::span<const NodeKind> NodeKinds() {
  static const std::vector<NodeKind> kKinds = MakeKinds();
  return kKinds;
}

const NodeKind& KindOf(std::string_view name) {
  return *std::ranges::find(NodeKinds(), name, &NodeKind::name);
}

}  // namespace rescue::node
