#include "rescue/etcd/plan/other_voters.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/wal_tail.h"

namespace rescue::etcd {
namespace {

using Voters = std::map<std::uint64_t, raftlog::Member>;

// Returns the voters at the end of the WAL, or nullopt if a membership change may be missing.
std::optional<Voters> FindLastVoters(const Findings& findings) {
  Voters voters;
  if (auto state = Replay(findings, RuleFor(findings), findings.LastIndex())) {
    for (const std::uint64_t id : state->voters) voters[id] = state->store.members[id];
    return voters;
  }
  // etcd cannot start, for example because its Raft snapshot is missing or newer than the database.
  // The database and the WAL may still hold the whole history.
  if (!WhyNotCarried(findings).empty() || WalHasLostWrites(findings)) return std::nullopt;
  const std::uint64_t applied = findings.ConsistentIndex();
  const auto identity = Identify(findings, "");
  if (!identity || identity->self_removed || identity->self.is_learner ||
      applied + findings.tail.entries < std::max(findings.LastIndex(), findings.CommitIndex()) ||
      (applied == 0 ? BeganWithARestore(*findings.log) : !IsMemberOfBackend(findings))) {
    return std::nullopt;
  }
  voters[identity->self.id] = identity->self;
  // Learners count, because some versions do not record a promotion in the database.
  for (const raftlog::Member& other : identity->others) voters[other.id] = other;
  return voters;
}

// Returns whether every quorum has included this member, as it does with one or two voters. That must
// also hold without the membership changes that are not known to be committed.
bool IsInEveryQuorum(const Findings& findings, Voters voters) {
  const std::uint64_t self = findings.log->metadata.node_id;
  for (const ConfChangeAt& at : findings.conf_changes) {
    if (at.index <= std::max(findings.CommitIndex(), findings.ConsistentIndex())) continue;
    if (!at.change) return false;
    if (at.change->type == raftlog::ConfChangeType::kUpdateNode) continue;
    if (at.change->id == self) return false;
    if (at.change->type != raftlog::ConfChangeType::kAddLearnerNode)
      voters.try_emplace(at.change->id);
  }
  return voters.contains(self) && voters.size() <= 2;
}

}  // namespace

std::optional<std::vector<raftlog::Member>> OthersThatCouldGoOn(const Findings& findings) {
  const auto voters = FindLastVoters(findings);
  if (!voters) return std::nullopt;
  std::vector<raftlog::Member> others;
  if (IsInEveryQuorum(findings, *voters)) return others;
  for (const auto& [id, member] : *voters) {
    if (id != findings.log->metadata.node_id) others.push_back(member);
  }
  if (others.empty()) others.emplace_back();
  std::ranges::stable_sort(others, {}, &raftlog::Member::name);
  return others;
}

bool OthersMayHaveContinued(const Findings& findings) {
  const auto others = OthersThatCouldGoOn(findings);
  return !others || !others->empty();
}

}  // namespace rescue::etcd
