#include "rescue/live/network/proxy.h"

#include <arpa/inet.h>

#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/live/network/failure.h"

namespace rescue::http {
namespace {

std::string Variable(const std::string& name) {
  for (const std::string& spelling : {name, LowerCase(name)}) {
    const char* const value = std::getenv(spelling.c_str());  // NOLINT(concurrency-mt-unsafe)
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

// Four bytes, or sixteen; none for a name.
Bytes AddressIn(const std::string& text) {
  Bytes address(sizeof(in6_addr));
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  address.resize(sizeof(in_addr));
  if (::inet_pton(AF_INET, text.c_str(), address.data()) == 1) return address;
  return {};
}

bool IsInRange(ByteView address, ByteView range, std::size_t bits) {
  if (address.empty() || address.size() != range.size() || bits > 8 * range.size()) return false;
  const std::size_t whole = bits / 8;
  if (!Equal(address.first(whole), range.first(whole))) return false;
  return bits % 8 == 0 || ((address[whole] ^ range[whole]) >> (8 - bits % 8)) == std::byte{0};
}

}  // namespace

bool IsNamed(std::string_view list, const Server& server) {
  const Bytes address = AddressIn(server.host);
  for (const auto each : std::views::split(list, ',')) {
    std::string_view entry = Trimmed(std::string_view(each));
    if (entry == "*") return true;
    if (entry.starts_with("*.")) entry.remove_prefix(1);
    while (entry.starts_with('.')) entry.remove_prefix(1);
    if (entry.empty()) continue;
    const std::size_t slash = entry.find('/');
    if (const Bytes range = AddressIn(std::string(entry.substr(0, slash))); !range.empty()) {
      const std::size_t bits =
          slash == std::string_view::npos ? 8 * range.size() : NumberIn(entry.substr(slash + 1));
      if (IsInRange(address, range, bits)) return true;
      continue;
    }
    const Server named = Server::Of(fmt::format("http://{}", entry));
    if (entry.ends_with(":" + named.port) && named.port != server.port) continue;
    if (server.host == named.host || server.host.ends_with("." + named.host)) return true;
  }
  return false;
}

Result<std::optional<Proxy>> ProxyFor(const Server& server) {
  const char* const name = server.tls ? "HTTPS_PROXY" : "HTTP_PROXY";
  std::string url = Variable(name);
  if (url.empty() || IsNamed(Variable("NO_PROXY"), server)) return std::nullopt;
  if (!url.contains("://")) url.insert(0, "http://");
  if (!url.starts_with("http")) {
    return Fail(ErrorKind::kUsage, failure::kProxy,
                fmt::format("connect to {}: {} specifies an unsupported proxy type (only HTTP "
                            "proxies are supported)",
                            server.host, name),
                fmt::format("set {} to http://HOST:PORT, or add the server to NO_PROXY", name));
  }
  Proxy proxy;
  const std::size_t begin = url.find("://") + 3;
  if (const auto at = url.rfind('@', url.find('/', begin)); at != std::string::npos) {
    // The parts of a URL are percent-encoded, and what the proxy wants is not.
    const std::string user = url.substr(begin, at - begin);
    const auto colon = std::min(user.find(':'), user.size());
    const std::string plain = fmt::format("{}:{}", Decode(user.substr(0, colon)),
                                          Decode(user.substr(std::min(colon + 1, user.size()))));
    proxy.authorization = "Basic " + ToBase64(AsBytes(plain));
    url.erase(begin, at + 1 - begin);
  }
  proxy.server = Server::Of(url);
  return proxy;
}

}  // namespace rescue::http
