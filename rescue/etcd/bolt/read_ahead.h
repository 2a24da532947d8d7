// Turns reads of single pages into few large requests to the disk.
#pragma once

#include "rescue/common/base/file.h"

namespace rescue::bolt {

// Announces pages to the file shortly before they are read.
class ReadAhead {
 public:
  // `pages` may be in any order, and may be invalid.
  ReadAhead(const ReadableFile& file, std::uint64_t page_size, std::vector<std::uint64_t> pages);

  // To be called before each page is read, in ascending order.
  void Reach(std::uint64_t page);
  // For a few pages that are read in any order.
  void AnnounceAll();
  // The number of separate parts of the file that hold the pages.
  std::size_t runs() const { return runs_.size(); }

 private:
  const ReadableFile& file_;
  std::uint64_t page_size_;
  std::vector<ByteRange> runs_;  // ascending; what was announced is cut off
  std::size_t next_ = 0;
};

}  // namespace rescue::bolt
