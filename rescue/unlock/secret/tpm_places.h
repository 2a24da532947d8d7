// Where a sealed secret is kept, and looked for.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/secret/tpm.h"
#include "rescue/unlock/secret/tpm_blob.h"

namespace rescue::secret {

inline constexpr const char* kBlobCredential = "etcd-rescue.tpm-secret";

// A blob as text, for consoles, mails and credentials: base64 between two lines, as in PEM.
std::string ArmorBlob(ByteView blob);
// Takes both forms, the bytes and the text; what is neither is given back for DecodeBlob to refuse.
Bytes UnarmorBlob(ByteView bytes);

struct FoundBlob {
  std::string place;  // for messages: "the credential etcd-rescue.tpm-secret"
  Bytes bytes;
};

// `file`, when it is named; otherwise, in this order: the credential in `credentials` (a directory;
// empty: none), etcd-rescue/tpm-secret on the ESP, the TPM's NV index. Errors: kCannotUnlock
// "no-tpm-blob", which says where it looked.
Result<FoundBlob> FindBlob(const Tpm& tpm, const std::string& file, const std::string& credentials);

// The EFI system partition that the running image was booted from: the place on the boot disk where
// a sealed secret, or a job, can lie beside the image.

// Where a blob lies on the ESP. Not in loader/credentials or *.extra.d: what lies there is measured
// into PCR 12, and would change what the secret is sealed to.
inline constexpr const char* kBlobOnEsp = "etcd-rescue/tpm-secret";
// Where a job lies; for the same reason it is no credential of systemd-stub's.
inline constexpr const char* kJobOnEsp = "etcd-rescue/job.json";

// The device of the ESP, by the partition UUID that the UEFI stub or the BIOS loader has passed on;
// nothing after a boot without either.
std::optional<std::string> FindEsp();

// The firmware starts only what is signed with its keys (UEFI specification, variable SecureBoot).
bool SecureBootIsOn();

// Both mount the partition for themselves (vfat, nosuid, nodev, noexec) and unmount it again.
// `name` is one of the above. Nothing when the file is not there. Errors: kOther "esp", also when
// it is larger than the limit (bytes).
Result<std::optional<Bytes>> ReadFromEsp(const std::string& device, const char* name,
                                         std::size_t limit);
// Writes the blob. Error kRefused "exists" for an existing file, unless `replace`; "read-only" when
// the boot disk cannot be written.
Status WriteToEsp(const std::string& device, ByteView content, bool replace);

// A sealed secret in the TPM's own memory: the blob as it is, in an NV index that everybody may
// read (there is nothing secret in a blob) and only the owner may write.
//
// Rejected: the secret itself in an index with a read policy. It would be a second way to bind a
// policy, has no protection against changing the index's content, and needs the same sessions.

// In the range that the TCG leaves to owners (Registry of Reserved TPM 2.0 Handles, 0x01800000 to
// 0x01bfffff); chosen at random once, like systemd chooses its own.
inline constexpr TPM2_HANDLE kBlobIndex = 0x018e7cd5;

// Writes a new index; an existing one is replaced only if wished. Errors: kRefused "tpm-nv-exists",
// kRefused "tpm-nv-full", "tpm-hierarchy-password", "tpm-error".
Status StoreInNv(const Tpm& tpm, ByteView blob, bool replace, TPM2_HANDLE index = kBlobIndex);
// Nothing when there is no such index.
Result<std::optional<Bytes>> ReadFromNv(const Tpm& tpm, TPM2_HANDLE index = kBlobIndex);
// Error: kUsage "not-found".
Status RemoveFromNv(const Tpm& tpm, TPM2_HANDLE index = kBlobIndex);

}  // namespace rescue::secret
