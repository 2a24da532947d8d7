// What shows that a database is corrupt, or that the WAL lacks its writes (findings.h).
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/record_check.h"

namespace rescue::etcd {
namespace {

// How much of the WAL is compared with the database. etcd commits after 10,000 changes at the
// latest (--backend-batch-limit).
constexpr WindowLimits kQuickComparison{2000, 4 * kMiB};
constexpr WindowLimits kFullComparison{10'000, 16 * kMiB};

// One alignment serves both comparisons.
Status CompareNewestWrites(const FileView& data, const ReadableFile& file, bool is_thorough,
                           Findings& findings) {
  const raftlog::Log& log = *findings.log;
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  ASSIGN_OR_RETURN(const Alignment alignment,
                   Align(data, log, database, findings.ConsistentIndex(),
                         is_thorough ? kFullComparison : kQuickComparison));
  ASSIGN_OR_RETURN(findings.history, CompareHistory(data, log, database, alignment));
  if (!is_thorough) return {};
  findings.confirmed_revisions = static_cast<std::uint64_t>(std::ranges::count_if(
      alignment.revisions, [](const RevisionRecords& it) { return it.writer.has_value(); }));
  ASSIGN_OR_RETURN(findings.mismatches,
                   CheckAgainstWal(log, database, *findings.backend, alignment));
  return {};
}

// Only requests that had to write count. A failed guard may be a client's mistake.
void LookForSkippedWrites(Findings& findings) {
  if (!findings.history || findings.history->answer == Continuity::kDiffers) return;
  const HistoryVerdict& history = *findings.history;
  auto& replay = findings.full_replay;
  const bool skipped = history.missing > 0;
  if (!skipped || (replay && replay->is_reproducible) || !findings.newer_past.empty()) return;
  // An earlier rescue has reported them.
  if (history.newest_misfit <= LastEntryBeforeRescue(*findings.log)) return;
  if (replay && replay->changed == 0) {
    replay->changed = history.missing;
    return;
  }
  findings.has_skipped = true;
  findings.newer_past = fmt::format(
      "recent writes are missing: {} in the WAL {} not match the database. Prefer another member "
      "or a backup",
      Plural(history.missing, "# request", "# requests"), Plural(history.missing, "does", "do"));
}

}  // namespace

bool WalHasLostWrites(const Findings& findings) {
  if (findings.lacks_only_applied_entries) return false;
  return findings.log && (findings.log->end.kind == raftlog::LogEndKind::kDamaged ||
                          findings.ConsistentIndex() > findings.LastIndex());
}

bool IsWalOlder(const Findings& findings) {
  // What the corrupt part of a WAL has held is not known.
  return findings.log && findings.log->end.kind != raftlog::LogEndKind::kDamaged &&
         findings.ConsistentIndex() > findings.LastIndex();
}

std::string DescribeOlderWal(const Findings& findings) {
  return fmt::format("the WAL is {} entry {}, but the database has applied entry {})",
                     IsWalOlder(findings) ? "older than the database (it ends at"
                                          : "corrupt (etcd can read it only up to",
                     findings.LastIndex(), findings.ConsistentIndex());
}

std::string FindCorruptStructure(const Findings& findings) {
  if (findings.backend_error) return findings.backend_error->message;
  if (findings.check) {
    const auto& problems = findings.check->problems;
    const auto first = std::ranges::find_if(problems, &bolt::PageProblem::is_damage);
    if (first != problems.end()) return fmt::format("page {} is invalid", first->page);
    if (findings.check->unreadable_count > 0) return "it holds records that etcd cannot read";
    if (std::string foreign = FindForeignBucket(*findings.check); !foreign.empty()) return foreign;
  }
  return findings.backend->problems.empty() ? "" : findings.backend->problems.front();
}

std::string FindWrongContent(const Findings& findings) {
  if (findings.check && !findings.check->flaws.empty()) {
    const auto& [page, reason] = *findings.check->flaws.begin();
    return fmt::format("page {}: {}", page, reason);
  }
  if (!findings.torn_values.empty())
    return fmt::format("the value of {} is corrupt", Printable(*findings.torn_values.begin(), 60));
  if (!findings.mismatches.empty()) return findings.mismatches.front().reason;
  if (LogIsForeign(findings)) return findings.history->reason;
  if (findings.has_skipped) return "writes that are in the WAL are missing";
  return findings.ChangedRevisions() > 0 ? "some records differ from the writes in the WAL" : "";
}

bool HasFatalDamage(const Findings& findings) {
  if (findings.backend_error || !findings.backend->problems.empty()) return true;
  if (!findings.check) return false;
  // etcd passes over a leaf whose elements are all hidden.
  const auto is_fatal = [&](const bolt::PageProblem& it) {
    return it.is_damage() && !findings.check->flaws.contains(it.page);
  };
  return findings.check->unreadable_count > 0 ||
         std::ranges::any_of(findings.check->problems, is_fatal);
}

Status CompareWithWal(const FileView& data, const ReadableFile& file, bool is_thorough,
                      bool replays_wal, Findings& findings) {
  Status compared = CompareNewestWrites(data, file, is_thorough, findings);
  if (!compared && compared.error().kind != ErrorKind::kDataDamaged) return compared;
  if (replays_wal && !LogIsForeign(findings)) {
    ASSIGN_OR_RETURN(findings.full_replay, ReplayWholeWal(data, findings, &file));
  }
  LookForSkippedWrites(findings);
  return {};
}

std::string DescribeConfirmedValues(const Findings& findings) {
  if (findings.full_replay && findings.full_replay->is_complete && findings.ChangedRevisions() == 0)
    return "the WAL confirms all values";
  if (findings.confirmed_revisions == 0) return "no value could be compared with the WAL";
  return fmt::format(
      "the WAL confirms only the values of {}",
      Plural(findings.confirmed_revisions, "# recent revision", "# recent revisions"));
}

}  // namespace rescue::etcd
