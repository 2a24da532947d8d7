#include "rescue/advice/causes/rejoin_facts.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes {
namespace {

TEST_CASE("DiagnoseNamesNoRejoinThatTheClustersStateRulesOut") {
  using enum model::State;
  Observations seen = model::World::Of(std::array{kServing, kServing, kCorrupt})->SeenFrom(2);
  MemberState& leader = seen.others[0];
  leader.is_leader = true;
  leader.cluster = {std::vector<etcd::Alarm>(), 5 * kMiB, 3005};
  // An alarm in the data of a member that is down may have been disarmed since.
  seen.data.alarms.corrupt = {leader.member.id};
  REQUIRE(Diagnose(seen).first().Does(Action::kRejoin));

  std::string code = "cluster-alarm";
  SECTION("CORRUPT") {
    leader.cluster.alarms->push_back({leader.member.id, etcd::AlarmType::kCorrupt});
  }
  SECTION("NOSPACE") { leader.cluster.alarms->push_back({0, etcd::AlarmType::kNoSpace}); }
  SECTION("quota") {
    seen.site.quota = 4 * kMiB;
    code = "quota-too-small";
  }
  SECTION("free space") {
    seen.site.free_bytes = 4 * kMiB;
    code = "no-space";
  }
  SECTION("version") {
    leader.cluster.version = 3003;
    code = "version-too-old";
  }
  CHECK(!Diagnose(seen).first().Does(Action::kRejoin));
  const Status allowed = MayRejoin(FactsForRejoin(Situation(seen)));
  REQUIRE(!allowed);
  CHECK(allowed.error().code == code);
}

}  // namespace
}  // namespace rescue::causes
