#include "tui/examine.h"

#include "rescue/datadir/data_dir.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/report/next_steps.h"
#include "rescue/session/survivors.h"

namespace rescue::tui {
namespace {

void TakeIdentity(Examined& examined) {
  const session::Outcome& look = examined.look;
  if (!look.findings || look.findings->Unknown() != nullptr) return;
  examined.summary = look.summary ? *look.summary : etcd::Summarize(*look.findings, "");
  examined.summary.label = examined.place.Name();
  const bool has_manifest = look.node && look.node->layout.etcd;
  auto identity = etcd::Identify(*look.findings, has_manifest ? look.node->layout.etcd->name : "");
  if (!identity) {
    // Without a WAL, it is one of the members that its database lists.
    if (look.findings->backend) examined.others = look.findings->backend->members;
    return;
  }
  examined.member = std::move(identity->self);
  examined.others = std::move(identity->others);
}

// The first plan accepts no loss and cures no alarm. If either is needed, it is planned again.
void Propose(Examined& examined, session::Request request, session::Observer& observer) {
  if (examined.status) examined.proposal = MakeProposal({}, examined.look);
  const auto& advice = examined.look.advice;
  if (!advice || !advice->recommended) return;
  const etcd::Alternative& way = advice->alternatives[*advice->recommended];
  const auto plan_with = [&](const etcd::PlanOptions& options) {
    request.command = session::Command::kPlan;
    request.change.options = options;
    session::Outcome outcome;
    if (!session::Run(request, observer, outcome)) return false;
    examined.proposal = MakeProposal(request.change, std::move(outcome));
    examined.status = {};
    return true;
  };
  const etcd::PlanOptions cured = WithAlarmsCured(way.options, examined);
  if (cured != way.options && plan_with(cured)) return;
  if (!examined.proposal && way.needs_acceptance) (void)plan_with(way.options);
}

void FindOwnBackups(Examined& examined, session::Request request) {
  session::Observer silent;
  session::Outcome outcome;
  request.command = session::Command::kReadOnlyTask;
  if (request.disk) request.disk->may_be_emptied = true;
  request.look = [&](const datadir::Target& target) -> Result<std::string> {
    if (target.volume != nullptr) {
      examined.backups = FindBackupsOnNode(*target.volume, examined.place.disk);
    }
    return std::string();
  };
  (void)session::Run(request, silent, outcome);
}

Examined ExamineOne(const Place& place, const RequestFor& request_for,
                    session::Observer& observer) {
  Examined examined;
  examined.place = place;
  session::Request request = request_for(place);
  request.command = session::Command::kPlan;
  request.change.recommend = true;
  request.diagnose = true;
  examined.status = session::Run(request, observer, examined.look);
  TakeIdentity(examined);
  Propose(examined, request_for(place), observer);
  if (place.is_disk() && (examined.look.findings || examined.is_empty()))
    FindOwnBackups(examined, request_for(place));
  return examined;
}

bool IsSameVolume(const Examined& a, const Examined& b) {
  return a.look.findings && b.look.findings && a.look.disk && b.look.disk &&
         a.look.disk->found.path == b.look.disk->found.path;
}

// Hashes need all members open at once. Without them, the members' samples are compared.
void AddHashes(std::vector<Examined>& all, const RequestFor& request_for,
               session::Observer& observer) {
  std::vector<session::Request> requests;
  for (const Examined& examined : all) {
    if (examined.has_data()) requests.push_back(request_for(examined.place));
  }
  if (requests.size() < 2) return;
  std::vector<session::Outcome> outcomes;
  auto comparison = session::CompareSurvivors(requests, observer, outcomes);
  if (!comparison) return;
  auto survivor = comparison->survivors.begin();
  for (Examined& examined : all) {
    if (!examined.has_data()) continue;
    // The comparison does not plan a repair for a member without a database, but the diagnosis has.
    if (!survivor->repair_loss) survivor->repair_loss = examined.summary.repair_loss;
    examined.summary = std::move(*survivor++);
    examined.summary.label = examined.place.Name();
  }
}

}  // namespace

Proposal MakeProposal(const session::ChangeRequest& asked, session::Outcome outcome) {
  session::ChangeRequest change{.options = outcome.options,
                                .backup = asked.backup,
                                .confirmed_plan = outcome.plan->fingerprint};
  return {std::move(outcome), std::move(change)};
}

etcd::PlanOptions WithAlarmsCured(etcd::PlanOptions options, const Examined& examined) {
  if (options.strategy == etcd::Strategy::kRebuild) return options;
  const session::Outcome& look = examined.look;
  const bool exceeds_quota =
      look.diagnosis &&
      std::ranges::contains(look.diagnosis->causes, std::string_view("quota-exceeded"),
                            &causes::Cause::code);
  options.compact = exceeds_quota || (look.plan && report::IsFull(look));
  options.clear_alarms = !examined.summary.corrupt_members.empty();
  return options;
}

std::vector<Examined> Examine(const std::vector<Place>& places, const RequestFor& request_for,
                              session::Observer& observer) {
  std::vector<Examined> all;
  for (const Place& place : places) {
    Examined examined = ExamineOne(place, request_for, observer);
    const auto is_same = [&](const Examined& other) { return IsSameVolume(examined, other); };
    if (std::ranges::none_of(all, is_same)) all.push_back(std::move(examined));
  }
  AddHashes(all, request_for, observer);
  return all;
}

}  // namespace rescue::tui
