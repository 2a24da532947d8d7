#include "rescue/live/cluster/changing_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>

#include <thread>

#include "rescue/common/base/signals_wait.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToPause{10};  // between two of etcd's writes
constexpr std::chrono::milliseconds kBetweenReads{10};
constexpr std::chrono::seconds kToLead{60};
constexpr int kEventTimeoutMs = 100;

// Returns the sizes and times of etcd's files. Returns nullopt if one of them was written within
// the last tick of the file system's clock, because the next write might then not show.
std::optional<std::string> SizesAndTimes(const FileView& data) {
  constexpr TimeNs kTick = 10'000'000;
  const TimeNs now =
      std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
  std::string state;
  for (const std::string_view directory : {etcd::kSnapDirectory, etcd::kLogDirectory}) {
    const auto entries = data.List(directory);
    if (!entries) continue;
    for (const auto& entry : *entries) {
      const auto file = data.Stat(JoinPath(directory, entry.name));
      if (!file || (file->modified > now - kTick && file->modified < now + kTick)) return {};
      state += fmt::format("{} {} {}\n", entry.name, file->size, file->modified);
    }
  }
  return state;
}

}  // namespace

bool ReadConsistently(const datadir::Target& target, const std::function<bool()>& read) {
  // The time counts from the end of the first read, which may be long.
  std::optional<std::chrono::steady_clock::time_point> deadline;
  while (true) {
    const auto before = SizesAndTimes(*target.data);
    if (read() || (before && SizesAndTimes(*target.data) == before)) return true;
    if (!deadline) deadline = std::chrono::steady_clock::now() + kToPause;
    if (std::chrono::steady_clock::now() > *deadline) return false;
    std::this_thread::sleep_for(kBetweenReads);
  }
}

std::unexpected<Error> WritesTooMuch(const datadir::Target& target, std::string_view writer) {
  const std::string_view stop = target.places.kind->stop;
  return Fail(
      ErrorKind::kRefused, "etcd-writes",
      fmt::format("cannot read the data directory: {} writes to it continuously, so a consistent "
                  "read is not possible",
                  writer),
      fmt::format("try again, or stop etcd first{}{}", stop.empty() ? "" : ": ", stop));
}

std::uint64_t NewestTerm(const datadir::Target& target) {
  const auto log = raftlog::ReadLog(*target.data, etcd::kLogDirectory);
  if (!log) return std::numeric_limits<std::uint64_t>::max();
  return std::max(log->last_term(), log->hard_state ? log->hard_state->term : 0);
}

bool WaitUntilItLeads(const datadir::Target& target, std::uint64_t term) {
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
    const auto log = changed ? raftlog::ReadLog(*target.data, etcd::kLogDirectory)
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
