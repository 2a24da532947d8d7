// Turns a stored object into a document for kubectl, by removing what the API server would reject or
// controllers would misread. Changes for one kind are a row in the table of creation.cc.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"

namespace rescue::kubernetes {

// Returns the uid that an owner has now, or nullopt if it does not exist.
using OwnerUid = std::function<std::optional<std::string>(const OwnerReference&)>;

// Prepares a deleted object for `kubectl create`. References to owners that do not exist are
// removed, because the garbage collector would delete the object again.
void MakeNew(nlohmann::json& object, const OwnerUid& uid_of);

// Prepares an earlier version for `kubectl replace`. It takes its owners and finalizers from the
// `current` version, which is null if unknown.
void MakeReplacement(nlohmann::json& object, const nlohmann::json* current);

}  // namespace rescue::kubernetes
