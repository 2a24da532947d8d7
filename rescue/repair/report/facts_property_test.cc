// Renders every combination of a plan's facts, with seeded numbers and causes, as the main screen,
// the full report and JSON do.
#include <catch2/catch_get_random_seed.hpp>
#include <catch2/catch_test_macros.hpp>
#include <random>

#include "rescue/etcd/plan/json.h"
#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/plan_summary.h"
#include "rescue/repair/report/report.h"

namespace rescue::report {
namespace {

enum class DrawnLoss {
  kNothing,
  kBounded,
  kUnbounded,
  kUnknown,
  kV2Keys,
  kOtherDisk,
  kOtherDirectory,
  kStore,
  kCount
};
enum class DrawnMerge { kNone, kExact, kReturnsKeys, kCount };

struct DrawnFacts {
  etcd::Kept::Source source;
  DrawnLoss loss;
  DrawnMerge merge;
  etcd::Risk::Others others;
  int doubt_in_wal;
};

std::vector<DrawnFacts> AllCombinationsOfFacts() {
  constexpr int kLosses = static_cast<int>(DrawnLoss::kCount);
  constexpr int kMerges = static_cast<int>(DrawnMerge::kCount);
  using enum etcd::Kept::Source;
  using enum etcd::Risk::Others;
  std::vector<DrawnFacts> all;
  for (const auto source :
       {kUnchanged, kInterruptedRestore, kDatabase, kWal, kBackup, kBackupAndWal}) {
    for (const auto others : {kHaveNoMore, kWereCompared, kMayHaveMore, kNoneKnown}) {
      for (int i = 0; i < kLosses * kMerges * 4; ++i) {
        all.push_back({source, static_cast<DrawnLoss>(i % kLosses),
                       static_cast<DrawnMerge>(i / kLosses % kMerges), others,
                       i / kLosses / kMerges});
      }
    }
  }
  return all;
}

Outcome OutcomeWith(const DrawnFacts& drawn, std::mt19937& random) {
  using enum DrawnLoss;
  const auto number = [&] { return 1 + random() % 40; };
  Outcome outcome;
  etcd::Plan& plan = outcome.plan.emplace(etcd::LosslessPlan());
  plan.edits = {edit::Remove{"file"}};
  plan.database.lists_again = random() % 2 == 0;
  plan.database.revision_after = number();
  for (auto left = random() % 12; left > 0; --left)
    plan.warnings.emplace_back(std::string(60, 'w'));

  etcd::PlanFacts& facts = plan.facts;
  etcd::Loss& loss = facts.loss;
  facts.kept.source = drawn.source;
  facts.risk.others = drawn.others;
  facts.risk.voters = {{2, "cp-1", {}, {}}, {3, "cp-2", {}, {}}};
  facts.risk.alone_since = random() % 2;
  facts.risk.has_torn_end = drawn.doubt_in_wal == 1;
  facts.risk.unverified_writes = drawn.doubt_in_wal == 2 ? number() : 0;
  facts.risk.has_failed_guards = drawn.doubt_in_wal == 3;

  if (drawn.merge != DrawnMerge::kNone)
    facts.supplied.emplace().taken = {"/registry/secrets/shop/saved"};
  for (auto left = drawn.merge == DrawnMerge::kReturnsKeys ? number() : 0; left > 0; --left) {
    const std::string key = fmt::format("/registry/secrets/shop/returns-{}", left);
    facts.affected_keys.Add(key, etcd::Harm::kUncertain);
    facts.affected_keys.may_be_deleted.insert(key);
    loss.unproven = true;
    loss.keys = ++loss.writes;
  }
  if (drawn.loss == kBounded)
    loss.writes += (random() % 2 == 0 ? loss.entries : loss.records) = number();
  loss.is_unbounded = drawn.loss == kUnbounded;
  loss.unknown = drawn.loss == kUnknown;
  loss.v2_keys = drawn.loss == kV2Keys;
  if (loss.unproven || (!loss.none() && random() % 2 == 0)) facts.counted = loss;
  if (drawn.loss != kNothing && !loss.none()) {
    constexpr auto kKinds = static_cast<unsigned>(etcd::LossCause::Kind::kUnlistedMember) + 1;
    facts.causes.push_back(
        {static_cast<etcd::LossCause::Kind>(random() % kKinds), number(), number(), "evidence"});
  }
  if (drawn.loss == kOtherDisk) {
    facts.on_other_disks = {"2 objects that only cp-1 has"};
    loss.GiveUpBound();
  }
  if (drawn.loss == kOtherDirectory) facts.left_behind = {"2 objects in /old"};
  if (drawn.loss == kStore) facts.store_end = number();
  return outcome;
}

TEST_CASE("NoCombinationOfFactsContradictsItself") {
  std::mt19937 random(Catch::getSeed());
  for (const DrawnFacts& drawn : AllCombinationsOfFacts()) {
    const Outcome outcome = OutcomeWith(drawn, random);
    const auto screen = report::Answer(Command::kPlan, outcome);
    const auto details = Details(outcome);
    const auto document = etcd::ToJson(*outcome.plan);
    std::string text =
        document["kept"].dump() + document["lost"].dump() + document["at_risk"].dump();
    for (const auto* lines : {&screen, &details}) {
      for (const AnswerLine& line : *lines) text += "\n" + line.text.text();
    }
    INFO(text);
    const auto row = [&](const char* label) {
      return std::ranges::find(screen, label, &AnswerLine::label);
    };

    const bool loses = drawn.loss != DrawnLoss::kNothing;
    for (const char* claim : {"every", "nothing", "no loss", "all later", "no acknowledged"})
      REQUIRE_FALSE((loses && text.contains(claim)));
    REQUIRE((row("lost") != screen.end()) == loses);
    REQUIRE(screen.front().text.text().contains("is lost") == loses);
    REQUIRE(compat::Contains(screen, AnswerLine::Weight::kBad, &AnswerLine::weight) == loses);
    REQUIRE((row("may return") != screen.end()) == (drawn.merge == DrawnMerge::kReturnsKeys));
    if (drawn.merge != DrawnMerge::kNone) REQUIRE(row("kept") < row("may return"));
    if (drawn.others == etcd::Risk::Others::kMayHaveMore) {
      REQUIRE(row("at risk") != screen.end());
      REQUIRE(row("at risk")->text.text().contains("cp-1 and cp-2"));
      REQUIRE(compat::Contains(details, "at risk", &AnswerLine::label));
      REQUIRE(document["lost"].dump().contains("cp-1 and cp-2 are at risk"));
    }
    REQUIRE(ToText(screen).size() < 24 + outcome.plan->warnings.size() - 4);  // 4 for the prompt
  }
}

TEST_CASE("APlanThatDoesNotFitTheScreenStillHasEveryWarning") {
  Outcome outcome;
  etcd::Plan& plan = outcome.plan.emplace(etcd::LosslessPlan());
  plan.edits = {edit::Remove{"file"}};
  plan.AddNote("a note");
  for (int i = 0; i < 30; ++i) plan.warnings.emplace_back(fmt::format("number {}", i));
  plan.AddLastingWarning("a lasting one");
  for (const Command command : {Command::kPlan, Command::kApply}) {
    const auto answer = report::Answer(command, outcome);
    for (const Prose& warning : plan.warnings)
      CHECK(std::ranges::count(answer, warning, &AnswerLine::text) == 1);
    CHECK(compat::Contains(ToText(answer), "note      a note"));
  }
}

static_assert(!std::is_default_constructible_v<etcd::Loss>);
static_assert(!std::is_default_constructible_v<etcd::Risk>);
static_assert(!std::is_default_constructible_v<etcd::Plan>);

}  // namespace
}  // namespace rescue::report
