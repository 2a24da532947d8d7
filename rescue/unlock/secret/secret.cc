#include "rescue/unlock/secret/secret.h"

#include <openssl/evp.h>
#include <openssl/kdf.h>

namespace rescue::secret {

Result<DiskKey> DeriveDiskKey(const MasterSecret& master, std::string_view luks_uuid) {
  if (kIsOneFile) return NeedsFullProgram("derive the key of a disk");
  ASSIGN_OR_RETURN(const std::string uuid, ParseUuid(luks_uuid));
  auto key = HkdfSha256To32(master.key.Reveal(), master.salt.Reveal(), AsBytes("key-" + uuid));
  if (!key) {
    return Fail(ErrorKind::kOther, "key-derivation",
                fmt::format("cannot derive the key of disk {}: OpenSSL's HKDF failed", luks_uuid),
                "check the OpenSSL installation (openssl version)");
  }
  return DiskKey{*std::move(key), master.own_data_only};
}

std::optional<SecretBytes> HkdfSha256To32(ByteView input_key, ByteView salt, ByteView info) {
  const std::unique_ptr<EVP_PKEY_CTX, void (*)(EVP_PKEY_CTX*)> context(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), EVP_PKEY_CTX_free);
  const auto set = [&](auto function, ByteView bytes) {
    return function(context.get(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    static_cast<int>(bytes.size())) == 1;
  };
  SecretBytes out(32);
  std::size_t size = out.size();
  const bool is_derived =
      context && EVP_PKEY_derive_init(context.get()) == 1 &&
      EVP_PKEY_CTX_set_hkdf_md(context.get(), EVP_sha256()) == 1 &&
      set(EVP_PKEY_CTX_set1_hkdf_key, input_key) && set(EVP_PKEY_CTX_set1_hkdf_salt, salt) &&
      set(EVP_PKEY_CTX_add1_hkdf_info, info) &&
      EVP_PKEY_derive(context.get(), reinterpret_cast<unsigned char*>(out.Reveal().data()),
                      &size) == 1;
  return is_derived ? std::optional(std::move(out)) : std::nullopt;
}

Result<DiskKey> KeyFor(const Secret& secret, std::string_view luks_uuid) {
  if (const auto* master = std::get_if<MasterSecret>(&secret)) {
    return DeriveDiskKey(*master, luks_uuid);
  }
  if (const auto* derived = std::get_if<DerivedKeys>(&secret)) {
    const auto key = derived->by_uuid->find(std::string(luks_uuid));
    if (key != derived->by_uuid->end()) {
      return DiskKey{key->second.bytes.Copy(), key->second.own_data_only};
    }
    return Fail(
        ErrorKind::kCannotUnlock, "no-secret",
        fmt::format("cannot unlock disk {}: it appeared after the secret was wiped", luks_uuid));
  }
  if (const auto* passphrase = std::get_if<Passphrase>(&secret)) {
    return DiskKey{passphrase->bytes.Copy()};
  }
  const auto& key = std::get<DiskKey>(secret);
  return DiskKey{key.bytes.Copy(), key.own_data_only};
}

Secret CopyOf(const Secret& secret) {
  if (const auto* master = std::get_if<MasterSecret>(&secret)) {
    return MasterSecret{master->key.Copy(), master->salt.Copy(), master->own_data_only};
  }
  if (const auto* key = std::get_if<DiskKey>(&secret)) {
    return DiskKey{key->bytes.Copy(), key->own_data_only, key->text.Copy(), key->file.Copy()};
  }
  if (const auto* derived = std::get_if<DerivedKeys>(&secret)) return *derived;
  const auto& passphrase = std::get<Passphrase>(secret);
  return Passphrase{passphrase.bytes.Copy(), passphrase.instead, passphrase.file.Copy()};
}

}  // namespace rescue::secret
