// Private to this library: finding a few keys among millions of records.
#pragma once

#include <bit>
#include <ranges>

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// In a third of std::hash's time. Who meets two keys with the same one may lose time, and no more.
inline std::uint32_t QuickHash(std::string_view key) {
  std::uint64_t hash = key.size();
  if (key.size() < 8) return static_cast<std::uint32_t>(std::hash<std::string_view>()(key));
  for (std::size_t at = 0; at < key.size(); at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, key.data() + std::min(at, key.size() - 8), 8);
    hash = (hash ^ word) * 0x9e3779b97f4a7c15;
    hash ^= hash >> 32;
  }
  return static_cast<std::uint32_t>(hash * 0x9e3779b97f4a7c15 >> 32);
}

// To be asked for each of millions: true for these hashes, and for one other in 256 at most.
auto SieveOfHashes(const auto& hashes) {
  const std::size_t mask = std::bit_ceil(256 * hashes.size()) - 1;
  std::vector<bool> bits(mask + 1);
  for (const std::uint32_t hash : hashes) bits[hash & mask] = true;
  return [mask, bits = std::move(bits)](std::uint32_t hash) -> bool { return bits[hash & mask]; };
}

// The same for the keys of a map.
auto SieveOf(const auto& map) {
  return [sieve = SieveOfHashes(map | std::views::keys | std::views::transform(QuickHash))](
             std::string_view key) { return sieve(QuickHash(key)); };
}

// Most records are of no key that is looked for, and a glance at their start tells: KeyValue{key = 1,
// ...}. Longer keys, and those that are not all there, take a closer look.
bool MayBeWanted(ByteView record, const auto& wants) {
  if (record.size() < 2 || record[1] >= std::byte{0x80}) return true;
  const auto key = Slice(record, 2, std::to_integer<std::size_t>(record[1]));
  return !key || wants(AsText(*key));
}

}  // namespace rescue::etcd
