#include "rescue/rejoin/local_etcd.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rescue/live/local_etcd.h"

namespace rescue::rejoin {
namespace {

bool RunQuietly(std::vector<std::string> words) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    ::posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0);
  }
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, arguments.front(), &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  int status = 0;
  return error == 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

}  // namespace

// bbolt retries a lock every 50 ms, so an etcd that waits for it shows at the second look.
Status StopEtcd(const datadir::Target& target, const std::string& database, Waiter waiter) {
  live::LocalEtcd local(target, database);
  for (int unlocked = 0;;) {
    RETURN_IF_ERROR(local.Stop(live::LocalEtcd::Scope::kAll));
    unlocked = datadir::IsLocked(target.places, database).is_no() ? unlocked + 1 : 0;
    if (unlocked == 2) return {};
    RETURN_IF_ERROR(
        waiter.Wait("the old database is still locked; if etcd runs in another container, restart "
                    "that container"));
  }
}

std::string SystemdUnitOf(const datadir::Target& target) {
  const node::NodeKind& kind = *target.places.kind;
  // The test of sd_booted(3).
  const bool has_systemd = ::access("/run/systemd/system", F_OK) == 0;
  const bool is_unit =
      target.manifest() != nullptr && kind.supervisor == node::Supervisor::kSystemd;
  return has_systemd && is_unit ? std::string(kind.unit) : "";
}

bool StartUnit(const std::string& unit) {
  (void)RunQuietly({"systemctl", "reset-failed", "--", unit});
  // With Type=notify, the job only ends when the member has caught up.
  return RunQuietly({"systemctl", "start", "--no-block", "--", unit});
}

Step HowToStart(const datadir::Target& target) {
  const node::NodeKind& kind = *target.places.kind;
  const auto with_command = [&](std::string sentence) {
    return Step{.sentence = std::move(sentence),
                .command = std::string(kind.start),
                .action = Action::kStart,
                .is_one_line = true};
  };
  if (kind.supervisor == node::Supervisor::kWorker) {
    return with_command("start etcd without kubelet's back-off of up to 5 minutes");
  }
  if (datadir::StartsPod(target)) {
    return {"kubelet starts etcd within 5 minutes; `systemctl restart kubelet` skips the back-off"};
  }
  if (kind.supervisor == node::Supervisor::kStatefulSet) {
    return {"kubelet starts etcd within 5 minutes; deleting etcd's pod skips the back-off"};
  }
  if (kind.start.empty()) {
    return {"start etcd with its usual flags, unless a supervisor restarts it"};
  }
  return with_command("start etcd, unless a supervisor restarts it");
}

}  // namespace rescue::rejoin
