#include "rescue/etcd/mvcc/pinned_commit.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/bolt/commit_testing.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

// A database whose free pages are overwritten right after each commit, which is the earliest that
// etcd could do so.
class BusyDatabase {
 public:
  PinnedCommit Pin(std::uint64_t copy_limit = 0) const {
    return TryToPinCommit(*files_, kBackendPath, copy_limit).value();
  }
  bolt::testing::Content Content() const { return bolt::testing::ContentOf(*Open()); }

  void Append() {
    bolt::BucketChanges keys{"key", false, {}};
    bolt::BucketChanges leases{"lease", false, {}};
    for (int i = 0; i < 40; ++i) {
      const std::string value(300, static_cast<char>(++revision_));
      keys.keys.push_back(bolt::testing::Set(testing::RevisionKey({revision_, 0}), value));
      leases.keys.push_back(bolt::testing::Set(std::to_string(i), value));
    }
    Commit({keys, leases});
  }
  void ScheduleCompaction() {
    const std::string revision = testing::RevisionKey({revision_, 0});
    Commit({{"meta", false, {bolt::testing::Set("scheduledCompactRev", revision)}}});
  }

 private:
  std::unique_ptr<ReadableFile> Open() const { return files_->Open(kBackendPath).value(); }

  void Commit(std::vector<bolt::BucketChanges> changes) {
    bolt::TransactionRequest request;
    request.buckets = std::move(changes);
    const bolt::CommitPlan plan = bolt::testing::MustPlan(*Open(), request);
    for (const edit::Edit& edit : plan.edits) {
      const edit::WriteRange& write = bolt::testing::AsWrite(edit);
      REQUIRE(files_->WriteAt(kBackendPath, write.offset, write.bytes));
    }
    const bolt::CheckReport report = bolt::testing::CheckOf(*Open());
    REQUIRE_FALSE(report.free_runs.empty());
    for (const bolt::PageRun& run : report.free_runs) {
      const Bytes garbage(run.count * plan.meta.page_size, std::byte{0x5a});
      REQUIRE(files_->WriteAt(kBackendPath, run.first * plan.meta.page_size, garbage));
    }
  }

  rescue::testing::Unpacked member_;
  std::unique_ptr<FileSystem> files_ = member_.Files();
  std::uint64_t revision_ = 1'000'000;
};

bool FailsToBeRead(const PinnedCommit& pinned) {
  const auto read = ReadExactly(*pinned.file, 0, pinned.file->size());
  return !read && IsReadError(read.error());
}

TEST_CASE("APinnedCommitOutlastsWritesUntilTheNextCompaction") {
  BusyDatabase database;
  database.Append();
  const auto content = database.Content();
  const PinnedCommit in_place = database.Pin();
  const PinnedCommit copied = database.Pin(kMaxCopiedDatabase);
  for (int i = 0; i < 3; ++i) {
    database.Append();
    CHECK(bolt::testing::TryContentOf(*in_place.file) == content);
    CHECK(bolt::testing::CheckOf(*in_place.file).problems.empty());
  }
  const auto metas = bolt::ReadMetas(*in_place.file).value();
  CHECK(metas[0].value().root_page == metas[1].value().root_page);
  database.ScheduleCompaction();
  CHECK(FailsToBeRead(in_place));
  CHECK(bolt::testing::TryContentOf(*copied.file) == content);
}

TEST_CASE("ACommitThatIsPinnedDuringACompactionEndsWithTheNextOne") {
  BusyDatabase database;
  database.ScheduleCompaction();
  const PinnedCommit pinned = database.Pin();
  CHECK(pinned.is_compacting);
  CHECK(bolt::testing::TryContentOf(*pinned.file) == database.Content());
  database.Append();
  CHECK(FailsToBeRead(pinned));
}

}  // namespace
}  // namespace rescue::etcd
