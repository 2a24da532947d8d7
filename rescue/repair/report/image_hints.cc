#include "rescue/repair/report/image_hints.h"

#include <ranges>

#include "rescue/repair/report/disk_preparation.h"

namespace rescue::report {
namespace {

// What becomes of the error's own hint.
enum class OwnHint {
  kKeep,       // It needs no shell. The step is for where it is empty, or only offers options.
  kReplace,    // The step takes its place.
  kElsewhere,  // Its commands are right, on a machine that has a shell.
};
using enum OwnHint;

struct ImageHint {
  std::string_view codes;  // separated by spaces; a * at the end stands for anything
  OwnHint own;
  std::string_view step;  // as markup (prose.h)
};

// The first row that has the code applies.
constexpr ImageHint kImageHints[] = {
    {"tpm-pin-needed tpm-wrong-pin tpm-last-try tpm-lockout tpm-absent tpm-error tpm-no-sha256 "
     "tpm-cleared tpm-other tpm-other-image tpm-signature tpm-pcr-* no-pcr-value bad-tpm-blob "
     "no-tpm token-failed own-data-only no-esp",
     kKeep, "enter the secret or a passphrase yourself, without the TPM"},
    {"tpm-busy tpm-hierarchy-password tpm-nv-full no-tpm-blob bad-image-key bad-image-signature "
     "no-image-key token-plugin-missing secret-too-long esp",
     kReplace,
     "enter the secret yourself, without the TPM; to use a TPM, boot a released image with UEFI on "
     "a new VM"},
    {"tpm-nv-exists", kKeep, "seal the secret with the wizard, which replaces the old one"},
    {"any-system", kReplace, "turn on Secure Boot for this VM, or seal the secret with a PIN"},
    {"bad-pin bad-label", kReplace, "choose a shorter PIN or label, and enter the same PIN twice"},
    {"pin-needed", kKeep, "enter the PIN again, or use a passphrase or a recovery key"},
    {"wrong-secret bad-secret age-* disk-not-initialised not-unlocked", kKeep,
     "enter the secret of this disk's cluster again"},
    {"no-secret no-terminal", kReplace,
     "enter the secret in the wizard, send it with the job, or let the job ask for it"},
    {"no-token", kKeep,
     "enter a passphrase or a recovery key; for a restore, enter a cluster token in its settings"},
    {"clevis hardware-token talos-tpm talos-kms unlock-failed kernel-feature-missing", kElsewhere,
     ""},
    {"no-state-disk no-such-disk no-target", kReplace,
     "attach the node's disk to this VM with a VirtIO, PVSCSI, SATA or NVMe controller (the image "
     "has no LSI driver), and check the name of the disk in a job"},
    {"several-state-disks no-consent one-cluster", kKeep,
     "detach the disks that you do not want to rescue"},
    {"disk-read-only read-only", kReplace,
     "attach the disk again as read-write, or attach a writable copy of it"},
    {"disk-in-use in-use header-changed etcd-writes log-changed", kReplace,
     "stop every other VM that has this disk attached, then reboot this one"},
    {"not-enough-memory view-full", kKeep, "give this VM more memory, and start it again"},
    {"no-memory bolt-too-large too-many-keys", kReplace,
     "give this VM more memory, and start it again"},
    {"no-device-mapper no-loop-device device-mapper activation-failed key-derivation "
     "machine-not-ready",
     kReplace,
     "reboot this VM; if the error persists, attach the disk to a Linux VM, and use the "
     "etcd-rescue package there"},
    {"not-sealed", kReplace,
     "power this VM off before you detach the disk, which closes the disk and erases its key"},
    {"flush-failed apply-rolled-back promise-broken", kReplace,
     "try again. If the error persists, attach a new disk that is made from a snapshot of this "
     "one, and rescue that"},
    {"io free-pages-unreadable permission", kReplace,
     "try again. If the error persists, attach a new disk that is made from a snapshot of this "
     "one, rescue the disk of another member, or restore a backup"},
    {"rollback-failed restore-failed unfinished-journal", kReplace,
     "reboot this VM, and undo the interrupted rescue in the wizard. If that fails too, do the "
     "same on a copy of the disk"},
    {"already-repaired", kReplace, "undo the last rescue in the wizard, and then try again"},
    {"no-space", kReplace, kMakeRoomByHand},
    {"lvm lvm-incomplete raid-half", kReplace,
     "attach all disks of the volume group or of the array"},
    {"lvm-doubled", kReplace, "detach one of the two copies"},
    {"swap bitlocker not-luks file-system-unsupported vmfs", kReplace,
     "attach the disk that has etcd's data directory. If this is that disk, use an earlier "
     "snapshot of it, or examine it on a Linux VM"},
    {"partition-bounds header-truncated file-system-bounds", kReplace,
     "copy the disk again, onto a disk that is at least as large as the original"},
    {"lvm-* raid drbd luks1 zfs bcache suspended older-image virtual-disk packed-disk "
     "proxmox-backup partition-table header-* null-cipher-* foreign-* kdf-cost bad-uuid "
     "no-keyslots several-segments table-mismatch no-file-system file-system-damaged btrfs-parts "
     "mount-failed",
     kElsewhere, ""},
    {"linked link-unsupported log-renamed log-elsewhere edit-through-symlink name-taken "
     "too-many-restores journal-damaged manifest-damaged",
     kElsewhere, ""},
    {"ambiguous-data-directory other-directory not-a-data-directory link-leaves-volume "
     "log-not-on-volume log-nearby log-in-two-places log-overlaps",
     kReplace,
     "run a job that names the directories on the disk, in its fields data-dir and wal-dir; if the "
     "WAL is on another disk, use the etcd-rescue package on a Linux VM"},
    {"no-data-directory", kReplace,
     "attach the disk of a member that has data, or restore a backup[; if the data directory is "
     "elsewhere on this disk, name it with <--data-dir>]"},
    {"across-file-systems mount-point unsupported build-tree too-many-journals nothing-applied "
     "tail-too-large plan-too-large needs-compaction",
     kReplace,
     "choose another strategy or disk, or attach the disk to a Linux VM, and use the etcd-rescue "
     "package there"},
    {"corrupt-sector", kKeep, "rescue the disk with the wizard, which asks for your consent"},
    {"better-copy survivor-removed unknown-version managed-etcd members-answer certificates-ended "
     "dns-failure log-tail-unlike-torn ephemeral-data",
     kKeep, "rescue the disk of another member, or restore a backup"},
    {"loss-not-accepted", kReplace,
     "attach the disks of the other members, which may have the lost writes[; to go on without "
     "them, add <--accept-loss>]"},
    {"plan-stale bolt-free-run changed-since nothing-to-undo", kReplace,
     "start over, so that the disk is examined again"},
    {"cancelled", kReplace, "start the rescue again when you are ready"},
    {"journal-version", kReplace,
     "boot the release of the rescue image that has written this undo journal"},
    {"no-name no-peer-url address-unclear bad-peer-url", kReplace,
     "enter the member's name and peer URL in the settings of the repair[ (<--name>, "
     "<--peer-url>)]"},
    {"bad-bump bad-word not-for-strategy ids-unknown backend-sound unknown-accept usage", kReplace,
     "change that setting of the repair, or that field of the job"},
    {"revision-unreachable revision-in-full revision-in-snapshot no-full several-stores "
     "store-too-large no-backup-disk bad-store",
     kKeep, "choose another backup, or another revision"},
    {"no-backup not-found bad-path not-a-file exists inside-member several-clusters "
     "backup-unfinished backup-untrusted",
     kReplace,
     "check the path, and enter another one. A backup is a snapshot file or a directory of backups "
     "on an attached disk"},
    {"packed web-address not-etcd", kReplace,
     "on your workstation, download and unpack an etcd snapshot; copy it to a disk, and attach "
     "that disk"},
    {"no-store* bad-store-secret store-* unresolved unreachable connect-timeout connection-* "
     "timeout proxy not-tls bad-response untrusted-server tls-rejected",
     kReplace,
     "check the store's URL and credentials, or copy the backup to a disk and attach that disk"},
    {"backup-gap delta-* revision-*", kReplace,
     "copy the backup again, or end the restore at an earlier revision in its settings[ "
     "(<--to-revision>)]"},
    {"snapshot-hash-*", kReplace,
     "copy the backup again, or choose another one; as a last resort, ignore the checksum in the "
     "settings[ (<--accept-hash-mismatch>)]"},
    {"snapshot-not-* snapshot-truncated snapshot-damaged object-* full-short another-past",
     kReplace, "copy the backup again, or choose another one"},
    {"different-clusters no-survivor survivors-diverge would-lose-writes bad-summary", kReplace,
     "attach only disks of one cluster, and choose among them in the wizard, or restore a backup"},
    {"bad-job bad-json bad-yaml", kReplace,
     "correct the job, and check it on your workstation with `etcd-rescue run --check`"},
    {"not-on-this-console bad-report-disk bad-console bad-call bad-params no-such-method "
     "no-batches record-too-long "
     "busy no-port",
     kKeep, "correct the request or the VM's settings, and try again"},
    {"internal-error no-builder bolt-slot output-lost needs-full-program not-the-appliance "
     "not-an-appliance",
     kReplace,
     "this is a bug: report it with this message. Then try another strategy, or the disk of "
     "another member"},
    {"backend-* bolt-* log-* snap-* append-* bad-key-record bad-compact-revision bad-request "
     "bad-configuration-change record-unreadable too-many-records values-damaged newer-past "
     "applied-index-missing raft-message-malformed member-json-malformed no-data "
     "keys-not-replayable rehearsal-failed other-voters learners-left survivor-* "
     "membership-disagrees snapshot-missing snapshot-ahead-of-backend joiner-incomplete "
     "joint-configuration publish-unknown-member removed-all-voters v2-data too-large out-of-file",
     kReplace, "choose another strategy, rescue the disk of another member, or restore a backup"},
};

constexpr std::string_view kOnAnotherMachine =
    "this image has no shell. Rescue the disk of another member, or attach this one to a Linux VM "
    "with the etcd-rescue package";

bool HasErrorCode(const ImageHint& row, std::string_view code) {
  return std::ranges::any_of(std::views::split(row.codes, ' '), [&](const auto& word) {
    std::string_view pattern(word);
    if (!pattern.ends_with('*')) return code == pattern;
    pattern.remove_suffix(1);
    return code.starts_with(pattern);
  });
}

Prose HintInImage(const Error& error, const ImageHint* row) {
  if (row == std::end(kImageHints) || row->own == kElsewhere) {
    return error.hint.empty() ? Prose(kOnAnotherMachine)
                              : Offer("{}; there: {}", kOnAnotherMachine, error.hint.text());
  }
  Prose step = FromMarkup(row->step);
  if (row->own == kReplace) {
    // These hints only offer options, which a job can use as they are.
    const bool offers_repair = std::ranges::any_of(error.retry, [](const CommandOption& option) {
      return option.name == "--strategy" || option.name == "--remove-disposable";
    });
    return offers_repair ? Offer("[{}; or ]{}", error.hint, step) : step;
  }
  if (!error.hint.WithoutOptions().empty()) return error.hint;
  return error.hint.empty() ? step : Offer("{}[; or {}]", step, error.hint);
}

}  // namespace

Error ForRescueImage(Error error) {
  const auto* const row = std::ranges::find_if(
      kImageHints, [&](const ImageHint& one) { return HasErrorCode(one, error.code); });
  error.hint = HintInImage(error, row);
  // The wizard shows the steps in place of the hint.
  const bool keeps_steps =
      row != std::end(kImageHints) && row->own == kKeep &&
      std::ranges::all_of(error.steps, [](const Step& step) { return step.command.empty(); });
  if (!keeps_steps) error.steps.clear();
  return error;
}

}  // namespace rescue::report
