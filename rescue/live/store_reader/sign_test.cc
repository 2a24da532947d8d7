#include "rescue/live/store_reader/sign.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::store {
namespace {

// The examples of Amazon S3's API reference, "Signature Calculations for the Authorization Header".
const S3Key kExampleKey = {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "",
                           "us-east-1"};
constexpr Seconds kExampleTime = 1369353600;  // 2013-05-24

Request ExampleRequest() {
  Request request;
  request.origin = "https://examplebucket.s3.amazonaws.com";
  return request;
}

std::string SignatureOf(Request request) {
  SignS3(kExampleKey, kExampleTime, request);
  const std::string& text = request.headers.at("authorization");
  return text.substr(text.rfind('=') + 1);
}

TEST_CASE("S3SignsAsAmazonsExamplesDo") {
  Request object = ExampleRequest();
  object.path = "/test.txt";
  object.headers["range"] = "bytes=0-9";
  CHECK(SignatureOf(object) == "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");

  Request list = ExampleRequest();
  list.query = {{"prefix", "J"}, {"max-keys", "2"}};
  CHECK(SignatureOf(list) == "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");

  Request lifecycle = ExampleRequest();
  lifecycle.query["lifecycle"] = "";
  CHECK(SignatureOf(lifecycle) ==
        "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
}

// The example of Alibaba's own SDKs for V4.
TEST_CASE("OssSignsAsAlibabasExampleDoes") {
  Request request;
  request.method = "PUT";
  request.headers = {{"x-oss-head1", "value"}, {"abc", "value"}, {"content-type", "text/plain"}};
  request.query = {{"param1", "value1"}, {"+param1", "value3"}, {"|param1", "value4"},
                   {"+param2", ""},      {"|param2", ""},       {"param2", ""}};
  SignOss({"ak", "sk", "", "cn-hangzhou"},
          "/bucket/" + Encode("1234+-/123/1.txt", /*slashes=*/true), 1702743657, request);
  CHECK(request.headers.at("authorization") ==
        "OSS4-HMAC-SHA256 Credential=ak/20231216/cn-hangzhou/oss/aliyun_v4_request,Signature="
        "e21d18daa82167720f9b1047ae7e7f1ce7cb77a31e8203a7d5f4624fa0284afe");
}

TEST_CASE("QueriesAreEncodedAsTheyAreSigned") {
  Request request;
  request.query = {{"prefix", "a b/+ä"}, {"continuation-token", "1+2="}};
  CHECK(EncodeForm(request.query) == "continuation-token=1%2B2%3D&prefix=a%20b%2F%2B%C3%A4");
  CHECK(Encode("a b/c", /*slashes=*/true) == "a%20b/c");
  CHECK(Decode("a%20b%2fc%") == "a b/c%");
}

TEST_CASE("TheUsualPortIsNoPartOfTheHost") {
  for (const auto& [origin, host] :
       {std::pair{"https://store:443", "store"}, std::pair{"http://store:80", "store"},
        std::pair{"https://store:80", "store:80"}, std::pair{"http://[::1]:9000", "[::1]:9000"}}) {
    Request request;
    request.origin = origin;
    CHECK(request.Host() == host);
  }
}

TEST_CASE("DatesOfHttp") {
  CHECK(HttpDate(784111777) == "Sun, 06 Nov 1994 08:49:37 GMT");
  CHECK(ParseHttpDate("Sun, 06 Nov 1994 08:49:37 GMT") == 784111777);
  CHECK_FALSE(ParseHttpDate("yesterday"));
  CHECK_FALSE(ParseHttpDate(""));
}

TEST_CASE("KeysThatAreNoneSignNothing") {
  Request request;
  CHECK_FALSE(SignAzure("account", "no base64!", 0, request));
  CHECK_FALSE(GoogleToken("a@b", "1", "no key", "", 0));
}

}  // namespace
}  // namespace rescue::store
