// Compares two versions of an object by what their authors wrote, ignoring status and the fields
// that the API server and controllers maintain.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"

namespace rescue::kubernetes {

// Returns the paths of the fields that differ, such as "data.password". It returns no values, so the
// result can be printed for a Secret, too.
std::vector<std::string> ChangedFields(const nlohmann::json& before, const nlohmann::json& after);

// Returns whether an object that was created again has everything that the deleted one had. It may
// have more labels and annotations.
bool HasContentOf(const nlohmann::json& recreated, const nlohmann::json& deleted);

}  // namespace rescue::kubernetes
