// Reads every page of a database file, whether a tree leads to it or not. A record never changes once
// it is written, so the copies in free pages are as good as the ones that a torn commit lost.
#pragma once

#include "rescue/bolt/database.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::etcd {

// A leaf page of the key bucket, current or old.
struct KeyLeaf {
  std::uint64_t page = 0;
  std::uint32_t count = 0;  // usable records, from the first one on
  bool is_whole = false;    // all of its records are usable
  bool starts_with_bump = false;
  bool has_odd_values = false;  // below Trust::kLikely
  Revision first;
  Revision last;
};

struct PageScan {
  std::vector<KeyLeaf> leaves;       // by page
  std::vector<std::uint64_t> roots;  // pages that hold etcd's buckets
  std::set<std::uint64_t> leases;    // that any record names
  // The highest revision that is missing inside one leaf. Only a compaction explains that.
  std::uint64_t highest_compacted = 0;

  // Returns nullptr if the page is no leaf of the key bucket.
  const KeyLeaf* Find(std::uint64_t page) const;
};

// Scans the pages below the high water mark of `meta`, apart from the `unreadable` ones.
Result<PageScan> ScanPages(const ReadableFile& file, const bolt::Meta& meta,
                           std::span<const bolt::PageRun> unreadable);

// How sure it is that the end of a record is its own, and not the old content of an overflow page.
enum class Trust : std::uint8_t { kStale, kTurnsToZeros, kLikely, kCertain };

struct LeafRecord {
  KeyRecord record;
  Trust trust = Trust::kCertain;
};

// The usable records of a leaf: those before the first one that cannot be decoded.
struct LeafContent {
  Bytes bytes;
  std::vector<LeafRecord> records;  // Their views point into `bytes`.
  std::uint64_t own_pages = 0;      // as bolt::CountOwnPages counts them; 0: it is no leaf
  bool is_whole = false;
};
// Returns no records for a page that is no leaf of the key bucket.
Result<LeafContent> ReadKeyLeaf(const ReadableFile& file, const bolt::Meta& meta,
                                std::uint64_t page);

}  // namespace rescue::etcd
