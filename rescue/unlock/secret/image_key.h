// The key that signs an image's PCR 11 states, and those signatures, as systemd-stub hands them to
// the system that it boots (systemd 257: systemd-measure(1), systemd-stub(7);
// src/shared/tpm2-util.c, tpm2_load_pcr_signature).
//
// Both come from the booted image itself and are not trusted: the TPM checks the signature, and a
// sealed secret names the key.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/secret/tpm.h"

namespace rescue::secret {

// Policy digests of a TPM 2.0, computed without one (Part 3, sections 23.7, 23.16 and 23.17).
//
// A sealed secret's policy is, in this order: a signed state of PCR 11 (TPM2_PolicyAuthorize),
// literal PCR values (TPM2_PolicyPCR), and, with a PIN, its knowledge (TPM2_PolicyAuthValue).
// PolicyAuthorize replaces what was there before by the name of the signing key, so it is first.

using PolicyDigest = std::array<std::byte, 32>;

// What systemd-stub measures of a unified kernel image: its parts, and what ran since.
inline constexpr unsigned kPcrImage = 11;
// What systemd-stub is told from outside the image: command line additions, credentials and
// add-ons.
inline constexpr unsigned kPcrKernelConfig = 12;
// Secure Boot: its state, and the keys that were asked.
inline constexpr unsigned kPcrSecureBoot = 7;

// The digest that TPM2_PolicyPCR leaves in a new session.
PolicyDigest PcrPolicy(const PcrValues& values);
// The whole policy of a sealed secret; `signer` is the name of the key that signs PCR 11.
PolicyDigest SealPolicy(const TpmName& signer, const PcrValues& literal, bool pin);

// SHA-256 of all parts, one after the other.
PolicyDigest Sha256Of(std::initializer_list<ByteView> parts);

struct ImageKey {
  // SHA-256 of the key as RSAPublicKey (PKCS #1) in DER, without what says that it is RSA; "pkfp"
  // in signature files (systemd: src/shared/openssl-util.c, pubkey_fingerprint).
  PolicyDigest fingerprint{};
  Bytes modulus;               // RSA, big-endian
  std::uint32_t exponent = 0;  // RSA
};

// One allowed state of PCR 11.
struct PcrSignature {
  PolicyDigest signer{};  // the key's fingerprint
  PolicyDigest policy{};  // PcrPolicy of PCR 11
  Bytes signature;        // RSASSA-PKCS1-v1_5 with SHA-256 over `policy`
};

// A public key in PEM ("BEGIN PUBLIC KEY"); RSA of 2048 to 4096 bits. Errors: kCannotUnlock
// "bad-image-key".
Result<ImageKey> ParseImageKey(std::string_view pem);

// {"sha256": [{"pcrs": [11], "pkfp": hex, "pol": hex, "sig": base64}, ...]}; entries about other
// PCRs and other banks are left out. Errors: kCannotUnlock "bad-image-signature".
Result<std::vector<PcrSignature>> ParsePcrSignatures(std::string_view json);

// The public area that is loaded into the TPM to check a signature, and its name.
TPM2B_PUBLIC PublicArea(const ImageKey& key);
Result<TpmName> NameOf(const ImageKey& key);

// Both files of the image that this system was booted from; empty paths mean where systemd-stub and
// systemd put them (/.extra, /run/systemd). Errors: kCannotUnlock "no-image-key".
Result<ImageKey> ReadImageKey(const std::string& path);
Result<std::vector<PcrSignature>> ReadPcrSignatures(const std::string& path);

}  // namespace rescue::secret
