#include "rescue/live/cluster/live_members.h"

#include "rescue/live/cluster/endpoints.h"
#include "rescue/live/cluster/listed_urls.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/network/message.h"
#include "rescue/live/network/sockets.h"
#include "rescue/repair/observe/listed_members.h"

namespace rescue::live {
namespace {

using observe::kMaxConfiguredMembers;
using raftlog::Member;

// Logs and sockets are untrusted input, and each caller can cost a timeout.
constexpr std::size_t kMaxCallers = 8;

// Returns the URLs of which one must be local before the members in the data are probed.
std::vector<std::string> OwnUrls(const etcd::Identity& stored) {
  if (!stored.self.peer_urls.empty()) return stored.self.peer_urls;
  std::vector<std::string> urls;
  for (const Member& member : stored.others) {
    std::ranges::copy(member.peer_urls, std::back_inserter(urls));
  }
  return urls;
}

// A member that was bootstrapped again knows nobody, but its old cluster keeps connecting to it.
std::vector<Member> FindCallers(const Member& self, std::vector<std::string> urls) {
  for (const std::string& own : self.peer_urls) {
    http::Server server = http::Server::Of(own);
    for (std::string& host :
         host::RemoteHostsAt(static_cast<unsigned>(http::NumberIn(server.port)))) {
      server.host = std::move(host);
      urls.push_back(server.Text());
    }
  }
  std::vector<Member> callers;
  for (const std::string& url : urls) {
    const Member caller = {0, "", {url}, {}};
    if (callers.size() < kMaxCallers && !FindByAddress(callers, caller) &&
        !FindByAddress({self}, caller)) {
      callers.push_back(caller);
    }
  }
  return callers;
}

// Adds the members that a related cluster lists, and returns whether there were any.
bool AddListedMembers(const std::vector<Peer>& peers, const std::vector<Member>& own,
                      std::uint64_t cluster_id, std::vector<Member>& members) {
  const std::size_t before = members.size();
  for (const Peer& peer : peers) {
    const bool lists_us = std::ranges::any_of(
        own, [&](const Member& member) { return FindByAddress(peer.members, member) != nullptr; });
    if (!lists_us && cluster_id != 0 && peer.cluster_id != cluster_id) continue;
    for (Member listed : peer.members) {
      if (FindByAddress(members, listed) || FindByAddress(own, listed)) continue;
      listed.id = 0;
      if (members.size() < kMaxConfiguredMembers) members.push_back(std::move(listed));
    }
  }
  return members.size() > before;
}

// Asks the nodes that the distribution's settings name. Such an address may be a load balancer's, so
// one that does not answer is no member.
std::vector<Peer> AskNamedNodes(const datadir::Target& target, const SurveyOptions& options) {
  const node::Layout& layout = target.node->layout;
  std::vector<std::string> urls = layout.pod ? options.logged_cluster : std::vector<std::string>();
  std::ranges::transform(layout.member_hosts, std::back_inserter(urls), node::UsualPeerUrl);
  std::vector<Member> nodes;
  for (const std::string& url : urls) {
    if (nodes.size() < kMaxCallers) nodes.push_back({0, "", {url}, {}});
  }
  return ProbePeers(target, {}, nodes);
}

// Without data, this member is the one that the others list under its name, or at this machine.
void TakeOwnEntry(const std::vector<Peer>& peers, Member& self) {
  for (const Peer& peer : peers) {
    // Every machine has the loopback addresses, so they count only in a cluster on one machine.
    const bool is_one_machine =
        std::ranges::all_of(peer.members, AreAllLoopback, &Member::peer_urls);
    const auto is_here = [&](const std::string& url) {
      return (is_one_machine || !AreAllLoopback({url})) && IsLocalUrl(url);
    };
    for (const Member& listed : peer.members) {
      if (!self.peer_urls.empty()) return;
      const bool is_own = self.name.empty() ? std::ranges::any_of(listed.peer_urls, is_here)
                                            : listed.name == self.name;
      if (is_own) self = {0, listed.name, listed.peer_urls, listed.client_urls};
    }
  }
}

// Afterwards, the same text means the same etcd in the answers, in `members` and in `self`. Members
// with an ID already have their cluster's spelling.
void AlignUrls(std::vector<Peer>& peers, std::vector<Member>& members, Member& self,
               const node::Resolver& resolve) {
  for (Peer& peer : peers) {
    // In a cluster on one machine, loopback URLs mean the same for all members.
    if (!AreAllLoopback(self.peer_urls)) RelocateLoopbackUrls(peer, IsLocalUrl);
  }
  const auto align = [&](Member& member) {
    if (member.id != 0) return;
    for (const Peer& peer : peers) observe::SpellAsListed(member, peer.members, resolve);
  };
  align(self);
  std::ranges::for_each(members, align);
  for (Peer& peer : peers) align(peer.member);
}

// A member that the configuration lists under its name at another address.
Member AtNewAddress(Member stored, const Member& configured) {
  const std::string old_host =
      stored.peer_urls.empty() ? "" : http::Server::Of(stored.peer_urls.front()).host;
  std::vector<std::string> client_urls;
  for (const std::string& url : stored.client_urls) {
    http::Server server = http::Server::Of(url);
    if (server.host != old_host) continue;
    server.host = http::Server::Of(configured.peer_urls.front()).host;
    client_urls.push_back(server.Text());
  }
  stored.peer_urls = configured.peer_urls;
  stored.client_urls = std::move(client_urls);
  return stored;
}

// The old addresses are never probed, because they may be those of the cluster that this one was
// copied from. But member lists still have them.
void AddFormerAddresses(const std::vector<Member>& moved, std::vector<Peer>& peers) {
  for (Peer& peer : peers) {
    const auto former = std::ranges::find(moved, peer.member.id, &Member::id);
    if (former == moved.end()) continue;
    std::ranges::copy(former->peer_urls, std::back_inserter(peer.member.peer_urls));
  }
}

// Probes the local etcd together with the members, so that the time limit applies once.
void ProbeInto(const datadir::Target& target, std::vector<Member> members, bool includes_local,
               MemberSurvey& survey) {
  std::erase_if(members, [&](const Member& member) {
    if (!LeadsBackToSelf(member, survey.self)) return false;
    if (!compat::Contains(survey.skipped, member, &Peer::member)) {
      survey.skipped.push_back({.member = member, .problem = "it is listed at localhost"});
    }
    return true;
  });
  const Member local = includes_local ? AtLocalUrls(target, survey.self) : Member();
  const bool has_local =
      includes_local && !local.peer_urls.empty() && WhyNotProbed(target, local.peer_urls).empty();
  if (has_local) members.push_back(local);
  // Only the client port proves that a member whose peers hang has no leader.
  survey.others =
      ProbePeers(target, survey.self, members, includes_local ? Detail::kFull : Detail::kPeerPort);
  if (!has_local) return;
  survey.local = std::move(survey.others.back());
  survey.others.pop_back();
}

// A former member matters only as part of a second cluster.
void DropQuietMembers(const std::vector<Member>& former, MemberSurvey& survey,
                      std::vector<Member>& members) {
  const auto is_quiet = [&](const Member& member) {
    return FindByAddress(former, member) &&
           std::ranges::none_of(survey.others, [&](const Peer& it) {
             return it.has_leader.is_yes() && FindByAddress(it.members, member);
           });
  };
  std::erase_if(members, is_quiet);
  for (std::vector<Peer>* peers : {&survey.others, &survey.skipped}) {
    std::vector<Peer> kept;
    std::ranges::copy_if(*peers, std::back_inserter(kept),
                         [&](const Peer& peer) { return !is_quiet(peer.member); });
    *peers = std::move(kept);
  }
}

}  // namespace

MemberSurvey SurveyMembers(const datadir::Target& target, const etcd::Findings* findings,
                           const SurveyOptions& options) {
  const bool may_ask = options.why_not.empty();
  const node::Resolver resolve = may_ask && !target.is_copy() ? MakeResolver() : node::Resolver();
  const observe::ListedMembers listed =
      observe::ListMembers(target, findings, options.name, resolve);
  const etcd::Identity& stored = listed.stored;
  const etcd::Identity& configured = listed.configured;
  MemberSurvey survey;
  survey.self = listed.self;
  const bool has_logged_name =
      survey.self.name.empty() || survey.self.name == options.logged_self.name;
  if (findings == nullptr && survey.self.peer_urls.empty() && has_logged_name) {
    survey.self = options.logged_self;
  }
  survey.cluster_id = stored.cluster_id;
  survey.is_removed = stored.self_removed;

  const auto why_not = [&](const std::vector<std::string>& own_urls) {
    return options.why_not.empty() ? WhyNotProbed(target, own_urls) : options.why_not;
  };
  // The two sources are judged separately: the data may be a copy from another cluster, and the
  // node may have a new address.
  // K3s writes its configuration into the data directory, so that always belongs to this data.
  // So does that of an etcd which runs on data that no longer lists its member.
  const bool is_own_data = target.places.host.kind->checks_own_address ||
                           (options.includes_local && stored.self.peer_urls.empty());
  const bool is_configured_here =
      listed.is_others_data || (is_own_data && !configured.self.peer_urls.empty());
  const std::string stored_skipped =
      stored.others.empty()
          ? ""
          : why_not(is_configured_here ? configured.self.peer_urls : OwnUrls(stored));
  const std::string configured_skipped =
      configured.others.empty() ? "" : why_not(configured.self.peer_urls);
  std::vector<Member> members;
  std::vector<Member> moved;
  if (stored_skipped.empty()) members = stored.others;
  for (const Member& member : configured.others) {
    if (FindByAddress(members, member)) continue;
    if (configured_skipped.empty()) {
      const Member* const known = FindByAddress(stored.others, member);
      const auto namesake = std::ranges::find(stored.others, member.name, &Member::name);
      const bool has_moved = known == nullptr && !stored_skipped.empty() &&
                             namesake != stored.others.end() &&
                             !FindByAddress(configured.others, *namesake);
      if (has_moved) moved.push_back(*namesake);
      members.push_back(known != nullptr ? *known
                        : has_moved      ? AtNewAddress(*namesake, member)
                                         : member);
    } else if (stored.others.empty()) {
      survey.skipped.push_back({.member = member, .problem = configured_skipped});
    }
  }
  for (const Member& member : stored.others) {
    if (FindByAddress(members, member) || FindByAddress(moved, member)) continue;
    survey.skipped.push_back({.member = member, .problem = stored_skipped});
  }

  const std::vector<Peer> endpoints = may_ask ? AskEndpoints(target) : std::vector<Peer>();
  std::vector<Peer> informants = endpoints;
  if (may_ask && stored.others.empty() && target.node && !target.is_copy()) {
    std::ranges::move(AskNamedNodes(target, options), std::back_inserter(informants));
  }
  AlignUrls(informants, members, survey.self, resolve);
  TakeOwnEntry(informants, survey.self);
  const std::vector<Member> own = {survey.self, configured.self};
  AddListedMembers(informants, own, survey.cluster_id, members);
  // The operator has named these, so they count whatever their cluster is.
  const std::vector<Peer> named(informants.begin(), informants.begin() + std::ssize(endpoints));
  AddListedMembers(named, own, /*cluster_id=*/0, members);
  for (const Peer& peer : endpoints) survey.named_clusters.push_back(peer.cluster_id);
  const auto has_failed = [](const Peer& peer) {
    return peer.members.empty() && peer.contact != Contact::kAnswered;
  };
  if (members.empty()) {
    std::ranges::copy_if(endpoints, std::back_inserter(survey.skipped),
                         [](const Peer& peer) { return peer.members.empty(); });
  } else if (!endpoints.empty() && std::ranges::all_of(endpoints, has_failed)) {
    survey.endpoint_problem = fmt::format("--endpoints {}: {}", Printable(endpoints[0].member.name),
                                          endpoints[0].problem);
  }
  if (stored.others.empty() && target.manifest() != nullptr) {
    const std::vector<Member> callers = FindCallers(survey.self, options.logged_urls);
    if (!callers.empty() && why_not(survey.self.peer_urls).empty()) {
      std::vector<Peer> peers = ProbePeers(target, survey.self, callers);
      AlignUrls(peers, members, survey.self, resolve);
      std::erase_if(peers,
                    [&](const Peer& peer) { return !FindByAddress(peer.members, survey.self); });
      AddListedMembers(peers, own, survey.cluster_id, members);
    }
  }
  std::vector<Member> former;
  if (!options.former_members.empty() && why_not(OwnUrls(stored)).empty()) {
    std::ranges::copy_if(options.former_members, std::back_inserter(former), [&](const Member& it) {
      return !FindByAddress(members, it) && !FindByAddress(own, it);
    });
    std::ranges::copy(former, std::back_inserter(members));
  }
  const bool includes_local = options.includes_local && may_ask;
  const auto probe = [&] {
    ProbeInto(target, members, includes_local, survey);
    AlignUrls(survey.others, members, survey.self, resolve);
  };
  probe();
  // Whether etcd 3.4 has a leader shows only if most of its members are asked together.
  std::vector<Member> accounted_for = {survey.self, configured.self};
  std::ranges::copy(moved, std::back_inserter(accounted_for));
  if (AddListedMembers(survey.others, accounted_for, survey.cluster_id, members)) probe();
  AddFormerAddresses(moved, survey.others);
  if (!options.lists_all_former_members) DropQuietMembers(former, survey, members);
  const auto is_here = [&](const Member& member) {
    return HasOwnAddress(target, member.peer_urls);
  };
  // Without a WAL, this machine may be any of the stored members.
  survey.is_from_elsewhere =
      !members.empty() && (target.is_copy() || (std::ranges::none_of(own, is_here) &&
                                                !HasOwnAddress(target, OwnUrls(stored))));
  if (survey.is_from_elsewhere) CompleteFromClientPorts(target, endpoints, survey.others);
  if (may_ask && !target.is_copy() && !survey.skipped.empty()) {
    survey.is_dns_down = IsDnsDown(target, OwnUrls(stored)) ||
                         IsDnsDown(target, configured.self.peer_urls) ||
                         IsDnsDown(target, target.access.endpoints);
  }
  for (const Peer& peer : survey.others) {
    if (peer.is_unresolved && IsDnsDown(target, peer.member.peer_urls)) survey.is_dns_down = true;
  }
  return survey;
}

}  // namespace rescue::live
