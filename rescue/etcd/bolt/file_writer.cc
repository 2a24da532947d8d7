#include "rescue/etcd/bolt/file_writer.h"

#include "rescue/etcd/bolt/meta.h"

namespace rescue::bolt {
namespace {

constexpr std::size_t kWriteBytes = kMiB;
// A leaf takes overflow pages until at most this part of it is unused. With one page per leaf,
// values of 2.1 KiB would waste half of the file, and the quota counts the file.
constexpr std::uint64_t kMaxWastePart = 10;
// bbolt panics when it rebalances the only child of a branch (node.go, rebalance).
constexpr std::size_t kMinBranchItems = 2;
// bbolt numbers the meta pages of a new file 0 and 1; its first commit is transaction 2.
constexpr std::uint64_t kFirstTransaction = 2;

}  // namespace

Status FileWriter::BeginBucket(std::string_view name, std::uint64_t sequence) {
  RETURN_IF_ERROR(EndBucket());
  Item& bucket = buckets_.emplace_back();
  bucket.key = ToBytes(AsBytes(name));
  bucket.is_bucket = true;
  sequence_ = sequence;
  return {};
}

Status FileWriter::Add(ByteView key, ByteView value) {
  if (!sink_) return Count(key.size(), value.size());
  Item item;
  item.key = ToBytes(key);
  item.value = ToBytes(value);
  const std::uint64_t size = ItemSize(item);
  return AddToLeaf(std::move(item), size);
}

Status FileWriter::Count(std::size_t key_size, std::size_t value_size) {
  Item item;
  item.key.resize(key_size);
  return AddToLeaf(std::move(item), kElementSize + key_size + value_size);
}

std::uint64_t FileWriter::PagesFor(std::uint64_t bytes) const {
  return (bytes + page_size_ - 1) / page_size_;
}

Status FileWriter::AddToLeaf(Item item, std::uint64_t size) {
  const Level& leaf = levels_.front();
  const std::uint64_t extent = PagesFor(leaf.size) * page_size_;
  const bool is_full = leaf.size + size > extent && extent - leaf.size <= extent / kMaxWastePart;
  if (is_full || leaf.items.size() == kMaxItems) {
    ASSIGN_OR_RETURN(Item child, WritePage(0));
    RETURN_IF_ERROR(AddToBranch(1, std::move(child)));
  }
  levels_.front().size += size;
  levels_.front().items.push_back(std::move(item));
  return {};
}

Status FileWriter::AddToBranch(std::size_t level, Item item) {
  if (level == levels_.size()) levels_.emplace_back();
  const std::size_t count = levels_[level].items.size();
  const bool is_full = levels_[level].size + ItemSize(item) > page_size_ || count == kMaxItems;
  if (is_full && count > kMinBranchItems) {
    // The last child moves to the next page, which then has enough children in any case.
    Item last = std::move(levels_[level].items.back());
    levels_[level].items.pop_back();
    levels_[level].size -= ItemSize(last);
    ASSIGN_OR_RETURN(Item parent, WritePage(level));
    RETURN_IF_ERROR(AddToBranch(level + 1, std::move(parent)));
    RETURN_IF_ERROR(AddToBranch(level, std::move(last)));
  }
  levels_[level].size += ItemSize(item);
  levels_[level].items.push_back(std::move(item));
  return {};
}

// Writes all items of a level, and returns the branch element that points to them.
Result<Item> FileWriter::WritePage(std::size_t level) {
  Level& page = levels_[level];
  const std::uint64_t pages = PagesFor(page.size);
  if (sink_) {
    RETURN_IF_ERROR(CountPages(page.items, page_size_));
    if (buffer_.size() >= kWriteBytes) RETURN_IF_ERROR(Flush());
    Append(buffer_, EncodePage(page.items, level == 0, next_page_, pages, page_size_));
  }
  Item parent;
  if (!page.items.empty()) parent.key = std::move(page.items.front().key);
  parent.page = std::exchange(next_page_, next_page_ + pages);
  page.items.clear();
  page.size = sizeof(PageHeader);
  return parent;
}

// Returns the root page.
Result<std::uint64_t> FileWriter::EndTree() {
  for (std::size_t level = 0;; ++level) {
    ASSIGN_OR_RETURN(Item parent, WritePage(level));
    if (level + 1 == levels_.size()) {
      levels_.resize(1);
      return parent.page;
    }
    RETURN_IF_ERROR(AddToBranch(level + 1, std::move(parent)));
  }
}

Status FileWriter::EndBucket() {
  if (buckets_.empty()) return {};
  Bytes& value = buckets_.back().value;
  if (levels_.size() > 1 || levels_.front().size > page_size_ / 4) {
    ASSIGN_OR_RETURN(const std::uint64_t root, EndTree());
    value = EncodeBucket(root, sequence_);
    return {};
  }
  Level leaf = std::exchange(levels_.front(), {});
  value = sink_ ? EncodeInlineBucket({true, std::move(leaf.items)}, sequence_)
                : Bytes(sizeof(BucketHeader) + leaf.size);
  return {};
}

Status FileWriter::Flush() {
  RETURN_IF_ERROR(sink_(next_page_ * page_size_ - buffer_.size(), buffer_));
  buffer_.clear();
  return {};
}

Result<std::uint64_t> FileWriter::Finish() {
  RETURN_IF_ERROR(EndBucket());
  for (Item& bucket : buckets_) {
    const std::uint64_t size = ItemSize(bucket);
    RETURN_IF_ERROR(AddToLeaf(std::move(bucket), size));
  }
  Meta meta;
  meta.page_size = page_size_;
  ASSIGN_OR_RETURN(meta.root_page, EndTree());
  meta.high_water_mark = next_page_;
  if (!sink_) return next_page_ * page_size_;
  RETURN_IF_ERROR(Flush());
  for (meta.slot = 0; meta.slot < 2; ++meta.slot) {
    meta.transaction_id = kFirstTransaction + static_cast<std::uint64_t>(meta.slot);
    Bytes page = EncodeMeta(meta);
    page.resize(page_size_);
    Append(buffer_, page);
  }
  RETURN_IF_ERROR(sink_(0, buffer_));
  return next_page_ * page_size_;
}

}  // namespace rescue::bolt
