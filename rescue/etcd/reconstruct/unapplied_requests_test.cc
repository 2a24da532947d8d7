// Requests that left no record: either their guard failed, or etcd has run on without their write.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/both_metas_testing.h"
#include "rescue/etcd/inspect/recovery.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "rescue/etcd/reconstruct/reconstruct.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd::unapplied_requests_test {
namespace {

std::string Field(std::uint32_t number, const std::string& value) {
  std::string encoded;
  ProtoWriter(encoded).add_bytes(number, value);
  return encoded;
}

class OnlyMember {
 public:
  std::uint64_t revision() const { return history_.revision(); }

  void Put(const std::string& key, const std::string& value) {
    Log(Field(kPutField, Field(1, key) + Field(2, value)));
    history_.Put(key, value);
  }

  void PutMany(const std::string& prefix) {
    for (int i = 0; i < 20; ++i) Put(prefix + std::to_string(i), "value");
  }

  // Logs a put that is guarded by the key's revision, and leaves the database as it is.
  void LogUpdate(const std::string& key, std::uint64_t guard, const std::string& value) {
    std::string comparison = "\x10\x02" + Field(3, key);  // target = MOD
    ProtoWriter(comparison).add_uint64(6, guard);
    Log(Field(6, Field(1, comparison) + Field(2, Field(2, Field(1, key) + Field(2, value)))));
  }

  void Compact() { compacted_ = revision(); }

  void PurgeWal() {
    log_.entries.clear();
    log_.mark.emplace().index = index_;
    log_.mark->term = 1;
  }

  // Writes the files, and returns what a comparison with the WAL finds wrong.
  std::string StopAndCheck() {
    log_.metadata.node_id = 1;
    log_.last_state = raftlog::HardState{1, 0, index_};
    files_.AddFile("member/wal/" + raftlog::FormatSegmentName({}),
                   raftlog::EncodeFreshLog(log_).value());
    files_.AddFile(std::string(kBackendPath),
                   testing::MakeBackend(history_, {compacted_, compacted_}).bytes());
    bolt::TransactionRequest state;
    const auto store = [&](const char* bucket, std::string_view key, ByteView value) {
      state.buckets.push_back({bucket, false, {{ToBytes(AsBytes(key)), ToBytes(value)}}});
    };
    store("members", "1", AsBytes(R"({"id":1,"peerURLs":["http://a:2380"],"name":"a"})"));
    store("meta", "consistent_index", BytesOf(ub64(index_)));
    data_ =
        edit::MakeOverlay(files_, bolt::testing::PlanCommitToBothMetas(files_, kBackendPath, state))
            .value();
    findings_.backend_path = kBackendPath;
    findings_.backend = ReadBackend(*data_, kBackendPath).value();
    findings_.log = raftlog::ReadLog(*data_, kLogDirectory).value();
    REQUIRE(CompareWithWal(*data_, *data_->Open(kBackendPath).value(), /*is_thorough=*/true,
                           /*replays_wal=*/true, findings_));
    return FindWrongContent(findings_);
  }

  Reconstruction Repair() const {
    return Reconstruct(AsDamagedMember(*data_, findings_)).value().value();
  }

  bool ReportsReuse() const {
    return std::ranges::any_of(Repair().loss.doubts,
                               [](const std::string& it) { return it.contains("reused"); });
  }

 private:
  void Log(const std::string& request) {
    log_.entries.push_back({1, ++index_, raftlog::EntryType::kNormal, ToBytes(AsBytes(request))});
  }

  testing::History history_;
  raftlog::FreshLog log_;
  std::uint64_t index_ = 0;
  std::uint64_t compacted_ = 0;
  rescue::testing::MemoryFileSystem files_;
  std::unique_ptr<FileView> data_;
  Findings findings_;
};

TEST_CASE("FailedGuardsAreNoDamageAndChangeNoKey") {
  const bool is_purged = GENERATE(false, true);
  const bool is_compacted = GENERATE(false, true);
  const bool writes_later = GENERATE(false, true);
  const int count = GENERATE(2, 30);
  const std::uint64_t ahead = GENERATE(0U, 1U, 2U);
  const std::string value = GENERATE("value", "other");
  CAPTURE(is_purged, is_compacted, writes_later, count, ahead, value);
  OnlyMember member;
  member.PutMany("old/");
  if (is_purged) member.PurgeWal();
  member.PutMany("key/");
  for (int i = 0; i < count; ++i) {
    member.Put("heartbeat", std::to_string(i));
    member.LogUpdate("key/18", member.revision() + ahead, value);
  }
  if (writes_later) member.PutMany("later/");
  if (is_compacted) member.Compact();
  CHECK(member.StopAndCheck().empty());
  const Reconstruction result = member.Repair();
  CHECK_FALSE(result.changes_keys);
  CHECK_FALSE(result.loss.has_gaps);
  CHECK_FALSE(member.ReportsReuse());
}

TEST_CASE("AWalWithOnlyFailedGuardsIsNotForeign") {
  OnlyMember member;
  member.PutMany("key/");
  member.PurgeWal();
  for (std::uint64_t guard = 3; guard < 30; ++guard) member.LogUpdate("key/0", guard, "other");
  CHECK(member.StopAndCheck().empty());
  CHECK_FALSE(member.Repair().changes_keys);
}

TEST_CASE("ASkippedWriteIsAnUnknownLossOnlyIfItsRevisionWasReused") {
  OnlyMember member;
  member.PutMany("old/");
  if (GENERATE(false, true)) member.PurgeWal();
  member.PutMany("key/");
  member.LogUpdate("key/19", member.revision(), "skipped");
  const std::string next_key = GENERATE("", "key/19", "other");
  CAPTURE(next_key);
  if (!next_key.empty()) member.Put(next_key, "written");
  CHECK_FALSE(member.StopAndCheck().empty());
  CHECK(member.ReportsReuse() == !next_key.empty());
}

}  // namespace
}  // namespace rescue::etcd::unapplied_requests_test
