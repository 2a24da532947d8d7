#include "rescue/advice/causes/situation.h"

#include "rescue/advice/causes/data_at_risk.h"
#include "rescue/advice/causes/table.h"

namespace rescue::causes {
namespace {

bool HasOtherClusterId(const Observations& seen, const MemberState& other) {
  return other.cluster_id != 0 && seen.data.cluster_id != 0 &&
         other.cluster_id != seen.data.cluster_id;
}

bool ListsId(const Members& members, std::uint64_t id) {
  return compat::Contains(members, id, &raftlog::Member::id);
}

// Returns whether each of the two lists the other. Without a list, nothing contradicts that.
bool AreInOneCluster(const MemberState& a, const MemberState& b) {
  if (a.members.empty() || b.members.empty()) return true;
  return a.cluster_id == b.cluster_id && FindByAddress(a.members, b.member) != nullptr &&
         FindByAddress(b.members, a.member) != nullptr;
}

}  // namespace

Fact Runs(const MemberState& state) {
  if (state.reach >= Reach::kAlive) return Fact::Yes();
  return state.reach == Reach::kDown ? Fact::No() : Fact::Unknown();
}

std::size_t CountVoters(const Members& members) {
  return static_cast<std::size_t>(std::ranges::count(members, false, &raftlog::Member::is_learner));
}

Situation::Situation(const Observations& observations)
    : Observations(observations),
      name(HasOwnName(self.member) ? NameOf(self.member) : "this node"),
      serves(self.reach == Reach::kHasLeader || process.commits) {
  is_directory_empty = data.state == DataState::kEmpty && access.unmounted.empty();
  if (data.state == DataState::kEmpty && !responds() && MayUseOtherDirectory()) {
    data.state = DataState::kUnknown;
  }
  std::erase_if(others, [&](const MemberState& other) { return !IsRelevant(other); });
  const auto correct_role = [&](raftlog::Member& member) {
    if (compat::Contains(data.hidden_learners, member.id)) member.is_learner = true;
  };
  correct_role(self.member);
  for (MemberState& other : others) correct_role(other.member);
  voters = self.member.is_learner ? 0 : 1;
  for (const MemberState& other : others) {
    const bool is_member = other.member.id != 0 || !data.has_current_members;
    if (is_member && !other.member.is_learner) ++voters;
  }
  home = FindHome();
  for (const MemberState& other : others) GroupOf(other).push_back(other.member);
  better_copy = FindBetterCopy(*this, IsRejoinUnfinished(), home);
  commands.rejoin = GuardReplacement(*this);
}

// --initial-cluster often lists members that were removed long ago, and their machines may have been
// reused. Such an address matters only if a cluster that is related to this member answers there.
bool Situation::IsRelevant(const MemberState& other) const {
  if (other.member.id != 0 || !data.has_current_members || other.is_named) return true;
  if (WasRemovedByRescue(other) && other.reach == Reach::kDown) return !other.is_on_this_machine;
  if (other.reach < (serves ? Reach::kHasLeader : Reach::kNoAnswer)) return false;
  if (!HasOtherClusterId(*this, other) || IsListedBy(other)) return true;
  if (other.reach != Reach::kHasLeader) return false;
  const raftlog::Member* const own_entry = FindByAddress(other.members, other.member);
  return own_entry != nullptr && own_entry->name == other.member.name;
}

// For a member that has a leader, and this member's cluster ID.
bool Situation::IsSeparate(const MemberState& other) const {
  if (other.members.empty() || other.member.is_learner) return false;
  const bool is_alone = data.has_current_members && !data.is_removed && voters == 1 &&
                        !self.member.is_learner && other.member.id == 0;
  if (is_alone) return true;
  if (serves) return self.member.id != 0 && !ListsId(other.members, self.member.id);
  return home != nullptr && !AreInOneCluster(*home, other);
}

Members& Situation::GroupOf(const MemberState& other) {
  if (HasOtherClusterId(*this, other)) return foreign;
  if (other.reach == Reach::kHasLeader) return IsSeparate(other) ? split : leading;
  if (Runs(other).is_yes()) return waiting;
  if (other.reach == Reach::kNoAnswer) return silent;
  // At an address of this machine, there is no other disk to look at.
  if (Runs(other).is_no()) return other.is_on_this_machine ? unreachable : stopped;
  return other.reach == Reach::kUnreachable ? unreachable : not_asked;
}

// A cluster that expects a member at this address is preferred, and then the larger one.
const MemberState* Situation::FindHome() const {
  const auto rank = [&](const MemberState& other) {
    const bool is_own = serves && !HasOtherClusterId(*this, other) && !IsSeparate(other);
    return std::tuple(is_own, IsListedBy(other), CountVoters(other.members), other.is_leader);
  };
  const MemberState* best = nullptr;
  for (const MemberState& other : others) {
    if (other.reach != Reach::kHasLeader) continue;
    // A member that was emptied and bootstrapped again has nothing to lose by joining the restored
    // cluster of its former peers.
    const raftlog::Member* const entry = FindByAddress(other.members, other.member);
    const bool may_join = !serves && has_data() && data.summary.usable() &&
                          data.summary.revision <= 1 && data.summary.unapplied_writes == 0 &&
                          other.member.id != 0 && entry != nullptr &&
                          entry->name == other.member.name;
    if (HasOtherClusterId(*this, other) && !IsListedBy(other) && !may_join) continue;
    if (best == nullptr || rank(other) > rank(*best)) best = &other;
  }
  return best;
}

bool Situation::knows_members() const {
  // The first member of a cluster that has grown lists only itself in --initial-cluster.
  return !others.empty() || (has_data() && self.member.id != 0);
}

std::size_t Situation::CountAvailableVoters() const {
  const auto votes = [&](const raftlog::Member& member) {
    return !member.is_learner && (member.id != 0 || !data.has_current_members);
  };
  const bool counts_self = !self.member.is_learner && !data.is_removed;
  return (counts_self ? 1 : 0) + static_cast<std::size_t>(std::ranges::count_if(waiting, votes));
}

Fact Situation::LacksQuorum() const {
  if (serves || !leading.empty()) return Fact::No();
  if (!has_data()) return Fact::Unknown();
  const std::size_t responding = CountAvailableVoters();
  if (2 * responding > voters) return Fact::No();
  return 2 * (responding + CountVoters(not_asked)) > voters ? Fact::Unknown() : Fact::Yes();
}

bool Situation::IsListedBy(const MemberState& other) const {
  return FindByAddress(other.members, self.member) != nullptr;
}

bool Situation::IsListedAsLearner(const raftlog::Member& member) const {
  const raftlog::Member* const listed = FindByAddress(self.members, member);
  if (listed != nullptr) return listed->is_learner;
  return member.is_learner && !compat::Contains(data.hidden_learners, member.id);
}

const Balance& Situation::WeighAgainst(const MemberState& other) const {
  static const Balance kWithoutData = {.has_more = Fact::No()};
  if (data.state == DataState::kEmpty) return kWithoutData;
  const auto [balance, is_new] = balances_.try_emplace(&other);
  if (is_new) balance->second = Weigh(OwnCopy(*this), other);
  return balance->second;
}

bool Situation::WasRemovedByRescue(const MemberState& other) const {
  return other.member.id == 0 && FindByAddress(data.removed_by_rescue, other.member) != nullptr;
}

bool Situation::IsRejoinUnfinished() const {
  if (access.has_rejoin_guard) return true;
  if (access.rejoin_markers.empty()) return false;
  return data.state == DataState::kEmpty || self.member.is_learner ||
         (has_data() && self.member.id == 0 && !data.corruption.any());
}

const MemberState& Situation::StateOf(const raftlog::Member& member) const {
  return *std::ranges::find(others, member, &MemberState::member);
}

bool Situation::Logs(std::string_view code) const {
  // A member that learns of its removal logs some dozen lines while it shuts down, none of them fatal.
  constexpr std::size_t kLastLines = 80;
  if (log.last_fatal.empty() && code != "member-removed") return DiedOf(code);
  const auto last = std::span(log.lines).last(std::min(log.lines.size(), kLastLines));
  return !FindInLog(RowOf(code), last).empty();
}

bool Situation::DiedOf(std::string_view code) const {
  const std::array last = {log.last_fatal, log.last_before_exit};
  return !FindInLog(RowOf(code), last).empty();
}

bool Situation::WasKilledForMemory() const {
  return !kernel.oom_kill.empty() && log.last_fatal.empty() && !log.was_signalled &&
         !log.has_script_failed;
}

bool Situation::HasInvalidConfiguration() const {
  return !configuration.faults.empty() ||
         (!responds() && DiedOf("configuration-invalid") && !DiedOf("unknown-flag"));
}

bool Situation::MayUseOtherDirectory() const {
  return HasInvalidConfiguration() ||
         (configuration.is_directory_guessed && !ListPossibleDirectories().empty()) ||
         (configuration.has_default_directory && !responds() && DiedOf("unknown-flag"));
}

std::vector<std::string> Situation::ListPossibleDirectories() const {
  std::vector<std::string> paths = search.copies;
  for (const OtherCopy& copy : copies) {
    std::erase(paths, copy.path);
    std::erase(paths, ParentPath(copy.path));
  }
  return paths;
}

bool Situation::WouldStartEmpty() const {
  if (responds() || is_copy || IsRejoinUnfinished()) return false;
  if (!access.missing_wal.text.empty()) return true;
  const bool may_be_elsewhere = MayUseOtherDirectory() && !ListPossibleDirectories().empty();
  // A working cluster turns away a member that claims to be new, unless that does not ask.
  return is_directory_empty && !may_be_elsewhere &&
         (home == nullptr || configuration.lists_only_itself);
}

std::string Situation::Failing(std::string_view running) const {
  return fmt::format("etcd on {} {}", name, serves ? running : "cannot start");
}

Members Joined(std::initializer_list<Members> lists) {
  Members all;
  for (const Members& list : lists) std::ranges::copy(list, std::back_inserter(all));
  return all;
}

std::string Release(unsigned version) {
  return fmt::format("etcd {}.{}", version / 1000, version % 1000);
}

}  // namespace rescue::causes
