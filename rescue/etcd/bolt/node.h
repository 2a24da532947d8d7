// A page of the tree in memory, as a transaction changes it, and how it becomes pages again.
//
// Only what changes is held as nodes; everything else stays a page number in its parent. Sources:
// bbolt node.go (split, splitIndex, write), bucket.go (inlineable, write), inode.go.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {

struct Node;

// The tree of one bucket. `root` is set when any of it changed; then `root_page` is stale.
struct Tree {
  std::uint64_t sequence = 0;
  std::uint64_t root_page = 0;  // 0: the bucket lies inline, or is new
  std::unique_ptr<Node> root;
};

// One element of a leaf or a branch.
struct Item {
  Bytes key;
  // Leaf: the value. Of a bucket that changed, `tree` is set and the value is stale.
  Bytes value;
  bool is_bucket = false;
  std::unique_ptr<Tree> tree;
  // Branch: the child. When it changed, `child` is set and the page number is stale.
  std::uint64_t page = 0;
  std::unique_ptr<Node> child;
};

struct Node {
  bool is_leaf = true;
  std::vector<Item> items;  // keys ascend strictly
};
Result<Node> CopyOf(const LoadedPage& page);

// Bytes of a page with these items: header, elements, keys and values.
std::uint64_t ImageSize(std::span<const Item> items);
// What one more takes.
std::uint64_t ItemSize(const Item& item);
// The count of a page header has 16 bits; bbolt panics at 65535 (node.go, Node.write).
inline constexpr std::size_t kMaxItems = 0xFFFE;
// How many pages they need together. Error: "bolt-limit" (kRefused).
Result<std::uint64_t> CountPages(std::span<const Item> items, std::uint64_t page_size);

// bbolt's Bucket.inlineable: one leaf without buckets, not above a quarter of a page.
bool FitsInline(const Node& node, std::uint64_t page_size);

// Lengths of the pieces that become one page (with its continuation) each, in order. A piece is
// larger than a page only when it has few items, which is how long values come to lie in
// continuation pages (node.go, Node.split and splitIndex; half full, as bbolt's default).
std::vector<std::size_t> SplitLengths(std::span<const Item> items, std::uint64_t page_size);

// The bytes of page `id`, `pages` times `page_size` long, zero after the last value. No item has
// a child or a tree any more.
Bytes EncodePage(std::span<const Item> items, bool is_leaf, std::uint64_t id, std::uint64_t pages,
                 std::uint64_t page_size);

// The value of a bucket element: of a bucket with its own pages, and of an inline one.
Bytes EncodeBucket(std::uint64_t root_page, std::uint64_t sequence);
Bytes EncodeInlineBucket(const Node& leaf, std::uint64_t sequence);

// Last half of a transaction: changed nodes get page numbers and become bytes, children first.
class TreeWriter {
 public:
  // The runs are in ascending order and do not overlap.
  TreeWriter(const Meta& meta, std::vector<PageRun> free_runs)
      : page_size_(meta.page_size),
        free_runs_(std::move(free_runs)),
        high_water_mark_(meta.high_water_mark) {}

  // Writes what changed of the tree and gives the page of its root, never inline. The nodes are
  // used up. Errors: "bolt-limit" for a page that would be too long.
  Result<std::uint64_t> Write(Tree& tree);

  std::uint64_t high_water_mark() const { return high_water_mark_; }
  // By page number; each is whole pages.
  std::map<std::uint64_t, Bytes>& pages() { return pages_; }

 private:
  std::uint64_t Allocate(std::uint64_t count);
  Result<Bytes> BucketValue(Tree& tree);
  Result<std::vector<Item>> WriteNode(Node& node);
  Result<std::uint64_t> WritePage(std::span<const Item> items, bool is_leaf);

  std::uint64_t page_size_;
  std::vector<PageRun> free_runs_;
  std::uint64_t high_water_mark_;
  std::map<std::uint64_t, Bytes> pages_;
};

}  // namespace rescue::bolt
