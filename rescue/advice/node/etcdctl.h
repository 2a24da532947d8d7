// How etcdctl reaches a node's etcd: where it is called, where that one listens, and its certificates.
#pragma once

#include "rescue/advice/node/manifest.h"

namespace rescue::node {

// The row with what this etcd's own arguments say. `files` is where those of Manifest::tls are on the
// host, by their flags, where somebody has seen that; else its mounts tell.
const NodeKind& WithArguments(const NodeKind& kind, const Manifest& etcd,
                              const Variables& files = {});

// Returns how etcdctl is called on a member's node. `client_url` is that member's, or empty if it is
// unknown. An etcd that listens on loopback is called there.
Etcdctl ResolveEtcdctl(const NodeKind& kind, std::string_view client_url);
// Returns the same as a command, up to the verb. With `reads_input`, etcdctl receives standard input
// even if it runs in a container.
std::string EtcdctlFor(const NodeKind& kind, std::string_view client_url, bool reads_input = false);

}  // namespace rescue::node
