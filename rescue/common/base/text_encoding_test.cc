#include "rescue/common/base/text_encoding.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/json.h"
#include "tests/support/fixtures.h"

namespace rescue {
namespace {

using namespace std::string_literals;

constexpr std::string_view kUuid = "78587c41-ed99-4337-8022-dc28be882f72";

// "é€𝄞" takes two, three and four bytes in UTF-8.
const std::string kText = "{\"a\": \"é€𝄞\"}\n";
const std::string kUtf16 = "{\0\"\0a\0\"\0:\0 \0\"\0\xE9\0\xAC\x20\x34\xD8\x1E\xDD\"\0}\0\r\0\n\0"s;

std::string BigEndian(std::string text) {
  for (std::size_t at = 0; at + 1 < text.size(); at += 2) std::swap(text[at], text[at + 1]);
  return text;
}

TEST_CASE("TextIsTheSameWhateverSavedIt") {
  for (const std::string& saved : {kText, "\xEF\xBB\xBF" + kText, kUtf16, "\xFF\xFE" + kUtf16,
                                   BigEndian(kUtf16), BigEndian("\xFF\xFE" + kUtf16)}) {
    CHECK(PlainText(saved) == kText);
    const auto json = ParseJson(saved);
    REQUIRE(json);
    CHECK((*json)["a"] == "é€𝄞");
  }
  CHECK(PlainText("a\r\nb\r\n\r\n") == "a\nb\n\n");
  CHECK(PlainText("a\rb\r") == "a\nb\n");
  CHECK(PlainText("").empty());
}

TEST_CASE("UnfinishedUtf16IsDecodedAsFarAsItGoes") {
  const std::string whole = "\xFF\xFE" + kUtf16;
  // What each further UTF-16 unit adds. A final CR is a line end, and the LF after it adds nothing.
  const std::vector<std::string> added = {"{", "\"", "a", "\"", ":", " ",  "\"", "é",
                                          "€", "",   "𝄞", "\"", "}", "\n", ""};
  constexpr std::size_t kInsideSurrogatePair = 22;
  std::string expected;
  std::size_t size = 2;
  CHECK(PlainText(whole.substr(0, size)).empty());
  for (const std::string& character : added) {
    expected += character;
    size += 2;
    CAPTURE(size);
    const std::string plain = PlainText(whole.substr(0, size));
    CHECK((size == kInsideSurrogatePair ? plain.substr(0, expected.size()) : plain) == expected);
  }
  CHECK(size == whole.size());
  // An odd number of bytes is not UTF-16, and stays as it is.
  CHECK(PlainText(whole.substr(0, 5)) == whole.substr(0, 5));
  testing::ForRandomMutations(AsBytes(whole), 1, 2000, [](ByteView text) {
    CHECK(PlainText(AsText(text)).size() <= std::max(text.size(), RoomForUtf8(text.size())));
  });
}

TEST_CASE("HalfOfASurrogatePairIsRefusedAndKeepsTheNextCharacter") {
  for (const std::string& half : {"\x34\xD8"s, "\x1E\xDD"s}) {
    const std::string saved = "\"\0"s + half + "a\0\"\0"s;
    CHECK(PlainText(saved).ends_with("a\""));
    const auto json = ParseJson(saved);
    REQUIRE_FALSE(json);
    CHECK(json.error().message.contains("not valid UTF-8"));
  }
}

TEST_CASE("InvalidUtf8IsTakenByteByByte") {
  // Truncated, overlong, a surrogate, above U+10FFFF, and two bytes that start no sequence.
  for (const std::string_view invalid :
       {"\xE2\x82", "\xC0\xAF", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\x80", "\xFF"}) {
    std::string_view rest = invalid;
    CHECK_FALSE(TakeCharacter(rest).has_value());
    CHECK(rest == invalid.substr(1));
  }
}

TEST_CASE("Base64HasNoWhiteSpaceAndPaddingOnlyAtItsEnd") {
  for (const char* const invalid : {"QQ==QUJD", "QU=D", "Q===", "====", "    QUJD", "QUJD\n\n\n\n",
                                    "QUJD----", "QUJD QQ", "QUJDQ", "QR", "QUJ="}) {
    CAPTURE(invalid);
    CHECK_FALSE(ParseBase64(invalid).has_value());
  }
}

TEST_CASE("AUuidIsOneAsEveryToolShowsIt") {
  for (const char* shown :
       {"78587c41-ed99-4337-8022-dc28be882f72", "UUID=78587C41-ED99-4337-8022-DC28BE882F72",
        "luks-78587c41-ed99-4337-8022-dc28be882f72", " 78587c41-ed99-4337-8022-dc28be882f72\r\n",
        "UUID=\"78587c41-ed99-4337-8022-dc28be882f72\"",
        "/dev/disk/by-uuid/78587c41-ed99-4337-8022-dc28be882f72",
        "/dev/mapper/luks-78587c41-ed99-4337-8022-dc28be882f72",
        "{78587C41-ED99-4337-8022-DC28BE882F72}", "78587C41ED9943378022DC28BE882F72",
        "uuid.bios = \"78 58 7c 41 ed 99 43 37-80 22 dc 28 be 88 2f 72\"",
        "\tUUID: 78587c41-ed99-4337-8022-dc28be882f72"}) {
    CHECK(ParseUuid(shown) == std::string(kUuid));
  }
  for (const char* other :
       {"", " ", "UUID", "UUID=", "nonsense", "luks-", "78587c41",
        "78587c41-ed99-4337-8022-dc28be882f7", "/dev/vdb", "78587c41-ed99-4337-8022-dc28be882f72a",
        "78587c41xed99x4337x8022xdc28be882f72", "PARTUUID=78587c41-ed99-4337-8022-dc28be882f72",
        "/dev/disk/by-partuuid/78587c41-ed99-4337-8022-dc28be882f72"}) {
    const auto uuid = ParseUuid(other);
    REQUIRE_FALSE(uuid);
    CHECK(uuid.error().code == "bad-uuid");
  }
}

TEST_CASE("UuidsOfAllKindsAreComparedWithoutTheWayTheyAreWritten") {
  CHECK(UuidDigits("UUID=\"0B12-FC3a\"") == "0b12fc3a");
  CHECK(UuidDigits("vT1f9w-XniM-HOk5-cHJ8-XRtT-3BEh-D8qs0j") == "vT1f9wXniMHOk5cHJ8XRtT3BEhD8qs0j");
  CHECK(UuidDigits(" ").empty());
}

TEST_CASE("AUuidHasTwoByteOrders") {
  CHECK(SwapUuid("00112233-4455-6677-8899-aabbccddeeff") == "33221100-5544-7766-8899-aabbccddeeff");
}

}  // namespace
TEST_CASE("What keeps a text from being JSON is said, with its line") {
  const std::pair<std::string_view, std::string_view> why[] = {
      {" \n", "the input is empty"},
      {"{\n\"a\": 1,\n}", "line 3, column 1: invalid JSON: trailing comma"},
      {"// mine\n{}", "line 1, column 1: invalid JSON: comments are not allowed"},
      {"```json\n{}\n```",
       "line 1, column 1: invalid JSON: remove the Markdown backticks around it"},
      {"{\n\"a\": \"K\xF6ln\"}", "line 2 is not valid UTF-8; save the file with UTF-8 encoding"},
      {"{\"a\" 1}", "line 1, column 6: invalid JSON"}};
  for (const auto& [text, message] : why) CHECK(ParseJson(text).error().message == message);
}

}  // namespace rescue
