// Findings, plans and verdicts as JSON. Member and cluster IDs are 16-digit hexadecimal strings,
// because JSON readers lose digits of 64-bit numbers; indexes, terms and revisions are numbers.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/mvcc/usage.h"
#include "rescue/etcd/plan/keys_json.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

nlohmann::json ToJson(const raftlog::Member& member);
nlohmann::json ToJson(const Findings& findings);
nlohmann::json ToJson(const Advice& advice);
nlohmann::json ToJson(const Plan& plan);
nlohmann::json ToJson(const BootVerdict& verdict);

// "put", "lease-grant": the words used there and in text.
std::string_view Name(RequestKind kind);

nlohmann::json ToJson(const KeySpaceHash& hash);
nlohmann::json ToJson(const SnapshotStatus& status);
// Keys and values are base64, as in etcd's own JSON.
// With an empty list of keys, because the document for millions of them would take gigabytes.
nlohmann::json ToJsonWithoutKeys(const KeyListing& listing);
// One element of that list, as JsonText would print it with this indentation.
std::string KeyJsonText(const KeyListing& listing, std::size_t position, std::string_view indent);
nlohmann::json ToJson(const Usage& usage);
nlohmann::json ToJson(const MembershipAudit& audit);
nlohmann::json ToJson(const Comparison& comparison);
// What `compare` needs to know of a survivor, from the machine where it is.
nlohmann::json ToJson(const Copy& survivor);
// Error: kUsage "bad-summary"; the message is the field that is missing or another.
Result<Copy> ReadSummary(const nlohmann::json& document);

}  // namespace rescue::etcd
