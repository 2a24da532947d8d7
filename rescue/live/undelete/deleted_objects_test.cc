// Tests when "nothing is missing" may be claimed.
#include "rescue/live/undelete/deleted_objects.h"

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

TEST_CASE("NothingMissingNamesItsPrefixAndItsStart") {
  FakeCluster cluster;
  const Missing missing = cluster.Plan().missing;
  CHECK(missing.proves_nothing_missing());
  CHECK(NothingMissing(missing).starts_with(
      "Nothing to restore among the deletions under /registry/ since 2025-12-1"));
}

TEST_CASE("ACustomPrefixIsDetectedAndSeveralMustBeChosenFrom") {
  FakeCluster cluster("/tenants/a/");
  cluster.Create("configmaps/default/one", "v1 ConfigMap");
  cluster.Delete("configmaps/default/one");
  CHECK(Created(cluster.Plan()) == "ConfigMap/one");
  cluster.prefix = "/b/";
  cluster.Wait(2);
  CHECK(cluster.Find().error().code == "several-clusters");
  CHECK(cluster.Find("/tenants/a").value()->objects.size() == 1);
  CHECK(cluster.Find("/b").value()->objects.empty());
  cluster.prefix = "/registry/";
  cluster.Wait(2);
  CHECK(Printed(cluster.Plan()).contains("1 deletion outside /registry/"));
  CHECK_FALSE(NothingMissing(cluster.Plan().missing).contains("Nothing"));
}

TEST_CASE("AnObjectRecreatedWithOtherContentIsReportedWithoutItsValues") {
  FakeCluster cluster;
  cluster.Create("secrets/shop/db", "v1 Secret", R"({"data":{"key":"b2xk"}})");
  SECTION("the old value is in the WAL") {}
  SECTION("the old value is in the database") { cluster.DropWal(); }
  cluster.Delete("secrets/shop/db");
  cluster.Create("secrets/shop/db", "v1 Secret", R"({"data":{"key":"bmV3"}})");
  const RestorePlan plan = cluster.Plan();
  CHECK_FALSE(plan.missing.proves_nothing_missing());
  CHECK(Printed(plan).contains("recreated with different content: data.key"));
  CHECK_FALSE(Printed(plan).contains("b2xk"));
  cluster.Patch("secrets/shop/db", R"({"data":{"key":"b2xk"}})");
  CHECK(cluster.Plan().missing.proves_nothing_missing());
}

TEST_CASE("ARecreatedObjectWhoseOldValueIsLostProvesNothing") {
  FakeCluster cluster;
  cluster.Create("secrets/shop/db", "v1 Secret");
  cluster.DropWal();
  cluster.Delete("secrets/shop/db");
  cluster.Create("secrets/shop/db", "v1 Secret");
  cluster.Compact();
  CHECK(cluster.Plan().missing.recreated.size() == 1);
}

TEST_CASE("ARangeDeletionOfOldObjectsIsRestoredOrAtLeastReported") {
  FakeCluster cluster;
  cluster.Create("secrets/shop/db", "v1 Secret");
  cluster.DropWal();
  cluster.Wait(20);
  cluster.DeletePrefix("/registry/secrets/");
  CHECK(Created(cluster.Plan()) == "Secret/db");
  CHECK(cluster.Plan().missing.gaps.empty());
  cluster.Compact();
  CHECK(cluster.Plan().missing.gaps.at(0).contains("/registry/secrets/"));
  CHECK_FALSE(cluster.Plan().missing.proves_nothing_missing());
}

}  // namespace
}  // namespace rescue::undelete::testing
