// Private to this library: finding a few keys among millions of records.
#pragma once

#include <bit>

#include "rescue/base/base.h"

namespace rescue::etcd {

inline constexpr std::hash<std::string_view> kHash;

// To be asked for each of millions of records: true for these keys, and for one other in 256 at most.
auto SieveOf(const auto& keys) {
  const std::size_t mask = std::bit_ceil(256 * keys.size()) - 1;
  std::vector<bool> bits(mask + 1);
  for (const auto& [key, value] : keys) bits[kHash(key) & mask] = true;
  return [mask, bits = std::move(bits)](std::string_view key) -> bool {
    return bits[kHash(key) & mask];
  };
}

// Most records are of no key that is looked for, and a glance at their start tells: KeyValue{key = 1,
// ...}. Longer keys, and those that are not all there, take a closer look.
bool MayBeWanted(ByteView record, const auto& wants) {
  if (record.size() < 2 || record[1] >= std::byte{0x80}) return true;
  const auto key = Slice(record, 2, std::to_integer<std::size_t>(record[1]));
  return !key || wants(AsText(*key));
}

}  // namespace rescue::etcd
