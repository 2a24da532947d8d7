// What lies on disks without the kernel showing it: partitions of an image file, volumes of LVM,
// one on the other. They are read through what they lie on; nothing is mapped for a look.
#pragma once

#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/find.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {

// Fills in what is on a disk, and says what it is good for. `in_use`: by whom; empty: by nobody.
void Judge(Content inside, const std::string& in_use, FoundDisk& disk);

// Takes over what its table says about a partition.
void NameBy(const Partition& entry, FoundDisk& disk);

// Makes it one that cannot be opened as it is: by its row in kRefusals, which may have a better
// next step than that for all.
void Refuse(FoundDisk& disk, std::string word, std::string why, Prose next = {});

// Puts what lies on these disks behind them, and partitions in the place of their disk. Of disks
// that are copies of each other, the one at (or on) the path `named` counts; without it, none does.
// `replace` gets new volumes of LVM before anybody looks at them.
using ReplaceVolumes = std::function<void(std::vector<FoundDisk>& volumes)>;
void AddVolumes(std::vector<FoundDisk>& disks, std::string_view named = {},
                const ReplaceVolumes& replace = {});

// Not of what a LUKS2 disk opens to. Errors: kOther "io".
Result<ReadAt> OpenReader(const FoundDisk& disk);
// The LUKS2 disk that it is, or lies on; of several the first, or the one with this UUID. Null:
// there is none.
const FoundDisk* LuksDiskOf(const FoundDisk& disk, std::string_view uuid = {});
// Its whole header, as ReadHeader of a device.
Result<Header> ReadHeader(const FoundDisk& disk);
// A file as large as the disk that has its first bytes, and zeros; or the disk itself.
Result<UniqueFd> OpenStart(const FoundDisk& disk, std::uint64_t reach);

}  // namespace rescue::disk
