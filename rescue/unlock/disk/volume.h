// From a checked header to a mounted volume and back to a closed disk.
//
//   kView, kScratchView:  disk, read-only <- snapshot in memory <- [integrity] <- crypt <- ext4
//   kReadWrite:           disk <---------------------------------- [integrity] <- crypt <- ext4
//
// A disk without encryption takes the same way without integrity and crypt, and may have xfs.
//
// Needs root and the kernel's dm-crypt, dm-integrity, dm-snapshot and loop. Not thread-safe.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/disk/find.h"
#include "rescue/unlock/disk/header.h"
#include "rescue/unlock/secret/secret.h"

namespace rescue::disk {

// The volume key, found once; it opens the view and later the disk without paying argon2id again.
struct Unlocked {
  std::shared_ptr<const SecretBytes> volume_key;
  int key_slot = 0;
  int tried = 0;               // key slots
  int token = -1;              // that gave the key; -1: a secret did
  bool own_data_only = false;  // secret::MasterSecret
};

// Tries one key after the other. Works on the in-memory copy of a checked header alone; no device
// is touched. Errors (kCannotUnlock): "wrong-secret" (names the UUID and how many key slots were
// tried), "disk-not-initialised" (likewise, and the token says that no secret ever opened it),
// "not-enough-memory" (needs N MiB, has M), "unlock-failed", "kernel-feature-missing".
// `available` (bytes) is the machine's memory by default.
Result<Unlocked> UnlockKey(const Header& header, std::span<const secret::DiskKey> keys,
                           std::optional<std::uint64_t> available = std::nullopt);

// The same with the header's systemd-tpm2 tokens, one after the other, through libcryptsetup's
// plugin, which asks this machine's TPM; `pin` may be null. Errors (kCannotUnlock): "no-token",
// "token-plugin-missing", "no-tpm", "pin-needed" (or wrong), "tpm-lockout", "token-failed".
Result<Unlocked> UnlockWithToken(const Header& header, const SecretBytes* pin);

// What a LUKS2 disk opens with. `header` must have passed CheckHeader for it.
struct LuksKey {
  const Header* header = nullptr;
  const SecretBytes* volume_key = nullptr;
};
// At least one for each LUKS2 disk that a volume lies on; without any it is not encrypted.
using LuksKeys = std::vector<LuksKey>;

enum class Access {
  kView,         // the disk stays byte-identical; mounted read-only, journals replayed in memory
  kScratchView,  // the same, but mounted writable: a rehearsal of apply, forgotten at the end
  kReadWrite,    // the disk itself
};

struct CloseReport {
  std::vector<std::string> closed;  // what was closed, in order: "/run/...", "etcd-rescue-...", ...
  // Of the header area, read again from the disk, and what it was before; nothing: not encrypted.
  std::optional<Sha256Digest> header_digest;
  // What libblkid saw on the volume after it was unmounted; "" when it does not know it any more.
  std::string file_system;
  std::string failed_probe;  // as Volume::failed_probe(), after it was unmounted
  std::string unreadable;    // why that is not known; "" when it is
  // Who has opened the disk since, and must end before it is detached; "" when nobody has.
  std::string used_by;
};

class Volume {
 public:
  // Closes what is still open, as far as that works. Use Close() to hear about it.
  ~Volume();
  Volume(const Volume&) = delete;
  Volume& operator=(const Volume&) = delete;

  const std::string& file_system() const;  // "ext4", "xfs"
  const std::string& mount_point() const;
  // Rooted at the mount point. Must not be used, and no file from it be open, when closing.
  RealFileSystem& files();
  const std::vector<std::string>& notes() const;
  // The bytes of the file system that only root may use.
  std::uint64_t ReadRootReserve() const;
  // The size of the sectors that have an integrity check; 0 if they have none.
  std::uint64_t checked_sector_size() const;
  // Opening has initialized so many bytes at the end of a larger copy (boot_probe.h). On a view,
  // that has happened only in memory.
  std::uint64_t initialized_bytes() const;
  // Why a Constellation node's probe fails on the volume; "" if it works, or for another disk.
  const std::string& failed_probe() const;

  // Makes a kView as writable as a kScratchView. Open files stay valid.
  Status AllowScratchWrites();

  // Fails (kRefused, "view-full") when the store in memory overflowed: what was read since then is
  // not to be trusted. Always well for kReadWrite.
  Status CheckView() const;

  // Flushes, unmounts, closes, and proves it: no mapping, mount or loop device of ours is left, no
  // key in the kernel's keyring, the header area has the same SHA-256 as before. Errors (kOther):
  // "not-sealed" (names what is left, and who holds it), "header-changed", "flush-failed"; kRefused
  // "view-full" (everything is closed, but what was read is not to be trusted).
  // If it `will_reopen`, the comparison of the header is left to that.
  Result<CloseReport> Close(bool will_reopen = false) &&;

 private:
  friend Result<std::unique_ptr<Volume>> OpenVolume(const FoundDisk&, const LuksKeys&, Access,
                                                    Profile);
  struct Parts;
  explicit Volume(std::unique_ptr<Parts> parts);
  std::unique_ptr<Parts> parts_;
};

// Errors: kRefused "disk-in-use",
// "disk-read-only" (kReadWrite only), "no-device-mapper"; kVolumeRefused "header-changed" (the disk
// no longer says what was checked), "table-mismatch" (the kernel mapped something else than what
// was checked), "no-file-system", "file-system-bounds", "mount-failed", "activation-failed",
// "kernel-feature-missing".
// Nothing is left open after an error. Constellation's disks have ext4 only.
Result<std::unique_ptr<Volume>> OpenVolume(const FoundDisk& disk, const LuksKeys& keys,
                                           Access access,
                                           Profile profile = Profile::kConstellation);

// What LUKS2 disks open to, and the volumes of LVM on that, which may reach over to the disks
// `beside` them. Looked at on views; OpenVolume takes each with the same keys. Errors as above.
Result<std::vector<FoundDisk>> FindVolumesInside(const std::vector<FoundDisk>& disks,
                                                 const std::vector<FoundDisk>& beside,
                                                 const LuksKeys& keys);

}  // namespace rescue::disk
