// Who has the keys of a LUKS2 disk. A token of the header says when it is no person: a TPM, a key
// service, clevis. Then no secret is asked for, and what opens the disk is named.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/find.h"

namespace rescue::disk {

// Error kCannotUnlock "talos-tpm", "talos-kms", "clevis", "hardware-token": each key slot that
// could open the disk belongs to one of these. A disk with a systemd-tpm2 token has
// UnlockWithToken.
Status CheckKeysAreKnown(const FoundDisk& disk, const Header& header);

// What to have ready for another node's disk: "encrypted: asks for its passphrase".
std::string WhatOpens(const FoundDisk& disk);

// What UnlockWithToken is for: a token of systemd-tpm2, or one for every such key slot.
bool HasTpmToken(const Header& header);
bool OpensOnlyWithTpm(const Header& header);

}  // namespace rescue::disk
