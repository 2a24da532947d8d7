#include "rescue/live/check/readiness_report.h"

#include "rescue/common/base/step_list.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::check {
namespace {

constexpr Topic kLastOfLoss = Topic::kSecret;
constexpr std::size_t kMaxAnswerLines = 10;
constexpr std::size_t kMaxFixLines = 20;

// The topics of the causes. All others are about the cluster.
constexpr std::pair<std::string_view, Topic> kTopicOfCause[] = {
    {"data-unreadable", Topic::kData},
    {"files-deleted", Topic::kData},
    {"better-copy", Topic::kData},
    {"unfinished-repair", Topic::kData},
    {"member-emptied", Topic::kData},
    {"no-data", Topic::kData},
    {"database-corrupt", Topic::kData},
    {"database-behind-snapshot", Topic::kData},
    {"corrupt-alarm", Topic::kData},
    {"cloned-member", Topic::kData},
    {"members-diverged", Topic::kData},
    {"wal-corrupt", Topic::kLog},
    {"wrong-version", Topic::kVersion},
    {"v2-data", Topic::kVersion},
    {"stale-learners", Topic::kVersion},
    {"revived-members", Topic::kVersion},
    {"sqlite", Topic::kManifest},
    {"no-volume", Topic::kManifest},
    {"other-directory", Topic::kManifest},
    {"address-changed", Topic::kManifest},
    {"certificate-missing", Topic::kCerts},
    {"certificate-expired", Topic::kCerts},
    {"certificate-mismatch", Topic::kCerts},
    {"quota-exceeded", Topic::kQuota},
    {"disk-full", Topic::kRoom},
};

// Diagnosed causes keep their order, and come first.
std::vector<Concern> WorstFirst(const Readiness& readiness) {
  auto concerns = readiness.concerns;
  const auto ahead = std::ranges::stable_partition(
      concerns, [](const Concern& concern) { return !concern.cause.empty(); });
  std::ranges::stable_sort(ahead, {}, &Concern::topic);
  return concerns;
}

std::string Gauge(std::string_view name, std::string_view help, auto value) {
  return fmt::format(
      "# HELP etcd_rescue_{0} {1}\n# TYPE etcd_rescue_{0} gauge\netcd_rescue_{0} {2}\n", name, help,
      value);
}

std::string OutcomeMetrics(std::int64_t now, bool succeeded, std::size_t concerns) {
  return Gauge("check_time_seconds", "When etcd-rescue check last ran.", now) +
         Gauge("check_success", "Whether etcd-rescue check could be completed.",
               succeeded ? 1 : 0) +
         Gauge("concerns", "Number of problems that the check found.", concerns);
}

}  // namespace

std::string_view Name(Topic topic) {
  return WordFor(topic, {"data", "log", "secret", "cluster", "version", "manifest", "certs",
                         "quota", "room", "backup"});
}

bool IsOnlyNoted(const causes::Cause& cause) {
  return cause.code == "learner" || (cause.code == "stale-learners" && cause.is_upgrade_risk());
}

Concern ToConcern(const causes::Cause& cause) {
  const auto* const row =
      std::ranges::find(kTopicOfCause, cause.code, &std::pair<std::string_view, Topic>::first);
  Concern concern{row == std::end(kTopicOfCause) ? Topic::kCluster : row->second, cause.summary,
                  AsScript(cause.steps), cause.code};
  if (!cause.evidence.empty()) concern.text += " " + cause.evidence;
  return concern;
}

std::vector<report::AnswerLine> Answer(const Readiness& readiness) {
  const auto concerns = WorstFirst(readiness);
  const bool would_lose = !concerns.empty() && concerns.front().topic <= kLastOfLoss;
  std::vector<report::AnswerLine> lines = {
      {"",
       fmt::format("{} could {}be recovered today{}", readiness.member, would_lose ? "not " : "",
                   concerns.empty() ? "."
                   : would_lose     ? " without data loss:"
                                    : ", but:")}};
  if (readiness.has_lost_data)
    lines.front().text = readiness.member + " lacks data that a backup still has:";
  if (readiness.is_secret_only) {
    lines.front().text = "This machine has no etcd, so only the disk's secret was checked.";
  }
  for (const Concern& concern : concerns) {
    const auto cause =
        std::ranges::find(readiness.diagnosis.causes, concern.cause, &causes::Cause::code);
    const bool is_diagnosed = cause != readiness.diagnosis.causes.end();
    std::string text = concern.text;
    if (is_diagnosed && &concern == concerns.data()) {
      lines.front().text = cause->summary;
      text = cause->evidence;
    }
    lines.push_back({std::string(Name(concern.topic)), std::move(text)});
    if (is_diagnosed && concern.topic == Topic::kCluster && !readiness.diagnosis.cluster.empty()) {
      lines.push_back({"", readiness.diagnosis.cluster});
    }
    if (is_diagnosed) report::SayNote("", cause->note, lines);
    if (concern.mend.empty()) continue;
    auto steps = SplitLines(concern.mend);
    if (const std::size_t count = steps.size(); count > kMaxFixLines && !is_diagnosed) {
      steps.resize(kMaxFixLines);
      steps.emplace_back(
          fmt::format("and {} more; with --json, `mend` has all of them", count - kMaxFixLines));
    }
    for (Prose& line : steps) lines.push_back(report::StepAnswer("", std::move(line)));
  }
  for (const std::string& note : readiness.notes) lines.push_back({"note", note});
  for (const causes::Cause& cause : readiness.diagnosis.causes) {
    if (IsOnlyNoted(cause)) lines.push_back({"note", ToConcern(cause).text});
    if ((cause.code == "healthy" || IsOnlyNoted(cause)) && !cause.Does(Action::kNothing))
      report::SayNote("note", cause.steps, lines);
  }
  if (!readiness.fine.empty()) {
    lines.push_back({"fine", fmt::format("{}", fmt::join(readiness.fine, ", "))});
  }
  if (!readiness.checked.empty()) {
    lines.push_back({"checked", fmt::format("{}", fmt::join(readiness.checked, "; "))});
    // As in a diagnosis, what is wrong has priority over what was checked.
    if (!concerns.empty() && Format(report::LayOut(lines), {kTextColumns}).size() > kMaxAnswerLines)
      lines.pop_back();
  }
  return lines;
}

nlohmann::json ToJson(const Readiness& readiness) {
  nlohmann::json concerns = nlohmann::json::array();
  for (const Concern& concern : WorstFirst(readiness)) {
    concerns.push_back(
        {{"topic", Name(concern.topic)}, {"text", concern.text}, {"mend", concern.mend.text()}});
    if (!concern.cause.empty()) concerns.back()["cause"] = concern.cause;
  }
  return {{"member", readiness.member},
          {"concerns", std::move(concerns)},
          {"notes", readiness.notes},
          {"fine", readiness.fine},
          {"checked", readiness.checked},
          {"revision", readiness.revision},
          {"backup_revision", readiness.backup_revision},
          {"backup_made", readiness.backup_made},
          {"certificates_until", readiness.certificates_until},
          {"quota_used", readiness.quota_used}};
}

std::string ToMetrics(const Readiness& readiness, std::int64_t now) {
  if (readiness.error) return FailureMetrics(now);
  std::string text = OutcomeMetrics(now, /*succeeded=*/true, readiness.concerns.size());
  text += Gauge("revision", "Newest revision of this member.", readiness.revision);
  text +=
      Gauge("quota_used_ratio", "Database size as a fraction of the quota.", readiness.quota_used);
  if (readiness.certificates_until != 0) {
    text += Gauge("certificates_end_time_seconds", "Earliest expiry time of etcd's certificates.",
                  readiness.certificates_until);
  }
  if (readiness.backup_made != 0) {
    text += Gauge("backup_time_seconds", "When the newest restorable backup was made.",
                  readiness.backup_made);
    text += Gauge("backup_revision", "Revision of the newest restorable backup.",
                  readiness.backup_revision);
  }
  return text;
}

// The failure counts as a concern, so that alerts on that metric fire.
std::string FailureMetrics(std::int64_t now) { return OutcomeMetrics(now, /*succeeded=*/false, 1); }

}  // namespace rescue::check
