#include "rescue/repair/datadir/ephemeral_data.h"

#include <sys/stat.h>
#include <unistd.h>

#include "rescue/advice/procedures/replace_member.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::datadir {
namespace {

constexpr std::string_view kEmptyDir = "/kubernetes.io~empty-dir/";
// Where containerd mounts the root of a pod's container.
constexpr std::string_view kPodContainerRoot = "/io.containerd.runtime.v2.task/k8s.io/";

// Inside the pod, only the mount table shows the kind of a volume.
bool IsMountedEmptyDir(const std::string& path) {
  bool is_empty_dir = false;
  for (const MountEntry& mount : MountsIn("/proc/self/mountinfo")) {
    if ((path + "/").starts_with(mount.target + "/")) is_empty_dir = mount.root.contains(kEmptyDir);
  }
  return is_empty_dir;
}

// Copies are numbered, so that a later one never overwrites an earlier one.
struct CopyPlaces {
  std::string newest;  // empty if there is none
  std::string next;
};

CopyPlaces FindCopyPlaces(const std::string& path) {
  const std::string prefix =
      fmt::format("{}/var/lib/etcd-rescue-copies/{}-", path.starts_with("/host/") ? "/host" : "",
                  ToHex(Sha256(AsBytes(path))).substr(0, 6));
  CopyPlaces places;
  for (int number = 1;; ++number) {
    places.next = prefix + std::to_string(number);
    struct stat status{};
    if (::lstat(places.next.c_str(), &status) != 0) return places;
    places.newest = places.next;
  }
}

// Without quorum, etcd still records its elections, so the bytes of the WALs may differ.
bool IsCurrentCopy(const FileView& data, const std::string& directory) {
  const auto copy = RealFileSystem::OpenRoot(directory);
  if (!copy) return false;
  for (const std::string_view part : {etcd::kSnapDirectory, etcd::kLogDirectory}) {
    for (const DirectoryEntry& entry : node::EntriesOf(data, part)) {
      const auto original = data.Stat(JoinPath(part, entry.name));
      const auto copied = (*copy)->Stat(JoinPath(part, entry.name));
      if (original && (!copied || copied->size != original->size)) return false;
    }
  }
  const auto original = raftlog::ReadLog(data, etcd::kLogDirectory);
  const auto copied = raftlog::ReadLog(**copy, etcd::kLogDirectory);
  if (!original) return !IsReadError(original.error());
  return copied && copied->metadata == original->metadata &&
         copied->last_index() == original->last_index() &&
         copied->last_term() == original->last_term();
}

std::string CopyCommand(const Target& target, const std::string& path, const std::string& copy) {
  std::string command =
      fmt::format("mkdir -p -m 700 {} && cp -aLT {} {}", ParentPath(copy), ShellWord(path), copy);
  if (target.places.log != nullptr) {
    command += fmt::format(" && cp -aT {} {}/member/wal", ShellWord(target.places.log_path), copy);
  }
  return command + " && sync";
}

}  // namespace

void NoteEphemeralData(Target& target, NodeFacts& facts) {
  node::Node& host = target.places.host;
  const std::string path = RealPathOf(target);
  const bool is_inside_pod = !path.contains(kEmptyDir) && IsMountedEmptyDir(path);
  if (is_inside_pod || path.contains(kEmptyDir)) host.ephemeral_storage = "an emptyDir volume";
  if (path.contains(kPodContainerRoot)) host.ephemeral_storage = "a container's own file system";
  if (host.ephemeral_storage.empty()) return;
  if (host.kind->supervisor == node::Supervisor::kStatefulSet) {
    // The procedures of Helm charts replace all pods, and this pod may never be restarted.
    if (procedures::Rejoins(host)) host.kind = &node::KindOf("statefulset-volume");
    facts.layout.supervision = {Fact::Unknown(), Fact::No()};
  }
  facts.warnings.push_back(fmt::format(
      "the data is in {}: save a snapshot before any change that replaces etcd's pod or container",
      host.ephemeral_storage));
  facts.layout.unread.push_back(facts.warnings.back());
  if (!Exists(*target.data, "member").value_or(true)) return;
  if (is_inside_pod) {
    host.save_first = fmt::format("kubectl cp {} etcd-copy", ShellWord("NAMESPACE/POD:" + path));
  } else if (const CopyPlaces copies = FindCopyPlaces(path);
             !IsCurrentCopy(*target.data, copies.newest)) {
    host.save_first = CopyCommand(target, path, copies.next);
  }
}

Steps SaveFirstStep(const node::Node& host) {
  if (host.save_first.empty()) return {};
  return {
      {.sentence = fmt::format("first copy the data, because it is in {}", host.ephemeral_storage),
       .command = host.save_first}};
}

Status RefuseUnsavedData(const Target& target) {
  const node::Node& host = target.places.host;
  if (host.save_first.empty()) return {};
  return WithSteps(Fail(ErrorKind::kRefused, kEphemeralData,
                        fmt::format("cannot end etcd: its data is in {} and may be deleted then, "
                                    "and there is no current copy",
                                    host.ephemeral_storage),
                        fmt::format("run `{}`, then this command again", host.save_first)),
                   SaveFirstStep(host));
}

Status CheckDataRemains(const Target& target) {
  // An open directory outlives the unmounting of a removed container's files.
  const bool is_unmounted =
      !target.places.host.ephemeral_storage.empty() && ::access(target.name.c_str(), F_OK) != 0;
  if (!is_unmounted && Exists(*target.data, etcd::kBackendPath).value_or(true)) return {};
  const std::string copy = FindCopyPlaces(RealPathOf(target)).newest;
  const StepCommand apply = RescueCommand("apply", copy.empty() ? "COPY" : copy);
  return Fail(
      ErrorKind::kVerificationFailed, kEphemeralData,
      "the repaired data was deleted after etcd had ended, as happens with a pod or container that "
      "is not restarted",
      fmt::format(
          "repair your copy with `{}`, and start a new etcd with that directory as its volume",
          apply));
}

}  // namespace rescue::datadir
