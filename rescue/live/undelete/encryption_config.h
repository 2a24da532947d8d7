// The keys with which a node's API server encrypts what it keeps in etcd.
#pragma once

#include "rescue/common/base/real_file_system.h"
#include "rescue/live/undelete/encryption.h"

namespace rescue::undelete {

// Reads the EncryptionConfiguration at `path`. If that is empty, it reads those that the node's API
// servers use, if any. The node is this machine, or the one whose disk is `volume`. Errors: kUsage
// "not-found", "bad-encryption-configuration".
Result<kubernetes::StorageKeys> ReadStorageKeys(const RealFileSystem* volume,
                                                const std::string& path);

}  // namespace rescue::undelete
