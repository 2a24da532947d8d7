#include "rescue/live/rejoin/answer.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/etcd/plan/keys_json.h"
#include "rescue/repair/report/report.h"

namespace rescue::rejoin {
namespace {

using report::AnswerLine;

constexpr std::size_t kKeysShown = 3;
constexpr std::size_t kKeysInNote = 10;
constexpr std::size_t kKeysInJson = 1000;
constexpr std::string_view kKeepUnproven =
    "keep this directory: it is not proven that the cluster has all its writes";

std::string OwnName(const Plan& plan) {
  return plan.name.empty() ? "This member" : Printable(plan.name, 40);
}

std::vector<std::string> StepsOf(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  if (plan.phase == causes::RejoinPhase::kCleanUp) {
    return {"compare its hash with the leader's", "remove the marker"};
  }
  std::vector<std::string> steps;
  if (plan.compares_voters_later) {
    steps.push_back(fmt::format(
        "compare the hashes of {}, which the quorum needs; stop if the leader's is wrong",
        causes::NamesOf(plan.voters, " and ")));
  }
  if (!plan.continues()) {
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
      : !outcome.container_start.empty() ? "start etcd's container"
      : outcome.unit.empty()             ? "wait for etcd to start"
                                         : "start " + Printable(outcome.unit);
  steps.push_back(fmt::format("{}, and let it copy {}", start, FormatSize(plan.db_size)));
  steps.push_back(fmt::format("{}compare its hash with the leader's",
                              plan.adds_voter ? "" : "promote the learner, and "));
  return steps;
}

bool IsOldDataRedundant(const Plan& plan) { return !plan.continues() && plan.loss.is_redundant(); }

std::string Headline(const Plan& plan) {
  const std::string others = causes::NamesOf(plan.voters, " and ");
  if (plan.phase == causes::RejoinPhase::kCleanUp) {
    return fmt::format("{} has already rejoined the cluster of {}.", OwnName(plan), others);
  }
  if (plan.loss.is_better_copy()) {
    return fmt::format("{} may have better data than the cluster of {}.", OwnName(plan), others);
  }
  if (plan.loss.parting.has_same_backup &&
      plan.loss.verdict().certainty == etcd::Certainty::kNone) {
    return fmt::format(
        "{} was restored separately, and has no object that the cluster of {} lacks. It can "
        "rejoin.",
        OwnName(plan), others);
  }
  if (plan.loss.follows_restore()) {
    return fmt::format("{} can join the restored cluster of {}.", OwnName(plan), others);
  }
  return fmt::format("{} can rejoin the cluster of {}.", OwnName(plan), others);
}

void AddLossLines(const Loss& loss, bool lists_keys, std::vector<AnswerLine>& lines) {
  const std::vector<std::string> keys = etcd::ListLostKeys(loss.own());
  const bool shows_keys = lists_keys || keys.size() <= kKeysShown;
  lines.push_back({"lost", DescribeLoss(loss) + (shows_keys ? "" : " (-v lists them)"), false,
                   AnswerLine::Weight::kBad});
  for (const std::string& key : shows_keys ? keys : std::vector<std::string>())
    lines.push_back({"", key, true});
  lines.push_back({"choice", DescribeOtherChoice(loss)});
}

// Whether there are objects to name, although they need no consent.
bool HasNote(const Loss& loss) { return loss.verdict().maybe_deleted > 0 && !loss.needs_consent(); }

std::string FetchFromOldData(const Outcome& outcome) {
  return causes::FetchCommand(ShellWord(outcome.directory), outcome.kept_directory).text();
}

// Returns an empty string if the old data has nothing that the cluster lacks.
std::string FetchCommand(const Outcome& outcome) {
  if (!outcome.is_verified || outcome.plan->continues()) return {};
  const Loss& loss = outcome.plan->loss;
  if (loss.verdict().is_only_in_wal) return {};
  return loss.needs_consent() || HasNote(loss) ? FetchFromOldData(outcome) : "";
}

std::string NoteOf(const Loss& loss) {
  return etcd::DescribeMaybeDeleted(loss.own(), "this member", "the cluster");
}

void AddNote(const Outcome& outcome, bool lists_keys, std::vector<AnswerLine>& lines) {
  const etcd::KeySet keys = outcome.plan->loss.keys().missing;
  lines.push_back({"note", NoteOf(outcome.plan->loss)});
  const std::size_t shown = std::min(keys.names.size(), lists_keys ? SIZE_MAX : kKeysInNote);
  for (const etcd::LostKey& key : std::span(keys.names).first(shown))
    lines.push_back({"", Printable(key.name, 1000), true});
  if (shown < keys.count) lines.push_back({"", fmt::format("and {} more", keys.count - shown)});
  if (outcome.plan->loss.verdict().is_only_in_wal) {
    lines.push_back({"", "`etcd-rescue deleted --from` cannot fetch what is only in the old WAL"});
    return;
  }
  lines.push_back({"", "if you need any, fetch them from the old data afterwards:"});
  lines.push_back({"", FetchFromOldData(outcome), true});
}

std::string_view AdviceOnOldData(const Loss& loss) {
  if (loss.is_redundant()) return "delete this directory when you no longer need it";
  if (loss.keys().certain() > 0) return "keep this directory: it has writes that the cluster lacks";
  return kKeepUnproven;
}

nlohmann::json WritesToJson(const etcd::WriteCount& writes) {
  return {{"at_least", writes.at_least},
          {"at_most", writes.at_most ? nlohmann::json(*writes.at_most) : nlohmann::json()}};
}

// Says how far the comparison with the cluster went.
std::string DescribeComparison(const Loss& loss) {
  if (loss.is_redundant()) return "the cluster has all of this member's writes";
  if (loss.compared == 0 && !loss.gap.empty())
    return (loss.evidence.lost_in_wal ? "only the WAL: " : "nothing: ") + loss.gap;
  const std::string keys = Plural(loss.compared, "# key", "# keys");
  std::string text = loss.gap.empty() ? Plural(loss.compared, "the only key", "all # keys")
                                      : fmt::format("{}; {}", keys, loss.gap);
  if (!loss.needs_consent() && loss.keys().heartbeats > 0)
    text += "; the cluster may lack some heartbeats";
  if (loss.unproven() == 0) return text;
  return fmt::format("{}; {} probably outdated or corrupt here", text,
                     Plural(loss.unproven(), "# is", "# are"));
}

nlohmann::json PlanToJson(const Outcome& outcome) {
  const Plan& plan = *outcome.plan;
  nlohmann::json voters = nlohmann::json::array();
  for (const raftlog::Member& voter : plan.voters) voters.push_back(voter.name);
  nlohmann::json keys = nlohmann::json::array();
  for (const std::string& key : plan.loss.lost_keys()) {
    if (keys.size() < kKeysInJson) keys.push_back(Printable(key, 1000));
  }
  const bool removes = plan.listed && !plan.continues();
  nlohmann::json document = {
      {"name", plan.name},
      {"peer_urls", plan.peer_urls},
      {"cluster_id", Hex16(plan.cluster_id)},
      {"leader", plan.leader.name},
      {"other_voters", std::move(voters)},
      {"removes", removes ? nlohmann::json(Hex16(plan.listed->id)) : nlohmann::json()},
      {"continues", plan.continues()},
      {"reason", plan.reason},
      {"steps", StepsOf(outcome)},
      {"warnings", plan.warnings},
      {"needs_accept_loss", plan.loss.needs_consent()},
      {"lost_keys", std::move(keys)},
      {"lost_key_count", plan.loss.verdict().lost_objects},
      {"cluster_has_all_writes", IsOldDataRedundant(plan)},
      {"comparison", plan.continues() ? "" : DescribeComparison(plan.loss)}};
  if (HasNote(plan.loss)) {
    document["note"] = NoteOf(plan.loss);
    document["keys"] = etcd::ToJson(plan.loss.keys());
  }
  if (plan.loss.needs_consent()) {
    const etcd::Parting& parting = plan.loss.parting;
    document["lost"] = DescribeLoss(plan.loss);
    document["keys"] = etcd::ToJson(plan.loss.keys());
    document["follows_restore"] = plan.loss.follows_restore();
    document["writes_only_on_member"] = WritesToJson(parting.first.writes);
    document["writes_only_in_cluster"] = WritesToJson(parting.second.writes);
    document["member_has_more_writes"] = parting.first.total_writes > parting.second.total_writes;
  }
  return document;
}

}  // namespace

std::vector<AnswerLine> DescribePlan(const Outcome& outcome, bool lists_keys) {
  const Plan& plan = *outcome.plan;
  std::vector<AnswerLine> lines = {{"", Headline(plan)}, {"why", plan.reason}};
  if (plan.loss.needs_consent()) AddLossLines(plan.loss, lists_keys, lines);
  if (!plan.loss.gap.empty() || (!plan.loss.needs_consent() && !plan.loss.is_redundant())) {
    lines.push_back({"compared", DescribeComparison(plan.loss)});
  }
  if (HasNote(plan.loss)) AddNote(outcome, lists_keys, lines);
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
      {"", fmt::format("{} is one of {}, and its hash matches the leader's.",
                       OwnName(*outcome.plan), Plural(outcome.voters, "# voter", "# voters"))}};
  const Plan& plan = *outcome.plan;
  if (outcome.has_loss_grown && plan.loss.needs_consent())
    AddLossLines(plan.loss, /*lists_keys=*/false, lines);
  for (const std::string& directory : outcome.kept) {
    const bool was_compared = !plan.continues() && directory == outcome.kept_directory;
    if (was_compared && !plan.has_data) continue;  // only the empty files of a failed start
    const std::string_view advice = was_compared ? AdviceOnOldData(plan.loss) : kKeepUnproven;
    lines.push_back({"old data", fmt::format("{}; {}", directory, advice)});
  }
  if (std::string fetch = FetchCommand(outcome); !fetch.empty())
    lines.push_back({"fetch", std::move(fetch), true});
  return lines;
}

std::vector<AnswerLine> DescribeKeptData(const Outcome& outcome) {
  if (outcome.kept_after_failure.empty()) return {};
  return {{"old data", fmt::format("{}; keep this directory. If the other members are lost for "
                                   "good, `{}` finds the best copy",
                                   Printable(outcome.kept_after_failure, 400), outcome.diagnose)}};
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
  if (std::string fetch = FetchCommand(outcome); !fetch.empty()) found["fetch"] = std::move(fetch);
  found["old_data"] =
      outcome.kept_after_failure.empty() ? outcome.kept : std::vector{outcome.kept_after_failure};
  return document;
}

}  // namespace rescue::rejoin
