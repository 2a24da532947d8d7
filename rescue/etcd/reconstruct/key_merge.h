// Merges all scanned leaves into one sequence of records, with the best copy of each. Only the
// leaves that overlap at one revision are unpacked. It works on the scan's outlines, and reads a
// leaf again only if that has none, or if copies differ.
#pragma once

#include "rescue/etcd/mvcc/replay.h"
#include "rescue/etcd/reconstruct/leaf_coverage.h"

namespace rescue::etcd {

struct LeafInFile {
  const ScannedFile* file = nullptr;
  const KeyLeaf* leaf = nullptr;

  Result<LeafContent> Read() const { return ReadKeyLeaf(*file->file, file->meta.page_size, *leaf); }
};

struct MergedRecord {
  KeyRecord record;  // Its views end with the visit.
  Trust trust = Trust::kCertain;
  LeafInFile source;
  std::uint32_t position = 0;  // in the leaf

  bool has_second_copy = false;  // which is equal
  bool is_disputed = false;      // Another copy differs, and is just as likely.
  bool is_reused = false;        // Another page has a different write at this revision.
  bool is_linked = false;        // The tree that etcd would open has this copy.
  bool is_compacted = false;     // A leaf or a tree shows that a compaction has removed it.
  std::uint64_t survived = 0;    // It was still there after this compaction.

  // How the supplement's copy compares with the member's.
  enum class InSupplement : std::uint8_t { kAbsent, kEqual, kDifferent, kOnlyThere };
  InSupplement in_supplement = InSupplement::kAbsent;
  // If this is set, `record` lacks its value and raw bytes, which only source.Read() returns.
  std::optional<std::uint64_t> value_digest = {};

  KeyState state() const;
  bool is_supplied() const { return source.file != nullptr && source.file->supplement; }
};

class KeyMerge {
 public:
  // The files must outlive this object. The first one is the database itself.
  KeyMerge(std::span<const ScannedFile> files, std::uint64_t compacted);

  // Visits the records of the revisions `first` to `last` in order.
  // Error: "too-many-records" (kDataDamaged).
  Status ForEach(std::uint64_t first, std::uint64_t last,
                 const std::function<void(const MergedRecord&)>& visit) const;

  // Returns the revision from which there are about `records` records up to revision `last`.
  std::uint64_t CountBack(std::uint64_t last, std::uint64_t records) const;

  std::uint64_t compacted() const { return compacted_; }

 private:
  std::vector<LeafInFile> leaves_;  // by their first revision
  std::uint64_t compacted_;
  Revision first_kept_;
  const ScannedFile* database_;
};

// Error "too-many-records" (kDataDamaged).
std::unexpected<Error> TooManyRecords(std::string_view reason);

}  // namespace rescue::etcd
