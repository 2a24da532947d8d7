// Single steps on the way back to three members, with the words of the kind of node and the names of
// these members. Lines after a step's first are commands: "here: " on the survivor, "there: " on the
// node that comes back.
#pragma once

#include "rescue/causes/names.h"
#include "rescue/node/kinds.h"
#include "rescue/report/outcome.h"

namespace rescue::report {

inline constexpr std::string_view kHere = "here:  ";
inline constexpr std::string_view kThere = "there: ";

// How a member is called, and what it may be called when it is added again: nothing that a program
// takes for an option.
using causes::NameOf;
using causes::NamesOf;
std::string NewNameOf(const raftlog::Member& member);
std::string UrlsOf(const raftlog::Member& member);
// Returns the name of the Kubernetes node of the member with this name.
std::string NodeOf(const std::string& member);

// With the addresses where it listens for clients, as its own arguments have them.
raftlog::Member AsItListens(raftlog::Member member, const node::Manifest* etcd);
// The same machine, before a rescue and after it.
bool IsSame(const raftlog::Member& former, const raftlog::Member& now);
// Who has to come back after a rescue that has removed `removed`. One that was added and never started
// was nobody, with a typo in its address perhaps: `before` had been removed by the rescue before, and
// is still missing.
std::vector<raftlog::Member> ToBringBack(std::vector<raftlog::Member> removed,
                                         const std::vector<raftlog::Member>& before);

// The commands for the first of the others; for the rest, what is different.
std::string BringBack(const raftlog::Member& survivor, const std::vector<raftlog::Member>& others,
                      const node::NodeKind& kind);
// Lines of the table call etcdctl as anybody does, and begin with "here: " and "there: ".
std::string WithEtcdctl(std::string_view lines, const node::NodeKind& kind,
                        const raftlog::Member& survivor);
std::string WithPlaces(std::string_view lines, std::string_view here, std::string_view there);
std::string On(const raftlog::Member& member);

// What holds back whoever would undo the rescue; empty: nothing has to.
std::string HoldBack(const node::NodeKind& kind, const std::vector<raftlog::Member>& removed);
// `starts_itself`: what starts etcd here tries again and again.
std::string StartStep(const node::NodeKind& kind, bool starts_itself);
// Starting one member of a StatefulSet asks for its number, N: that of etcd-1 is 1.
std::string WithNumber(std::string step, std::string_view member);
// Of a disk that goes back to its node.
std::string StartNodeStep(const node::NodeKind& kind);

}  // namespace rescue::report
