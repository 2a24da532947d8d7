// A member without a WAL loses a leaf, and a backup of its own or of another history is at hand.
#include <catch2/catch_all.hpp>
#include <random>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd {
namespace {

using CurrentValues = std::map<std::string, std::string>;

// A database with four records in each leaf.
struct FourInALeaf {
  FourInALeaf(const testing::History& history, std::uint64_t compacted, std::uint64_t bump = 0) {
    using bolt::testing::TestFile;
    std::vector<bolt::testing::Item> records;
    for (const auto& write : testing::Remaining(history, {.finished = compacted})) {
      records.push_back(
          {testing::RevisionKey(write.revision, write.tombstone), testing::KeyValue(write)});
    }
    if (bump != 0) records.push_back({testing::RevisionKey({compacted += bump, 0}), ""});
    std::vector<std::pair<std::string, std::uint64_t>> children;
    for (auto first = records.begin(); first != records.end();) {
      const auto end = std::ranges::next(first, 4, records.end());
      children.emplace_back(first->key, leaves.emplace_back(file.Leaf({first, end})));
      first = end;
    }
    branch = file.Branch(children);
    const std::string revision = testing::RevisionKey({compacted, 0});
    const std::uint64_t meta =
        file.Leaf({{"consistent_index", testing::RevisionKey({1000, 0}).substr(0, 8)},
                   {"finishedCompactRev", revision},
                   {"scheduledCompactRev", revision}});
    file.Finish(file.Leaf({TestFile::BucketAt("key", branch), TestFile::BucketAt("meta", meta)}));
  }

  FourInALeaf& Lose(std::size_t leaf) {
    std::fill_n(file.Page(leaves.at(leaf)), file.page_size(), std::byte{0});
    return *this;
  }

  std::byte* Find(std::string_view text) { return file.Page(0) + AsText(file.bytes()).find(text); }

  bolt::testing::TestFile file;
  std::vector<std::uint64_t> leaves;
  std::uint64_t branch = 0;
};

CurrentValues CurrentValuesOf(const testing::History& history) {
  CurrentValues values;
  for (const auto& write : history.writes()) {
    values[write.key] = write.value;
    if (write.tombstone) values.erase(write.key);
  }
  return values;
}

std::pair<CurrentValues, Recovery> RepairWith(const FourInALeaf& member,
                                              const FourInALeaf* backup) {
  rescue::testing::MemoryFileSystem files;
  files.AddFile(kBackendPath, member.file.bytes());
  InspectOptions options;
  const auto open = [&]() -> Result<std::unique_ptr<ReadableFile>> {
    return std::make_unique<bolt::testing::ViewFile>(backup->file.bytes());
  };
  if (backup != nullptr) options.supplement = {"backup", "the backup", open};
  const Findings findings = Inspect(files, options).value();
  CHECK(FindCorruptStructure(findings).empty());
  CHECK(FindWrongContent(findings).empty());
  CurrentValues values;
  for (const auto& [key, value] :
       testing::RecordsOf(*edit::MakeOverlay(files, findings.amends).value())) {
    const KeyRecord record = DecodeKeyRecord(key, value).value();
    const std::string name(AsText(record.key));
    values[name] = AsText(record.value);
    if (record.tombstone || name.empty()) values.erase(name);
  }
  return {values, findings.recovery};
}

testing::History WithLetters(std::string_view keys, const std::string& value,
                             testing::History history = {}) {
  for (const char key : keys) history.Put(std::string(1, key), value + key);
  return history;
}

const testing::History kTwelveLetters = WithLetters("abcdefghijkl", "old ");

TEST_CASE("ABackupFillsALostLeafAndOnlyACompactionSinceThenNeedsConsent") {
  const testing::History now = WithLetters("mnop", "new ", kTwelveLetters);
  const FourInALeaf backup(kTwelveLetters, 0);
  const bool is_compacted = GENERATE(false, true);
  const std::uint64_t bump = is_compacted ? GENERATE(std::uint64_t{0}, kRevisionUnit) : 0;
  const auto [values, recovery] =
      RepairWith(FourInALeaf(now, is_compacted ? now.revision() : 0, bump).Lose(1), &backup);
  CHECK(values == CurrentValuesOf(now));
  CHECK(recovery.supplement->taken.size() == 4);
  CHECK_FALSE(recovery.loss.has_gaps);
  CHECK(recovery.is_lossless() == !is_compacted);
  CHECK(recovery.loss.keys.may_be_deleted.size() == (is_compacted ? 4 : 0));
}

TEST_CASE("OnlyADeletedKeyOfTheLostLeafComesBackAndAnExpiredOneDoesNot") {
  const testing::History saved =
      WithLetters("ghijklmn", "old ", WithLetters("abcdef", "old ").Put("event", "x", /*lease=*/7));
  const testing::History now =
      testing::History(saved).Delete("f").Delete("l").Delete("event").Put("z", "new");
  const FourInALeaf backup(saved, 0);
  auto [values, recovery] = RepairWith(FourInALeaf(now, now.revision()).Lose(1), &backup);
  CHECK(recovery.loss.keys.may_be_deleted.contains("f"));
  CHECK(values.erase("f") == 1);
  CHECK(values == CurrentValuesOf(now));
}

TEST_CASE("AForkSuppliesOnlyWhatBothHadBeforeIt") {
  // The last writes are the same by coincidence.
  const auto branch = [](const std::string& value) {
    return WithLetters("uvwx", "same ", WithLetters("mnopqrst", value, kTwelveLetters));
  };
  const FourInALeaf backup(branch("theirs "), 0);
  CHECK(RepairWith(FourInALeaf(branch("ours "), 0).Lose(1), &backup).first ==
        CurrentValuesOf(branch("ours ")));
  const auto [values, recovery] =
      RepairWith(FourInALeaf(branch("ours "), 0).Lose(GENERATE(3U, 4U)), &backup);
  CHECK(recovery.supplement->taken.empty());
  CHECK(recovery.supplement->proven_until == kTwelveLetters.revision());
  CHECK(recovery.loss.has_gaps);
}

TEST_CASE("WhatADiscardedHistoryHasCompactedMayStillBeMissing") {
  const testing::History discarded =
      testing::History(kTwelveLetters).Delete("f").Put("z", "theirs");
  const FourInALeaf backup(discarded, discarded.revision());
  const auto [values, recovery] = RepairWith(
      FourInALeaf(kTwelveLetters, kTwelveLetters.revision(), kRevisionUnit).Lose(1), &backup);
  CHECK(values.size() == 11);
  CHECK(recovery.loss.has_gaps);
}

TEST_CASE("ABumpLongAfterTheBackupIsNoSignOfAFork") {
  const testing::History saved = testing::History(kTwelveLetters).Put("z", "old");
  const testing::History now = WithLetters("mnopz", "new ", saved);
  const FourInALeaf backup(saved, saved.revision());
  const auto [values, recovery] =
      RepairWith(FourInALeaf(now, now.revision(), kRevisionUnit).Lose(1), &backup);
  CHECK(values == CurrentValuesOf(now));
  CHECK_FALSE(recovery.loss.has_gaps);
}

TEST_CASE("ABackupReplacesAValueOnlyIfThatIsProvenCorrupt") {
  const testing::History history =
      WithLetters("abcd", "old ", testing::History().Put("object", R"({"kind":"A"})"));
  const FourInALeaf backup(history, 0);
  FourInALeaf member(history, 0);
  const bool decodes = GENERATE(false, true);
  *member.Find(decodes ? "A\"}" : "\"}") = std::byte{'B'};
  const auto [values, recovery] = RepairWith(member, &backup);
  CHECK(values.at("object") == (decodes ? R"({"kind":"B"})" : R"({"kind":"A"})"));
  CHECK(recovery.supplement->conflicts == (decodes ? 1 : 0));
}

TEST_CASE("NoMergeHasAWrongKeyThatItsLossDoesNotCover") {
  const auto seed = GENERATE(range(0U, 300U));
  CAPTURE(seed);
  std::mt19937 random(seed);
  // Each part begins with a key of its own, as a cluster does that is in use.
  const auto extend = [&](testing::History history, const std::string& side, std::size_t writes) {
    history.Put(side, side);
    for (std::size_t i = 0; i < writes; ++i) {
      const std::string key = std::to_string(random() % 40);
      if (random() % 4 == 0 && CurrentValuesOf(history).contains(key)) {
        history.Delete(key);
      } else {
        history.Put(key, side + std::to_string(i));
      }
    }
    return history;
  };
  const testing::History common = extend({}, "common", 40);
  const testing::History now = extend(common, "ours", random() % 20);
  const testing::History saved =
      seed % 3 == 0 ? common : extend(seed % 3 == 1 ? common : now, "theirs", random() % 20);
  FourInALeaf member(now, random() % now.revision());
  FourInALeaf backup(saved, random() % saved.revision());
  if (random() % 4 == 0) backup.Lose(random() % backup.leaves.size());
  const auto [values, recovery] = RepairWith(member.Lose(random() % member.leaves.size()), &backup);
  CurrentValues wrong;
  std::ranges::set_symmetric_difference(values, CurrentValuesOf(now),
                                        std::inserter(wrong, wrong.end()));
  for (const auto& [key, value] : wrong) {
    CAPTURE(key, value);
    CHECK_FALSE(value.starts_with("theirs"));
    CHECK((recovery.loss.has_gaps || recovery.loss.keys.names.contains(key)));
  }
}

TEST_CASE("TheCheckAndTheRepairAgreeOnDamageThatEtcdDoesNotNotice") {
  FourInALeaf member(kTwelveLetters, kTwelveLetters.revision());
  std::byte* const leaf = member.file.Page(member.leaves[1]);
  constexpr std::size_t kCount = offsetof(bolt::PageHeader, count);
  bool is_corrupt = true;
  std::size_t uncertain = 0;
  SECTION("an unused flag") {
    leaf[sizeof(bolt::PageHeader)] = std::byte{0x10};
    is_corrupt = false;
  }
  SECTION("the count of a leaf") { leaf[kCount] = GENERATE(std::byte{0}, std::byte{3}); }
  SECTION("the count of a branch") { member.file.Page(member.branch)[kCount] = std::byte{2}; }
  SECTION("the revision in a record") {
    member.Find(GENERATE("old e", "old f", "old h"))[-5] ^= GENERATE(std::byte{1}, std::byte{0x40});
    uncertain = 1;
  }
  const auto [values, recovery] = RepairWith(member, nullptr);
  CHECK(values == CurrentValuesOf(kTwelveLetters));
  CHECK(recovery.is_corrupt() == is_corrupt);
  CHECK_FALSE(recovery.is_fatal);
  CHECK_FALSE(recovery.loss.has_gaps);
  CHECK(recovery.loss.keys.names.size() == uncertain);
}

TEST_CASE("ARecordThatARestoreHasDetachedFromItsLeaseIsNoConflict") {
  const auto history = [](std::uint64_t lease) {
    return WithLetters("abcdefghij", "old ",
                       testing::History().Put("x", "1", lease).Put("y", "2", lease));
  };
  const FourInALeaf backup(history(7), 0);
  const auto [values, recovery] = RepairWith(FourInALeaf(history(0), 0).Lose(1), &backup);
  CHECK(values == CurrentValuesOf(history(0)));
  CHECK(recovery.supplement->conflicts == 0);
}

}  // namespace
}  // namespace rescue::etcd
