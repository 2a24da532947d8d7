#include "rescue/etcd/mvcc/version_gaps.h"

#include <catch2/catch_test_macros.hpp>
#include <random>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd {
namespace {

using testing::History;
using testing::Write;

History DrawHistory(std::minstd_rand& random) {
  History history;
  std::set<std::string> live;
  while (history.revision() < 150) {
    const std::string key = fmt::format("key-{}", random() % 25);
    if (random() % 4 == 0 && live.erase(key) > 0) {
      history.Delete(key);
    } else {
      history.Put(*live.insert(key).first, "value");
    }
  }
  return history;
}

std::map<std::string, Bytes> NewestRecords(const FileView& data) {
  std::map<std::string, Bytes> newest;
  const auto file = data.Open(kBackendPath).value();
  REQUIRE(ForEachKeyRecord(bolt::Database::Open(*file).value(), [&](const KeyRecord& record) {
    newest[std::string(AsText(record.key))] = ToBytes(record.raw_key);
    return true;
  }));
  return newest;
}

// Builds etcd's index from the remaining records, and returns the keys whose numbers in it differ
// from those of their newest record.
std::set<std::string> FindMiscountedKeys(const History& history, const FileView& data) {
  const testing::Records records = testing::RecordsOf(data);
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> index;
  std::set<std::string> miscounted;
  for (const Write& write : history.writes()) {
    if (!records.contains(ToBytes(AsBytes(testing::RevisionKey(write.revision, write.tombstone)))))
      continue;
    const std::pair numbers(write.create_revision, write.version);
    const auto [entry, is_first] = index.try_emplace(write.key, numbers);
    auto& [created, version] = entry->second;
    if (write.tombstone) {
      entry->second = {};
    } else if (!is_first) {
      if (version++ == 0) created = write.revision.main;
    }
    if (entry->second != numbers) miscounted.insert(write.key);
  }
  return miscounted;
}

TEST_CASE("AfterTheGapsAreRemovedEtcdCountsEveryVersionAsItsRecordStatesIt") {
  std::size_t miscounted_before = 0;
  for (unsigned seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    std::minstd_rand random(seed);
    const History history = DrawHistory(random);
    const std::uint64_t lost = 2 + random() % 130;
    rescue::testing::MemoryFileSystem data;
    data.AddFile(kBackendPath,
                 testing::MakeBackend(history.Without(lost, lost + seed % 16)).bytes());
    miscounted_before += FindMiscountedKeys(history, data).size();

    const std::string path(kBackendPath);
    const GapRemoval removal = PlanGapRemoval(*data.Open(path).value(), path).value();
    const auto result = edit::MakeOverlay(data, removal.edits).value();
    CHECK(FindMiscountedKeys(history, *result).empty());
    CHECK(NewestRecords(*result) == NewestRecords(data));
    const auto file = result->Open(path).value();
    CHECK(bolt::Check(*file).value().clean());
    CHECK(PlanGapRemoval(*file, path).value().revision == 0);
    // No read of the incomplete history may succeed.
    CHECK(ReadRevisionBounds(bolt::Database::Open(*file).value()).value().compacted ==
          removal.revision);
  }
  CHECK(miscounted_before > 100);
}

TEST_CASE("NoCompactionLeavesAGapEvenIfItWasInterrupted") {
  std::minstd_rand random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): can be repeated
  const History history = DrawHistory(random);
  for (std::uint64_t reached = 0; reached <= 120; reached += 8) {
    const auto backend =
        testing::MakeBackend(history, {.scheduled = 120, .finished = 40, .reached = reached});
    const GapRemoval removal =
        PlanGapRemoval(bolt::testing::ViewFile(backend.bytes()), "db").value();
    CHECK((removal.revision == 0 && removal.edits.empty()));
  }
}

TEST_CASE("GapsThatCannotBeRemovedInPlaceNeedACompaction") {
  CHECK(NeedRemovableGaps({}));
  CHECK(NeedRemovableGaps({.revision = 7, .edits = {}}).error().code == "needs-compaction");
}

}  // namespace
}  // namespace rescue::etcd
