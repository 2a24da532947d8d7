// Messages as Kubernetes writes them, by its published numbers. That all kinds come out as the API
// shows them is held against a real API server in tests/suites/kubernetes.
#include "rescue/etcd/kubernetes/object.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/kubernetes/json_syntax.h"

namespace rescue::kubernetes {
namespace {

using Text = std::string;
Text Part(std::uint32_t number, const Text& text) {
  Text encoded;
  ProtoWriter(encoded).add_bytes(number, text);
  return encoded;
}
Text Part(std::uint32_t number, std::int64_t value) {
  Text encoded;
  ProtoWriter(encoded).add_int64(number, value);
  return encoded;
}
Text Stored(const Text& version, const Text& kind, const Text& object) {
  return Text("k8s\0", 4) + Part(1, Part(1, version) + Part(2, kind)) + Part(2, object);
}
const Text kMetadata = Part(1, Part(1, Text("a")) + Part(3, Text("shop")));

// As JSON, without what every object has.
Text Decoded(const Text& version, const Text& kind, const Text& object) {
  auto decoded = DecodeObject(AsBytes(Stored(version, kind, kMetadata + object)));
  if (!decoded) return decoded.error().code + ": " + decoded.error().message;
  CHECK(decoded->at("kind") == kind);
  CHECK(decoded->at("metadata").at("name") == "a");
  for (const char* const field : {"apiVersion", "kind", "metadata"}) decoded->erase(field);
  return decoded->dump();
}

TEST_CASE("AValueIsCorruptOnlyIfAnApiServerWouldRejectIt") {
  const auto validate = [](const Text& kind, const Text& object) {
    return Validate(AsBytes(Stored("v1", kind, object)));
  };
  const auto managed = [](const Text& fields) {
    return Part(1, Part(17, Part(7, Part(1, fields))));
  };
  const auto quota = [](const Text& amount) {
    return Part(2, Part(1, Part(1, Text("cpu")) + Part(2, Part(1, amount))));
  };
  CHECK(validate("Secret", kMetadata + Part(999, Text("of a later release"))) == Validity::kValid);
  CHECK(validate("Unheard", Part(1, std::int64_t{1})) == Validity::kValid);
  CHECK(validate("Secret", Part(1, std::int64_t{1})) == Validity::kCorrupt);
  CHECK(validate("Secret", Part(999, Text("x")) + Part(1, Text(8, '\0'))) == Validity::kCorrupt);
  CHECK(validate("Secret", managed(R"({"f:data":{}})")) == Validity::kValid);
  CHECK(validate("Secret", managed(R"({"f:data":z}})")) == Validity::kCorrupt);
  CHECK(validate("ResourceQuota", quota("1500m")) == Validity::kValid);
  CHECK(validate("ResourceQuota", quota("15p0m")) == Validity::kCorrupt);
  CHECK(Validate(AsBytes("{\"apiVersion\":\"\xff\"}\n")) == Validity::kValid);
  CHECK(Validate(AsBytes(R"({"apiVersion":"v1")")) == Validity::kCorrupt);
  CHECK(Validate(AsBytes("{not an object")) == Validity::kUnknown);
}

TEST_CASE("TheSyntaxCheckAgreesWithAJsonParserOnEveryChangedByte") {
  const Text valid = R"({"a":[1,-0.5e+3,true,null,{},[]],"b\n\u0041" : {"c":false}} )";
  for (std::size_t at = 0; at < valid.size(); ++at) {
    REQUIRE(HasJsonSyntax(valid.substr(0, at)) == nlohmann::json::accept(valid.substr(0, at)));
    for (int byte = 1; byte < 128; ++byte) {
      Text text = valid;
      text[at] = static_cast<char>(byte);
      CAPTURE(text);
      REQUIRE(HasJsonSyntax(text) == nlohmann::json::accept(text));
    }
  }
}

TEST_CASE("MapsBytesAndTextsKeepEmptyValues") {
  const Text data = Part(2, Part(1, Text("n")) + Part(2, Text("y"))) + Part(2, Part(1, Text("e")));
  CHECK(Decoded("v1", "ConfigMap", data + Part(4, std::int64_t{0})) ==
        R"({"data":{"e":"","n":"y"},"immutable":false})");
  CHECK(Decoded("v1", "Secret", Part(2, Part(1, Text("k")) + Part(2, Text("\0\xff", 2)))) ==
        R"({"data":{"k":"AP8="}})");
}

// PersistentVolumeSpec{persistentVolumeSource = 2} has no name in JSON, nor has a list of texts.
TEST_CASE("InlinedFieldsStandAmongTheOthers") {
  const Text path = Part(2, Part(3, Part(1, Text("/srv"))));
  const Text size = Part(1, Part(1, Text("storage")) + Part(2, Part(1, Text("1Gi"))));
  CHECK(Decoded("v1", "PersistentVolume", Part(2, size + path)) ==
        R"({"spec":{"capacity":{"storage":"1Gi"},"hostPath":{"path":"/srv"}}})");
  const Text extra = Part(6, Part(1, Text("k")) + Part(2, Part(1, Text("a")) + Part(1, Text("b"))));
  CHECK(Decoded("certificates.k8s.io/v1", "CertificateSigningRequest", Part(2, extra)) ==
        R"({"spec":{"extra":{"k":["a","b"]}}})");
}

TEST_CASE("AnEmptySelectorSelectsAllAndStays") {
  CHECK(Decoded("networking.k8s.io/v1", "NetworkPolicy",
                Part(2, Part(1, Text()) + Part(2, Text()))) ==
        R"({"spec":{"ingress":[{}],"podSelector":{}}})");
}

TEST_CASE("APortIsANumberOrAName") {
  const auto port = [](const Text& target) {
    return Decoded("v1", "Service", Part(2, Part(1, Part(3, std::int64_t{80}) + Part(4, target))));
  };
  CHECK(port(Part(2, std::int64_t{8080})) ==
        R"({"spec":{"ports":[{"port":80,"targetPort":8080}]}})");
  CHECK(port(Part(1, std::int64_t{1}) + Part(3, Text("http"))) ==
        R"({"spec":{"ports":[{"port":80,"targetPort":"http"}]}})");
}

TEST_CASE("WhatTheTableLacksRefusesTheObject") {
  CHECK(Decoded("v1", "ConfigMap", Part(999, Text("x"))).contains("v1.ConfigMap has field 999"));
  CHECK(Decoded("shop.example.com/v1", "Pod", "").starts_with("object-unknown"));
  CHECK(Decoded("v1", "Pod", Part(3, Part(999, Text("a status")))) == "{}");
}

TEST_CASE("TheStatusThatRulesNeedIsDecodedOnRequest") {
  const Text condition = Part(1, Text("Complete")) + Part(2, Text("True")) + Part(5, Text("why"));
  const Text job =
      Stored("batch/v1", "Job", kMetadata + Part(3, Part(1, condition) + Part(999, Text("new"))));
  CHECK(DecodeObject(AsBytes(job), WithStatus::kYes)->at("status").dump() ==
        R"({"conditions":[{"status":"True","type":"Complete"}]})");
  CHECK_FALSE(MayBeTerminating(AsBytes(job)));
  CHECK(MayBeTerminating(
      AsBytes(Stored("any/v1", "Kind", Part(1, Part(9, Part(1, std::int64_t{5})))))));
}

TEST_CASE("MalformedProtobufOrJsonIsACorruptObject") {
  const Text whole = Stored("v1", "ConfigMap", kMetadata);
  for (const Text& stored : {whole.substr(0, whole.size() - 1), Text(R"({"kind":)")}) {
    const auto object = DecodeObject(AsBytes(stored));
    REQUIRE_FALSE(object);
    CHECK(object.error().kind == ErrorKind::kDataDamaged);
    CHECK(object.error().code == "object-damaged");
  }
}

TEST_CASE("DamageNeverReadsBeyondTheEnd") {
  const Text whole =
      Stored("v1", "ConfigMap", kMetadata + Part(2, Part(1, Text("n")) + Part(2, Text("y"))));
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const Bytes cut = ToBytes(AsBytes(whole).first(size));
    CHECK_FALSE(DecodeObject(cut));
  }
  for (const char* text :
       {"{", "[]", "{}", R"({"apiVersion":"v1","kind":"Pod","metadata":[]})", "\xd9\xd9\xf7"}) {
    CHECK_FALSE(DecodeObject(AsBytes(text)));
  }
  CHECK(
      DecodeObject(AsBytes(R"({"apiVersion":"a.b/v1","kind":"A","metadata":{"name":"a"},"x":1.0})"))
          ->dump() == R"({"apiVersion":"a.b/v1","kind":"A","metadata":{"name":"a"},"x":1.0})");
}

}  // namespace
}  // namespace rescue::kubernetes
