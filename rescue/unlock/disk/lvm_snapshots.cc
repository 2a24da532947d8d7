#include "rescue/unlock/disk/content.h"
#include "rescue/unlock/disk/lvm.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::disk {
namespace {

std::string NameOf(const LvmGroup& group, const std::string& volume) {
  return ShellWord(fmt::format("{}/{}", group.name, volume));
}

// Both ways were tried with lvm2 2.03.16, on groups that were not active.
Error RefuseMerging(const LvmGroup& group, const LvmVolume& volume) {
  Error error =
      ErrorFor("lvm-merging",
               fmt::format("{} has a pending LVM merge: activating it (by booting, or with "
                           "vgchange -ay) reverts it to snapshot {} and discards all later writes",
                           NameOf(group, volume.name), Printable(volume.merges, 80)));
  if (!volume.kind.empty()) {
    FillIn(error.hint, "lvremove VG/SNAPSHOT",
           "vgcfgbackup -f vg.txt VG && sed -i '/merge = /d' vg.txt && vgcfgrestore --force -f "
           "vg.txt VG && vgchange -ay VG");  // lvremove refuses a thin one
  }
  FillIn(error.hint, "VG/SNAPSHOT", NameOf(group, volume.merges));
  FillIn(error.hint, " VG", " " + ShellWord(group.name));
  return error;
}

}  // namespace

std::optional<Error> RefuseWriting(const LvmGroup& group, const LvmVolume& volume) {
  if (!volume.merges.empty()) return RefuseMerging(group, volume);
  if (volume.kind.empty() && volume.snapshot.empty()) return std::nullopt;
  // The way to it is to activate the group, and with that another one that waits.
  const auto waiting = std::ranges::find_if(
      group.volumes, [](const LvmVolume& other) { return !other.merges.empty(); });
  if (waiting != group.volumes.end()) return RefuseMerging(group, *waiting);
  if (volume.snapshot.empty()) return std::nullopt;
  const std::string name = NameOf(group, volume.name);
  Error error =
      ErrorFor("lvm-snapshot", fmt::format("{} has the LVM snapshot {}, and writing to the volume "
                                           "without LVM would corrupt that snapshot",
                                           name, Printable(volume.snapshot, 80)));
  NameVolume(":" + name, error.hint);
  return error;
}

}  // namespace rescue::disk
