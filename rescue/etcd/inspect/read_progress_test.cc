#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/inspect/findings.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

TEST_CASE("TheProgressOfAnInspectionCountsTheWalAndTheDatabase") {
  const rescue::testing::TemporaryDirectory directory;
  rescue::testing::UnpackArchive(rescue::testing::FixturePath("wizard/members.tar.xz"),
                                 directory.path());
  const auto data = RealFileSystem::OpenRoot(directory.path() / "newer");
  REQUIRE(data);
  std::vector<std::uint64_t> positions;
  std::set<std::uint64_t> totals;
  InspectOptions options;
  options.progress = [&](std::uint64_t done, std::uint64_t total) {
    positions.push_back(done);
    totals.insert(total);
  };
  const auto findings = Inspect(**data, options);
  REQUIRE(findings);
  std::uint64_t bytes = findings->backend->meta.high_water_mark * findings->backend->meta.page_size;
  for (const auto& segment : findings->log->segments) bytes += segment.size;
  CHECK(totals == std::set{bytes});
  CHECK(std::ranges::is_sorted(positions));
  CHECK(positions.front() == 0);
  CHECK(positions.back() == bytes);
}

}  // namespace
}  // namespace rescue::etcd
