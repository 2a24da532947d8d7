#include "rescue/live/cluster/endpoints.h"

#include "rescue/common/base/side_by_side.h"
#include "rescue/live/cluster/etcd_client.h"
#include "rescue/live/cluster/member_client.h"
#include "rescue/live/cluster/member_queries.h"
#include "rescue/live/cluster/peer_probe.h"

namespace rescue::live {
namespace {

constexpr std::size_t kMaxEndpoints = 32;

// With authentication, etcd tells its status and its members only after a login. Its peer port, which
// is usually 2380, and its metrics need none.
Peer AskWithoutLogin(const datadir::Target& target, Peer peer) {
  const std::string url = peer.client_urls.front();
  http::Server server = http::Server::Of(url);
  server.port = "2380";
  const std::vector<std::string> guesses = {"http://" + server.Authority(),
                                            "https://" + server.Authority()};
  Peer probed = ProbePeers(target, {}, {{0, url, guesses, {url}}}).front();
  const auto own = std::ranges::find_if(probed.members, [&](const raftlog::Member& member) {
    return compat::Contains(member.peer_urls, probed.url) ||
           compat::Contains(member.client_urls, url);
  });
  // Another etcd of the same machine may have that port.
  const auto has_same_port = [&](const std::string& its) {
    return http::Server::Of(its).port == http::Server::Of(url).port;
  };
  if (own != probed.members.end() && std::ranges::any_of(own->client_urls, has_same_port)) {
    probed.member = *own;
    probed.client_urls = {url};
    return probed;
  }
  peer.contact = Contact::kAnswered;
  peer.problem = "it asks for a login";
  const TlsFiles tls = ClientTlsFiles(target);
  QueryClientPort(
      {url}, 0,
      {.tls = LoadTlsForProbe(tls), .limits = {.total = kProbeTime, .max_body = 4 * kMiB}}, tls,
      [&](std::optional<bool> has_leader) {
        if (has_leader) peer.has_leader = Fact::Observed(*has_leader);
      });
  return peer;
}

Peer AskEndpoint(const datadir::Target& target, const std::string& url) {
  Peer peer{.member = {0, url, {}, {url}}, .client_urls = {url}};
  EtcdClient client({LoadTlsForProbe(ClientTlsFiles(target)), {}, {}});
  const auto status = client.GetStatus(url);
  auto members = status ? client.ListMembers(url) : Fail(status.error());
  if (!members && client.lacks_login()) return AskWithoutLogin(target, std::move(peer));
  if (!members) {
    const bool has_answered = status || IsAccessError(members.error());
    peer.problem = (has_answered ? "" : "no member answered there: ") +
                   Printable(members.error().message, 120);
    return peer;
  }
  const auto own = std::ranges::find(*members, status->member_id, &raftlog::Member::id);
  if (own == members->end()) {
    peer.problem = "it is not in its own member list";
    return peer;
  }
  peer.member = *own;
  peer.members = *std::move(members);
  peer.cluster_id = status->cluster_id;
  peer.has_leader = Fact::Observed(status->leader != 0);
  peer.is_leader = Fact::Observed(status->leader == status->member_id);
  return peer;
}

// Each call may wait for seconds, so each gets a thread.
std::vector<Peer> AskAll(const datadir::Target& target, std::vector<std::string> urls) {
  urls.resize(std::min(urls.size(), kMaxEndpoints));
  std::vector<Peer> peers(urls.size());
  SideBySide(
      urls.size(), [&](std::size_t i) { peers[i] = AskEndpoint(target, urls[i]); }, kMaxEndpoints);
  return peers;
}

// Returns whether one of the answers is this member's.
bool TakeAnswer(const std::vector<Peer>& answers, Peer& peer) {
  const auto answer = std::ranges::find_if(answers, [&](const Peer& each) {
    return HaveCommonUrl(peer.member.peer_urls, each.member.peer_urls);
  });
  if (answer == answers.end()) return false;
  peer.problem.clear();
  peer.members = answer->members;
  peer.cluster_id = answer->cluster_id;
  peer.has_leader = answer->has_leader;
  peer.is_leader = answer->is_leader;
  peer.client_urls = answer->client_urls;
  return true;
}

}  // namespace

std::vector<Peer> AskEndpoints(const datadir::Target& target) {
  return AskAll(target, target.access.endpoints);
}

void CompleteFromClientPorts(const datadir::Target& target, const std::vector<Peer>& endpoints,
                             std::vector<Peer>& peers) {
  std::vector<std::string> urls;
  for (Peer& peer : peers) {
    const bool responds = peer.contact == Contact::kRejected || !peer.has_leader.is_unknown();
    // Its peer URL cannot be used from here, which may be why the operator has named endpoints.
    const bool was_not_tried =
        !endpoints.empty() && peer.contact == Contact::kUnknown && !peer.is_unreachable;
    if (peer.contact != Contact::kAnswered && !TakeAnswer(endpoints, peer) &&
        (responds || was_not_tried)) {
      std::ranges::copy(peer.client_urls, std::back_inserter(urls));
    }
  }
  const std::vector<Peer> answers = AskAll(target, std::move(urls));
  for (Peer& peer : peers) {
    if (peer.contact != Contact::kAnswered) TakeAnswer(answers, peer);
  }
}

}  // namespace rescue::live
