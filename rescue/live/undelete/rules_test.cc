#include "rescue/live/undelete/rules.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

json ObjectOfKind(const char* version, const char* kind, const char* fields) {
  json object = {{"apiVersion", version}, {"kind", kind}, {"metadata", {{"name", "a"}}}};
  object.merge_patch(json::parse(fields));
  return object;
}

TEST_CASE("EachKindIsLeftOutOnlyForItsReason") {
  struct Case {
    const char* version;
    const char* kind;
    const char* fields;
    const Omission* expected;
  };
  const char* const controlled =
      R"({"metadata":{"ownerReferences":[{"kind":"X","controller":true}]}})";
  const Case cases[] = {
      {"v1", "Pod", controlled, &kRecreated},
      {"v1", "Pod", R"({"metadata":{"ownerReferences":[{"kind":"ConfigMap"}]}})", nullptr},
      {"v1", "Pod", R"({"status":{"phase":"Failed"}})", &kFinished},
      {"batch/v1", "Job", R"({"status":{"conditions":[{"type":"Failed","status":"True"}]}})",
       &kFinished},
      {"batch/v1", "Job", R"({"status":{"conditions":[{"type":"Suspended","status":"True"}]}})",
       nullptr},
      {"tekton.dev/v1", "PipelineRun", R"({"status":{"completionTime":"t"}})", &kFinished},
      {"velero.io/v1", "Restore", R"({"status":{"phase":"Completed"}})", &kFinished},
      {"example.com/v1", "Database", R"({"status":{"phase":"Succeeded"}})", nullptr},
      {"example.com/v1", "Event", "{}", nullptr},
      {"cluster.x.k8s.io/v1", "Node", "{}", nullptr},
      {"v1", "ServiceAccount", R"({"metadata":{"name":"default"}})", &kRecreated},
      {"v1", "ServiceAccount", R"({"metadata":{"name":"default","annotations":{"iam/role":"x"}}})",
       nullptr},
      {"v1", "Endpoints", "{}", &kRecreated},
      {"v1", "Endpoints", R"({"subsets":[{}]})", nullptr},
      {"v1", "PersistentVolume", controlled, nullptr},
      {"v1", "PersistentVolumeClaim",
       R"({"metadata":{"name":"db-0-tmp","ownerReferences":[{"kind":"Pod","name":"db-0"}]}})",
       &kRecreated},
      {"v1", "PersistentVolumeClaim",
       R"({"metadata":{"name":"data-db-0","ownerReferences":[{"kind":"Pod","name":"db-0"}]}})",
       nullptr},
  };
  for (const Case& it : cases) {
    CAPTURE(it.kind, it.fields);
    CHECK(FindOmission(ObjectOfKind(it.version, it.kind, it.fields)) == it.expected);
  }
}

TEST_CASE("WithoutAValueOnlyBuiltInKindsAreLeftOut") {
  CHECK(FindOmission(*ParseKey("/registry/endpointslices/a/b")) == &kRecreated);
  CHECK(FindOmission(*ParseKey("/registry/secrets/a/b")) == nullptr);
  CHECK(FindOmission(*ParseKey("/registry/example.com/pods/a/b")) == nullptr);
}

TEST_CASE("WhatDoesNotComeBackIsSaid") {
  CHECK(WarningFor(ObjectOfKind("v1", "Service", R"({"spec":{"type":"LoadBalancer"}})"))
            .contains("address"));
  CHECK(WarningFor(ObjectOfKind("v1", "Service", "{}")).empty());
  CHECK(WarningFor(ObjectOfKind("db.example.com/v1", "Postgres", "{}")).contains("operators"));
}

}  // namespace
}  // namespace rescue::kubernetes
