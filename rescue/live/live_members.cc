#include "rescue/live/live_members.h"

#include <filesystem>

#include "rescue/base/step_list.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/startup_simulator.h"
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
  cluster.self.name = etcd.name;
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
    if (!std::ranges::contains(member->peer_urls, url)) member->peer_urls.push_back(std::move(url));
  }
  return cluster;
}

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
    return std::ranges::contains(revived, member.id, &Member::id);
  });
  return *std::move(identity);
}

// Probes the members, and the local etcd with them so that the time limit applies once.
void ProbeWithLocal(const datadir::Target& target, std::vector<Member> members,
                    MemberSurvey& survey) {
  const Member local = AtLocalUrls(target, survey.self);
  const bool has_local = WhyNotProbed(target, local.peer_urls).empty();
  if (has_local) members.push_back(local);
  // Only the client port proves that a member whose peers hang has no leader.
  survey.others = ProbePeers(target, survey.self, survey.cluster_id, members, Detail::kFull);
  if (!has_local) return;
  survey.local = std::move(survey.others.back());
  survey.others.pop_back();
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
  Presence most = Presence::kNobody;
  for (const Peer& peer : peers) most = std::max(most, peer.presence);
  if (most == Presence::kNobody) return {};
  std::vector<Member> members;
  for (const Peer& peer : peers) {
    if (peer.presence == most) members.push_back(peer.member);
  }
  const std::string names = report::NamesOf(members, " and ");
  const bool one = members.size() == 1;
  const std::string reason =
      most == Presence::kServes
          ? "the cluster is running: " + names + (one ? " has a leader" : " have a leader")
      : most == Presence::kAnswers
          ? names + (one ? " is running and may have newer data"
                         : " are running and may have newer data")
          : names + (one ? " accepts connections but does not respond, and may have newer data"
                         : " accept connections but do not respond, and may have newer data");
  // Without data, an override could only start an empty second cluster, so none is offered.
  const bool is_empty = !HasWal(findings) && (findings == nullptr || !findings->backend ||
                                              findings->backend->latest.main <= 1);
  auto refusal =
      Fail(ErrorKind::kRefused, "members-answer", "plan: " + reason,
           fmt::format("run `etcd-rescue diagnose{}` to find the cause and the fix{}",
                       target.data ? " " + target.words : "",
                       is_empty ? ""
                                : ". To discard the writes that only those members have, add "
                                  "--accept members-answer"));
  return is_empty ? refusal : Overridable(std::move(refusal));
}

std::vector<Member> NotResponding(const std::vector<Peer>& peers) {
  std::vector<Member> members;
  for (const Peer& peer : peers) {
    if (peer.presence == Presence::kNobody && peer.unchecked.empty())
      members.push_back(peer.member);
  }
  return members;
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

std::vector<Member> FindRevivedMembers(const etcd::Findings& findings) {
  std::vector<Member> revived;
  const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
  if (!state || state->voters.empty() || etcd::LogIsForeign(findings)) return revived;
  for (const auto& [id, member] : state->backend_store.members) {
    if (!state->voters.contains(id) && !state->learners.contains(id)) revived.push_back(member);
  }
  return revived;
}

MemberSurvey SurveyMembers(const datadir::Target& target, const etcd::Findings* findings,
                           const SurveyOptions& options) {
  const etcd::Identity stored =
      findings != nullptr ? StoredMembers(target, *findings, options.name) : etcd::Identity();
  const etcd::Identity configured =
      target.manifest() != nullptr ? ConfiguredMembers(*target.manifest()) : etcd::Identity();
  const auto why_not = [&](const etcd::Identity& cluster, const std::vector<std::string>& own) {
    if (cluster.others.empty()) return std::string();
    return options.why_not.empty() ? WhyNotProbed(target, own) : options.why_not;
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

  MemberSurvey survey;
  survey.self = stored.self;
  if (survey.self.name.empty()) survey.self.name = configured.self.name;
  if (survey.self.peer_urls.empty()) survey.self.peer_urls = configured.self.peer_urls;
  survey.cluster_id = stored.cluster_id;
  survey.is_removed = stored.self_removed;
  survey.is_alone = HasWal(findings) && stored.others.empty() && !stored.self.peer_urls.empty();
  survey.skipped = std::move(skipped);
  if (options.includes_local && options.why_not.empty()) {
    ProbeWithLocal(target, std::move(to_probe), survey);
  } else {
    survey.others = ProbePeers(target, stored.self, stored.cluster_id, to_probe);
  }
  return survey;
}

LiveMembers FindLiveMembers(const datadir::Target& target, const etcd::Findings* findings,
                            const etcd::PlanOptions& options) {
  const bool is_skipped = options.accepted.contains("members-answer");
  MemberSurvey survey =
      SurveyMembers(target, findings,
                    {.name = options.name,
                     .why_not = is_skipped ? "--accept members-answer skips the check" : ""});
  std::vector<Peer> peers = survey.others;
  std::ranges::copy(survey.skipped, std::back_inserter(peers));
  return {.refusal = Refuse(target, peers, findings),
          .is_alone = survey.is_alone,
          .unchecked = DescribeUnchecked(peers),
          .not_responding = NotResponding(survey.others),
          .knows_members = !peers.empty(),
          .survey = std::move(survey)};
}

std::string DescribeMembersOfBackup(const std::vector<Member>& members) {
  std::vector<Peer> peers;
  peers.reserve(members.size());
  for (const Member& member : members) {
    peers.push_back({.member = member,
                     .unchecked = "etcd-rescue never contacts member addresses found in a backup"});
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
