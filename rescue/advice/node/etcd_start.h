// What the files of a kind of node say about its etcd. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

struct Said {
  std::string path;  // in the view, of the file that says it; "" when there is none
  std::optional<Manifest> manifest;
  std::string data_directory;           // on the node; "": it does not say
  std::vector<std::string> candidates;  // the same, where files name different ones
  std::vector<std::string> warnings;
  Node host;  // its kind may be another one than was asked about
  Supervision supervision;
  std::optional<EtcdUser> user;
  bool is_started_first = false;  // a container's own files that are there only while it runs
  // As in Layout.
  std::vector<ConfigurationFault> faults;
  bool is_guessed = false;
  std::string covered_by;
  std::string without_etcd;
  std::vector<std::string> member_hosts;
  std::string log_file;
};

// Returns a node of this kind, with the unit and the home that a distribution's files show.
Node ReadDistribution(const NodeFiles& files, const NodeKind& kind);

Said ReadEtcd(const NodeFiles& files, const Node& host);

// Static pods that start further etcds beside this one, for events; each is the same kind of node
// with another manifest.
std::vector<Node> OtherPods(const NodeFiles& files, const Node& host, const Manifest& etcd);

// Services that start etcd and that no kind of node has, by their names: "etcd3", "etcd@main". Those
// that are not switched on count only where `all` are wanted.
std::vector<std::string> OtherServices(const NodeFiles& files, bool all);

// Etcds that somebody starts with Docker or Podman, each with its own commands; what could not be
// read is a warning without a manifest. Those that do not run count only where `all` are wanted.
std::vector<Said> ReadContainers(const NodeFiles& files, bool all, std::string_view named = {});

}  // namespace rescue::node
