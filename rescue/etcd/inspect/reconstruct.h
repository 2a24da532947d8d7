// The last resort for a database in which neither meta page leads to an intact tree.
//
//   1. Scan all pages (page_scan.h) and merge the records that they hold (key_merge.h).
//   2. Find the newest revision up to which nothing is missing, and the WAL entry that wrote it.
//   3. Bring the other buckets to that entry (root_state.h), and make it the consistent index.
//
// etcd itself applies the WAL from there when it starts, so none of its rules are imitated. Holes that
// are older than the WAL or the last compaction cannot be filled that way, and are returned as gaps.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct Reconstruction {
  edit::EditList edits;
  std::vector<Gap> gaps;  // ascending
  std::vector<std::string> doubts;
  // False: the WAL does not show where the key space ends, and the last gap is open.
  bool is_anchored = false;
  bool tree_is_intact = false;  // the tree of the newest root page in the file
  // The result holds records, or lets etcd replay writes, that the newest tree lacks.
  bool recovers_more = false;
  // Revisions that the result drops, although no WAL entry writes them again.
  std::uint64_t unexplained_revisions = 0;
};

// `findings` describe `data` as it is. Returns nullopt if the file holds nothing to work with.
Result<std::optional<Reconstruction>> Reconstruct(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
