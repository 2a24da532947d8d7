// Which TCP connections there are, and which addresses, as this machine's kernel tells: nobody is
// asked over a network.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::host {

// Returns the path of an entry in the calling thread's directory below /proc.
std::string PathOfThisThread(std::string_view entry);

// IPv4 as IPv6 has it (::ffff:a.b.c.d), in the order of the network.
using IpAddress = std::array<std::byte, 16>;
// Of "10.0.0.1" and "fd00::1"; nothing for a name.
std::optional<IpAddress> ParseIpAddress(const std::string& text);

struct Socket {
  enum class State { kConnected, kListens } state = State::kConnected;
  unsigned own_port = 0;
  unsigned peer_port = 0;
  std::string own_host = {};
};
std::vector<Socket> TcpSocketsOf(pid_t process);
struct UnixSocket {
  Socket::State state = Socket::State::kConnected;
  std::string path;  // as it was bound; an accepted connection has the path of its listener
};
// Returns those that have a path, except connections whose other end is closed.
std::vector<UnixSocket> UnixSocketsOf(pid_t process);
// Whether anybody on this machine waits for connections on this port. If `host` is an IP address,
// a listener on another address does not count.
bool IsListenedTo(unsigned port, const std::string& host = {});
// Returns the addresses of other machines that are connected to this port, or were a moment ago.
std::vector<std::string> RemoteHostsAt(unsigned port);

// Connects to a stream socket in the file system. Sets errno if that fails.
UniqueFd ConnectUnixSocket(const std::string& path);

// Returns the addresses of this machine's interfaces, apart from loopback.
std::vector<std::string> OwnAddresses();

// On one of its network cards, or in the range of its loopback.
bool IsOfThisMachine(const IpAddress& address);

}  // namespace rescue::host
