// The commands that only look, as a script sees them: exit codes, JSON, text, and that nothing
// changes.

#include <fcntl.h>
#include <sys/file.h>

#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>
#include <sstream>

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/programs/toolbox/run_program_testing.h"
#include "rescue/repair/backups/open_file.h"
#include "rescue/repair/report/findings_text.h"
#include "rescue/repair/session/survivors.h"
#include "tests/support/fixtures.h"

namespace rescue::cli {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;
using rescue::testing::Unpacked;
using testing::Parsed;
using testing::RunProgram;

// Names, sizes, times and content.
std::string Fingerprint(const fs::path& root) {
  std::ostringstream text;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    text << entry.path() << ' ' << entry.last_write_time().time_since_epoch().count();
    if (entry.is_regular_file()) {
      text << ' ' << ToHex(Sha256(rescue::testing::ReadFileBytes(entry.path())));
    }
    text << '\n';
  }
  return text.str();
}

TEST_CASE("LookingNeedsOnePlaceAndComparingTwo") {
  const Unpacked unpacked;
  for (const std::string verb : {"hash", "status", "members", "keys", "compare"}) {
    INFO(verb);
    CHECK(RunProgram({verb}).status == 2);
    CHECK(RunProgram({verb, "--data-dir", "/no/such/directory"}).status == 2);
    CHECK(RunProgram({verb, "--help"}).output.find("Examples:") != std::string::npos);
  }
  CHECK(RunProgram({"hash", "--data-dir", unpacked.data(), unpacked.backend()}).status == 2);
  CHECK(RunProgram({"hash", "--data-dir", unpacked.data(), "--data-dir", unpacked.data()}).status ==
        2);
  CHECK(RunProgram({"members", unpacked.backend()}).status == 2);
  CHECK(RunProgram({"keys", unpacked.backend(), "--limit", "-1"}).status == 2);
  CHECK(RunProgram({"compare", "--data-dir", unpacked.data()}).status == 2);
  CHECK(RunProgram({"compare", "--disk", "a", "--disk", "b", "--disk", "c", "--secret", "x",
                    "--secret", "y"})
            .status == 2);
}

TEST_CASE("LookingChangesNothing") {
  const Unpacked unpacked;
  const std::string before = Fingerprint(unpacked.directory.path());
  for (const std::string verb : {"hash", "status", "members", "keys"}) {
    CHECK(RunProgram({verb, "--data-dir", unpacked.data()}).status == 0);
  }
  CHECK(RunProgram({"compare", "--data-dir", unpacked.data(), "--data-dir", unpacked.data()})
            .status == 0);
  CHECK(RunProgram({"status", unpacked.backend()}).status == 0);
  CHECK(Fingerprint(unpacked.directory.path()) == before);
}

TEST_CASE("AFileAndItsDataDirectoryGiveTheSameNumbers") {
  const Unpacked unpacked("3423-learner");
  const auto of_file = Parsed(RunProgram({"hash", unpacked.backend(), "--json"}));
  const auto of_directory = Parsed(RunProgram({"hash", "--data-dir", unpacked.data(), "--json"}));
  CHECK(of_file["hash"]["hash"] == of_directory["hash"]["hash"]);
  CHECK(of_file["hash"]["revision"] == 211);
  CHECK(of_directory["hash"]["log_only"]["entries"].is_number());
  CHECK(of_file["exit"] == 0);
  const auto status = Parsed(RunProgram({"status", unpacked.backend(), "--json"}));
  CHECK(status["status"]["revision"] == 211);
  CHECK(status["status"]["sha256"] == "absent");
  CHECK(status["status"]["problems"] == 0);
}

TEST_CASE("KeysHaveTheirRevisionsAndValues") {
  const Unpacked unpacked;
  const auto all = Parsed(RunProgram({"keys", unpacked.backend(), "--json"}))["keys"];
  REQUIRE(all["matching"] > 2);
  CHECK(all["keys"].size() == all["matching"]);
  CHECK_FALSE(all["keys"][0].contains("value"));
  const auto two =
      Parsed(RunProgram({"keys", unpacked.backend(), "--json", "--limit", "2", "--values"}));
  CHECK(two["keys"]["keys"].size() == 2);
  CHECK(two["keys"]["matching"] == all["matching"]);
  const auto value = ParseBase64(two["keys"]["keys"][0]["value"].get<std::string>());
  CHECK(value->size() == two["keys"]["keys"][0]["value_size"]);
  const auto future = RunProgram({"keys", unpacked.backend(), "--rev", "99999", "--json"});
  CHECK(future.status == 2);
  CHECK(Parsed(future)["error"]["code"] == "revision-future");
  CHECK_FALSE(Parsed(future).contains("keys"));
}

TEST_CASE("MembersAreShownPlaceByPlace") {
  const Unpacked unpacked;
  const auto audit = Parsed(RunProgram({"members", "--data-dir", unpacked.data(), "--json"}));
  CHECK(audit["members"]["members"].size() == 4);
  CHECK(audit["members"]["differences"].empty());
  CHECK(audit["members"]["members"][0]["roles"]["log"].is_string());
}

TEST_CASE("CompareRecommendsOneOfTwo") {
  const Unpacked one;
  const Unpacked other;
  const auto ran = RunProgram({"compare", one.data(), other.data(), "--json", "--quick"});
  CHECK(ran.status == 0);
  const auto comparison = Parsed(ran)["compare"];
  CHECK(comparison["recommended"] == one.data());
  CHECK(comparison["survivors"].size() == 2);
  CHECK(comparison["survivors"][0]["hash"] == comparison["survivors"][1]["hash"]);
  const Unpacked foreign("371-learner");
  const auto refused =
      RunProgram({"compare", "--data-dir", one.data(), "--data-dir", foreign.data(), "--json"});
  CHECK(refused.status == 7);
  CHECK(Parsed(refused)["error"]["code"] == "different-clusters");
  CHECK(Parsed(refused)["compare"]["recommended"].is_null());
}

TEST_CASE("CompareReadsAReportThatATerminalHasSurroundedWithText") {
  const Unpacked one;
  const fs::path file = one.directory.path() / "report.json";
  const std::string text = "[sudo] password for {ops}: \r\n" +
                           RunProgram({"inspect", one.data(), "--json"}).output +
                           "Connection to cp-2 closed.\r\n";
  rescue::testing::WriteFileBytes(file, AsBytes(text));
  CHECK(RunProgram({"compare", one.data(), file.string()}).status == 0);
}

TEST_CASE("DiagnoseConfirmsOnlyWhatHasHappened") {
  const Unpacked one;
  const auto expect = [&](const char* state) {
    return RunProgram({"diagnose", one.data(), "--expect", state, "--json"});
  };
  CHECK(expect("stopped").status == 0);
  const std::string above = fs::path(one.data()).parent_path();
  CHECK(RunProgram({"diagnose", above, "--expect", "no-data"}).status != 0);
  CHECK(Parsed(expect("no-data"))["error"]["code"] == "not-as-expected");
  fs::remove_all(one.data() + "/member");
  CHECK(expect("no-data").status == 0);
  CHECK(RunProgram({"diagnose", one.data() + "-mistyped", "--expect", "no-data"}).status != 0);
}

TEST_CASE("SurvivorsOnOtherMachinesAreComparedByWhatInspectPrinted") {
  const Unpacked one;
  const Unpacked other;
  const rescue::testing::TemporaryDirectory away;
  const auto inspect = [&](const std::string& data, const char* name, const std::string& at) {
    std::vector<std::string> words = {"inspect", data, "--json"};
    // Only a report without keys needs a hash.
    words.push_back(at.empty() ? "--quick" : "--hash-at=" + at);
    const auto ran = RunProgram(words);
    REQUIRE(ran.status == 0);
    rescue::testing::WriteFileBytes(away.path() / name, AsBytes(ran.output));
    return (away.path() / name).string();
  };
  const auto beside =
      Parsed(RunProgram({"compare", one.data(), other.data(), "--json"}))["compare"];
  const auto asked =
      RunProgram({"compare", inspect(one.data(), "a", ""), inspect(other.data(), "b", "")});
  CHECK(asked.status == 0);
  const std::size_t at = asked.output.find("--hash-at ");
  REQUIRE(at != std::string::npos);
  const std::string revision = asked.output.substr(at + 10, asked.output.find('\n', at) - at - 10);
  const auto ran = RunProgram({"compare", inspect(one.data(), "a", revision),
                               inspect(other.data(), "b", revision), "--json"});
  const auto apart = Parsed(ran)["compare"];
  CHECK(apart["survivors"][0]["hash"] == beside["survivors"][0]["hash"]);
  CHECK(apart["reasons"].size() == beside["reasons"].size());
  CHECK(apart["common_revision"] == beside["common_revision"]);
  for (const char* other_json : {"{}", "[]", "\"a\""}) {
    rescue::testing::WriteFileBytes(away.path() / "b", AsBytes(other_json));
    CHECK(RunProgram({"compare", one.data(), (away.path() / "b").string()}).status == 2);
  }
  const std::string wrong = "{\"survivor\": {\n\"place\": 7}}";
  rescue::testing::WriteFileBytes(away.path() / "b", AsBytes(wrong));
  const auto refused = RunProgram({"compare", one.data(), (away.path() / "b").string()});
  CHECK(refused.errors.find("line 2: the file is not valid `diagnose --json`") !=
        std::string::npos);
}

TEST_CASE("SurvivorsWithDifferentDataAreReported") {
  const Unpacked one;
  const Unpacked other;
  // One byte of the oldest value. Both commits share its page, so neither has the original.
  const auto listed = Parsed(RunProgram({"keys", other.backend(), "--json", "--values"}));
  std::string value;
  std::uint64_t oldest = ~std::uint64_t{0};
  for (const auto& key : listed["keys"]["keys"]) {
    if (key["mod_revision"].get<std::uint64_t>() > oldest) continue;
    oldest = key["mod_revision"];
    value = AsText(*ParseBase64(key["value"].get<std::string>()));
  }
  Bytes bytes = rescue::testing::ReadFileBytes(other.backend());
  for (std::size_t at = AsText(bytes).find(value); at != std::string_view::npos;
       at = AsText(bytes).find(value, at + 1)) {
    bytes[at + value.size() - 1] ^= std::byte{1};
  }
  rescue::testing::WriteFileBytes(other.backend(), bytes);
  const auto ran =
      RunProgram({"compare", "--data-dir", one.data(), "--data-dir", other.data(), "--json"});
  CHECK(ran.status == 6);
  CHECK(Parsed(ran)["error"]["code"] == "survivors-diverge");
  CHECK(Parsed(ran)["compare"]["divergence"].size() == 1);
}

TEST_CASE("ATornCommitIsNoDivergence") {
  const Unpacked intact;
  const Unpacked torn;
  const bolt::Meta meta = etcd::Inspect(*torn.Files()).value().backend->meta;
  REQUIRE(torn.Files()->WriteAt(etcd::kBackendPath, meta.root_page * meta.page_size,
                                Bytes(meta.page_size)));
  const auto ran =
      RunProgram({"compare", "--data-dir", torn.data(), "--data-dir", intact.data(), "--json"});
  CHECK(ran.status == 0);
  const auto survivors = Parsed(ran)["compare"]["survivors"];
  CHECK_FALSE(survivors[0]["hash"].is_null());
  CHECK(survivors[0]["hash"] == survivors[1]["hash"]);
}

TEST_CASE("FilesThatCannotBeLookedAtAreRefused") {
  const Unpacked unpacked;
  CHECK(RunProgram({"status", "/no/such/file"}).status == 2);
  CHECK(RunProgram({"members", unpacked.backend()}).status == 2);
  const UniqueFd held(::open(unpacked.backend().c_str(), O_RDONLY));
  REQUIRE(::flock(held.get(), LOCK_EX) == 0);
  CHECK(RunProgram({"status", unpacked.backend()}).status == 7);
  CHECK(RunProgram({"hash", "--data-dir", unpacked.data()}).status == 7);
}

TEST_CASE("ASnapshotWithAWrongHashIsShownAndFails") {
  const Unpacked unpacked;
  const std::string path = (unpacked.directory.path() / "snapshot.db").string();
  Bytes bytes = rescue::testing::ReadFileBytes(unpacked.backend());
  const Sha256Digest digest = Sha256(bytes);
  bytes.insert(bytes.end(), digest.begin(), digest.end());
  rescue::testing::WriteFileBytes(path, bytes);
  CHECK(Parsed(RunProgram({"status", path, "--json"}))["status"]["sha256"] == "matches");
  bytes.back() ^= std::byte{1};
  rescue::testing::WriteFileBytes(path, bytes);
  const auto ran = RunProgram({"status", path, "--json"});
  CHECK(ran.status == 6);
  CHECK(Parsed(ran)["status"]["sha256"] == "differs");
  CHECK(Parsed(ran)["error"]["code"] == "snapshot-hash-mismatch");
  // Cut in the middle there are no numbers at all, only the verdict.
  bytes.resize(bytes.size() / 2);
  rescue::testing::WriteFileBytes(path, bytes);
  CHECK(RunProgram({"status", path}).status == 6);
  const auto cut = Parsed(RunProgram({"status", path, "--json"}));
  CHECK(cut["status"] == nlohmann::json{{"verdict", "truncated"}});
}

TEST_CASE("TablesFitAnEightyColumnTerminal") {
  etcd::Comparison comparison;
  for (std::uint64_t i = 0; i < 6; ++i) {
    etcd::Copy survivor;
    survivor.label = "/dev/disk/by-id/survivor-" + std::to_string(i);
    survivor.cluster_id = survivor.member_id = ~std::uint64_t{0} - i;
    survivor.member_name = "a-member-with-a-very-long-name-" + std::to_string(i);
    survivor.has_log = survivor.has_backend = true;
    survivor.last_index = survivor.revision = 18446744073709551615ull;
    comparison.survivors.push_back(survivor);
    comparison.ranking.push_back(i);
    comparison.standings.emplace_back().partings.resize(6);
  }
  for (const auto& line : Format(report::ToText(comparison))) CHECK(line.size() <= 80);
  for (const auto& line : Format(report::Brief(comparison))) CHECK(line.size() <= 80);
  etcd::MembershipAudit audit;
  audit.places.resize(5);
  for (auto& place : audit.places) {
    place.present = true;
    place.index = 999999999;
  }
  etcd::MembershipRow row;
  row.id = ~std::uint64_t{0};
  row.name = "constellation-master-000000";
  row.roles.assign(5, etcd::MemberRole::kLearner);
  row.differs = row.survivor = true;
  audit.rows.push_back(row);
  for (const auto& line : Format(report::ToText(audit))) CHECK(line.size() <= 80);
}

}  // namespace
}  // namespace rescue::cli
