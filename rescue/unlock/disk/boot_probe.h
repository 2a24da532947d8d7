// The probe with which a node identifies its volume at boot, and what that probe needs.
//
// systemd-makefs and udev let libblkid try every format, and several formats lie at the end of a
// device. On a larger copy of a disk, dm-integrity extends the volume over sectors that were never
// written. They fail their integrity check, the probe fails, and the node does not boot.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

// Writes zeros to the end of a volume with integrity protection, if that is outside the file system
// and fails its check. Returns the number of bytes written.
Result<std::uint64_t> InitializeVolumeEnd(const std::string& device, std::string_view file_system,
                                          std::uint64_t sector_size);

// Returns why the probe fails, or an empty string.
std::string WhyBootProbeFails(const std::string& device);

}  // namespace rescue::disk
