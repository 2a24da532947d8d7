// Builds the newest state of a corrupt database that the evidence supports.
//
//   1. Scan all pages of the database, and of leftover copies of it (page_scan.h).
//   2. Determine which revisions these pages account for (leaf_coverage.h).
//   3. Complete and correct them from the WAL, and choose the consistent index (wal_fill.h).
//   4. Select the records, and name the keys that remain in doubt (key_selection.h).
//   5. Bring the other buckets to the consistent index (root_state.h).
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct Reconstruction {
  edit::EditList edits;
  DatabaseLoss loss;
  bool uses_wal = false;  // False: there is no WAL, or it has another history.
  // The pages have writes where the WAL has different ones, or have none of the WAL's writes.
  bool may_have_diverged = false;
  bool changes_keys = false;  // It restores, corrects or removes records that etcd would serve.
  bool changes_end = false;   // It has another consistent index or last revision.
};

// `findings` describe `data` as it is. Returns nullopt if the files hold nothing to work with.
Result<std::optional<Reconstruction>> Reconstruct(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
