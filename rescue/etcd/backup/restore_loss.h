// What a restore loses of the member that it replaces.
#pragma once

#include "rescue/etcd/backup/restore_builder.h"

namespace rescue::backup {

// The member is the first copy of the result. Returns nullopt if it has no keys that can be read.
Result<std::optional<etcd::Parting>> CompareWithBackup(const FileView& data,
                                                       const etcd::Findings& old,
                                                       const Source& source);

// For a restore that keeps nothing of the member. `old` describes `data`, and is null if that holds
// no member. If the member's database is corrupt or lost, `joined` describes the backup's database
// together with the member's WAL; otherwise it is null.
Status ExplainRestoreLoss(const FileView& data, const etcd::Findings* old,
                          const etcd::Findings* joined, const Source& source, RestorePlan& restore);

// Returns how many entries the member's corrupt database has applied after the end of its WAL.
std::uint64_t CountEntriesBeyondWal(const FileView& data, const etcd::Findings& old);

// For a restore that replays the member's WAL: adds those entries to the loss.
void ExplainEntriesBeyondWal(const FileView& data, const etcd::Findings& old, RestorePlan& restore);

// Adds what the repair of a copied data directory loses, as `own` states it.
void AddLossOfCopy(const etcd::PlanFacts& own, etcd::PlanFacts& facts);

// Adds Source::damage to the loss.
void AddDamageOfBackup(const Source& source, etcd::PlanFacts& facts);

}  // namespace rescue::backup
