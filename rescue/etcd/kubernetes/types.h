// The table of Kubernetes' messages, whose format is described in object.h. Private to this
// library.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::kubernetes {

inline constexpr std::string_view kStatusPrefix = "status:";
inline constexpr std::string_view kCborMagic = "\xd9\xd9\xf7";
// Kubernetes 1.38 can compress an object (KEP-6264).
inline constexpr std::string_view kCompressedMagic("\0k8s", 4);
inline constexpr std::string_view kMagic("k8s\0", 4);
inline constexpr std::string_view kMessage = "Kubernetes object";
inline constexpr int kDeepestMessage = 40;
inline constexpr std::size_t kDeepestSchema = 1000;  // of a custom resource's definition

struct FieldType {
  std::string_view name = {};  // "": inlined
  char kind = ':';
  std::string_view type = {};
  bool keeps_zero = false;
};

// What follows the message's name in its line; nothing for one that the table lacks.
std::optional<std::string_view> FieldsOf(std::string_view message);

std::optional<FieldType> FindFieldType(std::string_view fields, std::uint32_t number);

}  // namespace rescue::kubernetes
