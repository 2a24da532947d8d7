#include "rescue/etcd/plan/plan.h"

#include <tuple>

#include "rescue/common/base/step_list.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/mvcc/record_check.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/plan/strategies.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kNoWay =
    "restore from a backup[ (<--from>)], or use another survivor; nothing was changed";

// Rehearse adds the way that works instead.
std::unexpected<Error> RehearsalFailed(std::string_view reason) {
  return Fail(ErrorKind::kDataDamaged, kRehearsalFailed,
              fmt::format("the rehearsal (dry run) of the plan failed: {}", reason),
              FromMarkup(kNoWay));
}

std::unexpected<Error> VerificationFailed(const std::string& code, const std::string& reason) {
  return Fail(ErrorKind::kVerificationFailed, code, fmt::format("verification failed: {}", reason));
}

// Every entry that the plan keeps is there, with its content, and in no earlier term.
Status CheckEntriesKept(const FileView& data, const Findings& before, const FileView& result,
                        const Findings& after, const Plan& plan) {
  if (!after.log) return RehearsalFailed("the WAL would be unreadable");
  const raftlog::Metadata expected{plan.cluster.survivor.id, plan.cluster.id};
  if (after.log->metadata != expected) {
    return RehearsalFailed("after the rescue, the WAL would belong to another member");
  }
  if (!before.log || plan.wal.tail_entries == 0) return {};
  raftlog::EntryReader old_entries(data, *before.log);
  raftlog::EntryReader new_entries(result, *after.log);
  // Where the backend had applied nothing, a new log counts from 2 on.
  const std::uint64_t shift = after.ConsistentIndex() - before.ConsistentIndex();
  const std::uint64_t first = before.ConsistentIndex() + 1;
  for (std::uint64_t index = first; index < first + plan.wal.tail_entries; ++index) {
    const auto* old_ref = before.log->Find(index);
    const auto* new_ref = after.log->Find(index + shift);
    if (old_ref == nullptr || new_ref == nullptr || new_ref->term < old_ref->term) {
      return RehearsalFailed(fmt::format("WAL entry {} would be lost", index));
    }
    ASSIGN_OR_RETURN(auto old_entry, old_entries.Read(*old_ref));
    if (const auto it = plan.wal.replaced_entries.find(index);
        it != plan.wal.replaced_entries.end()) {
      old_entry.data = it->second;
    }
    ASSIGN_OR_RETURN(const auto new_entry, new_entries.Read(*new_ref));
    // A carried entry may have been emptied: then it changed the former membership or an alarm.
    if (new_entry.data == old_entry.data || new_entry.data.empty()) continue;
    const auto shifted = ShiftRevisions(old_entry.data, plan.wal.renumbering);
    if (!shifted || *shifted != new_entry.data) {
      return RehearsalFailed(fmt::format("WAL entry {} would be altered", index));
    }
  }
  return {};
}

// All places agree on the survivor alone, also those that its version does not look at.
Status CheckMembership(const Plan& plan, const BootVerdict& verdict) {
  const auto& state = verdict.state;
  const auto& own = state.store.members.at(verdict.self);
  if (own.peer_urls != plan.cluster.survivor.peer_urls || own.is_learner) {
    return RehearsalFailed("the survivor would have the wrong peer URLs or be a learner");
  }
  for (const auto& [id, member] : state.backend_store.members) {
    if (id == verdict.self) continue;
    return RehearsalFailed(
        fmt::format("after the rescue, the database would still list member {}", Hex16(id)));
  }
  return {};
}

// More than this is a disk to be copied, not to be written to.
constexpr std::uint64_t kMostUnreadable = 16 * kMiB;

// Free pages that cannot be read are written over, before anything else: the disk then gives them
// other sectors.
Status MendFreePages(const Findings& findings, Plan& plan) {
  if (!findings.check || findings.check->unreadable_free.empty()) return {};
  if (plan.compacts_database()) return {};  // The copy has no free pages.
  const std::uint64_t page_size = findings.check->meta.page_size;
  std::uint64_t bytes = 0;
  edit::EditList edits;
  for (const bolt::PageRun& run : findings.check->unreadable_free) {
    bytes += run.count * page_size;
    if (bytes > kMostUnreadable) {
      return Unsuitable(
          plan.strategy, "free-pages-unreadable",
          fmt::format("more than {} of the database is unreadable", FormatSize(kMostUnreadable)),
          "copy the disk with ddrescue and work on the copy");
    }
    edits.push_back(edit::WriteRange{findings.backend_path, run.first * page_size,
                                     Bytes(static_cast<std::size_t>(run.count * page_size)),
                                     /*over_unreadable=*/true});
  }
  plan.database.backend_pages += edits.size();
  plan.warnings.push_back(fmt::format(
      "{} of free pages in the database are unreadable, which would make snapshots and new members "
      "fail. The plan overwrites these pages. The disk is failing: replace it soon",
      FormatSize(bytes)));
  std::ranges::move(plan.edits, std::back_inserter(edits));
  plan.edits = std::move(edits);
  return {};
}

// By Strategy.
using Planner = Result<Plan> (*)(const FileView&, const Findings&, const PlanOptions&);
constexpr Planner kPlanners[] = {PlanForceNewCluster, PlanRestore, PlanRebuild};

// An empty database is no source: it would found a cluster without any key. It is left by a member
// that never got its data, or by an etcd that was started after its files were removed.
Status NeedData(const Findings& findings, Strategy strategy) {
  const auto& backend = findings.backend;
  const bool is_empty = backend && !findings.backend_error &&
                        (backend->problems.empty() || backend->consistent_index == 0) &&
                        backend->latest.main <= 1 && backend->compacted == 0 &&
                        backend->users.administrators.empty() && !findings.HasV2Keys();
  if (!is_empty) return {};
  const bool has_requests = findings.applied_requests > 0 || !findings.tail.requests.empty();
  if (findings.LastIndex() == 0 || (backend->consistent_index <= findings.conf_changes.size() &&
                                    !has_requests && findings.conf_changes.size() > 1)) {
    return Unsuitable(
        strategy, "no-data",
        "the database is empty and the WAL has no writes: either this directory was "
        "wiped, or etcd never completed its first start",
        Offer("if the cluster had data, use another member or restore a backup[ (<--from>)]. For a "
              "new cluster, move member/ away and start etcd again. If this member was joining a "
              "cluster, first remove it from that cluster and add it again"));
  }
  if (findings.ConsistentIndex() != 0 || findings.log->Find(1) != nullptr) return {};
  return Unsuitable(strategy, "no-data",
                    "the database is empty (it was probably deleted before etcd restarted), and "
                    "the WAL no longer starts at entry 1",
                    Offer("use another survivor, or restore from a backup[ (<--from>)]; newer "
                          "writes in the WAL are replayed on top of the backup"));
}

// On the backend as it can be read. One that is made anew needs nothing of it.
Result<Plan> PlanAmended(const FileView& files, const Findings& findings,
                         const PlanOptions& options) {
  const Planner planned = kPlanners[static_cast<std::size_t>(options.strategy)];
  const GapRemoval& gaps = findings.recovery.gaps;
  if ((findings.amends.empty() && gaps.revision == 0) || options.strategy == Strategy::kRebuild) {
    return planned(files, findings, options);
  }
  edit::EditList amends = findings.amends;
  if (!options.compact) {
    RETURN_IF_ERROR(NeedRemovableGaps(gaps));
    std::ranges::copy(gaps.edits, std::back_inserter(amends));
  }
  ASSIGN_OR_RETURN(const auto amended, edit::MakeOverlay(files, amends));
  ASSIGN_OR_RETURN(Plan plan, planned(*amended, findings, options));
  plan.database.backend_pages += amends.size();
  // A compaction applies them in memory.
  if (!plan.compacts_database()) {
    plan.edits.insert(plan.edits.begin(), std::move_iterator(amends.begin()),
                      std::move_iterator(amends.end()));
  }
  if (gaps.revision > findings.backend->compacted && !plan.database.lists_again &&
      !options.compact) {
    plan.warnings.emplace_back(DescribeGapRemoval(gaps));
  }
  if (findings.missing_bytes > 0) {
    plan.warnings.push_back(fmt::format(
        "the database file is truncated by {}: if it is an incomplete copy, copy it again",
        FormatSize(findings.missing_bytes)));
  }
  return plan;
}

// Members that join later must derive the same versions from the result as the survivor does.
Status CheckVersions(const FileView& result, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, result.Open(path));
  ASSIGN_OR_RETURN(const GapRemoval gaps, PlanGapRemoval(*file, path));
  if (gaps.revision == 0) return {};
  return RehearsalFailed(fmt::format(
      "a key would have a gap in its versions at revision {}, so new members would diverge",
      gaps.revision));
}

struct Rehearsal {
  Findings after;
  BootVerdict verdict;
};

Result<Rehearsal> RehearseOn(const FileView& data, const Findings& before, Plan& plan) {
  edit::EditList shown = plan.edits;
  std::ranges::copy(plan.stand_ins, std::back_inserter(shown));
  auto overlay = edit::MakeOverlay(data, shown);
  if (!overlay) return RehearsalFailed(overlay.error().message);
  InspectOptions options;
  options.node = before.node;
  options.earlier = &before;
  const bool only_commit = OnlyCommitIsNew(before, plan);
  // One that is made anew is small.
  options.check_backend = plan.database.backend_pages > 0 && !only_commit &&
                          (before.check || plan.strategy == Strategy::kRebuild);
  ASSIGN_OR_RETURN(Findings after, Inspect(**overlay, options));
  if (after.backend_error) return RehearsalFailed(after.backend_error->message);
  if (!after.amends.empty()) {
    return RehearsalFailed("the database would still be corrupt: " + after.recovery.cause);
  }
  if (!options.check_backend) after.check = before.check;
  if (only_commit && plan.database.backend_pages > 0) {
    ASSIGN_OR_RETURN(const auto backend, (*overlay)->Open(after.backend_path));
    const Status sound = bolt::CheckCommit(*backend, after.backend_path,
                                           plan.compacts_database() ? plan.stand_ins : plan.edits);
    if (!sound && IsReadError(sound.error())) return Fail(sound.error());
    if (!sound) return RehearsalFailed("the database would be corrupt: " + sound.error().message);
    after.check->free_runs.clear();  // some are used now
  }
  if (!plan.nothing_to_do()) {
    RETURN_IF_ERROR(CheckEntriesKept(data, before, **overlay, after, plan));
  }
  if (after.check && plan.database.backend_pages > 0 && !after.check->clean()) {
    return RehearsalFailed(fmt::format("page {} of the database would be corrupt: {}",
                                       after.check->problems.front().page,
                                       after.check->problems.front().reason));
  }
  if (after.check && after.check->unreadable_count > 0) {
    return RehearsalFailed(
        fmt::format("etcd would fail to read {}", after.check->unreadable.front().reason));
  }
  // The overlay shows the source of a compacted copy, which itself has only one record of each key.
  if ((before.MayHaveGaps() || plan.strategy == Strategy::kRebuild) && !plan.compacts_database()) {
    RETURN_IF_ERROR(CheckVersions(**overlay, after.backend_path));
  }
  if (!after.check) {
    plan.warnings.emplace_back(Offer(
        "<--quick> did not check every record: etcd exits at startup if it cannot read a record"));
  }

  const auto rules = RulesToCheck(after);
  const BootVerdict verdict = SimulateNextStart(after);
  if (!verdict.leads_alone) {
    return RehearsalFailed(fmt::format("{} would not run as a single-member cluster: {}",
                                       Name(verdict.state.rule), verdict.reason));
  }
  if (!plan.nothing_to_do()) RETURN_IF_ERROR(CheckMembership(plan, verdict));
  for (std::size_t i = 1; i < rules.size(); ++i) {
    const BootVerdict next = SimulateBoot(after, rules[i]);
    if (next.leads_alone) continue;
    plan.warnings.push_back(
        fmt::format("{} would not start from the recovered data: {}. First start the etcd version "
                    "that wrote the data",
                    Name(rules[i]), next.reason));
  }
  return Rehearsal{std::move(after), verdict};
}

struct Candidate {
  Strategy strategy;
  bool keep_ids;
};
constexpr Candidate kCandidates[] = {{Strategy::kForceNewCluster, false},
                                     {Strategy::kRestore, true},
                                     {Strategy::kRestore, false},
                                     {Strategy::kRebuild, false}};
constexpr std::size_t kForce = 0;
constexpr std::size_t kKeepIds = 1;
constexpr std::size_t kNewIds = 2;
constexpr std::size_t kRebuild = 3;

PlanOptions OptionsFor(const Candidate& candidate, const PlanOptions& base) {
  PlanOptions options = base;
  options.strategy = candidate.strategy;
  options.keep_ids = candidate.keep_ids;
  // A compaction reads every record, and changes nothing about what a strategy loses.
  if (candidate.strategy != Strategy::kRebuild) options.compact = false;
  if (candidate.strategy != Strategy::kRestore) options.name.clear();
  if (candidate.strategy != Strategy::kRestore || candidate.keep_ids) {
    options.token.clear();
    options.token_is_random = false;
  }
  return options;
}

// Returns the command-line options that turn `base` into `options`.
std::vector<CommandOption> RetryFor(const PlanOptions& options, const PlanOptions& base) {
  std::vector<CommandOption> retry = {{"--strategy", std::string(Name(options.strategy))}};
  if (options.keep_ids) retry.push_back({"--keep-ids"});
  if (options.accept_cut_tail && !base.accept_cut_tail) retry.push_back({"--accept-cut-tail"});
  if (options.accept_loss && !base.accept_loss) retry.push_back({"--accept-loss"});
  for (const std::string& code : options.accepted) {
    if (!base.accepted.contains(code)) retry.push_back({"--accept", code});
  }
  return retry;
}

// Plans; where only the operator's word is missing, plans again as if it were given.
Alternative Try(const FileView& data, const Findings& findings, const PlanOptions& base,
                const Candidate& candidate) {
  Alternative alternative;
  alternative.options = OptionsFor(candidate, base);
  PlanOptions& options = alternative.options;
  auto plan = MakePlan(data, findings, options);
  for (int round = 0; round < 4 && !plan; ++round) {
    const std::string& code = plan.error().code;
    if (code == "log-tail-unlike-torn" && !options.accept_cut_tail) {
      options.accept_cut_tail = true;
    } else if ((code == "loss-not-accepted" || code == "backend-damaged" ||
                code == "bolt-truncated" || code == "record-unreadable") &&
               !options.accept_loss) {
      options.accept_loss = true;
    } else if (CheckAcceptable(code) && !options.accepted.contains(code)) {
      options.accepted.insert(code);
    } else {
      break;
    }
    alternative.needs_acceptance = true;
    plan = MakePlan(data, findings, options);
  }
  // Of a strategy that is impossible here nothing can be accepted.
  if (!plan) options.accepted = base.accepted;
  alternative.retry = RetryFor(options, base);
  alternative.flags = FormatOptions(alternative.retry);
  if (plan) {
    alternative.facts = std::move(plan->facts);
  } else {
    alternative.error = plan.error();
  }
  return alternative;
}

// Whoever loses its log keeps its IDs; whoever must not come back under its ID gets new ones.
bool NeedsNewIds(const std::string& code) {
  return code == "survivor-removed" || code == "survivor-unknown" || code == "log-foreign" ||
         code == "log-missing" || code == "log-metadata-missing";
}

// What is given up without being asked for, the worst first: nobody can take writes of another past
// out of the data again.
auto Weight(const Alternative& way) {
  const Loss& loss = way.facts->loss;
  const bool mixes = loss.unknown && way.options.accepted.contains("log-foreign");
  return std::tuple(mixes, loss.unknown, loss.pages, loss.records, loss.entries - loss.chosen,
                    loss.diverged ? loss.writes : 0, loss.skipped, loss.unproven, loss.v2_keys);
}

// The one that loses least; of these the one that changes least.
std::optional<std::size_t> Choose(const std::vector<Alternative>& alternatives) {
  const auto& force = alternatives[kForce];
  const bool new_ids = !force.possible() && NeedsNewIds(force.error->code);
  std::optional<std::size_t> best;
  for (const std::size_t choice :
       {kForce, kRebuild, new_ids ? kNewIds : kKeepIds, new_ids ? kKeepIds : kNewIds}) {
    if (choice >= alternatives.size() || !alternatives[choice].possible()) continue;
    if (!best || Weight(alternatives[choice]) < Weight(alternatives[*best])) {
      best = choice;
    }
  }
  return best;
}

void Explain(const Findings& findings, Advice& advice) {
  const auto& force = advice.alternatives[kForce];
  auto& reasons = advice.reasons;
  if (!advice.recommended) {
    const auto& restore = advice.alternatives[kNewIds];
    if (restore.error->kind == ErrorKind::kUsage) {
      reasons.push_back("the restore strategy needs more options: " + restore.error->message);
      reasons.push_back(restore.error->hint);
      return;
    }
    reasons.push_back(fmt::format("no strategy works for this data: {}", force.error->message));
    reasons.emplace_back("use another survivor, or restore from a backup");
    return;
  }
  if (*advice.recommended == kForce) {
    reasons.push_back(
        force.needs_acceptance
            ? "this strategy keeps the cluster and member IDs, and loses no more data than any "
              "other strategy"
            : "the WAL matches the database, so this strategy keeps the IDs and every entry");
  } else if (*advice.recommended == kRebuild) {
    reasons.emplace_back(
        "the WAL is complete from entry 1, so etcd can rebuild the database from it");
  } else if (force.possible()) {
    reasons.push_back("the force-new-cluster strategy would lose more: " +
                      Describe(force.facts->loss));
  } else {
    reasons.push_back(force.error->message);
    reasons.push_back(*advice.recommended == kKeepIds
                          ? "this strategy creates a new WAL for the database and keeps the IDs"
                          : "this strategy creates a new cluster from the survivor's database");
  }
  if (findings.tail.entries > 0) {
    reasons.push_back(
        fmt::format("restoring only the database with another tool would lose {} (up to {})",
                    Plural(findings.tail.entries, "# WAL entry", "# WAL entries"),
                    Plural(findings.tail.may_write, "# revision", "# revisions")));
  }
}

}  // namespace

std::string_view Name(Strategy strategy) {
  return WordFor(strategy, {"force-new-cluster", "restore", "rebuild"});
}

std::string_view Name(CommitLimit limit) {
  return limit == CommitLimit::kLogEnd ? "log-end" : "known";
}

Result<Plan> MakePlan(const FileView& data, const Findings& findings, const PlanOptions& options) {
  if (const Error* unknown = findings.Unknown()) return Fail(*unknown);
  RETURN_IF_ERROR(NeedKnownVersion(findings, options));
  RETURN_IF_ERROR(NeedData(findings, options.strategy));
  return ReadAll(data, [&](const FileView& files) -> Result<Plan> {
    ASSIGN_OR_RETURN(Plan plan, PlanAmended(files, findings, options));
    if (plan.strategy != Strategy::kRebuild) PromiseState(findings, plan);
    RETURN_IF_ERROR(MendFreePages(findings, plan));
    RETURN_IF_ERROR(CountLoss(files, findings, plan));
    RETURN_IF_ERROR(NeedAcceptedLoss(findings, options, plan));
    plan.fingerprint = edit::Fingerprint(plan.edits);
    return plan;
  });
}

bool OnlyCommitIsNew(const Findings& before, const Plan& plan) {
  return before.check && before.check->clean() && before.check->unreadable_count == 0 &&
         before.check->unreadable_free.empty() && before.ChangedRevisions() == 0 &&
         before.amends.empty() && before.recovery.gaps.revision == 0 &&
         plan.strategy != Strategy::kRebuild;
}

Status VerifyBackend(const Findings& findings) {
  if (findings.backend_error) {
    return VerificationFailed(findings.backend_error->code, findings.backend_error->message);
  }
  if (!findings.amends.empty()) {
    const std::string& cause = findings.recovery.cause;
    return VerificationFailed("backend-damaged", "the database is corrupt: " +
                                                     (cause.empty() ? "it is incomplete" : cause));
  }
  if (findings.check) {
    const auto& problems = findings.check->problems;
    const auto damage = std::ranges::find_if(problems, &bolt::PageProblem::is_damage);
    if (damage != problems.end()) {
      return VerificationFailed(
          "backend-damaged",
          fmt::format("page {} of the database is corrupt: {}", damage->page, damage->reason));
    }
  }
  if (findings.check && findings.check->unreadable_count > 0) {
    return VerificationFailed("record-unreadable",
                              fmt::format("etcd would exit at startup because it cannot read {}",
                                          findings.check->unreadable.front().reason));
  }
  if (const std::string foreign = findings.check ? FindForeignBucket(*findings.check) : "";
      !foreign.empty()) {
    return VerificationFailed("backend-damaged", "the database is corrupt: " + foreign);
  }
  if (findings.ChangedRevisions() > 0) {
    return VerificationFailed("values-damaged",
                              "some records in the database differ from the writes in the WAL");
  }
  if (findings.check && !findings.check->unreadable_free.empty()) {
    return VerificationFailed(
        "free-pages-unreadable",
        fmt::format("free page {} of the database is unreadable, so new members could not join",
                    findings.check->unreadable_free.front().first));
  }
  return {};
}

Result<BootVerdict> Verify(const Findings& findings) {
  RETURN_IF_ERROR(VerifyBackend(findings));
  BootVerdict verdict = SimulateNextStart(findings);
  if (verdict.code == "other-voters") {
    return Fail(ErrorKind::kVerificationFailed, verdict.code,
                fmt::format("this member is one of {}, and not a single-member cluster",
                            Plural(verdict.state.voters.size(), "# voter", "# voters")),
                "verify checks the result of apply; for any other member, use `etcd-rescue check`");
  }
  if (!verdict.leads_alone) {
    return VerificationFailed(verdict.code,
                              fmt::format("{} would not run as a single-member cluster: {}",
                                          Name(verdict.state.rule), verdict.reason));
  }
  return verdict;
}

Result<Advice> Advise(const FileView& data, const Findings& findings, const PlanOptions& base,
                      bool all) {
  Advice advice;
  auto& ways = advice.alternatives;
  for (const auto& candidate : kCandidates) {
    ways.push_back(Try(data, findings, base, candidate));
    // A strategy is not worse because the disk failed while it was tried.
    const auto& error = ways.back().error;
    if (error && IsReadError(*error)) return Fail(*error);
    if (error && candidate.strategy == Strategy::kRebuild) ways.pop_back();
  }
  while ((advice.recommended = Choose(ways))) {
    Alternative& way = ways[*advice.recommended];
    if (!all && *advice.recommended == kForce && !way.needs_acceptance) break;
    ASSIGN_OR_RETURN(Plan plan, MakePlan(data, findings, way.options));
    const auto tried = Rehearse(data, findings, std::move(plan));
    if (tried) break;
    if (IsReadError(tried.error())) return Fail(tried.error());
    way.error = tried.error();
  }
  for (Alternative& way : ways) way.options.compact = base.compact;
  Explain(findings, advice);
  return advice;
}

RepairVerdict JudgeRepair(const Advice& advice) {
  if (advice.recommended) return {Fact::Yes(), &advice.alternatives[*advice.recommended]};
  const bool lacks_option = std::ranges::any_of(advice.alternatives, [](const Alternative& way) {
    return way.error && way.error->kind == ErrorKind::kUsage;
  });
  return {lacks_option ? Fact::Unknown() : Fact::No()};
}

Result<RehearsedPlan> Rehearse(const FileView& data, const Findings& before, Plan plan) {
  ASSIGN_OR_RETURN(auto done, ReadAll(data, [&](const FileView& files) {
                     return RehearseOn(files, before, plan);
                   }));
  return RehearsedPlan(std::move(plan), std::move(done.after), std::move(done.verdict));
}

}  // namespace rescue::etcd
