// Where an API server keeps an object in etcd: PREFIX/RESOURCE/[NAMESPACE/]NAME, for custom resources
// PREFIX/GROUP/RESOURCE/...
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::kubernetes {

struct ObjectKey {
  std::string resource;  // "secrets"; with its group, as its definition is called:
                         // "widgets.example.com"
  std::string group;     // only if the key contains it: not for most built-in kinds
  std::string kind;      // the same for one of them, in small letters: "secret"
  std::string space;     // the namespace; "" for what has none
  std::string name;

  // As people name it: "vault/db".
  std::string Place() const { return space.empty() ? name : space + "/" + name; }
};

// The --etcd-prefix of one cluster, with a slash at the end. An empty string stands for the defaults
// of Kubernetes and OpenShift.
using KeyPrefix = std::string_view;

// Nothing for other keys, and for what is renewed all the time by itself (events, leases).
std::optional<ObjectKey> ParseKey(std::string_view key, KeyPrefix prefix = {});
// Whether that gives something, for millions of keys.
bool IsObjectKey(std::string_view key, KeyPrefix prefix = {});

// Returns the beginning of `key` that is the cluster's prefix, or "" if the key is outside it.
std::string_view PrefixIn(std::string_view key, KeyPrefix prefix = {});
// Every API server writes a few keys with fixed names. If this is such a write, returns the API
// server's prefix, and otherwise "".
std::string_view DetectPrefix(std::string_view key, ByteView value);
// The same where the value is unknown.
std::string_view DetectPrefix(std::string_view key);

// Whether Kubernetes renews or re-creates this key by itself: an event, a lease or an allocation.
bool IsRenewedKey(std::string_view key, KeyPrefix prefix = {});
// The API server's own keys that are in no resource's directory.
inline bool IsBookkeepingKey(std::string_view key) {
  return key == "compact_rev_key" || key == "/registry/health";
}

// "secret" for "secrets", and "widget" for "widgets.example.com".
std::string Singular(std::string_view resource);

}  // namespace rescue::kubernetes
