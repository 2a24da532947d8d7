// Secrets and PINs that the operator has encrypted with age, using the command on the screen.
#include <catch2/generators/catch_generators.hpp>

#include "rescue/unlock/secret/age_testing.h"
#include "tui/line_mode.h"
#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

using secret::testing::EncryptedFor;

void PasteAndWait(Story& story, std::string_view text) {
  story.Paste(text, /*told=*/false);
  story.Wait();
}

// As a script does through a pipe, which waits after each line.
void TypeLines(Story& story, LineMode& lines, std::string_view text) {
  std::string echo;
  for (const char letter : text) {
    const Key key = letter == '\n' ? Key{Key::Kind::kEnter}
                                   : Key{Key::Kind::kCharacter, static_cast<char32_t>(letter)};
    REQUIRE(lines.Press(story.model, key, echo).empty());
    if (letter == '\n') story.Wait();
  }
}

std::string_view SecretOfTask(const Story& story) {
  return AsText(std::get<ExamineTask>(story.task()).secret->typed.Reveal());
}

TEST_CASE("TheSecretScreenShowsTheWholeCommandAndTakesItsOutput") {
  Story story;
  ToSecret(story);
  CHECK(Says(story.model, fmt::format("age -a -r {} constellation-mastersecret.json\n",
                                      story.model.setup.key->recipient())));
  const std::string armor = EncryptedFor(*story.model.setup.key, kSecret);
  // A slow console delivers it in pieces, with pauses that would end a plain secret.
  const std::size_t piece = GENERATE(17U, 65U, 10000U);
  for (std::size_t at = 0; at < armor.size(); at += piece) {
    REQUIRE(story.started == 1);
    PasteAndWait(story, armor.substr(at, piece));
  }
  CHECK(SecretOfTask(story) == kSecret);
}

TEST_CASE("TextThatCannotBeDecryptedSaysWhyAndUsesNoAttempt") {
  Story story;
  ToSecret(story);
  const std::string armor = EncryptedFor(*story.model.setup.key, kSecret);
  const std::pair<std::string, const char*> cases[] = {
      {EncryptedFor(secret::testing::FixedIdentity(1), kSecret), "earlier boot"},
      {armor.substr(0, 200) + "\n\n", "is cut off"},
      {armor.substr(200), "is cut off"},
      {armor.substr(0, 300) + armor.substr(310), "is corrupt"},
      {EncryptedFor(*story.model.setup.key, ""), "is empty"}};
  for (const auto& [text, words] : cases) {
    PasteAndWait(story, text);
    INFO(TextOf(Show(story.model)));
    CHECK(Says(story.model, words));
    CHECK(story.model.secret.empty());
  }
  story.model.secret.Add(armor + std::string(secret::kMaxAgeInput, 'A'));
  PasteAndWait(story, "more");
  CHECK(Says(story.model, "larger than 64 KiB"));
  CHECK(story.model.secret.empty());
  CHECK(story.started == 1);
  CHECK(story.model.tries == 0);
}

TEST_CASE("TheRestOfATextThatIsTooLongIsNoFurtherAnswerInLineMode") {
  Story story;
  ToSecret(story);
  const std::string full_line = std::string(64, 'A') + "\n";
  story.model.secret.Add("-----BEGIN AGE ENCRYPTED FILE-----\n" + std::string(65500, 'A'));
  LineMode lines;
  TypeLines(story, lines, full_line + full_line + "AA==\n-----END AGE ENCRYPTED FILE-----\n");
  CHECK(Says(story.model, "larger than 64 KiB"));
  CHECK(story.started == 1);
  TypeLines(story, lines, full_line);
  CHECK(SecretOfTask(story) == full_line);
}

TEST_CASE("APasteThatWasCutOffCanBeRepeated") {
  Story story;
  ToSecret(story);
  const std::string armor = EncryptedFor(*story.model.setup.key, kSecret);
  PasteAndWait(story, armor.substr(0, 200) + "\n");
  CHECK(Says(story.model, "its END line is missing"));
  PasteAndWait(story, armor);
  CHECK(SecretOfTask(story) == kSecret);
}

TEST_CASE("APinMayBeEncryptedAlsoLineByLine") {
  Story story;
  story.model.setup.tpm = true;
  ToSecret(story);
  story.model.step = SecretStep::kPin;
  CHECK(Says(story.model, story.model.setup.key->CommandFor("") + "\n"));
  PasteAndWait(story, EncryptedFor(secret::testing::FixedIdentity(1), "4815"));
  CHECK(story.started == 1);
  const std::string armor = EncryptedFor(*story.model.setup.key, "4815\r\n");
  LineMode lines;
  TypeLines(story, lines, armor);
  CHECK(AsText(std::get<ExamineTask>(story.task()).secret->pin.Reveal()) == "4815");
}

}  // namespace
}  // namespace rescue::tui::testing
