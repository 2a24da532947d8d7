#include "rescue/etcd/bolt/leaves.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/bolt/file_testing.h"
#include "rescue/etcd/bolt/new_root.h"

namespace rescue::bolt {
namespace {

using testing::TestFile;
using testing::ViewFile;

Meta MetaOf(const TestFile& file) { return Database::Open(ViewFile(file.bytes())).value().meta(); }

struct ThreeLeaves {
  TestFile file;
  std::uint64_t first = file.Leaf({{"a", "1"}, {"b", "2"}});
  std::uint64_t second = file.Leaf({{"c", "3"}, {"d", "4"}});
  std::uint64_t third = file.Leaf({{"e", "5"}});
  std::uint64_t root = file.Branch({{"a", first}, {"c", second}, {"e", third}});

  void Finish() { file.Finish(file.Leaf({TestFile::BucketAt("key", root)})); }
};

TEST_CASE("AValidLeafInTheWrongSlotIsRejected") {
  ThreeLeaves tree;
  const std::uint64_t stale = tree.file.Leaf({{"d", "old"}});
  tree.file.SetChild(tree.root, 1, stale);
  tree.Finish();
  const ViewFile file(tree.file.bytes());
  const auto fits = [&](std::uint64_t page) {
    const TreeSlot slot{page, ToBytes(AsBytes("c")), ToBytes(AsBytes("e"))};
    return LoadSlot(file, MetaOf(tree.file), slot).value().has_value();
  };
  CHECK(fits(tree.second));
  CHECK_FALSE(fits(stale));
}

TEST_CASE("TwoTreesDifferOnlyInTheLeavesThatTheyDoNotShare") {
  ThreeLeaves tree;
  const std::uint64_t changed = tree.file.Leaf({{"c", "3"}});
  const std::uint64_t other =
      tree.file.Branch({{"a", tree.first}, {"c", changed}, {"e", tree.third}});
  tree.Finish();
  const ViewFile file(tree.file.bytes());
  const LeafDifference difference =
      DiffLeaves(file, MetaOf(tree.file), {tree.root, other}, 10).value().value();
  REQUIRE(difference[0].size() == 1);
  REQUIRE(difference[1].size() == 1);
  CHECK(difference[0].front().page == tree.second);
  CHECK(difference[1].front().page == changed);
}

TEST_CASE("ANewRootReusesLeavesAndOverwritesNoOldPage") {
  ThreeLeaves tree;
  tree.Finish();
  const Meta before = MetaOf(tree.file);
  TreeBuilder builder;
  builder.AddLeafPage(tree.first, ToBytes(AsBytes("a")));
  builder.AddRecord(ToBytes(AsBytes("c")), ToBytes(AsBytes("new")));
  builder.AddLeafPage(tree.third, ToBytes(AsBytes("e")));
  BucketTrees buckets;
  buckets["key"] = builder.Finish();
  Bytes bytes = tree.file.bytes();
  const auto edits = PlanNewRoot("db", before, std::move(buckets)).value();
  for (const edit::Edit& edit : edits) {
    const auto& write = std::get<edit::WriteRange>(edit);
    const std::uint64_t page = write.offset / before.page_size;
    CHECK((page < 2 || page >= before.high_water_mark));
    bytes.resize(std::max<std::size_t>(bytes.size(), write.offset + write.bytes.size()));
    std::ranges::copy(write.bytes, bytes.begin() + static_cast<std::ptrdiff_t>(write.offset));
  }
  const ViewFile file(bytes);
  CHECK(Check(file).value().clean());
  const Database database = Database::Open(file).value();
  std::string content;
  REQUIRE(
      database.FindBucket(AsBytes("key")).value()->ForEach([&](ByteView key, ByteView value, bool) {
        content += fmt::format("{}={} ", AsText(key), AsText(value));
        return true;
      }));
  CHECK(content == "a=1 b=2 c=new e=5 ");
}

TEST_CASE("OldContentInAnOverflowPageIsNoticed") {
  TestFile file;
  const std::uint64_t leaf = file.Leaf({{"a", std::string(10'000, 'x')}});
  file.Finish(file.Leaf({TestFile::BucketAt("key", leaf)}));
  const auto judge = [&] {
    const ViewFile view(file.bytes());
    const LoadedPage page = LoadedPage::Load(view, MetaOf(file), leaf).value();
    return JudgeValue(page.info(), page.held(), 0);
  };
  CHECK(judge() == OverflowState::kPlausible);

  SECTION("an empty page") {
    std::fill_n(file.Page(leaf + 1), file.page_size(), std::byte{0});
    CHECK(judge() == OverflowState::kTurnsToZeros);
  }
  SECTION("an old leaf") {
    PageHeader header = file.Header(leaf);
    header.id = leaf + 1;
    file.SetHeader(leaf + 1, header);
    CHECK(judge() == OverflowState::kStale);
  }
  SECTION("part of a longer value") {
    std::fill_n(file.Page(leaf + 2), file.page_size(), std::byte{'y'});
    CHECK(judge() == OverflowState::kStale);
  }
}

}  // namespace
}  // namespace rescue::bolt
