// The keys with which a node's API server encrypts what it keeps in etcd.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/kubernetes/encryption.h"

namespace rescue::undelete {

// Of an EncryptionConfiguration, by its path on this machine. "": of those that API servers of the
// target's node are started with; none is no error. Errors: kUsage "not-found",
// "bad-encryption-configuration".
Result<kubernetes::StorageKeys> ReadStorageKeys(const datadir::Target& target,
                                                const std::string& path);

}  // namespace rescue::undelete
