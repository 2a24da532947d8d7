// Rewrites steps for a machine that has several members of one cluster. A step "on etcd2" cannot be
// typed in a container without a shell, so it becomes a command for this machine.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/node/local_members.h"

namespace rescue::procedures {

// Returns the local member that steps call `name`, or null.
const node::LocalMember* FindLocalMember(const node::LocalCluster& cluster, std::string_view name);

// Steps for members on other machines stay as they are.
Steps ForThisMachine(Steps steps, const node::LocalCluster& cluster);
void RewriteForThisMachine(causes::Diagnosis& diagnosis, const node::LocalCluster& cluster);

}  // namespace rescue::procedures
