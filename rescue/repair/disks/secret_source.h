// The secret as an interface that asks for everything itself has it: typed there, in a file of this
// machine or of another disk, or sealed to the TPM. (The command line's words are secret/supply.h.)
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/disk/find.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::session {

struct SecretFrom {
  SecretBytes typed;                    // used when `file` is empty; empty: there is no secret
  std::string file;                     // a credential is one, too
  std::optional<disk::FoundDisk> disk;  // where `file` is; nothing: this machine
  bool tpm = false;                     // sealed to the machine's TPM; nothing else counts then
  SecretBytes pin;                      // of the sealed secret; empty: none was typed
  bool spend_last_try = false;          // the operator was told that a wrong PIN locks the TPM now
};

// Wrong PINs that the TPM takes until it locks, when the PIN was asked for.
struct PinTries {
  std::uint32_t left = 0;
  std::uint32_t allowed = 0;
  bool operator==(const PinTries&) const = default;
};

// Can be called more than once. Errors: kCannotUnlock, those of secret/supply.h and of
// ReadSecretOn. A PIN that is wanted and empty is "tpm-pin-needed"; `tries` is filled then.
// `sources`: the TPM and the image.
Result<secret::Secret> ReadSecret(const SecretFrom& from, std::optional<PinTries>& tries,
                                  secret::SecretSources sources = secret::DefaultSources());

// In which place there is a secret that was sealed to this machine's TPM ("the TPM's NV index
// 0x..."); whether the TPM gives it away is seen when it is asked. Errors: kCannotUnlock
// "no-tpm-blob", "tpm-absent" and others of secret/tpm.h.
Result<std::string> FindSealedSecret();

// For runs that count on what unlocking gave before (UnlockCache): error kCannotUnlock "no-secret".
Result<secret::Secret> NoSecretKept();

// The secret of a task that unlocks several disks. It is read once, because a TPM releases it once
// and a prompt is not repeated. A master secret is at once replaced with the keys of the attached
// disks, so it is not held while a file system is mounted.
class SharedSecret {
 public:
  using Reader = std::function<Result<secret::Secret>()>;

  // `read` is destroyed after its use. `disks` names further disks, which may be image files.
  SharedSecret(Reader read, std::vector<std::string> disks)
      : read_(std::move(read)), disks_(std::move(disks)) {}

  Result<secret::Secret> Read();
  // Returns null unless the secret has been read.
  const secret::Secret* get() const { return secret_ ? &*secret_ : nullptr; }

 private:
  Reader read_;
  std::vector<std::string> disks_;
  Result<secret::Secret> secret_ = NoSecretKept();
};

}  // namespace rescue::session
