// Requests that etcd refused stay refused: its rules one by one, then beside a real backend.
#include "rescue/etcd/mvcc/replay.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;

// Requests as etcd writes them.
using Text = std::string;
Text Field(std::uint32_t number, const Text& text) {
  Text encoded;
  ProtoWriter(encoded).add_bytes(number, text);
  return encoded;
}
Text Field(std::uint32_t number, std::uint64_t value) {
  Text encoded;
  ProtoWriter(encoded).add_uint64(number, value);
  return encoded;
}
Text Put(const Text& key, const Text& value, std::uint64_t lease = 0) {
  return Field(1, key) + Field(2, value) + Field(3, lease);
}
Text Transaction(const Text& comparison, const Text& put_then, const Text& put_else) {
  return Field(6,
               Field(1, comparison) + Field(2, Field(2, put_then)) + Field(3, Field(2, put_else)));
}
// Key "a" was last changed at this revision.
Text ChangedAt(std::uint64_t revision) {
  return Field(2, 2) + Field(3, Text("a")) + Field(6, revision);
}

// A log from its first entry on, without a backend beside it.
struct Log {
  HeldRecords nothing{{}, [](std::uint64_t) { return true; }};
  KeyReplay replay{KeySpace(), 1, nothing};

  Applied Apply(const Text& request) {
    const auto decoded = DecodeKeyRequest(AsBytes(request));
    REQUIRE(decoded);
    return replay.Apply(*decoded);
  }
  // The revision that it made; 0: none.
  std::uint64_t Made(const Text& request) { return Apply(request).revision; }
  std::string Keys() const {
    std::string keys;
    for (const auto& [key, state] : replay.space().keys()) keys += key;
    return keys;
  }
};

TEST_CASE("AWriteWithALeaseThatHasEndedIsRefused") {
  Log log;
  CHECK(log.Made(Field(4, Put("a", "1", 7))) == 0);
  CHECK(log.Made(Field(8, Field(1, 600) + Field(2, 7))) == 0);
  CHECK(log.Made(Field(4, Put("a", "1", 7))) == 2);
  CHECK(log.Made(Field(4, Put("b", "1", 7))) == 3);
  CHECK(log.Made(Field(4, Put("b", "1"))) == 4);
  const Applied end = log.Apply(Field(9, Field(1, 7)));
  REQUIRE(end.records.size() == 1);
  CHECK(end.records.front().key == "a");
  CHECK(log.Made(Field(4, Put("a", "1", 7))) == 0);
  CHECK(log.Keys() == "b");
}

TEST_CASE("ACompactionIsJudgedByTheRevisionAtItsEntry") {
  Log log;
  const auto compact = [&](std::uint64_t revision) {
    return log.Apply(Field(kCompactionField, Field(1, revision))).compacts;
  };
  CHECK(log.Apply(Field(4, Put("a", "1"))).compacts.is_no());
  CHECK(compact(3).is_no());
  CHECK(compact(~std::uint64_t{0}).is_no());
  CHECK(log.Made(Field(4, Put("a", "2"))) == 3);
  CHECK(compact(3).is_yes());
  log.replay.PresumeRevision(3);
  CHECK(compact(3).is_unknown());
  log.Apply(Field(kAlarmField, Field(1, 1) + Field(2, 7) + Field(3, 2)));  // CORRUPT
  CHECK(compact(1).is_no());
}

TEST_CASE("AnUnknownTargetIsEqualAndAnUnknownRelationIsTrue") {
  const auto branch = [](std::uint64_t relation, std::uint64_t target) {
    Log log;
    const Text comparison =
        Field(1, relation) + Field(2, target) + Field(3, Text("a")) + Field(6, 9);
    log.Apply(Transaction(comparison, Put("then", "1"), Put("else", "1")));
    return log.Keys();
  };
  CHECK(branch(0, 2) == "else");
  CHECK(branch(0, 77) == "then");
  CHECK(branch(3, 77) == "else");
  CHECK(branch(77, 2) == "then");
  CHECK(branch(77, 3) == "else");  // A missing key has no value to compare.
}

// Returns a request with `innermost` inside so many transactions, each in the success branch.
Text Nested(const Text& innermost, std::size_t depth) {
  std::vector<Text> heads;
  std::size_t size = innermost.size();
  const auto wrap = [&](std::uint32_t number) {
    Text& head = heads.emplace_back(1, static_cast<char>(number << 3 | 2));
    protozero::add_varint_to_buffer(&head, size);
    size += head.size();
  };
  for (std::size_t level = 0; level < depth; ++level) {
    wrap(4);
    wrap(2);
  }
  wrap(kTransactionField);
  Text request;
  for (auto head = heads.rbegin(); head != heads.rend(); ++head) request += *head;
  return request + innermost;
}

TEST_CASE("TransactionsMayBeNestedToAnyDepth") {
  const std::size_t depth = GENERATE(20U, 128U, 50'000U);
  const Text branches = Field(2, Field(2, Put("a", "1"))) + Field(3, Field(2, Put("b", "1")));
  Log log;
  CHECK(log.Apply(Nested(branches, depth)).outcome == Applied::Outcome::kWrote);
  CHECK(log.Keys() == "a");

  const Text guarded = Nested(Field(1, ChangedAt(127)) + branches, depth);
  const bool is_decided = depth <= 128;
  CHECK(log.Apply(guarded).outcome ==
        (is_decided ? Applied::Outcome::kWrote : Applied::Outcome::kUnknown));
  CHECK(log.Keys() == (is_decided ? "ab" : "a"));
  // The revision grows by a byte, and so does every message around it.
  const Bytes shifted = ShiftRevisions(AsBytes(guarded), {1, 1}).value().value();
  CHECK(Equal(shifted, AsBytes(Nested(Field(1, ChangedAt(128)) + branches, depth))));
}

TEST_CASE("SeveralRejectedRequestsInARunOfEqualOnesAreNoCorruption") {
  HeldRecords held{{}, [](std::uint64_t) { return false; }};
  for (std::uint64_t revision = 2; revision <= 4; ++revision) {
    held.records.push_back(
        {{revision, 0}, "a", {2, revision, revision - 1, 0, DigestOf(AsBytes("1"))}});
  }
  KeyReplay replay(KeySpace({}, Admission(Users{true, 5, {"root"}}, Fact::No())), 1, held);
  const auto differs = [&](const Text& request) {
    return replay.Apply(DecodeKeyRequest(AsBytes(request)).value()).differs;
  };
  differs(Field(kAuthEnableField, Text()));
  for (const char* user : {"guest", "guest", "root", "root", "root"}) {
    const Text header = Field(kHeaderField, Field(2, Text(user)) + Field(3, 5));
    CHECK_FALSE(differs(header + Field(4, Put("a", "1"))));
  }
  CHECK(replay.revision() == 4);
}

TEST_CASE("AComparisonChoosesTheBranch") {
  Log log;
  CHECK(log.Made(Field(4, Put("a", "1"))) == 2);
  CHECK(log.Apply(Transaction(ChangedAt(2), Put("a", "2"), Put("b", "2"))).records[0].key == "a");
  CHECK(log.Apply(Transaction(ChangedAt(2), Put("a", "3"), Put("b", "3"))).records[0].key == "b");
  const Text is_3 = Field(2, 3) + Field(3, Text("b")) + Field(7, Text("3"));
  const Applied same = log.Apply(Transaction(is_3, Put("a", "4"), Put("c", "4")));
  REQUIRE(same.records.size() == 1);
  CHECK(same.records[0].state == KeyState{2, 5, 3, 0, DigestOf(AsBytes("4"))});
}

TEST_CASE("ARangeIsDeletedAsOneRevision") {
  Log log;
  for (const char* key : {"a", "b", "c"}) log.Made(Field(4, Put(key, "1")));
  const Text b_to_c = Field(1, Text("b")) + Field(2, Text("d"));
  CHECK(log.Apply(Field(5, b_to_c)).records.size() == 2);
  CHECK(log.Made(Field(5, b_to_c)) == 0);
  CHECK(log.replay.revision() == 5);
  CHECK(log.Keys() == "a");
}

// What the rules leave open the backend decides; without one nothing later can be told.
TEST_CASE("WhatAUserMayWriteTheLogDoesNotTell") {
  const HeldRecord written{{2, 0}, "a", {2, 2, 1, 0, DigestOf(AsBytes("2"))}};
  const HeldRecords held{{written}, [](std::uint64_t) { return false; }};
  KeyReplay replay(KeySpace({}, Admission(Users{true, 5, {"root"}}, Fact::No())), 1, held);
  std::vector<std::uint64_t> made;
  for (const Text& request :
       {Field(1000, Text()), Field(4, Put("a", "1")), Field(4, Put("a", "2"))}) {
    made.push_back(replay.Apply(DecodeKeyRequest(AsBytes(request)).value()).revision);
  }
  CHECK(made == std::vector<std::uint64_t>{0, 0, 2});
}

// Users and roles are known as they were in the end.
TEST_CASE("AnAdministratorsWriteIsCertain") {
  const HeldRecords nothing{{}, [](std::uint64_t) { return true; }};
  KeyReplay replay(KeySpace({}, Admission(Users{true, 3, {"root"}}, Fact::No())), 1, nothing);
  const auto made = [&](const Text& request) {
    return replay.Apply(DecodeKeyRequest(AsBytes(request)).value()).revision;
  };
  const auto put_by = [](const Text& user, std::uint64_t users_revision) {
    return Field(4, Put("a", "1")) + Field(100, Field(2, user) + Field(3, users_revision));
  };
  CHECK(made(Field(1100, Text())) == 0);  // adds one
  CHECK(made(Field(4, Put("a", "1"))) == 2);
  CHECK(made(Field(1000, Text())) == 0);  // from here on they are in force
  CHECK(made(put_by("root", 3)) == 3);
  // Whether these users were still the current ones is not known.
  const Text outdated = put_by("root", 2);
  CHECK(replay.Apply(DecodeKeyRequest(AsBytes(outdated)).value()).outcome ==
        Applied::Outcome::kUnknown);
}

// InternalRaftRequest{alarm = 10: {action: 1 sets it, 2 clears it; memberID; alarm = 1: NOSPACE}}.
constexpr std::string_view kFull = "\x52\x06\x08\x01\x10\x07\x18\x01";
constexpr std::string_view kOtherIsFull = "\x52\x06\x08\x01\x10\x08\x18\x01";
constexpr std::string_view kCleared = "\x52\x06\x08\x02\x10\x07\x18\x01";
constexpr std::string_view kOtherIsCleared = "\x52\x06\x08\x02\x10\x08\x18\x01";
// {put = 4: {key = 1, value = 2}}.
constexpr std::string_view kPut = "\x22\x06\x0a\x01k\x12\x01v";
// {txn = 6: {compare = 1: {result = 0, target = 0, key = 3, version = 4}, success = 2: {put = 2}}}.
constexpr std::string_view kPutIfWritten =
    "\x32\x11\x0a\x05\x1a\x01k\x20\x01\x12\x08\x12\x06\x0a\x01k\x12\x01v";

// Returns the revision that each request made (0: none) for a database with these records.
std::vector<std::uint64_t> RevisionsMade(std::vector<HeldRecord> records,
                                         const std::vector<Text>& requests) {
  const HeldRecords held{std::move(records), [](std::uint64_t) { return false; }};
  KeyReplay replay(KeySpace(), 1, held);
  std::vector<std::uint64_t> made;
  for (const Text& request : requests) {
    const Applied applied = replay.Apply(DecodeKeyRequest(AsBytes(request)).value());
    CHECK(applied.outcome != Applied::Outcome::kUnknown);
    CHECK_FALSE(applied.differs);
    made.push_back(applied.revision);
  }
  return made;
}

HeldRecord Version(const Text& key, std::uint64_t created, std::uint64_t modified) {
  return {
      {modified, 0}, key, {created, modified, modified - created + 1, 0, DigestOf(AsBytes("1"))}};
}

TEST_CASE("TheDatabaseDecidesAboutANestedPutUnderNoSpace") {
  using Made = std::vector<std::uint64_t>;
  const Text nested = Field(6, Field(2, Field(4, Field(2, Field(2, Put("n", "1"))))));
  const std::vector<Text> requests = {Text(kFull), nested, Text(kCleared), Field(4, Put("z", "1"))};
  CHECK(RevisionsMade({Version("z", 2, 2)}, requests) == Made{0, 0, 0, 2});
  CHECK(RevisionsMade({Version("n", 2, 2), Version("z", 3, 3)}, requests) == Made{0, 2, 0, 3});
  // The client retried after the alarm was cleared, and then wrote the same value again.
  CHECK(RevisionsMade({Version("n", 2, 2), Version("n", 2, 3)},
                      {Text(kFull), nested, Text(kCleared), nested, nested})
            .back() == 3);

  Log without_database;
  without_database.Apply(Text(kFull));
  CHECK(without_database.Apply(nested).outcome == Applied::Outcome::kUnknown);
}

TEST_CASE("ARetryAfterALoginIsRecognizedEvenIfItsComparisonNowFails") {
  const Text put_b = Field(2, Put("b", "1"));
  const auto transaction = [](const Text& otherwise) {
    return Field(1, ChangedAt(2)) + Field(2, Field(2, Put("a", "1"))) + Field(3, otherwise);
  };
  const Text retried =
      GENERATE_COPY(transaction(put_b), transaction(Field(3, Field(1, Text("a")))),
                    transaction(Field(2, Field(1, Text("a")) + Field(5, 1))),  // ignore_value
                    Field(2, Field(4, transaction(put_b))));
  const bool has_later_write = GENERATE(false, true);
  HeldRecords held{{Version("a", 2, 2), Version("a", 2, 3)}, [](std::uint64_t) { return false; }};
  if (has_later_write) held.records.push_back(Version("z", 4, 4));
  KeyReplay replay(KeySpace({}, Admission(Users{true, 5, {"root"}}, Fact::No())), 1, held);
  const auto apply = [&](const Text& request) {
    return replay.Apply(DecodeKeyRequest(AsBytes(request)).value());
  };
  const Text as_root = Field(kHeaderField, Field(2, Text("root")) + Field(3, 5));
  apply(Field(4, Put("a", "1")));
  apply(Field(kAuthEnableField, Text()));
  apply(Field(6, retried));  // etcd rejected it, but that cannot be known yet

  SECTION("the same transaction") {
    CHECK_FALSE(apply(as_root + Field(6, retried)).differs);
    CHECK(replay.revision() == 3);
    if (has_later_write) CHECK_FALSE(apply(as_root + Field(4, Put("z", "1"))).differs);
  }
  SECTION("only one of them can have been rejected") {
    apply(as_root + Field(6, retried));
    CHECK(apply(as_root + Field(6, retried)).differs);
  }
  SECTION("another transaction") {
    CHECK(apply(as_root + Field(6, transaction(Field(2, Put("c", "1"))))).differs);
  }
}

TEST_CASE("ARangeDeletionIncludesKeysThatItsTransactionHasPut") {
  Log log;
  for (const char* key : {"a", "c", "e"}) log.Apply(Field(4, Put(key, "1")));
  const auto put = [](const Text& key) { return Field(2, Field(2, Put(key, "2"))); };
  const Text from_b = Field(2, Field(3, Field(1, Text("b")) + Field(2, Text(1, '\0'))));
  const Applied applied = log.Apply(Field(6, put("d") + put("e") + from_b + from_b + put("f")));
  std::string records;
  for (const auto& record : applied.records) records += (record.deletes() ? "-" : "+") + record.key;
  CHECK(records == "+d+e-c-d-e+f");
  CHECK(log.Keys() == "af");
}

TEST_CASE("AGrantWithTooLongATtlIsRejected") {
  Log log;
  const auto is_granted = [&](std::uint64_t lease, std::uint64_t ttl) {
    log.Apply(Field(8, Field(1, ttl) + Field(2, lease)));
    const Applied put = log.Apply(Field(4, Put("a", "1", lease)));
    REQUIRE(put.outcome != Applied::Outcome::kUnknown);
    return put.outcome == Applied::Outcome::kWrote;
  };
  CHECK_FALSE(is_granted(7, 9'000'000'001));
  CHECK(is_granted(7, 9'000'000'000));
  CHECK(is_granted(7, 9'000'000'001));  // the lease exists already
  CHECK(is_granted(8, static_cast<std::uint64_t>(-1)));
}

TEST_CASE("EveryReaderOfAGrantTakesItsTtlAsSigned") {
  KeyRequest grant;
  grant.kind = RequestKind::kLeaseGrant;
  grant.lease_ttl = static_cast<std::uint64_t>(-1);
  CHECK(GrantsLease(grant));
  grant.lease_ttl = 9'000'000'001;
  CHECK_FALSE(GrantsLease(grant));
}

TEST_CASE("TheDatabaseDecidesAboutRequestsAroundACorruptAlarm") {
  const Text corrupt = Field(10, Field(1, 1) + Field(2, 7) + Field(3, 2));
  const Text cleared = Field(10, Field(1, 2) + Field(2, 7) + Field(3, 2));
  const Text grant = Field(8, Field(1, 600) + Field(2, 7));
  CHECK(RevisionsMade({}, {corrupt, grant, cleared, Field(4, Put("a", "1", 7))}).back() == 0);
  // etcd 3.4 and 3.5 then ignore a NOSPACE alarm that is still set.
  const std::vector<Text> requests = {Text(kFull), corrupt, cleared, Field(4, Put("a", "1"))};
  CHECK(RevisionsMade({Version("a", 2, 2)}, requests).back() == 2);
  CHECK(RevisionsMade({}, requests).back() == 0);
}

// Whether a real survivor's log makes its backend when these requests came after all others.
std::optional<bool> MakesBackendWith(std::initializer_list<std::string_view> requests) {
  const Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  Findings findings = Inspect(*data).value();
  raftlog::EntryReader reader(*data, *findings.log);
  raftlog::FreshLog log;
  log.metadata = findings.log->metadata;
  for (const auto& ref : findings.log->entries) {
    if (ref.index > findings.ConsistentIndex()) break;
    log.entries.push_back(reader.Read(ref).value());
  }
  for (const std::string_view request : requests) {
    raftlog::Entry entry = log.entries.back();
    ++entry.index;
    entry.type = raftlog::EntryType::kNormal;
    entry.data = ToBytes(AsBytes(request));
    log.entries.push_back(std::move(entry));
  }
  const std::uint64_t applied = log.entries.back().index;
  log.last_state = raftlog::HardState{log.entries.back().term, 0, applied};
  const std::string path = findings.log->segments.front().path;
  REQUIRE(data->Truncate(path, 0));
  REQUIRE(data->WriteAt(path, 0, raftlog::EncodeFreshLog(log).value()));
  findings = Inspect(*data).value();
  findings.backend->consistent_index = applied;
  return ReplayWholeWal(*data, findings).value().transform([](const FullReplay& replay) {
    return replay.is_reproducible;
  });
}

TEST_CASE("ALogIsComparedWithWhatItMakes") {
  CHECK(MakesBackendWith({}) == true);
  CHECK(MakesBackendWith({kPut}) == false);
  CHECK(MakesBackendWith({kPutIfWritten}) == true);
}

TEST_CASE("WhatAFullMemberRefusedIsNotMade") {
  CHECK(MakesBackendWith({kFull, kPut, kPutIfWritten}) == true);
  CHECK(MakesBackendWith({kFull, kPut, kCleared}) == true);
  CHECK(MakesBackendWith({kFull, kCleared, kPut}) == false);
}

TEST_CASE("WritesResumeWhenTheLastNoSpaceAlarmIsCleared") {
  CHECK(MakesBackendWith({kFull, kOtherIsFull, kPut, kCleared, kOtherIsCleared}) == true);
  CHECK(MakesBackendWith({kFull, kOtherIsFull, kCleared, kPut}) == true);
  CHECK(MakesBackendWith({kFull, kOtherIsFull, kCleared, kOtherIsCleared, kPut}) == false);
}

}  // namespace
}  // namespace rescue::etcd
