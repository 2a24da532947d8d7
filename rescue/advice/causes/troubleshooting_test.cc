#include <catch2/catch_test_macros.hpp>
#include <ranges>

#include "rescue/advice/causes/table.h"
#include "tests/support/fixtures.h"

namespace rescue::causes {
namespace {

TEST_CASE("TheTroubleshootingPageHasEveryCauseWithItsMessagesInOrder") {
  std::vector<std::string> in_table;
  for (const Row& row : AllRows()) {
    in_table.push_back(fmt::format("Code `{}`", row.code));
    // A message has a line of its own, so that a search finds it whole.
    for (const auto message : row.messages) in_table.push_back(fmt::format("- `{}`", message));
  }

  const Bytes page =
      testing::ReadFileBytes(testing::FixturePath("../../rescue/manual/troubleshooting.md"));
  std::vector<std::string> on_page;
  bool is_cause = false;  // The last sections explain messages that point to no cause.
  for (const auto part : std::views::split(AsText(page), '\n')) {
    const std::string_view line(part);
    if (line.starts_with("## ")) is_cause = false;
    if (line.starts_with("Code `")) {
      is_cause = true;
      on_page.emplace_back(line.substr(0, line.find('.')));
    } else if (is_cause && line.starts_with("- `")) {
      on_page.emplace_back(line);
    }
  }
  CHECK(on_page == in_table);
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
