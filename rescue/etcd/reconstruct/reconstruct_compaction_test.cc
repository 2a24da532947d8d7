// Reconstructions in which a compaction matters: one that etcd rejected, or one after the WAL's end.
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/recovery.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "rescue/etcd/reconstruct/reconstruct.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd::reconstruct_compaction_test {
namespace {

constexpr std::uint64_t kPageSize = 4096;

// A member's history, from which its WAL and its database are made.
class Member {
 public:
  // Each letter is a key, and each write has a value of its own.
  void Put(std::string_view keys) {
    for (const char key : keys) {
      const std::string value = fmt::format("value-{}.", revision() + 1);
      history_.Put(std::string(1, key), value);
      std::string put;
      ProtoWriter(put).add_bytes(1, std::string(1, key));
      ProtoWriter(put).add_bytes(2, value);
      Log(kPutField, put);
    }
  }
  void Delete(const std::string& key) {
    history_.Delete(key);
    RequestDeletion(key);
  }
  // Of a key that does not exist.
  void RequestDeletion(const std::string& key) {
    std::string deletion;
    ProtoWriter(deletion).add_bytes(1, key);
    Log(kDeleteRangeField, deletion);
  }
  // etcd rejects it, and neither the WAL nor the database shows that.
  void RequestPutWithExpiredLease(const std::string& key) {
    std::string put;
    ProtoWriter(put).add_bytes(1, key);
    ProtoWriter(put).add_bytes(2, "rejected");
    ProtoWriter(put).add_uint64(3, 7);
    Log(kPutField, put);
  }
  // A transaction without comparisons, which deletes an existing key and then puts `keys`.
  void DeleteAndPut(const std::string& deleted, std::string_view keys) {
    history_.Delete(deleted);
    std::string transaction;
    const auto add = [&](std::uint32_t field, const std::string& message) {
      std::string operation;
      ProtoWriter(operation).add_bytes(field, message);
      ProtoWriter(transaction).add_bytes(2, operation);
    };
    std::string deletion;
    ProtoWriter(deletion).add_bytes(1, deleted);
    add(3, deletion);
    for (const char key : keys) {
      const std::string value = fmt::format("value-{}-{}.", revision(), key);
      history_.AndPut(std::string(1, key), value);
      std::string put;
      ProtoWriter(put).add_bytes(1, std::string(1, key));
      ProtoWriter(put).add_bytes(2, value);
      add(2, put);
    }
    Log(kTransactionField, transaction);
  }
  void RequestCompaction(std::uint64_t revision) {
    std::string compaction;
    ProtoWriter(compaction).add_uint64(1, revision);
    Log(kCompactionField, compaction);
  }
  // Earlier entries have been purged.
  void StartWal() { wal_start_ = log_.entries.size(); }
  // Later entries reach only the database.
  void EndWal() { wal_end_ = log_.entries.size(); }
  std::uint64_t revision() const { return history_.revision(); }

  // Writes the files, without the leaf that holds the write of `lost_revision`. The root page may
  // predate the compaction that the leaves show.
  void Write(const testing::Compaction& compaction, std::uint64_t lost_revision,
             bool is_compaction_recorded = true) {
    const std::uint64_t applied = log_.entries.size();
    log_.entries.resize(wal_end_.value_or(applied));
    log_.last_state = raftlog::HardState{1, 0, log_.entries.size()};
    if (wal_start_ > 0) {
      std::erase_if(log_.entries, [&](const raftlog::Entry& it) { return it.index <= wal_start_; });
      log_.mark.emplace().index = wal_start_;
      log_.mark->term = 1;
    }
    files_.AddFile("member/wal/" + raftlog::FormatSegmentName({}),
                   raftlog::EncodeFreshLog(log_).value());
    const Bytes database = testing::MakeBackend(history_, compaction).bytes();
    files_.AddFile(std::string(kBackendPath), database);
    bolt::TransactionRequest request;
    auto& meta = request.buckets.emplace_back("meta").keys;
    meta.push_back({ToBytes(AsBytes("consistent_index")), ToBytes(BytesOf(ub64(applied)))});
    if (!is_compaction_recorded) {
      meta.push_back({ToBytes(AsBytes("finishedCompactRev")), std::nullopt});
      meta.push_back({ToBytes(AsBytes("scheduledCompactRev")), std::nullopt});
    }
    const auto commit = bolt::PlanCommit(*files_.Open(kBackendPath).value(), "db", request).value();
    for (const edit::Edit& edit : commit.edits) {
      const auto& write = std::get<edit::WriteRange>(edit);
      REQUIRE(files_.WriteAt(kBackendPath, write.offset, write.bytes));
    }
    const std::size_t lost = AsText(database).find(fmt::format("value-{}.", lost_revision));
    REQUIRE(lost != std::string_view::npos);
    REQUIRE(files_.WriteAt(kBackendPath, lost / kPageSize * kPageSize, Bytes(kPageSize)));
  }

  struct Repaired {
    std::map<std::string, std::uint64_t> revisions;  // of the keys that exist
    std::uint64_t compacted = 0;
    DatabaseLoss loss;
  };
  Repaired Repair() const {
    Findings findings;
    findings.backend_path = kBackendPath;
    findings.log = raftlog::ReadLog(files_, kLogDirectory).value();
    const Reconstruction result = Reconstruct(AsDamagedMember(files_, findings)).value().value();
    const auto after = edit::MakeOverlay(files_, result.edits).value();
    Repaired repaired{{}, ReadBackend(*after, kBackendPath).value().compacted, result.loss};
    for (const auto& [key, value] : testing::RecordsOf(*after)) {
      const KeyRecord record = DecodeKeyRecord(key, value).value();
      const std::string name(AsText(record.key));
      repaired.revisions[name] = record.revision.main;
      if (record.tombstone) repaired.revisions.erase(name);
    }
    return repaired;
  }

  const FileView& files() const { return files_; }

 private:
  void Log(std::uint32_t field, const std::string& message) {
    std::string request;
    ProtoWriter(request).add_bytes(field, message);
    log_.entries.push_back(
        {1, log_.entries.size() + 1, raftlog::EntryType::kNormal, EncodedBytes(request)});
  }

  testing::History history_;
  raftlog::FreshLog log_;
  std::uint64_t wal_start_ = 0;
  std::optional<std::uint64_t> wal_end_;
  rescue::testing::MemoryFileSystem files_;
};

TEST_CASE("ACompactionOfAFutureRevisionIsNotCarriedOut") {
  Member member;
  member.Put("abcdefgabcdefg");
  member.RequestCompaction(member.revision() + 1);
  member.Put("abcdefgabcdefg");
  member.Write({}, 10);
  const auto repaired = member.Repair();
  CHECK(repaired.compacted == 0);
  CHECK(repaired.loss.none());
}

TEST_CASE("ACompactionThatEtcdAcceptedIsScheduledAgain") {
  Member member;
  member.Put("abcdefgabcdefg");
  const std::uint64_t accepted = member.revision();
  member.RequestCompaction(accepted);
  member.Put("abcdefgabcdefg");
  member.Write({}, 10);
  CHECK(member.Repair().compacted == accepted);
}

TEST_CASE("CompactedLeavesAreExplainedByTheCompactionThatEtcdAccepted") {
  Member member;
  member.Put("XaaaYaaaZ");
  member.RequestCompaction(25);
  member.Put("aaab");
  const std::uint64_t accepted = member.revision();
  member.RequestCompaction(accepted);
  member.Put("abcdefgabcdefgabcdefg");
  member.Write({accepted, accepted}, 26, /*is_compaction_recorded=*/false);
  CHECK(member.Repair().compacted == accepted);
}

// Either request can have taken the one revision between "I" and "J", which was compacted.
TEST_CASE("ARejectedPutDoesNotTakeTheRevisionOfALaterDeletion") {
  Member member;
  member.Put("xABCDEFk");
  const std::uint64_t written = member.revision();
  member.StartWal();
  member.Put("HI");
  member.RequestPutWithExpiredLease("k");
  member.Delete("x");
  member.Put("JKLMN");
  const std::uint64_t compacted = member.revision();
  member.Put("abcdefghijlmnopqrstu");
  member.Write({compacted, compacted}, compacted + 11);
  const auto repaired = member.Repair();
  REQUIRE(repaired.revisions.contains("k"));
  CHECK(repaired.revisions.at("k") == written);
  CHECK_FALSE(repaired.revisions.contains("x"));
  CHECK(repaired.loss.none());
}

// A copy of a running member, whose WAL was read before its database.
TEST_CASE("NoKeyIsOlderThanAWalThatEndsBeforeTheCompaction") {
  Member member;
  member.Put("AaBbCcDdEeFfGgHhIiJjKz");
  member.Delete("z");
  member.EndWal();
  const std::uint64_t wal_end = member.revision();
  member.Put("LMNOPQRabcdefghijSTUVWXY");
  const std::uint64_t compacted = member.revision();
  member.Put("1234567");
  member.Write({compacted, compacted}, wal_end + 12);

  const auto repaired = member.Repair();
  std::uint64_t older_keys = 0;
  for (const char letter : std::string_view("abcdefghij")) {
    const std::string key(1, letter);
    INFO(key);
    REQUIRE(repaired.revisions.contains(key));
    if (repaired.revisions.at(key) > wal_end) continue;
    ++older_keys;
    CHECK(repaired.loss.keys.names.contains(key));
  }
  CHECK(older_keys > 0);
  CHECK_FALSE(repaired.revisions.contains("z"));

  const auto diagnoses = Diagnose(Inspect(member.files()).value());
  const auto older = std::ranges::find(diagnoses, "log-ends-before-backend", &Diagnosis::code);
  REQUIRE(older != diagnoses.end());
  CHECK(older->text.starts_with("the WAL is older than the database"));
}

TEST_CASE("APutOfAnOlderWalIsKeptEvenIfItsRevisionIsUnknown") {
  Member member;
  member.Put("xABCDEFG");
  member.StartWal();
  member.Put("HI");
  // One of the two deletions took a revision, and nothing shows which.
  member.Delete("x");
  member.Put("a");
  member.RequestDeletion("y");
  member.Put("JKLMN");
  member.EndWal();
  member.Put("OPQRSTUVW");
  member.Put("a");
  const std::uint64_t lost = member.revision();
  member.Put("XYZbcdefgh");
  const std::uint64_t compacted = member.revision();
  member.Put("1234567");
  member.Write({compacted, compacted}, lost);
  const auto repaired = member.Repair();
  CHECK(repaired.revisions.contains("a"));
  CHECK(repaired.loss.keys.names.contains("a"));
}

TEST_CASE("ATransactionOfAnOlderWalIsCompletedIfThePagesHaveOnlyAPartOfIt") {
  Member member;
  member.Put("xABCDEFG");
  member.StartWal();
  member.Put("HaI");
  // The deleted key is unknown, so the replay gives the puts other sub revisions than etcd did.
  member.DeleteAndPut("x", "az");
  const std::uint64_t transaction = member.revision();
  member.Put("JKLMN");
  member.EndWal();
  member.Put("OPQRSTUVW");
  member.Put("a");
  const std::uint64_t lost = member.revision();
  member.Put("XYZbcdefgh");
  const std::uint64_t compacted = member.revision();
  member.Put("1234567");
  member.Write({compacted, compacted}, lost);
  const auto repaired = member.Repair();
  REQUIRE(repaired.revisions.contains("a"));
  CHECK(repaired.revisions.at("a") == transaction);
  CHECK(repaired.revisions.at("z") == transaction);
  CHECK(repaired.loss.keys.names.contains("a"));
  CHECK_FALSE(repaired.revisions.contains("x"));
}

TEST_CASE("AKeyThatThePagesProveDeletedAfterTheWalStaysDeleted") {
  Member member;
  member.Put("AzBCDEFGHIJKLM");
  member.EndWal();
  member.Put("NOP");
  member.Delete("z");
  member.Put("QRSTUVW");
  const std::uint64_t compacted = member.revision();
  member.Put("abcdefghijklmnopqrstu");
  member.Write({compacted, compacted}, compacted + 11);
  CHECK_FALSE(member.Repair().revisions.contains("z"));
}

}  // namespace
}  // namespace rescue::etcd::reconstruct_compaction_test
