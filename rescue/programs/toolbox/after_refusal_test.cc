#include "rescue/programs/toolbox/after_refusal.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/plan/plan_testing.h"

namespace rescue::cli {
namespace {

class RefusalScene {
 public:
  explicit RefusalScene(std::string_view code) : error(ErrorKind::kRefused, code, "refused") {
    words.next = {"plan DIR", "apply DIR", "undo DIR", "report DIR", "next DIR"};
    words.without = [](const char* verb, std::span<const CommandOption>) {
      return std::string(verb) + " DIR";
    };
  }

  RefusedCommand refused() const { return {command, words, has_prompt, outcome, error}; }
  WholeCommand& Add(CommandOption option) {
    commands.emplace_back().options = {std::move(option)};
    return commands.back();
  }
  std::string Text() const {
    std::string text;
    for (const auto& line : LinesAfterRefusal(refused(), commands))
      text += fmt::format("[{}] {}\n", line.label, line.text);
    return text;
  }

  session::Command command = session::Command::kApply;
  RescueWords words;
  bool has_prompt = false;
  session::Outcome outcome;
  Error error;
  std::vector<WholeCommand> commands;
};

TEST_CASE("OnlyAWriteWithoutAPromptGetsYes") {
  RefusalScene scene("log-nearby");
  CHECK(MayOptionsHelp(scene.refused()));
  CHECK(scene.Text().empty());
  scene.Add({"--wal-dir", "/my wal"});
  CHECK(scene.Text() == "[next] apply DIR --wal-dir '/my wal' --yes\n");
  scene.has_prompt = true;
  CHECK(scene.Text() == "[next] apply DIR --wal-dir '/my wal'\n");
  scene.has_prompt = false;
  scene.command = session::Command::kPlan;
  CHECK(scene.Text() == "[next] plan DIR --wal-dir '/my wal'\n");
}

TEST_CASE("ACommandThatAcceptsALossOrARiskIsNeverBehindNext") {
  RefusalScene loss("loss-not-accepted");
  loss.Add({"--accept-loss"}).accepts_loss = true;
  CHECK(loss.Text() == "[override] apply DIR --accept-loss --yes\n");

  RefusalScene names("no-name");
  names.Add({"--name", "a"});
  names.Add({"--name", "b"}).overrides = true;
  CHECK(names.Text() ==
        "[override] choose the command that names this node's etcd member:\n"
        "[] apply DIR --name a --yes\n[] apply DIR --name b --yes\n");

  RefusalScene unconfirmed("not-confirmed");
  CHECK(unconfirmed.Text() == "[next] apply DIR --yes\n");
  unconfirmed.words.places.request.change.options.accept_loss = true;
  CHECK(unconfirmed.Text() == "[override] apply DIR --yes\n");
}

TEST_CASE("ARefusedDryRunStaysADryRun") {
  RefusalScene scene("members-answer");
  scene.command = session::Command::kPlan;
  scene.error.steps = {{.sentence = "stop etcd on every member"}, {.command = "restore"}};
  CHECK(scene.Text().ends_with("] apply DIR\n"));
  scene.words.is_dry_run = true;
  CHECK(scene.Text().ends_with("] apply DIR --dry-run\n"));
}

TEST_CASE("AnObstacleComesBeforeTheCommand") {
  RefusalScene scene("no-name");
  scene.Add({"--name", "a"}).first = Error(ErrorKind::kRefused, "in-use", "etcd runs", "stop it");
  CHECK(scene.Text() == "[also] etcd runs\n[first] stop it\n[next] apply DIR --name a --yes\n");
}

TEST_CASE("ExpiredCertificatesAreFollowedByTheirRenewal") {
  RefusalScene scene("certificates-ended");
  scene.error.steps = {{"renew"}};
  scene.outcome.diagnosis.emplace().causes = {{.summary = "Expired.", .steps = {{"renew"}}}};
  CHECK(scene.Text() == "[next] renew\n");
  scene.Add({"--accept", "certificates-ended"}).overrides = true;
  CHECK(scene.Text() ==
        "[cause] Expired.\n"
        "[caution] the override loses any data that only the other members have\n"
        "[override] apply DIR --accept certificates-ended --yes\n[next] renew\n");
}

TEST_CASE("AWrittenChangeIsFollowedByUndoUnlessItsDataIsGone") {
  CHECK(RefusalScene("unfinished-journal").Text() == "[next] undo DIR\n");
  CHECK(RefusalScene("already-repaired").Text() == "[next] undo DIR\n");
  RefusalScene scene("promise-broken");
  scene.outcome.applied.emplace();
  CHECK_FALSE(MayOptionsHelp(scene.refused()));
  CHECK(scene.Text() == "[next] undo DIR\n");
  scene.error.code = "ephemeral-data";
  CHECK(scene.Text().empty());
}

TEST_CASE("AGuessedDirectoryIsNamedInTheNextCommand") {
  RefusalScene scene("no-target");
  CHECK(scene.Text().empty());
  scene.words.is_guess = true;
  scene.command = session::Command::kUndo;
  CHECK(scene.Text() == "[next] undo DIR --yes\n");
}

TEST_CASE("APlanThatOverridesACheckNeedsMoreThanConsent") {
  RefusalScene scene("loss-not-accepted");
  WholeCommand& command = scene.Add({"--accept-loss"});
  command.accepts_loss = true;
  session::Outcome planned;
  planned.plan.emplace(etcd::LosslessPlan()).edits.emplace_back(edit::WriteRange{"db", 0, {}});
  command.planned = std::make_shared<session::Outcome>(planned);
  CHECK(LacksOnlyConsent(scene.commands));
  CHECK(LinesForConsent(scene.refused(), command).back().label == "override");
  command.overrides = true;
  CHECK_FALSE(LacksOnlyConsent(scene.commands));
}

}  // namespace
}  // namespace rescue::cli
