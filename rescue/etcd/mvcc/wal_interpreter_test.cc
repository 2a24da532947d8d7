// What the interpreter says of WALs with users, permissions and alarms.
#include "rescue/etcd/mvcc/wal_interpreter.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd::interpreter_test {
namespace {

using Text = std::string;
using Requests = std::vector<Text>;

Text Encoded(std::uint32_t number, const Text& text) {
  Text encoded;
  ProtoWriter(encoded).add_bytes(number, text);
  return encoded;
}
Text Encoded(std::uint32_t number, std::uint64_t value) {
  Text encoded;
  ProtoWriter(encoded).add_uint64(number, value);
  return encoded;
}
Text By(const Text& user, std::uint64_t users_revision) {
  return Encoded(kHeaderField, Encoded(2, user) + Encoded(3, users_revision));
}
Text PutOf(const Text& key, std::uint64_t lease = 0) {
  return Encoded(kPutField, Encoded(1, key) + Encoded(2, "v") + Encoded(3, lease));
}
Text DeletionOf(const Text& key, const Text& end = "") {
  return Encoded(kDeleteRangeField, Encoded(1, key) + Encoded(2, end));
}
Text AuthChange(std::uint32_t field, const Text& name, const Text& second = "") {
  return Encoded(field, Encoded(1, name) + Encoded(2, second));
}
Text WriteGrant(const Text& key, const Text& end) {
  return AuthChange(kRoleGrantPermissionField, "app",
                    Encoded(1, 1) + Encoded(2, key) + Encoded(3, end));
}
Text AlarmChange(bool activates, AlarmType type) {
  return Encoded(kAlarmField, Encoded(1, activates ? 1U : 2U) + Encoded(2, 7) +
                                  Encoded(3, static_cast<std::uint64_t>(type)));
}

// The user "app" may write from "a" up to "e". That leaves the users at revision 8.
Requests WithUsers(const Requests& requests) {
  Requests all = {AuthChange(kUserAddField, "root"),
                  AuthChange(kUserGrantRoleField, "root", "root"),
                  AuthChange(kUserAddField, "app"),
                  AuthChange(kRoleAddField, "app"),
                  AuthChange(kUserGrantRoleField, "app", "app"),
                  WriteGrant("a", "c"),
                  WriteGrant("c", "e"),
                  Encoded(kAuthEnableField, "")};
  all.insert(all.end(), requests.begin(), requests.end());
  return all;
}

// The users that a database holds after these requests, which an administrator has sent.
StoredRules RulesAfter(const Requests& requests, std::uint64_t index) {
  StoredRules rules{index, Users::OfNewCluster(), {}};
  for (const Text& request : requests) {
    REQUIRE(rules.users.Change(DecodeKeyRequest(AsBytes(request)).value()));
  }
  return rules;
}

// Returns a letter for each request that may write: wrote, nothing, rejected, or "?".
Text Outcomes(const Requests& requests, WalStart start = {}) {
  raftlog::FreshLog fresh;
  for (const Text& request : requests) {
    raftlog::Entry& entry = fresh.entries.emplace_back();
    entry.term = 1;
    entry.index = fresh.entries.size();
    entry.data = ToBytes(AsBytes(request));
  }
  fresh.last_state = raftlog::HardState{1, 0, fresh.entries.size()};
  rescue::testing::MemoryFileSystem files;
  files.AddFile("wal/" + raftlog::FormatSegmentName({}), raftlog::EncodeFreshLog(fresh).value());
  const raftlog::Log log = raftlog::ReadLog(files, "wal").value();
  Text letters;
  auto wal = WalInterpreter::Open(files, log, std::move(start));
  REQUIRE(wal->ForEach([&](const InterpretedEntry& entry) {
    if (entry.request.MayWrite()) letters += "wnr?"[std::to_underlying(entry.outcome)];
    return true;
  }));
  return letters;
}

TEST_CASE("PermissionsDecideWhoMayWrite") {
  const Text app = By("app", 8);
  CHECK(Outcomes(WithUsers({app + PutOf("b"), app + PutOf("e"), By("root", 8) + PutOf("e"),
                            PutOf("b"), By("root", 7) + PutOf("b"), By("x", 8) + PutOf("b")})) ==
        "wrwrrr");
  CHECK(Outcomes(WithUsers({app + PutOf("d"), app + DeletionOf("a", "f"),
                            app + DeletionOf("a", "e"), app + DeletionOf("d")})) == "wrwn");
}

TEST_CASE("OnlyAnAdministratorChangesPermissions") {
  const Text revoke = AuthChange(kUserRevokeRoleField, "app", "app");
  CHECK(Outcomes(WithUsers({By("app", 8) + revoke, By("app", 8) + PutOf("b"),
                            By("root", 8) + revoke, By("app", 9) + PutOf("b"),
                            By("root", 9) + Encoded(kAuthDisableField, ""), PutOf("z")})) == "wrw");
}

TEST_CASE("WhatOnlySomeReleasesCheckIsUnknown") {
  const Text put_z = Encoded(2, Encoded(2, Encoded(1, "z")));
  const Text nested = Encoded(kTransactionField, Encoded(2, Encoded(4, put_z)));
  CHECK(Outcomes(WithUsers({By("app", 8) + Encoded(kTransactionField, put_z)})) == "r");
  CHECK(Outcomes(WithUsers({By("app", 8) + nested})) == "?");
  CHECK(Outcomes(WithUsers({By("root", 8) + PutOf("z"), AlarmChange(true, AlarmType::kNoSpace),
                            By("app", 8) + DeletionOf("z")})) == "w?");
}

TEST_CASE("ALeaseWithTheKeysOfAnotherUserIsInDoubt") {
  const Text grant = Encoded(kLeaseGrantField, Encoded(1, 60) + Encoded(2, 5));
  CHECK(Outcomes(WithUsers({grant, By("app", 8) + PutOf("a", 5), By("root", 8) + PutOf("z", 5),
                            By("app", 8) + PutOf("b", 5)})) == "ww?");
}

TEST_CASE("AfterAnUnknownOutcomeOnlyUnconditionalRequestsAreKnown") {
  const auto unknown_keys = [](std::string_view) { return std::nullopt; };
  CHECK(Outcomes({PutOf("a"), DeletionOf("b"), PutOf("c"), DeletionOf("c"),
                  AlarmChange(true, AlarmType::kCorrupt), DeletionOf("a")},
                 {.keys = unknown_keys}) == "w?w?r");
}

TEST_CASE("EarlierUsersFollowFromTheDatabaseAndTheChanges") {
  const Text add = By("root", 8) + AuthChange(kUserAddField, "later");
  const Requests writes = {By("app", 8) + PutOf("z"), By("app", 8) + PutOf("b")};
  CHECK(Outcomes(writes, {.rules = RulesAfter(WithUsers({}), 2)}) == "rw");
  // The WAL has every change.
  CHECK(Outcomes(WithUsers({writes[0], writes[1], add}),
                 {.rules = RulesAfter(WithUsers({add}), 11)}) == "rw");
  // It lacks those before it, so the users are known only after the last one.
  CHECK(Outcomes({PutOf("b"), writes[0], add, By("app", 9) + PutOf("z"), By("app", 9) + PutOf("b")},
                 {.rules = RulesAfter(WithUsers({add}), 5)}) == "r?rw");
}

TEST_CASE("EarlierAlarmsFollowFromTheDatabaseAndTheChanges") {
  const Text set = AlarmChange(true, AlarmType::kNoSpace);
  const Text clear = AlarmChange(false, AlarmType::kNoSpace);
  const auto stored = [](std::uint64_t index, std::vector<Alarm> alarms) {
    return WalStart{.rules = StoredRules{index, Users::OfNewCluster(), std::move(alarms)}};
  };
  const Alarm full{7, AlarmType::kNoSpace};
  CHECK(Outcomes({PutOf("a")}, stored(1, {full})) == "r");
  CHECK(Outcomes({PutOf("a"), set, PutOf("a")}, stored(3, {full})) == "wr");
  CHECK(Outcomes({PutOf("a"), clear, PutOf("a")}, stored(3, {})) == "?w");
  // A repair has cleared the alarm in the database.
  CHECK(Outcomes({set, PutOf("a"), PutOf("a")}, stored(2, {})) == "?w");
}

}  // namespace
}  // namespace rescue::etcd::interpreter_test
