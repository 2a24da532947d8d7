#include "rescue/live/undelete/creation.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/live/undelete/rules.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// An object with this in it, made new; owners called "new" live, with another uid.
json MadeNew(const char* text) {
  json object = json::parse(text);
  MakeNew(object, [](const OwnerReference& owner) {
    return owner.name == "new" ? std::optional<std::string>("2") : std::nullopt;
  });
  return object;
}

TEST_CASE("WhatTheServerGivesIsTakenAway") {
  CHECK(
      MadeNew(
          R"({"apiVersion":"v1","kind":"A","metadata":{"name":"a","uid":"1","resourceVersion":"5",
    "deletionTimestamp":"x","finalizers":["foregroundDeletion","example.com/mine"],"managedFields":[{}],
    "ownerReferences":[{"kind":"B","name":"new","uid":"1"},{"kind":"B","name":"gone","uid":"1"},5]}})") ==
      json::parse(
          R"({"apiVersion":"v1","kind":"A","metadata":{"name":"a","finalizers":["example.com/mine"],
    "ownerReferences":[{"kind":"B","name":"new","uid":"2"}]}})"));
}

TEST_CASE("AJobIsGivenItsSelectorAgain") {
  const json job = MadeNew(
      R"({"apiVersion":"batch/v1","kind":"Job","metadata":{"labels":{"controller-uid":"1","a":"b"}},
    "spec":{"selector":{},"template":{"metadata":{"labels":{"batch.kubernetes.io/controller-uid":"1"}}}}})");
  CHECK(job["metadata"]["labels"] == json{{"a", "b"}});
  CHECK(job["spec"] == json::parse(R"({"template":{"metadata":{"labels":{}}}})"));
  const char* const own =
      R"({"apiVersion":"batch/v1","kind":"Job","metadata":{},"spec":{"manualSelector":true,"selector":{}}})";
  CHECK(MadeNew(own) == json::parse(own));
}

TEST_CASE("ADefinitionBecomesOneThatIsServed") {
  const json definition =
      MadeNew(R"({"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition",
    "metadata":{"name":"a"},"status":{},"spec":{"group":"g","version":"v1","validation":{"openAPIV3Schema":{"type":"object"}},
    "subresources":{"status":{}},"additionalPrinterColumns":[{"name":"n","JSONPath":".x"}],
    "conversion":{"strategy":"Webhook","webhookClientConfig":{"url":"u"},"conversionReviewVersions":["v1"]},
    "versions":[{"name":"v1"},{"name":"v2","schema":{"openAPIV3Schema":{"type":"string"}}}]}})");
  CHECK(definition ==
        json::parse(R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition",
    "metadata":{"name":"a"},"spec":{"group":"g",
    "conversion":{"strategy":"Webhook","webhook":{"clientConfig":{"url":"u"},"conversionReviewVersions":["v1"]}},
    "versions":[{"name":"v1","schema":{"openAPIV3Schema":{"type":"object"}},"subresources":{"status":{}},
        "additionalPrinterColumns":[{"name":"n","jsonPath":".x"}]},
      {"name":"v2","schema":{"openAPIV3Schema":{"type":"string"}},"subresources":{"status":{}},
        "additionalPrinterColumns":[{"name":"n","jsonPath":".x"}]}]}})"));
}

TEST_CASE("OddObjectsOfOthersAreNoHarm") {
  for (
      const char* text :
      {R"({"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition","metadata":{},"spec":5})",
       R"({"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition","metadata":{},"spec":{"versions":[5],"version":5,"conversion":5}})",
       R"({"apiVersion":"v1","kind":"Job","metadata":{"labels":5,"ownerReferences":5,"finalizers":5},"spec":[]})",
       R"({"apiVersion":"v1","kind":"Secret","metadata":{"annotations":[]},"type":"kubernetes.io/service-account-token"})"}) {
    const json object = json::parse(text);
    CHECK(FindOmission(object) == nullptr);
    (void)LastWrite(object);
    CHECK(MadeNew(text).is_object());
  }
}

TEST_CASE("AKeySaysWhichObjectItHas") {
  const auto said = [](std::string_view key) {
    const auto found = ParseKey(key);
    return found ? fmt::format("{} {} {}", found->resource, found->kind, found->Place()) : "";
  };
  CHECK(said("/registry/secrets/vault/db") == "secrets secret vault/db");
  CHECK(said("/registry/minions/n1") == "nodes node n1");
  CHECK(said("/registry/services/endpoints/a/b") == "endpoints endpoints a/b");
  CHECK(said("/registry/ingress/a/b") == "ingresses ingress a/b");
  CHECK(said("/registry/networkpolicies/a/b") == "networkpolicies networkpolicy a/b");
  CHECK(said("/kubernetes.io/example.com/widgets/a/b") == "widgets.example.com widget a/b");
  for (const char* key :
       {"", "/registry/", "/registry/secrets", "/registry/events/a/b", "/service/a"}) {
    CHECK(said(key).empty());
  }
}

}  // namespace
}  // namespace rescue::kubernetes
