// Tells a disk from a copy that is later attached under the same name.
#pragma once

#include "rescue/unlock/disk/find.h"

namespace rescue::disk {

// Returns a text that changes if the disk is attached again, or if its image file is written to.
std::string IdentifyAttachment(const FoundDisk& disk);

}  // namespace rescue::disk
