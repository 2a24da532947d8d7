// The members of a cluster as its data and the node's configuration list them. No member is asked.
#pragma once

#include "rescue/advice/node/address.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

// Configurations and member lists are untrusted input, and each member can cost a timeout.
inline constexpr std::size_t kMaxConfiguredMembers = 32;

struct ListedMembers {
  etcd::Identity stored;        // in the data
  etcd::Identity configured;    // in the node's configuration, which remains when the data is gone
  raftlog::Member self;         // from the configuration, with ID 0, if the data does not tell
  bool is_others_data = false;  // the data is that of another member of this node's cluster
};

// `findings` is null if the data directory has no member/. `name` identifies data without a WAL.
// The configured URLs are spelled as in the data.
ListedMembers ListMembers(const datadir::Target& target, const etcd::Findings* findings,
                          const std::string& name, const node::Resolver& resolve = {});

// Applies node::SpellAsListed to the member's peer URLs.
void SpellAsListed(raftlog::Member& member, const std::vector<raftlog::Member>& list,
                   const node::Resolver& resolve);

// Returns the members in --initial-cluster. The entry for the local etcd has its advertised URLs
// too, and is returned as `self`.
etcd::Identity ConfiguredMembers(const node::Manifest& etcd);

// Returns the members that the database lists although they are not in the Raft configuration.
// etcd 3.6 takes its member list from the database, and so brings them back.
std::vector<raftlog::Member> FindRevivedMembers(const etcd::Findings& findings);

}  // namespace rescue::observe
