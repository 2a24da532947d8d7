#include "rescue/diagnose/readiness_report.h"

namespace rescue::diagnose {
namespace {

constexpr Topic kLastOfLoss = Topic::kSecret;

std::vector<Concern> WorstFirst(const Readiness& readiness) {
  auto concerns = readiness.concerns;
  std::ranges::stable_sort(concerns, {}, &Concern::topic);
  return concerns;
}

}  // namespace

std::string_view Name(Topic topic) {
  return WordFor(
      topic, {"data", "log", "secret", "version", "manifest", "certs", "quota", "room", "backup"});
}

std::vector<report::AnswerLine> Answer(const Readiness& readiness) {
  const auto concerns = WorstFirst(readiness);
  const bool would_lose = !concerns.empty() && concerns.front().topic <= kLastOfLoss;
  std::vector<report::AnswerLine> lines = {
      {"", fmt::format("{} could {}be rescued today{}", readiness.member, would_lose ? "not " : "",
                       concerns.empty() ? "."
                       : would_lose     ? " without a loss:"
                                        : ", but:")}};
  for (const Concern& concern : concerns) {
    lines.push_back({std::string(Name(concern.topic)), concern.text});
    if (!concern.mend.empty()) lines.push_back({"", concern.mend, true});
  }
  if (!readiness.fine.empty()) {
    lines.push_back({"fine", fmt::format("{}", fmt::join(readiness.fine, ", "))});
  }
  return lines;
}

nlohmann::json ToJson(const Readiness& readiness) {
  nlohmann::json concerns = nlohmann::json::array();
  for (const Concern& concern : WorstFirst(readiness)) {
    concerns.push_back(
        {{"topic", Name(concern.topic)}, {"text", concern.text}, {"mend", concern.mend}});
  }
  return {{"member", readiness.member},
          {"concerns", std::move(concerns)},
          {"fine", readiness.fine},
          {"revision", readiness.revision},
          {"backup_revision", readiness.backup_revision},
          {"backup_made", readiness.backup_made},
          {"certificates_until", readiness.certificates_until},
          {"quota_used", readiness.quota_used}};
}

std::string ToMetrics(const Readiness& readiness, std::int64_t now) {
  std::string text;
  const auto add = [&](std::string_view name, auto value) {
    text += fmt::format("# TYPE etcd_rescue_{0} gauge\netcd_rescue_{0} {1}\n", name, value);
  };
  add("check_time_seconds", now);
  add("concerns", readiness.concerns.size());
  add("revision", readiness.revision);
  add("quota_used_ratio", readiness.quota_used);
  if (readiness.certificates_until != 0) {
    add("certificates_end_time_seconds", readiness.certificates_until);
  }
  if (readiness.backup_made != 0) {
    add("backup_time_seconds", readiness.backup_made);
    add("backup_revision", readiness.backup_revision);
  }
  return text;
}

}  // namespace rescue::diagnose
