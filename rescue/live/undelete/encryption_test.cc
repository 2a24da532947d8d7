// Values that kube-apiserver 1.37 has encrypted, with the configuration that it was given; the one
// of aescbc is by `openssl enc`.
#include "rescue/live/undelete/encryption.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::kubernetes {
namespace {

constexpr std::string_view kConfiguration = R"(apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aescbc: {keys: [{name: key1, secret: DVZfoNiqSQSizxZhqoYI/+55B3iXoC/UsHK1cV8ZhPs=}]}
  - identity: {}
- resources: [configmaps]
  providers: [{aesgcm: {keys: [{name: key2, secret: DVZfoNiqSQSizxZhqoYI/+55B3iXoC/UsHK1cV8ZhPs=}]}}]
- resources: [serviceaccounts]
  providers: [{secretbox: {keys: [{name: key3, secret: DVZfoNiqSQSizxZhqoYI/+55B3iXoC/UsHK1cV8ZhPs=}]}}]
)";

constexpr std::string_view kAescbc =
    "azhzOmVuYzphZXNjYmM6djE6a2V5MToAAQIDBAUGBwgJCgsMDQ4PRvZSkf8fXLBOyq6Zgig9bYY694clYgq0yOJCOT8R"
    "lNo=";
constexpr std::string_view kAesgcm =
    "azhzOmVuYzphZXNnY206djE6a2V5MjrG3eudk5T5Ex2YP3F8J0/oiuLR2/VBzMp16m5rYxXsgSTvDMhFEEdFPTY4"
    "gAnArRTcqkXlbLVX3xp5IG7ltzL0lLLQDP9+MAMSYxp4W1NxRYYU6okha0mZWDd0MNneKjLL7SFUYhf6kwZ93stD"
    "raqOWLnyqZmvemPPjw==";
constexpr std::string_view kSecretbox =
    "azhzOmVuYzpzZWNyZXRib3g6djE6a2V5MzolAI/yPkv+N/UQjBj9D1HVszwIhMdqQWHSfkxlMV0/XX2Bdo/3cYYK"
    "aPlFHxlO9rQbSZaJ8vDPUnIZNxTrf4vNoBAUJchonNC7ZbnyLUnJ/ZExJie8GNVT6YkXTqmUMe/iUqekOHw+Kpze"
    "LW69REkJhQzj/360viEt/p5cTBqCzb8fdPnup/fJYGmwcfkWqOmK";

Result<Bytes> OpenWith(std::string_view configuration, std::string_view key, Bytes stored) {
  StorageKeys keys;
  RETURN_IF_ERROR(keys.Add(AsBytes(configuration)));
  return keys.Open(key, stored);
}
Bytes Decoded(std::string_view text) { return ParseBase64(text).value(); }
std::string Opened(std::string_view key, std::string_view stored) {
  return std::string(AsText(OpenWith(kConfiguration, key, Decoded(stored)).value()));
}

TEST_CASE("WhatAnApiServerHasEncryptedItsKeysOpen") {
  CHECK(Opened("/registry/secrets/a/b", kAescbc) == R"({"kind":"Secret"})");
  CHECK(Opened("/registry/configmaps/slow/a", kAesgcm).starts_with("k8s"));
  CHECK(Opened("/registry/serviceaccounts/slow/default", kSecretbox).contains("ServiceAccount"));
}

TEST_CASE("AChangedValueAWrongKeyAndAnotherObjectsValueAreRefused") {
  std::string other(kConfiguration);
  while (other.contains("DVZf")) other.replace(other.find("DVZf"), 4, "EVZf");
  for (const std::string_view text : {kAescbc, kAesgcm, kSecretbox}) {
    CHECK(OpenWith(other, "/registry/configmaps/slow/a", Decoded(text)).error().code ==
          "object-encrypted");
    CHECK(OpenWith("resources: [{providers: [{identity: {}}]}]", "a", Decoded(text)).error().code ==
          "object-encrypted");
    Bytes stored = Decoded(text);
    // Every length: of CBC nothing tells that only blocks at its end are missing.
    for (; stored.size() > 20; stored.pop_back()) {
      if (text != kAescbc) stored.back() ^= std::byte{1};
      const auto opened = OpenWith(kConfiguration, "/registry/configmaps/slow/a", stored);
      CHECK((!opened || text == kAescbc));
    }
  }
  CHECK_FALSE(OpenWith(kConfiguration, "/registry/configmaps/slow/b", Decoded(kAesgcm)));
}

TEST_CASE("AKeyNameMayContainColons") {
  const std::string name = "aescbckey-2026-12-26T07:00:00Z";
  std::string configuration(kConfiguration);
  configuration.replace(configuration.find("key1"), 4, "'" + name + "'");
  std::string stored(AsText(Decoded(kAescbc)));
  stored.replace(stored.find("key1"), 4, name);
  CHECK(AsText(OpenWith(configuration, "a", ToBytes(AsBytes(stored))).value()) ==
        R"({"kind":"Secret"})");
  CHECK(OpenWith(kConfiguration, "a", ToBytes(AsBytes(stored))).error().message.contains(name));
}

TEST_CASE("OnlyItsPluginOpensWhatKmsHasEncrypted") {
  const auto opened =
      OpenWith(kConfiguration, "/registry/secrets/a/b", ToBytes(AsBytes("k8s:enc:kms:v2:vault:x")));
  CHECK(opened.error().code == "object-encrypted-kms");
  CHECK(opened.error().message.contains("vault"));
}

TEST_CASE("AConfigurationThatIsNoneIsRefusedWithoutQuotingIt") {
  StorageKeys keys;
  for (const char* text :
       {"a: [", "just text",
        "resources: [{providers: [{aescbc: {keys: [{name: a, secret: '*hidden*'}]}}]}]",
        "resources: [{providers: [{aescbc: {keys: [{}]}}]}]"}) {
    const Status added = keys.Add(AsBytes(text));
    REQUIRE_FALSE(added);
    CHECK_FALSE(added.error().message.contains("hidden"));
  }
}

}  // namespace
}  // namespace rescue::kubernetes
