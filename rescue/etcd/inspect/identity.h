// Who the survivor is, and who else is in its cluster, also where the log cannot tell. For the
// plans of this library and of backup/.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {

struct Identity {
  raftlog::Member self;                 // as last known; id 0 when nobody knows
  std::uint64_t cluster_id = 0;         // 0: only the log would tell
  std::vector<raftlog::Member> others;  // ascending ID, without removed ones
  std::vector<std::uint64_t> removed;   // ascending; may hold the survivor
  bool self_removed = false;
};

// From the replayed log where that works, else from whatever is left: the log's metadata, the
// backend, the newest .snap. `name` picks the survivor among the backend's members when the log is
// missing. Error: kUsage "no-name" when several members could be it.
Result<Identity> Identify(const Findings& findings, const std::string& name);

// Everybody who is in the cluster after this replay, with the names that only the backend has.
std::map<std::uint64_t, raftlog::Member> MembersAfter(const Findings& findings,
                                                      const BootState& state);

// The peer URLs that a member was last moved to, as the log has it; empty: it does not say. What
// etcd 3.5 was told right before it ended may be missing in the backend, whose list 3.6 and later
// trust (seen with 3.5.16).
std::vector<std::string> LoggedPeerUrls(const Findings& findings, std::uint64_t id);

// True when the log does not belong to this backend (wal_continuity.h).
bool LogIsForeign(const Findings& findings);
// True when the backend lists the member whose log this is.
bool IsMemberOfBackend(const Findings& findings);

// How etcd derives member and cluster IDs, and what it accepts as a peer URL.
//
// Sources: membership/member.go (computeMemberId), membership/cluster.go (genID), pkg/types/urls.go
// (NewURLs), the same in 3.4 to 3.7.

// The ID that a member with these peer URLs gets when a cluster with this token starts, or is
// restored: the first 8 bytes, big-endian, of SHA-1 over the URLs in byte order and the token. The
// name is no part of it.
std::uint64_t DeriveMemberId(std::vector<std::string> peer_urls, std::string_view token);

// The first 8 bytes, big-endian, of SHA-1 over all member IDs (8 bytes each, big-endian) in
// ascending order.
std::uint64_t DeriveClusterId(std::vector<std::uint64_t> member_ids);

// A list of peer URLs as etcd takes it: http or https (or unix, unixs), host and port, no path, no
// query; sorted. Error: kUsage "bad-peer-url".
Result<std::vector<std::string>> CheckPeerUrls(std::vector<std::string> urls);

}  // namespace rescue::etcd
