#include "rescue/etcd/inspect/commit_checks.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/commit_diff.h"

namespace rescue::etcd {
namespace {

// After the last compaction, only a bump skips revisions. This also covers the records that are too
// old for the comparison with the WAL.
Result<CheckResult> CheckForGaps(const FileView& data, const Findings& findings) {
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  const auto database = bolt::Database::WithRoot(*file, findings.backend->meta);
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  std::vector<Bytes> after_gaps =
      findings.check ? findings.check->after_gaps : std::vector<Bytes>();
  RETURN_IF_ERROR(keys->ForEach([&](ByteView first, ByteView, bool) {
    if (IsGapBetween(findings.backend->compacted, StartOfRevision(1), first)) {
      after_gaps.push_back(ToBytes(first));
    }
    return false;
  }));
  for (const Bytes& key : after_gaps) {
    ASSIGN_OR_RETURN(const auto value, keys->Get(key));
    if (!value || !value->empty()) return CheckResult::Inconclusive("it lacks some revisions");
  }
  return CheckResult::Passed();
}

// These signs are also left by a loss that an earlier rescue has reported.
Result<CheckResult> CheckForSignsOfLoss(const FileView& data, const Findings& findings) {
  if (LastEntryBeforeRescue(*findings.log) != 0) return CheckResult::Passed();
  if (!findings.history || findings.history->answer != Continuity::kContinues) {
    return CheckResult::Inconclusive("nothing shows that the WAL continues it");
  }
  if (findings.history->has_failed_guards()) {
    return CheckResult::Inconclusive("recent transactions name revisions that it lacks");
  }
  if (findings.full_replay && !findings.full_replay->is_complete) {
    return CheckResult::Inconclusive("a replay of the whole WAL does not lead to it");
  }
  return CheckForGaps(data, findings);
}

}  // namespace

std::optional<PreviousCommit> ReadPreviousCommit(const FileView& data, const ReadableFile& file,
                                                 const std::string& path) {
  const auto edit = bolt::PlanOlderState(file, path);
  if (!edit || !*edit) return std::nullopt;
  const auto view = edit::MakeOverlay(data, {**edit});
  auto backend = view ? ReadBackend(**view, path) : Fail(view.error());
  if (!backend || !backend->problems.empty()) return std::nullopt;
  return PreviousCommit{**edit, *std::move(backend)};
}

Result<CheckResult> CheckCommit(const FileView& data, Findings& findings) {
  std::unique_ptr<FileView> amended;
  if (!findings.amends.empty()) {
    ASSIGN_OR_RETURN(amended, edit::MakeOverlay(data, findings.amends));
  }
  const FileView& files = amended ? *amended : data;
  ASSIGN_OR_RETURN(findings.torn_values, FindTornValues(files, findings));
  std::string cause = FindCorruptStructure(findings);
  if (cause.empty()) cause = FindWrongContent(findings);
  if (!cause.empty()) return CheckResult::Failed(std::move(cause));
  // Every plan states that the WAL is missing, and a snapshot has a checksum instead.
  if (!findings.log) return CheckResult::Passed();
  if (MayHaveNewerPages(findings)) return CheckResult::Inconclusive("the WAL does not reach it");
  if (!findings.wal_coverage.has_passed()) return findings.wal_coverage;
  if (HasManyPaddedValues(findings)) return CheckResult::Inconclusive("many values end in zeros");
  auto signs = CheckForSignsOfLoss(files, findings);
  if (signs || signs.error().kind != ErrorKind::kDataDamaged) return signs;
  return CheckResult::Inconclusive(signs.error().message);
}

CheckResult CheckAgainstPrevious(const FileView& data, const Findings& findings) {
  const auto unreadable = CheckResult::Inconclusive("its previous commit cannot be read");
  const Backend& newest = *findings.backend;
  const auto file = data.Open(findings.backend_path);
  const auto previous =
      file ? ReadPreviousCommit(data, **file, findings.backend_path) : std::nullopt;
  // The commit of a rescue bumps the revision or repairs records, which etcd's commits never do.
  if (newest.latest_is_marker) return CheckResult::Passed();
  if (!previous) {
    // A rescue that has gone back to the previous commit leaves two equal meta pages.
    const auto older =
        file ? bolt::Database::OpenAt(**file, 1 - newest.meta.slot) : Fail(file.error());
    return older && older->meta().root_page == newest.meta.root_page ? CheckResult::Passed()
                                                                     : unreadable;
  }
  const Backend& older = previous->backend;
  if (older.latest_is_marker && older.latest > newest.latest) return CheckResult::Passed();
  const auto compare = [&](const Backend& after, const Backend& before) {
    return CompareCommits(bolt::Database::WithRoot(**file, after.meta),
                          bolt::Database::WithRoot(**file, before.meta), **file)
        .value_or(unreadable);
  };
  if (older.consistent_index <= newest.consistent_index) return compare(newest, older);
  // Either the newest root page is stale, or an interrupted commit has reused the previous one.
  // Neither does harm if etcd can start from the newest tree.
  const auto* const snapshot = findings.log ? findings.log->newest_mark() : nullptr;
  const bool cannot_start =
      findings.log && ((snapshot != nullptr && snapshot->index > newest.consistent_index) ||
                       !findings.log->CanReplayAfter(newest.consistent_index));
  if (!cannot_start || !findings.log->CanReplayAfter(older.consistent_index)) {
    return compare(older, newest);
  }
  return CheckResult::Failed(
      "the database's last commit holds older data than the previous commit");
}

bool MayHaveNewerPages(const Findings& findings) {
  return WalHasLostWrites(findings) || (findings.log && !findings.other_databases.empty() &&
                                        !findings.log->CanReplayAfter(findings.ConsistentIndex()));
}

}  // namespace rescue::etcd
