#include "rescue/repair/session/known_members.h"

#include "rescue/advice/causes/names.h"

namespace rescue::session {
namespace {

MemberList MembersOfManifest(const node::Manifest& manifest) {
  MemberList members;
  if (!manifest.name.empty() || !manifest.initial_advertise_peer_urls.empty()) {
    raftlog::Member& self = members.emplace_back();
    self.name = manifest.name;
    self.peer_urls = manifest.initial_advertise_peer_urls;
  }
  for (const std::string& entry : manifest.initial_cluster) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string::npos) continue;
    raftlog::Member& member = members.emplace_back();
    member.name = entry.substr(0, equals);
    member.peer_urls = {entry.substr(equals + 1)};
  }
  return members;
}

std::set<std::string> MemberNames(const MemberList& members) {
  std::set<std::string> names;
  for (const raftlog::Member& member : members) {
    if (!member.name.empty()) names.insert(member.name);
  }
  return names;
}

std::set<std::string> MemberPeerUrls(const MemberList& members) {
  std::set<std::string> urls;
  for (const raftlog::Member& member : members) {
    urls.insert(member.peer_urls.begin(), member.peer_urls.end());
  }
  return urls;
}

}  // namespace

MemberList MembersKnownToNode(const report::Inspected& inspected,
                              const std::optional<node::NodeFacts>& node) {
  MemberList members;
  if (inspected.findings && inspected.findings->backend) {
    members = inspected.findings->backend->members;
  }
  if (node && node->layout.etcd) {
    std::ranges::move(MembersOfManifest(*node->layout.etcd), std::back_inserter(members));
  }
  return members;
}

MemberList MembersOfBackup(const backup::Source& source) {
  const auto plain = backup::OpenPlainBase(source);
  if (!plain) return {};
  auto backend = etcd::ReadBackend(**plain, source.base_path);
  return backend ? std::move(backend->members) : MemberList();
}

bool AreStrangers(const MemberList& a, const MemberList& b) {
  for (const auto words_of : {MemberNames, MemberPeerUrls}) {
    const std::set<std::string> ours = words_of(a);
    const std::set<std::string> theirs = words_of(b);
    if (ours.empty() || theirs.empty()) continue;
    return std::ranges::find_first_of(ours, theirs) == ours.end();
  }
  return false;
}

std::string StrangersWarning(const report::Rehearsed& rehearsed,
                             const std::optional<node::NodeFacts>& node) {
  if (!rehearsed.restored || !rehearsed.restored->backend) return {};
  const MemberList& members = rehearsed.restored->backend->members;
  if (!AreStrangers(MembersKnownToNode(rehearsed, node), members)) return {};
  return fmt::format(
      "the backup may be from another cluster: this node knows none of its members ({})",
      causes::NamesOf(members));
}

}  // namespace rescue::session
