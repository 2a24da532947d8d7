#include "rescue/live/live_members.h"

#include <filesystem>

#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/peer_probe.h"
#include "rescue/node/machine.h"

namespace rescue::live {
namespace {

using raftlog::Member;

// A configuration is untrusted input, and each member can cost a timeout.
constexpr std::size_t kMaxConfiguredMembers = 32;

bool ShareUrl(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::ranges::find_first_of(a, b) != a.end();
}

// Returns the members in --initial-cluster. The entry for the local etcd has its advertised URLs
// too, and is returned as `self`.
etcd::Identity ConfiguredMembers(const node::Manifest& etcd) {
  etcd::Identity cluster;
  cluster.self.peer_urls = etcd.initial_advertise_peer_urls;
  for (const std::string& entry : etcd.initial_cluster) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string::npos || cluster.others.size() == kMaxConfiguredMembers) continue;
    const std::string name = entry.substr(0, equals);
    std::string url = entry.substr(equals + 1);
    Member* member = &cluster.self;
    if (name != etcd.name && !std::ranges::contains(cluster.self.peer_urls, url)) {
      const auto known = std::ranges::find(cluster.others, name, &Member::name);
      member = known == cluster.others.end() ? &cluster.others.emplace_back() : &*known;
    }
    member->name = name;
    member->peer_urls.push_back(std::move(url));
  }
  return cluster;
}

// Returns the members in the data. Without a WAL, it may be unknown which of them this one is.
etcd::Identity StoredMembers(const datadir::Target& target, const etcd::Findings& findings,
                             const etcd::PlanOptions& options) {
  const node::Manifest* const etcd = target.manifest();
  const bool uses_node_name = options.name.empty() && etcd != nullptr;
  auto identity = etcd::Identify(findings, uses_node_name ? etcd->name : options.name);
  if (identity) return *std::move(identity);
  etcd::Identity cluster;
  if (findings.backend) cluster.others = findings.backend->members;
  return cluster;
}

// Returns the URLs of which one must be local before the members in the data are probed.
std::vector<std::string> OwnUrls(const etcd::Identity& stored) {
  if (!stored.self.peer_urls.empty()) return stored.self.peer_urls;
  std::vector<std::string> urls;
  for (const Member& member : stored.others) {
    std::ranges::copy(member.peer_urls, std::back_inserter(urls));
  }
  return urls;
}

bool HasWal(const etcd::Findings* findings) {
  return findings != nullptr && findings->log && findings->LastIndex() > 0;
}

Status Refuse(const datadir::Target& target, const std::vector<Peer>& peers,
              const etcd::Findings* findings) {
  const bool has_wal = HasWal(findings);
  // An override could only start an empty second cluster, so none is offered.
  const bool is_empty = !has_wal && (findings == nullptr || !findings->backend ||
                                     findings->backend->latest.main <= 1);
  Presence most = Presence::kNobody;
  for (const Peer& peer : peers) most = std::max(most, peer.presence);
  if (most == Presence::kNobody) return {};
  std::vector<Member> members;
  bool is_known = false;
  for (const Peer& peer : peers) {
    if (peer.presence != most) continue;
    members.push_back(peer.member);
    is_known = is_known || peer.knows_survivor;
  }
  const std::string names = report::NamesOf(members, " and ");
  const bool one = members.size() == 1;
  const auto refuse = [&](std::string_view message, std::string_view hint) {
    return Fail(
        ErrorKind::kRefused, "members-answer", fmt::format("plan: {}", message),
        fmt::format("{}{}", hint,
                    is_empty
                        ? ""
                        : ". To discard the writes that only they have: --accept members-answer"));
  };
  if (most == Presence::kServes) {
    return refuse(fmt::format("the cluster is alive: {} {} a leader{}", names, one ? "has" : "have",
                              is_known ? " without this member" : ", and removed this member"),
                  has_wal
                      ? fmt::format("replace this member: `etcd-rescue next {}` has the commands",
                                    target.words)
                      : fmt::format("this member has no WAL and must rejoin the cluster: run "
                                    "`etcd-rescue next` on {} for the commands",
                                    report::NameOf(members.front())));
  }
  if (most == Presence::kAnswers) {
    return refuse(fmt::format("{} {} alive, without a leader, and may have newer data", names,
                              one ? "is" : "are"),
                  has_wal ? "start etcd here to restore quorum. If that fails, stop all members "
                            "and rescue the one that `etcd-rescue compare` recommends"
                          : fmt::format("this member has no WAL: run `etcd-rescue next` "
                                        "on {}",
                                        report::NameOf(members.front())));
  }
  return refuse(fmt::format("{} {} connections, and {} not answer", names, one ? "takes" : "take",
                            one ? "does" : "do"),
                "check these hosts: a hung member may have newer data. Power off members that are "
                "lost for good");
}

std::string DescribeUnchecked(const std::vector<Peer>& peers) {
  std::vector<Member> members;
  std::set<std::string> reasons;
  for (const Peer& peer : peers) {
    if (peer.unchecked.empty()) continue;
    members.push_back(peer.member);
    reasons.insert(peer.unchecked);
  }
  if (members.empty()) return {};
  return fmt::format("{} {} not checked and may still be running: {}",
                     report::NamesOf(members, " and "), members.size() == 1 ? "was" : "were",
                     fmt::join(reasons, "; "));
}

}  // namespace

LiveMembers FindLiveMembers(const datadir::Target& target, const etcd::Findings* findings,
                            const etcd::PlanOptions& options) {
  const etcd::Identity stored =
      findings != nullptr ? StoredMembers(target, *findings, options) : etcd::Identity();
  const etcd::Identity configured =
      target.manifest() != nullptr ? ConfiguredMembers(*target.manifest()) : etcd::Identity();
  const auto why_not = [&](const etcd::Identity& cluster, const std::vector<std::string>& own) {
    if (cluster.others.empty()) return std::string();
    return options.accepted.contains("members-answer") ? "--accept members-answer skips the check"
                                                       : WhyNotProbed(target, own);
  };
  // The two sources are judged separately: the data may be a copy from another cluster, and the
  // node may have a new address.
  const std::string stored_skipped = why_not(stored, OwnUrls(stored));
  const std::string configured_skipped = why_not(configured, configured.self.peer_urls);
  std::vector<Member> to_probe;
  std::vector<Peer> skipped;
  const auto skip = [&](const Member& member, const std::string& reason) {
    skipped.emplace_back().member = member;
    skipped.back().unchecked = reason;
  };
  const auto lists = [](const std::vector<Member>& members, const Member& member) {
    return std::ranges::any_of(
        members, [&](const Member& other) { return ShareUrl(other.peer_urls, member.peer_urls); });
  };
  if (stored_skipped.empty()) to_probe = stored.others;
  for (const Member& member : configured.others) {
    if (lists(to_probe, member)) continue;
    if (configured_skipped.empty()) {
      to_probe.push_back(member);
    } else if (stored.others.empty()) {
      skip(member, configured_skipped);
    }
  }
  for (const Member& member : stored.others) {
    if (!stored_skipped.empty() && !lists(to_probe, member)) skip(member, stored_skipped);
  }

  std::vector<Peer> peers = ProbePeers(target, stored.self, stored.cluster_id, to_probe);
  std::ranges::move(skipped, std::back_inserter(peers));
  return {.refusal = Refuse(target, peers, findings),
          .is_alone = HasWal(findings) && stored.others.empty() && !stored.self.peer_urls.empty(),
          .unchecked = DescribeUnchecked(peers),
          .knows_members = !peers.empty()};
}

std::string DescribeMembersOfBackup(const std::vector<Member>& members) {
  std::vector<Peer> peers;
  peers.reserve(members.size());
  for (const Member& member : members) {
    peers.push_back({.member = member, .unchecked = "addresses in a backup are never probed"});
  }
  return DescribeUnchecked(peers);
}

Status RefuseLiveMembersWithoutData(const std::string& data_directory,
                                    const etcd::PlanOptions& options) {
  const auto files = node::MachineFiles();
  std::error_code error;
  auto layout = data_directory.empty()
                    ? node::FindPlaceForData(*files)
                    : node::LayoutOnMachine(
                          *files, std::filesystem::absolute(data_directory, error).string());
  if (!layout) return {};
  datadir::Target target;
  target.node.emplace().layout = *std::move(layout);
  return FindLiveMembers(target, nullptr, options).refusal;
}

}  // namespace rescue::live
