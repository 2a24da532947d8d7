#include "rescue/rejoin/grpc.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/rejoin/hpack.h"

namespace rescue::rejoin {
namespace {

std::string FromHex(std::string_view hex) { return std::string(AsText(ParseHex(hex).value())); }

std::string FrameOf(char type, char flags, const std::string& payload) {
  return std::string{'\0', '\0', static_cast<char>(payload.size()), type, flags, 0, 0, 0, 1} +
         payload;
}

std::string Trailers(std::string_view status, std::string_view message) {
  std::string block;
  AppendHeader(block, "grpc-status", status);
  AppendHeader(block, "grpc-message", message);
  return FrameOf(1, 5, block);
}

Result<std::string> ReadFrom(const std::string& bytes) {
  http::Stream stream = http::Stream::Replaying(bytes);
  return ReadGrpcResponse(stream, {});
}

TEST_CASE("HuffmanCodedHeadersOfRfc7541AreDecoded") {
  // Appendix C.4.3, after four indexed fields.
  CHECK(DecodeHeaders(FromHex("828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf")) ==
        http::Fields{{"custom-key", "custom-value"}});
  // The values of appendix C.6.1 and C.6.3, under the literal name "a".
  CHECK(DecodeHeaders(FromHex("00016196d07abe941054d444a8200595040b8166e082a62d1bff")) ==
        http::Fields{{"a", "Mon, 21 Oct 2013 20:13:21 GMT"}});
  CHECK(DecodeHeaders(FromHex("000161ad94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f"
                              "9587316065c003ed4ee5b1063d5007")) ==
        http::Fields{{"a", "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1"}});
}

TEST_CASE("ALongTokenSurvivesEncoding") {
  for (const std::size_t size : {0U, 126U, 127U, 128U, 255U, 20000U}) {
    std::string block;
    AppendHeader(block, "token", std::string(size, 'x'));
    CHECK(DecodeHeaders(block) == http::Fields{{"token", std::string(size, 'x')}});
  }
}

TEST_CASE("AResponseCountsOnlyWithItsTrailers") {
  const std::string whole = FrameOf(1, 4, "\x88") + FrameOf(0, 0, FromHex("00000000036162")) +
                            FrameOf(0, 0, "c") + Trailers("0", "");
  CHECK(ReadFrom(whole) == "abc");
  for (std::size_t size = 0; size < whole.size(); ++size) {
    CHECK(!ReadFrom(whole.substr(0, size)));
  }
  // No value of any byte may crash the reader.
  for (std::size_t at = 0; at < whole.size(); ++at) {
    for (const char byte : {'\x00', '\x7f', '\x80', '\xff'}) {
      std::string changed = whole;
      changed[at] = byte;
      CHECK(ReadFrom(changed).value_or("").size() <= whole.size());
    }
  }
}

TEST_CASE("AnErrorOfEtcdKeepsItsText") {
  const auto response = ReadFrom(Trailers("14", "etcdserver: unhealthy%20cluster"));
  REQUIRE(!response);
  CHECK(response.error().code == kEtcdError);
  CHECK(response.error().message == "etcdserver: unhealthy cluster");
  CHECK(ReadFrom("HTTP/1.1 400 Bad Request\r\n\r\n").error().code == http::failure::kMalformed);
}

}  // namespace
}  // namespace rescue::rejoin
