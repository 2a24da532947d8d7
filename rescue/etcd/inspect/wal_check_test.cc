#include "rescue/etcd/inspect/wal_check.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/inspect/wal_continuity.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd::wal_check_test {
namespace {

// A WAL and a database that are written side by side.
class WalAndDatabase {
 public:
  void Put(const std::string& key, const std::string& value, std::uint64_t lease = 0) {
    PutInWal(key, value, lease);
    history_.Put(key, value, lease);
  }

  void PutSeveral(const std::string& prefix) {
    for (const char* name : {"a", "b", "c"}) Put(prefix + name, "value");
  }

  void PutInDatabase(const std::string& key, const std::string& value) { history_.Put(key, value); }
  void DeleteInDatabase(const std::string& key) { history_.Delete(key); }

  void PutInWal(const std::string& key, const std::string& value, std::uint64_t lease = 0) {
    std::string put;
    ProtoWriter fields(put);
    fields.add_bytes(1, key);
    fields.add_bytes(2, value);
    if (lease != 0) fields.add_uint64(3, lease);
    AddRequest(kPutField, put);
  }

  void DeleteInWal(const std::string& key) {
    std::string deletion;
    ProtoWriter(deletion).add_bytes(1, key);
    AddRequest(kDeleteRangeField, deletion);
  }

  void Grant(std::uint64_t lease) {
    std::string grant;
    ProtoWriter fields(grant);
    fields.add_uint64(1, 3600);
    fields.add_uint64(2, lease);
    AddRequest(kLeaseGrantField, grant);
  }

  void ChangeMembers() { AddEntry(raftlog::EntryType::kConfChange); }

  void Elect() {
    ++term_;
    AddEntry(raftlog::EntryType::kNormal);
  }

  void ForceNewCluster() {
    ChangeMembers();
    ChangeMembers();
    Elect();
  }

  // Returns the reason of the first mismatch, or an empty string. Call it only once.
  std::string CompactAndCheck() {
    const auto file = rescue::testing::MemoryFile(
        testing::MakeBackend(history_, {.finished = history_.revision()}).bytes());
    const auto database = bolt::Database::Open(*file).value();
    Backend backend;
    backend.compacted = history_.revision();
    backend.consistent_index = log_.last_index();
    const auto mismatches = CheckAgainstWal(log_, database, backend, AlignWith(database)).value();
    return mismatches.empty() ? "" : mismatches.front().reason;
  }

  // Adds enough writes for the WAL to continue the database. Call it only once.
  std::uint64_t CountSkippedWrites(bool compacts) {
    for (int i = 0; i < 80; ++i) Put(fmt::format("later/{}", i), "value");
    const auto file = rescue::testing::MemoryFile(
        testing::MakeBackend(history_, {.finished = compacts ? history_.revision() : 0}).bytes());
    const auto database = bolt::Database::Open(*file).value();
    return CompareHistory(no_files_, log_, database, AlignWith(database)).value().missing;
  }

 private:
  Alignment AlignWith(const bolt::Database& database) {
    Alignment alignment = Align(no_files_, raftlog::Log(), database, 0, {100, kMiB}).value();
    alignment.window = std::move(window_);
    MatchRevisions(alignment.window, alignment.revisions);
    return alignment;
  }

  void AddRequest(RequestField field, const std::string& message) {
    std::string request;
    ProtoWriter(request).add_bytes(field, message);
    AddEntry(raftlog::EntryType::kNormal);
    WalRequest& logged = *window_.emplace(window_.begin());
    logged.entry.index = log_.last_index();
    logged.entry.data = ToBytes(AsBytes(request));
    logged.request = DecodeKeyRequest(logged.entry.data).value();
  }

  void AddEntry(raftlog::EntryType type) {
    log_.entries.push_back({.term = term_, .index = log_.entries.size() + 1, .type = type});
  }

  rescue::testing::MemoryFileSystem no_files_;
  std::uint64_t term_ = 2;
  raftlog::Log log_;
  std::vector<WalRequest> window_;
  testing::History history_;
};

TEST_CASE("AWriteWhoseEntryWasReplacedByForceIsNotCorruptionAfterACompaction") {
  WalAndDatabase member;
  member.PutSeveral("before/");
  member.Put("heartbeat", "1");
  SECTION("the previous write was superseded later") {
    member.PutInDatabase("replaced", "value");
    member.ForceNewCluster();
    member.Put("heartbeat", "2");
  }
  SECTION("it has superseded an older write") {
    member.PutInDatabase("before/b", "newer value");
    member.ForceNewCluster();
  }
  SECTION("the previous write has the same key and length") {
    member.PutInDatabase("heartbeat", "2");
    member.ForceNewCluster();
  }
  member.PutSeveral("after/");
  CHECK(member.CompactAndCheck().empty());
}

TEST_CASE("AWriteWithoutAnEntryIsCorruptionUnlessANewClusterWasForcedThere") {
  WalAndDatabase member;
  member.PutSeveral("before/");
  member.PutInDatabase("stray", "value");
  SECTION("an election") { member.Elect(); }
  SECTION("an ordinary membership change") { member.ChangeMembers(); }
  member.PutSeveral("after/");
  member.ForceNewCluster();
  CHECK(member.CompactAndCheck() == "no WAL entry has written revision 5");
}

TEST_CASE("WritesBeforeAnEntryThatWasReplacedByForceDoNotCountAsSkipped") {
  const bool compacts = GENERATE(false, true);
  WalAndDatabase member;
  member.PutSeveral("before/");
  SECTION("it has created a key") { member.PutInDatabase("replaced", "value"); }
  SECTION("it has deleted a key") { member.DeleteInDatabase("before/b"); }
  member.ForceNewCluster();
  CHECK(member.CountSkippedWrites(compacts) == 0);
}

TEST_CASE("ForcingANewClusterDoesNotHideASkippedWrite") {
  WalAndDatabase member;
  member.PutSeveral("before/");
  SECTION("before it") {
    member.PutInWal("skipped", "value");
    member.ForceNewCluster();
    CHECK(member.CountSkippedWrites(/*compacts=*/false) == 1);
  }
  SECTION("after it") {
    member.ForceNewCluster();
    member.PutInWal("skipped", "value");
    CHECK(member.CountSkippedWrites(/*compacts=*/true) == 1);
  }
}

TEST_CASE("APutWithALeaseCountsAsSkippedOnlyIfThatLeaseExisted") {
  constexpr std::uint64_t kLease = 7;
  const bool compacts = GENERATE(false, true);
  WalAndDatabase member;
  member.PutSeveral("before/");
  member.PutInWal("event/1", "value", kLease);
  SECTION("a later write has the lease") {
    member.Put("event/2", "value", kLease);
    CHECK(member.CountSkippedWrites(compacts) == 1);
  }
  SECTION("the lease was granted in between") {
    member.Grant(kLease);
    member.Put("event/2", "value", kLease);
    CHECK(member.CountSkippedWrites(compacts) == 0);
  }
  SECTION("the later write has another lease") {
    member.Put("event/2", "value", kLease + 1);
    CHECK(member.CountSkippedWrites(compacts) == 0);
  }
}

TEST_CASE("ADeletionDoesNotHideTheSkippedWriteBeforeIt") {
  const bool is_repetition = GENERATE(false, true);
  WalAndDatabase member;
  member.PutSeveral("before/");
  member.DeleteInWal(is_repetition ? "before/b" : "before/a");
  member.DeleteInWal("before/b");
  member.DeleteInDatabase("before/b");
  member.Put("before/a", "newer value");
  CHECK(member.CountSkippedWrites(/*compacts=*/false) == (is_repetition ? 0U : 1U));
}

TEST_CASE("ForcingANewClusterDoesNotHideACorruptValue") {
  WalAndDatabase member;
  member.PutSeveral("before/");
  member.PutInWal("key", "right");
  member.PutInDatabase("key", "wrong");
  member.ForceNewCluster();
  CHECK(member.CompactAndCheck() ==
        "the value at revision 5 differs from the write in WAL entry 4");
}

}  // namespace
}  // namespace rescue::etcd::wal_check_test
