#include "rescue/repair/report/steps_text.h"

#include "rescue/common/base/step_list.h"

namespace rescue::report {

void SaySteps(std::string label, const Steps& steps, std::vector<AnswerLine>& lines) {
  if (!IsScript(steps)) return SayNote(std::move(label), steps, lines);
  for (const StepLine& line : RenderScript(steps)) {
    lines.push_back(
        {.label = std::exchange(label, ""), .text = line.text, .is_step = line.has_command});
  }
}

void SayNote(std::string label, const Steps& steps, std::vector<AnswerLine>& lines) {
  const std::vector<StepLine> rendered = Render(WithoutHere(steps));
  auto line = rendered.begin();
  const auto say = [&](bool is_step) {
    lines.push_back(
        {.label = std::exchange(label, ""), .text = (line++)->text, .is_step = is_step});
  };
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].command.empty()) {
      say(i > 0 && !IsHeading(steps, i));
      continue;
    }
    if (!line->has_command) say(false);  // the command's own sentence
    say(true);
  }
}

void SayNumberedSteps(const std::vector<Steps>& items, std::vector<AnswerLine>& lines) {
  std::size_t number = 0;
  for (const Steps& item : items) {
    if (item.empty()) continue;
    const std::size_t first = lines.size();
    // The first sentence is the item's title, and the commands below it can be pasted.
    const bool has_title = IsHeading(item, 0) && IsScript(item);
    const auto rest = has_title ? item.begin() + 1 : item.end();
    SayNote(++number == 1 ? "next" : "", has_title ? Steps{Heading(item.front().sentence)} : item,
            lines);
    SaySteps("", {rest, item.end()}, lines);
    lines[first].text = Offer("{}. {}", number, lines[first].text);
  }
}

}  // namespace rescue::report
