#include "rescue/live/undelete/versions.h"

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

TEST_CASE("AnOverwrittenSecretIsListedAndPrintedForReplace") {
  FakeCluster cluster;
  const Text path = "secrets/shop/db";
  cluster.Create(path, "v1 Secret", R"({"data":{"password":"b2xk"}})");
  cluster.Patch(path, R"({"metadata":{"finalizers":["example.com/old"]}})");
  bool has_wal = true;
  SECTION("from the WAL") { cluster.Compact(); }
  SECTION("from the database") { cluster.DropWal(); }
  SECTION("from a snapshot alone") { has_wal = false; }
  cluster.Patch(path,
                R"({"data":{"password":"bmV3"},"metadata":{"finalizers":["example.com/new"]}})");
  const auto objects = DeletedObjects::Find(cluster.Source(has_wal), cluster.keys, "").value();
  const auto found = KeyVersions::Find(objects->source(), [&](std::string_view key) {
                       return key.ends_with(path);
                     }).value();
  const std::vector<VersionList> lists = found->List(objects.get());
  REQUIRE(lists.at(0).versions.size() == 2);
  CHECK(lists[0].versions[1].description == "differs in data.password");
  const Text text = report::Joined(ToText(lists, "deleted", !has_wal, /*verbose=*/true));
  CHECK(text.contains("deleted shop/db --kind secrets --older --at 4 | kubectl replace -f -"));
  CHECK_FALSE(text.contains("b2xk"));
  CHECK(json::parse(found->MakeDocument(*objects, "4").value().text) ==
        json::parse(R"({"apiVersion":"v1","kind":"Secret","data":{"password":"b2xk"},
          "metadata":{"name":"db","namespace":"shop","finalizers":["example.com/new"]}})"));
  CHECK(found->MakeDocument(*objects, "99").error().code == "no-such-version");
}

TEST_CASE("VersionsReachAcrossDeletionsAndCompactions") {
  FakeCluster cluster;
  for (const char* const value : {"first", "second"}) {
    cluster.PutKey("/a", value);
    cluster.DeletePrefix("/a");
  }
  cluster.PutKey("/a", "third");
  cluster.Compact();
  const auto found =
      KeyVersions::Find(cluster.Source(), [](std::string_view key) { return key == "/a"; }).value();
  const std::vector<VersionList> lists = found->List(nullptr);
  Text values;
  for (const Version& version : lists.at(0).versions) {
    values +=
        fmt::format("{}={} ", version.id, AsText(found->ReadStored(version.id).value().second));
  }
  CHECK(values == "7=third w4=second w2=first ");
}

}  // namespace
}  // namespace rescue::undelete::testing
