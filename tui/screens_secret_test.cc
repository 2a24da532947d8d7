#include <catch2/catch_test_macros.hpp>

#include "tui/steps_testing.h"

namespace rescue::tui {
namespace {

using testing::Story;

// The screen that asks for the secret of another node's disk.
View AskAbout(Story& story, const std::string& partition, const std::string& token) {
  testing::ToDisks(story);
  for (disk::FoundDisk& disk : story.model.disks) {
    disk.has_state_token = false;
    disk.partition = partition;
    disk.inside.header.emplace();
    if (!token.empty()) disk.inside.header->tokens = {{0, token, {}, std::nullopt}};
  }
  story.Press("enter");
  REQUIRE(story.model.screen == Screen::kSecret);
  return Show(story.model);
}

TEST_CASE("ADiskIsAskedForWhatOpensIt") {
  Story ubuntu;
  const View passphrase = AskAbout(ubuntu, "", "");
  REQUIRE(passphrase.fields.size() == 1);
  CHECK(passphrase.fields[0].label == "Passphrase");
  CHECK(passphrase.choices.empty());
  Story talos;
  CHECK(AskAbout(talos, "EPHEMERAL", "").choices.size() == 1);
  CHECK(testing::Says(talos.model, "the machine's UUID"));
}

TEST_CASE("NothingIsTypedWhereTheMachineMayOpenTheDisk") {
  Story story;
  (void)AskAbout(story, "", "systemd-tpm2");
  const int started = story.started;
  story.Press("enter");
  CHECK(story.started == started + 1);
}

TEST_CASE("AMissingSecretFileIsNotCalledAGivenSecret") {
  Story story;
  story.model.setup.secret_file = "secret.age";
  testing::ToSecret(story);
  CHECK(Show(story.model).fields.size() == 1);
  CHECK(testing::Says(story.model, "constellation-mastersecret.json"));
  CHECK_FALSE(testing::Says(story.model, "given already"));
}

TEST_CASE("WithAGivenSecretTheScreenOnlyAsksForEnter") {
  Story story;
  story.model.setup.secret_file = "secret.json";
  story.model.setup.has_secret_file = true;
  testing::ToSecret(story);
  CHECK(Show(story.model).fields.empty());
  CHECK(testing::Says(story.model, "Press Enter"));
  CHECK_FALSE(testing::Says(story.model, "constellation-mastersecret.json"));
  SECTION("Enter uses it, and if it is wrong, the field appears") {
    story.Press("enter");
    CHECK(std::get<ExamineTask>(story.task()).secret.value().file == "secret.json");
    story.FailNext({ErrorKind::kCannotUnlock, "wrong-secret", "the secret is wrong", ""});
    story.Work();
  }
  SECTION("another secret is chosen") { story.Choose("Use another secret"); }
  SECTION("another secret is typed") {
    story.Type("2tiger");
    CHECK(story.model.secret.text() == "2tiger");
    CHECK_FALSE(testing::Says(story.model, "tiger"));
  }
  CHECK(story.model.screen == Screen::kSecret);
  CHECK(Show(story.model).fields.size() == 1);
}

}  // namespace
}  // namespace rescue::tui
