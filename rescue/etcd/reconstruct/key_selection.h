// Selects the records of the reconstructed key bucket, and measures the loss on that result.
#pragma once

#include "rescue/etcd/bolt/new_root.h"
#include "rescue/etcd/reconstruct/wal_fill.h"

namespace rescue::etcd {

struct SelectedKeys {
  std::unique_ptr<bolt::Tree> tree;  // It points to the leaves that can stay as they are.
  bool finishes_compaction = true;   // False: etcd has to resume the last compaction.
  std::set<std::uint64_t> leases;    // of the keys that exist at the end
  std::uint64_t records = 0;

  // How it differs from the tree that etcd would open.
  std::optional<std::uint64_t> first_restored;  // the lowest revision that this tree lacks
  bool drops_linked = false;                    // It leaves out a corrupt or deleted key of it.

  std::set<std::string, std::less<>> supplied;  // the keys whose last record is the supplement's
  AffectedKeys affected;
  std::uint64_t lost_revisions = 0;  // to which the lost and corrupt keys are owed
  // Writes were lost among old records, where the WAL cannot confirm values.
  bool has_old_damage = false;
};

// `database` is the file that gets the tree. Error: "too-many-records" (kDataDamaged).
Result<SelectedKeys> SelectKeys(const ScannedFile& database, const KeyMerge& pages,
                                const Coverage& coverage, const WalFill& fill,
                                const LastCommit& commit);

}  // namespace rescue::etcd
