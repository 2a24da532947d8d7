#include "rescue/unlock/secret/image_key.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <tss2/tss2_mu.h>

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::secret {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxKeyFile = 64 * kKiB;
constexpr std::size_t kMaxSignatures = 64;
constexpr std::uint32_t kUsualExponent = 65537;

template <typename T>
using OpensslPtr = std::unique_ptr<T, void (*)(T*)>;

std::unexpected<Error> BadKey(std::string_view why) {
  return Fail(ErrorKind::kCannotUnlock, "bad-image-key",
              fmt::format("cannot read the rescue image's public key: {}", why),
              "specify the PEM file of the RSA key that signs the image's PCR values");
}

std::unexpected<Error> BadSignatures(std::string_view why) {
  return Fail(ErrorKind::kCannotUnlock, "bad-image-signature",
              fmt::format("cannot read the rescue image's PCR signatures: {}", why),
              "build the rescue image with a signing key, as the image/build script does");
}

// Of an RSA key: one of its two numbers.
std::optional<Bytes> Number(const EVP_PKEY* key, const char* name) {
  BIGNUM* raw = nullptr;
  if (EVP_PKEY_get_bn_param(key, name, &raw) != 1) return std::nullopt;
  const OpensslPtr<BIGNUM> number(raw, BN_free);
  Bytes bytes(static_cast<std::size_t>(BN_num_bytes(raw)));
  (void)BN_bn2bin(raw, reinterpret_cast<unsigned char*>(bytes.data()));
  return bytes;
}

std::optional<PolicyDigest> Digest(std::string_view hex) {
  PolicyDigest digest{};
  return DecodeHex(hex, digest) ? std::optional(digest) : std::nullopt;
}

// Nothing for an entry that lacks a field or has a wrong one.
std::optional<PcrSignature> ReadEntry(const json& entry) {
  const auto signer = Digest(TextAt(entry, "/pkfp"));
  const auto policy = Digest(TextAt(entry, "/pol"));
  auto signature = ParseBase64(TextAt(entry, "/sig"));
  if (!signer || !policy || !signature || signature->empty()) return std::nullopt;
  if (signature->size() > TPM2_MAX_RSA_KEY_BYTES) return std::nullopt;
  return PcrSignature{*signer, *policy, *std::move(signature)};
}

// The file `path`; without one, that of this name where systemd-stub, or systemd, puts it.
Result<std::string> ReadOwn(const std::string& path, const std::string& name,
                            std::string_view what) {
  const std::string usual = "/.extra/" + name;
  for (const std::string& one : {path.empty() ? usual : path, "/run/systemd/" + name}) {
    ASSIGN_OR_RETURN(const auto content, ReadSmallFile(one, kMaxKeyFile));
    if (content) return std::string(AsText(*content));
    if (!path.empty()) break;
  }
  return Fail(ErrorKind::kCannotUnlock, "no-image-key",
              fmt::format("cannot read the rescue image's {}: {} does not exist", what,
                          path.empty() ? usual : path),
              "boot a signed rescue image with UEFI on a machine with a TPM, or specify the path "
              "of the missing file");
}

// TPML_PCR_SELECTION with one bank, as it goes over the wire (Part 2, 10.9.7).
struct WireSelection {
  ub32 count = 1;
  ub16 hash = TPM2_ALG_SHA256;
  std::uint8_t size = 3;
  std::array<std::uint8_t, 3> bits{};
};
static_assert(sizeof(WireSelection) == 10);

PolicyDigest ExtendWithPcrs(const PolicyDigest& before, const PcrValues& values) {
  WireSelection selection;
  Bytes concatenated;
  for (const auto& [number, value] : values) {
    auto& byte = selection.bits.at(number / 8);
    byte = static_cast<std::uint8_t>(byte | (1U << (number % 8)));
    Append(concatenated, value);
  }
  const ub32 command = TPM2_CC_PolicyPCR;
  const PolicyDigest digest = Sha256Of({concatenated});
  return Sha256Of({before, BytesOf(command), BytesOf(selection), digest});
}

}  // namespace

Result<ImageKey> ParseImageKey(std::string_view pem) {
  if (pem.size() > kMaxKeyFile) return BadKey("the file is too large");
  const OpensslPtr<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                              BIO_free_all);
  if (!input) return BadKey("out of memory");
  const OpensslPtr<EVP_PKEY> key(PEM_read_bio_PUBKEY(input.get(), nullptr, nullptr, nullptr),
                                 EVP_PKEY_free);
  if (!key) return BadKey("the file is not a public key in PEM format");
  if (EVP_PKEY_get_base_id(key.get()) != EVP_PKEY_RSA) return BadKey("the key is not an RSA key");
  unsigned char* der_raw = nullptr;
  const int der_size = i2d_PublicKey(key.get(), &der_raw);
  if (der_size <= 0) return BadKey("the key cannot be encoded");
  const Bytes der = ToBytes(std::as_bytes(std::span(der_raw, static_cast<std::size_t>(der_size))));
  OPENSSL_free(der_raw);
  auto modulus = Number(key.get(), OSSL_PKEY_PARAM_RSA_N);
  const auto exponent = Number(key.get(), OSSL_PKEY_PARAM_RSA_E);
  if (!modulus || !exponent) return BadKey("the key's modulus or exponent is missing");
  if (modulus->size() < 256 || modulus->size() > TPM2_MAX_RSA_KEY_BYTES || exponent->size() > 4) {
    return BadKey(fmt::format("a TPM does not support the key's size ({} bits) or its exponent",
                              modulus->size() * 8));
  }
  ImageKey read{Sha256Of({der}), *std::move(modulus), 0};
  for (const std::byte byte : *exponent) {
    read.exponent = read.exponent << 8 | std::to_integer<std::uint32_t>(byte);
  }
  return read;
}

Result<std::vector<PcrSignature>> ParsePcrSignatures(std::string_view text) {
  if (text.size() > kMaxKeyFile) return BadSignatures("the file is too large");
  const json document = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) return BadSignatures("the file is not a JSON object");
  const auto bank = document.find("sha256");
  if (bank == document.end() || !bank->is_array())
    return BadSignatures("the file has no \"sha256\" list");
  if (bank->size() > kMaxSignatures) return BadSignatures("the file has too many entries");
  std::vector<PcrSignature> signatures;
  for (const json& entry : *bank) {
    if (!entry.is_object()) return BadSignatures("a signature entry is not a JSON object");
    if (entry.value("pcrs", json()) != json::array({kPcrImage})) continue;
    auto signature = ReadEntry(entry);
    if (!signature) return BadSignatures("a signature entry has an invalid pkfp, pol or sig field");
    signatures.push_back(*std::move(signature));
  }
  if (signatures.empty()) return BadSignatures("there is no signature for PCR 11");
  return signatures;
}

TPM2B_PUBLIC PublicArea(const ImageKey& key) {
  TPM2B_PUBLIC area{};
  area.publicArea.type = TPM2_ALG_RSA;
  area.publicArea.nameAlg = TPM2_ALG_SHA256;
  area.publicArea.objectAttributes = TPMA_OBJECT_SIGN_ENCRYPT | TPMA_OBJECT_USERWITHAUTH;
  TPMS_RSA_PARMS& rsa = area.publicArea.parameters.rsaDetail;
  rsa.symmetric.algorithm = TPM2_ALG_NULL;
  rsa.scheme.scheme = TPM2_ALG_NULL;
  rsa.keyBits = static_cast<TPMI_RSA_KEY_BITS>(key.modulus.size() * 8);
  // Zero stands for the usual one, and some TPMs take nothing else for it.
  rsa.exponent = key.exponent == kUsualExponent ? 0 : key.exponent;
  TPM2B_PUBLIC_KEY_RSA& modulus = area.publicArea.unique.rsa;
  modulus.size = static_cast<UINT16>(key.modulus.size());
  std::memcpy(modulus.buffer, key.modulus.data(), key.modulus.size());
  return area;
}

Result<TpmName> NameOf(const ImageKey& key) {
  const TPM2B_PUBLIC area = PublicArea(key);
  std::array<uint8_t, sizeof(TPMT_PUBLIC)> wire{};
  std::size_t size = 0;
  const TSS2_RC code =
      Tss2_MU_TPMT_PUBLIC_Marshal(&area.publicArea, wire.data(), wire.size(), &size);
  if (code != TSS2_RC_SUCCESS)
    return FailTpm("compute the TPM name of the rescue image's public key", code);
  const PolicyDigest digest = Sha256Of({std::as_bytes(std::span(wire).first(size))});
  TpmName name{std::byte{TPM2_ALG_SHA256 >> 8}, std::byte{TPM2_ALG_SHA256 & 0xff}};
  std::copy(digest.begin(), digest.end(), name.begin() + 2);
  return name;
}

Result<ImageKey> ReadImageKey(const std::string& path) {
  return compat::AndThen(ReadOwn(path, "tpm2-pcr-public-key.pem", "public key"), ParseImageKey);
}

Result<std::vector<PcrSignature>> ReadPcrSignatures(const std::string& path) {
  return compat::AndThen(ReadOwn(path, "tpm2-pcr-signature.json", "PCR signatures"),
                         ParsePcrSignatures);
}

PolicyDigest Sha256Of(std::initializer_list<ByteView> parts) {
  Sha256Hasher hasher;
  for (const ByteView part : parts) hasher.Update(part);
  return hasher.Finish();
}

PolicyDigest PcrPolicy(const PcrValues& values) { return ExtendWithPcrs(PolicyDigest{}, values); }

PolicyDigest SealPolicy(const TpmName& signer, const PcrValues& literal, bool pin) {
  const ub32 authorize = TPM2_CC_PolicyAuthorize;
  const PolicyDigest named = Sha256Of({PolicyDigest{}, BytesOf(authorize), signer});
  // The second step adds policyRef, which is empty.
  const PolicyDigest digest = ExtendWithPcrs(Sha256Of({named}), literal);
  const ub32 auth_value = TPM2_CC_PolicyAuthValue;
  return pin ? Sha256Of({digest, BytesOf(auth_value)}) : digest;
}

}  // namespace rescue::secret
