#include "tui/line_mode.h"

#include <catch2/catch_test_macros.hpp>

#include "tui/scenes_testing.h"
#include "tui/steps_testing.h"

namespace rescue::tui {
namespace {

using testing::Story;

// A line console on a story: what it prints is collected.
struct Lines {
  Story story;
  LineMode lines;
  std::string record;

  Lines() { record += lines.Update(story.model); }

  void Press(const Key& key) { (void)lines.Press(story.model, key, record); }
  void Type(std::string_view text) {
    for (const char c : text) Press(Key{Key::Kind::kCharacter, static_cast<unsigned char>(c)});
  }
  void Answer(std::string_view line) {
    Type(line);
    Press(Key{Key::Kind::kEnter});
    record += lines.Update(story.model);
  }
  // As the terminal tells it, or as only the time does.
  void Paste(std::string_view text, bool told) {
    Press(Key{Key::Kind::kPasteBegin});
    for (const char c : text) {
      if (c == '\n') {
        Press(Key{Key::Kind::kEnter});
      } else {
        Type({&c, 1});
      }
    }
    Press(Key{Key::Kind::kPasteEnd, 0, told ? 0 : 1});
    story.model.now += 1000;
    (void)Tick(story.model);
    record += lines.Update(story.model);
  }
  void Work() {
    story.Work();
    record += lines.Update(story.model);
  }
  bool Printed(std::string_view words) const { return record.find(words) != std::string::npos; }
};

TEST_CASE("LineModePrintsAScreenOnceAndAsks") {
  Lines console;
  CHECK(console.Printed("[1/7] Welcome"));
  CHECK(console.record.ends_with("Continue [Enter]: "));
  // Nothing has changed: nothing is printed.
  CHECK(console.lines.Update(console.story.model).empty());
}

TEST_CASE("HelpIsPrintedAndTheQuestionComesAgain") {
  Lines console;
  console.record.clear();
  console.Answer("h");
  CHECK(console.Printed("-- Help: Welcome --"));
  CHECK(console.story.model.overlay == Overlay::kNone);
  CHECK(console.record.ends_with("Continue [Enter]: "));
}

TEST_CASE("NonsenseIsSaidToBeNoAnswer") {
  Lines console;
  console.record.clear();
  console.Answer("\x1b[31mwhat?\x07");
  CHECK(console.Printed("not a valid answer"));
  // What came in does not go out as it is.
  CHECK(console.record.find('\x1b') == std::string::npos);
  CHECK(console.story.model.screen == Screen::kWelcome);
}

TEST_CASE("ARefusedValueIsNotWhatEnterMeans") {
  Lines console;
  testing::ToSettings(console.story);
  console.record = console.lines.Update(console.story.model);
  while (!console.record.contains("\npeer-url [")) {
    console.record.clear();
    console.Answer("");
  }
  const std::string question = console.record.substr(console.record.rfind("\npeer-url ["));
  console.record.clear();
  console.Answer("nonsense");
  CHECK(console.Printed("! "));
  CHECK(console.record.ends_with(question));
  console.record.clear();
  console.Answer("");
  CHECK_FALSE(console.Printed("\npeer-url ["));
}

constexpr std::string_view kPastedSecret =
    "{\n  \"key\": \"kV5aBc9QmX2nLp7RtY4w\",\n  \"salt\": \"Zx8NvB3mK6jH1gFd5sA0\"\n}\n";

TEST_CASE("LineModeShowsAWrongAnswerAsTyped") {
  Lines console;
  console.record.clear();
  console.Type("hx");
  console.Press(Key{Key::Kind::kBackspace});
  console.Press(Key{Key::Kind::kBackspace});
  console.Type("log");
  CHECK(console.record == "hx\b \b\b \blog");
}

TEST_CASE("AWrongAnswerThatMayBeASecretIsNotShown") {
  Lines console;
  SECTION("from a script") { console.lines.SetScripted(true); }
  SECTION("typed while a task runs") {
    console.story.Press("enter");
    console.Type("x");
    console.Work();
  }
  SECTION("typed where the source of the secret is chosen") { testing::ToSecret(console.story); }
  console.Type("tiger-two");
  console.record += console.lines.Update(console.story.model);
  CHECK_FALSE(console.Printed("tiger"));
}

TEST_CASE("ASecretPastedAtAnyQuestionIsNotShown") {
  for (const bool told : {true, false}) {
    for (const std::string_view pasted : {kPastedSecret, kPastedSecret.substr(12, 20)}) {
      Lines console;
      const auto refused = [&](std::string_view question) {
        console.record.clear();
        console.Paste(pasted, told);
        CHECK(console.Printed("not a valid answer"));
        CHECK(console.record.ends_with(question));
        CHECK_FALSE(console.Printed("kV5a"));
      };
      refused("Continue [Enter]: ");
      console.story.Press("enter");
      console.Work();
      refused("[Enter: those marked]: ");
      console.story.Press(" ");
      console.story.Press("enter");
      console.record += console.lines.Update(console.story.model);
      // Here it is an answer, although a number is asked for.
      console.record.clear();
      console.Paste(pasted, told);
      CHECK_FALSE(console.Printed("kV5a"));
      if (told || !pasted.ends_with('\n')) console.Answer("");
      console.story.model.now += 1000;
      (void)Tick(console.story.model);
      CHECK(console.story.model.work.what == "Inspecting the survivor");
    }
  }
}

TEST_CASE("AnAnswerMayBePasted") {
  Lines console;
  console.record.clear();
  console.Paste("line mode\n", false);
  CHECK(console.record.starts_with("line mode\n"));
}

TEST_CASE("AsciiOnlyAndNoEscapes") {
  Lines console;
  for (const auto* answer : {"", "h", "l", "q", "2"}) console.Answer(answer);
  for (const char c : console.record) CHECK((c == '\n' || (c >= ' ' && c <= '~')));
}

TEST_CASE("ANarrowWindowGetsNarrowLines") {
  for (const int columns : {44, 80, 200}) {
    Lines console;
    console.lines = LineMode();
    console.lines.FitTo(columns);
    console.record = console.lines.Update(console.story.model);
    console.Answer("h");
    std::size_t longest = 0;
    std::size_t begin = 0;
    for (auto end = console.record.find('\n'); end != std::string::npos;
         end = console.record.find('\n', begin)) {
      // What works now is one line of its own.
      if (console.record[begin] != '(') longest = std::max(longest, end - begin);
      begin = end + 1;
    }
    CHECK(longest <= static_cast<std::size_t>(std::min(columns, 80) - 2));
    CHECK(longest > static_cast<std::size_t>(std::min(columns, 80)) / 2);
  }
}

TEST_CASE("YesAndNoAreWords") {
  CHECK(YesOrNo("y") == true);
  CHECK(YesOrNo("no") == false);
  CHECK_FALSE(YesOrNo("maybe"));
}

}  // namespace
}  // namespace rescue::tui
