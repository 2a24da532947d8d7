// The engine on a real survivor in a folder.
#include "tui/engine.h"

#include <poll.h>

#include <catch2/catch_test_macros.hpp>
#include <fstream>

#include "rescue/live/local/this_node.h"
#include "tests/support/fixtures.h"

namespace rescue::tui {
namespace {

struct Survivor : rescue::testing::Unpacked {
  Survivor() : Unpacked("3516-leader") {}
  Place place() const { return {data(), "", ""}; }
};

// Everything up to the end of the task.
Finished Do(Engine& engine, Task task, std::vector<session::Stage>& stages) {
  engine.Start(std::move(task));
  while (true) {
    pollfd wait{engine.fd(), POLLIN, 0};
    REQUIRE(::poll(&wait, 1, 60000) == 1);
    for (auto& report : engine.Take()) {
      if (auto* stage = std::get_if<StageEnded>(&report)) stages.push_back(stage->stage.stage);
      if (auto* finished = std::get_if<Finished>(&report)) return std::move(*finished);
    }
  }
}

RunTask LookAt(Place place) {
  RunTask task{session::Command::kPlan, std::move(place), {}, {}};
  task.change.recommend = true;
  return task;
}

TEST_CASE("ShutdownDoesNotWaitForTheEndOfTheBoot") {
  const rescue::testing::TemporaryDirectory run;
  Engine engine(live::ThisNode());
  const auto start = std::chrono::steady_clock::now();
  engine.Start(FindTask{{}, false, (run.path() / "booted").string()});
  engine.Shutdown();
  // The scan's own timeout is two minutes.
  CHECK(std::chrono::steady_clock::now() - start < std::chrono::minutes(1));
  const auto reports = engine.Take();
  REQUIRE(reports.size() == 1);
  const Status& status = std::get<Finished>(reports.front()).status;
  REQUIRE_FALSE(status);
  CHECK(status.error().code == "machine-not-ready");
}

TEST_CASE("AnEngineRunsTheWholeWayOneTaskAtATime") {
  const Survivor survivor;
  Engine engine(live::ThisNode());
  std::vector<session::Stage> stages;
  const auto look = Do(engine, LookAt(survivor.place()), stages);
  REQUIRE(look.status);
  REQUIRE(look.outcome.advice);
  CHECK(stages.front() == session::Stage::kInspect);
  session::ChangeRequest change;
  change.options = look.outcome.advice->alternatives[*look.outcome.advice->recommended].options;
  const auto plan =
      Do(engine, RunTask{session::Command::kPlan, survivor.place(), change, {}}, stages);
  REQUIRE(plan.status);
  change.confirmed_plan = std::string(64, '0');
  const auto stale =
      Do(engine, RunTask{session::Command::kApply, survivor.place(), change, {}}, stages);
  REQUIRE_FALSE(stale.status);
  CHECK(stale.status.error().code == "plan-stale");
  change.confirmed_plan = plan.outcome.plan->fingerprint;
  const auto applied =
      Do(engine, RunTask{session::Command::kApply, survivor.place(), change, {}}, stages);
  REQUIRE(applied.status);
  CHECK(applied.outcome.applied);
  const auto undone =
      Do(engine, RunTask{session::Command::kUndo, survivor.place(), {}, {}}, stages);
  REQUIRE(undone.status);
  CHECK(undone.outcome.undone);
}

TEST_CASE("ARestoreWithNewIdsGivesThePlanThatWasConfirmed") {
  const Survivor survivor;
  Engine engine(live::ThisNode());
  std::vector<session::Stage> stages;
  const auto look = Do(engine, LookAt(survivor.place()), stages);
  REQUIRE(look.status);
  // The token was chosen at random once, by the first look.
  session::ChangeRequest change;
  change.options = look.outcome.advice->alternatives.back().options;
  REQUIRE_FALSE(change.options.token.empty());
  const auto plan =
      Do(engine, RunTask{session::Command::kPlan, survivor.place(), change, {}}, stages);
  REQUIRE(plan.status);
  change.confirmed_plan = plan.outcome.plan->fingerprint;
  const auto applied =
      Do(engine, RunTask{session::Command::kApply, survivor.place(), change, {}}, stages);
  REQUIRE(applied.status);
}

TEST_CASE("DisksAreLookedAtOnceTheMachineIsReady") {
  const rescue::testing::TemporaryDirectory run;
  const std::string ready = (run.path() / "closed").string();
  Engine engine(live::ThisNode());
  // What it then finds on this machine is not the question, but it is a disk of no kind.
  engine.Start(FindTask{{(run.path() / "no-such-disk").string()}, false, ready});
  pollfd wait{engine.fd(), POLLIN, 0};
  CHECK(::poll(&wait, 1, 200) == 0);
  const std::ofstream closed(ready);
  REQUIRE(::poll(&wait, 1, 60000) == 1);
  const auto reports = engine.Take();
  const auto* finished = std::get_if<Finished>(&reports.back());
  REQUIRE(finished != nullptr);
  REQUIRE_FALSE(finished->status);
  CHECK(finished->status.error().code != "machine-not-ready");
}

TEST_CASE("TwoSurvivorsAreCompared") {
  const Survivor one;
  const Survivor two;
  Engine engine(live::ThisNode());
  std::vector<session::Stage> stages;
  const auto compared = Do(engine, ExamineTask{{one.place(), two.place()}, {}}, stages);
  REQUIRE(compared.status);
  REQUIRE(compared.examined.size() == 2);
  for (const Examined& examined : compared.examined) {
    CHECK(examined.data.hash);
    CHECK(examined.proposal);
  }
}

TEST_CASE("AFailureIsReportedAndTheNextTaskRuns") {
  Engine engine(live::ThisNode());
  std::vector<session::Stage> stages;
  const auto look = Do(engine, LookAt({"/nowhere/etcd", "", ""}), stages);
  REQUIRE_FALSE(look.status);
  const Survivor survivor;
  CHECK(Do(engine, LookAt(survivor.place()), stages).status);
}

TEST_CASE("AReportIsSavedAsTextAndJson") {
  const rescue::testing::TemporaryDirectory directory;
  Engine engine(live::ThisNode());
  std::vector<session::Stage> stages;
  const std::string path = (directory.path() / "report").string();
  for (const auto* text : {"first", "second"}) {
    REQUIRE(Do(engine, SaveTask{path, std::nullopt, text, "{}"}, stages).status);
  }
  CHECK(AsText(rescue::testing::ReadFileBytes(path + ".txt")) == "second");
  CHECK(AsText(rescue::testing::ReadFileBytes(path + "-2.txt")) == "first");
  CHECK_FALSE(Do(engine, SaveTask{"/nowhere/at/all", std::nullopt, "", ""}, stages).status);
}

}  // namespace
}  // namespace rescue::tui
