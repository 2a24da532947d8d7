#include "rescue/live/cluster/listed_urls.h"

#include "rescue/live/network/connect.h"

namespace rescue::live {

node::Resolver MakeResolver() {
  constexpr std::chrono::seconds kForFailedLookups{5};
  struct Lookups {
    std::map<std::string, std::vector<std::string>> answers;
    std::chrono::steady_clock::duration spent{};
  };
  return [=, lookups = std::make_shared<Lookups>()](const std::string& name) {
    const auto [answer, is_new] = lookups->answers.try_emplace(name);
    if (!is_new || lookups->spent >= kForFailedLookups) return answer->second;
    const auto start = std::chrono::steady_clock::now();
    const auto addresses = http::Resolve(http::Server::Of(fmt::format("http://{}:2380", name)));
    if (!addresses) lookups->spent += std::chrono::steady_clock::now() - start;
    for (const http::Address& address : addresses.value_or(std::vector<http::Address>())) {
      answer->second.push_back(address.text);
    }
    return answer->second;
  };
}

void RelocateLoopbackUrls(Peer& peer, const std::function<bool(const std::string&)>& is_local) {
  const auto is_at_loopback = [](const raftlog::Member& member) {
    return AreAllLoopback(member.peer_urls);
  };
  // Otherwise only the entry of the member that has answered is known to mean its machine.
  const bool is_one_machine = std::ranges::all_of(peer.members, is_at_loopback);
  const auto is_there = [&](const raftlog::Member& member) {
    return is_at_loopback(member) && (is_one_machine || member.name == peer.member.name);
  };
  if (peer.url.empty() && peer.client_urls.empty()) return;
  const std::string reached = peer.url.empty() ? peer.client_urls.front() : peer.url;
  if (std::ranges::none_of(peer.members, is_there) || is_local(reached)) return;
  const auto relocate = [&](raftlog::Member& member) {
    if (!is_there(member)) return;
    for (std::string& url : member.peer_urls) {
      http::Server server = http::Server::Of(url);
      server.host = http::Server::Of(reached).host;
      url = server.Text();
    }
  };
  // The default URL of a restore may have another scheme and port than the member's listener.
  if (peer.members.size() == 1 && !peer.url.empty()) peer.members.front().peer_urls = {peer.url};
  std::ranges::for_each(peer.members, relocate);
  relocate(peer.member);
  peer.is_listed_at_loopback = true;
}

bool LeadsBackToSelf(const raftlog::Member& other, const raftlog::Member& self) {
  const auto port_of = [](const std::string& url) { return http::Server::Of(url).port; };
  return AreAllLoopback(other.peer_urls) && !AreAllLoopback(self.peer_urls) &&
         compat::Contains(self.peer_urls, port_of(other.peer_urls.front()), port_of);
}

}  // namespace rescue::live
