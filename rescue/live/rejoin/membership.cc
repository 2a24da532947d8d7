#include "rescue/live/rejoin/membership.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"

namespace rescue::rejoin {
namespace {

// etcd refuses changes until its connections to the other members are 5 s old. If it still refuses
// after this time, another member is down.
constexpr std::chrono::seconds kToBecomeHealthy{45};
// Another run promotes its learner as soon as that follows the leader. After this time, the learner
// is a permanent one.
constexpr std::chrono::seconds kToBePromoted{15};
constexpr std::string_view kUnhealthy = "cluster-unhealthy";

Result<bool> AskAgain(const Status& sent) {
  if (sent) return false;
  if (!EtcdSaid(sent.error(), "unhealthy cluster")) return Fail(sent.error());
  return Fail(ErrorKind::kOther, kUnhealthy,
              "etcd accepts no change until it has been connected to the other voters for 5 s");
}

}  // namespace

std::unexpected<Error> NotYet(std::string reason, Steps steps) {
  return WithSteps(Fail(ErrorKind::kOther, "not-yet", std::move(reason)), std::move(steps));
}

Status Membership::Repeat(const Attempt& attempt, bool with_survey) {
  waiter_.Restart();
  bool was_unhealthy = false;
  for (bool is_first = true;; is_first = false) {
    const auto cluster = with_survey ? watcher_.Survey() : watcher_.AskLeader();
    const Result<bool> is_done = cluster ? attempt(*cluster) : Fail(cluster.error());
    if (is_done == true) return {};
    if (is_done) {
      if (!is_first) RETURN_IF_ERROR(waiter_.Wait("waiting for the cluster to apply the change"));
      continue;
    }
    const Error& error = is_done.error();
    if (IsAccessError(error)) return ExplainAccess(error);
    if (cluster && error.kind != ErrorKind::kOther) return Fail(error);
    // The shorter limit counts from the first refusal, not from the wait for another machine.
    const bool is_unhealthy = error.code == kUnhealthy;
    if (is_unhealthy && !was_unhealthy) waiter_.Restart();
    was_unhealthy = is_unhealthy;
    Status waited =
        waiter_.Wait(error.message, is_unhealthy ? std::optional(kToBecomeHealthy) : std::nullopt);
    if (waited) continue;
    waited.error().steps = error.steps;
    if (!cluster) {
      waited.error().steps = {{.command = RescueCommand("diagnose"), .action = Action::kDiagnose}};
    }
    return waited;
  }
}

Status Membership::WaitForTurn() {
  using Clock = std::chrono::steady_clock;
  Clock::time_point last_joining = Clock::now();
  const auto attempt = [&](const Cluster& cluster) -> Result<bool> {
    // The operator may have taken a long time to answer.
    const auto has_changed = [&](const ClusterMember& each) {
      if (each.member.id == old_id()) {
        return !plan_.was_serving && !each.member.is_learner && cluster.FollowsLeader(each);
      }
      return HaveCommonUrl(each.member.peer_urls, plan_.peer_urls);
    };
    if (std::ranges::any_of(cluster.members, has_changed)) {
      return Fail(ErrorKind::kRefused, "plan-stale",
                  "rejoin: this member has come back online since the plan was made",
                  "run the same command again to check the member's health");
    }
    causes::RejoinFacts facts = GatherFacts(local_, cluster, cluster.Find(old_id()));
    facts.rejoin.clear();
    Status allowed = causes::MayRejoin(facts);
    if (allowed && plan_.corrupt_voters.contains(cluster.leader_id)) {
      return Fail(ErrorKind::kRefused, "plan-stale",
                  "rejoin: a corrupt member has become the leader since the plan was made",
                  "run the same command again to see how to replace that leader");
    }
    if (allowed) return true;
    if (allowed.error().code != causes::kMemberInTheWay) return Fail(allowed.error());
    const auto is_joining = [](const causes::ClusterPeer& other) {
      return other.member.name.empty() ||
             (other.member.is_learner && !other.follows_leader.is_yes());
    };
    if (std::ranges::any_of(facts.others, is_joining)) last_joining = Clock::now();
    Error& refusal = allowed.error();
    if (Clock::now() - last_joining < kToBePromoted) {
      return NotYet("waiting for another member to join; " + refusal.hint, refusal.steps);
    }
    refusal.steps.push_back({.command = local_.command, .action = Action::kRejoin});
    return Fail(std::move(refusal));
  };
  return Repeat(attempt, /*with_survey=*/true);
}

Status Membership::DisarmFormerMembers(const Cluster& cluster) {
  const std::string& leader = cluster.leader().endpoint;
  ASSIGN_OR_RETURN(const auto alarms, client_.ListAlarms(leader));
  for (const etcd::Alarm& alarm : alarms) {
    if (alarm.type != etcd::AlarmType::kCorrupt || alarm.member_id == 0) continue;
    if (cluster.Find(alarm.member_id) != nullptr) continue;
    waiter_.Say("disarming the CORRUPT alarm of the removed member");
    RETURN_IF_ERROR(client_.Disarm(leader, alarm));
  }
  return {};
}

Result<bool> Membership::RequestRemoval(const Cluster& cluster, std::uint64_t id) {
  const std::string& leader = cluster.leader().endpoint;
  if (cluster.leader_id != id) return AskAgain(client_.RemoveMember(leader, id));
  const auto successor = std::ranges::find_if(plan_.voters, [&](const raftlog::Member& voter) {
    return cluster.Find(voter.id) != nullptr && !plan_.corrupt_voters.contains(voter.id);
  });
  if (successor == plan_.voters.end()) return NotYet("no healthy member can take over as leader");
  return AskAgain(client_.MoveLeader(leader, successor->id));
}

Status Membership::RemoveOldMember() {
  if (plan_.listed) waiter_.Say("removing the old member from the cluster");
  return Repeat([&](const Cluster& cluster) -> Result<bool> {
    if (cluster.Find(old_id()) != nullptr) return RequestRemoval(cluster, old_id());
    RETURN_IF_ERROR(DisarmFormerMembers(cluster));
    return true;
  });
}

Error Membership::ExplainRefusedAddition(const Cluster& cluster, const Error& error) const {
  const bool is_full = EtcdSaid(error, "too many learner");
  if (!is_full && error.code != kUnhealthy) return error;
  const causes::RejoinFacts facts = GatherFacts(local_, cluster, nullptr);
  for (ClusterMember each : cluster.members) {
    if (each.member.is_learner != is_full || each.status) continue;
    const std::string name = causes::NameOf(each.member);
    if (is_full) {
      const Step removal = causes::MemberRemovalStep(
          facts, each.member, fmt::format("unless {} is joining right now, remove it", name));
      return NotYet(fmt::format("waiting for {} to join", name), {removal}).error();
    }
    watcher_.AskMember(each);
    if (each.status) continue;
    Error down(ErrorKind::kOther, kUnhealthy,
               fmt::format("this release of etcd adds no member while {0} is down: start {0}, run "
                           "rejoin on its node, or remove it from the cluster",
                           name));
    down.steps = {
        {.sentence = "start etcd on " + name, .action = Action::kStart, .members = {name}}};
    return down;
  }
  return error;
}

Result<std::uint64_t> Membership::AddMember() {
  const bool is_learner = !plan_.adds_voter;
  waiter_.Say(is_learner ? "adding this member as a learner" : "adding this member as a voter");
  std::uint64_t id = 0;
  RETURN_IF_ERROR(Repeat([&](const Cluster& cluster) -> Result<bool> {
    for (const ClusterMember& each : cluster.members) {
      // The old member has been removed, so this one has received nothing yet.
      if (!each.member.name.empty() || !HaveCommonUrl(each.member.peer_urls, plan_.peer_urls))
        continue;
      id = each.member.id;
      return true;
    }
    // A voter counts from the moment that it is added.
    if (!is_learner) {
      ASSIGN_OR_RETURN(const Cluster surveyed, watcher_.Survey());
      if (!HasQuorumWithOneMoreVoter(GatherFacts(local_, surveyed, nullptr))) {
        return NotYet("too few of the other members are up to add a voter");
      }
    }
    const auto asked =
        AskAgain(client_.AddMember(cluster.leader().endpoint, plan_.peer_urls, is_learner));
    return asked ? asked : Fail(ExplainRefusedAddition(cluster, asked.error()));
  }));
  return id;
}

Error Membership::Withdraw(std::uint64_t id, Error reason) {
  waiter_.Say("removing the new member again");
  const Status withdrawn = Repeat([&](const Cluster& cluster) -> Result<bool> {
    if (cluster.Find(id) != nullptr) return RequestRemoval(cluster, id);
    const std::string& leader = cluster.leader().endpoint;
    ASSIGN_OR_RETURN(const auto alarms, client_.ListAlarms(leader));
    const auto alarm = std::ranges::find(alarms, id, &etcd::Alarm::member_id);
    if (alarm == alarms.end()) return true;
    return AskAgain(client_.Disarm(leader, *alarm));
  });
  if (!withdrawn) {
    reason.message +=
        fmt::format("; the new member {} or its alarms may still be in the cluster ({})",
                    raftlog::FormatMemberId(id), withdrawn.error().message);
    reason.steps.push_back({.command = RescueCommand("diagnose"), .action = Action::kDiagnose});
  }
  return reason;
}

}  // namespace rescue::rejoin
