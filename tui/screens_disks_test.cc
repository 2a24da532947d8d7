// Disks that are read-only, or copies of each other.
#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

void MakeIndistinguishable(disk::FoundDisk& disk) {
  disk.luks_uuid = disk.inside.uuid = "618e513a-5339-405f-a065-722c785149fb";
  disk.serial.clear();
}

TEST_CASE("AReadOnlyDiskIsMarkedAndNeverReachesConfirm") {
  Story story({"newer", "backup"});
  story.alter_disk = [](disk::FoundDisk& disk) { disk.read_only = true; };
  ToDisks(story);
  CHECK(Says(story.model, "READ-ONLY"));
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  CHECK(FocusedChoice(story.model) == "Scan again");
  SECTION("a repair") { story.Choose("Yes:"); }
  SECTION("a restore") {
    story.Choose("Restore a backup");
    story.Press("enter");
    story.Work();
  }
  CHECK(story.model.screen != Screen::kConfirm);
  CHECK(Says(story.model, "Attach it again as read-write"));
}

TEST_CASE("ASlowScanShowsItsSeconds") {
  testing::Story story;
  story.Begin();
  CHECK_FALSE(Show(story.model).gauge);
  story.model.now += 6000;
  CHECK(Show(story.model).gauge.value().text.ends_with("6 s elapsed"));
}

TEST_CASE("ADiskThatWasAttachedAgainAsReadWriteNeedsNoSecondSecret") {
  Story story;
  story.alter_disk = [](disk::FoundDisk& disk) { disk.read_only = true; };
  ToSituation(story);
  story.alter_disk = nullptr;
  story.Press("enter");
  story.Work();
  story.Press("enter");
  story.Work();
  story.Press("enter");
  CHECK(story.model.screen == Screen::kConfirm);
}

TEST_CASE("OfTwoEqualCopiesTheWritableOneIsRescuedAndNamed") {
  Story story({"newer", "newer"});
  story.alter_disk = [](disk::FoundDisk& disk) {
    MakeIndistinguishable(disk);
    disk.read_only = disk.path == "/dev/vdb";
  };
  ToDisks(story);
  CHECK(Says(story.model, "a copy of /dev/vdb"));
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  CHECK(Says(story.model, "/dev/vdc and /dev/vdb are copies of one disk"));
  story.Press("enter");
  Confirm(story);
  story.Work();
  CHECK(Says(story.model, "was rescued on /dev/vdc (not /dev/vdb with the same UUID)."));
}

TEST_CASE("CopiesWithoutASerialNumberAreToldApartByTheirAge") {
  Story story({"older", "newer"});
  story.alter_disk = MakeIndistinguishable;
  ToSituation(story);
  CHECK(Says(story.model, "(/dev/vdb, the oldest copy, not /dev/vdc with the same UUID)"));
  CHECK(Says(story.model, "(/dev/vdc, the newest copy, not /dev/vdb with the same UUID)"));
}

TEST_CASE("AnotherMembersDatabaseIsNotCalledABackup") {
  Story story({"older", "newer-corrupt"});
  ToConfirm(story);
  CHECK(Says(story.model, "is copied from /dev/vdb"));
  CHECK_FALSE(Says(story.model, "backup"));
}

TEST_CASE("AConsoleWithoutAClipboardNeverSaysPaste") {
  Story story;
  story.model.has_clipboard = false;
  ToSecret(story);
  CHECK(Says(story.model, "age -a -r"));
  CHECK_FALSE(LowerCase(TextOf(Show(story.model))).contains("paste"));
  story.Type("-----BEGIN AGE ENCRYPTED FILE-----");
  CHECK(Says(story.model, "END line is missing"));
  CHECK_FALSE(LowerCase(TextOf(Show(story.model))).contains("paste"));
}

}  // namespace
}  // namespace rescue::tui::testing
