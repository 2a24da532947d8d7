// The screens from Confirm on agree with each other, and with their warnings.
#include "rescue/repair/report/report.h"
#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

std::string BodyOf(const Model& model) {
  View view;
  view.body = Show(model).body;
  return TextOf(view);
}

// Adds two members that are on no disk.
void GrowToFiveMembers(Model& model) {
  for (Examined& examined : model.examined) {
    for (const std::uint64_t number : {4U, 3U}) {
      raftlog::Member& member = examined.others.emplace_back();
      member.id = number;
      member.name = fmt::format("control-plane00000{}", number);
    }
  }
  model.assessment.voters = 5;
}

TEST_CASE("TheStepsOfAnEarlierRescueAreThoseThatFollowedIt") {
  Story story;
  ToDone(story);
  const std::string after_rescue = BodyOf(story.model);
  // A real disk has the report of a Constellation node, and the story's is that of a directory.
  const auto document = report::ToJson(session::Command::kApply, story.model.result, {});
  story.Choose("More");
  story.Choose("Start over");
  story.Work();
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  story.model.examined.front().proposal->outcome.former->document = document;
  story.Choose("Show the steps");
  const auto below_result = [](const std::string& body) { return body.substr(body.find('\n')); };
  CHECK(below_result(BodyOf(story.model)) == below_result(after_rescue));
  CHECK(Says(story.model, "safe to boot: yes"));
}

TEST_CASE("TheLastScreenBeginsWithTheResultAndFits") {
  for (const std::vector<std::string>& disks :
       {std::vector<std::string>{"newer"}, {"full"}, {"emptied", "backup"}}) {
    Story story(disks);
    ToSituation(story);
    while (story.model.screen != Screen::kConfirm) {
      story.Press("enter");
      if (story.model.work.running) story.Work();
    }
    Confirm(story);
    story.Work();
    // Azure's disks are named by a UUID, which takes a second row.
    for (disk::FoundDisk& disk : story.model.disks) disk.serial += " 6ffd4215-12a3-42f6";
    std::vector<raftlog::Member>& removed = story.model.result.plan->cluster.removed;
    for (const std::uint64_t number : {3U, 4U}) {
      if (disks.front() != "newer") break;
      raftlog::Member member = removed.front();
      member.name.back() = static_cast<char>('0' + number);
      removed.push_back(std::move(member));
    }
    std::set<std::string> names = {story.model.result.plan->cluster.survivor.name};
    for (const raftlog::Member& member : removed) names.insert(member.name);
    story.model.names = ShortNames(std::vector{names});
    INFO(TextOf(Show(story.model)));
    CHECK(Show(story.model).body.front().text.starts_with("The changes were written and verified"));
    const Frame frame = Draw(Show(story.model), {24, 80}, "");
    CHECK(frame.page == frame.body_rows);
  }
}

TEST_CASE("WithASealedSecretTheSecretScreenOnlyAsksForEnter") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  CHECK(Show(story.model).fields.empty());
  CHECK(Show(story.model).body.size() == 1);
  CHECK(FocusedChoice(story.model) == "Use the secret in this machine's TPM");
  story.Choose("Use another secret");
  CHECK(Show(story.model).focused_field() != nullptr);
}

TEST_CASE("AfterAnInterruptedWriteEnterUndoesItAndGoesOnToTheRescue") {
  Story story({"newer-interrupted"});
  story.model.setup.tpm = true;
  ToSecret(story);
  story.Press("enter");
  story.Work();
  CHECK(Says(story.model, "rescue interrupted"));
  CHECK_FALSE(Says(story.model, "etcd-rescue undo"));
  story.Press("enter");
  Confirm(story);
  story.Work();
  CHECK(story.others.empty());  // no key was wiped
  story.Work();
  CHECK(Says(story.model, "has to be repeated"));
  story.Press("enter");
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "written and verified"));
}

TEST_CASE("AnInterruptedDiskIsUndoneBeforeItIsCompared") {
  Story story({"older", "newer-interrupted"});
  ToSituation(story);
  CHECK(FocusedChoice(story.model) == "Undo the rescue that was interrupted");
  story.Press("enter");
  Confirm(story);
  story.Work();
  story.Work();
  CHECK(Says(story.model, "Starting them loses nothing"));
}

TEST_CASE("AMemberWhoseDiskIsHereMustBeSwitchedOffTooButIsNotAtRisk") {
  Story story({"older", "newer"});
  ToSituation(story);
  story.Choose("No: recover");
  CHECK(Says(story.model, "Are control-plane000000 and control-plane000002 switched off"));
  story.Press("enter");
  CHECK(
      Says(story.model, "control-plane000000 and control-plane000002, which must be switched off"));
  CHECK(Says(story.model, "At risk no acknowledged write"));
  GrowToFiveMembers(story.model);
  CHECK(
      Says(story.model, "only control-plane000002, control-plane000003 and control-plane000004\n"));
}

TEST_CASE("TheQuorumScreenNamesTheNodesAndFitsWithFiveMembers") {
  Story story({"older", "newer", "third"});
  ToSituation(story);
  GrowToFiveMembers(story.model);
  INFO(TextOf(Show(story.model)));
  CHECK(Says(story.model, "start control-plane000000 (serial vol0a1b2c3d4e5f6a7bb), "));
  CHECK(Says(story.model, "constellation recover\n"));
  CHECK(Says(story.model, "control-plane000003 and control-plane000004 are lost, remove them"));
  const Frame frame = Draw(Show(story.model), {24, 80}, "");
  CHECK(frame.page == frame.body_rows);
}

TEST_CASE("NoStepStartsANodeFromADiskThatIsNotSafeToBoot") {
  const report::BootSafety unsafe = {.answer = report::BootSafety::Answer::kNo,
                                     .because = {"node_state.json is missing"}};
  Story rescued;
  ToDone(rescued);
  rescued.model.result.disk->boot = unsafe;
  Story quorum({"older", "newer"});
  ToSituation(quorum);
  quorum.model.examined.front().look.disk->boot = unsafe;
  for (const Story* story : {&rescued, &quorum}) {
    INFO(TextOf(Show(story->model)));
    CHECK(Says(story->model, "NOT SAFE TO BOOT"));
    CHECK(Says(story->model, "Do not boot from"));
    for (const char* words : {"Start the node", "start them", "recover\n", "delete the VM"}) {
      CHECK_FALSE(Says(story->model, words));
    }
  }
}

TEST_CASE("ARestoreBesideAnIntactDiskIsAdvisedAgainstAndAsksForItsTarget") {
  Story story({"newer", "emptied", "backup"});
  ToDisks(story);
  story.Choose("Restore a backup");
  story.Unlock(kSecret);
  story.Work();
  CHECK(Says(story.model, "A restore is not advised: /dev/vdb still has etcd data"));
  story.Choose("Restore a backup");
  CHECK(FocusedChoice(story.model).starts_with("/dev/vdc"));
  story.Press("enter");
  SECTION("going on") {
    story.Press("enter");
    CHECK(std::get<RunTask>(story.task()).place.disk == "/dev/vdc");
    story.Work();
    CHECK(Says(story.model, "that only control-plane000001 on /dev/vdb has"));
    CHECK(Says(story.model, "Type accept"));
  }
  SECTION("going back") {
    story.Press("esc");
    story.Press("esc");
    CHECK(FocusedChoice(story.model).starts_with("Yes: recover control-plane000001"));
  }
}

TEST_CASE("ARestoreThatTheSealedSecretMayNotDoOffersToEnterTheMasterSecret") {
  Story story({"emptied", "backup"});
  story.model.setup.tpm = true;
  ToSecret(story);
  story.Press("enter");
  story.Work();
  story.Press("enter");
  story.Press("enter");
  story.FailNext({ErrorKind::kRefused, "own-data-only", "refusing to restore a backup"});
  story.Work();
  CHECK(FocusedChoice(story.model) == "Enter the master secret");
  story.Press("enter");
  story.Unlock(kSecret);
  CHECK(std::get<ExamineTask>(story.task()).replaces_keys);
  story.Work();
  CHECK(FocusedChoice(story.model) == "/etcd-snapshot.db on /dev/vdc");
}

TEST_CASE("TheMenuRemembersARescueAfterStartingOver") {
  Story story;
  ToDone(story);
  CHECK(IsClaimed(story.model));
  story.Choose("More");
  story.Choose("Start over");
  story.Work();
  CHECK_FALSE(IsClaimed(story.model));
  (void)Do(story.model, Action::kMenu);
  CHECK(Says(story.model, "changes stay in place"));
}

}  // namespace
}  // namespace rescue::tui::testing
