#include "rescue/live/network/client.h"

#include "rescue/live/network/connect.h"

namespace rescue::http {
namespace {

std::string TextOf(const Request& request, const std::optional<Proxy>& proxy) {
  auto headers = request.headers;
  headers["host"] = request.Host();
  // Compressed backups must arrive as they are stored.
  headers["accept-encoding"] = "identity";
  headers["user-agent"] = "etcd-rescue";
  if (request.method == "POST" || !request.body.empty()) {
    headers["content-length"] = std::to_string(request.body.size());
  }
  if (proxy && !proxy->authorization.empty()) {
    headers["proxy-authorization"] = proxy->authorization;
  }
  const std::string query = EncodeForm(request.query);
  std::string text =
      fmt::format("{} {}{}{}{} HTTP/1.1\r\n", request.method, proxy ? request.origin : "",
                  request.path, query.empty() ? "" : "?", query);
  for (auto& [name, value] : headers) {
    // A credential may contain any character, but a header must stay on one line.
    std::erase_if(value, [](char c) { return c >= 0 && c < ' '; });
    text += fmt::format("{}: {}\r\n", name, value);
  }
  return text + "\r\n" + request.body;
}

}  // namespace

Result<Channel*> Client::Open(const std::string& origin, const Timer& timer) {
  const Server server = Server::Of(origin);
  std::optional<Proxy> proxy;
  if (options_.use_proxy) {
    ASSIGN_OR_RETURN(proxy, ProxyFor(server));
  }
  ASSIGN_OR_RETURN(Stream stream, Connect(server, proxy, options_.tls, timer));
  if (server.tls) {
    certificate_problem_ = stream.CertificateProblem();
    proxy.reset();  // the server behind a tunnel must not see the proxy's password
  }
  return &by_origin_.insert_or_assign(origin, Channel(std::move(stream), std::move(proxy)))
              .first->second;
}

Result<Response> Client::Send(const Request& request, const Sink& sink) {
  const Timer timer(options_.limits);
  if (options_.limits.stop.stop_requested()) {
    return Fail(ErrorKind::kOther, failure::kConnectTimeout,
                fmt::format("connect to {}: the request was cancelled", request.Host()));
  }
  const auto found = by_origin_.find(request.origin);
  bool reuses = options_.keep_alive && found != by_origin_.end() && found->second.is_clean();
  bool has_begun = false;
  const Sink watched = [&](const Response& head, std::uint64_t at, ByteView bytes) {
    has_begun = true;
    return sink(head, at, bytes);
  };
  for (;; reuses = false) {
    ASSIGN_OR_RETURN(Channel* const channel,
                     reuses ? Result<Channel*>(&found->second) : Open(request.origin, timer));
    auto response = channel->Exchange(TextOf(request, channel->proxy()), request.method != "HEAD",
                                      sink ? watched : Sink(), timer);
    has_responded_ = has_responded_ || channel->has_responded();
    if (response && response->status == 407 && options_.use_proxy) {
      return Fail(ErrorKind::kRefused, failure::kProxy,
                  fmt::format("connect to {}: the proxy returned HTTP 407", request.Host()),
                  "the proxy requires authentication: set "
                  "HTTP_PROXY=http://USER:PASSWORD@HOST:PORT");
    }
    if (response) return response;
    // Servers close idle connections without notice.
    if (reuses && !has_begun && !timer.HasExpired()) continue;
    return Fail(std::move(response.error().Within("connect to " + request.Host())));
  }
}

}  // namespace rescue::http
