#include "rescue/live/network/connect.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "rescue/live/network/network.h"

namespace rescue::http {
namespace {

// How long an address is tried alone before the next one is tried too (RFC 8305).
constexpr std::chrono::milliseconds kHeadStart{250};
constexpr std::size_t kMaxProxyResponse = 16 * kKiB;

std::unexpected<Error> NotReached(const Server& server, std::string_view code,
                                  std::string_view why) {
  return Fail(ErrorKind::kOther, code, fmt::format("connect to {}: {}", server.Authority(), why));
}

std::optional<Address> ParseAddress(const std::string& host, const std::string& port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &wanted, &found) != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> list(found, &::freeaddrinfo);
  std::array<char, NI_MAXHOST> text{};
  (void)::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST);
  Address address{.size = found->ai_addrlen, .text = text.data()};
  std::memcpy(&address.socket, found->ai_addr, found->ai_addrlen);
  return address;
}

// Returns a socket whose connection is in progress, or the errno.
std::expected<UniqueFd, int> BeginConnecting(const Address& address) {
  UniqueFd socket(
      ::socket(address.socket.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return std::unexpected(errno);
  const auto* const to = reinterpret_cast<const sockaddr*>(&address.socket);
  if (::connect(socket.get(), to, address.size) != 0 && errno != EINPROGRESS) {
    return std::unexpected(errno);
  }
  const int on = 1;
  (void)::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return socket;
}

// A name may have addresses that are unreachable from here, so the attempts overlap. The result is
// "refused" only if every address refused: callers take that as proof that no server is there.
Result<UniqueFd> ConnectSocket(const Server& server, const Timer& timer) {
  const auto start = Timer::Clock::now();
  const bool had_time = !timer.HasExpired();
  ASSIGN_OR_RETURN(const std::vector<Address> addresses, Resolve(server));
  timer.Extend(Timer::Clock::now() - start);
  if (had_time && timer.HasExpired() && addresses.front().text != server.host) {
    return NotReached(server, failure::kUnresolved, "the DNS lookup took too long");
  }
  const auto end = Timer::Clock::now() + timer.limits().connect;
  auto next = addresses.begin();
  std::vector<UniqueFd> sockets;
  int error = ECONNREFUSED;
  const auto note = [&](int number) { error = number == ECONNREFUSED ? error : number; };
  while (next != addresses.end() || !sockets.empty()) {
    if (next != addresses.end()) {
      auto socket = BeginConnecting(*next++);
      if (!socket) {
        note(socket.error());
        continue;
      }
      sockets.push_back(*std::move(socket));
    }
    std::vector<pollfd> events;
    events.reserve(sockets.size());
    for (const UniqueFd& socket : sockets) events.push_back({socket.get(), POLLOUT, 0});
    auto patience = end - Timer::Clock::now();
    const bool has_more = next != addresses.end() && patience > kHeadStart && !timer.HasExpired();
    if (has_more) patience = kHeadStart;
    if (!timer.Wait(events, patience) && !has_more) {
      return NotReached(server, failure::kConnectTimeout,
                        timer.DescribeTimeout(timer.limits().connect));
    }
    for (std::size_t i = events.size(); i-- > 0;) {
      if (events[i].revents == 0) continue;
      int result = EIO;
      socklen_t size = sizeof(result);
      (void)::getsockopt(events[i].fd, SOL_SOCKET, SO_ERROR, &result, &size);
      if (result == 0) return std::move(sockets[i]);
      note(result);
      sockets.erase(sockets.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  return NotReached(server, error == ECONNREFUSED ? failure::kRefused : failure::kUnreachable,
                    std::system_category().message(error));
}

Status Secure(Stream& stream, const Server& server, const TlsContext& tls, const Timer& timer,
              std::string_view protocol = {}) {
  Status started = stream.StartTls(tls, server.host, timer, protocol);
  if (!started) started.error().Within("connect to " + server.Authority());
  return started;
}

// RFC 9110, section 9.3.6.
Status OpenTunnel(Stream& stream, const Server& server, const Proxy& proxy, const Timer& timer) {
  const std::string target = server.Authority();
  std::string request = fmt::format("CONNECT {} HTTP/1.1\r\nhost: {}\r\n", target, target);
  if (!proxy.authorization.empty()) {
    request += fmt::format("proxy-authorization: {}\r\n", proxy.authorization);
  }
  RETURN_IF_ERROR(stream.Write(request + "\r\n", timer));
  std::string head;
  // One byte at a time, because everything after the head belongs to the server.
  for (char byte = 0; !head.ends_with("\r\n\r\n"); head += byte) {
    ASSIGN_OR_RETURN(const std::size_t count, stream.Read(std::span(&byte, 1), timer));
    if (count == 0 || head.size() > kMaxProxyResponse) {
      return NotReached(proxy.server, failure::kUnreachable, "the proxy closed the connection");
    }
  }
  const std::string status = head.substr(std::min(head.find(' ') + 1, head.size()), 3);
  if (status.starts_with('2')) return {};
  const std::string text = fmt::format("connect to {}: the proxy {} returned HTTP {}", target,
                                       proxy.server.Authority(), Printable(status));
  // 502 to 504 mean that the proxy cannot reach the server at the moment.
  if (status.starts_with('5')) return Fail(ErrorKind::kOther, failure::kUnreachable, text);
  return Fail(ErrorKind::kRefused, failure::kProxy, text,
              fmt::format("{}; NO_PROXY={} bypasses the proxy",
                          status == "407" ? "the proxy requires authentication: set "
                                            "HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT"
                                          : "check HTTPS_PROXY",
                          server.host));
}

}  // namespace

Result<std::vector<Address>> Resolve(const Server& server) {
  if (const auto numeric = ParseAddress(server.host, server.port)) return std::vector{*numeric};
  const auto answer = host::CurrentNameService()->Resolve(server.host);
  if (!answer) return NotReached(server, failure::kUnresolved, "no DNS server answers");
  std::vector<Address> addresses;
  for (const std::string& text : *answer) {
    if (const auto address = ParseAddress(text, server.port)) addresses.push_back(*address);
  }
  if (addresses.empty()) return NotReached(server, failure::kUnresolved, "the name is unknown");
  return addresses;
}

bool HasDnsFailed(const Server& server) {
  return !ParseAddress(server.host, server.port) &&
         !host::CurrentNameService()->Resolve(server.host);
}

Result<Stream> Connect(const Server& server, const std::optional<Proxy>& proxy,
                       const TlsContext& tls, const Timer& timer, std::string_view protocol) {
  ASSIGN_OR_RETURN(UniqueFd socket, ConnectSocket(proxy ? proxy->server : server, timer));
  Stream stream(std::move(socket));
  if (proxy && proxy->server.tls) RETURN_IF_ERROR(Secure(stream, proxy->server, tls, timer));
  if (!server.tls) return stream;
  if (proxy) RETURN_IF_ERROR(OpenTunnel(stream, server, *proxy, timer));
  RETURN_IF_ERROR(Secure(stream, server, tls, timer, protocol));
  return stream;
}

}  // namespace rescue::http
