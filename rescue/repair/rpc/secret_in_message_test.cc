#include <catch2/catch_test_macros.hpp>

#include "rescue/repair/rpc/message.h"
#include "tests/support/fixtures.h"

namespace rescue::rpc {
namespace {

struct Done {
  std::string text;    // what is left for the parser
  std::string secret;  // "" without one
  std::size_t count = 0;
};

Done Lift(std::string_view text) {
  SecretBytes message = SecretBytes::CopyOf(AsBytes(text));
  const LiftedSecrets lifted = LiftSecrets(message);
  return {std::string(AsText(std::as_const(message).Reveal())),
          std::string(AsText(lifted.first.Reveal())), lifted.count};
}

TEST_CASE("ASecretLeavesTheMessageAndItsBackslashes") {
  const auto done = Lift(R"({"params": {"secret" : "aHV\/+", "x": 1}})");
  CHECK(done.secret == "aHV/+");
  CHECK(done.count == 1);
  CHECK(nlohmann::json::parse(done.text) ==
        nlohmann::json::parse(R"({"params": {"secret": 0, "x": 1}})"));
}

TEST_CASE("ASecretOfVersion1IsWhatItsFileHolds") {
  CHECK(Lift(R"({"secret":"{\"key\": \"a\\/b\"}\n\u00f6\u20AC\ud83d\uDE00"})").secret ==
        "{\"key\": \"a\\/b\"}\n\xc3\xb6\xe2\x82\xac\xf0\x9f\x98\x80");
  const auto done = Lift(R"({"secret": { "key":"a", "salt":"b"},"x":1})");
  CHECK(done.secret == R"({ "key":"a", "salt":"b"})");
  CHECK(nlohmann::json::parse(done.text) == nlohmann::json::parse(R"({"secret":0,"x":1})"));
}

TEST_CASE("WhereASecretComesFromIsNoSecret") {
  const std::string text = R"({"params":{"secret": { "from":"tpm"}}})";
  CHECK(Lift(text).text == text);
  CHECK(Lift(text).count == 0);
  // But what hides after it is one.
  CHECK(Lift(R"({"secret":{"from":"tpm","secret":"hunter2"}})").secret == "hunter2");
}

TEST_CASE("EverySecretIsTakenOutAndTheFirstIsKept") {
  const auto done = Lift(R"({"secret":"one","a":[{"secret":"two"}]})");
  CHECK(done.secret == "one");
  CHECK(done.count == 2);
  CHECK(done.text.find("two") == std::string::npos);
}

TEST_CASE("AValueOrATextThatSaysSecretIsNoField") {
  const std::string text = R"({"method":"secret","a":["secret","b"],"c":"\"secret\":\"x\""})";
  CHECK(Lift(text).count == 0);
  CHECK(Lift(text).text == text);
}

TEST_CASE("AMessageThatBreaksOffGivesNothingAway") {
  for (const std::string_view text :
       {R"({"params":{"secret":"hunter2)", R"({"params":{"secret":"hunter2\)",
        R"({"secret":{"key":"hunter2)", R"({"secret":{"salt":"","key":"hunter2"]})",
        R"({"secret":"hunter2"]]})"}) {
    INFO(text);
    CHECK(Lift(text).text.find("hunter2") == std::string::npos);
  }
  CHECK(Lift(R"({"secret":)").count == 0);
  CHECK(Lift(R"({"secret":"")").count == 1);
  CHECK(Lift("").count == 0);
}

TEST_CASE("NoTruncationOrMutationIsTooMuch") {
  const std::string text = R"({"params":{"secret":"a\"b\u0041","secret":"x\\"}})";
  std::size_t seen = 0;
  const auto lift = [&](ByteView bytes) { seen += Lift(AsText(bytes)).count; };
  rescue::testing::ForEveryTruncation(AsBytes(text), lift);
  rescue::testing::ForRandomMutations(AsBytes(text), 7, 3000, lift);
  CHECK(seen > 0);
}

}  // namespace
}  // namespace rescue::rpc
