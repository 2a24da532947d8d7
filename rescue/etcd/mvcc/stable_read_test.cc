#include "rescue/etcd/mvcc/stable_read.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/bolt/file_testing.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

// A database that has another commit each time it is opened, until it has had `commits` of them.
class CommittingDatabase final : public FileView {
 public:
  explicit CommittingDatabase(std::uint64_t commits) : commits_(commits) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view) const override {
    if (commits_ > 0) --commits_;
    bolt::testing::TestFile file;
    if (commits_ % 2 == 1) (void)file.Leaf({});  // moves the root page
    return rescue::testing::MemoryFile(file.Finish(file.Leaf({})).bytes());
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return FailErrno("stat", path, ENOENT);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return FailErrno("list", path, ENOENT);
  }

 private:
  mutable std::uint64_t commits_;
};

TEST_CASE("AReadIsRepeatedUntilNoCommitDisturbsIt") {
  int reads = 0;
  const auto count = [&](const auto&, const auto&) { return ++reads; };
  CHECK(ReadOneCommit<int>(CommittingDatabase(6), "db", count) == 4);
}

TEST_CASE("AReadBesideAnEtcdThatNeverPausesEndsWithAnError") {
  const auto bounds = ReadBoundsBeside(CommittingDatabase(UINT64_MAX), "db");
  REQUIRE_FALSE(bounds);
  CHECK(bounds.error().code == "etcd-writes");
}

TEST_CASE("AReadThatKeepsFailingGetsOnlyItsAttempts") {
  int reads = 0;
  CHECK_FALSE(RetryRead([&] { return ++reads > 3; }, 3));
  CHECK(reads == 3);
}

}  // namespace
}  // namespace rescue::etcd
