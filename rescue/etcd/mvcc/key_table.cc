#include "rescue/etcd/mvcc/key_table.h"

#include <random>

namespace rescue::etcd {
namespace {

// Combines both halves of the 128-bit product, so that every bit depends on all bits of a and b.
std::uint64_t Mix(std::uint64_t a, std::uint64_t b) {
  const auto product = static_cast<unsigned __int128>(a) * b;
  return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
}

// Returns the 16 bytes from `at` on. At the end of a key they overlap those before; a key that is
// shorter than that is padded with zeros.
std::array<std::uint64_t, 2> LoadBlock(ByteView key, std::size_t at) {
  std::array<std::uint64_t, 2> block{};
  if (key.size() >= sizeof(block)) {
    std::memcpy(block.data(), key.data() + std::min(at, key.size() - sizeof(block)), sizeof(block));
  } else {
    std::memcpy(block.data(), key.data(), key.size());
  }
  return block;
}

}  // namespace

KeyTable::KeyTable() {
  std::random_device random;
  for (auto& seed : seeds_) seed = (std::uint64_t{random()} << 32 | random()) | 1;
}

KeyTable::Fingerprint KeyTable::FingerprintOf(ByteView key) const {
  // The length is mixed first. Otherwise it could cancel out a difference in the key's bytes.
  std::uint64_t low = Mix(seeds_[0] ^ key.size(), seeds_[1]);
  std::uint64_t high = Mix(seeds_[1] + key.size(), seeds_[2]);
  for (std::size_t at = 0; at < key.size(); at += 16) {
    const auto [a, b] = LoadBlock(key, at);
    low = Mix(a ^ seeds_[2], b ^ low);
    high = Mix(b ^ seeds_[3], a ^ high);
  }
  return {Mix(low, seeds_[3]), Mix(high, seeds_[2]) | 1};
}

std::size_t KeyTable::Shard::HomeOf(const Fingerprint& key) const {
  return static_cast<std::size_t>(static_cast<unsigned __int128>(key.low) * slots.size() >> 64);
}

std::size_t KeyTable::Shard::Locate(const Fingerprint& key) const {
  std::size_t index = HomeOf(key);
  while (slots[index].is_used() && slots[index].key != key) {
    if (++index == slots.size()) index = 0;
  }
  return index;
}

void KeyTable::Shard::Grow() {
  const std::vector<Slot> old = std::exchange(slots, std::vector<Slot>(slots.size() * 5 / 4));
  for (const Slot& slot : old) {
    if (slot.is_used()) slots[Locate(slot.key)] = slot;
  }
}

// Later keys of the same run move into the gap, unless that would put them before their home slot.
void KeyTable::Shard::Erase(std::size_t index) {
  const std::size_t count = slots.size();
  const auto distance = [count](std::size_t from, std::size_t to) {
    return (to + count - from) % count;
  };
  for (std::size_t next = (index + 1) % count; slots[next].is_used(); next = (next + 1) % count) {
    if (distance(HomeOf(slots[next].key), next) < distance(index, next)) continue;
    slots[std::exchange(index, next)] = slots[next];
  }
  slots[index] = {};
  --used;
}

void KeyTable::Prefetch(const Fingerprint& fingerprint) {
  const Shard& shard = ShardOf(fingerprint);
  // Most lookups end within four slots.
  const std::size_t home = shard.HomeOf(fingerprint);
  __builtin_prefetch(&shard.slots[home]);
  __builtin_prefetch(&shard.slots[std::min(home + 3, shard.slots.size() - 1)]);
}

std::uint64_t* KeyTable::At(const Fingerprint& fingerprint) {
  Shard& shard = ShardOf(fingerprint);
  if ((shard.used + 1) * 5 > shard.slots.size() * 4) shard.Grow();
  Slot& slot = shard.slots[shard.Locate(fingerprint)];
  if (slot.is_used()) return &slot.number;
  if (size_ == kMaxKeys) return nullptr;
  slot.key = fingerprint;
  ++shard.used;
  ++size_;
  return &slot.number;
}

std::uint64_t* KeyTable::Find(ByteView key) {
  const Fingerprint fingerprint = FingerprintOf(key);
  Shard& shard = ShardOf(fingerprint);
  Slot& slot = shard.slots[shard.Locate(fingerprint)];
  return slot.is_used() ? &slot.number : nullptr;
}

std::uint64_t KeyTable::Take(const Fingerprint& fingerprint) {
  Shard& shard = ShardOf(fingerprint);
  const std::size_t index = shard.Locate(fingerprint);
  if (!shard.slots[index].is_used()) return kNone;
  const std::uint64_t number = shard.slots[index].number;
  shard.Erase(index);
  --size_;
  return number;
}

void KeyTable::MoveTo(std::vector<std::uint64_t>& numbers) {
  numbers.reserve(numbers.size() + std::exchange(size_, 0));
  for (Shard& shard : shards_) {
    for (const Slot& slot : shard.slots) {
      if (slot.is_used()) numbers.push_back(slot.number);
    }
    shard = {};
  }
}

std::unexpected<Error> TooManyKeys(std::string_view doing) {
  return Fail(
      ErrorKind::kRefused, "too-many-keys",
      fmt::format("cannot {}: the database has more than {} keys", doing, KeyTable::kMaxKeys),
      "use etcd's own tools on a machine with enough memory");
}

}  // namespace rescue::etcd
