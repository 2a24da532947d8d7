#include <catch2/catch_test_macros.hpp>

#include "rescue/unlock/disk/header.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
namespace {

Header WithSlots(std::vector<KeyDerivation> derivations) {
  Header header;
  Digest digest;
  digest.segments = {0};
  for (auto& derivation : derivations) {
    KeySlot slot;
    slot.number = static_cast<int>(header.key_slots.size());
    slot.area_key_size = 64;
    slot.derivation = std::move(derivation);
    digest.key_slots.push_back(slot.number);
    header.key_slots.push_back(std::move(slot));
  }
  header.digests = {digest};
  return header;
}

KeyDerivation Argon2(std::uint64_t passes, std::uint64_t memory_kib, std::uint64_t threads) {
  return {"argon2id", passes, memory_kib, threads, "", "AAAA"};
}

TEST_CASE("TheCostIsReadFromTheHeader") {
  const UnlockCost one = CostOf(WithSlots({Argon2(4, 65536, 1)}));
  CHECK(one.key_slots == 1);
  CHECK(one.memory == 64 * kMiB + kUnlockReserve);
  const UnlockCost both = CostOf(WithSlots({Argon2(4, 65536, 1), Argon2(8, 1048576, 1)}));
  CHECK(both.key_slots == 2);
  CHECK(both.memory == kGiB + kUnlockReserve);
}

}  // namespace
}  // namespace rescue::disk
