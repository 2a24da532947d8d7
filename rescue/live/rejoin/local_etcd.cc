#include "rescue/live/rejoin/local_etcd.h"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <thread>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/local/local_etcd.h"
#include "rescue/live/network/network.h"
#include "rescue/live/network/spawn.h"

namespace rescue::rejoin {
namespace {

bool RunQuietly(const std::vector<std::string>& words) {
  const auto child = host::Spawn(words.front(), words);
  int status = 0;
  return child && ::waitpid(*child, &status, 0) == *child && status == 0;
}

}  // namespace

// bbolt retries a lock every 50 ms, so an etcd that waits for it shows at the second look.
Status StopEtcd(const datadir::Target& target, const std::string& database,
                const std::vector<std::string>& peer_urls, Waiter waiter) {
  live::LocalEtcd local(target, database, peer_urls);
  for (int unlocked = 0;;) {
    RETURN_IF_ERROR(local.Stop(live::LocalEtcd::Scope::kAll));
    unlocked = datadir::IsLocked(target.places, database).is_no() ? unlocked + 1 : 0;
    if (unlocked == 2) return {};
    const Status can_stop = local.RefuseForeignHolder();
    RETURN_IF_ERROR(waiter.Wait(can_stop ? "the old database is still locked; if etcd runs in "
                                           "another container, restart that container"
                                         : can_stop.error().message));
  }
}

Status RefuseLockFromElsewhere(const datadir::Target& target,
                               const std::vector<std::string>& peer_urls) {
  // An etcd that is just starting or exiting looks the same for a moment.
  constexpr int kLooks = 6;
  live::LocalEtcd local(target);
  for (int look = 0; look < kLooks; ++look) {
    if (look > 0) std::this_thread::sleep_for(std::chrono::milliseconds(500));
    (void)local.Look();
    if (!local.IsHolderHidden()) return {};
    if (local.process().id() != 0) continue;  // This member's etcd waits for the lock.
    const auto own = live::ProbePeers(target, {}, {{0, "", peer_urls, {}}});
    if (own.front().contact != live::Contact::kRefused) return {};
  }
  return Fail(
      ErrorKind::kRefused, "in-use",
      "rejoin: a process on another machine or in another container has locked the database",
      "find out where else this volume is mounted, and stop that process there");
}

std::string SystemdUnitOf(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  // The test of sd_booted(3).
  const bool has_systemd = ::access("/run/systemd/system", F_OK) == 0;
  const bool is_unit = target.manifest() != nullptr &&
                       host.supervisor() == node::Supervisor::kSystemd && host.unit.is_known();
  return has_systemd && is_unit ? host.unit.value : "";
}

std::vector<std::string> ContainerStartOf(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  if (host.supervisor() != node::Supervisor::kContainer || !host.container.is_known()) return {};
  std::vector<std::string> command = WordsOf(host.runtime.value);
  command.insert(command.end(), {"start", host.container.value});
  return command;
}

bool StartContainer(const std::vector<std::string>& command) {
  // This thread may be in another member's network, where Podman would connect the container.
  bool has_started = false;
  host::RunIn(host::NetworkOf(::getpid()), [&] { has_started = RunQuietly(command); });
  return has_started;
}

bool StartUnit(const std::string& unit) {
  (void)RunQuietly({"systemctl", "reset-failed", "--", unit});
  // With Type=notify, the job only ends when the member has caught up.
  return RunQuietly({"systemctl", "start", "--no-block", "--", unit});
}

// The order of writes. kubelet ignores files whose names begin with a dot.
//  1. A hidden copy is written and synced.
//  2. It gets the manifest's name, and its directory is synced.
//  3. The original is removed, and its directory is synced.
Status MoveManifestAcross(FileSystem& source, const std::string& from, FileSystem& destination,
                          const std::string& to) {
  // The owner of its directory may have replaced it since the plan, and may do so at any moment.
  ASSIGN_OR_RETURN(const auto file, source.Open(from));
  ASSIGN_OR_RETURN(FileStatus status, source.Stat(from));
  if (struct stat opened{}; ::fstat(file->descriptor(), &opened) == 0)
    status.attributes = {.mode = opened.st_mode & 0777, .uid = opened.st_uid, .xattrs = {}};
  if (!IsOnlyWritableBy(status.attributes, 0) || file->size() > node::kMaxManifestBytes) {
    return Fail(ErrorKind::kRefused, "manifest-unclear", "it has been replaced since the plan");
  }
  ASSIGN_OR_RETURN(const Bytes content, ReadExactly(*file, 0, file->size()));
  const std::string hidden = "." + to;
  if (Status removed = destination.Remove(hidden); !removed && !IsNotFound(removed.error())) {
    return removed;
  }
  RETURN_IF_ERROR(WriteWhole(destination, hidden, OwnAttributes(status.attributes.mode), content));
  RETURN_IF_ERROR(destination.Rename(hidden, to));
  RETURN_IF_ERROR(destination.SyncDirectory(""));
  RETURN_IF_ERROR(source.Remove(from));
  return source.SyncDirectory("");
}

Status MoveManifestBack(const std::string& from, const std::string& to) {
  ASSIGN_OR_RETURN(const auto destination, RealFileSystem::OpenRoot(ParentPath(to) + "/"));
  ASSIGN_OR_RETURN(const bool is_back, Exists(*destination, LastName(to)));
  if (is_back) return {};
  ASSIGN_OR_RETURN(const auto source, RealFileSystem::OpenRoot(ParentPath(from) + "/"));
  return MoveManifestAcross(*source, LastName(from), *destination, LastName(to));
}

Step HowToStart(const datadir::Target& target) {
  const node::Node& host = target.places.host;
  const std::string start = node::HowToStart(host).command.shell;
  const auto with_command = [&](std::string sentence) {
    return Step{.sentence = std::move(sentence),
                .command = start,
                .action = Action::kStart,
                .is_one_line = true};
  };
  if (host.supervisor() == node::Supervisor::kWorker && !start.empty()) {
    return with_command("start etcd without kubelet's back-off of up to 5 minutes");
  }
  if (datadir::StartsPod(target)) {
    return {"kubelet starts etcd within 5 minutes; `systemctl restart kubelet` skips the back-off"};
  }
  if (host.supervisor() == node::Supervisor::kStatefulSet ||
      host.supervisor() == node::Supervisor::kWorker) {
    return {"kubelet starts etcd within 5 minutes; deleting etcd's pod skips the back-off"};
  }
  if (start.empty()) return {"start etcd with its usual flags, unless a supervisor restarts it"};
  return with_command("start etcd, unless a supervisor restarts it");
}

}  // namespace rescue::rejoin
