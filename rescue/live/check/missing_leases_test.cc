#include "rescue/live/check/missing_leases.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::check {
namespace {

TEST_CASE("OnlyACurrentKeyCanLackItsLease") {
  etcd::testing::History history;
  history.Put("lacks", "x", 7)
      .Put("expired", "x", 8)
      .Delete("expired")
      .Put("granted later", "x", 9);
  rescue::testing::MemoryFileSystem files;
  files.AddFile("before", etcd::testing::MakeBackend(history.Until(4)).bytes());
  files.AddFile("after", etcd::testing::MakeBackend(history, {.finished = 5}).bytes());
  LeaseScan scan(etcd::ReadBackend(files, "before").value());
  // A compaction removes the deletion before the first pass gets there.
  for (const auto& write : history.writes()) {
    if (!write.tombstone)
      scan.Add({.revision = write.revision, .key = AsBytes(write.key), .lease = write.lease});
  }
  CHECK(scan.ConfirmKeys(files, "after") == std::vector<std::string>{"lacks"});
}

}  // namespace
}  // namespace rescue::check
