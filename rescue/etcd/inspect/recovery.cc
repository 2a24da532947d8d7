// The first of these candidates that qualifies is the state that a rescue starts from:
//
//   1. the newest commit, if it has passed every check (commit_checks.h)
//   2. the previous commit, if the newest has failed, and this one passes the checks and the audit
//   3. the newest commit with the WAL after a hole, if a scan of all pages confirms it
//   4. the reconstruction from all pages and the WAL, if that is better than the newest commit
//   5. the newest commit after all
//
// For the last three, the audit (audit.h) names every key that the state lacks without a reason.
#include "rescue/etcd/inspect/recovery.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/audit.h"
#include "rescue/etcd/inspect/commit_checks.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/inspect/tail_revisions.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/etcd/reconstruct/reconstruct.h"

namespace rescue::etcd {
namespace {

// etcd adds its buckets to a new file only when it starts. A longer file with such meta pages is
// the result of a defragmentation whose commit was lost.
bool IsUnusedDatabase(const FileView& data, const Findings& findings) {
  constexpr std::uint64_t kPagesOfNewFile = 4;
  if (!findings.backend || findings.ConsistentIndex() != 0 || findings.backend->latest.main != 0 ||
      findings.backend->meta.high_water_mark > kPagesOfNewFile ||
      !findings.other_databases.empty()) {
    return false;
  }
  const auto file = data.Stat(findings.backend_path);
  return !file || file->size <= 2 * kPagesOfNewFile * findings.backend->meta.page_size;
}

// From the moment that an alarm is set, etcd 3.4 and 3.5 check no permissions until they restart.
// Returns true if a replay of the entries up to `through` may therefore reject a write that succeeded.
Result<bool> MayRejectOnReplay(const FileView& data, const Findings& findings,
                               std::uint64_t through) {
  const Backend& backend = *findings.backend;
  if (findings.MinorVersion() >= 3006 || backend.alarms.empty() || !backend.users.are_in_force) {
    return false;
  }
  Admission admission(RulesOf(backend));
  raftlog::EntryReader reader(data, *findings.log);
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    if (entry.index <= backend.consistent_index || entry.index > through) continue;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request) continue;
    if (request->MayWrite() && admission.Admits(*request).is_unknown()) return true;
    admission.Follow(*request);
  }
  return false;
}

std::optional<LoggedMembers> ReplayWithoutDatabase(Findings findings, std::uint64_t index) {
  findings.backend = Backend();
  findings.backend->consistent_index = index;
  if (findings.log) findings.log->end.kind = raftlog::LogEndKind::kClean;
  const auto state = Replay(findings, BootRule::kStoreV2, index);
  if (!state) return std::nullopt;
  return LoggedMembers{state->store.members, state->store.removed, state->voters, state->learners};
}

struct RecoverySources {
  const FileView& data;
  const FileView& unwatched;
  const Supplement& supplement;
  const InspectEdited& inspect;
};

// The newest commit, with the result of its checks.
struct NewestCommit {
  Findings findings;
  CheckResult checks;

  bool is_well_formed() const { return FindCorruptStructure(findings).empty(); }
  // Nothing speaks against it, although a check may have been inconclusive.
  bool is_unsuspected() const { return !checks.has_failed() && !MayHaveNewerPages(findings); }
  bool has_flaws() const { return findings.check && !findings.check->flaws.empty(); }
};
using CandidateState = Result<std::optional<Findings>>;

// A running etcd reuses pages all the time, so they prove nothing. No plan is written from such
// findings, because the files are inspected again under the locks.
bool HasEtcdCommitted(const RecoverySources& sources, const Findings& findings) {
  const auto file = sources.unwatched.Open(findings.backend_path);
  const auto now = file ? bolt::Database::Open(**file) : Fail(file.error());
  return now && now->meta() != findings.backend->meta;
}

Result<NewestCommit> JudgeNewest(const RecoverySources& sources, Findings found) {
  ASSIGN_OR_RETURN(CheckResult checks, CheckCommit(sources.data, found));
  if (!checks.has_failed()) checks.Add(CheckAgainstPrevious(sources.unwatched, found));
  return NewestCommit{std::move(found), std::move(checks)};
}

bool NeedsNoRecovery(const RecoverySources& sources, const NewestCommit& newest) {
  return !sources.supplement.open &&
         (newest.checks.has_passed() ||
          (newest.is_unsuspected() && HasEtcdCommitted(sources, newest.findings)));
}

Result<AuditResult> AuditState(const RecoverySources& sources, const NewestCommit& newest,
                               const Findings& state) {
  return Audit({sources.data, sources.unwatched, !newest.checks.has_failed()}, state);
}

Recovery RecoveryBy(Recovery::Method method, const NewestCommit& newest) {
  const Findings& found = newest.findings;
  Recovery recovery;
  recovery.method = method;
  recovery.cause = newest.checks.reason();
  recovery.is_fatal = HasFatalDamage(found);
  recovery.original_check = found.check;
  if (found.ConsistentIndex() <= found.LastIndex())
    recovery.applied_index = found.ConsistentIndex();
  return recovery;
}

// Returns true if etcd's replay from the previous commit gives what etcd had before.
Result<bool> IsReplayFaithful(const FileView& data, const Findings& found,
                              const Findings& previous) {
  // The pages of the newest commit still show the outcome of such a write.
  ASSIGN_OR_RETURN(const bool may_reject,
                   MayRejectOnReplay(data, previous,
                                     found.backend ? found.ConsistentIndex() : found.LastIndex()));
  ASSIGN_OR_RETURN(const bool was_bumped, WasRaisedSince(data, previous));
  return !may_reject &&
         !(was_bumped && LastEntryBeforeRescue(*found.log) >= previous.ConsistentIndex());
}

CandidateState TryPreviousCommit(const RecoverySources& sources, const NewestCommit& newest) {
  const Findings& found = newest.findings;
  if (!newest.checks.has_failed() || MayHaveNewerPages(found) || !found.log) return std::nullopt;
  // Its pages are free, so a read error there is no reason to stop.
  const auto file = sources.unwatched.Open(found.backend_path);
  const auto commit =
      file ? ReadPreviousCommit(sources.unwatched, **file, found.backend_path) : std::nullopt;
  if (!commit || !found.log->CanReplayAfter(commit->backend.consistent_index)) return std::nullopt;
  ASSIGN_OR_RETURN(Findings previous,
                   sources.inspect(found, {commit->edit},
                                   RecoveryBy(Recovery::Method::kPreviousCommit, newest)));
  if (previous.amends.empty()) return previous;  // A snapshot from the leader replaces it.
  ASSIGN_OR_RETURN(const CheckResult checks, CheckCommit(sources.data, previous));
  if (!checks.has_passed()) return std::nullopt;
  ASSIGN_OR_RETURN(const bool is_faithful, IsReplayFaithful(sources.data, found, previous));
  if (!is_faithful) return std::nullopt;
  ASSIGN_OR_RETURN(const AuditResult audit, AuditState(sources, newest, previous));
  if (!audit.unexplained.names.empty()) return std::nullopt;
  previous.missing_bytes = found.missing_bytes;
  previous.backend->meta_problem =
      "the last commit was only partly written: " + newest.checks.reason();
  return previous;
}

// A sound database needs none of the entries that it has applied, so the WAL can go on after a
// hole in those. The power cut that made the hole may also have torn the database, so it must
// agree with the entries on both sides of the hole, and with a scan of its pages.
CandidateState TryResumedWal(const RecoverySources& sources, const NewestCommit& newest) {
  const Findings& found = newest.findings;
  if (newest.checks.has_failed() || found.entries_after_end.empty()) return std::nullopt;
  if (found.ConsistentIndex() <= found.LastIndex()) return std::nullopt;
  // The only proof of a value that looks torn may have been in the hole.
  if (!found.check || !found.check->odd_overflows.empty()) return std::nullopt;
  Recovery recovery;
  recovery.resumes_wal = true;
  ASSIGN_OR_RETURN(Findings resumed, sources.inspect(found, {}, std::move(recovery)));
  if (!resumed.recovery.resumes_wal || !FindWrongContent(resumed).empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const auto scan, Reconstruct(AsDamagedMember(sources.data, resumed)));
  if (!scan || scan->may_have_diverged || scan->changes_keys || !scan->loss.gaps.empty()) {
    return std::nullopt;
  }
  // A disk that has dropped writes may have torn any value that nothing confirms. A destroyed
  // sector explains the hole, which is then no sign of that.
  const auto wal = sources.data.Open(found.log->end.path);
  const AffectedKeys& keys = scan->loss.keys;
  const bool is_sector_destroyed = wal && !(*wal)->destroyed().empty();
  if (keys.names.size() > (is_sector_destroyed ? keys.Count(Harm::kUnverified) : 0)) {
    return std::nullopt;
  }
  return resumed;
}

Result<std::optional<Reconstruction>> ScanPagesAndWal(const RecoverySources& sources,
                                                      const NewestCommit& newest) {
  std::unique_ptr<ReadableFile> other;
  if (sources.supplement.open) {
    ASSIGN_OR_RETURN(other, sources.supplement.open());
  }
  Findings found = newest.findings;
  // etcd applies the later entries above the bump, so they explain nothing below it.
  if (newest.is_unsuspected() && found.backend->latest_is_marker && found.log) {
    std::erase_if(found.log->entries,
                  [&](const raftlog::EntryRef& it) { return it.index > found.ConsistentIndex(); });
  }
  DamagedMember member = AsDamagedMember(sources.data, found);
  member.is_tree_trusted = newest.is_unsuspected();
  ASSIGN_OR_RETURN(auto scan, Reconstruct(member, std::move(other)));
  if (scan && scan->supplement) scan->supplement->name = sources.supplement.name;
  return scan;
}

// A well-formed database is replaced only if the evidence agrees on something better. It may
// differ from the WAL because it has another history.
bool IsImprovement(const Reconstruction& scan, const NewestCommit& newest) {
  if (!newest.is_well_formed() || newest.findings.backend->users.LackRoot()) return true;
  if (scan.may_have_diverged) return false;
  if (scan.supplement && !scan.supplement->taken.empty()) return true;
  if (newest.checks.has_passed()) return false;
  if (scan.changes_keys || !scan.loss.gaps.empty() || newest.has_flaws()) return true;
  return newest.checks.has_failed() && (scan.changes_end || scan.changes_users) &&
         !scan.loss.has_gaps;
}

void AddMismatches(std::span<const Mismatch> mismatches, DatabaseLoss& loss) {
  for (const Mismatch& mismatch : mismatches) loss.writes += mismatch.writes;
  loss.has_gaps = loss.has_gaps || !mismatches.empty();
}

// The writes that the result lacks are in its loss already, and are no sign of another history.
void IgnoreMeasuredGaps(Findings& findings) {
  findings.history = {.answer = Continuity::kContinues,
                      .reason = "the database was reconstructed with this WAL"};
  findings.mismatches.clear();
  findings.full_replay.reset();
  if (std::exchange(findings.has_skipped, false)) findings.newer_past.clear();
}

CandidateState TryReconstruction(const RecoverySources& sources, const NewestCommit& newest,
                                 Reconstruction scan) {
  const Findings& found = newest.findings;
  Recovery recovery = RecoveryBy(Recovery::Method::kPageScan, newest);
  if (!newest.checks.has_failed()) {
    const auto& after_end = found.entries_after_end;
    recovery.is_only_behind =
        !after_end.empty() && after_end.back().index > found.ConsistentIndex();
    if (recovery.is_only_behind) {
      recovery.cause = "the database has not applied the writes after the corrupt part of the WAL";
    } else if (newest.checks.has_passed()) {
      recovery.cause = "some of its records are intact only in " + sources.supplement.name;
    } else {
      recovery.cause = "its tree lacks records that other pages or the WAL have";
    }
  }
  recovery.loss = std::move(scan.loss);
  recovery.supplement = std::move(scan.supplement);
  ASSIGN_OR_RETURN(Findings after,
                   sources.inspect(found, std::move(scan.edits), std::move(recovery)));
  if (!FindCorruptStructure(after).empty()) return std::nullopt;
  after.missing_bytes = found.missing_bytes;
  if (scan.uses_wal && !after.recovery.is_lossless()) {
    IgnoreMeasuredGaps(after);
  } else if (!after.mismatches.empty() && !LogIsForeign(after)) {
    AddMismatches(after.mismatches, after.recovery.loss);
  }
  return after;
}

// The tree stays as it is, but the scan has shown which of its values cannot be trusted.
void AddDoubtsOfScan(const NewestCommit& newest, Reconstruction scan, Recovery& recovery) {
  if (scan.supplement) scan.supplement->taken.clear();
  recovery.supplement = std::move(scan.supplement);
  for (const auto& [key, harm] : scan.loss.keys.names) {
    const bool is_routine =
        harm == Harm::kUnverified || scan.loss.keys.may_be_deleted.contains(key);
    if (harm == Harm::kLost || (is_routine && newest.is_unsuspected())) continue;
    recovery.loss.keys.Add(key, harm == Harm::kCorrupt ? harm : Harm::kUnverified);
  }
}

// Nothing could be repaired, so whatever is wrong with the database is a loss.
Findings KeepNewestCommit(const NewestCommit& newest, std::optional<Reconstruction> scan) {
  Findings kept = newest.findings;
  if (scan) AddDoubtsOfScan(newest, *std::move(scan), kept.recovery);
  if (kept.backend_error) return kept;
  if (!newest.is_well_formed()) {
    kept.backend_error =
        Error{ErrorKind::kDataDamaged, "backend-damaged",
              fmt::format("cannot read {}: {}", kept.backend_path, newest.checks.reason()),
              Offer("use another survivor, or restore from a backup[ (<--from>)]")};
    kept.history.reset();
    return kept;
  }
  if (LogIsForeign(kept)) return kept;
  DatabaseLoss& loss = kept.recovery.loss;
  AddMismatches(kept.mismatches, loss);
  for (const std::string& key : kept.torn_values) loss.keys.Add(key, Harm::kCorrupt);
  loss.has_gaps = loss.has_gaps || newest.has_flaws();
  if (loss.has_gaps || !kept.torn_values.empty()) kept.recovery.cause = newest.checks.reason();
  return kept;
}

// Returns the third, fourth or fifth candidate.
Result<Findings> ChooseAfterScan(const RecoverySources& sources, const NewestCommit& newest) {
  ASSIGN_OR_RETURN(auto resumed, TryResumedWal(sources, newest));
  if (resumed) return *std::move(resumed);
  ASSIGN_OR_RETURN(auto scan, ScanPagesAndWal(sources, newest));
  if (!scan || !IsImprovement(*scan, newest)) return KeepNewestCommit(newest, std::move(scan));
  ASSIGN_OR_RETURN(auto reconstructed, TryReconstruction(sources, newest, *std::move(scan)));
  return reconstructed ? *std::move(reconstructed) : KeepNewestCommit(newest, std::nullopt);
}

// If the audit has to name a key, the loss that was known before is no upper bound.
void AddUnexplainedKeys(const AffectedKeys& unexplained, Recovery& recovery) {
  AffectedKeys& keys = recovery.loss.keys;
  for (const auto& [key, harm] : unexplained.names) {
    const auto known = keys.names.find(key);
    if (known != keys.names.end() && known->second != Harm::kUnverified) continue;
    keys.Add(key, harm);
    recovery.loss.has_gaps = true;
    if (recovery.cause.empty()) {
      recovery.cause = fmt::format("it lacks a write of key {}", Printable(key, 60));
    }
  }
  keys.is_complete = keys.is_complete && unexplained.is_complete;
}

Result<Findings> ChooseState(const RecoverySources& sources, Findings found) {
  ASSIGN_OR_RETURN(NewestCommit newest, JudgeNewest(sources, std::move(found)));
  if (NeedsNoRecovery(sources, newest)) return std::move(newest.findings);
  // After a quick inspection, check all pages. A running etcd may have completed what looked corrupt.
  if (!newest.findings.check && !newest.findings.backend_error) {
    ASSIGN_OR_RETURN(Findings checked, sources.inspect(newest.findings, {}, {}));
    ASSIGN_OR_RETURN(newest, JudgeNewest(sources, std::move(checked)));
    if (NeedsNoRecovery(sources, newest)) return std::move(newest.findings);
  }
  ASSIGN_OR_RETURN(auto previous, TryPreviousCommit(sources, newest));
  if (previous) return *std::move(previous);

  ASSIGN_OR_RETURN(Findings state, ChooseAfterScan(sources, newest));
  if (NeedsNoRecovery(sources, newest)) return std::move(newest.findings);
  if (state.backend_error) return state;
  ASSIGN_OR_RETURN(const AuditResult audit, AuditState(sources, newest, state));
  AddUnexplainedKeys(audit.unexplained, state.recovery);
  state.recovery.has_consecutive_versions = audit.has_consecutive_versions;
  return state;
}

}  // namespace

DamagedMember AsDamagedMember(const FileView& data, const Findings& findings) {
  return {.data = data,
          .backend_path = findings.backend_path,
          .backend = findings.backend,
          .unreadable_pages = findings.check ? std::span(findings.check->unreadable_free)
                                             : std::span<const bolt::PageRun>(),
          .other_databases = findings.other_databases,
          .log = findings.log,
          .entries_after_end = findings.entries_after_end,
          .wal_has_lost_writes = WalHasLostWrites(findings),
          .is_wal_foreign = LogIsForeign(findings),
          .cluster_version = findings.ClusterVersion(),
          .minor_version = findings.MinorVersion(),
          .members_at = std::bind_front(ReplayWithoutDatabase, std::cref(findings))};
}

Result<Findings> RecoverDatabase(const FileView& data, const FileView& unwatched, Findings found,
                                 const Supplement& supplement, const InspectEdited& inspect) {
  const auto& error = found.backend_error;
  const bool is_absent = error && error->code == "backend-missing";
  if (is_absent || IsUnusedDatabase(data, found) || found.Unknown() != nullptr) return found;
  ASSIGN_OR_RETURN(Findings best,
                   ChooseState({data, unwatched, supplement, inspect}, std::move(found)));
  if (best.backend_error || !best.MayHaveGaps() || best.recovery.has_consecutive_versions)
    return best;
  ASSIGN_OR_RETURN(const auto amended, edit::MakeOverlay(data, best.amends));
  ASSIGN_OR_RETURN(const auto file, amended->Open(best.backend_path));
  // This fails if a running etcd has written meanwhile. The rehearsal of a plan checks again.
  best.recovery.gaps = PlanGapRemoval(*file, best.backend_path).value_or(GapRemoval());
  return best;
}

}  // namespace rescue::etcd
