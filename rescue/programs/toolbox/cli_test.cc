#include "rescue/programs/toolbox/cli.h"

#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <fstream>
#include <nlohmann/json.hpp>
#include <regex>
#include <sstream>

#include "rescue/common/base/unique_fd.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/programs/toolbox/run_program_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;

using rescue::testing::Unpacked;
using testing::EndOf;
using testing::RunProgram;
using testing::StartProgram;

TEST_CASE("WrongWordsAreUsageErrors") {
  CHECK(RunProgram({}).status == 2);
  CHECK(RunProgram({"pray"}).status == 2);
  CHECK(RunProgram({"inspect"}).status == 2);
  CHECK(RunProgram({"plan", "--data-dir", "a", "--strategy", "hope"}).status == 2);
  CHECK(RunProgram({"run", "--job", "/no/such/job"}).status == 2);
  CHECK(RunProgram({"derive-key", "--luks-uuid", "x"}).status == 2);
}

TEST_CASE("AWordThatStandsForSomethingIsNotTakenForIt") {
  const Unpacked unpacked;
  for (const auto& [option, typed, word] :
       {std::tuple("--journal", "DIR", "DIR"), {"--from", "s3://BUCKET/PREFIX", "BUCKET"}}) {
    const auto pasted = RunProgram({"plan", unpacked.data(), option, typed});
    CHECK(pasted.status == 2);
    CHECK(pasted.errors.contains(fmt::format("{} {}: {} is a placeholder", option, word, word)));
  }
}

TEST_CASE("HelpAndVersionAreNoErrors") {
  const auto help = RunProgram({"--help-all"});
  CHECK(help.status == 0);
  CHECK(help.output.find("Exit codes") != std::string::npos);
  const auto wrong = RunProgram({"snapshot", "save"});
  CHECK(wrong.status == 2);
  CHECK(wrong.errors.contains("etcd-rescue snapshot save /var/lib/etcd --out before.db"));
  CHECK(RunProgram({"--version"}).output.starts_with("etcd-rescue "));
}

TEST_CASE("SlipsOfTheHandAreForgiven") {
  const Unpacked unpacked;
  CHECK(RunProgram({"inspct"}).errors.find("did you mean inspect?") != std::string::npos);
  CHECK(RunProgram({"help", "plan"}).output == RunProgram({"plan", "--help"}).output);
  CHECK(RunProgram({"version"}).output.starts_with("etcd-rescue "));
  CHECK(RunProgram({"plan", unpacked.data()}).status == 0);
  const auto member = RunProgram({"plan", unpacked.data() + "/member"});
  CHECK(member.status == 2);
  CHECK(member.errors.find("did you mean " + unpacked.data()) != std::string::npos);
}

TEST_CASE("ADryRunOfApplyIsPlan") {
  const Unpacked unpacked;
  const std::string data = unpacked.data();
  const std::string file = data + ".json";
  const Bytes before = rescue::testing::ReadFileBytes(data + "/member/snap/db");
  const auto dry = RunProgram({"apply", data, "--dry-run", "--yes", "--bump-revision=0"});
  CHECK(dry.status == 0);
  CHECK(dry.output == RunProgram({"plan", data, "--bump-revision=0"}).output);
  CHECK(testing::Parsed(RunProgram({"apply", data, "--dry-run", "--yes", "--json"}))["command"] ==
        "plan");
  // A plan file implies --yes.
  REQUIRE(RunProgram({"plan", data, "--strategy", "restore", "--out", file}).status == 0);
  CHECK(
      RunProgram({"apply", file, "--dry-run"}).output.contains("etcd-rescue apply " + file + "\n"));
  RunProgram({"apply", data, "--strategy", "restore", "--name", "--dry-run", "--yes"});
  CHECK_FALSE(fs::exists(data + ".etcd-rescue"));
  CHECK(Equal(before, rescue::testing::ReadFileBytes(data + "/member/snap/db")));
}

TEST_CASE("KeysHasOneNameForTheStartKey") {
  const Unpacked unpacked;
  CHECK(RunProgram({"keys", unpacked.data(), "--start-key", "~"}).output.starts_with("0 keys"));
  CHECK(RunProgram({"keys", unpacked.data(), "--from", "~"}).status == 2);
}

// For somebody at three in the morning.
TEST_CASE("TheAnswerIsShortAndHasNoIdsAndEndsWithWhatToType") {
  const Unpacked unpacked;
  const std::vector<std::vector<std::string>> commands = {
      {"inspect"},
      {"plan"},
      {"members"},
      {"keys", "--limit", "20"},
      {"hash"},
      {"status"},
      {"compare", unpacked.data()},
      {"snapshot", "save", "--out", unpacked.data() + ".db"},
      {"apply", "--yes"},
      {"verify"},
      {"undo", "--yes"}};
  for (auto words : commands) {
    CAPTURE(words.front());
    words.insert(words.end(), {"--data-dir", unpacked.data()});
    const auto ran = RunProgram(words);
    CHECK(ran.status == 0);
    INFO(ran.output);
    std::istringstream lines(ran.output);
    int count = 0;
    for (std::string line; std::getline(lines, line); ++count) {
      const bool may_be_long = line.find("etcd-rescue ") != std::string::npos ||
                               line.find("here: ") != std::string::npos ||
                               line.find(unpacked.data()) != std::string::npos;
      CHECK((may_be_long || line.size() <= 80));
      CHECK_FALSE(std::regex_search(line, std::regex("[0-9a-f]{16}")));
    }
    CHECK(count >= 1);
    CHECK(count <= 24);
  }
  const std::string plan = RunProgram({"plan", "--data-dir", unpacked.data(), "--quick"}).output;
  CHECK(plan.ends_with("next      etcd-rescue apply --data-dir " + unpacked.data() + "\n"));
}

TEST_CASE("ThePrintedUndoWorksWhenItIsPasted") {
  const Unpacked unpacked;
  const std::string undo = "undo      etcd-rescue undo " + unpacked.data() + "\n";
  for (const std::vector<std::string>& urls :
       {std::vector<std::string>{"--peer-url", "http://10.0.0.1:2380", "http://10.0.0.2:2380"},
        {"--peer-url", "http://10.0.0.1:2380", "--peer-url", "http://10.0.0.2:2380"}}) {
    std::vector<std::string> words = {"apply", unpacked.data(), "--yes"};
    words.insert(words.end(), urls.begin(), urls.end());
    CHECK(RunProgram(words).output.find(undo) != std::string::npos);
    CHECK(RunProgram({"undo", unpacked.data(), "--yes"}).status == 0);
  }
}

TEST_CASE("TheDirectoryMayStandBehindAnAddress") {
  const Unpacked unpacked;
  for (const std::vector<std::string>& urls :
       {std::vector<std::string>{"--peer-url", "http://10.0.0.1:2380", "http://10.0.0.2:2380"},
        {"--peer-url=http://10.0.0.1:2380"}}) {
    std::vector<std::string> words = {"plan"};
    words.insert(words.end(), urls.begin(), urls.end());
    words.push_back(unpacked.data());
    CHECK(RunProgram(words).status == 0);
  }
}

TEST_CASE("UndoIsOnlyOfferedAsLongAsItWorks") {
  const Unpacked unpacked("3614-snap");
  REQUIRE(RunProgram({"apply", "--yes", unpacked.data()}).status == 0);
  CHECK(RunProgram({"inspect", unpacked.data()}).output.find("etcd-rescue undo") !=
        std::string::npos);
  // Where the rescue has written, there is something else now.
  const std::string log = unpacked.data() + "/member/wal/0000000000000000-0000000000000000.wal";
  Bytes bytes = rescue::testing::ReadFileBytes(log);
  *std::ranges::find_if(bytes | std::views::reverse,
                        [](std::byte b) { return b != std::byte{0}; }) ^= std::byte{1};
  rescue::testing::WriteFileBytes(log, bytes);
  CHECK(RunProgram({"inspect", unpacked.data()}).output.find("etcd-rescue undo") ==
        std::string::npos);
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"undo", unpacked.data()}, {"undo", "--yes", unpacked.data()}}) {
    CHECK(RunProgram(words).status == 7);
  }
}

TEST_CASE("ARefusalSaysTheWholeCommandThatWorks") {
  const Unpacked unpacked("3614-snap");
  std::filesystem::remove_all(unpacked.data() + "/member/wal");
  const auto refused = RunProgram({"plan", unpacked.data()});
  CHECK(refused.status == 6);
  CHECK(refused.output.empty());
  std::smatch next;
  REQUIRE(std::regex_search(
      refused.errors, next,
      std::regex("\n          etcd-rescue plan (\\S+) (--strategy \\S+) --name (\\S+)")));
  CHECK(RunProgram({"plan", next[1], "--strategy", "restore", "--name", next[3]}).status == 0);
}

TEST_CASE("NothingIsPromisedForABackupThatProvesToBeBroken") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string file = (directory.path() / "snapshot.db").string();
  const Unpacked unpacked;
  Bytes cut = rescue::testing::ReadFileBytes(unpacked.backend());
  cut.resize(cut.size() / 2);
  rescue::testing::WriteFileBytes(file, cut);
  const auto refused =
      RunProgram({"plan", (directory.path() / "new").string(), "--from", file, "--name", "m1",
                  "--peer-url", "http://10.0.0.1:2380", "--accept-hash-mismatch"});
  CHECK(refused.status == 6);
  CHECK(refused.output.empty());
}

// On a terminal. Gives the exit code; `change` makes another word of the one that is asked for.
int Confirmed(const std::vector<std::string>& words,
              const std::function<std::string(std::string)>& change, std::string* shown = nullptr) {
  int master = -1;
  int slave = -1;
  REQUIRE(::openpty(&master, &slave, nullptr, nullptr, nullptr) == 0);
  const UniqueFd terminal(master);
  UniqueFd other_end(slave);
  const pid_t child = StartProgram(words, [&] {
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) (void)::dup2(slave, fd);
  });
  other_end = UniqueFd();
  const std::regex question("Type (\\w+) to write");
  std::string said;
  char piece[256];
  for (ssize_t got = 0; (got = ::read(terminal.get(), piece, sizeof(piece))) > 0;) {
    said.append(piece, static_cast<std::size_t>(got));
    std::smatch asked;
    if (!std::regex_search(said, asked, question)) continue;
    const std::string typed = change(asked[1]) + "\n";
    REQUIRE(::write(terminal.get(), typed.data(), typed.size()) ==
            static_cast<ssize_t>(typed.size()));
    said.clear();
  }
  if (shown != nullptr) *shown = said;
  return EndOf(child);
}

TEST_CASE("ProgramsGetAllKeysAndAScreenWhatFitsOnIt") {
  const Unpacked unpacked;
  std::string shown;
  CHECK(Confirmed({"keys", unpacked.data()}, {}, &shown) == 0);
  CHECK(std::ranges::count(shown, '\n') <= 24);
  CHECK(std::ranges::count(RunProgram({"keys", unpacked.data()}).output, '\n') > 210);
}

TEST_CASE("WhatMakesANodeThrowTheDirectoryAwayGoesWithTheRescue") {
  const rescue::testing::Unpacked unpacked;
  const rescue::testing::TemporaryDirectory machine;
  // As kubelet mounts a volume, so that this machine's own files do not matter.
  const auto data = machine.path() / "kubelet/pods/1/var/lib/rancher/k3s/server/db/etcd";
  std::filesystem::create_directories(data.parent_path());
  std::filesystem::rename(unpacked.data(), data);
  rescue::testing::WriteFileBytes(data / "tombstone", {});
  const auto ran = RunProgram({"apply", data.string(), "--yes"});
  CHECK(ran.status == 0);
  CHECK(ran.output.find("start etcd: systemctl start k3s") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(data / "tombstone"));
  CHECK(RunProgram({"undo", data.string(), "--yes"}).status == 0);
  CHECK(std::filesystem::exists(data / "tombstone"));
}

TEST_CASE("AnotherWayTakesThePlaceOfTheOneThatWasTyped") {
  const Unpacked unpacked("3516-leader");
  fs::remove(unpacked.backend());
  const auto refused = RunProgram({"apply", unpacked.data(), "--strategy", "restore", "--yes"});
  CHECK(refused.status != 0);
  CHECK(refused.errors.contains("next      etcd-rescue apply " + unpacked.data() +
                                " --strategy rebuild"));
}

TEST_CASE("OnATerminalApplyAndUndoAskBeforeTheyWrite") {
  const Unpacked unpacked;
  const auto same = [](std::string word) { return word; };
  CHECK(Confirmed({"apply", unpacked.data()}, [](const std::string&) { return "yes"; }) == 7);
  CHECK_FALSE(fs::exists(unpacked.data() + ".etcd-rescue"));
  CHECK(Confirmed({"apply", unpacked.data(), "--strategy", "restore"}, same) == 0);
  CHECK(fs::exists(unpacked.data() + ".etcd-rescue/0001.journal"));
  CHECK(RunProgram({"verify", unpacked.data()}).status == 0);
  CHECK(Confirmed({"undo", unpacked.data()}, same) == 0);
  CHECK_FALSE(fs::exists(unpacked.data() + ".etcd-rescue"));
}

TEST_CASE("NothingIsChangedWithoutYes") {
  const Unpacked unpacked("371-learner");
  CHECK(RunProgram({"apply", "--data-dir", unpacked.data()}).status == 7);
  CHECK_FALSE(fs::exists(unpacked.data() + ".etcd-rescue"));
  CHECK(RunProgram({"apply", "--data-dir", unpacked.data(), "--yes"}).status == 0);
  CHECK(RunProgram({"undo", "--data-dir", unpacked.data()}).status == 7);
  CHECK(fs::exists(unpacked.data() + ".etcd-rescue/0001.journal"));
  CHECK(RunProgram({"undo", "--data-dir", unpacked.data(), "--yes"}).status == 0);
}

TEST_CASE("JsonIsOneDocumentAlsoForAnError") {
  const Unpacked unpacked("371-learner");
  const auto plan = RunProgram({"plan", "--data-dir", unpacked.data(), "--json"});
  CHECK(plan.status == 0);
  const auto document = nlohmann::json::parse(plan.output);
  CHECK(document["command"] == "plan");
  CHECK(document["plan"]["promotes_survivor"] == true);
  const auto error = RunProgram({"verify", "--data-dir", unpacked.data(), "--json"});
  CHECK(error.status == 10);
  CHECK(nlohmann::json::parse(error.output)["error"]["code"] == "survivor-not-a-voter");
}

void WriteTo(const char* path) { (void)::dup2(::open(path, O_WRONLY), STDOUT_FILENO); }

TEST_CASE("WhatCannotBeSaidIsAnErrorButNotOfTheData") {
  const Unpacked unpacked;
  const auto status = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"--data-dir", unpacked.data()});
    return EndOf(StartProgram(words, [] { WriteTo("/dev/full"); }));
  };
  CHECK(status({"inspect"}) == 1);
  CHECK(status({"plan", "--json"}) == 1);
  CHECK(status({"members"}) == 1);
  CHECK(status({"verify"}) == 10);
  CHECK(status({"apply", "--yes"}) == 0);
  CHECK(status({"verify"}) == 1);
  CHECK(status({"undo", "--json", "--yes"}) == 0);
  CHECK(EndOf(StartProgram({"--help"}, [] { WriteTo("/dev/full"); })) == 1);
}

TEST_CASE("ANameThatIsNotUtf8DoesNotFailAnApply") {
  const Unpacked unpacked;
  const std::string data = unpacked.data() + "\xff";
  fs::rename(unpacked.data(), data);
  const auto applied = RunProgram({"apply", "--data-dir", data, "--json", "--yes"});
  CHECK(applied.status == 0);
  CHECK(nlohmann::json::parse(applied.output)["ok"] == true);
  CHECK(fs::exists(data + ".etcd-rescue/0001.report.json"));
  CHECK(RunProgram({"undo", "--data-dir", data, "--yes"}).status == 0);
}

TEST_CASE("NeitherASignalNorALostReaderEndsAnApplyBeforeItsExitCode") {
  const Unpacked unpacked;
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  // Too small for the document: the program waits until somebody reads.
  REQUIRE(::fcntl(writer.get(), F_SETPIPE_SZ, 4096) == 4096);
  const bool json = GENERATE(true, false);
  std::vector<std::string> words = {"apply", "--data-dir", unpacked.data(), "--yes"};
  if (json) words.emplace_back("--json");
  const pid_t child = StartProgram(words, [&] {
    (void)::dup2(writer.get(), STDOUT_FILENO);
    if (!json) (void)::dup2(writer.get(), STDERR_FILENO);
    reader = UniqueFd();
    writer = UniqueFd();
  });
  writer = UniqueFd();
  if (json) {
    // The document begins when all is done.
    pollfd said{reader.get(), POLLIN, 0};
    REQUIRE(::poll(&said, 1, 60000) == 1);
    for (const int signal : {SIGHUP, SIGINT, SIGTERM}) (void)::kill(child, signal);
  }
  reader = UniqueFd();
  CHECK(EndOf(child) == 0);
  CHECK(RunProgram({"verify", "--data-dir", unpacked.data()}).status == 0);
}

TEST_CASE("WithoutStandardDescriptorsNoMessageGoesIntoTheData") {
  const Unpacked unpacked;
  const pid_t child = StartProgram({"apply", "--data-dir", unpacked.data(), "--yes"}, [] {
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) (void)::close(fd);
  });
  CHECK(EndOf(child) == 0);
  CHECK(RunProgram({"verify", "--data-dir", unpacked.data()}).status == 0);
  CHECK(RunProgram({"undo", "--data-dir", unpacked.data(), "--yes"}).status == 0);
}

TEST_CASE("OfSeveralJobsTheFirstThatExistsIsTaken") {
  const rescue::testing::TemporaryDirectory directory;
  const auto path = [&](const char* name) { return (directory.path() / name).string(); };
  std::ofstream(path("bad.json")) << "{}";
  std::ofstream(path("good.json"))
      << R"({"version": 1, "consent": {"luks-uuid": "6a9ab1f0-1c42-4c1b-9a1f-0e6c7d1f2a3b"}})";
  const auto check = [&](const std::vector<const char*>& names) {
    std::vector<std::string> words = {"run", "--check"};
    for (const auto* name : names) words.insert(words.end(), {"--job", path(name)});
    return RunProgram(words).status;
  };
  CHECK(check({"missing.json", "good.json"}) == 0);
  CHECK(check({"good.json", "bad.json"}) == 0);
  CHECK(check({"bad.json", "good.json"}) == 2);
  CHECK(check({"missing.json", "missing-too.json"}) == 2);
  // `run` takes a UUID as blkid prints it, so its check must too.
  std::ofstream(path("tagged.json"))
      << R"({"version": 1, "consent": {"luks-uuid": "UUID=6A9AB1F0-1c42-4c1b-9a1f-0e6c7d1f2a3b"}})";
  CHECK(check({"tagged.json"}) == 0);
}

TEST_CASE("AJobAlwaysEndsWithAResultLine") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string job = (directory.path() / "job.json").string();
  rescue::testing::WriteFileBytes(job, AsBytes(R"({"version": 1, "unknown": true})"));
  const auto ran = RunProgram({"run", "--job", job});
  CHECK(ran.status == 2);
  CHECK(ran.output.find("\nRESULT exit=2 line 1 of the job: unknown: unknown field\n") !=
        std::string::npos);
}

TEST_CASE("DeriveKeyPrintsTheKeyAndNothingElse") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string secret = (directory.path() / "secret").string();
  // The key of RFC 5869 is not Constellation's; a disk key is passed through as it is.
  const std::string key(64, 'a');
  rescue::testing::WriteFileBytes(secret, AsBytes(key));
  std::vector<std::string> words = {"derive-key", "--luks-uuid",
                                    "78587c41-ed99-4337-8022-dc28be882f72", "--secret", secret};
  const auto refused = RunProgram(words);  // standard output is a file here
  CHECK(refused.status == 7);
  CHECK(refused.output.empty());
  words.emplace_back("--force");
  const auto ran = RunProgram(words);
  CHECK(ran.status == 0);
  CHECK(ran.output == key + "\n");
}

TEST_CASE("AutoMeansTheOnlyStateDisk") {
  PlaceWords words;
  words.disks = {"auto"};
  CHECK(MakeRequest(words)->disk->name.empty());
  words.disks = {"/dev/vdb"};
  CHECK(MakeRequest(words)->disk->name == "/dev/vdb");
}

}  // namespace
}  // namespace rescue::cli
