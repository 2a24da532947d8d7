#include "rescue/live/rejoin/wal_loss.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/etcd/compare/loss_text.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::rejoin::wal_loss_test {
namespace {

using etcd::testing::Branch;
using Requests = std::vector<std::string>;

constexpr const char* kLease = "/registry/leases/kube-node-lease/node";

std::string Message(std::initializer_list<std::pair<std::uint32_t, std::string>> fields) {
  std::string message;
  for (const auto& [tag, bytes] : fields) ProtoWriter(message).add_bytes(tag, bytes);
  return message;
}

std::string Put(const std::string& key, const std::string& value) {
  return Message({{etcd::kPutField, Message({{1, key}, {2, value}})}});
}

std::string Delete(const std::string& key, const std::string& end = "") {
  return Message({{etcd::kDeleteRangeField, Message({{1, key}, {2, end}})}});
}

// As an API server writes an object that it has read at this revision.
std::string Update(const std::string& key, const std::string& value, std::uint64_t read_at) {
  std::string guard = Message({{3, key}});
  ProtoWriter(guard).add_uint64(2, 2);
  ProtoWriter(guard).add_uint64(6, read_at);
  const std::string put = Message({{2, Message({{1, key}, {2, value}})}});
  return Message({{etcd::kTransactionField, Message({{1, guard}, {2, put}})}});
}

// The WAL begins with the last write of this, at revision 4.
Branch CommonPast() { return Branch().Put("old", "1").Put(kLease, "1").Put("marker", "1"); }

std::optional<LossInWal> Compare(Requests later, const Branch& cluster) {
  later.insert(later.begin(), Put("marker", "1"));
  raftlog::FreshLog fresh;
  for (const std::string& request : later) {
    fresh.entries.push_back(
        {2, fresh.entries.size() + 1, raftlog::EntryType::kNormal, EncodedBytes(request)});
  }
  rescue::testing::MemoryFileSystem files;
  files.AddFile(JoinPath(etcd::kLogDirectory, raftlog::FormatSegmentName({0, 0})),
                raftlog::EncodeFreshLog(fresh).value());
  return FindLossInWal(files, raftlog::ReadLog(files, etcd::kLogDirectory).value(),
                       *cluster.Serving("cluster").keys);
}

std::string Lost(Requests later, const Branch& cluster) {
  const LossInWal loss = Compare(std::move(later), cluster).value();
  const std::vector<std::string> keys = etcd::ListLostKeys({.keys = loss.keys});
  return fmt::format("{}{}", loss.is_ahead ? "ahead; " : "", fmt::join(keys, ", "));
}

TEST_CASE("AWalThatOnlyLagsHasNothingToLose") {
  const Requests later = {Put("old", "2"), Put("old", "3"), Put(kLease, "2"), Delete("gone")};
  CHECK(Lost(later, CommonPast().Put("old", "2").Put("old", "3").Put(kLease, "2")).empty());
  CHECK(Lost(later, CommonPast().Put("old", "3").Put("old", "4").Put(kLease, "9")).empty());
}

TEST_CASE("AnUpdateOrDeletionThatTheClusterLacksIsLost") {
  CHECK(Lost({Put("old", "2")}, CommonPast().Beat(9)) == "ahead; differs: old");
  CHECK(Lost({Delete("old")}, CommonPast().Beat(9)) == "ahead; comes back: old");
  // The cluster's value is newer than the marker here, but the WAL goes on after it.
  const Branch updated = CommonPast().Put("old", "2").Beat(9);
  CHECK(Lost({Put("old", "2"), Put("old", "3")}, updated) == "ahead; differs: old");
  CHECK(Lost({Put("old", "2"), Delete("old")}, updated) == "ahead; comes back: old");
}

TEST_CASE("AnObjectThatTheClusterMayHaveDeletedIsNamed") {
  CHECK(Lost({Put("job", "1")}, CommonPast().Beat(9)) == "lost: job (may have been deleted)");
  CHECK(Lost({Put("job", "1"), Delete("job")}, CommonPast().Beat(9)).empty());
  CHECK(Compare({Put("job", "1"), Put(kLease, "2")}, CommonPast().Beat(9))->is_ahead);
  CHECK(Compare({Put("job", "1"), Put("next", "1")}, CommonPast())->last_revision == 6);
}

TEST_CASE("AnUpdateThatHasFailedIsNotLost") {
  CHECK(Lost({Update("old", "2", 1)}, CommonPast()).empty());
  CHECK(Lost({Update("old", "2", 2)}, CommonPast()) == "ahead; differs: old");
}

TEST_CASE("AWalWithoutACommonValueOrWithARangeDeletionProvesNothing") {
  CHECK_FALSE(Compare({}, Branch().Put("marker", "other")));
  CHECK_FALSE(Compare({}, Branch().Put("marker", "other").Put("marker", "1")));
  CHECK_FALSE(Compare({Delete("a", "z")}, CommonPast()));
  CHECK(Compare({Delete("x", "z"), Put("new", "1")}, CommonPast().Put("new", "1")));
}

}  // namespace
}  // namespace rescue::rejoin::wal_loss_test
