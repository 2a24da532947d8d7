// Another data directory as the source of a restore: with its own WAL, or as the base for the WAL of
// a newer member whose own database is corrupt.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <filesystem>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/sample.h"

namespace rescue::session::from_member_test {
namespace {

namespace damage = testing::damage;
using testing::Unpacked;

constexpr std::uint64_t kNewWrites = 30;

raftlog::Entry PutAt(std::uint64_t term, std::uint64_t index) {
  std::string put;
  ProtoWriter(put).add_bytes(1, fmt::format("new-{}", index));
  std::string request;
  ProtoWriter(request).add_bytes(etcd::kPutField, put);
  return {term, index, raftlog::EntryType::kNormal, EncodedBytes(request)};
}

// Two copies of one member. The newer one has more writes, and its WAL has been purged.
struct TwoCopies {
  explicit TwoCopies(const std::string& fixture = "3516-leader")
      : older(fixture), newer(fixture), base(etcd::Inspect(*older.Files()).value()) {
    request.data_directory = newer.data();
    request.change.source.SetName(older.data());
    request.change.options.strategy = etcd::Strategy::kRestore;
  }

  // Replaces the newer WAL by one with the entries from `first` to `last`.
  void WriteWal(std::uint64_t first, std::uint64_t last) const {
    const auto files = older.Files();
    const raftlog::Log& log = *base.log;
    raftlog::EntryReader reader(*files, log);
    raftlog::FreshLog fresh;
    fresh.metadata = log.metadata;
    fresh.wire_form = log.wire_form;
    fresh.mark.emplace().index = first - 1;
    for (std::uint64_t index = first; index <= last; ++index) {
      const auto* const entry = log.Find(index);
      fresh.entries.push_back(entry != nullptr ? reader.Read(*entry).value()
                                               : PutAt(log.last_term(), index));
    }
    fresh.mark->term = fresh.entries.front().term;
    fresh.last_state = raftlog::HardState{log.last_term(), 0, last};
    const std::filesystem::path wal = newer.data() + "/member/wal";
    std::filesystem::remove_all(wal);
    std::filesystem::create_directory(wal);
    rescue::testing::WriteFileBytes(wal / raftlog::FormatSegmentName({0, first}),
                                    raftlog::EncodeFreshLog(fresh).value());
  }

  Status Do(Command command) {
    request.live = live::ThisNode();
    request.command = command;
    outcome = {};
    Observer observer;
    return Run(request, observer, outcome);
  }

  std::uint64_t applied() const { return base.ConsistentIndex(); }
  std::uint64_t newest() const { return base.LastIndex() + kNewWrites; }

  Unpacked older;
  Unpacked newer;
  etcd::Findings base;
  Request request;
  Outcome outcome;
};

TEST_CASE("TheWalOfACorruptMemberIsReplayedOnAnOlderMembersDatabase", "[exhaustive]") {
  TwoCopies copies(GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "371-leader-snap"));
  copies.request.change.source.SetName(copies.older.data() +
                                       GENERATE_SAMPLE("", "/member", "/member/snap/db"));
  INFO(copies.request.change.source.name());
  copies.WriteWal(copies.applied() - 5, copies.newest());
  damage::BreakLeaf("key")(*copies.newer.Files());
  const auto before = testing::TreeOf(*copies.older.Files());

  const Status applied = copies.Do(Command::kApply);
  if (!applied) FAIL(applied.error().message);
  CHECK(copies.outcome.plan->facts.loss.none());
  CHECK(etcd::ListKept(*copies.outcome.plan)
            .front()
            .text()
            .contains("all later writes from this member's WAL"));
  const etcd::Findings after = etcd::Inspect(*copies.newer.Files()).value();
  CHECK(after.recovery.cause.empty());
  CHECK(after.ConsistentIndex() == copies.applied());
  CHECK(after.tail.may_write == copies.base.tail.may_write + kNewWrites);
  CHECK(testing::TreeOf(*copies.older.Files()) == before);
}

TEST_CASE("AMemberThatTheCallerHasOpenIsTheBase") {
  TwoCopies copies;
  copies.WriteWal(copies.applied() - 5, copies.newest());
  damage::BreakLeaf("key")(*copies.newer.Files());
  Request look;
  look.live = live::ThisNode();
  look.command = Command::kReadOnlyTask;
  look.data_directory = copies.older.data();
  look.look = [&](const datadir::Target& older) -> Result<std::string> {
    copies.request.change.source = Source::Base("the other disk").ReadFrom(older);
    RETURN_IF_ERROR(copies.Do(Command::kApply));
    return std::string();
  };
  Observer observer;
  Outcome looked;
  const Status applied = Run(look, observer, looked);
  if (!applied) FAIL(applied.error().message);
  CHECK(copies.outcome.plan->facts.loss.none());
  CHECK(copies.outcome.built->carried_entries == copies.newest() - copies.applied());
}

TEST_CASE("AfterAGapTheLossCountsTheEntriesBeyondTheWalOfTheCopy") {
  TwoCopies copies;
  copies.WriteWal(copies.newest() - 9, copies.newest());
  const bool has_database = GENERATE(false, true);
  (has_database ? damage::BreakLeaf("key") : damage::RemoveBackend)(*copies.newer.Files());
  const Status planned = copies.Do(Command::kPlan);
  if (!planned) FAIL(planned.error().message);
  const etcd::Plan& plan = *copies.outcome.plan;
  INFO(etcd::DescribeFacts(plan.facts).lost.front());
  CHECK(plan.wal.carried_entries == copies.base.LastIndex() - copies.applied());
  CHECK(plan.facts.loss.has_upper_bound());
  CHECK(plan.facts.loss.writes == kNewWrites);
  CHECK(etcd::DescribeFacts(plan.facts)
            .lost.front()
            .text()
            .starts_with(fmt::format("up to {} writes", plan.facts.loss.writes)));
  CHECK(compat::Contains(copies.outcome.ways_out, etcd::WayOut::Kind::kRepair,
                         &etcd::WayOut::kind) == has_database);
  CHECK(fmt::format("{}", fmt::join(plan.warnings, "\n")).contains("the WAL is missing entries"));
}

TEST_CASE("ABaseFromAnotherClusterLosesEverything") {
  TwoCopies copies;
  copies.WriteWal(copies.applied() - 5, copies.newest());
  damage::BreakLeaf("key")(*copies.newer.Files());
  const Unpacked stranger("3530-learner");
  copies.request.change.source.SetName(stranger.backend());
  REQUIRE(copies.Do(Command::kPlan));
  CHECK(copies.outcome.plan->wal.carried_entries == 0);
  CHECK(copies.outcome.plan->facts.loss.unknown);
  CHECK(etcd::DescribeFacts(copies.outcome.plan->facts)
            .lost.back()
            .text()
            .starts_with("all data of this member"));
}

TEST_CASE("WritesThatOnlyTheCorruptDatabaseHasAreALoss") {
  TwoCopies copies;
  copies.WriteWal(copies.applied() - 5, copies.base.LastIndex());
  const ub64 ahead(copies.base.LastIndex() + 7);
  damage::Set("meta", "consistent_index",
              std::string(AsText(BytesOf(ahead))))(*copies.newer.Files());
  damage::BreakLeaf("key")(*copies.newer.Files());
  REQUIRE(copies.Do(Command::kPlan));
  CHECK(copies.outcome.plan->facts.loss.entries == 7);
  CHECK(etcd::DescribeFacts(copies.outcome.plan->facts)
            .lost.front()
            .text()
            .starts_with("the writes of 7 or more entries"));
}

TEST_CASE("ACopyBringsItsOwnWalToAMemberThatIsIntactOrOlder") {
  TwoCopies copies;
  if (GENERATE(false, true)) {
    copies.WriteWal(copies.applied() - 5, copies.base.LastIndex() - 1);
    damage::RemoveBackend(*copies.newer.Files());
  }
  const auto before = testing::TreeOf(*copies.older.Files());
  const Status applied = copies.Do(Command::kApply);
  if (!applied) FAIL(applied.error().message);
  const etcd::Findings after = etcd::Inspect(*copies.newer.Files()).value();
  REQUIRE(copies.base.tail.may_write > 0);
  CHECK(after.tail.may_write == copies.base.tail.may_write);
  CHECK(after.backend->revision() > copies.base.backend->revision() + 1'000'000);
  CHECK(testing::TreeOf(*copies.older.Files()) == before);
}

TEST_CASE("ACopyOfAnySurvivorIsRestoredWithTheLossOfItsRepair", "[exhaustive]") {
  TwoCopies copies(GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "3530-learner", "3614-snap",
                                   "371-leader-snap"));
  const int harm = GENERATE(0, 1, 2, 3);
  copies.request.change.options.compact = GENERATE_SAMPLE(0, 1) == 1;
  CAPTURE(copies.older.data(), harm, copies.request.change.options.compact);
  if (harm == 1) damage::BreakLeaf("key")(*copies.older.Files());
  if (harm == 2) damage::RemoveBackend(*copies.older.Files());
  if (harm == 3) std::filesystem::remove_all(copies.older.data() + "/member/wal");
  std::filesystem::remove_all(copies.newer.data() + "/member");
  copies.request.change.options.name = "new";
  copies.request.change.options.peer_urls = {"http://10.0.0.9:2380"};

  const etcd::Findings found = etcd::Inspect(*copies.older.Files()).value();
  etcd::PlanOptions as_survivor = copies.request.change.options;
  as_survivor.token = "token";
  as_survivor.compact = false;
  const etcd::Advice advice = etcd::Advise(*copies.older.Files(), found, as_survivor).value();
  const Status applied = copies.Do(Command::kApply);
  INFO((applied ? "" : applied.error().message));
  REQUIRE(applied.has_value() == advice.recommended.has_value());
  if (!applied) return;
  const etcd::PlanFacts& own = *advice.alternatives[*advice.recommended].facts;
  const etcd::PlanFacts& facts = copies.outcome.plan->facts;
  CHECK(facts.HasCause(etcd::LossCause::Kind::kDamagedCopy) == !own.loss.none());
  CHECK(facts.affected_keys.names == own.affected_keys.names);
  const etcd::Findings after = etcd::Inspect(*copies.newer.Files()).value();
  REQUIRE(after.backend->members.size() == 1);
  CHECK(after.backend->members[0].name == "new");
}

TEST_CASE("AMemberIsNoBackupOfItself") {
  TwoCopies copies;
  copies.request.change.source.SetName(copies.newer.data() + GENERATE("", "/member"));
  const Status refused = copies.Do(Command::kPlan);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == "inside-member");
}

}  // namespace
}  // namespace rescue::session::from_member_test
