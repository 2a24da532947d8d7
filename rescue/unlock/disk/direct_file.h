// Reads and writes that bypass the page cache, on a volume with integrity protection.
//
// Through the cache, every failure is EIO. A direct read reports EILSEQ if the disk has delivered
// the sector and its checksum is wrong. That tells a corrupt sector, which no retry and no copy of
// the disk will repair, from an I/O error, which may pass.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::disk {

class DirectFile {
 public:
  // `path` is a block device or a regular file, and `name` is how errors call it.
  static Result<DirectFile> Open(const std::string& path, std::string name,
                                 std::uint64_t sector_size, bool is_writable);

  // Whether any of these whole sectors fails its integrity check. Any other failure is an error.
  Result<bool> FailsCheck(const ByteRange& sectors) const;
  // Returns the sectors of the first `size` bytes that fail the check each time, merged into ranges.
  Result<std::vector<ByteRange>> FindCorruptSectors(std::uint64_t size) const;
  // Reads no sector but those that hold the bytes. The count is short only at the end of the file.
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const;
  // Durably overwrites whole sectors. A regular file keeps its size and its modification time.
  Status WriteZeros(const ByteRange& sectors) const;

 private:
  DirectFile(UniqueFd fd, std::string name, std::uint64_t sector_size)
      : fd_(std::move(fd)), name_(std::move(name)), sector_size_(sector_size) {}

  UniqueFd fd_;
  std::string name_;
  std::uint64_t sector_size_;
};

}  // namespace rescue::disk
