#include "rescue/etcd/bolt/leaves.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/bolt/read_ahead.h"

namespace rescue::bolt {
namespace {

Result<std::vector<TreeSlot>> ChildSlots(const LoadedPage& branch, const TreeSlot& slot) {
  std::vector<TreeSlot> children;
  Bytes scratch;
  for (std::uint32_t i = 0; i < branch.count(); ++i) {
    ASSIGN_OR_RETURN(const ByteView key, branch.Key(i, scratch));
    if (!children.empty()) children.back().until = ToBytes(key);
    children.push_back({branch.At(i).child, ToBytes(key), slot.until});
  }
  return children;
}

// Returns the number of branch levels above the first leaf, or nullopt if one of them is corrupt.
Result<std::optional<int>> CountBranchLevels(const ReadableFile& file, const Meta& meta,
                                             std::uint64_t page) {
  for (int levels = 0; levels < kMaxTreeDepth; ++levels) {
    ASSIGN_OR_RETURN(const auto loaded, LoadSlot(file, meta, {page, {}, {}}));
    if (!loaded) break;
    if (loaded->is_leaf()) return levels;
    page = loaded->At(0).child;
  }
  return std::nullopt;
}

// Replaces each branch by its children. Returns false if one is no branch, or there are too many.
Result<bool> DescendOneLevel(const ReadableFile& file, const Meta& meta, std::size_t max_slots,
                             std::vector<TreeSlot>& slots) {
  std::vector<TreeSlot> below;
  for (const TreeSlot& slot : slots) {
    ASSIGN_OR_RETURN(const auto branch, LoadSlot(file, meta, slot));
    if (!branch || branch->is_leaf() || below.size() > max_slots) return false;
    ASSIGN_OR_RETURN(auto children, ChildSlots(*branch, slot));
    std::ranges::move(children, std::back_inserter(below));
  }
  slots = std::move(below);
  return true;
}

void RemoveSharedPages(LeafDifference& slots) {
  std::array<std::set<std::uint64_t>, 2> pages;
  for (std::size_t tree = 0; tree < 2; ++tree) {
    for (const TreeSlot& slot : slots[tree]) pages[tree].insert(slot.page);
  }
  for (std::size_t tree = 0; tree < 2; ++tree) {
    std::erase_if(slots[tree],
                  [&](const TreeSlot& slot) { return pages[1 - tree].contains(slot.page); });
  }
}

}  // namespace

Result<std::optional<LoadedPage>> LoadSlot(const ReadableFile& file, const Meta& meta,
                                           const TreeSlot& slot) {
  if (slot.page < 2 || slot.page >= meta.high_water_mark) return std::nullopt;
  auto page = LoadedPage::Load(file, meta, slot.page);
  if (!page && page.error().kind != ErrorKind::kDataDamaged) return Fail(page.error());
  if (!page) return std::nullopt;
  if (page->count() == 0) return slot.from.empty() ? std::optional(*page) : std::nullopt;
  Bytes scratch;
  ASSIGN_OR_RETURN(const ByteView first, page->Key(0, scratch));
  if (!slot.from.empty() && !Equal(first, slot.from)) return std::nullopt;
  ASSIGN_OR_RETURN(const ByteView last, page->Key(page->count() - 1, scratch));
  if (!slot.until.empty() && !KeyLess(last, slot.until)) return std::nullopt;
  return *std::move(page);
}

Result<std::uint64_t> CountOwnPages(const ReadableFile& file, const PageInfo& page) {
  std::uint64_t own = 1;
  for (; own <= page.overflow; ++own) {
    ASSIGN_OR_RETURN(const Bytes bytes,
                     ReadExactly(file, (page.id + own) * page.page_size, sizeof(PageHeader)));
    const PageInfo next = DecodeHeader(*ByteReader(bytes).Read<PageHeader>(), page.page_size);
    if (next.id == page.id + own && (next.is_leaf() || next.is_branch())) break;
  }
  return own;
}

Result<std::vector<TreeSlot>> ListLeaves(const Bucket& bucket) {
  std::vector<TreeSlot> slots = {{bucket.root_page(), {}, {}}};
  if (bucket.is_inline()) return slots;
  const Meta& meta = bucket.meta();
  ASSIGN_OR_RETURN(auto levels, CountBranchLevels(bucket.file(), meta, bucket.root_page()));
  for (; levels > 0; --*levels) {
    ASSIGN_OR_RETURN(const bool descended,
                     DescendOneLevel(bucket.file(), meta, meta.high_water_mark, slots));
    if (!descended) break;
  }
  if (levels != 0) return DamagedPage("a branch page is corrupt");
  return slots;
}

Result<std::optional<LeafDifference>> DiffLeaves(const ReadableFile& file, const Meta& meta,
                                                 std::array<std::uint64_t, 2> root_pages,
                                                 std::size_t max_slots) {
  LeafDifference slots;
  std::array<int, 2> levels{};
  for (std::size_t tree = 0; tree < 2; ++tree) {
    ASSIGN_OR_RETURN(const auto counted, CountBranchLevels(file, meta, root_pages[tree]));
    if (!counted) return std::nullopt;
    levels[tree] = *counted;
    slots[tree].push_back({root_pages[tree], {}, {}});
  }
  // Pages can be shared only at the same height, so the taller tree descends alone at first.
  for (int height = std::max(levels[0], levels[1]); height > 0; --height) {
    RemoveSharedPages(slots);
    for (std::size_t tree = 0; tree < 2; ++tree) {
      if (levels[tree] < height) continue;
      ASSIGN_OR_RETURN(const bool descended, DescendOneLevel(file, meta, max_slots, slots[tree]));
      if (!descended) return std::nullopt;
    }
  }
  RemoveSharedPages(slots);
  return slots;
}

Status ForEachInFileOrder(const ReadableFile& file, const Meta& meta, const Bucket& bucket,
                          const Bucket::Visitor& visit) {
  if (bucket.is_inline()) return bucket.ForEach(visit);
  std::vector<bool> is_seen(meta.high_water_mark);
  std::vector<std::uint64_t> level = {bucket.root_page()};
  Bytes key_space;
  Bytes value_space;
  while (!level.empty()) {
    std::ranges::sort(level);
    ReadAhead ahead(file, meta.page_size, level);
    Activity activity("reading the keys", level.size());
    for (const std::uint64_t number : std::exchange(level, {})) {
      ahead.Reach(number);
      activity.Advance();
      ASSIGN_OR_RETURN(const auto page, LoadSlot(file, meta, {number, {}, {}}));
      if (!page || is_seen[number] || level.size() > meta.high_water_mark) {
        return DamagedPage(fmt::format("page {} is corrupt", number));
      }
      is_seen[number] = true;
      for (std::uint32_t i = 0; i < page->count(); ++i) {
        if (!page->is_leaf()) {
          level.push_back(page->At(i).child);
          continue;
        }
        ASSIGN_OR_RETURN(const ByteView key, page->Key(i, key_space));
        ASSIGN_OR_RETURN(const ByteView value, page->Value(i, value_space));
        if (!visit(key, value, page->At(i).is_bucket)) return {};
      }
    }
  }
  return {};
}

}  // namespace rescue::bolt
