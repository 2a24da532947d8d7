#include "rescue/unlock/disk/unlock_cache.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::disk {
namespace {

Header HeaderOf(const char* uuid, unsigned char digest) {
  Header header;
  header.uuid = uuid;
  header.area_digest.fill(std::byte{digest});
  return header;
}

Unlocked UnlockedWith(const char* key) {
  return {std::make_shared<SecretBytes>(SecretBytes::CopyOf(AsBytes(std::string_view(key)))), 1, 2};
}

TEST_CASE("AKeyIsFoundForItsHeaderOnly") {
  UnlockCache cache;
  cache.Keep(HeaderOf("a", 1), UnlockedWith("key of a"));
  const auto found = cache.Find(HeaderOf("a", 1));
  REQUIRE(found);
  CHECK(std::ranges::equal(found->volume_key->Reveal(), AsBytes(std::string_view("key of a"))));
  CHECK(found->key_slot == 1);
  CHECK_FALSE(cache.Find(HeaderOf("b", 1)));
  // The header was rewritten under the same UUID.
  CHECK_FALSE(cache.Find(HeaderOf("a", 2)));
}

TEST_CASE("ACacheThatWasClearedHoldsNothing") {
  UnlockCache cache;
  cache.Keep(HeaderOf("a", 1), UnlockedWith("key of a"));
  cache.Clear();
  CHECK_FALSE(cache.Find(HeaderOf("a", 1)));
}

}  // namespace
}  // namespace rescue::disk
