// Every backend in tests/fixtures/survivors: written by etcd 3.4 to 3.7, stopped by
// SIGKILL, none of them damaged.
#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/bolt/survivors_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::bolt {
namespace {
void CheckBackend(const FileView& files, const std::string& path) {
  const auto file = files.Open(path);
  REQUIRE(file);
  const rescue::testing::CountedFile counted(**file);
  const auto report = Check(counted);
  REQUIRE(report);
  for (const PageProblem& problem : report->problems) {
    UNSCOPED_INFO(problem.bucket << " page " << problem.page << ": " << problem.reason);
  }
  CHECK(report->clean());
  CHECK_FALSE(report->problem);
  CHECK(report->meta.freelist_page == kNoFreelist);
  CHECK(report->buckets.size() >= 9);
  // Reads little beyond one look at every page: etcd's keys need no second one.
  CHECK(counted.bytes() < report->pages * report->meta.page_size + 65536);
}

TEST_CASE("Every survivor's backend is clean and shows etcd's buckets") {
  CHECK(testing::ForEachBackend(rescue::testing::FixturePath("survivors"), CheckBackend) >= 9);
}

}  // namespace
}  // namespace rescue::bolt
