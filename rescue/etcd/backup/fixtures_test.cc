// Stores and snapshots that real tools wrote: each gives exactly the key space that the live etcd
// had, or the named refusal.
#include "tests/support/fixtures.h"

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/etcd/backup/store.h"
#include "rescue/etcd/backup/store_testing.h"
#include "rescue/etcd/backup/survey.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

struct Value {
  std::string digest;
  std::uint64_t create_revision = 0;
  std::uint64_t mod_revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;
  bool operator==(const Value&) const = default;
};
using KeySpace = std::map<std::string, Value>;

json Expected(const fs::path& folder) {
  return json::parse(AsText(rescue::testing::ReadFileBytes(folder / "expected.json")));
}

KeySpace ExpectedKeys(const json& expected) {
  KeySpace keys;
  for (const auto& key : expected.at("keys")) {
    keys[key.at("key_b64")] = {key.at("value_sha256"), key.at("create_revision"),
                               key.at("mod_revision"), key.at("version"), key.at("lease")};
  }
  return keys;
}

void Take(KeySpace& keys, std::string_view key, bool tombstone, const Value& value) {
  if (tombstone) {
    keys.erase(ToBase64(AsBytes(key)));
  } else {
    keys[ToBase64(AsBytes(key))] = value;
  }
}

void TakeBase(const ReadableFile& file, KeySpace& keys) {
  const auto database = bolt::Database::Open(file);
  REQUIRE(database);
  REQUIRE(etcd::ForEachKeyRecord(*database, [&](const etcd::KeyRecord& record) {
    Take(keys, AsText(record.key), record.tombstone,
         {ToHex(Sha256(record.value)), record.create_revision, record.mod_revision, record.version,
          record.lease});
    return true;
  }));
}

// What a restore makes of it, in memory; the last revision.
Result<std::uint64_t> Replay(const FileView& view, const Store& store, KeySpace& keys) {
  const Contents contents = ReadContents(view, "", "");
  ASSIGN_OR_RETURN(const Chain chain, ChooseChain(store, std::nullopt, contents));
  ASSIGN_OR_RETURN(const auto full, OpenFull(view, chain.full.path));
  ASSIGN_OR_RETURN(const auto judged, JudgeSnapshot(*full));
  RETURN_IF_ERROR(Accept(judged, {.hash_mismatch = false, .in_store = true}, chain.full.path));
  TakeBase(*full, keys);
  std::uint64_t reached = judged.revision;
  for (const auto& delta : chain.deltas) {
    RETURN_IF_ERROR(ForEachEvent(view, delta, [&](const Event& event) -> Status {
      if (event.main <= judged.revision) return {};
      reached = event.main;
      Take(keys, event.key, event.tombstone,
           {ToHex(Sha256(AsBytes(event.value))), event.create_revision, event.main, event.version,
            event.lease});
      return {};
    }));
  }
  return reached;
}

const std::map<std::string, std::string> kRefusals = {
    {"bad-empty-delta-end", "delta-empty"},
    {"bad-empty-delta-mid", "delta-empty"},
    {"bad-flip-gzip", "object-corrupt"},
    {"bad-flip-none", "delta-hash-mismatch"},
    {"bad-gap", "backup-gap"},
    {"bad-gap-first", "backup-gap"},
    {"bad-no-full", "no-full"},
    {"bad-truncated-delta-lzw", "object-truncated"},
    {"bad-truncated-full-gzip", "object-truncated"},
    {"bad-truncated-full-none", "snapshot-truncated"},
    {"bad-truncated-full-page", "snapshot-hash-missing"},
};

void CheckStore(const fs::path& folder) {
  const std::string name = folder.filename();
  CAPTURE(name);
  const json expected = Expected(folder);
  const auto view = testing::OpenBackupFiles((folder / "store").string());
  REQUIRE(view);
  const auto catalogue = ListStore(**view, "");
  REQUIRE(catalogue);
  const auto store = OnlyStore(*catalogue);
  REQUIRE(store);
  CHECK(store->prefix == expected.at("store_prefix").get<std::string>());

  KeySpace keys;
  const auto reached = Replay(**view, *store, keys);
  const Contents contents = ReadContents(**view, "", "");
  const auto survey = SurveyStore(**view, *store, contents);
  REQUIRE(survey);
  if (const auto refusal = kRefusals.find(name); refusal != kRefusals.end()) {
    REQUIRE_FALSE(reached);
    CHECK(reached.error().code == refusal->second);
    REQUIRE(survey->obstacle);
    CHECK(survey->obstacle->code == refusal->second);
    return;
  }
  REQUIRE(expected.at("expected_outcome").get<std::string>().starts_with("restored"));
  if (!reached) FAIL(reached.error().code << ": " << reached.error().message);
  CHECK(*reached == expected.at("last_revision").get<std::uint64_t>());
  CHECK(survey->reachable == *reached);
  if (survey->obstacle) FAIL(survey->obstacle->message);
  REQUIRE(expected.contains("keys"));
  CHECK(keys == ExpectedKeys(expected));
}

TEST_CASE("RealStoresGiveTheLiveKeySpaceOrTheNamedRefusal") {
  const rescue::testing::UnpackedFixture stores("backup/stores.tar.xz");
  std::size_t seen = 0;
  for (const auto& entry : fs::directory_iterator(stores.path())) {
    if (!entry.is_directory()) continue;
    CheckStore(entry.path());
    ++seen;
  }
  CHECK(seen == 22);
}

const std::map<std::string, std::string> kSnapshotRefusals = {
    {"e3530-truncated", "snapshot-truncated"},
    {"e3530-wrong-trailer", "snapshot-hash-mismatch"},
    {"e3530-zero-trailer", "snapshot-hash-zero"},
    {"e3614-flipped-body", "snapshot-hash-mismatch"},
};

TEST_CASE("RealSnapshotFilesGetTheirVerdict") {
  const rescue::testing::UnpackedFixture snapshots("backup/snapshots.tar.xz");
  std::size_t seen = 0;
  for (const auto& entry : fs::directory_iterator(snapshots.path())) {
    if (!entry.is_directory()) continue;
    const std::string name = entry.path().filename();
    CAPTURE(name);
    const json expected = Expected(entry.path());
    const auto view = testing::OpenBackupFiles(entry.path().string());
    REQUIRE(view);
    const auto file = (*view)->Open(name.ends_with("-raw-db") ? "db" : "snapshot.db");
    REQUIRE(file);
    const auto judged = JudgeSnapshot(**file);
    REQUIRE(judged);
    const Status accepted = Accept(*judged, {}, name);
    const auto refusal = kSnapshotRefusals.find(name);
    CHECK((accepted ? "" : accepted.error().code) ==
          (refusal == kSnapshotRefusals.end() ? "" : refusal->second));
    if (judged->verdict == Verdict::kTrailerDiffers || judged->verdict == Verdict::kTrailerZero) {
      CHECK(Accept(*judged, {.hash_mismatch = true, .in_store = false}, name));
    }
    // Of damaged ones no key space is known.
    if (expected.contains("keys") && !expected["keys"].empty()) {
      KeySpace keys;
      TakeBase(**file, keys);
      CHECK(keys == ExpectedKeys(expected));
    }
    ++seen;
  }
  CHECK(seen >= 10);
}

}  // namespace
}  // namespace rescue::backup
