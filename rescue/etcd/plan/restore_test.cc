// Strategy restore on real survivors of five versions, and both strategies with changes to the
// backend: what the result is made of, read back through the overlay.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"
#include "tests/support/sample.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;
constexpr const char* kNames[] = {"3423-leader-snap", "3423-learner",    "3516-leader",
                                  "3530-learner",     "3614-leader",     "3614-learner",
                                  "3614-snap",        "371-leader-snap", "371-learner"};

struct Survivor : Unpacked {
  explicit Survivor(const std::string& name) : Unpacked(name) {}

  std::unique_ptr<RealFileSystem> files = Files();
  Findings findings = Inspect(*files).value();
};

PlanOptions RestoreOptions() {
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.token = "a-token";
  return options;
}

using Buckets = std::map<std::string, std::map<std::string, std::string>>;

Buckets ReadBuckets(const FileView& data) {
  Buckets buckets;
  const auto file = data.Open(kBackendPath).value();
  const auto database = bolt::Database::Open(*file).value();
  const auto names = database.Buckets().value();
  for (const auto& name : names) {
    const auto bucket = database.FindBucket(AsBytes(name)).value();
    REQUIRE(bucket->ForEach([&](ByteView key, ByteView value, bool) {
      buckets[name].emplace(AsText(key), AsText(value));
      return true;
    }));
  }
  return buckets;
}

struct Restored {
  Plan plan;
  std::unique_ptr<FileView> overlay;
  Findings findings;
};

Restored Rehearsed(const Survivor& survivor, const PlanOptions& options) {
  auto plan = MakePlan(*survivor.files, survivor.findings, options);
  if (!plan) FAIL(plan.error().message << " / " << plan.error().hint);
  const auto rehearsed = Rehearse(*survivor.files, survivor.findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  CHECK(rehearsed->verdict().leads_alone);
  auto overlay = edit::MakeOverlay(*survivor.files, plan->edits).value();
  return {rehearsed->plan(), std::move(overlay), rehearsed->after()};
}

TEST_CASE("RestoreInPlaceGivesASingleMemberOfANewCluster") {
  const std::string name = GENERATE(from_range(kNames));
  INFO(name);
  const Survivor survivor(name);
  const auto restored = Rehearsed(survivor, RestoreOptions());
  const Plan& plan = restored.plan;
  const std::uint64_t id = DeriveMemberId(plan.cluster.survivor.peer_urls, "a-token");
  CHECK(plan.cluster.survivor.id == id);
  CHECK(plan.cluster.id == DeriveClusterId({id}));
  CHECK(plan.cluster.id != plan.cluster.former_id);
  CHECK(restored.findings.log->metadata == raftlog::Metadata{id, plan.cluster.id});
  CHECK(plan.wal.carried_entries == survivor.findings.tail.entries);
  CHECK(plan.facts.loss.none());

  // The new log leads on from where the backend is, to where the old one ended.
  const Findings& after = restored.findings;
  const std::uint64_t ci = survivor.findings.ConsistentIndex();
  CHECK(after.ConsistentIndex() == ci);
  CHECK(after.LastIndex() == survivor.findings.LastIndex());
  CHECK(after.CommitIndex() == after.LastIndex());
  REQUIRE(after.log->marks.size() == 2);
  CHECK(after.log->marks[0].index == 0);
  CHECK(after.log->marks[1].index == ci);
  REQUIRE(after.snaps.size() == 1);
  CHECK(after.snaps[0].metadata.index == ci);
  CHECK(after.snaps[0].metadata.conf_state.voters == std::vector{id});
  CHECK(after.snaps[0].store.members.size() == 1);
  CHECK(after.backend->members == std::vector{plan.cluster.survivor});
  CHECK(after.backend->removed.empty());
  CHECK(Verify(after));
}

TEST_CASE("RestoreTouchesNothingButTheMembershipInTheBackend") {
  const std::string name =
      GENERATE("3423-leader-snap", "3516-leader", "3614-leader", "371-leader-snap");
  INFO(name);
  const Survivor survivor(name);
  PlanOptions options = RestoreOptions();
  options.bump_revision = 0;
  const auto restored = Rehearsed(survivor, options);
  auto before = ReadBuckets(*survivor.files);
  auto after = ReadBuckets(*restored.overlay);
  for (auto* buckets : {&before, &after}) {
    buckets->erase("members");
    buckets->erase("members_removed");
    (*buckets)["meta"].erase("confState");
  }
  CHECK(before == after);
  // Two or three pages and a meta page, whatever the size of the database.
  std::uint64_t written = 0;
  for (const auto& edit : restored.plan.edits) {
    if (std::holds_alternative<edit::WriteRange>(edit)) written += edit::BytesWritten(edit);
  }
  CHECK(written <= 4 * survivor.findings.backend->meta.page_size);
}

TEST_CASE("KeepIdsKeepsThemAndBarsTheOthers") {
  const std::string name = GENERATE(from_range(kNames));
  INFO(name);
  const Survivor survivor(name);
  PlanOptions options = RestoreOptions();
  options.token.clear();
  options.keep_ids = true;
  const auto restored = Rehearsed(survivor, options);
  CHECK(restored.findings.log->metadata == survivor.findings.log->metadata);
  CHECK(restored.plan.cluster.survivor.id == survivor.findings.log->metadata.node_id);
  REQUIRE_FALSE(restored.plan.cluster.removed.empty());
  const std::set<std::uint64_t> removed(restored.findings.backend->removed.begin(),
                                        restored.findings.backend->removed.end());
  for (const auto& member : restored.plan.cluster.removed) {
    CHECK(removed.contains(member.id));
    CHECK(restored.findings.snaps[0].store.removed.contains(member.id));
  }
  CHECK_FALSE(removed.contains(restored.plan.cluster.survivor.id));
}

TEST_CASE("ASecondRestoreHasNothingToDo") {
  const Survivor survivor("3516-leader");
  const auto restored = Rehearsed(survivor, RestoreOptions());
  CHECK(MakePlan(*restored.overlay, restored.findings, RestoreOptions())->nothing_to_do());
  PlanOptions random = RestoreOptions();
  random.token = "something new";
  random.token_is_random = true;
  CHECK(MakePlan(*restored.overlay, restored.findings, random)->nothing_to_do());
  // Another token, if somebody chose it, is another request.
  random.token_is_random = false;
  CHECK_FALSE(MakePlan(*restored.overlay, restored.findings, random)->nothing_to_do());
}

TEST_CASE("OldLogAndSnapshotsMoveAside") {
  const Survivor survivor("3423-leader-snap");
  const auto restored = Rehearsed(survivor, RestoreOptions());
  const auto& view = *restored.overlay;
  CHECK(restored.findings.log->segments.size() == 1);
  CHECK(view.List("member/wal/before-restore").value().size() ==
        survivor.findings.log->segments.size());
  CHECK(view.List("member/snap/before-restore").value().size() == survivor.findings.snaps.size());
  // A later restore does not step on it.
  PlanOptions again = RestoreOptions();
  again.token = "another";
  const auto plan = MakePlan(view, restored.findings, again).value();
  bool second = false;
  for (const auto& edit : plan.edits) {
    const auto* made = std::get_if<edit::MakeDirectory>(&edit);
    if (made != nullptr && made->path == "member/wal/before-restore-2") second = true;
  }
  CHECK(second);
}

// To etcd, a log directory without segments is a member that never ran.
TEST_CASE("AnEtcdStartedInTheMiddleNeverFindsAnEmptyLogDirectory") {
  const std::string name = GENERATE(from_range(kNames));
  INFO(name);
  const Survivor survivor(name);
  PlanOptions options = RestoreOptions();
  const auto plan = MakePlan(*survivor.files, survivor.findings, options).value();
  edit::EditList done;
  for (const auto& edit : plan.edits) {
    done.push_back(edit);
    if (std::holds_alternative<edit::WriteRange>(edit)) continue;
    CAPTURE(edit::Describe(edit));
    const auto view = edit::MakeOverlay(*survivor.files, done).value();
    const auto entries = view->List("member/wal").value();
    CHECK(std::any_of(entries.begin(), entries.end(),
                      [](const auto& entry) { return entry.name.ends_with(".wal"); }));
  }
  // The new log gets its name when all the rest is there; then only the guard goes away.
  REQUIRE(plan.edits.size() > 2);
  const auto* named = std::get_if<edit::Rename>(&plan.edits[plan.edits.size() - 2]);
  REQUIRE(named != nullptr);
  CHECK(named->to == "member/wal/0000000000000000-0000000000000000.wal");
}

TEST_CASE("WithoutRoomTheOldLogGoesFirst") {
  const Survivor survivor("3614-snap");
  PlanOptions options = RestoreOptions();
  options.tight_space = true;
  const auto restored = Rehearsed(survivor, options);
  CHECK(restored.findings.log->segments.size() == 1);
  CHECK_FALSE(Exists(*restored.overlay, "member/wal/before-restore").value());
  // Cut, and cut before anything grows: files that are held open (our own locks) keep their storage
  // after a removal.
  const auto& edits = restored.plan.edits;
  std::set<std::string> cut;
  for (const auto& edit : edits) {
    if (std::holds_alternative<edit::WriteRange>(edit)) break;
    if (std::holds_alternative<edit::CreateFile>(edit)) break;
    if (const auto* truncate = std::get_if<edit::Truncate>(&edit)) {
      if (truncate->size == 0) cut.insert(truncate->path);
    }
  }
  // All of them but the last segment, which is the guard.
  CHECK(cut.size() == survivor.findings.log->segments.size() - 1 + survivor.findings.snaps.size());
}

TEST_CASE("WithoutRoomThereIsAGuardFromTheFirstChangeThatEtcdCouldSee") {
  const Survivor survivor("3614-snap");
  PlanOptions options = RestoreOptions();
  options.tight_space = true;
  const auto plan = MakePlan(*survivor.files, survivor.findings, options).value();
  const std::string guard = "member/wal/ffffffffffffffff-ffffffffffffffff.wal";
  edit::EditList done;
  bool guarded = false;
  for (const auto& edit : plan.edits) {
    done.push_back(edit);
    CAPTURE(edit::Describe(edit));
    const auto view = edit::MakeOverlay(*survivor.files, done).value();
    if (!guarded && std::holds_alternative<edit::Truncate>(edit)) {
      // Only the zeros after the last record are gone yet.
      const auto log = raftlog::ReadLog(*view, "member/wal").value();
      CHECK(log.last_index() == survivor.findings.log->last_index());
      CHECK(log.end.kind == raftlog::LogEndKind::kClean);
      continue;
    }
    guarded = true;
    CHECK(Exists(*view, guard).value() == (done.size() < plan.edits.size()));
  }
  CHECK(guarded);
}

TEST_CASE("PeerUrlsCanChangeUnderBothStrategies", "[exhaustive]") {
  const std::string name =
      GENERATE_SAMPLE("3423-learner", "3516-leader", "3614-leader", "371-leader-snap");
  const Strategy strategy = GENERATE_SAMPLE(Strategy::kForceNewCluster, Strategy::kRestore);
  INFO(name << " " << Name(strategy));
  const Survivor survivor(name);
  PlanOptions options;
  options.strategy = strategy;
  if (strategy == Strategy::kRestore) options.token = "t";
  options.peer_urls = {"https://[fd00::1]:2380", "https://cp-0.example:2380",
                       "http://10.0.0.5:2380"};
  const auto restored = Rehearsed(survivor, options);
  const std::vector<std::string> sorted = {"http://10.0.0.5:2380", "https://[fd00::1]:2380",
                                           "https://cp-0.example:2380"};
  CHECK(restored.plan.cluster.survivor.peer_urls == sorted);
}

TEST_CASE("OddPeerUrlsAreRefused") {
  for (const char* url : {"", "10.0.0.1:2380", "ftp://a:1", "http://a", "http://a:x",
                          "http://a:2380/x", "http://a:70000", "https://ADDRESS:2380",
                          "http://::1:2380", "http://a:2380?x", "http://a b:2380"}) {
    INFO(url);
    const auto urls = CheckPeerUrls({url});
    REQUIRE_FALSE(urls);
    CHECK(urls.error().code == "bad-peer-url");
  }
  CHECK(CheckPeerUrls({"http://b:2", "http://a:1", "http://b:2"}).value() ==
        std::vector<std::string>{"http://a:1", "http://b:2"});
}

// As etcdutl 3.5 derived it for the first member of a kubeadm cluster.
TEST_CASE("IdsDeriveAsEtcdDerivesThem") {
  const std::string a = "http://127.0.0.1:2380";
  const std::string b = "http://127.0.0.2:2380";
  CHECK(DeriveMemberId({a, b}, "etcd-cluster") == DeriveMemberId({b, a}, "etcd-cluster"));
  CHECK(DeriveMemberId({a}, "etcd-cluster") != DeriveMemberId({a}, "other"));
  // `etcd --initial-cluster default=http://localhost:2380` has been known for these since 2016.
  const std::uint64_t id = DeriveMemberId({"http://localhost:2380"}, "etcd-cluster");
  CHECK(Hex16(id) == "8e9e05c52164694d");
  CHECK(Hex16(DeriveClusterId({id})) == "cdf818194e3a8c32");
}

TEST_CASE("CommitKnownDropsWhatNobodyKnewToBeCommitted") {
  const Survivor survivor("3516-leader");
  REQUIRE(survivor.findings.tail.above_commit == 2);
  PlanOptions options;
  options.commit = CommitLimit::kKnown;
  for (const Strategy strategy : {Strategy::kForceNewCluster, Strategy::kRestore}) {
    options.strategy = strategy;
    options.token = strategy == Strategy::kRestore ? "t" : "";
    const auto restored = Rehearsed(survivor, options);
    CHECK(restored.plan.facts.loss.chosen == 2);
    const std::uint64_t known = survivor.findings.CommitIndex();
    const auto* dropped = survivor.findings.log->Find(known + 1);
    const auto* now = restored.findings.log->Find(known + 1);
    REQUIRE(dropped != nullptr);
    // Gone, or another entry of a later term.
    CHECK((now == nullptr || now->term > dropped->term));
  }
}

TEST_CASE("ALongTailIsBuiltAndNeverHeldInAPlan") {
  const Survivor survivor("3516-leader");
  const raftlog::Log& log = *survivor.findings.log;
  std::vector<raftlog::Entry> entries(20);
  std::uint64_t index = log.last_index();
  for (auto& entry : entries) {
    // No request that anybody knows, and a MiB long.
    entry = {log.last_term(), ++index, raftlog::EntryType::kNormal, Bytes(kMiB, std::byte{0x7f})};
  }
  const auto longer = raftlog::PlanAppend(log, entries, {log.last_term(), 0, index}).value();
  for (const auto& edit : longer.edits) REQUIRE(edit::Perform(*survivor.files, edit));
  const rescue::testing::Tree before = rescue::testing::TreeOf(*survivor.files);

  const Findings findings = Inspect(*survivor.files).value();
  const auto plan = MakePlan(*survivor.files, findings, RestoreOptions());
  REQUIRE(plan);
  std::uint64_t planned = 0;
  for (const auto& edit : plan->edits) {
    if (!std::holds_alternative<edit::BuildDirectory>(edit)) planned += edit::BytesWritten(edit);
  }
  CHECK(planned < kMiB);
  REQUIRE(Rehearse(*survivor.files, findings, *plan));
  REQUIRE(edit::Apply(*survivor.files, *survivor.files, "journals", plan->edits, "",
                      plan->builder.get()));
  const Findings after = Inspect(*survivor.files).value();
  CHECK(Verify(after));
  CHECK(after.LastIndex() == index);
  raftlog::EntryReader reader(*survivor.files, *after.log);
  CHECK(reader.Read(after.log->entries.back()).value() == entries.back());
  const auto undone = edit::Undo(*survivor.files, *survivor.files, "journals");
  if (!undone) FAIL(undone.error().message);
  CHECK(rescue::testing::TreeOf(*survivor.files) == before);
}

TEST_CASE("AThousandOldSnapsDoNotMakeAThousandSteps") {
  const Survivor survivor("3516-leader");
  for (std::uint64_t i = 1; i <= 1000; ++i) {
    const std::string path = JoinPath(kSnapDirectory, raftlog::FormatSnapName({1, i}));
    REQUIRE(survivor.files->CreateFile(path, OwnAttributes(0600)));
  }
  const auto plan = MakePlan(*survivor.files, survivor.findings, RestoreOptions());
  REQUIRE(plan);
  CHECK(plan->edits.size() < 120);
}

TEST_CASE("OnlyALoopbackPeerUrlGetsTheWarningThatNoMemberCanJoin") {
  const Survivor survivor("3516-leader");
  const auto warns = [&](const std::string& host) {
    PlanOptions options = RestoreOptions();
    if (!host.empty()) options.peer_urls = {"http://" + host + ":2380"};
    return std::ranges::any_of(Rehearsed(survivor, options).plan.warnings,
                               [](const Prose& warning) {
                                 return warning.text().contains("only reachable from this machine");
                               });
  };
  CHECK(warns("localhost"));
  CHECK(warns("127.0.0.1"));
  CHECK(warns("[::1]"));
  CHECK_FALSE(warns("localhost-gw.example.com"));
  CHECK_FALSE(warns(""));  // All members of this cluster ran on one machine.
}

}  // namespace
}  // namespace rescue::etcd
