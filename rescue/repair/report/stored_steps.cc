#include "rescue/repair/report/stored_steps.h"

#include <ranges>

#include "rescue/common/base/json.h"

namespace rescue::report {
namespace {

using nlohmann::json;

// The file may have been edited, so a value that is missing or no array counts as empty.
json ArrayAt(const json& document, const char* place) {
  const json& value = ValueAt(document, place);
  return value.is_array() ? value : json::array();
}

// "steps" has neither the kind of a step's place nor its layout. Those are the ones with which the
// step renders as the next lines of `text`, which are then removed.
std::optional<Step> RestoreLayout(Step step, std::string_view& text) {
  const std::string place = step.place.name;
  for (const StepPlace& candidate : {StepPlace(), StepPlace::Here(), StepPlace::There(),
                                     StepPlace::On(place), StepPlace::Other(place)}) {
    for (const bool is_one_line : {false, true}) {
      step.place = candidate;
      step.is_one_line = is_one_line;
      const std::string rendered = TextOf({step});
      if (text != rendered && !text.starts_with(rendered + "\n")) continue;
      text.remove_prefix(std::min(rendered.size() + 1, text.size()));
      return step;
    }
  }
  return std::nullopt;
}

Steps VerbatimSteps(std::string_view text) {
  Steps steps;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    steps.push_back({.sentence = line.empty() ? " " : line, .is_verbatim = true});
  }
  return steps;
}

// Returns steps that are rendered as exactly `text`. Earlier releases stored nothing but that.
Steps RestoreItem(const Steps& stored, std::string_view text) {
  Steps steps;
  std::string_view rest = text;
  for (const Step& one : stored) {
    if (auto step = RestoreLayout(one, rest)) steps.push_back(*std::move(step));
  }
  return TextOf(steps) == text ? steps : VerbatimSteps(text);
}

// Returns whether the item starts etcd, or waits for its start.
bool IsStart(const Steps& stored, std::string_view text) {
  if (!stored.empty()) {
    return std::ranges::any_of(stored, [](const Step& step) {
      return step.action == Action::kStart || step.action == Action::kWait;
    });
  }
  // The wording of earlier releases can no longer change.
  constexpr std::string_view kStarts[] = {"start ", "wait for etcd", "make this machine "};
  return std::ranges::any_of(kStarts, [&](auto words) { return text.starts_with(words); });
}

}  // namespace

std::vector<Steps> StepsOf(const KeptReport& report, bool runs) {
  json texts = ArrayAt(report.document, "/next_steps");
  if (texts.empty()) texts = ArrayAt(report.document, "/plan/next_steps");
  std::map<std::uint64_t, Steps> by_item;
  for (const json& stored : ArrayAt(report.document, "/steps")) {
    if (auto step = ReadStep(stored))
      by_item[NumberAt(stored, "/item")].push_back(*std::move(step));
  }
  std::vector<Steps> items;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const auto* const text = texts[i].get_ptr<const std::string*>();
    const Steps& stored = by_item[i + 1];
    if (text == nullptr || (runs && IsStart(stored, *text))) continue;
    items.push_back(RestoreItem(stored, *text));
  }
  return items;
}

}  // namespace rescue::report
