// Real survivors with pages that never reached the disk. tests/suites/lives/torn.py has real etcd judge more of them.
#include "rescue/etcd/inspect/recovery.h"

#include <atomic>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/plan/plan_text.h"
#include "tests/support/fixtures.h"
#include "tests/support/sample.h"

namespace rescue::etcd {
namespace {

using testing::Records;
using testing::RecordsOf;

struct TwoCommits {
  explicit TwoCommits(const std::string& name) : unpacked(name), files(unpacked.Files()) {
    const auto file = files->Open(kBackendPath).value();
    const auto metas = bolt::ReadMetas(*file).value();
    newest = *bolt::NewestOf(metas);
    previous = metas.at(newest.slot == 0 ? 1 : 0).value();
  }

  std::vector<std::uint64_t> KeyLeaves(const bolt::Meta& meta) const {
    const auto file = files->Open(kBackendPath).value();
    const auto database = bolt::Database::WithRoot(*file, meta);
    const auto keys = database.FindBucket(AsBytes(kKeyBucket)).value();
    std::vector<std::uint64_t> pages;
    for (std::vector<std::uint64_t> pending = {keys->root_page()}; !pending.empty();) {
      const auto page = bolt::LoadedPage::Load(*file, meta, pending.back()).value();
      pending.pop_back();
      if (page.is_leaf()) pages.push_back(page.info().id);
      for (std::uint32_t i = page.count(); !page.is_leaf() && i-- > 0;) {
        pending.push_back(page.At(i).child);
      }
    }
    return pages;
  }

  std::unique_ptr<FileView> WithZeroed(const std::vector<std::uint64_t>& pages) const {
    edit::EditList edits;
    for (const std::uint64_t page : pages) {
      edits.emplace_back(edit::WriteRange{std::string(kBackendPath), page * newest.page_size,
                                          Bytes(newest.page_size)});
    }
    return edit::MakeOverlay(*files, edits).value();
  }

  rescue::testing::Unpacked unpacked;
  std::unique_ptr<RealFileSystem> files;
  bolt::Meta newest;
  bolt::Meta previous;
};

// The result is a prefix of the original records, and etcd replays the rest from the WAL.
void CheckRescuedWithoutLoss(const TwoCommits& member, const FileView& torn,
                             const Findings& findings) {
  PlanOptions options;
  options.bump_revision = 0;
  options.accept_loss = !findings.recovery.loss.doubts.empty();
  const auto plan = MakePlan(torn, findings, options);
  if (!plan) FAIL(plan.error().message);
  CHECK(plan->facts.loss.none() == !options.accept_loss);
  CHECK(plan->facts.affected_keys.names.empty());
  CHECK_FALSE(findings.recovery.loss.has_gaps);
  const auto rescued = Rehearse(torn, findings, *plan);
  if (!rescued) FAIL(rescued.error().message);
  const Findings intact = Inspect(*member.files).value();
  const Findings& after = rescued->after();
  CHECK(after.log->metadata.cluster_id == intact.log->metadata.cluster_id);
  CHECK(after.CommitIndex() >= intact.LastIndex());
  CHECK(after.backend->latest.main + after.tail.may_write >= intact.backend->latest.main);
  Records expected = RecordsOf(*member.files);
  std::erase_if(expected, [&](const auto& record) {
    return DecodeRevision(record.first).value() > after.backend->latest;
  });
  Records result = RecordsOf(*edit::MakeOverlay(torn, rescued->plan().edits).value());
  // Compacted records may be back. etcd repeats the compaction at its start.
  std::erase_if(result, [&](const auto& record) {
    return !expected.contains(record.first) &&
           DecodeRevision(record.first).value().main <= intact.backend->compacted;
  });
  CHECK((result == expected));
}

TEST_CASE("ATornLastCommitFallsBackToThePreviousOne", "[exhaustive]") {
  const TwoCommits member(
      GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "3614-snap", "371-leader-snap"));
  std::vector<std::uint64_t> written = member.KeyLeaves(member.newest);
  for (const std::uint64_t shared : member.KeyLeaves(member.previous)) std::erase(written, shared);
  written.push_back(member.newest.root_page);
  rescue::testing::Sample sample(written.size());
  for (const std::uint64_t page : written) {
    if (sample.SkipsNext()) continue;
    CAPTURE(page);
    const auto torn = member.WithZeroed({page});
    const Findings findings = Inspect(*torn).value();
    CHECK(findings.recovery.method == Recovery::Method::kPreviousCommit);
    CHECK(findings.recovery.loss.doubts.empty());
    CheckRescuedWithoutLoss(member, *torn, findings);
  }
}

TEST_CASE("WithoutBothRootPagesTheLeavesAreScanned", "[exhaustive]") {
  const TwoCommits member(
      GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "3614-snap", "371-leader-snap"));
  const auto torn = member.WithZeroed({member.newest.root_page, member.previous.root_page});
  const Findings findings = Inspect(*torn).value();
  CHECK(findings.recovery.method == Recovery::Method::kPageScan);
  CheckRescuedWithoutLoss(member, *torn, findings);
}

// A defragmentation has written its leaves, but the first pages are still those of a new file.
TEST_CASE("TheMetaPagesOfANewFileHideNoLeaves") {
  const TwoCommits member("3516-leader");
  bolt::testing::TestFile fresh;
  bolt::Meta meta = member.newest;
  meta.root_page = fresh.Leaf({});
  meta.high_water_mark = 4;
  edit::EditList edits = {edit::WriteRange{std::string(kBackendPath), 0, fresh.bytes()}};
  meta.slot = 0;
  meta.transaction_id = 0;
  edits.emplace_back(edit::WriteRange{std::string(kBackendPath), 0, bolt::EncodeMeta(meta)});
  const auto torn = edit::MakeOverlay(*member.files, edits).value();
  const Findings findings = Inspect(*torn).value();
  REQUIRE(findings.recovery.method == Recovery::Method::kPageScan);
  CheckRescuedWithoutLoss(member, *torn, findings);
}

// bbolt writes the next commit into the pages of the previous one, and the meta page last.
TEST_CASE("ACommitWithoutItsMetaPageIsNoCorruption") {
  const TwoCommits member(GENERATE("3423-learner", "3516-leader", "3614-leader", "371-learner"));
  // With the root pages swapped, the older meta page leads to the newer tree.
  edit::EditList edits;
  for (auto [meta, other] :
       {std::pair(member.newest, member.previous), std::pair(member.previous, member.newest)}) {
    meta.root_page = other.root_page;
    meta.high_water_mark = member.newest.high_water_mark;
    edits.emplace_back(edit::WriteRange{std::string(kBackendPath),
                                        static_cast<std::uint64_t>(meta.slot) * meta.page_size,
                                        bolt::EncodeMeta(meta)});
  }
  const Findings findings = Inspect(*edit::MakeOverlay(*member.files, edits).value()).value();
  CHECK(findings.recovery.cause.empty());
  CHECK(findings.amends.empty());
}

TEST_CASE("AnIntactDatabaseIsNotRecovered") {
  const TwoCommits member(GENERATE("3423-learner", "3530-learner", "3614-leader", "371-learner"));
  const Findings findings = Inspect(*member.files).value();
  CHECK(findings.recovery.method == Recovery::Method::kNone);
  CHECK(findings.recovery.cause.empty());
  CHECK(findings.amends.empty());
}

TEST_CASE("ALossNeedsConsentAndIsSummarizedAsWritesAndKeys") {
  const TwoCommits member("3516-leader");
  const Findings intact = Inspect(*member.files).value();
  for (const auto& segment : intact.log->segments) REQUIRE(member.files->Remove(segment.path));
  const std::vector<std::uint64_t> leaves = member.KeyLeaves(member.newest);
  std::vector<std::uint64_t> every_other;
  for (std::size_t i = 0; i + 1 < leaves.size(); i += 2) every_other.push_back(leaves[i]);
  REQUIRE(every_other.size() > 3);
  const auto torn = member.WithZeroed(every_other);
  const Findings findings = Inspect(*torn).value();
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.token = "any";
  options.name = intact.backend->members.front().name;
  const auto refused = MakePlan(*torn, findings, options);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().hint.text().contains("--accept-loss"));

  options.accept_loss = true;
  const Plan plan = MakePlan(*torn, findings, options).value();
  const auto result = edit::MakeOverlay(*torn, plan.edits).value();
  const Records kept = RecordsOf(*result);
  std::set<std::uint64_t> missing;
  for (const auto& [key, value] : RecordsOf(*member.files)) {
    if (!kept.contains(key)) missing.insert(DecodeRevision(key).value().main);
  }
  CHECK_FALSE(missing.empty());
  CHECK_FALSE(plan.facts.loss.has_upper_bound());
  CHECK(plan.facts.loss.writes <= missing.size());
  REQUIRE(DescribeFacts(plan.facts).lost.size() == 1);
  CHECK(DescribeFacts(plan.facts)
            .lost.front()
            .text()
            .starts_with(fmt::format("at least {} writes", plan.facts.loss.writes)));
  CHECK(DescribeFacts(plan.facts).lost.front().text().size() < 3 * std::size_t{70});
  CHECK_FALSE(DescribeFacts(plan.facts).lost_details.empty());
}

TEST_CASE("AWalThatOnlySeemedBehindARunningEtcdNeedsNoRecovery") {
  const TwoCommits member("3614-snap");
  const FileView& data = *member.files;
  Findings first = Inspect(data, {.check_backend = false, .progress = {}}).value();
  first.log->end.kind = raftlog::LogEndKind::kDamaged;
  int inspections = 0;
  const auto again = [&](const Findings&, const edit::EditList&, const Recovery&) {
    ++inspections;
    return Inspect(data, {.check_backend = true, .progress = {}});
  };
  const auto recovered = RecoverDatabase(data, data, std::move(first), {}, again);
  REQUIRE(recovered);
  CHECK(inspections == 1);
  CHECK(recovered->amends.empty());
}

// Shows an earlier state of the files until `opens` files have been opened.
class ChangingFiles final : public FileView {
 public:
  ChangingFiles(const FileView& before, const FileView& after, int opens)
      : before_(before), after_(after), opens_(opens) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return (opens_-- > 0 ? before_ : after_).Open(path);
  }
  Result<FileStatus> Stat(std::string_view path) const override { return after_.Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return after_.List(path);
  }
  bool has_changed() const { return opens_ < 0; }

 private:
  const FileView& before_;
  const FileView& after_;
  mutable std::atomic<int> opens_;
};

// A reader that is overtaken by etcd sees the previous commit, and zeros followed by newer entries.
std::unique_ptr<FileView> WhileEtcdWrites(const FileView& data, const raftlog::Log& log) {
  const auto file = data.Open(kBackendPath).value();
  const edit::Edit older = *bolt::PlanOlderState(*file, std::string(kBackendPath)).value();
  const Backend backend =
      ReadBackend(*edit::MakeOverlay(data, {older}).value(), kBackendPath).value();
  const raftlog::EntryRef* const next = log.Find(backend.consistent_index + 1);
  REQUIRE(next != nullptr);
  const edit::WriteRange hole{log.segments.at(next->segment).path, next->record_offset, Bytes(16)};
  return edit::MakeOverlay(data, {older, hole}).value();
}

TEST_CASE("DamageThatEtcdCompletesDuringTheInspectionCountsAsSeen") {
  const TwoCommits member("3614-snap");
  const Findings intact = Inspect(*member.files).value();
  REQUIRE_FALSE(HasSeenDamage(intact));
  const auto before = WhileEtcdWrites(*member.files, *intact.log);

  int only_in_recovery = 0;
  for (int opens = 1;; opens += 7) {
    CAPTURE(opens);
    const ChangingFiles data(*before, *member.files, opens);
    const auto findings = Inspect(data);
    if (!data.has_changed()) break;
    if (!findings || findings->recovery.cause.empty()) continue;
    CHECK(HasSeenDamage(*findings));
    if (!compat::Contains(Diagnose(*findings), Severity::kDamage, &Diagnosis::severity)) {
      ++only_in_recovery;
    }
  }
  CHECK(only_in_recovery > 0);
}

}  // namespace
}  // namespace rescue::etcd
