// Why a disk is refused: one row for each reason. Whatever in this library refuses a disk says so with
// a row of this table; the manual's page of errors and the hostile tests read it, too.
#pragma once

#include "rescue/base/base.h"

namespace rescue::disk {

struct Refusal {
  std::string_view code;     // Error::code
  std::string_view meaning;  // "it is a physical volume of LVM"
  std::string_view next;     // what to do
  // libblkid's words for disks that have this reason, with spaces between; a * stands for anything.
  // None of them is assembled by us: a rescue does not start arrays, and volumes of the same name
  // on several disks must not be mixed up.
  std::string_view formats = {};
  // What --accept header:CODE lets through; empty: nothing does.
  std::string_view acceptable = {};
};

inline constexpr std::string_view kActivate =
    "on a Linux machine with lvm2: vgchange -ay VG, then run this again";
inline constexpr std::string_view kHeaderBackup =
    "nothing was opened: the header was damaged, or somebody who can write to the disk changed it. "
    "On a copy of the disk, put a backup of its own header back: cryptsetup luksHeaderRestore "
    "DEVICE --header-backup-file BACKUP; where it refuses that, dd if=BACKUP of=DEVICE "
    "conv=notrunc";

inline constexpr Refusal kRefusals[] = {
    // What the disk is.
    {"lvm", "it is a physical volume of LVM",
     "attach the other disks of its group, too: `etcd-rescue disks` lists the volumes on them",
     "LVM2_member"},
    {"lvm-incomplete", "a part of the volume lies on a disk that is missing",
     "attach the other disks of this volume group, too", "LVM2_incomplete"},
    {"lvm-doubled", "two of the attached disks say that they are the same one",
     "name the disk that is meant (--disk DEVICE), or detach the copy", "LVM2_doubled"},
    {"lvm-damaged", "LVM's metadata on it is damaged, or means what cannot be",
     "on a copy of the disk, with lvm2: pvck --dump metadata_search DEVICE lists former texts, the "
     "newest last; pvck --dump metadata_search --settings metadata_offset=OFFSET -f vg.txt DEVICE "
     "takes one out, and pvck --repair -f vg.txt DEVICE puts it in force",
     "LVM2_damaged"},
    {"lvm-thin", "it is a thin volume of LVM",
     "on a Linux machine with lvm2 and thin-provisioning-tools: vgchange -ay VG, then run this "
     "again",
     "LVM2_thin"},
    {"lvm-snapshot", "it has a snapshot, which a write would damage, or is one: an older state",
     kActivate, "LVM2_snapshot"},
    {"lvm-merging",
     "it waits for a merge: a start of the machine, and vgchange -ay, first take it back to its "
     "snapshot, and what was written since is gone",
     "to keep what is there now, install lvm2 here: lvremove VG/SNAPSHOT; then run this again. "
     "Until then start no machine with this disk",
     "LVM2_merging"},
    {"lvm-moving", "LVM is moving it to another disk",
     "on a Linux machine with lvm2: vgchange -ay VG, then pvmove, which goes on with that; then "
     "run this again",
     "LVM2_pvmove"},
    {"lvm-shared", "its volume group is shared: another machine may be using it now",
     "make sure that none does; then on a Linux machine with lvm2: vgchange --config "
     "global/use_lvmlockd=1 --lock-type none --lock-opt force VG",
     "LVM2_shared"},
    {"lvm-kind", "only LVM itself puts this kind of volume together", kActivate, "LVM2_*"},
    {"partition-bounds", "the partition lies outside of its disk, or over another one",
     "compare with the disk's size on its machine (sfdisk -l DEVICE): of a copy that was cut off, "
     "make another one",
     "bad_partition"},
    {"raid", "it is a member of a RAID",
     "assemble it and name the array: mdadm --assemble --scan --readonly, then --disk /dev/mdN; "
     "before apply: mdadm --readwrite /dev/mdN",
     "*_raid_member DM_*"},
    {"raid-half", "a half of this RAID 1 is missing, or was used without the other",
     "attach all of its disks; where one is all that there is, copy it to another device, and "
     "assemble the array from that: mdadm --assemble --run /dev/md127 COPY, then --disk /dev/md127",
     "raid_half"},
    {"drbd", "it is one half of a DRBD mirror, and the other may have newer data",
     "on a machine that has this resource: drbdadm up RESOURCE, drbdadm primary RESOURCE; then "
     "--disk /dev/drbdN",
     "drbd*"},
    {"luks1", "it has LUKS1, which has no tokens and no integrity",
     "on a Linux machine: cryptsetup open DEVICE etcd, then name --disk /dev/mapper/etcd "
     "(Constellation's state disks are LUKS2: attach the state disk itself)",
     "LUKS1 crypto_LUKS"},
    {"bitlocker", "it has BitLocker",
     "no etcd node writes it: `etcd-rescue disks` lists the others", "BitLocker"},
    {"zfs", "it is a member of a ZFS pool",
     "on a machine with ZFS: zpool import -f POOL, then --data-dir with the directory in it",
     "zfs_member"},
    {"bcache", "it is a bcache device",
     "attach its cache, too, which may have the newest data; when both are registered, name the "
     "cached device: --disk /dev/bcacheN",
     "bcache"},
    {"swap", "it is swap space", "`etcd-rescue disks` lists the others", "swap"},
    {"suspended",
     "the machine was suspended to disk: it would go on with the file systems that it remembers, "
     "and break what was written since",
     "start that machine once with the kernel option noresume; where it does not start, make its "
     "swap space forget: mkswap DEVICE",
     "swsuspend"},
    {"older-image",
     "the machine went on in a newer image, which lies over this one: here is only what it had "
     "before",
     "make a plain image of the newest one: qemu-img convert -O raw NEWEST disk.img; then --disk "
     "disk.img",
     "older_image"},
    {"virtual-disk", "it is a virtual disk in its hypervisor's format",
     "make a plain image of it: qemu-img convert -O raw DEVICE disk.img; then --disk disk.img",
     "qcow2 qed vmdk vhd vhdx vdi"},
    {"packed-disk", "it is a packed file",
     "unpack it (tar -xf, gunzip, unxz, unzstd, bunzip2, unzip, 7z x); then --disk with what comes "
     "out",
     "tar gzip xz zstd bzip2 zip 7z lz4"},
    {"proxmox-backup", "it is a backup of Proxmox",
     "on a machine of Proxmox: vma extract DEVICE FOLDER; then --disk with the disk in FOLDER",
     "vma"},
    {"vmfs", "it has VMware's VMFS", "attach the virtual disk that lies on it", "VMFS*"},
    {"partition-table", "its partition table is empty or damaged",
     "sfdisk --list DEVICE shows what is left of it; on a copy of the disk, testdisk finds lost "
     "partitions"},
    {"file-system-unsupported", "it has a file system that etcd-rescue does not open",
     "etcd-rescue opens LUKS2 disks, ext2 to ext4, xfs and btrfs; mount others yourself and use "
     "--data-dir"},
    {"not-luks", "nothing that is known is on it",
     "`etcd-rescue disks` lists the others; if this is the right one, its beginning was lost: "
     "testdisk, on a copy, looks for what it was"},
    // The LUKS2 header as a whole.
    {"header-truncated", "the disk ends in the middle of its LUKS2 header",
     "this is only its beginning: copy the disk once more, whole"},
    {"header-damaged", "both copies of the LUKS2 header are damaged", kHeaderBackup},
    {"header-json",
     "the text of the LUKS2 header is damaged, or means different things to different programs",
     kHeaderBackup},
    {"header-changed", "the disk no longer says what was checked",
     "something else writes to this disk: end that, then run this again"},
    // What the LUKS2 header says.
    {"null-cipher-keyslot", "a key slot is not encrypted, and would open with any secret",
     kHeaderBackup},
    {"null-cipher-segment", "the disk's content would be read from, and written to, plain sectors",
     kHeaderBackup},
    {"foreign-keyslot", "a key slot is not what a node writes", kHeaderBackup},
    {"foreign-segment", "the encrypted part is not what a node writes", kHeaderBackup},
    {"foreign-digest", "the proof of the volume key is not what a node writes", kHeaderBackup},
    {"foreign-flag", "it sets a flag that no node sets", kHeaderBackup},
    {"foreign-requirement", "an unfinished re-encryption, or an attack that looks like one",
     "whoever began it ends it, on a copy of the disk: cryptsetup reencrypt --resume-only DEVICE; "
     "if nobody did, compare with a header backup"},
    {"foreign-field",
     "it has fields that are not known",
     kHeaderBackup,
     {},
     "fields that this program and the node do not know"},
    {"foreign-token",
     "it has a token that no node writes",
     kHeaderBackup,
     {},
     "tokens that are not Constellation's"},
    {"header-padding",
     "it holds data where LUKS2 has zeros",
     kHeaderBackup,
     {},
     "data where the header must be zero"},
    {"kdf-cost",
     "a key slot takes more, or less, work than any node writes",
     kHeaderBackup,
     {},
     "key slots that take more, or less, work than any node writes"},
    {"header-bounds", "something lies outside of the disk, or over something else", kHeaderBackup},
    {"bad-uuid", "its UUID is not one", kHeaderBackup},
    {"no-keyslots", "it has no key slots", kHeaderBackup},
    {"several-segments", "it has more than one encrypted part, or none", kHeaderBackup},
    // What is inside.
    {"activation-failed", "the kernel, or libcryptsetup, does not open it",
     "modprobe -a dm-crypt dm-integrity xts authenc hmac, then run this again; the kernel's log "
     "(dmesg) says more, and libcryptsetup has to be 2.4 or later"},
    {"table-mismatch", "the kernel opened it in another way than its header says",
     "the volume was closed again; report this with the versions of kernel and cryptsetup. A copy "
     "of the disk can be opened without this check: cryptsetup open DEVICE etcd, then --disk "
     "/dev/mapper/etcd"},
    {"no-file-system", "there is no file system on it that a node would have",
     "do not boot the node with this disk: it would make a new file system. The header may be "
     "another disk's: on a copy, cryptsetup luksHeaderRestore DEVICE --header-backup-file BACKUP "
     "puts a backup of its own back"},
    {"file-system-damaged", "the beginning of its file system is damaged",
     "copy the disk first; then e2fsck -y DEVICE for ext4, xfs_repair DEVICE for xfs, or btrfs "
     "rescue super-recover -y DEVICE",
     "damaged_*"},
    {"btrfs-parts", "it is one of several disks of a btrfs",
     "on a Linux machine with all of them: btrfs device scan, mount one, then name the data "
     "directory with --data-dir"},
    {"file-system-bounds", "its file system claims to be larger than the disk",
     "nothing was mounted: copy the disk once more, whole; where there is no other, make a copy as "
     "long as it claims: truncate -s SIZE COPY (what was cut off reads as zeros, and etcd's own "
     "checksums say whether that matters)"},
    {"mount-failed", "the kernel does not mount its file system",
     "the kernel's log (dmesg) says why; a copy can be mended: e2fsck -y COPY for ext4, xfs_repair "
     "COPY for xfs"},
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
