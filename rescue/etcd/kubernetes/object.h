// What an API server keeps in etcd, as JSON that it takes again.
//
// Built-in kinds are stored as protobuf: "k8s\0", then runtime.Unknown{typeMeta = 1 {apiVersion = 1,
// kind = 2}, raw = 2}. Custom resources are stored as JSON. The names that belong to protobuf's
// numbers are in types.inc, which make-types makes; a line is
//
//     MESSAGE NUMBER NAME KIND TYPE ...      v1.ConfigMap 1metadata:meta.k8s.io/v1.ObjectMeta 2data{s
//
// KIND is ':' for one value, '[' for a list, '{' for a map of names. A field without a name is
// inlined: its fields stand among those around it. TYPE is another message, '-' for what the API
// server makes anew, or a letter: s text, b bytes, o truth, i number, T time, M time with
// microseconds, Q quantity, N number or text, R JSON. '!' behind it: a zero is not the same as
// nothing.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"

namespace rescue::kubernetes {

// kYes adds the phase and conditions of Jobs, pods, volumes and namespaces.
enum class WithStatus { kNo, kYes };

// Without its status where the API server would not take it. Errors (kDataDamaged): "object-unknown"
// for what no release up to the table's has: to leave a field out would make another object of it;
// "object-damaged".
Result<nlohmann::json> DecodeObject(ByteView stored, WithStatus with_status = WithStatus::kNo);

enum class Validity : std::uint8_t {
  kUnknown,  // It cannot be checked, for example because it is encrypted, or is no object.
  kOpaque,   // It is compressed or CBOR, and is not looked into.
  kValid,
  kCorrupt,  // It begins like a stored object, but an API server cannot decode it.
};

// Checks a value without rendering it (validate.cc). Unknown kinds and fields are accepted.
Validity Validate(ByteView stored);
inline bool IsCorrupt(ByteView stored) { return Validate(stored) == Validity::kCorrupt; }

// Returns whether a stored value has a deletionTimestamp, without decoding it. This also works for
// unknown kinds. It is exact for protobuf; in JSON and CBOR, it finds that name at any depth.
bool MayBeTerminating(ByteView stored);

// Returns false for a custom resource.
bool IsBuiltIn(const nlohmann::json& object);
// Returns whether the object's kind exists in another apiVersion, with all of the object's fields.
bool FitsVersion(nlohmann::json object, std::string_view api_version);

// "ConfigMap" or "ConfigMaps" for "configmaps". The name of a custom resource stays as it is.
std::string KindOfResource(std::string_view resource, bool is_plural);

}  // namespace rescue::kubernetes
