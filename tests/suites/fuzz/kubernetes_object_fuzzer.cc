// A Kubernetes object as the API server stores it, and its key.
//
// Promises: a decoded object can be printed as JSON, before and after it is prepared for `kubectl
// create`, and both ways to read a key agree.
#include "rescue/common/base/json.h"
#include "rescue/etcd/kubernetes/key.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/live/undelete/creation.h"
#include "rescue/live/undelete/encryption.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

namespace {

// Protobuf strings can hold any bytes. JsonText replaces those that are not valid UTF-8.
void CheckPrintable(const nlohmann::json& object) {
  const std::string text = JsonText(object);
  const auto parsed = nlohmann::json::parse(text);
  PROMISE(parsed == object || text.contains("\uFFFD"));
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView stored = fuzz::Input(data, size);
  PROMISE(kubernetes::ParseKey(AsText(stored)).has_value() ==
          kubernetes::IsObjectKey(AsText(stored)));
  const auto plain = kubernetes::StorageKeys().Open("/registry/secrets/default/a", stored);
  PROMISE(plain || plain.error().code.starts_with("object-encrypted"));

  auto object = kubernetes::DecodeObject(stored);
  const bool is_corrupt =
      kubernetes::StorageKeys().Judge("/registry/secrets/default/a", stored).is_corrupt();
  // A zero byte ends the input of the JSON parser.
  const bool is_json = object && AsText(stored).starts_with('{') && !AsText(stored).contains('\0');
  PROMISE(!is_json || !is_corrupt);
  if (!object) {
    PROMISE(object.error().code.starts_with("object-"));
    return 0;
  }
  PROMISE(object->is_object());
  CheckPrintable(*object);
  kubernetes::MakeNew(*object, [](const kubernetes::OwnerReference& owner) { return owner.uid; });
  CheckPrintable(*object);
  return 0;
}
