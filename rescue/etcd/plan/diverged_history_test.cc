// Survivors whose past is not the usual one: each of these kinds was met in the field, or by the
// generator of random pasts.
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/both_metas_testing.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

using bolt::testing::PlanCommitToBothMetas;
using rescue::testing::Unpacked;

// A real survivor as it would be with other records in its backend.
struct ChangedSurvivor {
  ChangedSurvivor(const std::string& name, const std::string& bucket, const Bytes& key,
                  std::optional<Bytes> value, const std::string& backend_of = {})
      : unpacked(name), files(unpacked.Files()) {
    if (!backend_of.empty()) {
      std::filesystem::copy_file(Unpacked(backend_of).backend(), unpacked.backend(),
                                 std::filesystem::copy_options::overwrite_existing);
    }
    bolt::TransactionRequest request;
    request.buckets.push_back({bucket, false, {{key, std::move(value)}}});
    data = edit::MakeOverlay(*files, PlanCommitToBothMetas(*files, kBackendPath, request)).value();
    findings = Inspect(*data).value();
  }
  Result<RehearsedPlan> Rescue(const PlanOptions& options = {}) const {
    ASSIGN_OR_RETURN(Plan plan, MakePlan(*data, findings, options));
    return Rehearse(*data, findings, std::move(plan));
  }

  Unpacked unpacked;
  std::unique_ptr<RealFileSystem> files;
  std::unique_ptr<FileView> data;
  Findings findings;
};

Bytes BytesOfText(std::string_view text) { return ToBytes(AsBytes(text)); }
Bytes BytesOfNumber(std::uint64_t number) {
  const ub64 value(number);
  return ToBytes(BytesOf(value));
}
Bytes RecordKeyOf(Revision revision) {
  const auto key = etcd::EncodeRevision(revision);
  return ToBytes(ByteView(key).first(etcd::kRevisionSize));
}

// An older db beside the log: etcd applies entries to it a second time, and whoever joins would get
// what they make of an empty one.
TEST_CASE("WhoJoinsGetsTheBackendWhereTheLogWouldMakeAnother") {
  const auto snapshots = [](const RehearsedPlan& rescued) {
    return std::ranges::count_if(rescued.plan().edits, [](const edit::Edit& edit) {
      return std::holds_alternative<edit::CreateFile>(edit);
    });
  };
  const Unpacked unpacked("3516-leader");
  const auto files = unpacked.Files();
  const Findings findings = Inspect(*files).value();
  PlanOptions options;
  options.bump_revision = 0;  // a raised one has to be in a snapshot
  const auto plain = Rehearse(*files, findings, MakePlan(*files, findings, options).value());
  REQUIRE(plain);
  CHECK(snapshots(*plain) == 0);

  const auto first = etcd::Revision{findings.backend->latest.main - 1, 0};
  ChangedSurvivor survivor("3516-leader", "key", RecordKeyOf(first), std::nullopt);
  CHECK(snapshots(survivor.Rescue(options).value()) == 0);  // The WAL has the record.

  InspectOptions as_it_is;
  as_it_is.recover = false;
  survivor.findings = Inspect(*survivor.data, as_it_is).value();
  options.accept_loss = true;
  const auto rescued = survivor.Rescue(options);
  REQUIRE(rescued);
  CHECK(snapshots(*rescued) == 1);
}

// A member that was added before the leader had ended it would be refused for ever.
TEST_CASE("ADowngradeThatIsOverIsEnded") {
  const Bytes to_35 = BytesOfText(R"({"target-version":"3.5.0","enabled":true})");
  ChangedSurvivor over("3516-leader", "cluster", BytesOfText("downgrade"), to_35);
  // etcd 3.6 would raise the cluster version again, and the older one could never start.
  over.findings.node.minor = 3006;
  CHECK_FALSE(over.Rescue().value().plan().cluster.ends_downgrade);
  over.findings.node.minor = 3005;
  const auto rescued = over.Rescue();
  REQUIRE(rescued);
  CHECK(rescued->plan().cluster.ends_downgrade);
  CHECK(rescued->plan().wal.appended_entries == rescued->plan().cluster.removed.size() + 1);
  PlanOptions anew;
  anew.strategy = Strategy::kRestore;
  anew.token = "anew";
  const auto restored = over.Rescue(anew);
  REQUIRE(restored);
  CHECK(restored->after().backend->downgrade.empty());

  const ChangedSurvivor begun("3614-snap", "cluster", BytesOfText("downgrade"), to_35);
  const auto goes_on = begun.Rescue();
  REQUIRE(goes_on);
  CHECK_FALSE(goes_on->plan().cluster.ends_downgrade);
}

// etcd 3.4 never updates the term that 3.5, or a restore by a newer etcdutl, left in the backend.
TEST_CASE("ATermThatIsNotUpToDateLosesNothing") {
  const ChangedSurvivor survivor("3423-leader-snap", "meta", BytesOfText("term"), BytesOfNumber(1));
  REQUIRE(survivor.findings.history);
  CHECK(survivor.findings.history->answer == Continuity::kContinues);
  const auto rescued = survivor.Rescue();
  REQUIRE(rescued);
  CHECK(rescued->plan().wal.tail_entries == survivor.findings.tail.entries);
  CHECK(rescued->plan().facts.loss.none());
}

// A restore by etcd 3.4 leaves the term of the cluster before in the backend.
TEST_CASE("ANewLogGoesOnFromATermThatIsAheadOfTheOldOne") {
  constexpr std::uint64_t kFormer = 77;
  for (const char* name : {"3516-leader", "3614-leader"}) {
    const ChangedSurvivor survivor(name, "meta", BytesOfText("term"), BytesOfNumber(kFormer));
    REQUIRE(survivor.findings.tail.entries > 0);
    PlanOptions options;
    options.strategy = Strategy::kRestore;
    options.token = "any";
    const auto rescued = survivor.Rescue(options);
    REQUIRE(rescued);
    CHECK(rescued->plan().wal.carried_entries == survivor.findings.tail.entries);
    for (const auto& entry : rescued->after().log->entries) CHECK(entry.term >= kFormer);
  }
}

// A restore by etcd 3.4 leaves the members of the cluster before in the backend.
TEST_CASE("MembersOfAFormerClusterAreNobodyWhoIsLost") {
  const ChangedSurvivor survivor(
      "3516-leader", "members", BytesOfText("77"),
      BytesOfText(R"({"id":119,"peerURLs":["http://10.0.0.9:2380"],"name":"old"})"));
  const auto rescued = survivor.Rescue();
  REQUIRE(rescued);
  CHECK(rescued->plan().cluster.removed.size() == 2);
  for (const auto& member : rescued->plan().cluster.removed) CHECK(member.name != "old");
  CHECK(rescued->after().backend->members.size() == 3);  // until etcd applies the removals
}

// The pages are whole, but etcd would end at this record, at every start.
TEST_CASE("ARecordThatEtcdCannotReadIsRestored") {
  const ChangedSurvivor survivor("3516-leader", "key", RecordKeyOf({100, 0}), Bytes(30));
  REQUIRE(survivor.findings.CheckAsFound()->unreadable_count == 1);
  const auto rescued = survivor.Rescue();
  REQUIRE(rescued);
  CHECK(rescued->plan().facts.loss.none());
  CHECK(rescued->after().check->unreadable_count == 0);
  CHECK(Verify(rescued->after()));
}

// etcd starts with a plain key among its buckets, but cannot hash or defragment the database.
TEST_CASE("ADatabaseWithAForeignBucketIsNotVerified") {
  const Unpacked survivor("3516-leader");
  Findings findings = Inspect(*survivor.Files()).value();
  REQUIRE(VerifyBackend(findings));
  findings.check->buckets.front().keys = 1;
  CHECK(VerifyBackend(findings).error().code == "backend-damaged");
}

TEST_CASE("ALeaseOrUserThatEtcdCannotReadIsFound") {
  const ChangedSurvivor lease("3614-leader", "lease", BytesOfNumber(5), BytesOfText("\x08"));
  CHECK(lease.findings.CheckAsFound()->unreadable_count == 1);
  const ChangedSurvivor user("371-learner", "authUsers", BytesOfText("root"),
                             BytesOfText("\x0a\x7f"));
  CHECK(user.findings.CheckAsFound()->unreadable_count == 1);
}

// The backend came from a snapshot, and the log still starts at its first entry: a member that
// joins has to get this backend, not the log.
TEST_CASE("AJoinerGetsTheBackendThatTheLogDoesNotExplain") {
  const ChangedSurvivor survivor("3516-leader", "key", RecordKeyOf({100000, 0}), Bytes());
  CHECK(survivor.findings.history->answer == Continuity::kContinues);
  const auto rescued = survivor.Rescue();
  REQUIRE(rescued);
  CHECK(rescued->verdict().state.snapshot_index == survivor.findings.ConsistentIndex());
}

// Somebody copied the db of a backup over the one in use.
TEST_CASE("ABackendOfAnotherPastIsMadeAnewFromTheLog") {
  const auto log = Inspect(*Unpacked("3516-leader").Files()).value().log;
  const std::string member = fmt::format("{:x}", log->metadata.node_id);
  const ChangedSurvivor survivor(
      "3516-leader", "members", BytesOfText(member),
      BytesOfText(fmt::format(R"({{"id":{},"peerURLs":["http://10.0.0.9:2380"],"name":"it"}})",
                              log->metadata.node_id)),
      "3530-learner");
  CHECK(survivor.findings.history->answer == Continuity::kDiffers);
  const Advice advice = Advise(*survivor.data, survivor.findings, {}).value();
  REQUIRE(advice.recommended);
  const Alternative& way = advice.alternatives[*advice.recommended];
  CHECK(way.flags == "--strategy rebuild --accept-loss");
  CHECK(way.facts->loss.diverged);
}

// etcd would start, lead alone, and put the writes of one past on top of the other.
TEST_CASE("ALogOfAnotherPastIsNotLeftBesideABackendThatLeadsAlone") {
  const Unpacked leader("3516-leader");
  const auto former = leader.Files();
  const auto alone = Inspect(*former).value();
  const Plan plan = MakePlan(*former, alone, {}).value();
  const auto rescued = edit::MakeOverlay(*former, plan.edits).value();
  Findings findings = Inspect(*rescued).value();
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.token = "any";
  options.token_is_random = true;
  CHECK(MakePlan(*rescued, findings, options).value().nothing_to_do());
  findings.history->answer = Continuity::kDiffers;
  CHECK(MakePlan(*rescued, findings, options).error().code == "loss-not-accepted");
  options.accept_loss = true;
  const Plan restored = MakePlan(*rescued, findings, options).value();
  CHECK_FALSE(restored.nothing_to_do());
  CHECK(restored.wal.carried_entries == 0);
  CHECK(restored.facts.loss.unknown);
}

TEST_CASE("WritesOfAnotherPastAreNotMixedInWhereThereIsAnotherWay") {
  const Unpacked survivor("371-leader-snap");
  const auto data = survivor.Files();
  Findings findings = Inspect(*data).value();
  findings.history->answer = Continuity::kDiffers;
  REQUIRE(findings.tail.may_write > 0);
  PlanOptions base;
  base.token = "any";
  const Advice advice = Advise(*data, findings, base).value();
  REQUIRE(advice.recommended);
  CHECK_FALSE(advice.alternatives[*advice.recommended].options.accepted.contains("log-foreign"));
}

TEST_CASE("ALogOfAnotherClusterIsNeverWhatABackendIsMadeFrom") {
  const Unpacked survivor("3516-leader");
  std::filesystem::copy_file(Unpacked("3530-learner").backend(), survivor.backend(),
                             std::filesystem::copy_options::overwrite_existing);
  const auto data = survivor.Files();
  const auto findings = Inspect(*data).value();
  CHECK(findings.history->answer == Continuity::kDiffers);
  const auto alternatives = Advise(*data, findings, {}).value().alternatives;
  for (const Alternative& way : alternatives) {
    CHECK(way.flags != "--strategy rebuild");
  }
}

// The same member with other revisions in its backend; where `change` gives none, the record is not
// there.
std::unique_ptr<FileView> WithRevisions(
    const FileView& data, const std::function<std::optional<Revision>(Revision)>& change) {
  bolt::TransactionRequest request;
  request.buckets.push_back({"key", false, {}});
  auto& keys = request.buckets.front().keys;
  const auto file = data.Open(kBackendPath).value();
  const auto backend = bolt::Database::Open(*file).value();
  std::map<std::string, std::optional<Bytes>> changed;
  REQUIRE(
      backend.FindBucket(AsBytes("key")).value()->ForEach([&](ByteView key, ByteView value, bool) {
        const auto revision = change(DecodeRevision(key).value());
        changed.try_emplace(std::string(AsText(key)));
        if (!revision) return true;
        std::string name(AsText(RecordKeyOf(*revision)));
        name += AsText(key.subspan(etcd::kRevisionSize));  // of a deletion
        changed[name] = ToBytes(value);
        return true;
      }));
  for (auto& [key, value] : changed) keys.push_back({BytesOfText(key), std::move(value)});
  return edit::MakeOverlay(data, PlanCommitToBothMetas(data, kBackendPath, request)).value();
}

// Somebody put an older db beside a whole log, and etcd applied all of it a second time.
TEST_CASE("WritesThatWereAppliedTwiceAreMadeAnewFromTheLog") {
  const Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  const auto changed = WithRevisions(*data, [](Revision it) {
    it.main += 1000;
    return std::optional(it);
  });
  // The free pages of this file still have the original records, so only a quick look is misled.
  const Findings findings = Inspect(*changed, {.check_backend = false, .progress = {}}).value();
  INFO(findings.history->reason);
  CHECK(findings.history->answer == Continuity::kDiffers);
}

// As etcd 3.5.0 to 3.5.2 may when it is killed. Where the log reaches back to its first entry, it is
// carried out; else nobody can have these values again from this disk alone.
TEST_CASE("WritesThatEtcdSkippedAreNotCalledSafe") {
  const Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  const auto compare = [](const FileView& files) {
    raftlog::Log log = raftlog::ReadLog(files, kLogDirectory).value();
    log.entries.erase(log.entries.begin(), log.entries.begin() + 10);
    const auto file = files.Open(kBackendPath).value();
    const auto database = bolt::Database::Open(*file).value();
    const std::uint64_t applied = ReadSmallBuckets(database).consistent_index;
    const Alignment alignment = Align(files, log, database, applied, {2000, kMiB}).value();
    return CompareHistory(files, log, database, alignment).value();
  };
  const std::uint64_t newest = Inspect(*data).value().backend->latest.main;
  const HistoryVerdict sound = compare(*data);
  CHECK(sound.missing == 0);
  CHECK(sound.unseen == 0);
  const auto without_the_last = WithRevisions(
      *data, [&](Revision it) { return it.main + 3 > newest ? std::nullopt : std::optional(it); });
  CHECK(compare(*without_the_last).missing > 0);
  // Long ago: each later write has the number of the one before.
  const auto without_one = WithRevisions(*data, [&](Revision it) -> std::optional<Revision> {
    if (it.main == newest / 2) return std::nullopt;
    if (it.main > newest / 2) --it.main;
    return it;
  });
  CHECK(compare(*without_one).unseen > 1);

  const auto without_many = WithRevisions(
      *data, [&](Revision it) { return it.main + 50 > newest ? std::nullopt : std::optional(it); });
  const Advice advice =
      Advise(*without_many, Inspect(*without_many).value(), PlanOptions()).value();
  const Alternative& way = advice.alternatives.at(advice.recommended.value());
  CHECK(way.facts->loss.none());
  CHECK(Inspect(*without_many).value().recovery.method == Recovery::Method::kPageScan);
}

// A restored member/ was copied over the old one.
TEST_CASE("ASnapThatIsNewerThanAllElseTellsOfAnOlderBackup") {
  const Unpacked survivor("3530-learner");
  const Unpacked newer("3423-leader-snap");
  std::filesystem::copy(
      newer.data() + "/member/snap", survivor.data() + "/member/snap",
      std::filesystem::copy_options::recursive | std::filesystem::copy_options::skip_existing);
  const auto data = survivor.Files();
  const Findings findings = Inspect(*data).value();
  REQUIRE(findings.snaps.front().metadata.index > findings.LastIndex());
  CHECK(MakePlan(*data, findings, {}).error().code == "loss-not-accepted");
  PlanOptions options;
  options.accept_loss = true;
  const Plan plan = MakePlan(*data, findings, options).value();
  CHECK(plan.facts.loss.newer_data);
  CHECK(fmt::format("{}", fmt::join(plan.warnings, "\n")).contains(".snap was created at entry"));
}

void ReplaceLog(FileSystem& data, const raftlog::Log& old, const raftlog::FreshLog& log) {
  REQUIRE(old.segments.size() == 1);
  const std::string& path = old.segments.front().path;
  REQUIRE(data.Truncate(path, 0));
  REQUIRE(data.WriteAt(path, 0, raftlog::EncodeFreshLog(log).value()));
}

// Somebody removed the log and started etcd as a new cluster: it serves what was there, and applies
// nothing that is written from then on.
TEST_CASE("ALogThatWasBegunAnewIsNotWhatABackendIsMadeFrom") {
  const Unpacked survivor("3516-leader");
  const auto data = survivor.Files();
  const Findings before = Inspect(*data).value();
  raftlog::FreshLog log;
  log.metadata = before.log->metadata;
  raftlog::EntryReader reader(*data, *before.log);
  for (const ConfChangeAt& at : before.conf_changes) {
    if (at.change->id != log.metadata.node_id) continue;
    log.entries.push_back(reader.Read(*before.log->Find(at.index)).value());
  }
  REQUIRE(log.entries.size() == 1);
  log.entries.resize(4);  // with InternalRaftRequest{put = 4: {key = 1, value = 2}}
  for (std::uint64_t i = 0; i < log.entries.size(); ++i) {
    log.entries[i].term = 1;
    log.entries[i].index = i + 1;
    if (i > 0) log.entries[i].data = BytesOfText("\x22\x06\x0a\x01k\x12\x01v");
  }
  log.last_state = raftlog::HardState{1, log.metadata.node_id, 4};
  ReplaceLog(*data, *before.log, log);

  const Findings findings = Inspect(*data).value();
  CHECK(findings.history->answer == Continuity::kDiffers);
  PlanOptions base;
  base.token = "any";
  const Advice advice = Advise(*data, findings, base).value();
  REQUIRE(advice.recommended);
  const Alternative& way = advice.alternatives[*advice.recommended];
  CHECK(way.options.strategy == Strategy::kRestore);
  CHECK(way.facts->loss.unknown);
}

// All others were lost when a new member had its snapshot, and had not written down that it has.
TEST_CASE("ASnapshotThatCameRightBeforeTheEndIsWhatTheMemberHas") {
  const Unpacked member("3530-learner");
  const auto data = member.Files();
  const Findings before = Inspect(*data).value();
  const std::uint64_t index = before.ConsistentIndex();
  REQUIRE(
      data->Rename(kBackendPath, JoinPath(kSnapDirectory, raftlog::FormatSnapDatabaseName(index))));
  raftlog::FreshLog log;
  log.metadata = before.log->metadata;
  log.last_state = raftlog::HardState{before.log->hard_state->term, 0, 0};
  ReplaceLog(*data, *before.log, log);

  const Findings findings = Inspect(*data).value();
  CHECK(findings.received_index == index);
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.keep_ids = true;
  options.bump_revision = 0;
  const auto rescued = Rehearse(*data, findings, MakePlan(*data, findings, options).value());
  REQUIRE(rescued);
  CHECK(rescued->plan().facts.loss.none());
  CHECK(rescued->after().backend->latest == before.backend->latest);
}

// The disk that it was copied to was full. Most of what is missing had been free, or is in the log.
TEST_CASE("OfABackendThatWasCutOffTheRestIsKept") {
  const Unpacked copy("3516-leader");
  const auto data = copy.Files();
  const Findings before = Inspect(*data).value();
  const bolt::Meta& meta = before.backend->meta;
  REQUIRE(data->Truncate(kBackendPath, (meta.high_water_mark - 1) * meta.page_size));
  const Findings findings = Inspect(*data).value();
  CHECK(findings.missing_bytes == meta.page_size);
  const auto rescued = Rehearse(*data, findings, MakePlan(*data, findings, {}).value());
  REQUIRE(rescued);
  CHECK(rescued->plan().facts.loss.none());
  CHECK(rescued->after().amends.empty());
  CHECK(rescued->after().LastIndex() > before.LastIndex());
}

TEST_CASE("OfThreeMembersNobodyKnowsWhatTheOthersDid") {
  const Unpacked unpacked("3516-leader");
  const auto data = unpacked.Files();
  const auto findings = Inspect(*data).value();
  const Plan plan = MakePlan(*data, findings, {}).value();
  REQUIRE_FALSE(ListLost(plan.facts).empty());
  CHECK(ListLost(plan.facts).front().text().starts_with("nothing on this disk is lost"));
  CHECK(ListLost(plan.facts).front().text().contains("their number cannot be known here"));
  CHECK(DescribeFacts(plan.facts)
            .at_risk.at(0)
            .text()
            .starts_with("an unknown number of writes that reached only "));
}

}  // namespace
}  // namespace rescue::etcd
