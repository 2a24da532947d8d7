// The newest local write of each key, and what the cluster has of it, in about 40 bytes for each
// key. A key is represented by a 64-bit hash.
#pragma once

#include <deque>

#include "rescue/live/rejoin/local_history.h"

namespace rescue::rejoin {

// What the cluster has of a write.
enum class WriteFate : std::uint8_t {
  kMissing,      // the key does not exist there, or was re-created
  kOverwritten,  // the key has a later version there
  kDenied,       // at the write's revision, the cluster had something else
  kPresent,      // the cluster has, or had, the same content
  kIdentical,    // and at the same revision, with the same version
};

struct WriteSummary {
  std::uint64_t key_hash = 0;
  std::uint64_t value = 0;  // as etcd::DigestOf gives it
  std::uint64_t revision : 48 = 0;
  WriteFate fate : 3 = WriteFate::kMissing;
  bool is_deletion : 1 = false;
  bool is_exact : 1 = true;
  bool has_lease : 1 = false;
  bool is_key_in_wal : 1 = false;
  bool is_value_in_wal : 1 = false;
  bool is_wanted : 1 = false;  // marks a selection while its keys are looked up
  std::uint32_t created = 0;   // the lower 32 bits, like `version`
  std::uint32_t version = 0;
};

class WriteTable {
 public:
  // Keeps the write unless the key has a newer one. Returns whether the key is new.
  bool Add(const LocalWrite& write);
  // Returns null for an unknown key.
  WriteSummary* Find(std::string_view key);

  std::deque<WriteSummary>& writes() { return writes_; }
  const std::deque<WriteSummary>& writes() const { return writes_; }

 private:
  std::uint32_t& SlotOf(std::uint64_t key_hash);

  std::deque<WriteSummary> writes_;
  // Open addressing. A slot holds a position in `writes_` plus one, or 0.
  std::vector<std::uint32_t> slots_ = std::vector<std::uint32_t>(1024);
};

}  // namespace rescue::rejoin
