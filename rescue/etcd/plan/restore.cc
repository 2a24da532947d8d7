#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/new_member.h"
#include "rescue/etcd/plan/strategies.h"

namespace rescue::etcd {
namespace {

using NewIds = raftlog::Metadata;

Status NameSurvivor(const PlanOptions& options, raftlog::Member& self) {
  if (!options.name.empty()) self.name = options.name;
  if (!options.peer_urls.empty()) {
    ASSIGN_OR_RETURN(self.peer_urls, CheckPeerUrls(options.peer_urls));
  }
  self.is_learner = false;
  if (!self.peer_urls.empty()) return {};
  return Fail(ErrorKind::kUsage, "no-peer-url",
              "cannot restore: the survivor's peer URL was not found in its data",
              Offer("[add <--peer-url> with the value of etcd's --initial-advertise-peer-urls on "
                    "this node]"));
}

Result<NewIds> ChooseIds(const PlanOptions& options, const Identity& identity,
                         const raftlog::Member& self) {
  if (!options.keep_ids) {
    if (options.token.empty()) {
      return Fail(ErrorKind::kUsage, "no-token",
                  "cannot restore: new cluster and member IDs require a cluster token",
                  Offer("[add <--initial-cluster-token>]"));
    }
    const std::uint64_t member = DeriveMemberId(self.peer_urls, options.token);
    return NewIds{member, DeriveClusterId({member})};
  }
  if (!options.token.empty()) {
    return Fail(ErrorKind::kUsage, "not-for-strategy",
                "the IDs cannot be kept if a cluster token is given",
                Offer("[use either <--keep-ids> or <--initial-cluster-token>]"));
  }
  if (identity.cluster_id == 0 || self.id == 0) {
    return Unsuitable(Strategy::kRestore, "ids-unknown",
                      "the cluster and member IDs cannot be kept, because they are stored only in "
                      "this member's own WAL",
                      Offer("[restore without <--keep-ids>]"));
  }
  return NewIds{self.id, identity.cluster_id};
}

std::vector<std::uint64_t> RemovedAfter(const PlanOptions& options, const Identity& identity) {
  // Under new IDs nobody of before can talk to the cluster anyway.
  if (!options.keep_ids) return {};
  std::vector<std::uint64_t> removed = identity.removed;
  for (const auto& other : identity.others) removed.push_back(other.id);
  std::erase(removed, identity.self.id);
  std::sort(removed.begin(), removed.end());
  return removed;
}

// The backend says where the new history starts.
struct Base {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  // A backend that has applied nothing yet starts at entry 1 all the same: a joining member must
  // find a snapshot. Entries carried after it move up by this much.
  std::uint64_t shift = 0;
};

std::uint64_t TermAt(const Findings& findings, std::uint64_t index) {
  if (findings.backend->term != 0) return findings.backend->term;
  if (findings.log) {
    if (const auto* entry = findings.log->Find(index)) return entry->term;
    for (const auto& mark : findings.log->marks) {
      if (mark.index == index && mark.term != 0) return mark.term;
    }
  }
  for (const auto& snap : findings.snaps) {
    if (snap.metadata.index <= index) return snap.metadata.term;
  }
  return 1;
}

Base ChooseBase(const Findings& findings) {
  const std::uint64_t ci = findings.ConsistentIndex();
  if (ci == 0) return {1, 1, 1};
  return {ci, TermAt(findings, ci), 0};
}

void AddMetaChanges(const Findings& findings, const Base& base, const NewIds& ids,
                    bolt::TransactionRequest& request) {
  if (findings.backend->conf_state) {
    // As Go writes raftpb.ConfState.
    const std::string text = fmt::format(R"({{"voters":[{}],"auto_leave":false}})", ids.node_id);
    SetKey(request, "meta", AsBytes("confState"), AsBytes(text));
  }
  if (base.shift != 0) {
    SetKey(request, "meta", AsBytes("consistent_index"), BytesOf(ub64(base.index)));
  }
  // Also when only the log, which is not kept, says that it was ended.
  if (!findings.backend->downgrade.empty() &&
      (findings.DowngradeTarget().empty() || DowngradeIsOver(findings))) {
    SetKey(request, "cluster", AsBytes("downgrade"), std::nullopt);
  }
}

raftlog::FreshLog DescribeLog(const Findings& findings, const Plan& plan,
                              const NewSnapshot& snapshot, const NewIds& ids,
                              const CarriedTail& carried) {
  raftlog::FreshLog log;
  log.metadata = ids;
  log.mark = MarkFor(snapshot, findings);
  log.first_state = raftlog::HardState{log.mark->term, ids.node_id, log.mark->index};
  raftlog::HardState last = *log.first_state;
  if (carried.entries > 0) {
    last.commit += carried.entries;
    last.term = std::max(last.term, findings.log->Find(carried.through)->term);
  }
  if (findings.log && findings.log->hard_state) {
    last.term = std::max(last.term, findings.log->hard_state->term);
  }
  if (plan.wal.bumps_term) last.term = BumpedTerm(last.term, plan.database.revision_after);
  if (last != *log.first_state) log.last_state = last;
  if (findings.log) {
    log.wire_form = findings.log->wire_form;
  } else if (findings.MinorVersion() >= 3007) {
    log.wire_form = raftlog::WireForm::kEtcd37;
  }
  return log;
}

void AppendRequests(std::vector<Bytes> requests, NewMember& member) {
  if (requests.empty()) return;
  raftlog::HardState last = member.log.last_state.value_or(*member.log.first_state);
  for (Bytes& request : requests) {
    member.appended.push_back(
        {last.term, ++last.commit, raftlog::EntryType::kNormal, std::move(request)});
  }
  member.log.last_state = last;
  member.plan.wal.commit_after = last.commit;
  member.plan.wal.appended_entries = member.appended.size();
}

// Only a compacted copy, or a defragmented database, has no free page.
bool IsCompactedAlready(const Findings& findings) {
  const Backend& backend = *findings.backend;
  return findings.check && findings.check->free == 0 && backend.compacted >= backend.latest.main &&
         backend.alarms.empty() && findings.NextAlarm() == nullptr;
}

bool NothingToRestore(const Findings& findings, const PlanOptions& options,
                      const Identity& identity) {
  if (findings.received_index || options.bump() != 0 || LogIsForeign(findings)) return false;
  if (!findings.amends.empty() || !findings.recovery.cause.empty() ||
      !findings.newer_past.empty()) {
    return false;
  }
  const bool damaged =
      findings.check && (findings.check->problem_count + findings.check->unreadable_count > 0 ||
                         findings.ChangedRevisions() > 0);
  const bool renames = !options.name.empty() && options.name != identity.self.name;
  const bool moves = !options.peer_urls.empty() && options.peer_urls != identity.self.peer_urls;
  const bool alarms = options.clear_alarms &&
                      (!findings.backend->alarms.empty() || findings.NextAlarm() != nullptr);
  const bool compacts = options.compact && !IsCompactedAlready(findings);
  if (damaged || renames || moves || alarms || compacts) return false;
  for (const BootRule rule : RulesToCheck(findings)) {
    if (!SimulateBoot(findings, rule).leads_alone) return false;
  }
  return SimulateNextStart(findings).leads_alone;
}

void WarnOfNewMember(const PlanOptions& options, const CarriedTail& carried, Plan& plan) {
  if (!options.keep_ids) {
    plan.AddNote(
        Offer("the restore sets a new cluster ID[ {}] and member ID[ {} (cluster token {})], so "
              "the old members cannot rejoin with their data",
              Hex16(plan.cluster.id), Hex16(plan.cluster.survivor.id), plan.cluster.token));
  }
  if (carried.emptied > 0) {
    plan.AddNote(fmt::format(
        "{} copied to the new WAL as {} changed the old membership{}",
        Plural(carried.emptied, "# entry is", "# entries are"),
        Plural(carried.emptied, "an empty entry, because it", "empty entries, because they"),
        options.clear_alarms ? " or raised an alarm" : ""));
  }
  if (plan.cluster.survivor.name.empty()) {
    plan.warnings.emplace_back(
        "the survivor's name is unknown; etcd sets it from its --name flag at startup");
  }
}

// Who the new member is, before anything is made of it.
struct Named {
  Identity identity;
  raftlog::Member self;  // still with its former ID
  NewIds ids;
};

Result<Named> NameMember(const Findings& findings, const PlanOptions& options) {
  RETURN_IF_ERROR(NeedBackend(findings, Strategy::kRestore));
  if (findings.log) RETURN_IF_ERROR(NeedUsableTail(findings, options));
  Named named;
  ASSIGN_OR_RETURN(named.identity, Identify(findings, options.name));
  named.self = named.identity.self;
  if (named.identity.self_removed) {
    RETURN_IF_ERROR(
        NeedAccepted(options, "survivor-removed",
                     fmt::format("member {} was removed, and its cluster continued without it",
                                 Hex16(named.self.id))));
  }
  RETURN_IF_ERROR(NameSurvivor(options, named.self));
  ASSIGN_OR_RETURN(named.ids, ChooseIds(options, named.identity, named.self));
  return named;
}

Plan FormerMember(const Findings& findings, const Named& named) {
  Plan plan(Strategy::kRestore, {{Kept::Source::kDatabase}, Loss::Nothing(), AssessRisk(findings)});
  plan.facts.risk.AddListedMembers(named.identity.others);
  plan.cluster.former_id = named.identity.cluster_id;
  plan.cluster.former_member_id = named.identity.self.id;
  plan.cluster.survivor = named.self;
  plan.wal.commit_before = findings.CommitIndex();
  return plan;
}

Result<NewMember> MakeMember(const FileView& data, const Findings& findings,
                             const PlanOptions& options, const Named& named) {
  const auto& [identity, self, ids] = named;
  NewMember member(FormerMember(findings, named));
  Plan& plan = member.plan;
  plan.cluster.survivor.id = ids.node_id;
  plan.cluster.id = ids.cluster_id;
  plan.cluster.token = options.keep_ids ? "" : options.token;
  plan.cluster.removed = identity.others;
  plan.cluster.promotes_survivor = identity.self.is_learner;
  plan.cluster.ends_downgrade = DowngradeIsOver(findings);

  const Base base = ChooseBase(findings);
  CarryOptions& carry = member.carry;
  carry.commit = options.commit;
  carry.shift = base.shift;
  carry.first_term = base.term;
  carry.without_alarms = options.clear_alarms;
  const std::string rejected_v2 = FindRejectedV2Data(findings, StartingRule(findings));
  carry.without_v2 = StartingRule(findings) != BootRule::kStoreV2;
  if (options.keep_ids) carry.self = ids.node_id;
  const CarriedTail carried = FindTail(findings, carry);
  member.through = carried.through;
  member.tail_bytes = carried.bytes;
  plan.facts.loss = carried.loss;
  plan.facts.causes = carried.causes;
  if (LogIsForeign(findings)) {
    plan.wal.drops_entries_after = 0;
  } else if (carried.through < findings.LastIndex()) {
    plan.wal.drops_entries_after = carried.through;
  }
  if (!rejected_v2.empty()) {
    plan.warnings.push_back(
        fmt::format("this node is configured to run {}, which would exit because {}. The plan "
                    "drops the v2 data; to keep it, configure the node to run {} and plan again",
                    findings.StartingRelease(), rejected_v2, findings.Release()));
  }
  plan.wal.carried_entries = plan.wal.tail_entries = carried.entries;
  plan.wal.commit_after = base.index + carried.entries;
  if (findings.log) plan.wal.cut_bytes = findings.log->end.cut_bytes();
  AddV2Loss(findings, plan.facts);

  ASSIGN_OR_RETURN(const auto tail,
                   BeginCompaction(data, findings, options, carried.through, plan));
  carry.replaced = plan.wal.replaced_entries;
  if (tail.needs_alarm) carry.without_alarms = false;
  bolt::TransactionRequest request;
  AddDatabaseState(findings, plan, request);
  const std::vector<std::uint64_t> removed = RemovedAfter(options, identity);
  AddMembership({plan.cluster.survivor}, removed, request);
  AddMetaChanges(findings, base, ids, request);
  RETURN_IF_ERROR(AddRaise(data, findings, options, plan, request));
  AddCompactionMarks(plan, request);
  carry.renumbering = plan.wal.renumbering;
  AddAlarmChanges(findings, options, tail.needs_alarm, plan, request);
  ASSIGN_OR_RETURN(member.backend, PlanBackend(data, findings, request, plan));

  NewSnapshot& snapshot = member.snapshot;
  snapshot.metadata.index = base.index;
  snapshot.metadata.term = base.term;
  snapshot.metadata.conf_state.voters = {ids.node_id};
  snapshot.store.members[ids.node_id] = plan.cluster.survivor;
  snapshot.store.removed = {removed.begin(), removed.end()};
  snapshot.store.cluster_version = findings.ClusterVersion();
  member.log = DescribeLog(findings, plan, snapshot, ids, carried);
  // The new WAL begins after the alarm, unless the database keeps that.
  if (tail.needs_alarm) AppendRequests(DisarmRequests(tail), member);
  AppendRequests(CompactionRequests(tail, plan.database.revision_after), member);
  WarnOfNewMember(options, carried, plan);
  ExplainState(findings, options, plan);
  return member;
}

}  // namespace

Result<NewMember> PlanNewMember(const FileView& data, const Findings& findings,
                                const PlanOptions& options) {
  RETURN_IF_ERROR(NeedKnownVersion(findings, options));
  ASSIGN_OR_RETURN(const Named named, NameMember(findings, options));
  return MakeMember(data, findings, options, named);
}

Status WriteNewLog(const FileView& data, const Findings& findings, const NewMember& member,
                   const raftlog::TakeBytes& take) {
  if (member.plan.wal.carried_entries == 0) return raftlog::StreamFreshLog(member.log, {}, take);
  TailReader tail(data, findings, member.carry, member.through);
  auto appended = member.appended.begin();
  const auto next = [&]() -> Result<std::optional<raftlog::Entry>> {
    auto entry = tail.Next();
    if (!entry || *entry || appended == member.appended.end()) return entry;
    return *appended++;
  };
  return raftlog::StreamFreshLog(member.log, next, take);
}

Result<Plan> PlanRestore(const FileView& data, const Findings& findings,
                         const PlanOptions& options) {
  ASSIGN_OR_RETURN(const Named named, NameMember(findings, options));
  // The token was given, and this is what it leads to: the same plan was applied before.
  const bool has_ids = findings.log && findings.log->metadata == named.ids;
  if (NothingToRestore(findings, options, named.identity) &&
      (options.keep_ids || options.token_is_random || has_ids)) {
    Plan plan = FormerMember(findings, named);
    plan.cluster.id = named.identity.cluster_id;
    plan.database.revision_before = plan.database.revision_after = findings.backend->latest.main;
    MarkUnchanged(plan);
    return plan;
  }
  ASSIGN_OR_RETURN(NewMember member, MakeMember(data, findings, options, named));
  RETURN_IF_ERROR(PlanSwap(data, findings, options, member));
  return std::move(member.plan);
}

}  // namespace rescue::etcd
