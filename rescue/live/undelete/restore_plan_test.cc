#include "rescue/live/undelete/restore_plan.h"

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

const Text kBrokerCrd = "apiextensions.k8s.io/customresourcedefinitions/brokers.example.com";
const Text kBroker = "example.com/brokers/shop/main";
const Text kClaim = "persistentvolumeclaims/shop/data-db-0";
const Text kVolume = "persistentvolumes/disk";
const Text kRecord = "secrets/shop/sh.helm.release.v1.store.v2";

void AddBroker(FakeCluster& cluster) {
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create(kBrokerCrd, "apiextensions.k8s.io/v1 CustomResourceDefinition",
                 R"({"spec":{"versions":[{"name":"v1","served":true}]}})");
  cluster.Create(kBroker, "example.com/v1 Broker");
  cluster.Create("secrets/shop/ca", "v1 Secret", R"({"data":{"key":"b2xk"}})");
  cluster.SetOwner("secrets/shop/ca", kBroker);
}

void AddDatabase(FakeCluster& cluster, const Text& policy) {
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("statefulsets/shop/db", "apps/v1 StatefulSet",
                 R"({"spec":{"volumeClaimTemplates":[{"metadata":{"name":"data"}}]}})");
  cluster.Create(kClaim, "v1 PersistentVolumeClaim", R"({"spec":{"volumeName":"disk"}})");
  const json claim = {{"namespace", "shop"}, {"name", "data-db-0"}, {"uid", cluster.Uid(kClaim)}};
  const json volume = {{"spec", {{"persistentVolumeReclaimPolicy", policy}, {"claimRef", claim}}},
                       {"status", {{"phase", "Bound"}}}};
  cluster.Create(kVolume, "v1 PersistentVolume", volume.dump());
}

TEST_CASE("AnOperatorsSecretIsCreatedBeforeItsOwnerAndAdoptedAfterwards") {
  FakeCluster cluster;
  AddBroker(cluster);
  cluster.DeleteNamespace("shop");
  const RestorePlan first = cluster.Plan({.names = {"shop"}});
  CHECK(Created(first) == "Namespace/shop Secret/ca Broker/main");
  CHECK_FALSE(DocumentOf(first, "Secret")["metadata"].contains("ownerReferences"));
  CHECK(Printed(first).contains("$(kubectl get brokers.example.com/main -n shop"));
  cluster.Apply(first);
  const RestorePlan second = cluster.Plan({.names = {"shop"}});
  CHECK(second.missing.proves_nothing_missing());
  CHECK(second.missing.then.at(0).contains(cluster.Uid(kBroker)));
  cluster.SetOwner("secrets/shop/ca", kBroker);
  CHECK(cluster.Plan({.names = {"shop"}}).missing.then.empty());
}

TEST_CASE("AnOwnedCustomResourceComesBeforeItsOwnerEvenIfOnlyItsOwnCrdIsGone") {
  FakeCluster cluster;
  AddBroker(cluster);
  cluster.Create("example.com/stacks/shop/all", "example.com/v1 Stack");
  cluster.SetOwner(kBroker, "example.com/stacks/shop/all");
  cluster.DeleteNamespace("shop");
  cluster.Delete(kBrokerCrd);
  cluster.Apply(cluster.Plan());
  CHECK(Created(cluster.Plan()) == "Broker/main Stack/all");
}

TEST_CASE("ACrdBringsWhatTheGarbageCollectorTookMuchLater") {
  FakeCluster cluster;
  AddBroker(cluster);
  cluster.BeginDeletion(kBrokerCrd);
  cluster.Delete(kBroker);
  cluster.Delete(kBrokerCrd);
  cluster.Wait(40);
  cluster.Delete("secrets/shop/ca");
  const RestorePlan first = cluster.Plan({.names = {"brokers.example.com"}});
  CHECK(Created(first) == "CustomResourceDefinition/brokers.example.com Secret/ca");
  CHECK(Created(cluster.Plan()) == Created(first));
  cluster.Apply(first);
  CHECK(Created(cluster.Plan({.names = {"brokers.example.com"}})) == "Broker/main");
}

TEST_CASE("ASecretThatTheOperatorReplacedDuringTheIncidentIsNotTheOneRestored") {
  FakeCluster cluster;
  AddBroker(cluster);
  const json owner = {{{"kind", "Broker"}, {"name", "main"}, {"apiVersion", "example.com/v1"}}};
  cluster.Delete("secrets/shop/ca");
  cluster.Create(
      "secrets/shop/ca", "v1 Secret",
      json({{"data", {{"key", "bmV3"}}}, {"metadata", {{"ownerReferences", owner}}}}).dump());
  cluster.DeleteNamespace("shop");
  CHECK(DocumentOf(cluster.Plan(), "Secret")["data"]["key"] == "b2xk");
}

TEST_CASE("AClaimComesBeforeTheStatefulSetThatOwnsIt") {
  FakeCluster cluster;
  AddDatabase(cluster, "Retain");
  cluster.SetOwner(kClaim, "statefulsets/shop/db");
  const Text old_uid = cluster.Uid(kClaim);
  cluster.DeleteNamespace("shop");
  const RestorePlan plan = cluster.Plan();
  CHECK(Created(plan) == "Namespace/shop PersistentVolumeClaim/data-db-0 StatefulSet/db");
  CHECK(plan.missing.then.at(0).starts_with("kubectl patch pv disk"));
  CHECK(plan.missing.then.at(0).contains(old_uid));
}

TEST_CASE("SelectingOnlyAControllerAlsoSelectsItsState") {
  FakeCluster cluster;
  AddBroker(cluster);
  AddDatabase(cluster, "Retain");
  for (const Text& path : {kClaim, Text("statefulsets/shop/db"), kBroker, Text("secrets/shop/ca")})
    cluster.Delete(path);
  CHECK(Created(cluster.Plan({.names = {"shop/db"}})) ==
        "PersistentVolumeClaim/data-db-0 StatefulSet/db");
  CHECK(Created(cluster.Plan({.kinds = {"broker"}})) == "Secret/ca Broker/main");
}

TEST_CASE("AStatefulSetIsHeldBackWhileItsClaimCannotBeRestored") {
  FakeCluster cluster;
  AddDatabase(cluster, "Retain");
  cluster.DropWal();
  cluster.Patch("statefulsets/shop/db", "{}");
  cluster.DeleteNamespace("shop");
  cluster.Compact();
  const RestorePlan plan = cluster.Plan();
  CHECK(Created(plan) == "Namespace/shop");
  CHECK(Printed(plan).contains("statefulset shop/db is held back"));
  CHECK(Created(cluster.Plan({.names = {"shop"}, .kinds = {"ns", "sts"}})) ==
        "Namespace/shop StatefulSet/db");
}

TEST_CASE("AVolumeReturnsBoundToItsLivingClaimWhateverItsReclaimPolicy") {
  for (const char* const policy : {"Retain", "Delete"}) {
    for (const bool is_claim_in_wal : {true, false}) {
      FakeCluster cluster;
      AddDatabase(cluster, policy);
      if (!is_claim_in_wal) cluster.DropWal();
      cluster.BeginDeletion(kVolume);
      cluster.Delete(kVolume);
      CHECK(DocumentOf(cluster.Plan(), "PersistentVolume")["spec"]["claimRef"]["uid"] ==
            cluster.Uid(kClaim));
    }
  }
}

TEST_CASE("AVolumeNeverReturnsWithTheUidOfADeletedClaim") {
  FakeCluster cluster;
  AddDatabase(cluster, "Delete");
  cluster.BeginDeletion(kVolume);
  cluster.DeleteNamespace("shop");
  cluster.Delete(kVolume);
  const RestorePlan plan = cluster.Plan({.names = {"shop"}});
  CHECK_FALSE(DocumentOf(plan, "PersistentVolume")["spec"]["claimRef"].contains("uid"));
  CHECK(DocumentOf(plan, "PersistentVolumeClaim")["spec"]["volumeName"] == "disk");
}

TEST_CASE("AVolumeThatItsProvisionerDeletedIsReportedAsLost") {
  FakeCluster cluster;
  AddDatabase(cluster, "Delete");
  cluster.DeleteNamespace("shop");
  cluster.Patch(kVolume, R"({"status":{"phase":"Released"}})");
  cluster.Delete(kVolume);
  const RestorePlan plan = cluster.Plan();
  CHECK_FALSE(DocumentOf(plan, "PersistentVolumeClaim")["spec"].contains("volumeName"));
  CHECK(Printed(plan).contains("persistentvolume disk: storage deleted"));
  CHECK(ToJson(plan.missing)["made_again"] == 0);
  CHECK(Created(cluster.Plan({.names = {"disk"}})) == "PersistentVolume/disk");
}

TEST_CASE("WhatHadFinishedIsRestoredOnlyByItsOwnName") {
  FakeCluster cluster;
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("jobs/shop/wipe", "batch/v1 Job",
                 R"({"status":{"conditions":[{"type":"Complete","status":"True"}]}})");
  cluster.Create("jobs/shop/hook", "batch/v1 Job",
                 R"({"metadata":{"annotations":{"helm.sh/hook":"pre-delete"}}})");
  cluster.Create("jobs/shop/running", "batch/v1 Job");
  cluster.Create("pods/shop/once", "v1 Pod", R"({"status":{"phase":"Succeeded"}})");
  cluster.Create("pods/shop/killed", "v1 Pod", R"({"status":{"phase":"Running"}})");
  cluster.BeginDeletion("pods/shop/killed");
  cluster.Patch("pods/shop/killed", R"({"status":{"phase":"Failed"}})");
  for (const char* const path : {"jobs/shop/wipe", "jobs/shop/hook", "jobs/shop/running",
                                 "pods/shop/once", "pods/shop/killed"}) {
    cluster.Delete(path);
  }
  CHECK(Created(cluster.Plan()) == "Job/running Pod/killed");
  CHECK(Created(cluster.Plan({.names = {"shop"}, .kinds = {"job"}})) == "Job/running");
  CHECK(Printed(cluster.Plan()).contains("job shop/wipe: the workload has finished"));
  const RestorePlan named = cluster.Plan({.names = {"shop/wipe"}});
  CHECK_FALSE(DocumentOf(named, "Job").contains("status"));
}

TEST_CASE("AHelmUninstallIsOneIncidentAndItsRecordReturnsAsDeployed") {
  FakeCluster cluster;
  const Text old_record = "secrets/shop/sh.helm.release.v1.store.v1";
  cluster.Create(
      old_record, "v1 Secret",
      R"({"metadata":{"labels":{"owner":"helm","name":"store","status":"superseded"}}})");
  cluster.Create(kRecord, "v1 Secret",
                 R"({"metadata":{"labels":{"owner":"helm","name":"store","status":"deployed"}}})");
  cluster.Create("configmaps/shop/store", "v1 ConfigMap",
                 R"({"metadata":{"annotations":{"meta.helm.sh/release-name":"store"}}})");
  cluster.Patch(kRecord, R"({"metadata":{"labels":{"status":"uninstalling"}}})");
  cluster.Wait(40);
  cluster.Delete("configmaps/shop/store");
  cluster.Wait(40);
  cluster.Patch(kRecord, R"({"metadata":{"labels":{"status":"uninstalled"}}})");
  SECTION("with --keep-history") {
    CHECK(Printed(cluster.Plan()).contains("marks its Helm release as uninstalled"));
  }
  SECTION("purged") {
    cluster.Delete(kRecord);
    cluster.Delete(old_record);
    const RestorePlan plan = cluster.Plan();
    CHECK(plan.documents.size() == 3);
    cluster.Apply(plan);
    CHECK(cluster.Plan().missing.proves_nothing_missing());
    CHECK(DocumentOf(plan, "Secret")["metadata"]["labels"]["status"] == "deployed");
  }
}

TEST_CASE("SettingsOfObjectsThatControllersRecreateAreRestoredByAPatch") {
  FakeCluster cluster;
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("serviceaccounts/shop/default", "v1 ServiceAccount",
                 R"({"imagePullSecrets":[{"name":"pull"}]})");
  cluster.Create("services/endpoints/shop/leader", "v1 Endpoints",
                 R"({"metadata":{"annotations":{"config":"x"}}})");
  cluster.Create("configmaps/shop/kube-root-ca.crt", "v1 ConfigMap");
  cluster.PutKey("/registry/leases/shop/lock", "x");
  cluster.DeleteKey("/registry/leases/shop/lock");
  cluster.DeleteNamespace("shop");
  CHECK(Created(cluster.Plan()) == "Namespace/shop ServiceAccount/default Endpoints/leader");
  CHECK(Printed(cluster.Plan()).contains("lease shop/lock: recreated by controllers"));
  CHECK(Printed(cluster.Plan())
            .contains("configmap shop/kube-root-ca.crt: recreated by controllers"));
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("serviceaccounts/shop/default", "v1 ServiceAccount");
  const Text patch =
      R"(kubectl patch serviceaccounts/default -n shop --type=merge -p '{"imagePullSecrets":[{"name":"pull"}]}')";
  CHECK(compat::Contains(cluster.Plan().missing.then, patch));
  cluster.Patch("serviceaccounts/shop/default", R"({"imagePullSecrets":[{"name":"pull"}]})");
  CHECK_FALSE(compat::Contains(cluster.Plan().missing.then, patch));
}

TEST_CASE("KindsOfTheSameNameAreToldApartByGroup") {
  FakeCluster cluster;
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("run.example.com/services/shop/a", "run.example.com/v1 Service");
  cluster.Create("run.example.com/routes/shop/a", "run.example.com/v1 Route");
  cluster.Create("services/specs/shop/a", "v1 Service");
  cluster.SetOwner("run.example.com/routes/shop/a", "run.example.com/services/shop/a");
  cluster.SetOwner("services/specs/shop/a", "run.example.com/routes/shop/a");
  cluster.Delete("services/specs/shop/a");
  cluster.DeleteNamespace("shop");
  for (const char* const expected : {"Namespace/shop Route/a Service/a", "Service/a", ""}) {
    const RestorePlan plan = cluster.Plan({.names = {"shop"}});
    CHECK(Created(plan) == expected);
    cluster.Apply(plan);
  }
}

TEST_CASE("NothingIsPrintedForATerminatingNamespaceAndItsBlockerIsNamed") {
  FakeCluster cluster;
  cluster.Create("namespaces/shop", "v1 Namespace");
  cluster.Create("secrets/shop/db", "v1 Secret");
  cluster.Create("configmaps/shop/anchor", "v1 ConfigMap",
                 R"({"metadata":{"finalizers":["example.com/guard"]}})");
  cluster.BeginDeletion("namespaces/shop");
  cluster.Delete("secrets/shop/db");
  cluster.BeginDeletion("configmaps/shop/anchor");
  for (const Selector& selector : {Selector(), Selector{.names = {"shop/db"}}}) {
    const RestorePlan plan = cluster.Plan(selector);
    CHECK(plan.creatable == 0);
    CHECK(Printed(plan).contains("waits for: configmap shop/anchor (finalizer example.com/guard)"));
  }
  const RestorePlan anchor = cluster.Plan({.names = {"shop/anchor"}});
  CHECK_FALSE(anchor.matches_nothing);
  CHECK_FALSE(anchor.missing.proves_nothing_missing());
}

TEST_CASE("DocumentsHaveAVersionThatTheClusterServes") {
  for (const char* const served : {"v1", "v1beta1"}) {
    FakeCluster cluster;
    cluster.Create(fmt::format("apiregistration.k8s.io/apiservices/{}.storage.k8s.io", served),
                   "apiregistration.k8s.io/v1 APIService");
    cluster.Create(
        kBrokerCrd, "apiextensions.k8s.io/v1 CustomResourceDefinition",
        R"({"spec":{"versions":[{"name":"v1","served":false},{"name":"v2","served":true}]}})");
    cluster.DropWal();
    cluster.Create("volumeattributesclasses/gold", "storage.k8s.io/v1beta1 VolumeAttributesClass");
    cluster.Create(kBroker, "example.com/v1 Broker");
    cluster.Delete("volumeattributesclasses/gold");
    cluster.Delete(kBroker);
    const RestorePlan plan = cluster.Plan();
    CHECK(DocumentOf(plan, "VolumeAttributesClass")["apiVersion"] ==
          Text("storage.k8s.io/") + served);
    CHECK(DocumentOf(plan, "Broker")["apiVersion"] == "example.com/v2");
  }
}

TEST_CASE("WhatOnlyTheApiServerCanReadIsRestoredAsStored") {
  const Text route = Protobuf("route.openshift.io/v1", "Route", FieldOf(1, FieldOf(1, "a")));
  for (const Text& value : {route, Text("\xd9\xd9\xf7\xa0"), Text("k8s:enc:kms:v2:vault:x")}) {
    FakeCluster cluster;
    cluster.PutKey("/openshift.io/routes/shop/a", value);
    cluster.DeleteKey("/openshift.io/routes/shop/a");
    CHECK(cluster.Plan().missing.then ==
          std::vector<Text>{"etcd-rescue deleted --prefix /openshift.io/routes/shop/a --value | "
                            "etcdctl put /openshift.io/routes/shop/a"});
  }
  // The last value would be deleted again at once.
  FakeCluster cluster;
  cluster.PutKey("/openshift.io/routes/shop/a", route);
  cluster.PutKey("/openshift.io/routes/shop/a",
                 Protobuf("route.openshift.io/v1", "Route", FieldOf(1, FieldOf(9, FieldOf(1, 5)))));
  cluster.DeleteKey("/openshift.io/routes/shop/a");
  CHECK(cluster.Plan().missing.then.at(0).contains(" --at 3 --value"));
}

}  // namespace
}  // namespace rescue::undelete::testing
