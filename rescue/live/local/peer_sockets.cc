#include "rescue/live/local/peer_sockets.h"

#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/live/network/sockets.h"

namespace rescue::live {
namespace {

unsigned PortInUrl(const std::string& url) {
  return ParseInteger<unsigned>(Url::Of(url).port).value_or(0);
}

void AddOwnUrl(const std::string& url, PeerPorts& ports) {
  if (url.starts_with("unix")) {
    ports.own_paths.insert(url.substr(std::min(url.find("://") + 3, url.size())));
  } else {
    ports.own.insert(PortInUrl(url));
  }
}

}  // namespace

PeerPorts OwnPeerPorts(const std::vector<std::string>& urls, pid_t process) {
  PeerPorts ports;
  const node::Manifest flags = node::ArgumentsOf(process);
  for (const std::string& url : flags.listen_peer_urls) AddOwnUrl(url, ports);
  for (const std::string& url : urls) AddOwnUrl(url, ports);
  return ports;
}

Result<PeerPorts> PeerPortsOf(const etcd::Findings& findings, pid_t process) {
  ASSIGN_OR_RETURN(const auto state,
                   etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex()));
  PeerPorts ports = OwnPeerPorts({}, process);
  for (const auto& [id, member] : state.store.members) {
    const bool self = findings.log && id == findings.log->metadata.node_id;
    for (const std::string& url : member.peer_urls) {
      if (self) {
        AddOwnUrl(url, ports);
      } else {
        ports.others.insert(PortInUrl(url));
      }
    }
  }
  return ports;
}

Result<PeerPorts> ReadPeerPorts(const FileView& data, pid_t process) {
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(data, {false, {}}));
  return PeerPortsOf(findings, process);
}

PeerSockets FindPeerSockets(pid_t process, const PeerPorts& ports) {
  PeerSockets found;
  const std::vector<host::Socket> sockets = host::TcpSocketsOf(process);
  // etcd 3.6 dials its own address if its database still lists a removed member there.
  const auto is_to_itself = [&](const host::Socket& socket) {
    return std::ranges::any_of(sockets, [&](const host::Socket& other) {
      return other.own_port == socket.peer_port && other.peer_port == socket.own_port;
    });
  };
  for (const host::Socket& socket : sockets) {
    const bool to_own = ports.own.contains(socket.own_port);
    if (socket.state == host::Socket::State::kListens) {
      found.listens = found.listens || to_own;
    } else if ((to_own || ports.others.contains(socket.peer_port)) && !is_to_itself(socket)) {
      found.connection = fmt::format("port {} to port {}", socket.own_port, socket.peer_port);
    }
  }
  for (const host::UnixSocket& socket : host::UnixSocketsOf(process)) {
    if (!ports.own_paths.contains(socket.path)) continue;
    if (socket.state == host::Socket::State::kListens) {
      found.listens = true;
    } else {
      found.connection = "socket " + Printable(socket.path);
    }
  }
  return found;
}

}  // namespace rescue::live
