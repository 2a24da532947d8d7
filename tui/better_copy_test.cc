// The wizard's defaults never discard the better copy.
#include <catch2/generators/catch_generators.hpp>

#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

std::string WordToType(const Story& story) { return Show(story.model).fields.at(0).words.front(); }

TEST_CASE("ALockedDiskIsUnlockedByDefaultAndOtherwiseNeedsConsent") {
  Story story({"older", "newer"});
  story.locked = "/dev/vdc";
  ToSituation(story);
  CHECK(FocusedChoice(story.model) == "Enter another secret, for the locked disk");
  SECTION("unlocking it") {
    story.locked.clear();
    story.Press("enter");
    story.Unlock(kSecret);
    story.Work();
    CHECK(Says(story.model, "Starting them loses nothing"));
  }
  SECTION("going on without it") {
    story.Choose("Yes: recover");
    CHECK(Says(story.model, "any newer writes of /dev/vdc (it is locked)"));
    CHECK(WordToType(story) == "accept");
    Confirm(story);
    story.Work();
    const std::string text = TextOf(Show(story.model));
    CHECK(text.find("First take snapshots of the other disks") < text.find("delete the VM"));
  }
}

TEST_CASE("ADiskThatIsAttachedAfterTheComparisonIsComparedByDefault") {
  Story story({"older", "newer"});
  ToDisks(story);
  story.model.disks.erase(story.model.disks.begin() + 1);
  story.model.marks.erase(story.model.marks.begin() + 1);
  story.model.devices = {"/dev/vdb"};
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  story.Choose("No, or I am not sure");
  SeeDevices(story.model, {"/dev/vdb", "/dev/vdc"});
  CHECK(FocusedChoice(story.model) == "Compare the new disk");
  story.Choose("Go back");
  CHECK(FocusedChoice(story.model) == "Compare the new disk");
  SECTION("comparing it") {
    story.Press("enter");
    story.Work();
    CHECK(FocusedChoice(story.model) == "Continue, and compare them");
    story.Press("enter");
    story.Unlock(kSecret);
    story.Work();
    CHECK(Says(story.model, "Starting them loses nothing"));
  }
  SECTION("going on without it") {
    story.Choose("Yes: recover");
    CHECK(Says(story.model, "attached after the scan"));
    CHECK(WordToType(story) == "accept");
  }
}

TEST_CASE("AfterAMistakenRescueTheMajorityWithTheNewerWritesIsKept") {
  Story story({"older-rescued", "newer", "third"});
  ToSituation(story);
  CHECK(story.model.assessment.verdict == Verdict::kStartMajority);
  CHECK(std::set(story.model.assessment.majority.begin(), story.model.assessment.majority.end()) ==
        std::set<std::size_t>{1, 2});
  CHECK(Says(story.model, "Starting them loses nothing"));
  CHECK(Says(story.model, "Never start control-plane000000 on /dev/vdb"));
}

TEST_CASE("WhereBothSidesHaveWritesTheOperatorSeesBothLossesAndChooses") {
  Story story({"older-rescued-and-used", "newer", "third"});
  ToSituation(story);
  REQUIRE(story.model.assessment.verdict == Verdict::kEachLoses);
  CHECK(FocusedChoice(story.model).contains("loses 3 keys under after-the-rescue-"));
  SECTION("the majority") {
    story.Press("enter");
    CHECK(story.model.assessment.verdict == Verdict::kStartMajority);
    CHECK(Says(story.model, "3 keys under"));
  }
  SECTION("the rescued member") {
    story.Choose("Keeping control-plane000000");
    CHECK(story.model.chosen().place.disk == "/dev/vdb");
    CHECK(story.model.assessment.majority.empty());
  }
  story.Press("esc");
  CHECK(story.model.assessment.verdict == Verdict::kEachLoses);
}

TEST_CASE("ACorruptMembersWalIsReplayedOnTheIntactDatabaseOfAnOlderOne") {
  Story story({"older", "newer-corrupt"});
  ToSituation(story);
  INFO(TextOf(Show(story.model)));
  CHECK(FocusedChoice(story.model) ==
        "Yes: recover control-plane000001 with the intact database of /dev/vdb");
  story.Press("enter");
  CHECK(WordToType(story) == "rescue");
  Confirm(story);
  story.Work();
  REQUIRE(story.model.result_status);
  CHECK(story.model.result.plan->facts.loss.none());
  CHECK(story.model.result.built->carried_entries >= 80);
}

TEST_CASE("KeysThatMayReturnNeedConsentButAreNotShownAsLost") {
  Story story({"older", "newer-corrupt-gap"});
  ToSituation(story);
  story.Press("enter");
  etcd::PlanFacts& facts = story.model.proposal->outcome.plan->facts;
  facts.affected_keys.Add("key", etcd::Harm::kUncertain);
  facts.affected_keys.may_be_deleted = {"key"};
  facts.loss.unproven = true;
  facts.counted = facts.loss;
  const auto view = Show(story.model);
  const std::string text = TextOf(view);
  INFO(text);
  REQUIRE(text.contains("May return"));
  CHECK(text.find("Kept") < text.find("May return"));
  CHECK_FALSE(compat::Contains(view.body, Style::kBad, &Line::style));
  CHECK(WordToType(story) == "accept");
}

TEST_CASE("WhereTheWalDoesNotReachTheOlderDatabaseThatSuppliesTheLostRecords") {
  Story story({"older", "newer-corrupt-gap"});
  ToSituation(story);
  INFO(TextOf(Show(story.model)));
  CHECK(FocusedChoice(story.model) ==
        "Yes: recover control-plane000001 with records from /dev/vdb");
  story.Press("enter");
  INFO(TextOf(Show(story.model)));
  CHECK(Says(story.model, "every object on /dev/vdc: "));
  CHECK(WordToType(story) == "rescue");
  Confirm(story);
  story.Work();
  REQUIRE(story.model.result_status);
  CHECK(story.model.result.plan->facts.loss.none());
}

TEST_CASE("TheSettingsStartFromTheProposal") {
  Story story({"older", GENERATE("newer-corrupt", "newer-corrupt-gap")});
  ToSettings(story);
  const std::vector<Field> fields = Show(story.model).fields;
  const auto bump = std::ranges::find(fields, "Revision bump", &Field::label) - fields.begin();
  (void)Fill(story.model, static_cast<std::size_t>(bump), "5000");
  story.Choose("Continue");
  story.Work();
  CHECK(WordToType(story) == "rescue");
  Confirm(story);
  CHECK(std::get<RunTask>(story.task()).change.source.name() == "/dev/vdb");
  story.Work();
  REQUIRE(story.model.result_status);
  CHECK(story.model.result.options.bump() == 5000);
  CHECK(story.model.result.plan->facts.loss.none());
}

TEST_CASE("ARepairThatTheSealedSecretHidesMakesTheMasterSecretTheDefault") {
  Story story({"newer-corrupt-gap"});
  story.model.setup.tpm = true;
  story.alter_examined = RefuseMergeWithoutPin;
  ToSecret(story);
  story.Press("enter");
  story.Work();
  CHECK(FocusedChoice(story.model).contains("master secret"));
  story.Press("enter");
  CHECK(FocusedChoice(story.model).empty());  // the field, and not the TPM
  story.Unlock(kSecret);
  CHECK(std::get<ExamineTask>(story.task()).replaces_keys);
}

TEST_CASE("TheDetailsBeginWithTheLossAndNoStepRefersToIt") {
  Story story({"newer-corrupt-gap"});
  ToConfirm(story);
  CHECK(Says(story.model, "old backup"));
  story.Press("f3");
  CHECK(Show(story.model).body.at(0).label == "lost");
  story.Press("esc");
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "1. Never start"));
}

TEST_CASE("ABetterCopyThatWasSetAsideIsGivenUpOnlyOnRequest") {
  const bool is_inside = GENERATE(true, false);
  Story story({is_inside ? "older-around-newer" : "older-beside-newer"});
  ToSituation(story);
  INFO(TextOf(Show(story.model)));
  CHECK(FocusedChoice(story.model).starts_with("Power off"));
  CHECK(Says(story.model, "80 objects"));
  story.Choose("Keep this data anyway");
  story.Work();
  CHECK(WordToType(story) == "accept");
}

TEST_CASE("NoBackupIsTheDefaultAmongThoseOfDifferentClusters") {
  Story story({"emptied", "backups"});
  ToSituation(story);
  SECTION("the node knows one of them") {}
  SECTION("the node knows no member") { story.model.examined.front().known_to_node.clear(); }
  SECTION("only the stranger is there") {
    std::erase_if(story.model.backups, [](const auto& it) { return !it.path.contains("staging"); });
  }
  story.Choose("Restore a backup");
  CHECK(FocusedChoice(story.model) == "Power off, and restore nothing");
}

TEST_CASE("ABackupOfStrangersIsWarnedAboutBeforeItIsRestored") {
  Story story({"newer", "backups"});
  ToSituation(story);
  story.Choose("Restore a backup");
  bool is_stranger = true;
  SECTION("of another cluster") { story.Choose("/staging/etcd-snapshot.db"); }
  SECTION("of this cluster") {
    story.Choose("/etcd-snapshot.db");
    is_stranger = false;
  }
  story.Work();
  REQUIRE(story.model.screen == Screen::kConfirm);
  CHECK(Says(story.model, "this node knows none of its members") == is_stranger);
}

}  // namespace
}  // namespace rescue::tui::testing
