// Replays every file in recordings/, and tests the file format itself.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "tests/checks/decisions/condense.h"
#include "tests/checks/decisions/replay.h"
#include "tests/support/fixtures.h"

namespace rescue::decisions {
namespace {

using Catch::Matchers::StartsWith;

std::set<std::filesystem::path> RecordingFiles() {
  const std::filesystem::directory_iterator files(
      rescue::testing::FixturePath("../checks/decisions/recordings"));
  return {begin(files), end(files)};
}

Recording MustParse(std::string_view text) {
  auto recording = ParseRecording(text);
  if (!recording) FAIL(recording.error().message);
  return *std::move(recording);
}

TEST_CASE("EveryRecordingGetsTheAdviceThatIsRight") {
  const std::filesystem::path path = GENERATE(from_range(RecordingFiles()));
  INFO(path.filename().string());
  Recording recording = MustParse(AsText(rescue::testing::ReadFileBytes(path)));
  const bool updates_wording = std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr;
  bool is_reworded = false;
  for (Command& command : recording.commands) {
    const Command replayed = Replay(command, recording);
    INFO((command.compare.empty() ? "diagnose: " + command.diagnose : "compare"));
    INFO(replayed.prints);
    CHECK(Describe(replayed.advice) == Describe(command.advice));
    if (!command.apply.empty()) CHECK(replayed.apply == command.apply);
    if (command.prints.empty() || command.prints == replayed.prints) continue;
    if (!updates_wording) FAIL_CHECK("the text has changed; it was\n" << command.prints);
    command.prints = replayed.prints;
    is_reworded = true;
  }
  if (updates_wording && is_reworded) {
    rescue::testing::WriteFileBytes(path, AsBytes(FormatRecording(recording)));
  }
}

TEST_CASE("ARecordingReadsBackAsItWasWritten") {
  causes::Observations observed;
  observed.self.member = {0xf8abda4780e4413c, "m1", {"http://10.0.0.1:2380"}, {}, false};
  observed.others = {{.member = {7, "m1", {}, {}, true}, .reads = Fact::No(), .revision = 0}};
  observed.data.summary.samples = {{2, 2001}, {4, 4001}, {6, 6001}, {7, 7002}, {9, 0xffffffff}};
  observed.log.lines = {"",    "12", "true",   "null",   "a: b", "a #b",
                        "- x", "{",  "\"\\\t", "x, [y]", "é",    "two\n lines\n"};
  observed.checked = {std::string(200, 'x'), "a, b", "ends with a colon:"};
  observed.commands.has_etcdctl = false;
  observed.process.age = std::chrono::seconds(3);
  Recording recording = {.about = "it's: this", .scene = {}, .commands = {{}, {}}};
  recording.commands[0].diagnose = "m1";
  recording.commands[0].observed = observed;
  recording.commands[0].prints = "first\n\n  third\n";
  // All fields go back to their defaults.
  recording.commands[1].diagnose = "m1/2";
  recording.commands[1].like = "m1";

  const Recording read = MustParse(FormatRecording(recording));
  CHECK(read.about == recording.about);
  CHECK(read.commands.at(0).prints == recording.commands[0].prints);
  CHECK(read.commands.at(0).observed.data.summary.samples == observed.data.summary.samples);
  CHECK(FormatObservations(read.commands.at(0).observed) == FormatObservations(observed));
  CHECK(FormatObservations(read.commands.at(1).observed) == "{}");
}

TEST_CASE("AMistakeInARecordingIsNamedWithItsPlace") {
  const auto error_of = [](const std::string& command) {
    const auto recording = ParseRecording("commands:\n  - " + command);
    return recording ? "" : recording.error().message;
  };
  CHECK_THAT(
      error_of("{diagnose: m1, observed: {self: {reech: down}}}"),
      StartsWith("command 1: observed: self: reech: no such field; there are member, reach"));
  CHECK_THAT(error_of("{diagnose: m1, observed: {others: [{reach: off}]}}"),
             StartsWith("command 1: observed: others: item 1: reach: expected one of not-probed,"));
  CHECK(error_of("{diagnose: m1, observed: {self: {member: m1}}}") ==
        "command 1: observed: self: member: \"m1\" is not listed under `members`");
  CHECK(error_of("{diagnose: m1, observed: {data: {version: -1}}}") ==
        "command 1: observed: data: version: expected a number from 0 to 4294967295");
  CHECK_THAT(error_of("{diagnose: m1, observed: {data: {summary: {samples: {9-2: 1}}}}}"),
             StartsWith("command 1: observed: data: summary: samples: 9-2: expected FIRST"));
  CHECK(error_of("{diagnose: m1, like: m2}") == "command 1: no earlier diagnosis is called m2");
  CHECK(error_of("{compare: [m1]}") == "command 1: no earlier diagnosis is called m1");
  CHECK(error_of("{advice: {}}") == "command 1: expected either `diagnose` or `compare`");
  CHECK(error_of("diagnose: m1\n  - diagnose: m1") ==
        "command 2: an earlier diagnosis is also called m1");
  CHECK_FALSE(ParseRecording("about: nothing"));
}

TEST_CASE("APlayIsCondensedAndLaterPlaysMustGiveItsAdvice") {
  const Recording example = MustParse(AsText(rescue::testing::ReadFileBytes(
      rescue::testing::FixturePath("../checks/decisions/recordings/emptied-member.yaml"))));
  Command emptied = example.commands.front();
  emptied.observed.log.lines = {"nothing that the table of causes knows"};
  Command again = emptied;
  again.diagnose = "m1/2";
  Command cut_off = emptied;
  cut_off.diagnose = "m1/3";
  for (causes::MemberState& other : cut_off.observed.others) {
    other = {.member = other.member, .reach = causes::Reach::kUnreachable};
  }
  const auto play_of = [](std::vector<Command> commands) {
    return Recording{.about = {}, .scene = {}, .commands = std::move(commands)};
  };

  const Recording recording =
      Condense({play_of({emptied, again, cut_off}), play_of({emptied})}).value();
  REQUIRE(recording.commands.size() == 2);
  CHECK(recording.commands[0].advice == emptied.advice);
  CHECK(recording.commands[0].observed.log.lines.empty());
  CHECK_FALSE(recording.commands[0].depends_on_timing);
  CHECK(recording.commands[1].like == "m1");
  CHECK(recording.commands[1].depends_on_timing);

  CHECK(CheckSameAdvice(recording, play_of({again})));
  CHECK(CheckSameAdvice(recording, play_of({cut_off})).error().code == "advice-differs");
  emptied.prints = "etcd on m1 is healthy.\n";
  CHECK(Condense({play_of({emptied})}).error().code == "replay-differs");
}

}  // namespace
}  // namespace rescue::decisions
