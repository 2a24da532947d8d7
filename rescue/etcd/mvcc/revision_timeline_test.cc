#include "rescue/etcd/mvcc/revision_timeline.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::etcd {
namespace {

TEST_CASE("TheRevisionAtAnEntryIsBoundedFromBothSides") {
  std::vector<WalRequest> window(1);
  window[0].entry.index = 13;
  window[0].request.kind = RequestKind::kCompaction;
  RevisionTimeline timeline(window);
  const auto bounds = [&] { return std::pair(timeline.At(13).lowest, timeline.At(13).highest); };
  using Bounds = std::pair<std::uint64_t, std::uint64_t>;
  CHECK(bounds() == Bounds(1, kLargestRevision));
  timeline.AddWrite(10, 100);
  CHECK(bounds() == Bounds(100, 102));
  SECTION("every entry in between has written") {
    timeline.AddWrite(15, 104);
    CHECK(bounds() == Bounds(102, 102));
  }
  SECTION("one entry has not") {
    timeline.AddWrite(15, 103);
    CHECK(bounds() == Bounds(101, 102));
  }
  SECTION("the revision was bumped") {
    timeline.AddWrite(15, 5000);
    CHECK(bounds() == Bounds(100, 4999));
  }
}

}  // namespace
}  // namespace rescue::etcd
