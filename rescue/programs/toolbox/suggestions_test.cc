#include <catch2/catch_test_macros.hpp>
#include <regex>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

using testing::RunProgram;

// Returns the arguments of each command that the text lists, in order.
std::vector<std::string> ListedCommands(const std::string& text) {
  const std::regex line(R"(\n  etcd-rescue (\S+(?: \S+)*))");
  return {std::sregex_token_iterator(text.begin(), text.end(), line, 1), {}};
}

TEST_CASE("TheFirstHelpBeginsWithDiagnoseAndListsOnlyTheRepairsAndCheck") {
  const auto help = RunProgram({"help"});
  CHECK(help.status == 0);
  CHECK(ListedCommands(help.output) == std::vector<std::string>{"diagnose", "plan", "apply", "undo",
                                                                "next", "rejoin", "deleted",
                                                                "wizard", "check"});
  CHECK(help.output.contains("--help-all"));
  CHECK(RunProgram({"--help"}).output == help.output);
  const auto alone = RunProgram({});
  CHECK(alone.status == 2);
  CHECK(alone.errors == help.output);

  const std::string all = RunProgram({"--help-all"}).output;
  for (const char* name : {"inspect", "check", "keys", "snapshot", "serve", "derive-key"}) {
    CHECK(all.contains(fmt::format("\n  {} ", name)));
  }
}

TEST_CASE("CommandsOfOtherToolsGetASuggestionAndAreNotRun") {
  const rescue::testing::Unpacked unpacked;
  const std::pair<std::string, std::vector<std::string>> cases[] = {
      {"doctor", {"diagnose"}},
      {"repair", {"diagnose", "apply", "rejoin"}},
      {"fix", {"diagnose", "apply", "rejoin"}},
      {"recover", {"diagnose", "apply", "rejoin"}},
      {"defrag", {"diagnose", "apply --compact"}},
      {"compact", {"diagnose", "apply --compact"}},
      {"restore", {"apply --from BACKUP", "deleted", "undo"}},
      {"snapshot restore", {"apply --from BACKUP"}},
      {"snapshot status", {"status FILE"}},
      {"backup", {"snapshot save --out FILE", "backups --from BACKUP"}},
      {"member", {"members", "rejoin"}}};
  for (const auto& [typed, suggested] : cases) {
    INFO(typed);
    const auto with_data = RunProgram(WordsOf(typed + " " + unpacked.data() + " --yes"));
    CHECK(ListedCommands(with_data.errors).size() == suggested.size());
    for (const std::string& command : ListedCommands(with_data.errors)) {
      CHECK(command.contains(unpacked.data()));
      CHECK_FALSE(command.contains("--yes"));
    }
    const auto ran = RunProgram(WordsOf(typed));
    CHECK(ran.status == 2);
    CHECK(ran.output.empty());
    CHECK(ran.errors.starts_with(fmt::format("error: unknown command \"{}\"", typed)));
    CHECK(ListedCommands(ran.errors) == suggested);
    CHECK(RunProgram(WordsOf("help " + typed)).errors == ran.errors);
    for (const std::string& command : suggested) {
      const std::size_t option = std::min(command.find(" --"), command.size());
      const auto help = RunProgram(WordsOf("help " + command.substr(0, option)));
      CHECK(help.status == 0);
      if (option < command.size()) CHECK(help.output.contains(WordsOf(command.substr(option))[0]));
    }
  }
  CHECK_FALSE(std::filesystem::exists(unpacked.data() + ".etcd-rescue"));
}

}  // namespace
}  // namespace rescue::cli
