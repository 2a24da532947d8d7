// Every leaf of a real backend loses each of its sectors in turn.
#include "rescue/etcd/inspect/key_repair.h"

#include <catch2/catch_test_macros.hpp>
#include <fstream>

#include "rescue/base/proto.h"
#include "rescue/bolt/page.h"
#include "rescue/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/raftlog/continuation.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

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
  MendedKeys mended;
};

// What becomes of a survivor with these records after damage.
Outcome Rescue(const FileView& files, const Records& before) {
  const Findings findings = Inspect(files).value();
  Outcome outcome{0, 0, findings.mended};
  // Nothing can tell, or only free room was hit.
  if (findings.check->clean() && findings.check->unreadable_count == 0 &&
      findings.mended.records.empty()) {
    return outcome;
  }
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
    if (after.contains(key)) continue;
    const auto record = DecodeKeyRecord(key, value).value();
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

TEST_CASE("WhatDamageTookIsInTheLog") {
  for (const char* name : {"3423-leader-snap", "3530-learner", "371-leader-snap"}) {
    const Unpacked survivor(name);
    for (const std::uint64_t page : LeavesOf(survivor)) {
      for (std::uint64_t at = page * kPage; at < (page + 1) * kPage; at += 512) {
        INFO(name << ", page " << page << ", sector " << at % kPage / 512);
        const Outcome outcome = Damage(survivor, at, Bytes(512));
        CHECK(outcome.wrong == 0);
        CHECK(outcome.missing <= outcome.mended.lost);
      }
    }
  }
}

TEST_CASE("WhatHungOnALostRootIsCounted") {
  for (const char* name : {"3423-leader-snap", "3530-learner", "371-leader-snap"}) {
    const Unpacked survivor(name);
    const auto file =
        rescue::testing::MemoryFile(rescue::testing::ReadFileBytes(survivor.backend()));
    const auto database = bolt::Database::Open(*file).value();
    const auto keys = database.FindBucket(AsBytes(kKeyBucket)).value();
    const Outcome outcome = Damage(survivor, keys->root_page() * kPage, Bytes(kPage));
    INFO(name);
    CHECK(outcome.wrong == 0);
    CHECK(outcome.missing <= outcome.mended.lost);
  }
}

// The log also has requests that etcd refused: what looks sound is never written over from it.
TEST_CASE("ABackendWithoutOtherDamageStaysAsItIs") {
  const Unpacked survivor("3516-leader");
  const Bytes whole = rescue::testing::ReadFileBytes(survivor.backend());
  const Records records = RecordsOf(*survivor.Files());
  const auto& [key, raw] = *std::next(records.begin(), 20);  // in a page of both commits
  const auto record = DecodeKeyRecord(key, raw).value();
  REQUIRE(record.value.size() > 8);
  const std::size_t at = AsText(whole).find(std::string(AsText(key)) + std::string(AsText(raw)));
  const auto inside = static_cast<std::size_t>(record.value.data() - raw.data()) + 2;
  const Outcome outcome = Damage(survivor, at + key.size() + inside, Bytes(4, std::byte{0x55}));
  CHECK(outcome.mended.records.empty());
  CHECK(outcome.mended.changed > 0);
  CHECK(outcome.mended.log_is_whole);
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
  findings.mended.changed = 1;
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

// A request for each letter of `kept`, `lost` and `later`, seven records on a leaf; those of `lost`
// are zeros. The log has all from `logged` on.
MendedKeys WithoutLeaves(const std::string& kept, const std::string& lost, std::size_t logged,
                         const std::string& later = "") {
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
  log.mark.emplace().index = logged;
  log.mark->term = 1;
  log.last_state = raftlog::HardState{1, 0, keys.size()};
  rescue::testing::MemoryFileSystem files;
  files.AddFile("member/wal/" + raftlog::FormatSegmentName({}),
                raftlog::EncodeFreshLog(log).value());
  files.AddFile(std::string(kBackendPath), testing::MakeBackend(history).bytes());
  REQUIRE(
      files.WriteAt(kBackendPath, (2 + kept.size() / 7) * kPage, Bytes(lost.size() / 7 * kPage)));
  Findings findings;
  findings.backend_path = kBackendPath;
  findings.backend = ReadBackend(files, kBackendPath).value();
  findings.backend->consistent_index = keys.size();
  bolt::CheckOptions all;
  all.max_problems = 1000;
  findings.check = bolt::Check(*files.Open(kBackendPath).value(), all).value();
  findings.log = raftlog::ReadLog(files, kLogDirectory).value();
  findings.applied_requests = log.entries.size();
  return MendKeys(files, findings).value();
}

std::string KeysOf(const MendedKeys& mended) {
  std::string keys;
  for (const auto& it : mended.records) {
    if (!it.value->empty()) keys += AsText(DecodeKeyRecord(it.key, *it.value).value().key);
  }
  return keys;
}

TEST_CASE("EqualWritesDoNotHideWhatLayBetweenThem") {
  for (const char* lost : {"hXhhhhh", "hhhhhXhhhhhhhh", "XhahbhchdhehfhghihYhh"}) {
    const MendedKeys mended = WithoutLeaves("abcdefgijklmnhhhhhhhh", lost, 1);
    CHECK(KeysOf(mended) == lost);
    CHECK(mended.is_whole());
  }
}

// In each of these a client writes "hi" once more, later, and that is not where the gap begins.
constexpr const char* kEndsWithHi = "ABCDEFGHIJKLMNOPQRSabcdefghi";

TEST_CASE("AGapsPlaceIsFoundHoweverManyRequestsEtcdRefusedSince") {
  const std::string refused(1500, '.');
  const MendedKeys mended = WithoutLeaves(kEndsWithHi, "WXYZhij", 1, refused);
  CHECK(KeysOf(mended) == "WXYZhij");
  CHECK(mended.is_whole());
}

TEST_CASE("AGapsPlaceIsFoundHoweverLongTheGapIs") {
  const std::string lost = std::string(1400, 'X') + "WXYZhij";
  const MendedKeys mended = WithoutLeaves(kEndsWithHi, lost, 1);
  CHECK(KeysOf(mended) == lost);
  CHECK(mended.is_whole());
}

TEST_CASE("AnotherPlaceIsNotTakenBecauseTheLogCannotTellOfTheRightOne") {
  const MendedKeys mended = WithoutLeaves(kEndsWithHi, "W?YZhij", 1);
  CHECK(KeysOf(mended).empty());
  CHECK(mended.lost >= 7);
}

TEST_CASE("AnotherPlaceIsNotTakenBecauseTheLogBeginsAfterTheRightOne") {
  const MendedKeys mended = WithoutLeaves(kEndsWithHi, "WXYZhij", 30);
  CHECK(KeysOf(mended).empty());
  CHECK_FALSE(mended.is_whole());
}

TEST_CASE("WhereAllWritesAreEqualTheLogCannotTellHowManyAreLost") {
  for (std::size_t logged = 1; logged < 14; ++logged) {
    INFO(logged);
    const MendedKeys mended = WithoutLeaves(std::string(14, 'h'), "hhhhhhh", logged);
    CHECK(mended.lost >= 7);
  }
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
    CHECK(outcome.missing <= outcome.mended.lost);
    std::ofstream(survivor.backend(), std::ios::binary)
        .write(reinterpret_cast<const char*>(whole.data()),
               static_cast<std::streamsize>(whole.size()));
  }
}

}  // namespace
}  // namespace rescue::etcd
