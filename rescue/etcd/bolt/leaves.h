// Finds the leaf pages of a bucket without trusting its tree. After a power cut, a branch can point
// to a page that was never written, and the stale content of that page often looks valid.
#pragma once

#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {

// A position in a tree. It holds the keys from `from` up to, but not including, `until`. An empty
// key means no limit.
struct TreeSlot {
  std::uint64_t page = 0;
  Bytes from;
  Bytes until;
};

// Loads a page and checks that it belongs in its slot: bbolt always stores the first key of a page
// in its parent. Returns nullopt for a corrupt or misplaced page. Fails only on a read error.
Result<std::optional<LoadedPage>> LoadSlot(const ReadableFile& file, const Meta& meta,
                                           const TreeSlot& slot);

// Returns the number of pages of `page`, its overflow included, that precede the first overflow page
// with a page header of its own. Such a page was written for another purpose, earlier or later.
Result<std::uint64_t> CountOwnPages(const ReadableFile& file, const PageInfo& page);

// Returns the leaf slots of a bucket in key order. An inline bucket has one, with the page 0.
Result<std::vector<TreeSlot>> ListLeaves(const Bucket& bucket);

// Returns the leaf slots that only the first and only the second of two trees have, in key order.
// Shared subtrees are not read. Returns nullopt if a branch is corrupt or more than `max_slots`
// differ.
using LeafDifference = std::array<std::vector<TreeSlot>, 2>;
Result<std::optional<LeafDifference>> DiffLeaves(const ReadableFile& file, const Meta& meta,
                                                 std::array<std::uint64_t, 2> root_pages,
                                                 std::size_t max_slots);

// Visits a bucket level by level, and the pages of each level in the order of the file, until the
// visitor returns false. A corrupt page ends the walk with an error.
Status ForEachInFileOrder(const ReadableFile& file, const Meta& meta, const Bucket& bucket,
                          const Bucket::Visitor& visit);

}  // namespace rescue::bolt
