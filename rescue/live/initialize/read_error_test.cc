// What could not be read is never taken for damaged, missing or empty: each read of a whole run
// fails, once or for good, and the run ends as planned or in a refusal that names the read error.
#include <catch2/catch_get_random_seed.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/etcd/plan/plan.h"
#include "rescue/live/initialize/validate.h"
#include "rescue/live/local/directories.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/fault_file_system.h"

namespace rescue::unattended {
namespace {

using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;
using testing::TreeOf;
using testing::Unpacked;

constexpr std::string_view kReason = "Input/output error";
// What a failing disk gets before it is believed (base/watched_view.cc).
constexpr std::uint64_t kAttempts = 3;

// Two of all, other ones each time: each is applied, undone and compared some thirty times.
std::vector<std::string> Survivors() {
  constexpr std::array<const char*, 9> kAll = {
      "3423-leader-snap", "3516-leader",  "3614-leader",  "3614-snap",   "371-leader-snap",
      "3423-learner",     "3530-learner", "3614-learner", "371-learner",
  };
  const std::size_t first = Catch::getSeed() % kAll.size();
  return {kAll.at(first), kAll.at((first + 4) % kAll.size())};
}

etcd::PlanOptions RestoreOptions() {
  etcd::PlanOptions options;
  options.strategy = etcd::Strategy::kRestore;
  options.token = "test";
  options.name = "survivor";  // a log that seems to be missing would not be missed
  options.accept_loss = options.accept_cut_tail = true;
  return options;
}

// Some places of all, spread evenly; other ones each time.
std::vector<std::uint64_t> Places(std::uint64_t reads, std::uint64_t most) {
  const std::uint64_t step = reads / most + 1;
  std::vector<std::uint64_t> places;
  for (std::uint64_t at = Catch::getSeed() % step; at < reads; at += step) places.push_back(at);
  return places;
}

Result<etcd::RehearsedPlan> Plan(const FileView& data, const etcd::PlanOptions& options) {
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(data));
  ASSIGN_OR_RETURN(auto plan, etcd::MakePlan(data, findings, options));
  return etcd::Rehearse(data, findings, std::move(plan));
}

TEST_CASE("AReadErrorDuringAnApplyLeavesTheFormerStateOrThePlannedOne") {
  const std::string name = GENERATE(from_range(Survivors()));
  const auto options = GENERATE(etcd::PlanOptions{}, RestoreOptions());
  const Unpacked unpacked(name);
  const auto before = TreeOf(*unpacked.Files());
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const auto plan = Plan(*target.data, options).value().plan();
  const auto apply = [&](FaultScript& script) {
    FaultFileSystem data(*target.data, script);
    return edit::Apply(data, *target.journal.files, target.journal.directory, plan.edits, "test");
  };
  const auto undo = [&] {
    return edit::Undo(*target.data, *target.journal.files, target.journal.directory);
  };
  FaultScript counted;
  REQUIRE(apply(counted));
  REQUIRE(undo());
  for (const std::uint64_t at : Places(counted.reads, 15)) {
    INFO(name << ", " << etcd::Name(options.strategy) << ", read " << at << " of "
              << counted.reads);
    FaultScript script = {.fail_read_at = at};
    const auto applied = apply(script);
    if (applied) {
      REQUIRE(undo());
    } else {
      CHECK(applied.error().message.find(kReason) != std::string::npos);
    }
    REQUIRE(TreeOf(*unpacked.Files()) == before);
  }
}

TEST_CASE("InitializeNeverRestoresForAReadError") {
  const std::string name = GENERATE(from_range(Survivors()));
  const auto validation = GENERATE(Validation::kSanity, Validation::kFull);
  const Unpacked unpacked(name);
  const auto files = unpacked.Files();
  datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  const auto validate = [&](FaultScript& script) {
    auto real = std::exchange(target.data, std::make_unique<FaultFileSystem>(*files, script));
    const DirectoryState state = ValidateTarget(target, {}, validation).verdict.state;
    target.data = std::move(real);
    return state;
  };
  FaultScript counted;
  REQUIRE(validate(counted) == DirectoryState::kValid);
  FaultScript always = {.fail_read_at = 0, .failing_reads = 1'000'000};
  CHECK(validate(always) == DirectoryState::kUnknown);
  for (const std::uint64_t at : Places(counted.reads, 10)) {
    INFO(name << ", read " << at << " of " << counted.reads);
    FaultScript once = {.fail_read_at = at};
    CHECK(validate(once) == DirectoryState::kValid);
    FaultScript lasting = {.fail_read_at = at, .failing_reads = kAttempts};
    const DirectoryState state = validate(lasting);
    CHECK((state == DirectoryState::kValid || state == DirectoryState::kUnknown));
  }
}

}  // namespace
}  // namespace rescue::unattended
