// What has been observed about a member and the cluster that it would join. `diagnose` and `rejoin`
// both fill in these values, and get their RejoinFacts from the same function. `rejoin` only knows
// more where that takes a login.
#pragma once

#include "rescue/advice/causes/may_rejoin.h"
#include "rescue/etcd/mvcc/backend.h"

namespace rescue::causes {

// The member that this machine is to run.
struct JoiningMember {
  std::string name;
  std::vector<std::string> peer_urls;
  // The URLs come from an option or the node's configuration. They then take precedence over the
  // data, which may have been copied from another member.
  bool is_configured = false;
  bool is_named_by_options = false;  // they say something that the node's configuration does not

  // From the data directory. The IDs are 0 if the WAL cannot be read.
  std::uint64_t id = 0;
  std::uint64_t cluster_id = 0;
  std::optional<raftlog::Member> in_data;  // as the data describes it
  // Learners in Raft that the member list shows as voters. They stay that way until their removal.
  std::set<std::uint64_t> false_voters;
  bool is_damaged = false;
  bool is_alone = false;    // the data has no other voter
  bool has_marker = false;  // an earlier rejoin has left one

  Fact serves_other_cluster;
  RejoinSite site;
};

// What a member that has a leader says about its cluster.
struct ClusterState {
  // The member ID of an alarm is 0 if it is unknown.
  std::optional<std::vector<etcd::Alarm>> alarms = {};
  std::optional<std::uint64_t> db_size = {};
  unsigned version = 0;   // 3005 for etcd 3.5; 0 if unknown
  Fact needs_login = {};  // for a change of the membership, with this node's certificate
};

struct ClusterToJoin {
  std::uint64_t id = 0;
  // All listed members. GatherRejoinFacts works out their alarms and their roles in Raft.
  std::vector<ClusterPeer> members = {};
  ClusterState state = {};
};

// Returns the cluster's entry for this machine, if it has one.
std::optional<raftlog::Member> FindOwnEntry(const JoiningMember& local,
                                            const ClusterToJoin& cluster);

// `own` is the entry that `rejoin` removes. RejoinFacts::is_healthy and the fields for the steps are
// left to the caller.
RejoinFacts GatherRejoinFacts(const JoiningMember& local, const ClusterToJoin& cluster,
                              const std::optional<raftlog::Member>& own);

}  // namespace rescue::causes
