#include "rescue/repair/session/options.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::session {
namespace {

TEST_CASE("PeerUrlsAreTakenWithCommasAndBlanks") {
  std::vector<std::string> urls;
  CHECK(SetOption(&urls, " https://10.0.0.5:2380,https://10.0.0.6:2380 "));
  CHECK(OptionText(&urls) == "https://10.0.0.5:2380, https://10.0.0.6:2380");
  CHECK(ParsePeerUrls("")->empty());
}

TEST_CASE("AUrlThatNobodyElseCanReachIsRefused") {
  const auto urls = ParsePeerUrls("http://localhost:2380");
  REQUIRE_FALSE(urls);
  CHECK(urls.error().code == "bad-peer-url");
  CHECK(ParsePeerUrls("10.0.0.5").error().code == "bad-peer-url");
}

TEST_CASE("ABumpIsAWholeNumber") {
  CHECK(ParseBump("").value() == 0);
  CHECK(ParseBump("1000000000").value() == 1000000000);
  for (const auto* text : {"-1", "1e9", "12 ", "99999999999999999999"}) {
    CHECK(ParseBump(text).error().code == "bad-bump");
  }
}

TEST_CASE("WhatWasTypedComesBackFromEveryOptionOfTheTable") {
  for (const Option& option : AllOptions()) {
    if (!option.Is(Option::kOfPlan | Option::kBackup)) continue;  // no form has the others
    INFO(option.name);
    Request request;
    const Slot slot = option.slot(request);
    if (std::holds_alternative<std::optional<std::uint64_t>*>(slot)) continue;
    const bool is_flag =
        std::holds_alternative<bool*>(slot) || std::holds_alternative<SourceMerges>(slot);
    const auto* words = std::get_if<OneOf>(&slot);
    const std::string text = words != nullptr            ? std::string(words->words.back())
                             : is_flag                   ? "yes"
                             : option.name == "peer-url" ? "https://10.0.0.5:2380"
                                                         : "7";
    CHECK(SetOption(slot, text));
    CHECK(OptionText(option.slot(request)) == text);
  }
  OneOf one{{"this", "that"}, [](std::size_t) {}};
  CHECK(SetOption(one, "the other").error().code == "bad-word");
}

}  // namespace
}  // namespace rescue::session
