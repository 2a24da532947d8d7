// A disk as the place of a rescue: its header is checked, its key is found once, and its file system
// is open on an overlay in memory until something is written.
#pragma once

#include "rescue/repair/pipeline/place.h"

namespace rescue::session {

Result<std::unique_ptr<Place>> DiskPlace(const Context& context);

}  // namespace rescue::session
