#include "rescue/rejoin/membership.h"

#include "rescue/rejoin/local_etcd.h"
#include "rescue/report/steps.h"

namespace rescue::rejoin {
namespace {

// etcd refuses changes until its connections to the other members are 5 s old. If it still refuses
// after this time, another member is down.
constexpr std::chrono::seconds kToBecomeHealthy{45};
constexpr std::string_view kUnhealthy = "cluster-unhealthy";

std::unexpected<Error> NotYet(std::string reason) {
  return Fail(ErrorKind::kOther, "not-yet", std::move(reason));
}

Result<bool> AskAgain(const Status& sent) {
  if (sent) return false;
  if (!EtcdSaid(sent.error(), "unhealthy cluster")) return Fail(sent.error());
  return Fail(ErrorKind::kOther, kUnhealthy,
              "etcd accepts no new member until it has been connected to the other voters for 5 s; "
              "if a voter is down, start it or run rejoin on its node");
}

Status CheckTurn(const Cluster& cluster, const std::vector<std::string>& own_urls) {
  for (const ClusterMember& each : cluster.members) {
    if (!each.member.is_learner || SharesUrl(each.member.peer_urls, own_urls)) continue;
    return NotYet(
        fmt::format("waiting for {} to join; if it will never start, run: etcdctl member remove {}",
                    report::NameOf(each.member), raftlog::FormatMemberId(each.member.id)));
  }
  return {};
}

Result<ClusterMember> FindNewMember(const Cluster& cluster, std::uint64_t id) {
  if (const ClusterMember* const found = cluster.Find(id)) return *found;
  return Fail(ErrorKind::kRefused, "plan-stale",
              "rejoin: the new member has been removed from the cluster",
              "find out who or what removed the new member, then run the same command again");
}

// Returns the size of the database, or of the snapshot that is being received.
std::uint64_t ReceivedBytes(const FileView& data) {
  std::uint64_t largest = 0;
  for (const auto& entry :
       data.List(etcd::kSnapDirectory).value_or(std::vector<DirectoryEntry>())) {
    const auto file = data.Stat(JoinPath(etcd::kSnapDirectory, entry.name));
    if (file) largest = std::max(largest, file->size);
  }
  return largest;
}

}  // namespace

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
    RETURN_IF_ERROR(
        waiter_.Wait(error.message, is_unhealthy ? std::optional(kToBecomeHealthy) : std::nullopt));
  }
}

Status Membership::WaitForTurn() {
  return Repeat(
      [&](const Cluster& cluster) -> Result<bool> {
        RETURN_IF_ERROR(CheckTurn(cluster, plan_.peer_urls));
        // The operator may have taken a long time to answer.
        const auto has_changed = [&](const ClusterMember& each) {
          if (each.member.id == old_id()) {
            return !plan_.was_serving && !each.member.is_learner && cluster.FollowsLeader(each);
          }
          return !each.member.is_learner && SharesUrl(each.member.peer_urls, plan_.peer_urls);
        };
        if (std::ranges::any_of(cluster.members, has_changed)) {
          return Fail(ErrorKind::kRefused, "plan-stale",
                      "rejoin: this member has come back online since the plan was made",
                      "run the same command again to check the member's health");
        }
        RETURN_IF_ERROR(CheckQuorum(cluster, old_id()));
        return true;
      },
      /*with_survey=*/true);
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

Status Membership::RemoveOldMember() {
  if (plan_.listed) waiter_.Say("removing the old member from the cluster");
  return Repeat([&](const Cluster& cluster) -> Result<bool> {
    const std::string& leader = cluster.leader().endpoint;
    if (cluster.Find(old_id()) == nullptr) {
      RETURN_IF_ERROR(DisarmFormerMembers(cluster));
      return true;
    }
    if (cluster.leader_id != old_id()) return AskAgain(client_.RemoveMember(leader, old_id()));
    const auto successor = std::ranges::find_if(plan_.voters, [&](const raftlog::Member& voter) {
      return cluster.Find(voter.id) != nullptr && !plan_.corrupt_voters.contains(voter.id);
    });
    if (successor == plan_.voters.end()) return NotYet("no healthy member can take over as leader");
    return AskAgain(client_.MoveLeader(leader, successor->id));
  });
}

Result<std::uint64_t> Membership::AddLearner() {
  waiter_.Say("adding this member as a learner");
  std::uint64_t id = 0;
  RETURN_IF_ERROR(Repeat([&](const Cluster& cluster) -> Result<bool> {
    for (const ClusterMember& each : cluster.members) {
      // A learner that was listed before has been removed, so this one has received nothing yet.
      if (!each.member.is_learner || !SharesUrl(each.member.peer_urls, plan_.peer_urls)) continue;
      id = each.member.id;
      return true;
    }
    RETURN_IF_ERROR(CheckTurn(cluster, plan_.peer_urls));
    return AskAgain(client_.AddLearner(cluster.leader().endpoint, plan_.peer_urls));
  }));
  return id;
}

Status Membership::WaitUntilCaughtUp(std::uint64_t id, const datadir::Target& target) {
  waiter_.Say("waiting for etcd to start and catch up");
  std::optional<MemberStatus> goal;  // the leader's state when the member first responded
  std::uint64_t most_bytes = 0;
  std::uint64_t most_applied = 0;
  const auto note = [&](std::uint64_t now, std::uint64_t& most) {
    if (now > most) waiter_.Restart();
    most = std::max(most, now);
  };
  return Repeat([&](const Cluster& cluster) -> Result<bool> {
    ASSIGN_OR_RETURN(ClusterMember own, FindNewMember(cluster, id));
    const MemberStatus& leader = *cluster.leader().status;
    const std::uint64_t bytes = ReceivedBytes(*target.data);
    note(bytes, most_bytes);
    if (datadir::IsLocked(target.places).is_no()) {
      return NotYet("etcd is not running: " + HowToStart(target));
    }
    // etcd serves clients only after it has applied the entry that publishes its client URLs.
    if (!own.status && !own.member.client_urls.empty()) watcher_.AskMember(own);
    if (own.error && own.error->code != http::failure::kTimeout) return Fail(*own.error);
    if (!own.status) {
      return NotYet(fmt::format("etcd is running, and has received {} of the leader's {} database",
                                FormatSize(std::min(bytes, leader.db_size)),
                                FormatSize(leader.db_size)));
    }
    if (!goal) goal = leader;
    note(own.status->applied_index, most_applied);
    if (own.status->applied_index >= goal->commit_index && own.status->revision >= goal->revision) {
      return true;
    }
    return NotYet(fmt::format("etcd has applied {} of {} Raft entries, and is at revision {} of {}",
                              own.status->applied_index, goal->commit_index, own.status->revision,
                              goal->revision));
  });
}

Status Membership::Promote(std::uint64_t id) {
  waiter_.Say("promoting it to a voter");
  return Repeat([&](const Cluster& cluster) -> Result<bool> {
    ASSIGN_OR_RETURN(ClusterMember own, FindNewMember(cluster, id));
    if (!own.member.is_learner) return true;
    // etcd would promote a learner that has just died, and a cluster of one would lose its quorum.
    watcher_.AskMember(own);
    if (own.error) return Fail(*own.error);
    return AskAgain(client_.PromoteMember(cluster.leader().endpoint, id));
  });
}

Result<std::size_t> Membership::Verify(std::uint64_t id) {
  waiter_.Say("comparing the new member's hash with the leader's");
  std::size_t voters = 0;
  RETURN_IF_ERROR(Repeat([&](const Cluster& cluster) -> Result<bool> {
    ASSIGN_OR_RETURN(ClusterMember own, FindNewMember(cluster, id));
    if (!own.status) watcher_.AskMember(own);
    if (own.error) return Fail(*own.error);
    ClusterMember reference = cluster.leader();
    voters = 0;
    for (const ClusterMember& each : cluster.members) {
      if (each.member.is_learner) continue;
      ++voters;
      // The new member may have been elected in the meantime.
      if (each.member.id == id || (reference.member.id != id && reference.status)) continue;
      reference = each;
      watcher_.AskMember(reference);
    }
    if (reference.member.id == id || !reference.status) return NotYet("no other voter responds");
    ASSIGN_OR_RETURN(const bool matches, watcher_.HashesMatch(own.endpoint, reference.endpoint));
    if (matches) return true;
    return Fail(ErrorKind::kVerificationFailed, "hash-mismatch",
                fmt::format("rejoin: the new member's hash differs from that of {}",
                            report::NameOf(reference.member)),
                "one of the two members is corrupt: `etcdctl endpoint hashkv --cluster` shows "
                "which members agree. Run rejoin on the member whose hash differs");
  }));
  return voters;
}

}  // namespace rescue::rejoin
