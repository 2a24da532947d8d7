#include "rescue/live/undelete/api_version.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

TEST_CASE("ADeviceRequestIsConvertedToTheServedLayout") {
  const json stored = json::parse(R"({"apiVersion":"resource.k8s.io/v1beta1","kind":"ResourceClaim",
    "metadata":{"name":"a"},"spec":{"devices":{"requests":[{"name":"r","deviceClassName":"gpu"}]}}})");
  json object = stored;
  REQUIRE(ConvertBuiltIn(object, {"resource.k8s.io/v1beta1", "resource.k8s.io/v1"}));
  CHECK(object == stored);
  REQUIRE(ConvertBuiltIn(object, {"resource.k8s.io/v1"}));
  CHECK(object["apiVersion"] == "resource.k8s.io/v1");
  CHECK(object["spec"]["devices"]["requests"] ==
        json::parse(R"([{"name":"r","exactly":{"deviceClassName":"gpu"}}])"));
}

TEST_CASE("AConversionThatWouldLoseAFieldIsRefused") {
  json ingress = json::parse(R"({"apiVersion":"networking.k8s.io/v1beta1","kind":"Ingress",
    "metadata":{"name":"a"},"spec":{"backend":{"serviceName":"web"}}})");
  CHECK(ConvertBuiltIn(ingress, {"networking.k8s.io/v1"}).error().code == "version-not-served");
  json widget = json::parse(R"({"apiVersion":"example.com/v1","kind":"Widget"})");
  const json definition = json::parse(R"({"spec":{"conversion":{"strategy":"Webhook"},
    "versions":[{"name":"v1","served":false},{"name":"v2","served":true}]}})");
  CHECK(ConvertCustomResource(widget, definition).error().code == "version-not-served");
}

}  // namespace
}  // namespace rescue::kubernetes
