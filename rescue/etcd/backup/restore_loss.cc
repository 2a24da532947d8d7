#include "rescue/etcd/backup/restore_loss.h"

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/compare/loss_text.h"
#include "rescue/etcd/compare/read_keys.h"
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

// Names the lost keys for -v and for the JSON.
void ListKeys(const etcd::OwnPart& lost, etcd::Plan& plan) {
  if (!lost.keys) return;
  for (const etcd::KeySet* keys : {&lost.keys->missing, &lost.keys->changed, &lost.keys->revived}) {
    plan.loss.keys += keys->count;
    if (keys->names.size() < keys->count) plan.affected_keys.is_complete = false;
    for (const etcd::LostKey& key : keys->names) {
      plan.affected_keys.Add(key.name,
                             key.is_uncertain ? etcd::Harm::kUncertain : etcd::Harm::kLost);
    }
  }
  // Heartbeats have no names here.
  plan.loss.keys += lost.keys->heartbeats;
  if (!lost.keys->is_complete || lost.keys->heartbeats > 0) plan.affected_keys.is_complete = false;
}

// Returns the last entry that this member is known to have had.
std::uint64_t LastKnownEntry(const FileView& data, const etcd::Findings& old) {
  const std::uint64_t after_end =
      old.entries_after_end.empty() ? 0 : old.entries_after_end.back().index;
  return std::max({old.LastIndex() + CountEntriesBeyondWal(data, old), old.CommitIndex(), after_end,
                   old.log->end.last_index_after_end});
}

// Each entry from the backup up to entry `last` is one write at most, also if the WAL lacks it.
std::uint64_t CountWritesAfterBackup(const etcd::Findings& joined, const Source& source,
                                     std::uint64_t last) {
  const std::uint64_t entries = last - std::min(last, joined.ConsistentIndex());
  const etcd::LogTail& tail = joined.tail;
  const std::uint64_t other_entries = tail.entries - tail.may_write - tail.undecodable;
  const std::uint64_t in_deltas = etcd::Excess(source.reached(), joined.backend->latest.main);
  return etcd::Excess(entries, other_entries + in_deltas);
}

const char* DescribeNoLaterWrites(const etcd::Findings& old) {
  return old.log && old.log->end.kind == raftlog::LogEndKind::kDamaged
             ? "all writes after the backup; this member has none, unless they are in the corrupt "
               "part of its WAL"
             : "any writes after the backup; this disk has none";
}

// The member's database is corrupt or lost, and its WAL is not replayed.
Status ExplainLossByWal(const FileView& data, const etcd::Findings& old,
                        const etcd::Findings& joined, const Source& source, RestorePlan& restore) {
  etcd::Plan& plan = restore.plan;
  const bool has_database = HasOwnDatabase(&old);
  ASSIGN_OR_RETURN(restore.parting, CompareWithBackup(data, old, source));
  const etcd::Parting parting = restore.parting.value_or(etcd::Parting());
  plan.loss.users = parting.first.has_own_users;
  if (restore.parting) {
    if (has_database) plan.database.revision_before = old.backend->latest.main;
    restore.is_other_past =
        parting.first.keys && parting.first.keys->any() && !parting.has_common_past;
    if (plan.loss.users || (parting.first.keys && parting.first.keys->any())) {
      plan.lost.emplace_back(etcd::DescribeLoss(parting.first, "the backup"));
      std::ranges::move(etcd::ListLostKeys(parting.first), std::back_inserter(plan.lost_details));
    }
  }

  // A restore restarts the indexes, so the WAL does not match even the backup that was restored.
  if (raftlog::BeganWithARestore(*old.log) && !restore.is_other_past &&
      (!has_database || etcd::LogIsForeign(joined))) {
    plan.loss.unknown = true;
    plan.lost.push_back(
        "all writes that the backup lacks; their number is unknown, because this member's WAL "
        "begins with a restore and cannot be matched with the backup");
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
        "diverged history",
        last, has_diverged ? "is" : "does not list this member, so it may be"));
    return {};
  }
  // `etcdutl snapshot restore` restarts the indexes, so the entries alone may count too few.
  const etcd::OwnPart& own = parting.first;
  const std::uint64_t by_contents =
      !has_database              ? 0
      : parting.is_one_history() ? etcd::Excess(own.total_writes, parting.second.total_writes)
                                 : own.writes.at_most.value_or(own.total_writes);
  plan.loss.revisions = plan.loss.writes = std::max(
      {CountWritesAfterBackup(joined, source, last), by_contents, restore.unmatched_writes});
  plan.loss.unknown = old.log->end.kind == raftlog::LogEndKind::kDamaged;
  if (plan.loss.writes == 0) {
    plan.lost.emplace_back(DescribeNoLaterWrites(old));
    return {};
  }
  plan.lost.push_back(fmt::format(
      "up to {}{}: this member is at WAL entry {}, but the backup's database is at entry {}",
      Plural(plan.loss.writes, "# write", "# writes"),
      plan.loss.unknown ? ", plus any in the corrupt part of the WAL" : "", last, applied));
  return {};
}

Status ExplainLossByContents(const FileView& data, const etcd::Findings& old, const Source& source,
                             RestorePlan& restore) {
  etcd::Plan& plan = restore.plan;
  plan.database.revision_before = old.backend->latest.main;
  ASSIGN_OR_RETURN(restore.parting, CompareWithBackup(data, old, source));
  const etcd::Parting& parting = *restore.parting;
  const etcd::OwnPart& lost = parting.first;
  restore.is_other_past = !parting.is_one_history() && (lost.matters() || lost.writes.at_least > 0);
  restore.loses_keys = lost.matters() && !lost.writes.none() && !lost.only_lags;
  plan.loss.users = lost.has_own_users;
  if (lost.writes.none() && !plan.loss.users) {
    // Each entry after a corrupt part of the WAL may be a write that the comparison has not seen.
    const std::uint64_t seen = std::max(old.LastIndex(), old.ConsistentIndex());
    const std::uint64_t unseen = old.log ? etcd::Excess(LastKnownEntry(data, old), seen) : 0;
    plan.loss.unknown = unseen > etcd::Excess(parting.second.total_writes, lost.total_writes);
    plan.lost.emplace_back(DescribeNoLaterWrites(old));
    return {};
  }
  plan.loss.unknown = !lost.writes.at_most || !lost.keys ||
                      (restore.is_other_past && parting.differs && !parting.has_common_past);
  plan.loss.revisions = plan.loss.writes =
      plan.loss.unknown ? lost.writes.at_least : *lost.writes.at_most;
  ListKeys(lost, plan);
  if (lost.none()) {
    plan.lost.emplace_back(
        "all writes after the backup; this member has no key that the backup lacks");
    return {};
  }
  plan.lost.push_back(Offer("{}[{}]", etcd::DescribeLoss(lost, "the backup"),
                            plan.affected_keys.names.empty() ? "" : " (-v lists them)"));
  if (lost.writes.none() || lost.only_lags) return {};
  // A revision bump is a fork too, but does not make the backup another history's.
  const char* const reason =
      parting.is_one_history() || parting.second.none() ? "this member is newer than the backup"
      : !parting.differs        ? "it is unknown whether the backup is from this member's history"
      : parting.has_common_past ? "the backup is from a diverged history"
                                : "the backup is from another cluster or a diverged history";
  plan.lost.emplace_back(reason);
  return {};
}

}  // namespace

Result<std::optional<etcd::Parting>> CompareWithBackup(const FileView& data,
                                                       const etcd::Findings& old,
                                                       const Source& source) {
  return ReadAll(data, [&](const FileView& files) -> Result<std::optional<etcd::Parting>> {
    etcd::Copy member = etcd::DescribeCopy(files, old, "this member");
    member.keys = etcd::ReadKeys(files, old);
    // Without a database, only a WAL that began with an empty cluster has all keys.
    if (!HasOwnDatabase(&old) && (!member.keys || member.keys->revision <= 1 || !old.log ||
                                  raftlog::BeganWithARestore(*old.log)))
      return std::nullopt;
    Moment backup = source.moment;
    backup.revision = source.reached();
    if (!backup.keys) backup.keys = ReadKeys(source);
    RETURN_IF_ERROR(source.files->WasRead());
    return etcd::FindParting(member, CopyOf(backup));
  });
}

Status ExplainRestoreLoss(const FileView& data, const etcd::Findings* old,
                          const etcd::Findings* joined, const Source& source,
                          RestorePlan& restore) {
  if (old != nullptr && joined != nullptr && !joined->backend_error) {
    return ExplainLossByWal(data, *old, *joined, source, restore);
  }
  if (HasOwnDatabase(old)) return ExplainLossByContents(data, *old, source, restore);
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

void ExplainEntriesBeyondWal(const FileView& data, const etcd::Findings& old,
                             RestorePlan& restore) {
  const std::uint64_t entries = CountEntriesBeyondWal(data, old);
  if (entries == 0) return;
  etcd::Plan& plan = restore.plan;
  if (plan.loss.none()) plan.lost.clear();
  plan.at_risk.clear();
  plan.is_risk_on_others = false;
  plan.loss.entries = std::max(plan.loss.entries, entries);
  plan.loss.revisions = std::max(plan.loss.revisions, entries);
  // The newest pages of the database may be among the corrupt ones.
  plan.loss.unknown = true;

  plan.lost.push_back(
      Offer("the writes of {} or more entries: this member's WAL ends at entry {}, but its corrupt "
            "database has applied entry {}",
            entries, old.LastIndex(), old.LastIndex() + entries));
}

}  // namespace rescue::backup
