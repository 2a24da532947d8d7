#include "rescue/causes/diagnosis.h"

#include <nlohmann/json.hpp>

#include "rescue/causes/situation.h"
#include "rescue/causes/table.h"

namespace rescue::causes {
namespace {

bool IsAsked(const Row& row, const std::vector<Cause>& found) {
  switch (row.applies) {
    case Applies::kWithoutOutage:
      return !std::ranges::contains(found, Severity::kOutage, &Cause::severity);
    case Applies::kWithoutAnyCause:
      return found.empty();
    case Applies::kAlways:
      break;
  }
  return true;
}

void AddLogEvidence(const Row& row, const Log& log, Cause& cause) {
  const std::string logged = cause.cure == Cure::kNone ? "" : FindInLog(row, log.lines);
  if (logged.empty()) return;
  cause.evidence = cause.evidence.empty()
                       ? fmt::format("etcd logs \"{}\"", logged)
                       : fmt::format("{} (etcd logs \"{}\")", cause.evidence, logged);
}

}  // namespace

std::string_view Name(Severity severity) {
  return WordFor(severity, {"outage", "degraded", "warning", "none"});
}

std::string_view Name(Cure cure) { return WordFor(cure, {"none", "apply", "rejoin", "manual"}); }

Diagnosis Diagnose(const Observations& observations) {
  const Situation situation(observations);
  Diagnosis diagnosis{.causes = {},
                      .member = situation.name,
                      .cluster = {},
                      .serves = situation.serves,
                      .checked = observations.checked,
                      .unchecked = observations.unchecked};
  for (const Row& row : AllRows()) {
    auto cause = IsAsked(row, diagnosis.causes) ? row.detect(situation) : std::nullopt;
    if (!cause) continue;
    cause->code = row.code;
    AddLogEvidence(row, observations.log, *cause);
    diagnosis.causes.push_back(*std::move(cause));
  }
  std::ranges::stable_sort(diagnosis.causes, {}, &Cause::severity);
  const bool is_data_safe = diagnosis.first().cure == Cure::kRejoin;
  diagnosis.cluster = DescribeCluster(situation, is_data_safe ? ", so no data is at risk" : "");
  return diagnosis;
}

nlohmann::json ToJson(const Diagnosis& diagnosis) {
  nlohmann::json causes = nlohmann::json::array();
  for (const Cause& cause : diagnosis.causes) {
    std::vector<std::string> evidence = cause.details;
    if (!cause.evidence.empty()) evidence.insert(evidence.begin(), cause.evidence);
    causes.push_back({{"code", cause.code},
                      {"severity", Name(cause.severity)},
                      {"summary", cause.summary},
                      {"evidence", std::move(evidence)},
                      {"cure", Name(cause.cure)},
                      {"note", cause.note},
                      {"next", cause.next}});
  }
  return {{"healthy", diagnosis.is_healthy()}, {"cause", diagnosis.first().code},
          {"causes", std::move(causes)},       {"member", diagnosis.member},
          {"cluster", diagnosis.cluster},      {"checked", diagnosis.checked},
          {"unchecked", diagnosis.unchecked}};
}

}  // namespace rescue::causes
