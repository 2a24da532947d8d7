#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/node.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/plan/other_voters.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/rebuild_wal.h"
#include "rescue/etcd/plan/replayed_keys.h"
#include "rescue/etcd/plan/strategies.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kSnapAside = "member/snap.before-rebuild";

Status CheckRebuild(const PlanOptions& options) {
  if (options.compact) {
    return Fail(ErrorKind::kUsage, "not-for-strategy",
                "the rebuild strategy cannot compact: etcd re-creates the database from the WAL, "
                "with all its history",
                Offer("[omit <--compact>, and ]compact the database after etcd has rebuilt it"));
  }
  if (!options.clear_alarms) return {};
  return Fail(ErrorKind::kUsage, "not-for-strategy",
              "the rebuild strategy cannot clear alarms: etcd replays all alarms from the WAL",
              Offer("[omit <--clear-alarms>, and ]run `etcdctl alarm disarm` after etcd starts"));
}

// A bbolt file whose only bucket is an empty key space, as etcd itself starts with.
Bytes EmptyBackend(std::uint64_t page_size) {
  constexpr std::uint64_t kRoot = 2;
  Bytes file(static_cast<std::size_t>((kRoot + 1) * page_size));
  for (int slot = 0; slot < 2; ++slot) {
    const auto number = static_cast<std::uint64_t>(slot);
    const bolt::Meta meta{page_size, kRoot, 0, bolt::kNoFreelist, kRoot + 1, number, slot};
    std::ranges::copy(bolt::EncodeMeta(meta),
                      file.begin() + static_cast<std::ptrdiff_t>(number * page_size));
  }
  std::vector<bolt::Item> buckets(1);
  buckets[0].key = ToBytes(AsBytes("key"));
  buckets[0].value = bolt::EncodeInlineBucket({}, 0);
  buckets[0].is_bucket = true;
  const Bytes root = bolt::EncodePage(buckets, /*is_leaf=*/true, kRoot, 1, page_size);
  std::ranges::copy(root, file.begin() + static_cast<std::ptrdiff_t>(kRoot * page_size));
  return file;
}

struct Emptied {
  edit::EditList edits;
  std::string aside;  // where the old files go; empty when there are none
};

// Everything that the log does not need goes aside; what comes instead has applied nothing.
Result<Emptied> PlanEmpty(const FileView& data, const Findings& findings) {
  Emptied emptied;
  const std::string snap(kSnapDirectory);
  ASSIGN_OR_RETURN(auto directory, AttributesLike(data, "", {snap}, "member", 0700));
  const std::string& segment = findings.log->segments.back().path;
  ASSIGN_OR_RETURN(auto file, AttributesLike(data, "", {std::string(kBackendPath)}, segment, 0600));
  ASSIGN_OR_RETURN(const bool has_snap, Exists(data, snap));
  if (has_snap) {
    ASSIGN_OR_RETURN(emptied.aside, FreeName(data, {""}, kSnapAside));
    emptied.edits.push_back(edit::Rename{snap, emptied.aside});
  }
  const std::uint64_t page_size = findings.backend ? findings.backend->meta.page_size : 4096;
  emptied.edits.push_back(edit::MakeDirectory{snap, std::move(directory)});
  emptied.edits.push_back(
      edit::CreateFile{std::string(kBackendPath), EmptyBackend(page_size), std::move(file)});
  ASSIGN_OR_RETURN(auto marks, raftlog::PlanVoidMarks(data, *findings.log));
  std::ranges::move(marks, std::back_inserter(emptied.edits));
  RETURN_IF_ERROR(AddReplayableEntries(data, findings, emptied.edits));
  return emptied;
}

// Where revisions are raised, nearly all of the log is written once more, and passes through memory
// several times.
constexpr std::uint64_t kLongestRewritten = 32 * kMiB;

// How many entries at the start of the log add the members that the cluster began with; 0 where it is
// too long to be renumbered.
std::uint64_t FoundingEntries(const Findings& findings) {
  std::uint64_t bytes = 0;
  for (const auto& entry : findings.log->entries) bytes += entry.data_size;
  if (bytes > kLongestRewritten) return 0;
  std::uint64_t count = 0;
  for (const ConfChangeAt& change : findings.conf_changes) {
    if (change.index == count + 1) ++count;
  }
  return count;
}

// Whoever joins has to start from a backend that was raised, too, so there must be a snapshot of it:
// as it was when the cluster had its members, and no key but those that `request` adds.
Result<edit::EditList> PlanFounded(const FileView& data, const Findings& unapplied,
                                   std::uint64_t founding, bolt::TransactionRequest request) {
  ASSIGN_OR_RETURN(const BootState state, Replay(unapplied, RuleFor(unapplied), founding));
  std::vector<raftlog::Member> members;
  members.reserve(state.store.members.size());
  for (const auto& [id, member] : state.store.members) members.push_back(member);
  AddMembership(members, {state.store.removed.begin(), state.store.removed.end()}, request);
  const auto set = [&](std::string_view key, ByteView value) {
    SetKey(request, "meta", AsBytes(key), value);
  };
  set("consistent_index", BytesOf(ub64(founding)));
  if (unapplied.MinorVersion() >= 3005) {
    set("term", BytesOf(ub64(unapplied.log->Find(founding)->term)));
    // As Go writes raftpb.ConfState.
    const std::string learners =
        state.learners.empty() ? ""
                               : fmt::format(R"("learners":[{}],)", fmt::join(state.learners, ","));
    set("confState", AsBytes(fmt::format(R"({{"voters":[{}],{}"auto_leave":false}})",
                                         fmt::join(state.voters, ","), learners)));
  }
  ASSIGN_OR_RETURN(const auto file, data.Open(kBackendPath));
  ASSIGN_OR_RETURN(auto commit, bolt::PlanCommit(*file, std::string(kBackendPath), request));
  return std::move(commit.edits);
}

// Until all is in place, the last segment has the name that keeps any etcd from starting.
edit::EditList BehindGuard(edit::EditList edits, const std::string& segment) {
  const std::string guard(kGuardPath);
  if (segment == guard) return edits;
  for (edit::Edit& edit : edits) {
    if (auto* write = std::get_if<edit::WriteRange>(&edit); write && write->path == segment) {
      write->path = guard;
    }
  }
  edits.insert(edits.begin(), edit::Rename{segment, guard});
  edits.push_back(edit::Rename{guard, segment});
  return edits;
}

// As this strategy leaves it, and no etcd was started since: there is nothing to do, or little.
bool WasRebuilt(const Findings& findings, const PlanOptions& options) {
  if (!findings.backend) return false;
  const Backend& backend = *findings.backend;
  const bool holds_no_key =
      backend.latest.main <= 1 || (backend.latest_is_marker && backend.raised_from == 0);
  const bool may_hold_keys = !options.keys_read_first.empty();
  return (holds_no_key || may_hold_keys) && SimulateBoot(findings, RuleFor(findings)).leads_alone;
}

// A database that has diverged from the WAL holds acknowledged writes of its own.
Status AddDivergedWrites(const FileView& data, const Findings& findings, Plan& plan) {
  if (!LogIsForeign(findings) || findings.backend_error) return {};
  constexpr WindowLimits kCompared{10'000, 16 * kMiB};
  constexpr std::size_t kComparedRevisions = 1000;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  const auto database = bolt::Database::Open(*file);
  const auto alignment =
      database ? Align(data, *findings.log, *database, findings.LastIndex(), kCompared)
               : Fail(database.error());
  if (!alignment) return {};
  std::vector<NamedWrites> writes;
  writes.reserve(alignment->window.size());
  for (const WalRequest& it : alignment->window) writes.emplace_back(it.request);
  const auto newest = alignment->revisions | std::views::take(kComparedRevisions);
  std::uint64_t own = 0;
  AffectedKeys keys;
  for (const RevisionRecords& revision : newest) {
    const auto is_writer = [&](const NamedWrites& it) { return it.MayLeaveAll(revision.records); };
    if (revision.is_bump() || revision.writer || std::ranges::any_of(writes, is_writer)) continue;
    ++own;
    for (const HeldRecord& record : revision.records) keys.Add(record.key, Harm::kLost);
  }
  // A single one is a corrupt record.
  if (own < 2) return {};
  plan.facts.loss.diverged = true;
  plan.facts.loss.records = own;
  plan.facts.loss.is_unbounded = !alignment->has_all_revisions ||
                                 newest.size() < alignment->revisions.size() ||
                                 findings.backend->compacted > 0;
  plan.facts.affected_keys = std::move(keys);
  plan.facts.causes.push_back({LossCause::Kind::kUnloggedRevisions, own});
  return {};
}

PlanOptions Onward(PlanOptions options) {
  options.strategy = Strategy::kForceNewCluster;
  return options;
}

}  // namespace

bool BackendIsLost(const Findings& findings) {
  if (findings.backend_error || LogIsForeign(findings)) return true;
  if (findings.check && findings.check->unreadable_count > 0) return true;
  if (findings.ChangedRevisions() > 0 || findings.has_skipped) return true;
  if (!findings.recovery.cause.empty()) return true;
  return findings.check &&
         std::ranges::any_of(findings.check->problems, &bolt::PageProblem::is_damage);
}

Result<Plan> PlanRebuild(const FileView& data, const Findings& findings, const PlanOptions& given) {
  RETURN_IF_ERROR(CheckRebuild(given));
  if (LogIsForeign(findings) && !IsMemberOfBackend(findings)) {
    return Unsuitable(Strategy::kRebuild, "log-foreign",
                      "the WAL belongs to a member that is not listed in the database, so the "
                      "rebuilt database would contain another cluster's data",
                      "replace the WAL with the one that belongs to this database, or use the "
                      "restore strategy, which keeps the database");
  }
  if (!BackendIsLost(findings)) {
    if (WasRebuilt(findings, given)) return PlanForceNewCluster(data, findings, Onward(given));
    return Unsuitable(Strategy::kRebuild, "backend-sound",
                      "the database is intact, so there is nothing to rebuild",
                      "use the force-new-cluster strategy");
  }
  ASSIGN_OR_RETURN(const std::string doubt, NeedWholeWal(data, findings));

  // As if nothing had ever been applied: from there on it is force-new-cluster.
  ASSIGN_OR_RETURN(Emptied emptied, PlanEmpty(data, findings));
  ASSIGN_OR_RETURN(auto fresh, edit::MakeOverlay(data, emptied.edits));
  const InspectOptions quick{
      .check_backend = false, .progress = {}, .node = findings.node, .earlier = &findings};
  ASSIGN_OR_RETURN(Findings unapplied, Inspect(*fresh, quick));
  PlanOptions options = given;
  // What was written since a former rescue has its numbers from there; now all before it gets them.
  const bool was_raised = WasRescuedBefore(findings);
  if (findings.backend && findings.backend->latest.main < kRevisionLimit) {
    std::uint64_t& highest = options.bump_basis.highest_revision;
    highest = std::max(highest, findings.backend->latest.main);
  }
  if (was_raised) options.bump_basis.predates_rescues = options.wal_spans_bumps = true;
  const std::uint64_t founding =
      options.bump_revision == 0 && !was_raised ? 0 : FoundingEntries(unapplied);
  if (was_raised && founding == 0) {
    return Unsuitable(
        Strategy::kRebuild, "log-raised",
        "an earlier rescue bumped the revisions in this WAL, and the WAL is too large to rewrite",
        UseBackup());
  }
  ReplayedKeys replayed;
  if (!options.keys_read_first.empty()) {
    ASSIGN_OR_RETURN(replayed, ReplayKeysBelow(*fresh, unapplied, options.keys_read_first));
  }
  // A WAL that is too long to be renumbered gets no bump by default.
  if (founding == 0 && !options.bump_revision && !options.mark_compacted) options.bump_revision = 0;
  if (const std::uint64_t applied = std::max(founding, replayed.through); applied > 0) {
    ASSIGN_OR_RETURN(auto founded,
                     PlanFounded(*fresh, unapplied, applied, std::move(replayed.request)));
    std::ranges::move(founded, std::back_inserter(emptied.edits));
    ASSIGN_OR_RETURN(fresh, edit::MakeOverlay(data, emptied.edits));
    ASSIGN_OR_RETURN(unapplied, Inspect(*fresh, quick));
  }
  // The backend is made from this very log.
  if (unapplied.history) unapplied.history->answer = Continuity::kContinues;
  unapplied.newer_past = findings.has_skipped ? "" : findings.newer_past;
  // A rebuild gives the revisions of healthy members. Without any, clients have seen the reused
  // ones.
  if (findings.recovery.loss.has_reused_revisions && !OthersMayHaveContinued(unapplied)) {
    unapplied.recovery.loss.doubts = {
        "etcd has reused revisions, so conditional writes may have other outcomes in the rebuild"};
  }
  ASSIGN_OR_RETURN(Plan plan, PlanForceNewCluster(*fresh, unapplied, Onward(options)));
  plan.strategy = Strategy::kRebuild;
  PromiseState(unapplied, plan);
  std::ranges::move(plan.edits, std::back_inserter(emptied.edits));
  plan.edits = BehindGuard(std::move(emptied.edits), findings.log->segments.back().path);
  plan.database.backend_pages = 1;  // a backend that has to be checked afterwards
  plan.wal.tail_entries = 0;        // nothing is newer than a backend that is given up
  const std::uint64_t raised_by = plan.database.revision_after - plan.database.revision_before;
  plan.database.revision_before = findings.backend ? findings.backend->latest.main : 0;
  plan.database.revision_after =
      (was_raised ? plan.database.revision_before % kRevisionUnit : plan.database.revision_before) +
      raised_by;
  RETURN_IF_ERROR(AddDivergedWrites(data, findings, plan));
  plan.facts.kept = {.source = Kept::Source::kWal, .old_files = emptied.aside};
  plan.facts.risk = AssessRisk(unapplied);
  if (!doubt.empty()) plan.warnings.push_back(doubt);
  return plan;
}

}  // namespace rescue::etcd
