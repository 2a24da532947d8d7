#include "rescue/advice/node/kinds.h"

#include "rescue/advice/node/kind_families.h"
#include "rescue/common/base/step_list.h"

namespace rescue::node {
namespace table {
namespace {

constexpr const char* kStartJujuAgents =
    "systemctl start $(basename -a /etc/systemd/system/jujud-*.service)";
constexpr const char* kResumeDruid =
    "kubectl -n {namespace} annotate etcd {statefulset} "
    "druid.gardener.cloud/suspend-etcd-spec-reconcile- "
    "druid.gardener.cloud/disable-etcd-component-protection-";
constexpr const char* kResumeKubermatic =
    R"(kubectl patch cluster {cluster} --type=merge -p '{"spec":{"pause":false}}')";
constexpr const char* kResumeK3k =
    "kubectl -n {controller_namespace} scale deployment {controller} --replicas=1";

// In a cloud, OpenShift's nodes have no public address.
constexpr const char* kOnBastion = "on a host that can reach the node with SSH";

// If the node can be reached, it deletes its own data.
Step RemoveCanonicalNode() {
  return Destroying(Destroys::kDataDirectory, Here("k8s remove-node --force {name}"));
}

// The first that fits counts. tests/NODES.md names each row's source, or the case that ran it.
std::vector<NodeKind> MakeKinds() {
  return {
      With(PodFamily(),
           {{.name = "constellation",
             .signs = {"/run/state/constellation", "/run/state/kubernetes"},
             // A volume with etc/ is the root file system of some other node.
             .others_signs = {"/run/state/etc"},
             .has_fixed_names = true,
             .places = kStateDisk,
             .checks_disk = true},
            {.stopped_manifests = "/etc/kubernetes",  // /root is on the read-only root file system.
             .unlock = {Explained("when the console shows \"Starting RecoveryServer\", run on your "
                                  "workstation beside constellation-conf.yaml, "
                                  "constellation-state.yaml and constellation-mastersecret.json",
                                  "constellation recover")},
             .shell = "log in over emergency SSH (see constellation ssh --help)",
             .restart =
                 {At("in the cloud", Sentence("reboot the worker VMs, one at a time")),
                  Explained(
                      "run these commands only if this node was not rebooted, using emergency SSH",
                      "crictl stop $(crictl ps -q --name '^kube-'); systemctl restart kubelet")},
             // The snapshot of `set_aside` always comes first.
             .others = {DeleteMachine(
                            "in the cloud",
                            Sentence("wait until kubectl works, and delete that disk and its VM")),
                        DeletesNode(Command("kubectl delete node {name}")),
                        At("in the cloud",
                           Sentence("add one control-plane VM; it joins automatically"))},
             .manager =
                 {.name = "Constellation",
                  .replace = {DeleteMachine("in the cloud",
                                            Sentence("delete the VM and the state disk of {name}")),
                              Command("kubectl delete node {name}"),
                              At("in the cloud",
                                 Sentence("add one control-plane VM; it joins automatically"))}},
             .set_aside = {At("in the cloud",
                              Sentence("take a snapshot of the state disk of {name}"))}}}),
      {{.name = "talos",
        .data_directory = "/var/lib/etcd",
        .signs = {"/var/system/overlays", "PARTLABEL=ETCD"},
        .supervisor = Supervisor::kTalos,
        .supervision = kAlwaysRunning,
        .without_etcd = {.worker = "/var/system/overlays", .server = "/system/secrets/etcd"},
        .tls = TlsIn("/system/secrets/etcd", {"ca", "server"}, {"ca", "peer"}),
        .log = {.format = LogFormat::kBuffered, .file = "/var/log/etcd.log"}},
       {.stop = "talosctl reboot, then rescue the disk offline; or let etcd-rescue apply kill etcd",
        .is_stopped = "the node is down",
        .start_note = "nothing to do; Talos starts etcd automatically",
        .others = {Destroying(
            Destroys::kMachine,
            Explained("the reset deletes all of /var on that node, including the local volumes of "
                      "workloads; if etcd has its own volume (Talos 1.14 and later), use ETCD "
                      "instead of EPHEMERAL",
                      "talosctl -n {address} reset --graceful=false --reboot "
                      "--system-labels-to-wipe EPHEMERAL"))},
        .manager = {.name = "Talos",
                    .replace = {InLine("if talosctl etcd members still lists it",
                                       "talosctl -n {here} etcd remove-member {member_id}")},
                    .continues_with_others = true},
        .set_aside = {Command("talosctl -n {address} cp /var/lib/etcd etcd-{address}-$(date +%s)")},
        .lookups = {{"address", "talosctl get members"}},
        .etcdctl = {.program = "talosctl -n {address} etcd",
                    .ignores_variables = true,
                    .told = Told::kByRow},
        .compacts = false,
        .edited_in = "the machine configuration (talosctl edit machineconfig)",
        .launcher = "talosctl -n {address} debug IMAGE --args /etcd-rescue",
        .shut_down = "talosctl -n {address} shutdown --force"}},
      {{.name = "openshift-two-nodes",
        .data_directory = "/var/lib/etcd",
        .signs = {"/var/lib/pacemaker/cib/cib.xml podman-etcd"},
        .others_signs = {kAdmin},
        .supervisor = Supervisor::kPacemaker,
        .container = "etcd"},
       {.stop = "pcs resource disable etcd",
        .is_stopped = "pcs status lists etcd as stopped",
        .start = "pcs resource enable etcd",
        .others = {There("pcs cluster start"), Sentence("the node then joins automatically")},
        .manager = {.name = "Pacemaker", .replace = {There("pcs resource cleanup etcd")}},
        .refused = "Pacemaker manages this etcd, and forces a new cluster once the other node is "
                   "fenced; `pcs status` shows what Pacemaker is waiting for, and `pcs resource "
                   "cleanup etcd` makes it retry"}},
      {{.name = "openshift",
        .data_directory = "/var/lib/etcd",
        .signs = {"/etc/kubernetes/static-pod-resources", "/etc/kubernetes/manifests/etcd-pod.yaml",
                  "/var/lib/etcd/revision.json"},
        .manifest = "/etc/kubernetes/manifests/etcd-pod.yaml",
        .supervisor = Supervisor::kKubelet,
        .has_fixed_names = true,
        .members = {.variable = "ALL_ETCD_ENDPOINTS"}},
       {.stop = kMoveManifestAway,
        .stopped_manifests = "/root",
        .is_stopped = kPodIsStopped,
        .start = kMoveManifestBack,
        .others = {There(Sentence("boot the machine; it joins automatically")),
                   Destroying(Destroys::kLostMachine,
                              Here(InLine("if the machine is lost",
                                          "oc delete machine -n openshift-machine-api {machine}"))),
                   Destroying(
                       Destroys::kLostMachine,
                       DeletesNode(Here(Sentence("without the Machine API: if it is lost, oc "
                                                 "delete node {name}, then reinstall the node"))))},
        .manager = {.name = "OpenShift's etcd operator",
                    .replace = {DeleteMachine(
                                    kOnBastion,
                                    Command(
                                        "oc delete machine -n openshift-machine-api {machine}")),
                                Sentence("without the Machine API: follow \"Replacing an unhealthy "
                                         "etcd member\" in OpenShift's documentation")}},
        // The pod's start script moves old data to /var/lib/etcd-backup, or below /var/lib/etcd.
        .set_aside = {At(kOnBastion,
                         Command("(umask 077; ssh core@{name} sudo tar -cz /var/lib/etcd\\* > "
                                 "etcd-{name}-$(date +%s).tgz)"))},
        .undone_by = "if an old control plane node is still running, the etcd pod on this node "
                     "queries it at startup and may move the rescued data aside. Power such nodes "
                     "off, from a host that can reach them with SSH",
        .hold_back = "ssh core@{name} sudo systemctl poweroff",
        .lookups = {{"machine", "oc get machines -n openshift-machine-api -o wide"},
                    {"name", "oc get nodes -o wide"}},
        .etcdctl = {.exec = "crictl exec",
                    .program =
                        "$(crictl ps -q --name '^etcdctl$') env -u ETCDCTL_ENDPOINTS etcdctl",
                    .endpoint = "https://localhost:2379",
                    .needs_crictl = true,
                    .told = Told::kByRow},
        .edited_in = "the etcd operator's configuration (oc edit etcd cluster)"}},
      With(UnitFamily(),
           {{.name = "kubespray", .signs = {"/etc/etcd.env"}, .manifest = "/etc/etcd.env"},
            {.undone_by = kRecoverPlaybook,
             .etcdctl = {.program = "etcdctl.sh", .told = Told::kByRow}}}),
      {{.name = "rke",
        .data_directory = "/var/lib/etcd",
        .signs = {"/opt/rke"},
        .supervisor = Supervisor::kContainer,
        .container = "etcd"},
       {.stop = "docker stop etcd",
        .is_stopped = "docker ps does not list etcd",
        .start = "docker start etcd",
        // RKE cleans up a node that is taken out, so its data is moved first.
        .others = {StopAndMoveData("docker stop etcd", "{data_directory}"), ConfirmReset(),
                   Sentence("take {name} out of cluster.yml, then run rke up"),
                   Sentence("add the node to cluster.yml again, then run rke up")},
        .manager = {.name = "RKE", .continues_with_others = true},
        .etcdctl = {.exec = "docker exec",
                    .program = "etcd etcdctl",
                    .has_endpoint_variable = true,
                    .told = Told::kByRow}}},
      // On Ubuntu and RHEL. It lets etcdadm install to /usr/bin, others to /opt/bin.
      With(UnitFamily(), With(ClusterApiFamily(), {{.name = "eks-anywhere-etcdadm",
                                                    .signs = {"/usr/bin/etcdctl.sh"},
                                                    .manifest = "/etc/etcd/etcd.env"},
                                                   {.etcdctl = {.program = "/usr/bin/etcdctl.sh",
                                                                .has_endpoint_variable = true,
                                                                .told = Told::kByRow}}})),
      // `join` adds a voter first, then fetches etcd: should that fail, the survivor would have no
      // majority. So `download` comes before.
      With(
          UnitFamily(),
          {{.name = "etcdadm", .signs = {"/etc/etcd/etcd.env"}, .manifest = "/etc/etcd/etcd.env"},
           {.others =
                {There("mkdir -p /etc/etcd/pki; scp root@{here}:/etc/etcd/pki/ca.* /etc/etcd/pki/"),
                 Here(InLine("find VERSION", "/opt/bin/etcd --version")),
                 Destroying(Destroys::kDataDirectory,
                            There("etcdadm download --version VERSION && "
                                  "etcdadm join https://{here}:2379 --version VERSION"))},
            .set_aside = {There(kCopyDataToRoot)},
            .undone_by = "do not run etcdadm init or etcdadm reset on this node: both delete this "
                         "data directory",
            .etcdctl = {.program = "/opt/bin/etcdctl.sh",
                        .has_endpoint_variable = true,
                        .told = Told::kByRow}}}),
      // Gentoo's package has a unit of systemd, too.
      With(UnitFamily(),
           {{.name = "openrc",
             .signs = {"/etc/init.d/etcd"},
             .others_signs = {kAdmin, kPodManifest, "/lib/systemd/systemd", "/etc/default/etcd"},
             .unit = "/etc/init.d/etcd",
             .supervisor = Supervisor::kOpenRc},
            {.stop = "rc-service {unit} stop",
             .is_stopped = "rc-service {usual_unit} status prints stopped",
             .start = "rc-service {usual_unit} start"}}),
      With(UnitFamily(),
           {{.name = "service",
             .signs = {"etcd"},
             .others_signs = {kAdmin, kPodManifest, "/etc/default/etcd", "/etc/etcd/etcd.conf"}}}),
      // Flatcar's own. The unit is on another volume, that of /usr.
      With(UnitFamily(), {{.name = "etcd-member",
                           .signs = {"etcd-member", "/etc/flatcar", "/etc/coreos"},
                           .others_signs = {kAdmin, kPodManifest, "/var/lib/kubelet"},
                           .unit = "etcd-member",
                           .has_fixed_names = true}}),
      With(PodFamily(),
           With(ClusterApiFamily(), {{.name = "cluster-api", .signs = {"/run/cluster-api"}}})),
      With(PodFamily(),
           {{.name = "minikube",
             .data_directory = "/var/lib/minikube/etcd",
             .signs = {"/var/lib/minikube/certs"}},
            {.others = {DeletesNode(DeleteMachine("on the minikube host",
                                                  Command("minikube node delete {name}"))),
                        InLine("then", "minikube node add --control-plane")}}}),
      With(
          PodFamily(),
          {{.name = "kubeadm",
            .needs = {"/etc/kubernetes", "kubelet"},
            .annotation = "kubeadm.alpha.kubernetes.io/cri-socket",
            .config_map = "/configmaps/kube-system/kubeadm-config"},
           {.first_start = {Explained(
                "make this machine a node, using the old cluster's /etc/kubernetes/pki, its "
                "kubeadm-config and, if Secrets are encrypted at rest, its encryption "
                "configuration",
                "kubeadm init --config FILE --ignore-preflight-errors=DirAvailable--var-lib-etcd")},
            // For a minute after the loss its Node is still Ready, and whoever joins under that name is
            // refused.
            .others = {Destroying(Destroys::kDataDirectory, There("kubeadm reset -f")),
                       ConfirmReset(),
                       DeletesNode(Here(
                           "kubectl --kubeconfig=/etc/kubernetes/admin.conf delete node {name} "
                           "--ignore-not-found")),
                       Here("k=$(kubeadm init phase upload-certs --upload-certs | tail -1)"),
                       Here("kubeadm token create --print-join-command --certificate-key $k"),
                       There(Sentence("run the join command that the previous step prints"))},
            .set_aside = {There(kCopyDataToRoot)}}}),
      // Nothing of Kubernetes is there, and nothing says how etcd is started.
      {{.name = "plain", .data_directory = "/var/lib/etcd"}},
      // What people start with Docker or Podman.
      {{.name = "container",
        .data_directory = "/var/lib/etcd",
        .supervisor = Supervisor::kContainer},
       {.stop = "{runtime} stop {container}",
        .is_stopped = "{runtime} ps does not list {container}",
        .start = "{runtime} start {container}",
        .etcdctl = {.exec = "{runtime} exec",
                    .program = "{container} etcdctl",
                    .told = Told::kInContainer}}},
      With(UnitFamily(), {{.name = "kubespray-events",
                           .data_directory = "/var/lib/etcd-events",
                           .manifest = "/etc/etcd-events.env",
                           .unit = "etcd-events",
                           .has_fixed_names = true},
                          {.undone_by = kRecoverPlaybook,
                           .etcdctl = {.program = "etcdctl.sh",
                                       .endpoint = "https://127.0.0.1:2383",
                                       .told = Told::kByRow}}}),
      With(PodFamily(), With(ClusterApiFamily(), {{.name = "cluster-api-azure",
                                                   .data_directory = "/var/lib/etcddisk/etcd"}})),
      With(
          ClusterApiFamily(),
          {{.name = "eks-anywhere",
            .data_directory = "/var/lib/etcd/data",
            .manifest = "/etc/kubernetes/manifests/etcd",
            .supervisor = Supervisor::kKubelet,
            .has_fixed_names = true},
           {.stop = kMoveManifestAway,
            .stopped_manifests = "/root",
            .is_stopped = kPodIsStopped,
            .start = kMoveManifestBack,
            // As root's shell there has it (`sheltie`).
            .etcdctl = {.program = "ctr -n k8s.io t exec --exec-id etcdctl $(ctr -n k8s.io c ls | "
                                   "grep -w etcd-io | tail -1 | cut -d ' ' -f1) etcdctl",
                        .tls =
                            "--cacert=/var/lib/etcd/pki/ca.crt --cert=/var/lib/etcd/pki/server.crt "
                            "--key=/var/lib/etcd/pki/server.key",
                        .ignores_variables = true,
                        .told = Told::kByRow}}}),
      With(K3sFamily(),
           With(RancherFamily(), {{.name = "rancher-k3s",
                                   .signs = {"/etc/rancher/k3s/config.yaml.d/50-rancher.yaml"}}})),
      // Alpine.
      With(
          K3sFamily(),
          {{.name = "k3s-openrc",
            .signs = {"/etc/init.d/k3s"},
            .unit = "/etc/init.d/k3s",
            .supervisor = Supervisor::kOpenRc},
           {.stop = "rc-service {unit} stop",
            .is_stopped = "rc-service {usual_unit} status prints stopped",
            .start = "rc-service {usual_unit} start",
            .renew = {At("on each server", Command("rc-service {unit} restart"))},
            .others = {StopAndMoveData("rc-service {unit} stop", "{home}/server/db/etcd"),
                       ConfirmReset(),
                       DeletesNode(Here("k3s kubectl delete node {node} --ignore-not-found")),
                       Here("cat {usual_home}/server/token"),
                       There(Sentence("in {usual_settings}, set `token` to the token "
                                      "printed above and `server` to https://{here}:6443 (and take "
                                      "--server and --cluster-init out of /etc/init.d/k3s)")),
                       There("rc-service {usual_unit} start")}}}),
      With(K3sFamily(), {{.name = "k3s"}}),
      With(Rke2Family(),
           With(RancherFamily(), {{.name = "rancher-rke2",
                                   .signs = {"/etc/rancher/rke2/config.yaml.d/50-rancher.yaml"}}})),
      With(Rke2Family(), {{.name = "rke2"}}),
      // Alpine.
      With(K0sFamily("cat /etc/init.d/k0scontroller", "k0s start"),
           {{.name = "k0s-openrc",
             .signs = {"/etc/init.d/k0scontroller"},
             .unit = "/etc/init.d/k0scontroller",
             .supervisor = Supervisor::kOpenRc,
             .log = {.format = LogFormat::kShared, .file = "/var/log/k0s.log"}},
            {.stop = "k0s stop",
             .is_stopped = "k0s status reports that k0s is not running",
             .renew = {At("on each controller", Command("k0s stop; k0s start"))}}}),
      // `k0s start` refuses a unit that has failed, as it does if it is stopped while etcd is down.
      With(K0sFamily("systemctl cat {usual_unit}", "systemctl start {usual_unit}"),
           {{.name = "k0s"}}),
      // Only without the add-on ha-cluster, which replaces etcd with dqlite. It has one member.
      {{.name = "microk8s",
        .data_directory = "/var/snap/microk8s/common/var/run/etcd",
        .others_signs = {"/var/snap/microk8s/current/var/lock/no-etcd"},
        .manifest = "/var/snap/microk8s/current/args/etcd",
        .form = ManifestForm::kArguments,
        .supervisor = Supervisor::kSnap,
        .log = {.journal = "snap.microk8s.daemon-etcd"},
        .variables = {{"SNAP_COMMON", "/var/snap/microk8s/common"},
                      {"SNAP_DATA", "/var/snap/microk8s/current"}}},
       {.stop = "snap stop microk8s.daemon-etcd",
        .is_stopped = "snap services microk8s.daemon-etcd shows inactive",
        .start = "snap start microk8s.daemon-etcd",
        .restart = {Here("snap restart microk8s")},
        .renew = {Command("microk8s refresh-certs --cert server.crt")},
        .no_etcdctl = kBringEtcdctl}},
      {{.name = "canonical-kubernetes",
        .data_directory = "/var/snap/k8s/common/var/lib/etcd/data",
        .manifest = "/var/snap/k8s/common/args/etcd",
        .form = ManifestForm::kArguments,
        .supervisor = Supervisor::kSnap,
        .log = {.journal = "snap.k8s.etcd"}},
       {.stop = "snap stop k8s.etcd",
        .is_stopped = "snap services k8s.etcd shows inactive",
        .start = "snap start k8s.etcd",
        .renew = {At("on each control plane node", Command("k8s refresh-certs --expires-in 1y"))},
        .others =
            {Here("snap stop k8s"),
             Here("/snap/k8s/current/bin/k8sd cluster-recover "
                  "--state-dir=/var/snap/k8s/common/var/lib/k8sd/state"),
             Here("snap start k8s"), DeletesNode(RemoveCanonicalNode()), Here("snap list k8s"),
             Destroying(
                 Destroys::kDataDirectory,
                 There(Sentence("snap remove --purge k8s; snap install k8s --classic "
                                "--channel=TRACKING, with the channel that snap list shows"))),
             ConfirmReset(), Here("k8s get-join-token {name}"),
             There(Sentence("k8s join-cluster with the token that the previous step prints"))},
        .manager =
            {.name = "k8sd",
             .replace =
                 {RemoveCanonicalNode(),
                  Destroying(
                      Destroys::kDataDirectory,
                      There(Sentence(
                          "snap remove --purge k8s, then install it again from the same channel"))),
                  ConfirmReset(), Here("k8s get-join-token {name}"),
                  There(
                      Sentence("k8s join-cluster with the token that the previous step prints"))}},
        .set_aside = {There("snap stop k8s.etcd"), There(kCopyDataToRoot)},
        .etcdctl = {.program = "etcdctl",
                    .endpoint = "https://127.0.0.1:2379",
                    .tls = "--cacert=/var/snap/k8s/common/var/lib/etcd/ca.crt "
                           "--cert=/var/snap/k8s/common/var/lib/etcd/server.crt "
                           "--key=/var/snap/k8s/common/var/lib/etcd/server.key"},
        .no_etcdctl = kBringEtcdctl}},
      // A new unit joins at the address of Juju's leader: this one, once the others are gone.
      {{.name = "charmed-kubernetes",
        .data_directory = "/var/snap/etcd/current",
        .manifest = "/var/snap/etcd/common/etcd.conf.yml",
        .form = ManifestForm::kYaml,
        .supervisor = Supervisor::kSnap,
        .log = {.journal = "snap.etcd.etcd"}},
       {.stop = "snap stop etcd",
        .is_stopped = "snap services etcd shows inactive",
        .start = "snap start etcd",
        .others = {Here(kStartJujuAgents),
                   DeleteMachine("on the Juju client",
                                 Sentence("juju remove-unit --force etcd/N, for each lost unit N")),
                   InLine("then", "juju add-unit etcd -n 2")},
        .manager =
            {.name = "Juju",
             .replace = {DeleteMachine(
                             "on the Juju client",
                             Sentence("juju remove-unit --force etcd/N, with this unit's number")),
                         InLine("then", "juju add-unit etcd")}},
        .undone_by =
            "the charm's agent may rewrite etcd's configuration and start etcd during the rescue",
        .hold_back = "systemctl stop $(basename -a /etc/systemd/system/jujud-*.service)",
        .resume = kStartJujuAgents,
        .etcdctl =
            {.program = "etcd.etcdctl",
             .tls = "--cacert=/var/snap/etcd/common/ca.crt --cert=/var/snap/etcd/common/client.crt "
                    "--key=/var/snap/etcd/common/client.key",
             .told = Told::kByRow}}},
      KopsFamily(),
      With(KopsFamily(), {{.name = "kops",
                           .data_directory = "/mnt/disks/*/data/*",
                           .signs = {"/mnt/disks/*/state"},
                           .names_current = "/mnt/disks/*/state"}}),
      // Its ConfigMap can stay as it is. etcd-druid never sets `ordinals` back.
      With(
          SetFamily(),
          {{.name = "gardener", .data_directory = "/new.etcd", .namespace_file = "/safe_guard"},
           {.start_note =
                "run only the survivor's pod (ordinal {n}); at startup, the pod waits a minute "
                "for the other members",
            .start = kRunOnlySurvivor,
            .others = {DeleteLostClaims(),
                       Command(
                           "kubectl -n {namespace} patch statefulset {statefulset} --type=merge -p "
                           "'{\"spec\":{\"replicas\":{replicas},\"ordinals\":null}}'"),
                       Explained("the members join automatically within a few minutes; then",
                                 kResumeDruid)},
            .manager = {.name = "Gardener's etcd-druid", .replace = DeleteClaimAndPod()},
            .undone_by =
                "etcd-druid reverts changes to the StatefulSet, and its webhook rejects scaling",
            .hold_back = "kubectl -n {namespace} annotate etcd {statefulset} "
                         "druid.gardener.cloud/suspend-etcd-spec-reconcile= "
                         "druid.gardener.cloud/disable-etcd-component-protection=",
            .resume = kResumeDruid,
            .etcdctl = {.told = Told::kByRow},
            // gardener/etcd-wrapper, docs/deployment/ops.md
            .no_etcdctl = "`kubectl -n {namespace} debug -it {survivor} --image=IMAGE "
                          "--target=etcd`, where IMAGE is etcd-wrapper's "
                          "operations image; in that container, print-etcd-cheatsheet shows the "
                          "arguments for "
                          "etcdctl"}}),
      With(SetFamily(),
           {{.name = "bitnami",
             .data_directory = "/data",
             .signs = {"/data/member_id", "/data/new_member_envs"},
             .service_suffix = "-headless",
             .claim_template = "data"},
            {// Its start script asks as many members as there are, by number from 0 on: another one
             // alone is never found, and who is to join founds a new cluster.
             .start_note =
                 "pod 0 must start first. If the survivor is another pod, rename the data "
                 "directory on the volume of pod 0, copy this one in its place, and run "
                 "`etcd-rescue apply DIR --peer-url=URL` there, with the peer URL of pod 0",
             .start = kRunOnlyFirstPod,
             // With the state `new`, the script waits for all pods and founds a second cluster.
             .others = {Explained("only with chart 10 or older (Helm: initialClusterState), make "
                                  "pods with empty volumes join",
                                  "kubectl -n {namespace} set env statefulset/{statefulset} "
                                  "ETCD_INITIAL_CLUSTER_STATE=existing"),
                        DeleteClaim(),
                        Sentence("scale up by one pod (or delete pod {pod} if it exists), and wait "
                                 "until it has joined")},
             .undone_by =
                 "if disaster recovery is enabled, the chart's start script deletes the data "
                 "directory when no other member responds",
             .hold_back = "kubectl -n {namespace} set env statefulset/{statefulset} "
                          "ETCD_DISASTER_RECOVERY=no"}}),
      With(SetFamily(),
           {{.name = "statefulset", .data_directory = "/data"},
            {.others =
                 {Destroying(Destroys::kVolume,
                             Sentence("HyperShift: steps 2 to 9 of its etcd-recovery.md")),
                  Destroying(
                      Destroys::kVolume,
                      Sentence(
                          "Bitnami's chart: start pod 0, set initialClusterState=existing (chart "
                          "10 or "
                          "older), and scale up by one pod with an empty volume at a time"))},
             .undone_by = "the HyperShift operator reverts changes to the number of replicas",
             .hold_back =
                 "kubectl -n {cluster_namespace} patch hostedcluster {cluster} --type=merge -p "
                 "'{\"spec\":{\"pausedUntil\":\"true\"}}'",
             .resume =
                 "kubectl -n {cluster_namespace} patch hostedcluster {cluster} --type=merge -p "
                 "'{\"spec\":{\"pausedUntil\":null}}'",
             .lookups = {{"cluster_namespace", "kubectl get hostedclusters -A"},
                         {"cluster", "kubectl get hostedclusters -A"}}}}),
      // Its etcd-launcher asks as many as there are replicas, from etcd-0 on: one alone does not
      // start.
      With(
          SetFamily(),
          {{.name = "kubermatic", .data_directory = "/pod_*", .claim_template = "data"},
           {.start = "kubectl -n {namespace} scale statefulset {statefulset} --replicas={replicas}",
            .before_start = {DeleteLostClaims()},
            .others = {Sentence("nothing to do: etcd-launcher adds the members one at a time"),
                       InLine("then", kResumeKubermatic)},
            .manager = {.name = "Kubermatic's etcd-launcher", .replace = DeleteClaimAndPod()},
            .undone_by = "Kubermatic's controller reverts changes to the StatefulSet",
            .hold_back =
                "kubectl patch cluster {cluster} --type=merge -p '{\"spec\":{\"pause\":true}}'",
            .resume = kResumeKubermatic,
            .lookups = {{"cluster", "kubectl get clusters"}}}}),
      With(SetFamily(),
           {{.name = "k3k", .data_directory = "/server/db/etcd", .tombstone = "tombstone"},
            {.others = {Explained("in the volumes of the lost members, move everything into a new "
                                  "directory `old`, and create the directory "
                                  "server/db/etcd in the volume of pod 0; without that directory, "
                                  "pod 0 would start a new cluster. Then",
                                  kResumeK3k),
                        Sentence(
                            "k3k's controller then starts the pods, and they join the cluster")},
             .manager = {.name = "K3s",
                         .replace = {At("in the virtual cluster",
                                        Command("kubectl delete node {node} --ignore-not-found")),
                                     Destroying(
                                         Destroys::kVolume,
                                         Sentence(
                                             "then: delete this pod and its volume; the new pod "
                                             "joins automatically"))}},
             .undone_by = "k3k's controller reverts changes to the StatefulSet",
             .hold_back =
                 "kubectl -n {controller_namespace} scale deployment {controller} --replicas=0",
             .resume = kResumeK3k,
             .lookups = {{"controller_namespace", "kubectl get deployments -A | grep k3k"},
                         {"controller", "kubectl get deployments -A | grep k3k"}}}}),
      With(SetFamily(), {{.name = "statefulset-volume",
                          .data_directory = "/volumes/*/*/mount",
                          .places = kNowhere}}),
      With(UnitFamily(), {{.name = "debian",
                           .data_directory = "/var/lib/etcd/default",
                           .manifest = "/etc/default/etcd"}}),
      With(UnitFamily(), {{.name = "rpm",
                           .data_directory = "/var/lib/etcd/default.etcd",
                           .manifest = "/etc/etcd/etcd.conf"}}),
      {{.name = "bare"}},
  };
}

}  // namespace
}  // namespace table

std::span<const NodeKind> NodeKinds() {
  static const std::vector<NodeKind> kKinds = table::MakeKinds();
  return kKinds;
}

bool WasRunWithRealProgram(const NodeKind& kind) {
  constexpr std::string_view kRun[] = {
      "bare", "container", "debian",    "etcd-member",      "etcdadm", "gardener", "k0s",
      "kops", "kubeadm",   "kubespray", "kubespray-events", "plain",   "rpm",      "service"};
  return compat::Contains(kRun, kind.name);
}

const NodeKind& KindOf(std::string_view name) {
  return *std::ranges::find(NodeKinds(), name, &NodeKind::name);
}

}  // namespace rescue::node
