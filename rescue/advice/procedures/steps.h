// Single steps on the way back to a full cluster, with the commands of the kind of node and the
// names of its members. "Here" is the survivor, and "there" is the node that comes back.
#pragma once

#include "rescue/advice/causes/names.h"
#include "rescue/advice/node/node_commands.h"

namespace rescue::procedures {

using causes::NameOf;
using causes::NamesOf;
std::string UrlsOf(const raftlog::Member& member);
// Returns the host at which the others reach it.
std::string HostOf(const raftlog::Member& member);
// Returns the name of the Kubernetes node of the member with this name.
std::string NodeOf(const std::string& member);

// With the addresses where it listens for clients, as its own arguments have them.
raftlog::Member AsItListens(raftlog::Member member, const node::Manifest* etcd);
// The same machine, before a rescue and after it.
bool IsSame(const raftlog::Member& former, const raftlog::Member& now);
// Returns the members to bring back after a rescue that has removed `removed`. Those of earlier
// rescues, `before`, stay missing unless a member that has started has taken their place.
std::vector<raftlog::Member> ToBringBack(std::vector<raftlog::Member> removed,
                                         const std::vector<raftlog::Member>& before);

// Returns the words of a template that stand for this member.
node::Words WordsFor(const raftlog::Member& member);
// Returns the name of the member's pod in a StatefulSet, or an empty string.
std::string PodOf(const raftlog::Member& member);
// Returns the size of the StatefulSet that has these members. It is unknown unless their ordinals
// count up from 0, because scaling to their number would then stop one of them.
node::NodeField CountReplicas(const std::vector<raftlog::Member>& members);

// Returns the etcdctl command, up to the verb, that is typed on this member's node.
std::string EtcdctlOn(const node::Node& host, const raftlog::Member& member);

// Returns the distribution's steps for the first of the others, and what differs for the rest.
Steps BringBack(const raftlog::Member& survivor, std::vector<raftlog::Member> others,
                const node::Node& host);
// The same with other templates, in which {etcdctl} is the survivor's.
Steps BringBack(const raftlog::Member& survivor, std::vector<raftlog::Member> others,
                const node::Node& host, const Steps& templates);
// Returns a sentence for the end of a kind's own steps, if they were never run with its programs.
Steps UntriedNote(const node::Node& host);
// Returns the command that keeps a controller from undoing the rescue, if one would.
node::NodeCommand HoldBack(const node::Node& host, const std::vector<raftlog::Member>& removed);
// Returns the step that reverts HoldBack if no other member has to come back.
Steps ResumeStep(const node::Node& host);

// The following steps are about the etcd of this node. In a StatefulSet, starting and stopping scale
// the whole set, and the member's name gives the ordinal of its pod.

// `starts_itself`: kubelet keeps trying to start etcd, so the step is to wait.
Steps StartStep(const node::Node& host, bool starts_itself, std::string_view member_name);
// For a disk that goes back to its node. `disk` is what the step calls it.
Steps StartNodeStep(const node::Node& host, Fact starts_at_boot, std::string_view member_name,
                    std::string_view disk = "this disk");
// What follows the start of several nodes with their own disks; empty if etcd starts by itself.
Steps AfterNodesStart(const node::Node& host, Fact starts_at_boot, std::string_view member_name);
Steps StopStep(const node::Node& host);
Steps RestartStep(const node::Node& host);
// Returns the lookups of `command`, and then `step` with that command.
Steps WithCommand(Step step, node::NodeCommand command);

}  // namespace rescue::procedures
