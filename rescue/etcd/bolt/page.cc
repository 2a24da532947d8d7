#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {
namespace {

// What a file of this size cannot hold is refused before memory is asked for.
Status FillFrom(const ReadableFile& file, std::uint64_t offset, Bytes& bytes, std::size_t from) {
  ASSIGN_OR_RETURN(const std::size_t got,
                   file.ReadAt(offset + from, std::span(bytes).subspan(from)));
  if (got != bytes.size() - from)
    return DamagedPage("the file was truncated while it was being read");
  return {};
}

}  // namespace

std::unexpected<Error> DamagedPage(std::string reason) {
  return Fail(ErrorKind::kDataDamaged, "bolt-page", std::move(reason),
              "run the status command to list the corrupt pages, then run plan to see what "
              "dropping them would lose");
}

std::unexpected<Error> TooDeep(std::uint64_t page) {
  return Fail(ErrorKind::kDataDamaged, "bolt-depth",
              fmt::format("page {}: the tree is more than {} levels deep, which indicates a cycle",
                          page, kMaxTreeDepth),
              "run the status command to check every page and locate the corruption");
}

PageInfo DecodeHeader(const PageHeader& header, std::uint64_t page_size) {
  return {page_size, header.id, header.flags, header.count, header.overflow};
}

PageDamage CheckHeader(const PageInfo& info, std::uint64_t page, std::uint64_t high_water_mark) {
  if (info.id != page) return PageDamage::kIdentity;
  if (!info.is_branch() && !info.is_leaf()) return PageDamage::kType;
  if (page >= high_water_mark || info.overflow >= high_water_mark - page) {
    return PageDamage::kExtent;
  }
  if (info.is_branch() && info.count == 0) return PageDamage::kEmptyBranch;
  if (info.element_table_end() > info.extent()) return PageDamage::kElementTable;
  return PageDamage::kNone;
}

std::uint16_t ImpliedCount(const PageInfo& info, ByteView bytes) {
  if (bytes.size() < sizeof(PageHeader) + kElementSize) return info.count;
  const Element first = DecodeElement(bytes.subspan(sizeof(PageHeader)), 0, info.is_leaf());
  const std::uint64_t table = first.key_at - sizeof(PageHeader);
  const bool fits = table > 0 && table % kElementSize == 0 && first.key_at <= bytes.size() &&
                    table / kElementSize <= UINT16_MAX;
  return fits ? static_cast<std::uint16_t>(table / kElementSize) : info.count;
}

std::string DescribeDamage(const PageInfo& info, PageDamage damage, std::uint32_t element) {
  switch (damage) {
    case PageDamage::kNone:
      return "no corruption";
    case PageDamage::kIdentity:
      return fmt::format("the page has the wrong page ID {} in its header", info.id);
    case PageDamage::kType:
      return fmt::format("the page has invalid type 0x{:x} (expected a branch or leaf page)",
                         info.flags);
    case PageDamage::kExtent:
      return fmt::format("the page has {}, which {} past the last used page",
                         Plural(info.overflow, "# overflow page", "# overflow pages"),
                         Plural(info.overflow, "extends", "extend"));
    case PageDamage::kEmptyBranch:
      return "the page is a branch page without children";
    case PageDamage::kElementTable:
      return fmt::format("the page claims to have {}, which {} not fit in its {} bytes",
                         Plural(info.count, "# element", "# elements"),
                         Plural(info.count, "does", "do"), info.extent());
    case PageDamage::kKeySize:
      return fmt::format("element {}: key is empty or longer than {} bytes", element, kMaxKeySize);
    case PageDamage::kValueSize:
      return fmt::format("element {}: value is longer than {} bytes", element, kMaxValueSize);
    case PageDamage::kBounds:
      return fmt::format("element {}: extends outside the page or overlaps another element",
                         element);
    case PageDamage::kOrder:
      return fmt::format("element {}: key is out of order", element);
    case PageDamage::kBucketInInline:
      return fmt::format("element {}: unexpected nested bucket in an inline bucket", element);
  }
  return "unknown corruption";
}

OverflowState JudgeValue(const PageInfo& info, ByteView bytes, std::uint32_t index) {
  constexpr std::size_t kProbe = 16;
  const Element element = DecodeElement(bytes.subspan(sizeof(PageHeader)), index, true);
  const std::size_t page_size = info.page_size;
  const std::size_t end = element.value_at() + element.value_size;
  OverflowState state = OverflowState::kPlausible;
  for (std::size_t at = (element.key_at / page_size + 1) * page_size; at < end; at += page_size) {
    const auto header = *ByteReader(bytes.subspan(at)).Read<PageHeader>();
    const bool is_node = header.flags == kLeafPage || header.flags == kBranchPage;
    if (is_node && header.id == info.id + at / page_size) return OverflowState::kStale;
    // A key after the value proves the last page.
    const bool is_last = at + page_size >= end;
    if (is_last && index + 1 < info.count && end < at + page_size) break;
    if (is_last && index + 1 == info.count &&
        !IsZero(bytes.subspan(end, std::min(kProbe, bytes.size() - end)))) {
      return OverflowState::kStale;
    }
    const ByteView part = bytes.subspan(at, std::min(page_size, end - at));
    if (part.size() >= 4 && IsZero(part.last(std::min(kProbe, part.size()))) &&
        !IsZero(bytes.subspan(at - kProbe, kProbe))) {
      state = OverflowState::kTurnsToZeros;
    }
  }
  return state;
}

Result<StoredBucket> DecodeBucket(ByteView value) {
  const auto header = ByteReader(value).Read<BucketHeader>();
  if (!header) {
    return DamagedPage(fmt::format("the bucket header is truncated to {}",
                                   Plural(value.size(), "# byte", "# bytes")));
  }
  StoredBucket bucket{header->root_page, header->sequence, nullptr};
  if (bucket.root_page == 0) {
    bucket.inline_page =
        std::make_shared<const Bytes>(ToBytes(value.subspan(sizeof(BucketHeader))));
  }
  return bucket;
}

Result<LoadedPage> LoadedPage::Load(const ReadableFile& file, const Meta& meta,
                                    std::uint64_t page) {
  if (page < 2 || page >= meta.high_water_mark) {
    return DamagedPage(
        fmt::format("the page does not exist (valid pages are 2 to {})", meta.high_water_mark - 1));
  }
  LoadedPage loaded;
  RETURN_IF_ERROR(loaded.ReadAndScan(file, meta, page));
  return loaded;
}

Status LoadedPage::ReadAndScan(const ReadableFile& file, const Meta& meta, std::uint64_t page) {
  file_ = &file;
  offset_ = page * meta.page_size;
  ASSIGN_OR_RETURN(Bytes bytes, ReadExactly(file, offset_, meta.page_size));
  info_ = DecodeHeader(*ByteReader(bytes).Read<PageHeader>(), meta.page_size);
  if (const auto damage = CheckHeader(info_, page, meta.high_water_mark);
      damage != PageDamage::kNone) {
    return DamagedPage(DescribeDamage(info_, damage, 0));
  }
  // The high water mark was checked against the file, so the extent is one that the file holds.
  const std::uint64_t wanted = info_.extent() <= std::max(kWholePage, meta.page_size)
                                   ? info_.extent()
                                   : info_.element_table_end();
  if (const std::size_t have = bytes.size(); wanted > have) {
    bytes.resize(static_cast<std::size_t>(wanted));
    RETURN_IF_ERROR(FillFrom(file, offset_, bytes, have));
  }
  bytes_ = std::make_shared<const Bytes>(std::move(bytes));

  // Keys of a page that is not in memory: the view of the one before must stay good.
  std::array<Bytes, 3> scratch;
  std::size_t turn = 0;
  std::optional<Error> failure;
  const auto key_at = [&](std::uint64_t at, std::uint32_t size) -> ByteView {
    if (const auto held = Slice(*bytes_, at, size)) return *held;
    auto piece = Piece(at, size, scratch[++turn % scratch.size()]);
    if (piece) return *piece;
    if (!failure) failure = piece.error();
    return {};
  };
  const ElementScan scan =
      ScanElements(info_, ByteView(*bytes_).subspan(sizeof(PageHeader)), info_.extent(), key_at);
  if (failure) return Fail(*std::move(failure));
  if (scan.damage != PageDamage::kNone) {
    return DamagedPage(DescribeDamage(info_, scan.damage, scan.element));
  }
  has_buckets_ = scan.has_buckets;
  return {};
}

Result<LoadedPage> LoadedPage::FromImage(std::shared_ptr<const Bytes> image) {
  const auto header = ByteReader(*image).Read<PageHeader>();
  if (!header) {
    return DamagedPage(fmt::format("inline page: the header is truncated to {}",
                                   Plural(image->size(), "# byte", "# bytes")));
  }
  LoadedPage loaded;
  loaded.info_ = DecodeHeader(*header, image->size());
  PageDamage damage = CheckHeader(loaded.info_, 0, 1);
  if (damage == PageDamage::kNone && !loaded.is_leaf()) damage = PageDamage::kType;
  std::uint32_t element = 0;
  if (damage == PageDamage::kNone) {
    const auto key_at = [&](std::uint64_t at, std::uint32_t size) {
      return ByteView(*image).subspan(static_cast<std::size_t>(at), size);
    };
    const ElementScan scan = ScanElements(
        loaded.info_, ByteView(*image).subspan(sizeof(PageHeader)), image->size(), key_at);
    damage = scan.damage;
    element = scan.element;
    if (damage == PageDamage::kNone && scan.has_buckets) damage = PageDamage::kBucketInInline;
  }
  if (damage != PageDamage::kNone) {
    return DamagedPage("inline page: " + DescribeDamage(loaded.info_, damage, element));
  }
  loaded.bytes_ = std::move(image);
  return loaded;
}

Element LoadedPage::At(std::uint32_t index) const {
  return DecodeElement(ByteView(*bytes_).subspan(sizeof(PageHeader)), index, is_leaf());
}

std::vector<std::uint64_t> LoadedPage::Children() const {
  std::vector<std::uint64_t> children(count());
  for (std::uint32_t i = 0; i < count(); ++i) children[i] = At(i).child;
  return children;
}

Result<ByteView> LoadedPage::Piece(std::uint64_t at, std::uint64_t size, Bytes& scratch) const {
  if (const auto slice = Slice(*bytes_, at, size)) return *slice;
  ASSIGN_OR_RETURN(scratch, ReadExactly(*file_, offset_ + at, size));
  return ByteView(scratch);
}

Result<ByteView> LoadedPage::Key(std::uint32_t index, Bytes& scratch) const {
  const Element element = At(index);
  return Piece(element.key_at, element.key_size, scratch);
}

Result<ByteView> LoadedPage::Value(std::uint32_t index, Bytes& scratch) const {
  const Element element = At(index);
  return Piece(element.value_at(), element.value_size, scratch);
}

Result<std::uint32_t> LoadedPage::LowerBound(ByteView key) const {
  std::uint32_t low = 0;
  std::uint32_t high = count();
  Bytes scratch;
  while (low < high) {
    const std::uint32_t middle = low + (high - low) / 2;
    ASSIGN_OR_RETURN(const ByteView at, Key(middle, scratch));
    if (KeyLess(at, key)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace rescue::bolt
