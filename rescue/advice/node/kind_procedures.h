// What the operator does on one kind of node: how etcd is stopped and started, how it is reached,
// and how a member comes back. An empty command is not known.
//
// Commands and steps are templates, which node_commands.h renders. A word in braces stands for a
// field of the node, or for one of a member: {name}, {node}, {pod}, {url}, {address} and {member_id}
// of the member that comes back, and {here} and {survivor} for the address and the pod of the other.
#pragma once

#include "rescue/advice/node/command_template.h"

namespace rescue::node {

// What etcdctl is told of its etcd: what that one's own arguments say, with files as the host has
// them, or as etcd's container does; or only what the row says.
enum class Told { kOnHost, kInContainer, kByRow };

// How etcdctl is called, with the usual endpoint and certificates. See Etcdctl (etcdctl.h).
struct EtcdctlTemplate {
  Template exec = {};
  Template program = {};
  std::string_view endpoint = {};
  Template tls = {};
  bool uses_member_url = false;
  bool has_endpoint_variable = false;
  bool ignores_variables = false;  // the operator's ETCDCTL_*, although there is no `exec`
  bool needs_crictl = false;       // `exec` takes it from PATH, like a static pod's restart
  Told told = Told::kOnHost;
};

// The command that shows the value of a word, for when it is unknown.
struct Lookup {
  std::string_view word;
  Template command;
};

// Something that adds and removes members itself, and would work against `etcd-rescue rejoin`.
struct Manager {
  std::string_view name = {};  // empty: there is none
  // How to replace a broken member. "Here" is a healthy member, and "there" is the broken one.
  Steps replace = {};
  bool continues_with_others = false;  // KindProcedures::others follows `replace`
};

struct KindProcedures {
  Template stop = {};                       // a command
  std::string_view stop_script = {};        // a program that may be installed outside PATH
  std::string_view stopped_manifests = {};  // the directory to which `stop` moves a static pod
  Template is_stopped = {};                 // how to see it
  Template start_note = {};                 // a sentence before `start`, or in its place
  Template start = {};                      // a command; in a StatefulSet, {n} is the pod's ordinal
  // Set if the node does not boot from its disk without the operator: what it waits for, and
  // how to provide that.
  Steps unlock = {};
  // Set if the node has no login: how to get a shell for the commands that are typed on it.
  std::string_view shell = {};
  Steps before_start = {};
  // On a machine that was no node yet, with data that came from a backup, whose file is {archive}.
  Steps first_start = {};
  // Restarts Kubernetes' own programs.
  Steps restart = {};
  // Renews etcd's expired certificates.
  Steps renew = {};
  bool has_kubeadm_certificates = false;
  // How another member comes back. "Here" is the survivor, and "there" is that member's node.
  Steps others = {};
  Manager manager = {};
  // Keeps a member's data outside of what the other steps destroy (Step::destroys). Empty if the
  // platform has no place for it.
  Steps set_aside = {};
  // What would undo the rescue, in a sentence, and the command that holds it back until all members
  // are there again (empty: none is needed).
  std::string_view undone_by = {};
  Template hold_back = {};
  // Reverts `hold_back` if there is no other member. Otherwise `others` does that.
  Template resume = {};
  bool has_cluster_object = false;  // of Cluster API, for which {namespace} and {cluster} stand
  std::vector<Lookup> lookups = {};
  // Why nothing is to be rescued here, and what to do instead.
  std::string_view refused = {};
  EtcdctlTemplate etcdctl = {};
  Template no_etcdctl = {};  // how it comes to a node that has none
  bool compacts = true;      // false for talosctl, which has other verbs
  // Set if etcd's flags are generated at each start: where the operator changes them.
  Template edited_in = {};
  // Runs this program on a node without a shell. The arguments follow, separated by commas.
  Template launcher = {};
  // Switches off a node whose etcd cannot be stopped alone.
  Template shut_down = {};
};

}  // namespace rescue::node
