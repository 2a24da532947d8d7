// Option `compact` on real survivors. tests/suites/lives/compacted.py has the comparison with real etcd.
#include "rescue/etcd/plan/compaction.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/executor.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::etcd {
namespace {

std::string WithField(std::uint32_t field, const std::string& content) {
  std::string encoded;
  ProtoWriter(encoded).add_bytes(field, content);
  return encoded;
}

std::string NoSpaceRequest(std::int32_t action) {
  std::string alarm;
  ProtoWriter writer(alarm);
  writer.add_enum(1, action);
  writer.add_uint64(2, 7);
  writer.add_enum(3, static_cast<std::int32_t>(AlarmType::kNoSpace));
  return WithField(kAlarmField, alarm);
}

struct MemberToCompact : rescue::testing::Unpacked {
  using Unpacked::Unpacked;

  // Returns the index of the first.
  std::uint64_t AppendToWal(const std::vector<std::string>& requests) const {
    const raftlog::Log log = raftlog::ReadLog(*files, kLogDirectory).value();
    std::vector<raftlog::Entry> entries;
    entries.reserve(requests.size());
    for (const std::string& request : requests) {
      entries.push_back({log.last_term(), log.last_index() + 1 + entries.size(),
                         raftlog::EntryType::kNormal, ToBytes(AsBytes(request))});
    }
    const auto append = raftlog::PlanAppend(log, entries, *log.hard_state).value();
    for (const edit::Edit& edit : append.edits) REQUIRE(edit::Perform(*files, edit));
    return log.last_index() + 1;
  }

  Plan PlanCompaction(Strategy strategy = Strategy::kForceNewCluster) const {
    PlanOptions options;
    options.compact = true;
    options.bump_revision = 0;
    options.strategy = strategy;
    options.keep_ids = strategy == Strategy::kRestore;
    const Findings findings = Inspect(*files).value();
    return Rehearse(*files, findings, MakePlan(*files, findings, options).value()).value().plan();
  }

  std::pair<std::deque<ListedKey>, std::vector<Bytes>> Keys() const {
    const auto file = files->Open(kBackendPath).value();
    RangeRequest all;
    all.values = true;
    const auto listing = ListKeys(bolt::Database::Open(*file).value(), all).value();
    return {listing.keys, listing.values};
  }

  std::unique_ptr<RealFileSystem> files = Files();
  std::unique_ptr<RealFileSystem> journals =
      RealFileSystem::OpenRoot(directory.path().string()).value();
};

bool KeepsAlarmUntilStart(const Plan& plan) {
  return std::ranges::any_of(plan.warnings, [](const Prose& warning) {
    return warning.text().starts_with("the alarm stays set until etcd starts");
  });
}

TEST_CASE("ACompactionKeepsEveryKeyAndIsUndone") {
  const auto [name, strategy] = GENERATE(table<std::string, Strategy>(
      {{"3423-leader-snap", Strategy::kForceNewCluster}, {"3614-learner", Strategy::kRestore}}));
  const MemberToCompact member(name);
  const auto keys = member.Keys();
  const auto before = rescue::testing::TreeOf(*member.files);
  const Plan plan = member.PlanCompaction(strategy);
  REQUIRE(edit::Apply(*member.files, *member.journals, "j", plan.edits, "", plan.builder.get()));

  const Findings after = Inspect(*member.files).value();
  CHECK(Verify(after));
  CHECK(member.Keys() == keys);
  CHECK(after.backend->file_size == plan.database.compaction->size_after);
  CHECK(after.backend->compacted == plan.database.revision_before);
  CHECK(plan.database.compaction->size_after < plan.database.compaction->size_before);
  CHECK(member.PlanCompaction(strategy).nothing_to_do());
  REQUIRE(edit::Undo(*member.files, *member.journals, "j"));
  CHECK(rescue::testing::TreeOf(*member.files) == before);
}

TEST_CASE("ACompactionEmptiesOnlyWhatTheAlarmRejected") {
  const std::string put = WithField(1, "key") + WithField(2, "value");
  const std::string nested = WithField(2, WithField(4, WithField(2, WithField(2, put))));
  const MemberToCompact member;
  const std::uint64_t first =
      member.AppendToWal({WithField(kPutField, put), NoSpaceRequest(1), WithField(kPutField, put),
                          WithField(kDeleteRangeField, WithField(1, "key")), NoSpaceRequest(2),
                          WithField(kPutField, put), NoSpaceRequest(1)});
  using Replaced = std::map<std::uint64_t, Bytes>;
  CHECK(member.PlanCompaction().wal.replaced_entries ==
        Replaced{{first + 1, {}}, {first + 2, {}}, {first + 6, {}}});

  SECTION("the alarm stays for a put in a nested transaction") {
    member.AppendToWal({WithField(kTransactionField, nested)});
  }
  SECTION("the alarm stays for a deletion that may have skipped the permissions") {
    member.AppendToWal(
        {WithField(kAuthEnableField, ""), WithField(kDeleteRangeField, WithField(1, "key"))});
  }
  const Plan plan = member.PlanCompaction();
  CHECK(KeepsAlarmUntilStart(plan));
  CHECK(plan.wal.replaced_entries == Replaced{{first + 2, {}}});
}

TEST_CASE("ACompactionClearsOnlyTheAlarmsThatTheWalLeavesSet") {
  const MemberToCompact member;
  const auto alarms_to_clear = [&] {
    const Findings findings = Inspect(*member.files).value();
    const auto tail =
        ExamineTail(*member.files, findings, findings.LastIndex(), {.compacts = true});
    return DisarmRequests(tail.value()).size();
  };
  member.AppendToWal({NoSpaceRequest(1), NoSpaceRequest(1)});
  CHECK(alarms_to_clear() == 1);
  member.AppendToWal({NoSpaceRequest(2)});
  CHECK(alarms_to_clear() == 0);
  // Under the alarm, this deletion could have skipped the permissions.
  member.AppendToWal(
      {WithField(kAuthEnableField, ""), WithField(kDeleteRangeField, WithField(1, "key"))});
  CHECK_FALSE(KeepsAlarmUntilStart(member.PlanCompaction()));
}

TEST_CASE("ClearingAlarmsEmptiesWhatNoSpaceRejected") {
  const std::string put = WithField(kPutField, WithField(1, "key") + WithField(2, "value"));
  const MemberToCompact member;
  const std::uint64_t first = member.AppendToWal({put, NoSpaceRequest(1), put});
  PlanOptions options;
  options.clear_alarms = true;
  options.strategy = GENERATE(Strategy::kForceNewCluster, Strategy::kRestore);
  options.keep_ids = options.strategy == Strategy::kRestore;
  const Plan plan = MakePlan(*member.files, Inspect(*member.files).value(), options).value();
  CHECK(plan.wal.replaced_entries ==
        std::map<std::uint64_t, Bytes>{{first + 1, {}}, {first + 2, {}}});
  CHECK_FALSE(plan.database.compaction);
}

// The build takes longest, so this is the likely interruption, and kubelet restarts etcd after it.
TEST_CASE("UndoRefusesAnInterruptedCompactionOnceEtcdHasContinuedTheWal") {
  // Copies the member in the middle of the build, which is what a kill leaves.
  struct Interrupter final : edit::Builder {
    Status Build(FileSystem& /*data*/, const edit::BuildDirectory& /*edit*/) override {
      std::filesystem::copy(from, to.path(), std::filesystem::copy_options::recursive);
      return Fail(ErrorKind::kOther, "io", "interrupted");
    }
    std::filesystem::path from;
    rescue::testing::TemporaryDirectory to;
  } interrupter;
  MemberToCompact member;
  interrupter.from = member.directory.path();
  const edit::EditList edits = member.PlanCompaction().edits;
  REQUIRE_FALSE(edit::Apply(*member.files, *member.journals, "j", edits, "", &interrupter));

  member.journals = RealFileSystem::OpenRoot(interrupter.to.path().string()).value();
  member.files = member.journals->OpenAsRoot("etcd").value();
  REQUIRE(edit::ListJournals(*member.files, *member.journals, "j")->back().can_undo);
  // Each start of etcd commits, which rewrites a meta page.
  REQUIRE(member.files->WriteAt(kBackendPath, 1000, AsBytes("started")));
  const std::uint64_t last = member.AppendToWal({WithField(kDeleteRangeField, WithField(1, "k"))});
  CHECK(edit::Undo(*member.files, *member.journals, "j").error().code == "changed-since");
  CHECK(Inspect(*member.files)->LastIndex() == last);
}

}  // namespace
}  // namespace rescue::etcd
