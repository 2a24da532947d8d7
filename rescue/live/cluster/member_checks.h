// The questions that follow a probe, such as whether a member serves reads. They change nothing,
// need no login, and do not make etcd read its database.
#pragma once

#include "rescue/live/cluster/etcd_client.h"
#include "rescue/live/cluster/peer.h"
#include "rescue/live/network/client.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

inline constexpr std::chrono::seconds kToRead{5};

// Returns a client for one short request, with this node's certificate for that port.
http::Client MakeProbeClient(const datadir::Target& target, bool is_peer_port,
                             std::chrono::milliseconds time);

// Returns the member's status, and the client URL at which it has told it.
std::optional<std::pair<MemberStatus, std::string>> AskStatus(EtcdClient& client, const Peer& peer);

// Returns whether a linearizable read succeeds within five seconds. Unknown if none could be sent.
Fact ReadNow(const datadir::Target& target, const Peer& peer);
// The same, unless the probe has already confirmed a read.
Fact ConfirmRead(const datadir::Target& target, const Peer& peer);

// Returns whether the client port accepts a connection, but does not respond in time. That is so
// until etcd has published its URLs, although it may already read for its peers.
bool IgnoresClients(const datadir::Target& target, const Peer& peer,
                    std::chrono::milliseconds time = kToRead);

// Asks the local member. If that needs a login, a small database is counted from its files.
std::optional<std::uint64_t> CountKeys(const datadir::Target& target,
                                       const etcd::Findings& findings, const Peer& peer);

}  // namespace rescue::live
