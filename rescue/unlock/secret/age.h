// Decrypts the age format (https://age-encryption.org/v1) for X25519 recipients, so that a secret
// can cross a console encrypted. Nothing here encrypts: the operator uses the standard tool.
// We found no library for age, and the agent may not start that tool.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/secret/age_armor.h"

namespace rescue::secret {

class AgeIdentity {
 public:
  // `private_key` has 32 random bytes. Returns nothing if OpenSSL has no X25519, as in FIPS mode.
  static std::optional<AgeIdentity> FromKey(SecretBytes private_key);

  // The public key as age takes it: "age1...".
  const std::string& recipient() const { return recipient_; }
  // "age -a -r age1... FILE". Without a file, age reads its standard input.
  std::string CommandFor(std::string_view file) const;

  // `input` may have armor. Errors: those of AgeError.
  Result<SecretBytes> Decrypt(ByteView input) const;

 private:
  AgeIdentity(SecretBytes private_key, Bytes public_key);

  SecretBytes private_key_;
  Bytes public_key_;
  std::string recipient_;
};

// The key of this process. It is made at the first call, is never written anywhere, and is wiped
// when the process exits. Null if no key can be made.
const AgeIdentity* OneTimeKey();
// Wipes that key and returns a new one. No other thread may be using the old one.
const AgeIdentity* RenewOneTimeKey();

// Returns input that is not encrypted as it is. Errors: those of AgeError.
Result<SecretBytes> DecryptIfEncrypted(SecretBytes input);

}  // namespace rescue::secret
