// Combines the key space from the trees of several commits and from the leaves that no tree reaches.
//
// The intact leaves of the newest tree are taken as they are. Wherever that tree has a corrupt page or
// skips revisions, the records come from all other leaves in the file.
#pragma once

#include "rescue/etcd/mvcc/page_scan.h"

namespace rescue::etcd {

// The key bucket as one commit left it.
struct KeyTree {
  std::uint64_t root_page = 0;
  std::uint64_t compacted = 0;  // the revision of its last finished compaction
};

// Consecutive records of one leaf.
struct RecordRun {
  std::uint64_t page = 0;
  std::uint32_t begin = 0;
  std::uint32_t count = 0;
  bool is_whole_leaf = false;
  bool starts_with_bump = false;
  Revision first;
  Revision last;
};

// The revisions from `first` up to, but not including, `until`.
struct RevisionSpan {
  Revision first;
  Revision until;
};

struct MergedKeys {
  std::vector<RecordRun> runs;  // ascending
  // Where records are missing, or may be missing because a compaction hides it. Ascending.
  std::vector<RevisionSpan> holes;
  // Puts from leaves that may be older than the last compaction. If their key was deleted later, the
  // compaction has removed the only trace of that.
  std::set<Revision> maybe_deleted;
  // A tree from before the last compaction was combined with leaves from after it, which lack the
  // deletions.
  bool mixes_compactions = false;
  std::set<Revision> ambiguous;  // Their copies differ, and none is more likely than the others.
  std::uint64_t compacted_by_tree = 0;  // the last compaction that the result has finished
  bool tree_is_intact = false;          // the newest tree has no corrupt page
  bool uses_free_pages = false;         // some records come from pages that it does not point to
};

// `trees` is ordered newest first, and may be empty. `compacted` is the revision of the newest
// compaction. Error: "too-many-records" (kDataDamaged).
Result<MergedKeys> MergeKeys(const ReadableFile& file, const bolt::Meta& meta, const PageScan& scan,
                             std::span<const KeyTree> trees, std::uint64_t compacted);

}  // namespace rescue::etcd
