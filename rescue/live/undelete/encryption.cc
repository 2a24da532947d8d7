#include "rescue/live/undelete/encryption.h"

#include <openssl/evp.h>
#include <yaml-cpp/yaml.h>

#include <bit>

#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/kubernetes/types.h"

namespace rescue::kubernetes {
namespace {

constexpr std::string_view kEncrypted = "k8s:enc:";
constexpr std::string_view kKeyNameLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.+:";
constexpr std::size_t kTag = 16;

template <auto kFree>
struct Freed {
  void operator()(auto* handle) const { kFree(handle); }
};

const unsigned char* Raw(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// With a tag it is GCM, else CBC. Nothing for the wrong key.
std::optional<Bytes> DecryptAes(ByteView key, ByteView start, ByteView text, ByteView tag,
                                std::string_view authenticated) {
  const std::string name = fmt::format("AES-{}-{}", key.size() * 8, tag.empty() ? "CBC" : "GCM");
  const std::unique_ptr<EVP_CIPHER, Freed<EVP_CIPHER_free>> cipher(
      ::EVP_CIPHER_fetch(nullptr, name.c_str(), nullptr));
  const std::unique_ptr<EVP_CIPHER_CTX, Freed<EVP_CIPHER_CTX_free>> context(::EVP_CIPHER_CTX_new());
  int size = 0;
  int rest = 0;
  Bytes plain(text.size() + kTag);
  auto* const out = reinterpret_cast<unsigned char*>(plain.data());
  if (!cipher || !context ||
      ::EVP_DecryptInit_ex2(context.get(), cipher.get(), Raw(key), Raw(start), nullptr) != 1) {
    return std::nullopt;
  }
  if (!tag.empty()) {
    Bytes expected = ToBytes(tag);
    if (::EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, static_cast<int>(kTag),
                              expected.data()) != 1 ||
        ::EVP_DecryptUpdate(context.get(), nullptr, &size, Raw(AsBytes(authenticated)),
                            static_cast<int>(authenticated.size())) != 1) {
      return std::nullopt;
    }
  }
  if (::EVP_DecryptUpdate(context.get(), out, &size, Raw(text), static_cast<int>(text.size())) !=
          1 ||
      ::EVP_DecryptFinal_ex(context.get(), out + size, &rest) != 1) {
    return std::nullopt;
  }
  plain.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(rest));
  return plain;
}

// Salsa20 (D. J. Bernstein, 2005), which OpenSSL lacks: 16 words, of which 4 are constant, 8 the key
// and 4 what is different for each block.
using Words = std::array<std::uint32_t, 16>;

Words Mix(Words x) {
  constexpr std::array<std::array<std::size_t, 4>, 8> kQuarters{{{0, 4, 8, 12},
                                                                 {5, 9, 13, 1},
                                                                 {10, 14, 2, 6},
                                                                 {15, 3, 7, 11},
                                                                 {0, 1, 2, 3},
                                                                 {5, 6, 7, 4},
                                                                 {10, 11, 8, 9},
                                                                 {15, 12, 13, 14}}};
  for (int round = 0; round < 10; ++round) {
    for (const auto& [a, b, c, d] : kQuarters) {
      x[b] ^= std::rotl(x[a] + x[d], 7);
      x[c] ^= std::rotl(x[b] + x[a], 9);
      x[d] ^= std::rotl(x[c] + x[b], 13);
      x[a] ^= std::rotl(x[d] + x[c], 18);
    }
  }
  return x;
}

template <std::size_t kCount>
std::array<std::uint32_t, kCount> WordsOf(ByteView bytes) {
  std::array<std::uint32_t, kCount> words{};
  ByteReader reader(bytes);
  for (std::uint32_t& word : words) word = *reader.Read<ul32>();
  return words;
}

Words Block(const std::array<std::uint32_t, 8>& k, const std::array<std::uint32_t, 4>& n) {
  return {0x61707865, k[0], k[1],       k[2], k[3], 0x3320646e, n[0], n[1],
          n[2],       n[3], 0x79622d32, k[4], k[5], k[6],       k[7], 0x6b206574};
}

// The text with the key's stream over it; the first 32 bytes of that are Poly1305's key.
Bytes Salsa20(const std::array<std::uint32_t, 8>& key, ByteView nonce, ByteView text) {
  const auto start = WordsOf<2>(nonce);
  Bytes out = ToBytes(text);
  for (std::size_t at = 0; at < out.size(); at += sizeof(Words)) {
    const std::uint64_t count = at / sizeof(Words);
    const Words block = Block(key, {start[0], start[1], static_cast<std::uint32_t>(count),
                                    static_cast<std::uint32_t>(count >> 32)});
    const Words mixed = Mix(block);
    for (std::size_t i = 0; i < sizeof(Words) && at + i < out.size(); ++i) {
      const std::uint32_t word = mixed[i / 4] + block[i / 4];
      out[at + i] ^= static_cast<std::byte>(word >> (8 * (i % 4)));
    }
  }
  return out;
}

Bytes Poly1305(ByteView key, ByteView text) {
  const std::unique_ptr<EVP_MAC, Freed<EVP_MAC_free>> kind(
      ::EVP_MAC_fetch(nullptr, "POLY1305", nullptr));
  const std::unique_ptr<EVP_MAC_CTX, Freed<EVP_MAC_CTX_free>> mac(::EVP_MAC_CTX_new(kind.get()));
  Bytes tag(kTag);
  std::size_t size = 0;
  const bool made = mac && ::EVP_MAC_init(mac.get(), Raw(key), key.size(), nullptr) == 1 &&
                    ::EVP_MAC_update(mac.get(), Raw(text), text.size()) == 1 &&
                    ::EVP_MAC_final(mac.get(), reinterpret_cast<unsigned char*>(tag.data()), &size,
                                    tag.size()) == 1;
  return made ? tag : Bytes();
}

std::optional<Bytes> OpenBox(ByteView key, ByteView nonce, ByteView tag, ByteView text) {
  const Words x = Mix(Block(WordsOf<8>(key), WordsOf<4>(nonce)));
  const std::array<std::uint32_t, 8> own{x[0], x[5], x[10], x[15], x[6], x[7], x[8], x[9]};
  Bytes padded(32);
  Append(padded, text);
  const Bytes plain = Salsa20(own, nonce.subspan(16), padded);
  if (!Equal(Poly1305(ByteView(plain).first(32), text), tag)) return std::nullopt;
  return Bytes(plain.begin() + 32, plain.end());
}

std::optional<Bytes> OpenWith(std::string_view provider, ByteView key, std::string_view etcd_key,
                              ByteView sealed) {
  const auto part = [&](std::size_t at, std::size_t size) { return sealed.subspan(at, size); };
  if (provider == "aescbc" && sealed.size() >= 16) {
    auto plain = DecryptAes(key, part(0, 16), sealed.subspan(16), {}, {});
    // Nothing else tells a wrong key.
    const std::string_view text = plain ? AsText(*plain) : std::string_view();
    const bool is_opaque = text.starts_with(kCborMagic) || text.starts_with(kCompressedMagic);
    return text.starts_with("k8s") || text.starts_with('{') || is_opaque ? plain : std::nullopt;
  }
  if (provider == "aesgcm" && sealed.size() >= 12 + kTag) {
    const std::size_t end = sealed.size() - kTag;
    return DecryptAes(key, part(0, 12), part(12, end - 12), part(end, kTag), etcd_key);
  }
  if (provider == "secretbox" && key.size() == 32 && sealed.size() >= 24 + kTag) {
    return OpenBox(key, part(0, 24), part(24, kTag), sealed.subspan(24 + kTag));
  }
  return std::nullopt;
}

// A key's name may contain colons (K3s and RKE2 put a time into it), so only a known name shows
// where the ciphertext begins.
struct EncryptedValue {
  std::string_view provider;
  std::string_view rest;  // the key's name, a colon and the ciphertext

  explicit EncryptedValue(ByteView stored) : rest(AsText(stored).substr(kEncrypted.size())) {
    provider = rest.substr(0, rest.find(':'));
    for (int word = 0; word < 2; ++word) {  // the provider and its version
      rest.remove_prefix(rest.contains(':') ? rest.find(':') + 1 : rest.size());
    }
  }

  bool Names(const auto& key) const {
    return key.provider == provider && rest.starts_with(key.name + ":");
  }

  std::string LikelyKeyName() const {
    const std::string_view text = rest.substr(0, rest.find_first_not_of(kKeyNameLetters));
    std::size_t end = text.find(':');
    // In a time, two digits follow each colon.
    while (end < text.rfind(':') && text.find_first_not_of("0123456789", end + 1) == end + 3)
      end = text.find(':', end + 1);
    return Printable(text.substr(0, end), 60);
  }
};

bool DiffersInOneByteAtMost(std::string_view text, std::string_view magic) {
  int differences = 0;
  for (std::size_t i = 0; i < std::min(text.size(), magic.size()); ++i)
    differences += text[i] != magic[i] ? 1 : 0;
  return differences <= 1;
}

// For a value that begins like none of the known encodings.
bool MayBeOtherEncoding(std::string_view text) {
  using namespace std::string_view_literals;
  if (DiffersInOneByteAtMost(text, "k8s\0\x0a"sv) || DiffersInOneByteAtMost(text, kEncrypted) ||
      DiffersInOneByteAtMost(text, "{\"ap") || text.starts_with("{\"") ||
      text.starts_with("\0\0\0\0"sv))
    return false;
  return std::ranges::any_of(text, [](unsigned char c) { return c < '\t' || c > '~'; });
}

Readability::State JudgePlain(ByteView value) {
  using enum Readability::State;
  const Validity validity = Validate(value);
  if (validity == Validity::kUnknown)
    return MayBeOtherEncoding(AsText(value)) ? kOtherEncoding : kNoObject;
  if (validity == Validity::kOpaque) return kUnknown;
  return validity == Validity::kValid ? kReadable : kUndecodable;
}

}  // namespace

Status StorageKeys::Add(ByteView configuration) {
  bool has_provider = false;
  try {
    for (const YAML::Node& resource : YAML::Load(std::string(AsText(configuration)))["resources"]) {
      for (const YAML::Node& entry : resource["providers"]) {
        for (const auto& provider : entry) {
          has_provider = true;
          if (!provider.second.IsMap()) continue;
          if (const YAML::Node plugin = provider.second["name"])
            keys_.push_back({provider.first.as<std::string>(), plugin.as<std::string>(), {}});
          for (const YAML::Node& key : provider.second["keys"]) {
            const auto secret = ParseBase64(key["secret"].as<std::string>());
            if (!secret) throw YAML::Exception(key.Mark(), "");
            keys_.push_back({provider.first.as<std::string>(), key["name"].as<std::string>(),
                             SecretBytes::CopyOf(*secret)});
          }
        }
      }
    }
    if (has_provider) return {};
    return Fail(ErrorKind::kUsage, "bad-encryption-configuration",
                "not an EncryptionConfiguration: it has no `resources` with `providers`");
  } catch (const YAML::Exception& error) {
    return Fail(ErrorKind::kUsage, "bad-encryption-configuration",
                fmt::format("line {}: not a valid EncryptionConfiguration", error.mark.line + 1));
  }
}

Result<Bytes> StorageKeys::Open(std::string_view etcd_key, ByteView stored) const {
  if (!AsText(stored).starts_with(kEncrypted)) return ToBytes(stored);
  const EncryptedValue value(stored);
  const auto& [provider, rest] = value;
  for (const Key& key : keys_) {
    if (!value.Names(key)) continue;
    const ByteView sealed = AsBytes(rest.substr(key.name.size() + 1));
    auto plain = OpenWith(provider, key.secret.Reveal(), etcd_key, sealed);
    if (plain) return *std::move(plain);
  }
  const std::string name = value.LikelyKeyName();
  if (provider == "kms") {
    return Fail(ErrorKind::kCannotUnlock, "object-encrypted-kms",
                fmt::format("only the API server's KMS plugin {} can decrypt the object", name));
  }
  return Fail(ErrorKind::kCannotUnlock, "object-encrypted",
              fmt::format("the object is encrypted with the key {} ({}){}", name,
                          Printable(provider, 20), unread_.empty() ? "" : "; cannot " + unread_),
              "specify the API server's EncryptionConfiguration with --encryption-config FILE");
}

Readability StorageKeys::Judge(std::string_view etcd_key, ByteView stored) const {
  using enum Readability::State;
  if (!AsText(stored).starts_with(kEncrypted)) return {JudgePlain(stored)};
  const EncryptedValue value(stored);
  const auto describe = [&](std::string_view name) {
    return fmt::format("{} ({})", name, Printable(value.provider, 20));
  };
  const auto key = std::ranges::find_if(keys_, [&](const Key& it) { return value.Names(it); });
  const bool knows_all_keys = (has_server_ || !keys_.empty()) && unread_.empty();
  if (key == keys_.end() && knows_all_keys) return {kKeyMissing, describe(value.LikelyKeyName())};
  constexpr std::string_view kOpenable[] = {"aescbc", "aesgcm", "secretbox"};
  if (key == keys_.end() || !compat::Contains(kOpenable, value.provider)) return {kUnknown};
  const auto plain = Open(etcd_key, stored);
  const Readability::State state = plain ? JudgePlain(*plain) : kNoObject;
  // aescbc has no authentication, so a wrong key can give any bytes.
  if (state == kNoObject || (state == kOtherEncoding && value.provider == "aescbc"))
    return {kUndecryptable, describe(Printable(key->name, 60))};
  return {state};
}

}  // namespace rescue::kubernetes
