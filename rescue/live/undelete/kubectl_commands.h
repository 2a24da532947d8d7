// The kubectl commands that complete a restore. Each of them can be repeated without harm.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"
#include "rescue/etcd/kubernetes/key.h"

namespace rescue::undelete {

std::string MergePatchCommand(const kubernetes::ObjectKey& name, const nlohmann::json& patch);

// A retained volume stays Released while it refers to the uid of a deleted claim. The command removes
// that uid, and fails if the volume has another one by then.
std::string ReleaseVolumeCommand(std::string_view volume, const std::string& claim_uid);

struct NewOwner {
  nlohmann::json reference;  // an element of metadata.ownerReferences
  // Set if the owner does not exist yet: the command then asks the API server for its uid.
  std::optional<kubernetes::ObjectKey> look_up = {};
};
std::string AdoptCommand(const kubernetes::ObjectKey& name, std::span<const NewOwner> owners);

}  // namespace rescue::undelete
