#include "rescue/live/stop_etcd.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <csignal>
#include <ctime>

#include "rescue/base/signals_wait.h"
#include "rescue/base/text_encoding.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/host/processes.h"
#include "rescue/host/sockets.h"
#include "rescue/node/machine.h"
#include "rescue/raftlog/log.h"

namespace rescue::live {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

constexpr seconds kToOpen{10};    // its backend, once it was started
constexpr seconds kToConnect{2};  // a started etcd connects to those that live within one
constexpr seconds kToPause{10};   // between two writes
constexpr seconds kToEnd{10};
constexpr seconds kToCrash{10};  // an etcd that has run for longer is not in a crash loop
constexpr seconds kToLead{60};
constexpr milliseconds kBetweenLooks{100};

// True when there is something to read, or the process has ended.
bool WaitFor(int fd, milliseconds time) {
  pollfd entry{fd, POLLIN, 0};
  return ::poll(&entry, 1, static_cast<int>(time.count())) > 0;
}

unsigned PortOf(const std::string& url) {
  return static_cast<unsigned>(std::strtoul(url.c_str() + url.rfind(':') + 1, nullptr, 10));
}

bool WorksOn(pid_t process, const RealFileSystem::Identity& directory) {
  const node::Manifest etcd = node::ArgumentsOf(process);
  const std::string usual = (etcd.name.empty() ? "default" : etcd.name) + ".etcd";
  struct stat status{};
  return ::stat(node::SeenBy(process, etcd.data_dir.empty() ? usual : etcd.data_dir).c_str(),
                &status) == 0 &&
         status.st_dev == directory.device && status.st_ino == directory.inode;
}

// Returns the etcds that were started on this data directory, whether they have opened it or not.
std::vector<pid_t> FindAllStarted(const datadir::DataPlaces& places) {
  const auto directory = places.directory->IdentityOf("");
  const std::string_view program = places.kind->program;
  std::vector<pid_t> started = host::ProcessesNamed(program);
  // Others have etcd inside, and say nothing of its data.
  std::erase_if(started, [&](pid_t process) {
    return program == "etcd" && (!directory || !WorksOn(process, *directory));
  });
  return started;
}

pid_t FindStarted(const datadir::Target& target) {
  const auto started = FindAllStarted(target.places);
  return started.empty() ? 0 : started.front();
}

pid_t LockerOfBackend(const datadir::DataPlaces& places) {
  const auto backend = places.directory->IdentityOf(etcd::kBackendPath);
  return backend ? host::LockerOf(backend->device, backend->inode) : 0;
}

bool Kill(const StuckEtcd& etcd) {
  return ::syscall(SYS_pidfd_send_signal, etcd.process.get(), SIGKILL, nullptr, 0) == 0 ||
         errno == ESRCH;
}

StuckEtcd EtcdOf(pid_t process) {
  StuckEtcd etcd;
  etcd.number = process;
  if (process == 0) return etcd;
  etcd.name = host::ProcessName(process);
  etcd.process = UniqueFd(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
  return etcd;
}

Result<PeerPorts> FindPeerPorts(const FileView& data, pid_t process) {
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(data, {false, {}}));
  ASSIGN_OR_RETURN(const auto state,
                   etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex()));
  PeerPorts ports;
  const auto add_own = [&](const std::string& url) {
    if (url.starts_with("unix")) {
      ports.own_paths.insert(url.substr(std::min(url.find("://") + 3, url.size())));
    } else {
      ports.own.insert(PortOf(url));
    }
  };
  std::ranges::for_each(node::ArgumentsOf(process).listen_peer_urls, add_own);
  for (const auto& [id, member] : state.store.members) {
    const bool self = findings.log && id == findings.log->metadata.node_id;
    for (const std::string& url : member.peer_urls) {
      if (self) {
        add_own(url);
      } else {
        ports.others.insert(PortOf(url));
      }
    }
  }
  return ports;
}

struct PeerSockets {
  bool listens = false;   // for other members, as an etcd does
  std::string connected;  // to one, as "port 2380 to port 41234"; empty: to none
};

PeerSockets FindPeerSockets(pid_t process, const PeerPorts& ports) {
  PeerSockets found;
  const std::vector<host::Socket> sockets = host::TcpSocketsOf(process);
  // etcd 3.6 dials its own address if its database still lists a removed member there.
  const auto is_to_itself = [&](const host::Socket& socket) {
    return std::ranges::any_of(sockets, [&](const host::Socket& other) {
      return other.own_port == socket.peer_port && other.peer_port == socket.own_port;
    });
  };
  for (const host::Socket& socket : sockets) {
    const bool to_own = ports.own.contains(socket.own_port);
    if (socket.state == host::Socket::State::kListens) {
      found.listens = found.listens || to_own;
    } else if ((to_own || ports.others.contains(socket.peer_port)) && !is_to_itself(socket)) {
      found.connected = fmt::format("port {} to port {}", socket.own_port, socket.peer_port);
    }
  }
  for (const host::UnixSocket& socket : host::UnixSocketsOf(process)) {
    if (!ports.own_paths.contains(socket.path)) continue;
    if (socket.state == host::Socket::State::kListens) {
      found.listens = true;
    } else {
      found.connected = "socket " + Printable(socket.path);
    }
  }
  return found;
}

std::unexpected<Error> Busy(const datadir::Target& target, std::string_view reason) {
  const node::NodeKind& kind = *target.places.kind;
  return Fail(ErrorKind::kRefused, "in-use",
              fmt::format("cannot lock the data directory: {}", reason),
              fmt::format("run `etcd-rescue next` to see the state of the cluster. If quorum is "
                          "lost for good, stop etcd on this node{}{}, then run this command again",
                          kind.stop.empty() ? "" : ": ", kind.stop));
}

Status RefuseConnected(const datadir::Target& target, const StuckEtcd& etcd,
                       bool only_looks = false) {
  const PeerSockets peers = FindPeerSockets(etcd.number, etcd.ports);
  if (!peers.listens) {
    return Fail(
        ErrorKind::kRefused, "in-use",
        fmt::format(
            "cannot lock the data directory: {} holds the lock, and is not this member's etcd",
            etcd.name),
        fmt::format(
            "wait for that process to exit, or stop it with kill {}; then run this command again",
            etcd.number));
  }
  if (peers.connected.empty() || only_looks) return {};
  return Busy(target,
              fmt::format("{} is connected to another member ({}), so the cluster may have quorum",
                          etcd.name, peers.connected));
}

// Sizes and times of etcd's files. Nothing when one was written to within the last tick of the
// clock that gives them their times: the next write might not show.
std::optional<std::string> FilesOf(const FileView& data) {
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

// The start time is field 22 of proc_pid_stat(5), in clock ticks since boot.
std::optional<milliseconds> AgeOf(pid_t process) {
  constexpr std::size_t kStartAfterName = 19;
  const std::string line = host::FirstLine(fmt::format("/proc/{}/stat", process));
  const auto fields = WordsOf(line.substr(line.rfind(')') + 1));
  timespec now{};
  if (fields.size() <= kStartAfterName || ::clock_gettime(CLOCK_BOOTTIME, &now) != 0) return {};
  const auto ticks = std::strtoll(fields[kStartAfterName].c_str(), nullptr, 10);
  return milliseconds(now.tv_sec * 1000 + now.tv_nsec / 1'000'000 -
                      ticks * 1000 / ::sysconf(_SC_CLK_TCK));
}

std::uint64_t QuotaOf(const datadir::Target& target) {
  constexpr std::uint64_t kDefaultQuota = 2 * kGiB;  // etcd's server/storage/quota.go
  const StuckEtcd holder = HolderOf(target);
  std::string setting;
  // A program that embeds etcd does not have etcd's flags.
  if (holder.name.ends_with("(etcd)")) {
    setting = node::ArgumentsOf(holder.number).quota_backend_bytes;
  } else if (target.manifest() != nullptr) {
    setting = target.manifest()->quota_backend_bytes;
  }
  const std::uint64_t quota = std::strtoull(setting.c_str(), nullptr, 10);
  return quota == 0 ? kDefaultQuota : quota;
}

StuckEtcd HolderOf(const datadir::Target& target) { return EtcdOf(LockerOfBackend(target.places)); }

StuckEtcd FindEtcd(const datadir::Target& target) {
  StuckEtcd etcd = HolderOf(target);
  return etcd.number != 0 ? std::move(etcd) : EtcdOf(FindStarted(target));
}

bool IsEtcd(const datadir::Target& target, const StuckEtcd& process) {
  return process.name.ends_with(fmt::format("({})", target.places.kind->program));
}

bool WaitForCrash(const datadir::Target& target, const StuckEtcd& etcd) {
  const auto age = AgeOf(etcd.number);
  if (!age || !etcd.process) return !age;
  if (!IsEtcd(target, etcd)) return false;
  const auto deadline = steady_clock::now() + kToCrash - *age;
  do {
    if (WaitFor(etcd.process.get(), kBetweenLooks)) return true;
  } while (steady_clock::now() < deadline && !SignalsWait::HasCome());
  return false;
}

void KillWaitingEtcd(const datadir::DataPlaces& places) {
  for (const pid_t process : FindAllStarted(places)) {
    const StuckEtcd etcd = EtcdOf(process);
    if (!etcd.process || process == LockerOfBackend(places)) continue;
    if (Kill(etcd)) (void)WaitFor(etcd.process.get(), kToEnd);
  }
}

Status RefuseStarted(const datadir::Target& target) {
  const pid_t started = FindStarted(target);
  if (started == 0) return {};
  return Busy(target, host::ProcessName(started) + " is starting or shutting down");
}

Result<std::optional<StuckEtcd>> FindStuckEtcd(const datadir::Target& target, bool only_looks) {
  StuckEtcd etcd = FindEtcd(target);
  if (!etcd.process) return std::nullopt;
  // One that starts opens its backend, then its log, and finds the others last.
  const auto deadline = steady_clock::now() + kToOpen;
  while (LockerOfBackend(target.places) != etcd.number) {
    if (WaitFor(etcd.process.get(), kBetweenLooks)) return std::nullopt;
    if (steady_clock::now() > deadline) {
      return Busy(target,
                  etcd.name + " was started with this directory, but has not opened it yet");
    }
  }
  if (WaitFor(etcd.process.get(), kToConnect)) return std::nullopt;
  Result<PeerPorts> ports;
  if (!LookBeside(target, etcd, [&] {
        ports = FindPeerPorts(*target.data, etcd.number);
        return ports.has_value();
      })) {
    return WritesTooMuch(target, etcd);
  }
  // On corrupt data it is about to crash, and an exiting process has closed its sockets.
  const bool listens = ports && FindPeerSockets(etcd.number, *ports).listens;
  if (!listens && WaitForCrash(target, etcd)) return std::nullopt;
  ASSIGN_OR_RETURN(etcd.ports, std::move(ports));
  RETURN_IF_ERROR(RefuseConnected(target, etcd, only_looks));
  return etcd;
}

bool LookBeside(const datadir::Target& target, const StuckEtcd& etcd,
                const std::function<bool()>& look) {
  std::optional<steady_clock::time_point> deadline;  // from the end of the first, which may be long
  while (true) {
    const auto before = FilesOf(*target.data);
    if (look() || (before && FilesOf(*target.data) == before)) return true;
    if (!deadline) deadline = steady_clock::now() + kToPause;
    if (steady_clock::now() > *deadline) return false;
    (void)WaitFor(etcd.process.get(), kBetweenLooks / 10);
  }
}

std::unexpected<Error> WritesTooMuch(const datadir::Target& target, const StuckEtcd& etcd) {
  const std::string_view stop = target.places.kind->stop;
  return Fail(
      ErrorKind::kRefused, "etcd-writes",
      fmt::format("cannot read the data directory: {} writes to it continuously, so a consistent "
                  "read is not possible",
                  etcd.name.empty() ? "etcd" : etcd.name),
      fmt::format("try again, or stop etcd first{}{}", stop.empty() ? "" : ": ", stop));
}

Result<datadir::DataLock> TakeOver(const datadir::Target& target, const StuckEtcd& etcd) {
  // The check fails for an etcd that is exiting, because it no longer listens.
  Status isolated = RefuseConnected(target, etcd);
  if (!isolated && !WaitFor(etcd.process.get(), kBetweenLooks)) return Fail(isolated.error());
  if (!Kill(etcd)) return FailErrno("kill", etcd.name, errno);
  if (!WaitFor(etcd.process.get(), kToEnd)) {
    return Busy(target, etcd.name + " did not exit after SIGKILL");
  }
  return datadir::DataLock::Take(target.places, datadir::DataLock::Kind::kExclusive);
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
  const auto deadline = steady_clock::now() + kToLead;
  for (bool changed = true; steady_clock::now() < deadline && !SignalsWait::HasCome();) {
    // What is half written now is whole at the next event.
    const auto log = changed ? raftlog::ReadLog(*target.data, etcd::kLogDirectory)
                             : Result<raftlog::Log>(raftlog::Log());
    if (log && log->last_term() > term) {
      if (LockerOfBackend(target.places) != 0) return true;
      term = log->last_term();  // it has ended again
    }
    changed = WaitFor(watch.get(), kBetweenLooks);
    std::array<std::byte, 4096> events;
    if (changed) (void)ReadFrom(watch.get(), events);
  }
  return false;
}

}  // namespace rescue::live
