// A sweep over scattered leaves gives what a walk in key order gives.
#include "rescue/etcd/mvcc/key_outline.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <numeric>

#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::etcd {
namespace {

// 600 leaves of three records in a random order, below 60 branches.
class AgedDatabase final : public ReadableFile {
 public:
  static constexpr std::size_t kLeaves = 600;

  AgedDatabase() : leaves(kLeaves) {
    std::mt19937 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a repeatable test
    while (history.writes().size() < 3 * kLeaves) {
      const std::string key = fmt::format("/key/{}", random() % 400);
      history.Put(key, std::string(random() % 2000, 'v'), random() % 3);
      random() % 4 == 0 ? history.Delete(key) : history.AndPut(key + "x", "");
    }
    std::vector<std::size_t> order(kLeaves);
    std::iota(order.begin(), order.end(), 0);
    std::ranges::shuffle(order, random);
    for (const std::size_t leaf : order) {
      std::vector<bolt::testing::Item> items;
      for (const testing::Write& it : std::span(history.writes()).subspan(3 * leaf, 3)) {
        items.push_back({testing::RevisionKey(it.revision, it.tombstone), KeyValue(it)});
      }
      leaves[leaf] = {items.front().key, pages.Leaf(items)};
    }
    for (auto it = leaves.begin(); it != leaves.end(); it += 10) {
      branches.emplace_back(it->first, pages.Branch({it, it + 10}));
    }
    pages.Finish(pages.Leaf({bolt::testing::TestFile::BucketAt("key", pages.Branch(branches))}));
  }

  std::uint64_t size() const override { return pages.bytes().size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    if (offset < std::exchange(last_offset_, offset)) ++steps_back;
    return bolt::testing::ViewFile(pages.bytes()).ReadAt(offset, into);
  }

  bolt::Database database() const { return bolt::Database::Open(*this).value(); }
  bolt::Bucket keys() const { return *database().FindBucket(AsBytes(kKeyBucket)).value(); }

  // Returns the packed outlines, followed by the error.
  std::string Walk(const OutlineRequest& request, bool may_sweep) const {
    std::string seen;
    const auto take = [&](const KeyOutline& it) {
      PackOutline(it, seen);
      return true;
    };
    const Status done = may_sweep ? ForEachKeyOutline(database(), request, take)
                                  : FinishSweep(keys(), request, {}, [&](const KeyRecord& it) {
                                      return take(OutlineOf(it, request));
                                    });
    return ToHex(Sha256(AsBytes(seen))) + (done ? "" : done.error().message);
  }

  testing::History history;
  bolt::testing::TestFile pages;
  std::vector<bolt::testing::Child> leaves;
  std::vector<bolt::testing::Child> branches;
  mutable std::size_t steps_back = 0;

 private:
  mutable std::uint64_t last_offset_ = 0;
};

TEST_CASE("ScatteredLeavesAreReadInFileOrderAndVisitedInKeyOrder") {
  const AgedDatabase aged;
  for (const OutlineRequest request : {OutlineRequest{.value_crc = true, .raw_crc = true},
                                       OutlineRequest{.first = 100, .last = 900}}) {
    const std::string expected = aged.Walk(request, /*may_sweep=*/false);
    CHECK(std::exchange(aged.steps_back, 0) > 150);
    CHECK(aged.Walk(request, /*may_sweep=*/true) == expected);
    CHECK(std::exchange(aged.steps_back, 0) < 20);
  }
}

TEST_CASE("HashAndListingDoNotDependOnWhereTheLeavesAre") {
  const AgedDatabase aged;
  const auto fresh = MakeBackend(aged.history);
  const bolt::testing::ViewFile file(fresh.bytes());
  const auto ordered = bolt::Database::Open(file).value();
  const HashOptions options{.revision = 1000, .compact_revision = 500};
  CHECK(HashKeySpace(aged.database(), options).value() == HashKeySpace(ordered, options).value());
  RangeRequest request;
  request.values = true;
  const KeyListing listing = ListKeys(aged.database(), request).value();
  CHECK(listing.keys == ListKeys(ordered, request)->keys);
  CHECK(listing.values == ListKeys(ordered, request)->values);
}

TEST_CASE("ASweepMeetsDamageWhereAWalkDoes") {
  AgedDatabase aged;
  const std::string intact = aged.Walk({}, /*may_sweep=*/true);
  SECTION("a zeroed leaf") {
    std::fill_n(aged.pages.Page(aged.leaves[333].second), 64, std::byte{0});
  }
  SECTION("a stale leaf") {
    aged.pages.SetChild(aged.branches[40].second, 0, aged.leaves[7].second);
  }
  SECTION("a cycle") { aged.pages.SetChild(aged.branches[40].second, 3, aged.branches[40].second); }
  CHECK(aged.Walk({}, /*may_sweep=*/true) == aged.Walk({}, /*may_sweep=*/false));
  CHECK(aged.Walk({}, /*may_sweep=*/true) != intact);
}

TEST_CASE("WithLittleMemoryASweepTakesSeveralPassesUntilEtcdCommits") {
  AgedDatabase aged;
  const bool commits = GENERATE(false, true);
  std::string delivered;
  bolt::SweepRequest request;
  request.max_bytes = 5000;
  request.extract = [](ByteView key, ByteView, std::string& extract) {
    extract += AsText(key);
    return true;
  };
  request.deliver = [&](std::string_view extract) {
    delivered += extract;
    auto meta = aged.pages.GetMeta(0);
    meta.transaction_id = 8;
    if (commits) aged.pages.SetMeta(0, meta);
    return true;
  };
  const bolt::Swept swept = bolt::Sweep(aged.keys(), request);
  std::string expected;
  for (const auto& it : std::span(aged.history.writes()).first(swept.records)) {
    expected += testing::RevisionKey(it.revision, it.tombstone);
  }
  CHECK(delivered == expected);
  CHECK(delivered.ends_with(AsText(swept.last_key)));
  CHECK(swept.is_finished != commits);
  CHECK((commits ? delivered.size() <= request.max_bytes
                 : swept.records == 3 * AgedDatabase::kLeaves));
}

}  // namespace
}  // namespace rescue::etcd
