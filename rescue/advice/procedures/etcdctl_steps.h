// Steps with etcdctl that work as they are pasted.
#pragma once

#include "rescue/advice/node/node.h"
#include "rescue/etcd/mvcc/backend.h"

namespace rescue::procedures {

// Returns the node with a user for etcdctl, if authentication is enabled.
node::Node WithUser(node::Node host, const etcd::Users& users);

// Returns the steps that end a NOSPACE alarm in a cluster that has a leader: compact up to `revision`
// (0: not needed), defragment `self` and `others`, disarm. `others` must all respond.
Steps CompactionStep(const node::Node& host, const raftlog::Member& self,
                     const std::vector<raftlog::Member>& others, std::uint64_t revision);

// Returns how to get etcdctl, or nothing if the node has it.
Steps GetEtcdctlStep(const node::Node& host, const raftlog::Member& self);

}  // namespace rescue::procedures
