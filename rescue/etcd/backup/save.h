// Writes a snapshot file from a stopped survivor's backend: what `etcdctl snapshot save` would have
// written, SHA-256 included. Nothing on the survivor is changed.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/file.h"

namespace rescue::etcd {
struct Findings;
}

namespace rescue::backup {

struct SaveRequest {
  std::string out;            // on this machine; must not exist
  bool check_backend = true;  // first check every page, and compare the database with the WAL
};

// What the snapshot holds, and what it does not.
struct SavedSnapshot {
  std::string out;
  std::uint64_t size = 0;  // bytes, with the SHA-256
  Sha256Digest digest{};
  std::uint64_t revision = 0;
  // Entries that the survivor's etcd would apply from its log at its next start.
  bool log_known = false;
  std::uint64_t first_index = 0;  // 0: none
  std::uint64_t last_index = 0;
  std::uint64_t entries = 0;
  std::uint64_t committed = 0;  // of these, known to be committed
  std::uint64_t may_write = 0;  // of these, requests that may change keys
  std::string doubt;            // why the snapshot may not hold the member's state; may be empty
};

// Returns why the database file is not the state that a recovery would produce, or an empty string.
// The findings must be those of a full inspection.
std::string DescribeTornDatabase(const etcd::Findings& findings);

// Writes to OUT.part, flushes, renames: OUT is whole or not there. Errors: kUsage "exists",
// "not-found"; kDataDamaged "backend-damaged"; kRefused "no-space".
Result<SavedSnapshot> SaveSnapshot(
    const FileView& data, const SaveRequest& request,
    const std::function<void(std::uint64_t, std::uint64_t)>& progress);

}  // namespace rescue::backup
