#include "rescue/repair/report/diagnosis_text.h"

#include <ranges>

#include "rescue/repair/report/steps_text.h"

namespace rescue::report {
namespace {

constexpr std::size_t kMaxDiagnosisLines = 10;

void SayEvidence(const causes::Cause& cause, std::vector<AnswerLine>& lines) {
  if (!cause.evidence.empty()) lines.push_back({"evidence", cause.evidence});
  for (const std::string& detail : cause.details) lines.push_back({"", detail});
}

void SayCoverage(const causes::Diagnosis& diagnosis, std::vector<AnswerLine>& lines) {
  std::vector<std::string> checked = diagnosis.checked;
  std::ranges::replace(checked, "database", "database structure");
  std::vector<std::string> unchecked = diagnosis.unchecked;
  std::erase(checked, "hashes");
  std::erase(unchecked, "hashes");
  std::string text = fmt::format("{}", fmt::join(checked, ", "));
  if (!diagnosis.compared.empty()) text += "; " + diagnosis.compared;
  if (!diagnosis.confirmed_values.empty()) text += "; " + diagnosis.confirmed_values;
  if (!unchecked.empty()) text += fmt::format("; not available: {}", fmt::join(unchecked, ", "));
  lines.push_back({"checked", std::move(text)});
}

}  // namespace

std::vector<AnswerLine> CauseLines(const causes::Diagnosis& diagnosis) {
  std::vector<AnswerLine> lines = {{"", diagnosis.first().summary}};
  SayEvidence(diagnosis.first(), lines);
  if (!diagnosis.cluster.empty()) lines.push_back({"cluster", diagnosis.cluster});
  if (!diagnosis.data.empty()) lines.push_back({"data", diagnosis.data});
  if (!diagnosis.warning.empty()) lines.push_back({"warning", diagnosis.warning});
  for (const causes::Cause& cause : diagnosis.causes | std::views::drop(1)) {
    if (!cause.is_upgrade_risk()) lines.push_back({"also", cause.summary});
  }
  return lines;
}

void SayCure(const causes::Cause& cause, std::vector<AnswerLine>& lines) {
  SayNote("note", cause.note, lines);
  if (!cause.question.empty()) lines.push_back({"question", cause.question});
  SaySteps("if yes", cause.if_yes, lines);
  SaySteps("next", cause.steps, lines);
}

std::vector<AnswerLine> Answer(const causes::Diagnosis& diagnosis, const std::string& next_command,
                               bool everything) {
  std::vector<AnswerLine> lines = CauseLines(diagnosis);
  if (everything) {
    std::erase_if(lines, [](const AnswerLine& line) { return line.label == "also"; });
    for (const causes::Cause& cause : diagnosis.causes | std::views::drop(1)) {
      lines.push_back({cause.is_upgrade_risk() ? "note" : "also", cause.summary});
      SayEvidence(cause, lines);
      SaySteps("fix", cause.steps, lines);
    }
  }
  // That nothing was found means little without the scope of the search, or at least its gaps.
  const std::string_view code = diagnosis.first().code;
  const std::string& values = diagnosis.confirmed_values;
  if (everything || code == "stopped" || code == "unknown" || code == "undetermined" ||
      (code == "healthy" && !diagnosis.unchecked.empty())) {
    SayCoverage(diagnosis, lines);
  } else if (code == "healthy" || code == "member-down") {
    std::vector<std::string> parts = {diagnosis.compared};
    if (code == "healthy" && values != "the WAL confirms all values") parts.push_back(values);
    std::erase(parts, "");
    if (!parts.empty()) lines.push_back({"checked", fmt::to_string(fmt::join(parts, "; "))});
  }
  for (const causes::Cause& cause : diagnosis.causes) {
    // In an outage, it would only distract.
    if (everything || !diagnosis.serves || !cause.is_upgrade_risk()) continue;
    lines.push_back({"note", cause.summary + " `etcd-rescue check` shows the fix."});
  }
  if (!diagnosis.launch.empty()) lines.push_back({"run as", diagnosis.launch, true});
  SayCure(diagnosis.first(), lines);
  if (everything) return lines;

  for (const std::string_view label : {"checked", "cluster"}) {
    const auto line = std::ranges::find(lines, label, &AnswerLine::label);
    if (lines.size() > kMaxDiagnosisLines && line != lines.end()) lines.erase(line);
  }
  // Further causes are never dropped, so they do not count.
  const auto further =
      static_cast<std::size_t>(std::ranges::count(lines, "also", &AnswerLine::label));
  if (lines.size() > kMaxDiagnosisLines + further && lines.back().label != "next") {
    lines.erase(std::ranges::find(lines, "next", &AnswerLine::label), lines.end());
    lines.push_back({"next", next_command, true});
  }
  return lines;
}

}  // namespace rescue::report
