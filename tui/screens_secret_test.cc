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

}  // namespace
}  // namespace rescue::tui
