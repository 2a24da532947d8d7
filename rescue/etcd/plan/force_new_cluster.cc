// Turns one surviving member into a single-member cluster, in place. It keeps its IDs, and every
// write that reached its disk.
//
// The algorithm:
//
//   (a) Treat the whole WAL as committed. etcd's own --force-new-cluster drops the entries above
//       the commit index on disk. That index is written without fsync, so after a crash those
//       entries may have been acknowledged. Raft allows keeping them if the other members never
//       return. Of 20 killed survivors of five versions, etcd's flag lost writes on 6, and this on
//       none.
//   (b) Replay the membership up to the end of the WAL, to learn which members etcd would wait for.
//   (c) Change the database in one transaction: bump the revision if clients may have seen newer
//       data, clear alarms on request, and correct its member list. MakePlan has put the repair of
//       corrupt pages before all of this.
//   (d) Append one configuration change for each member that is removed, and commit it.
//   (e) If a joining member would replay the WAL from entry 1, and so miss what (c) has changed,
//       add a Raft snapshot. The leader then sends it the database instead.
//
// The order of the writes:
//
//   1. New pages of the database, to which no meta page points yet; or a compacted copy beside it.
//   2. An append that makes the WAL fit both states of the database (continue_wal.h).
//   3. The meta page, or the exchange with the copy. The new state of the database now counts.
//   4. The .snap file, which etcd ignores until the WAL names it.
//   5. The last append to the WAL. The survivor now is the only member.
//
// etcd may be started between any two of these. It finds either a member that still waits for the
// others, or the finished result, and another apply continues from there.
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/etcd/plan/continue_wal.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/other_voters.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/strategies.h"

namespace rescue::etcd {
namespace {

// ---- preconditions ----

Status CheckOptions(const PlanOptions& options) {
  if (!options.keep_ids && options.name.empty() &&
      (options.token.empty() || options.token_is_random)) {
    return {};
  }
  return Fail(
      ErrorKind::kUsage, "not-for-strategy",
      "the force-new-cluster strategy cannot change the cluster ID, member ID or member name",
      Offer("[use <--keep-ids>, <--name> and <--initial-cluster-token> only with the restore "
            "strategy]"));
}

// Without a WAL, the data does not say which member this is.
Prose RestoreHint(const Findings& findings) {
  std::string names;
  for (const auto& member : findings.backend->members) {
    if (!member.name.empty()) names += (names.empty() ? "" : " or ") + Printable(member.name, 40);
  }
  return Offer(
      "[use <--strategy> restore with <--name> set to this member's name{}{}; that strategy "
      "creates a new WAL and loses the writes that exist only in the old WAL]",
      names.empty() ? "" : ": ", names);
}

Status CheckLogFits(const Findings& findings, const PlanOptions& options) {
  if (!findings.log) {
    Error error = findings.log_error.value_or(Error{});
    error.hint = RestoreHint(findings);
    return Fail(std::move(error.Within("cannot use the force-new-cluster strategy")));
  }
  if (!LogIsForeign(findings)) return {};
  const std::string message =
      fmt::format("the WAL does not match the database: {}", findings.history->reason);
  // On a database of the same cluster, etcd applies the entries that still fit.
  if (IsMemberOfBackend(findings)) return NeedAccepted(options, "log-foreign", message);
  return Unsuitable(Strategy::kForceNewCluster, "log-foreign", message, RestoreHint(findings));
}

Status NeedNoRejectedV2Data(const Findings& findings) {
  const std::string reason = FindRejectedV2Data(findings, StartingRule(findings));
  if (reason.empty()) return {};
  return Unsuitable(Strategy::kForceNewCluster, "v2-data",
                    fmt::format("this node is configured to run {}, which exits because {}",
                                findings.StartingRelease(), reason),
                    Offer("use the restore strategy[ with <--keep-ids>], which drops the v2 data"));
}

// ---- (a) the entries that are kept ----

// Returns the last of them.
std::uint64_t ChooseKeptEntries(const Findings& findings, CommitLimit limit, Plan& plan) {
  PlanFacts& facts = plan.facts;
  const std::uint64_t through = ChooseEnd(findings, limit, facts.loss, facts.causes);
  if (through < findings.LastIndex()) plan.wal.drops_entries_after = through;
  plan.wal.commit_before = findings.CommitIndex();
  plan.wal.tail_entries = findings.tail.entries - facts.loss.chosen;
  facts.kept.uncommitted_entries = findings.tail.above_commit - facts.loss.chosen;
  if (LogIsForeign(findings)) {
    // Its writes were made for another key space, and their conditions may not hold in this one.
    facts.loss.unknown = true;
    facts.causes.push_back(
        {.kind = LossCause::Kind::kConflictingWal, .evidence = findings.history->reason});
    plan.wal.drops_entries_after = 0;
  }
  return through;
}

// ---- (b) the membership ----

Result<BootState> ReplayAll(const Findings& findings, std::uint64_t through) {
  const std::uint64_t last = findings.LastIndex();
  if (findings.CommitIndex() > last) {
    return Unsuitable(Strategy::kForceNewCluster, "log-ends-before-commit",
                      fmt::format("the WAL ends at entry {}, but entry {} was committed", last,
                                  findings.CommitIndex()),
                      "use the restore strategy, which needs only the database");
  }
  auto state = Replay(findings, RuleFor(findings), through);
  if (!state)
    return Fail(std::move(state.error().Within("cannot use the force-new-cluster strategy")));
  return state;
}

Status CheckSurvivor(const BootState& state, std::uint64_t self) {
  const std::string hint =
      "use the restore strategy, which creates a new cluster from this member's database";
  if (state.store.removed.contains(self)) {
    return Unsuitable(Strategy::kForceNewCluster, "survivor-removed",
                      fmt::format("member {} was removed from its cluster", Hex16(self)), hint);
  }
  if (!state.store.members.contains(self) ||
      (!state.voters.contains(self) && !state.learners.contains(self))) {
    return Unsuitable(Strategy::kForceNewCluster, "survivor-unknown",
                      fmt::format("member {} is missing from its own member list", Hex16(self)),
                      hint);
  }
  return {};
}

// Fills in `cluster`, and returns the survivor as it is listed before the plan.
Result<raftlog::Member> ChooseMembership(const Findings& findings, const PlanOptions& options,
                                         const BootState& state, ClusterChange& cluster) {
  const std::uint64_t self = findings.log->metadata.node_id;
  RETURN_IF_ERROR(CheckSurvivor(state, self));
  auto members = MembersAfter(findings, state);
  raftlog::Member former = members.extract(self).mapped();

  cluster.id = cluster.former_id = findings.log->metadata.cluster_id;
  cluster.former_member_id = self;
  cluster.survivor = former;
  cluster.survivor.is_learner = false;
  cluster.promotes_survivor = state.learners.contains(self);
  if (!options.peer_urls.empty()) {
    ASSIGN_OR_RETURN(cluster.survivor.peer_urls, CheckPeerUrls(options.peer_urls));
  }
  for (auto& [id, member] : members) {
    const bool takes_part = state.voters.contains(id) || state.learners.contains(id);
    (takes_part ? cluster.removed : cluster.strays).push_back(std::move(member));
  }
  // etcd 3.4 has no downgrades.
  cluster.ends_downgrade =
      !cluster.removed.empty() && findings.MinorVersion() >= 3005 && DowngradeIsOver(findings);
  return former;
}

// ---- (c) the database ----

// Returns the changes that a joining member must not miss: all except those to the member list.
Result<bolt::TransactionRequest> ChangeBackend(const FileView& data, const Findings& findings,
                                               const PlanOptions& options,
                                               const CompactionTail& tail, Plan& plan) {
  bolt::TransactionRequest request;
  AddDatabaseState(findings, plan, request);
  PlanOptions raise = options;
  // New members learn of a bump from a snapshot, and there is none before the first applied entry.
  if (findings.ConsistentIndex() == 0) {
    if (raise.bump() != 0 || raise.mark_compacted) {
      return Unsuitable(
          Strategy::kForceNewCluster, "bad-bump",
          "the revision cannot be bumped while the database has applied no WAL entry",
          Offer("use the restore strategy[, or omit <--bump-revision> and <--mark-compacted>]"));
    }
    raise.bump_revision = 0;
  }
  RETURN_IF_ERROR(AddRaise(data, findings, raise, plan, request));
  AddCompactionMarks(plan, request);
  AddAlarmChanges(findings, options, tail.needs_alarm, plan, request);
  return request;
}

// etcd 3.4 and 3.5 trust the member list in the v2 store, and 3.6 the one in the database. If the
// two differ, an upgrade brings back removed members or demotes a voter. A configuration change
// cannot correct that, because etcd checks it against the v2 store.
void AddMembershipFix(const BootState& state, Plan& plan, bolt::TransactionRequest& request) {
  if (state.rule != BootRule::kStoreV2) return;
  const auto set = [&](std::string_view bucket, std::uint64_t id,
                       std::optional<std::string_view> value) {
    SetKey(request, bucket, AsBytes(raftlog::FormatMemberId(id)), value.transform(AsBytes));
  };
  std::vector<std::string> strangers;
  for (const auto& [id, member] : state.backend_store.members) {
    if (state.store.members.contains(id)) continue;
    set("members", id, std::nullopt);
    set("members_removed", id, "removed");
    strangers.push_back(Hex16(id));
  }
  if (!strangers.empty()) {
    plan.warnings.push_back(fmt::format(
        "the database still lists members that are not in the cluster; the plan removes them: {}",
        fmt::join(strangers, ", ")));
  }
  if (state.backend_store.removed.contains(plan.cluster.survivor.id)) {
    set("members_removed", plan.cluster.survivor.id, std::nullopt);
  }
  const auto own = state.backend_store.members.find(plan.cluster.survivor.id);
  const auto& trusted = state.store.members.at(plan.cluster.survivor.id);
  if (own == state.backend_store.members.end() || own->second.is_learner != trusted.is_learner ||
      own->second.peer_urls != trusted.peer_urls) {
    set("members", plan.cluster.survivor.id, raftlog::WriteMemberJson(plan.cluster.survivor));
    plan.warnings.emplace_back(
        "the survivor's member record in the database is outdated; the plan corrects it");
  }
}

// ---- (d) the new entries ----

std::vector<raftlog::Entry> MakeNewEntries(const Plan& plan, const raftlog::Member& former,
                                           const CompactionTail& tail, raftlog::WireForm form) {
  using enum raftlog::ConfChangeType;
  const ClusterChange& cluster = plan.cluster;
  const raftlog::Member& self = cluster.survivor;
  std::vector<raftlog::Entry> entries;
  const auto change = [&](raftlog::ConfChangeType type, std::uint64_t id,
                          std::string_view context) {
    raftlog::Entry& entry = entries.emplace_back();
    entry.type = raftlog::EntryType::kConfChange;
    entry.data = raftlog::EncodeConfChange({0, type, id, ToBytes(AsBytes(context))}, form);
  };
  const auto update = [&](const std::vector<std::string>& urls, bool is_learner) {
    change(kUpdateNode, self.id, raftlog::WriteMemberJson({self.id, "", urls, {}, is_learner}));
  };
  // The promotion comes first, because Raft panics when the last voter is removed.
  if (cluster.promotes_survivor) {
    // When a learner's URL changes, etcd forgets that it is a learner, and refuses to promote it.
    if (!former.is_learner) update(former.peer_urls, /*is_learner=*/true);
    change(kAddNode, self.id, raftlog::WriteMemberContext(self, /*is_promote=*/true));
  }
  for (const raftlog::Member& member : cluster.removed) change(kRemoveNode, member.id, "");
  for (const raftlog::Member& member : cluster.strays) change(kRemoveNode, member.id, "");
  // The new URL comes last, because a removed member may have had it.
  if (self.peer_urls != former.peer_urls) update(self.peer_urls, /*is_learner=*/false);

  if (cluster.ends_downgrade) entries.emplace_back().data = EndOfDowngrade();
  for (Bytes& request : DisarmRequests(tail)) entries.emplace_back().data = std::move(request);
  for (Bytes& request : CompactionRequests(tail, plan.database.revision_after))
    entries.emplace_back().data = std::move(request);
  return entries;
}

// ---- (e) the Raft snapshot ----

Result<bool> JoinerNeedsSnapshot(const FileView& data, const Findings& findings,
                                 const BootState& state, const bolt::TransactionRequest& request) {
  if (state.snapshot_index != 0 || findings.ConsistentIndex() == 0) return false;
  ASSIGN_OR_RETURN(const auto replay,
                   findings.check ? findings.full_replay : ReplayWholeWal(data, findings));
  return !request.buckets.empty() || !findings.recovery.is_lossless() ||
         findings.recovery.gaps.revision != 0 ||
         (replay ? !replay->is_reproducible : JoinerWouldLack(findings, state));
}

Result<NewSnapshot> SnapshotAtBackend(const Findings& findings) {
  const std::uint64_t ci = findings.ConsistentIndex();
  const auto* entry = findings.log->Find(ci);
  if (entry == nullptr) {
    return Unsuitable(Strategy::kForceNewCluster, "nothing-applied",
                      "no WAL entry has been applied to the database yet",
                      "start etcd once, stop it, then run this command again");
  }
  ASSIGN_OR_RETURN(const auto state, Replay(findings, RuleFor(findings), ci));
  NewSnapshot snapshot;
  snapshot.metadata.index = ci;
  snapshot.metadata.term = entry->term;
  snapshot.metadata.conf_state.voters = {state.voters.begin(), state.voters.end()};
  snapshot.metadata.conf_state.learners = {state.learners.begin(), state.learners.end()};
  snapshot.store.members = state.store.members;
  snapshot.store.removed = state.store.removed;
  snapshot.store.cluster_version = findings.ClusterVersion();
  return snapshot;
}

Status AddSnapFile(const FileView& data, const Findings& findings, const NewSnapshot& snapshot,
                   Plan& plan) {
  edit::EditList& edits = plan.edits;
  const std::string path = snapshot.path();
  ASSIGN_OR_RETURN(const bool taken, Exists(data, path));
  // A file with that name must be unreadable. etcd renames such files in the same way.
  if (taken && !plan.compacts_database()) edits.push_back(edit::Rename{path, path + ".broken"});
  std::vector<std::string> others;
  others.reserve(findings.snaps.size());
  for (const auto& snap : findings.snaps) others.push_back(raftlog::FormatSnapName(snap.name));
  ASSIGN_OR_RETURN(auto attributes,
                   AttributesLike(data, kSnapDirectory, others, findings.backend_path, 0644));
  edits.push_back(edit::CreateFile{path, snapshot.Encode(), std::move(attributes)});
  return {};
}

// ---- the plan ----

// The numbers are those at the top of this file.
Status OrderWrites(const FileView& data, const Findings& findings, DatabaseEdits database,
                   const WalContinuation& wal, bool adds_snapshot, Plan& plan) {
  const auto edits = std::back_inserter(plan.edits);
  std::ranges::move(database.prepare, edits);     // 1
  std::ranges::copy(wal.hold_back.edits, edits);  // 2
  std::ranges::move(database.commit, edits);      // 3
  std::optional<raftlog::SnapshotMark> mark;
  if (adds_snapshot) {
    ASSIGN_OR_RETURN(const NewSnapshot snapshot, SnapshotAtBackend(findings));
    RETURN_IF_ERROR(AddSnapFile(data, findings, snapshot, plan));  // 4
    mark = MarkFor(snapshot, findings);
  }
  ASSIGN_OR_RETURN(edit::EditList append, CommitWal(findings, wal, std::move(mark), plan));
  std::ranges::move(append, edits);  // 5
  return {};
}

void WarnAboutWal(const Findings& findings, const PlanOptions& options, Plan& plan) {
  const auto& log = *findings.log;
  const std::uint64_t writes = findings.tail.WritesAfter(plan.wal.commit_before) -
                               findings.tail.WritesAfter(log.last_index() - plan.facts.loss.chosen);
  if (writes > 0 && log.hard_state && log.last_term() < log.hard_state->term &&
      OthersMayHaveContinued(findings)) {
    plan.warnings.push_back(
        Offer("{} in flight during a leader election, and may have been discarded by the new "
              "leader[ (<--commit> known drops such writes)]",
              Plural(writes, "# write was", "# writes were")));
  }
  if (plan.wal.cut_bytes > 0) {
    plan.warnings.push_back(
        fmt::format("the plan removes an incomplete record of {} from the end of the WAL: {}",
                    Plural(plan.wal.cut_bytes, "# byte", "# bytes"), log.end.reason));
  }
  const AlarmAt* const next = findings.NextAlarm();
  if (next != nullptr && !options.clear_alarms &&
      !(plan.database.compaction && next->request.alarm.type == AlarmType::kNoSpace)) {
    plan.AddLastingWarning(
        fmt::format("WAL entry {} raises an alarm when etcd starts: check it with `etcdctl alarm "
                    "list` and clear it with `etcdctl alarm disarm`",
                    next->index));
  }
  if (plan.cluster.promotes_survivor && RuleFor(findings) == BootRule::kStoreV2) {
    plan.warnings.emplace_back(
        "etcd 3.5.0 to 3.5.19 do not record the promotion of a learner in the database: upgrade to "
        "3.5.26 or later before you upgrade to 3.6");
  }
}

Plan LeaveUnchanged(const Findings& findings, Plan plan) {
  MarkUnchanged(plan);
  if (findings.log->end.kind != raftlog::LogEndKind::kClean) {
    plan.warnings.emplace_back(
        "the WAL ends with an incomplete record, which etcd truncates when it starts. The write in "
        "the incomplete record was never acknowledged, unless the disk lost data after an fsync");
  }
  return plan;
}

}  // namespace

Result<Plan> PlanForceNewCluster(const FileView& data, const Findings& findings,
                                 const PlanOptions& options) {
  RETURN_IF_ERROR(CheckOptions(options));
  RETURN_IF_ERROR(NeedBackend(findings, Strategy::kForceNewCluster));
  RETURN_IF_ERROR(CheckLogFits(findings, options));
  RETURN_IF_ERROR(NeedUsableTail(findings, options));
  RETURN_IF_ERROR(NeedNoRejectedV2Data(findings));
  Plan plan(Strategy::kForceNewCluster,
            {{Kept::Source::kDatabase}, Loss::Nothing(), AssessRisk(findings)});

  // (a) and (b)
  const std::uint64_t through = ChooseKeptEntries(findings, options.commit, plan);
  ASSIGN_OR_RETURN(const BootState state, ReplayAll(findings, through));
  ASSIGN_OR_RETURN(const auto former, ChooseMembership(findings, options, state, plan.cluster));

  // (c)
  ASSIGN_OR_RETURN(const auto tail, BeginCompaction(data, findings, options, through, plan));
  ASSIGN_OR_RETURN(auto request, ChangeBackend(data, findings, options, tail, plan));
  ASSIGN_OR_RETURN(const bool adds_snapshot, JoinerNeedsSnapshot(data, findings, state, request));
  AddMembershipFix(state, plan, request);
  ASSIGN_OR_RETURN(const auto commit, PlanBackend(data, findings, request, plan));
  ASSIGN_OR_RETURN(auto database, PlanDatabase(data, findings, options, commit, plan));

  // (d)
  auto entries = MakeNewEntries(plan, former, tail, findings.log->wire_form);
  ASSIGN_OR_RETURN(const auto wal, ContinueWal(data, findings, through, std::move(entries), plan));

  // (e)
  if (adds_snapshot) {
    AddV2Loss(findings, plan.facts);
  } else {
    RETURN_IF_ERROR(KeepNewestSnap(data, findings, database));
  }

  const bool changes_data = !database.commit.empty() || !wal.empty() || !findings.amends.empty() ||
                            !plan.facts.loss.none();
  if (!changes_data && SimulateNextStart(findings).leads_alone)
    return LeaveUnchanged(findings, std::move(plan));
  RETURN_IF_ERROR(OrderWrites(data, findings, std::move(database), wal, adds_snapshot, plan));
  WarnAboutWal(findings, options, plan);
  ExplainState(findings, options, plan);
  return plan;
}

}  // namespace rescue::etcd
