#include "rescue/etcd/mvcc/page_scan.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/key_outline.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kScanBlockBytes = kMiB;
constexpr std::uint64_t kMaxLeafBytes = 256 * kMiB;
constexpr std::uint64_t kMaxHeadlessBytes = 16 * kMiB;

// A page and those after it, up to the next page header or the end of its overflow pages.
struct PageExtent {
  std::uint64_t page = 0;
  ByteView bytes;
  std::optional<bolt::PageInfo> header;
};

// Divides the pages below `end` into extents, and reads them in large blocks.
class ExtentReader {
 public:
  ExtentReader(const ReadableFile& file, std::uint64_t page_size, std::uint64_t end)
      : file_(file), page_size_(page_size), end_(end) {}

  Result<PageExtent> ReadAt(std::uint64_t page) {
    ASSIGN_OR_RETURN(ByteView bytes, ReadPages(page, 1));
    const auto header = ReadNodeHeader(bytes, page, page_size_);
    const std::uint64_t limit =
        header ? std::min(header->extent(), kMaxLeafBytes) : kMaxHeadlessBytes;
    std::uint64_t count = 1;
    for (; (count + 1) * page_size_ <= limit && page + count < end_; ++count) {
      ASSIGN_OR_RETURN(bytes, ReadPages(page, count + 1));
      if (ReadNodeHeader(bytes.last(page_size_), page + count, page_size_)) break;
    }
    return PageExtent{page, bytes.first(count * page_size_), header};
  }

 private:
  Result<ByteView> ReadPages(std::uint64_t page, std::uint64_t count) {
    if (page < first_ || (page + count - first_) * page_size_ > block_.size()) {
      first_ = page;
      const std::uint64_t pages =
          std::min(std::max(2 * count, kScanBlockBytes / page_size_), end_ - page);
      block_.resize(pages * page_size_);
      ASSIGN_OR_RETURN(const std::size_t got, file_.ReadAt(page * page_size_, block_));
      std::ranges::fill(std::span(block_).subspan(got), std::byte{0});
    }
    return ByteView(block_).subspan((page - first_) * page_size_, count * page_size_);
  }

  const ReadableFile& file_;
  std::uint64_t page_size_;
  std::uint64_t end_;
  Bytes block_;
  std::uint64_t first_ = 0;  // the page at which the block begins
};

Status ForEachExtent(const ReadableFile& file, std::uint64_t page_size,
                     std::span<const bolt::PageRun> unreadable,
                     const std::function<Status(const PageExtent&)>& visit) {
  std::vector<bolt::PageRun> stops(unreadable.begin(), unreadable.end());
  stops.push_back({file.size() / page_size, 0});
  Activity activity("scanning all pages", file.size() / page_size);
  std::uint64_t page = 2;
  for (const bolt::PageRun& stop : stops) {
    ExtentReader reader(file, page_size, stop.first);
    while (page < stop.first) {
      ASSIGN_OR_RETURN(const PageExtent extent, reader.ReadAt(page));
      RETURN_IF_ERROR(visit(extent));
      page += extent.bytes.size() / page_size;
      activity.Reach(page);
    }
    page = std::max(page, stop.first + stop.count);
  }
  return {};
}

// Returns the elements of a leaf or branch, or none if its table is incomplete.
auto ElementsOf(const PageExtent& extent) {
  const bool has_table = extent.header->element_table_end() <= extent.bytes.size();
  return std::views::iota(0U, has_table ? extent.header->count : 0U) |
         std::views::transform([&extent](std::uint32_t index) {
           return bolt::DecodeElement(extent.bytes.subspan(sizeof(bolt::PageHeader)), index,
                                      extent.header->is_leaf());
         });
}

void AddBranch(PageExtent extent, PageScan& scan) {
  extent.header->count = bolt::ImpliedCount(*extent.header, extent.bytes);
  KeyBranch branch{extent.page, {}};
  for (const bolt::Element& element : ElementsOf(extent)) {
    const auto key = Slice(extent.bytes, element.key_at, element.key_size);
    const auto first = key ? DecodeRevision(*key) : std::nullopt;
    if (!first || (!branch.children.empty() && *first <= branch.children.back().first)) return;
    branch.children.push_back({*first, element.child});
  }
  if (!branch.children.empty()) scan.branches.push_back(std::move(branch));
}

// After the first 112 MiB, which hold 2,000,000 records, only leaves with large values are outlined.
void KeepOutlines(std::span<const LeafRecord> records, std::size_t leaf_bytes, PageScan& scan) {
  constexpr std::uint64_t kUnconditionalBytes = 112 * kMiB;
  constexpr std::size_t kSmallestSaving = 16;
  constexpr std::size_t kBytesBesideKey = 20;
  const std::size_t estimate =
      records.size() * (records.front().record.key.size() + kBytesBesideKey);
  if (scan.outline_bytes > kUnconditionalBytes && estimate * kSmallestSaving > leaf_bytes) return;
  std::string packed;
  packed.reserve(2 * estimate);
  for (const LeafRecord& it : records) {
    packed += static_cast<char>(2 * std::to_underlying(it.trust) + (it.follows_previous ? 1 : 0));
    PackOutline(OutlineOf(it.record, {.value_crc = true}), packed);
  }
  scan.outline_bytes += packed.size();
  scan.leaves.back().outlines = packed;  // A copy has no spare capacity.
}

void AddLeaf(const PageExtent& extent, std::uint64_t page_size, PageScan& scan) {
  const auto [records, is_whole, is_corrected] = DecodeLeaf(extent.bytes, extent.page, page_size);
  if (records.empty()) return;
  KeyLeaf& leaf = scan.leaves.emplace_back();
  leaf.page = extent.page;
  leaf.pages = static_cast<std::uint32_t>(extent.bytes.size() / page_size);
  leaf.count = static_cast<std::uint32_t>(records.size());
  leaf.first = leaf.last = records.front().record.revision;
  leaf.is_whole = is_whole;
  leaf.is_corrected = is_corrected;
  leaf.starts_with_bump = records.front().record.key.empty();
  KeepOutlines(records, extent.bytes.size(), scan);
  for (const auto& [record, trust, follows_previous] : records) {
    const Revision previous = std::exchange(leaf.last, record.revision);
    const std::uint64_t main = record.revision.main;
    const bool is_next =
        main == previous.main ? record.revision.sub <= previous.sub + 1 : main == previous.main + 1;
    if (!is_next && !record.key.empty()) {
      leaf.before_skip = previous.main;
      leaf.after_skip = main;
    }
    leaf.has_suspects = leaf.has_suspects || trust == Trust::kSuspect;
    if (!is_whole || is_corrected || record.tombstone) continue;
    scan.highest_put = std::max(scan.highest_put, main);
    if (leaf.after_skip > leaf.before_skip + 1) {
      scan.highest_skipped = std::max(scan.highest_skipped, leaf.after_skip - 1);
    }
  }
}

bool MayHoldWantedKey(const PageExtent& extent,
                      const std::function<bool(std::string_view key)>& wants) {
  return std::ranges::any_of(ElementsOf(extent), [&](const bolt::Element& element) {
    const auto value = Slice(extent.bytes, element.value_at(), element.value_size);
    return value && (element.is_bucket || MayBeWanted(*value, wants));
  });
}

}  // namespace

KeyLeaf* PageScan::FindLeaf(std::uint64_t page) {
  const auto leaf = std::ranges::lower_bound(leaves, page, {}, &KeyLeaf::page);
  return leaf != leaves.end() && leaf->page == page ? &*leaf : nullptr;
}

const KeyBranch* PageScan::FindBranch(std::uint64_t page) const {
  const auto branch = std::ranges::lower_bound(branches, page, {}, &KeyBranch::page);
  return branch != branches.end() && branch->page == page ? &*branch : nullptr;
}

Result<PageScan> ScanPages(const ReadableFile& file, std::uint64_t page_size,
                           std::span<const bolt::PageRun> unreadable) {
  PageScan scan;
  RETURN_IF_ERROR(ForEachExtent(file, page_size, unreadable, [&](const PageExtent& extent) {
    if (extent.header) scan.used_pages = extent.page + extent.bytes.size() / page_size;
    if (extent.header && extent.header->is_branch()) {
      AddBranch(extent, scan);
      return Status();
    }
    if (extent.header && extent.header->count > 0 &&
        std::ranges::all_of(ElementsOf(extent), &bolt::Element::is_bucket)) {
      scan.roots.push_back(extent.page);
    }
    AddLeaf(extent, page_size, scan);
    return Status();
  }));
  return scan;
}

Result<LeafContent> ReadKeyLeaf(const ReadableFile& file, std::uint64_t page_size,
                                const KeyLeaf& leaf) {
  ASSIGN_OR_RETURN(Bytes bytes, ReadExactly(file, leaf.page * page_size, leaf.pages * page_size));
  LeafRecords decoded = DecodeLeaf(bytes, leaf.page, page_size);
  if (decoded.records.size() != leaf.count ||
      decoded.records.front().record.revision != leaf.first) {
    return bolt::DamagedPage(fmt::format("page {} changed while it was read", leaf.page));
  }
  return LeafContent{std::move(decoded), std::move(bytes)};
}

Result<LeafContent> RecallKeyLeaf(const ReadableFile& file, std::uint64_t page_size,
                                  const KeyLeaf& leaf) {
  if (leaf.outlines.empty()) return ReadKeyLeaf(file, page_size, leaf);
  LeafContent content;
  content.is_whole = leaf.is_whole;
  content.records.reserve(leaf.count);
  content.value_digests.reserve(leaf.count);
  for (std::string_view packed = leaf.outlines; !packed.empty();) {
    auto& [record, trust, follows_previous] = content.records.emplace_back();
    follows_previous = packed.front() % 2 == 1;
    trust = static_cast<Trust>(packed.front() / 2);
    packed.remove_prefix(1);
    const KeyOutline outline = TakeOutline(packed);
    record.revision = outline.revision;
    record.tombstone = outline.tombstone;
    record.key = outline.key;
    record.create_revision = outline.create_revision;
    record.mod_revision = outline.mod_revision;
    record.version = outline.version;
    record.lease = outline.lease;
    content.value_digests.push_back(outline.value_digest());
  }
  return content;
}

Status ForEachRecordCopy(const ReadableFile& file, std::uint64_t page_size,
                         std::span<const bolt::PageRun> unreadable,
                         const std::function<bool(std::string_view key)>& wants,
                         const std::function<void(const LeafRecord&)>& visit) {
  return ForEachExtent(file, page_size, unreadable, [&](const PageExtent& extent) -> Status {
    if (!extent.header || !extent.header->is_leaf() || !MayHoldWantedKey(extent, wants)) return {};
    // A second read shows that etcd was not overwriting these pages.
    ASSIGN_OR_RETURN(const Bytes again,
                     ReadExactly(file, extent.page * page_size, extent.bytes.size()));
    if (!Equal(again, extent.bytes)) return {};
    for (const LeafRecord& it : DecodeLeaf(extent.bytes, extent.page, page_size).records) {
      if (it.trust != Trust::kCorrupt && wants(AsText(it.record.key))) visit(it);
    }
    return {};
  });
}

}  // namespace rescue::etcd
