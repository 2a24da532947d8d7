#include <catch2/generators/catch_generators.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <fstream>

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

std::vector<std::string> MissingNames(const std::string& data) {
  const auto document = Parsed(RunProgram({"next", data, "--json"}));
  std::vector<std::string> names;
  for (const auto& member : document["next"]["missing"]) names.push_back(member["name"]);
  return names;
}

TEST_CASE("NextListsTheMissingMembersByNameAsApplyDoes") {
  const rescue::testing::Unpacked survivor(
      GENERATE("3516-leader", "3614-leader", "3614-snap", "371-leader-snap"));
  const std::string applied = RunProgram({"apply", survivor.data(), "--yes"}).output;
  const std::vector<std::string> names = MissingNames(survivor.data());
  CHECK(std::ranges::is_sorted(names));
  CHECK_THAT(applied, ContainsSubstring("bring " + JoinWithAnd(names) + " back"));
}

TEST_CASE("MembersStayMissingAfterLaterRepairs") {
  const rescue::testing::Unpacked survivor("3516-leader");
  const std::string data = survivor.data();
  const std::string snapshot = data + ".db";
  REQUIRE(RunProgram({"apply", data, "--yes"}).status == 0);
  const std::vector<std::string> missing = MissingNames(data);
  REQUIRE(missing.size() == 2);
  REQUIRE(RunProgram({"apply", data, "--compact", "--yes"}).status == 0);
  CHECK(MissingNames(data) == missing);

  // An earlier release has not recorded them.
  const std::string path = data + ".etcd-rescue/0002.report.json";
  auto report = nlohmann::json::parse(std::ifstream(path));
  REQUIRE(report.erase("missing_before") == 1);
  std::ofstream(path) << report;
  CHECK(MissingNames(data) == missing);

  REQUIRE(RunProgram({"snapshot", "save", data, "--out", snapshot}).status == 0);
  REQUIRE(RunProgram({"apply", data, "--from", snapshot, "--yes"}).status == 0);
  CHECK(MissingNames(data) == missing);
}

}  // namespace
}  // namespace rescue::cli
