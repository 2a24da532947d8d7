#include "rescue/advice/node/address.h"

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

}  // namespace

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
                       const std::vector<std::string>& peer_urls) {
  const auto& now = etcd.initial_advertise_peer_urls;
  const bool is_another = !etcd.name.empty() && !name.empty() && etcd.name != name;
  if (is_another || now.empty() || peer_urls.empty()) return Address::kSame;
  const auto reaches = [&](const std::vector<std::string>& places) {
    return std::ranges::any_of(peer_urls, [&](const std::string& url) {
      return compat::Contains(places, HostAndPort(url), HostAndPort);
    });
  };
  if (reaches(now) || reaches(etcd.listen_peer_urls)) return Address::kSame;
  return std::ranges::any_of(etcd.listen_peer_urls, IsAnywhere) ? Address::kUnclear
                                                                : Address::kMoved;
}

}  // namespace rescue::node
