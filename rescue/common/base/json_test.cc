#include "rescue/common/base/json.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

TEST_CASE("TheCheckedParserBuildsWhatTheLibraryBuilds") {
  const std::string_view text =
      R"([{"a": [1, -2, 0.5, [], {}], "": {"a": null}}, true, "\u00e9", [[{}]]])";
  CHECK(ParseJson(text).value() == nlohmann::json::parse(text));
}

TEST_CASE("TheNumberOfJsonValuesCanBeLimited") {
  CHECK(ParseJson("[{}, 1]", kDeepestJson, 3));
  CHECK(ParseJson("[{}, 1, 2]", kDeepestJson, 3).error().message.ends_with("more than 3 values"));
}

}  // namespace
}  // namespace rescue
