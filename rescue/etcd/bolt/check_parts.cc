#include "rescue/etcd/bolt/check_parts.h"

#include <future>

#include "rescue/common/base/activity.h"
#include "rescue/etcd/bolt/page.h"

namespace rescue::bolt {

std::uint64_t HashKey(ByteView key) {
  // Multiply and fold, eight bytes at a time; the constants are the fractional parts of the golden
  // ratio and of the square root of 3, odd.
  constexpr std::uint64_t kMultiplier = 0x9E3779B97F4A7C15;
  constexpr std::uint64_t kSeed = 0xBB67AE8584CAA73B;
  std::uint64_t hash = kSeed ^ key.size();
  const auto mix = [&](std::uint64_t word) {
    hash = (hash ^ word) * kMultiplier;
    hash ^= hash >> 32;
  };
  while (key.size() >= sizeof(std::uint64_t)) {
    std::uint64_t word = 0;
    std::memcpy(&word, key.data(), sizeof(word));
    mix(word);
    key = key.subspan(sizeof(word));
  }
  std::uint64_t rest = 0;
  if (!key.empty()) std::memcpy(&rest, key.data(), key.size());
  mix(rest);
  return hash;
}

PageTable::PageTable(const PageTable& other, std::uint64_t pages)
    : summaries_(pages), children_(other.children_) {
  constexpr auto kKept =
      static_cast<std::uint8_t>(~(PageSummary::kUsed | PageSummary::kListedFree));
  for (std::uint64_t page = 0; page < std::min(pages, other.pages()); ++page) {
    summaries_[page] = other[page];
    summaries_[page].flags &= kKept;
  }
}

std::uint64_t PackedKey::Hash() const {
  if (exact()) return HashKey(known());
  std::uint64_t hash = 0;
  std::memcpy(&hash, bytes_.data() + kPrefix, sizeof(hash));
  return hash;
}

KeyOrder PackedKey::Compare(const PackedKey& a, const PackedKey& b) {
  const ByteView left = a.known();
  const ByteView right = b.known();
  const std::size_t common = std::min(left.size(), right.size());
  const int order = std::memcmp(left.data(), right.data(), common);
  if (order != 0) return order < 0 ? KeyOrder::kLess : KeyOrder::kGreater;
  if (a.exact() && b.exact()) {
    if (a.size_ == b.size_) return KeyOrder::kEqual;
    return a.size_ < b.size_ ? KeyOrder::kLess : KeyOrder::kGreater;
  }
  if (a.size_ == b.size_ && a.bytes_ == b.bytes_) return KeyOrder::kEqual;
  // A whole key that ends within the part that is known of the other one is its prefix.
  if (a.exact() && left.size() <= right.size()) return KeyOrder::kLess;
  if (b.exact() && right.size() <= left.size()) return KeyOrder::kGreater;
  return KeyOrder::kUnknown;
}

namespace {

// Bytes that are read at a time: what is copied out of the page cache should still be in the
// processor's second-level cache when it is scanned (1 MiB on common servers).
constexpr std::uint64_t kPiece = std::uint64_t{1} << 18;

// Old and hostile pages may claim continuations that overlap others. What is scanned twice in this
// way is bounded by this multiple of the bytes passed; beyond it pages are deferred to the tree,
// which takes each of them once at most.
constexpr std::uint64_t kRescan = 2;

// Of one part of the file. It reads beyond that where a page continues, but fills only its own
// places in the table.
class Surveyor {
 public:
  Surveyor(const ReadableFile& file, const Meta& meta, const CheckOptions& options,
           PageTable& table, std::function<void(std::uint64_t bytes)> has_read)
      : file_(file),
        meta_(meta),
        options_(options),
        table_(table),
        has_read_(std::move(has_read)),
        page_size_(meta.page_size),
        window_(std::max(options.window, page_size_)),
        piece_(std::max(kPiece, page_size_)),
        end_(meta.high_water_mark * page_size_),
        memory_(static_cast<std::size_t>(std::min(window_ + piece_, end_))) {}

  // Summarizes the pages from `first` up to `end`, apart from the meta pages.
  Status Run(std::uint64_t first, std::uint64_t end) {
    std::uint64_t page = std::max<std::uint64_t>(first, 2);
    start_ = filled_to_ = page * page_size_;
    part_end_ = end * page_size_;
    unreadable_.clear();
    for (; page < end; ++page) {
      table_[page] = {};
      const std::uint64_t at = page * page_size_;
      if (at + page_size_ > filled_to_) RETURN_IF_ERROR(Slide(at, page_size_));
      if (unreadable_.erase(page) > 0) {
        table_[page].kind = PageKind::kUnreadable;
      } else {
        RETURN_IF_ERROR(Summarize(page, at));
      }
    }
    return {};
  }

 private:
  // Forgets what lies before `at` and reads on until `needed` bytes from there are in memory, at
  // most one window.
  Status Slide(std::uint64_t at, std::uint64_t needed) {
    const auto keep = static_cast<std::size_t>(filled_to_ - at);
    std::memmove(buffer_.data(), buffer_.data() + (at - start_), keep);
    start_ = at;
    while (at + needed > filled_to_) RETURN_IF_ERROR(ReadPiece(std::max(part_end_, at + needed)));
    return {};
  }

  Status ReadPiece(std::uint64_t limit) {
    const auto wanted = static_cast<std::size_t>(std::min(limit - filled_to_, piece_));
    const std::span<std::byte> into(buffer_.data() + (filled_to_ - start_), wanted);
    const auto got = file_.ReadAt(filled_to_, into);
    if (got && *got != wanted) return Shorter();
    if (!got) RETURN_IF_ERROR(ReadPageByPage(into));
    filled_to_ += wanted;
    if (has_read_) has_read_(wanted);
    return {};
  }

  // A piece that cannot be read as a whole: finds the pages that can.
  Status ReadPageByPage(std::span<std::byte> into) {
    for (std::size_t at = 0; at < into.size(); at += page_size_) {
      const std::span<std::byte> piece = into.subspan(at, static_cast<std::size_t>(page_size_));
      const auto got = file_.ReadAt(filled_to_ + at, piece);
      if (got && *got != piece.size()) return Shorter();
      if (got) continue;
      unreadable_.insert((filled_to_ + at) / page_size_);
      std::fill(piece.begin(), piece.end(), std::byte{0});
    }
    return {};
  }

  Status Shorter() const {
    return Fail(
        ErrorKind::kDataDamaged, "bolt-page",
        fmt::format(
            "check bbolt file: the file was truncated to less than {} bytes during the check",
            end_),
        "make sure that no other process is using the file");
  }

  ByteView Buffered(std::uint64_t at, std::uint64_t size) const {
    return {buffer_.data() + (at - start_), static_cast<std::size_t>(size)};
  }

  Status Summarize(std::uint64_t page, std::uint64_t at) {
    PageHeader header;
    std::memcpy(&header, buffer_.data() + (at - start_), sizeof(header));
    if (header.id != page) return {};  // the middle of a value, most likely
    const PageInfo info = DecodeHeader(header, page_size_);
    if (CheckHeader(info, page, meta_.high_water_mark) != PageDamage::kNone) return {};
    PageSummary& summary = table_[page];
    summary.overflow = info.overflow;
    summary.count = info.count;
    if (!MayScanHere(info, at)) {
      summary.kind = PageKind::kDeferred;
      return {};
    }
    if (at + info.extent() > filled_to_) RETURN_IF_ERROR(Slide(at, info.extent()));
    if (ContinuesUnreadable(page, info)) {
      summary.kind = PageKind::kDeferred;
      return {};
    }
    Scan(info, Buffered(at, info.extent()), summary);
    return {};
  }

  bool MayScanHere(const PageInfo& info, std::uint64_t at) {
    if (info.overflow == 0) return true;
    if (info.extent() > window_) return false;
    const std::uint64_t cost = info.element_table_end();
    if (rescanned_ + cost > kRescan * at + options_.window) return false;
    rescanned_ += cost;
    return true;
  }

  bool ContinuesUnreadable(std::uint64_t page, const PageInfo& info) const {
    return !unreadable_.empty() && *unreadable_.begin() <= page + info.overflow;
  }

  void Scan(const PageInfo& info, ByteView bytes, PageSummary& summary) {
    const ByteView elements = bytes.subspan(sizeof(PageHeader));
    const ElementScan scan = ScanElements(
        info, elements, bytes.size(),
        [&](std::uint64_t at, std::uint32_t size) { return ByteView(bytes.data() + at, size); });
    if (scan.damage != PageDamage::kNone) return;
    if (scan.has_buckets) summary.flags |= PageSummary::kHasBuckets;
    if (ImpliedCount(info, bytes) > info.count) summary.flags |= PageSummary::kHidesElements;
    if (info.is_leaf()) {
      summary.kind = PageKind::kLeaf;
      if (AllReadable(info, elements, bytes)) {
        summary.flags |= PageSummary::kReadable;
        for (std::uint32_t i = 0; info.overflow > 0 && i < info.count; ++i) {
          if (JudgeValue(info, bytes, i) == OverflowState::kPlausible) continue;
          summary.flags |= PageSummary::kOddOverflow;
        }
      }
      if (info.count == 0) return;
      summary.SetWord(HashKey(scan.first));
      summary.last = PackedKey(scan.last);
      return;
    }
    const std::scoped_lock lock(*table_.children_lock);
    summary.kind = table_.HasRoomFor(info.count) ? PageKind::kBranch : PageKind::kDeferred;
    if (summary.kind == PageKind::kDeferred) return;
    summary.SetWord(table_.children());
    for (std::uint32_t i = 0; i < info.count; ++i) {
      const Element element = DecodeElement(elements, i, /*is_leaf=*/false);
      table_.AddChild(element.child, PackedKey({bytes.data() + element.key_at, element.key_size}));
    }
  }

  bool AllReadable(const PageInfo& info, ByteView elements, ByteView bytes) {
    if (options_.records == nullptr) return false;
    for (std::uint32_t i = 0; i < info.count; ++i) {
      const Element element = DecodeElement(elements, i, /*is_leaf=*/true);
      const ByteView key(bytes.data() + element.key_at, element.key_size);
      const ByteView value(bytes.data() + element.value_at(), element.value_size);
      if (!options_.records->is_sound(key, value)) return false;
    }
    return true;
  }

  const ReadableFile& file_;
  const Meta& meta_;
  const CheckOptions& options_;
  PageTable& table_;
  const std::function<void(std::uint64_t bytes)> has_read_;
  const std::uint64_t page_size_;
  const std::uint64_t window_;
  const std::uint64_t piece_;
  const std::uint64_t end_;
  ReadBuffer memory_;  // a window and a piece (or the whole file): a page of one window always fits
  const std::span<std::byte> buffer_ = memory_.bytes();
  std::uint64_t start_ = 0;      // file offset of the buffer's first byte
  std::uint64_t filled_to_ = 0;  // file offset after its last valid byte
  std::uint64_t part_end_ = 0;
  std::uint64_t rescanned_ = 0;
  std::set<std::uint64_t> unreadable_;  // pages in the buffer that are still ahead
};

}  // namespace

Status Survey(const ReadableFile& file, const Meta& meta, const CheckOptions& options,
              PageTable& table) {
  const unsigned parts = file.CountReaders();
  const std::uint64_t pages = meta.high_water_mark;
  const std::uint64_t bytes = pages * meta.page_size;
  Activity activity("checking the database", bytes);
  std::atomic<std::uint64_t> done = 0;
  std::uint64_t reported = 0;
  const auto survey = [&](unsigned part) {
    const auto has_read = [&](std::uint64_t count) {
      activity.Reach(done += count);
      // Only the caller's own thread may call back.
      if (part != 0 || !options.progress || done - reported < kMiB) return;
      reported = std::min(done.load(), bytes);
      options.progress(reported, bytes);
    };
    return Surveyor(file, meta, options, table, has_read)
        .Run(pages * part / parts, pages * (part + 1) / parts);
  };
  std::vector<std::future<Status>> others;  // each is waited for when it goes
  for (unsigned part = 1; part < parts; ++part) others.push_back(std::async(survey, part));
  RETURN_IF_ERROR(survey(0));
  for (auto& other : others) RETURN_IF_ERROR(other.get());
  if (options.progress) options.progress(bytes, bytes);
  return {};
}

Status SurveyEdits(const ReadableFile& file, const Meta& meta, const CheckOptions& options,
                   std::span<const ByteRange> edits, std::uint64_t earlier_pages,
                   PageTable& table) {
  const std::uint64_t pages = table.pages();
  std::vector<bool> is_stale(pages);
  const auto mark = [&](std::uint64_t first, std::uint64_t end) {
    for (std::uint64_t page = first; page < std::min(end, pages); ++page) is_stale[page] = true;
  };
  for (const ByteRange& edit : edits) {
    mark(edit.offset / meta.page_size, (edit.end() + meta.page_size - 1) / meta.page_size);
  }
  // A page near the former end may have been invalid only because it continued beyond that.
  if (pages > earlier_pages) {
    mark(earlier_pages - std::min(earlier_pages, CheckOptions().window / meta.page_size), pages);
  }
  // A summary also covers the overflow pages.
  for (std::uint64_t page = pages, next_edited = pages; page-- > 0;) {
    if (is_stale[page] || table[page].kind == PageKind::kUnreadable) next_edited = page;
    is_stale[page] = page + table[page].overflow >= next_edited;
  }
  Surveyor surveyor(file, meta, options, table, {});
  for (std::uint64_t first = 0, end = 0; first < pages; first = ++end) {
    while (end < pages && is_stale[end]) ++end;
    if (end > first) RETURN_IF_ERROR(surveyor.Run(first, end));
  }
  return {};
}

namespace {

constexpr std::uint64_t kEntrySize = sizeof(ul64);
// Entries read at a time: 64 KiB.
constexpr std::uint64_t kBatch = 8192;

class FreelistVerifier {
 public:
  FreelistVerifier(const ReadableFile& file, const CheckOptions& options, PageTable& table,
                   CheckReport& report)
      : file_(file), options_(options), table_(table), report_(report), meta_(report.meta) {}

  void Run() {
    const std::uint64_t page = meta_.freelist_page;
    if (page < 2 || page >= meta_.high_water_mark) {
      Problem(page, fmt::format("the freelist is outside the valid page range, 2 to {}",
                                meta_.high_water_mark - 1));
      return;
    }
    const std::uint64_t at = page * meta_.page_size;
    const auto bytes = ReadExactly(file_, at, sizeof(PageHeader) + kEntrySize);
    if (!bytes) {
      Problem(page, "the freelist cannot be read: " + bytes.error().message);
      return;
    }
    ByteReader reader(*bytes);
    const PageInfo info = DecodeHeader(*reader.Read<PageHeader>(), meta_.page_size);
    if (!HeaderIsSound(info, page)) return;
    if (!ClaimPages(info, page)) return;

    // The count has 16 bits; a longer list has it in the first entry (bbolt freelist.go, read).
    const bool elsewhere = info.count == kFreelistCountElsewhere;
    const std::uint64_t count = elsewhere ? reader.Read<ul64>()->Get() : info.count;
    const std::uint64_t first = sizeof(PageHeader) + (elsewhere ? kEntrySize : 0);
    if (count > (info.extent() - first) / kEntrySize) {
      Problem(page, fmt::format("the freelist claims to list {}, which {} not fit in its {} bytes",
                                Plural(count, "# page", "# pages"), Plural(count, "does", "do"),
                                info.extent()));
      return;
    }
    if (const auto marked = MarkEntries(page, at + first, count); !marked) {
      Problem(page, "the freelist cannot be read: " + marked.error().message);
      return;
    }
    FindLeaks();
  }

 private:
  void Problem(std::uint64_t page, std::string reason) {
    ++report_.problem_count;
    if (report_.problems.size() >= options_.max_problems) return;
    report_.problems.push_back({page, "", std::move(reason), ProblemKind::kFreelist, {}, {}});
  }

  bool HeaderIsSound(const PageInfo& info, std::uint64_t page) {
    if (info.id != page) {
      Problem(page,
              fmt::format("the freelist page has the wrong page ID {} in its header", info.id));
    } else if (info.flags != kFreelistPage) {
      Problem(page, fmt::format("the freelist page has type 0x{:x} instead of 0x{:x}", info.flags,
                                kFreelistPage));
    } else if (info.overflow >= meta_.high_water_mark - page) {
      Problem(page, fmt::format("the freelist has {}, which {} past the last used page",
                                Plural(info.overflow, "# overflow page", "# overflow pages"),
                                Plural(info.overflow, "extends", "extend")));
    } else {
      return true;
    }
    return false;
  }

  bool ClaimPages(const PageInfo& info, std::uint64_t page) {
    const std::uint64_t end = page + info.overflow + 1;
    for (std::uint64_t next = page; next < end; ++next) {
      if ((table_[next].flags & PageSummary::kUsed) != 0) {
        Problem(page,
                fmt::format("the freelist overlaps page {}, which is used by the B+ tree", next));
        return false;
      }
    }
    for (std::uint64_t next = page; next < end; ++next) table_[next].flags |= PageSummary::kUsed;
    return true;
  }

  Status MarkEntries(std::uint64_t list, std::uint64_t at, std::uint64_t count) {
    for (std::uint64_t done = 0; done < count; done += kBatch) {
      const std::uint64_t now = std::min(kBatch, count - done);
      ASSIGN_OR_RETURN(const Bytes bytes,
                       ReadExactly(file_, at + done * kEntrySize, now * kEntrySize));
      ByteReader reader(bytes);
      for (std::uint64_t i = 0; i < now; ++i) MarkEntry(list, reader.Read<ul64>()->Get());
    }
    return {};
  }

  void MarkEntry(std::uint64_t list, std::uint64_t page) {
    if (page < 2 || page >= meta_.high_water_mark) {
      Problem(list, fmt::format("the freelist contains page {}, outside the valid range 2 to {}",
                                page, meta_.high_water_mark - 1));
      return;
    }
    PageSummary& summary = table_[page];
    if ((summary.flags & PageSummary::kListedFree) != 0) {
      Problem(page, "the page is in the freelist twice");
    } else if ((summary.flags & PageSummary::kUsed) != 0) {
      Problem(page, "the page is in the freelist, but is also in use");
    }
    summary.flags |= PageSummary::kListedFree;
  }

  // Only space is lost, so one problem for all of them.
  void FindLeaks() {
    std::uint64_t count = 0;
    std::uint64_t first = 0;
    for (std::uint64_t page = 2; page < table_.pages(); ++page) {
      if ((table_[page].flags & (PageSummary::kUsed | PageSummary::kListedFree)) != 0) continue;
      if (count++ == 0) first = page;
    }
    if (count > 0) {
      Problem(first, fmt::format("the page is neither in use nor in the freelist ({} in total)",
                                 Plural(count, "# such page", "# such pages")));
    }
  }

  const ReadableFile& file_;
  const CheckOptions& options_;
  PageTable& table_;
  CheckReport& report_;
  const Meta& meta_;
};

}  // namespace

void VerifyFreelist(const ReadableFile& file, const CheckOptions& options, PageTable& table,
                    CheckReport& report) {
  if (report.meta.freelist_page == kNoFreelist) return;
  FreelistVerifier(file, options, table, report).Run();
}

}  // namespace rescue::bolt
