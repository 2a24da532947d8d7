#include "rescue/common/base/url.h"

#include <arpa/inet.h>

#include "rescue/common/base/text_encoding.h"

namespace rescue {

// Boost.URL rejects "10.0.0.1:2380" and "[fe80::1%eth0]", which etcd's configuration may contain.
Url Url::Of(std::string_view text) {
  Url url;
  if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
    url.scheme = text.substr(0, end);
    text.remove_prefix(end + 3);
  }
  text = text.substr(0, text.find('/'));
  const std::size_t colon = text.rfind(':');
  const bool has_port =
      text.starts_with('[') ? text.contains("]:") : std::ranges::count(text, ':') == 1;
  if (has_port) url.port = text.substr(colon + 1);
  url.host = text.starts_with('[') ? text.substr(1, text.find(']') - 1)
                                   : text.substr(0, has_port ? colon : text.size());
  return url;
}

CanonicalHost CanonicalHost::Of(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (::inet_pton(family, host.c_str(), &address) == 1 &&
        ::inet_ntop(family, &address, text.data(), text.size()) != nullptr) {
      return {text.data(), true};
    }
  }
  return {LowerCase(host.ends_with('.') ? host.substr(0, host.size() - 1) : host)};
}

bool IsLoopback(std::string_view url) { return CanonicalHost::Of(Url::Of(url).host).is_loopback(); }

bool AreAllLoopback(const std::vector<std::string>& urls) {
  return !urls.empty() && std::ranges::all_of(urls, IsLoopback);
}

bool ListensEverywhere(std::string_view url) {
  const std::string host = CanonicalHost::Of(Url::Of(url).host).text;
  return host.empty() || host == "0.0.0.0" || host == "::" || host == "*";
}

}  // namespace rescue
