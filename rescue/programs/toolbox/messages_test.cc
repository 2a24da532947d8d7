// What the commands print for people, with the data of a real survivor.
#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

TEST_CASE("TextListsMembersByName") {
  const rescue::testing::Unpacked unpacked(
      "3614-snap");  // m3 has the lowest ID, and m1 the highest
  const std::string plan = testing::RunProgram({"plan", unpacked.data()}).output;
  CHECK(plan.contains("removes m1 and m2"));
  CHECK_FALSE(plan.contains("m2 and m1"));
  const std::string members = testing::RunProgram({"members", unpacked.data()}).output;
  CHECK(members.starts_with("m1 "));
  CHECK(members.find("\nm2 ") < members.find("\nm3 "));
}

TEST_CASE("OnlyJsonHasTheNamesOfVerdicts") {
  const rescue::testing::Unpacked unpacked("3614-snap");
  const std::string text = testing::RunProgram({"status", unpacked.data()}).output;
  CHECK(text.contains("no corruption found"));
  CHECK(text.contains("up to 1 write that is only in the WAL"));
  CHECK_FALSE(text.contains("trailer"));
  CHECK_FALSE(text.contains("truncated"));
  CHECK_FALSE(
      testing::RunProgram({"status", unpacked.data(), "--quick"}).output.contains("no corruption"));
  CHECK(testing::RunProgram({"status", unpacked.data(), "--json"}).output.contains("no-trailer"));
  CHECK_FALSE(
      testing::RunProgram({"inspect", unpacked.data(), "-v"}).output.contains("tail-only-in-log"));
}

TEST_CASE("ShortHelpHasAUsageLineAndFitsOnAScreen") {
  for (const std::string command : {"", "apply", "deleted", "rejoin", "snapshot save"}) {
    const std::string help = testing::RunProgram(WordsOf("help " + command)).output;
    CAPTURE(help);
    CHECK(help.contains("Usage: etcd-rescue " + command));
    CHECK(std::ranges::count(help, '\n') < 24);
  }
  CHECK(testing::RunProgram({"--help-all"}).output.contains("1 diagnose or check found a problem"));
}

TEST_CASE("AnErrorIsPrintedOnceWithOneNextStep") {
  const auto printed = [](const Status& status, const std::vector<report::AnswerLine>& advice) {
    const rescue::testing::TemporaryDirectory directory;
    {
      const testing::Captured captured(directory.path() / "out");
      Finish(status, /*has_written=*/false, [](Console&) {}, [&] { return advice; });
    }
    return std::string(AsText(rescue::testing::ReadFileBytes(directory.path() / "out.err")));
  };
  const Status denied = FailErrno("open", "member", EACCES);
  CHECK(printed(denied, {{"evidence", denied.error().message}, {"next", "sudo x"}})
            .ends_with("error: open member: Permission denied\nnext      sudo x\n"));
  const Status refused = Fail(ErrorKind::kRefused, "in-use", "no", "wait");
  CHECK(printed(refused, {{"next", "x"}}).ends_with("error: no\n  hint: wait\nnext      x\n"));
  CHECK(printed(refused, {}).ends_with("error: no\n  what next: wait\n"));
  // The hint is needless only if the diagnosis or the steps are printed.
  const Status running = Fail(ErrorKind::kRefused, "members-answer", "no", "run diagnose");
  CHECK(printed(running, {{"next", "x"}}).ends_with("error: no\nnext      x\n"));
  CHECK(printed(running, {}).ends_with(": run diagnose\n"));
  for (const char* const code : {"in-use", "certificates-ended", "rejoin-timeout"}) {
    Error error(ErrorKind::kOther, code, "no", "do x");
    error.steps = {{"x"}};
    CHECK(printed(Fail(error), {{"next", "x"}}).ends_with("error: no\nnext      x\n"));
  }
}

}  // namespace
}  // namespace rescue::cli
