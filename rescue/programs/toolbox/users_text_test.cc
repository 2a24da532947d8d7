// Names of any bytes survive a printed command, and cannot control the terminal.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/advice/node/command_template.h"
#include "rescue/programs/toolbox/run_program_testing.h"
#include "tui/text.h"

namespace rescue::cli {
namespace {

using rescue::testing::OutputOfBash;

// These programs print their arguments, each followed by a zero byte.
constexpr std::string_view kEchoingPrograms =
    "show() { printf '%s\\0' \"$@\"; }; export -f show; etcd-rescue() { show \"$@\"; }\n";

std::string RandomName(std::mt19937& random) {
  constexpr std::string_view kPieces[] = {
      "a",         " ",        "  ",   "'",    "\"",       "\\",    "$HOME",
      "$(echo x)", "`echo x`", "!",    "*",    "~",        "{a,b}", ";",
      "#",         "\n",       "\t",   "\r",   "\x1b[31m", "\\x41", "données",
      "日本",      "\xc2\x9b", "\xff", "\xc3", "{name}",   "<--x>", "[y]"};
  std::string name = "n";
  for (std::size_t count = random() % 12; count > 0; --count) {
    name += kPieces[random() % std::size(kPieces)];
    if (random() % 4 == 0) name += static_cast<char>(1 + random() % 255);
  }
  return name;
}

bool IsSafeToPrint(std::string text) {
  std::erase(text, '\n');
  return Escaped(text) == text;
}

TEST_CASE("BashMakesTheOriginalArgumentsFromEveryKindOfPrintedCommand") {
  std::mt19937 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a repeatable test
  std::string script;
  std::string expected;
  const auto add = [&](const std::string& command, const std::vector<std::string>& arguments) {
    REQUIRE(Escaped(command) == command);
    for (const std::string& shown :
         {command, tui::ToUtf8(tui::ToAscii(tui::CommandToCells(command)))}) {
      script += shown + "\n";
      for (const std::string& argument : arguments) expected += argument + '\0';
    }
  };
  for (int round = 0; round < 200; ++round) {
    const std::string name = RandomName(random) + std::string(round % 50 == 0 ? 3000 : 0, 'x');
    const node::Words words = {{"name", {name}}};
    add(RescueCommand("plan", ShellWord(name), {{"--from", name}, {"--name=", name}}).text(),
        {"plan", name, "--from", name, "--name=" + name});
    add(Offer("show <--from> {}", ShellWord(name)).text(), {"--from", name});
    add(node::RenderCommand(node::Template("show /{name}/db"), words).text, {"/" + name + "/db"});
    add(node::RenderCommand(node::Template("bash -c 'show {name}'"), words).text, {name});
  }
  CHECK(OutputOfBash(std::string(kEchoingPrograms) + script) == expected);
}

TEST_CASE("ACommandWithAZeroByteDoesNotRun") {
  CHECK(OutputOfBash("echo before; echo " + ShellWord(std::string("user\0x", 6))) == "before\n");
}

TEST_CASE("OnlyValidAndVisibleCharactersAreShownAsTheyAre") {
  CHECK(Printable("nœud 日本") == "nœud 日本");
  CHECK(Printable("ééé", 2) == "éé...");
  // An escape, a C1 control, an overlong slash, a surrogate and a truncated character.
  CHECK(Printable("\x1b\xc2\x9b\xc0\xaf\xed\xa0\x80\xc3") ==
        R"(\x1b\xc2\x9b\xc0\xaf\xed\xa0\x80\xc3)");
}

TEST_CASE("ThePrintedCommandsNameTheDataDirectoryWhateverItIsCalled") {
  const rescue::testing::Unpacked unpacked;
  std::mt19937 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a repeatable test
  std::string path = unpacked.data();
  for (int round = 0; round < 6; ++round) {
    std::string name = round == 0 ? "données" : RandomName(random);
    std::erase(name, '/');
    const std::string before = std::exchange(path, unpacked.directory.path() / name);
    std::filesystem::rename(before, path);
    for (const char* const verb : {"plan", "diagnose", "inspect"}) {
      const testing::Ran ran = testing::RunProgram({verb, path});
      INFO(ran.output);
      CHECK(IsSafeToPrint(ran.output + ran.errors));
      if (round == 0) CHECK(ran.output.contains(name));
      const std::string last = ran.output.substr(ran.output.rfind("  etcd-rescue "));
      const std::string command = last.substr(0, last.find('\n'));
      CHECK(OutputOfBash(std::string(kEchoingPrograms) + command).contains('\0' + path + '\0'));
    }
  }
}

}  // namespace
}  // namespace rescue::cli
