// One node, as far as it was read: what starts its etcd, where its files are, and who it is.
//
// The commands for an operator are rendered from this value (node_commands.h). A field that was not
// read becomes a placeholder there, because a default could name another cluster's etcd.
#pragma once

#include "rescue/advice/node/kinds.h"
#include "rescue/advice/node/manifest.h"
#include "rescue/advice/node/pods.h"

namespace rescue::node {

struct NodeField {
  // Without a source, this is empty or the default of the kind, which only says where to look.
  std::string value = {};
  std::string source = {};  // a file, or a description such as "the peer URL"

  bool is_known() const { return !source.empty() && !value.empty(); }
  bool operator==(const NodeField&) const = default;
};

// Which of etcd's own files a client uses, each named by etcd's flag for it.
struct ClientFiles {
  std::string ca = "trusted-ca-file";  // empty if none of them has signed the server's certificate
  bool has_system_ca = false;          // but one of this machine's CAs has
  std::string cert = "cert-file";      // empty if etcd would accept none of them
  std::string key = "key-file";

  bool operator==(const ClientFiles&) const = default;
};

// How clients reach etcd, by its own arguments. The files are listed by etcd's flags.
struct ClientSettings {
  std::vector<std::string> listen_urls;
  Variables files_in_container;
  Variables files_on_host;
  ClientFiles chosen = {};

  bool operator==(const ClientSettings&) const = default;
};

// The programs that are installed on a running machine, each as it is typed, or empty.
struct InstalledPrograms {
  std::string etcdctl;
  std::string stop_script;  // KindProcedures::stop_script
  bool has_crictl = false;

  bool operator==(const InstalledPrograms&) const = default;
};

// The service that runs kubelet on a worker node.
struct Kubelet {
  NodeField service = {};
  bool has_systemd = true;  // otherwise OpenRC runs it
  std::string crictl = "crictl";
  bool runs_runtime = false;  // the container runtime stops with it, but the containers go on

  bool operator==(const Kubelet&) const = default;
};

// One of etcd's directories that is in its container's own layer, and not on a volume.
struct LayerDirectory {
  std::string container_path;
  std::string source;  // where its files stay after a stop; empty if only the runtime knows
  std::string volume;  // an unused path that can take them

  bool operator==(const LayerDirectory&) const = default;
};

// All paths are those of the running node.
struct Node {
  const NodeKind* kind = &NodeKinds().back();

  // A service or a container.
  NodeField unit = {};  // as KindLayout::unit
  NodeField runtime = {};
  NodeField container = {};
  NodeField unused_volume = {};  // of Docker or Podman; it has the data, and no container has it
  bool is_built_in = false;      // etcd runs inside the unit's own program

  // A static pod. For other kinds, `manifest` is the file with etcd's settings.
  NodeField manifest = {};
  NodeField manifest_directory = {};  // kubelet's; known if it was seen
  NodeField moved_manifest = {};      // where the manifest is, if it is not in that directory
  std::string manifest_doubt = {};    // names the moved files if the operator has to choose one
  NodeField pod_container = {};       // the name of etcd's container in the pod
  bool has_other_etcds = false;       // their containers may have the same name
  int process = 0;                    // of the running etcd

  // A StatefulSet, or a controller that manages the machine.
  NodeField name_space = {};
  NodeField stateful_set = {};
  NodeField pod = {};
  NodeField pod_uid = {};
  NodeField claim_template = {};
  NodeField replicas = {};
  NodeField cluster = {};  // the name by which the controller knows this etcd's cluster
  // Set if the StatefulSet's pod is seen from the worker that runs it. Scaling would unmount its
  // volume, so etcd is stopped and started through kubelet.
  std::optional<Kubelet> kubelet = {};

  // Set if the data is deleted with etcd's pod or container: "an emptyDir volume".
  std::string ephemeral_storage = {};
  // The command that copies such data elsewhere; empty once a current copy exists.
  std::string save_first = {};
  // These survive a restart, but not the creation of a new container.
  std::vector<LayerDirectory> in_layer = {};

  NodeField home = {};                         // KindLayout::home
  NodeField settings = {};                     // the distribution's main file of settings
  std::vector<std::string> unit_options = {};  // those that its program needs in a shell, too
  NodeField data_directory = {};
  NodeField wal_directory = {};
  NodeField owner = {};  // the user that etcd runs as

  NodeField name = {};
  NodeField peer_urls = {};  // separated by commas, like the next field
  NodeField client_urls = {};
  NodeField quota = {};
  NodeField version = {};
  std::optional<ClientSettings> clients = {};
  std::string login = {};  // the user for etcdctl, if authentication is enabled
  std::optional<InstalledPrograms> installed = {};

  Supervisor supervisor() const { return kubelet ? Supervisor::kWorker : kind->supervisor; }
  LogFormat log_format() const { return is_built_in ? LogFormat::kShared : kind->log.format; }
  // Whether a static pod's manifest was seen not to be in kubelet's directory.
  bool lacks_manifest() const;
  // Returns where a path of the kind is on this node, whose home may have been moved.
  std::string PathOf(std::string_view usual) const;

  bool operator==(const Node&) const = default;
};

// Returns a node of which only the kind is known.
Node NodeOfKind(const NodeKind& kind);

// Returns another node of the same cluster. It has none of the names that may be a member's own.
Node NodeLike(const Node& node);

// Each of these adds what its source shows.

void TakeHome(Node& node, NodeField home);
// `files` is where those of Manifest::tls are in the host's view, if that was seen.
void TakeSettings(Node& node, const Manifest& etcd, const Variables& files = {});
void TakePod(Node& node, const EtcdPod& pod, std::string_view data_directory);
// For peer URLs of members of this cluster. It changes no field that is known.
void TakePeerUrls(Node& node, const std::vector<std::string>& urls);

// Returns the fields that apply to this node, with their names for people.
std::vector<std::pair<std::string_view, NodeField>> FieldsOf(const Node& node);

}  // namespace rescue::node
