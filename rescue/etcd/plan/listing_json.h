// What `hash`, `status`, `keys` and `members` find in a database, as JSON.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/mvcc/usage.h"

namespace rescue::etcd {

nlohmann::json ToJson(const KeySpaceHash& hash);
nlohmann::json ToJson(const SnapshotStatus& status);
// Keys and values are base64, as in etcd's own JSON.
// With an empty list of keys, because the document for millions of them would take gigabytes.
nlohmann::json ToJsonWithoutKeys(const KeyListing& listing);
// One element of that list, as JsonText would print it with this indentation.
std::string KeyJsonText(const KeyListing& listing, std::size_t position, std::string_view indent);
nlohmann::json ToJson(const PrefixUsage& row);
nlohmann::json ToJson(const Usage& usage);
nlohmann::json ToJson(const MembershipAudit& audit);

}  // namespace rescue::etcd
