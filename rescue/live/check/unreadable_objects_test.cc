#include "rescue/live/check/unreadable_objects.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::check {
namespace {

constexpr const char* kWholeObject = R"({"kind":"Pod"})";
constexpr const char* kCutObject = R"({"kind":"Po)";

std::string ListUnreadable(const etcd::testing::History& history,
                           const kubernetes::StorageKeys& keys = {}) {
  rescue::testing::MemoryFileSystem files;
  files.AddFile("db", etcd::testing::MakeBackend(history).bytes());
  ObjectScan scan(keys);
  REQUIRE(scan.Read(files, "db", [](const etcd::KeyOutline&) {}));
  std::string list;
  for (const auto& [key, found] : scan.FindUnreadable())
    list += fmt::format("{}={};", key, found.key);
  return list;
}

TEST_CASE("OnlyTheCurrentValuesOfKubernetesCanBeUnreadable") {
  etcd::testing::History history;
  history.Put("/registry/pods/a", kCutObject)
      .Put("/app/a", kCutObject)
      .Put("/registry/other/a", "text");
  CHECK(ListUnreadable(history).empty());
  for (const char name : std::string("bcde"))
    history.Put(fmt::format("/registry/pods/{}", name), kWholeObject);
  CHECK(ListUnreadable(history) == "/registry/pods/a=;");
  // Only a value that begins with "k8s" shows that this JSON is Kubernetes'.
  CHECK(ListUnreadable(history.Delete("/registry/pods/a").Put("/registry/pods/b", "text")).empty());
  CHECK(ListUnreadable(history.Put("/registry/secrets/a", "k8s:enc:kms:v2:x:")) ==
        "/registry/pods/b=;");
  CHECK(ListUnreadable(history.Put("/registry/pods/b", kWholeObject)).empty());
  CHECK(ListUnreadable(history.Put("/app/masterleases/a", kWholeObject)) == "/app/a=;");
}

TEST_CASE("AnObjectThatACompactionRemovesDuringTheScanIsNotReported") {
  etcd::testing::History history;
  for (const char name : std::string("cde"))
    history.Put(fmt::format("/registry/pods/{}", name), kWholeObject);
  history.Put("/registry/pods/a", kCutObject).Put("/registry/pods/b", kCutObject);
  rescue::testing::MemoryFileSystem files;
  files.AddFile("db", etcd::testing::MakeBackend(history).bytes());
  history.Delete("/registry/pods/a").Put("/registry/pods/c", kWholeObject);
  const auto compacted = etcd::testing::MakeBackend(history, {.finished = history.revision()});

  const kubernetes::StorageKeys keys;
  ObjectScan scan(keys);
  int visits = 0;
  REQUIRE(scan.Read(files, "db", [&](const etcd::KeyOutline&) {
    if (++visits == 5) REQUIRE(files.WriteAt("db", 0, compacted.bytes()));
  }));
  CHECK(visits == 5);
  CHECK(scan.FindUnreadable().size() == 1);
  CHECK(scan.FindUnreadable().contains("/registry/pods/b"));
}

TEST_CASE("AnEncryptionKeyIsMissingOnlyIfTheConfigurationIsKnown") {
  etcd::testing::History history;
  history.Put("/registry/secrets/a", "k8s:enc:aescbc:v1:key-10:20:30Z:x:\xff")
      .Put("/registry/secrets/b", "k8s:enc:kms:v2:vault:\xff");
  const std::string first = "/registry/secrets/a=key-10:20:30Z (aescbc);";
  kubernetes::StorageKeys keys;
  CHECK(ListUnreadable(history, keys).empty());
  keys.NoteServer();
  CHECK(ListUnreadable(history, keys) == first + "/registry/secrets/b=vault (kms);");
  REQUIRE(keys.Add(AsBytes("resources: [{providers: [{kms: {name: vault}}, {identity: {}}]}]")));
  CHECK(ListUnreadable(history, keys) == first);
  keys.NoteUnread("permission denied");
  CHECK(ListUnreadable(history, keys).empty());
  REQUIRE(keys.Add(AsBytes(
      "resources: [{providers: [{aescbc: {keys: [{name: 'key-10:20:30Z', secret: AAAA}]}}]}]")));
  CHECK(ListUnreadable(history, keys) == first);
}

TEST_CASE("AnUnknownEncodingIsToldFromADamagedOne") {
  using enum kubernetes::Readability::State;
  using namespace std::string_view_literals;
  const auto judge = [](std::string_view value) {
    return kubernetes::StorageKeys().Judge("/registry/pods/a", AsBytes(value)).state;
  };
  CHECK(judge("\0k8s\1 compressed"sv) == kUnknown);
  CHECK(judge("\x28\xb5\x2f\xfd more") == kOtherEncoding);
  CHECK(judge("k9s\0\x0a\x09"sv) == kNoObject);
  CHECK(judge("k8s:dnc:aescbc:v1:a:\xff") == kNoObject);
  CHECK(judge("\0\0\0\0\0\xff"sv) == kNoObject);
}

TEST_CASE("AnotherFileIsNoEncryptionConfiguration") {
  for (const std::string_view text :
       {"", "text", "kind: Pod", "resources: [a.yaml]", "resources: []"}) {
    CAPTURE(text);
    CHECK_FALSE(kubernetes::StorageKeys().Add(AsBytes(text)));
  }
  CHECK(kubernetes::StorageKeys().Add(AsBytes("resources: [{providers: [{identity: {}}]}]")));
}

}  // namespace
}  // namespace rescue::check
