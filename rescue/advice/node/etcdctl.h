// How etcdctl reaches a node's etcd: where it is called, where that one listens, and its certificates.
#pragma once

#include "rescue/advice/node/node.h"

namespace rescue::node {

// The parts of an etcdctl command line before the verb, as they are typed.
struct Etcdctl {
  std::string exec = {};      // runs `program` in a container, and accepts -i and -t
  std::string program = {};   // empty: nothing is known about this etcd
  std::string endpoint = {};  // empty: the default of `program`
  std::string tls = {};       // options
  std::string user = {};
  bool uses_member_url = false;        // the endpoint is the member's own client URL
  bool has_endpoint_variable = false;  // it sets ETCDCTL_ENDPOINTS, which forbids --endpoints
  // The arguments of `env`, if `program` would see the operator's variables. etcdctl exits if a
  // setting has both a flag and a variable, and a variable may also lead to another cluster.
  std::string environment = {};
  // Set if the node lacks a program for this: how to get it.
  std::string_view install = {};
};

// Returns what the node shows, whichever member it is. `address` is the node's, for talosctl.
Etcdctl EtcdctlOf(const Node& node, std::string_view address = {});

// Returns how etcdctl is called on a member's node. `client_url` is that member's, or empty if it is
// unknown. An etcd that listens on loopback is called there.
Etcdctl ResolveEtcdctl(const Node& node, std::string_view client_url);
// Returns it as a command, up to the verb. With `reads_input`, etcdctl receives standard input even
// if it runs in a container.
std::string Format(const Etcdctl& etcdctl, bool reads_input = false);

// Whether etcdctl's command also works on the other nodes: it names no pod, and needs no
// installation.
bool IsEtcdctlPortable(const Node& node);

}  // namespace rescue::node
