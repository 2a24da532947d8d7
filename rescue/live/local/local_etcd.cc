#include "rescue/live/local/local_etcd.h"

#include <sys/stat.h>
#include <unistd.h>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/live/network/sockets.h"
#include "rescue/repair/datadir/changing_files.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToOpenDatabase{10};
constexpr std::chrono::seconds kToFindPeers{2};  // etcd reaches running members within a second
constexpr std::chrono::seconds kToExit{10};
constexpr std::chrono::seconds kToCrash{10};  // an etcd that has run for longer is in no crash loop
constexpr std::chrono::milliseconds kBetweenProcessChecks{100};

// Returns whether `path`, as the process resolves it, is this directory.
bool LeadsTo(pid_t process, const std::string& path, const RealFileSystem& directory) {
  const auto identity = directory.IdentityOf("");
  struct stat status{};
  return identity && ::stat(node::SeenBy(process, path).c_str(), &status) == 0 &&
         status.st_dev == identity->device && status.st_ino == identity->inode;
}

std::unexpected<Error> EtcdInTheWay(const datadir::Target& target, std::string_view reason) {
  const Prose stop = node::StopCommand(target.places.host).InProse();
  return Fail(ErrorKind::kRefused, "in-use",
              fmt::format("cannot lock the data directory: {}", reason),
              Offer("run `{}` to see the state of the cluster. If quorum is "
                    "lost for good, stop etcd on this node{}{}, then run this command again",
                    RescueCommand("next", target.argument, target.options).text(),
                    stop.empty() ? "" : ": ", stop));
}

std::unexpected<Error> NotThisMember(const host::Process& holder) {
  return Fail(
      ErrorKind::kRefused, "in-use",
      fmt::format(
          "cannot lock the data directory: {} holds the lock, and is not this member's etcd",
          holder.name()),
      fmt::format(
          "wait for that process to exit, or stop it with kill {}; then run this command again",
          holder.id()));
}

}  // namespace

LocalEtcd::LocalEtcd(const datadir::Target& target, std::string_view database,
                     std::vector<std::string> peer_urls)
    : target_(target),
      database_(database),
      peer_urls_(std::move(peer_urls)),
      first_database_(target.places.directory->IdentityOf(database)) {}

// ---- finding the process ----

pid_t LocalEtcd::FindHolder() const {
  const auto database = target_.places.directory->IdentityOf(database_);
  return database ? host::LockerOf(database->device, database->inode) : 0;
}

bool LocalEtcd::IsEtcdProgram(const host::Process& process) const {
  return process.IsNamed(target_.places.host.kind->program) || process.IsNamed("etcd");
}

bool LocalEtcd::ListensForPeers(const host::Process& process) const {
  return process.id() != 0 && process.id() != ::getpid() &&
         FindPeerSockets(process.id(), OwnPeerPorts(peer_urls_, process.id())).listens;
}

LocalEtcd::Use LocalEtcd::UseBy(const host::Process& process) const {
  if (node::IsProxy(process.id())) return Use::kNone;
  const RealFileSystem& directory = *target_.places.directory;
  const auto database = directory.IdentityOf(database_);
  bool has_other_database = false;
  for (const host::OpenFile& file : host::OpenFilesOf(process.id())) {
    const RealFileSystem::Identity identity{file.device, file.inode};
    if (database == identity || first_database_ == identity) return Use::kProven;
    has_other_database = has_other_database || file.path.ends_with(etcd::kBackendPath);
  }
  const node::Manifest flags = node::ArgumentsOf(process.id());
  if (process.IsNamed("etcd")) {
    const std::string path = flags.data_dir.empty() ? node::UsualDirectory(flags) : flags.data_dir;
    return LeadsTo(process.id(), path, directory) ? Use::kProven : Use::kNone;
  }
  // A program that embeds etcd, such as K3s, does not show where etcd's data will be.
  const node::Node& node = target_.places.host;
  const std::string usual = node.PathOf(node.kind->data_directory);
  const bool is_possible = !has_other_database && LeadsTo(process.id(), usual, directory);
  return is_possible ? Use::kPossible : Use::kNone;
}

// The handle is taken before the process is examined, so the result is about that very process.
std::vector<host::Process> LocalEtcd::FindStarted(Use at_least) const {
  std::vector<host::Process> started;
  for (const std::string_view program :
       std::set<std::string_view>{"etcd", target_.places.host.kind->program}) {
    for (const pid_t id : host::ProcessesNamed(program)) {
      host::Process process(id);
      if (IsEtcdProgram(process) && UseBy(process) >= at_least) {
        started.push_back(std::move(process));
      }
    }
  }
  return started;
}

LocalEtcd::State LocalEtcd::Look() {
  ports_.reset();
  is_settled_ = false;
  process_ = host::Process(FindHolder());
  if (process_.id() != 0) {
    // A program that embeds etcd may have any name, but it listens for peers and clients.
    const auto listens = [&] {
      return compat::Contains(host::TcpSocketsOf(process_.id()), host::Socket::State::kListens,
                              &host::Socket::state);
    };
    const bool is_etcd = process_.id() != ::getpid() && (IsEtcdProgram(process_) || listens());
    return state_ = is_etcd ? State::kRunning : State::kForeignHolder;
  }
  if (auto started = FindStarted(Use::kPossible); !started.empty()) {
    process_ = std::move(started.front());
    return state_ = has_crashed_ ? State::kCrashLoop : State::kStarting;
  }
  if (!datadir::IsLocked(target_.places, database_).is_no()) return state_ = State::kHidden;
  return state_ = has_crashed_ ? State::kCrashLoop : State::kAbsent;
}

Fact LocalEtcd::IsRunning() const {
  if (state_ != State::kHidden) return Fact::Observed(state_ == State::kRunning);
  // Nearly always, a holder in another PID namespace is the etcd of a container.
  return datadir::IsLocked(target_.places, database_);
}

bool LocalEtcd::IsHolderHidden() const {
  return (state_ == State::kHidden || state_ == State::kStarting) &&
         datadir::IsLocked(target_.places, database_).is_yes() && FindHolder() == 0;
}

Status LocalEtcd::RefuseStarting() const {
  if (has_crashed_) return {};
  const std::vector<host::Process> started = FindStarted(Use::kPossible);
  if (started.empty()) return {};
  return EtcdInTheWay(target_, started.front().name() + " is starting or shutting down");
}

Status LocalEtcd::RefuseForeignHolder() const {
  const host::Process holder(FindHolder());
  if (holder.id() == 0 || IsEtcdProgram(holder) || ListensForPeers(holder)) return {};
  // An etcd that is exiting no longer listens, and a reader holds the lock only briefly.
  if (holder.WaitForExit(kToFindPeers) || FindHolder() != holder.id()) return {};
  return NotThisMember(holder);
}

// ---- waiting ----

bool LocalEtcd::WaitForExit(std::chrono::milliseconds time) {
  if (!process_.WaitForExit(time)) return false;
  has_crashed_ = has_crashed_ || IsEtcdProgram(process_);
  state_ = has_crashed_ ? State::kCrashLoop : State::kAbsent;
  return true;
}

bool LocalEtcd::WaitForCrash() {
  if (WaitForExit({})) return true;
  if (!IsEtcdProgram(process_)) return false;
  const auto age = host::AgeOf(process_.id()).value_or(kToCrash);
  const auto deadline = std::chrono::steady_clock::now() + kToCrash - age;
  do {
    if (WaitForExit(kBetweenProcessChecks)) return true;
  } while (std::chrono::steady_clock::now() < deadline && !SignalsWait::HasCome());
  return false;
}

Status LocalEtcd::ReadPorts() {
  Result<PeerPorts> ports;
  const bool is_consistent = datadir::ReadConsistently(target_, [&] {
    ports = ReadPeerPorts(*target_.data, process_.id());
    return ports.has_value();
  });
  if (!is_consistent) return datadir::WritesTooMuch(target_, process_.name());
  ASSIGN_OR_RETURN(ports_, std::move(ports));
  return {};
}

// A starting etcd opens its database, then its WAL, and connects to the other members last.
Result<bool> LocalEtcd::WaitUntilSettled() {
  const auto deadline = std::chrono::steady_clock::now() + kToOpenDatabase;
  while (FindHolder() != process_.id()) {
    if (WaitForExit(kBetweenProcessChecks)) return false;
    if (std::chrono::steady_clock::now() > deadline) {
      return EtcdInTheWay(
          target_, process_.name() + " was started with this directory, but has not opened it yet");
    }
  }
  if (WaitForExit(kToFindPeers)) return false;
  const Status read = ReadPorts();
  if (!read && read.error().code == "etcd-writes") return Fail(read.error());
  if (read && FindPeerSockets(process_.id(), *ports_).listens) {
    state_ = State::kRunning;
    is_settled_ = true;
    return true;
  }
  // On corrupt data it is about to crash, and an exiting process has closed its sockets.
  if (WaitForCrash()) return false;
  RETURN_IF_ERROR(read);
  return NotThisMember(process_);
}

Fact LocalEtcd::IsConnectedToMember(const etcd::Findings* findings) const {
  if (state_ == State::kHidden) return Fact::Unknown();
  if (state_ != State::kRunning) return Fact::No();
  const Result<PeerPorts> ports = ports_ ? *ports_
                                  : findings != nullptr
                                      ? PeerPortsOf(*findings, process_.id())
                                      : ReadPeerPorts(*target_.data, process_.id());
  if (!ports) return Fact::Unknown();
  const PeerSockets sockets = FindPeerSockets(process_.id(), *ports);
  if (!sockets.connection.empty()) return Fact::Yes();
  const bool had_time = is_settled_ || host::AgeOf(process_.id()) > kToCrash;
  return sockets.listens && had_time ? Fact::No() : Fact::Unknown();
}

// ---- stopping ----

// The last check before the signal: a member may have come back since the decision was made.
Status LocalEtcd::CheckIsolated() {
  if (!is_settled_) {
    ASSIGN_OR_RETURN(const bool runs, WaitUntilSettled());
    if (!runs) return {};
  }
  const PeerSockets sockets = FindPeerSockets(process_.id(), *ports_);
  if (!sockets.connection.empty()) {
    return EtcdInTheWay(
        target_,
        fmt::format("{} is connected to another member ({}), so the cluster may have quorum",
                    process_.name(), sockets.connection));
  }
  // An etcd that is exiting no longer listens.
  if (sockets.listens || WaitForExit(kToFindPeers)) return {};
  return NotThisMember(process_);
}

// After SIGTERM, etcd would exit with status 0, and many supervisors would not restart it.
Status LocalEtcd::Kill(const host::Process& process) const {
  if (Status sent = process.Kill(); !sent) {
    Error error = std::move(sent).error();
    const Prose stop = node::StopCommand(target_.places.host).InProse();
    error.hint += Offer("{}stop etcd yourself{}{}", error.hint.empty() ? "" : ", or ",
                        stop.empty() ? "" : ": ", stop);
    return Fail(std::move(error));
  }
  if (process.WaitForExit(kToExit)) return {};
  return EtcdInTheWay(target_, process.name() + " did not exit after SIGKILL");
}

Status LocalEtcd::Stop(Scope scope) {
  if (scope == Scope::kIsolated) {
    if (process_.id() == 0) return {};
    RETURN_IF_ERROR(CheckIsolated());
    RETURN_IF_ERROR(Kill(process_));
    state_ = has_crashed_ ? State::kCrashLoop : State::kAbsent;
    return {};
  }
  for (const host::Process& process : FindStarted(Use::kProven)) {
    if (scope == Scope::kAll || process.id() != FindHolder()) RETURN_IF_ERROR(Kill(process));
  }
  if (scope != Scope::kAll) return {};
  const host::Process holder(FindHolder());
  return ListensForPeers(holder) && FindHolder() == holder.id() ? Kill(holder) : Status();
}

std::function<Status()> CheckNoEtcdWaits(const datadir::Target& target, bool may_kill) {
  if (!may_kill) return datadir::CheckOldDatabaseUnused(target);
  return datadir::CheckOldDatabaseUnused(target, [local = std::make_shared<LocalEtcd>(target)] {
    return local->Stop(LocalEtcd::Scope::kWaiting);
  });
}

}  // namespace rescue::live
