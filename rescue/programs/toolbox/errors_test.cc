// The last two sections of the manual's page of error codes are generated from the tables that the
// errors come from. tests/checks/docs/pages_test.py compares the whole page with the source.
#include <catch2/catch_test_macros.hpp>
#include <cctype>
#include <cstdlib>

#include "rescue/etcd/plan/plan.h"
#include "rescue/unlock/disk/refusals.h"
#include "tests/support/fixtures.h"

namespace rescue::cli {
namespace {

constexpr std::size_t kPageWidth = 100;
constexpr std::string_view kFirstHeading = "## Rejected disks\n";

constexpr std::string_view kRejectedDisks = R"(
A rejected disk was not changed. The exit code is 5, and the error's hint has the commands to run.

)";

constexpr std::string_view kOverrides = R"(
## What can be accepted

You can override some safety checks with `--accept CODE`, once for each code. Override a check only
if you know why it fails. The list shows the worst that can happen with each override:

)";

constexpr std::string_view kHeaderOverrides = R"(
These overrides allow a LUKS2 header that would otherwise be rejected:

)";

std::string Sentence(std::string_view text) {
  std::string sentence = fmt::format("{}.", text);
  if (!text.starts_with("etcd")) sentence[0] = static_cast<char>(std::toupper(sentence[0]));
  return sentence;
}

std::string Item(std::string_view code, std::string_view text) {
  const std::string item = fmt::format("`{}`: {}", code, text);
  return fmt::format("- {}\n", fmt::join(Wrapped(item, kPageWidth - 2), "\n  "));
}

std::string MakeSections() {
  std::vector<std::string_view> disk_codes;
  std::vector<std::string_view> header_codes;  // These share their advice, which is given once.
  std::string header_overrides;
  for (const disk::Refusal& row : disk::kRefusals) {
    REQUIRE_FALSE((row.meaning.empty() || row.next.empty()));
    (row.next == disk::kHeaderBackup ? header_codes : disk_codes).push_back(row.code);
    if (!row.acceptable.empty()) {
      header_overrides +=
          Item(fmt::format("header:{}", row.code), fmt::format("Allows {}.", row.acceptable));
    }
  }
  const std::string disks =
      Item(fmt::format("{}", fmt::join(disk_codes, "`, `")), "The error says what was found.");
  const std::string headers =
      Item(fmt::format("{}", fmt::join(header_codes, "`, `")), "The error names the invalid part.");
  std::string overrides;
  for (const etcd::Acceptable& row : etcd::kAcceptable) {
    overrides += Item(row.code, Sentence(row.worst_case));
  }
  const std::string advice = fmt::format("Each error code in the next list means that {}.",
                                         FromMarkup(disk::kHeaderBackup));
  return fmt::format("{}{}\n{}\n\n{}{}{}{}{}", kRejectedDisks, disks,
                     fmt::join(Wrapped(advice, kPageWidth), "\n"), headers, kOverrides, overrides,
                     kHeaderOverrides, header_overrides);
}

TEST_CASE("TheManualHasEveryReasonToRefuseADisk") {
  const std::string path = rescue::testing::FixturePath("../../rescue/manual/errors.md").string();
  const std::string before(AsText(rescue::testing::ReadFileBytes(path)));
  const std::size_t heading = before.find(kFirstHeading);
  REQUIRE(heading != std::string::npos);
  const std::string page = before.substr(0, heading + kFirstHeading.size()) + MakeSections();
  // ETCD_RESCUE_UPDATE_GOLDEN=1 rewrites these sections.
  if (std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr) {
    rescue::testing::WriteFileBytes(path, AsBytes(page));
  }
  CHECK(AsText(rescue::testing::ReadFileBytes(path)) == page);
}

}  // namespace
}  // namespace rescue::cli
