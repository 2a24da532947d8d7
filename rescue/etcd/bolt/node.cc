#include "rescue/etcd/bolt/node.h"

#include "rescue/etcd/bolt/format.h"

namespace rescue::bolt {
namespace {

// bbolt: DefaultFillPercent (bucket.go) and MinKeysPerPage (internal/common/page.go).
constexpr std::uint64_t kFillPercent = 50;
constexpr std::size_t kMinKeys = 2;
// Stops counting as soon as the answer is known, so that splitting a long list stays linear.
bool FitsPage(std::span<const Item> items, std::uint64_t page_size) {
  if (items.size() > kMaxItems) return false;
  std::uint64_t size = sizeof(PageHeader);
  for (const Item& item : items) {
    size += ItemSize(item);
    if (size >= page_size) return false;
  }
  return true;
}

// How many items the first page takes: at least two, and leaves two for the next one.
std::size_t FirstLength(std::span<const Item> items, std::uint64_t page_size) {
  const std::uint64_t threshold = page_size * kFillPercent / 100;
  std::uint64_t size = sizeof(PageHeader);
  std::size_t length = 0;
  for (; length + kMinKeys + 1 < items.size() && length < kMaxItems; ++length) {
    const std::uint64_t more = ItemSize(items[length]);
    if (length >= kMinKeys && size + more > threshold) break;
    size += more;
  }
  return length;
}

void PutBytes(std::span<std::byte> into, std::uint64_t at, ByteView bytes) {
  if (bytes.empty()) return;
  std::memcpy(into.subspan(static_cast<std::size_t>(at)).first(bytes.size()).data(), bytes.data(),
              bytes.size());
}

void EncodeInto(std::span<std::byte> into, std::span<const Item> items, bool is_leaf,
                std::uint64_t id, std::uint64_t overflow) {
  PageHeader header;
  header.id = id;
  header.flags = is_leaf ? kLeafPage : kBranchPage;
  header.count = static_cast<std::uint16_t>(items.size());
  header.overflow = static_cast<std::uint32_t>(overflow);
  PutBytes(into, 0, BytesOf(header));

  std::uint64_t element_at = sizeof(PageHeader);
  std::uint64_t key_at = sizeof(PageHeader) + items.size() * kElementSize;
  for (const Item& item : items) {
    const auto position = static_cast<std::uint32_t>(key_at - element_at);
    const auto key_size = static_cast<std::uint32_t>(item.key.size());
    if (is_leaf) {
      const auto value_size = static_cast<std::uint32_t>(item.value.size());
      const std::uint32_t flags = item.is_bucket ? kBucketElement : 0;
      PutBytes(into, element_at, BytesOf(LeafElement{flags, position, key_size, value_size}));
    } else {
      PutBytes(into, element_at, BytesOf(BranchElement{position, key_size, item.page}));
    }
    PutBytes(into, key_at, item.key);
    PutBytes(into, key_at + item.key.size(), item.value);
    key_at += item.key.size() + item.value.size();
    element_at += kElementSize;
  }
}

// A root branch with one child is that child (node.go, Node.rebalance).
void CollapseRoot(Tree& tree) {
  while (tree.root && !tree.root->is_leaf && tree.root->items.size() == 1) {
    Item only = std::move(tree.root->items.front());
    tree.root_page = only.page;
    tree.root = std::move(only.child);
  }
}

}  // namespace

Result<Node> CopyOf(const LoadedPage& page) {
  Node node;
  node.is_leaf = page.is_leaf();
  node.items.reserve(page.count());
  Bytes scratch;
  for (std::uint32_t i = 0; i < page.count(); ++i) {
    const Element element = page.At(i);
    Item item;
    ASSIGN_OR_RETURN(const ByteView key, page.Key(i, scratch));
    item.key = ToBytes(key);
    item.page = element.child;
    item.is_bucket = element.is_bucket;
    if (node.is_leaf) {
      ASSIGN_OR_RETURN(const ByteView value, page.Value(i, scratch));
      item.value = ToBytes(value);
    }
    node.items.push_back(std::move(item));
  }
  return node;
}

std::uint64_t ItemSize(const Item& item) {
  return kElementSize + item.key.size() + item.value.size();
}

Result<std::uint64_t> CountPages(std::span<const Item> items, std::uint64_t page_size) {
  const std::uint64_t size = ImageSize(items);
  if (size <= std::numeric_limits<std::uint32_t>::max()) return (size + page_size - 1) / page_size;
  // Positions have 32 bits. bbolt does not look, and writes a page that cannot be read.
  return Fail(ErrorKind::kRefused, "bolt-limit",
              fmt::format("write bbolt page: {} {} bytes in total, but the limit is 4 GiB",
                          Plural(items.size(), "# value needs", "# values need"), size),
              "leave the large values unchanged");
}

std::uint64_t ImageSize(std::span<const Item> items) {
  std::uint64_t size = sizeof(PageHeader);
  for (const Item& item : items) size += ItemSize(item);
  return size;
}

bool FitsInline(const Node& node, std::uint64_t page_size) {
  if (!node.is_leaf || std::ranges::any_of(node.items, &Item::is_bucket)) return false;
  return ImageSize(node.items) <= page_size / 4;
}

std::vector<std::size_t> SplitLengths(std::span<const Item> items, std::uint64_t page_size) {
  std::vector<std::size_t> lengths;
  while (items.size() > 2 * kMinKeys && !FitsPage(items, page_size)) {
    lengths.push_back(FirstLength(items, page_size));
    items = items.subspan(lengths.back());
  }
  lengths.push_back(items.size());
  return lengths;
}

Bytes EncodePage(std::span<const Item> items, bool is_leaf, std::uint64_t id, std::uint64_t pages,
                 std::uint64_t page_size) {
  Bytes page(static_cast<std::size_t>(pages * page_size));
  EncodeInto(page, items, is_leaf, id, pages - 1);
  return page;
}

Bytes EncodeBucket(std::uint64_t root_page, std::uint64_t sequence) {
  return ToBytes(BytesOf(BucketHeader{root_page, sequence}));
}

Bytes EncodeInlineBucket(const Node& leaf, std::uint64_t sequence) {
  Bytes value = EncodeBucket(0, sequence);
  value.resize(static_cast<std::size_t>(sizeof(BucketHeader) + ImageSize(leaf.items)));
  EncodeInto(std::span(value).subspan(sizeof(BucketHeader)), leaf.items, /*is_leaf=*/true, 0, 0);
  return value;
}

// Gives out consecutive pages: the first free run that is long enough, or the high water mark.
std::uint64_t TreeWriter::Allocate(std::uint64_t count) {
  for (PageRun& run : free_runs_) {
    if (run.count < count) continue;
    run.count -= count;
    return std::exchange(run.first, run.first + count);
  }
  return std::exchange(high_water_mark_, high_water_mark_ + count);
}

Result<std::uint64_t> TreeWriter::Write(Tree& tree) {
  CollapseRoot(tree);
  if (!tree.root) return tree.root_page;
  ASSIGN_OR_RETURN(std::vector<Item> pieces, WriteNode(*tree.root));
  while (pieces.size() > 1) {
    Node above{false, std::move(pieces)};
    ASSIGN_OR_RETURN(pieces, WriteNode(above));
  }
  tree.root.reset();
  tree.root_page = pieces.front().page;
  return tree.root_page;
}

Result<Bytes> TreeWriter::BucketValue(Tree& tree) {
  CollapseRoot(tree);
  if (tree.root && FitsInline(*tree.root, page_size_)) {
    return EncodeInlineBucket(*tree.root, tree.sequence);
  }
  ASSIGN_OR_RETURN(const std::uint64_t root, Write(tree));
  return EncodeBucket(root, tree.sequence);
}

// The branch elements for the pages that the node became.
Result<std::vector<Item>> TreeWriter::WriteNode(Node& node) {
  std::vector<Item> items;
  items.reserve(node.items.size());
  for (Item& item : node.items) {
    if (item.child) {
      ASSIGN_OR_RETURN(std::vector<Item> pieces, WriteNode(*item.child));
      std::move(pieces.begin(), pieces.end(), std::back_inserter(items));
      continue;
    }
    if (item.tree) {
      ASSIGN_OR_RETURN(item.value, BucketValue(*item.tree));
      item.tree.reset();
    }
    items.push_back(std::move(item));
  }
  std::vector<Item> written;
  std::span<const Item> rest(items);
  for (const std::size_t length : SplitLengths(rest, page_size_)) {
    Item piece;
    if (length > 0) piece.key = rest.front().key;
    ASSIGN_OR_RETURN(piece.page, WritePage(rest.first(length), node.is_leaf));
    written.push_back(std::move(piece));
    rest = rest.subspan(length);
  }
  return written;
}

Result<std::uint64_t> TreeWriter::WritePage(std::span<const Item> items, bool is_leaf) {
  ASSIGN_OR_RETURN(const std::uint64_t count, CountPages(items, page_size_));
  const std::uint64_t page = Allocate(count);
  pages_.emplace(page, EncodePage(items, is_leaf, page, count, page_size_));
  return page;
}

}  // namespace rescue::bolt
