#include "rescue/live/network/sockets.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <fstream>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::host {
namespace {

constexpr std::size_t kIpv4At = 12;  // in an address of 16 bytes

IpAddress Mapped() {
  IpAddress address{};
  address[kIpv4At - 1] = address[kIpv4At - 2] = std::byte{0xff};
  return address;
}

// Of "0100007F:094B".
unsigned PortOf(const std::string& place) {
  return static_cast<unsigned>(std::strtoul(&place[place.rfind(':') + 1], nullptr, 16));
}

// /proc/net/tcp prints an address as 32-bit words in this machine's byte order.
std::string HostOf(const std::string& place) {
  constexpr std::size_t kWordDigits = 8;
  const std::size_t words = place.find(':') / kWordDigits;
  std::array<std::uint32_t, 4> address{};
  if (words != 1 && words != address.size()) return {};
  for (std::size_t i = 0; i < words; ++i) {
    const std::string word = place.substr(i * kWordDigits, kWordDigits);
    address[i] = static_cast<std::uint32_t>(std::strtoul(word.c_str(), nullptr, 16));
  }
  const bool is_mapped = words > 1 && std::memcmp(address.data(), Mapped().data(), kIpv4At) == 0;
  std::array<char, INET6_ADDRSTRLEN> text{};
  (void)::inet_ntop(words == 1 || is_mapped ? AF_INET : AF_INET6, &address[is_mapped ? 3 : 0],
                    text.data(), text.size());
  return text.data();
}

// "sl local rem st tx:rx tr:when retrnsmt uid timeout inode", proc_pid_net(5).
std::vector<Socket> ReadSockets(std::string_view process, const std::set<std::string>* only) {
  constexpr std::string_view kEstablished = "01";
  constexpr std::string_view kListening = "0A";
  std::vector<Socket> found;
  for (const char* table : {"tcp", "tcp6"}) {
    std::ifstream file(fmt::format("/proc/{}/net/{}", process, table));
    std::string line;
    std::getline(file, line);  // names of the columns
    while (std::getline(file, line)) {
      const auto word = WordsOf(line);
      if (word.size() < 10) continue;
      if (word[3] != kEstablished && word[3] != kListening) continue;
      if (only != nullptr && !only->contains(word[9])) continue;
      found.push_back({word[3] == kListening ? Socket::State::kListens : Socket::State::kConnected,
                       PortOf(word[1]), PortOf(word[2]), HostOf(word[1])});
    }
  }
  return found;
}

std::optional<IpAddress> AddressOf(const sockaddr* address) {
  IpAddress found = Mapped();
  if (address != nullptr && address->sa_family == AF_INET) {
    std::memcpy(&found[kIpv4At], &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, 4);
    return found;
  }
  if (address == nullptr || address->sa_family != AF_INET6) return std::nullopt;
  std::memcpy(found.data(), &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, 16);
  return found;
}

// Returns the numbers of a process's sockets, as /proc/PID/net has them.
std::set<std::string> SocketsOf(pid_t process) {
  constexpr std::string_view kSocket = "socket:[";
  std::set<std::string> sockets;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(fmt::format("/proc/{}/fd", process), error)) {
    const std::string target = std::filesystem::read_symlink(entry.path(), error).string();
    if (!target.starts_with(kSocket)) continue;
    sockets.insert(target.substr(kSocket.size(), target.size() - kSocket.size() - 1));
  }
  return sockets;
}

}  // namespace

std::optional<IpAddress> ParseIpAddress(const std::string& text) {
  IpAddress address = Mapped();
  if (::inet_pton(AF_INET, text.c_str(), &address[kIpv4At]) == 1) return address;
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  return std::nullopt;
}

std::vector<Socket> TcpSocketsOf(pid_t process) {
  const std::set<std::string> own = SocketsOf(process);
  return ReadSockets(std::to_string(process), &own);
}

// The columns are "Num RefCount Protocol Flags Type St Inode Path" (proc_pid_net(5)).
std::vector<UnixSocket> UnixSocketsOf(pid_t process) {
  constexpr std::string_view kAcceptsConnections = "00010000";
  const std::set<std::string> own = SocketsOf(process);
  std::vector<UnixSocket> found;
  std::ifstream file(fmt::format("/proc/{}/net/unix", process));
  for (std::string line; std::getline(file, line);) {
    const auto word = WordsOf(line);
    if (word.size() < 8 || !own.contains(word[6])) continue;
    const bool listens = word[3] == kAcceptsConnections;
    // The other end holds a third reference until it closes. The state does not show that.
    if (!listens && std::strtoul(word[1].c_str(), nullptr, 16) < 3) continue;
    found.push_back({listens ? Socket::State::kListens : Socket::State::kConnected, word[7]});
  }
  return found;
}

bool IsListenedTo(unsigned port, const std::string& host) {
  const auto is_specific = [](const std::string& text) {
    return ParseIpAddress(text) && text != "0.0.0.0" && text != "::";
  };
  return std::ranges::any_of(ReadSockets("thread-self", nullptr), [&](const Socket& socket) {
    return socket.state == Socket::State::kListens && socket.own_port == port &&
           (!is_specific(host) || !is_specific(socket.own_host) ||
            ParseIpAddress(host) == ParseIpAddress(socket.own_host));
  });
}

// /proc/thread-self is from Linux 3.17. Unlike the thread's ID, it fits any PID namespace.
std::string PathOfThisThread(std::string_view entry) {
  if (::access("/proc/thread-self", F_OK) == 0) return fmt::format("/proc/thread-self/{}", entry);
  return fmt::format("/proc/{}/{}", ::gettid(), entry);
}

// Not by trying to bind to it: a node with a virtual address may bind to any (ip_nonlocal_bind).
std::vector<std::string> RemoteHostsAt(unsigned port) {
  std::set<std::string> hosts;
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream file(PathOfThisThread(table));
    std::string line;
    std::getline(file, line);  // names of the columns
    while (std::getline(file, line)) {
      const auto word = WordsOf(line);
      if (word.size() > 2 && PortOf(word[1]) == port && PortOf(word[2]) != 0) {
        hosts.insert(HostOf(word[2]));
      }
    }
  }
  std::erase_if(hosts, [](const std::string& host) {
    const auto address = ParseIpAddress(host);
    return !address || IsOfThisMachine(*address);
  });
  return {hosts.begin(), hosts.end()};
}

UniqueFd ConnectUnixSocket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  int error = ENAMETOOLONG;
  if (path.size() < sizeof(address.sun_path)) {
    std::ranges::copy(path, address.sun_path);
    UniqueFd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) {
      return fd;
    }
    error = errno;
  }
  errno = error;
  return {};
}

std::vector<std::string> OwnAddresses() {
  std::vector<std::string> addresses;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return addresses;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all(list, &::freeifaddrs);
  for (const ifaddrs* one = list; one != nullptr; one = one->ifa_next) {
    const auto own = AddressOf(one->ifa_addr);
    if (!own || (one->ifa_flags & IFF_LOOPBACK) != 0) continue;
    const int family = one->ifa_addr->sa_family;
    std::array<char, INET6_ADDRSTRLEN> text{};
    (void)::inet_ntop(family, &(*own)[family == AF_INET ? kIpv4At : 0], text.data(), text.size());
    if (!std::string_view(text.data()).starts_with("fe80:")) addresses.emplace_back(text.data());
  }
  return addresses;
}

bool IsOfThisMachine(const IpAddress& address) {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return false;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all(list, &::freeifaddrs);
  for (const ifaddrs* one = list; one != nullptr; one = one->ifa_next) {
    const auto own = AddressOf(one->ifa_addr);
    if (!own) continue;
    if (*own == address) return true;
    auto mask = AddressOf(one->ifa_netmask);
    if ((one->ifa_flags & IFF_LOOPBACK) == 0 || !mask) continue;
    if (one->ifa_addr->sa_family == AF_INET) std::fill_n(mask->begin(), kIpv4At, std::byte{0xff});
    bool in_range = true;
    for (std::size_t i = 0; i < address.size(); ++i) {
      in_range = in_range && ((address[i] ^ (*own)[i]) & (*mask)[i]) == std::byte{0};
    }
    if (in_range) return true;
  }
  return false;
}

}  // namespace rescue::host
