// What the commands that only look have found, as lines for people: at most 80 columns wide, but
// for keys, values and reasons, which are as long as they are.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/mvcc/usage.h"

namespace rescue::report {

// What the log holds beyond the backend, where there is one.
std::vector<std::string> ToText(const etcd::LogTail& tail);
std::vector<std::string> ToText(const etcd::KeySpaceHash& hash);
std::vector<std::string> ToText(const etcd::SnapshotStatus& status);
// A listing can have millions of lines, so they are passed on one by one.
void ForEachLine(const etcd::KeyListing& range, const std::function<void(std::string_view)>& line);
std::vector<std::string> ToText(const etcd::Usage& usage);
std::vector<std::string> ToText(const etcd::MembershipAudit& audit);
std::vector<std::string> ToText(const etcd::Comparison& comparison);
// Without -v: who is in the cluster; which survivor to take.
std::vector<std::string> Brief(const etcd::MembershipAudit& audit);
std::vector<std::string> Brief(const etcd::Comparison& comparison, bool lists_keys = false);
// Adds "(-v lists them)" to the choices that lose keys.
void OfferListsOfKeys(const etcd::Comparison& comparison, std::vector<etcd::Choice>& choices);

}  // namespace rescue::report
