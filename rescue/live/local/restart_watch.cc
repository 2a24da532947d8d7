#include "rescue/live/local/restart_watch.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>

#include <thread>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/local/local_etcd.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToLead{60};
// A supervisor that was not seen gets this long to show itself.
constexpr std::chrono::seconds kToAppear{6};
constexpr int kEventTimeoutMs = 100;

}  // namespace

Fact WouldBeRestarted(const datadir::Target& target, pid_t process) {
  const node::Node& host = target.places.host;
  const Fact configured = target.supervision().restarts;
  if (host.supervisor() != node::Supervisor::kSystemd || host::ProgramOf(1) != "systemd") {
    return configured;
  }
  // An etcd that was started in a login session is not the unit's, although it has the same data.
  const auto groups = ReadSmallFile(fmt::format("/proc/{}/cgroup", process), kMiB);
  const bool is_in_session = groups && *groups && AsText(**groups).contains("/user.slice/");
  return is_in_session ? Fact::Unknown() : configured;
}

bool WaitForSuccessor(const datadir::Target& target) {
  const auto deadline = std::chrono::steady_clock::now() + kToAppear;
  LocalEtcd local(target);
  while (local.Look() == LocalEtcd::State::kAbsent) {
    if (std::chrono::steady_clock::now() > deadline || SignalsWait::HasCome()) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(kEventTimeoutMs));
  }
  return true;
}

std::uint64_t NewestTerm(const datadir::Target& target, const raftlog::Log* earlier) {
  const auto log = raftlog::ReadLog(*target.data, etcd::kLogDirectory, {.earlier = earlier});
  if (!log) return std::numeric_limits<std::uint64_t>::max();
  return std::max(log->last_term(), log->hard_state ? log->hard_state->term : 0);
}

bool WaitUntilItLeads(const datadir::Target& target, std::uint64_t term,
                      const raftlog::Log* earlier) {
  const auto directory = target.places.log != nullptr
                             ? target.places.log->OpenDescriptor("", O_PATH)
                             : target.places.directory->OpenDescriptor(etcd::kLogDirectory, O_PATH);
  const UniqueFd watch(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!directory || !watch ||
      ::inotify_add_watch(watch.get(), fmt::format("/proc/self/fd/{}", directory->get()).c_str(),
                          IN_MODIFY | IN_CREATE) < 0) {
    return false;
  }
  const auto deadline = std::chrono::steady_clock::now() + kToLead;
  for (bool changed = true;
       std::chrono::steady_clock::now() < deadline && !SignalsWait::HasCome();) {
    // A record that is half written now is complete at the next event.
    const auto log = changed
                         ? raftlog::ReadLog(*target.data, etcd::kLogDirectory, {.earlier = earlier})
                         : Result<raftlog::Log>(raftlog::Log());
    if (log && log->last_term() > term) {
      if (datadir::IsLocked(target.places).is_yes()) return true;
      term = log->last_term();  // etcd has exited again
    }
    pollfd entry{watch.get(), POLLIN, 0};
    changed = ::poll(&entry, 1, kEventTimeoutMs) > 0;
    std::array<std::byte, 4096> events;
    if (changed) (void)ReadFrom(watch.get(), events);
  }
  return false;
}

}  // namespace rescue::live
