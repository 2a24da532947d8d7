// The manual's page of errors is made from the tables that the errors come from.
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>

#include "rescue/disk/refusals.h"
#include "rescue/etcd/plan/plan.h"
#include "tests/support/fixtures.h"

namespace rescue::cli {
namespace {

constexpr std::string_view kBegin = R"(# Why a disk is refused

**In a hurry:** a refused disk was not changed, and the error itself says what to do next. This is the same as a list, by what to do;
the first column is `error.code` in JSON. The exit code is 5.

| code | what is wrong | what to do |
|---|---|---|
)";

constexpr std::string_view kAccepting = R"(
## What can be accepted

Some refusals give way when you say so: `--accept CODE`, once for each. Do it only when you know why the disk is as it is.

| `--accept` | lets through, or at worst |
|---|---|
)";

TEST_CASE("TheManualHasEveryReasonToRefuseADisk") {
  std::string page(kBegin);
  std::string shared;  // advice that several reasons have in common is given once, above them
  std::string accepting(kAccepting);
  for (const disk::Refusal& row : disk::kRefusals) {
    CHECK_FALSE((row.meaning.empty() || row.next.empty()));
    if (std::ranges::count(disk::kRefusals, row.next, &disk::Refusal::next) == 1) {
      page += fmt::format("| `{}` | {} | {} |\n", row.code, row.meaning, row.next);
    } else if (&row == std::ranges::find(disk::kRefusals, row.next, &disk::Refusal::next)) {
      shared +=
          fmt::format("\n**What to do:** {}.\n\n| code | what is wrong |\n|---|---|\n", row.next);
      for (const disk::Refusal& same : disk::kRefusals) {
        if (same.next == row.next) {
          shared += fmt::format("| `{}` | {} |\n", same.code, same.meaning);
        }
      }
    }
    if (row.acceptable.empty()) continue;
    accepting += fmt::format("| `header:{}` | {} |\n", row.code, row.acceptable);
  }
  for (const etcd::Acceptable& row : etcd::kAcceptable) {
    accepting += fmt::format("| `{}` | {} |\n", row.code, row.worst_case);
  }
  page += shared + accepting;
  const std::string path = rescue::testing::FixturePath("../../rescue/manual/errors.md").string();
  if (std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr) {
    rescue::testing::WriteFileBytes(path, AsBytes(page));
  }
  // ETCD_RESCUE_UPDATE_GOLDEN=1 writes it anew; read it then.
  CHECK(AsText(rescue::testing::ReadFileBytes(path)) == page);
}

}  // namespace
}  // namespace rescue::cli
