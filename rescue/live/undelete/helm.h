// Helm's release records: one Secret or ConfigMap for each revision of a release.
//
// `helm uninstall` sets the newest record's status to "uninstalling", deletes the release's objects,
// and deletes the records last. Helm refuses to upgrade a release whose record has that status. The
// status is stored twice: in a label, and in the field `release`, which is base64 of gzipped JSON.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"

namespace rescue::kubernetes {

// Returns whether an etcd key or an object name is that of a release record.
bool IsReleaseRecordName(std::string_view name);
// Returns the name of the release that an object belongs to or is a record of, or "".
std::string ReleaseOf(const nlohmann::json& object);
bool IsUninstalledRelease(const nlohmann::json& object);
bool IsSupersededRelease(const nlohmann::json& object);

// Sets a record's status to "deployed". Returns false, and changes nothing, if the record cannot be
// decoded.
bool MarkDeployed(nlohmann::json& record);

}  // namespace rescue::kubernetes
