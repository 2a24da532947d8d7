// The questions that follow a probe: whether a member serves reads, and has the same data as the
// others. They change nothing, and need no login.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Returns whether a linearizable read succeeds within five seconds. Unknown if none could be sent.
Fact ConfirmRead(const datadir::Target& target, const Peer& peer);

// Returns whether the client port accepts a connection, but does not respond within five seconds.
// That is so until etcd has published its URLs, although it may already read for its peers.
bool IgnoresClients(const datadir::Target& target, const Peer& peer);

// Asks the local member. If that needs a login, a small database is counted from its files.
std::optional<std::uint64_t> CountKeys(const datadir::Target& target,
                                       const etcd::Findings& findings, const Peer& peer);

struct MemberHash {
  std::optional<std::uint64_t> revision = {};  // the member's newest
  std::optional<causes::KeyHash> hash = {};
  std::optional<std::uint64_t> lacked_revision = {};  // as in causes::MemberState
  bool has_read_database = false;  // for any hash, so that none of its pages is corrupt
};

// Has each member hash its keys at `revision`, or at a later one if that has been compacted. A
// member that has not reached the revision only tells its own. Different hashes are returned only
// if they differed twice. `database_size` sets the time limit.
std::vector<MemberHash> HashMembers(const datadir::Target& target, const std::vector<Peer>& peers,
                                    std::uint64_t revision, std::uint64_t database_size);

// Completes the result of HashMembers for members that serve in one cluster (divergence.h).
void FindDivergence(const datadir::Target& target, const std::vector<Peer>& peers,
                    std::uint64_t database_size, std::vector<MemberHash>& hashes);

}  // namespace rescue::live
