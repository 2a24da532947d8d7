#include "tui/model.h"

#include "tui/steps_testing.h"

namespace rescue::tui {
namespace {

using testing::Confirm;
using testing::FocusedChoice;
using testing::kSecret;
using testing::Says;
using testing::Story;
using testing::ToConfirm;
using testing::ToDisks;
using testing::ToDone;
using testing::ToSecret;
using testing::ToSettings;
using testing::ToSituation;

TEST_CASE("TheMainSceneHasFiveScreensAndEndsWithWhatToDoNext") {
  Story story;
  ToDone(story);
  const View view = Show(story.model);
  CHECK(view.step == 5);
  CHECK(view.steps == 5);
  CHECK(view.body.front().text == "The changes were written and verified; safe to boot: yes.");
  CHECK(view.body.at(1).text ==
        "control-plane000001 was rescued on /dev/vdb (serial vol0a1b2c3d4e5f6a7bb).");
  CHECK(std::ranges::any_of(view.body, [](const Line& line) {
    return line.style == Style::kCommand && line.text == "constellation recover";
  }));
  CHECK(Says(story.model, "safe to boot: yes"));
  CHECK(FocusedChoice(story.model) == "Power off");

  SECTION("scrolling does not move the focus") {
    story.model.page = 5;
    story.model.body_rows = 15;
    for (const auto* key : {"pgdn", "right", "end", "j", "left", "k"}) {
      story.Press(key);
      CHECK(FocusedChoice(story.model) == "Power off");
    }
    CHECK(Show(story.model).scroll == 6);
  }
  SECTION("Enter shows the steps that do not fit before it powers off") {
    story.model.page = 5;
    story.model.body_rows = 12;
    story.others.clear();
    for (const int scroll : {4, 7}) {
      story.Press("enter");
      CHECK(Show(story.model).scroll == scroll);
      CHECK(story.others.empty());
    }
    story.Press("enter");
    CHECK_FALSE(story.others.empty());
  }
  SECTION("undo asks for a word, and for the secret again") {
    story.Choose("More");
    story.Choose("Undo");
    story.Press("enter");
    CHECK(story.model.screen == Screen::kConfirm);
    Confirm(story);
    CHECK(story.model.screen == Screen::kSecret);
    story.Unlock(kSecret);
    story.Work();
    CHECK(Says(story.model, "Undone: "));
  }
}

TEST_CASE("TwoIntactMembersOfThreeNeedNoRescue") {
  Story story({"older", "newer"});
  ToSituation(story);
  CHECK(Says(story.model, "No rescue is needed"));
  CHECK(FocusedChoice(story.model).starts_with("Yes: power off"));
  CHECK(ExitCodeOf(story.model) == 0);
  story.Choose("No: recover control-plane000001");
  CHECK(Says(story.model, "Are control-plane000000 and control-plane000002 switched off"));
  story.Choose("Yes: recover");
  CHECK(Says(story.model, "on /dev/vdc"));
  CHECK_FALSE(Says(story.model, "Lost"));
}

TEST_CASE("ADiskWhoseMarkWasClearedIsMentionedBeforeTheWriteAndKeptAfterIt") {
  Story story({"older", "newer"});
  ToDisks(story);
  story.Press("up");
  story.Press(" ");
  story.Press("down");
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  story.Press("enter");
  CHECK(Says(story.model, "/dev/vdc was not compared"));
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "First take snapshots of the other disks"));
}

TEST_CASE("ADiskThatIsAttachedLaterAppearsByItself") {
  Story story;
  ToDisks(story);
  SeeDevices(story.model, {"/dev/vdb"});
  CHECK(Tick(story.model).empty());
  SeeDevices(story.model, {"/dev/vdb", "/dev/vdc"});
  const Effects effects = Tick(story.model);
  REQUIRE(effects.size() == 1);
  CHECK(std::holds_alternative<FindTask>(std::get<StartTask>(effects.front()).task));
}

TEST_CASE("TheScanOutlastsASlowBoot") {
  Story story;
  story.Begin();
  story.FailNext({ErrorKind::kOther, "machine-not-ready", "cannot scan for disks"});
  story.Work();
  CHECK(Says(story.model, "not finished booting"));
  story.Work();
  CHECK(FocusedChoice(story.model) == "Continue");
}

TEST_CASE("ChoosingTheOlderDiskStatesTheLossAndNeedsAnotherWord") {
  Story story({"older", "newer"});
  ToSituation(story);
  story.Choose("Other repairs");
  story.Choose("Work on /dev/vdb");
  story.Press("enter");
  CHECK(Says(story.model, "80 objects that only control-plane000001 on /dev/vdc has"));
  const int started = story.started;
  story.Type("rescue");
  story.Press("enter");
  CHECK(story.started == started);
  CHECK(Says(story.model, "You did not type accept"));
}

TEST_CASE("TheChoiceForAFullDatabaseSaysThatItCompacts") {
  Story story({"full"});
  ToSituation(story);
  CHECK(FocusedChoice(story.model).ends_with("and compact it"));
  story.Press("enter");
  Confirm(story);
  story.Work();
  REQUIRE(story.model.result_status);
  CHECK(story.model.result.plan->database.compaction);
}

TEST_CASE("ABackupThatWasFoundIsRestoredOntoAnEmptiedDisk") {
  Story story({"emptied", "backup"});
  ToDisks(story);
  story.Choose("Restore a backup");
  story.Unlock(kSecret);
  story.Work();
  CHECK(FocusedChoice(story.model) == "/etcd-snapshot.db on /dev/vdc");
  story.Press("enter");
  CHECK(std::get<RunTask>(story.task()).change.source.name() == "/dev/vdc:/etcd-snapshot.db");
  story.Work();
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "written and verified"));
}

TEST_CASE("ABackupElsewhereIsNamedInTheSettings") {
  Story story;
  ToSituation(story);
  story.Choose("Restore a backup");
  story.Choose("Type the location");
  CHECK_FALSE(Says(story.model, "store-secret"));
  story.Type("s3://backups/etcd-main");
  CHECK(story.model.form.request.change.source.name() == "s3://backups/etcd-main");
  // How to get there is asked now.
  CHECK(Says(story.model, "store-secret"));
}

TEST_CASE("GoingBackKeepsTheKey") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  story.Press("enter");
  story.Work();
  story.Press("enter");
  story.Press("esc");
  CHECK(story.model.screen == Screen::kSituation);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kDisks);
  story.Press("enter");
  CHECK_FALSE(std::get<ExamineTask>(story.task()).secret);
  CHECK(story.others.empty());
  story.Work();
  // Starting over wipes it, and the TPM does not release it twice.
  story.Press("ctrl-c");
  story.Choose("Start over");
  story.Work();
  story.Press("enter");
  CHECK(Says(story.model, "again, reboot first"));
  CHECK_FALSE(Says(story.model, "Use the secret in"));
}

TEST_CASE("SealingNeedsTheSamePinTwiceUnlessSecureBootIsOn") {
  Story story;
  story.model.setup.tpm = true;
  ToDisks(story);
  story.Choose("Seal a secret");
  story.Unlock(kSecret);
  std::string pin = "4815";
  SECTION("with Secure Boot") {
    story.model.setup.secure_boot = true;
    story.Press("enter");
    pin = "";
  }
  SECTION("without") {
    story.Press("enter");
    CHECK(story.model.step == SecretStep::kNewPin);
    story.Unlock("4815");
    story.Unlock("4816");
    CHECK(Says(story.model, "do not match"));
    story.Unlock("4815");
    story.Unlock("4815");
  }
  Confirm(story);
  const auto& task = std::get<SealTask>(story.task());
  CHECK(AsText(task.pin.Reveal()) == pin);
  CHECK(AsText(task.secret.typed.Reveal()).starts_with(kSecret));
  CHECK(task.disks.size() == 1);
}

TEST_CASE("LeavingRightAfterTheSecretWasTypedStartsNothing") {
  Story story;
  ToSecret(story);
  story.Type(kSecret);
  story.Press("enter");
  story.Press("ctrl-c");
  REQUIRE(story.model.overlay == Overlay::kMenu);
  story.model.now += 1000;
  CHECK(Tick(story.model).empty());
}

TEST_CASE("EnterAloneNeverConfirms") {
  Story story;
  ToConfirm(story);
  const int started = story.started;
  for (int i = 0; i < 5; ++i) story.Press("enter");
  story.Type("nope");
  story.Press("enter");
  CHECK(story.started == started);
  CHECK(Says(story.model, "Nothing was written"));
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
  // The same repair again keeps what was typed.
  CHECK(story.model.form.typed["peer-url"] == "https://10.9.8.7:2380");
  story.Choose("Continue");
  story.Work();
  REQUIRE(story.model.screen == Screen::kConfirm);
  const auto& plan = *story.model.proposal->outcome.plan;
  CHECK(plan.cluster.survivor.peer_urls == std::vector<std::string>{"https://10.9.8.7:2380"});
  CHECK(plan.database.revision_after == plan.database.revision_before + 1000);
  // Another repair begins with what the disk says.
  story.Press("esc");
  story.Press("esc");
  story.Choose("Use new IDs");
  CHECK(story.model.form.typed.empty());
}

TEST_CASE("AWrongSettingIsReportedWhileItIsTypedAndStopsThePlan") {
  Story story;
  ToSettings(story);
  story.Press("ctrl-u");
  story.Type("http://localhost:2380");
  CHECK(Says(story.model, "cannot reach a loopback address"));
  const int started = story.started;
  story.Choose("Continue");
  CHECK(story.started == started);
  CHECK(Show(story.model).focus == 0);
}

TEST_CASE("TheMenuHasEveryFunctionKeyAndItsDefaultChangesNothing") {
  Story story;
  story.model.setup.appliance = false;
  ToConfirm(story);
  for (const auto* key : {"f10", "ctrl-c"}) {
    story.Press(key);
    CHECK(story.model.overlay == Overlay::kMenu);
    story.Press("enter");
    CHECK(story.model.overlay == Overlay::kNone);
  }
  story.Press("ctrl-c");
  for (const auto* label : {"Help", "Log", "Line mode"}) CHECK(Says(story.model, label));
  story.Choose("Details");
  CHECK(story.model.overlay == Overlay::kDetails);
  story.Press("esc");
  CHECK(story.model.screen == Screen::kConfirm);
  story.Press("ctrl-c");
  story.Press("ctrl-c");
  CHECK(std::get<Leave>(story.others.back()).exit_code == static_cast<int>(ErrorKind::kRefused));
}

TEST_CASE("ALetterIsNeverACommand") {
  Story story;
  ToSituation(story);
  const std::string before = testing::TextOf(Show(story.model));
  story.Type("abcdefghijklmnopqrstuvwxyz");
  CHECK(testing::TextOf(Show(story.model)) == before);
  CHECK(story.others.empty());
}

TEST_CASE("StoppingATaskStaysOnTheScreen") {
  Story story;
  ToSecret(story);
  story.Unlock(kSecret);
  REQUIRE(story.model.work.running);
  story.Press("esc");
  CHECK(Says(story.model, "will go back"));
  story.Work();
  CHECK(story.model.screen == Screen::kSecret);
  CHECK_FALSE(story.model.work.running);
}

TEST_CASE("AnApplyCannotBeLeft") {
  Story story;
  ToConfirm(story);
  Confirm(story);
  for (const auto* key : {"esc", "enter", "ctrl-c", "f10", "left"}) {
    story.Press(key);
    CHECK(story.model.work.running);
    CHECK(story.model.overlay == Overlay::kNone);
    CHECK_FALSE(story.model.work.abandoned);
  }
  story.Press("f2");
  CHECK(story.model.overlay == Overlay::kLog);
}

TEST_CASE("TheConfirmedPlanIsTheOneThatIsApplied") {
  Story story;
  ToConfirm(story);
  // Something else would come out now.
  story.model.proposal->change.confirmed_plan = std::string(64, '0');
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "FAILED (exit code 7)"));
  CHECK(story.model.result_status.error().code == "plan-stale");
}

}  // namespace
}  // namespace rescue::tui
