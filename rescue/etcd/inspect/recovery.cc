#include "rescue/etcd/inspect/recovery.h"

#include "rescue/bolt/meta.h"
#include "rescue/edit/overlay.h"
#include "rescue/etcd/inspect/bump.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/inspect/reconstruct.h"
#include "rescue/etcd/inspect/tail_revisions.h"
#include "rescue/etcd/inspect/wal_check.h"
#include "rescue/etcd/mvcc/commit_diff.h"

namespace rescue::etcd {
namespace {

// etcd never creates nested buckets.
bool HasNestedBuckets(const bolt::CheckReport& check) {
  return std::ranges::any_of(check.buckets, [](const auto& it) { return it.name.contains('/'); });
}

// Returns why the tree is corrupt, or an empty string.
std::string FindCorruptStructure(const Findings& findings) {
  if (findings.backend_error) return findings.backend_error->message;
  if (findings.check) {
    const auto& problems = findings.check->problems;
    const auto first = std::ranges::find_if(problems, &bolt::PageProblem::is_damage);
    if (first != problems.end()) return fmt::format("page {} is corrupt", first->page);
    if (findings.check->unreadable_count > 0)
      return "the database holds records that etcd cannot read";
  }
  if (findings.check && HasNestedBuckets(*findings.check))
    return "a database bucket holds an outdated root page";
  return findings.backend->problems.empty() ? "" : findings.backend->problems.front();
}

// Returns what the inspection has found against the content, or an empty string.
std::string FindWrongContent(const Findings& findings) {
  if (LogIsForeign(findings)) return findings.history->reason;
  if (findings.has_skipped) return "the database is missing writes that are in the WAL";
  if (findings.mended.corrected + findings.mended.changed > 0) {
    return "some records differ from the writes in the WAL";
  }
  return {};
}

// The corruption is confined to pages of the key space.
bool HasIntactRoot(const Findings& findings) {
  if (findings.backend_error || findings.ConsistentIndex() == 0) return false;
  const auto& buckets = findings.check->buckets;
  return std::ranges::contains(buckets, kKeyBucket, &bolt::BucketStatistics::name) &&
         !HasNestedBuckets(*findings.check) &&
         std::ranges::all_of(findings.check->problems, [](const bolt::PageProblem& problem) {
           return !problem.is_damage() || problem.bucket == kKeyBucket;
         });
}

class Recoverer {
 public:
  Recoverer(const FileView& data, const FileView& unwatched, Findings found,
            const InspectEdited& inspect)
      : data_(data), unwatched_(unwatched), found_(std::move(found)), inspect_(inspect) {}

  Result<Findings> Run() {
    ReadPreviousCommit();
    RETURN_IF_ERROR(FindCause());
    const bool is_suspect = !cause_.empty();
    if (!is_suspect) cause_ = CompareCommits();
    if (cause_.empty()) return std::move(found_);

    ASSIGN_OR_RETURN(auto previous, TryPreviousCommit());
    if (previous) return *std::move(previous);
    // The difference between the commits may be the fault of the previous one.
    if (!is_suspect) return std::move(found_);
    if (!found_.check && !found_.backend_error) {
      ASSIGN_OR_RETURN(found_, inspect_({}, {}));
      RETURN_IF_ERROR(FindCause());
    }
    if (!found_.backend_error && found_.mended.log_is_whole && HasIntactRoot(found_) &&
        !HasStaleState()) {
      return std::move(found_);
    }
    ASSIGN_OR_RETURN(const bool can_be_repaired, CanBeRepaired());
    if (!can_be_repaired || !found_.mended.is_whole() || !HasOnlyKeyDamage()) {
      ASSIGN_OR_RETURN(auto scanned, TryPageScan(can_be_repaired));
      if (scanned) return *std::move(scanned);
    }
    NoteMismatches();
    NoteLostKeySpace();
    return std::move(found_);
  }

 private:
  // Its pages are free, so a read error there is no reason to stop.
  void ReadPreviousCommit() {
    const auto file = unwatched_.Open(found_.backend_path);
    if (!file) return;
    const auto edit = bolt::PlanOlderState(**file, found_.backend_path);
    if (!edit || !*edit) return;
    auto view = edit::MakeOverlay(unwatched_, {**edit});
    auto backend = view ? ReadBackend(**view, found_.backend_path) : Fail(view.error());
    if (!backend || !backend->problems.empty()) return;
    previous_ = {**edit, *std::move(view), *std::move(backend)};
  }

  bool WalContinuesPrevious() const {
    return previous_ && found_.log &&
           found_.log->CanReplayAfter(previous_->backend.consistent_index);
  }

  Result<std::vector<Mismatch>> CheckWith(const FileView& view, const Backend& backend) const {
    if (!found_.log) return std::vector<Mismatch>();
    ASSIGN_OR_RETURN(const auto file, view.Open(found_.backend_path));
    const std::uint64_t since =
        WalContinuesPrevious() ? previous_->backend.consistent_index : backend.consistent_index;
    auto mismatches = CheckAgainstWal(data_, *found_.log, *file, backend, since);
    if (mismatches || mismatches.error().kind != ErrorKind::kDataDamaged) return mismatches;
    return std::vector<Mismatch>{{.reason = mismatches.error().message}};
  }

  Status FindCause() {
    ASSIGN_OR_RETURN(stale_leaves_, FindStaleOverflows(data_, found_));
    cause_ = FindCorruptStructure(found_);
    if (cause_.empty() && !stale_leaves_.empty()) {
      cause_ = fmt::format("a value in page {} was only partly written", *stale_leaves_.begin());
    }
    if (!cause_.empty()) return {};
    ASSIGN_OR_RETURN(mismatches_, CheckWith(data_, *found_.backend));
    cause_ = mismatches_.empty() ? FindWrongContent(found_) : mismatches_.front().reason;
    return {};
  }

  bool HasStaleState() const {
    return std::ranges::contains(mismatches_, Mismatch::Kind::kStaleState, &Mismatch::kind);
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
    recovery.original_check = found_.check;
    if (found_.ConsistentIndex() <= found_.LastIndex()) {
      recovery.applied_index = found_.ConsistentIndex();
    }
    return recovery;
  }

  Result<std::optional<Findings>> TryPreviousCommit() const {
    if (!WalContinuesPrevious()) return std::nullopt;
    const auto mismatches = CheckWith(*previous_->view, previous_->backend);
    if (!mismatches || !mismatches->empty()) return std::nullopt;
    ASSIGN_OR_RETURN(Findings previous,
                     inspect_({previous_->edit}, RecoveryBy(Recovery::Method::kPreviousCommit)));
    if (previous.received_index) return previous;
    if (!FindCorruptStructure(previous).empty() || !FindWrongContent(previous).empty()) {
      return std::nullopt;
    }
    ASSIGN_OR_RETURN(const auto stale_leaves, FindStaleOverflows(*previous_->view, previous));
    if (!stale_leaves.empty()) return std::nullopt;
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
    previous.backend->meta_problem = "the last commit was only partly written: " + cause_;
    return previous;
  }

  bool HasOnlyKeyDamage() const {
    return std::ranges::all_of(found_.check->unreadable, [](const bolt::UnreadableRecord& record) {
      return record.bucket == kKeyBucket;
    });
  }

  // Returns true if the corrupt pages that the structure check has found are all that is wrong.
  Result<bool> CanBeRepaired() const {
    if (!HasIntactRoot(found_) || LogIsForeign(found_) || !mismatches_.empty() ||
        !stale_leaves_.empty()) {
      return false;
    }
    if (found_.check->clean() && found_.check->unreadable_count == 0) return !found_.has_skipped;
    ASSIGN_OR_RETURN(const auto file, data_.Open(found_.backend_path));
    bolt::TransactionRequest request;
    for (const auto& problem : found_.check->problems)
      request.drop_pages.push_back(problem.drop_page);
    auto& records = request.buckets.emplace_back(std::string(kKeyBucket)).keys;
    for (const auto& record : found_.check->unreadable) {
      if (record.bucket == kKeyBucket) records.push_back({record.key, std::nullopt});
    }
    std::ranges::copy(found_.mended.records, std::back_inserter(records));
    const auto commit = bolt::PlanCommit(*file, found_.backend_path, request);
    if (!commit) return false;
    ASSIGN_OR_RETURN(const auto repaired, edit::MakeOverlay(data_, commit->edits));
    ASSIGN_OR_RETURN(const auto mismatches, CheckWith(*repaired, *found_.backend));
    if (found_.mended.is_whole()) return mismatches.empty() && !found_.has_skipped;
    const auto gaps = FindGaps(*file, *found_.check, found_.backend->latest.main);
    return std::ranges::all_of(mismatches, [&](const Mismatch& mismatch) {
      return std::ranges::any_of(gaps, [&](const Gap& gap) {
        return gap.first.main <= mismatch.last && mismatch.first <= gap.last();
      });
    });
  }

  // Corrupt pages of the newest tree may still hold records that the scan could not read.
  Status AddSalvagedRecords(std::vector<Gap>& gaps) const {
    if (!found_.check || !found_.backend) return {};
    ASSIGN_OR_RETURN(const auto file, data_.Open(found_.backend_path));
    for (const Gap& page : FindGaps(*file, *found_.check, found_.backend->latest.main)) {
      for (Gap& gap : gaps) {
        if (gap.is_open() || gap.until <= page.first || page.until <= gap.first) continue;
        std::ranges::copy_if(page.found, std::back_inserter(gap.found),
                             [&](const SalvagedRecord& it) { return gap.Holds(it.revision); });
      }
    }
    for (Gap& gap : gaps) {
      for (SalvagedRecord& record : gap.found) record.is_proven = false;
    }
    return {};
  }

  Result<bool> MatchesWal(const Findings& candidate, const edit::EditList& edits) const {
    if (!FindWrongContent(candidate).empty()) return false;
    ASSIGN_OR_RETURN(const auto view, edit::MakeOverlay(data_, edits));
    ASSIGN_OR_RETURN(const auto mismatches, CheckWith(*view, *candidate.backend));
    return mismatches.empty();
  }

  Result<std::optional<Findings>> TryPageScan(bool can_be_repaired) const {
    ASSIGN_OR_RETURN(auto scanned, Reconstruct(data_, found_));
    if (!scanned) return std::nullopt;
    const bool is_corrupt = !FindCorruptStructure(found_).empty() || !stale_leaves_.empty();
    // A database of another history differs from the WAL without being corrupt.
    const bool is_related =
        scanned->is_anchored ? scanned->unexplained_revisions == 0 : !mismatches_.empty();
    if (!is_corrupt && !is_related) return std::nullopt;
    Recovery recovery = RecoveryBy(Recovery::Method::kPageScan);
    recovery.doubts = scanned->doubts;
    recovery.missing_writes = scanned->unexplained_revisions;
    const bool is_complete =
        scanned->is_anchored ? scanned->gaps.empty()
                             : scanned->gaps.size() == 1 && scanned->tree_is_intact && found_.log;
    if (is_complete) {
      ASSIGN_OR_RETURN(Findings whole, inspect_(scanned->edits, recovery));
      if (!FindCorruptStructure(whole).empty()) return std::nullopt;
      ASSIGN_OR_RETURN(const bool is_consistent, MatchesWal(whole, scanned->edits));
      if (is_consistent && (recovery.doubts.empty() || !can_be_repaired)) return whole;
    }
    if ((can_be_repaired || !is_corrupt) && !scanned->recovers_more) return std::nullopt;
    RETURN_IF_ERROR(AddSalvagedRecords(scanned->gaps));
    recovery.gaps = std::move(scanned->gaps);
    ASSIGN_OR_RETURN(Findings partial, inspect_(scanned->edits, std::move(recovery)));
    if (!FindCorruptStructure(partial).empty()) return std::nullopt;
    return partial;
  }

  // What no state of the database has is a loss, unless the WAL is of another history.
  void NoteMismatches() {
    if ((mismatches_.empty() && stale_leaves_.empty()) || LogIsForeign(found_)) return;
    found_.recovery.cause = cause_;
    found_.recovery.missing_writes = stale_leaves_.size();
    for (const Mismatch& mismatch : mismatches_) found_.recovery.missing_writes += mismatch.writes;
  }

  // Such a database can be read, but what it shows is not its key space.
  void NoteLostKeySpace() {
    if (found_.backend_error || !found_.check) return;
    const bool has_keys =
        std::ranges::contains(found_.check->buckets, kKeyBucket, &bolt::BucketStatistics::name);
    // A database that etcd has only just created has no buckets yet.
    const bool is_new = found_.check->buckets.size() == 1 && found_.check->pages <= 4;
    if ((has_keys || is_new) && !HasNestedBuckets(*found_.check)) return;
    found_.backend_error = Error{ErrorKind::kDataDamaged, "backend-damaged",
                                 fmt::format("cannot read {}: {}", found_.backend_path, cause_),
                                 "use another survivor, or restore from a backup (--from)"};
  }

  struct PreviousCommit {
    edit::WriteRange edit;  // makes it the current one
    std::unique_ptr<FileView> view;
    Backend backend;
  };

  const FileView& data_;
  const FileView& unwatched_;
  Findings found_;
  const InspectEdited& inspect_;
  std::optional<PreviousCommit> previous_;
  std::vector<Mismatch> mismatches_;  // of the newest commit, if its structure is intact
  std::set<std::uint64_t> stale_leaves_;
  std::string cause_;  // why the newest commit cannot be used as it is
};

}  // namespace

Result<Findings> RecoverDatabase(const FileView& data, const FileView& unwatched, Findings found,
                                 const InspectEdited& inspect) {
  const auto& error = found.backend_error;
  const bool is_absent = error && error->code == "backend-missing";
  if (is_absent || found.received_index || found.Unknown() != nullptr) return found;
  return Recoverer(data, unwatched, std::move(found), inspect).Run();
}

}  // namespace rescue::etcd
