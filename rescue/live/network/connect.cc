#include "rescue/live/network/connect.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <nss.h>

#include <future>
#include <mutex>
#include <thread>

#include "rescue/live/network/network.h"

namespace rescue::http {
namespace {

// How long an address is tried alone before the next one is tried too (RFC 8305).
constexpr std::chrono::milliseconds kHeadStart{250};
constexpr std::chrono::milliseconds kBetweenTimerChecks{20};
constexpr std::size_t kMaxProxyResponse = 16 * kKiB;

std::unexpected<Error> NotReached(const Server& server, std::string_view code,
                                  std::string_view why) {
  return Fail(ErrorKind::kOther, code, fmt::format("connect to {}: {}", server.Authority(), why));
}

Result<std::vector<Address>> LookUp(const Server& server, int flags) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(server.host.c_str(), server.port.c_str(), &wanted, &found);
  if (error != 0) return NotReached(server, failure::kUnresolved, ::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> list(found, &::freeaddrinfo);
  std::vector<Address> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    Address& address = addresses.emplace_back();
    address.size = one->ai_addrlen;
    std::memcpy(&address.socket, one->ai_addr, one->ai_addrlen);
    std::array<char, NI_MAXHOST> text{};
    (void)::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                        NI_NUMERICHOST);
    address.text = text.data();
  }
  return addresses;
}

// In the network of a container, names mean what they mean there.
Result<std::vector<Address>> LookUpName(const Server& server, const host::NameService* names) {
  if (names == nullptr) return LookUp(server, 0);
  std::vector<Address> addresses;
  for (std::string& text : names->Resolve(server.host)) {
    Server numeric = server;
    numeric.host = std::move(text);
    if (const auto found = LookUp(numeric, AI_NUMERICHOST)) addresses.push_back(found->front());
  }
  if (addresses.empty()) return NotReached(server, failure::kUnresolved, "the name is unknown");
  return addresses;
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
  ASSIGN_OR_RETURN(const std::vector<Address> addresses, Resolve(server, timer));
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

Status Secure(Stream& stream, const Server& server, const TlsContext& tls, const Timer& timer) {
  Status started = stream.StartTls(tls, server.host, timer);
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

Result<std::vector<Address>> Resolve(const Server& server, const Timer& timer) {
  if (auto numeric = LookUp(server, AI_NUMERICHOST)) return numeric;
  if (kIsOneFile) {
    // The static binary must not load the NSS modules of another C library.
    static std::once_flag configured;
    std::call_once(configured, [] { (void)::__nss_configure_lookup("hosts", "files dns"); });
  }
  const auto names = host::EnteredNameService();
  if (!timer.limits().total) return LookUpName(server, names.get());
  // getaddrinfo cannot be cancelled, and a name server that is down must not delay a rescue.
  std::packaged_task task([server, names] { return LookUpName(server, names.get()); });
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  while (result.wait_for(kBetweenTimerChecks) != std::future_status::ready) {
    if (timer.HasExpired()) {
      return NotReached(server, failure::kUnresolved, "the DNS lookup timed out");
    }
  }
  return result.get();
}

Result<Stream> Connect(const Server& server, const std::optional<Proxy>& proxy,
                       const TlsContext& tls, const Timer& timer) {
  ASSIGN_OR_RETURN(UniqueFd socket, ConnectSocket(proxy ? proxy->server : server, timer));
  Stream stream(std::move(socket));
  if (proxy && proxy->server.tls) RETURN_IF_ERROR(Secure(stream, proxy->server, tls, timer));
  if (!server.tls) return stream;
  if (proxy) RETURN_IF_ERROR(OpenTunnel(stream, server, *proxy, timer));
  RETURN_IF_ERROR(Secure(stream, server, tls, timer));
  return stream;
}

}  // namespace rescue::http
