// Every leaf of a real backend loses each of its sectors in turn.
#include "rescue/etcd/reconstruct/reconstruct.h"

#include <catch2/catch_test_macros.hpp>
#include <fstream>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/recovery.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"
#include "tests/support/sample.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;
using testing::Records;
using testing::RecordsOf;

constexpr std::uint64_t kPage = 4096;

// But for when the key was created, and how often it was written since: a log may begin later.
bool IsSame(const Bytes& key, const Bytes& a, const Bytes& b) {
  const auto one = DecodeKeyRecord(key, a).value();
  const auto other = DecodeKeyRecord(key, b).value();
  return Equal(one.key, other.key) && Equal(one.value, other.value) && one.lease == other.lease &&
         one.mod_revision == other.mod_revision;
}

// Pages of bucket key that hold records.
std::vector<std::uint64_t> LeavesOf(const Unpacked& survivor) {
  const auto file = rescue::testing::MemoryFile(rescue::testing::ReadFileBytes(survivor.backend()));
  const auto database = bolt::Database::Open(*file).value();
  const auto keys = database.FindBucket(AsBytes(kKeyBucket)).value();
  const auto root = bolt::LoadedPage::Load(*file, database.meta(), keys->root_page()).value();
  std::vector<std::uint64_t> leaves;
  leaves.reserve(root.count());
  for (std::uint32_t i = 0; i < root.count(); ++i) leaves.push_back(root.At(i).child);
  return leaves;
}

struct Outcome {
  std::uint64_t wrong = 0;  // records that were never there
  std::size_t missing = 0;  // revisions that were there, and are not put back
  Recovery recovery;
};

// What becomes of a survivor with these records after damage.
Outcome Rescue(const FileView& files, const Records& before) {
  const Findings findings = Inspect(files).value();
  Outcome outcome{0, 0, findings.recovery};
  // Nothing can tell, or only free room was hit.
  if (findings.amends.empty()) return outcome;
  PlanOptions options;
  options.accept_loss = true;
  const auto plan = MakePlan(files, findings, options);
  REQUIRE(plan);
  const auto rescued = Rehearse(files, findings, *plan);
  REQUIRE(rescued);
  const auto result = edit::MakeOverlay(files, rescued->plan().edits).value();
  const Records after = RecordsOf(*result);
  for (const auto& [key, value] : after) {
    // A place that is kept free has no value.
    if (value.empty() || (before.contains(key) && IsSame(key, value, before.at(key)))) continue;
    ++outcome.wrong;
  }
  // What the last compaction would have removed need not come back.
  std::map<std::string, Revision> newest;
  const std::uint64_t compacted = findings.backend->compacted;
  for (const auto& [key, value] : before) {
    const auto record = DecodeKeyRecord(key, value).value();
    if (record.revision.main <= compacted)
      newest[std::string(AsText(record.key))] = record.revision;
  }
  std::set<std::uint64_t> missing;
  for (const auto& [key, value] : before) {
    const auto record = DecodeKeyRecord(key, value).value();
    // etcd replays the revisions after the last one.
    if (after.contains(key) || record.revision.main > findings.backend->latest.main) continue;
    const bool is_old =
        record.revision.main <= compacted &&
        (record.tombstone || newest.at(std::string(AsText(record.key))) != record.revision);
    if (!is_old) missing.insert(record.revision.main);
  }
  outcome.missing = missing.size();
  return outcome;
}

Outcome Damage(const Unpacked& survivor, std::uint64_t at, const Bytes& with) {
  const auto files = survivor.Files();
  const Records before = RecordsOf(*files);
  const Bytes former = ReadExactly(*files->Open(kBackendPath).value(), at, with.size()).value();
  const auto write = [&](ByteView bytes) {
    std::fstream file(survivor.backend(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(at));
    file.write(reinterpret_cast<const char*>(bytes.data()),
               static_cast<std::streamsize>(bytes.size()));
  };
  write(with);
  const Outcome outcome = Rescue(*files, before);
  write(former);
  return outcome;
}

TEST_CASE("WhatDamageTookIsInTheLog", "[exhaustive]") {
  rescue::testing::Sample sample(23);
  for (const char* name : {"3423-leader-snap", "3530-learner", "371-leader-snap"}) {
    const Unpacked survivor(name);
    for (const std::uint64_t page : LeavesOf(survivor)) {
      for (std::uint64_t at = page * kPage; at < (page + 1) * kPage; at += 512) {
        if (sample.SkipsNext()) continue;
        INFO(name << ", page " << page << ", sector " << at % kPage / 512);
        const Outcome outcome = Damage(survivor, at, Bytes(512));
        CHECK(outcome.wrong == 0);
        // The learner's WAL starts at a snapshot, so it does not have the oldest writes.
        const bool has_whole_wal = std::string_view(name) != "3530-learner";
        CHECK(outcome.missing <= (has_whole_wal ? 0 : outcome.recovery.loss.writes));
      }
    }
  }
}

TEST_CASE("WhatHungOnALostRootIsFound") {
  for (const char* name : {"3423-leader-snap", "3530-learner", "371-leader-snap"}) {
    const Unpacked survivor(name);
    const auto file =
        rescue::testing::MemoryFile(rescue::testing::ReadFileBytes(survivor.backend()));
    const auto database = bolt::Database::Open(*file).value();
    const auto keys = database.FindBucket(AsBytes(kKeyBucket)).value();
    const Outcome outcome = Damage(survivor, keys->root_page() * kPage, Bytes(kPage));
    INFO(name);
    CHECK(outcome.wrong == 0);
    CHECK(outcome.missing == 0);
  }
}

TEST_CASE("ACorruptValueIsTakenFromTheWal") {
  const Unpacked survivor("3516-leader");
  const Bytes whole = rescue::testing::ReadFileBytes(survivor.backend());
  const Records records = RecordsOf(*survivor.Files());
  const auto& [key, raw] = *std::next(records.begin(), 20);  // in a page of both commits
  const auto record = DecodeKeyRecord(key, raw).value();
  REQUIRE(record.value.size() > 8);
  const std::size_t at = AsText(whole).find(std::string(AsText(key)) + std::string(AsText(raw)));
  const auto inside = static_cast<std::size_t>(record.value.data() - raw.data()) + 2;
  const Outcome outcome = Damage(survivor, at + key.size() + inside, Bytes(4, std::byte{0x55}));
  CHECK(outcome.recovery.method == Recovery::Method::kPageScan);
  CHECK(outcome.recovery.is_lossless());
  CHECK(outcome.wrong + outcome.missing == 0);
}

// Also where the member leads alone already, so that no strategy has anything else to do.
TEST_CASE("ARecordThatDamageChangedIsNotNothingToDo") {
  const Unpacked survivor("3516-leader");
  const auto files = survivor.Files();
  const Findings before = Inspect(*files).value();
  const auto alone = edit::MakeOverlay(*files, MakePlan(*files, before, {}).value().edits);
  Findings findings = Inspect(**alone).value();
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.keep_ids = true;
  CHECK(MakePlan(**alone, findings, options).value().nothing_to_do());
  findings.full_replay = FullReplay{.changed = 1};
  const auto plan = MakePlan(**alone, findings, options);
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "loss-not-accepted");
}

// A put of this key. '?': in a transaction that compares a range, which only a whole log decides.
// '.': one that has to keep the value of a key that is not there, which etcd refuses.
std::string RequestFor(char key) {
  const auto field = [](std::uint32_t number, const std::string& value) {
    std::string encoded;
    ProtoWriter(encoded).add_bytes(number, value);
    return encoded;
  };
  const std::string put = field(1, std::string(1, key)) + field(2, "same");
  if (key == '.') return field(4, put + "\x28\x01");
  if (key != '?') return field(4, put);
  return field(6, field(1, field(3, "0") + field(64, "9")) + field(2, field(2, put)));
}

void AddEntriesBeforeGap(const std::string& keys, rescue::testing::MemoryFileSystem& files,
                         raftlog::Log& log) {
  raftlog::FreshLog written;
  for (const char key : keys) {
    raftlog::Entry& entry = written.entries.emplace_back();
    entry.term = 1;
    entry.index = written.entries.size();
    entry.data = ToBytes(AsBytes(RequestFor(key)));
  }
  files.AddFile("older/" + raftlog::FormatSegmentName({}),
                raftlog::EncodeFreshLog(written).value());
  const raftlog::Log older = raftlog::ReadLog(files, "older").value();
  log.segments.push_back(older.segments.front());
  log.entries_before_gap = older.entries;
  for (raftlog::EntryRef& entry : log.entries_before_gap) entry.segment = 1;
}

struct Restored {
  std::string keys;  // that the result has after those of `kept`, and that etcd then replays
  bool is_lossless = false;
};

// A request for each letter of `kept`, `lost` and `later`, seven records on a leaf; those of `lost`
// are zeros. The WAL has all from `logged` on. `before_gap` are its requests from entry 1 on, which
// a received snapshot has superseded. `tail` is only in the WAL, and its first entry is corrupt.
Restored WithoutLeaves(const std::string& kept, const std::string& lost, std::size_t logged,
                       const std::string& later = "", const std::string& before_gap = "",
                       const std::string& tail = "") {
  const std::string keys = kept + lost + later;
  testing::History history;
  raftlog::FreshLog log;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (keys[i] != '.') history.Put(std::string(1, keys[i]), "same");
    if (i < logged) continue;
    raftlog::Entry& entry = log.entries.emplace_back();
    entry.term = 1;
    entry.index = i + 1;
    entry.data = ToBytes(AsBytes(RequestFor(keys[i])));
  }
  for (std::size_t i = 0; i < tail.size(); ++i) {
    log.entries.push_back({1, keys.size() + i + 1, raftlog::EntryType::kNormal,
                           ToBytes(AsBytes(RequestFor(tail[i])))});
  }
  log.mark.emplace().index = logged;
  log.mark->term = 1;
  log.last_state = raftlog::HardState{1, 0, keys.size()};
  rescue::testing::MemoryFileSystem files;
  files.AddFile("member/wal/" + raftlog::FormatSegmentName({}),
                raftlog::EncodeFreshLog(log).value());
  Bytes database = testing::MakeBackend(history).bytes();
  bolt::TransactionRequest applied;
  applied.buckets.push_back(
      {"meta",
       false,
       {{ToBytes(AsBytes("consistent_index")), ToBytes(BytesOf(ub64(keys.size())))}}});
  files.AddFile(std::string(kBackendPath), database);
  const auto commit = bolt::PlanCommit(*files.Open(kBackendPath).value(), "db", applied).value();
  for (const edit::Edit& edit : commit.edits) {
    const auto& write = std::get<edit::WriteRange>(edit);
    REQUIRE(files.WriteAt(kBackendPath, write.offset, write.bytes));
  }
  REQUIRE(
      files.WriteAt(kBackendPath, (2 + kept.size() / 7) * kPage, Bytes(lost.size() / 7 * kPage)));
  Findings findings;
  findings.backend_path = kBackendPath;
  findings.log = raftlog::ReadLog(files, kLogDirectory).value();
  if (!before_gap.empty()) AddEntriesBeforeGap(before_gap, files, *findings.log);
  if (!tail.empty()) {
    auto& entries = findings.log->entries;
    findings.entries_after_end.assign(entries.end() - std::ssize(tail) + 1, entries.end());
    entries.resize(entries.size() - tail.size());
    findings.log->end.kind = raftlog::LogEndKind::kDamaged;
  }
  const Reconstruction result = Reconstruct(AsDamagedMember(files, findings)).value().value();
  const auto after = edit::MakeOverlay(files, result.edits).value();
  Restored restored{"", !result.loss.has_gaps && result.loss.keys.names.empty()};
  for (const auto& [key, value] : RecordsOf(*after)) {
    restored.keys += AsText(DecodeKeyRecord(key, value).value().key);
  }
  restored.keys += (keys + tail).substr(ReadBackend(*after, kBackendPath).value().consistent_index);
  restored.keys.erase(0, kept.size());
  std::erase(restored.keys, '.');
  return restored;
}

TEST_CASE("EqualWritesDoNotHideWhatLayBetweenThem") {
  for (const char* lost : {"hXhhhhh", "hhhhhXhhhhhhhh", "XhahbhchdhehfhghihYhh"}) {
    const Restored restored = WithoutLeaves("abcdefgijklmnhhhhhhhh", lost, 1);
    CHECK(restored.keys == lost);
    CHECK(restored.is_lossless);
  }
}

TEST_CASE("WritesThatRepeatTheFirstRecordsPutNothingBeforeThem") {
  CHECK_FALSE(WithoutLeaves("abcdefghijklmn", "", 14, "", "", "UVWXYZabcde").is_lossless);
}

// In each of these a client writes "hi" once more, later, and that is not where the gap begins.
constexpr const char* kEndsWithHi = "ABCDEFGHIJKLMNOPQRSabcdefghi";

TEST_CASE("AGapsPlaceIsFoundHoweverManyRequestsEtcdRefusedSince") {
  const std::string refused(1500, '.');
  const Restored restored = WithoutLeaves(kEndsWithHi, "WXYZhij", 1, refused);
  CHECK(restored.keys == "WXYZhij");
  CHECK(restored.is_lossless);
}

TEST_CASE("AGapsPlaceIsFoundHoweverLongTheGapIs") {
  const std::string lost = std::string(1400, 'X') + "WXYZhij";
  const Restored restored = WithoutLeaves(kEndsWithHi, lost, 1);
  CHECK(restored.keys == lost);
  CHECK(restored.is_lossless);
}

TEST_CASE("ARequestThatOnlyEtcdCanDecideIsLeftToIt") {
  const Restored restored = WithoutLeaves(kEndsWithHi, "W?YZhij", 1);
  CHECK(restored.keys == "W?YZhij");
  CHECK(restored.is_lossless);
}

TEST_CASE("AnotherPlaceIsNotTakenBecauseTheLogBeginsAfterTheRightOne") {
  CHECK_FALSE(WithoutLeaves(kEndsWithHi, "WXYZhij", 30).is_lossless);
}

TEST_CASE("WhereAllWritesAreEqualTheLogCannotTellHowManyAreLost") {
  for (std::size_t logged = 1; logged < 14; ++logged) {
    INFO(logged);
    CHECK_FALSE(WithoutLeaves(std::string(14, 'h'), "hhhhhhh", logged).is_lossless);
  }
}

TEST_CASE("EntriesBeforeAReceivedSnapshotAreUsedUnlessTheyHaveAnotherHistory") {
  const auto restore = [](const std::string& before_gap) {
    return WithoutLeaves("abcdefg", "ABCDEFG", 24, "hijklmnopqrstu", before_gap);
  };
  CHECK(restore("").keys == "hijklmnopqrstu");
  const Restored same = restore("abcdefgABCDEFGhij");
  CHECK(same.keys == "ABCDEFGhijklmnopqrstu");
  CHECK(same.is_lossless);
  const Restored other = restore("abc1234TUVWXYZhij");
  CHECK(other.keys == "hijklmnopqrstu");
  CHECK_FALSE(other.is_lossless);
}

// The disk that it was copied to was full.
TEST_CASE("WhatACutCopyLacksIsInTheLog") {
  const Unpacked survivor("3530-learner");
  const auto files = survivor.Files();
  const Records before = RecordsOf(*files);
  const Bytes whole = rescue::testing::ReadFileBytes(survivor.backend());
  const std::uint64_t used = Inspect(*files).value().backend->meta.high_water_mark * kPage;
  // Its last page is a leaf; the one before is the root, without which nothing can be read.
  for (std::uint64_t missing = 1; missing <= kPage; missing += 819) {
    INFO(missing << " bytes are missing");
    REQUIRE(files->Truncate(kBackendPath, used - missing));
    const Outcome outcome = Rescue(*files, before);
    CHECK(outcome.wrong == 0);
    CHECK(outcome.missing == 0);
    std::ofstream(survivor.backend(), std::ios::binary)
        .write(reinterpret_cast<const char*>(whole.data()),
               static_cast<std::streamsize>(whole.size()));
  }
}

}  // namespace
}  // namespace rescue::etcd
