// The keys that a client would see at one revision, read from the database alone.
#pragma once

#include <deque>

#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

struct RangeRequest {
  std::string prefix;          // keys that start with it; empty: all
  std::string from;            // keys that are not below it; empty: all
  std::uint64_t limit = 0;     // keys in the answer, the lowest ones; 0: all
  std::uint64_t revision = 0;  // 0: the latest
  bool values = false;
  // Refuse ("too-many-keys", kRefused) when the keys of the answer would need more than this many
  // bytes of memory.
  std::uint64_t max_memory = std::uint64_t{512} << 20;
};

struct ListedKey {
  Bytes key;
  std::uint64_t create_revision = 0;
  std::uint64_t mod_revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;       // 0: none
  std::uint64_t value_size = 0;  // bytes

  bool operator==(const ListedKey&) const = default;
};

struct KeyListing {
  std::uint64_t revision = 0;          // the one that was looked at
  std::uint64_t latest_revision = 0;   // of the backend
  std::uint64_t compact_revision = 0;  // lower ones cannot be looked at
  std::uint64_t matching = 0;          // keys, with those beyond the limit
  std::deque<ListedKey> keys;          // ascending
  std::vector<Bytes> values;           // of these keys, if they were requested
};

// One pass over the records, and another one for the values. A key beyond the limit takes 35 bytes.
// Errors: those of ForEachKeyRecord and ChooseRevision (key_record.h).
Result<KeyListing> ListKeys(const bolt::Database& database, const RangeRequest& request);

}  // namespace rescue::etcd
