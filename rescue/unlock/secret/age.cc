#include "rescue/unlock/secret/age.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sys/random.h>

#include "rescue/unlock/secret/age_header.h"
#include "rescue/unlock/secret/secret.h"

namespace rescue::secret {
namespace {

constexpr std::size_t kTagSize = 16;           // of Poly1305
constexpr std::size_t kPayloadNonceSize = 16;  // from which the payload's key is derived
constexpr std::size_t kChunkSize = 64 * kKiB;
static_assert(kMaxAgeInput <= kChunkSize, "a payload has a single chunk");

using CurveKey = std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)>;
using AeadNonce = std::array<unsigned char, 12>;

const unsigned char* Readable(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* Writable(std::span<std::byte> bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

// OpenSSL wipes its copy when the key is freed.
CurveKey LoadPrivateKey(const SecretBytes& key) {
  return {
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, Readable(key.Reveal()), key.size()),
      EVP_PKEY_free};
}

// OpenSSL fails if the result is all zeros, as age requires.
std::optional<SecretBytes> SharedSecret(const SecretBytes& private_key, ByteView share) {
  const CurveKey own = LoadPrivateKey(private_key);
  const CurveKey peer(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, Readable(share), share.size()),
      EVP_PKEY_free);
  if (!own || !peer) return std::nullopt;
  const std::unique_ptr<EVP_PKEY_CTX, void (*)(EVP_PKEY_CTX*)> context(
      EVP_PKEY_CTX_new(own.get(), nullptr), EVP_PKEY_CTX_free);
  SecretBytes shared(kCurveKeySize);
  std::size_t size = shared.size();
  const bool is_derived = context && EVP_PKEY_derive_init(context.get()) == 1 &&
                          EVP_PKEY_derive_set_peer(context.get(), peer.get()) == 1 &&
                          EVP_PKEY_derive(context.get(), Writable(shared.Reveal()), &size) == 1;
  return is_derived ? std::optional(std::move(shared)) : std::nullopt;
}

// ChaCha20-Poly1305. `sealed` ends with its tag. Returns nothing unless it is authentic.
std::optional<SecretBytes> OpenSealed(const SecretBytes& key, const AeadNonce& nonce,
                                      ByteView sealed) {
  const ByteView text = sealed.first(sealed.size() - kTagSize);
  std::array<std::byte, kTagSize> tag{};
  std::ranges::copy(sealed.last(kTagSize), tag.begin());
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  // OpenSSL reads a null output as a request to authenticate more data, so it is never empty.
  SecretBytes plain(sealed.size());
  unsigned char* const out = Writable(plain.Reveal());
  int size = 0;
  const bool is_authentic =
      context &&
      EVP_DecryptInit_ex(context.get(), EVP_chacha20_poly1305(), nullptr, Readable(key.Reveal()),
                         nonce.data()) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, kTagSize, tag.data()) == 1 &&
      EVP_DecryptUpdate(context.get(), out, &size, Readable(text), static_cast<int>(text.size())) ==
          1 &&
      EVP_DecryptFinal_ex(context.get(), out + size, &size) == 1;
  plain.Shrink(text.size());
  return is_authentic ? std::optional(std::move(plain)) : std::nullopt;
}

Result<SecretBytes> UnwrapFileKey(const AgeHeader& header, const SecretBytes& private_key,
                                  ByteView public_key) {
  for (const X25519Stanza& stanza : header.stanzas) {
    const auto shared = SharedSecret(private_key, stanza.share);
    if (!shared) return Fail(AgeError(AgeFault::kCorrupt));
    Bytes salt = stanza.share;
    salt.insert(salt.end(), public_key.begin(), public_key.end());
    const auto wrap_key =
        HkdfSha256To32(shared->Reveal(), salt, AsBytes("age-encryption.org/v1/X25519"));
    auto file_key = wrap_key ? OpenSealed(*wrap_key, {}, stanza.wrapped_key) : std::nullopt;
    if (file_key) return *std::move(file_key);
  }
  return Fail(AgeError(AgeFault::kOtherKey));
}

bool IsAuthentic(const AgeHeader& header, const SecretBytes& file_key) {
  // HKDF treats an empty salt like this one, and OpenSSL 3.0 rejects an empty one.
  constexpr std::array<std::byte, kHeaderMacSize> kNoSalt{};
  const auto key = HkdfSha256To32(file_key.Reveal(), kNoSalt, AsBytes("header"));
  std::array<unsigned char, kHeaderMacSize> mac{};
  return key &&
         HMAC(EVP_sha256(), key->Reveal().data(), static_cast<int>(key->size()),
              Readable(header.authenticated), header.authenticated.size(), mac.data(),
              nullptr) != nullptr &&
         CRYPTO_memcmp(mac.data(), header.mac.data(), mac.size()) == 0;
}

Result<SecretBytes> DecryptPayload(ByteView payload, const SecretBytes& file_key) {
  if (payload.size() < kPayloadNonceSize + kTagSize) return Fail(AgeError(AgeFault::kCutOff));
  const auto key =
      HkdfSha256To32(file_key.Reveal(), payload.first(kPayloadNonceSize), AsBytes("payload"));
  AeadNonce first_and_last_chunk{};
  first_and_last_chunk.back() = 1;
  auto plain = key ? OpenSealed(*key, first_and_last_chunk, payload.subspan(kPayloadNonceSize))
                   : std::nullopt;
  if (!plain) return Fail(AgeError(AgeFault::kCorrupt));
  return *std::move(plain);
}

// ---- the recipient: Bech32 (BIP 173) with the prefix "age" ----

using FiveBitGroups = std::vector<std::uint8_t>;

FiveBitGroups ToFiveBitGroups(ByteView bytes) {
  FiveBitGroups groups((bytes.size() * 8 + 4) / 5);
  for (std::size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    const unsigned value = std::to_integer<unsigned>(bytes[bit / 8]) >> (7 - bit % 8) & 1U;
    groups[bit / 5] |= static_cast<std::uint8_t>(value << (4 - bit % 5));
  }
  return groups;
}

// Returns the 30 bits that follow the data.
std::uint32_t Bech32Checksum(std::string_view prefix, const FiveBitGroups& data) {
  constexpr std::uint32_t kGenerator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                          0x2a1462b3};
  std::uint32_t checksum = 1;
  const auto feed = [&](std::uint32_t group) {
    const std::uint32_t top = checksum >> 25;
    checksum = (checksum & 0x1ffffffU) << 5 ^ group;
    for (std::size_t i = 0; i < std::size(kGenerator); ++i) {
      if ((top >> i & 1U) != 0) checksum ^= kGenerator[i];
    }
  };
  for (const char letter : prefix) feed(static_cast<std::uint32_t>(letter) >> 5);
  feed(0);
  for (const char letter : prefix) feed(static_cast<std::uint32_t>(letter) & 31U);
  for (const std::uint8_t group : data) feed(group);
  for (int i = 0; i < 6; ++i) feed(0);
  return checksum ^ 1U;
}

std::string EncodeRecipient(ByteView public_key) {
  constexpr std::string_view kAlphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
  const FiveBitGroups data = ToFiveBitGroups(public_key);
  const std::uint32_t checksum = Bech32Checksum("age", data);
  std::string recipient = "age1";
  for (const std::uint8_t group : data) recipient += kAlphabet[group];
  for (int shift = 25; shift >= 0; shift -= 5) recipient += kAlphabet[checksum >> shift & 31U];
  return recipient;
}

std::optional<AgeIdentity> GenerateIdentity() {
  // The static binary must not load the modules that the host's configuration names.
  if (kIsOneFile) (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  SecretBytes key(kCurveKeySize);
  const ssize_t got = TEMP_FAILURE_RETRY(::getrandom(key.Reveal().data(), key.size(), 0));
  return std::cmp_equal(got, key.size()) ? AgeIdentity::FromKey(std::move(key)) : std::nullopt;
}

std::optional<AgeIdentity>& ProcessIdentity() {
  static std::optional<AgeIdentity> identity = GenerateIdentity();
  return identity;
}

}  // namespace

AgeIdentity::AgeIdentity(SecretBytes private_key, Bytes public_key)
    : private_key_(std::move(private_key)),
      public_key_(std::move(public_key)),
      recipient_(EncodeRecipient(public_key_)) {}

std::optional<AgeIdentity> AgeIdentity::FromKey(SecretBytes private_key) {
  const CurveKey key = LoadPrivateKey(private_key);
  Bytes public_key(kCurveKeySize);
  std::size_t size = public_key.size();
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), Writable(public_key), &size) != 1) {
    return std::nullopt;
  }
  return AgeIdentity(std::move(private_key), std::move(public_key));
}

std::string AgeIdentity::CommandFor(std::string_view file) const {
  return fmt::format("age -a -r {}{}{}", recipient_, file.empty() ? "" : " ", file);
}

Result<SecretBytes> AgeIdentity::Decrypt(ByteView input) const {
  ASSIGN_OR_RETURN(const Bytes file, RemoveArmor(input));
  ASSIGN_OR_RETURN(const AgeHeader header, ParseAgeHeader(file));
  ASSIGN_OR_RETURN(const SecretBytes file_key, UnwrapFileKey(header, private_key_, public_key_));
  if (!IsAuthentic(header, file_key)) return Fail(AgeError(AgeFault::kCorrupt));
  return DecryptPayload(header.payload, file_key);
}

const AgeIdentity* OneTimeKey() {
  const std::optional<AgeIdentity>& identity = ProcessIdentity();
  return identity ? &*identity : nullptr;
}

const AgeIdentity* RenewOneTimeKey() {
  ProcessIdentity() = GenerateIdentity();
  return OneTimeKey();
}

Result<SecretBytes> DecryptIfEncrypted(SecretBytes input) {
  const ByteView bytes = std::as_const(input).Reveal();
  if (!IsEncrypted(bytes)) return input;
  const AgeIdentity* const key = OneTimeKey();
  if (key == nullptr) return Fail(AgeError(AgeFault::kOtherKey));
  return key->Decrypt(bytes);
}

}  // namespace rescue::secret
