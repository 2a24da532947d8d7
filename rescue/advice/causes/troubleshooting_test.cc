// The troubleshooting page is generated from the table of causes.
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <ranges>

#include "rescue/advice/causes/table.h"
#include "rescue/common/base/wrap.h"
#include "tests/support/fixtures.h"

namespace rescue::causes {
namespace {

constexpr std::size_t kPageWidth = 100;

constexpr std::string_view kIntroduction = R"(# Troubleshooting

Start with `etcd-rescue diagnose`, as root on the etcd node. It changes nothing, reports the cause,
and prints the command to run next.

Search this page for the message that etcd or its client printed; `N`, `M` and `...` stand for any
text. Each cause has a code, which is `diagnosis.cause` in the output of `--json`. Of several,
`diagnose` reports the most severe first, and equally severe ones in the order of this page. The
errors of etcd-rescue itself are in [Error codes](errors.md).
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

// The message has a line of its own, so that a search finds it whole.
std::string Item(const Message& message) {
  return fmt::format("- `{}`\n  {}\n", message.text,
                     fmt::join(Wrapped(message.meaning, kPageWidth - 2), "\n  "));
}

std::string MakePage() {
  std::string page(kIntroduction);
  for (const Row& row : AllRows()) {
    page += fmt::format("\n## {}\n{}", row.title,
                        Paragraphs(fmt::format("Code `{}`. {}", row.code, row.cure)));
    if (!row.messages.empty()) page += "\n";
    for (const Message& message : row.messages) page += Item(message);
  }
  for (const OtherMessage& other : OtherMessages()) {
    if (!other.title.empty())
      page += fmt::format("\n## {}\n{}\n", other.title, Paragraphs(other.advice));
    page += Item(other.message);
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
