#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/other_voters.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/strategies.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::etcd {
namespace {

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

// Once everything in the log is committed.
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

raftlog::Entry ConfChangeEntry(const raftlog::ConfChange& change, raftlog::WireForm form) {
  raftlog::Entry entry;
  entry.type = raftlog::EntryType::kConfChange;
  entry.data = raftlog::EncodeConfChange(change, form);
  return entry;
}

// What changes in the log: entries after `through`, which take the place of what follows it.
struct LogChange {
  std::uint64_t through = 0;
  std::vector<raftlog::Entry> entries;
  std::size_t rewritten = 0;  // of these, old ones
  raftlog::HardState hard_state;
};

// Returns the unapplied entries from the first one that changes up to `through`, so that they can
// override themselves. An entry is either in `replaced`, or renumbered.
Result<std::vector<raftlog::Entry>> EntriesToRewrite(const FileView& data, const Findings& findings,
                                                     const std::map<std::uint64_t, Bytes>& replaced,
                                                     const Renumbering& renumbering,
                                                     std::uint64_t through) {
  std::vector<raftlog::Entry> entries;
  if (renumbering.by == 0 && replaced.empty()) return entries;
  const raftlog::Log& log = *findings.log;
  raftlog::EntryReader reader(data, log);
  for (std::uint64_t index = findings.ConsistentIndex() + 1; index <= through; ++index) {
    const auto* ref = log.Find(index);
    if (ref == nullptr) continue;
    ASSIGN_OR_RETURN(auto entry, reader.Read(*ref));
    std::optional<Bytes> changed;
    if (const auto it = replaced.find(index); it != replaced.end()) {
      changed = it->second;
    } else if (renumbering.by != 0 && entry.type == raftlog::EntryType::kNormal) {
      changed = ShiftRevisions(entry.data, renumbering).value_or(std::nullopt);
    }
    if (!changed && entries.empty()) continue;
    if (changed) entry.data = *std::move(changed);
    entries.push_back(std::move(entry));
  }
  return entries;
}

// What has to be said of the survivor beside who is removed.
struct OwnChange {
  std::vector<std::string> former_urls;
  // etcd forgets that a learner is one when its URL changes, and then promotes it no more.
  bool is_forgotten_learner = false;
};

LogChange ChangeLog(const Findings& findings, const Plan& plan, const OwnChange& own,
                    std::uint64_t through, std::vector<raftlog::Entry> rewritten,
                    std::vector<Bytes> requests) {
  const raftlog::Log& log = *findings.log;
  LogChange change;
  change.through = rewritten.empty() ? through : rewritten.front().index - 1;
  change.rewritten = rewritten.size();
  change.entries = std::move(rewritten);
  auto& entries = change.entries;
  const auto update = [&](const std::vector<std::string>& urls, bool is_learner) {
    const raftlog::Member member{plan.cluster.survivor.id, "", urls, {}, is_learner};
    entries.push_back(
        ConfChangeEntry({0, raftlog::ConfChangeType::kUpdateNode, plan.cluster.survivor.id,
                         ToBytes(AsBytes(raftlog::WriteMemberJson(member)))},
                        log.wire_form));
  };
  if (own.is_forgotten_learner) update(own.former_urls, true);
  if (plan.cluster.promotes_survivor) {
    // Before the removals: raft panics when the last voter goes.
    entries.push_back(ConfChangeEntry(
        {0, raftlog::ConfChangeType::kAddNode, plan.cluster.survivor.id,
         ToBytes(AsBytes(raftlog::WriteMemberContext(plan.cluster.survivor, /*is_promote=*/true)))},
        log.wire_form));
  }
  for (const auto* const gone : {&plan.cluster.removed, &plan.cluster.strays}) {
    for (const auto& member : *gone) {
      entries.push_back(
          ConfChangeEntry({0, raftlog::ConfChangeType::kRemoveNode, member.id, {}}, log.wire_form));
    }
  }
  // Behind the removals: the new URL may be one that a former member had.
  if (plan.cluster.survivor.peer_urls != own.former_urls)
    update(plan.cluster.survivor.peer_urls, false);
  if (plan.cluster.ends_downgrade) entries.emplace_back().data = EndOfDowngrade();
  for (Bytes& request : requests) entries.emplace_back().data = std::move(request);
  const bool drops = change.through < log.last_index();
  // Something must override what is dropped.
  if (drops && entries.empty()) entries.emplace_back();

  raftlog::HardState& state = change.hard_state;
  state = log.hard_state.value_or(raftlog::HardState{});
  state.term = std::max(state.term, log.last_term());
  if (drops || plan.wal.bumps_term) {
    // An index and a term name one entry only, for ever.
    state.term =
        plan.wal.bumps_term ? BumpedTerm(state.term, plan.database.revision_after) : state.term + 1;
    state.vote = 0;
  }
  std::uint64_t index = change.through;
  for (auto& entry : entries) {
    entry.term = state.term;
    entry.index = ++index;
  }
  state.commit = index;
  return change;
}

// Bucket members of 3.4 and 3.5 may tell another story than the v2 store, which these versions
// trust; 3.6 would believe the bucket. Configuration changes do not mend that (they are judged by
// the v2 store), so the bucket itself is corrected. Seen in the field: members that came back after
// an upgrade, and learners that had long been promoted.
void AddMembershipFix(const BootState& state, const Plan& plan, bolt::TransactionRequest& request,
                      std::vector<Prose>& warnings) {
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
    warnings.push_back(fmt::format(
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
    warnings.emplace_back(
        "the survivor's member record in the database is outdated; the plan corrects it");
  }
}

// The state that the backend is in, as a snapshot to start from.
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
  const std::string path = JoinPath(
      kSnapDirectory, raftlog::FormatSnapName({snapshot.metadata.term, snapshot.metadata.index}));
  ASSIGN_OR_RETURN(const bool taken, Exists(data, path));
  // Only one that cannot be read; etcd itself gives it this name.
  if (taken && !plan.compacts_database()) edits.push_back(edit::Rename{path, path + ".broken"});
  std::vector<std::string> others;
  others.reserve(findings.snaps.size());
  for (const auto& snap : findings.snaps) others.push_back(raftlog::FormatSnapName(snap.name));
  ASSIGN_OR_RETURN(auto attributes,
                   AttributesLike(data, kSnapDirectory, others, findings.backend_path, 0644));
  edits.push_back(edit::CreateFile{path, raftlog::EncodeSnapFile(snapshot.metadata, snapshot.store),
                                   std::move(attributes)});
  return {};
}

void Explain(const Findings& findings, const PlanOptions& options, Plan& plan) {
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

// An etcd may be started between the write to the database and the last write to the WAL. This
// append comes before both, and makes that harmless:
//  - With a bump, nothing newer than the database counts as committed. etcd would apply such entries
//    and compare revisions that were bumped since.
//  - With a compaction or a cleared alarm, entries are replaced that would have another result on the new database.
//    They keep their terms, because their result on the old one stays the same.
struct HeldBack {
  raftlog::AppendPlan append;
  std::unique_ptr<FileView> data;  // as it is then
  Findings findings;               // with the WAL as it is then
};
Result<HeldBack> HoldBack(const FileView& data, const Findings& findings, const Plan& plan) {
  HeldBack held{{}, {}, findings};
  const std::uint64_t applied = findings.ConsistentIndex();
  const bool holds_commit = plan.database.revision_after > plan.database.revision_before &&
                            findings.tail.may_write > 0 && findings.CommitIndex() > applied;
  ASSIGN_OR_RETURN(const auto entries, EntriesToRewrite(data, findings, plan.wal.replaced_entries,
                                                        {}, findings.LastIndex()));
  if (holds_commit || !entries.empty()) {
    raftlog::HardState state = findings.log->hard_state.value_or(raftlog::HardState{});
    if (holds_commit) state.commit = applied;
    raftlog::AppendOptions how;
    if (!entries.empty()) how.keep_through = entries.front().index - 1;
    ASSIGN_OR_RETURN(held.append, raftlog::PlanAppend(*findings.log, entries, state, how));
  }
  ASSIGN_OR_RETURN(held.data, edit::MakeOverlay(data, held.append.edits));
  if (held.append.edits.empty()) return held;
  ASSIGN_OR_RETURN(held.findings.log,
                   raftlog::ReadLog(*held.data, kLogDirectory, {.earlier = &*findings.log}));
  return held;
}

// Everything that a joining member must not miss: anything but the membership itself.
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

// Without a log, nothing says which of the members this one is.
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
  // A backend of this cluster takes what fits, as etcd's own flag would have it.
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

// Its writes were made for another key space, and their conditions may not hold in this one.
void NoteForeignLog(const Findings& findings, Plan& plan) {
  if (!LogIsForeign(findings)) return;
  plan.facts.loss.unknown = true;
  plan.wal.drops_entries_after = 0;
  plan.facts.causes.push_back(
      {.kind = LossCause::Kind::kConflictingWal, .evidence = findings.history->reason});
}

}  // namespace

Result<Plan> PlanForceNewCluster(const FileView& data, const Findings& findings,
                                 const PlanOptions& options) {
  RETURN_IF_ERROR(CheckOptions(options));
  RETURN_IF_ERROR(NeedBackend(findings, Strategy::kForceNewCluster));
  RETURN_IF_ERROR(CheckLogFits(findings, options));
  RETURN_IF_ERROR(NeedUsableTail(findings, options));
  RETURN_IF_ERROR(NeedNoRejectedV2Data(findings));
  const raftlog::Log& log = *findings.log;
  Plan plan(Strategy::kForceNewCluster,
            {{Kept::Source::kDatabase}, Loss::Nothing(), AssessRisk(findings)});
  const std::uint64_t through =
      ChooseEnd(findings, options.commit, plan.facts.loss, plan.facts.causes);
  if (through < log.last_index()) plan.wal.drops_entries_after = through;
  NoteForeignLog(findings, plan);
  ASSIGN_OR_RETURN(const BootState state, ReplayAll(findings, through));
  const std::uint64_t self = log.metadata.node_id;
  RETURN_IF_ERROR(CheckSurvivor(state, self));
  // What only the backend lists may be the members of another cluster, from before a restore: see
  // AddMembershipFix.
  auto members = MembersAfter(findings, state);

  plan.cluster.id = plan.cluster.former_id = log.metadata.cluster_id;
  plan.cluster.former_member_id = self;
  plan.cluster.survivor = members.extract(self).mapped();
  plan.wal.commit_before = findings.CommitIndex();
  plan.wal.tail_entries = findings.tail.entries - plan.facts.loss.chosen;
  plan.facts.kept.uncommitted_entries = findings.tail.above_commit - plan.facts.loss.chosen;
  OwnChange own{plan.cluster.survivor.peer_urls, false};
  if (!options.peer_urls.empty()) {
    ASSIGN_OR_RETURN(plan.cluster.survivor.peer_urls, CheckPeerUrls(options.peer_urls));
  }
  for (auto& [id, member] : members) {
    const bool takes_part = state.voters.contains(id) || state.learners.contains(id);
    (takes_part ? plan.cluster.removed : plan.cluster.strays).push_back(std::move(member));
  }
  plan.cluster.promotes_survivor = state.learners.contains(self);
  own.is_forgotten_learner = plan.cluster.promotes_survivor && !plan.cluster.survivor.is_learner;
  plan.cluster.survivor.is_learner = false;
  // 3.4 knows no downgrades.
  plan.cluster.ends_downgrade =
      !plan.cluster.removed.empty() && findings.MinorVersion() >= 3005 && DowngradeIsOver(findings);

  ASSIGN_OR_RETURN(const auto tail, BeginCompaction(data, findings, options, through, plan));
  ASSIGN_OR_RETURN(auto request, ChangeBackend(data, findings, options, tail, plan));
  bool joiner_needs_snapshot = false;
  if (state.snapshot_index == 0 && findings.ConsistentIndex() > 0) {
    ASSIGN_OR_RETURN(const auto replay,
                     findings.check ? findings.full_replay : ReplayWholeWal(data, findings));
    joiner_needs_snapshot = !request.buckets.empty() || !findings.recovery.is_lossless() ||
                            (replay ? !replay->is_reproducible : JoinerWouldLack(findings, state));
  }
  AddMembershipFix(state, plan, request, plan.warnings);
  ASSIGN_OR_RETURN(const auto commit, PlanBackend(data, findings, request, plan));
  ASSIGN_OR_RETURN(auto database, PlanDatabase(data, findings, options, commit, plan));
  if (!joiner_needs_snapshot) {
    RETURN_IF_ERROR(KeepNewestSnap(data, findings, database));
  } else {
    AddV2Loss(findings, plan.facts);
  }

  ASSIGN_OR_RETURN(const HeldBack held, HoldBack(data, findings, plan));
  ASSIGN_OR_RETURN(auto rewritten,
                   EntriesToRewrite(*held.data, held.findings, {}, plan.wal.renumbering, through));
  if (!rewritten.empty()) plan.wal.rewritten_from = rewritten.front().index;
  std::vector<Bytes> requests = DisarmRequests(tail);
  std::ranges::move(CompactionRequests(tail, plan.database.revision_after),
                    std::back_inserter(requests));
  const LogChange change =
      ChangeLog(findings, plan, own, through, std::move(rewritten), std::move(requests));
  const bool alone = SimulateNextStart(findings).leads_alone;
  if (alone && database.commit.empty() && change.entries.empty() && held.append.edits.empty() &&
      findings.amends.empty() && plan.facts.loss.none()) {
    MarkUnchanged(plan);
    if (log.end.kind != raftlog::LogEndKind::kClean) {
      plan.warnings.emplace_back(
          "the WAL ends with an incomplete record, which etcd truncates when it starts. The write "
          "in the incomplete record was never acknowledged, unless the disk lost data after an "
          "fsync");
    }
    return plan;
  }
  raftlog::AppendOptions how;
  how.keep_through = change.through;
  // Whoever starts etcd between two of these steps finds a survivor that waits for the others, or
  // one that leads alone with everything; and an apply goes on from there.
  // 1. New pages of the backend, which its meta page does not show yet; or a new database beside it.
  std::ranges::move(database.prepare, std::back_inserter(plan.edits));
  // 2. The WAL becomes one that fits both states of the database.
  std::ranges::copy(held.append.edits, std::back_inserter(plan.edits));
  // 3. The meta page, or the exchange: from here on the backend's new state counts.
  std::ranges::move(database.commit, std::back_inserter(plan.edits));
  // 4. The .snap, which no record of the log vouches for yet.
  if (joiner_needs_snapshot) {
    ASSIGN_OR_RETURN(const auto snapshot, SnapshotAtBackend(findings));
    RETURN_IF_ERROR(AddSnapFile(data, findings, snapshot, plan));
    how.mark = MarkFor(snapshot, findings);
  }
  ASSIGN_OR_RETURN(const auto append,
                   raftlog::PlanAppend(*held.findings.log, change.entries, change.hard_state, how));
  // 5. The log: from here on the survivor leads alone.
  std::ranges::copy(append.edits, std::back_inserter(plan.edits));
  plan.wal.cut_bytes = held.append.cut_bytes + append.cut_bytes;
  plan.wal.appended_entries = change.entries.size() - change.rewritten;
  plan.wal.commit_after = change.hard_state.commit;
  Explain(findings, options, plan);
  ExplainState(findings, options, plan);
  return plan;
}

}  // namespace rescue::etcd
