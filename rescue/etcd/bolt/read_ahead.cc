#include "rescue/etcd/bolt/read_ahead.h"

namespace rescue::bolt {
namespace {

// At 500 IOPS and 60 MB/s, reading a gap of this size takes as long as another request.
constexpr std::uint64_t kLargestGap = 128 * kKiB;
// Only a page itself says how many overflow pages follow it.
constexpr std::uint64_t kUsualExtent = 16 * kKiB;
constexpr std::uint64_t kAnnouncedLead = 8 * kMiB;

}  // namespace

ReadAhead::ReadAhead(const ReadableFile& file, std::uint64_t page_size,
                     std::vector<std::uint64_t> pages)
    : file_(file), page_size_(page_size) {
  std::ranges::sort(pages);
  const std::uint64_t end = file.size() / page_size;
  for (const std::uint64_t page : pages) {
    if (page >= end) break;
    const std::uint64_t offset = page * page_size;
    if (runs_.empty() || offset > runs_.back().end() + kLargestGap) runs_.push_back({offset, 0});
    runs_.back().length = offset + std::max(page_size, kUsualExtent) - runs_.back().offset;
  }
}

void ReadAhead::Reach(std::uint64_t page) {
  while (next_ < runs_.size() && runs_[next_].offset < page * page_size_ + kAnnouncedLead) {
    ByteRange& run = runs_[next_];
    const ByteRange piece{run.offset, std::min(run.length, kMiB)};
    file_.WillRead(piece);
    run = {piece.end(), run.length - piece.length};
    if (run.length == 0) ++next_;
  }
}

// A long run of leaves usually goes on, and the next branch page is part of it.
void ReadAhead::AnnounceAll() {
  for (; next_ < runs_.size(); ++next_) {
    ByteRange run = runs_[next_];
    if (run.length > kLargestGap && runs_.size() <= 3) {
      run.length = (run.end() / kMiB + 2) * kMiB - run.offset;
    }
    file_.WillRead(run);
  }
}

}  // namespace rescue::bolt
