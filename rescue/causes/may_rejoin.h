// The preconditions of `rejoin`. `diagnose` names that cure only if this function allows it, and
// `rejoin` calls it before its first change, so the two cannot disagree.
#pragma once

#include "rescue/base/base.h"
#include "rescue/raftlog/member.h"

namespace rescue::causes {

// Another member of the cluster that this one would join.
struct ClusterPeer {
  raftlog::Member member;  // as that cluster lists it
  Fact follows_leader = {};
  bool is_leader = false;
  bool has_corrupt_alarm = false;
};

// What this machine would have to provide for a new member (live/rejoin_site.h).
struct RejoinSite {
  std::optional<std::uint64_t> quota = {};
};

// A caller leaves unknown what it has not observed.
struct RejoinFacts {
  std::string name;
  std::vector<std::string> peer_urls;
  // The cluster's entry for this machine, which `rejoin` removes.
  std::optional<raftlog::Member> listed = {};
  std::vector<ClusterPeer> others = {};
  std::uint64_t data_id = 0;  // the member ID in this directory's WAL; 0 without one
  Fact is_healthy = {};       // it follows the leader, and has the same data
  Fact has_no_space_alarm = {};
  std::optional<std::uint64_t> leader_db_size = {};
  unsigned cluster_version = 0;  // 3005 for etcd 3.5; 0 if unknown
  RejoinSite site = {};
};

// Errors (kRefused): "only-member", "member-healthy", "no-quorum", "cluster-alarm",
// "version-too-old". Error::steps has the way on, where one is known.
Status MayRejoin(const RejoinFacts& facts);

}  // namespace rescue::causes
