#include "rescue/live/local/directory_place.h"

#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <thread>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/local/api_server.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/local_etcd.h"
#include "rescue/live/local/rejoin_site.h"
#include "rescue/live/local/restart_watch.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/datadir/ephemeral_data.h"
#include "rescue/repair/report/answer.h"

namespace rescue::live {
namespace {

using session::Command;
using session::Context;
using session::Request;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kToFindGap{60};  // between two starts of an etcd that crashes
// The holder of a lock may just have exited, or be in another PID namespace.
constexpr std::chrono::seconds kToFindHolder{3};
constexpr std::chrono::milliseconds kBetweenTries{10};

// The operator has already told kubelet to stop etcd, and kubelet will not start another one.
bool HasMovedManifest(const datadir::Target& target) {
  return target.node && target.node->layout.host.moved_manifest.is_known();
}

// Every plan can be made while etcd runs. But a supervisor restarts a killed etcd at once, and that
// one would not notice a replaced database or WAL, so only the default strategy can write then.
bool WorksBesideEtcd(const Request& request, const datadir::Target& target) {
  const Command command = request.command;
  if (command == Command::kInspect || command == Command::kUndo || command == Command::kPlan) {
    return true;
  }
  const bool is_in_place = !RestoresBackup(request) &&
                           request.change.options.strategy == etcd::Strategy::kForceNewCluster;
  return NeedsPlan(command) && (is_in_place || HasMovedManifest(target));
}

// A command that only reads needs no lock, and need not see etcd's process, which may be in another
// container of the pod.
bool ReadsWithoutLock(const Request& request, LocalEtcd::State state) {
  const Command command = request.command;
  const bool is_hidden = state == LocalEtcd::State::kHidden;
  if (command == Command::kInspect) return is_hidden && !request.before_undo;
  if (command == Command::kPlan) return is_hidden && RestoresBackup(request);
  return (command == Command::kReadOnlyTask || command == Command::kVerify) &&
         (is_hidden || state == LocalEtcd::State::kRunning);
}

std::unexpected<Error> MustBeStopped(const datadir::Target& target, const LocalEtcd& local,
                                     std::string_view reason) {
  const Prose stop = node::StopCommand(target.places.host).InProse();
  return Fail(
      ErrorKind::kRefused, "etcd-runs",
      fmt::format("cannot change the data while {} is running: {}", local.process().name(), reason),
      Offer("stop etcd first{}{}", stop.empty() ? "" : ": ", stop));
}

// Holds back the end of each stage, because the attempt may have to be repeated.
class DeferredEnds final : public session::Observer {
 public:
  explicit DeferredEnds(session::Observer& observer) : observer_(observer) {}
  void Started(session::Stage stage) override { observer_.Started(stage); }
  void Progress(session::Stage stage, std::uint64_t done, std::uint64_t total) override {
    observer_.Progress(stage, done, total);
  }

 private:
  session::Observer& observer_;
};

bool SeemsWhole(const session::Outcome& outcome) {
  if (!outcome.findings || etcd::HasSeenDamage(*outcome.findings)) return false;
  const auto& log = outcome.findings->log;
  return !log || log->end.kind == raftlog::LogEndKind::kClean;
}

Status GiveToEtcd(const std::string& directory, const Attributes& attributes) {
  // A file system that keeps no owners may refuse even a call that changes nothing.
  if (attributes.uid == 0 && attributes.mode == 0700) return {};
  if (::chown(directory.c_str(), attributes.uid, attributes.gid) != 0 ||
      ::chmod(directory.c_str(), attributes.mode) != 0) {
    return FailErrno("set the owner of", directory, errno);
  }
  return {};
}

// etcd creates a file in its data directory at each start, which fails in one that root has made.
Status TakeFromRoot(const datadir::Target& target) {
  if (::geteuid() != 0 || !target.node || !target.node->layout.user || target.is_copy()) return {};
  ASSIGN_OR_RETURN(const FileStatus status, target.data->Stat(""));
  const bool is_roots = IsOnlyWritableBy(status.attributes, 0);
  return is_roots ? GiveToEtcd(target.name, AttributesForEtcd(target)) : Status();
}

// A data directory that is not there yet: taken away again unless kept.
class MadeDirectory {
 public:
  MadeDirectory() = default;
  ~MadeDirectory() { Remove(); }
  MadeDirectory(const MadeDirectory&) = delete;
  MadeDirectory& operator=(const MadeDirectory&) = delete;

  Status Make(const std::string& path) {
    std::error_code error;
    if (std::filesystem::exists(path, error)) return {};
    const Attributes for_etcd = AttributesForEtcd(DescribeMissingDirectory(path));
    if (::mkdir(path.c_str(), 0700) != 0) {
      if (errno == EEXIST) return {};
      auto failure = FailErrno("create", path, errno);
      if (IsNotFound(failure.error())) {
        failure.error().hint = "if no disk has to be mounted there first, run: mkdir -p " +
                               ShellWord(std::filesystem::path(path).parent_path().string());
      }
      return failure;
    }
    path_ = path;
    RETURN_IF_ERROR(SyncParentOf(path));
    return ::geteuid() == 0 ? GiveToEtcd(path, for_etcd) : Status();
  }
  void Keep() { path_.clear(); }
  void Remove() {
    if (!path_.empty()) (void)::rmdir(std::exchange(path_, {}).c_str());
  }

 private:
  std::string path_;  // empty: it was there, or it stays
};

class Directory final : public session::Place {
 public:
  using Place::Place;

  Status OpenToRead() override;
  Status Read(const std::function<Status(const Context& context)>& read) override;
  void ReleaseLocks() override {
    is_open_ = false;
    Unlock();
    made_.Remove();
  }
  Result<bool> OpenToWrite(const etcd::Plan* plan) override;
  Status Close(Status done, const etcd::Plan* plan, report::Closed& result) override;
  std::function<Status()> CheckAfterLastEdit() const override {
    return CheckNoEtcdWaits(target_, /*may_kill=*/!context_.request.change.leave_running);
  }
  report::Opened facts() const override { return facts_; }
  report::Site Describe(const etcd::Plan* plan) const override;
  bool is_etcd_running() const override { return !facts_.running.empty(); }
  bool HasEtcdStarted() const override { return !LocalEtcd(target_).RefuseStarting(); }

 private:
  node::LocalCluster FindLocalCluster() const override {
    return node::FindLocalCluster(target_.name);
  }
  // Takes the locks, or finds the running etcd that has them.
  Status Lock();
  Status TakeOver(const etcd::Plan* plan);
  Status RefuseToKill(const etcd::Plan* plan) const;
  Status RefuseTooLate() const;
  Status RefuseToEndUnsaved() const;
  Status StopWaitingEtcd(const etcd::Plan* plan);
  void Unlock() {
    lock_ = {};
    is_locked_ = false;
  }

  report::Opened facts_;
  bool is_open_ = false;
  bool is_locked_ = false;  // an open directory that is not locked is read beside a running etcd
  Fact restarts_;           // something starts etcd again after it was killed
  MadeDirectory made_;
  std::optional<LocalEtcd> local_;  // set once the directory has been opened
  datadir::DataLock lock_;
};

Status Directory::OpenToRead() {
  const Request& request = context_.request;
  if (RestoresBackup(request)) RETURN_IF_ERROR(made_.Make(request.data_directory));
  ASSIGN_OR_RETURN(target_, live::OpenDirectory(request.data_directory, request.journal_directory,
                                                request.log_directory));
  if (!local_) local_.emplace(target_);
  is_open_ = true;
  restarts_ = target_.supervision().restarts;
  Status locked = Lock();
  if (locked || locked.error().code != "in-use") return locked;
  const LocalEtcd::State state = local_->Look();
  if (!ReadsWithoutLock(request, state)) return locked;
  facts_.running = state == LocalEtcd::State::kHidden
                       ? "a process in another container or on another machine"
                       : local_->process().name();
  return {};
}

Status Directory::Lock() {
  const Request& request = context_.request;
  const auto kind = WritesData(request.command) ? datadir::DataLock::Kind::kExclusive
                                                : datadir::DataLock::Kind::kObserve;
  const auto began = steady_clock::now();
  while (true) {
    facts_.running.clear();
    Status done;
    {
      auto lock = datadir::DataLock::Take(target_.places, kind);
      done = lock ? local_->RefuseStarting() : Fail(lock.error());
      if (done) {
        lock_ = *std::move(lock);
        is_locked_ = true;
        return {};
      }
    }
    const LocalEtcd::State state = local_->Look();
    if (state == LocalEtcd::State::kRunning) RETURN_IF_ERROR(RefuseTooLate());
    const auto waited = steady_clock::now() - began;
    if (done.error().code != "in-use" || request.change.leave_running || waited > kToFindGap) {
      return done;
    }
    RETURN_IF_ERROR(CheckNotCancelled(context_));
    if (local_->process().id() == 0 || local_->IsHolderHidden()) {
      if (waited > kToFindHolder && !local_->has_crashed()) return done;
      std::this_thread::sleep_for(kBetweenTries);
    } else if (WorksBesideEtcd(request, target_)) {
      ASSIGN_OR_RETURN(const bool runs, local_->WaitUntilSettled());
      if (!runs) continue;
      facts_.running = local_->process().name();
      restarts_ = WouldBeRestarted(target_, local_->process().id());
      return RefuseToEndUnsaved();
    } else if (!local_->WaitForCrash()) {
      return done;
    }
  }
}

Status Directory::Read(const std::function<Status(const Context& context)>& read) {
  if (is_locked_) return read(context_);
  Request request = context_.request;
  DeferredEnds deferred(context_.observer);
  session::Outcome outcome;
  Status done;
  const bool counts = datadir::ReadConsistently(target_, [&] {
    outcome = context_.published();
    done = read({request, deferred, outcome});
    request.quick = true;  // takes longer than the pause between two writes
    return done && SeemsWhole(outcome);
  });
  if (!counts) return datadir::WritesTooMuch(target_, local_->process().name());
  for (std::size_t i = context_.published().stages.size(); i < outcome.stages.size(); ++i) {
    context_.observer.Ended(outcome.stages[i]);
  }
  context_.Publish(outcome);
  return done;
}

// An etcd that was started on a rescued member has shown what verify asks, and has written what undo
// would take away: to stop it would help nobody.
Status Directory::RefuseTooLate() const {
  const Request& request = context_.request;
  const Command command = request.before_undo ? Command::kUndo : request.command;
  const bool looks_back = command == Command::kVerify || command == Command::kUndo;
  if (!looks_back) return {};
  ASSIGN_OR_RETURN(const auto journals, edit::ListJournals(*target_.data, *target_.journal.files,
                                                           target_.journal.directory));
  const bool was_rescued = !journals.empty() && !journals.back().can_undo &&
                           journals.back().state == edit::JournalState::kApplied;
  if (!was_rescued) return {};
  return Fail(ErrorKind::kRefused, "changed-since",
              fmt::format("too late to {}: etcd has already started on the recovered data",
                          report::Name(command)),
              fmt::format("run `{}` to see the remaining steps; the recovery stays in effect",
                          RescueCommand("next", target_.argument, target_.options).text()));
}

Status Directory::RefuseToEndUnsaved() const {
  const Request& request = context_.request;
  if (!WritesData(request.command) ||
      request.change.options.accepted.contains(datadir::kEphemeralData)) {
    return {};
  }
  Status saved = datadir::RefuseUnsavedData(target_);
  if (!saved)
    saved.error().hint += Offer("[. If your copy is elsewhere, add <--accept> ephemeral-data]");
  return saved;
}

Status Directory::RefuseToKill(const etcd::Plan* plan) const {
  if (HasMovedManifest(target_)) return {};
  if (plan != nullptr && !report::CanTakeOver(*plan)) {
    return MustBeStopped(target_, *local_, "etcd would not notice the new WAL");
  }
  if (local_->is_alone()) {
    return MustBeStopped(target_, *local_, "etcd already runs as a single-member cluster");
  }
  return {};
}

// Kills the running etcd, and takes the locks before its successor does.
Status Directory::TakeOver(const etcd::Plan* plan) {
  const auto deadline = steady_clock::now() + kToFindGap;
  while (!is_locked_) {
    if (Status may_kill = RefuseToKill(plan); !may_kill) {
      if (!local_->WaitForCrash()) return may_kill;
      RETURN_IF_ERROR(Lock());
      continue;
    }
    RETURN_IF_ERROR(local_->Stop(LocalEtcd::Scope::kIsolated));
    auto lock = datadir::DataLock::Take(target_.places, datadir::DataLock::Kind::kExclusive);
    if (lock) {
      lock_ = *std::move(lock);
      is_locked_ = true;
      facts_.ended_at = std::time(nullptr);
    } else if (lock.error().code != "in-use" || steady_clock::now() > deadline) {
      return Fail(std::move(lock).error());
    } else {
      RETURN_IF_ERROR(Lock());  // the next etcd was quicker
    }
  }
  return {};
}

Result<bool> Directory::OpenToWrite(const etcd::Plan* plan) {
  const bool was_open = is_open_;
  if (!was_open) RETURN_IF_ERROR(OpenToRead());
  // The last moment to see an etcd that was started meanwhile.
  const bool is_unchanged = is_locked_ && local_->RefuseStarting();
  if (is_locked_ && !is_unchanged) {
    Unlock();
    RETURN_IF_ERROR(Lock());
  }
  RETURN_IF_ERROR(BeginWriting(context_));
  RETURN_IF_ERROR(TakeOver(plan));
  if (RestoresBackup(context_.request)) RETURN_IF_ERROR(TakeFromRoot(target_));
  return !was_open || !is_unchanged;
}

// The successor of an etcd that crashed or was killed is waiting for the lock, and may have seen
// files that were replaced since.
Status Directory::StopWaitingEtcd(const etcd::Plan* plan) {
  const bool is_in_place = plan != nullptr && report::CanTakeOver(*plan);
  const bool has_successor = local_ && (local_->has_crashed() || facts_.ended_at != 0);
  if (!has_successor || !WritesData(context_.request.command) || is_in_place) return {};
  Status stopped = local_->Stop(LocalEtcd::Scope::kWaiting);
  if (stopped) return {};
  return Fail(ErrorKind::kVerificationFailed, stopped.error().code, stopped.error().message,
              "the change was written; restart etcd now, because it has seen the old files");
}

Status Directory::Close(Status done, const etcd::Plan* plan, report::Closed& result) {
  const bool applied = done && context_.request.command == Command::kApply;
  // Another run that came between works in it now.
  if (applied || (!done && done.error().code == "in-use")) made_.Keep();
  if (Status stopped = StopWaitingEtcd(plan); done && !stopped) return stopped;
  if (!applied || facts_.ended_at == 0) return done;
  const auto findings = context_.published().findings;
  const raftlog::Log* const earlier = findings && findings->log ? &*findings->log : nullptr;
  const std::uint64_t term = NewestTerm(target_, earlier);
  Unlock();
  if (restarts_.is_no() || (restarts_.is_unknown() && !WaitForSuccessor(target_))) {
    result.leads = false;
    if (restarts_.is_no() && !target_.places.host.ephemeral_storage.empty()) {
      (void)WaitForSuccessor(target_);  // The runtime needs a moment to delete the data.
    }
    return datadir::CheckDataRemains(target_);
  }
  return context_.Do(session::Stage::kStart, [&]() -> Result<std::string> {
    result.leads = WaitUntilItLeads(target_, term, earlier);
    RETURN_IF_ERROR(datadir::CheckDataRemains(target_));
    result.started_at = std::time(nullptr);
    return std::string(*result.leads ? "etcd has restarted and is the leader"
                                     : "etcd has not restarted yet");
  });
}

report::Site Directory::Describe(const etcd::Plan* plan) const {
  report::Site site = Place::Describe(plan);
  const node::Node& host = site.host;
  site.supervision.restarts = restarts_;
  const bool is_moved =
      host.moved_manifest.is_known() || (host.lacks_manifest() && host.process != 0);
  const bool is_pod = host.supervisor() == node::Supervisor::kKubelet ||
                      host.supervisor() == node::Supervisor::kStatefulSet ||
                      host.supervisor() == node::Supervisor::kWorker;
  site.starts_itself = site.supervision.restarts.is_yes() &&
                       ((facts_.ended_at != 0 && is_pod) || datadir::StartsPod(target_));
  // The printed command that stops a static pod moves its manifest there.
  const std::string moved = "/root/" + LastName(host.manifest.value);
  site.new_machine = !is_moved && !site.starts_itself &&
                     !host.kind->procedures.first_start.empty() &&
                     ::access(moved.c_str(), F_OK) != 0;
  if (context_.request.command == Command::kApply) {
    // Until etcd is back, even an API server that has been running for long may exit.
    site.api_server = BackOffStep(std::min(FindApiServer(target_), ApiServer::kStarting));
  }
  return site;
}

}  // namespace

std::unique_ptr<session::Place> DirectoryPlace(const Context& context) {
  return std::make_unique<Directory>(context);
}

}  // namespace rescue::live
