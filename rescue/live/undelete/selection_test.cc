// Tests the grouping into incidents and the selection, through the plans that they lead to.
#include "rescue/live/undelete/selection.h"

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

const Text kBindingType = "rbac.authorization.k8s.io/v1 ClusterRoleBinding";

void CreateAndDelete(FakeCluster& cluster, const Text& path, const Text& type,
                     const Text& fields = "{}") {
  cluster.Create(path, type, fields);
  cluster.Delete(path);
}

// Access is revoked on purpose, and 30 seconds later a Service is deleted by accident.
void RevokeAndThenSlip(FakeCluster& cluster) {
  CreateAndDelete(cluster, "clusterrolebindings/emergency", kBindingType);
  CreateAndDelete(cluster, "rolebindings/shop/former", "rbac.authorization.k8s.io/v1 RoleBinding");
  cluster.Wait(30);
  CreateAndDelete(cluster, "services/specs/shop/web", "v1 Service");
  cluster.Wait(2);
}

TEST_CASE("OnlyTheNewestIncidentIsOfferedEvenAfterItWasRestored") {
  FakeCluster cluster;
  RevokeAndThenSlip(cluster);
  const RestorePlan offered = cluster.Plan();
  CHECK(offered.missing.objects.size() == 3);
  CHECK(Created(offered) == "Service/web");
  CHECK(Created(cluster.Plan({.incidents = {offered.incident}})) == "Service/web");
  CHECK(Created(cluster.Plan({.names = {"shop"}})) == "Service/web");
  cluster.Apply(offered);
  CHECK(Created(cluster.Plan()).empty());
  CHECK_FALSE(cluster.Plan().missing.proves_nothing_missing());
  CHECK(Created(cluster.Plan({.incidents = {offered.incident}})).empty());
  const RestorePlan by_name = cluster.Plan({.names = {"shop"}});
  CHECK(Created(by_name).empty());
  CHECK(Printed(by_name).contains("rolebinding shop/former"));
}

TEST_CASE("EarlierIncidentsAreSelectedByNameKindOrTime") {
  FakeCluster cluster;
  RevokeAndThenSlip(cluster);
  const std::int64_t between = FakeCluster::kStart + 15;
  CHECK(Created(cluster.Plan({.names = {"emergency"}})) == "ClusterRoleBinding/emergency");
  CHECK(Created(cluster.Plan({.kinds = {"RoleBindings.rbac.authorization.k8s.io"}})) ==
        "RoleBinding/former");
  CHECK(Created(cluster.Plan({.since = between})) == "Service/web");
  CHECK(Created(cluster.Plan({.until = between})) ==
        "ClusterRoleBinding/emergency RoleBinding/former");
  CHECK(Created(cluster.Plan({.names = {"shop"}, .all = true})) ==
        "RoleBinding/former Service/web");
  CHECK(cluster.Plan({.incidents = {1}}).matches_nothing);
}

TEST_CASE("FiftyBindingsAreOneRowAndOneCommand") {
  FakeCluster cluster;
  for (int i = 0; i < 50; ++i) {
    CreateAndDelete(cluster, fmt::format("clusterrolebindings/b{}", i), kBindingType);
    if (i % 10 == 0) cluster.Wait(4);
  }
  const RestorePlan plan = cluster.Plan();
  CHECK(Format(ToText(plan.missing, /*verbose=*/false)).at(0).contains("50 objects"));
  CHECK(cluster.Plan({.incidents = {plan.incident}}).documents.size() == 50);
}

TEST_CASE("ContentsDeletedJustBeforeTheirNamespaceBelongToIt") {
  FakeCluster cluster;
  cluster.Create("namespaces/shop", "v1 Namespace");
  CreateAndDelete(cluster, "secrets/shop/obsolete", "v1 Secret");
  cluster.Wait(30);
  CreateAndDelete(cluster, "secrets/shop/db", "v1 Secret");
  cluster.Wait(6);
  cluster.DeleteNamespace("shop");
  CHECK(Created(cluster.Plan({.names = {"shop"}})) == "Namespace/shop Secret/db");
}

TEST_CASE("ChurnNeitherJoinsIncidentsNorHidesTheNewest") {
  FakeCluster cluster;
  const auto churn = [&](int times) {
    for (int i = 0; i < times; ++i) {
      CreateAndDelete(cluster, fmt::format("configmaps/ci/c{}", cluster.now), "v1 ConfigMap");
      CreateAndDelete(
          cluster, fmt::format("pods/shop/p{}", cluster.now), "v1 Pod",
          R"({"metadata":{"ownerReferences":[{"kind":"ReplicaSet","controller":true}]}})");
      cluster.Wait(6);
    }
  };
  CreateAndDelete(cluster, "secrets/shop/obsolete", "v1 Secret");
  churn(10);
  CreateAndDelete(cluster, "secrets/shop/db", "v1 Secret");
  churn(5);
  CHECK(Created(cluster.Plan()) == "Secret/db");
}

TEST_CASE("ANodeOrAPrunedHelmRecordIsNoIncident") {
  FakeCluster cluster;
  CreateAndDelete(cluster, "secrets/shop/db", "v1 Secret");
  CreateAndDelete(cluster, "minions/cp-1", "v1 Node");
  cluster.Wait(30);
  CreateAndDelete(cluster, "minions/cp-2", "v1 Node");
  CreateAndDelete(cluster, "secrets/shop/sh.helm.release.v1.a.v1", "v1 Secret",
                  R"({"metadata":{"labels":{"owner":"helm","name":"a","status":"superseded"}}})");
  CHECK(Created(cluster.Plan()) == "Secret/db");
  CHECK(Created(cluster.Plan({.all = true})) == "Secret/db");
  CHECK(Created(cluster.Plan({.names = {"cp-1"}})) == "Node/cp-1");
}

TEST_CASE("DeletionsBeforeTheWalAreListedButNotOffered") {
  FakeCluster cluster;
  CreateAndDelete(cluster, "secrets/shop/db", "v1 Secret");
  cluster.DropWal();
  CHECK(cluster.Plan().missing.objects.size() == 1);
  CHECK(cluster.Plan().creatable == 0);
  CHECK(Created(cluster.Plan({.names = {"shop"}})) == "Secret/db");
}

TEST_CASE("EncryptedLeasesStillMeasurePauses") {
  WalClock clock;
  for (std::uint32_t entry = 0; entry < 20; ++entry) {
    clock.Observe(entry * 1000, "/registry/leases/kube-system/kube-controller-manager",
                  AsBytes("k8s:enc:x"));
  }
  CHECK(clock.At(15'500).earliest - clock.At(500).latest == 28);
  CHECK(clock.At(500).time == 0);
}

TEST_CASE("TimesAreDurationsTimesOfDayOrDates") {
  const std::int64_t now = FakeCluster::kStart;  // 2025-12-17T19:33:20Z
  CHECK(ParseTimeOption("10m", now)->first == now - 600);
  CHECK(ParseTimeOption("2025-12-17T19:33:20Z", 0) == std::pair(now, now));
  CHECK(ParseTimeOption("19:33Z", now) == std::pair(now - 20, now + 39));
  CHECK(ParseTimeOption("23:33:20Z", now)->first == now - std::int64_t{20} * 3600);
  for (const char* const text : {"", "10", "m", "-5m", "25:00", "yesterday", "19:33 x"}) {
    CHECK_FALSE(ParseTimeOption(text, now));
  }
}

}  // namespace
}  // namespace rescue::undelete::testing
