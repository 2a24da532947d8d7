// The result of `etcd-rescue deleted`, as text and as JSON.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/live/undelete/deleted_values.h"
#include "rescue/live/undelete/rules.h"
#include "rescue/repair/report/lines.h"

namespace rescue::undelete {

// The quality of the value that was found for a deleted key.
enum class ObjectState {
  kLast,    // proven to be the one that was deleted
  kOlder,   // it may have been changed before the deletion
  kAbsent,  // none was found
  kClosed,  // it cannot be decrypted or decoded
};
std::string_view Name(ObjectState state);

struct MissingObject {
  std::string kind;             // "secret", or "key" without Kubernetes
  std::string group;            // of a custom resource
  std::string place;            // "vault/db", or "shop" without a namespace
  std::string with;             // the container that it was deleted with: "namespace shop"
  std::string key;              // etcd's
  std::int64_t deleted_at = 0;  // seconds since 1970; 0 if unknown
  std::uint64_t incident = 0;   // 0 if the deletion is older than the WAL
  ObjectState state = ObjectState::kAbsent;
  std::uint64_t revision = 0;  // of the deleted value; 0 if unknown
  bool had_lease = false;
  // The value is that of a diverged copy. kOlder then means that the cluster has deleted the key, or has its own value.
  bool is_from_copy = false;
  std::string written_at;  // kOlder: the time of that value, or ""
  std::string problem;     // kClosed: half a sentence
  std::string hint;        // kClosed: what helps, or ""
  std::string detail;      // what it waits for if terminating, or what differs if recreated

  std::string Title() const;  // "secret vault/db"
};

struct LeftOut {
  std::string title;
  const kubernetes::Omission* omission = nullptr;
};

// What was searched. A claim that nothing is missing holds only within it.
struct Scope {
  std::string prefix;
  Coverage coverage;
  std::uint64_t other_deletions = 0;  // of keys outside the prefix
  std::string other_example = {};
  bool is_selection = false;  // only some of the deletions were considered
  std::string copy = {};  // the diverged copy, if its differences are listed instead of deletions
};

struct Missing {
  Scope scope;
  // These three are sorted newest first.
  std::vector<MissingObject> objects;
  std::vector<MissingObject> recreated;    // they exist again, with other content
  std::vector<MissingObject> terminating;  // their deletion is not complete
  std::vector<LeftOut> left_out;
  std::vector<std::string> gaps;   // reasons why more may be missing than is listed
  std::vector<std::string> notes;  // one line each
  std::vector<std::string> then;   // commands for what `kubectl create` cannot do

  bool proves_nothing_missing() const {
    return objects.empty() && recreated.empty() && terminating.empty() && gaps.empty();
  }
};

// Sorts the lists, and adds the gaps that follow from the scope.
void FinishListing(Missing& missing, const LostValues& values, std::string_view key_prefix);

// Returns the sentence that nothing is missing, with its scope.
std::string NothingMissing(const Missing& missing);
// Returns a row for each deleted object, or for each group of them. `verbose` lists every object.
report::TextLines ToText(const Missing& missing, bool verbose);
nlohmann::json ToJson(const Missing& missing);

// Returns "data.ca, data.key and 3 more".
std::string DescribeFields(std::span<const std::string> fields);
// Returns the local time, with the date unless it is recent, or "-" for 0.
std::string ShortTime(std::int64_t seconds);

}  // namespace rescue::undelete
