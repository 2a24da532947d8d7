// Reads every page of a database file, whether a tree leads to it or not. A record never changes once
// it is written, so the copies in free pages are as good as the ones that a torn commit lost.
//
// This is the only reader of unlinked pages.
#pragma once

#include "rescue/etcd/mvcc/leaf_records.h"

namespace rescue::etcd {

// A leaf of the key bucket, current or old, or consecutive pages that have lost their header.
struct KeyLeaf {
  std::uint64_t page = 0;
  std::uint32_t pages = 0;
  std::uint32_t count = 0;  // of its records
  Revision first;
  Revision last;
  // The last place where it skips revisions, as the main revisions on both sides; 0 if it is dense.
  std::uint64_t before_skip = 0;
  std::uint64_t after_skip = 0;
  bool is_whole = false;      // as in LeafRecords
  bool is_corrected = false;  // the same
  bool has_suspects = false;
  bool starts_with_bump = false;
  // Its records in a packed form without values, so that the leaf need not be read again. Empty if
  // memory is short.
  std::string outlines;

  // The rest is what the trees say about it (leaf_coverage.h).
  bool is_linked = false;       // The tree that etcd would open leads to it.
  bool is_gapless = false;      // What it lacks from `first` up to `until` was compacted.
  Revision until;               // exclusive
  std::uint64_t compacted = 0;  // It is part of a tree that had finished this compaction.

  bool is_dense() const { return after_skip == 0; }
};

// A branch page of the key bucket, current or old.
struct KeyBranch {
  struct Child {
    Revision first;
    std::uint64_t page = 0;
  };
  std::uint64_t page = 0;
  std::vector<Child> children;  // ascending, and never empty
};

struct PageScan {
  std::vector<KeyLeaf> leaves;       // by page
  std::vector<KeyBranch> branches;   // by page
  std::vector<std::uint64_t> roots;  // pages that hold nothing but buckets
  std::uint64_t used_pages = 0;      // No leaf or branch begins after this many pages.
  std::uint64_t highest_put = 0;     // in a whole leaf. A put names its revision twice.
  // The highest revision that is missing inside a whole leaf. Only a compaction explains that.
  std::uint64_t highest_skipped = 0;

  std::uint64_t outline_bytes = 0;

  // Both return nullptr for any other page.
  KeyLeaf* FindLeaf(std::uint64_t page);
  const KeyBranch* FindBranch(std::uint64_t page) const;
};

// Scans the whole file, apart from the `unreadable` pages.
Result<PageScan> ScanPages(const ReadableFile& file, std::uint64_t page_size,
                           std::span<const bolt::PageRun> unreadable);

struct LeafContent : LeafRecords {
  Bytes bytes;  // The views of the records point into these.
  // Only if the records come from outlines, and therefore lack their values and raw bytes.
  std::vector<std::uint64_t> value_digests = {};

  bool has_values() const { return value_digests.empty(); }
};

// Returns the content without the values. It reads the file only for a leaf without outlines.
Result<LeafContent> RecallKeyLeaf(const ReadableFile& file, std::uint64_t page_size,
                                  const KeyLeaf& leaf);

// Error "bolt-page" (kDataDamaged) if the leaf is no longer what the scan found.
Result<LeafContent> ReadKeyLeaf(const ReadableFile& file, std::uint64_t page_size,
                                const KeyLeaf& leaf);

// Visits the copies that the file holds of the wanted keys' records, in the order of the pages.
// Corrupt copies are left out. etcd may write to the file meanwhile.
Status ForEachRecordCopy(const ReadableFile& file, std::uint64_t page_size,
                         std::span<const bolt::PageRun> unreadable,
                         const std::function<bool(std::string_view key)>& wants,
                         const std::function<void(const LeafRecord&)>& visit);

}  // namespace rescue::etcd
