#include "rescue/repair/unattended/job.h"

#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>

#include "tests/support/fixtures.h"

namespace rescue::unattended {
namespace {

constexpr std::string_view kWhole = R"({
  "version": 1, "strategy": "force-new-cluster", "accept-cut-tail": true,
  "disk": {"luks-uuid": "78587C41-ed99-4337-8022-dc28be882f72"},
  "consent": {"luks-uuid": "78587C41-ED99-4337-8022-dc28be882f72"},
  "secret": {"from": "credential"}})";

TEST_CASE("AWholeJobIsRead") {
  const auto job = ParseJob(kWhole);
  REQUIRE(job);
  CHECK(job->request.change.options.accept_cut_tail);
  CHECK(job->request.disk->name == "UUID=78587c41-ed99-4337-8022-dc28be882f72");
  CHECK(job->request.disk->consent_uuid == "78587c41-ed99-4337-8022-dc28be882f72");
}

TEST_CASE("AJobMayBeYaml") {
  const auto job = ParseJob(R"($schema: job.schema.json
version: 1
consent: {luks-uuid: 78587c41-ed99-4337-8022-dc28be882f72}
disk:
  label: "0123"
bump-revision: 7
clear-alarms: true
)");
  REQUIRE(job);
  CHECK(job->request.disk->name == "LABEL=0123");
  CHECK(job->request.change.options.bump_revision == 7U);
  CHECK(job->request.change.options.clear_alarms);
  for (const char* bad : {"version: 1\nversion: 1", "version: 1\nconsent: [", "version: '1'",
                          "a: &a [1, 2]\nb: [*a, *a", "just words"}) {
    CAPTURE(bad);
    CHECK_FALSE(ParseJob(bad));
  }
}

TEST_CASE("YamlBooleansMayHaveCapitals") {
  const auto job = ParseJob(
      "version: 1\nconsent: {uuid: abc}\ndisk: {label: TRUE}\ncompact: TRUE\nreport:\n"
      "  console: False\n");
  REQUIRE(job);
  CHECK(job->request.change.options.compact);
  CHECK_FALSE(job->report.console);
  CHECK(job->request.disk->name == "LABEL=TRUE");
  CHECK_FALSE(ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"compact":"TRUE"})"));
}

TEST_CASE("AnErrorInYamlHasItsLine") {
  const std::string start = "# a job\nversion: 1\n\nconsent:\n  uuid: abc\n";
  for (const auto& [rest, message] :
       {std::pair{"stratgey: restore\n", "line 6 of the job: stratgey: unknown field"},
        {"report:\n  console: maybe\n", "line 7 of the job: report.console: must be true"},
        {"quick: true\nseal: {pin: true}\n", "line 7 of the job: seal.to: missing"},
        {"peer-urls:\n  - 7\n", "line 6 of the job: peer-urls[0]: must be a string"}}) {
    const auto job = ParseJob(start + rest);
    REQUIRE_FALSE(job);
    INFO(job.error().message);
    CHECK(job.error().message.starts_with(message));
  }
  CHECK(ParseJob("version: 1\n").error().message.starts_with("invalid job: consent"));
  for (const std::string comment : {"// a job\n", "/* a job */\n"}) {
    CHECK(ParseJob(comment + R"({"version": 1})").error().message.contains("comments are not"));
  }
}

TEST_CASE("WhatAPlanHasSaidIsTakenAsItStands") {
  const auto job = ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"plan":"08d96118+f00d",
    "strategy":"force-new-cluster","initial-cluster-token":""})");
  REQUIRE(job);
  CHECK(job->request.change.options.token.empty());
  CHECK_FALSE(ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"plan":"the newest"})"));
}

TEST_CASE("ARequestThatWasWrittenIsReadAgain") {
  session::Request request;
  request.data_directory = "/var/lib/etcd";
  request.quick = true;
  request.disk.emplace().name = "LABEL=State";
  request.disk->consent_uuid = "abc";
  request.disk->policy = {disk::Profile::kLuks2, {"kdf-cost"}};
  session::ChangeRequest& change = request.change;
  change.options.strategy = etcd::Strategy::kRestore;
  change.options.accepted = {"survivor-removed"};
  change.options.peer_urls = {"https://10.0.0.5:2380"};
  change.options.bump_revision = 7;
  change.options.token = "a token";
  change.source.SetName("/backups/etcd-main");
  change.confirmed_plan = "08d96118abcd";
  change.keep_report = false;
  const auto document = WriteJob(request);
  const auto job = ReadJob(document, JobUse::kChange);
  REQUIRE(job);
  CHECK(job->request.change == change);
  CHECK(job->request.disk->name == "LABEL=State");
  CHECK(job->request.disk->policy == request.disk->policy);
  CHECK(WriteJob(job->request) == document);
  CHECK(WriteJob({}).size() == 2);  // version and strategy
}

TEST_CASE("WhatIsNoJobMaySayWhatTheMachineDoesThen") {
  CHECK(AtFailureOf(R"({"verson":1,"at-failure":"power-off"})") == AtEnd::kPowerOff);
  CHECK(AtFailureOf("at-failure: reboot") == AtEnd::kReboot);
  for (const char* text : {"", "{", "[]", R"({"at-failure":"explode"})", R"({"version":1})"}) {
    CHECK(AtFailureOf(text) == AtEnd::kWait);
  }
}

TEST_CASE("AShortJobFindsTheDiskItself") {
  const auto job = ParseJob(R"({"version":1,"consent":{"uuid":"abc"}})");
  REQUIRE(job);
  CHECK(job->request.disk->name.empty());
  CHECK(job->request.change.options.strategy == etcd::Strategy::kForceNewCluster);
}

TEST_CASE("AJobMaySayWhereTheLogLies") {
  const auto job =
      ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"wal-dir":"/var/lib/etcd-wal"})");
  REQUIRE(job);
  CHECK(job->request.log_directory == "/var/lib/etcd-wal");
  CHECK(ParseJob(R"({"version":1,"consent":{"uuid":"abc"}})")->request.log_directory.empty());
  CHECK_FALSE(ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"wal-dir":1})"));
}

TEST_CASE("AJobSaysWhichDiskAndWhatItsHeaderMaySay") {
  const auto job = ParseJob(R"({"version":1,"consent":{"uuid":"0dF-1"},"disk":{"serial":"Vol-1"},
    "profile":"luks2","accept-header":["kdf-cost","foreign-field"]})");
  REQUIRE(job);
  CHECK(job->request.disk->name == "SERIAL=Vol-1");
  CHECK(job->request.disk->consent_uuid == "0dF-1");
  CHECK(job->request.disk->policy.profile == disk::Profile::kLuks2);
  CHECK(job->request.disk->policy.accepted == std::set<std::string>{"kdf-cost", "foreign-field"});
  CHECK(ParseJob(R"({"version":1,"consent":{"uuid":"a"},"disk":{"label":"State"}})")
            ->request.disk->name == "LABEL=State");
}

TEST_CASE("AJobMayRestoreFromABackup") {
  const auto job = ParseJob(R"({"version":1,"strategy":"restore","consent":{"uuid":"abc"},
    "backup":{"from":"LABEL=BACKUP:/etcd","to-revision":12}})");
  REQUIRE(job);
  CHECK(job->request.change.source.name() == "LABEL=BACKUP:/etcd");
  CHECK(job->request.change.source.backup().content.to_revision == 12U);
  CHECK_FALSE(job->request.change.source.backup().content.accept_hash_mismatch);
  for (const char* bad :
       {R"("backup":{})", R"("backup":{"from":1})", R"("backup":{"from":"a","to-revision":-1})",
        R"("backup":{"from":"a","form":"b"})", R"("backup":"a")"}) {
    CAPTURE(bad);
    CHECK_FALSE(ParseJob(R"({"version":1,"strategy":"restore","consent":{"uuid":"abc"},)" +
                         std::string(bad) + "}"));
  }
  CHECK_FALSE(ParseJob(R"({"version":1,"consent":{"uuid":"abc"},"backup":{"from":"/etcd"}})"));
}

TEST_CASE("WhatIsNotUnderstoodIsRefused") {
  const std::string_view bad[] = {
      "",
      "[]",
      "{",
      R"({"version":2,"consent":{"uuid":"a"}})",
      R"({"consent":{"uuid":"a"}})",
      R"({"version":1})",
      R"({"version":1,"consent":{}})",
      R"({"version":1,"consent":{"luks-uuid":""}})",
      R"({"version":1,"consent":{"uuid":"a"},"strategie":"force-new-cluster"})",
      R"({"version":1,"consent":{"luks-uuid":"a","extra":1}})",
      R"({"version":1,"consent":{"uuid":"a"},"strategy":"pray"})",
      R"({"version":1,"consent":{"uuid":"a"},"secret":{"from":"thin air"}})",
      R"({"version":1,"consent":{"uuid":"a"},"secret":"hunter2"})",
      R"({"version":1,"consent":{"uuid":"a"},"disk":{"luks-uuid":"a","path":"/dev/vdb"}})",
      R"({"version":1,"consent":{"uuid":"a"},"accept-cut-tail":"yes"})",
      R"({"version":1,"consent":{"luks-uuid":"a","uuid":"a"}})",
      R"({"version":1,"consent":{"uuid":"a"},"disk":{"label":"a","serial":"b"}})",
      R"({"version":1,"consent":{"uuid":"a"},"profile":"luks1"})",
      R"({"version":1,"consent":{"uuid":"a"},"accept-header":"kdf-cost"})",
      R"({"version":1,"consent":{"uuid":"a"},"accept-header":["null-cipher-segment"]})",
  };
  for (const auto text : bad) {
    INFO(text);
    const auto job = ParseJob(text);
    REQUIRE_FALSE(job);
    CHECK(job.error().kind == ErrorKind::kUsage);
    CHECK_FALSE(job.error().message.empty());
  }
}

TEST_CASE("AJobSaysWhereItsSecretComesFrom") {
  const auto from = [](std::string_view word) {
    return ParseJob(R"({"version":1,"consent":{"uuid":"a"},"secret":{"from":")" +
                    std::string(word) + R"("}})");
  };
  CHECK(from("tpm")->request.disk->secret_from == "tpm");
  CHECK(from("prompt")->request.disk->secret_from == "prompt");
  CHECK_FALSE(from("prompt")->request.disk->use_token);
  CHECK(from("token")->request.disk->use_token);
  CHECK(ParseJob(kWhole)->request.disk->secret_from == "credential");
  CHECK_FALSE(from("-"));
  CHECK_FALSE(from("/etc/shadow"));
}

TEST_CASE("AJobMaySealInsteadOfRescue") {
  const auto job = ParseJob(
      R"({"version":1,"seal":{"to":"nv","any-system":true,"disk-key":"ABC","replace":true}})");
  REQUIRE(job);
  REQUIRE(job->seal);
  CHECK(*job->seal == SealJob{SealJob::To::kNv, "abc", true, false, true});
  CHECK_FALSE(ParseJob(kWhole)->seal);
  for (const std::string_view bad :
       {R"({"version":1,"seal":{}})", R"({"version":1,"seal":{"to":"paper"}})",
        R"({"version":1,"seal":"nv"})", R"({"version":1,"seal":{"to":"nv","pin":"1234"}})",
        R"({"version":1,"seal":{"to":"nv"},"consent":{"uuid":"a"}})",
        R"({"version":1,"seal":{"to":"nv"},"secret":{"from":"token"}})",
        R"({"version":1,"seal":{"to":"nv"},"secret":{"from":"tpm"}})"}) {
    INFO(bad);
    CHECK_FALSE(ParseJob(bad));
  }
}

TEST_CASE("AConsentIsAUuidInAnySpelling") {
  for (const char* shown :
       {"UUID=78587c41-ed99-4337-8022-dc28be882f72", "78587C41-ED99-4337-8022-DC28BE882F72 ",
        "luks-78587c41-ed99-4337-8022-dc28be882f72", "{78587c41ed9943378022dc28be882f72}"}) {
    const auto job =
        ParseJob(fmt::format(R"({{"version":1,"consent":{{"luks-uuid":"{}"}}}})", shown));
    REQUIRE(job);
    CHECK(job->request.disk->consent_uuid == "78587c41-ed99-4337-8022-dc28be882f72");
  }
  for (const char* other : {"vT1f9w-XniM-HOk5-cHJ8-XRtT-3BEh-D8qs0j", "0B12-FC3A", "1a2b3c4d-01"}) {
    const auto job = ParseJob(fmt::format(R"({{"version":1,"consent":{{"uuid":"{}"}}}})", other));
    REQUIRE(job);
    CHECK(job->request.disk->consent_uuid == other);
  }
}

TEST_CASE("AConsentThatFitsNoDiskIsRefused") {
  const std::pair<const char*, const char*> others[] = {
      {R"("luks-uuid":"UUID")", "luks-uuid: must be a UUID"},
      {R"("luks-uuid":"abc")", "luks-uuid: must be a UUID"},
      {R"("uuid":"/dev/vdb")", "uuid: must be a UUID"}};
  for (const auto& [consent, words] : others) {
    const auto job = ParseJob(fmt::format(R"({{"version":1,"consent":{{{}}}}})", consent));
    REQUIRE_FALSE(job);
    CHECK(job.error().message.find(words) != std::string::npos);
  }
}

TEST_CASE("AJobSaysWhatHappensAtItsEnd") {
  const auto job = ParseJob(R"({"version":1,"consent":{"uuid":"a"},"at-end":"reboot",
    "at-failure":"power-off","secret":{"from":"token"},
    "report":{"console":false,"volume":false,"disk":{"label":"USB"},"path":"r/one"}})");
  REQUIRE(job);
  CHECK(job->at_end == AtEnd::kReboot);
  CHECK(job->at_failure == AtEnd::kPowerOff);
  CHECK(job->request.disk->use_token);
  CHECK(job->report == ReportOptions{false, "LABEL=USB", "r/one"});
  CHECK_FALSE(job->request.change.keep_report);
  const auto plain = ParseJob(kWhole);
  CHECK_FALSE(plain->at_end);
  CHECK_FALSE(plain->at_failure);
  CHECK(plain->report == ReportOptions{});
  CHECK(plain->request.change.keep_report);
  CHECK_FALSE(plain->request.disk->use_token);
}

// Each is a good job with one thing changed; the error says where.
TEST_CASE("AnErrorNamesTheExactField") {
  const std::map<std::string, std::string> where = {
      {R"({"version":1,"consent":{"uuid":"a"},"stratgey":"restore"})",
       "stratgey: unknown field; did you mean strategy?"},
      {R"({"version":1,"consent":{"uuid":"a"},"report":{"disk":{"lable":"a"}}})",
       "report.disk.lable: unknown field; did you mean label?"},
      {R"({"version":1,"consent":{"uuid":"a"},"report":{"disk":{"label":7}}})",
       "report.disk.label: must be a string"},
      {R"({"version":1,"consent":{"uuid":"a"},"report":{"disk":{}}})",
       "report.disk: must identify a disk"},
      {R"({"version":1,"consent":{"uuid":"a"},"report":{"path":"x"}})", "report.path: "},
      {R"({"version":1,"consent":{"uuid":"a"},"at-end":"explode"})", "at-end: "},
      {R"({"version":1,"consent":{"uuid":"a"},"peer-urls":["a",""]})",
       "peer-urls[1]: must not be empty"},
      {R"({"version":1,"consent":{"uuid":"a"},"peer-urls":["10.0.0.1:2380"]})",
       "peer-urls: invalid peer URL 10.0.0.1:2380: it has no scheme"},
      {R"({"version":1,"consent":{"uuid":"a"},"keep-ids":true})",
       "keep-ids: requires the strategy \"restore\""},
      {R"({"version":1,"consent":{"uuid":"a"},"strategy":"pray"})", "strategy: "},
      {R"({"version":1,"consent":{"uuid":"a"},"secret":{"from":"thin air"}})", "secret.from: "},
      {R"({"version":1,"seal":{}})", "seal.to: missing"},
      {R"({"version":1,"seal":{"to":"nv"},"report":{"disk":{"label":"a"}}})", "report: "},
      {R"({"version":1})", "consent.luks-uuid: missing"},
      {R"({"version":"1","consent":{"uuid":"a"}})", "version: must be 1"},
      {"{\"version\":1,\n \"consent\" {}}", "invalid job: line 2, column 12: invalid JSON"},
      {R"({"version":1,"consent":{"uuid":"a"},"consent":{"uuid":"b"}})",
       "invalid job: line 1, column 45: duplicate field consent"},
      {"{\"version\":1,\"x\":" + std::string(100, '[') + std::string(100, ']') + "}",
       ": the JSON is nested more than 32 levels deep"},
  };
  for (const auto& [text, words] : where) {
    INFO(text);
    const auto job = ParseJob(text);
    REQUIRE_FALSE(job);
    CHECK(job.error().code == "bad-job");
    INFO(job.error().message);
    CHECK(job.error().message.find(words) != std::string::npos);
  }
}

TEST_CASE("AnErrorNamesTheLine") {
  const auto why = [](std::string_view text) { return ParseJob(text).error().message; };
  CHECK(why("{\n  \"version\": 1,\n  \"report\": {\n    \"disk\": {\"label\": 7}\n  }\n}\n") ==
        "line 4 of the job: report.disk.label: must be a string");
  CHECK(why("{\r\n  \"version\": 1,\r\n  \"backup\": {}\r\n}\r\n") ==
        "line 3 of the job: backup.from: missing; set it to the location of the backup");
  CHECK(
      why("{\n  \"version\": 1,\n  \"consent\": {\"uuid\": \"a\"},\n  \"peer-urls\": [\n\"\"]}") ==
      "line 4 of the job: peer-urls[0]: must not be empty");
  CHECK(why("{\"version\": 1}") ==
        "invalid job: consent.luks-uuid: missing; set it to the UUID of the disk that the job may "
        "change");
}

TEST_CASE("JobsSurviveTruncationAndMutation") {
  int read = 0;
  const auto decode = [&](ByteView bytes) { read += ParseJob(AsText(bytes)).has_value() ? 1 : 0; };
  rescue::testing::ForEveryTruncation(AsBytes(kWhole), decode);
  rescue::testing::ForRandomMutations(AsBytes(kWhole), 3, 10000, decode);
  CHECK(read > 0);
}

}  // namespace
}  // namespace rescue::unattended
