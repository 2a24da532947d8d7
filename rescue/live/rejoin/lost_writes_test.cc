#include "rescue/live/rejoin/lost_writes.h"

#include <catch2/catch_test_macros.hpp>
#include <ranges>

namespace rescue::rejoin {
namespace {

using Keys = std::vector<std::string>;

// A key space with etcd's revisions and versions. It serves as either side.
class WriteLog {
 public:
  WriteLog& Put(const std::string& key, std::uint64_t value = 1, std::uint64_t lease = 0) {
    const etcd::KeyState old = At(key, 0);
    ++revision_;
    writes_.push_back(
        {key,
         {old.created != 0 ? old.created : revision_, revision_, old.version + 1, lease, value},
         revision_});
    return *this;
  }
  WriteLog& PutMany(std::string_view prefix, int count, std::uint64_t value = 1) {
    for (int i = 0; i < count; ++i) Put(fmt::format("{}{}", prefix, i), value);
    return *this;
  }
  WriteLog& Delete(const std::string& key) {
    writes_.push_back({key, {}, ++revision_});
    return *this;
  }
  WriteLog& Compact() {
    compacted_ = revision_;
    return *this;
  }

  // `wal` has the writes as they were made, if this is a corrupt copy of them.
  LocalHistory AsLocal(const WriteLog* wal = nullptr) const {
    LocalHistory local;
    local.for_each = [this](WriteOrder, const auto& visit) -> Status {
      (void)std::ranges::all_of(writes_ | std::views::reverse, visit);
      return {};
    };
    local.for_each_logged_put = [source = wal != nullptr ? wal : this](const auto& visit) {
      for (const LocalWrite& write : source->writes_) visit(write.key, write.state.value);
    };
    local.database_revision = revision_;
    return local;
  }

  ClusterKeys AsCluster() const {
    ClusterKeys cluster;
    cluster.revision = revision_;
    cluster.read = [this](std::string_view key,
                          std::uint64_t revision) -> Result<std::optional<etcd::KeyState>> {
      if (revision != 0 && revision < compacted_) return std::nullopt;
      return At(key, revision);
    };
    cluster.for_each = [this](const std::string& from, const std::string& to, const auto& visit) {
      std::map<std::string, etcd::KeyState> now;
      for (const LocalWrite& write : writes_) now[write.key] = write.state;
      for (const auto& [key, state] : now) {
        if (state.created != 0 && key >= from && (to.empty() || key < to)) visit(key, state);
      }
      return Status();
    };
    return cluster;
  }

 private:
  etcd::KeyState At(std::string_view key, std::uint64_t revision) const {
    etcd::KeyState state;
    for (const LocalWrite& write : writes_) {
      if (write.key == key && (revision == 0 || write.revision <= revision)) state = write.state;
    }
    return state;
  }

  std::vector<LocalWrite> writes_;
  std::uint64_t revision_ = 1;
  std::uint64_t compacted_ = 0;
};

WriteLog CommonPast() { return WriteLog().PutMany("old", 20); }

LostWrites LostOf(const WriteLog& local, const WriteLog& cluster, bool has_same_ids = true) {
  return FindLostWrites(local.AsLocal(), cluster.AsCluster(), has_same_ids).value();
}

TEST_CASE("AStaleMemberLosesNothing") {
  const WriteLog local = CommonPast().Put("beat").Put("pod");
  WriteLog cluster = local;
  cluster.Put("beat", 2).Delete("pod").Delete("old3").Put("new");
  CHECK(LostOf(local, cluster).cluster_has_everything());
  // Without the cluster's history, the deletions are likely, but not proven.
  const LostWrites compacted = LostOf(local, cluster.Compact());
  CHECK(!compacted.any());
  CHECK(compacted.unproven == 2);
  CHECK(!compacted.cluster_has_everything());
}

TEST_CASE("TheKeysShowWhereTheHistoriesPart") {
  const WriteLog local = CommonPast().PutMany("own", 3);
  WriteLog cluster = CommonPast().PutMany("other", 5);
  CHECK(LostOf(local, cluster).shared_revision == 21);
  CHECK(LostOf(local, cluster).different_revision == 22);
  CHECK(LostOf(local, cluster.Compact()).different_revision == 0);
  CHECK(LostOf(local, WriteLog().PutMany("other", 30)).shared_revision == 0);
}

TEST_CASE("TheWritesThatARolledBackClusterLacksAreLost") {
  const WriteLog local = CommonPast().Delete("old0").Put("new");
  WriteLog cluster = CommonPast();
  CHECK(LostOf(local, cluster).keys == Keys{"new", "old0"});
  cluster.Put("old5", 2).Put("old5", 3).Put("old5", 4).Delete("old1");
  CHECK(LostOf(local, cluster).keys == Keys{"new", "old0"});
  CHECK(!LostOf(local, cluster).is_uncertain);
  CHECK(LostOf(local, cluster.Compact()).keys == Keys{"new", "old0"});
  CHECK(LostOf(local, cluster).is_uncertain);
  // Only the number of versions shows that the cluster has used the same revision.
  CHECK(
      LostOf(CommonPast().Put("new"), CommonPast().Put("old5", 2).Put("old5", 3).Compact()).keys ==
      Keys{"new"});
}

TEST_CASE("EqualIdsDoNotProveASharedHistory") {
  CHECK(LostOf(CommonPast(), WriteLog().PutMany("other", 50).Compact()).count == 20);
  WriteLog without_trace;
  for (int i = 0; i < 30; ++i) without_trace.Put("churn").Delete("churn");
  CHECK(LostOf(CommonPast(), without_trace.Compact()).count == 20);
}

TEST_CASE("SharedKeysDoNotProveASharedHistory") {
  const WriteLog local = CommonPast().Put("last");
  CHECK(LostOf(local, WriteLog().PutMany("other", 20).Put("last").Compact()).count == 20);
  // The same keys at the same revisions, with other values.
  CHECK(LostOf(local, WriteLog().PutMany("old", 20, 2).Put("last").Compact()).count == 20);
  CHECK(LostOf(CommonPast().Put("a", 1).Put("last"), CommonPast().Put("a", 2).Put("last")).keys ==
        Keys{"a"});
}

TEST_CASE("AllKeysAreComparedAndCounted") {
  const WriteLog local = WriteLog().PutMany("only-here", 1500).PutMany("shared", 1100);
  const LostWrites lost = LostOf(local, WriteLog().PutMany("shared", 1100));
  CHECK(lost.compared == 2600);
  CHECK(lost.count == 1500);
  CHECK(lost.keys.size() == kMaxListedKeys);
}

TEST_CASE("AKeyWhoseLeaseMayHaveExpiredIsNotLost") {
  const WriteLog local = WriteLog().Put("leased", 1, /*lease=*/7);
  CHECK(!LostOf(local, WriteLog(local).Delete("leased").Compact()).any());
}

TEST_CASE("ARecordThatTheWalContradictsIsCorruptAndNotLost") {
  const WriteLog written = CommonPast().Put("a").Put("b");
  for (const WriteLog& corrupt :
       {CommonPast().Put("?").Put("b"), CommonPast().Put("a").Put("b", 6)}) {
    const auto lost = FindLostWrites(corrupt.AsLocal(&written), written.AsCluster(), true).value();
    CHECK(!lost.any());
    CHECK(lost.unproven == 1);
  }
}

TEST_CASE("ACorruptRecordCastsNoDoubtOnTheKeysThatTheClusterDeletedLater") {
  const WriteLog written = CommonPast().Put("a").Put("b");
  const WriteLog corrupt = CommonPast().Put("a", 6).Put("b");
  const WriteLog cluster = WriteLog(written).Delete("old3").Compact();
  LocalHistory local = corrupt.AsLocal(&written);
  local.is_corrupt = true;
  const LostWrites lost = FindLostWrites(local, cluster.AsCluster(), true).value();
  CHECK(!lost.any());
  CHECK(!lost.cluster_has_everything());
  const WriteLog other_version = CommonPast().Put("a").Put("a", 2).Put("b");
  const WriteLog original = CommonPast().Delete("old3").Put("a", 2).Put("b").Compact();
  LocalHistory recovered = other_version.AsLocal();
  recovered.is_corrupt = true;
  CHECK(!FindLostWrites(recovered, original.AsCluster(), true).value().any());
  // If the WAL confirms the other value, the histories differ.
  local.for_each_logged_put = corrupt.AsLocal().for_each_logged_put;
  CHECK(FindLostWrites(local, cluster.AsCluster(), true).value().keys == Keys{"a", "old3"});
}

TEST_CASE("WhatCannotBeReadIsNeverProven") {
  LocalHistory corrupt;
  corrupt.for_each = [](WriteOrder, const auto&) -> Status {
    return Fail(ErrorKind::kDataDamaged, "backend-damaged", "the database is corrupt");
  };
  const WriteLog past = CommonPast();
  const LostWrites same_ids = FindLostWrites(corrupt, past.AsCluster(), true).value();
  CHECK(!same_ids.any());
  CHECK(!same_ids.cluster_has_everything());
  CHECK(FindLostWrites(corrupt, past.AsCluster(), false).value().any());
  const WriteLog empty;
  const auto from_wal = [&] { return std::optional(past.AsLocal()); };
  CHECK(FindLostWrites(corrupt, empty.AsCluster(), true, from_wal).value().count == 20);
}

TEST_CASE("ALargeDatabaseIsProvenByItsHashOrElseComparedInRanges") {
  constexpr std::uint64_t kOneMiBValue = kMiB << 32;
  const WriteLog written = WriteLog().PutMany("large", 40, kOneMiBValue);
  LocalHistory local = written.AsLocal();
  local.hash = [&](std::optional<std::uint64_t>) {
    return etcd::KeySpaceHash{.hash = 7, .revision = local.database_revision};
  };
  const WriteLog different = WriteLog().PutMany("large", 39, kOneMiBValue).Put("other");
  ClusterKeys cluster = different.AsCluster();
  cluster.hash = [](std::uint64_t) { return KeyHash{0, 8, -1}; };
  CHECK(FindLostWrites(local, cluster, true).value().keys == Keys{"large39"});
  cluster.hash = [](std::uint64_t) { return KeyHash{0, 7, -1}; };
  CHECK(FindLostWrites(local, cluster, true).value().cluster_has_everything());
}

}  // namespace
}  // namespace rescue::rejoin
