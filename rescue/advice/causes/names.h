// How members are named in text for people. Names come from disk, so they are made printable.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::causes {

// Returns the name, or the peer URL of a member that was added and never started.
// Whether it has a name that tells it apart. An etcd without --name is called "default".
inline bool HasOwnName(const raftlog::Member& member) {
  return !member.name.empty() && member.name != "default";
}
std::string NameOf(const raftlog::Member& member);
// Returns "a, b and c", sorted by name, or "the other members" for an empty list.
std::string NamesOf(const std::vector<raftlog::Member>& members,
                    std::string_view between = " and ");
// Returns a client URL of the member that other machines can use, or an empty string.
std::string ClientUrlOf(const raftlog::Member& member);

// The command that prints what only a copy that was given up has. `directory` is the member's data
// directory, quoted for a shell.
StepCommand FetchCommand(const std::string& directory, const std::string& given_up);

}  // namespace rescue::causes
