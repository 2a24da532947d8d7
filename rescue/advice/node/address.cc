#include "rescue/advice/node/address.h"

#include <arpa/inet.h>

#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// "https://[::]:2380" -> "[::]:2380"
std::string_view HostAndPort(std::string_view url) {
  const std::size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  return url.substr(0, url.find('/'));
}

bool IsAnywhere(std::string_view url) {
  const std::string host = HostOfUrl(url);
  return host.empty() || host == "0.0.0.0" || host == "::" || host == "*";
}

std::string_view PortOfUrl(std::string_view url) {
  const std::string_view place = HostAndPort(url);
  const std::size_t colon = place.rfind(':');
  return colon == std::string_view::npos || place.ends_with(']') ? "" : place.substr(colon + 1);
}

// A host in the one form in which it is compared.
struct CanonicalHost {
  std::string text;
  bool is_address = false;

  bool is_loopback() const {
    return is_address ? text.starts_with("127.") || text == "::1" : text == "localhost";
  }
};

CanonicalHost Canonicalize(const std::string& host) {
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

std::vector<CanonicalHost> AddressesOfHost(const CanonicalHost& host, const Resolver& resolve) {
  if (host.is_address) return {host};
  if (host.is_loopback()) return {{"127.0.0.1", true}, {"::1", true}};
  std::vector<CanonicalHost> addresses;
  if (resolve)
    std::ranges::transform(resolve(host.text), std::back_inserter(addresses), Canonicalize);
  return addresses;
}

}  // namespace

Fact IsSameEndpoint(std::string_view a, std::string_view b, const Resolver& resolve) {
  if (PortOfUrl(a) != PortOfUrl(b)) return Fact::No();
  const CanonicalHost first = Canonicalize(HostOfUrl(a));
  const CanonicalHost second = Canonicalize(HostOfUrl(b));
  if (first.text == second.text) return Fact::Yes();
  const auto of_first = AddressesOfHost(first, resolve);
  const auto of_second = AddressesOfHost(second, resolve);
  for (const CanonicalHost& address : of_first) {
    if (compat::Contains(of_second, address.text, &CanonicalHost::text)) return Fact::Yes();
  }
  const bool has_localhost = first.text == "localhost" || second.text == "localhost";
  if (first.is_address == second.is_address || has_localhost) return Fact::No();
  // Debian resolves a machine's own name to 127.0.1.1, which says nothing about its address.
  const bool is_unresolved =
      std::ranges::all_of(first.is_address ? of_second : of_first, &CanonicalHost::is_loopback);
  return is_unresolved ? Fact::Unknown() : Fact::No();
}

void SpellAsListed(std::vector<std::string>& urls, const std::vector<std::string>& listed,
                   const Resolver& resolve) {
  for (std::string& url : urls) {
    if (compat::Contains(listed, url)) continue;
    const auto same = std::ranges::find_if(listed, [&](const std::string& other) {
      return other.starts_with(url.substr(0, url.find(':') + 1)) &&
             IsSameEndpoint(url, other, resolve).is_yes();
    });
    if (same != listed.end()) url = *same;
  }
}

bool AreAllLoopback(const std::vector<std::string>& urls) {
  return !urls.empty() && std::ranges::all_of(urls, [](const std::string& url) {
    return Canonicalize(HostOfUrl(url)).is_loopback();
  });
}

std::string HostOfUrl(std::string_view url) {
  const std::string_view place = HostAndPort(url);
  if (place.starts_with('[')) return std::string(place.substr(1, place.find(']') - 1));
  const bool is_bare_ipv6 = std::ranges::count(place, ':') > 1;
  return std::string(is_bare_ipv6 ? place : place.substr(0, place.find(':')));
}

std::string PeerPortOf(const Manifest& etcd) {
  const auto& urls = etcd.initial_advertise_peer_urls;
  return urls.empty() ? "2380" : urls.front().substr(urls.front().rfind(':') + 1);
}

void AdvertiseListenAddress(Manifest& etcd) {
  std::vector<std::string> urls = etcd.listen_peer_urls;
  std::erase_if(urls, [](const std::string& url) {
    const std::string host = HostOfUrl(url);
    return IsAnywhere(url) || host == "127.0.0.1" || host == "::1" || host == "localhost";
  });
  if (!urls.empty()) etcd.initial_advertise_peer_urls = std::move(urls);
}

Address CompareAddress(const Manifest& etcd, std::string_view name,
                       const std::vector<std::string>& peer_urls, const Resolver& resolve) {
  const auto& now = etcd.initial_advertise_peer_urls;
  const bool is_another = !etcd.name.empty() && !name.empty() && etcd.name != name;
  if (is_another || now.empty() || peer_urls.empty()) return Address::kSame;
  bool is_unknown = false;
  for (const std::string& url : peer_urls) {
    for (const std::string& listener : etcd.listen_peer_urls) {
      if (IsSameEndpoint(url, listener, resolve).is_yes()) return Address::kSame;
    }
    // etcd verifies at its first start that this entry means the same as its advertised URL.
    const bool is_configured =
        compat::Contains(etcd.initial_cluster, fmt::format("{}={}", etcd.name, url));
    for (const std::string& advertised : now) {
      const Fact is_same = IsSameEndpoint(url, advertised, resolve);
      if (is_same.is_yes() || (is_same.is_unknown() && is_configured)) return Address::kSame;
      is_unknown = is_unknown || is_same.is_unknown();
    }
  }
  // A restore without options leaves a loopback URL, at which no other machine can reach it.
  const bool is_out_of_reach =
      etcd.initial_cluster.size() > 1 && AreAllLoopback(peer_urls) && !AreAllLoopback(now);
  if (!is_out_of_reach && std::ranges::any_of(etcd.listen_peer_urls, IsAnywhere)) {
    return Address::kUnclear;
  }
  return is_unknown ? Address::kUnknown : Address::kMoved;
}

}  // namespace rescue::node
