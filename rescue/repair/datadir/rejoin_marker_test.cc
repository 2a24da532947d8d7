#include "rescue/repair/datadir/rejoin_marker.h"

#include <catch2/catch_test_macros.hpp>
#include <fstream>

#include "rescue/live/local/directories.h"
#include "rescue/repair/datadir/set_aside.h"
#include "tests/support/fixtures.h"

namespace rescue::datadir {
namespace {

// A data directory in which a rejoin has begun.
struct BegunRejoin : rescue::testing::Unpacked {
  BegunRejoin() {
    std::filesystem::create_directories(kept + "/member");
    Touch(kept + "/unfinished");
  }

  static void Touch(const std::string& path) { std::ofstream file(path); }

  static void CarryOut(const Steps& steps) {
    REQUIRE(!steps.empty());
    for (const Step& step : steps) {
      // NOLINTNEXTLINE(cert-env33-c, concurrency-mt-unsafe): the steps are shell commands
      REQUIRE(std::system(step.command.text().c_str()) == 0);
    }
  }

  void Move(const std::string& from, const std::string& to) const {
    std::filesystem::rename(JoinPath(root, from), JoinPath(root, to));
  }

  void CheckIsPutBack() const {
    const Target target = live::OpenDirectory(root, {}).value();
    CHECK(!target.data->Stat(kRejoinGuard));
    const etcd::Findings findings = etcd::Inspect(*target.data).value();
    CHECK(findings.LastIndex() == last_index);
    CHECK(findings.log.value().end.kind != raftlog::LogEndKind::kDamaged);
    CHECK(findings.backend.value().latest.main > 1);
  }

  std::string root = std::filesystem::canonical(data());
  std::string kept = root + "/before-rejoin-1";
  std::uint64_t last_index =
      etcd::Inspect(*live::OpenDirectory(root, {}).value().data).value().LastIndex();
};

TEST_CASE_METHOD(BegunRejoin, "DataThatWasMovedAsideIsFoundAndPutBack") {
  Move("member/snap", "before-rejoin-1/member/snap");
  std::string wal_option;
  SECTION("with its WAL") { Move("member/wal", "before-rejoin-1/member/wal"); }
  SECTION("with a WAL directory of its own") {
    wal_option = root + "/member/wal";
    Move("member/wal", "wal");
    std::filesystem::create_directory(wal_option);
    Move("wal", "member/wal/before-rejoin-1");
  }
  std::filesystem::create_directories(root + "/member/wal");
  Touch(JoinPath(root, kRejoinGuard));
  // A second run has moved the files of a learner that had received nothing.
  std::filesystem::create_directories(root + "/before-rejoin-2/member/snap");
  std::filesystem::create_directories(root + "/before-rejoin-2/member/wal");

  const Target target = live::OpenDirectory(root, {}, wal_option).value();
  CHECK(NextRejoinName(target) == "before-rejoin-3");
  const std::vector<KeptData> found = FindKeptData(target);
  REQUIRE(found.size() == 1);
  CHECK(found[0].path == kept);
  CHECK(live::OpenDirectory(found[0].path, {}, found[0].wal_path));
  CHECK(RemoveGuardSteps(target).empty());
  const Steps steps = PutBackSteps(target, ListCopies(target).at(0));
  CarryOut(steps);
  CheckIsPutBack();
  // NOLINTNEXTLINE(cert-env33-c, concurrency-mt-unsafe): pasting them again must change nothing
  for (const Step& step : steps) CHECK(std::system((step.command.text() + " 2>&-").c_str()) != 0);
  CheckIsPutBack();
}

TEST_CASE_METHOD(BegunRejoin, "DataThatWasMovedByHandIsFoundReadAndPutBack") {
  std::filesystem::remove_all(kept);
  SECTION("inside the data directory") {
    Move("member", "member.bak");
    std::filesystem::create_directories(root + "/member/snap");
  }
  SECTION("beside it") {
    std::filesystem::rename(root, root + ".old");
    std::filesystem::create_directory(root);
  }
  const Target target = live::OpenDirectory(root, {}).value();
  const std::vector<SetAside> found = ListCopies(target);
  REQUIRE(found.size() == 1);
  CHECK(found[0].origin == SetAside::Origin::kByHand);
  CHECK(etcd::Inspect(*OpenSetAside(target, found[0]).value())->LastIndex() == last_index);
  CarryOut(PutBackSteps(target, found[0]));
  CheckIsPutBack();
}

TEST_CASE_METHOD(BegunRejoin, "APartialRestoreIsToldApart") {
  std::filesystem::create_directories(root + ".part/member/snap");
  const std::vector<SetAside> found = ListCopies(live::OpenDirectory(root, {}).value());
  REQUIRE(found.size() == 1);
  CHECK(found[0].origin == SetAside::Origin::kPartialRestore);
}

TEST_CASE_METHOD(BegunRejoin, "ARunThatHasMovedOnlyTheWalIsTakenBack") {
  Move("member/wal", "before-rejoin-1/member/wal");
  std::filesystem::create_directory(root + "/member/wal");
  Touch(JoinPath(root, kRejoinGuard));
  const Target target = live::OpenDirectory(root, {}).value();
  CHECK(FindKeptData(target).empty());
  CarryOut(RemoveGuardSteps(target));
  CheckIsPutBack();
}

}  // namespace
}  // namespace rescue::datadir
