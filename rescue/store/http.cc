#include "rescue/store/http.h"

#include <charconv>

#include "rescue/store/channel.h"

namespace rescue::store {

std::uint64_t NumberIn(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string Encode(std::string_view text, bool slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '_' || c == '.' || c == '~' || (slashes && c == '/');
    if (plain) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string Decode(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = text[i] == '%' ? ParseHex(text.substr(i + 1, 2)) : std::nullopt;
    decoded += byte && !byte->empty() ? static_cast<char>(byte->front()) : text[i];
    if (byte && !byte->empty()) i += 2;
  }
  return decoded;
}

std::string EncodeForm(const Fields& fields) {
  Fields encoded;  // it is their order that is signed
  for (const auto& [name, value] : fields) encoded[Encode(name)] = Encode(value);
  std::string text;
  for (const auto& [name, value] : encoded) {
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, value);
  }
  return text;
}

std::string Request::Host() const {
  const Server server = Server::Of(origin);
  std::string host = server.Authority();
  // Nobody writes the usual port, and so it is not signed.
  if (server.port == (server.tls ? "443" : "80")) host.resize(host.rfind(':'));
  return host;
}

namespace {

std::string TextOf(const Request& request, const std::optional<Proxy>& proxy) {
  auto headers = request.headers;
  headers["host"] = request.Host();
  // Objects end in .gz and are to stay as they are.
  headers["accept-encoding"] = "identity";
  headers["user-agent"] = "etcd-rescue";
  if (request.method == "POST") headers["content-length"] = std::to_string(request.body.size());
  if (proxy && !proxy->authorization.empty()) {
    headers["proxy-authorization"] = proxy->authorization;
  }
  const std::string query = EncodeForm(request.query);
  std::string text =
      fmt::format("{} {}{}{}{} HTTP/1.1\r\n", request.method, proxy ? request.origin : "",
                  request.path, query.empty() ? "" : "?", query);
  for (auto& [name, value] : headers) {
    // A secret may hold anything; a header is one line.
    std::erase_if(value, [](char c) { return c >= 0 && c < ' '; });
    text += fmt::format("{}: {}\r\n", name, value);
  }
  return text + "\r\n" + request.body;
}

}  // namespace

Result<Channel*> Connections::Open(const std::string& origin) {
  const Server server = Server::Of(origin);
  ASSIGN_OR_RETURN(std::optional<Proxy> proxy, ProxyFor(server));
  if (!trust_ && (server.tls || (proxy && proxy->server.tls))) {
    ASSIGN_OR_RETURN(trust_, MakeTrust(ca_, unchecked_));
  }
  ASSIGN_OR_RETURN(Stream stream, Connect(server, proxy, trust_.get()));
  // What a tunnel leads to never sees the proxy's password.
  if (server.tls) proxy.reset();
  return &by_origin_.insert_or_assign(origin, Channel(std::move(stream), std::move(proxy)))
              .first->second;
}

Result<Answer> Connections::Send(const Request& request, const Sink& sink) {
  const auto found = by_origin_.find(request.origin);
  Channel* channel =
      found == by_origin_.end() || !found->second.is_clean() ? nullptr : &found->second;
  bool has_begun = false;
  const Sink watched = [&](const Answer& head, std::uint64_t at, ByteView bytes) {
    has_begun = true;
    return sink(head, at, bytes);
  };
  for (bool is_new = false;; channel = nullptr) {
    if (channel == nullptr) {
      ASSIGN_OR_RETURN(channel, Open(request.origin));
      is_new = true;
    }
    auto answer = channel->Exchange(TextOf(request, channel->proxy()), request.method != "HEAD",
                                    sink ? watched : Sink());
    has_answered_ = has_answered_ || channel->has_answered();
    if (answer && answer->status == 407) {
      return Fail(ErrorKind::kRefused, "proxy",
                  fmt::format("reach {}: the proxy says 407", request.Host()),
                  "HTTP_PROXY=http://USER:PASSWORD@HOST:PORT says who asks");
    }
    if (answer) return answer;
    // Servers close connections that nobody used for a while, without a word.
    if (!is_new && !has_begun) continue;
    return Fail(std::move(answer.error().Within("reach " + request.Host())));
  }
}

}  // namespace rescue::store
