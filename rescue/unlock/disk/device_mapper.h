// The few device-mapper calls that libcryptsetup does not make for us. Works with udev (waits for
// it) and without (libdevmapper makes the nodes below /dev/mapper itself; DM_DISABLE_UDEV=1 forces
// that).
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::disk {

// One line of a mapping's table or status.
struct MappingLine {
  std::uint64_t start = 0;   // sectors of 512 bytes
  std::uint64_t length = 0;  // sectors
  std::string target;        // "crypt", "integrity", "snapshot"
  // The target's words. A key that the kernel shows in hexadecimal is replaced by "key:<bytes>"
  // before it gets here.
  std::string words;
};

struct Mapping {
  dev_t device = 0;
  bool read_only = false;
  std::vector<MappingLine> lines;
};

// True when the kernel's device-mapper answers; else kRefused "no-device-mapper".
Status CheckDeviceMapper();

// Maps `name` by a table of ours. Returns the new device's path.
Result<std::string> CreateMapping(const std::string& name, const std::vector<MappingLine>& table);
Status RemoveMapping(const std::string& name);
Result<Mapping> ReadTable(const std::string& name);
Result<Mapping> ReadStatus(const std::string& name);
// All mappings of the machine.
Result<std::vector<std::string>> ListMappings();

std::string MappingPath(const std::string& name);

// A view: the disk as a snapshot whose changes stay in memory. Everything above it (dm-integrity,
// ext4) may replay its journals without a byte of the disk changing; a plain read-only mapping
// cannot show a crashed disk at all.

// A part of a view, with the store of its changes. The kernel splits reads at the size of a chunk,
// and stores a whole chunk for each write.
struct ViewPart {
  std::uint64_t size = 0;        // bytes
  std::uint64_t chunk_size = 0;  // bytes
  LoopDevice store;
};
// Divides a disk of `size` bytes. Its first `sequential_bytes` are always read and written in large
// pieces, and get large chunks. Errors: kRefused "not-enough-memory", "no-loop-device".
Result<std::vector<ViewPart>> MakeViewParts(std::uint64_t size, std::uint64_t sequential_bytes);
// Maps the view of `origin`; gives its path. Errors: kOther "device-mapper".
Result<std::string> CreateView(const std::string& name, dev_t origin,
                               std::span<const ViewPart> parts);
// Bytes of its stores that are in use. Errors: kRefused "view-full".
Result<std::uint64_t> UsageOf(const std::string& view);

}  // namespace rescue::disk
