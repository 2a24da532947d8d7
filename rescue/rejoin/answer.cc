#include "rescue/rejoin/answer.h"

#include <ranges>

#include "rescue/procedures/steps.h"
#include "rescue/report/report.h"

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
    steps.push_back(fmt::format("add a {} at {}", plan.adds_voter ? "voter" : "learner",
                                Printable(fmt::format("{}", fmt::join(plan.peer_urls, ",")), 200)));
  }
  const std::string start =
      !outcome.moved_manifest.empty()
          ? fmt::format("move {} back to start etcd", Printable(outcome.moved_manifest, 200))
      : outcome.unit.empty() ? "wait for etcd to start"
                             : "start " + Printable(outcome.unit);
  steps.push_back(fmt::format("{}, and let it copy {}", start, FormatSize(plan.db_size)));
  steps.push_back(fmt::format("{}compare its hash with the leader's",
                              plan.adds_voter ? "" : "promote the learner, and "));
  return steps;
}

bool IsOldDataRedundant(const Plan& plan) {
  return !plan.continues && plan.lost.cluster_has_everything();
}

std::string CountOfKeys(std::uint64_t count) {
  return fmt::format("{} key{}", count, count == 1 ? "" : "s");
}

// Says how far the comparison with the cluster went.
std::string DescribeComparison(const LostWrites& lost) {
  if (lost.cluster_has_everything()) return "the cluster has all of this member's writes";
  if (lost.compared == 0) return "nothing: " + lost.gap;
  std::string text = lost.gap.empty() ? "all " + CountOfKeys(lost.compared)
                                      : fmt::format("{}; {}", CountOfKeys(lost.compared), lost.gap);
  if (lost.unproven == 0) return text;
  return fmt::format("{}; {} probably corrupt here, or deleted or replaced in the cluster since",
                     text, lost.unproven == 1 ? "1 is" : fmt::format("{} are", lost.unproven));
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
          {"lost_keys", std::move(keys)},
          {"lost_key_count", plan.lost.count},
          {"cluster_has_all_writes", IsOldDataRedundant(plan)},
          {"comparison", plan.continues ? "" : DescribeComparison(plan.lost)}};
}

}  // namespace

std::string DescribeLoss(const LostWrites& lost) {
  if (lost.count == 0) return "this member may hold writes that the cluster lacks: " + lost.gap;
  std::vector<std::string> names;
  for (const std::string& key : lost.keys | std::views::take(kKeysShown)) {
    names.push_back(Printable(key, 100));
  }
  if (lost.count > names.size()) names.emplace_back("...");
  return fmt::format("this member holds writes to {}{} that the cluster lacks{}: {}",
                     lost.gap.empty() ? "" : "at least ", CountOfKeys(lost.count),
                     lost.is_uncertain ? " or has replaced or deleted since" : "",
                     fmt::join(names, ", "));
}

std::vector<AnswerLine> DescribePlan(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  std::vector<AnswerLine> lines = {
      {"", fmt::format("{} can rejoin the cluster of {}.", OwnName(plan),
                       causes::NamesOf(plan.voters, " and "))},
      {"why", plan.reason}};
  if (plan.lost.any()) {
    lines.push_back({"lost", DescribeLoss(plan.lost), false, AnswerLine::Weight::kBad});
  }
  if (!plan.continues && (!plan.lost.gap.empty() || plan.lost.unproven > 0)) {
    lines.push_back({"compared", DescribeComparison(plan.lost)});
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
    const Plan& plan = *outcome.plan;
    const bool was_compared = !plan.continues && directory == outcome.kept_directory;
    if (was_compared && !plan.has_data) continue;  // only the empty files of a failed start
    const std::string_view advice =
        was_compared && IsOldDataRedundant(plan)
            ? "delete this directory when you no longer need it"
        : was_compared && plan.lost.count > 0
            ? "keep this directory: it has writes that the cluster lacks"
            : "keep this directory: it is not proven that the cluster has all its writes";
    lines.push_back({"old data", fmt::format("{}; {}", directory, advice)});
  }
  return lines;
}

std::vector<AnswerLine> DescribeSurvivor(const Outcome& outcome) {
  if (!outcome.survivor) return {};
  return {{"old data", Printable(outcome.survivor->path, 400) +
                           "; if the other members are lost for good, this is the survivor"}};
}

nlohmann::json ToJson(const Outcome& outcome, const Status& status) {
  nlohmann::json document = report::FrameJson("rejoin", status);
  nlohmann::json& found = document["rejoin"];
  found["data_dir"] = outcome.directory;
  found["changed"] = outcome.has_begun;
  found["verified"] = outcome.is_verified;
  if (!outcome.own_way.empty()) found["own_way"] = TextOf(outcome.own_way);
  if (outcome.plan) found["plan"] = PlanToJson(outcome);
  if (outcome.member_id != 0) found["member_id"] = Hex16(outcome.member_id);
  if (outcome.is_verified) found["voters"] = outcome.voters;
  found["old_data"] = outcome.survivor ? std::vector{outcome.survivor->path} : outcome.kept;
  return document;
}

}  // namespace rescue::rejoin
