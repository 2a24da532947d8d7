// The read-only requests that a probe sends to one member, and what their answers mean. They work
// with etcd 3.4 to 3.7.
#pragma once

#include "rescue/live/cluster/member_client.h"
#include "rescue/live/cluster/peer.h"

namespace rescue::live {

// Both functions call `publish` whenever they have learned more. They may repeat a question until
// `options.limits.stop` is requested.

// Publishes what one connection to a peer URL has shown so far. Peer::member is left empty.
void QueryPeerPort(const std::string& url, const http::Options& options,
                   const std::function<void(const Peer&)>& publish);
// Publishes whether the member reports a leader, or nullopt if its client port does not tell.
// An answer counts only if it is from the member with the ID `id`, unless that is 0.
void QueryClientPort(const std::vector<std::string>& urls, std::uint64_t id,
                     const http::Options& options, const TlsFiles& tls,
                     const std::function<void(std::optional<bool>)>& publish);

bool IsHttpUrl(std::string_view url);
// As in network/connect.h, for the URL's host.
bool HasDnsFailed(const std::string& url);

// Returns the addresses of the URL's host that belong to this machine, and whether it has others.
struct LocalAddresses {
  std::vector<std::string> local;
  bool has_others = false;
};
LocalAddresses FindLocalAddresses(const std::string& url);

}  // namespace rescue::live
