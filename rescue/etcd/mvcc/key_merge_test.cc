#include "rescue/etcd/mvcc/key_merge.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"

namespace rescue::etcd {
namespace {

TEST_CASE("ALostLeafWithTheRestOfARangeDeletionIsAHole") {
  testing::History history;
  history.Put("a", "1").Put("b", "2").Delete("a").AndDelete("b").Put("c", "3");
  std::vector<bolt::testing::Item> records;
  records.reserve(history.writes().size());
  for (const testing::Write& write : history.writes()) {
    records.push_back(
        {testing::RevisionKey(write.revision, write.tombstone), testing::KeyValue(write)});
  }
  bolt::testing::TestFile file;
  const std::uint64_t first = file.Leaf({records[0], records[1], records[2]});
  const std::uint64_t lost = file.Leaf({records[3]});
  const std::uint64_t last = file.Leaf({records[4]});
  const std::uint64_t root =
      file.Branch({{records[0].key, first}, {records[3].key, lost}, {records[4].key, last}});
  file.Finish(file.Leaf({bolt::testing::TestFile::BucketAt("key", root)}));
  std::fill_n(file.Page(lost), file.page_size(), std::byte{0});

  const bolt::testing::ViewFile view(file.bytes());
  const bolt::Meta meta = bolt::Database::Open(view).value().meta();
  const PageScan scan = ScanPages(view, meta, {}).value();
  const std::array trees = {KeyTree{root, 0}};
  const MergedKeys merged = MergeKeys(view, meta, scan, trees, 0).value();
  REQUIRE(merged.holes.size() == 1);
  CHECK(merged.holes.front().first == Revision{4, 1});
}

}  // namespace
}  // namespace rescue::etcd
