#include "rescue/rejoin/answer.h"

#include <ranges>

#include "rescue/report/report.h"
#include "rescue/report/steps.h"

namespace rescue::rejoin {
namespace {

using report::AnswerLine;

constexpr std::size_t kKeysShown = 3;

std::string OwnName(const Plan& plan) {
  return plan.name.empty() ? "This member" : Printable(plan.name, 40);
}

std::vector<std::string> StepsOf(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  std::vector<std::string> steps;
  if (!plan.continues) {
    if (plan.listed) steps.emplace_back("remove the old member from the cluster");
    if (plan.kills_etcd) steps.emplace_back("kill etcd on this machine");
    if (plan.has_data) steps.push_back("move the old data to " + outcome.kept_directory);
    if (outcome.kept_directory.empty()) steps.push_back("create " + outcome.directory);
    steps.push_back(fmt::format("add a learner at {}",
                                Printable(fmt::format("{}", fmt::join(plan.peer_urls, ",")), 200)));
  }
  steps.push_back(fmt::format(
      "{}, and let it copy {}",
      outcome.unit.empty() ? "wait for etcd to start" : "start " + Printable(outcome.unit),
      FormatSize(plan.db_size)));
  steps.emplace_back("promote the learner, and compare its hash with the leader's");
  return steps;
}

nlohmann::json PlanToJson(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  nlohmann::json voters = nlohmann::json::array();
  for (const raftlog::Member& voter : plan.voters) voters.push_back(voter.name);
  nlohmann::json keys = nlohmann::json::array();
  for (const std::string& key : plan.lost.keys) keys.push_back(Printable(key, 1000));
  const bool removes = plan.listed && !plan.continues;
  return {{"name", plan.name},
          {"peer_urls", plan.peer_urls},
          {"cluster_id", Hex16(plan.cluster_id)},
          {"leader", plan.leader.name},
          {"other_voters", std::move(voters)},
          {"removes", removes ? nlohmann::json(Hex16(plan.listed->id)) : nlohmann::json()},
          {"continues", plan.continues},
          {"reason", plan.reason},
          {"steps", StepsOf(outcome)},
          {"warnings", plan.warnings},
          {"needs_accept_loss", plan.lost.any()},
          {"lost_keys", std::move(keys)}};
}

}  // namespace

std::string DescribeLoss(const LostWrites& lost) {
  if (lost.keys.empty()) {
    return fmt::format("this member may hold writes that the cluster lacks: {}",
                       lost.unreadable.empty() ? "no shared history was found" : lost.unreadable);
  }
  std::vector<std::string> names;
  for (const std::string& key : lost.keys | std::views::take(kKeysShown)) {
    names.push_back(Printable(key, 100));
  }
  return fmt::format("this member holds writes to {}{} key{} that the cluster lacks{}: {}{}",
                     lost.has_more || !lost.unreadable.empty() ? "at least " : "", lost.keys.size(),
                     lost.keys.size() == 1 ? "" : "s",
                     lost.is_uncertain ? " or has deleted since" : "", fmt::join(names, ", "),
                     lost.keys.size() > kKeysShown ? ", ..." : "");
}

std::vector<AnswerLine> DescribePlan(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  std::vector<AnswerLine> lines = {
      {"", fmt::format("{} can rejoin the cluster of {}.", OwnName(plan),
                       report::NamesOf(plan.voters, " and "))},
      {"why", plan.reason}};
  if (plan.lost.any()) {
    lines.push_back({"lost", DescribeLoss(plan.lost), false, AnswerLine::Weight::kBad});
  }
  for (const std::string& warning : plan.warnings) lines.push_back({"warning", warning});
  std::size_t number = 0;
  for (const std::string& step : StepsOf(outcome)) {
    ++number;
    lines.push_back({number == 1 ? "steps" : "", fmt::format("{}. {}", number, step)});
  }
  return lines;
}

std::vector<AnswerLine> DescribeResult(const Outcome& outcome) {
  std::vector<AnswerLine> lines = {
      {"", fmt::format("{} is one of {} voters, and its hash matches the leader's.",
                       OwnName(*outcome.plan), outcome.voters)}};
  for (const std::string& directory : outcome.kept) {
    lines.push_back({"old data", directory + "; delete this directory when you no longer need it"});
  }
  return lines;
}

nlohmann::json ToJson(const Outcome& outcome, const Status& status) {
  nlohmann::json document = report::FrameJson("rejoin", status);
  nlohmann::json& found = document["rejoin"];
  found["data_dir"] = outcome.directory;
  found["changed"] = outcome.has_begun;
  found["verified"] = outcome.is_verified;
  if (!outcome.own_way.empty()) found["own_way"] = outcome.own_way;
  if (outcome.plan) found["plan"] = PlanToJson(outcome);
  if (outcome.member_id != 0) found["member_id"] = Hex16(outcome.member_id);
  if (outcome.is_verified) found["voters"] = outcome.voters;
  found["old_data"] = outcome.kept;
  return document;
}

}  // namespace rescue::rejoin
