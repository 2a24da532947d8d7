#include "rescue/etcd/bolt/page_writer.h"

namespace rescue::bolt {
namespace {

constexpr std::size_t kWriteBytes = kMiB;
// A leaf takes overflow pages until at most this part of it is unused. With one page per leaf,
// values of 2.1 KiB would waste half of the file, and the quota counts the file.
constexpr std::uint64_t kMaxWastePart = 10;
// bbolt panics when it rebalances the only child of a branch (node.go, rebalance).
constexpr std::size_t kMinBranchItems = 2;

}  // namespace

void PageWriter::ResumeBranch(std::vector<Item> children) {
  const std::uint64_t size = ImageSize(children);
  levels_.insert(levels_.begin() + 1, Level{std::move(children), size});
}

Status PageWriter::Add(Item item, std::uint64_t omitted) {
  const std::uint64_t size = ItemSize(item) + omitted;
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

Status PageWriter::AddToBranch(std::size_t level, Item item) {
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
Result<Item> PageWriter::WritePage(std::size_t level) {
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

Result<std::uint64_t> PageWriter::EndTree() {
  for (std::size_t level = 0;; ++level) {
    const bool is_root = level + 1 == levels_.size();
    // A resumed root may have a single child, which then takes its place.
    const bool is_needless = is_root && level > 0 && levels_[level].items.size() == 1;
    ASSIGN_OR_RETURN(Item parent,
                     is_needless ? std::move(levels_[level].items[0]) : WritePage(level));
    if (is_root) {
      levels_.resize(1);
      return parent.page;
    }
    RETURN_IF_ERROR(AddToBranch(level + 1, std::move(parent)));
  }
}

std::optional<PageWriter::Level> PageWriter::TakeInlineLeaf() {
  if (levels_.size() > 1 || levels_.front().size > page_size_ / 4) return std::nullopt;
  return std::exchange(levels_.front(), {});
}

Status PageWriter::Flush() {
  RETURN_IF_ERROR(sink_(next_page_ * page_size_ - buffer_.size(), buffer_));
  buffer_.clear();
  return {};
}

}  // namespace rescue::bolt
