#include "rescue/live/undelete/helm.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// {"info":{"status":"uninstalling"}}, gzipped. The peers test of `deleted` checks the new content.
constexpr std::string_view kUninstalling =
    "H4sIAAAAAAACA6tWysxLy1eyqlYqLkksKS1WslIqzcvMA3JycjLz0pVqawECaZpgIgAAAA==";

json RecordWith(std::string_view release) {
  json record = json::parse(R"({"kind":"Secret","metadata":{"name":"sh.helm.release.v1.a.v1",
    "labels":{"owner":"helm","status":"uninstalling"}}})");
  record["data"]["release"] = ToBase64(AsBytes(release));
  return record;
}

TEST_CASE("ARecordIsMarkedDeployedOnlyIfItsReleaseCanBeDecoded") {
  json record = RecordWith(kUninstalling);
  REQUIRE(MarkDeployed(record));
  CHECK_FALSE(IsUninstalledRelease(record));
  CHECK(record["data"] != RecordWith(kUninstalling)["data"]);
  for (std::size_t size = 0; size + 4 <= kUninstalling.size(); ++size) {
    record = RecordWith(kUninstalling.substr(0, size));
    CHECK_FALSE(MarkDeployed(record));
    CHECK(IsUninstalledRelease(record));
  }
}

}  // namespace
}  // namespace rescue::kubernetes
