// Where an API server keeps an object in etcd: PREFIX/RESOURCE/[NAMESPACE/]NAME, for custom resources
// PREFIX/GROUP/RESOURCE/...
#pragma once

#include "rescue/base/base.h"

namespace rescue::kubernetes {

struct ObjectKey {
  std::string resource;  // "secrets"; with its group, as its definition is called:
                         // "widgets.example.com"
  std::string kind;      // the same for one of them, in small letters: "secret"
  std::string space;     // the namespace; "" for what has none
  std::string name;

  // As people name it: "vault/db".
  std::string Place() const { return space.empty() ? name : space + "/" + name; }
};

// Nothing for other keys, and for what is renewed all the time by itself (events, leases).
std::optional<ObjectKey> ParseKey(std::string_view key);
// Whether that gives something, for millions of keys.
bool IsObjectKey(std::string_view key);

}  // namespace rescue::kubernetes
