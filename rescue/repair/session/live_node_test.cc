// What the pipeline does without a running node, as in the agent.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/live/local/directories.h"
#include "rescue/repair/pipeline/apply_gate.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::session {
namespace {

TEST_CASE("WithoutALiveNodeADataDirectoryIsRefusedAndLeftAlone") {
  const testing::Unpacked unpacked("3614-leader");
  const auto before = testing::TreeOf(*unpacked.Files());
  Request request;
  request.command = GENERATE(Command::kDiagnose, Command::kPlan, Command::kApply, Command::kUndo);
  request.data_directory = unpacked.data();
  Observer silent;
  Outcome outcome;
  const Status done = Run(request, silent, outcome);
  REQUIRE_FALSE(done);
  CHECK(done.error().code == "no-target");
  CHECK(testing::TreeOf(*unpacked.Files()) == before);
}

TEST_CASE("WithoutALiveNodeTheOtherMembersAreListedAndUnknown") {
  const testing::Unpacked unpacked("3614-leader");
  const datadir::Target target = live::OpenDirectory(unpacked.data(), "").value();
  ApplyGate gate;
  const auto observed = gate.Observe(Request(), target, {});
  REQUIRE(observed);
  const causes::Observations& seen = observed->observations;
  CHECK(seen.data.state == causes::DataState::kPresent);
  REQUIRE(seen.others.size() == 2);
  for (const auto& other : seen.others) CHECK(other.reach == causes::Reach::kNotProbed);
}

}  // namespace
}  // namespace rescue::session
