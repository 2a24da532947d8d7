// The survivor's new state from its own data.
#include "rescue/advice/node/address.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/command.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/repair/pipeline/bump_basis.h"
#include "rescue/repair/pipeline/change.h"
#include "rescue/repair/pipeline/locked_build.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/compaction_text.h"

namespace rescue::session {
namespace {

std::string PlanText(const etcd::Plan& plan) {
  if (plan.nothing_to_do()) return "nothing to do: the survivor is already the only member";
  std::uint64_t bytes = 0;
  for (const auto& edit : plan.edits) bytes += edit::BytesWritten(edit);
  return fmt::format(
      "{}: members removed: {}, edits: {} ({}); loses {}{}", etcd::Name(plan.strategy),
      plan.cluster.removed.size(), plan.edits.size(), FormatSize(bytes),
      etcd::SummarizeLoss(plan.facts),
      plan.database.compaction ? "; " + report::DescribeCompaction(*plan.database.compaction) : "");
}

// The options, completed by what the node's own files say.
etcd::PlanOptions CompleteOptions(const Context& context, const datadir::Target& target,
                                  const etcd::Findings& findings) {
  etcd::PlanOptions options = context.request.change.options;
  options.bump_basis = FindBumpBasis(target);
  options.keys_read_first = target.places.host.kind->keys_read_first;
  // Without a log, only the node's manifest can tell which of the members this one was.
  const bool asks_node = options.strategy == etcd::Strategy::kRestore && !findings.log;
  if (asks_node) TakeFromNode(target, options);
  return options;
}

// Others would call the address that the member has, when they come back. Gives a line for the
// plan.
Result<std::string> FollowAddress(const datadir::Target& target, const etcd::Findings& findings,
                                  etcd::PlanOptions& options) {
  // Without a backend, nobody can say which address the member had.
  if (!findings.backend || !options.peer_urls.empty()) return std::string();
  const auto member = etcd::Identify(findings, options.name);
  if (!member) return std::string();
  const auto& [name, urls] = std::tie(member->self.name, member->self.peer_urls);
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr) {
    const auto logged = etcd::LoggedPeerUrls(findings, member->self.id);
    if (logged.empty() || logged == urls) return std::string();
    options.peer_urls = logged;
    return fmt::format(
        "the peer URL is set to {}, as recorded in the WAL; the member list still has {}",
        fmt::join(logged, ","), fmt::join(urls, ","));
  }
  const auto& now = etcd->initial_advertise_peer_urls;
  const node::Address address = node::CompareAddress(*etcd, name, urls);
  if (address == node::Address::kSame) return std::string();
  const auto where = etcd->where.find("initial-advertise-peer-urls");
  std::string differ = fmt::format(
      "the member's peer URL is now {} ({}), but was {}", fmt::join(now, ","),
      where == etcd->where.end() ? "from the node's configuration" : where->second.Text(),
      fmt::join(urls, ","));
  if (address == node::Address::kUnclear) {
    return Fail(ErrorKind::kRefused, "address-unclear",
                fmt::format("cannot tell which peer URL other members should use: {}", differ),
                Offer("[specify the correct one:{}, or{}]", FormatOptions("--peer-url", now),
                      FormatOptions("--peer-url", urls)));
  }
  options.peer_urls = now;
  return differ;
}

std::string HowToMakeRoom(const datadir::Target& target) {
  const std::string earlier = JoinPath("member", etcd::kBeforeCompaction);
  return fmt::format(
      "free up enough space on this disk{}, or copy the data directory to a larger disk and "
      "compact the copy",
      Exists(*target.data, earlier).value_or(false)
          ? fmt::format(" ({} is left over from an earlier compaction)", earlier)
          : "");
}

// The new database and the journal must both fit.
Status CheckRoomForCompaction(const datadir::Target& target, const etcd::Plan& plan) {
  if (!plan.compacts_database()) return {};
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, plan.edits));
  const std::uint64_t journal_storage = target.journal.files->StorageOf(target.journal.directory);
  for (const edit::Growth& growth : need.growth) {
    const std::uint64_t needed =
        growth.bytes + (growth.storage == journal_storage ? need.journal_storage() : 0);
    ASSIGN_OR_RETURN(const std::uint64_t free, target.data->FreeSpaceAt(growth.path));
    if (needed <= free) continue;
    return Fail(ErrorKind::kRefused, "no-space",
                fmt::format("not enough free space to compact the database from {} to {}: {} "
                            "needed, {} free, {} missing; nothing was changed",
                            FormatSize(plan.database.compaction->size_before),
                            FormatSize(plan.database.compaction->size_after), FormatSize(needed),
                            FormatSize(free), FormatSize(needed - free)),
                HowToMakeRoom(target));
  }
  return {};
}

Result<RoomWanted> RoomFor(const datadir::Target& target, const etcd::Plan& plan) {
  RoomWanted wanted;
  if (plan.nothing_to_do()) return wanted;
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, plan.edits));
  for (const edit::Growth& growth : need.growth) wanted.for_plan += growth.bytes;
  if (target.journal.files->StorageOf(target.journal.directory) == target.data->StorageOf("")) {
    wanted.for_plan += need.journal_storage();
  }
  // A long new WAL takes the place of the whole directory.
  const auto replaces_directory = [](const edit::Edit& edit) {
    const auto* const exchange = std::get_if<edit::Exchange>(&edit);
    return exchange != nullptr &&
           (exchange->first == etcd::kLogDirectory || exchange->second == etcd::kLogDirectory);
  };
  wanted.kept.spare_segment = std::ranges::none_of(plan.edits, replaces_directory);
  wanted.kept.last_segment = plan.strategy != etcd::Strategy::kRestore;
  return wanted;
}

// A new log beside the old one needs room, and so may a raised revision: a .snap, pages at the
// backend's end.
Result<bool> HasRoomFor(const datadir::Target& target, const etcd::Plan& plan) {
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, plan.edits));
  return edit::HasRoomFor(*target.data, need);
}

// Where there is no room, the old log has to go first, or the revision stays as it is. `options` say
// then what was planned.
Result<etcd::Plan> MakePlanThatFits(Place& place, const etcd::Findings& findings,
                                    etcd::PlanOptions& options) {
  const datadir::Target& target = place.target();
  ASSIGN_OR_RETURN(auto plan, etcd::MakePlan(*target.data, findings, options));
  if (target.volume != nullptr) {
    ASSIGN_OR_RETURN(const RoomWanted wanted, RoomFor(target, plan));
    ASSIGN_OR_RETURN(const bool has_deleted, place.MakeRoom(wanted));
    if (has_deleted) {
      ASSIGN_OR_RETURN(plan, etcd::MakePlan(*target.data, findings, options));
    }
  }
  if (options.compact) return plan;  // The new database needs far more than could be saved.
  const bool restores = options.strategy == etcd::Strategy::kRestore;
  if (restores ? options.tight_space : options.bump_revision.has_value()) return plan;
  ASSIGN_OR_RETURN(const bool fits, HasRoomFor(target, plan));
  if (fits) return plan;
  if (restores) {
    options.tight_space = true;
  } else {
    options.bump_revision = 0;
  }
  return etcd::MakePlan(*target.data, findings, options);
}

// The error of a plan that cannot be made, with the way that would work instead.
Error WithAdvice(const std::optional<etcd::Advice>& advice, Error error) {
  if (error.kind != ErrorKind::kDataDamaged || !advice || !advice->recommended) return error;
  const auto& way = advice->alternatives[*advice->recommended];
  error.hint = Offer("[use {} instead (loses {})]", way.flags, etcd::SummarizeLoss(*way.facts));
  error.retry = way.retry;
  return error;
}

void Follow(const etcd::Advice& advice, etcd::PlanOptions& options) {
  if (!advice.recommended) return;
  const etcd::PlanOptions& best = advice.alternatives[*advice.recommended].options;
  options.strategy = best.strategy;
  options.keep_ids = best.keep_ids;
  options.token = best.token;
  options.token_is_random = best.token_is_random;
  options.name = best.name;
}

// What was agreed to, whatever its bytes.
std::string MeaningOf(const etcd::Plan& plan) {
  std::string text = fmt::format("{} {} {} {} {}", etcd::Name(plan.strategy), plan.cluster.id,
                                 plan.cluster.survivor.id, plan.database.revision_after,
                                 etcd::Describe(plan.facts.loss));
  for (const auto& member : plan.cluster.removed) text += fmt::format(" {}", member.id);
  if (plan.database.compaction) text += " compact";
  return ToHex(Sha256(AsBytes(text)));
}

// The data of a lossy repair no longer shows what was lost.
Status RefuseMergeAfterRepair(const datadir::Target& target, const report::Inspected& member) {
  const etcd::Recovery& recovery = member.findings->recovery;
  if (!recovery.supplement || report::NewestToUndo(member.journals) == nullptr) return {};
  ASSIGN_OR_RETURN(const auto last,
                   report::ReadKeptReport(*target.journal.files, target.journal.directory));
  if (!last || !report::HasLostWithout(*last, recovery.supplement->from)) return {};
  return Fail(ErrorKind::kRefused, "already-repaired",
              "cannot merge: this member was already repaired, and its data no longer shows which "
              "records were lost",
              "do not start etcd: undo that repair, and then run this command again");
}

class FromItself final : public Change {
 public:
  explicit FromItself(Inspector inspect) : inspect_(inspect) {}

  Result<std::string> Inspect(const Context& context, const Place& place,
                              Inspected& result) override {
    return InspectMember(context, place.target(), result, inspect_);
  }
  Result<std::string> Plan(const Context& context, Place& place, Planned& result) override;
  Result<std::string> Rehearse(const Context& /*context*/, const Place& place,
                               Rehearsed& result) override {
    return RehearsePlan(place.target(), *result.findings, *result.plan, result);
  }
  Status PlanAgain(const Context& context, Place& place, Rehearsed& result) override;
  Result<std::string> Apply(const Context& context, const Place& place, Applied& result) override;

 private:
  Result<std::string> RehearsePlan(const datadir::Target& target, const etcd::Findings& findings,
                                   etcd::Plan plan, Rehearsed& result);

  const Inspector inspect_;
  etcd::PlanOptions options_;
  std::string moved_;  // what FollowAddress has said
  std::optional<etcd::RehearsedPlan> rehearsed_;
  std::optional<etcd::Findings> findings_again_;  // after the data was reopened
  UniqueFd new_database_lock_;
};

Result<std::string> FromItself::Plan(const Context& context, Place& place, Planned& result) {
  const datadir::Target& target = place.target();
  const etcd::Findings& findings = *result.findings;
  std::optional<etcd::Plan> finish;
  RETURN_IF_ERROR(datadir::RefuseUnfinished(target, &finish));
  if (!finish) RETURN_IF_ERROR(RefuseMergeAfterRepair(target, result));
  options_ = CompleteOptions(context, target, findings);
  ASSIGN_OR_RETURN(moved_, FollowAddress(target, findings, options_));
  auto& advice = result.advice;
  etcd::PlanOptions& said = result.options = context.request.change.options;
  if ((context.request.change.advise || context.request.change.recommend) && !finish) {
    ASSIGN_OR_RETURN(advice, etcd::Advise(*target.data, findings, options_));
    if (context.request.change.recommend) {
      Follow(*advice, options_);
      Follow(*advice, said);
    }
  }
  auto made =
      finish ? Result<etcd::Plan>(*std::move(finish)) : MakePlanThatFits(place, findings, options_);
  if (!made) {
    if (!advice) {
      ASSIGN_OR_RETURN(advice, etcd::Advise(*target.data, findings, options_));
    }
    return Fail(WithAdvice(advice, std::move(made).error()));
  }
  etcd::Plan& plan = result.plan.emplace(*std::move(made));
  const ChangeRequest& change = context.request.change;
  if (!change.confirmed_plan.empty() &&
      plan.database.revision_after > plan.database.revision_before && !options_.bump_revision) {
    RETURN_IF_ERROR(RewindToApproval(options_.bump_basis, [&]() -> Result<bool> {
      etcd::PlanOptions options = options_;
      if (plan.database.compaction) options.live_records = plan.database.compaction->live;
      ASSIGN_OR_RETURN(etcd::Plan earlier, etcd::MakePlan(*target.data, findings, options));
      etcd::Plan prepared = earlier;
      RETURN_IF_ERROR(PrepareForNode(target, prepared));
      if (!CheckConfirmed(change, prepared, MeaningOf(prepared))) return false;
      plan = std::move(earlier);
      return true;
    }));
  }
  WarnAboutClock(target, /*backup_time=*/0, plan);
  if (!moved_.empty()) plan.warnings.push_back(moved_);
  RETURN_IF_ERROR(PrepareForNode(target, plan));
  RETURN_IF_ERROR(datadir::RefuseLinked(target, plan.edits));
  RETURN_IF_ERROR(CheckRoomForCompaction(target, plan));
  // A running etcd writes on: what was confirmed beside it is what the plan means, not its bytes.
  const std::string meaning = MeaningOf(plan);
  const bool is_shown = context.request.command != Command::kApply || context.request.confirm;
  if (place.is_etcd_running() && is_shown) plan.fingerprint = meaning;
  said.token = plan.cluster.token;
  RETURN_IF_ERROR(CheckConfirmed(context.request.change, plan, meaning));
  return PlanText(plan);
}

Result<std::string> FromItself::RehearsePlan(const datadir::Target& target,
                                             const etcd::Findings& findings, etcd::Plan plan,
                                             Rehearsed& result) {
  auto rehearsed = etcd::Rehearse(*target.data, findings, std::move(plan));
  if (!rehearsed && rehearsed.error().code == etcd::kRehearsalFailed) {
    etcd::PlanOptions base;
    base.token = "etcd-rescue";  // only to see whether new IDs are a way
    ASSIGN_OR_RETURN(result.advice, etcd::Advise(*target.data, findings, base, /*all=*/true));
    return Fail(WithAdvice(result.advice, std::move(rehearsed).error()));
  }
  ASSIGN_OR_RETURN(rehearsed_, std::move(rehearsed));
  result.plan = rehearsed_->plan();
  const auto& verdict = result.verdict.emplace(rehearsed_->verdict());
  return fmt::format("{} would start as a single-member cluster with member ID {}",
                     findings.StartingRelease(), Hex16(verdict.self));
}

Status FromItself::PlanAgain(const Context& context, Place& place, Rehearsed& result) {
  const datadir::Target& target = place.target();
  const etcd::Plan expected = *result.plan;
  const auto inspection = InspectOptionsFor(context, target, Stage::kApply, result.findings.get());
  ASSIGN_OR_RETURN(findings_again_, inspect_(context.request, target, inspection));
  const etcd::Findings& findings = *findings_again_;
  std::optional<etcd::Plan> finish;
  RETURN_IF_ERROR(datadir::RefuseUnfinished(target, &finish));
  ASSIGN_OR_RETURN(auto plan, finish ? Result<etcd::Plan>(*std::move(finish))
                                     : etcd::MakePlan(*target.data, findings, options_));
  if (!moved_.empty()) plan.warnings.push_back(moved_);
  RETURN_IF_ERROR(PrepareForNode(target, plan));
  // An etcd that ran meanwhile has written on; to a disk nobody writes.
  const bool same = plan.fingerprint == expected.fingerprint ||
                    (target.volume == nullptr && MeaningOf(plan) == MeaningOf(expected));
  if (!same) return IsStale("rehearsed");
  RETURN_IF_ERROR(RehearsePlan(target, findings, std::move(plan), result));
  return {};
}

Result<std::string> FromItself::Apply(const Context& /*context*/, const Place& place,
                                      Applied& result) {
  const datadir::Target& target = place.target();
  const etcd::Plan& plan = rehearsed_->plan();
  RETURN_IF_ERROR(etcd::PromiseKeys(*target.data,
                                    findings_again_ ? *findings_again_ : *result.findings, plan,
                                    result.plan->state));
  edit::Builder* builder = plan.builder.get();
  std::optional<LockedBuild> locked;
  if (plan.compacts_database()) {
    builder = &locked.emplace(*builder, *target.places.directory, "db", new_database_lock_);
  }
  // On a running node, etcd may write to the files too.
  if (target.volume != nullptr) result.written = edit::PredictVersions(*target.data, plan.edits);
  ASSIGN_OR_RETURN(
      result.applied,
      edit::Apply(*target.data, *target.journal.files, target.journal.directory, plan.edits,
                  std::string(etcd::Name(plan.strategy)), builder, place.CheckAfterLastEdit()));
  return ApplyText(*result.applied, target);
}

}  // namespace

std::unique_ptr<Change> FromSurvivor(Inspector inspect) {
  return std::make_unique<FromItself>(inspect);
}

}  // namespace rescue::session
