#include "rescue/repair/report/image_hints.h"

#include <catch2/catch_all.hpp>

#include "rescue/unlock/disk/refusals.h"

namespace rescue::report {
namespace {

using Catch::Matchers::ContainsSubstring;

Prose ImageHintFor(std::string_view code, const Prose& own, std::vector<CommandOption> retry = {}) {
  Error error(ErrorKind::kOther, code, "it has failed", own);
  error.retry = std::move(retry);
  error.steps = {{.sentence = "run this", .command = "dmesg"}};
  const Error shown = ForRescueImage(error);
  CHECK(shown.message == error.message);
  CHECK(shown.steps.empty());
  return shown.hint;
}

TEST_CASE("AHintForAShellIsReplacedInTheImage") {
  const std::string hint = ImageHintFor("io", "copy the disk with ddrescue").text();
  CHECK_THAT(hint, ContainsSubstring("snapshot") && !ContainsSubstring("ddrescue"));
  CHECK_THAT(ImageHintFor("delta-hole", "").text(), ContainsSubstring("earlier revision"));
}

TEST_CASE("AHintThatNeedsNoShellIsKept") {
  CHECK(ImageHintFor("not-enough-memory", "add 300 MiB") == Prose("add 300 MiB"));
}

TEST_CASE("TheWizardGetsAStepWhereAHintOnlyOffersOptions") {
  const Prose hint = ImageHintFor("several-state-disks", Offer("[use <--disk> /dev/vdb]"));
  CHECK(hint.WithoutOptions() == "detach the disks that you do not want to rescue");
  CHECK_THAT(hint.text(), ContainsSubstring("--disk /dev/vdb"));
}

TEST_CASE("AJobIsStillToldWhichStrategyWorks") {
  const Prose hint = ImageHintFor("log-damaged", Offer("[use <--strategy> restore instead]"),
                                  {{"--strategy", "restore"}});
  CHECK(hint.text().starts_with("use --strategy restore instead; or choose"));
  CHECK(hint.WithoutOptions().starts_with("choose another strategy"));
}

TEST_CASE("TheCommandsForARefusedDiskAreSaidToNeedAnotherMachine") {
  for (const disk::Refusal& refusal : disk::kRefusals) {
    const Error error = disk::ErrorFor(disk::Reason(refusal), "it is refused");
    const std::string hint = ForRescueImage(error).hint.WithoutOptions();
    CAPTURE(refusal.code, hint);
    CHECK_FALSE(hint.empty());
    CHECK(hint.contains(error.hint.text()) == hint.starts_with("this image has no shell"));
  }
}

TEST_CASE("ACodeWithoutARowStillGetsAStep") {
  CHECK_THAT(ImageHintFor("of-a-later-release", "").text(), ContainsSubstring("Linux VM"));
}

}  // namespace
}  // namespace rescue::report
