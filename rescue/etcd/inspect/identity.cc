#include "rescue/etcd/inspect/identity.h"

#include "rescue/common/base/checksum.h"
#include "rescue/etcd/inspect/membership.h"

namespace rescue::etcd {
namespace {

using raftlog::Member;

// Everyone that any place names, newest knowledge last.
struct Crowd : MemberStore {
  void Know(const Member& member) {
    if (removed.contains(member.id)) return;
    Member& known = members[member.id];
    Member merged = member;
    if (merged.name.empty()) merged.name = known.name;
    if (merged.peer_urls.empty()) merged.peer_urls = known.peer_urls;
    if (merged.client_urls.empty()) merged.client_urls = known.client_urls;
    known = std::move(merged);
  }
  void Remove(std::uint64_t id) {
    removed.insert(id);
    members.erase(id);
  }
};

std::span<const Member> MembersInBackend(const Findings& findings) {
  if (!findings.backend) return {};
  return findings.backend->members;
}

// The IDs in raft's configuration, by the place that is newest; empty when none has it. The member
// list of a backend that was restored may be that of another cluster.
std::set<std::uint64_t> ConfiguredIds(const Findings& findings, bool trust_log) {
  const MembershipAudit audit = AuditMembership(findings);
  const PlaceView* newest = nullptr;
  for (const PlaceView& place : audit.places) {
    const bool counts =
        (place.place == MembershipPlace::kLog && trust_log) ||
        // 3.4 leaves the one that 3.5 wrote as it is.
        (place.place == MembershipPlace::kBackendConfState && findings.MinorVersion() >= 3005) ||
        place.place == MembershipPlace::kSnapConfState;
    if (!counts || !place.present) continue;
    if (newest == nullptr || place.index > newest->index) newest = &place;
  }
  std::set<std::uint64_t> ids;
  if (newest == nullptr) return ids;
  for (const auto& [id, role] : newest->roles) {
    if (role == MemberRole::kVoter || role == MemberRole::kLearner) ids.insert(id);
  }
  return ids;
}

Crowd CrowdFromBackend(const Findings& findings, bool trust_log) {
  Crowd crowd;
  const auto from_snap = [&] {
    if (findings.snaps.empty()) return;
    const auto& store = findings.snaps.front().store;
    for (const std::uint64_t id : store.removed) crowd.Remove(id);
    for (const auto& [id, member] : store.members) crowd.Know(member);
  };
  // 3.4 and 3.5 do not update what the backend says of a member.
  const bool backend_is_older = RuleFor(findings) == BootRule::kStoreV2;
  if (!backend_is_older) from_snap();
  if (findings.backend) {
    for (const std::uint64_t id : findings.backend->removed) crowd.Remove(id);
  }
  for (const auto& member : MembersInBackend(findings)) crowd.Know(member);
  if (backend_is_older) from_snap();
  const auto configured = ConfiguredIds(findings, trust_log);
  if (!configured.empty()) {
    std::erase_if(crowd.members, [&](const auto& it) { return !configured.contains(it.first); });
  }
  if (!trust_log) return crowd;
  // Configuration changes that are readable, although the log as a whole cannot be replayed. Older
  // ones are in what was read above, and newer ones that changed them may be lost.
  const std::uint64_t known = !backend_is_older        ? findings.ConsistentIndex()
                              : findings.snaps.empty() ? 0
                                                       : findings.snaps.front().metadata.index;
  for (const auto& at : findings.conf_changes) {
    const MemberChange* const change = at.done();
    if (change == nullptr || at.index <= known) continue;
    if (change->type == raftlog::ConfChangeType::kRemoveNode) {
      crowd.Remove(change->id);
    } else if (!change->promotes) {
      crowd.Know(change->member);
    }
  }
  for (const auto& at : findings.published) {
    const auto it = crowd.members.find(at.attributes.member_id);
    if (it == crowd.members.end() || at.index <= known) continue;
    it->second.name = at.attributes.name;
    it->second.client_urls = at.attributes.client_urls;
  }
  return crowd;
}

std::optional<Crowd> CrowdFromReplay(const Findings& findings) {
  const auto state = Replay(findings, RuleFor(findings), findings.LastIndex());
  if (!state) return std::nullopt;
  return Crowd{{MembersAfter(findings, *state), state->store.removed}};
}

// Which member this is, when no log says so.
Result<std::uint64_t> GuessSelf(const Crowd& crowd, const std::string& name) {
  std::vector<std::uint64_t> candidates;
  for (const auto& [id, member] : crowd.members) {
    if (name.empty() || member.name == name) candidates.push_back(id);
  }
  if (candidates.size() == 1) return candidates.front();
  if (!name.empty() && candidates.empty()) return std::uint64_t{0};
  std::string names;
  for (const auto& [id, member] : crowd.members) {
    names += (names.empty() ? "" : ", ") + (member.name.empty() ? "(no name)" : member.name);
  }
  return Fail(
      ErrorKind::kUsage, "no-name",
      fmt::format("cannot identify this member: it has no usable WAL, and the database lists {}{}",
                  Plural(crowd.members.size(), "# member", "# members"),
                  names.empty() ? "" : ": " + names),
      Offer("[add <--name> with the value of etcd's --name on this node]"));
}

// What was ever said about a member, also if it is gone.
Member LastKnown(const Findings& findings, std::uint64_t id) {
  Crowd crowd;
  for (auto snap = findings.snaps.rbegin(); snap != findings.snaps.rend(); ++snap) {
    const auto it = snap->store.members.find(id);
    if (it != snap->store.members.end()) crowd.Know(it->second);
  }
  for (const auto& at : findings.conf_changes) {
    if (at.done() != nullptr && at.done()->member.id == id) crowd.Know(at.done()->member);
  }
  for (const auto& member : MembersInBackend(findings)) {
    if (member.id == id) crowd.Know(member);
  }
  for (const auto& at : findings.published) {
    if (at.attributes.member_id != id) continue;
    crowd.members[id].name = at.attributes.name;
    crowd.members[id].client_urls = at.attributes.client_urls;
  }
  return crowd.members[id];
}

std::uint64_t FirstEightBytes(ByteView bytes) {
  const Sha1Digest digest = Sha1(bytes);
  return ByteReader(digest).Read<ub64>()->Get();
}

// Host and port as Go's net.SplitHostPort divides them; empty when it would refuse.
std::string_view HostOf(std::string_view authority) {
  const auto colon = authority.rfind(':');
  if (colon == std::string_view::npos || !ParseInteger<std::uint16_t>(authority.substr(colon + 1)))
    return {};
  std::string_view host = authority.substr(0, colon);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) return host.substr(1, host.size() - 2);
  return host.find_first_of(":[]") == std::string_view::npos ? host : std::string_view();
}

Status CheckPeerUrl(std::string_view url) {
  const auto refuse = [&](std::string_view reason) {
    return Fail(ErrorKind::kUsage, "bad-peer-url",
                fmt::format("invalid peer URL {}: {}", Printable(url, 200), reason),
                "use the format of --initial-advertise-peer-urls, such as https://10.0.0.5:2380");
  };
  if (!url.contains("://")) return refuse("it has no scheme");
  const std::string scheme = Url::Of(url).scheme;
  const std::string_view authority = url.substr(scheme.size() + 3);
  if (scheme != "http" && scheme != "https" && scheme != "unix" && scheme != "unixs") {
    return refuse("the scheme must be http or https");
  }
  const auto plain = [](char c) { return c > ' ' && c < 127 && c != '"' && c != '\\' && c != ','; };
  if (!std::all_of(url.begin(), url.end(), plain)) return refuse("it contains invalid characters");
  if (authority.find_first_of("/?#@") != std::string_view::npos) {
    return refuse("only a scheme, host and port are allowed");
  }
  const std::string_view host = HostOf(authority);
  if (host.empty()) return refuse("the address must have the form host:port");
  // Pasted from a message of ours, or from a manual.
  constexpr std::string_view kStandIns[] = {"ADDRESS", "HERE", "HOST", "IP", "NODE"};
  if (compat::Contains(kStandIns, host)) {
    return refuse(fmt::format("{} is a placeholder for the node's own address", host));
  }
  return {};
}

}  // namespace

std::map<std::uint64_t, Member> MembersAfter(const Findings& findings, const BootState& state) {
  std::map<std::uint64_t, Member> members = state.store.members;
  for (const auto* const configured : {&state.voters, &state.learners}) {
    for (const std::uint64_t id : *configured) {
      if (!state.store.removed.contains(id)) members[id].id = id;
    }
  }
  // Names may stand in either place, depending on the version.
  for (const auto& member : MembersInBackend(findings)) {
    const auto it = members.find(member.id);
    if (it != members.end() && it->second.name.empty()) it->second.name = member.name;
  }
  // etcd also takes those that it then does not store: after a bare restore, that member is called
  // "default" there, and by its own name by people.
  for (const auto& at : findings.published) {
    const auto it = members.find(at.attributes.member_id);
    if (it != members.end()) it->second.name = at.attributes.name;
  }
  return members;
}

std::vector<std::string> LoggedPeerUrls(const Findings& findings, std::uint64_t id) {
  for (auto at = findings.conf_changes.rbegin(); at != findings.conf_changes.rend(); ++at) {
    const MemberChange* const change = at->done();
    const bool moves = change != nullptr && change->id == id &&
                       change->type == raftlog::ConfChangeType::kUpdateNode;
    if (moves && at->index <= findings.CommitIndex()) return change->member.peer_urls;
  }
  return {};
}

bool LogIsForeign(const Findings& findings) {
  return findings.history && findings.history->answer == Continuity::kDiffers;
}

bool IsMemberOfBackend(const Findings& findings) {
  if (!findings.log || !findings.backend) return false;
  return compat::Contains(findings.backend->members, findings.log->metadata.node_id, &Member::id);
}

Result<Identity> Identify(const Findings& findings, const std::string& name) {
  const bool foreign = LogIsForeign(findings);
  std::optional<Crowd> replayed;
  if (!foreign) replayed = CrowdFromReplay(findings);
  const Crowd crowd = replayed ? *std::move(replayed) : CrowdFromBackend(findings, !foreign);

  Identity identity;
  std::uint64_t self = 0;
  if (findings.log && !foreign) {
    self = findings.log->metadata.node_id;
    identity.cluster_id = findings.log->metadata.cluster_id;
  } else if (name.empty() && IsMemberOfBackend(findings)) {
    self = findings.log->metadata.node_id;
  } else {
    ASSIGN_OR_RETURN(self, GuessSelf(crowd, name));
  }
  identity.self_removed = crowd.removed.contains(self);
  identity.removed = {crowd.removed.begin(), crowd.removed.end()};
  const auto it = crowd.members.find(self);
  identity.self = it != crowd.members.end() ? it->second : LastKnown(findings, self);
  identity.self.id = self;
  // `etcdctl backup` of API v2 wrote a new ID into the log only: this is the one that was saved.
  const bool is_renumbered = !crowd.members.contains(self) && !identity.self_removed &&
                             identity.self.peer_urls.empty() && crowd.members.size() == 1;
  if (is_renumbered) {
    identity.self = crowd.members.begin()->second;
    identity.self.id = self;
    return identity;
  }
  for (const auto& [id, member] : crowd.members) {
    if (id != self) identity.others.push_back(member);
  }
  return identity;
}

std::uint64_t DeriveMemberId(std::vector<std::string> peer_urls, std::string_view token) {
  std::sort(peer_urls.begin(), peer_urls.end());
  return FirstEightBytes(AsBytes(fmt::format("{}{}", fmt::join(peer_urls, ""), token)));
}

std::uint64_t DeriveClusterId(std::vector<std::uint64_t> member_ids) {
  std::sort(member_ids.begin(), member_ids.end());
  std::vector<ub64> digested(member_ids.begin(), member_ids.end());
  return FirstEightBytes(std::as_bytes(std::span(digested)));
}

Result<std::vector<std::string>> CheckPeerUrls(std::vector<std::string> urls) {
  for (const auto& url : urls) RETURN_IF_ERROR(CheckPeerUrl(url));
  std::sort(urls.begin(), urls.end());
  urls.erase(std::unique(urls.begin(), urls.end()), urls.end());
  return urls;
}

}  // namespace rescue::etcd
