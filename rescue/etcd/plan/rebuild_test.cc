// Strategy rebuild on real survivors whose log reaches back to its first entry.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/plan/strategies.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using rescue::testing::Unpacked;

PlanOptions Rebuild() {
  PlanOptions options;
  options.strategy = Strategy::kRebuild;
  return options;
}

TEST_CASE("ALostBackendComesOutOfAWholeLog") {
  const std::string name =
      GENERATE("3423-leader-snap", "3516-leader", "3614-leader", "3614-snap", "371-leader-snap");
  INFO(name);
  const Unpacked survivor(name);
  const auto files = survivor.Files();
  const Findings whole = Inspect(*files).value();
  REQUIRE(files->Remove(kBackendPath));
  const Findings findings = Inspect(*files).value();
  PlanOptions options = Rebuild();
  options.bump_revision = 0;
  const auto plan = MakePlan(*files, findings, options);
  if (!plan) FAIL(plan.error().message);
  CHECK(plan->database.misleads_clients);
  const auto rehearsed = Rehearse(*files, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  CHECK(plan->facts.loss.none());
  CHECK(plan->cluster.survivor.id == whole.log->metadata.node_id);
  CHECK(plan->cluster.id == whole.log->metadata.cluster_id);
  // Every entry is there to be applied, from the first one on, and nothing lets etcd skip any.
  const Findings& after = rehearsed->after();
  CHECK(after.ConsistentIndex() == 0);
  CHECK(after.log->entries.front().index == 1);
  CHECK(after.LastIndex() == whole.LastIndex() + plan->wal.appended_entries);
  CHECK(after.snaps.empty());
  // 3.4 writes records without a configuration, and does not start from them.
  for (const auto& mark : after.log->marks) CHECK((mark.index == 0 || !mark.conf_state));
  CHECK(Verify(after));

  const auto advice = Advise(*files, findings, {}).value();
  REQUIRE(advice.recommended);
  CHECK(advice.alternatives[*advice.recommended].flags == "--strategy rebuild");
}

TEST_CASE("KeysThatAreReadBeforeEtcdStartsAreInTheRebuiltDatabase") {
  const std::string name = GENERATE("3423-leader-snap", "3516-leader", "371-leader-snap");
  INFO(name);
  const Unpacked survivor(name);
  const auto files = survivor.Files();
  const auto list = [](const FileView& data, const std::string& prefix) {
    const auto file = data.Open(kBackendPath).value();
    RangeRequest request;
    request.prefix = prefix;
    request.values = true;
    return ListKeys(bolt::Database::Open(*file).value(), request).value();
  };
  const auto oldest = std::ranges::min(list(*files, "").keys, {}, &ListedKey::mod_revision);
  PlanOptions options = Rebuild();
  options.keys_read_first = AsText(oldest.key);
  const Bytes value = list(*files, options.keys_read_first).values.at(0);
  REQUIRE(files->Remove(kBackendPath));
  const Findings findings = Inspect(*files).value();
  const auto plan = MakePlan(*files, findings, options);
  if (!plan) FAIL(plan.error().message);
  const auto rehearsed = Rehearse(*files, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  const auto rebuilt = edit::MakeOverlay(*files, plan->edits).value();
  const KeyListing listing = list(*rebuilt, options.keys_read_first);
  CHECK(listing.keys.at(0) == oldest);
  CHECK(listing.values.at(0) == value);
}

// What the log compares is raised as well, and whoever joins begins where the survivor did.
TEST_CASE("AllRevisionsOfABackendThatIsMadeAnewAreRaised") {
  const std::string name =
      GENERATE("3423-leader-snap", "3516-leader", "3614-leader", "3614-snap", "371-leader-snap");
  INFO(name);
  const Unpacked survivor(name);
  const auto files = survivor.Files();
  const std::uint64_t latest = Inspect(*files).value().backend->latest.main;
  REQUIRE(files->Remove(kBackendPath));
  const Findings findings = Inspect(*files).value();
  const auto plan = MakePlan(*files, findings, Rebuild());
  if (!plan) FAIL(plan.error().message);
  CHECK(plan->database.lists_again);
  CHECK(ListLost(plan->facts).front().text().starts_with("nothing on this disk is lost"));
  const auto rehearsed = Rehearse(*files, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  const Findings& after = rehearsed->after();
  constexpr std::uint64_t kMembers = 3;
  CHECK(after.ConsistentIndex() == kMembers);
  REQUIRE(after.snaps.size() == 1);
  CHECK(after.snaps.front().metadata.index == kMembers);
  CHECK(after.backend->latest.main == 1 + kRevisionUnit);
  CHECK(after.LastIndex() == findings.LastIndex() + plan->wal.appended_entries);
  CHECK(Verify(after));
  // Nothing names a revision of before: the survivor's last one is far below.
  const auto view = edit::MakeOverlay(*files, plan->edits).value();
  raftlog::EntryReader reader(*view, *after.log);
  std::size_t named = 0;
  for (const auto& entry : after.log->entries) {
    if (entry.type != raftlog::EntryType::kNormal || entry.index <= kMembers) continue;
    const Bytes data = reader.Read(entry).value().data;
    const bool names_any = ShiftRevisions(data, {1, 1}).value().has_value();
    if (names_any) ++named;
    CHECK_FALSE(ShiftRevisions(data, {1, 1, latest + kRevisionUnit / 2}).value());
  }
  CHECK(named > 0);
  CHECK(MakePlan(*view, after, Rebuild()).value().nothing_to_do());
}

// After a former rescue requests name revisions that are a thousand million higher.
TEST_CASE("ALogThatAFormerRescueHasRaisedMakesTheBackendAnew") {
  const Unpacked survivor("3516-leader");
  const auto files = survivor.Files();
  const Findings found = Inspect(*files).value();
  const std::uint64_t latest = found.backend->latest.main;
  const Plan rescue = MakePlan(*files, found, {}).value();
  REQUIRE(rescue.database.revision_after == latest + kRevisionUnit);
  const auto rescued = edit::MakeOverlay(*files, rescue.edits).value();
  const raftlog::Log log = raftlog::ReadLog(*rescued, kLogDirectory).value();
  // InternalRaftRequest{put = 4}, then {compaction = 7: {revision = 1}} of what that made.
  std::string number;
  for (std::uint64_t rest = rescue.database.revision_after + 1; rest > 0; rest >>= 7) {
    number += static_cast<char>((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
  }
  std::vector<raftlog::Entry> entries(2);
  for (std::uint64_t i = 0; i < 2; ++i) {
    entries[i].term = log.last_term();
    entries[i].index = log.last_index() + 1 + i;
  }
  entries[0].data = ToBytes(AsBytes("\x22\x06\x0a\x01k\x12\x01v"));
  entries[1].data =
      ToBytes(AsBytes(fmt::format("\x3a{}\x08{}", static_cast<char>(number.size() + 1), number)));
  const auto more =
      raftlog::PlanAppend(log, entries, {log.last_term(), 0, entries[1].index}).value();
  edit::EditList edits = more.edits;
  edits.push_back(edit::Remove{std::string(kBackendPath)});
  const auto lost = edit::MakeOverlay(*rescued, edits).value();

  const Findings findings = Inspect(*lost).value();
  const auto plan = MakePlan(*lost, findings, Rebuild());
  if (!plan) FAIL(plan.error().message);
  const auto rehearsed = Rehearse(*lost, findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  // It follows the new bump.
  const Findings& after = rehearsed->after();
  const auto view = edit::MakeOverlay(*lost, plan->edits).value();
  raftlog::EntryReader reader(*view, *after.log);
  const auto named = NamedRevisions(reader.Read(*after.log->Find(entries[1].index)).value().data);
  const std::uint64_t bump = after.backend->latest.main / kRevisionUnit * kRevisionUnit;
  CHECK(bump > rescue.database.revision_after);
  CHECK(named.value() == std::vector{bump + rescue.database.revision_before + 1});
}

// An etcd 3.5 ends at the entry that sets version 3.6, and nobody can join while a downgrade is on.
TEST_CASE("AfterADowngradeTheLogSetsTheOlderVersionOnly") {
  const Unpacked survivor("3614-leader");
  const auto files = survivor.Files();
  REQUIRE(files->Remove(kBackendPath));
  const Findings newer = Inspect(*files).value();
  CHECK(newer.log_cluster_version == "3.6.0");
  // {enabled = 1, ver = 2} of field 1302, as the leader writes it; then the version.
  const std::string begins =
      "\x08\x01\xb2\x51\x09\x08\x01\x12\x05"
      "3.5.0";
  const std::uint64_t last = newer.LastIndex();
  const std::uint64_t term = newer.log->last_term();
  // An earlier one, with a header as etcd writes it.
  const std::string former =
      "\x08\x01\xb2\x51\x09\x08\x01\x12\x05"
      "3.6.0\xa2\x06\x02\x08\x01";
  const std::vector<raftlog::Entry> entries = {
      {term, last + 1, raftlog::EntryType::kNormal, ToBytes(AsBytes(former))},
      {term, last + 2, raftlog::EntryType::kNormal, ToBytes(AsBytes(begins))},
      {term, last + 3, raftlog::EntryType::kNormal, EncodeClusterVersion("3.5.0", 0)}};
  raftlog::HardState state = *newer.log->hard_state;
  state.commit = last + 3;
  const auto appended = raftlog::PlanAppend(*newer.log, entries, state).value();
  const auto data = edit::MakeOverlay(*files, appended.edits).value();

  Findings findings = Inspect(*data).value();
  findings.node.minor = 3005;
  CHECK(findings.log_was_downgraded);
  CHECK(findings.DowngradeTarget() == "3.5.0");
  const Plan plan = MakePlan(*data, findings, Rebuild()).value();
  CHECK(plan.cluster.ends_downgrade);
  const auto rehearsed = Rehearse(*data, findings, plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  const Findings& after = rehearsed->after();
  CHECK_FALSE(after.log_was_downgraded);
  CHECK(after.log_cluster_version == "3.5.0");
  CHECK(after.DowngradeTarget().empty());
  const auto view = edit::MakeOverlay(*data, plan.edits).value();
  raftlog::EntryReader reader(*view, *after.log);
  for (const auto& entry : after.log->entries) {
    if (entry.type != raftlog::EntryType::kNormal || entry.data_size == 0) continue;
    const Bytes content = reader.Read(entry).value().data;
    CHECK(DecodeRequest(content).value().downgrade != "3.6.0");
  }
}

// A member without its database, whose WAL ends with these requests.
struct LostDatabase {
  LostDatabase(const std::string& name, const std::vector<Bytes>& requests)
      : survivor(name), files(survivor.Files()) {
    REQUIRE(files->Remove(kBackendPath));
    const raftlog::Log log = raftlog::ReadLog(*files, kLogDirectory).value();
    std::vector<raftlog::Entry> entries;
    entries.reserve(requests.size());
    for (const Bytes& request : requests) {
      entries.push_back({log.last_term(), log.last_index() + entries.size() + 1,
                         raftlog::EntryType::kNormal, request});
    }
    raftlog::HardState state = *log.hard_state;
    state.commit = entries.back().index;
    data =
        edit::MakeOverlay(*files, raftlog::PlanAppend(log, entries, state).value().edits).value();
    findings = Inspect(*data).value();
  }
  Result<Plan> Rebuilt() const { return MakePlan(*data, findings, Rebuild()); }

  Unpacked survivor;
  std::unique_ptr<RealFileSystem> files;
  std::unique_ptr<FileView> data;
  Findings findings;
};

Bytes CompactionOf(std::uint64_t revision) {
  std::string compaction;
  ProtoWriter(compaction).add_uint64(1, revision);
  std::string request;
  ProtoWriter(request).add_bytes(kCompactionField, compaction);
  return EncodedBytes(request);
}

// A transaction that compares the revision of the key "k".
Bytes GuardOf(std::uint64_t revision) {
  std::string comparison;
  ProtoWriter(comparison).add_uint64(2, 2);
  ProtoWriter(comparison).add_bytes(3, "k");
  ProtoWriter(comparison).add_uint64(6, revision);
  std::string transaction;
  ProtoWriter(transaction).add_bytes(1, comparison);
  std::string request;
  ProtoWriter(request).add_bytes(kTransactionField, transaction);
  return EncodedBytes(request);
}

TEST_CASE("AFutureRevisionThatAClientNamesDoesNotBlockTheRebuild") {
  const LostDatabase member("3516-leader", {CompactionOf(500'000), CompactionOf(600'000),
                                            GuardOf(700'000), GuardOf(700'000)});
  const auto plan = member.Rebuilt();
  if (!plan) FAIL(plan.error().message);
  CHECK(plan->facts.loss.none());
  CHECK(plan->warnings.back().text().contains("refers to revision 500000"));
}

TEST_CASE("AKeyThatAdvancesBeyondTheWalShowsEarlierData") {
  const auto plan = LostDatabase("3516-leader", {GuardOf(700'000), GuardOf(700'001)}).Rebuilt();
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "log-lacks-base");
}

// etcd 3.7.0 to 3.7.3 panic on them.
TEST_CASE("AfterAnUpgradeTheRebuiltWalHasNoV2Requests") {
  const std::string version = GENERATE("3.5.0", "3.7.0");
  const LostDatabase member("3516-leader", {EncodeClusterVersion(version, 0)});
  const auto plan = member.Rebuilt();
  if (!plan) FAIL(plan.error().message);
  const auto rehearsed = Rehearse(*member.data, member.findings, *plan);
  if (!rehearsed) FAIL(rehearsed.error().message);
  const auto view = edit::MakeOverlay(*member.data, plan->edits).value();
  const raftlog::Log& log = *rehearsed->after().log;
  raftlog::EntryReader reader(*view, log);
  const bool has_v2 = std::ranges::any_of(log.entries, [&](const raftlog::EntryRef& entry) {
    return entry.has_request() && DecodeRequest(reader.ReadData(entry).value()).value().is_v2;
  });
  CHECK(has_v2 == (version == "3.5.0"));
}

TEST_CASE("ASoundBackendIsNotGivenUp") {
  const Unpacked survivor("3516-leader");
  const auto files = survivor.Files();
  const Findings findings = Inspect(*files).value();
  const auto plan = MakePlan(*files, findings, Rebuild());
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == "backend-sound");
  CHECK(Advise(*files, findings, {}).value().alternatives.size() == 3);
}

TEST_CASE("ALogIsWholeOnlyWhenNothingSpeaksAgainstIt") {
  const Unpacked survivor("3516-leader");
  const auto files = survivor.Files();
  REQUIRE(files->Remove(kBackendPath));
  Findings findings = Inspect(*files).value();
  std::string code = "log-lacks-base";
  SECTION("the cluster began with a restored backup") {
    // Its log begins with the members, and a snapshot record that stands for the database.
    findings.log->marks.push_back({3, 1, {}});
  }
  SECTION("what is left of the backend has more revisions than the log can make") {
    const Unpacked other("3516-leader");
    findings.backend = Inspect(*other.Files()).value().backend;
    findings.backend->latest.main += 100'000;
  }
  SECTION("its first entries are gone") {
    findings.log->entries.erase(findings.log->entries.begin());
    code = "log-not-from-start";
  }
  const auto plan = MakePlan(*files, findings, Rebuild());
  REQUIRE_FALSE(plan);
  CHECK(plan.error().code == code);
}

}  // namespace
}  // namespace rescue::etcd
