// The keys of other nodes' disks. What somebody typed may stand in a key slot in several ways, and
// Talos makes its passphrases from the machine, or keeps them in its configuration.
//
//   nodeID        the machine's UUID and the volume's name: "4c4c4544-...EPHEMERAL"
//   static        as in config.yaml on the partition STATE
//   lockToState   either, and 32 bytes from encryption-salt.yaml on STATE
//
// (siderolabs/talos, internal/pkg/encryption/keys, August 2026.)
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/secret/secret.h"

namespace rescue::secret {

// Talos' partitions that may be encrypted, named so in the partition table; etcd lies on one of the
// first two.
bool IsTalosVolume(std::string_view partition);

// What the partition STATE says about the keys of its disk.
struct TalosState {
  std::vector<DiskKey> passphrases;
  SecretBytes salt;          // empty: there is none
  bool asks_salt = false;    // a key has lockToState
  bool asks_machine = true;  // a key is nodeID, as far as is known
};
TalosState ReadTalosState(const SecretBytes& config, const SecretBytes& salt);

// The keys that somebody may mean, likely ones first: the machine's UUID in any spelling and either
// byte order; a text just as it was typed; the same without the blanks around it, or with a line
// break at its end; each of several lines. Errors: those of KeyFor.
Result<std::vector<DiskKey>> KeysFor(const Secret& secret, std::string_view luks_uuid,
                                     std::string_view partition);

// Each once more with the salt, and these first when the configuration asks for it.
std::vector<DiskKey> WithSalt(std::vector<DiskKey> keys, const TalosState& state);

}  // namespace rescue::secret
