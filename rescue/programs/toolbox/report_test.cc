#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/programs/toolbox/backups_testing.h"

namespace rescue::cli {
namespace {

using Catch::Matchers::ContainsSubstring;
using rescue::testing::Unpacked;
using testing::RunProgram;

TEST_CASE("TheReportNamesTheSnapshotThatWasChosenFromADirectory") {
  const Unpacked survivor("3516-leader");
  const std::string data = survivor.data();
  const std::string backups = data + ".backups";
  const std::string file = backups + "/etcd-2025-12-21.db";
  std::filesystem::create_directory(backups);
  REQUIRE(RunProgram({"snapshot", "save", data, "--out", file}).status == 0);
  for (const std::string& from : {file, backups}) {
    REQUIRE(RunProgram({"apply", data, "--from", from, "--yes"}).status == 0);
    CHECK_THAT(RunProgram({"report", data}).output,
               ContainsSubstring("restored: " + file + "\n") && ContainsSubstring("December"));
    REQUIRE(RunProgram({"undo", data, "--yes"}).status == 0);
  }
  REQUIRE(RunProgram({"apply", data, "--from", backups, "--merge", "--yes"}).status == 0);
  CHECK_THAT(RunProgram({"report", data}).output,
             ContainsSubstring("merged: " + file + " (made 2025-12-21)\n"));
}

TEST_CASE("TheVerboseReportListsWhatARestoreFromAStoreHasLost") {
  const Unpacked survivor("3516-leader");
  const std::string data = survivor.data();
  backup::testing::StoreFolder store;
  testing::Fill(store);
  const auto [status, applied] =
      testing::Ask({"apply", data, "--from", store.path().string(), "--accept-loss", "--yes"});
  REQUIRE(status == 0);
  const std::string key = applied.at("plan").at("affected_keys").at("lost").at(0);
  CHECK_THAT(RunProgram({"report", data}).output,
             ContainsSubstring("restored: " + store.path().string()) &&
                 ContainsSubstring("/Full-") && !ContainsSubstring(key));
  CHECK_THAT(RunProgram({"report", data, "-v"}).output, ContainsSubstring("    lost: " + key));
}

}  // namespace
}  // namespace rescue::cli
