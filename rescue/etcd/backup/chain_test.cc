// Which objects lead to the newest state, whatever their times say.
#include "rescue/etcd/backup/chain.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/store_testing.h"

namespace rescue::backup {
namespace {

using testing::History;
using testing::StoreFolder;

// Names only: chains are made of nothing else.
class Names {
 public:
  Names& Add(const std::string& folder, const std::string& name) {
    const auto parsed = ParseObjectName(name);
    REQUIRE(parsed);
    store_.objects.push_back({folder + "/" + name, *parsed, 100, 2});
    return *this;
  }
  Names& Full(std::uint64_t last, std::int64_t time) {
    return Add("v2", fmt::format("Full-00000000-{:08}-{}.gz", last, time));
  }
  Names& Delta(std::uint64_t first, std::uint64_t last, std::int64_t time) {
    return Add("v2", fmt::format("Incr-{:08}-{:08}-{}.gz", first, last, time));
  }
  const Store& store() const { return store_; }

 private:
  Store store_;
};

std::vector<std::uint64_t> Lasts(const std::vector<StoreObject>& objects) {
  std::vector<std::uint64_t> lasts;
  lasts.reserve(objects.size());
  for (const auto& object : objects) lasts.push_back(object.name.last);
  return lasts;
}

using Lines = std::vector<std::uint64_t>;

// That of one full.
Chain ChainOf(Store store, const StoreObject& full, std::uint64_t held) {
  std::erase_if(store.objects, [&](const StoreObject& object) {
    return object.name.kind == ObjectKind::kFull && object != full;
  });
  return NewestChain(store, {[=](const StoreObject&) { return held; }}).value();
}

TEST_CASE("DeltasFollowTheirFullInOrder") {
  const auto chain = ChooseChain(
      Names().Full(310, 100).Delta(537, 700, 103).Delta(311, 336, 101).Delta(337, 536, 102).store(),
      {});
  REQUIRE(chain);
  CHECK(chain->full.name.last == 310);
  CHECK(Lasts(chain->deltas) == Lines{336, 536, 700});
  CHECK(chain->reachable == 700);
  CHECK(chain->target == 700);
  CHECK_FALSE(chain->gap);
}

TEST_CASE("ALaterFullMakesEarlierDeltasVoid") {
  const auto names = Names()
                         .Full(310, 100)
                         .Delta(311, 400, 101)
                         .Full(500, 110)
                         .Delta(401, 500, 109)
                         .Delta(501, 600, 111);
  const auto chain = ChooseChain(names.store(), {});
  REQUIRE(chain);
  CHECK(chain->full.name.last == 500);
  CHECK(Lasts(chain->deltas) == Lines{600});
}

TEST_CASE("AfterARestoreTheRevisionsOfTheOtherPastDoNotCount") {
  // Went back from 1200 to 500 at time 110, and on from there.
  const auto names = Names()
                         .Full(1000, 100)
                         .Delta(1001, 1200, 101)
                         .Full(500, 110)
                         .Delta(501, 700, 111)
                         .Delta(701, 1100, 112);
  const auto chain = ChooseChain(names.store(), {});
  REQUIRE(chain);
  CHECK(chain->full.name.last == 500);
  CHECK(Lasts(chain->deltas) == Lines{700, 1100});
  CHECK(chain->reachable == 1100);
  // And the older full's chain ends where the newer one starts.
  const auto older = ChainOf(names.store(), Fulls(names.store())[1], 1000);
  CHECK(Lasts(older.deltas) == Lines{1200});
}

TEST_CASE("AnotherPastWithAHigherRevisionIsPointedOutAndCanBeTaken") {
  const auto names =
      Names().Full(1000, 100).Delta(1001, 1200, 101).Full(500, 110).Delta(501, 700, 111);
  const auto chain = ChooseChain(names.store(), {});
  REQUIRE(chain);
  CHECK(chain->target == 700);
  REQUIRE(chain->warnings.size() == 1);
  CHECK(chain->warnings[0].text().find("--to-revision 1200") != std::string::npos);
  CHECK(ChooseChain(names.store(), 1000)->full.name.last == 1000);
  CHECK(ChooseChain(names.store(), 1100)->deltas.size() == 1);
  CHECK(ChooseChain(names.store(), 600)->full.name.last == 500);
}

TEST_CASE("AHoleIsNamedWithTheLastRevisionBeforeIt") {
  const auto names = Names().Full(310, 100).Delta(311, 400, 101).Delta(501, 600, 102);
  const auto chain = ChooseChain(names.store(), {});
  REQUIRE_FALSE(chain);
  CHECK(chain.error().code == "backup-gap");
  CHECK(chain.error().kind == ErrorKind::kDataDamaged);
  CHECK(chain.error().message.find("401 to 500") != std::string::npos);
  CHECK(chain.error().hint.text().find("--to-revision 400") != std::string::npos);
  CHECK(ChooseChain(names.store(), 550).error().code == "backup-gap");
  const auto before = ChooseChain(names.store(), 400);
  REQUIRE(before);
  CHECK(before->target == 400);
  CHECK(Lasts(before->deltas) == Lines{400});
}

TEST_CASE("WhatAFullHoldsBeyondItsNameClosesAHole") {
  const auto names = Names().Full(310, 100).Delta(337, 400, 101);
  CHECK(ChooseChain(names.store(), {}).error().code == "backup-gap");
  const auto chain =
      ChooseChain(names.store(), {}, {[](const StoreObject&) { return std::uint64_t{336}; }});
  REQUIRE(chain);
  CHECK(Lasts(chain->deltas) == Lines{400});
}

TEST_CASE("ADeltaThatTheFullHoldsAlreadyIsNotNeeded") {
  // What a compressed one holds is not asked where deltas follow on its name.
  const auto names =
      Names().Add("v2", "Full-00000000-00000310-100").Delta(311, 326, 100).Delta(327, 400, 101);
  const Chain chain = ChainOf(names.store(), Fulls(names.store()).front(), 330);
  CHECK(Lasts(chain.contained) == Lines{326});
  CHECK(Lasts(chain.deltas) == Lines{400});
}

TEST_CASE("OverlappingDeltasAreFollowedWithoutAHole") {
  const auto names = Names()
                         .Full(310, 100)
                         .Delta(311, 350, 101)
                         .Delta(311, 380, 102)
                         .Delta(370, 375, 103)
                         .Delta(376, 420, 104);
  const auto chain = ChooseChain(names.store(), {});
  REQUIRE(chain);
  CHECK(Lasts(chain->deltas) == Lines{380, 420});
  CHECK(Lasts(chain->contained) == Lines{350, 375});
}

TEST_CASE("APointInTimeComesFromTheNewestFullBeforeIt") {
  const auto names =
      Names().Full(310, 100).Delta(311, 400, 101).Delta(401, 500, 102).Full(500, 110);
  const auto chain = ChooseChain(names.store(), 450);
  REQUIRE(chain);
  CHECK(chain->full.name.last == 310);
  CHECK(Lasts(chain->deltas) == Lines{400, 500});
  CHECK(chain->target == 450);
  CHECK(ChooseChain(names.store(), 500)->full.name.last == 500);
  CHECK(ChooseChain(names.store(), 501).error().code == "revision-unreachable");
  CHECK(ChooseChain(names.store(), 309).error().code == "no-full");
  // A full whose content goes beyond the wanted revision does not do.
  const Contents held = {[](const StoreObject& full) { return full.name.last + 3; }};
  CHECK(ChooseChain(names.store(), 500, held)->full.name.last == 310);
}

TEST_CASE("WithoutAFullThereIsNothingToRestore") {
  CHECK(ChooseChain(Names().Delta(311, 400, 101).store(), {}).error().code == "no-full");
  CHECK(ChooseChain(Store{}, {}).error().code == "no-backup");
}

TEST_CASE("ACompactionJobThatEndedAfterNewerDeltasHidesNone") {
  auto names = Names();
  names.Full(192, 642).Delta(193, 282, 652).Full(282, 813).Delta(283, 347, 662);
  names.Delta(348, 372, 664);
  auto chain = ChooseChain(names.store(), {});
  REQUIRE(chain);
  CHECK(chain->full.name.last == 282);
  CHECK(Lasts(chain->deltas) == Lines{347, 372});
  CHECK(chain->warnings.empty());
  // And one after it makes no hole.
  chain = ChooseChain(names.Delta(373, 400, 900).store(), {});
  REQUIRE(chain);
  CHECK(chain->reachable == 400);
}

// Stores whose objects are read where names leave a question.
struct BackupFolder {
  StoreFolder files;
  std::shared_ptr<const FileView> view = testing::OpenBackupFiles(files.path().string()).value();

  Result<Chain> Chosen() const {
    const Contents contents = ReadContents(*view, "", "/b");
    ASSIGN_OR_RETURN(auto catalogue, ListStore(*view, "", "/b"));
    ASSIGN_OR_RETURN(const Store store, OnlyStore(std::move(catalogue)));
    return ChooseChain(store, std::nullopt, contents);
  }
};

// The same until `back`, and from there on something else.
History WentBack(std::uint64_t back, std::uint64_t revision) {
  History history = testing::SampleHistory(back - 1);
  while (history.revision() < revision) {
    history.Put("/registry/since", std::to_string(history.revision()));
  }
  return history;
}

TEST_CASE("AFullThatWasMadeAfterEtcdWentBackIsNotFollowedByWhatWasBefore") {
  const History history = testing::SampleHistory(199);
  BackupFolder folder;
  folder.files.Full(history, 100, 10);
  folder.files.Delta(history, 101, 150, 11);
  folder.files.Delta(history, 151, 200, 12);
  SECTION("a compaction job") {
    folder.files.Full(history, 150, 20);
    const auto chain = folder.Chosen();
    REQUIRE(chain);
    CHECK(chain->full.name.last == 150);
    CHECK(chain->reachable == 200);
  }
  SECTION("a restore") {
    folder.files.Full(WentBack(120, 150), 150, 20);
    const auto chain = folder.Chosen();
    REQUIRE(chain);
    CHECK(chain->reachable == 150);
    CHECK(chain->deltas.empty());
    REQUIRE(chain->warnings.size() == 1);
    CHECK(chain->warnings.front().text().contains("--to-revision 200"));
  }
}

TEST_CASE("ACompactionJobOfThePastThatEtcdHasLeftIsNotTheNewest") {
  const History left = testing::SampleHistory(96);
  const History history = WentBack(60, 106);
  const std::uint64_t last = GENERATE(90U, 106U);
  BackupFolder folder;
  folder.files.Full(left, 97, 10);
  folder.files.Full(history, 79, 20);
  folder.files.Full(left, 97, 21);
  folder.files.Delta(history, 80, last, 22);
  const auto chain = folder.Chosen();
  REQUIRE(chain);
  CHECK(chain->full.name.last == 79);
  CHECK(chain->reachable == last);
}

TEST_CASE("AnOlderFullBeforeTheForkDoesNotBringBackWhatEtcdHasLeft") {
  const History history = testing::SampleHistory(209);
  BackupFolder folder;
  folder.files.Full(history, 187, 10);
  folder.files.Delta(history, 188, 210, 11);
  folder.files.Full(WentBack(187, 190), 190, 20);
  const auto chain = folder.Chosen();
  REQUIRE(chain);
  CHECK(chain->reachable == 190);
  REQUIRE(chain->warnings.size() == 1);
  CHECK(chain->warnings.front().text().contains("--to-revision 210"));
}

TEST_CASE("OfSnapshotsOfOnePastTheHighestRevisionCountsWhateverTheirTimes") {
  const History history = testing::SampleHistory(99);
  const BackupFolder folder;
  folder.files.File("etcd-snapshot-server-1-1797804000", testing::FullContent(history, 90));
  folder.files.File("etcd-snapshot-server-3-1797818400", testing::FullContent(history, 30));
  const auto chain = folder.Chosen();
  REQUIRE(chain);
  CHECK(chain->reachable == 90);
  REQUIRE(chain->warnings.size() == 1);
  CHECK(chain->warnings.front().text().starts_with(
      "skipped etcd-snapshot-server-3-1797818400, which has a later timestamp"));
}

TEST_CASE("WhoSavedTwoClustersIntoOneFolderIsAskedWhichIsMeant") {
  const History old = testing::SampleHistory(99);
  History empty;
  empty.Put("/registry/namespaces/default", "x").Put("/registry/namespaces/kube-system", "x");
  const BackupFolder folder;
  folder.files.File("main/2026-12-20T08:00:00Z-000001/etcd.backup.gz",
                    testing::Compress(testing::FullContent(old, 100), Compression::kGzip));
  for (const std::uint64_t revision : {2U, 3U}) {
    folder.files.File(fmt::format("main/2026-12-20T1{}:00:00Z-000001/etcd.backup.gz", revision),
                      testing::Compress(testing::FullContent(empty, revision), Compression::kGzip));
  }
  const auto chain = folder.Chosen();
  REQUIRE_FALSE(chain);
  CHECK(chain.error().code == "several-clusters");
  CHECK(chain.error().hint.text().contains(
      "--from /b/main/2026-12-20T08:00:00Z-000001/etcd.backup.gz or "));
}

TEST_CASE("AnEmptySnapshotIsPassedOverAndSaid") {
  const BackupFolder folder;
  folder.files.File("on-demand-server-1-1797804000", {});
  CHECK(folder.Chosen().error().message.contains("the file is empty"));
  folder.files.File("on-demand-server-1-1797760800",
                    testing::FullContent(testing::SampleHistory(20), 21));
  const auto catalogue = ListStore(*folder.view, "");
  REQUIRE(catalogue);
  REQUIRE(catalogue->passed_over.size() == 1);
  CHECK(catalogue->passed_over.front().object.path == "on-demand-server-1-1797804000");
  CHECK(folder.Chosen()->reachable == 21);
}

TEST_CASE("AHigherRevisionBeatsALaterTimeOnlyIfItHasThatBackupsLastWrite") {
  const auto branch = [](const std::string& key, std::uint64_t revision) {
    History history = testing::SampleHistory(30);
    while (history.revision() < revision) history.Put(key, "x").Delete(key);
    return testing::WithDigest(
        etcd::testing::MakeBackend(history, {.finished = history.revision()}).bytes());
  };
  const BackupFolder folder;
  folder.files.File("etcd-2026-12-20.db", branch("/discarded", 901));
  folder.files.File("etcd-2026-12-27.db", branch("/current", 91));
  const auto chain = folder.Chosen();
  REQUIRE_FALSE(chain);
  CHECK(chain.error().hint.text().ends_with(
      "--from /b/etcd-2026-12-27.db or --from /b/etcd-2026-12-20.db"));

  const BackupFolder lagging;
  const History history = testing::SampleHistory(30).Put("a", "x").Delete("a").Put("b", "x");
  lagging.files.File("etcd-2026-12-20.db", testing::FullContent(history, 34));
  lagging.files.File("etcd-2026-12-27.db", testing::FullContent(history, 33));
  CHECK(lagging.Chosen().value().reachable == 34);
}

}  // namespace
}  // namespace rescue::backup
