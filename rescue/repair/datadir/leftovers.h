// Measures what is stored in and beside a data directory.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

struct MeasuredPath {
  std::string path;
  std::uint64_t bytes = 0;
  TimeNs modified = 0;  // the newest time of a file
};

// Adds up a file, or everything below a directory. What cannot be read is left out.
MeasuredPath MeasurePath(const FileView& files, const std::string& path);

// Returns the undo journals and the copies that were set aside, of a directory on this machine.
std::vector<MeasuredPath> ListLeftovers(const Target& target);

}  // namespace rescue::datadir
