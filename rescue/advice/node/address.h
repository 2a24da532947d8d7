// Compares URLs by what they mean: whether two lead to the same etcd, and whether a member still has
// the address that its node gives it.
#pragma once

#include "rescue/advice/node/manifest.h"
#include "rescue/common/base/fact.h"

namespace rescue::node {

// Returns the IP addresses of a host name, or none. It is null in the agent, which has no network
// code, and for another node's disk.
using Resolver = std::function<std::vector<std::string>(const std::string& name)>;

// Whether two URLs have the same port on the same host. It is unknown for an address and a name
// that cannot be resolved. Two names differ unless they resolve to the same address.
Fact IsSameEndpoint(std::string_view a, std::string_view b, const Resolver& resolve);

// Replaces each of `urls` by the one in `listed` that is proven to mean the same. Member lists are
// then the only source of spellings, so that all later comparisons can be made on text.
void SpellAsListed(std::vector<std::string>& urls, const std::vector<std::string>& listed,
                   const Resolver& resolve);

enum class Address {
  kSame,     // or what the member has still reaches it, or the manifest is another member's
  kMoved,    // etcd no longer listens where the member says
  kUnclear,  // it listens everywhere: both may be right
  kUnknown,  // one is a host name that cannot be resolved, and may stand for the other
};
// `name` and `peer_urls` are the member's, as the cluster knows it.
Address CompareAddress(const Manifest& etcd, std::string_view name,
                       const std::vector<std::string>& peer_urls, const Resolver& resolve = {});

// For NodeKind::checks_own_address. The advertised URLs of such a node are missing or those of its
// first start, so they are replaced by the ones that etcd listens on.
void AdvertiseListenAddress(Manifest& etcd);

// Two etcds on one host have a port each, and a copy of a manifest has the same one.
std::string PeerPortOf(const Manifest& etcd);

}  // namespace rescue::node
