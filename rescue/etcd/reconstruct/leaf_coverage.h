// Determines which revisions the scanned leaves account for. No tree is trusted as a whole, because
// a stale page in it may be well-formed. Each leaf and each branch is evidence of its own:
//
//  - Above the last compaction, every revision has to be there.
//  - Below it, a leaf shows that nothing was left between two of its records, and a branch shows
//    the same for two of its leaves. Records are only ever removed, so this stays true.
#pragma once

#include "rescue/etcd/mvcc/page_scan.h"
#include "rescue/etcd/mvcc/revision_set.h"

namespace rescue::etcd {

// The key bucket as one root page shows it.
struct KeyTree {
  std::uint64_t root_page = 0;
  std::uint64_t finished = 0;   // the revision of its last finished compaction
  std::uint64_t scheduled = 0;  // the same, or that of a compaction in progress
};

// How far the records of a supplement count (supplement.h).
struct SupplementLimits {
  RevisionSet wanted;  // Only here can the member lack a record that was not compacted.
  std::uint64_t last = ~std::uint64_t{0};
  std::uint64_t last_undisputed = ~std::uint64_t{0};
};

// A database file, a leftover copy of it, or a supplement.
struct ScannedFile {
  std::unique_ptr<ReadableFile> file;
  bolt::Meta meta;
  PageScan scan;
  Revision first_kept;  // A tree shows that everything below this revision was compacted.
  std::optional<SupplementLimits> supplement = {};
};

// Notes in each leaf what the branches and the `trees` say about it. `opened` is the root page of
// the key bucket that etcd would open, or 0.
void LinkLeaves(ScannedFile& file, std::span<const KeyTree> trees, std::uint64_t opened);

// Returns the last revision of a tree, unless a page on the way to it is corrupt or misplaced.
std::optional<std::uint64_t> FindLastRevision(PageScan& scan, const KeyTree& tree);

struct Coverage {
  std::uint64_t highest = 1;  // the highest revision that any page shows
  RevisionSet holes;          // revisions of which some records are missing, or may be
  RevisionSet suspect;        // revisions in the leaves that have a suspect value
};

// `compacted` is the revision of the last compaction.
Result<Coverage> MeasureCoverage(std::span<const ScannedFile> files, std::uint64_t compacted);

}  // namespace rescue::etcd
