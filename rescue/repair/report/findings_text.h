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
#include "rescue/repair/report/lines.h"

namespace rescue::report {

// What the log holds beyond the backend, where there is one.
TextLines ToText(const etcd::LogTail& tail);
TextLines ToText(const etcd::KeySpaceHash& hash);
TextLines ToText(const etcd::SnapshotStatus& status);
// A listing can have millions of lines, so they are passed on one by one.
void ForEachLine(const etcd::KeyListing& range, const std::function<void(std::string_view)>& line);
TextLines ToText(const etcd::Usage& usage);
TextLines ToText(const etcd::MembershipAudit& audit);
TextLines ToText(const etcd::Comparison& comparison);
// Without -v: who is in the cluster; which survivor to take.
TextLines Brief(const etcd::MembershipAudit& audit);
TextLines Brief(const etcd::Comparison& comparison, bool lists_keys = false);
// Adds "(-v lists them)" to the choices that lose keys.
void OfferListsOfKeys(const etcd::Comparison& comparison, std::vector<etcd::Choice>& choices);

}  // namespace rescue::report
