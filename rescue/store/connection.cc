#include "rescue/store/connection.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <poll.h>

#include <ctime>

#include "rescue/base/unique_fd.h"

namespace rescue::store {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::seconds kConnectPatience(15);
// What an address has for itself before the next one is tried beside it (RFC 8305 recommends this).
constexpr std::chrono::milliseconds kHeadStart(250);
constexpr timeval kLongestSilence{60, 0};
constexpr std::size_t kLongestRefusal = 16 * kKiB;

Error NotReached(const Server& server, std::string_view why) {
  return {ErrorKind::kOther, "io", fmt::format("reach {}: {}", server.Authority(), why),
          "is this machine on the network? --store-endpoint names another server"};
}

using Addresses = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

Result<Addresses> Resolve(const Server& server) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(server.host.c_str(), server.port.c_str(), &wanted, &found);
  if (error != 0) return Fail(NotReached(server, ::gai_strerror(error)));
  return Addresses(found, &::freeaddrinfo);
}

// A socket whose connection is under way.
UniqueFd Begin(const addrinfo& address) {
  UniqueFd socket(::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (socket && ::connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0 &&
      errno != EINPROGRESS) {
    const int error = errno;
    socket = {};
    errno = error;
  }
  return socket;
}

// The first that answers: a name may have addresses that nobody can reach from here, and IPv6 ones
// stand in front.
Result<UniqueFd> ConnectSocket(const Server& server) {
  ASSIGN_OR_RETURN(const Addresses addresses, Resolve(server));
  const addrinfo* next = addresses.get();
  std::vector<UniqueFd> sockets;
  int error = ETIMEDOUT;
  const auto end = Clock::now() + kConnectPatience;
  while (next != nullptr || !sockets.empty()) {
    if (next != nullptr) {
      UniqueFd socket = Begin(*next);
      next = next->ai_next;
      if (!socket) {
        error = errno;
        continue;
      }
      sockets.push_back(std::move(socket));
    }
    std::vector<pollfd> waiting;
    waiting.reserve(sockets.size());
    for (const UniqueFd& socket : sockets) waiting.push_back({socket.get(), POLLOUT, 0});
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now());
    if (left.count() <= 0) {
      error = ETIMEDOUT;
      break;
    }
    (void)::poll(waiting.data(), waiting.size(),
                 static_cast<int>((next != nullptr ? std::min(left, kHeadStart) : left).count()));
    for (std::size_t i = waiting.size(); i-- > 0;) {
      if (waiting[i].revents == 0) continue;
      socklen_t size = sizeof(error);
      (void)::getsockopt(waiting[i].fd, SOL_SOCKET, SO_ERROR, &error, &size);
      if (error == 0) return std::move(sockets[i]);
      sockets.erase(sockets.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  return Fail(NotReached(server, std::system_category().message(error)));
}

Result<Stream> ConnectPlain(const Server& server) {
  ASSIGN_OR_RETURN(UniqueFd socket, ConnectSocket(server));
  const int on = 1;
  (void)::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  for (const int direction : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    (void)::setsockopt(socket.get(), SOL_SOCKET, direction, &kLongestSilence,
                       sizeof(kLongestSilence));
  }
  (void)::fcntl(socket.get(), F_SETFL, 0);
  return Stream(::BIO_new_socket(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0), BIO_CLOSE));
}

Error NotTrusted(const Server& server, long reason) {
  const bool other =
      reason == X509_V_ERR_HOSTNAME_MISMATCH || reason == X509_V_ERR_IP_ADDRESS_MISMATCH;
  return {ErrorKind::kRefused, "store-certificate",
          fmt::format("reach {}: its certificate is refused: {}", server.Authority(),
                      other ? "it is another server's" : ::X509_verify_cert_error_string(reason)),
          fmt::format("--store-ca names the CA that signed it; this machine's clock says {}",
                      FormatTime(std::time(nullptr)))};
}

Result<Stream> Secure(Stream below, const Server& server, SSL_CTX* trust) {
  Stream stream(::BIO_new_ssl(trust, /*client=*/1));
  SSL* ssl = nullptr;
  if (stream) ::BIO_get_ssl(stream.get(), &ssl);
  if (ssl == nullptr) return Fail(NotReached(server, "TLS does not start"));
  // An address is no name: no server expects to be asked for one.
  if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(ssl), server.host.c_str()) != 1) {
    (void)::SSL_set1_host(ssl, server.host.c_str());
    (void)::SSL_set_tlsext_host_name(ssl, server.host.c_str());
  }
  (void)::BIO_push(stream.get(), below.release());
  ::ERR_clear_error();
  if (::BIO_do_handshake(stream.get()) == 1) return stream;
  const long reason = ::SSL_get_verify_result(ssl);
  if (reason != X509_V_OK) return Fail(NotTrusted(server, reason));
  const unsigned long error = ::ERR_peek_last_error();
  // MinIO and the like, without certificates.
  if (ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER) {
    Error plain = NotReached(server, "it does not speak TLS");
    plain.hint = fmt::format("--store-endpoint http://{}, if that network can be trusted",
                             server.Authority());
    return Fail(std::move(plain));
  }
  const char* const why = ::ERR_reason_error_string(error);
  return Fail(NotReached(server, fmt::format("TLS: {}", why == nullptr ? "it hangs up" : why)));
}

// RFC 9110, section 9.3.6. What the proxy says is not the store's word.
Status AskForTunnel(BIO* stream, const Server& server, const Proxy& proxy) {
  const std::string target = server.Authority();
  std::string request = fmt::format("CONNECT {} HTTP/1.1\r\nhost: {}\r\n", target, target);
  if (!proxy.authorization.empty()) {
    request += fmt::format("proxy-authorization: {}\r\n", proxy.authorization);
  }
  RETURN_IF_ERROR(SendText(stream, request + "\r\n"));
  std::string head;
  // By single bytes: what comes after it is the store's.
  for (char byte = 0; !head.ends_with("\r\n\r\n"); head += byte) {
    ASSIGN_OR_RETURN(const std::size_t count, ReadSome(stream, std::span(&byte, 1)));
    if (count == 0 || head.size() > kLongestRefusal) {
      return Fail(NotReached(proxy.server, "the proxy hangs up"));
    }
  }
  const std::string status = head.substr(std::min(head.find(' ') + 1, head.size()), 3);
  if (status.starts_with('2')) return {};
  const std::string text = fmt::format("reach {}: the proxy {} says {}", target,
                                       proxy.server.Authority(), Printable(status));
  // 502 to 504: it cannot reach the store just now.
  if (status.starts_with('5')) return Fail(ErrorKind::kOther, "io", text, "try again later");
  return Fail(
      ErrorKind::kRefused, "proxy", text,
      fmt::format("{}; NO_PROXY={} goes around the proxy",
                  status == "407" ? "HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT says who asks"
                                  : "HTTPS_PROXY names it",
                  server.host));
}

}  // namespace

Result<Trust> MakeTrust(const std::string& ca, bool unchecked) {
  Trust trust(::SSL_CTX_new(::TLS_client_method()));
  (void)::SSL_CTX_set_min_proto_version(trust.get(), TLS1_2_VERSION);
  // Fewer system calls for large objects.
  ::SSL_CTX_set_read_ahead(trust.get(), 1);
  ::SSL_CTX_set_default_read_buffer_len(trust.get(), 64 * kKiB);
  if (unchecked) return trust;
  ::SSL_CTX_set_verify(trust.get(), SSL_VERIFY_PEER, nullptr);
  if (ca.empty()) {
    (void)::SSL_CTX_set_default_verify_paths(trust.get());  // SSL_CERT_FILE, too
    return trust;
  }
  const Stream pem(::BIO_new_mem_buf(ca.data(), static_cast<int>(ca.size())));
  int count = 0;
  while (X509* const one = ::PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)) {
    count += ::X509_STORE_add_cert(::SSL_CTX_get_cert_store(trust.get()), one);
    ::X509_free(one);
  }
  if (count > 0) return trust;
  return Fail(ErrorKind::kUsage, "store-certificate",
              "read the store's CA: it holds no certificate",
              "--store-ca takes a PEM file: -----BEGIN CERTIFICATE-----");
}

Result<Stream> Connect(const Server& server, const std::optional<Proxy>& proxy, SSL_CTX* trust) {
  ASSIGN_OR_RETURN(Stream stream, ConnectPlain(proxy ? proxy->server : server));
  if (proxy && proxy->server.tls) {
    ASSIGN_OR_RETURN(stream, Secure(std::move(stream), proxy->server, trust));
  }
  if (!server.tls) return stream;
  if (proxy) RETURN_IF_ERROR(AskForTunnel(stream.get(), server, *proxy));
  return Secure(std::move(stream), server, trust);
}

Result<std::size_t> ReadSome(BIO* stream, std::span<char> into) {
  ::ERR_clear_error();
  errno = 0;
  const int count = ::BIO_read(stream, into.data(), static_cast<int>(into.size()));
  if (count > 0) return static_cast<std::size_t>(count);
  const int error = errno;
  if (::BIO_should_retry(stream) != 0 || error == EAGAIN) {
    return Fail(ErrorKind::kOther, "io", "nothing comes any more", "try again later");
  }
  if (count == 0 && error == 0) return std::size_t{0};
  return Fail(ErrorKind::kOther, "io",
              error == 0 ? "the connection broke" : std::system_category().message(error),
              "try again later");
}

Status SendText(BIO* stream, std::string_view text) {
  while (!text.empty()) {
    const int count = ::BIO_write(stream, text.data(), static_cast<int>(text.size()));
    if (count <= 0) return Fail(ErrorKind::kOther, "io", "the connection broke", "try again later");
    text.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

}  // namespace rescue::store
