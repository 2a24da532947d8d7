#include "rescue/etcd/inspect/recovery.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/inspect/tail_revisions.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/commit_diff.h"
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

class Recoverer {
 public:
  Recoverer(const FileView& data, const FileView& unwatched, Findings found,
            const Supplement& supplement, const InspectEdited& inspect)
      : data_(data),
        unwatched_(unwatched),
        found_(std::move(found)),
        supplement_(supplement),
        inspect_(inspect) {}

  Result<Findings> Run() {
    // The pages of the previous commit are free, so a read error there is no reason to stop.
    if (const auto file = unwatched_.Open(found_.backend_path)) {
      previous_ = ReadPreviousCommit(unwatched_, **file, found_.backend_path);
    }
    RETURN_IF_ERROR(FindCause());
    const bool is_suspect = !cause_.empty();
    // A difference between the commits may be the fault of the previous one.
    if (!is_suspect) cause_ = CompareCommits();
    if (SeemsIntact() && !supplement_.open) return std::move(found_);
    if (!cause_.empty() && !MayHaveNewerPages()) {
      ASSIGN_OR_RETURN(auto previous, TryPreviousCommit());
      if (previous) return *std::move(previous);
    }
    if (!found_.check && !found_.backend_error) {
      ASSIGN_OR_RETURN(found_, inspect_(found_, {}, {}));
      RETURN_IF_ERROR(FindCause());
      // A running etcd may have completed what looked like damage.
      if (SeemsIntact() && !supplement_.open) return std::move(found_);
    }
    ASSIGN_OR_RETURN(auto resumed, TryResumedWal());
    if (resumed) return *std::move(resumed);
    ASSIGN_OR_RETURN(auto reconstructed, TryReconstruction(is_suspect));
    if (reconstructed) return *std::move(reconstructed);
    NoteWhatRemains();
    return std::move(found_);
  }

 private:
  // Where the WAL cannot replay what came after a commit, the pages may be all that is left of it.
  // Nor does such a WAL confirm that the commit is complete.
  bool MayHaveNewerPages() const {
    return WalHasLostWrites(found_) || (found_.log && !found_.other_databases.empty() &&
                                        !found_.log->CanReplayAfter(found_.ConsistentIndex()));
  }

  bool SeemsIntact() const { return cause_.empty() && !MayHaveNewerPages(); }
  bool HasFlaws() const { return found_.check && !found_.check->flaws.empty(); }

  bool WalContinuesPrevious() const {
    return previous_ && found_.log &&
           found_.log->CanReplayAfter(previous_->backend.consistent_index);
  }

  Status FindCause() {
    ASSIGN_OR_RETURN(found_.torn_values, FindTornValues(data_, found_));
    std::string cause = FindCorruptStructure(found_);
    if (cause.empty()) cause = FindWrongContent(found_);
    if (!cause.empty()) cause_ = std::move(cause);
    return {};
  }

  // Returns why etcd cannot have made one commit from the other, or an empty string.
  std::string CompareCommits() const {
    if (!WalContinuesPrevious()) return {};
    const Backend& newest = *found_.backend;
    const Backend& previous = previous_->backend;
    // The commit of a rescue bumps the revision or repairs records, which etcd's commits never do.
    if (newest.latest_is_marker || (previous.latest_is_marker && previous.latest > newest.latest)) {
      return {};
    }
    const auto file = unwatched_.Open(found_.backend_path);
    if (!file) return {};
    const auto change = [&](const Backend& newer, const Backend& older) {
      return FindImpossibleChange(bolt::Database::WithRoot(**file, newer.meta),
                                  bolt::Database::WithRoot(**file, older.meta), **file)
          .value_or("");
    };
    if (previous.consistent_index <= newest.consistent_index) return change(newest, previous);
    // Either the newest root page is stale, or an interrupted commit has reused the previous one.
    // Neither does harm if etcd can start from the newest tree.
    const auto* const snapshot = found_.log->newest_mark();
    const bool can_start = (snapshot == nullptr || snapshot->index <= newest.consistent_index) &&
                           found_.log->CanReplayAfter(newest.consistent_index);
    if (can_start && change(previous, newest).empty()) return {};
    return "the database's last commit holds older data than the previous commit";
  }

  Recovery RecoveryBy(Recovery::Method method) const {
    Recovery recovery;
    recovery.method = method;
    recovery.cause = cause_;
    recovery.is_fatal = HasFatalDamage(found_);
    recovery.original_check = found_.check;
    if (found_.ConsistentIndex() <= found_.LastIndex()) {
      recovery.applied_index = found_.ConsistentIndex();
    }
    return recovery;
  }

  Result<std::optional<Findings>> TryPreviousCommit() const {
    if (!WalContinuesPrevious()) return std::nullopt;
    ASSIGN_OR_RETURN(Findings previous, inspect_(found_, {previous_->edit},
                                                 RecoveryBy(Recovery::Method::kPreviousCommit)));
    if (previous.amends.empty()) return previous;
    if (!FindCorruptStructure(previous).empty() || !FindWrongContent(previous).empty()) {
      return std::nullopt;
    }
    ASSIGN_OR_RETURN(const auto torn_values, FindTornValues(*previous_->view, previous));
    if (!torn_values.empty()) return std::nullopt;
    // The pages of the newest commit still show the outcome of such a write.
    ASSIGN_OR_RETURN(
        const bool may_reject,
        MayRejectOnReplay(data_, previous,
                          found_.backend ? found_.ConsistentIndex() : found_.LastIndex()));
    if (may_reject) return std::nullopt;
    // The WAL has to be able to write every revision that the newest commit shows.
    const std::uint64_t reachable =
        std::max<std::uint64_t>(previous.backend->latest.main, 1) + previous.tail.may_write;
    if (found_.backend && found_.backend->latest.main > reachable &&
        (found_.ConsistentIndex() > found_.LastIndex() || LogIsForeign(found_))) {
      return std::nullopt;
    }
    ASSIGN_OR_RETURN(const bool was_bumped, WasRaisedSince(data_, previous));
    if (was_bumped && LastEntryBeforeRescue(*found_.log) >= previous.ConsistentIndex()) {
      return std::nullopt;
    }
    previous.missing_bytes = found_.missing_bytes;
    previous.backend->meta_problem = "the last commit was only partly written: " + cause_;
    return previous;
  }

  // A sound database needs none of the entries that it has applied, so the WAL can go on after a
  // hole in those. The power cut that made the hole may also have torn the database, so it must
  // agree with the entries on both sides of the hole, and with a scan of its pages.
  Result<std::optional<Findings>> TryResumedWal() const {
    if (!cause_.empty() || found_.entries_after_end.empty()) return std::nullopt;
    if (found_.ConsistentIndex() <= found_.LastIndex()) return std::nullopt;
    // The only proof of a value that looks torn may have been in the hole.
    if (!found_.check || !found_.check->odd_overflows.empty()) return std::nullopt;
    Recovery recovery;
    recovery.resumes_wal = true;
    ASSIGN_OR_RETURN(Findings resumed, inspect_(found_, {}, std::move(recovery)));
    if (!resumed.recovery.resumes_wal || !FindWrongContent(resumed).empty()) return std::nullopt;
    ASSIGN_OR_RETURN(const auto scan, Reconstruct(AsDamagedMember(data_, resumed)));
    if (!scan || scan->may_have_diverged || scan->changes_keys || !scan->loss.gaps.empty()) {
      return std::nullopt;
    }
    // A disk that has dropped writes may have torn any value that nothing confirms.
    const AffectedKeys& keys = scan->loss.keys;
    const std::uint64_t harmless = IsWalSectorDestroyed() ? keys.Count(Harm::kUnverified) : 0;
    if (keys.names.size() > harmless) return std::nullopt;
    return resumed;
  }

  // Such a sector explains the hole, which is then no sign of dropped writes.
  bool IsWalSectorDestroyed() const {
    const auto file = data_.Open(found_.log->end.path);
    return file && !(*file)->destroyed().empty();
  }

  // A well-formed database is replaced only if the evidence agrees on something better. It may
  // differ from the WAL because it has another history.
  bool IsImprovement(const Reconstruction& result, bool is_suspect) const {
    if (!FindCorruptStructure(found_).empty()) return true;
    if (result.may_have_diverged) return false;
    if (SeemsIntact()) return result.supplement && !result.supplement->taken.empty();
    if (result.changes_keys || !result.loss.gaps.empty() || HasFlaws()) return true;
    return is_suspect && result.changes_end && !result.loss.has_gaps;
  }

  Result<std::optional<Findings>> TryReconstruction(bool is_suspect) {
    std::unique_ptr<ReadableFile> other;
    if (supplement_.open) {
      ASSIGN_OR_RETURN(other, supplement_.open());
    }
    ASSIGN_OR_RETURN(auto result, Reconstruct(AsDamagedMember(data_, found_), std::move(other)));
    if (!result) return std::nullopt;
    if (result->supplement) result->supplement->name = supplement_.name;
    if (!IsImprovement(*result, is_suspect)) {
      if (result->supplement) result->supplement->taken.clear();
      found_.recovery.supplement = std::move(result->supplement);
      // The tree stays as it is, but the scan has shown which of its values cannot be trusted.
      for (const auto& [key, harm] : result->loss.keys.names) {
        const bool is_routine =
            harm == Harm::kUnverified || result->loss.keys.may_be_deleted.contains(key);
        if (harm == Harm::kLost || (is_routine && SeemsIntact())) continue;
        found_.recovery.loss.keys.Add(key, harm == Harm::kCorrupt ? harm : Harm::kUnverified);
      }
      return std::nullopt;
    }
    Recovery recovery = RecoveryBy(Recovery::Method::kPageScan);
    const auto& after_end = found_.entries_after_end;
    if (cause_.empty() && !after_end.empty() && after_end.back().index > found_.ConsistentIndex()) {
      recovery.is_only_behind = true;
      recovery.cause = "the database has not applied the writes after the corrupt part of the WAL";
    } else if (SeemsIntact()) {
      recovery.cause = "some of its records are intact only in " + supplement_.name;
    } else if (cause_.empty()) {
      recovery.cause = "its tree lacks records that other pages have";
    }
    recovery.loss = std::move(result->loss);
    recovery.supplement = std::move(result->supplement);
    ASSIGN_OR_RETURN(Findings after,
                     inspect_(found_, std::move(result->edits), std::move(recovery)));
    if (!FindCorruptStructure(after).empty()) return std::nullopt;
    after.missing_bytes = found_.missing_bytes;
    if (result->uses_wal && !after.recovery.is_lossless()) {
      IgnoreMeasuredGaps(after);
    } else if (!after.mismatches.empty() && !LogIsForeign(after)) {
      AddMismatches(after.mismatches, after.recovery.loss);
    }
    return after;
  }

  // The writes that the result lacks are in its loss already, and are no sign of another history.
  static void IgnoreMeasuredGaps(Findings& findings) {
    findings.history = {.answer = Continuity::kContinues,
                        .reason = "the database was reconstructed with this WAL"};
    findings.mismatches.clear();
    findings.full_replay.reset();
    if (std::exchange(findings.has_skipped, false)) findings.newer_past.clear();
  }

  static void AddMismatches(std::span<const Mismatch> mismatches, DatabaseLoss& loss) {
    for (const Mismatch& mismatch : mismatches) loss.writes += mismatch.writes;
    loss.has_gaps = loss.has_gaps || !mismatches.empty();
  }

  // Nothing could be repaired, so whatever is wrong with the database is a loss.
  void NoteWhatRemains() {
    if (found_.backend_error) return;
    if (!FindCorruptStructure(found_).empty()) {
      found_.backend_error =
          Error{ErrorKind::kDataDamaged, "backend-damaged",
                fmt::format("cannot read {}: {}", found_.backend_path, cause_),
                Offer("use another survivor, or restore from a backup[ (<--from>)]")};
      found_.history.reset();
      return;
    }
    if (LogIsForeign(found_)) return;
    DatabaseLoss& loss = found_.recovery.loss;
    AddMismatches(found_.mismatches, loss);
    for (const std::string& key : found_.torn_values) loss.keys.Add(key, Harm::kCorrupt);
    loss.has_gaps = loss.has_gaps || HasFlaws();
    if (loss.has_gaps || !found_.torn_values.empty()) found_.recovery.cause = cause_;
  }

  const FileView& data_;
  const FileView& unwatched_;
  Findings found_;
  const Supplement& supplement_;
  const InspectEdited& inspect_;
  std::optional<PreviousCommit> previous_;
  std::string cause_;  // why the newest commit cannot be used as it is
};

}  // namespace

std::optional<PreviousCommit> ReadPreviousCommit(const FileView& data, const ReadableFile& file,
                                                 const std::string& path) {
  const auto edit = bolt::PlanOlderState(file, path);
  if (!edit || !*edit) return std::nullopt;
  auto view = edit::MakeOverlay(data, {**edit});
  auto backend = view ? ReadBackend(**view, path) : Fail(view.error());
  if (!backend || !backend->problems.empty()) return std::nullopt;
  return PreviousCommit{**edit, *std::move(view), *std::move(backend)};
}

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
                   Recoverer(data, unwatched, std::move(found), supplement, inspect).Run());
  if (best.backend_error || !best.MayHaveGaps()) return best;
  ASSIGN_OR_RETURN(const auto amended, edit::MakeOverlay(data, best.amends));
  ASSIGN_OR_RETURN(const auto file, amended->Open(best.backend_path));
  // This fails if a running etcd has written meanwhile. The rehearsal of a plan checks again.
  best.recovery.gaps = PlanGapRemoval(*file, best.backend_path).value_or(GapRemoval());
  return best;
}

}  // namespace rescue::etcd
