// Why a disk is refused: one row for each reason. Whatever in this library refuses a disk says so with
// a row of this table; the manual's page of errors and the hostile tests read it, too.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

struct Refusal {
  std::string_view code;     // Error::code
  std::string_view meaning;  // "it is a physical volume of LVM"
  std::string_view next;     // what to do, as markup (prose.h)
  // libblkid's words for disks that have this reason, with spaces between; a * stands for anything.
  // None of them is assembled by us: a rescue does not start arrays, and volumes of the same name
  // on several disks must not be mixed up.
  std::string_view formats = {};
  // What --accept header:CODE lets through; empty: nothing does.
  std::string_view acceptable = {};
};

inline constexpr std::string_view kActivate =
    "on a Linux machine with lvm2, run <$vgchange -ay VG>, then run this command again";
inline constexpr std::string_view kHeaderBackup =
    "the LUKS2 header is corrupt or was tampered with, so the disk was not opened. Restore a "
    "header backup on a copy of the disk: <$cryptsetup luksHeaderRestore DEVICE "
    "--header-backup-file BACKUP>; if that fails, use <$dd if=BACKUP of=DEVICE conv=notrunc>";

inline constexpr Refusal kRefusals[] = {
    // What the disk is.
    {"lvm", "the disk is an LVM physical volume",
     "attach the other disks of its volume group, then run `etcd-rescue disks` to list the logical "
     "volumes",
     "LVM2_member"},
    {"lvm-incomplete", "part of the logical volume is on a missing disk",
     "attach the other disks of this volume group", "LVM2_incomplete"},
    {"lvm-doubled", "two attached disks have the same LVM physical volume UUID",
     "[specify which disk to use (<--disk DEVICE>), or ]detach the duplicate disk", "LVM2_doubled"},
    {"lvm-damaged", "the LVM metadata on the disk is corrupt or inconsistent",
     "repair a copy of the disk with lvm2: <$pvck --dump metadata_search DEVICE> lists earlier "
     "versions of the metadata, newest last; <$pvck --dump metadata_search --settings "
     "metadata_offset=OFFSET -f vg.txt DEVICE> extracts one; <$pvck --repair -f vg.txt DEVICE> "
     "restores it",
     "LVM2_damaged"},
    {"lvm-thin", "the volume is an LVM thin volume",
     "on a Linux machine with lvm2 and thin-provisioning-tools, run <$vgchange -ay VG>, then run "
     "this "
     "command again",
     "LVM2_thin"},
    {"lvm-snapshot",
     "the volume is an LVM snapshot (an older state), or it has a snapshot that would be corrupted "
     "by writing to the volume",
     kActivate, "LVM2_snapshot"},
    {"lvm-merging",
     "the volume has a pending LVM merge: booting or running vgchange -ay reverts it to its "
     "snapshot and discards all later writes",
     "to keep the current data, install lvm2 here and run <$lvremove VG/SNAPSHOT>; then run this "
     "command again. Do not boot any machine with this disk until the snapshot is removed",
     "LVM2_merging"},
    {"lvm-moving", "LVM is moving the volume to another disk",
     "on a Linux machine with lvm2, run <$vgchange -ay VG>, then pvmove to finish the move; then "
     "run "
     "this command again",
     "LVM2_pvmove"},
    {"lvm-shared", "the volume group is shared, so another machine may be using it",
     "make sure that no other machine uses the volume group; then, on a Linux machine with lvm2, "
     "run <$vgchange --config global/use_lvmlockd=1 --lock-type none --lock-opt force VG>",
     "LVM2_shared"},
    {"lvm-kind", "only LVM itself can activate this type of logical volume", kActivate, "LVM2_*"},
    {"partition-bounds", "the partition extends beyond its disk or overlaps another partition",
     "compare this disk's size with that of the original disk (<$sfdisk -l DEVICE>); if this copy "
     "is "
     "truncated, copy the disk again",
     "bad_partition"},
    {"raid", "the disk is a member of a RAID array",
     "assemble the array with <$mdadm --assemble --scan --readonly>[, then use <--disk> /dev/mdN]; "
     "before apply, run <$mdadm --readwrite /dev/mdN>",
     "*_raid_member DM_*"},
    {"raid-half", "a member of this RAID 1 array is missing, or was used without the other member",
     "attach all disks of the array[; if only one is left, copy it to another device, run <$mdadm "
     "--assemble --run /dev/md127 COPY>, then use <--disk> /dev/md127]",
     "raid_half"},
    {"drbd", "the disk is one side of a DRBD mirror, and the other side may have newer data",
     "on a machine where the DRBD resource is configured, run drbdadm up RESOURCE and drbdadm "
     "primary RESOURCE[; then use <--disk> /dev/drbdN]",
     "drbd*"},
    {"luks1", "the disk uses LUKS1, and only LUKS2 is supported",
     "on a Linux machine, run <$cryptsetup open DEVICE etcd>[, then use <--disk> /dev/mapper/etcd] "
     "(for Constellation, attach the state disk instead, which uses LUKS2)",
     "LUKS1 crypto_LUKS"},
    {"bitlocker", "the disk is encrypted with BitLocker",
     "etcd nodes do not use BitLocker; run `etcd-rescue disks` to list the other disks",
     "BitLocker"},
    {"zfs", "the disk is a member of a ZFS pool",
     "on a machine with ZFS, run <$zpool import -f POOL>[, then pass etcd's directory in the pool "
     "to "
     "<--data-dir>]",
     "zfs_member"},
    {"bcache", "the disk is a bcache device",
     "also attach the cache device, which may hold the newest data[; when both are registered with "
     "bcache, use <--disk> /dev/bcacheN]",
     "bcache"},
    {"swap", "the disk is swap space", "run `etcd-rescue disks` to list the other disks", "swap"},
    {"suspended",
     "the disk's machine is hibernated: resuming that machine will corrupt anything that is "
     "written to the disk now",
     "boot the hibernated machine once with the kernel option noresume; if it does not boot, erase "
     "the hibernation image with <$mkswap DEVICE>",
     "swsuspend"},
    {"older-image",
     "this disk image is outdated: its virtual machine wrote later changes to an overlay image",
     "convert the newest image to a raw image with <$qemu-img convert -O raw NEWEST disk.img>[; "
     "then "
     "use <--disk> disk.img]",
     "older_image"},
    {"virtual-disk", "the file is a virtual disk in a hypervisor's own format",
     "convert the file to a raw image with <$qemu-img convert -O raw DEVICE disk.img>[; then use "
     "<--disk> disk.img]",
     "qcow2 qed vmdk vhd vhdx vdi"},
    {"packed-disk", "the file is compressed or is an archive",
     "unpack the file (tar -xkf, gunzip, unxz, unzstd, bunzip2, unzip, 7z x)[, then pass the "
     "result "
     "to <--disk>]",
     "tar gzip xz zstd bzip2 zip 7z lz4"},
    {"proxmox-backup", "the file is a Proxmox backup",
     "on a Proxmox host, run <$vma extract DEVICE DIRECTORY>[; then pass the disk image in "
     "DIRECTORY "
     "to <--disk>]",
     "vma"},
    {"vmfs", "the disk contains a VMware VMFS datastore",
     "attach the virtual disk that is stored in the datastore", "VMFS*"},
    {"partition-table", "the partition table is empty or corrupt",
     "run <$sfdisk --list DEVICE> to see what is left of the partition table; to find lost "
     "partitions, run testdisk on a copy of the disk"},
    {"file-system-unsupported", "the disk has an unsupported file system",
     "[mount the file system yourself and use <--data-dir>]; etcd-rescue opens only LUKS2, ext2 to "
     "ext4, xfs and btrfs"},
    {"not-luks", "no known format was found on the disk",
     "run `etcd-rescue disks` to list the other disks; if this is the right disk, its first "
     "sectors are lost: run testdisk on a copy to recover its partitions"},
    // The LUKS2 header as a whole.
    {"header-truncated", "the disk ends in the middle of its LUKS2 header",
     "copy the whole disk again, because this copy is truncated"},
    {"header-damaged", "both copies of the LUKS2 header are corrupt", kHeaderBackup},
    {"header-json", "the JSON in the LUKS2 header is corrupt or ambiguous", kHeaderBackup},
    {"header-changed", "the LUKS2 header changed after it was checked",
     "stop the other program that writes to this disk, then run this command again"},
    // What the LUKS2 header says.
    {"null-cipher-keyslot", "a key slot is not encrypted, so any secret would open it",
     kHeaderBackup},
    {"null-cipher-segment",
     "the data segment is not encrypted, so data would be read and written as plain text",
     kHeaderBackup},
    {"foreign-keyslot", "a LUKS2 key slot has unexpected parameters", kHeaderBackup},
    {"foreign-segment", "the LUKS2 data segment has unexpected parameters", kHeaderBackup},
    {"foreign-digest", "the digest of the volume key has unexpected parameters", kHeaderBackup},
    {"foreign-flag", "the LUKS2 header sets an unexpected activation flag", kHeaderBackup},
    {"foreign-requirement",
     "the LUKS2 header shows an unfinished re-encryption, or an attack that imitates one",
     "if a re-encryption was started, finish it on a copy of the disk with <$cryptsetup reencrypt "
     "--resume-only DEVICE>; otherwise compare the LUKS2 header with a header backup"},
    {"foreign-field",
     "the LUKS2 header has unknown fields",
     kHeaderBackup,
     {},
     "LUKS2 header fields that neither etcd-rescue nor the node recognises"},
    {"foreign-token",
     "the LUKS2 header has an unexpected token",
     kHeaderBackup,
     {},
     "tokens other than Constellation's"},
    {"header-padding",
     "the LUKS2 header has data in an area that must contain only zeros",
     kHeaderBackup,
     {},
     "data in LUKS2 header areas that should contain only zeros"},
    {"kdf-cost",
     "the key derivation cost of a key slot is outside the allowed range",
     kHeaderBackup,
     {},
     "key slots with an unusually high or low key derivation cost"},
    {"header-bounds", "an area in the LUKS2 header is out of bounds or overlaps another area",
     kHeaderBackup},
    {"bad-uuid", "the LUKS2 header has an invalid UUID", kHeaderBackup},
    {"no-keyslots", "the LUKS2 header has no key slots", kHeaderBackup},
    {"several-segments", "the LUKS2 header does not have exactly one data segment", kHeaderBackup},
    // What is inside.
    {"activation-failed", "the kernel or libcryptsetup failed to open the encrypted disk",
     "run modprobe -a dm-crypt dm-integrity xts authenc hmac, then run this command again; also "
     "check the kernel log (dmesg), and that libcryptsetup is 2.4 or later"},
    {"table-mismatch", "the kernel's device-mapper table does not match the LUKS2 header",
     "report this error with your kernel and cryptsetup versions (the volume has been closed)[. To "
     "skip the device-mapper check, open a copy of the disk with <$cryptsetup open DEVICE etcd>, "
     "then "
     "use <--disk> /dev/mapper/etcd]"},
    {"no-file-system", "no supported file system was found on the volume",
     "do not boot the node with this disk, because the node would create a new file system. The "
     "LUKS2 header may be from another disk: on a copy of this disk, restore the right header with "
     "<$cryptsetup luksHeaderRestore DEVICE --header-backup-file BACKUP>"},
    {"file-system-damaged", "the start of the file system is corrupt",
     "copy the disk first; then run <$e2fsck -y DEVICE> for ext4, <$xfs_repair DEVICE> for xfs, or "
     "<$btrfs rescue super-recover -y DEVICE>",
     "damaged_*"},
    {"btrfs-parts", "the disk is part of a btrfs file system that spans several disks",
     "attach all of the disks to a Linux machine, run btrfs device scan, mount one of the disks[, "
     "then pass the data directory to <--data-dir>]"},
    {"file-system-bounds", "the file system is larger than its disk",
     "copy the whole disk again (nothing was mounted); if the original is gone, extend a copy to "
     "the size of the file system with truncate -s SIZE COPY (the missing part reads as zeros, and "
     "etcd's checksums show whether data was lost)"},
    {"mount-failed", "the kernel failed to mount the file system",
     "check the kernel log (dmesg) for the reason, which may be a feature that this kernel lacks; "
     "if the log reports corruption, repair a copy of the disk: run e2fsck -y COPY for ext4 or "
     "xfs_repair COPY for xfs"},
};

// A row by its code; a code that is not there does not compile.
class Reason {
 public:
  consteval Reason(const char* code)  // NOLINT(google-explicit-constructor)
      : row_(std::ranges::find(kRefusals, std::string_view(code), &Refusal::code)) {
    if (row_ == std::end(kRefusals)) throw "no such refusal";
  }
  explicit constexpr Reason(const Refusal& row) : row_(&row) {}
  const Refusal& row() const { return *row_; }

 private:
  const Refusal* row_;
};

// kVolumeRefused; `message` says what was done to which disk, and what stood in the way.
Error ErrorFor(Reason reason, std::string message);
std::unexpected<Error> RefuseDisk(Reason reason, std::string message);
// The row that libblkid's word belongs to; nullptr for none.
const Refusal* RefusalOfFormat(std::string_view word);

// What --accept header:CODE can let through. Errors: kUsage "unknown-accept".
Status CheckAcceptable(std::string_view code);
std::vector<std::string_view> AcceptableCodes();

}  // namespace rescue::disk
