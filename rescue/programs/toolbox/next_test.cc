#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

using Catch::Matchers::ContainsSubstring;
using testing::Parsed;
using testing::RunProgram;

TEST_CASE("NextKnowsWhereSomebodyElseHasLeftTheRescue") {
  const rescue::testing::Unpacked survivor("3516-leader");
  const std::string data = survivor.data();
  const auto before = RunProgram({"next", data});
  CHECK(before.status == 0);
  CHECK_THAT(before.output, ContainsSubstring("is not running, and would have no quorum") &&
                                ContainsSubstring("etcd-rescue apply " + data));
  REQUIRE(RunProgram({"apply", data, "--yes"}).status == 0);
  const auto after = Parsed(RunProgram({"next", data, "--json"}))["next"];
  CHECK(after["members"].size() == 1);
  CHECK(after["missing"].size() == 2);
  CHECK(after["done"] == false);
  CHECK_THAT(after["step"].get<std::string>(), ContainsSubstring("start etcd"));
  REQUIRE(RunProgram({"undo", data, "--yes"}).status == 0);
  CHECK(Parsed(RunProgram({"next", data, "--json"}))["next"]["missing"].empty());
}

}  // namespace
}  // namespace rescue::cli
