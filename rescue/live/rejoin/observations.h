// What `rejoin` knows about this machine and about the cluster, as plain values.
#pragma once

#include "rescue/advice/causes/rejoin_observations.h"
#include "rescue/advice/node/node.h"
#include "rescue/live/cluster/etcd_client.h"
#include "rescue/live/rejoin/raft_roles.h"

namespace rescue::rejoin {

using live::Credentials;
using live::EtcdClient;
using live::EtcdSaid;
using live::IsAccessError;
using live::kEtcdError;
using live::KeyHash;
using live::MemberStatus;

// What `rejoin` needs to know about its member besides the preconditions.
struct LocalMember : causes::JoiningMember {
  std::vector<std::string> listen_client_urls;
  std::string version;  // of the etcd that the node starts; may be empty

  // From the data directory.
  bool has_data = false;
  std::vector<raftlog::Member> others;
  std::uint64_t commit_index = 0;
  std::uint64_t term = 0;
  std::uint64_t revision = 0;

  bool is_running = false;
  bool follows_leader = false;  // of the cluster to join
  node::Node host;
  std::string command;  // that runs this rejoin again
};

struct ClusterMember {
  raftlog::Member member;
  // The client URL at which it responded, and its status there.
  std::string endpoint = {};
  std::optional<MemberStatus> status = {};
  std::optional<Error> error = {};  // why it has no status
  Fact peer_port_responds = {};
};

// The membership as the leader has it.
struct Cluster {
  std::uint64_t id = 0;
  std::uint64_t leader_id = 0;
  std::vector<ClusterMember> members;
  std::vector<etcd::Alarm> alarms;

  const ClusterMember* Find(std::uint64_t member_id) const {
    const auto found =
        std::ranges::find(members, member_id, [](const auto& each) { return each.member.id; });
    return found == members.end() ? nullptr : &*found;
  }
  // The leader is always listed, and has a status.
  const ClusterMember& leader() const { return *Find(leader_id); }
  bool FollowsLeader(const ClusterMember& each) const {
    return each.status && each.status->leader == leader_id;
  }
  bool IsCorrupt(std::uint64_t member_id) const {
    return compat::Contains(alarms, etcd::Alarm{member_id, etcd::AlarmType::kCorrupt});
  }
};

}  // namespace rescue::rejoin
