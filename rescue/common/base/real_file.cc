#include "rescue/common/base/real_file.h"

#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/uio.h>

#include <atomic>
#include <thread>

namespace rescue {
namespace {

constexpr std::uint64_t kStatBlock = 512;  // of st_blocks, stat(3type)

TimeNs ToNanoseconds(const timespec& time) { return time.tv_sec * kNsPerSecond + time.tv_nsec; }

// If the answer is no, the kernel begins to read the page.
bool IsCached(int fd, std::uint64_t offset) {
  std::byte byte{};
  const iovec into{&byte, 1};
  return ::preadv2(fd, &into, 1, static_cast<off_t>(offset), RWF_NOWAIT) == 1;
}

// The kernel cuts a hint off at the disk's largest request, which may be as small as one step. So
// each step repeats the rest of the piece, of which the kernel skips what it has.
void RequestPiece(int fd, const ByteRange& piece) {
  constexpr std::uint64_t kStep = 256 * kKiB;
  for (std::uint64_t at = piece.offset; at < piece.end(); at += kStep) {
    (void)::posix_fadvise(fd, static_cast<off_t>(at), static_cast<off_t>(piece.end() - at),
                          POSIX_FADV_WILLNEED);
  }
}

class RealFile final : public ReadableFile {
 public:
  RealFile(UniqueFd fd, const struct stat& status, std::string name)
      : fd_(std::move(fd)),
        size_(static_cast<std::uint64_t>(status.st_size)),
        allocated_(static_cast<std::uint64_t>(status.st_blocks) * kStatBlock),
        stamp_{status.st_ino, size_, ToNanoseconds(status.st_ctim)},
        name_(std::move(name)) {}

  int descriptor() const override { return fd_.get(); }
  std::uint64_t size() const override { return size_; }
  std::uint64_t allocated() const override { return allocated_; }
  std::uint64_t unallocated(std::uint64_t offset, std::uint64_t length) const override;
  unsigned CountReaders() const override;
  std::optional<FileVersion> version() const override;
  void WillRead(const ByteRange& range) const override {
    if (range.offset >= size_) return;
    Prefetch(fd_.get(), {range.offset, std::min(range.length, size_ - range.offset)});
  }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    FollowReader({offset, into.size()});
    const ssize_t got = ReadFromAt(fd_.get(), into, offset);
    if (got < 0) return FailErrno("read", Printable(name_), errno);
    return static_cast<std::size_t>(got);
  }

 private:
  void FollowReader(const ByteRange& read) const;

  UniqueFd fd_;
  std::uint64_t size_;
  std::uint64_t allocated_;
  FileVersion::Stamp stamp_;
  std::string name_;
  mutable std::atomic<std::uint64_t> read_end_ = 0;
  mutable std::atomic<std::uint64_t> prefetched_end_ = 0;
};

// Copying out of the page cache is work for processors; a disk is quickest with one reader, front to
// back. A few places tell which of the two it is.
unsigned RealFile::CountReaders() const {
  constexpr std::uint64_t kWorthThreads = 32 * kMiB;
  constexpr std::uint64_t kPlaces = 8;
  constexpr unsigned kMostReaders = 4;
  if (size_ < kWorthThreads) return 1;
  for (std::uint64_t i = 0; i < kPlaces; ++i) {
    // Not at the end: etcd lets its files grow ahead of what it writes.
    if (!IsCached(fd_.get(), size_ / (kPlaces + 2) * (i + 1))) return 1;
  }
  return std::clamp(std::thread::hardware_concurrency(), 1U, kMostReaders);
}

// The first piece of the kernel's map of a file that reaches into a range; of length 0 when there
// is none. Nothing when the file system keeps no such map. Preallocated blocks, and those that wait
// for their place, are in the map, holes are not (SEEK_HOLE takes preallocated ones for holes).
// Documentation/filesystems/fiemap.rst
std::optional<fiemap_extent> FirstExtent(int fd, std::uint64_t offset, std::uint64_t length) {
  alignas(fiemap) std::array<std::byte, sizeof(fiemap) + sizeof(fiemap_extent)> request{};
  fiemap head{};
  head.fm_start = offset;
  head.fm_length = length;
  head.fm_extent_count = 1;
  std::memcpy(request.data(), &head, sizeof(head));
  if (::ioctl(fd, FS_IOC_FIEMAP, request.data()) != 0) return std::nullopt;
  std::memcpy(&head, request.data(), sizeof(head));
  fiemap_extent extent{};
  if (head.fm_mapped_extents > 0) {
    std::memcpy(&extent, request.data() + sizeof(head), sizeof(extent));
  }
  return extent;
}

std::uint64_t RealFile::unallocated(std::uint64_t offset, std::uint64_t length) const {
  std::uint64_t missing = 0;
  const std::uint64_t end = offset + length;
  for (std::uint64_t at = offset; at < end;) {
    const auto extent = FirstExtent(fd_.get(), at, end - at);
    if (!extent) return 0;
    const std::uint64_t first = std::clamp<std::uint64_t>(extent->fe_logical, at, end);
    const std::uint64_t last =
        std::clamp<std::uint64_t>(extent->fe_logical + extent->fe_length, first, end);
    if (last == first) return missing + (end - at);
    missing += first - at;
    if ((extent->fe_flags & FIEMAP_EXTENT_SHARED) != 0) missing += last - first;
    at = last;
  }
  return missing;
}

// A write during the same tick of the kernel's clock would get the same change time, so this waits
// for the next tick. Some file systems count whole seconds, which is too long to wait for.
std::optional<FileVersion> RealFile::version() const {
  constexpr TimeNs kLongestTick = 20'000'000;
  const auto age = [this] {
    timespec now{};
    (void)::clock_gettime(CLOCK_REALTIME_COARSE, &now);
    return ToNanoseconds(now) - stamp_.changed;
  };
  if (stamp_.changed % kNsPerSecond == 0 && age() < 2 * kNsPerSecond) return std::nullopt;
  for (int waited = 0; age() <= 0 && age() > -kLongestTick; ++waited) {
    if (waited == 100) return std::nullopt;  // The clock stands still.
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return FileVersion{stamp_};
}

// Keeps the disk ahead of a reader that goes through the file in large steps.
void RealFile::FollowReader(const ByteRange& read) const {
  constexpr std::uint64_t kLargeRead = 64 * kKiB;
  constexpr std::uint64_t kLead = 8 * kMiB;
  if (read.length < kLargeRead) return;
  const std::uint64_t previous_end = read_end_.exchange(read.end());
  if (read.offset > previous_end || read.end() <= previous_end) {
    prefetched_end_ = 0;
    return;
  }
  if (previous_end == 0) return;
  const std::uint64_t from = std::max(prefetched_end_.load(), read.offset);
  const std::uint64_t until = (read.end() + kLead) / kMiB * kMiB;
  if (until <= from) return;
  prefetched_end_ = until;
  WillRead({from, until - from});
}

}  // namespace

std::unique_ptr<ReadableFile> MakeRealFile(UniqueFd fd, const struct stat& status,
                                           std::string name) {
  return std::make_unique<RealFile>(std::move(fd), status, std::move(name));
}

// A hint for cached pages costs as much as reading them, and a sample of uncached ones costs a
// request. So samples replace the hints only after a series of hints has proved needless.
void Prefetch(int fd, const ByteRange& range) {
  constexpr unsigned kSeries = 16;
  thread_local unsigned needless_hints = 0;
  for (std::uint64_t at = range.offset; at < range.end(); at += kMiB) {
    const ByteRange piece{at, std::min(kMiB, range.end() - at)};
    const auto is_cached = [&] {
      return IsCached(fd, piece.end() - 1) && IsCached(fd, at + piece.length / 2);
    };
    if (needless_hints == kSeries) {
      if (is_cached()) continue;
      needless_hints = 0;
    }
    RequestPiece(fd, piece);
    needless_hints = is_cached() ? needless_hints + 1 : 0;
  }
}

}  // namespace rescue
