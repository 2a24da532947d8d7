#include "rescue/etcd/plan/promise.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/plan/plan.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

TEST_CASE("EachPartOfAPromiseIsChecked") {
  const rescue::testing::Unpacked member("3516-leader");
  const auto data = member.Files();
  const Findings before = Inspect(*data).value();
  const Plan plan = MakePlan(*data, before, {}).value();
  const auto result = edit::MakeOverlay(*data, plan.edits).value();
  const Findings after = Inspect(*result).value();

  PromisedState promised = plan.state;
  const auto keys = ReadKeysAndHash(*data, before, {.through = before.LastIndex()}).keys;
  promised.keys = {keys};
  REQUIRE(CheckPromise(*result, after, promised));

  auto& shard = *std::ranges::find_if(
      keys->shards, [](const auto& it) { return !it.empty() && it[0].is_live(); });
  SECTION("a later revision") { promised.revision = keys->revision + 1; }
  SECTION("a later revision, without the keys") {
    promised.keys.clear();
    promised.revision = promised.highest_revision + 1;
  }
  SECTION("one more request in the WAL") { ++promised.highest_revision; }
  SECTION("a larger bump") { ++promised.bump.to; }
  SECTION("authentication") { promised.users->are_in_force = !promised.users->are_in_force; }
  SECTION("another value") { ++shard[0].value; }
  SECTION("another version") { ++shard[0].version; }
  SECTION("a deletion") { shard[0].created = 0; }
  SECTION("fewer keys") { shard.clear(); }
  SECTION("one more key") { --shard.insert(shard.begin(), KeyVersion(shard[0]))->key; }
  const Status checked = CheckPromise(*result, after, promised);
  REQUIRE(!checked);
  CHECK(checked.error().code == "promise-broken");
}

}  // namespace
}  // namespace rescue::etcd
