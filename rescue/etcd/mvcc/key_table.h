// Stores a number for each key, without storing the keys.
//
// A database may hold millions of keys with names of 100 bytes. Here a key costs 30 to 38 bytes,
// whatever its length. Keys are identified by 127 bits of a hash with random seeds: for 10 million
// keys the chance of any collision is below 10^-24.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

class KeyTable {
 public:
  static constexpr std::uint64_t kNone = ~std::uint64_t{0};
  // About 4 GiB of memory. A database at etcd's largest recommended quota (8 GiB) has fewer keys.
  static constexpr std::size_t kMaxKeys = std::size_t{3} << 25;

  struct Fingerprint {
    std::uint64_t low = 0;
    std::uint64_t high = 0;  // 0 marks an empty slot

    bool operator==(const Fingerprint&) const = default;
  };

  KeyTable();

  // Lookups in a large table are several times faster if they are grouped by shard, and if Prefetch
  // is called some lookups ahead.
  static constexpr std::size_t kShards = 256;
  static std::size_t ShardNumberOf(const Fingerprint& key) { return key.high >> 56; }
  Fingerprint FingerprintOf(ByteView key) const;
  void Prefetch(const Fingerprint& fingerprint);

  // Returns the key's number, which is kNone for a new key, or nullptr if the table is full. The
  // pointer is valid until the next call of At or Take.
  std::uint64_t* At(const Fingerprint& fingerprint);
  std::uint64_t* At(ByteView key) { return At(FingerprintOf(key)); }
  // Returns nullptr for a key that is not in the table.
  std::uint64_t* Find(ByteView key);
  // Removes the key and returns its number, or kNone if it was not there.
  std::uint64_t Take(const Fingerprint& fingerprint);
  std::uint64_t Take(ByteView key) { return Take(FingerprintOf(key)); }
  // Empties the table, and appends its numbers to `numbers` in any order.
  void MoveTo(std::vector<std::uint64_t>& numbers);
  std::size_t size() const { return size_; }

 private:
  struct Slot {
    Fingerprint key;
    std::uint64_t number = kNone;

    bool is_used() const { return key.high != 0; }
  };
  // A hash table with linear probing. Shards grow separately, so that growing never needs a second
  // copy of the whole table.
  struct Shard {
    std::vector<Slot> slots = std::vector<Slot>(4);
    std::size_t used = 0;

    std::size_t HomeOf(const Fingerprint& key) const;
    // Returns the key's slot, or the empty slot where it belongs.
    std::size_t Locate(const Fingerprint& key) const;
    void Grow();
    void Erase(std::size_t index);
  };

  Shard& ShardOf(const Fingerprint& key) { return shards_[ShardNumberOf(key)]; }

  std::array<std::uint64_t, 4> seeds_{};
  std::vector<Shard> shards_ = std::vector<Shard>(kShards);
  std::size_t size_ = 0;
};

// Error "too-many-keys" (kRefused), for a table that is full.
std::unexpected<Error> TooManyKeys(std::string_view doing);

}  // namespace rescue::etcd
