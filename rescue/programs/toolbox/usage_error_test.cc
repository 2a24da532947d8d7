#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

// Returns what the program prints when it rejects the line.
std::string RejectionOf(const std::string& line) {
  const auto ran = testing::RunProgram(WordsOf(line));
  CHECK(ran.status == 2);
  return ran.errors + ran.output;
}

TEST_CASE("AWrongOptionGetsTheCorrectedCommand") {
  const std::pair<std::string, std::string> cases[] = {
      {"apply new --form snap.db", "apply new --from snap.db"},
      {"apply new --form snap.db --yes", "apply new --from snap.db"},
      {"apply --data-dir new snap.db", "apply --data-dir new --from snap.db"},
      {"plan --datadir=it's", R"(plan --data-dir='it'\''s')"},
      {"plan --data new -json", "plan --data-dir new --json"},
      {"undo new -y", "undo new --yes"},
      {"status snap.db -w json", "status snap.db --json"},
      {"status snap.db -wjson", "status snap.db --json"},
      {"hash --write-out=json new --revision 7", "hash --json new --rev 7"},
      {"status -w table snap.db", "status snap.db"},
      {"--json diagnose new", "diagnose new --json"},
      {"--data-dir plan inspect", "inspect --data-dir plan"},
      {"--data-dir new", "diagnose --data-dir new"},
      {"plan --help-al", "plan --help-all"},
      {"snapshot save new --uot x", "snapshot save new --out x"},
      {"snapshot -v save new --output x", "snapshot save new -v --out x"},
      {"snapshot save new", "snapshot save new --out FILE"},
      {"snapshot save x.db --endpoints a:1", "snapshot save --out x.db"},
      {"backups --data-dir=new", "backups --data-dir=new --from BACKUP"},
      {"apply snap.db --data-dir new --skip-hash-check --initial-cluster a=b",
       "apply --from snap.db --data-dir new --accept-hash-mismatch"},
      {"plan new --initial-advertise-peer-urls http://a:1,http://b:1",
       "plan new --peer-url http://a:1 --peer-url http://b:1"},
      // Without the rejected option, these would do something else.
      {"undo new --dry-run --yes", ""},
      {"rejoin --disk /dev/vdb", ""},
      {"apply --foo new", ""}};
  for (const auto& [typed, suggested] : cases) {
    const std::string text = RejectionOf(typed);
    CAPTURE(typed, text);
    CHECK(text.contains(suggested.empty() ? "what next: run `etcd-rescue help "
                                          : "what next: etcd-rescue " + suggested + "\n"));
  }
}

TEST_CASE("ACommandOfEtcdutlIsTranslatedWithItsDirectory") {
  const std::pair<std::string, std::string> cases[] = {
      {"snapshot restore snap.db --data-dir=new --name a --initial-cluster a=b",
       "apply --data-dir=new --name a --from snap.db"},
      {"--data-dir new snapshot restore snap.db", "apply --data-dir new --from snap.db"},
      {"-w json snapshot status snap.db", "status snap.db --json"},
      {"defrag --data-dir new", "apply --data-dir new --compact"},
      {"hashkv snap.db --rev 7", "hash snap.db --rev 7"},
      {"--endpoints a:1 endpoint health --cluster", "diagnose --endpoints a:1"},
      {"repair --whatever new", "apply --data-dir DIR"}};
  for (const auto& [typed, suggested] : cases) {
    const std::string text = RejectionOf(typed);
    CAPTURE(typed, text);
    CHECK(text.contains("  etcd-rescue " + suggested + "\n"));
  }
}

TEST_CASE("WrongArgumentsAreNamedInTheTypedOrder") {
  CHECK(RejectionOf("disks one --strategy restore two")
            .starts_with("error: unexpected argument \"one\"\n"
                         "error: unknown option --strategy (it is an option of plan and apply)\n"
                         "error: unexpected argument \"two\"\n"));
  CHECK(RejectionOf("--verison").contains("did you mean --version?"));
  CHECK(RejectionOf("snapshot sav").contains("did you mean snapshot save?"));
}

TEST_CASE("AUsageErrorIsJsonIfJsonWasRequested") {
  for (const char* const line :
       {"plan new --form x --json", "--json plan new", "defrag new --json"}) {
    const auto error = testing::Parsed(testing::RunProgram(WordsOf(line))).at("error");
    CHECK(error.at("code") == "usage");
    CHECK(error.at("hint").get<std::string>().contains(" new "));
  }
}

TEST_CASE("AUsageErrorNeverRepeatsASecret") {
  for (const char* const line :
       {"plan new --password hunter2", "--password=hunter2 plan --json", "plan new -phunter2",
        "plan new --passphrase hunter2", "plan new --secrt=hunter2", "plan new --token=hunter2",
        "plan --pin hunter2 --jsno", "plan new --password --hunter2", "derive-key hunter2",
        "rejoin --user root:hunter2 --jsno", "--user root:hunter2 member list",
        "inspect --data-dir new hunter2", "defrag --whatever hunter2",
        "plan new --form s3://a:hunter2@b/c"}) {
    CAPTURE(line);
    CHECK_FALSE(RejectionOf(line).contains("hunter2"));
  }
}

TEST_CASE("TheHintForASnapshotInPlaceOfADirectoryKeepsTheTarget") {
  const rescue::testing::TemporaryDirectory directory;
  const std::string snapshot = directory.path() / "snap.db";
  rescue::testing::WriteFileBytes(snapshot, AsBytes("x"));
  const auto ran = testing::RunProgram(
      {"apply", snapshot, "--data-dir=my new", "--wal-dir", "wal", "--name", "a"});
  CHECK(ran.status == 2);
  CHECK(ran.errors.contains("etcd-rescue plan 'my new' --from " + snapshot +
                            " --wal-dir wal --name a\n"));
}

}  // namespace
}  // namespace rescue::cli
