#include "rescue/node/kinds.h"

#include <list>
#include <mutex>

#include "rescue/base/command.h"

namespace rescue::node {
namespace {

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

// What several kinds have in common. `row` keeps what it says itself.
constexpr NodeKind With(const NodeKind& family, NodeKind row) {
  constexpr std::string_view NodeKind::* kTexts[] = {
      &NodeKind::manifest,   &NodeKind::unit,           &NodeKind::stop,
      &NodeKind::is_stopped, &NodeKind::start,          &NodeKind::others,
      &NodeKind::undone_by,  &NodeKind::hold_back,      &NodeKind::etcdctl,
      &NodeKind::tombstone,  &NodeKind::data_directory, &NodeKind::restart,
      &NodeKind::renew,      &NodeKind::no_etcdctl,     &NodeKind::name_file,
      &NodeKind::sqlite,     &NodeKind::annotation,     &NodeKind::first_start};
  if (row.etcdctl.empty()) row.told = family.told;
  for (const auto text : kTexts) {
    if ((row.*text).empty()) row.*text = family.*text;
  }
  if (row.form == ManifestForm::kPod) row.form = family.form;
  if (row.home.usual.empty()) row.home = family.home;
  if (row.places.empty()) row.places = family.places;
  if (row.program == "etcd") row.program = family.program;
  return row;
}

// A static pod, as kubeadm makes it.
constexpr NodeKind kPod = {
    .data_directory = "/var/lib/etcd",
    .manifest = "/etc/kubernetes/manifests/etcd.yaml",
    .stop = "mv /etc/kubernetes/manifests/etcd.yaml /root/",
    .is_stopped = kPodIsStopped,
    .start = "mv /root/etcd.yaml /etc/kubernetes/manifests/",
    .restart =
        "here:  crictl stop $(crictl ps -q --name '^kube-')\n"
        "then on every node: systemctl restart kubelet",
    .renew = "on each control plane node: kubeadm certs renew all",
    .etcdctl =
        "crictl exec $(crictl ps -q --name '^etcd$') etcdctl "
        "--endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt "
        "--cert=/etc/kubernetes/pki/etcd/server.crt "
        "--key=/etc/kubernetes/pki/etcd/server.key",
    .told = Told::kInContainer};

constexpr NodeKind kUnit = {.data_directory = "/var/lib/etcd",
                            .form = ManifestForm::kVariables,
                            .unit = "etcd",
                            .stop = "systemctl stop etcd",
                            .is_stopped = "systemctl is-active etcd prints inactive",
                            .start = "systemctl start etcd"};

constexpr NodeKind kClusterApi = {
    .others =
        // A paused cluster deletes nothing yet.
    "in the management cluster: kubectl -n NAMESPACE delete machine --wait=false, naming the "
    "Machines of all lost nodes in one command\n"
    "then: kubectl -n NAMESPACE patch clusters.cluster.x-k8s.io CLUSTER --type=merge -p "
    "'{\"spec\":{\"paused\":false}}'\n"
    "Cluster API then creates new machines, one at a time",
    .undone_by = "Cluster API may also replace this machine while the cluster is unhealthy",
    .hold_back =
        "kubectl -n NAMESPACE patch clusters.cluster.x-k8s.io CLUSTER --type=merge -p "
        "'{\"spec\":{\"paused\":true}}'"};

constexpr NodeKind kRancher = {
    .others =
        "in the Rancher management cluster: repeat the kubectl patch that paused the cluster, with "
        "paused set to false\n"
        "in Rancher: delete the machines of all lost nodes; Rancher creates new ones",
    .undone_by = "Rancher may also replace this machine while the cluster is unhealthy",
    .hold_back =
        "kubectl -n fleet-default patch clusters.cluster.x-k8s.io CLUSTER --type=merge -p "
        "'{\"spec\":{\"paused\":true}}'"};

constexpr NodeKind kK3s = {
    .data_directory = "/var/lib/rancher/k3s/server/db/etcd",
    .manifest = "/var/lib/rancher/k3s/server/db/etcd/config",
    .form = ManifestForm::kYaml,
    .unit = "k3s",
    .home = {"/var/lib/rancher/k3s", "--data-dir", "-d", "K3S_DATA_DIR",
             "/etc/rancher/k3s/config.yaml"},
    .program = "k3s-server",
    .stop = "systemctl stop k3s",
    .is_stopped = "systemctl is-active k3s prints inactive",
    .start = "systemctl start k3s",
    .first_start =
        "start K3s with the old cluster's token, which decrypts the certificates stored in the "
        "data:\n"
        "in /etc/rancher/k3s/config.yaml: set `token` to the content of "
        "/var/lib/rancher/k3s/server/token on the old server\n"
        "here:  systemctl start k3s",
    .renew = "on each server: systemctl restart k3s",
    .others =
        "here:  k3s kubectl delete node NODE\n"
        "here:  cat /var/lib/rancher/k3s/server/token\n"
        "there: systemctl stop k3s; mv /var/lib/rancher/k3s/server/db /root/\n"
        "there: in /etc/rancher/k3s/config.yaml, set `token` to the token printed above and "
        "`server` to https://HERE:6443 (and take --server and --cluster-init out of the unit)\n"
        "there: systemctl start k3s",
    .etcdctl =
        "etcdctl --cacert=/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt "
        "--cert=/var/lib/rancher/k3s/server/tls/etcd/client.crt "
        "--key=/var/lib/rancher/k3s/server/tls/etcd/client.key",
    .told = Told::kByRow,
    .no_etcdctl = kBringEtcdctl,
    .tombstone = "tombstone",
    .name_file = "name",
    .sqlite = "/var/lib/rancher/k3s/server/db/state.db",
    .annotation = "k3s.io/node-args"};

constexpr NodeKind kRke2 = {
    .data_directory = "/var/lib/rancher/rke2/server/db/etcd",
    .manifest = "/var/lib/rancher/rke2/server/db/etcd/config",
    .form = ManifestForm::kYaml,
    .unit = "rke2-server",
    .home = {"/var/lib/rancher/rke2", "--data-dir", "-d", "RKE2_DATA_DIR",
             "/etc/rancher/rke2/config.yaml"},
    .stop = "systemctl stop rke2-server; rke2-killall.sh",
    .is_stopped = "pgrep -x etcd prints nothing",
    .start = "systemctl start rke2-server",
    .first_start =
        "start RKE2 with the old cluster's token, which decrypts the certificates stored in the "
        "data:\n"
        "in /etc/rancher/rke2/config.yaml: set `token` to the content of "
        "/var/lib/rancher/rke2/server/token on the old server\n"
        "here:  systemctl start rke2-server",
    .renew = "on each server: systemctl restart rke2-server",
    .others =
        "here:  /var/lib/rancher/rke2/bin/kubectl --kubeconfig /etc/rancher/rke2/rke2.yaml delete "
        "node NODE\n"
        "here:  cat /var/lib/rancher/rke2/server/token\n"
        "there: systemctl stop rke2-server; rke2-killall.sh; mv /var/lib/rancher/rke2/server/db "
        "/root/\n"
        "there: in /etc/rancher/rke2/config.yaml, set `token` to the token printed above and "
        "`server` to https://HERE:9345 (and take --server and --cluster-init out of the unit)\n"
        "there: systemctl start rke2-server",
    .etcdctl =
        "/var/lib/rancher/rke2/bin/crictl -c /var/lib/rancher/rke2/agent/etc/crictl.yaml exec "
        "$(/var/lib/rancher/rke2/bin/crictl -c /var/lib/rancher/rke2/agent/etc/crictl.yaml "
        "ps -q --name '^etcd$') etcdctl "
        "--cacert=/var/lib/rancher/rke2/server/tls/etcd/server-ca.crt "
        "--cert=/var/lib/rancher/rke2/server/tls/etcd/server-client.crt "
        "--key=/var/lib/rancher/rke2/server/tls/etcd/server-client.key",
    .told = Told::kByRow,
    .tombstone = "tombstone",
    .name_file = "name",
    .annotation = "rke2.io/node-args"};

// etcd in a StatefulSet. Scaling starts number 0, whichever the survivor is.
constexpr NodeKind kSet = {.stop = "kubectl scale statefulset etcd --replicas=0",
                           .is_stopped = "kubectl get pods lists no etcd-N",
                           .start =
                               "run only the survivor's pod (ordinal N):\n"
                               "kubectl patch statefulset etcd --type=merge -p "
                               "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
                           .others =
                               "kubectl exec SURVIVOR -- etcdctl member add NAME --peer-urls=URL\n"
                               "kubectl delete pvc data-NAME\n"
                               "then patch `replicas` and `ordinals.start` again so that the new "
                               "member's pod also runs, with --initial-cluster-state=existing",
                           .places = kRoot};

// Where /mnt cannot be written to, as on Container-Optimized OS, its volumes are below /mnt/disks.
constexpr NodeKind kKops = {
    .name = "kops",
    .data_directory = "/mnt/*/data/*",
    .signs = {"/mnt/*/state"},
    .stop = "mv /etc/kubernetes/manifests/etcd-*.manifest /root/",
    .is_stopped = "pgrep -x etcd prints nothing",
    .start = "mv /root/etcd-*.manifest /etc/kubernetes/manifests/",
    .others = "there: start the machine with new, empty etcd volumes; it joins automatically",
    .undone_by =
        "if the volumes of an old control plane node are attached again, that node can revert the "
        "rescue: first delete the etcd volumes of all lost nodes in the cloud",
    .etcdctl =
        "etcdctl --endpoints=ENDPOINT --cacert=/srv/kubernetes/kube-apiserver/etcd-ca.crt "
        "--cert=/srv/kubernetes/kube-apiserver/etcd-client.crt "
        "--key=/srv/kubernetes/kube-apiserver/etcd-client.key",
    .told = Told::kByRow,
    .no_etcdctl = kBringEtcdctl,
    .places = kKopsVolume,
    .names_current = "/mnt/*/state"};

// The first that fits counts. tests/NODES.md names each row's source, or the case that ran it.
constexpr NodeKind kKinds[] = {
    With(kPod,
         {.name = "constellation",
          .signs = {"/run/state/constellation", "/run/state/kubernetes"},
          // A volume with etc/ is the root file system of some other node.
          .others_signs = {"/run/state/etc"},
          // /root is on the read-only root file system.
          .stop = "mv /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/",
          .start = "mv /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/",
          .unlock =
              "the node waits for its disk key until you run constellation recover\n"
              "when the node's serial console shows \"Starting RecoveryServer\", run this on your "
              "workstation, in the directory with constellation-mastersecret.json, "
              "constellation-conf.yaml and constellation-state.yaml:\n"
              "constellation recover",
          .shell = "log in over emergency SSH (see constellation ssh --help):",
          .restart = "in the cloud: reboot the worker VMs, one at a time\n"
                     "run these commands only if this node was not rebooted, using emergency SSH:\n"
                     "crictl stop $(crictl ps -q --name '^kube-'); systemctl restart kubelet",
          .others = "only after kubectl works again:\n"
                    "in the cloud: delete both the VM and the state disk of NAME\n"
                    "kubectl delete node NAME\n"
                    "in the cloud: add one control-plane VM; it joins automatically",
          .places = kStateDisk,
          .checks_disk = true}),
    {.name = "talos",
     .data_directory = "/var/lib/etcd",
     .signs = {"/var/system/overlays", "PARTLABEL=ETCD"},
     .stop = "talosctl reboot, then rescue the disk offline; or let etcd-rescue apply kill etcd",
     .is_stopped = "the node is down",
     .start = "nothing to do; Talos starts etcd automatically",
     .others =
         "talosctl -n NAME reset --graceful=false --reboot --system-labels-to-wipe EPHEMERAL\n"
         "if etcd has its own volume (Talos 1.14 and later), use ETCD instead of EPHEMERAL",
     .etcdctl = "talosctl etcd",
     .told = Told::kByRow,
     .compacts = false},
    {.name = "openshift-two-nodes",
     .data_directory = "/var/lib/etcd",
     .signs = {"/var/lib/pacemaker/cib/cib.xml podman-etcd"},
     .others_signs = {kAdmin},
     .stop = "pcs resource disable etcd",
     .is_stopped = "pcs status lists etcd as stopped",
     .start = "pcs resource enable etcd",
     .others = "there: pcs cluster start\n"
               "the node then joins automatically",
     .refused = "Pacemaker manages this etcd, and forces a new cluster once the other node is "
                "fenced; `pcs status` shows what Pacemaker is waiting for, and `pcs resource "
                "cleanup etcd` makes it retry"},
    {.name = "openshift",
     .data_directory = "/var/lib/etcd",
     .signs = {"/etc/kubernetes/static-pod-resources", "/etc/kubernetes/manifests/etcd-pod.yaml",
               "/var/lib/etcd/revision.json"},
     .manifest = "/etc/kubernetes/manifests/etcd-pod.yaml",
     .stop = "mv /etc/kubernetes/manifests/etcd-pod.yaml /root/",
     .is_stopped = kPodIsStopped,
     .start = "mv /root/etcd-pod.yaml /etc/kubernetes/manifests/",
     .others = "there: boot the machine; it joins automatically\n"
               "here:  if the machine is lost: oc delete machine -n openshift-machine-api MACHINE\n"
               "here:  without the Machine API: oc delete node NAME, then reinstall the node",
     .undone_by = "if an old control plane node is still running, the etcd pod on this node "
                  "queries it at startup and may move the rescued data aside",
     .hold_back = "ssh core@NAME sudo systemctl poweroff",
     .etcdctl = "crictl exec $(crictl ps -q --name '^etcdctl$') env -u ETCDCTL_ENDPOINTS etcdctl "
                "--endpoints=https://localhost:2379",
     .told = Told::kByRow},
    With(kUnit, {.name = "kubespray",
                 .signs = {"/etc/etcd.env"},
                 .manifest = "/etc/etcd.env",
                 .undone_by = kRecoverPlaybook,
                 .etcdctl = "etcdctl.sh",
                 .told = Told::kByRow}),
    {.name = "rke",
     .data_directory = "/var/lib/etcd",
     .signs = {"/opt/rke"},
     .stop = "docker stop etcd",
     .is_stopped = "docker ps does not list etcd",
     .start = "docker start etcd",
     .others = "take NAME out of cluster.yml, then run rke up\n"
               "add the node again with an empty /var/lib/etcd, then run rke up",
     .etcdctl = "docker exec etcd etcdctl",
     .told = Told::kByRow},
    // On Ubuntu and RHEL. It lets etcdadm install to /usr/bin, others to /opt/bin.
    With(kUnit, With(kClusterApi, {.name = "eks-anywhere-etcdadm",
                                   .signs = {"/usr/bin/etcdctl.sh"},
                                   .manifest = "/etc/etcd/etcd.env",
                                   .etcdctl = "/usr/bin/etcdctl.sh",
                                   .told = Told::kByRow})),
    // `join` adds a voter first, then fetches etcd: should that fail, the survivor would have no
    // majority. So `download` comes before.
    With(kUnit,
         {.name = "etcdadm",
          .signs = {"/etc/etcd/etcd.env"},
          .manifest = "/etc/etcd/etcd.env",
          .others =
              "there: mkdir -p /etc/etcd/pki; scp root@HERE:/etc/etcd/pki/ca.* /etc/etcd/pki/\n"
              "here:  v=$(/opt/bin/etcd --version | sed -n 's/^etcd Version: //p')\n"
              "here:  echo \"etcdadm download --version $v && etcdadm join https://HERE:2379 "
              "--version $v\"\n"
              "there: run the join command that the previous step prints",
          .undone_by = "do not run etcdadm init or etcdadm reset on this node: both delete this "
                       "data directory",
          .etcdctl = "/opt/bin/etcdctl.sh",
          .told = Told::kByRow}),
    // Gentoo's package has a unit of systemd, too.
    With(kUnit,
         {.name = "openrc",
          .signs = {"/etc/init.d/etcd"},
          .others_signs = {kAdmin, kPod.manifest, "/lib/systemd/systemd", "/etc/default/etcd"},
          .unit = "/etc/init.d/etcd",
          .stop = "rc-service etcd stop",
          .is_stopped = "rc-service etcd status prints stopped",
          .start = "rc-service etcd start",
          .is_restarted = false}),
    With(kUnit,
         {.name = "service",
          .signs = {"etcd"},
          .others_signs = {kAdmin, kPod.manifest, "/etc/default/etcd", "/etc/etcd/etcd.conf"}}),
    // Flatcar's own. The unit is on another volume, that of /usr.
    With(kUnit, {.name = "etcd-member",
                 .signs = {"etcd-member", "/etc/flatcar", "/etc/coreos"},
                 .others_signs = {kAdmin, kPod.manifest, "/var/lib/kubelet"},
                 .unit = "etcd-member",
                 .stop = "systemctl stop etcd-member",
                 .is_stopped = "systemctl is-active etcd-member prints inactive",
                 .start = "systemctl start etcd-member"}),
    With(kPod, With(kClusterApi, {.name = "cluster-api", .signs = {"/run/cluster-api"}})),
    With(kPod, {.name = "minikube",
                .data_directory = "/var/lib/minikube/etcd",
                .signs = {"/var/lib/minikube/certs"},
                .others = "on the minikube host: minikube node delete NAME\n"
                          "then: minikube node add --control-plane"}),
    With(
        kPod,
        {.name = "kubeadm",
         .needs = {"/etc/kubernetes", "kubelet"},
         .first_start =
             "make this machine a node, using the old cluster's /etc/kubernetes/pki, its "
             "kubeadm-config and, if Secrets are encrypted at rest, its encryption configuration:\n"
             "kubeadm init --config FILE --ignore-preflight-errors=DirAvailable--var-lib-etcd",
         // For a minute after the loss its Node is still Ready, and whoever joins under that name is
         // refused.
         .others = "there: kubeadm reset -f\n"
                   "here:  kubectl --kubeconfig=/etc/kubernetes/admin.conf delete node NAME "
                   "--ignore-not-found\n"
                   "here:  k=$(kubeadm init phase upload-certs --upload-certs | tail -1)\n"
                   "here:  kubeadm token create --print-join-command --certificate-key $k\n"
                   "there: run the join command that the previous step prints",
         .annotation = "kubeadm.alpha.kubernetes.io/cri-socket"}),
    // Nothing of Kubernetes is there, and nothing says how etcd is started.
    {.name = "plain", .data_directory = "/var/lib/etcd"},
    // What people start with Docker or Podman; CONTAINER stands for its name.
    {.name = "container",
     .data_directory = "/var/lib/etcd",
     .stop = "docker stop CONTAINER",
     .is_stopped = "docker ps does not list CONTAINER",
     .start = "docker start CONTAINER",
     .is_restarted = false,
     .etcdctl = "docker exec CONTAINER etcdctl",
     .told = Told::kInContainer},
    {.name = "kubespray-events",
     .data_directory = "/var/lib/etcd-events",
     .manifest = "/etc/etcd-events.env",
     .form = ManifestForm::kVariables,
     .unit = "etcd-events",
     .stop = "systemctl stop etcd-events",
     .is_stopped = "systemctl is-active etcd-events prints inactive",
     .start = "systemctl start etcd-events",
     .undone_by = kRecoverPlaybook,
     .etcdctl = "etcdctl.sh --endpoints=https://127.0.0.1:2383",
     .told = Told::kByRow},
    With(kPod, With(kClusterApi,
                    {.name = "cluster-api-azure", .data_directory = "/var/lib/etcddisk/etcd"})),
    With(kClusterApi, {.name = "eks-anywhere",
                       .data_directory = "/var/lib/etcd/data",
                       .manifest = "/etc/kubernetes/manifests/etcd",
                       .stop = "mv /etc/kubernetes/manifests/etcd /root/",
                       .is_stopped = kPodIsStopped,
                       .start = "mv /root/etcd /etc/kubernetes/manifests/",
                       // As root's shell there has it (`sheltie`).
                       .etcdctl = "ctr -n k8s.io t exec --exec-id etcdctl $(ctr -n k8s.io c ls | "
                                  "grep -w etcd-io | tail -1 | cut -d ' ' -f1) etcdctl "
                                  "--cacert=/var/lib/etcd/pki/ca.crt "
                                  "--cert=/var/lib/etcd/pki/server.crt "
                                  "--key=/var/lib/etcd/pki/server.key",
                       .told = Told::kByRow}),
    With(kK3s, With(kRancher, {.name = "rancher-k3s",
                               .signs = {"/etc/rancher/k3s/config.yaml.d/50-rancher.yaml"}})),
    // Alpine.
    With(kK3s, {.name = "k3s-openrc",
                .signs = {"/etc/init.d/k3s"},
                .unit = "/etc/init.d/k3s",
                .stop = "rc-service k3s stop",
                .is_stopped = "rc-service k3s status prints stopped",
                .start = "rc-service k3s start",
                .renew = "on each server: rc-service k3s restart",
                .others = "here:  k3s kubectl delete node NODE\n"
                          "here:  cat /var/lib/rancher/k3s/server/token\n"
                          "there: rc-service k3s stop; mv /var/lib/rancher/k3s/server/db /root/\n"
                          "there: in /etc/rancher/k3s/config.yaml, set `token` to the token "
                          "printed above and `server` to https://HERE:6443 (and take --server and "
                          "--cluster-init out of /etc/init.d/k3s)\n"
                          "there: rc-service k3s start"}),
    With(kK3s, {.name = "k3s"}),
    With(kRke2, With(kRancher, {.name = "rancher-rke2",
                                .signs = {"/etc/rancher/rke2/config.yaml.d/50-rancher.yaml"}})),
    With(kRke2, {.name = "rke2"}),
    {.name = "k0s",
     .data_directory = "/var/lib/k0s/etcd",
     .manifest = "/etc/k0s/k0s.yaml",
     .form = ManifestForm::kK0s,
     .unit = "k0scontroller",
     .home = {"/var/lib/k0s", "--data-dir", "", "", ""},
     .stop = "systemctl stop k0scontroller",
     .is_stopped = "systemctl is-active k0scontroller prints inactive",
     .start = "systemctl start k0scontroller",
     .renew = "on each controller: systemctl restart k0scontroller",
     .others =
         "there: k0s stop; k0s reset\n"
         "here:  k0s token create --role=controller\n"
         "there: save the printed token in a file named token, and check that port 2380 of HERE is "
         "reachable (before k0s 1.35.5 a new member votes at once, so writes fail until it "
         "is running)\n"
         "there: k0s install controller --token-file token, with its previous flags (such as "
         "--enable-worker); k0s start",
     .etcdctl = "etcdctl --cacert=/var/lib/k0s/pki/etcd/ca.crt "
                "--cert=/var/lib/k0s/pki/etcd/server.crt --key=/var/lib/k0s/pki/etcd/server.key",
     .told = Told::kByRow,
     .no_etcdctl = kBringEtcdctl,
     .sqlite = "/var/lib/k0s/db/state.db",
     .annotation = "k0sproject.io/"},
    {.name = "canonical-kubernetes",
     .data_directory = "/var/snap/k8s/common/var/lib/etcd/data",
     .manifest = "/var/snap/k8s/common/args/etcd",
     .form = ManifestForm::kArguments,
     .stop = "snap stop k8s.etcd",
     .is_stopped = "snap services k8s.etcd shows inactive",
     .start = "snap start k8s.etcd",
     .renew = "on each control plane node: k8s refresh-certs --expires-in 1y",
     .others = "here:  snap stop k8s\n"
               "here:  /snap/k8s/current/bin/k8sd cluster-recover "
               "--state-dir=/var/snap/k8s/common/var/lib/k8sd/state\n"
               "here:  snap start k8s\n"
               "here:  k8s remove-node --force NAME\n"
               "here:  snap list k8s\n"
               "there: snap remove --purge k8s; snap install k8s --classic --channel=TRACKING, "
               "with the channel that snap list shows\n"
               "here:  k8s get-join-token NAME\n"
               "there: k8s join-cluster with the token that the previous step prints",
     .etcdctl = "etcdctl --endpoints=https://127.0.0.1:2379 "
                "--cacert=/var/snap/k8s/common/var/lib/etcd/ca.crt "
                "--cert=/var/snap/k8s/common/var/lib/etcd/server.crt "
                "--key=/var/snap/k8s/common/var/lib/etcd/server.key",
     .no_etcdctl = kBringEtcdctl},
    // A new unit joins at the address of Juju's leader: this one, once the others are gone.
    {.name = "charmed-kubernetes",
     .data_directory = "/var/snap/etcd/current",
     .manifest = "/var/snap/etcd/common/etcd.conf.yml",
     .form = ManifestForm::kYaml,
     .stop = "snap stop etcd",
     .is_stopped = "snap services etcd shows inactive",
     .start = "snap start etcd",
     .others = "here:  systemctl start $(basename -a /etc/systemd/system/jujud-*.service)\n"
               "on the Juju client: juju remove-unit --force etcd/N, for each lost unit N\n"
               "then: juju add-unit etcd -n 2",
     .undone_by =
         "the charm's agent may rewrite etcd's configuration and start etcd during the rescue",
     .hold_back = "systemctl stop $(basename -a /etc/systemd/system/jujud-*.service)",
     .etcdctl = "etcd.etcdctl --cacert=/var/snap/etcd/common/ca.crt "
                "--cert=/var/snap/etcd/common/client.crt --key=/var/snap/etcd/common/client.key",
     .told = Told::kByRow},
    kKops,
    With(kKops, {.name = "kops",
                 .data_directory = "/mnt/disks/*/data/*",
                 .signs = {"/mnt/disks/*/state"},
                 .names_current = "/mnt/disks/*/state"}),
    // Its ConfigMap can stay as it is. etcd-druid never sets `ordinals` back.
    {.name = "gardener",
     .data_directory = "/new.etcd",
     .stop = "kubectl scale statefulset etcd-main --replicas=0",
     .is_stopped = "kubectl get pods lists no etcd-main-N",
     .start = "run only the survivor's pod (ordinal N); at startup, the pod waits a minute for the "
              "other members:\n"
              "kubectl patch statefulset etcd-main --type=merge -p "
              "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
     .others = "kubectl delete pvc main-etcd-etcd-main-N, for each lost member\n"
               "kubectl patch statefulset etcd-main --type=merge -p "
               "'{\"spec\":{\"replicas\":3,\"ordinals\":null}}'\n"
               "the members join automatically within a few minutes; then:\n"
               "kubectl annotate etcd etcd-main druid.gardener.cloud/suspend-etcd-spec-reconcile- "
               "druid.gardener.cloud/disable-etcd-component-protection-",
     .undone_by = "etcd-druid reverts changes to the StatefulSet, and its webhook rejects scaling",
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
    With(kSet,
         {.name = "bitnami",
          .data_directory = "/data",
          .signs = {"/data/member_id", "/data/new_member_envs"},
          // Its start script asks as many members as there are, by number from 0 on: another one
          // alone is never found, and who is to join founds a new cluster.
          .start = "pod 0 must start first. If the survivor is another pod, copy this data "
                   "directory to the volume of pod 0, and run etcd-rescue apply DIR --peer-url=URL "
                   "there, with the peer URL of pod 0\n"
                   "kubectl scale statefulset etcd --replicas=1",
          .others = "kubectl delete pvc data-NAME, then scale to 2, wait, and scale to 3; each pod "
                    "joins automatically",
          .undone_by = "if disaster recovery is enabled, the chart's start script deletes the data "
                       "directory when no other member responds",
          .hold_back = "kubectl set env statefulset/etcd ETCD_DISASTER_RECOVERY=no"}),
    With(kSet, {.name = "statefulset",
                .data_directory = "/data",
                .others = "HyperShift: steps 2 to 9 of its etcd-recovery.md\n"
                          "Bitnami's chart: pod 0 must start first; the others join with empty "
                          "volumes as you scale up by one pod at a time",
                .undone_by = "the HyperShift operator reverts changes to the number of replicas",
                .hold_back = "kubectl patch hostedcluster CLUSTER --type=merge -p "
                             "'{\"spec\":{\"pausedUntil\":\"true\"}}'"}),
    // Its etcd-launcher asks as many as there are replicas, from etcd-0 on: one alone does not
    // start.
    With(kSet,
         {.name = "kubermatic",
          .data_directory = "/pod_*",
          .start = "kubectl scale statefulset etcd --replicas=3, after kubectl delete pvc "
                   "data-etcd-N for each lost member",
          .others =
              "nothing to do: etcd-launcher adds the members one at a time\n"
              "then: kubectl patch cluster CLUSTER --type=merge -p '{\"spec\":{\"pause\":false}}'",
          .undone_by = "Kubermatic's controller reverts changes to the StatefulSet",
          .hold_back =
              "kubectl patch cluster CLUSTER --type=merge -p '{\"spec\":{\"pause\":true}}'"}),
    With(kSet,
         {.name = "k3k",
          .data_directory = "/server/db/etcd",
          .stop = "kubectl scale statefulset k3k-CLUSTER-server --replicas=0",
          .is_stopped = "kubectl get pods lists no k3k-CLUSTER-server-N",
          .start = "run only the survivor's pod (ordinal N):\n"
                   "kubectl patch statefulset k3k-CLUSTER-server --type=merge -p "
                   "'{\"spec\":{\"replicas\":1,\"ordinals\":{\"start\":N}}}'",
          .others =
              "empty the volumes of the lost members, and create the directory server/db/etcd in "
              "the volume of pod 0; without that directory, pod 0 would start a new cluster\n"
              "kubectl -n k3k-system scale deployment k3k --replicas=1\n"
              "k3k's controller then starts the pods, and they join the cluster",
          .undone_by = "k3k's controller reverts changes to the StatefulSet",
          .hold_back = "kubectl -n k3k-system scale deployment k3k --replicas=0",
          .tombstone = "tombstone"}),
    With(
        kSet,
        {.name = "statefulset-volume", .data_directory = "/volumes/*/*/mount", .places = kNowhere}),
    With(kUnit, {.name = "debian",
                 .data_directory = "/var/lib/etcd/default",
                 .manifest = "/etc/default/etcd"}),
    With(kUnit, {.name = "rpm",
                 .data_directory = "/var/lib/etcd/default.etcd",
                 .manifest = "/etc/etcd/etcd.conf"}),
    {.name = "bare"},
};

struct Changed {
  std::list<std::string> texts;  // what the row's words are in
  NodeKind kind;
};

// The row after `change`, which is made once for each `usual` and `by`.
const NodeKind& Keep(const NodeKind& kind, std::string_view usual, std::string_view by,
                     const std::function<void(Changed&)>& change) {
  static std::mutex mutex;
  static std::map<std::tuple<const NodeKind*, std::string, std::string>, Changed> all;
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (by.empty() || by == usual) return kind;
  const std::scoped_lock lock(mutex);
  const auto [found, is_new] = all.try_emplace({&kind, std::string(usual), std::string(by)});
  if (is_new) {
    found->second.kind = kind;
    change(found->second);
  }
  return found->second.kind;
}

// With `usual` replaced by `by` in some of its texts.
const NodeKind& WithText(const NodeKind& kind, std::string_view usual, std::string_view by,
                         std::initializer_list<std::string_view NodeKind::*> where) {
  return Keep(kind, usual, by, [&](Changed& changed) {
    for (const auto text : where) {
      const bool is_place = text == &NodeKind::data_directory || text == &NodeKind::manifest ||
                            text == &NodeKind::unit || text == &NodeKind::sqlite;
      std::string& with = changed.texts.emplace_back(kind.*text);
      if (!is_place) {
        // Whoever wrote the disk chose it, and these are commands that people copy.
        const StandIn word[] = {{usual, by}};
        with = FillIn(with, word);
      } else if (const std::size_t at = with.find(usual); at != std::string::npos) {
        with.replace(at, usual.size(), by);
      }
      changed.kind.*text = with;
    }
  });
}

}  // namespace

std::span<const NodeKind> NodeKinds() { return kKinds; }

const NodeKind& KindOf(std::string_view name) {
  return *std::ranges::find(kKinds, name, &NodeKind::name);
}

const NodeKind& WithPath(const NodeKind& kind, std::string_view usual, std::string_view path) {
  return WithText(kind, usual, path,
                  {&NodeKind::data_directory, &NodeKind::manifest, &NodeKind::sqlite,
                   &NodeKind::stop, &NodeKind::is_stopped, &NodeKind::start, &NodeKind::first_start,
                   &NodeKind::others, &NodeKind::hold_back, &NodeKind::etcdctl});
}

const NodeKind& WithEtcdctl(const NodeKind& kind, const std::string& command) {
  return Keep(kind, "etcdctl", command, [&](Changed& changed) {
    changed.kind.etcdctl = changed.texts.emplace_back(command);
  });
}

const NodeKind& WithUnit(const NodeKind& kind, std::string_view unit) {
  return WithText(kind, kind.unit, unit,
                  {&NodeKind::unit, &NodeKind::stop, &NodeKind::is_stopped, &NodeKind::start,
                   &NodeKind::first_start, &NodeKind::renew});
}

const NodeKind& WithStopAndStart(const NodeKind& kind, const std::string& stop,
                                 const std::string& start) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (stop == kind.stop && start == kind.start) return kind;
  return Keep(kind, "stop and start", fmt::format("{}\n{}", stop, start), [&](Changed& changed) {
    changed.kind.stop = changed.texts.emplace_back(stop);
    changed.kind.start = changed.texts.emplace_back(start);
  });
}

}  // namespace rescue::node
