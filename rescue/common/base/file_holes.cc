#include "rescue/common/base/file_holes.h"

#include <unistd.h>

#include <cerrno>

namespace rescue {

std::uint64_t FindTrailingHole(const ReadableFile& file, std::uint64_t from) {
  const int fd = file.descriptor();
  while (fd >= 0 && from < file.size()) {
    const off_t data = ::lseek(fd, static_cast<off_t>(from), SEEK_DATA);
    if (data < 0) return errno == ENXIO ? from : file.size();
    const off_t hole = ::lseek(fd, data, SEEK_HOLE);
    if (hole <= data) break;
    from = static_cast<std::uint64_t>(hole);
  }
  return file.size();
}

}  // namespace rescue
