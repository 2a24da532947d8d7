// What the operator does on one kind of node: how etcd is stopped and started, how it is reached,
// and how a member comes back. The commands are only printed, and an empty one is not known.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::node {

// What etcdctl is told of its etcd: what that one's own arguments say, with files as the host has
// them, or as etcd's container does; or only what the row says.
enum class Told { kOnHost, kInContainer, kByRow };

// How kubelet is controlled on a worker, and how its containers are reached.
struct Kubelet {
  std::string stop = {};  // both commands are empty if no service was found
  std::string restart = {};
  std::string log = {};
  std::string crictl = "crictl";
  bool has_crictl = true;
  bool runs_runtime = false;  // the container runtime stops with it, but the containers go on
};

// The parts of an etcdctl command line before the verb. EtcdctlFor (etcdctl.h) joins them.
struct Etcdctl {
  std::string exec = {};      // runs `program` in a container, and accepts -i and -t
  std::string program = {};   // empty: nothing is known about this etcd
  std::string endpoint = {};  // empty: the default of `program`
  std::string tls = {};       // options, quoted for a shell
  std::string user = {};
  bool uses_member_url = false;        // the endpoint is the member's own client URL
  bool has_endpoint_variable = false;  // ETCDCTL_ENDPOINTS may be set, which forbids --endpoints
  bool needs_crictl = false;           // `exec` takes it from PATH, like a static pod's restart

  bool operator==(const Etcdctl&) const = default;
};

// Something that adds and removes members itself, and would work against `etcd-rescue rejoin`.
struct Manager {
  std::string_view name = {};  // empty: there is none
  // How to replace a broken member. "Here" is a healthy member, and "there" is the broken one.
  Steps replace = {};
  bool continues_with_others = false;  // KindProcedures::others follows `replace`
};

struct KindProcedures {
  std::string_view stop = {};               // a command
  std::string_view stop_script = {};        // a part of `stop` that may be installed outside PATH
  std::string_view stopped_manifests = {};  // the directory to which `stop` moves a static pod
  std::string_view is_stopped = {};         // how to see it
  std::string_view start_note = {};         // a sentence before `start`, or in its place
  std::string_view start = {};              // a command; in a StatefulSet, N is the pod's ordinal
  // Set if the node does not boot from its disk without the operator: what it waits for, and
  // how to provide that.
  Steps unlock = {};
  // Set if the node has no login: how to get a shell for the commands that are typed on it.
  std::string_view shell = {};
  // On a machine that was no node yet, with data that came from a backup.
  Steps first_start = {};
  // Restarts Kubernetes' own programs.
  Steps restart = {};
  // Renews etcd's expired certificates.
  Steps renew = {};
  bool has_kubeadm_certificates = false;
  // How another member comes back. "Here" is the survivor, and "there" is that member's node;
  // NAME and URL stand for that member's (base/command.h fills them in).
  Steps others = {};
  Manager manager = {};
  // What would undo the rescue, in a sentence, and the command that holds it back until all members
  // are there again ("": none is needed).
  std::string_view undone_by = {};
  std::string_view hold_back = {};
  bool has_cluster_object = false;  // of Cluster API, for which NAMESPACE and CLUSTER stand
  // Why nothing is to be rescued here, and what to do instead.
  std::string_view refused = {};
  // How etcdctl is called (etcdctl.h), with the usual endpoint and certificates, if it needs any.
  Etcdctl etcdctl = {};
  Told told = Told::kOnHost;
  // Programs that do not read the distribution's settings, each with what replaces it in a command if
  // the operator has moved the distribution's directory to HOME.
  std::vector<std::pair<std::string_view, std::string_view>> with_home = {};
  // Set if this very node lacks the program that runs etcdctl, or that restarts a pod: how to get it.
  std::string_view install = {};
  std::string_view no_etcdctl = {};  // how it comes to a node that has none
  bool compacts = true;  // false for talosctl, which has other verbs; ADDRESS stands for its node
  // Set if etcd's flags are generated at each start: where the operator changes them.
  std::string_view edited_in = {};
  // Runs this program on a node without a shell. ADDRESS stands for the node's address, and the
  // arguments follow, separated by commas.
  std::string_view launcher = {};
  // Switches off a node whose etcd cannot be stopped alone. ADDRESS stands for the node's address.
  std::string_view shut_down = {};
  std::string_view kubelet_log = "journalctl -n 50 -u kubelet";
};

}  // namespace rescue::node
