#include "rescue/programs/toolbox/confirmation.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::cli {
namespace {

constexpr std::string_view kHidden = "(pasted text is not shown)";
constexpr std::string_view kKey = "q3Zx8LmT0vBn5RkW7yHc2JdF9sGa4PeU6oIi1XtVbNw=";

ConfirmationLine Line(bool uses_secret = false) { return {{"cp-1", "0123456789ab"}, uses_secret}; }

std::string TypeBytes(ConfirmationLine& line, std::string_view text) {
  std::string echo;
  for (const char byte : text) echo += line.Take({&byte, 1});
  return echo;
}

std::string Erased(std::size_t columns) {
  std::string echo;
  for (std::size_t i = 0; i < columns; ++i) echo += "\b \b";
  return echo;
}

TEST_CASE("AWrongAnswerIsShownAsTyped") {
  for (const std::string answer : {"no", "yes please", "cp-2", "cp-11", "да", "sí", "はい", "?"}) {
    INFO(answer);
    for (const bool uses_secret : {false, true}) {
      auto by_byte = Line(uses_secret);
      CHECK(TypeBytes(by_byte, answer) == answer);
      CHECK_FALSE(by_byte.is_finished());
      CHECK(by_byte.Take("\n").empty());
      CHECK(by_byte.is_finished());
      CHECK_FALSE(by_byte.is_confirmed());
    }
    auto at_once = Line();
    CHECK(at_once.Take(answer + "\n") == answer);
    CHECK_FALSE(at_once.is_confirmed());
  }
}

TEST_CASE("ControlCharactersAndInvalidBytesAreEscaped") {
  const std::pair<std::string, std::string> cases[] = {
      {"\x1b[2J", R"(\x1b[2J)"},
      {"a\tb", R"(a\x09b)"},
      {"\xc2\x9b", R"(\xc2\x9b)"},  // the control character CSI
      {"s\xed!", R"(s\xed!)"},      // Latin-1
      {"\xff\x80", R"(\xff\x80)"},
      {"\xc0\xaf", R"(\xc0\xaf)"},
      {"\xed\xa0\x80", R"(\xed\xa0\x80)"},  // a surrogate
      {"д\xd0", R"(д\xd0)"}};
  for (const auto& [typed, shown] : cases) {
    auto line = Line();
    CHECK(TypeBytes(line, typed + "\n") == shown);
  }
}

TEST_CASE("BackspaceErasesAWholeCharacter") {
  auto line = Line();
  CHECK(line.Take("\x7f").empty());
  (void)TypeBytes(line, "cpдは\t");
  CHECK(line.Take("\x7f") == Erased(4));
  CHECK(line.Take("\x7f") == Erased(2));
  CHECK(line.Take("\b") == Erased(1));
  (void)line.Take("-1\n");
  CHECK(line.is_confirmed());
}

TEST_CASE("OnlyAWholeAnswerAndEnterConfirm") {
  const auto confirms = [](std::string_view input) {
    auto line = Line();
    (void)line.Take(input);
    CHECK(line.is_finished());
    return line.is_confirmed();
  };
  CHECK(confirms("cp-1\n"));
  CHECK(confirms("0123456789ab\n"));
  CHECK(
      confirms("no\x15"
               "cp-1\n"));
  for (const char* input : {"\n", "cp\n", "cp-1 \n", "cp-1\x03", "cp-1\x04", "no\ncp-1\n"}) {
    CHECK_FALSE(confirms(input));
  }
}

TEST_CASE("APastedSecretIsHiddenAtTheConfirmationPrompt") {
  CHECK(Line().Take(kKey) == kHidden);
  CHECK(Line().Take(R"({"key": "abc"})") == kHidden);

  auto line = Line(/*uses_secret=*/true);
  CHECK(line.Take("hunter2") == kHidden);
  CHECK(line.Take("\x7f") == Erased(kHidden.size()));
  CHECK(line.Take("0123456789ab\n") == "0123456789ab");
  CHECK(line.is_confirmed());
}

}  // namespace
}  // namespace rescue::cli
