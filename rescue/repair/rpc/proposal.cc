#include "rescue/repair/rpc/proposal.h"

#include "rescue/repair/report/answer.h"
#include "rescue/repair/session/guided_repair.h"
#include "rescue/repair/unattended/job.h"

namespace rescue::rpc {
namespace {

nlohmann::json JobFields(const etcd::PlanOptions& options) {
  session::Request request;
  request.change.options = options;
  nlohmann::json fields = unattended::WriteJob(std::move(request));
  fields.erase("version");
  return fields;
}

// Returns the consent that the best repair needs, and the cures for its alarms.
nlohmann::json RecommendedFields(const report::Outcome& outcome, const Status& status) {
  etcd::PlanOptions options;
  if (const auto& advice = outcome.advice; advice && advice->recommended) {
    const etcd::PlanOptions& best = advice->alternatives[*advice->recommended].options;
    options.strategy = best.strategy;
    options.accept_loss = best.accept_loss;
    options.accept_cut_tail = best.accept_cut_tail;
    options.accepted = best.accepted;
  }
  if (status) options = session::WithAlarmsCured(options, outcome);
  if (!status && status.error().code == "corrupt-sector")
    options.accepted.insert(status.error().code);
  options.remove_disposable = report::OffersDeletion(outcome);
  nlohmann::json fields = JobFields(options);
  fields.erase("strategy");  // The next plan chooses it again.
  return fields;
}

std::vector<std::string> PlanRows(const report::Outcome& outcome) {
  std::vector<report::AnswerLine> answer = report::Answer(report::Command::kPlan, outcome);
  // No etcd ever runs on an attached disk, and the question covers the other members.
  const bool is_only_stopped = outcome.diagnosis && outcome.diagnosis->first().code == "stopped";
  std::erase_if(answer, [&](const report::AnswerLine& line) {
    return (is_only_stopped && line.label == "cause") ||
           (line.label == "warning" && line.text == outcome.members.warning);
  });
  for (report::AnswerLine& line : answer) {
    if (!line.is_step) line.text = line.text.WithoutOptions();
  }
  report::List(answer, "lost", session::DescribeWorstCases(outcome.options));
  if (outcome.disk) report::List(answer, "note", outcome.disk->warnings);
  return FormatForClient(report::LayOut(answer));
}

}  // namespace

std::vector<std::string> FormatForClient(report::TextLines lines) {
  for (report::TextLine& line : lines) {
    // The client has none of the command line's options.
    if (std::ranges::any_of(line.text.pieces(), &Prose::Piece::is_option))
      line.text = line.text.WithoutOptions();
    if (!line.text.empty() && line.text.pieces().front().is_command) line.label += "    ";
  }
  return report::Format(lines, {kTextColumns});
}

nlohmann::json MakeProposal(const report::Outcome& outcome, const Status& status) {
  nlohmann::json proposal = {{"recommended", RecommendedFields(outcome, status)}};
  if (!status || !outcome.plan) return proposal;
  proposal["summary"] = PlanRows(outcome);
  if (outcome.apply_refusal) {
    proposal["refusal"] = ToJson(*outcome.apply_refusal);
  } else if (!outcome.nothing_to_do()) {
    proposal["word"] = session::ConfirmationWord(outcome);
    proposal["job"] = JobFields(outcome.options);
    proposal["job"]["plan"] = outcome.plan->fingerprint;
  }
  return proposal;
}

}  // namespace rescue::rpc
