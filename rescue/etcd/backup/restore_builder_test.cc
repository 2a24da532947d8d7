// Restores carried out: what the stores say stands in the new backend record by record, the old
// member stays beside, undo brings it back, and a death at any operation leaves one of both.
#include "rescue/etcd/backup/restore_builder.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/encryption_finder.h"
#include "rescue/etcd/backup/store_testing.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/version_gaps.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"
#include "tests/support/sample.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::backup {
namespace {

namespace fs = std::filesystem;
using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;
using rescue::testing::FirstDifference;
using rescue::testing::kSame;
using rescue::testing::MemoryFileSystem;
using rescue::testing::Tree;
using rescue::testing::TreeOf;
using rescue::testing::Unsynced;
using testing::History;
using testing::SampleHistory;
using testing::StoreFolder;
using testing::Write;

constexpr const char* kJournals = "journals";

// Raw records of bucket key.
using Records = std::map<std::string, std::string>;

Records RecordsOf(const FileView& data) {
  const auto file = data.Open(etcd::kBackendPath);
  REQUIRE(file);
  const auto database = bolt::Database::Open(**file);
  REQUIRE(database);
  Records records;
  REQUIRE(etcd::ForEachKeyRecord(*database, [&](const etcd::KeyRecord& record) {
    records.emplace(AsText(record.raw_key), AsText(record.raw_value));
    return true;
  }));
  return records;
}

// The full snapshots have no leases, so each write after revision `base` loses its lease.
Records RecordsUntil(const History& history, std::uint64_t revision, std::uint64_t base) {
  Records records;
  const History until = history.Until(revision);
  for (Write write : until.writes()) {
    if (write.revision.main > base) write.lease = 0;
    records.emplace(etcd::testing::RevisionKey(write.revision, write.tombstone),
                    etcd::testing::KeyValue(write));
  }
  return records;
}

etcd::PlanOptions NewMember() {
  etcd::PlanOptions options;
  options.strategy = etcd::Strategy::kRestore;
  options.name = "cp-0";
  options.peer_urls = {"http://10.0.0.1:2380"};
  options.token = "a-token";
  options.bump_revision = 0;
  return options;
}

struct Wanted {
  std::string path;  // below the store's folder
  SourceOptions source;
  etcd::PlanOptions member = NewMember();
};

Result<Built> Restore(FileSystem& data, const fs::path& store, const Wanted& wanted) {
  ASSIGN_OR_RETURN(const auto files, testing::OpenBackupFiles(store.string()));
  ASSIGN_OR_RETURN(const Source source,
                   OpenSource(*files, wanted.path, "the backup", wanted.source));
  std::optional<etcd::Findings> old;
  if (const auto found = etcd::Inspect(data)) old = *found;
  ASSIGN_OR_RETURN(const RestorePlan plan,
                   PlanRestoreFrom(data, old ? &*old : nullptr, source, wanted.member));
  RestoreBuilder builder(source, plan, {});
  RETURN_IF_ERROR(edit::Apply(data, data, kJournals, plan.plan.edits, "restore", &builder));
  return builder.built();
}

struct Directory {
  rescue::testing::TemporaryDirectory folder;
  std::unique_ptr<RealFileSystem> data = RealFileSystem::OpenRoot(folder.path().string()).value();
};

void ForgetRootTime(Tree& tree) { tree[""].status.modified = 0; }

std::string CodeOf(const Result<Built>& result) {
  if (result) return "restored";
  INFO(result.error().message);
  return result.error().code;
}

// The reason that a rolled back apply gives is in its message.
void CheckRefused(const Result<Built>& result, std::string_view reason) {
  REQUIRE_FALSE(result);
  INFO(result.error().message);
  CHECK(result.error().message.find(reason) != std::string::npos);
}

void Fill(StoreFolder& store, const History& history) {
  // The full holds more than its name says, and the first delta repeats it.
  store.Full(history, 400, 1000, 404);
  store.Delta(history, 401, 700, 1010);
  store.Delta(history, 701, 1000, 1020);
}

}  // namespace

TEST_CASE("A restore takes its name and its owner from the node") {
  StoreFolder store(Compression::kNone);
  Fill(store, SampleHistory(999));
  const auto files = testing::OpenBackupFiles(store.path().string()).value();
  const Source source = OpenSource(*files, "", "the backup", {}).value();
  MemoryFileSystem data;
  etcd::PlanOptions options;
  options.strategy = etcd::Strategy::kRestore;
  CHECK_FALSE(PlanRestoreFrom(data, nullptr, source, options));

  const etcd::NodeEtcd node = {
      .owner = {{104, 107}}, .name = "default", .peer_urls = {"http://localhost:2380"}};
  const RestorePlan plan = PlanRestoreFrom(data, nullptr, source, options, node).value();
  CHECK(plan.options.name == "default");
  CHECK(plan.options.peer_urls == node.peer_urls);
  CHECK((plan.file.uid == 104 && plan.file.gid == 107));
  CHECK(PlanRestoreFrom(data, nullptr, source, NewMember(), node)->options.name == "cp-0");
}

TEST_CASE("A store of any compression gives every record exactly as etcd wrote it") {
  const auto compression =
      GENERATE(Compression::kNone, Compression::kGzip, Compression::kZlib, Compression::kLzw);
  const History history = SampleHistory(999);
  StoreFolder store(compression);
  Fill(store, history);
  const Directory directory;
  const auto built = Restore(*directory.data, store.path(), {});
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(built->base_revision == 404);
  CHECK(built->revision == 1000);
  CHECK(built->repeated >= 4);
  CHECK(built->digest_matches);
  CHECK(built->unknown_leases.size() == 4);
  CHECK(built->detached_keys.contains("/registry/txn/b"));
  // Where 3.4 and 3.5 look for the version of the cluster, as with etcdutl: they would refuse a newer.
  const auto snaps = etcd::Inspect(*directory.data, {false, {}})->snaps;
  REQUIRE(snaps.size() == 1);
  CHECK(snaps.front().store.cluster_version.empty());
  CHECK(RecordsOf(*directory.data) == RecordsUntil(history, 1000, built->base_revision));
}

TEST_CASE("ACopyOfADatabaseThatHasLostRecordsIsRestoredWithoutItsGaps") {
  const StoreFolder store;
  store.File("copy.db", etcd::testing::MakeBackend(SampleHistory(199).Without(100, 120)).bytes());
  const Directory directory;
  const auto built = Restore(*directory.data, store.path(), {.path = "copy.db", .source = {}});
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(std::ranges::any_of(built->notes,
                            [](const auto& note) { return note.contains("has gaps"); }));
  CHECK(etcd::PlanGapRemoval(*directory.data->Open(etcd::kBackendPath).value(), "db")->revision ==
        0);
}

TEST_CASE("InADirectoryLikeTmpNoBackupIsChosenThatAnotherUserCouldHaveWritten") {
  const Bytes snapshot = testing::FullContent(SampleHistory(20), 21);
  for (const std::uint32_t uid : {0U, 65534U}) {
    MemoryFileSystem files;
    REQUIRE(files.MakeDirectory("tmp", {.mode = 01777, .xattrs = {}}));
    files.AddFile("tmp/etcd.db", snapshot, {.mode = 0600, .uid = uid, .xattrs = {}});
    const auto source = OpenSource(files, "tmp", "/tmp", {});
    CHECK((source ? "" : source.error().code) == (uid == 0 ? "" : "backup-untrusted"));
    CHECK(OpenSource(files, "tmp/etcd.db", "/tmp/etcd.db", {}));
  }
}

TEST_CASE("Two snapshotters in one store repeat each other's changes, and none is lost") {
  const History history = SampleHistory(999);
  StoreFolder store;
  store.Full(history, 400, 1000, 404);
  store.Delta(history, 401, 700, 1010);
  store.Delta(history, 650, 900, 1011);
  store.Delta(history, 701, 950, 1012);
  store.Delta(history, 880, 1000, 1013);
  const Directory directory;
  const auto built = Restore(*directory.data, store.path(), {});
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(built->repeated > 4);
  CHECK(RecordsOf(*directory.data) == RecordsUntil(history, 1000, built->base_revision));
}

TEST_CASE("A damaged object that is not needed blocks nothing") {
  const History history = SampleHistory(999);
  StoreFolder store(Compression::kGzip);
  Fill(store, history);
  const std::string damaged = store.Full(history, 700, 1015);
  Bytes content = rescue::testing::ReadFileBytes(store.path() / damaged);
  content[content.size() / 2] ^= std::byte{1};
  SECTION("in the middle") {}
  SECTION("from its start") { content.resize(0); }
  store.File(damaged, content);
  const Directory directory;
  const auto built = Restore(*directory.data, store.path(), {});
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(RecordsOf(*directory.data) == RecordsUntil(history, 1000, built->base_revision));
}

TEST_CASE("Deltas that only their names join are of two pasts, and refused") {
  const History history = SampleHistory(999);
  StoreFolder store;
  store.Full(history, 400, 1000);
  store.Delta(history, 401, 700, 1010);
  // etcd went back, and etcdbrctl waited until it was at revision 701 again.
  History since = SampleHistory(499);
  for (int i = 0; since.revision() < 900; ++i) since.Put("/since/" + std::to_string(i % 50), "x");
  store.Delta(since, 701, 900, 1020);
  const Directory directory;
  CheckRefused(Restore(*directory.data, store.path(), {}),
               "changes a key that does not match the earlier backups");
}

TEST_CASE("A point in time ends there, in the middle of a delta or at its end") {
  const auto revision = GENERATE(404U, 405U, 553U, 700U, 701U, 999U);
  const History history = SampleHistory(999);
  StoreFolder store(Compression::kNone);
  Fill(store, history);
  const Directory directory;
  Wanted wanted;
  wanted.source.to_revision = revision;
  wanted.member.bump_revision = 0;
  const auto built = Restore(*directory.data, store.path(), wanted);
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(built->revision == revision);
  CHECK(RecordsOf(*directory.data) == RecordsUntil(history, revision, built->base_revision));
}

TEST_CASE("A restore that stops before the end of a store is bumped beyond that end") {
  const History history = SampleHistory(999);
  StoreFolder store;
  const std::string full = store.Full(history, 400, 1000);
  store.Delta(history, 401, 1000, 1010);
  const Directory directory;
  Wanted wanted;
  wanted.member.bump_revision.reset();
  SECTION("at a revision") { wanted.source.to_revision = 500; }
  SECTION("at a full snapshot") { wanted.path = full; }
  REQUIRE(Restore(*directory.data, store.path(), wanted));
  CHECK(etcd::Inspect(*directory.data).value().backend->compacted > 1000);
}

TEST_CASE("A bump and its compaction mark are written after the last delta") {
  const History history = SampleHistory(999);
  StoreFolder store(Compression::kNone);
  Fill(store, history);
  const Directory directory;
  Wanted wanted;
  wanted.member.bump_revision = 1'000'000;
  wanted.member.mark_compacted = true;
  REQUIRE(Restore(*directory.data, store.path(), wanted));
  Records expected = RecordsUntil(history, 1000, 404);
  expected.emplace(etcd::testing::RevisionKey({1'001'000, 0}), "");
  CHECK(RecordsOf(*directory.data) == expected);
  const auto findings = etcd::Inspect(*directory.data);
  REQUIRE(findings);
  CHECK(findings->backend->compacted == 1'001'000);
}

TEST_CASE("The new member has a log and a .snap that make joining members take a snapshot") {
  const History history = SampleHistory(200);
  StoreFolder store;
  store.Full(history, 201, 1000);
  const Directory directory;
  REQUIRE(Restore(*directory.data, store.path(), {}));
  const auto findings = etcd::Inspect(*directory.data);
  REQUIRE(findings);
  REQUIRE(findings->log);
  REQUIRE(findings->snaps.size() == 1);
  CHECK(findings->snaps.front().metadata.index >= 1);
  CHECK(findings->backend->members.size() == 1);
  CHECK(findings->backend->members.front().name == "cp-0");
}

TEST_CASE("The old member stays beside the new one, and undo brings it back") {
  const History history = SampleHistory(300);
  StoreFolder store;
  store.Full(history, 301, 1000);
  const Directory directory;
  rescue::testing::UnpackArchive(rescue::testing::FixturePath("survivors/3530-learner.tar.xz"),
                                 directory.folder.path());
  const auto data = directory.data->OpenBelow("etcd");
  REQUIRE(data);
  const Tree before = TreeOf(**data, kJournals);
  Wanted wanted;
  wanted.member = {};
  wanted.member.strategy = etcd::Strategy::kRestore;
  wanted.member.token = "a-token";
  wanted.member.bump_revision = 0;
  const auto built = Restore(**data, store.path(), wanted);
  INFO((built ? std::string() : built.error().message));
  REQUIRE(built);
  CHECK(RecordsOf(**data) == RecordsUntil(history, 301, built->base_revision));
  CHECK((*data)->Stat("member.before-restore/snap/db"));
  CHECK((*data)->Stat("member/restored"));
  // Owner and modes are those of the old one.
  CHECK((*data)->Stat("member/snap/db")->attributes ==
        (*data)->Stat("member.before-restore/snap/db")->attributes);
  REQUIRE(edit::Undo(**data, **data, kJournals));
  CHECK(FirstDifference(TreeOf(**data, kJournals), before) == kSame);
}

TEST_CASE("Damage that shows only while reading takes all back") {
  const History history = SampleHistory(999);
  StoreFolder store;
  store.Full(history, 400, 1000);
  store.Delta(history, 401, 700, 1010);
  Bytes delta = testing::DeltaContent(history, 701, 1000);
  const Directory directory;
  const Tree before = TreeOf(*directory.data, kJournals);
  const auto refused = [&](std::string_view reason) {
    store.Object("Incr", 701, 1000, 1020, delta);
    CheckRefused(Restore(*directory.data, store.path(), {}), reason);
    CHECK(FirstDifference(TreeOf(*directory.data, kJournals), before) == kSame);
  };
  delta[delta.size() - 1] ^= std::byte{1};
  refused("SHA-256");
  delta = testing::DeltaContent(history, 703, 1000);
  refused("70");
  delta = testing::DeltaContent(history, 701, 990);
  refused("990");
}

TEST_CASE("A delta that says otherwise than the full is refused") {
  const History history = SampleHistory(500);
  History other;
  while (other.revision() < 501) other.Put("/x", "y");
  StoreFolder store;
  store.Full(history, 395, 1000, 400);
  store.Delta(other, 396, 500, 1010);
  const Directory directory;
  CheckRefused(Restore(*directory.data, store.path(), {}),
               "differs from the same revision in the full snapshot");
}

TEST_CASE("A snapshot file is judged by its digest, and one without is walked") {
  const History history = SampleHistory(300);
  StoreFolder files(Compression::kNone, "");
  const Bytes whole = testing::FullContent(history, 301);
  files.File("good.db", whole);
  files.File("packed.db.gz", testing::Compress(whole, Compression::kGzip));
  Bytes raw(whole.begin(), whole.end() - 32);
  files.File("raw", raw);
  Bytes zero = raw;
  zero.resize(whole.size());
  files.File("zero.db", zero);
  Bytes flipped = whole;
  flipped[raw.size() / 2] ^= std::byte{4};
  files.File("flipped.db", flipped);
  files.File("cut.db", ByteView(whole).first(whole.size() / 2));
  files.File("text", AsBytes("no backend at all"));

  const auto code = [&](const char* name, bool accept) {
    const Directory directory;
    Wanted wanted;
    wanted.path = name;
    wanted.source.accept_hash_mismatch = accept;
    const auto built = Restore(*directory.data, files.path(), wanted);
    if (built)
      CHECK(RecordsOf(*directory.data) == RecordsUntil(history, 301, built->base_revision));
    if (built || built.error().code != "apply-rolled-back") return CodeOf(built);
    CHECK_FALSE(directory.data->Stat("member"));
    return built.error().message;
  };
  CHECK(code("good.db", false) == "restored");
  CHECK(code("packed.db.gz", false) == "restored");
  CHECK(code("raw", false) == "restored");
  CHECK(code("zero.db", false) != "restored");
  CHECK(code("zero.db", true) == "restored");
  CHECK(code("flipped.db", false) != "restored");
  CHECK(code("cut.db", false) != "restored");
  CHECK(code("cut.db", true) != "restored");
  CHECK(code("text", true) != "restored");
  CHECK(code("nothing", false) == "not-found");
}

TEST_CASE("Without an old member, name and peer URL have to be said") {
  const History history = SampleHistory(20);
  StoreFolder store;
  store.Full(history, 21, 1000);
  const Directory directory;
  Wanted wanted;
  wanted.member.name = "";
  CHECK(CodeOf(Restore(*directory.data, store.path(), wanted)) == "no-name");
  wanted.member = NewMember();
  wanted.member.peer_urls.clear();
  CHECK(CodeOf(Restore(*directory.data, store.path(), wanted)) == "no-peer-url");
  wanted.member = NewMember();
  wanted.member.keep_ids = true;
  CHECK(CodeOf(Restore(*directory.data, store.path(), wanted)) == "not-for-strategy");
}

TEST_CASE("Verifying a source reads all of it and writes nothing") {
  const History history = SampleHistory(999);
  StoreFolder store(Compression::kGzip);
  Fill(store, history);
  const auto files = testing::OpenBackupFiles(store.path().string());
  REQUIRE(files);
  const auto source = OpenSource(**files, "", "the backup", {});
  REQUIRE(source);
  CHECK(source->target == 1000);
  std::uint64_t most = 0;
  const auto verified = Verify(*source, [&](std::string_view, std::uint64_t done, std::uint64_t) {
    most = std::max(most, done);
  });
  REQUIRE(verified);
  CHECK(verified->revision == 1000);
  CHECK(verified->base.revision == 404);
}

TEST_CASE("The plan and the restore both warn of Secrets that are encrypted at rest") {
  const bool is_encrypted = GENERATE(true, false);
  History history = SampleHistory(50);
  history.Put("/registry/secrets/default/token",
              (is_encrypted ? "k8s:enc:aescbc:v1:key1:" : "k8s") + std::string(64, 'x'));
  StoreFolder store;
  store.Full(history, history.revision(), 1000);
  const auto warns = [](const auto& notes) {
    return compat::Contains(notes, DescribeEncryption("aescbc"));
  };
  const auto files = testing::OpenBackupFiles(store.path().string()).value();
  const Source source = OpenSource(*files, "", "the backup", {}).value();
  CHECK(Verify(source, {}).value().base.encryption == (is_encrypted ? "aescbc" : ""));
  for (const bool compacts : {false, true}) {
    const Directory directory;
    Wanted wanted;
    wanted.member.compact = compacts;
    CHECK(warns(Restore(*directory.data, store.path(), wanted).value().notes) == is_encrypted);
  }
}

TEST_CASE("A backup that cannot be read is never called damaged", "[exhaustive]") {
  StoreFolder store(GENERATE_SAMPLE(Compression::kNone, Compression::kGzip));
  Fill(store, SampleHistory(999));
  const auto files = RealFileSystem::OpenRoot(store.path().string()).value();
  const auto verify = [&](FaultScript& script) -> Result<Verified> {
    const FaultFileSystem faulty(*files, script);
    const BackupFiles unpacking(faulty);
    ASSIGN_OR_RETURN(const Source source, OpenSource(unpacking, "", "the backup", {}));
    return Verify(source);
  };
  FaultScript counted;
  REQUIRE(verify(counted));
  for (std::uint64_t at = 0; at < counted.reads; ++at) {
    CAPTURE(at, counted.reads);
    FaultScript once = {.fail_read_at = at};
    CHECK(verify(once));
    FaultScript lasting = {.fail_read_at = at, .failing_reads = 3};
    const auto refused = verify(lasting);
    INFO((refused ? "" : refused.error().message));
    // What only lies beside is not needed.
    CHECK((refused ? refused->revision == 1000 : IsReadError(refused.error())));
  }
}

TEST_CASE("A restore that dies at any operation leaves the old member or the restored one whole",
          "[exhaustive]") {
  const History history = SampleHistory(60);
  StoreFolder store;
  store.Full(history, 30, 1000, 32);
  store.Delta(history, 31, 61, 1010);
  MemoryFileSystem start;
  start.AddFile("member/snap/db", AsBytes("an old backend"));
  start.AddFile("member/wal/0000000000000000-0000000000000000.wal", AsBytes("an old log"));
  start.SyncAll();
  Tree before = TreeOf(start, kJournals);
  ForgetRootTime(before);
  const Records expected = RecordsUntil(history, 61, 32);
  const auto unsynced = GENERATE_SAMPLE(Unsynced::kLost, Unsynced::kKept, Unsynced::kRandomSubset);
  std::size_t old_members = 0;
  std::size_t new_members = 0;
  for (std::uint64_t at = 0;; ++at) {
    CAPTURE(at, static_cast<int>(unsynced));
    MemoryFileSystem data = start;
    FaultScript script;
    script.after = FaultScript::After::kDead;
    script.fail_at = at;
    if (at % 2 == 1) script.tear = 7;
    FaultFileSystem faulty(data, script);
    const auto built = Restore(faulty, store.path(), {});
    CHECK(built.has_value() == !script.fired);
    data.Crash(unsynced, static_cast<std::uint32_t>(at));
    // 1. What stands at member/ is one of both, whole.
    if (data.Stat("member/restored")) {
      ++new_members;
      CHECK(RecordsOf(data) == expected);
      const auto findings = etcd::Inspect(data);
      REQUIRE(findings);
      CHECK(etcd::Verify(*findings));
    } else {
      ++old_members;
      CHECK(AsText(ReadWhole(data, "member/snap/db", 100).value()) == "an old backend");
    }
    // 2. Undo gives back the old one, and the restore can be done again.
    const auto undone = edit::Undo(data, data, kJournals);
    if (!undone) CHECK(undone.error().code == "nothing-to-undo");
    Tree now = TreeOf(data, kJournals);
    ForgetRootTime(now);
    CHECK(FirstDifference(now, before) == kSame);
    if (at % 10 == 0) {
      REQUIRE(Restore(data, store.path(), {}));
      CHECK(RecordsOf(data) == expected);
    }
    if (!script.fired) break;
  }
  CHECK(old_members > 20);
  CHECK(new_members > 2);
}

TEST_CASE("Real stores are restored to exactly the key space that the live etcd had") {
  const rescue::testing::UnpackedFixture stores("backup/stores.tar.xz");
  using nlohmann::json;
  std::size_t restored = 0;
  std::size_t refused = 0;
  for (const auto& entry : fs::directory_iterator(stores.path())) {
    const auto expected =
        json::parse(AsText(rescue::testing::ReadFileBytes(entry.path() / "expected.json")));
    CAPTURE(entry.path().filename().string());
    const Directory directory;
    const auto built = Restore(*directory.data, entry.path() / "store", {});
    if (!expected.at("expected_outcome").get<std::string>().starts_with("restored")) {
      ++refused;
      CHECK_FALSE(built);
      CHECK_FALSE(directory.data->Stat("member"));
      continue;
    }
    ++restored;
    INFO((built ? std::string() : built.error().message));
    REQUIRE(built);
    CHECK(built->revision == expected.at("last_revision").get<std::uint64_t>());
    using Value =
        std::tuple<std::string, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t>;
    std::map<std::string, Value> keys;
    const auto file = directory.data->Open(etcd::kBackendPath);
    REQUIRE(file);
    const auto database = bolt::Database::Open(**file);
    REQUIRE(database);
    REQUIRE(etcd::ForEachKeyRecord(*database, [&](const etcd::KeyRecord& record) {
      const std::string key = ToBase64(record.key);
      keys[key] = {ToHex(Sha256(record.value)), record.create_revision, record.mod_revision,
                   record.version, record.lease};
      if (record.tombstone) keys.erase(key);
      return true;
    }));
    std::map<std::string, Value> wanted;
    for (const auto& key : expected.at("keys")) {
      const std::uint64_t lease = key.at("lease");
      const bool exists =
          compat::Contains(built->restored.backend->leases, lease, &etcd::Lease::id);
      wanted[key.at("key_b64")] = {key.at("value_sha256"), key.at("create_revision"),
                                   key.at("mod_revision"), key.at("version"), exists ? lease : 0};
    }
    CHECK(keys == wanted);
  }
  CHECK(restored == 11);
  CHECK(refused == 11);
}

}  // namespace rescue::backup
