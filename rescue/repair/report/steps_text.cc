#include "rescue/repair/report/steps_text.h"

#include "rescue/common/base/step_list.h"

namespace rescue::report {

void SaySteps(std::string label, const Steps& steps, std::vector<AnswerLine>& lines) {
  const std::vector<StepLine> rendered = Render(steps);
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
    SaySteps(++number == 1 ? "next" : "", item, lines);
    lines[first].text = Offer("{}. {}", number, lines[first].text);
  }
}

}  // namespace rescue::report
