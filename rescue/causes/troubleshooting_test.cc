// The troubleshooting page is generated from the table of causes.
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <ranges>

#include "rescue/causes/table.h"
#include "tests/support/fixtures.h"

namespace rescue::causes {
namespace {

constexpr std::size_t kPageWidth = 100;

constexpr std::string_view kIntroduction = R"(# Troubleshooting by error message

Start with `etcd-rescue diagnose`, as root on the etcd node. It changes nothing, reports the cause,
and prints the command to run next.

Search this page for the message that etcd or its client printed. In the headings, `N`, `M` and
`...` stand for any text. The [last section](#all-causes) lists the causes by their codes.
For the errors of etcd-rescue itself, see [Error codes](errors.md).
)";

// Wraps prose, and sets commands off as code blocks.
std::string Paragraphs(std::string_view text) {
  std::string page;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    page += line.starts_with("    ")
                ? fmt::format("\n{}\n", line)
                : fmt::format("\n{}\n", fmt::join(Wrapped(line, kPageWidth), "\n"));
  }
  return page;
}

std::string Section(const Message& message, std::string_view code, std::string_view advice) {
  const std::string cause = code.empty() ? "" : fmt::format(" Cause: `{}`.", code);
  return fmt::format("\n## `{}`\n{}", message.text,
                     Paragraphs(fmt::format("{}{}\n{}", message.meaning, cause, advice)));
}

std::string MakePage() {
  std::string page(kIntroduction);
  for (const Row& row : AllRows()) {
    for (const Message& message : row.messages) page += Section(message, row.code, row.cure);
  }
  for (const OtherMessage& other : OtherMessages())
    page += Section(other.message, "", other.advice);
  page += "\n## All causes\n";
  page += Paragraphs(
      "The code is `diagnosis.cause` in the output of `--json`. If there are several causes, "
      "`diagnose` reports the most severe one first. Equally severe causes are reported in the "
      "order of this list.");
  page += "\n";
  for (const Row& row : AllRows()) {
    const std::string item =
        fmt::format("`{}`: {}.{}{}", row.code, row.title, row.messages.empty() ? " " : "",
                    row.messages.empty() ? row.cure : "");
    page += fmt::format("- {}\n", fmt::join(Wrapped(item, kPageWidth - 2), "\n  "));
  }
  return page;
}

TEST_CASE("TheTroubleshootingPageHasEveryMessageOfTheTable") {
  const std::string path = testing::FixturePath("../../rescue/manual/troubleshooting.md").string();
  // ETCD_RESCUE_UPDATE_GOLDEN=1 rewrites the page.
  if (std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr) {
    testing::WriteFileBytes(path, AsBytes(MakePage()));
  }
  CHECK(AsText(testing::ReadFileBytes(path)) == MakePage());
}

TEST_CASE("PlaceholdersInAMessageMatchAnyText") {
  CHECK(Match("tocommit(N) is out of range [lastIndex(M)]",
              R"({"msg":"tocommit(75) is out of range [lastIndex(0)]. Was"})") ==
        "tocommit(75) is out of range [lastIndex(0)]");
  CHECK(Match("... election at term N", "8e9 election at term 12\"") == " election at term 12");
  CHECK(Match("page N already freed", "already freed: page 3").empty());
  CHECK(Match("NOSPACE", "OSPACE").empty());
}

}  // namespace
}  // namespace rescue::causes
