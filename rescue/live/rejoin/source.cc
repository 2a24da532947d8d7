#include "rescue/live/rejoin/source.h"

#include "rescue/common/base/step_list.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/live/cluster/member_hashes.h"

namespace rescue::rejoin {
namespace {

// Voters with equal hashes.
using VoterGroup = std::vector<const ClusterMember*>;

Status AddToGroup(const ClusterWatcher& watcher, const ClusterMember& voter,
                  std::vector<VoterGroup>& groups) {
  for (VoterGroup& group : groups) {
    ASSIGN_OR_RETURN(const bool matches,
                     watcher.HashesMatch(group.front()->endpoint, voter.endpoint));
    if (!matches) continue;
    group.push_back(&voter);
    return {};
  }
  groups.push_back({&voter});
  return {};
}

// If the leader is in any group, it is the first voter of the first one.
std::vector<VoterGroup> GroupByHash(const Cluster& cluster, const ClusterWatcher& watcher,
                                    EtcdClient& client, Plan& plan) {
  std::vector<raftlog::Member> voters = plan.voters;
  std::ranges::stable_partition(voters, [&](const auto& it) { return it.id == cluster.leader_id; });
  std::vector<VoterGroup> groups;
  for (const raftlog::Member& member : voters) {
    const ClusterMember* const found = cluster.Find(member.id);
    // Voters whose pages are not intact have their own warning.
    if (found != nullptr && found->status &&
        (!client.CheckPages(found->endpoint) || AddToGroup(watcher, *found, groups)))
      continue;
    plan.warnings.push_back(fmt::format(
        "the hash of {} could not be compared with that of another voter", causes::NameOf(member)));
  }
  return groups;
}

Result<std::array<LiveRecords, 2>> ReadLiveRecords(EtcdClient& client,
                                                   const std::array<std::string, 2>& endpoints) {
  ASSIGN_OR_RETURN(const MemberStatus status, client.GetStatus(endpoints[0]));
  std::array<LiveRecords, 2> records;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const auto add = [&](std::string_view key, const etcd::KeyState& state) {
      records[i].push_back({.key = etcd::HashOfKey(key),
                            .modified = state.modified & etcd::kMaxIndexedRevision,
                            .created = state.created & etcd::kMaxIndexedRevision,
                            .value = etcd::ChecksumOfValue(state.value)});
    };
    RETURN_IF_ERROR(
        client.ForEachKey(endpoints[i], std::string(1, '\0'), "", status.revision, add));
  }
  return records;
}

// Returns the largest group. Between two of equal size, this member's old data decides if it can.
const VoterGroup* FindIntactGroup(const std::vector<VoterGroup>& groups, const OldData* old_data,
                                  EtcdClient& client) {
  const auto largest = std::ranges::max_element(groups, {}, &VoterGroup::size);
  if (std::ranges::count(groups, largest->size(), &VoterGroup::size) == 1) return &*largest;
  if (groups.size() != 2 || old_data == nullptr || !old_data->findings) return nullptr;
  const auto witness = etcd::ReadKeys(*old_data->files, *old_data->findings);
  if (!witness) return nullptr;
  auto records = ReadLiveRecords(client, {groups[0][0]->endpoint, groups[1][0]->endpoint});
  const auto found = records ? FindConfirmedMember(*std::move(records), *witness) : std::nullopt;
  return found ? &groups[*found] : nullptr;
}

std::string NamesInGroup(const VoterGroup& group) {
  std::vector<raftlog::Member> members;
  std::ranges::transform(group, std::back_inserter(members), &ClusterMember::member);
  return causes::NamesOf(members);
}

std::unexpected<Error> RefuseSource(const VoterGroup& source, const VoterGroup& other,
                                    std::string_view hint, Steps steps) {
  const std::string message =
      fmt::format("rejoin: this member would copy the data of {}, which differs from that of {}",
                  NamesInGroup(source), NamesInGroup(other));
  return WithSteps(Fail(ErrorKind::kRefused, "members-diverged", message, hint), std::move(steps));
}

}  // namespace

std::optional<std::size_t> FindConfirmedMember(std::array<LiveRecords, 2> members,
                                               const etcd::KeyIndex& witness) {
  using Record = etcd::KeyVersion;
  const auto revision = [](const Record& it) -> std::uint64_t { return it.modified; };
  const auto content = [&](const Record& it) { return std::tuple(revision(it), it.key, it.value); };
  for (LiveRecords& records : members) std::ranges::sort(records, {}, content);
  std::array<LiveRecords, 2> own;
  std::array<bool, 2> is_confirmed{};
  for (std::size_t i = 0; i < own.size(); ++i) {
    std::ranges::set_difference(members[i], members[1 - i], std::back_inserter(own[i]), {}, content,
                                content);
    is_confirmed[i] =
        std::ranges::all_of(own[i], [&](const Record& it) { return witness.Contains(it); });
  }
  const bool has_same_revisions = std::ranges::equal(own[0], own[1], {}, revision, revision);
  if (!has_same_revisions || is_confirmed[0] == is_confirmed[1]) return std::nullopt;
  return is_confirmed[0] ? 0 : 1;
}

Status CheckVotersPages(const Machine& machine, const Cluster& cluster, EtcdClient& client,
                        Plan& plan) {
  std::vector<raftlog::Member> intact;
  bool is_leader_corrupt = false;
  for (const raftlog::Member& voter : plan.voters) {
    const Status pages = client.CheckPages(cluster.Find(voter.id)->endpoint);
    if (pages) {
      if (!plan.corrupt_voters.contains(voter.id)) intact.push_back(voter);
      continue;
    }
    Error error = UnreadableVoter(voter, pages.error());
    const bool is_leader = voter.id == cluster.leader_id;
    if (pages.error().kind == ErrorKind::kDataDamaged) {
      plan.corrupt_voters.insert(voter.id);
      plan.warnings.push_back(fmt::format(
          "the database of {} is corrupt: run diagnose there afterwards", causes::NameOf(voter)));
    } else if (is_leader) {
      return Fail(std::move(error));
    } else {
      plan.warnings.push_back(
          fmt::format("the database of {} could not be checked", causes::NameOf(voter)));
    }
    if (!is_leader_corrupt) plan.unreadable_voter = std::move(error);
    is_leader_corrupt = is_leader_corrupt || is_leader;
  }
  if (!plan.unreadable_voter || (!is_leader_corrupt && !intact.empty())) return {};
  Error error = *plan.unreadable_voter;
  error.message += "; this member would copy that data";
  if (!intact.empty()) {
    error.hint =
        fmt::format("make {} the leader, whose pages are intact", causes::NameOf(intact.front()));
    error.steps = causes::HandOverSteps(
        GatherFacts(machine.local, cluster, FindOwnMember(machine.local, cluster)), intact.front());
  }
  return Fail(std::move(error));
}

bool CanSpareVoter(const Cluster& cluster, const Plan& plan) {
  const auto voters = std::ranges::count_if(
      cluster.members, [](const ClusterMember& it) { return !it.member.is_learner; });
  return live::CanSpareVoter(plan.voters.size(), static_cast<std::size_t>(voters));
}

Status CompareVoters(const Machine& machine, const Cluster& cluster, const ClusterWatcher& watcher,
                     EtcdClient& client, const Steps& comparison, Plan& plan) {
  if (plan.voters.size() <= 1) return {};
  const std::vector<VoterGroup> groups = GroupByHash(cluster, watcher, client, plan);
  if (groups.size() <= 1) return {};
  // The data of a learner is only a copy of its leader's.
  const VoterGroup* const intact =
      FindIntactGroup(groups, plan.continues() ? nullptr : &machine.data, client);
  if (intact == nullptr) {
    return RefuseSource(groups[0], groups[1],
                        "find the intact member with `compare`, which lists the keys that differ "
                        "with -v, and follow its steps for keeping that member",
                        comparison);
  }
  for (const VoterGroup& group : groups) {
    if (&group == intact) continue;
    for (const ClusterMember* const voter : group) plan.corrupt_voters.insert(voter->member.id);
    plan.warnings.push_back(
        fmt::format("the data of {} differs: run diagnose there afterwards", NamesInGroup(group)));
  }
  // If this member is the leader, it hands over to an intact voter before it is replaced.
  if (intact == groups.data() || groups[0][0] != &cluster.leader()) return {};
  const raftlog::Member& successor = intact->front()->member;
  const bool is_majority = intact->size() > groups[0].size();
  return RefuseSource(
      groups[0], *intact,
      fmt::format("make {} the leader, because {} with it", causes::NameOf(successor),
                  is_majority ? "most voters agree" : "this member's old data agrees"),
      causes::HandOverSteps(
          GatherFacts(machine.local, cluster, FindOwnMember(machine.local, cluster)), successor));
}

}  // namespace rescue::rejoin
