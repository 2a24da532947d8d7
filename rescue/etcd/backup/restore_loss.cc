#include "rescue/etcd/backup/restore_loss.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/backup/past.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/wal_continuity.h"

namespace rescue::backup {
namespace {

// An empty database beside a snapshot record is what etcd has created in place of a lost one.
bool HasOwnDatabase(const etcd::Findings* old) {
  if (old == nullptr || !old->backend) return false;
  const auto* const snapshot = old->log ? old->log->newest_mark() : nullptr;
  return snapshot == nullptr || snapshot->index == 0 || old->ConsistentIndex() != 0;
}

// Returns true if the member has written something else than the backup holds.
Result<bool> IsOtherPast(const FileView& data, const etcd::Findings& old, const Source& source) {
  const auto compare = [&]() -> Result<bool> {
    ASSIGN_OR_RETURN(const auto recovered, edit::MakeOverlay(data, old.amends));
    ASSIGN_OR_RETURN(const auto ours, recovered->Open(old.backend_path));
    ASSIGN_OR_RETURN(const auto theirs, OpenPlainBase(source));
    ASSIGN_OR_RETURN(const auto member, bolt::Database::Open(*ours));
    ASSIGN_OR_RETURN(const auto backup, bolt::Database::Open(*theirs));
    const bool has_gaps = old.backend_error || !old.recovery.is_lossless();
    ASSIGN_OR_RETURN(const Kinship kinship, Compare(member, backup, has_gaps));
    return kinship != Kinship::kSamePast;
  };
  auto is_other = compare();
  // A corrupt backup is reported when all of it is read.
  return is_other || is_other.error().kind != ErrorKind::kDataDamaged ? is_other : false;
}

// Returns the end of a sentence that says what the other choice loses, or an empty string if the
// member cannot be repaired.
Result<Prose> DescribeRepair(const FileView& data, const etcd::Findings& old,
                             const RestorePlan& restore) {
  etcd::PlanOptions options;
  options.token = restore.options.token;
  options.token_is_random = true;
  options.bump_basis = restore.options.bump_basis;
  ASSIGN_OR_RETURN(const etcd::Advice advice, etcd::Advise(data, old, options));
  if (!advice.recommended) return Prose();
  return Offer("; repairing this member instead[ (omit <--from>)] loses ") +
         etcd::Describe(advice.alternatives[*advice.recommended].loss);
}

// Returns the last entry that this member is known to have had.
std::uint64_t LastKnownEntry(const FileView& data, const etcd::Findings& old) {
  const std::uint64_t after_end =
      old.entries_after_end.empty() ? 0 : old.entries_after_end.back().index;
  return std::max({old.LastIndex() + CountEntriesBeyondWal(data, old), old.CommitIndex(), after_end,
                   old.log->end.last_index_after_end});
}

// Each entry from the backup up to entry `last` is one write at most, also if the WAL lacks it.
std::uint64_t CountWritesAfterBackup(const etcd::Findings& old, const etcd::Findings& joined,
                                     const Source& source, std::uint64_t last) {
  const std::uint64_t entries = last - std::min(last, joined.ConsistentIndex());
  const etcd::LogTail& tail = joined.tail;
  const std::uint64_t other_entries = tail.entries - tail.may_write - tail.undecodable;
  const std::uint64_t base = joined.backend->latest.main;
  const std::uint64_t in_deltas = etcd::WritesBetween(base, source.reached());
  const std::uint64_t writes = entries - std::min(entries, other_entries + in_deltas);
  if (!HasOwnDatabase(&old)) return writes;
  // `etcdutl snapshot restore` restarts the indexes, but keeps the revisions.
  return std::max(writes, etcd::WritesBetween(std::max(base, source.reached()),
                                              old.backend->latest.main + old.tail.may_write));
}

// The member's database is corrupt or lost, and its WAL does not continue the backup.
Status ExplainLossByWal(const FileView& data, const etcd::Findings& old,
                        const etcd::Findings& joined, const Source& source, RestorePlan& restore) {
  etcd::Plan& plan = restore.plan;
  const bool has_database = HasOwnDatabase(&old);
  if (has_database) {
    plan.revision_before = old.backend->latest.main;
    ASSIGN_OR_RETURN(restore.is_other_past, IsOtherPast(data, old, source));
  }
  ASSIGN_OR_RETURN(const Prose repair, DescribeRepair(data, old, restore));
  // A restore restarts the indexes, so the WAL does not match even the backup that was restored.
  if (etcd::BeganWithARestore(*old.log) && !restore.is_other_past &&
      (!has_database || etcd::LogIsForeign(joined))) {
    plan.loss.unknown = true;
    plan.lost.push_back(
        "all writes that the backup lacks; their number is unknown, because this member's WAL "
        "begins with a restore and cannot be matched with the backup" +
        repair);
    return {};
  }
  const std::uint64_t last = LastKnownEntry(data, old);
  const std::uint64_t applied = joined.ConsistentIndex();
  // After a gap, the WAL's requests refer to revisions that even a backup of their history lacks.
  const bool has_gap = old.LastIndex() > applied && !old.log->CanReplayAfter(applied);
  const bool has_diverged = restore.is_other_past || (etcd::LogIsForeign(joined) && !has_gap);
  const bool is_related = etcd::IsMemberOfBackend(joined) || (has_database && !old.backend_error);
  if (has_diverged || !is_related) {
    plan.loss.unknown = true;
    plan.lost.push_back(fmt::format(
        "all data of this member, up to WAL entry {}: the backup {} from another cluster or a "
        "diverged history{}",
        last, has_diverged ? "is" : "does not list this member, so it may be", repair));
    return {};
  }
  plan.loss.revisions = plan.loss.writes = CountWritesAfterBackup(old, joined, source, last);
  plan.loss.unknown = old.log->end.kind == raftlog::LogEndKind::kDamaged;
  if (plan.loss.none()) {
    plan.lost.emplace_back(
        "all writes after the backup; this member does not have those writes either");
    return {};
  }
  plan.lost.push_back(fmt::format(
      "up to {} writes{}: this member is at WAL entry {}, but the backup's database is at entry "
      "{}{}",
      plan.loss.writes, plan.loss.unknown ? ", plus any in the corrupt part of the WAL" : "", last,
      applied, repair));
  return {};
}

Status ExplainLossByRevisions(const FileView& data, const etcd::Findings& old, const Source& source,
                              RestorePlan& restore) {
  etcd::Plan& plan = restore.plan;
  plan.revision_before = old.backend->latest.main;
  const std::uint64_t most = plan.revision_before + old.tail.may_write;
  const std::uint64_t reached = source.reached();
  // A compressed backup has to be read once more, so it is compared only if nothing else is lost.
  if (source.base.is_bare() || reached == 0 || reached >= most) {
    ASSIGN_OR_RETURN(restore.is_other_past, IsOtherPast(data, old, source));
  }
  if (restore.is_other_past) {
    plan.lost.push_back(
        Offer("all data of this member, up to revision {}: the backup is from another cluster or a "
              "diverged history; if the member's data is intact, recover from it instead[ (omit "
              "<--from>)]",
              most));
    plan.loss.unknown = true;
  } else if (reached == 0) {
    plan.lost.push_back(
        fmt::format("all writes after the backup; this member has revision {} and up to {} more "
                    "writes in its WAL",
                    plan.revision_before, old.tail.may_write));
    plan.loss.unknown = true;
  } else if (etcd::WritesBetween(reached, most) > 0) {
    plan.loss.revisions = plan.loss.writes = etcd::WritesBetween(reached, most);
    plan.lost.push_back(
        Offer("up to {} writes: this member is at revision {}, but the backup ends at {}; if the "
              "member's data is intact, recover from it instead[ (omit <--from>)]",
              plan.loss.revisions, most, reached));
  } else {
    plan.lost.emplace_back(
        "all writes after the backup; this member does not have those writes either");
  }
  return {};
}

}  // namespace

Status ExplainRestoreLoss(const FileView& data, const etcd::Findings* old,
                          const etcd::Findings* joined, const Source& source,
                          RestorePlan& restore) {
  if (old != nullptr && joined != nullptr && !joined->backend_error) {
    return ExplainLossByWal(data, *old, *joined, source, restore);
  }
  if (HasOwnDatabase(old)) return ExplainLossByRevisions(data, *old, source, restore);
  restore.plan.lost.emplace_back(
      "all writes after the backup; their number is unknown without a readable database");
  restore.plan.loss.unknown = true;
  return {};
}

std::uint64_t CountEntriesBeyondWal(const FileView& data, const etcd::Findings& old) {
  // The index of a database with another history says nothing about this WAL.
  if (etcd::LogIsForeign(old)) return 0;
  // The recovered state ends earlier than the file did, if the newest pages are lost.
  const auto as_found = etcd::ReadBackend(data, old.backend_path);
  const std::uint64_t applied =
      std::max(old.ConsistentIndex(), as_found ? as_found->consistent_index : 0);
  return applied - std::min(applied, old.LastIndex());
}

Status ExplainEntriesBeyondWal(const FileView& data, const etcd::Findings& old,
                               RestorePlan& restore) {
  const std::uint64_t entries = CountEntriesBeyondWal(data, old);
  if (entries == 0) return {};
  etcd::Plan& plan = restore.plan;
  if (plan.loss.none()) plan.lost.clear();
  plan.at_risk.clear();
  plan.is_risk_on_others = false;
  plan.loss.entries = std::max(plan.loss.entries, entries);
  plan.loss.revisions = std::max(plan.loss.revisions, entries);
  // The newest pages of the database may be among the corrupt ones.
  plan.loss.unknown = true;
  ASSIGN_OR_RETURN(const Prose repair, DescribeRepair(data, old, restore));
  plan.lost.push_back(
      Offer("the writes of {} or more entries: this member's WAL ends at entry {}, but its corrupt "
            "database has applied entry {}{}",
            entries, old.LastIndex(), old.LastIndex() + entries, repair));
  return {};
}

}  // namespace rescue::backup
