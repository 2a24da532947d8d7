// What opens a state disk: the cluster's master secret, or the disk key derived from it.
//
// The secret stays in secret memory (base/secret_bytes.h) from the first byte read to the last use;
// errors of this library never quote what they were given.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"

namespace rescue::secret {

// Constellation's constellation-mastersecret.json (internal/kms/uri/uri.go, MasterSecret).
struct MasterSecret {
  SecretBytes key;
  SecretBytes salt;
  // It came out of a TPM without anybody typing a PIN, so a host that supplies the job must not
  // direct it: the survivor's own data is all that may be written with it.
  bool own_data_only = false;
};

// The LUKS passphrase of one disk: 32 bytes (Constellation: internal/crypto, StateDiskKeyLength).
struct DiskKey {
  SecretBytes bytes;
  bool own_data_only = false;  // as above
  SecretBytes text = {};       // as it was typed: another node's disk may have just that
  SecretBytes file = {};       // all that was given, which may be such a disk's key file
};

inline constexpr std::size_t kDiskKeySize = 32;

// What opens a disk as it is: a typed passphrase, or the content of a key file.
struct Passphrase {
  SecretBytes bytes;
  // A master secret or disk key was asked for, and this is none: it opens other nodes' disks only.
  std::optional<Error> instead = std::nullopt;
  SecretBytes file = {};  // all that was given, if `bytes` is only its first line
};

// The keys of some disks, by their LUKS UUIDs. They replace a master secret, which is then wiped.
struct DerivedKeys {
  std::shared_ptr<const std::map<std::string, DiskKey>> by_uuid;
};

using Secret = std::variant<MasterSecret, DiskKey, Passphrase, DerivedKeys>;
Secret CopyOf(const Secret& secret);

// HKDF with SHA-256 (RFC 5869) and an output of 32 bytes. Nothing when OpenSSL has none (a broken or
// restricted installation).
std::optional<SecretBytes> HkdfSha256To32(ByteView input_key, ByteView salt, ByteView info);

// HKDF-SHA256 of the master secret with info "key-" + the lower-case LUKS UUID
// (Constellation: internal/crypto/crypto.go, DeriveKey and HKDFInfoPrefix). Error: kUsage
// "bad-uuid" for what is none, of which a key could be derived that opens nothing.
Result<DiskKey> DeriveDiskKey(const MasterSecret& master, std::string_view luks_uuid);

// The key for this disk: derived from a master secret; a disk key or a passphrase itself,
// unchanged.
Result<DiskKey> KeyFor(const Secret& secret, std::string_view luks_uuid);

}  // namespace rescue::secret
