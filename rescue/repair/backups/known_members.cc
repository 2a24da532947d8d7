#include "rescue/repair/backups/known_members.h"

#include <unistd.h>

#include <climits>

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
  std::ranges::copy(manifest.initial_cluster, std::back_inserter(members));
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

// A member need not have its pod's name, but the host of its peer URL starts with that name.
bool IsNamed(const raftlog::Member& member, const std::string& name) {
  const auto is_on_host = [&](const std::string& url) {
    const std::string host = Url::Of(url).host;
    return host.substr(0, host.find('.')) == name;
  };
  return !name.empty() &&
         (member.name == name || std::ranges::any_of(member.peer_urls, is_on_host));
}

// Gardener's containers have POD_NAME. The name of a Job's pod does not end in an ordinal.
std::string StatefulSetPodOfThisProcess() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const char* const variable = std::getenv("POD_NAME");
  const std::string pod = variable == nullptr ? "" : variable;
  const std::size_t before_digits = pod.find_last_not_of("0123456789");
  const bool has_ordinal = before_digits != std::string::npos && before_digits + 1 < pod.size() &&
                           pod[before_digits] == '-';
  return has_ordinal ? pod : "";
}

}  // namespace

MemberClues GatherClues(const datadir::Target& target, const etcd::PlanOptions& options) {
  MemberClues clues{.name = options.name, .peer_urls = options.peer_urls};
  if (target.node && target.node->layout.pod) clues.pod = target.node->layout.pod->name;
  if (target.is_copy()) return clues;
  if (clues.pod.empty()) clues.pod = StatefulSetPodOfThisProcess();
  char host[HOST_NAME_MAX + 1] = {};
  if (::gethostname(host, HOST_NAME_MAX) == 0) clues.host = host;
  return clues;
}

std::optional<raftlog::Member> FindOwnMember(const MemberList& members, const MemberClues& clues) {
  const std::string& name = !clues.name.empty() ? clues.name : clues.pod;
  const bool has_clue = !name.empty() || !clues.peer_urls.empty();
  for (raftlog::Member member : members) {
    const std::string& wanted = has_clue ? name : clues.host;
    if (!HaveCommonUrl(member.peer_urls, clues.peer_urls) && !IsNamed(member, wanted)) continue;
    if (member.name.empty()) member.name = wanted;
    return member;
  }
  return !has_clue && members.size() == 1 ? std::optional(members.front()) : std::nullopt;
}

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
