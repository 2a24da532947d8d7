// What fills a database, and the copy without its history.
#include "rescue/etcd/mvcc/usage.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <random>

#include "rescue/etcd/mvcc/compacted_copy.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd {
namespace {

struct DatabaseOfHistory {
  explicit DatabaseOfHistory(const testing::History& history) {
    files.AddFile("db", testing::MakeBackend(history).bytes());
    file = files.Open("db").value();
  }

  std::uint32_t CopyTo(const std::string& path) {
    files.AddFile(path, {});
    const auto database = bolt::Database::Open(*file).value();
    const auto sink = [&](std::uint64_t at, ByteView data) {
      return files.WriteAt(path, at, data);
    };
    return WriteCompactedCopy(database, FindLiveRecords(database).value(), sink).value();
  }

  rescue::testing::MemoryFileSystem files;
  std::unique_ptr<ReadableFile> file;
};

std::map<std::string, std::uint64_t> KeysByLabel(const std::vector<std::string>& keys,
                                                 const std::string& within = {}) {
  testing::History history;
  for (const std::string& key : keys) history.Put(key, "value");
  const Usage usage = MeasureUsage(*DatabaseOfHistory(history).file, {.within = within}).value();
  std::map<std::string, std::uint64_t> counts;
  for (const PrefixUsage& row : usage.prefixes) counts[row.Label()] = row.keys;
  return counts;
}

TEST_CASE("KeysAreGroupedByResourceOrDirectory") {
  using Counts = std::map<std::string, std::uint64_t>;
  const std::vector<std::string> keys = {"/registry/pods/a/x",
                                         "/registry/pods/b/y",
                                         "/registry/events/a/x",
                                         "/registry/minions/node",
                                         "/registry/services/specs/a/x",
                                         "/registry/example.com/widgets/a/x",
                                         "/app/jobs/1/state",
                                         "/app/lock",
                                         "user:1",
                                         "key-1",
                                         "key-2",
                                         "7"};
  CHECK(KeysByLabel(keys) == Counts{{"pods", 2},
                                    {"events", 1},
                                    {"nodes", 1},
                                    {"services", 1},
                                    {"widgets.example.com", 1},
                                    {"/app/jobs/", 1},
                                    {"/app/", 1},
                                    {"user:", 1},
                                    {"key-", 2},
                                    {"other keys", 1}});
  CHECK(KeysByLabel(keys, "/registry/pods/") ==
        Counts{{"/registry/pods/a/", 1}, {"/registry/pods/b/", 1}});

  std::vector<std::string> ids;
  ids.reserve(601);
  for (int i = 0; i < 600; ++i) ids.push_back(fmt::format("/jobs/{}/state", i));
  ids.emplace_back("/jobs/0/state");
  CHECK(KeysByLabel(ids) == Counts{{"/jobs/", 600}});
}

TEST_CASE("UsageSeparatesLiveDataFromHistory") {
  testing::History history;
  for (int i = 0; i < 10; ++i) history.Put(fmt::format("/a/{}", i), std::string(4000, 'a'));
  for (int i = 0; i < 90; ++i) history.Put("/b/one", std::string(4000, 'b'));
  history.Delete("/b/one");
  const Usage usage = MeasureUsage(*DatabaseOfHistory(history).file).value();
  CHECK(usage.live_bytes + usage.history_bytes + usage.free_bytes == usage.size);
  CHECK(usage.history_bytes > usage.size * 8 / 10);
  CHECK(usage.live_bytes > 40'000);
  REQUIRE(usage.prefixes.size() == 2);
  CHECK(usage.prefixes[0].prefix == "/b/");
  CHECK(usage.prefixes[0].keys == 0);
  CHECK(usage.prefixes[0].live_bytes == 0);
  CHECK(usage.prefixes[1].history_bytes == 0);
  CHECK(LargestLivePrefix(usage.prefixes)->prefix == "/a/");
}

TEST_CASE("ACompactedCopyHoldsWhatEtcdsCompactionLeaves") {
  const unsigned seed = GENERATE(range(0U, 8U));
  std::mt19937 random(seed);
  testing::History history;
  std::set<std::string> present;
  for (int step = 0; step < 120 || (seed % 2 == 0 && !history.writes().back().tombstone); ++step) {
    const std::string key = fmt::format("/k/{}", random() % 25);
    if (random() % 3 == 0 && present.erase(key) > 0) {
      history.Delete(key);
    } else {
      history.Put(key, std::string(random() % 3000, 'v'), random() % 2);
      present.insert(key);
    }
  }
  DatabaseOfHistory source(history);
  const std::uint32_t checksum = source.CopyTo("member/snap/db");
  const auto copy = source.files.Open("member/snap/db").value();
  CHECK(CheckCompactedCopy(*copy, checksum));
  CHECK(MeasureUsage(*source.file)->compacted_size == copy->size());
  testing::Records expected;
  for (const auto& write : testing::Remaining(history, {.finished = history.revision()})) {
    expected[ToBytes(AsBytes(testing::RevisionKey(write.revision, write.tombstone)))] =
        ToBytes(AsBytes(testing::KeyValue(write)));
  }
  CHECK(testing::RecordsOf(source.files) == expected);
}

TEST_CASE("ACompactedCopySkipsOnlyStretchesWithoutLiveRecords") {
  testing::History history;
  for (int position = 0; position < 8200; ++position) {
    const bool stays = position == 2047 || position == 6142 || position == 6143;
    history.Put(stays ? fmt::format("/stays/{}", position) : "/changes", "v");
  }
  DatabaseOfHistory source(history);
  source.CopyTo("member/snap/db");
  std::vector<std::uint64_t> revisions;
  for (const auto& [key, value] : testing::RecordsOf(source.files)) {
    revisions.push_back(DecodeRevision(key).value().main);
  }
  CHECK(revisions == std::vector<std::uint64_t>{2049, 6144, 6145, 8201});
}

TEST_CASE("AChangedValueInACompactedCopyIsNoticed") {
  DatabaseOfHistory source(testing::History().Put("key", std::string(2000, 'v')));
  const std::uint32_t checksum = source.CopyTo("copy");
  REQUIRE(source.files.WriteAt("copy", 2 * 4096 + 1000, AsBytes("w")));
  CHECK_FALSE(CheckCompactedCopy(*source.files.Open("copy").value(), checksum));
}

TEST_CASE("TheKeyTableFindsTheOthersAfterKeysWereTaken") {
  constexpr std::uint64_t kKeys = 20'000;
  KeyTable table;
  for (std::uint64_t i = 0; i < kKeys; ++i) *table.At(AsBytes(std::to_string(i))) = i;
  std::uint64_t wrong = 0;
  for (std::uint64_t i = 0; i < kKeys; i += 2) {
    if (table.Take(AsBytes(std::to_string(i))) != i) ++wrong;
  }
  for (std::uint64_t i = 0; i < kKeys; ++i) {
    const std::uint64_t* const found = table.Find(AsBytes(std::to_string(i)));
    if (i % 2 == 0 ? found != nullptr : found == nullptr || *found != i) ++wrong;
  }
  CHECK(wrong == 0);
  CHECK(table.size() == kKeys / 2);
}

}  // namespace
}  // namespace rescue::etcd
