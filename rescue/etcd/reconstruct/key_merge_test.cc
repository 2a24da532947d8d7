#include "rescue/etcd/reconstruct/key_merge.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"

namespace rescue::etcd {
namespace {

using Ranges = std::map<std::uint64_t, std::uint64_t>;

// A file whose pages hold the given writes of a history, by their position.
struct ScatteredPages {
  explicit ScatteredPages(const testing::History& history) {
    for (const testing::Write& write : history.writes()) {
      records.push_back(
          {testing::RevisionKey(write.revision, write.tombstone), testing::KeyValue(write)});
    }
  }

  std::uint64_t Leaf(std::initializer_list<std::size_t> positions) {
    std::vector<bolt::testing::Item> items;
    for (const std::size_t position : positions) items.push_back(records.at(position));
    return file.Leaf(items);
  }

  void Lose(std::uint64_t page, std::size_t bytes) {
    std::fill_n(file.Page(page), bytes, std::byte{0});
  }

  void Scan(const KeyTree& tree) {
    ScannedFile& scanned = files.emplace_back();
    scanned.file = std::make_unique<bolt::testing::ViewFile>(file.bytes());
    scanned.meta.page_size = file.page_size();
    scanned.scan = ScanPages(*scanned.file, file.page_size(), {}).value();
    LinkLeaves(scanned, {&tree, 1}, tree.root_page);
    compacted = tree.finished;
  }

  Ranges Holes() const { return MeasureCoverage(files, compacted).value().holes.ranges(); }

  // Returns the keys of the records that no compaction has removed.
  std::string Keys() const {
    std::string keys;
    REQUIRE(KeyMerge(files, compacted).ForEach(0, kLargestRevision, [&](const MergedRecord& it) {
      if (!it.is_compacted) keys += AsText(it.record.key);
    }));
    return keys;
  }

  std::vector<bolt::testing::Item> records;
  bolt::testing::TestFile file;
  std::vector<ScannedFile> files;
  std::uint64_t compacted = 0;
};

testing::History PutsOf(std::string_view keys) {
  testing::History history;
  for (const char key : keys) history.Put(std::string(1, key), "value");
  return history;
}

TEST_CASE("ALostLeafWithTheRestOfARangeDeletionIsAHole") {
  ScatteredPages pages(PutsOf("ab").Delete("a").AndDelete("b").Put("c", "3"));
  const std::uint64_t first = pages.Leaf({0, 1, 2});
  const std::uint64_t lost = pages.Leaf({3});
  const std::uint64_t last = pages.Leaf({4});
  const auto& records = pages.records;
  const std::uint64_t root =
      pages.file.Branch({{records[0].key, first}, {records[3].key, lost}, {records[4].key, last}});
  pages.Lose(lost, pages.file.page_size());
  pages.Scan({root, 0, 0});
  CHECK(pages.Holes() == Ranges{{4, 4}});
}

TEST_CASE("ALeafWithoutItsHeaderAndTableKeepsItsRecords") {
  ScatteredPages pages(PutsOf("abcd"));
  pages.Lose(pages.Leaf({0, 1, 2}), 40);
  pages.Scan({pages.Leaf({3}), 0, 0});
  CHECK(pages.Keys() == "abcd");
  CHECK(pages.Holes().empty());
}

TEST_CASE("AValueBeforeAnOverwrittenKeyIsCorruptAlsoInALeafThatIsCutOff") {
  const std::string value(6000, 'v');
  ScatteredPages pages(testing::History().Put("a", value).Put("b", value));
  const std::uint64_t page = pages.Leaf({0, 1});
  const std::uint64_t size = pages.file.page_size();
  const ByteView two_pages(pages.file.Page(page), 2 * size);
  CHECK(DecodeLeaf(two_pages, page, size).records.at(0).trust == Trust::kLikely);
  std::fill_n(pages.file.Page(page + 1), size, std::byte{'x'});
  CHECK(DecodeLeaf(two_pages, page, size).records.at(0).trust == Trust::kCorrupt);
}

TEST_CASE("AnOldLeafDoesNotBringBackWhatACompactionRemoved") {
  ScatteredPages pages(PutsOf("abcdef"));
  pages.Leaf({0, 1, 2, 3});
  const std::uint64_t first = pages.Leaf({0, 2});
  const std::uint64_t last = pages.Leaf({4, 5});
  pages.Scan(
      {pages.file.Branch({{pages.records[0].key, first}, {pages.records[4].key, last}}), 6, 6});
  CHECK(pages.Keys() == "acef");
  CHECK(pages.Holes().empty());
}

// etcd has started from a stale leaf, and has appended the revision after the compacted one to it.
TEST_CASE("AWriteOnTopOfAStaleLeafHidesNoOtherLeaves") {
  ScatteredPages pages(PutsOf("abcdefghij"));
  pages.Leaf({1, 3});
  pages.Leaf({4, 6});
  pages.Leaf({7, 8});
  pages.Scan({pages.Leaf({0, 9}), 10, 10});
  CHECK(pages.Keys() == "abdeghij");
}

TEST_CASE("RangesOfRevisionsAreJoinedAndSplit") {
  RevisionSet set;
  set.Add(2, 4);
  set.Add(8, 9);
  set.Add(5, 7);
  CHECK(set.ranges() == Ranges{{2, 9}});
  set.Remove(4, 5);
  CHECK(set.ranges() == Ranges{{2, 3}, {6, 9}});
  CHECK(set.ContainsAny(5, 6));
  CHECK_FALSE(set.ContainsAny(4, 5));
  CHECK_FALSE(set.ContainsAll(3, 6));
}

}  // namespace
}  // namespace rescue::etcd
