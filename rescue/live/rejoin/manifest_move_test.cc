#include <catch2/catch_test_macros.hpp>

#include "rescue/live/rejoin/local_etcd.h"
#include "tests/support/memory_file_system.h"

namespace rescue::rejoin {
namespace {

TEST_CASE("AManifestThatWasMovedAcrossFileSystemsSurvivesAPowerCut") {
  rescue::testing::MemoryFileSystem home;
  rescue::testing::MemoryFileSystem manifests;
  home.AddFile("etcd.yaml", AsBytes("kind: Pod"));
  manifests.AddFile(".etcd.yaml", AsBytes("ki"));
  home.SyncAll();
  manifests.SyncAll();

  REQUIRE(MoveManifestAcross(home, "etcd.yaml", manifests, "etcd.yaml"));
  home.Crash(rescue::testing::Unsynced::kLost);
  manifests.Crash(rescue::testing::Unsynced::kLost);
  CHECK(AsText(ReadWhole(manifests, "etcd.yaml", kKiB).value()) == "kind: Pod");
  CHECK(manifests.List("").value().size() == 1);
  CHECK(!home.Stat("etcd.yaml"));
}

TEST_CASE("AManifestThatAnotherUserHasReplacedSinceThePlanStaysWhereItIs") {
  rescue::testing::MemoryFileSystem home;
  rescue::testing::MemoryFileSystem manifests;
  home.AddFile("etcd.yaml", AsBytes("kind: Pod"), {.mode = 0600, .uid = 1000, .xattrs = {}});
  CHECK(MoveManifestAcross(home, "etcd.yaml", manifests, "etcd.yaml").error().code ==
        "manifest-unclear");
  CHECK(manifests.List("").value().empty());
}

}  // namespace
}  // namespace rescue::rejoin
