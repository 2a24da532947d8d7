#include "rescue/advice/node/address.h"

namespace rescue::node {
namespace {

std::vector<CanonicalHost> AddressesOfHost(const CanonicalHost& host, const Resolver& resolve) {
  if (host.is_address) return {host};
  if (host.is_loopback()) return {{"127.0.0.1", true}, {"::1", true}};
  std::vector<CanonicalHost> addresses;
  if (resolve)
    std::ranges::transform(resolve(host.text), std::back_inserter(addresses), CanonicalHost::Of);
  return addresses;
}

}  // namespace

Fact IsSameEndpoint(std::string_view a, std::string_view b, const Resolver& resolve) {
  if (Url::Of(a).port != Url::Of(b).port) return Fact::No();
  const CanonicalHost first = CanonicalHost::Of(Url::Of(a).host);
  const CanonicalHost second = CanonicalHost::Of(Url::Of(b).host);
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

std::string PeerPortOf(const Manifest& etcd) {
  const auto& urls = etcd.initial_advertise_peer_urls;
  return urls.empty() ? "2380" : Url::Of(urls.front()).port;
}

void AdvertiseListenAddress(Manifest& etcd) {
  std::vector<std::string> urls = etcd.listen_peer_urls;
  std::erase_if(urls,
                [](const std::string& url) { return ListensEverywhere(url) || IsLoopback(url); });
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
    const auto* const entry = FindByAddress(etcd.initial_cluster, {0, {}, {url}, {}});
    const bool is_configured = entry != nullptr && entry->name == etcd.name;
    for (const std::string& advertised : now) {
      const Fact is_same = IsSameEndpoint(url, advertised, resolve);
      if (is_same.is_yes() || (is_same.is_unknown() && is_configured)) return Address::kSame;
      is_unknown = is_unknown || is_same.is_unknown();
    }
  }
  // A restore without options leaves a loopback URL, at which no other machine can reach it.
  const bool is_out_of_reach =
      etcd.initial_cluster.size() > 1 && AreAllLoopback(peer_urls) && !AreAllLoopback(now);
  if (!is_out_of_reach && std::ranges::any_of(etcd.listen_peer_urls, ListensEverywhere)) {
    return Address::kUnclear;
  }
  return is_unknown ? Address::kUnknown : Address::kMoved;
}

}  // namespace rescue::node
