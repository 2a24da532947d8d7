#include "rescue/unlock/disk/key_holders.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/unlock/disk/header_testing.h"

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;
using testing::Json;

Header WithTokens(const Json& tokens) {
  Json json = testing::RealJson();
  json["tokens"] = tokens;
  return ParseHeader(testing::MetadataWith(json)).value();
}

Status Check(const Json& tokens) {
  FoundDisk disk;
  disk.path = "/dev/vda4";
  return CheckKeysAreKnown(disk, WithTokens(tokens));
}

TEST_CASE("ADiskThatOnlyItsMachineOpensSaysSoAtOnce") {
  // Talos' token has the number of its key slot.
  const auto talos = Check({{"0", {{"type", "talos-tpm2"}, {"keyslots", Json::array()}}}});
  REQUIRE_FALSE(talos);
  CHECK(talos.error().code == "talos-tpm");
  CHECK_THAT(talos.error().hint, ContainsSubstring("--args /etcd-rescue,apply,/host/"));
  CHECK(Check({{"1", {{"type", "talos-tpm2"}, {"keyslots", Json::array()}}}}));
  CHECK(Check(Json::object()));
}

TEST_CASE("ClevisIsNamedWithItsPinsAndTheCommandThatHelps") {
  // {"clevis":{"pin":"tang","tang":{"url":"http://t"}}}
  constexpr const char* kTang =
      "eyJjbGV2aXMiOnsicGluIjoidGFuZyIsInRhbmciOnsidXJsIjoiaHR0cDovL3QifX19";
  const auto clevis =
      Check({{"3", {{"type", "clevis"}, {"keyslots", {"0"}}, {"jwe", {{"protected", kTang}}}}}});
  REQUIRE_FALSE(clevis);
  CHECK(clevis.error().code == "clevis");
  CHECK_THAT(clevis.error().message, ContainsSubstring("tang at http://t"));
  CHECK_THAT(clevis.error().hint, ContainsSubstring("clevis luks pass -d /dev/vda4 -s 0 |"));
  for (const Json& bad :
       {Json(7), Json("x"), Json{{"protected", {1}}}, Json{{"protected", "W10"}}}) {
    CHECK_FALSE(Check({{"3", {{"type", "clevis"}, {"keyslots", {"0"}}, {"jwe", bad}}}}));
  }
}

TEST_CASE("AnEncryptedDiskSaysWhatItAsksFor") {
  FoundDisk disk;
  const auto asks = [&](const Json& tokens) {
    disk.inside.header = WithTokens(tokens);
    return WhatOpens(disk);
  };
  CHECK(asks(Json::object()) == "encrypted: needs a passphrase");
  CHECK(asks({{"0", {{"type", "systemd-tpm2"}, {"keyslots", {"0"}}}}}).contains("TPM"));
  CHECK(asks({{"0", {{"type", "clevis"}, {"keyslots", {"0"}}}}})
            .contains("must be unlocked with clevis"));
  disk.partition = "EPHEMERAL";
  CHECK(asks(Json::object()).contains("the machine's UUID"));
}

TEST_CASE("AKeyInATpmIsNotAskedFor") {
  const Header header = WithTokens({{"0", {{"type", "systemd-tpm2"}, {"keyslots", {"0"}}}}});
  CHECK(HasTpmToken(header));
  CHECK(OpensOnlyWithTpm(header));
  CHECK_FALSE(OpensOnlyWithTpm(WithTokens(Json::object())));
}

}  // namespace
}  // namespace rescue::disk
