// Images of virtual machines' disks that go on where another one stops: overlays, deltas,
// differencing disks. What lies below has the data of the day when the newer one was begun, and a
// write to it ruins that.
#pragma once

#include "rescue/unlock/disk/find.h"

namespace rescue::disk {

// The newest image beside this one that goes on with it; "" when none does.
std::string NewerImage(const std::string& image);

// Makes `disk`, which is on this image, one that is not opened when there is a newer one.
void RefuseOlderImage(const std::string& image, FoundDisk& disk);

}  // namespace rescue::disk
