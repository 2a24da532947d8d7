#include "rescue/etcd/backup/restore_loss.h"

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/compare/copy_scale.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/compare/verdict.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/wal_continuity.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/plan_text.h"

namespace rescue::backup {
namespace {

using enum etcd::LossCause::Kind;

// An empty database beside a snapshot record is what etcd has created in place of a lost one.
bool HasOwnDatabase(const etcd::Findings* old) {
  if (old == nullptr || !old->backend) return false;
  const auto* const snapshot = old->log ? old->log->newest_mark() : nullptr;
  return snapshot == nullptr || snapshot->index == 0 || old->ConsistentIndex() != 0;
}

// Names the lost keys for -v and for the JSON.
void ListKeys(const etcd::OwnPart& lost, etcd::PlanFacts& facts) {
  if (!lost.keys) return;
  for (const etcd::KeySet* keys : {&lost.keys->missing, &lost.keys->changed, &lost.keys->revived}) {
    facts.loss.keys += keys->count;
    if (keys->names.size() < keys->count) facts.affected_keys.is_complete = false;
    for (const etcd::LostKey& key : keys->names) {
      facts.affected_keys.Add(key.name,
                              key.is_uncertain ? etcd::Harm::kUncertain : etcd::Harm::kLost);
    }
  }
  // Heartbeats have no names here.
  facts.loss.keys += lost.keys->heartbeats;
  if (!lost.keys->is_complete || lost.keys->heartbeats > 0) facts.affected_keys.is_complete = false;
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

bool IsWalCorrupt(const etcd::Findings& old) {
  return old.log && old.log->end.kind == raftlog::LogEndKind::kDamaged;
}

// The member's database is corrupt or lost, and its WAL is not replayed.
Status ExplainLossByWal(const FileView& data, const etcd::Findings& old,
                        const etcd::Findings& joined, const Source& source, RestorePlan& restore) {
  etcd::PlanFacts& facts = restore.plan.facts;
  const bool has_database = HasOwnDatabase(&old);
  ASSIGN_OR_RETURN(restore.parting, CompareWithBackup(data, old, source));
  const etcd::Parting parting = restore.parting.value_or(etcd::Parting());
  facts.loss = etcd::Loss::Nothing();
  facts.loss.users = parting.first.has_own_users;
  if (restore.parting) {
    if (has_database) restore.plan.database.revision_before = old.backend->latest.main;
    restore.is_other_past =
        parting.first.keys && parting.first.keys->any() && !parting.has_common_past;
    if (facts.loss.users || (parting.first.keys && parting.first.keys->any())) {
      facts.replaced = parting.first;
    }
  }

  // A restore restarts the indexes, so the WAL does not match even the backup that was restored.
  if (raftlog::BeganWithARestore(*old.log) && !restore.is_other_past &&
      (!has_database || etcd::LogIsForeign(joined))) {
    facts.loss.unknown = true;
    facts.causes.push_back({kUnmatchedWal});
    return {};
  }
  const std::uint64_t last = LastKnownEntry(data, old);
  const std::uint64_t applied = joined.ConsistentIndex();
  // After a gap, the WAL's requests refer to revisions that even a backup of their history lacks.
  const bool has_gap = old.LastIndex() > applied && !old.log->CanReplayAfter(applied);
  const bool has_diverged = restore.is_other_past || (etcd::LogIsForeign(joined) && !has_gap);
  const bool is_related = etcd::IsMemberOfBackend(joined) || (has_database && !old.backend_error);
  if (has_diverged || !is_related) {
    facts.loss.unknown = true;
    facts.causes.push_back(
        {.kind = has_diverged ? kForeignBackup : kUnlistedMember, .entry = last});
    return {};
  }
  // `etcdutl snapshot restore` restarts the indexes, so the entries alone may count too few.
  const etcd::OwnPart& own = parting.first;
  const std::uint64_t by_contents =
      !has_database              ? 0
      : parting.is_one_history() ? etcd::Excess(own.total_writes, parting.second.total_writes)
                                 : own.writes.at_most.value_or(own.total_writes);
  facts.loss.revisions = facts.loss.writes = std::max(
      {CountWritesAfterBackup(joined, source, last), by_contents, restore.unmatched_writes});
  facts.loss.unknown = IsWalCorrupt(old);
  facts.causes.push_back({.kind = facts.loss.writes == 0 ? kNoLaterWrites : kLaterWrites,
                          .count = facts.loss.writes,
                          .is_wal_corrupt = IsWalCorrupt(old)});
  return {};
}

Status ExplainLossByContents(const FileView& data, const etcd::Findings& old, const Source& source,
                             RestorePlan& restore) {
  etcd::PlanFacts& facts = restore.plan.facts;
  restore.plan.database.revision_before = old.backend->latest.main;
  ASSIGN_OR_RETURN(restore.parting, CompareWithBackup(data, old, source));
  const etcd::Parting& parting = *restore.parting;
  const etcd::OwnPart& lost = parting.first;
  const bool is_one_history = parting.is_one_history() || parting.has_only_wrong_values;
  const bool has_objects =
      !lost.is_contained() && etcd::JudgeLoss(parting).certainty != etcd::Certainty::kNone;
  restore.is_other_past = !is_one_history && (has_objects || lost.writes.at_least > 0);
  restore.loses_keys = has_objects && !lost.writes.none() && !lost.only_lags;
  facts.loss = etcd::Loss::Nothing();
  facts.loss.users = lost.has_own_users;
  if (lost.writes.none() && !facts.loss.users) {
    // Each entry after a corrupt part of the WAL may be a write that the comparison has not seen.
    const std::uint64_t seen = std::max(old.LastIndex(), old.ConsistentIndex());
    const std::uint64_t unseen = old.log ? etcd::Excess(LastKnownEntry(data, old), seen) : 0;
    facts.loss.unknown = unseen > etcd::Excess(parting.second.total_writes, lost.total_writes);
    facts.causes.push_back({.kind = kNoLaterWrites, .is_wal_corrupt = IsWalCorrupt(old)});
    return {};
  }
  facts.loss.unknown = !lost.writes.at_most || !lost.keys ||
                       (restore.is_other_past && parting.differs && !parting.has_common_past);
  facts.loss.revisions = facts.loss.writes =
      facts.loss.unknown ? lost.writes.at_least : *lost.writes.at_most;
  ListKeys(lost, facts);
  if (lost.is_contained()) {
    facts.causes.push_back({kNoLaterKeys});
    return {};
  }
  facts.replaced = lost;
  if (lost.writes.none() || lost.only_lags) return {};
  if (parting.has_only_wrong_values && lost.writes.at_least == 0) return {};
  // A revision bump is a fork too, but does not make the backup another history's.
  facts.causes.push_back({is_one_history || parting.second.is_contained() ? kMemberIsNewer
                          : !parting.differs                              ? kUnknownHistory
                          : parting.has_common_past                       ? kDivergedHistory
                                                                          : kOtherCluster});
  return {};
}

}  // namespace

Result<std::optional<etcd::Parting>> CompareWithBackup(const FileView& data,
                                                       const etcd::Findings& old,
                                                       const Source& source) {
  return ReadAll(data, [&](const FileView& files) -> Result<std::optional<etcd::Parting>> {
    etcd::Copy member = etcd::DescribeCopy(files, old, "this member");
    const std::shared_ptr<etcd::KeyIndex> keys = etcd::ReadKeys(files, old);
    member.keys = keys;
    // Without a database, only a WAL that began with an empty cluster has all keys.
    if (!HasOwnDatabase(&old) && (!member.keys || member.keys->revision <= 1 || !old.log ||
                                  raftlog::BeganWithARestore(*old.log)))
      return std::nullopt;
    Moment backup = source.moment;
    backup.revision = source.reached();
    if (!backup.keys) backup.keys = ReadKeys(source);
    RETURN_IF_ERROR(source.files->WasRead());
    etcd::Parting parting = etcd::FindParting(member, CopyOf(backup));
    if (!keys || member.is_damaged() || !parting.has_common_past ||
        !etcd::WasEverRestored(member, etcd::ScaleBeside(member, CopyOf(backup))) ||
        etcd::JudgeLoss(parting.Reversed()).certainty != etcd::Certainty::kProven) {
      return parting;
    }
    // Only the WAL shows whether the backup was made before that restore or after it.
    keys->first_logged = etcd::FindFirstLoggedWrite(files, old, *keys);
    return etcd::FindParting(member, CopyOf(backup));
  });
}

Status ExplainRestoreLoss(const FileView& data, const etcd::Findings* old,
                          const etcd::Findings* joined, const Source& source,
                          RestorePlan& restore) {
  etcd::PlanFacts& facts = restore.plan.facts;
  if (HasOwnDatabase(old)) facts.risk = etcd::AssessRisk(*old);
  facts.risk.AddListedMembers(restore.plan.cluster.removed);
  if (old != nullptr && joined != nullptr && !joined->backend_error) {
    return ExplainLossByWal(data, *old, *joined, source, restore);
  }
  if (HasOwnDatabase(old)) return ExplainLossByContents(data, *old, source, restore);
  facts.causes.push_back({kNoReadableDatabase});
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
  etcd::PlanFacts& facts = restore.plan.facts;
  facts.loss.entries = std::max(facts.loss.entries, entries);
  facts.loss.revisions = std::max(facts.loss.revisions, entries);
  // The newest pages of the database may be among the corrupt ones.
  facts.loss.unknown = true;
  facts.causes.push_back({kBeyondWal, entries, old.LastIndex()});
}

void AddLossOfCopy(const etcd::PlanFacts& own, etcd::PlanFacts& facts) {
  if (own.loss.none()) return;
  for (Prose& line : etcd::DescribeFacts(own).lost)
    facts.causes.push_back({.kind = kDamagedCopy, .evidence = line.WithoutOptions()});
  for (const auto& [key, harm] : own.affected_keys.names) facts.affected_keys.Add(key, harm);
  facts.affected_keys.is_complete =
      facts.affected_keys.is_complete && own.affected_keys.is_complete;
  // A missing WAL only moves the end of the backup.
  if (!own.counted) return;
  facts.loss.unproven = facts.loss.unproven || own.loss.has_gaps();
  facts.loss.v2_keys = facts.loss.v2_keys || own.loss.v2_keys;
  facts.loss.writes += own.loss.writes;
  facts.loss.keys += own.loss.keys;
  if (!own.loss.has_upper_bound()) facts.loss.GiveUpBound();
}

void AddDamageOfBackup(const Source& source, etcd::PlanFacts& facts) {
  const SnapshotDamage& damage = source.damage;
  if (damage.evidence.empty()) return;
  facts.causes.insert(facts.causes.begin(), {.kind = kCorruptBackup, .evidence = damage.evidence});
  facts.loss.unproven = true;
  facts.loss.writes += damage.keys.size();
  facts.loss.keys += damage.keys.size();
  if (damage.keys.empty()) facts.loss.GiveUpBound();
  for (const std::string& key : damage.keys) facts.affected_keys.Add(key, etcd::Harm::kCorrupt);
}

}  // namespace rescue::backup
