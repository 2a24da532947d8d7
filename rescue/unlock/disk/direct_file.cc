#include "rescue/unlock/disk/direct_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace rescue::disk {
namespace {

constexpr std::uint64_t kDirectChunk = kMiB;
// A cable or a controller can also corrupt a sector on its way.
constexpr int kCheckAttempts = 3;

using DirectBuffer = AlignedBuffer<4096>;  // as direct I/O needs it

// Returns the count, or errno.
std::expected<std::size_t, int> ReadDirectly(int fd, std::uint64_t offset, DirectBuffer& buffer) {
  while (true) {
    const std::span<std::byte> into = buffer.bytes();
    const ssize_t got = ::pread(fd, into.data(), into.size(), static_cast<off_t>(offset));
    if (got >= 0) return static_cast<std::size_t>(got);
    if (errno != EINTR) return std::unexpected(errno);
  }
}

}  // namespace

Result<DirectFile> DirectFile::Open(const std::string& path, std::string name,
                                    std::uint64_t sector_size, bool is_writable) {
  UniqueFd fd(::open(path.c_str(), (is_writable ? O_RDWR : O_RDONLY) | O_DIRECT | O_CLOEXEC));
  if (!fd) return FailErrno("open", name, errno);
  return DirectFile(std::move(fd), std::move(name), sector_size);
}

Result<bool> DirectFile::FailsCheck(const ByteRange& sectors) const {
  DirectBuffer buffer(sectors.length);
  const auto got = ReadDirectly(fd_.get(), sectors.offset, buffer);
  if (!got && got.error() != EILSEQ) return FailErrno("read", name_, got.error());
  return !got;
}

Result<std::vector<ByteRange>> DirectFile::FindCorruptSectors(std::uint64_t size) const {
  std::vector<ByteRange> corrupt;
  for (std::uint64_t start = 0; start < size; start += kDirectChunk) {
    ASSIGN_OR_RETURN(const bool is_suspect, FailsCheck({start, kDirectChunk}));
    const std::uint64_t end = is_suspect ? std::min(size, start + kDirectChunk) : start;
    for (std::uint64_t sector = start; sector < end; sector += sector_size_) {
      bool fails = true;
      for (int attempt = 0; attempt < kCheckAttempts && fails; ++attempt) {
        ASSIGN_OR_RETURN(fails, FailsCheck({sector, sector_size_}));
      }
      if (!fails) continue;
      if (corrupt.empty() || corrupt.back().end() != sector) corrupt.push_back({sector, 0});
      corrupt.back().length += sector_size_;
    }
  }
  return corrupt;
}

Result<std::size_t> DirectFile::ReadAt(std::uint64_t offset, std::span<std::byte> into) const {
  const std::uint64_t skipped = offset % sector_size_;
  DirectBuffer buffer((skipped + into.size() + sector_size_ - 1) / sector_size_ * sector_size_);
  const auto got = ReadDirectly(fd_.get(), offset - skipped, buffer);
  if (!got) return FailErrno("read", name_, got.error());
  const std::size_t count = std::min(into.size(), *got - std::min(*got, skipped));
  std::ranges::copy(buffer.bytes().subspan(skipped, count), into.begin());
  return count;
}

Status DirectFile::WriteZeros(const ByteRange& sectors) const {
  struct stat before{};
  if (::fstat(fd_.get(), &before) != 0) return FailErrno("write", name_, errno);
  DirectBuffer zeros(std::min(sectors.length, kDirectChunk));
  for (std::uint64_t at = sectors.offset; at < sectors.end();) {
    const ssize_t put =
        ::pwrite(fd_.get(), zeros.bytes().data(), std::min(sectors.end() - at, kDirectChunk),
                 static_cast<off_t>(at));
    if (put < 0 && errno == EINTR) continue;
    if (put <= 0) return FailErrno("write", name_, put == 0 ? EIO : errno);
    at += static_cast<std::uint64_t>(put);
  }
  if (S_ISREG(before.st_mode)) {
    const bool has_grown = sectors.end() > static_cast<std::uint64_t>(before.st_size);
    const std::array<timespec, 2> times = {before.st_atim, before.st_mtim};
    if ((has_grown && ::ftruncate(fd_.get(), before.st_size) != 0) ||
        ::futimens(fd_.get(), times.data()) != 0) {
      return FailErrno("write", name_, errno);
    }
  }
  if (::fsync(fd_.get()) != 0) return FailErrno("sync", name_, errno);
  return {};
}

}  // namespace rescue::disk
