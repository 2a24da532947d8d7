// Sealing a secret to this machine's TPM, so that only the image whose key is named gets it back,
// in the state in which it may have it. rescue/manual/protection.md says what that protects from,
// FORMAT.md how it is stored.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/secret/image_key.h"
#include "rescue/unlock/secret/tpm.h"
#include "rescue/unlock/secret/tpm_blob.h"

namespace rescue::secret {

struct SealOptions {
  ImageKey key;
  // True: the image with that key runs here; PCR values are taken as they are now, and what was
  // sealed is unsealed at once to see that it can be. False: for a boot of that image later on this
  // machine; PCR 12 must then be all zeros.
  bool here = true;
  std::vector<PcrSignature> signatures;  // of the image that runs here
  bool secure_boot = false;              // bind PCR 7, too; needs `here`
  std::string storage_key;               // see UnsealOptions
  SecretBytes pin;                       // empty: none
  std::string label;                     // for people, at most 64 bytes
};

// Returns the blob's bytes. The TPM holds nothing of it afterwards. Errors: those of UnsealSecret,
// "secret-too-long", "bad-pin", "no-pcr-value".
Result<Bytes> SealSecret(const Tpm& tpm, const Secret& secret, const SealOptions& options);

struct UnsealOptions {
  ImageKey key;                          // of the image that runs here
  std::vector<PcrSignature> signatures;  // of the image that runs here
  // Asked when the secret was sealed with a PIN, after everything else was found right. Without it
  // such a secret is refused ("tpm-pin-needed").
  std::function<Result<SecretBytes>(const LockoutState&)> pin;
  // A wrong PIN now would lock the TPM; false refuses ("tpm-last-try").
  bool spend_last_try = false;
  // The name of the TPM's storage key in hexadecimal digits, as it was noted before: somebody who
  // stands between program and TPM can answer with a key of his own. Empty: whatever answers.
  std::string storage_key;
};

// Errors, all kCannotUnlock:
//   bad-tpm-blob      no sealed secret, damaged, or refused by the TPM as changed
//   tpm-other         sealed to another TPM, or not the one whose storage key was named
//   tpm-cleared       sealed to this TPM, which was cleared since
//   tpm-other-image   the running image is signed with another key
//   tpm-pcr-11, -12, -7     what was measured differs; both values are named
//   tpm-pin-needed, tpm-wrong-pin, tpm-last-try, tpm-lockout
//   tpm-signature     the image's signature is not valid
//   tpm-error, tpm-hierarchy-password, tpm-no-sha256
//
// A secret that needed no PIN is for the survivor's own data only (secret.h).
Result<Secret> UnsealSecret(const Tpm& tpm, ByteView blob, const UnsealOptions& options);

// Whether this TPM still has the key to it: all that is seen where the image does not run. Nothing is
// unsealed. Errors: the first three of these.
Status CheckSealed(const Tpm& tpm, ByteView blob, const std::string& storage_key);

}  // namespace rescue::secret
