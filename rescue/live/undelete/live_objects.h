// Looks up the objects that exist now and that a document must fit: the claim of a volume, the CRD of
// a custom resource, and the APIServices, which show the served API versions.
#pragma once

#include "rescue/live/undelete/deleted_objects.h"

namespace rescue::undelete {

class LiveObjects {
 public:
  explicit LiveObjects(const DeletedObjects& deleted) : deleted_(deleted) {}

  // Notes what `object`, which is stored under `key`, depends on.
  void Require(std::string_view key, const nlohmann::json& object);
  // Reads what the WAL does not have, in one pass over the database.
  Status Read();

  // Converts an object to a served API version. Error: "version-not-served".
  Status Convert(std::string_view key, nlohmann::json& object) const;
  // Returns the uid of the claim that is bound to this volume now, or "".
  std::string ClaimUidOf(std::string_view key, const nlohmann::json& volume) const;

 private:
  std::string DependencyOf(std::string_view key, const nlohmann::json& object) const;
  std::optional<nlohmann::json> Get(const std::string& key) const;

  const DeletedObjects& deleted_;
  std::set<std::string, std::less<>> required_;
  std::string api_services_;  // their key prefix, if they are required
  KeyCopies stored_;
  std::set<std::string> served_;
};

}  // namespace rescue::undelete
