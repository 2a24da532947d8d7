#include "rescue/advice/causes/may_rejoin.h"

#include "rescue/advice/causes/cures.h"
#include "rescue/advice/causes/diagnosis.h"

namespace rescue::causes {
namespace {

constexpr unsigned kFirstVersionWithLearners = 3004;
constexpr unsigned kFirstVersionWithSeveralLearners = 3006;

// An empty hint is taken from the first step.
std::unexpected<Error> RefuseRejoin(std::string_view code, std::string_view reason,
                                    std::string_view hint, Steps steps = {}) {
  Error error(ErrorKind::kRefused, code, fmt::format("rejoin: {}", reason), hint);
  if (hint.empty() && !steps.empty()) {
    error.hint = steps.front().command.empty() ? steps.front().sentence.text()
                                               : steps.front().command.text();
  }
  error.steps = std::move(steps);
  return Fail(std::move(error));
}

Steps ThenRejoin(const RejoinFacts& facts, Steps steps) {
  if (!steps.empty() && !facts.rejoin.empty()) {
    steps.push_back({.command = facts.rejoin, .action = Action::kRejoin});
  }
  return steps;
}

bool ListedMemberVotes(const RejoinFacts& facts) {
  return facts.listed && !facts.listed->is_learner && !facts.is_raft_learner.is_yes();
}

const ClusterPeer* FindOther(const RejoinFacts& facts,
                             const std::function<bool(const ClusterPeer&)>& matches) {
  const auto found = std::ranges::find_if(facts.others, matches);
  return found == facts.others.end() ? nullptr : &*found;
}

// One URL that works is enough for the other members.
Fact ListensOnAny(const RejoinSite& site, const std::vector<std::string>& urls) {
  Fact listens = urls.empty() ? Fact::Unknown() : Fact::No();
  for (const std::string& url : urls) {
    const auto found = site.listens_on.find(url);
    if (found == site.listens_on.end() || found->second.is_unknown()) {
      listens = Fact::Unknown();
    } else if (found->second.is_yes()) {
      return Fact::Yes();
    }
  }
  return listens;
}

std::unexpected<Error> RefuseWrongMember(std::string_view reason, Steps steps = {}) {
  return RefuseRejoin("wrong-member", reason,
                      "run rejoin on the broken member's own machine or volume, with that member's "
                      "--name and --peer-url",
                      std::move(steps));
}

// The data of another listed member may only be moved if it is proven to be a copy: this node is
// configured as a different member, and the original is serving somewhere else.
Status CheckDataOwner(const RejoinFacts& facts) {
  if (facts.serves_other_cluster.is_yes()) {
    return RefuseRejoin(
        "live-member",
        "this directory holds the data of a member that is serving in another cluster",
        "check the directory and --endpoints. To take the member out of that cluster, stop its "
        "etcd first");
  }
  const ClusterPeer* const owner = FindOther(facts, [&](const ClusterPeer& other) {
    return facts.data_id != 0 && other.member.id == facts.data_id;
  });
  if (owner == nullptr) return {};
  const std::string name = NameOf(owner->member);
  if (!owner->follows_leader.is_yes()) {
    return RefuseWrongMember(
        fmt::format("this directory holds the data of {}, another member, and may be its only copy",
                    name),
        DiagnoseOn(owner->member));
  }
  const bool is_copy = !facts.is_named_by_options && !facts.site.advertised_peer_urls.empty() &&
                       !ListensOnAny(facts.site, owner->member.peer_urls).is_yes();
  if (is_copy) return {};
  return RefuseRejoin("live-member",
                      fmt::format("this directory holds the data of {}, which is serving", name),
                      "run rejoin on the broken member's own machine or volume");
}

Status CheckIdentity(const RejoinFacts& facts) {
  const std::vector<std::string>& urls = PeerUrlsToRejoinWith(facts);
  const bool has_listed_name = facts.listed && facts.listed->name == facts.name;
  for (const ClusterPeer& other : facts.others) {
    const std::string name = NameOf(other.member);
    if (HaveCommonUrl(other.member.peer_urls, urls)) {
      return RefuseWrongMember(fmt::format("the peer URL belongs to {}, another member", name));
    }
    if (!facts.is_named_by_options) continue;
    if (facts.listed && !has_listed_name && !facts.name.empty() &&
        other.member.name == facts.name) {
      return RefuseWrongMember(fmt::format("this is the data or the peer URL of {}, and not of {}",
                                           NameOf(*facts.listed), name));
    }
    if (HaveCommonUrl(other.member.peer_urls, facts.site.advertised_peer_urls)) {
      return RefuseWrongMember(fmt::format("this node is configured to run {}", name));
    }
  }
  // A member that has been removed is no longer listed, but its volume is still its own.
  if (facts.is_named_by_options && facts.listed && facts.data_member &&
      facts.data_id != facts.listed->id && !facts.data_member->name.empty() &&
      facts.data_member->name != facts.name && !facts.data_member->peer_urls.empty() &&
      !HaveCommonUrl(facts.data_member->peer_urls, urls)) {
    return RefuseWrongMember(fmt::format("this directory holds the data of {}, and not of {}",
                                         NameOf(*facts.data_member), NameOf(*facts.listed)));
  }
  return {};
}

Status CheckIsReplaceable(const RejoinFacts& facts) {
  if (ListedMemberVotes(facts) && std::ranges::none_of(facts.others, VotesInRaft))
    return RefuseOnlyMember();
  if (!facts.is_healthy.is_yes() || facts.is_raft_learner.is_yes()) return {};
  return RefuseRejoin("member-healthy",
                      fmt::format("{} is a healthy member with the same data as the others",
                                  Printable(facts.name, 40)),
                      "nothing needs to be done here. To move this member into another cluster, "
                      "specify a member of that cluster with --endpoints");
}

Status CheckQuorumWithoutMember(const RejoinFacts& facts) {
  std::size_t voters = ListedMemberVotes(facts) ? 1 : 0;
  std::size_t live = 0;
  std::string problems;
  Steps steps;
  for (const ClusterPeer& other : facts.others) {
    if (other.member.is_learner) continue;
    const std::string name = NameOf(other.member);
    if (!VotesInRaft(other)) {
      problems += fmt::format("; {} is listed as a voter, but is a learner in Raft", name);
      continue;
    }
    ++voters;
    if (other.follows_leader.is_yes()) {
      ++live;
      continue;
    }
    if (!other.problem.empty()) problems += fmt::format("; {}: {}", name, other.problem);
    if (!other.member.name.empty()) Append(steps, DiagnoseOn(other.member));
  }
  if (2 * live > voters) return {};
  return RefuseRejoin(
      "no-quorum",
      fmt::format("without this member, {} of {} {} up, which is not a quorum{}", live,
                  Plural(voters, "# voter", "# voters"), Plural(live, "is", "are"), problems),
      "start the other members first. If those members are lost, run `etcd-rescue "
      "plan` on the member with the newest data",
      std::move(steps));
}

// `rejoin` on the leader needs a quorum without it, and so may have to wait for this member.
Steps GetPastCorruptLeader(const RejoinFacts& facts, const ClusterPeer& leader) {
  const ClusterPeer* const successor = FindOther(facts, [](const ClusterPeer& other) {
    return VotesInRaft(other) && other.follows_leader.is_yes() && !other.is_leader &&
           !other.has_corrupt_alarm;
  });
  const bool can_hand_over = successor != nullptr && facts.has_etcdctl &&
                             facts.is_etcdctl_portable && facts.etcdctl_on == NameOf(leader.member);
  if (!can_hand_over) return DiagnoseOn(leader.member);
  return HandOverSteps(facts, successor->member);
}

Status CheckClusterState(const RejoinFacts& facts) {
  const ClusterPeer* const leader = FindOther(facts, &ClusterPeer::is_leader);
  if (facts.has_no_space_alarm.is_yes()) {
    const ClusterPeer* const running =
        leader != nullptr ? leader : FindOther(facts, [](const ClusterPeer& other) {
          return other.follows_leader.is_yes();
        });
    return RefuseRejoin(
        "cluster-alarm",
        "the cluster has a NOSPACE alarm, and a new member would copy the oversized database",
        "compact, defragment and disarm the alarm first; `etcd-rescue diagnose` on a running "
        "member prints the commands",
        running != nullptr ? DiagnoseOn(running->member) : Steps());
  }
  if (leader != nullptr && leader->has_corrupt_alarm) {
    const std::string name = NameOf(leader->member);
    return RefuseRejoin(
        "cluster-alarm",
        fmt::format("the leader {} has a CORRUPT alarm, and this member would copy its data", name),
        fmt::format("make an intact member the leader, or run `etcd-rescue diagnose` on {}", name),
        GetPastCorruptLeader(facts, *leader));
  }
  if (facts.cluster_version == 0 || facts.cluster_version >= kFirstVersionWithLearners) return {};
  return RefuseRejoin("version-too-old",
                      fmt::format("etcd {}.{} does not support learners",
                                  facts.cluster_version / 1000, facts.cluster_version % 1000),
                      "replace the member with `etcdctl member remove` and `etcdctl member add`");
}

Status CheckSiteObstacles(const RejoinFacts& facts) {
  const std::pair<std::string_view, const std::optional<RejoinObstacle>&> obstacles[] = {
      {"cannot-move-data", facts.site.immovable},
      {"etcd-cannot-write", facts.site.unwritable},
      {"etcd-cannot-start", facts.site.cannot_start}};
  for (const auto& [code, obstacle] : obstacles) {
    if (!obstacle) continue;
    return RefuseRejoin(code, obstacle->reason, "", ThenRejoin(facts, obstacle->cure));
  }
  return {};
}

Status CheckRoomForDatabase(const RejoinFacts& facts) {
  const RejoinSite& site = facts.site;
  const std::uint64_t size = facts.leader_db_size.value_or(0);
  if (site.free_bytes && (*site.free_bytes == 0 || *site.free_bytes < size)) {
    return RefuseRejoin(
        "no-space",
        *site.free_bytes == 0
            ? std::string("the disk lacks free space for a new WAL beside the old data")
            : fmt::format("the new member's database needs {}, but only {} is free for it",
                          FormatSize(size), FormatSize(*site.free_bytes)),
        "free some space, or stop etcd and move the old member directory to another disk",
        ThenRejoin(facts, {{.sentence = "free some space on the disk of the data directory"}}));
  }
  if (!site.quota || *site.quota > size) return {};
  const std::string raise = site.how_to_raise_quota
                                ? site.how_to_raise_quota(size)
                                : "set --quota-backend-bytes to the value of the other members";
  return RefuseRejoin(
      "quota-too-small",
      fmt::format("this node's quota of {} is not above the leader's database of {}, so the new "
                  "member would stop all writes with a NOSPACE alarm",
                  FormatSize(*site.quota), FormatSize(size)),
      raise, ThenRejoin(facts, {{.sentence = raise}}));
}

Status CheckPeerConnections(const RejoinFacts& facts) {
  const std::vector<std::string>& urls = PeerUrlsToRejoinWith(facts);
  const Fact listens = ListensOnAny(facts.site, urls);
  // Address translation may lead any URL to etcd, but then the node or the cluster knows that URL.
  const bool is_unheard_of = facts.is_named_by_options && !facts.site.listen_peer_urls.empty() &&
                             !HaveCommonUrl(urls, facts.site.advertised_peer_urls) &&
                             !(facts.listed && HaveCommonUrl(urls, facts.listed->peer_urls));
  if (listens.is_no() || (listens.is_unknown() && is_unheard_of)) {
    const std::string correct =
        facts.is_named_by_options
            ? "correct --peer-url, or etcd's --listen-peer-urls"
            : "correct etcd's --initial-advertise-peer-urls or --listen-peer-urls";
    return RefuseRejoin(
        "peer-url-unused",
        fmt::format("the new member's peer URL would be {}, but etcd listens on {}",
                    Printable(fmt::format("{}", fmt::join(urls, ",")), 200),
                    Printable(fmt::format("{}", fmt::join(facts.site.listen_peer_urls, ",")), 200)),
        correct, ThenRejoin(facts, {{.sentence = correct}}));
  }
  std::vector<raftlog::Member> blocked;
  for (const ClusterPeer& other : facts.others) {
    if (!VotesInRaft(other) || !other.follows_leader.is_yes()) continue;
    if (!other.peer_port_responds.is_no()) return {};
    blocked.push_back(other.member);
  }
  const std::string open = fmt::format(
      "check the firewall and the peer certificates between this node and {}", NamesOf(blocked));
  return RefuseRejoin("peer-port-blocked",
                      "the other members are serving, but this node cannot use their peer ports, "
                      "so a new member would receive nothing",
                      open, ThenRejoin(facts, {{.sentence = open}}));
}

// etcd limits the number of learners. Older releases also add no member while a voter is missing.
Status CheckRoomForLearner(const RejoinFacts& facts) {
  std::vector<const ClusterPeer*> learners;
  const ClusterPeer* unstarted_voter = nullptr;
  for (const ClusterPeer& other : facts.others) {
    if (other.member.is_learner) {
      learners.push_back(&other);
    } else if (other.member.name.empty()) {
      unstarted_voter = &other;
    }
  }
  const auto is_idle = [](const ClusterPeer* learner) {
    return learner->member.name.empty() || learner->follows_leader.is_no();
  };
  const auto idle = std::ranges::find_if(learners, is_idle);
  std::optional<std::size_t> limit = facts.site.max_learners;
  if (!limit && facts.cluster_version != 0 &&
      facts.cluster_version < kFirstVersionWithSeveralLearners) {
    limit = 1;
  }
  // A learner that is working may be a permanent one, for which the limit has been raised.
  const bool is_full = limit ? learners.size() >= *limit : idle != learners.end();
  const ClusterPeer* in_the_way = unstarted_voter;
  if (in_the_way == nullptr && is_full && !learners.empty()) {
    in_the_way = idle != learners.end() ? *idle : learners.front();
  }
  if (in_the_way == nullptr) return {};
  const raftlog::Member& member = in_the_way->member;
  const std::string name = NameOf(member);
  const std::string reason =
      !member.is_learner    ? fmt::format("the voter {} was added and has never started", name)
      : member.name.empty() ? fmt::format("the learner {} was added and has never started", name)
      : is_idle(in_the_way) ? fmt::format("the learner {} does not follow the leader", name)
                            : fmt::format("{} is a learner", name);
  const Step removal = MemberRemovalStep(
      facts, member, fmt::format("unless {} is joining right now, remove it", name));
  return RefuseRejoin(kMemberInTheWay, reason + ", so etcd accepts no further learner",
                      fmt::format("{}: {}", removal.sentence, removal.command),
                      ThenRejoin(facts, {removal}));
}

}  // namespace

const std::vector<std::string>& PeerUrlsToRejoinWith(const RejoinFacts& facts) {
  const std::optional<raftlog::Member>& known = facts.listed ? facts.listed : facts.data_member;
  const bool is_outdated = !facts.is_named_by_options && known &&
                           !ListensOnAny(facts.site, facts.peer_urls).is_yes() &&
                           ListensOnAny(facts.site, known->peer_urls).is_yes();
  return is_outdated ? known->peer_urls : facts.peer_urls;
}

Step MemberRemovalStep(const RejoinFacts& facts, const raftlog::Member& member,
                       std::string sentence) {
  if (!facts.is_etcdctl_portable && !facts.etcdctl_on.empty()) {
    return {.sentence = sentence + " as diagnose shows",
            .command = RescueCommand("diagnose"),
            .place = StepPlace::On(facts.etcdctl_on),
            .action = Action::kDiagnose};
  }
  return {.sentence = std::move(sentence),
          .command = fmt::format("{} {} {}", facts.etcdctl.empty() ? "etcdctl" : facts.etcdctl,
                                 VerbOf(Admin::kRemoveMember, facts.has_etcdctl),
                                 raftlog::FormatMemberId(member.id)),
          .place = facts.etcdctl_on.empty() ? StepPlace() : StepPlace::On(facts.etcdctl_on),
          .action = Action::kRemoveMember,
          .members = {NameOf(member)}};
}

Steps HandOverSteps(const RejoinFacts& facts, const raftlog::Member& successor) {
  const std::string etcdctl = facts.is_etcdctl_portable ? facts.etcdctl : "etcdctl";
  Steps steps = ThenRejoin(
      facts,
      {{.sentence = fmt::format("make {} the leader", NameOf(successor)),
        .command = fmt::format("{} move-leader {}", etcdctl, raftlog::FormatMemberId(successor.id)),
        .place = StepPlace::On(facts.etcdctl_on)}});
  if (steps.size() > 1) steps.back().place = StepPlace::Here();
  return steps;
}

RejoinPhase PhaseOf(const RejoinFacts& facts) {
  if (!facts.listed || !facts.has_data_of_listed || facts.is_raft_learner.is_yes()) {
    return RejoinPhase::kReplace;
  }
  if (facts.listed->is_learner || facts.listed->name.empty()) return RejoinPhase::kPromote;
  return facts.is_healthy.is_yes() && facts.has_marker ? RejoinPhase::kCleanUp
                                                       : RejoinPhase::kReplace;
}

Status MayRejoinOnNode(const RejoinFacts& facts) {
  if (const auto& other = facts.site.other_directory) {
    return RefuseRejoin("other-directory", other->reason, "", other->cure);
  }
  if (const auto& forces = facts.site.forces_new_cluster) {
    return RefuseRejoin("force-new-cluster", forces->reason, "", ThenRejoin(facts, forces->cure));
  }
  return {};
}

std::unexpected<Error> RefuseOnlyMember() {
  return RefuseRejoin(
      "only-member", "this is the only member, so there is no cluster to copy the data from",
      "run `etcd-rescue diagnose` to find out how to repair this member from its own data. If "
      "the cluster runs on other machines, specify one of its members with --endpoints");
}

Status CheckNewMemberCanStart(const Observations& observations) {
  const std::optional<Cause> cause = FindObstacleToNewMember(observations);
  if (!cause) return {};
  Error error(ErrorKind::kRefused, "etcd-cannot-start",
              cause->summary + (cause->evidence.empty() ? "" : " Evidence: " + cause->evidence),
              "nothing was changed, because a new member would fail in the same way");
  error.steps = cause->steps;
  if (!cause->Does(Action::kDiagnose)) {
    error.steps.push_back(OwnCommand(Situation(observations), Action::kDiagnose));
    error.steps.back().sentence = "then check again";
  }
  return Fail(std::move(error));
}

Steps GetPastHiddenAlarm(const RejoinFacts& facts) {
  const ClusterPeer* const leader = FindOther(facts, &ClusterPeer::is_leader);
  if (!facts.is_corrupt_member_hidden || leader == nullptr) return {};
  Step step = GetPastCorruptLeader(facts, *leader).front();
  if (step.action == Action::kDiagnose) return {};
  // etcdctl prints the member of an alarm as a decimal number.
  step.sentence = fmt::format("if `etcdctl alarm list` shows CORRUPT for the leader {} ({}), {}",
                              NameOf(leader->member), leader->member.id, step.sentence);
  return {std::move(step)};
}

Status MayRejoin(const RejoinFacts& facts) {
  RETURN_IF_ERROR(MayRejoinOnNode(facts));
  if (PhaseOf(facts) != RejoinPhase::kReplace) return {};
  RETURN_IF_ERROR(CheckDataOwner(facts));
  RETURN_IF_ERROR(CheckIdentity(facts));
  RETURN_IF_ERROR(CheckIsReplaceable(facts));
  RETURN_IF_ERROR(CheckQuorumWithoutMember(facts));
  RETURN_IF_ERROR(CheckClusterState(facts));
  RETURN_IF_ERROR(CheckSiteObstacles(facts));
  RETURN_IF_ERROR(CheckRoomForDatabase(facts));
  RETURN_IF_ERROR(CheckPeerConnections(facts));
  return CheckRoomForLearner(facts);
}

}  // namespace rescue::causes
