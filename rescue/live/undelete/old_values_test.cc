// Backends made by hand: what a compaction has left, and pages that no tree leads to any more.
#include "rescue/live/undelete/old_values.h"

#include <catch2/catch_test_macros.hpp>
#include <random>

#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::undelete {
namespace {

using etcd::testing::Compaction;
using etcd::testing::History;
using etcd::testing::KeyValue;
using etcd::testing::MakeBackend;
using etcd::testing::RevisionKey;

struct MadeBackend {
  explicit MadeBackend(const bolt::testing::TestFile& made) { files.AddFile("db", made.bytes()); }
  std::unique_ptr<ReadableFile> Open() const { return files.Open("db").value(); }
  // "value@revision", with '!' when it is proven to be the last.
  std::string Find(const std::string& key, std::uint64_t wanted) const {
    KeyCopies copies;
    copies[key].wanted = wanted;
    REQUIRE(FindCopies(*Open(), copies));
    return Said(copies[key]);
  }
  static std::string Said(const KeyCopy& copy) {
    return fmt::format("{}@{}{}", AsText(copy.value), copy.found, copy.is_last ? "!" : "");
  }

  rescue::testing::MemoryFileSystem files;
};

TEST_CASE("AFormerRevisionHasTheValueUntilItIsCompacted") {
  History history;
  history.Put("a", "1").Put("a", "2").Put("a", "3").Delete("a").Put("b", "1");
  CHECK(MadeBackend(MakeBackend(history)).Find("a", 4) == "3@4!");
  CHECK(MadeBackend(MakeBackend(history)).Find("a", 3) == "2@3!");
  CHECK(MadeBackend(MakeBackend(history, {5, 5, 0})).Find("a", 4) == "@0");
}

TEST_CASE("AFreePageHasWhatWasCompacted") {
  History history;
  history.Put("a", "old").Put("a", "last").Delete("a").Put("b", "1");
  auto file = MakeBackend(history, {4, 4, 0});
  const auto item = [&](std::size_t write) {
    const auto& it = history.writes()[write];
    return bolt::testing::Item{RevisionKey(it.revision), KeyValue(it)};
  };
  file.Leaf({item(0)});
  CHECK(MadeBackend(file.Finish(file.root())).Find("a", 3) == "old@2");
  file.Leaf({item(0), item(1)});
  CHECK(MadeBackend(file.Finish(file.root())).Find("a", 3) == "last@3!");
}

TEST_CASE("ALongValueThatWasWrittenOverIsNoCopy") {
  History history;
  history.Put("a", std::string(10'000, 'x')).Delete("a").Put("b", "1");
  auto file = MakeBackend(history, {3, 3, 0});
  const auto& write = history.writes()[0];
  const std::uint64_t page = file.Leaf({{RevisionKey(write.revision), KeyValue(write)}});
  file.Finish(file.root());
  CHECK(MadeBackend(file).Find("a", 2).ends_with("x@2!"));
  file.SetHeader(page + 1, {page + 1, bolt::kLeafPage, 0, 0});
  CHECK(MadeBackend(file).Find("a", 2) == "@0");
}

TEST_CASE("AnUncompactedHistoryTellsWhatWasDeletedBeforeTheLog") {
  History history;
  history.Put("a", "1").Delete("a").Put("b", "1").Delete("b").Put("b", "2").Put("other", "1");
  history.Delete("other").Put("c", "1").Put("c", "2");
  const std::uint64_t log_begins = history.revision();
  history.Delete("c").Put("d", "1").Delete("d");
  const auto find = [&](const Compaction& compaction) {
    KeyCopies copies;
    copies["c"];  // the log has its deletion, and no value
    REQUIRE(FindInHistory(
        MadeBackend(MakeBackend(history, compaction)).files, "db", {log_begins, history.revision()},
        [](std::string_view key) { return key != "other"; }, copies));
    std::string said;
    for (const auto& [key, copy] : copies) said += key + " " + MadeBackend::Said(copy) + "\n";
    return said;
  };
  CHECK(find({}) == "a 1@2!\nc 2@10!\n");
  CHECK(find({4, 4, 0}) == "c 2@10!\n");
}

TEST_CASE("AnyHistoryTellsTheLastValueOfEachKeyThatIsGone") {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    History history;
    std::map<std::string, std::string> there;
    std::map<std::string, std::pair<std::string, std::uint64_t>> gone;  // and since when
    for (int i = 0; i < 80; ++i) {
      const std::string key = std::to_string(random() % 20);
      if (there.contains(key) && random() % 2 == 0) {
        history.Delete(key);
        gone[key] = {there.extract(key).mapped(), history.revision()};
      } else {
        history.Put(key, std::to_string(i));
        there[key] = fmt::format("{}@{}!", i, history.revision());
        gone.erase(key);
      }
    }
    const std::uint64_t compacted = seed % 2 == 0 ? 0 : random() % history.revision();
    const LogReach log{random() % history.revision(), history.revision()};
    const auto is_older = [&](std::string_view key) {
      const auto it = gone.find(std::string(key));
      return it == gone.end() || it->second.second <= log.first;
    };
    KeyCopies copies;
    for (const auto& [key, last] : gone) {
      if (!is_older(key)) copies[key];
    }
    const MadeBackend backend(MakeBackend(history, {compacted, compacted, 0}));
    REQUIRE(FindInHistory(backend.files, "db", log, is_older, copies));
    std::map<std::string, std::string> found;
    std::map<std::string, std::string> expected;
    for (const auto& [key, copy] : copies) {
      if (copy.found != 0) found[key] = MadeBackend::Said(copy);
    }
    for (const auto& [key, last] : gone) {
      if (last.second > compacted) expected[key] = last.first;
    }
    CAPTURE(seed);
    CHECK(found == expected);
  }
}

// More than one piece, and far enough into the file to be read ahead.
TEST_CASE("ALongHistoryIsReadWithoutAGap") {
  constexpr std::size_t kKeys = 4500;
  History history;
  for (std::size_t i = 0; i < kKeys; ++i) {
    const std::string key = std::to_string(i);
    history.Put(key, "of " + key).Delete(key);
  }
  KeyCopies copies;
  REQUIRE(FindInHistory(
      MadeBackend(MakeBackend(history)).files, "db", {history.revision(), history.revision()},
      [](std::string_view) { return true; }, copies));
  CHECK(copies.size() == kKeys);
  CHECK(std::ranges::all_of(copies, [](const auto& it) {
    return it.second.is_last && AsText(it.second.value) == "of " + it.first;
  }));
}

TEST_CASE("WhatOnlyASnapshotHasIsGone") {
  History history;
  history.Put("a", "1").Put("b", "1").Delete("c").Put("d", "1");
  const MadeBackend snapshot(MakeBackend(history));
  history.Delete("a").Put("b", "2");
  for (int i = 0; i < 100; ++i) history.Put("d", "2");
  const MadeBackend now(MakeBackend(history, {history.revision(), history.revision(), 0}));
  KeyCopies copies;
  REQUIRE(FindVanished(
      now.files, "db", *snapshot.Open(), [](std::string_view) { return true; }, copies));
  REQUIRE(copies.size() == 1);
  CHECK(MadeBackend::Said(copies.begin()->second) == "1@2");
}

}  // namespace
}  // namespace rescue::undelete
