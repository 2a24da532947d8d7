// The commands that refusals print are run as they were printed.
#include "rescue/programs/toolbox/whole_command.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <fstream>

#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/this_node.h"
#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;

using rescue::testing::Unpacked;
using testing::RunProgram;

// Returns the arguments of the last command that a refused run printed.
std::vector<std::string> LastCommandOf(const testing::Ran& refused) {
  INFO(refused.errors);
  REQUIRE(refused.status != 0);
  const std::string program = "  etcd-rescue ";
  const std::size_t at = refused.errors.rfind(program);
  REQUIRE(at != std::string::npos);
  return WordsOf(refused.errors.substr(at + program.size()));
}

void CorruptLastRecord(const Unpacked& unpacked) {
  const std::string path = unpacked.data() + "/member/wal/0000000000000000-0000000000000000.wal";
  Bytes wal = rescue::testing::ReadFileBytes(path);
  wal[AsText(wal).find_last_not_of('\0') - 2] ^= std::byte{0xff};
  rescue::testing::WriteFileBytes(path, wal);
}

TEST_CASE("OneCommandHasTheOptionsForAllRefusals") {
  // A former data directory on a mounted K3s node, whose WAL is lost.
  const Unpacked unpacked("3614-snap");
  const fs::path root = unpacked.directory.path();
  const fs::path former = root / "var/lib/rancher/k3s/server/db/etcd-old-1";
  fs::create_directories(root / "etc");
  fs::create_directories(former.parent_path() / "etcd/member/snap");
  fs::rename(unpacked.data(), former);
  fs::remove_all(former / "member/wal");
  const std::string verb = GENERATE("plan", "apply");
  const auto refused = RunProgram({verb, former, "--accept", "unknown-version"});
  INFO(refused.errors);
  CHECK(refused.errors.contains("\noverride "));
  CHECK_FALSE(refused.errors.contains("\nnext "));
  const auto command = LastCommandOf(refused);
  for (const char* word : {"other-directory", "unknown-version", "restore", "--name"}) {
    CHECK(compat::Contains(command, word));
  }
  CHECK(RunProgram(command).status == 0);
}

TEST_CASE("TheSearchForOptionsDoesNotInspectTheDataAgain") {
  const Unpacked unpacked;
  CorruptLastRecord(unpacked);
  session::Request request;
  request.command = session::Command::kPlan;
  request.live = live::ThisNode();
  request.data_directory = unpacked.data();
  request.kept_findings = std::make_shared<session::KeptFindings>();
  session::Observer silent;
  session::Outcome outcome;
  const Status refused = session::Run(request, silent, outcome);
  REQUIRE_FALSE(refused);
  REQUIRE(request.kept_findings->size() == 1);
  auto marked = std::make_shared<etcd::Findings>(*outcome.findings);
  marked->notes = {"from the first inspection"};
  request.kept_findings->begin()->second = marked;
  const auto commands = FindWholeCommands(request, outcome, refused.error());
  REQUIRE(commands.size() == 1);
  CHECK(commands.front().planned->findings->notes == marked->notes);
}

TEST_CASE("OptionsThatConflictWithTheStrategyAreLeftOut") {
  const Unpacked unpacked;
  const auto refused = RunProgram({"apply", unpacked.data(), "--keep-ids", "--name", "x", "--yes"});
  CHECK(refused.errors.contains("\nnext "));
  CHECK(RunProgram(LastCommandOf(refused)).status == 0);
}

TEST_CASE("APlanDoesNotPassOnTheOptionsThatItsStrategyIgnores") {
  const Unpacked unpacked;
  const std::string option = GENERATE("--keep-ids", "--name=x", "--initial-cluster-token=x");
  const auto planned = RunProgram({"plan", unpacked.data(), option});
  INFO(planned.output);
  CHECK(planned.output.ends_with("  etcd-rescue apply " + unpacked.data() + "\n"));
}

TEST_CASE("ALossIsNeverTheNextStep") {
  const Unpacked unpacked("3614-snap");
  const std::string verb = GENERATE("plan", "apply");
  std::vector<std::string> typed = {verb, unpacked.data()};
  SECTION("the option is added") { CorruptLastRecord(unpacked); }
  SECTION("the option was typed") {
    typed.insert(typed.end(), {"--accept-cut-tail", "--strategy=force-new-cluster", "--keep-ids"});
  }
  const auto refused = RunProgram(typed);
  INFO(refused.errors);
  CHECK(compat::Contains(LastCommandOf(refused), "--accept-cut-tail"));
  CHECK(refused.errors.contains("\noverride "));
  CHECK_FALSE(refused.errors.contains("\nnext "));
}

TEST_CASE("APlanThatNeedsConsentReadsAsAPlan") {
  const Unpacked unpacked("3614-snap");
  CorruptLastRecord(unpacked);
  const auto planned = GENERATE(true, false) ? RunProgram({"plan", unpacked.data()})
                                             : RunProgram({"apply", unpacked.data(), "--yes"});
  const std::string said = planned.output + planned.errors;
  INFO(said);
  CHECK(planned.status == 6);
  CHECK(planned.output.contains("can be recovered as a single-member cluster"));
  CHECK(planned.output.contains("\nchanges "));
  CHECK_FALSE(said.contains("error:"));
  CHECK(said.contains("acknowledged writes are missing"));
  CHECK(said.find("acknowledged writes") == said.rfind("acknowledged writes"));
  std::vector<std::string> command = LastCommandOf(planned);
  CHECK(command.front() == "apply");
  if (!compat::Contains(command, "--yes")) command.emplace_back("--yes");
  CHECK(RunProgram(command).status == 0);
}

TEST_CASE("APlanIsSavedOnlyWithTheConsentToItsLoss") {
  const Unpacked unpacked("3614-snap");
  CorruptLastRecord(unpacked);
  const std::string file = unpacked.directory.path() / "plan.json";
  const auto planned = RunProgram({"plan", unpacked.data(), "--out", file});
  CHECK_FALSE(fs::exists(file));
  CHECK(RunProgram(LastCommandOf(planned)).status == 0);
  CHECK(fs::exists(file));
}

TEST_CASE("TheCommandNamesAWalThatIsNearby") {
  const Unpacked unpacked;
  fs::rename(unpacked.data() + "/member/wal", unpacked.data() + "/member/wal-1");
  CHECK(RunProgram(LastCommandOf(RunProgram({"plan", unpacked.data()}))).status == 0);
}

TEST_CASE("NoCommandIsPrintedIfNoneWorks") {
  const Unpacked unpacked("3614-snap");
  fs::remove_all(unpacked.data() + "/member/wal");
  fs::remove(unpacked.backend());
  const auto refused = RunProgram({"plan", unpacked.data()});
  CHECK(refused.status == 6);
  CHECK_FALSE(refused.errors.contains("  etcd-rescue plan"));
  CHECK_FALSE(refused.errors.contains("\noverride "));
}

}  // namespace
}  // namespace rescue::cli
