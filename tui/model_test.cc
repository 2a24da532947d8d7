#include "tui/model.h"

#include "tui/steps_testing.h"

namespace rescue::tui {
namespace {

using testing::Continue;
using testing::kSecret;
using testing::Says;
using testing::Story;
using testing::ToDiagnosis;
using testing::ToReview;
using testing::ToSecret;
using testing::ToSettings;

TEST_CASE("TheWholeWayWithLettersEnterAndSpaceOnly") {
  Story story;
  ToReview(story);
  REQUIRE(story.model.screen == Screen::kReview);
  story.Type(story.model.plan.plan->fingerprint.substr(0, 4));
  story.Press("enter");
  CHECK(story.model.screen == Screen::kApply);
  story.Work();
  CHECK(story.model.screen == Screen::kReport);
  CHECK(Says(story.model, "is now a single-member cluster"));
  CHECK(Says(story.model, "written and verified"));
  CHECK(Says(story.model, "safe to boot"));
}

TEST_CASE("TheReviewIsLeftForItsDetailsWithoutAFunctionKey") {
  Story story;
  ToReview(story);
  story.Press("d");
  CHECK(story.model.typed_confirmation == "d");
  story.Press("ctrl-u");
  story.Press("tab");
  story.Press("enter");
  CHECK(story.model.overlay == Overlay::kDetails);
  story.Press("b");
  story.Press("h");
  CHECK(story.model.overlay == Overlay::kHelp);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kReview);
  CHECK(story.model.typed_confirmation.empty());
}

TEST_CASE("LeavingRightAfterTheSecretWasTypedStartsNothing") {
  Story story;
  story.model.setup.appliance = true;
  ToSecret(story);
  story.Press("enter");
  story.Type(kSecret);
  story.Press("enter");
  const int started = story.started;
  story.Press("ctrl-c");
  REQUIRE(story.model.overlay == Overlay::kQuit);
  story.model.now += 1000;
  CHECK(Tick(story.model).empty());
  CHECK(story.started == started);
}

TEST_CASE("EnterAloneNeverConfirms") {
  Story story;
  ToReview(story);
  const int started = story.started;
  for (int i = 0; i < 5; ++i) story.Press("enter");
  story.Type("nope");
  story.Press("enter");
  CHECK(story.started == started);
  CHECK(story.model.screen == Screen::kReview);
  CHECK(Says(story.model, "Nothing was written"));
}

TEST_CASE("BackFromEveryScreenLeadsToTheOneBeforeItWithNothingLost") {
  Story story;
  ToSettings(story);
  Continue(story);
  story.Work();
  CHECK(story.model.screen == Screen::kReview);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kSettings);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kWays);
  story.Press("b");
  CHECK(story.model.screen == Screen::kDiagnosis);
  story.Press("up");
  story.Press("enter");
  story.Work();
  CHECK(story.model.screen == Screen::kReview);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kDiagnosis);
  story.Press("left");
  CHECK(story.model.screen == Screen::kSecret);
  // The disk's key is forgotten on the way back to where it came from.
  REQUIRE(story.others.size() == 1);
  CHECK(std::holds_alternative<ForgetKeys>(story.others.front()));
  // A letter would begin a secret here.
  story.Press("esc");
  CHECK(story.model.screen == Screen::kDisks);
  CHECK(story.model.marks[0]);
  story.Press("b");
  CHECK(story.model.screen == Screen::kWelcome);
  CHECK(story.model.overlay == Overlay::kNone);
}

TEST_CASE("AnswersThatWereChangedOnTheWayBackCount") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Type("https://10.9.8.7:2380");
  story.Press("tab");
  story.Type("1000");
  story.Press("esc");
  story.Press("enter");
  // The same way again keeps what was typed.
  CHECK(story.model.form.typed["peer-url"] == "https://10.9.8.7:2380");
  Continue(story);
  story.Work();
  REQUIRE(story.model.screen == Screen::kReview);
  const auto& plan = *story.model.plan.plan;
  CHECK(plan.survivor.peer_urls == std::vector<std::string>{"https://10.9.8.7:2380"});
  CHECK(plan.revision_after == plan.revision_before + 1000);
  // Another way begins with what the disk says.
  story.Press("esc");
  story.Press("esc");
  story.Press("down");
  story.Press("enter");
  CHECK(story.model.form.typed.empty());
}

TEST_CASE("AWrongParameterIsSaidWhileItIsTypedAndStopsThePlan") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Type("http://localhost:2380");
  CHECK(Says(story.model, "cannot reach a loopback address"));
  const int started = story.started;
  Continue(story);
  CHECK(story.started == started);
  CHECK(Show(story.model).focus == 0);
}

TEST_CASE("ABackupIsNamedAmongTheSettingsOfARestore") {
  Story story;
  ToSettings(story);
  story.Press("esc");
  story.Press("down");
  story.Press("enter");
  const auto focused = [&]() -> std::string {
    const View view = Show(story.model);
    const auto focus = static_cast<std::size_t>(view.focus);
    return focus < view.fields.size() ? view.fields[focus].label : "";
  };
  for (int i = 0; i < 20 && focused() != "from"; ++i) story.Press("tab");
  REQUIRE(focused() == "from");
  CHECK_FALSE(Says(story.model, "store-secret"));
  story.Type("s3://backups/etcd-main");
  CHECK(story.model.form.request.change.backup.from == "s3://backups/etcd-main");
  // How to get there is asked now.
  CHECK(Says(story.model, "store-secret"));
}

TEST_CASE("LettersGoToTheFieldThatHasTheFocus") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Type("qbhlt");
  CHECK(story.model.form.typed["peer-url"] == "qbhlt");
  CHECK(story.model.screen == Screen::kSettings);
  CHECK(story.model.overlay == Overlay::kNone);
  // Function keys still work, and letters do so on what takes no text.
  story.Press("f1");
  CHECK(story.model.overlay == Overlay::kHelp);
  story.Press("esc");
  story.Press("tab");
  story.Press("tab");
  story.Press("h");
  CHECK(story.model.overlay == Overlay::kHelp);
}

TEST_CASE("QuittingIsAlwaysAskedAndTheSafeAnswerHasTheFocus") {
  Story story;
  ToDiagnosis(story);
  for (const auto* key : {"q", "f10", "ctrl-c"}) {
    story.Press(key);
    CHECK(story.model.overlay == Overlay::kQuit);
    story.Press("enter");
    CHECK(story.model.overlay == Overlay::kNone);
    CHECK(story.model.screen == Screen::kDiagnosis);
  }
  story.Press("ctrl-c");
  story.Press("ctrl-c");
  REQUIRE(story.others.size() == 2);
  CHECK(std::get<Leave>(story.others.back()).exit_code == static_cast<int>(ErrorKind::kRefused));
}

TEST_CASE("StoppingATaskStaysOnTheScreen") {
  Story story;
  ToSecret(story);
  story.Unlock(kSecret);
  REQUIRE(story.model.work.running);
  story.Press("b");
  CHECK(Says(story.model, "will go back"));
  story.Work();
  CHECK(story.model.screen == Screen::kSecret);
  CHECK_FALSE(story.model.work.running);
}

TEST_CASE("AnApplyCannotBeLeft") {
  Story story;
  ToReview(story);
  story.Type(story.model.plan.plan->fingerprint.substr(0, 4));
  story.Press("enter");
  for (const auto* key : {"esc", "b", "q", "ctrl-c", "f10", "left"}) {
    story.Press(key);
    CHECK(story.model.work.running);
    CHECK(story.model.overlay == Overlay::kNone);
    CHECK_FALSE(story.model.work.abandoned);
  }
  // Looking is free.
  story.Press("l");
  CHECK(story.model.overlay == Overlay::kLog);
}

TEST_CASE("WithoutADiskToSaveAReportOnNothingAsksForItsName") {
  Story story;
  story.model.setup.appliance = true;
  ToReview(story);
  story.model.disks.erase(story.model.disks.begin() + 2, story.model.disks.end());
  story.Type(story.model.plan.plan->fingerprint.substr(0, 4));
  story.Press("enter");
  story.Work();
  const View view = Show(story.model);
  CHECK(view.fields.empty());
  CHECK(view.choices.at(static_cast<std::size_t>(view.focus)).label == "Power off");
}

TEST_CASE("UndoAsksForAWordAndForTheSecretAgain") {
  Story story;
  ToReview(story);
  story.Type(story.model.plan.plan->fingerprint.substr(0, 4));
  story.Press("enter");
  story.Work();
  story.Press("u");
  CHECK(story.model.screen == Screen::kReview);
  story.Press("enter");
  CHECK(story.model.screen == Screen::kReview);
  story.Type("undo");
  story.Press("enter");
  CHECK(story.model.screen == Screen::kSecret);
  story.Unlock(kSecret);
  story.Work();
  CHECK(Says(story.model, "Undone: "));
}

TEST_CASE("TheConfirmedPlanIsTheOneThatIsApplied") {
  Story story;
  ToReview(story);
  // Something else would come out now.
  story.model.plan.plan->fingerprint = "abcd" + std::string(60, '0');
  story.Type("abcd");
  story.Press("enter");
  story.Work();
  CHECK(Says(story.model, "FAILED (exit code 7)"));
  CHECK(story.model.result_status.error().code == "plan-stale");
}

TEST_CASE("SeveralSurvivorsAreComparedAndOneIsChosen") {
  Story story;
  story.Press("enter");
  story.Work();
  story.Press(" ");
  story.Press("down");
  story.Press(" ");
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  CHECK(story.model.screen == Screen::kCompare);
  CHECK(Says(story.model, "recommended"));
  story.Press("enter");
  story.Work();
  CHECK(story.model.screen == Screen::kDiagnosis);
  story.Press("b");
  CHECK(story.model.screen == Screen::kCompare);
}

TEST_CASE("EveryFunctionKeyHasALetter") {
  for (const auto& scene : testing::AllScenes()) {
    INFO(scene.name);
    for (const auto& command : scene.view.commands) {
      if (command.function_key != 0) CHECK(command.letter != 0);
    }
  }
}

TEST_CASE("NoTwoCommandsOfAScreenShareAKey") {
  for (const auto& scene : testing::AllScenes()) {
    INFO(scene.name);
    std::string letters;
    for (const auto& command : scene.view.commands) {
      if (command.letter == 0) continue;
      CHECK(letters.find(command.letter) == std::string::npos);
      letters.push_back(command.letter);
    }
  }
}

}  // namespace
}  // namespace rescue::tui
