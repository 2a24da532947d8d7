// Objects of Kubernetes that somebody deleted, as `etcd-rescue deleted` lists them.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/report/lines.h"

namespace rescue::undelete {

// What its last value is worth that was found.
enum class ObjectState {
  kLast,    // proven to be the one that was deleted
  kOlder,   // from before: it was changed since
  kAbsent,  // there is none
  kClosed,  // it cannot be opened or understood
};
std::string_view Name(ObjectState state);

struct MissingObject {
  std::string kind;             // "secret"; of an etcd without Kubernetes "key"
  std::string place;            // "vault/db", or "shop" without a namespace
  std::string with;             // what it was deleted with, and comes back with: "namespace shop"
  std::string key;              // etcd's
  std::int64_t deleted_at = 0;  // seconds since 1970; 0: earlier than anything tells
  ObjectState state = ObjectState::kAbsent;
  std::uint64_t revision = 0;  // of the value that was deleted; 0: not known
  std::string written_at;      // kOlder: when it was last changed before; "": not known
  std::string problem;         // kClosed: half a sentence
  std::string mend;            // and what helps
};

struct Missing {
  std::vector<MissingObject> objects;  // newest first
  std::uint64_t made_again = 0;        // by controllers: nobody has to
  std::vector<std::string> notes;      // what does not come back with them, one line each
  std::vector<std::string> then;       // commands for what `kubectl create` cannot do
};

// One line for each thing that was deleted: an object, or what went with a namespace or definition.
// `all`: every object, too.
report::TextLines ToText(const Missing& missing, bool all);
// The names that bring back what is there as it last was, as they are typed; "" for nothing.
std::string NamesToType(const Missing& missing);
nlohmann::json ToJson(const Missing& missing);

}  // namespace rescue::undelete
