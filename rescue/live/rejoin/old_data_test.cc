#include "rescue/live/rejoin/old_data.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/local/directories.h"
#include "rescue/live/rejoin/member_files.h"
#include "tests/support/fixtures.h"

namespace rescue::rejoin {
namespace {

// A real member's directory, on which the first run has placed its guard.
struct GuardedDirectory {
  GuardedDirectory() {
    REQUIRE(files.Begin({}));
    REQUIRE(files.PlaceGuard(StopNothing));
  }
  static Status StopNothing(const datadir::Target&, const std::string&) { return {}; }
  DataPosition Position() const { return ReadOldData(target).value().Position(); }
  std::string NextRun() const { return NextKeptData(target).value().name; }
  // As an operator who copies the old data back does.
  void CopyBack() const {
    using std::filesystem::copy_options;
    std::filesystem::copy(unpacked.data() + "/before-rejoin-1/member", unpacked.data() + "/member",
                          copy_options::recursive | copy_options::overwrite_existing);
  }

  const rescue::testing::Unpacked unpacked;
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const DataPosition original = Position();
  MemberFiles files{target, NextKeptData(target).value()};
};

TEST_CASE("TheOldDataIsReadWholeAtEveryStageOfItsMove") {
  GuardedDirectory run;
  REQUIRE(run.original.last_index > 0);
  REQUIRE(run.original.revision > 1);
  CHECK(run.Position() == run.original);
  CHECK(ReadOldData(run.target).value().findings->log->end.kind == raftlog::LogEndKind::kClean);

  REQUIRE(run.files.MoveAside(GuardedDirectory::StopNothing));
  CHECK(run.Position() == run.original);
  CHECK(run.NextRun() == "before-rejoin-1");
  CHECK(run.files.TakeBack() == false);

  REQUIRE(run.target.data->Remove("member/snap"));
  REQUIRE(run.target.data->Rename("before-rejoin-1/member/snap", "member/snap"));
  CHECK(run.Position() == run.original);
  CHECK(run.NextRun() == "before-rejoin-1");
}

TEST_CASE("ALeftoverMarkerDoesNotLeadToTheFilesOfItsRun") {
  GuardedDirectory run;
  REQUIRE(run.files.MoveAside(GuardedDirectory::StopNothing));
  SECTION("the new WAL was seeded") {
    REQUIRE(run.files.Seed({7, 8}));
    CHECK(run.Position() == DataPosition{8, 7});
  }
  SECTION("other data was put beside the guard") { run.CopyBack(); }
  SECTION("the guard was removed in the middle of the move") {
    REQUIRE(run.target.data->Remove("member/snap"));
    REQUIRE(run.target.data->Rename("before-rejoin-1/member/snap", "member/snap"));
    REQUIRE(run.target.data->Remove(datadir::kRejoinGuard));
  }
  CHECK(!FindInterruptedMove(run.target).value());
  CHECK(run.NextRun() == "before-rejoin-2");
}

TEST_CASE("ARunThatHasMovedNothingIsTakenBackWithoutATrace") {
  GuardedDirectory run;
  CHECK(run.files.TakeBack() == true);
  CHECK(!run.target.data->Stat(datadir::kRejoinGuard));
  CHECK(!run.target.data->Stat("before-rejoin-1"));
  CHECK(run.Position() == run.original);
}

}  // namespace
}  // namespace rescue::rejoin
