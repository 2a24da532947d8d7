#include "rescue/repair/store/access.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"

namespace rescue::store {
namespace {

using testing::TemporaryDirectory;
using testing::WriteFileBytes;

void Write(const std::filesystem::path& path, std::string_view text) {
  WriteFileBytes(path, AsBytes(text));
}

TEST_CASE("AStoresAddressHasABucketAndAPrefix") {
  const TemporaryDirectory directory;
  Write(directory.path() / "accessKeyID", "a");
  const AccessOptions options{directory.path().string(), "", ""};
  const auto access = ReadAccess("s3://backups//shoot--a/etcd-main/", options);
  REQUIRE(access);
  CHECK(access->bucket == "backups");
  CHECK(access->prefix == "shoot--a/etcd-main");
  CHECK(access->Label() == "s3://backups/shoot--a/etcd-main");
  CHECK(ReadAccess("s3:///x", options).error().code == "bad-store");
  CHECK(IsStore("swift://a"));
  CHECK_FALSE(IsStore("/mnt/s3://a"));
  CHECK_FALSE(IsStore("ftp://a"));
}

TEST_CASE("ASecretIsTakenAsAPodHasItMounted") {
  const TemporaryDirectory directory;
  const auto& folder = directory.path();
  std::filesystem::create_directory(folder / "..2026_12_18");
  Write(folder / "..2026_12_18/accessKeyID", "AKID");
  std::filesystem::create_symlink("..2026_12_18", folder / "..data");
  std::filesystem::create_symlink("..data/accessKeyID", folder / "accessKeyID");
  Write(folder / "accessKeySecret", "a secret\n");
  Write(folder / "storageEndpoint", "https://oss-cn-shanghai.aliyuncs.com/");
  Write(folder / "sseCustomerKey", std::string(31, 'k') + "\n");
  const auto access = ReadAccess("oss://bucket", {folder.string(), "", ""});
  REQUIRE(access);
  CHECK(access->Field("accessKeyID") == "AKID");
  CHECK(access->Field("secretAccessKey") == "a secret");
  CHECK(access->endpoint == "https://oss-cn-shanghai.aliyuncs.com");
  CHECK(ParseBase64(access->Field("sseCustomerKey"))->size() == 32);
}

TEST_CASE("OrAsOneFileOfJson") {
  const TemporaryDirectory directory;
  const std::string path = (directory.path() / "credentials").string();
  Write(path, R"({"accessKeyID": "AKID", "s3ForcePathStyle": true, "more": {"a": 1},
                  "serviceaccount.json": "{\"client_email\": \"a@b\"}"})");
  auto access = ReadAccess("s3://bucket", {path, "http://127.0.0.1:9000", ""});
  REQUIRE(access);
  CHECK(access->Field("s3ForcePathStyle") == "true");
  CHECK(access->Field("client_email") == "a@b");
  CHECK(access->endpoint == "http://127.0.0.1:9000");
  const auto passed_on = FromText(ToText(*access));
  REQUIRE(passed_on);
  CHECK(passed_on->secret == access->secret);
  CHECK(passed_on->endpoint == access->endpoint);
  Write(path, "```json\n{\"accessKeyID\": \"copied\"}\n```\n");
  CHECK(ReadAccess("s3://bucket", {path, "", ""})->Field("accessKeyID") == "copied");
  Write(path, "{");
  access = ReadAccess("s3://bucket", {path, "", ""});
  REQUIRE_FALSE(access);
  CHECK(access.error().code == "bad-json");
}

TEST_CASE("OrAsDistributionsAndConsolesWriteIt") {
  const TemporaryDirectory directory;
  const std::string path = (directory.path() / "secret").string();
  for (const char* text : {"kind: Secret\nstringData:\n  etcd-s3-access-key: AKID\n  "
                           "etcd-s3-secret-key: \"a secret\"\n",
                           "cluster-init: true\netcd-s3: true\netcd-s3-access-key: "
                           "AKID\netcd-s3-secret-key: a secret\n",
                           "aws_access_key_id = AKID\naws_secret_access_key = a secret\n",
                           "\xEF\xBB\xBF"
                           "Access key ID,Secret access key\r\nAKID,a secret\r\n"}) {
    INFO(text);
    Write(path, text);
    const auto access = ReadAccess("s3://bucket", {path, "", ""});
    REQUIRE(access);
    CHECK(access->Field("accessKeyID") == "AKID");
    CHECK(access->Field("secretAccessKey") == "a secret");
  }
  Write(path, "etcd-s3-access-key: a\netcd-s3-endpoint: minio:9000\netcd-s3-insecure: true\n");
  CHECK(ReadAccess("s3://bucket", {path, "", ""})->endpoint == "http://minio:9000");
  Write(path, "kind: Secret\nstringData:\n\taccessKeyID: a\n");
  const auto access = ReadAccess("s3://bucket", {path, "", ""});
  REQUIRE_FALSE(access);
  CHECK(access.error().message.contains("line 3: expected NAME: VALUE"));
}

}  // namespace
}  // namespace rescue::store
