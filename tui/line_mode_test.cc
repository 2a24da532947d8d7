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

  Lines() {
    testing::ToDisks(story);
    record += lines.Update(story.model);
  }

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
  CHECK(console.Printed("[1/5] Disks"));
  CHECK(console.record.ends_with("to mark [2]: "));
  // Nothing has changed: nothing is printed.
  CHECK(console.lines.Update(console.story.model).empty());
}

TEST_CASE("HelpIsPrintedAndTheQuestionComesAgain") {
  Lines console;
  console.record.clear();
  console.Answer("h");
  CHECK(console.Printed("-- Help: Disks --"));
  CHECK(console.story.model.overlay == Overlay::kNone);
  CHECK(console.record.ends_with("to mark [2]: "));
}

TEST_CASE("NonsenseIsSaidToBeNoAnswer") {
  Lines console;
  console.record.clear();
  console.Answer("\x1b[31mwhat?\x07");
  CHECK(console.Printed("not a valid answer"));
  // What came in does not go out as it is.
  CHECK(console.record.find('\x1b') == std::string::npos);
  CHECK(console.story.model.screen == Screen::kDisks);
}

TEST_CASE("ARefusedValueIsNotWhatEnterMeans") {
  Lines console;
  testing::ToSettings(console.story);
  console.record = console.lines.Update(console.story.model);
  while (!console.record.contains("\nPeer URL [")) {
    console.record.clear();
    console.Answer("");
  }
  const std::string question = console.record.substr(console.record.rfind("\nPeer URL ["));
  console.record.clear();
  console.Answer("nonsense");
  CHECK(console.Printed("! "));
  CHECK(console.record.ends_with(question));
  console.record.clear();
  console.Answer("");
  CHECK_FALSE(console.Printed("\nPeer URL ["));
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
    console.story.Choose("Scan again");
    console.Type("x");
    console.Work();
  }
  SECTION("typed where the secret is asked for") { console.story.Press("enter"); }
  console.Type("tiger-two");
  console.record += console.lines.Update(console.story.model);
  CHECK_FALSE(console.Printed("tiger"));
}

TEST_CASE("BesideAGivenSecretAnotherOneIsTakenAndNotShown") {
  Lines console;
  console.story.model.setup.credential = "/run/credentials/secret";
  console.Answer("");
  REQUIRE(console.Printed("Press Enter to use it"));
  SECTION("Enter") { console.Answer(""); }
  SECTION("typed") {
    console.Answer("tiger-two");
    CHECK(console.story.model.secret.text() == "tiger-two\n");
    console.story.model.now += 1000;
    (void)Tick(console.story.model);
  }
  CHECK(console.story.model.work.running);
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
      refused("to mark [2]: ");
      console.story.Press("enter");
      console.record += console.lines.Update(console.story.model);
      console.record.clear();
      console.Paste(pasted, told);
      CHECK_FALSE(console.Printed("kV5a"));
      if (told || !pasted.ends_with('\n')) console.Answer("");
      console.story.model.now += 1000;
      (void)Tick(console.story.model);
      CHECK(console.story.model.work.kind == TaskKind::kExamine);
    }
  }
}

TEST_CASE("AnAnswerMayBePasted") {
  Lines console;
  console.record.clear();
  console.Paste("details\n", false);
  CHECK(console.record.starts_with("details\n"));
}

TEST_CASE("AsciiOnlyAndNoEscapes") {
  Lines console;
  for (const auto* answer : {"h", "l", "q", "1", ""}) console.Answer(answer);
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
      if (console.record[begin] != '(' && !console.record.substr(begin, 20).contains("[x]"))
        longest = std::max(longest, end - begin);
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
