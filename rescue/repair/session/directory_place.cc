// A data directory of this machine, under the locks that etcd itself takes. A running etcd is left
// alone while its files are read, and is killed for the write (live/local_etcd.h). If etcd is in a
// crash loop, the locks are taken between two of its starts.
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <thread>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/cluster/changing_files.h"
#include "rescue/live/cluster/local_etcd.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/session/place.h"

namespace rescue::session {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kToFindGap{60};  // between two starts of an etcd that crashes
// The holder of a lock may just have exited, or be in another PID namespace.
constexpr std::chrono::seconds kToFindHolder{3};
constexpr std::chrono::milliseconds kBetweenTries{10};

// The operator has already told kubelet to stop etcd, and kubelet will not start another one.
bool HasMovedManifest(const datadir::Target& target) {
  return target.node && !target.node->layout.moved_manifest.empty();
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

std::unexpected<Error> MustBeStopped(const datadir::Target& target, const live::LocalEtcd& local,
                                     std::string_view reason) {
  const std::string_view stop = target.places.kind->stop;
  return Fail(
      ErrorKind::kRefused, "etcd-runs",
      fmt::format("cannot change the data while {} is running: {}", local.process().name(), reason),
      fmt::format("stop etcd first{}{}", stop.empty() ? "" : ": ", stop));
}

// Says of a stage that it has ended only when that counts.
class Unsaid final : public Observer {
 public:
  explicit Unsaid(Observer& observer) : observer_(observer) {}
  void Started(Stage stage) override { observer_.Started(stage); }
  void Progress(Stage stage, std::uint64_t done, std::uint64_t total) override {
    observer_.Progress(stage, done, total);
  }

 private:
  Observer& observer_;
};

bool SeemsWhole(const Outcome& outcome) {
  if (!outcome.findings) return false;
  const auto& log = outcome.findings->log;
  return (!log || log->end.kind == raftlog::LogEndKind::kClean) &&
         std::ranges::none_of(etcd::Diagnose(*outcome.findings), [](const auto& diagnosis) {
           return diagnosis.severity == etcd::Severity::kDamage;
         });
}

// A data directory that is not there yet: taken away again unless kept.
class MadeDirectory {
 public:
  MadeDirectory() = default;
  ~MadeDirectory() { Remove(); }
  MadeDirectory(const MadeDirectory&) = delete;
  MadeDirectory& operator=(const MadeDirectory&) = delete;

  Status Make(const std::string& path) {
    if (::mkdir(path.c_str(), 0700) == 0) {
      path_ = path;
    } else if (errno != EEXIST) {
      return FailErrno("create", path, errno);
    }
    return {};
  }
  void Keep() { path_.clear(); }
  void Remove() {
    if (!path_.empty()) (void)::rmdir(std::exchange(path_, {}).c_str());
  }

 private:
  std::string path_;  // empty: it was there, or it stays
};

class Directory final : public Place {
 public:
  using Place::Place;

  Status OpenToLook() override;
  Status Read(const std::function<Status(const Context& context)>& read) override;
  void LetGo() override {
    is_open_ = false;
    Unlock();
    made_.Remove();
  }
  Result<bool> OpenToWrite() override;
  Status Close(Status done) override;

 private:
  // Takes the locks, or finds the running etcd that has them.
  Status Lock();
  Status TakeOver();
  Status RefuseToKill() const;
  Status RefuseTooLate() const;
  Status StopWaitingEtcd();
  void Unlock() {
    lock_ = {};
    is_locked_ = false;
  }

  bool is_open_ = false;
  bool is_locked_ = false;  // an open directory that is not locked is read beside a running etcd
  MadeDirectory made_;
  std::optional<live::LocalEtcd> local_;  // set once the directory has been opened
  datadir::DataLock lock_;
};

Status Directory::OpenToLook() {
  const Request& request = context_.request;
  if (RestoresBackup(request)) RETURN_IF_ERROR(made_.Make(request.data_directory));
  ASSIGN_OR_RETURN(target_,
                   datadir::OpenDirectory(request.data_directory, request.journal_directory,
                                          request.log_directory));
  if (!local_) local_.emplace(target_);
  is_open_ = true;
  return Lock();
}

Status Directory::Lock() {
  const Request& request = context_.request;
  const auto kind = WritesData(request.command) ? datadir::DataLock::Kind::kExclusive
                                                : datadir::DataLock::Kind::kObserve;
  const auto began = steady_clock::now();
  while (true) {
    context_.outcome.running.clear();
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
    const live::LocalEtcd::State state = local_->Look();
    if (state == live::LocalEtcd::State::kRunning) RETURN_IF_ERROR(RefuseTooLate());
    const auto waited = steady_clock::now() - began;
    if (done.error().code != "in-use" || request.change.leave_running || waited > kToFindGap) {
      return done;
    }
    RETURN_IF_ERROR(CheckNotCancelled(context_));
    if (local_->process().id() == 0) {
      if (waited > kToFindHolder && !local_->has_crashed()) return done;
      std::this_thread::sleep_for(kBetweenTries);
    } else if (WorksBesideEtcd(request, target_)) {
      ASSIGN_OR_RETURN(const bool runs, local_->WaitUntilSettled());
      if (!runs) continue;
      context_.outcome.running = local_->process().name();
      return {};
    } else if (!local_->WaitForCrash()) {
      return done;
    }
  }
}

Status Directory::Read(const std::function<Status(const Context& context)>& read) {
  if (is_locked_) return read(context_);
  Request request = context_.request;
  Unsaid unsaid(context_.observer);
  Outcome outcome;
  Status done;
  const bool counts = live::ReadConsistently(target_, [&] {
    outcome = context_.outcome;
    done = read({request, unsaid, outcome});
    request.quick = true;  // takes longer than the pause between two writes
    return done && SeemsWhole(outcome);
  });
  if (!counts) return live::WritesTooMuch(target_, local_->process().name());
  for (std::size_t i = context_.outcome.stages.size(); i < outcome.stages.size(); ++i) {
    context_.observer.Ended(outcome.stages[i]);
  }
  context_.outcome = std::move(outcome);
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
              "run `etcd-rescue next` to see the remaining steps; the recovery stays in effect");
}

Status Directory::RefuseToKill() const {
  if (HasMovedManifest(target_)) return {};
  const auto& plan = context_.outcome.plan;
  if (plan && !report::CanTakeOver(*plan)) {
    return MustBeStopped(target_, *local_, "etcd would not notice the new WAL");
  }
  if (local_->is_alone()) {
    return MustBeStopped(target_, *local_, "etcd already runs as a single-member cluster");
  }
  return {};
}

// Kills the running etcd, and takes the locks before its successor does.
Status Directory::TakeOver() {
  const auto deadline = steady_clock::now() + kToFindGap;
  while (!is_locked_) {
    if (Status may_kill = RefuseToKill(); !may_kill) {
      if (!local_->WaitForCrash()) return may_kill;
      RETURN_IF_ERROR(Lock());
      continue;
    }
    RETURN_IF_ERROR(local_->Stop(live::LocalEtcd::Scope::kIsolated));
    auto lock = datadir::DataLock::Take(target_.places, datadir::DataLock::Kind::kExclusive);
    if (lock) {
      lock_ = *std::move(lock);
      is_locked_ = true;
      context_.outcome.ended_at = std::time(nullptr);
    } else if (lock.error().code != "in-use" || steady_clock::now() > deadline) {
      return Fail(std::move(lock).error());
    } else {
      RETURN_IF_ERROR(Lock());  // the next etcd was quicker
    }
  }
  return {};
}

Result<bool> Directory::OpenToWrite() {
  const bool was_open = is_open_;
  if (!was_open) RETURN_IF_ERROR(OpenToLook());
  // The last moment to see an etcd that was started meanwhile.
  const bool is_unchanged = is_locked_ && local_->RefuseStarting();
  if (is_locked_ && !is_unchanged) {
    Unlock();
    RETURN_IF_ERROR(Lock());
  }
  RETURN_IF_ERROR(BeginWriting(context_));
  RETURN_IF_ERROR(TakeOver());
  return !was_open || !is_unchanged;
}

// The successor of an etcd that crashed or was killed is waiting for the lock, and may have seen
// files that were replaced since.
Status Directory::StopWaitingEtcd() {
  const Outcome& outcome = context_.outcome;
  const bool is_in_place = outcome.plan && report::CanTakeOver(*outcome.plan);
  const bool has_successor = local_ && (local_->has_crashed() || outcome.ended_at != 0);
  if (!has_successor || !WritesData(context_.request.command) || is_in_place) return {};
  Status stopped = local_->Stop(live::LocalEtcd::Scope::kWaiting);
  if (stopped) return {};
  return Fail(ErrorKind::kVerificationFailed, stopped.error().code, stopped.error().message,
              "the change was written; restart etcd now, because it has seen the old files");
}

Status Directory::Close(Status done) {
  const bool applied = done && context_.request.command == Command::kApply;
  // Another run that came between works in it now.
  if (applied || (!done && done.error().code == "in-use")) made_.Keep();
  Outcome& outcome = context_.outcome;
  if (Status stopped = StopWaitingEtcd(); done && !stopped) return stopped;
  if (!applied || outcome.ended_at == 0) return done;
  if (target_.node && target_.node->layout.stays_stopped) {
    outcome.leads = false;
    return done;
  }
  const std::uint64_t term = live::NewestTerm(target_);
  Unlock();
  return context_.Do(Stage::kStart, [&]() -> Result<std::string> {
    outcome.leads = live::WaitUntilItLeads(target_, term);
    outcome.started_at = std::time(nullptr);
    return std::string(*outcome.leads ? "etcd has restarted and is the leader"
                                      : "etcd has not restarted yet");
  });
}

}  // namespace

std::unique_ptr<Place> DirectoryPlace(const Context& context) {
  return std::make_unique<Directory>(context);
}

}  // namespace rescue::session
