// A Kubernetes object as the API server stores it, and its key.
//
// Promises: a decoded object can be printed as JSON, before and after it is prepared for `kubectl
// create`, and both ways to read a key agree.
#include "rescue/kubernetes/creation.h"
#include "rescue/kubernetes/encryption.h"
#include "rescue/kubernetes/key.h"
#include "rescue/kubernetes/object.h"
#include "tests/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView stored = fuzz::Input(data, size);
  PROMISE(kubernetes::ParseKey(AsText(stored)).has_value() ==
          kubernetes::IsObjectKey(AsText(stored)));
  const auto plain = kubernetes::StorageKeys().Open("/registry/secrets/default/a", stored);
  PROMISE(plain || plain.error().code.starts_with("object-encrypted"));

  auto object = kubernetes::DecodeObject(stored);
  if (!object) {
    PROMISE(object.error().code.starts_with("object-"));
    return 0;
  }
  PROMISE(object->is_object());
  PROMISE(nlohmann::json::parse(object->dump()) == *object);
  kubernetes::MakeNew(*object, [](const kubernetes::OwnerReference& owner) { return owner.uid; });
  PROMISE(nlohmann::json::parse(object->dump()) == *object);
  return 0;
}
