#include "rescue/live/network/channel.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"

namespace rescue::http {
namespace {

// A connection on which exactly these bytes come, and then its end.
Channel Sending(std::string_view text) { return {Stream::Replaying(text), std::nullopt}; }

constexpr std::string_view kInPieces =
    "HTTP/1.1 100 Continue\r\n\r\n"
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nETag:  \"1\" \r\n\r\n"
    "5;a=b\r\nhello\r\n06\r\n world\r\n0\r\nX-More: 1\r\n\r\n"
    "HTTP/1.1 206 Partial Content\r\ncontent-length: 3\r\n\r\nabc"
    "HTTP/1.1 503 Busy\r\nConnection: Close\r\nContent-Length: 2\r\n\r\nno";

TEST_CASE("AnswersComeOneAfterTheOther") {
  Channel channel = Sending(kInPieces);
  const auto first = channel.Exchange("", /*has_body=*/true, {}, Timer());
  REQUIRE(first);
  CHECK(first->status == 200);
  CHECK(first->body == "hello world");
  CHECK(first->Header("etag") == "\"1\"");
  CHECK(channel.is_clean());

  std::string taken;
  const Sink sink = [&](const Response& head, std::uint64_t at, ByteView bytes) {
    CHECK(head.status == 206);
    CHECK(at == taken.size());
    taken += AsText(bytes);
    return false;  // enough, but nothing is left either
  };
  REQUIRE(channel.Exchange("", /*has_body=*/true, sink, Timer()));
  CHECK(taken == "abc");
  CHECK(channel.is_clean());

  const auto last = channel.Exchange("", /*has_body=*/true, sink, Timer());
  REQUIRE(last);
  CHECK(last->body == "no");
  CHECK_FALSE(channel.is_clean());
}

TEST_CASE("AnAnswerWithoutALengthEndsWithItsConnection") {
  Channel channel = Sending("HTTP/1.0 200 OK\r\n\r\nall of it");
  const auto answer = channel.Exchange("", /*has_body=*/true, {}, Timer());
  REQUIRE(answer);
  CHECK(answer->body == "all of it");
  CHECK_FALSE(channel.is_clean());
}

TEST_CASE("FewerBytesThanPromisedAreAnError") {
  for (const char* const text :
       {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhello", "HTTP/1.1 200 OK\r\nContent-",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n",
        "SSH-2.0-OpenSSH\r\n", ""}) {
    INFO(text);
    Channel channel = Sending(text);
    const auto answer = channel.Exchange("", /*has_body=*/true, {}, Timer());
    REQUIRE_FALSE(answer);
    CHECK(answer.error().code ==
          (std::string_view(text).starts_with("SSH") ? failure::kMalformed : failure::kBroken));
    CHECK(channel.has_responded() == std::string_view(text).contains("\r\n\r\n"));
    CHECK_FALSE(channel.is_clean());
  }
}

TEST_CASE("ABodyOverTheLimitIsAnErrorAndNotCutShort") {
  constexpr std::string_view kText = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
  CHECK(ParseResponse(kText, 5).value().body == "hello");
  CHECK(ParseResponse(kText, 4).error().code == failure::kMalformed);
}

TEST_CASE("InterimResponsesAreBounded") {
  std::string text;
  for (int i = 0; i < 100; ++i) text += "HTTP/1.1 100 Continue\r\n\r\n";
  CHECK(ParseResponse(text + "HTTP/1.1 204 OK\r\n\r\n", 5).error().code == failure::kMalformed);
}

TEST_CASE("StrangersBytesHurtNobody") {
  const auto read = [](ByteView bytes) {
    Channel channel = Sending(AsText(bytes));
    for (int i = 0; i < 4 && channel.is_clean(); ++i)
      (void)channel.Exchange("", /*has_body=*/true, {}, Timer());
  };
  testing::ForEveryTruncation(AsBytes(kInPieces), read);
  testing::ForRandomMutations(AsBytes(kInPieces), 1, 5'000, read);
  read(AsBytes("HTTP/1.1 200 OK\r\n" + std::string(1 << 20, 'a')));
  std::string headers = "HTTP/1.1 200 OK\r\n";
  for (int i = 0; i < 10'000; ++i) headers += "a: b\r\n";
  read(AsBytes(headers));
}

}  // namespace
}  // namespace rescue::http
