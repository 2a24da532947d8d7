// The one way through the program. `apply` goes all of it, every other command ends earlier:
//
//   open -> inspect -> plan -> rehearse -> apply -> verify -> close
//
// Where it happens is a place (place.h), what it does a change (change.h).
#include "rescue/repair/session/pipeline.h"

#include <sys/random.h>

#include <exception>

#include "rescue/advice/node/machine.h"
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/common/base/exception.h"
#include "rescue/live/cluster/certificate_checks.h"
#include "rescue/live/cluster/changing_files.h"
#include "rescue/live/cluster/local_etcd.h"
#include "rescue/repair/datadir/interrupted_apply.h"
#include "rescue/repair/datadir/renamed_segments.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/session/apply_gate.h"
#include "rescue/repair/session/change.h"
#include "rescue/repair/session/open_backups.h"
#include "rescue/repair/session/place.h"

namespace rescue::session {
namespace {

// ---- stages that are the same for every change ----

Result<etcd::BootVerdict> VerifyData(const Context& context, const datadir::Target& target,
                                     bool check_backend) {
  auto findings = InspectData(context, target, check_backend, Stage::kVerify);
  if (!findings) {
    Error error = std::move(findings).error();
    error.kind = ErrorKind::kVerificationFailed;
    return Fail(std::move(error));
  }
  return etcd::Verify(*findings);
}

Status Verify(const Context& context, const datadir::Target& target, bool check_backend) {
  return context.Do(Stage::kVerify, [&]() -> Result<std::string> {
    Result<etcd::BootVerdict> verified;
    // An etcd that restarts in a loop may already be running on files that were replaced.
    (void)live::ReadConsistently(target, [&] {
      verified = VerifyData(context, target, check_backend);
      return verified || target.volume != nullptr || live::LocalEtcd(target).RefuseStarting();
    });
    ASSIGN_OR_RETURN(context.outcome.verdict, std::move(verified));
    RETURN_IF_ERROR(NoteJournals(context, target));
    const etcd::BootVerdict& verdict = *context.outcome.verdict;
    return fmt::format(
        "member {} would start as a single-member cluster; entries up to {} are committed",
        Hex16(verdict.self), verdict.state.replayed_to);
  });
}

// A rehearsal that was killed leaves its journal; it belongs to a view that is gone.
Status RemoveRehearsal(FileSystem& files, const std::string& directory) {
  const auto entries = files.List(directory);
  if (!entries && IsNotFound(entries.error())) return {};
  if (!entries) return Fail(entries.error());
  for (const auto& entry : *entries) {
    RETURN_IF_ERROR(files.Remove(JoinPath(directory, entry.name)));
  }
  return files.Remove(directory);
}

// Applies, verifies and takes back where all of it is forgotten, so that a disk only ever sees what
// has worked.
Status TryOut(const Context& context, const datadir::Target& target, const edit::EditList& edits) {
  // A journal that is kept elsewhere is not part of the view: the rehearsal's lies beside it, and
  // is gone afterwards. On the view there may be no room for it.
  const datadir::JournalPlace& real = target.journal;
  const std::string scratch = context.request.journal_directory.empty()
                                  ? "etcd-rescue.rehearsal"
                                  : real.directory + ".rehearsal";
  RETURN_IF_ERROR(RemoveRehearsal(*real.files, scratch));
  const auto rehearse = [&]() -> Status {
    RETURN_IF_ERROR(edit::Apply(*target.data, *real.files, scratch, edits, "rehearsal"));
    RETURN_IF_ERROR(VerifyData(context, target, /*check_backend=*/false));
    RETURN_IF_ERROR(edit::Undo(*target.data, *real.files, scratch));
    return {};
  };
  const Status rehearsal = rehearse();
  RETURN_IF_ERROR(RemoveRehearsal(*real.files, scratch));
  return rehearsal;
}

// A journal does not say where on the machine the log was; without it, everything in it is missing.
Result<edit::UndoOutcome> UndoWhereTheLogIs(const datadir::Target& target) {
  auto undone = edit::Undo(*target.data, *target.journal.files, target.journal.directory);
  if (undone || undone.error().code != "changed-since") return undone;
  ASSIGN_OR_RETURN(const bool has_log, Exists(*target.data, etcd::kLogDirectory));
  if (has_log) return undone;
  Error error = std::move(undone).error();
  error.message += fmt::format("; the data directory has no {}", etcd::kLogDirectory);
  error.hint = "if the WAL is in another directory, specify that directory with --wal-dir";
  return Fail(std::move(error));
}

Result<std::string> Undo(const Context& context, const datadir::Target& target) {
  ASSIGN_OR_RETURN(auto names_only, datadir::ForgetStarts(target));
  ASSIGN_OR_RETURN(auto undone, names_only ? *std::move(names_only) : UndoWhereTheLogIs(target));
  report::RemoveReport(*target.journal.files, target.journal.directory, undone);
  context.outcome.undone = std::move(undone);
  RETURN_IF_ERROR(NoteJournals(context, target));
  return fmt::format("edits rolled back: {}; all changed files are back in their original state",
                     context.outcome.undone->edits_undone);
}

// ---- several etcds on one disk ----

// What is said of a member, a log or a backup is said of one.
bool MeansOne(const Request& request) {
  const std::string& confirmed = request.change.confirmed_plan;
  return !request.disk || request.command == Command::kReadOnlyTask || RestoresBackup(request) ||
         !request.log_directory.empty() || !request.journal_directory.empty() ||
         !request.change.options.name.empty() || !request.change.options.peer_urls.empty() ||
         (!confirmed.empty() && !confirmed.contains(kBetweenPlans));
}

// Those of the node beside the one that is open. One that nothing names any more is left alone
// where others are named.
std::vector<std::string> OthersMeant(const Request& request, const datadir::Target& target) {
  if (MeansOne(request)) return {};
  if (!request.disk->other_directories.empty()) return request.disk->other_directories;
  if (!request.data_directory.empty()) return {};
  std::vector<std::string> meant;
  for (const std::string& directory : target.other_directories) {
    const auto layout = node::FindLayout(*node::VolumeFiles(*target.volume), directory);
    if (layout && (layout->etcd || target.manifest() == nullptr)) meant.push_back(directory);
  }
  return meant;
}

std::uint64_t ClusterOf(const Outcome& outcome) {
  const bool has_log = outcome.findings && outcome.findings->log;
  return has_log ? outcome.findings->log->metadata.cluster_id : 0;
}

// ---- the diagnosis ----

observe::Options OptionsOf(const Request& request) {
  return {.probe = !request.change.options.accepted.contains("members-answer"),
          .check_database = !request.quick,
          .name = request.change.options.name,
          .access = request.access};
}

void TakeDiagnosis(observe::Observed observed, Outcome& outcome) {
  if (!outcome.summary && observed.observations.data.summary.usable()) {
    outcome.summary = std::move(observed.observations.data.summary);
  }
  outcome.diagnosis = std::move(observed.diagnosis);
}

Status DiagnoseStage(const Context& context,
                     const std::function<Result<observe::Observed>()>& observe) {
  return context.Do(Stage::kInspect, [&]() -> Result<std::string> {
    ASSIGN_OR_RETURN(observe::Observed observed, observe());
    TakeDiagnosis(std::move(observed), context.outcome);
    return context.outcome.diagnosis->first().summary;
  });
}

// Adds the diagnosis to the outcome of inspect, of plan, and of an apply that the gate has refused.
void AddDiagnosis(const Context& context, const datadir::Target& target, const ApplyGate& gate,
                  Status& done) {
  const Request& request = context.request;
  Outcome& outcome = context.outcome;
  const bool is_in_use = !done && done.error().code == "in-use";
  const bool only_reads =
      !RestoresBackup(request) && !request.before_undo &&
      (request.command == Command::kInspect || request.command == Command::kPlan);
  const bool is_refused = gate.has_refused() || (is_in_use && !RestoresBackup(request) &&
                                                 request.command == Command::kApply);
  if (!request.diagnose || (!only_reads && !is_refused)) return;
  if (!done && done.error().code == "cancelled") return;

  observe::Options options = OptionsOf(request);
  if (outcome.findings) options.findings = &*outcome.findings;
  if (outcome.advice) options.advice = &*outcome.advice;
  options.survey = gate.survey();
  if (target.data) {
    TakeDiagnosis(observe::Observe(target, options), outcome);
  } else if (!done && !request.disk) {
    auto observed = observe::ObserveDirectory(request.data_directory, request.journal_directory,
                                              request.log_directory, options);
    if (observed) TakeDiagnosis(*std::move(observed), outcome);
  }
  if (!is_in_use || !outcome.diagnosis || !outcome.diagnosis->serves) return;
  done = Fail(ErrorKind::kRefused, "in-use",
              outcome.diagnosis->is_healthy() ? "the cluster is healthy and needs no rescue"
                                              : "the cluster has a leader and needs no rescue");
}

// ---- the way ----

// Shows what is unknown about the other members. A script cannot be asked, so it is warned.
void AddDoubts(const Context& context, const causes::ApplyPermit& permit) {
  Outcome& outcome = context.outcome;
  const bool writes = !outcome.plan->nothing_to_do();
  outcome.members = writes || permit.is_member_running ? permit : causes::ApplyPermit();
  for (const std::string& line : outcome.members.left_behind) {
    outcome.plan->warnings.push_back(line);
    outcome.lasting_warnings.push_back(line);
  }
  const std::string& warning = outcome.members.warning;
  if (warning.empty()) return;
  outcome.plan->warnings.insert(outcome.plan->warnings.begin(), warning);
  const bool is_asked = context.request.confirm || !context.request.change.confirmed_plan.empty();
  if (permit.is_member_running || !is_asked) outcome.lasting_warnings.push_back(warning);
}

// Adds the warnings about the node, which a plan that is made from the data alone does not have.
void AddWarnings(const Context& context, const datadir::Target& target) {
  Outcome& outcome = context.outcome;
  std::vector<std::string>& warnings = outcome.plan->warnings;
  if (auto move = UnfinishedMove(target, outcome); !move.empty()) {
    warnings.insert(warnings.begin(), std::move(move));
  }
  outcome.lasting_warnings =
      live::CertificateAddressWarnings(target, outcome.plan->survivor.peer_urls);
  std::ranges::copy(outcome.lasting_warnings, std::back_inserter(warnings));
  std::ranges::copy(outcome.plan->lasting_warnings, std::back_inserter(outcome.lasting_warnings));
  if (!target.node) return;
  // It might have said something else.
  std::ranges::copy(target.node->layout.unread, std::back_inserter(warnings));
  std::ranges::copy(live::CertificateWarnings(target), std::back_inserter(warnings));
}

Status Rehearse(const Context& context, const Place& place, Change& change) {
  const Command command = context.request.command;
  const datadir::Target& target = place.target();
  return context.Do(Stage::kRehearse, [&]() -> Result<std::string> {
    ASSIGN_OR_RETURN(std::string text, change.Rehearse(context, target));
    const edit::EditList& edits = context.outcome.plan->edits;
    // What is built has no room in memory: it is proven where it is built, beside the old.
    const bool builds = std::ranges::any_of(edits, [](const edit::Edit& edit) {
      return std::holds_alternative<edit::BuildDirectory>(edit);
    });
    if (command == Command::kPlan || edits.empty() || builds || !place.is_scratch()) return text;
    RETURN_IF_ERROR(TryOut(context, target, edits));
    return text + "; the plan was applied and rolled back on a copy-on-write overlay";
  });
}

// Inspect, plan, rehearse: all that can fail fails here, before anything is written.
Status Prepare(const Context& context, const Place& place, Change& change, ApplyGate& gate) {
  const datadir::Target& target = place.target();
  Status inspected = context.Do(Stage::kInspect, [&] { return change.Inspect(context, target); });
  if (context.request.command == Command::kInspect) return inspected;
  if (!inspected && inspected.error().code == "no-data-directory") {
    return gate.Explain(context, target, std::move(inspected));
  }
  RETURN_IF_ERROR(inspected);
  RETURN_IF_ERROR(CheckNotCancelled(context));
  RETURN_IF_ERROR(gate.Check(context, target));
  if (context.outcome.findings) {
    RETURN_IF_ERROR(datadir::RefuseRenamedSegments(target, *context.outcome.findings));
  }
  RETURN_IF_ERROR(context.Do(Stage::kPlan, [&] { return change.Plan(context, target); }));
  // For a single member, the result depends on whether the plan writes.
  RETURN_IF_ERROR(gate.Check(context, target));
  AddWarnings(context, target);
  if (change.IsRehearsed(context.request)) RETURN_IF_ERROR(Rehearse(context, place, change));
  if (RestoresBackup(context.request)) {
    // Only now may the backup's revision be known.
    RETURN_IF_ERROR(gate.Check(context, target));
    gate.AddMembersOfBackup(context.outcome.plan->removed);
  }
  AddDoubts(context, gate.permit());
  return {};
}

// Main and events: each goes the same way in the same run, with an outcome of its own.
class Others {
 public:
  using Act = std::function<Status(const Context& context, Change& change)>;

  Others(const Context& context, Place& place) : context_(context), place_(place) {
    for (std::string& directory : OthersMeant(context.request, place.target())) {
      requests_.push_back(context.request);
      requests_.back().data_directory = std::move(directory);
      changes_.push_back(FromSurvivor());
    }
    context.outcome.others.resize(requests_.size());
  }

  // With the data of each open, and in the end those of the first again.
  Status ForEach(const Act& act) {
    for (std::size_t i = 0; i < requests_.size(); ++i) {
      const Context other{requests_[i], context_.observer, context_.outcome.others[i]};
      Status done = place_.SwitchTo(other);
      if (done) {
        place_.Describe(other);
        done = act(other, *changes_[i]);
      }
      if (done) continue;
      Error error = std::move(done).error().Within(requests_[i].data_directory);
      error.hint += fmt::format("{}to work only on the other etcd instance, use --data-dir {}",
                                error.hint.empty() ? "" : "; ", ShellWord(first_));
      return Fail(std::move(error));
    }
    return requests_.empty() ? Status() : place_.SwitchTo(context_);
  }

  Status Prepare() {
    return ForEach([&](const Context& other, Change& change) -> Status {
      ApplyGate gate;
      RETURN_IF_ERROR(rescue::session::Prepare(other, place_, change, gate));
      if (ClusterOf(other.outcome) != ClusterOf(context_.outcome)) return {};
      return Fail(ErrorKind::kRefused, "one-cluster",
                  "both data directories belong to the same cluster, so only one of them can be "
                  "recovered",
                  "choose one of the data directories");
    });
  }

 private:
  const Context& context_;
  Place& place_;
  const std::string first_ =
      place_.target().node ? place_.target().node->layout.data_directory : "";
  std::vector<Request> requests_;
  std::vector<std::unique_ptr<Change>> changes_;
};

Status Apply(const Context& context, Place& place, Change& change, bool anew) {
  if (context.outcome.plan->nothing_to_do()) return {};
  RETURN_IF_ERROR(context.Do(Stage::kApply, [&]() -> Result<std::string> {
    if (anew) {
      RETURN_IF_ERROR(change.PlanAgain(context, place.target()));
      AddWarnings(context, place.target());
      AddDoubts(context, causes::ApplyPermit(context.outcome.members));
    }
    return change.Apply(context, place.target());
  }));
  // What no edit touches was checked before, what was built where that was done; and what was written
  // has been rehearsed, and read back.
  const Outcome& outcome = context.outcome;
  const bool is_checked =
      outcome.built || (outcome.findings && OnlyCommitIsNew(*outcome.findings, *outcome.plan));
  const bool check_backend =
      !context.request.quick && !is_checked && outcome.plan->backend_pages > 0;
  RETURN_IF_ERROR(Verify(context, place.target(), check_backend));
  place.Describe(context);
  if (const etcd::Findings* const result = outcome.result(); result != nullptr && result->backend) {
    context.outcome.kind = &procedures::WithUser(*outcome.kind, result->backend->users);
  }
  if (!context.request.change.keep_report) return {};
  const datadir::JournalPlace& journal = place.target().journal;
  const Status kept = report::KeepReport(*journal.files, journal.directory, *place.target().data,
                                         context.request.command, context.outcome);
  // No reason to call the rescue a failure: it is done.
  if (!kept) {
    context.outcome.plan->warnings.push_back("the report could not be saved: " +
                                             kept.error().message);
  }
  return {};
}

Status ConfirmUndo(const Context& context, Place& place) {
  RETURN_IF_ERROR(place.OpenToLook());
  RETURN_IF_ERROR(NoteJournals(context, place.target()));
  RETURN_IF_ERROR(Others(context, place).ForEach([&](const Context& other, Change&) {
    return NoteJournals(other, place.target());
  }));
  RETURN_IF_ERROR(report::CheckUndo(context.outcome));
  place.LetGo();
  return context.request.confirm();
}

Status TakeBack(const Context& context, Place& place) {
  if (context.request.confirm) RETURN_IF_ERROR(ConfirmUndo(context, place));
  RETURN_IF_ERROR(place.OpenToWrite());
  place.Describe(context);
  const auto undo = [&](const Context& one) {
    return one.Do(Stage::kUndo, [&] { return Undo(one, place.target()); });
  };
  RETURN_IF_ERROR(Others(context, place).ForEach([&](const Context& other, Change&) -> Status {
    RETURN_IF_ERROR(NoteJournals(other, place.target()));
    return other.outcome.journals.empty() ? Status() : undo(other);
  }));
  return undo(context);
}

// The disk's first etcd last, so that its report has all of them.
Status PlanAndApply(const Context& context, Place& place, Change& change, ApplyGate& gate) {
  // A cluster that works is refused before its data is read, which etcd keeps changing.
  if (NeedsPlan(context.request.command) && !context.outcome.running.empty()) {
    RETURN_IF_ERROR(gate.Check(context, place.target()));
  }
  RETURN_IF_ERROR(
      place.Read([&](const Context& reading) { return Prepare(reading, place, change, gate); }));
  Others others(context, place);
  RETURN_IF_ERROR(others.Prepare());
  Outcome& outcome = context.outcome;
  if (!outcome.plan) return {};
  if (outcome.plan->nothing_to_do()) {
    const datadir::JournalPlace& journal = place.target().journal;
    auto former = report::ReadKeptReport(*journal.files, journal.directory);
    if (former) outcome.former = *std::move(former);
  }
  if (context.request.command != Command::kApply) {
    for (const Outcome& other : outcome.others) {
      outcome.plan->fingerprint += kBetweenPlans + other.plan->fingerprint;
    }
    return {};
  }
  if (outcome.nothing_to_do()) return {};
  if (context.request.confirm) {
    place.LetGo();
    RETURN_IF_ERROR(context.request.confirm());
    // Others may have come back meanwhile.
    gate.Forget();
    RETURN_IF_ERROR(gate.Check(context, place.target()));
  }
  ASSIGN_OR_RETURN(const bool anew, place.OpenToWrite());
  RETURN_IF_ERROR(others.ForEach(
      [&](const Context& other, Change& another) { return Apply(other, place, another, anew); }));
  return Apply(context, place, change, anew);
}

Status Rescue(const Context& context, Place& place, Change& change, ApplyGate& gate) {
  const Request& request = context.request;
  if (request.command == Command::kUndo) return TakeBack(context, place);
  if (Status opened = place.OpenToLook(); !opened) {
    const bool is_explained = NeedsPlan(request.command) && !request.disk &&
                              (IsNotFound(opened.error()) || opened.error().code == "in-use");
    return is_explained ? gate.Explain(context, place.target(), std::move(opened)) : opened;
  }
  place.Describe(context);
  RETURN_IF_ERROR(CheckNotCancelled(context));
  const auto verify = [&](const Context& one) -> Status {
    RETURN_IF_ERROR(datadir::RefuseUnfinished(place.target()));
    return Verify(one, place.target(), !request.quick);
  };
  switch (request.command) {
    case Command::kReadOnlyTask:
      return context.Do(Stage::kLook, [&] { return request.look(place.target()); });
    case Command::kDiagnose:
      return DiagnoseStage(context,
                           [&] { return observe::Observe(place.target(), OptionsOf(request)); });
    case Command::kVerify:
      RETURN_IF_ERROR(verify(context));
      return Others(context, place).ForEach([&](const Context& other, Change&) {
        return verify(other);
      });
    default:
      return PlanAndApply(context, place, change, gate);
  }
}

// Never used before, so that no former member can know the IDs that derive from it.
Result<std::string> RandomToken() {
  std::array<std::byte, 8> random{};
  if (::getrandom(random.data(), random.size(), 0) != static_cast<ssize_t>(random.size())) {
    return FailErrno("read", "random bytes", errno);
  }
  return "etcd-rescue-" + ToHex(random);
}

}  // namespace

Status Run(const Request& request, Observer& observer, Outcome& outcome) {
  // Once for the whole run: a plan that is made again must come out the same.
  Request complete = request;
  if (request.change.options.token.empty() && !request.change.options.keep_ids) {
    ASSIGN_OR_RETURN(complete.change.options.token, RandomToken());
    complete.change.options.token_is_random = true;
  }
  const Context context{complete, observer, outcome};
  try {
    // It takes no locks, because etcd may be running.
    if (request.command == Command::kDiagnose && !request.disk) {
      return DiagnoseStage(context, [&] {
        return observe::ObserveDirectory(request.data_directory, request.journal_directory,
                                         request.log_directory, OptionsOf(request));
      });
    }
    ASSIGN_OR_RETURN(const auto place, request.disk ? DiskPlace(context) : DirectoryPlace(context));
    auto change = RestoresBackup(request) ? FromBackup() : FromSurvivor();
    ApplyGate gate;
    Status done = Rescue(context, *place, *change, gate);
    AddDiagnosis(context, place->target(), gate, done);
    change = nullptr;  // with the files that it has open
    done = place->Close(std::move(done));
    const bool proven = std::ranges::any_of(outcome.stages, [](const StageTime& stage) {
      return stage.stage == Stage::kRehearse && stage.ok;
    });
    const bool stands = outcome.applied || (proven && (done || done.error().code != "view-full"));
    if (!done && !stands) outcome.plan.reset();
    return done;
  } catch (const std::exception& exception) {
    // Whatever was open has closed on the way.
    Error error = ErrorFromException(exception);
    if (outcome.applied) {
      error.kind = ErrorKind::kVerificationFailed;
      error.hint =
          "run `etcd-rescue verify` to check the data; the change was written and has not been "
          "rolled back";
    }
    return Fail(std::move(error));
  }
}

}  // namespace rescue::session
