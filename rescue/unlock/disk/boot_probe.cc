#include "rescue/unlock/disk/boot_probe.h"

#include <blkid/blkid.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

#include "rescue/unlock/disk/direct_file.h"
#include "rescue/unlock/disk/superblock.h"

namespace rescue::disk {
namespace {

// libblkid reads up to 2 MiB before the end. The sectors further ahead are never read, and on a
// cloud disk it would take half an hour to write 50 GiB of them.
constexpr std::uint64_t kProbedEnd = 8 * kMiB;

}  // namespace

Result<std::uint64_t> InitializeVolumeEnd(const std::string& device, std::string_view file_system,
                                          std::uint64_t sector_size) {
  const UniqueFd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  std::uint64_t size = 0;
  if (!fd || ::ioctl(fd.get(), BLKGETSIZE64, &size) != 0) return FailErrno("open", device, errno);
  ASSIGN_OR_RETURN(const ClaimedSize claimed, ReadClaimedSize(fd.get(), file_system));
  if (claimed.block_bytes == 0 || claimed.blocks > size / claimed.block_bytes) return 0;
  const std::uint64_t used = claimed.block_bytes * claimed.blocks;
  const std::uint64_t first = std::max(used, size - std::min(size, kProbedEnd));
  const std::uint64_t start = (first + sector_size - 1) / sector_size * sector_size;
  if (start >= size) return 0;
  const ByteRange end{start, size - start};
  ASSIGN_OR_RETURN(const DirectFile volume, DirectFile::Open(device, "the end of the volume",
                                                             sector_size, /*is_writable=*/true));
  ASSIGN_OR_RETURN(const bool is_uninitialized, volume.FailsCheck(end));
  if (!is_uninitialized) return 0;
  RETURN_IF_ERROR(volume.WriteZeros(end));
  return end.length;
}

std::string WhyBootProbeFails(const std::string& device) {
  constexpr int kAmbiguous = -2;
  const std::unique_ptr<blkid_struct_probe, void (*)(blkid_probe)> probe(
      blkid_new_probe_from_filename(device.c_str()), blkid_free_probe);
  if (!probe || blkid_probe_enable_superblocks(probe.get(), 1) != 0) {
    return "the volume cannot be opened";
  }
  const int found = blkid_do_safeprobe(probe.get());
  if (found == 0) return {};
  if (found == kAmbiguous) return "the volume has the signatures of several formats";
  return found < 0 ? "a sector that it probes cannot be read" : "it finds no file system";
}

}  // namespace rescue::disk
