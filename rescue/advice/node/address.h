// Whether a member still has the address that its node gives it.
#pragma once

#include "rescue/advice/node/manifest.h"

namespace rescue::node {

enum class Address {
  kSame,     // or what the member has still reaches it, or the manifest is another member's
  kMoved,    // etcd no longer listens where the member says
  kUnclear,  // it listens everywhere: both may be right
};
// `name` and `peer_urls` are the member's, as the cluster knows it.
Address CompareAddress(const Manifest& etcd, std::string_view name,
                       const std::vector<std::string>& peer_urls);

// For NodeKind::checks_own_address. The advertised URLs of such a node are missing or those of its
// first start, so they are replaced by the ones that etcd listens on.
void AdvertiseListenAddress(Manifest& etcd);

// Two etcds on one host have a port each, and a copy of a manifest has the same one.
std::string PeerPortOf(const Manifest& etcd);

// "https://[fd00::1]:2380" -> "fd00::1". It also takes a bare host.
std::string HostOfUrl(std::string_view url);

}  // namespace rescue::node
