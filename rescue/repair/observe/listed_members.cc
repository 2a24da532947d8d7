#include "rescue/repair/observe/listed_members.h"

#include <ranges>

#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::observe {
namespace {

using raftlog::Member;

constexpr std::size_t kMaxComparedUrls = 4;  // of each member

// Returns the members in the data. Without a WAL, it may be unknown which of them this one is.
etcd::Identity StoredMembers(const datadir::Target& target, const etcd::Findings& findings,
                             const std::string& name) {
  const node::Manifest* const etcd = target.manifest();
  auto identity = etcd::Identify(findings, name.empty() && etcd != nullptr ? etcd->name : name);
  if (!identity) {
    etcd::Identity cluster;
    if (findings.backend) cluster.others = findings.backend->members;
    return cluster;
  }
  const std::vector<Member> revived = FindRevivedMembers(findings);
  std::erase_if(identity->others, [&](const Member& member) {
    return compat::Contains(revived, member.id, &Member::id);
  });
  return *std::move(identity);
}

// Without a WAL and without --initial-* flags, as under K3s, etcd bootstraps a member at its default
// URL. That is no member of the cluster, whose database still lists the real one.
void ReplaceDefaultMember(const etcd::Identity& configured, etcd::Identity& stored) {
  const Member* const own = FindByAddress(stored.others, configured.self);
  if (own == nullptr || own->name != configured.self.name ||
      stored.self.peer_urls != std::vector<std::string>{"http://localhost:2380"} ||
      std::ranges::any_of(own->peer_urls, IsLoopback)) {
    return;
  }
  stored.self = *own;
  std::erase(stored.others, stored.self);
}

// If the data is that of another member of this node's cluster, that member is one of the others.
bool TakeOwnerAsOther(const etcd::Identity& configured, etcd::Identity& stored) {
  const Member* const own = FindByAddress(stored.others, configured.self);
  if (own == nullptr || own->name != configured.self.name || stored.self.peer_urls.empty()) {
    return false;
  }
  Member owner = stored.self;
  // Once etcd has started on the data, it has published this node's name for the owner.
  if (owner.name == own->name) {
    const Member* const listed = FindByAddress(configured.others, owner);
    owner.name = listed != nullptr ? listed->name : owner.peer_urls.front();
  }
  stored.others[static_cast<std::size_t>(own - stored.others.data())] = std::move(owner);
  return true;
}

}  // namespace

void SpellAsListed(Member& member, const std::vector<Member>& list, const node::Resolver& resolve) {
  // The usual case needs no name to be resolved.
  if (FindByAddress(list, member) != nullptr) return;
  std::vector<std::string> listed;
  for (const Member& each : list | std::views::take(kMaxConfiguredMembers)) {
    std::ranges::copy(each.peer_urls | std::views::take(kMaxComparedUrls),
                      std::back_inserter(listed));
  }
  node::SpellAsListed(member.peer_urls, listed, resolve);
}

etcd::Identity ConfiguredMembers(const node::Manifest& etcd) {
  etcd::Identity cluster;
  cluster.self.name = etcd.name;
  cluster.self.peer_urls = etcd.initial_advertise_peer_urls;
  for (const Member& listed : etcd.initial_cluster) {
    if (listed.name != etcd.name && !IsSameMember(listed, cluster.self)) {
      if (cluster.others.size() < kMaxConfiguredMembers) cluster.others.push_back(listed);
      continue;
    }
    cluster.self.name = listed.name;
    for (const std::string& url : listed.peer_urls) {
      if (!compat::Contains(cluster.self.peer_urls, url)) cluster.self.peer_urls.push_back(url);
    }
  }
  return cluster;
}

std::vector<Member> FindRevivedMembers(const etcd::Findings& findings) {
  std::vector<Member> revived;
  const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
  if (!state || state->voters.empty() || etcd::LogIsForeign(findings)) return revived;
  for (const auto& [id, member] : state->backend_store.members) {
    if (!state->voters.contains(id) && !state->learners.contains(id)) revived.push_back(member);
  }
  return revived;
}

ListedMembers ListMembers(const datadir::Target& target, const etcd::Findings* findings,
                          const std::string& name, const node::Resolver& resolve) {
  ListedMembers listed;
  if (findings != nullptr) listed.stored = StoredMembers(target, *findings, name);
  if (target.manifest() != nullptr) listed.configured = ConfiguredMembers(*target.manifest());
  std::vector<Member> in_data = listed.stored.others;
  in_data.insert(in_data.begin(), listed.stored.self);
  SpellAsListed(listed.configured.self, in_data, resolve);
  for (Member& member : listed.configured.others) SpellAsListed(member, in_data, resolve);
  ReplaceDefaultMember(listed.configured, listed.stored);
  listed.self = listed.stored.self;
  if (listed.self.name.empty()) listed.self.name = listed.configured.self.name;
  if (listed.self.name.empty()) listed.self.name = name;
  if (listed.self.peer_urls.empty()) listed.self.peer_urls = listed.configured.self.peer_urls;
  listed.is_others_data = TakeOwnerAsOther(listed.configured, listed.stored);
  return listed;
}

}  // namespace rescue::observe
