#include "rescue/programs/agent/arguments.h"

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>

#include "rescue/common/base/text_encoding.h"

namespace rescue::agent {
namespace {

Result<Arguments> ParseLine(const std::string& line) {
  const auto words = WordsOf(line);
  return ParseArguments(std::vector<std::string_view>(words.begin(), words.end()));
}

TEST_CASE("AJobTakesSeveralFilesAndConsoles") {
  const auto arguments = ParseLine("run --job a --job b --wait-for-disk 30 --console /dev/tty1");
  REQUIRE(arguments);
  CHECK(arguments->verb == Verb::kRun);
  CHECK(arguments->jobs == std::vector<std::string>{"a", "b"});
  CHECK(arguments->wait_for_disk == std::chrono::seconds(30));
  CHECK(arguments->consoles == std::vector<std::string>{"/dev/tty1"});
}

TEST_CASE("TheAgentRejectsTheToolboxsCommandsAndBadOptions") {
  for (const char* const line :
       {"", "diagnose", "rejoin", "read-store", "run", "run --job", "run --job a --port b",
        "run --job a --wait-for-disk -1", "run --job a --wait-for-disk 3s", "wizard /var/lib/etcd",
        "fetch-job", "power-off --console /dev/tty1"}) {
    CAPTURE(line);
    const auto arguments = ParseLine(line);
    REQUIRE_FALSE(arguments);
    CHECK(arguments.error().kind == ErrorKind::kUsage);
  }
}

TEST_CASE("TheAgentSuggestsWhatWasMeant") {
  CHECK(ParseLine("run --jbo a").error().message.ends_with("did you mean --job?"));
  CHECK(ParseLine("wizrd").error().message.ends_with("did you mean wizard?"));
  CHECK_FALSE(ParseLine("run --secret=hunter2").error().message.contains("hunter2"));
}

TEST_CASE("TheImageUsesEveryCommandOfTheAgent") {
  constexpr std::string_view kProgram = "/usr/bin/etcd-rescue-agent ";
  const auto repository = std::filesystem::path(__FILE__).parent_path() / "../../..";
  std::set<Verb> used;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(repository / "initramfs")) {
    if (!entry.is_regular_file()) continue;
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);) {
      if (!line.contains(kProgram)) continue;
      CAPTURE(line);
      const auto arguments = ParseLine(line.substr(line.find(kProgram) + kProgram.size()));
      REQUIRE(arguments);
      used.insert(arguments->verb);
    }
  }
  CHECK(used == std::set{Verb::kWizard, Verb::kRun, Verb::kServe, Verb::kFetchJob,
                         Verb::kWatchButtons, Verb::kPowerOff});
}

}  // namespace
}  // namespace rescue::agent
