// The parts that the rows of kinds.cc are made of. Private to this library.
#pragma once

#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/step_list.h"

namespace rescue::node::table {

inline constexpr std::string_view kPodManifest = "/etc/kubernetes/manifests/etcd.yaml";
inline constexpr std::string_view kAdmin = "/etc/kubernetes/admin.conf";
inline constexpr const char* kMoveManifestAway = "mv {manifest} {stopped_manifests}/";
inline constexpr const char* kMoveManifestBack = "mv {moved_manifest} {manifest_target}";
// After a reboot during the outage, kubelet does not stop the pod.
inline constexpr const char* kPodIsStopped =
    "pgrep -x etcd prints nothing, or 30 seconds have passed";
inline constexpr const char* kBringEtcdctl = "install it from the etcd release of the same version";
inline constexpr std::string_view kRecoverPlaybook =
    "do not run Kubespray's playbook recover-control-plane.yml: it deletes this data directory";

// With whenScaled: Delete, Kubernetes deletes the volume of each pod that is scaled away. So the
// patch that scales also changes that policy.
inline constexpr const char* kRunNoPod =
    "kubectl -n {namespace} patch statefulset {statefulset} --type=merge -p "
    R"('{"spec":{"replicas":0,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}')";
inline constexpr const char* kRunOnlyFirstPod =
    "kubectl -n {namespace} patch statefulset {statefulset} --type=merge -p "
    R"('{"spec":{"replicas":1,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}')";
inline constexpr const char* kRunOnlySurvivor =
    "kubectl -n {namespace} patch statefulset {statefulset} --type=merge -p "
    R"('{"spec":{"replicas":1,"ordinals":{"start":{n}},)"
    R"("persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}')";
// The directory may be a mount point or a link. A new machine has none, and another machine may have
// its data in another place than this one.
inline constexpr const char* kCopyDataToRoot =
    "(test ! -e {data_directory} || cp -aL {data_directory} /root/etcd-$(date +%s)) && "
    "etcd-rescue diagnose {data_directory} --expect no-other-data";
// systemd reports "failed" for a service that exits with an error while it is stopped.
inline constexpr const char* kUnitIsStopped =
    "systemctl is-active {usual_unit} prints inactive or failed";

// The pods of a StatefulSet have no other restart policy than Always.
inline constexpr Supervision kRestartedPod = {.restarts = Fact::Yes()};
// The distribution's own supervisor runs etcd, and has no setting for that.
inline constexpr Supervision kAlwaysRunning = {Fact::Yes(), Fact::Yes()};

// Where a volume's files are on the running node.
// Constellation, image/base/mkosi.skeleton/etc/fstab: the state disk is /run/state.
inline constexpr Place kStateDisk[] = {
    {"/run/state", ""}, {"/var/run/state", ""}, {"/var", "var"}, {"/etc/kubernetes", "kubernetes"}};
inline constexpr Place kRoot[] = {{"/", ""}};
inline constexpr Place kKopsVolume[] = {{"/mnt/*", ""}};
// Of the volume of a pod, which is the data directory itself, as kubelet mounts it.
inline constexpr Place kNowhere[] = {{"/nowhere", ""}};

// The forms of steps in the table. A command with a remark in it cannot be typed, so it is a sentence.
inline Step Command(const char* command) { return {.command = command}; }
inline Step Sentence(const char* sentence) { return {.sentence = sentence}; }
inline Step Explained(const char* sentence, const char* command) { return {sentence, command}; }
inline Step InLine(const char* sentence, const char* command) {
  return {.sentence = sentence, .command = command, .is_one_line = true};
}
inline Step Placed(StepPlace place, Step step) {
  step.place = std::move(place);
  return step;
}
inline Step At(const char* place, Step step) {
  return Placed(StepPlace::Other(place), std::move(step));
}
inline Step Here(Step step) { return Placed(StepPlace::Here(), std::move(step)); }
inline Step Here(const char* command) { return Here(Command(command)); }
inline Step There(Step step) { return Placed(StepPlace::There(), std::move(step)); }
inline Step There(const char* command) { return There(Command(command)); }

// Stops etcd there, and moves the content of its directory to /root. The directory itself may be a
// mount point, or be missing.
inline Step StopAndMoveData(const std::string& stop, const std::string& directory) {
  return There(Step{.command = stop + "; d=/root/etcd-$(date +%s); mkdir -m 700 $d && for f in " +
                               directory + R"(/*; do test ! -e "$f" || mv "$f" $d; done)"});
}

inline Step Destroying(Destroys what, Step step) {
  step.destroys = what;
  return step;
}

inline Step DeleteMachine(const char* place, Step step) {
  return Destroying(Destroys::kMachine, At(place, std::move(step)));
}

// Marks a step that deletes the Node {name} or {node}. It is not printed if that name is unknown.
inline Step DeletesNode(Step step) {
  step.action = Action::kRemoveMember;
  return step;
}

// Follows each step that is meant to remove a node's data. If the recipe is wrong for that node, its
// next start would bring up the old cluster again.
inline Step ConfirmReset() { return There(ConfirmStep(Expectation::kNoData)); }

inline Step DeleteClaim() {
  return Destroying(Destroys::kVolume,
                    Command("kubectl -n {namespace} delete pvc {template}-{pod}"));
}

inline Step DeleteLostClaims() {
  return Destroying(Destroys::kVolume,
                    InLine("delete the volumes of the lost members",
                           "kubectl -n {namespace} delete pvc {template}-{lost_pods}"));
}

// The claim is deleted only once its pod is gone.
inline Steps DeleteClaimAndPod() {
  return {Destroying(Destroys::kVolume,
                     Command("kubectl -n {namespace} delete pvc {template}-{pod} --wait=false")),
          Command("kubectl -n {namespace} delete pod {pod}")};
}

// The names of a certificate and its key end in .crt and .key.
struct TlsNames {
  std::string_view ca;
  std::string_view certificate;
};
std::map<std::string, std::string> TlsIn(std::string_view directory, TlsNames client,
                                         TlsNames peer);

// What several kinds have in common. `row` keeps what it says itself.
NodeKind With(const NodeKind& family, NodeKind row);

NodeKind PodFamily();
NodeKind UnitFamily();
NodeKind ClusterApiFamily();
NodeKind RancherFamily();
NodeKind K3sFamily();
NodeKind Rke2Family();
// `show_service` prints the service with its flags, and `start` starts it.
NodeKind K0sFamily(const char* show_service, const char* start);
NodeKind SetFamily();
NodeKind KopsFamily();

}  // namespace rescue::node::table
