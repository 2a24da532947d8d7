// The directories that `rejoin` creates in a data directory, so that other commands can recognize
// an interrupted run.
#pragma once

#include "rescue/base/file.h"

namespace rescue::datadir {

// Followed by a number. The old member/ is moved into this directory.
inline constexpr std::string_view kBeforeRejoin = "before-rejoin-";
// A file in that directory that exists until the new member has been verified.
inline constexpr std::string_view kRejoinMarker = "unfinished";

// Returns the directories that contain a marker, oldest first.
std::vector<std::string> FindUnfinishedRejoins(const FileView& data);

inline bool HasUnfinishedRejoin(const FileView& data) {
  return !FindUnfinishedRejoins(data).empty();
}

}  // namespace rescue::datadir
