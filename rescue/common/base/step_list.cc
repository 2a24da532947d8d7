#include "rescue/common/base/step_list.h"

#include "rescue/common/base/wrap.h"

namespace rescue {

Step Heading(std::string sentence) {
  return {.sentence = std::move(sentence), .is_one_line = true};
}

bool IsHeading(const Steps& steps, std::size_t index) {
  const Step& step = steps[index];
  if (!step.command.empty()) return false;
  if (step.is_one_line) return true;
  if (step.place != StepPlace() || index + 1 == steps.size()) return false;
  const Step& next = steps[index + 1];
  return next.sentence.empty() || (next.command.empty() && next.place != StepPlace());
}

Steps Prefixed(std::string_view words, Steps steps) {
  if (steps.empty()) return steps;
  if (Step& first = steps.front(); !first.sentence.empty() && first.place == StepPlace()) {
    first.sentence = words + first.sentence;
    return steps;
  }
  Step heading = Heading(std::string(words.substr(0, words.find_last_not_of(":, ") + 1)));
  heading.action = steps.front().action;
  steps.insert(steps.begin(), std::move(heading));
  return steps;
}

Steps WithAction(Action action, Steps steps, const std::vector<std::string>& members) {
  for (Step& step : steps) {
    if (step.action != Action::kConfirm) step.action = action;
    step.members = members;
  }
  return steps;
}

Steps WithPlaces(Steps steps, const StepPlace& here, const StepPlace& there) {
  for (Step& step : steps) {
    if (step.place == StepPlace::Here()) {
      step.place = here;
    } else if (step.place == StepPlace::There()) {
      step.place = there;
    }
  }
  return steps;
}

Step ConfirmStep(Expectation expectation, std::string target, std::vector<CommandOption> options) {
  options.push_back({"--expect", std::string(WordFor(expectation, kExpectationWords))});
  return {.command = RescueCommand("diagnose", std::move(target), std::move(options)),
          .action = Action::kConfirm};
}

Prose InOneLine(const Steps& steps) {
  Steps joined = steps;
  for (Step& step : joined) step.is_one_line = step.is_one_line || !step.command.empty();
  const std::vector<StepLine> lines = Render(joined);  // one for each step
  Prose text;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i > 0) text += IsHeading(joined, i - 1) ? " " : "; ";
    text += lines[i].text;
  }
  return text;
}

Prose AsScript(const Steps& steps) {
  const auto has_command = [](const Step& step) { return !step.command.empty(); };
  if (std::ranges::none_of(steps, has_command)) return ProseOf(steps);
  constexpr std::size_t kCommentWidth = 68;  // beside the labels of an answer
  std::vector<std::string> lines;
  for (std::size_t i = IsHeading(steps, 0) ? 1 : 0; i < steps.size(); ++i) {
    Step step = steps[i];
    if (step.place == StepPlace::Here()) step.place = {};
    for (const StepLine& line : Render({step})) {
      if (line.has_command && line.text == step.command.text()) {
        lines.push_back(line.text);
        continue;
      }
      for (const std::string& row : Wrapped(line.text, kCommentWidth)) lines.push_back("# " + row);
    }
  }
  return AsCommand(fmt::format("{}", fmt::join(lines, "\n")));
}

std::unexpected<Error> WithSteps(std::unexpected<Error> failure, Steps steps) {
  failure.error().steps = std::move(steps);
  return failure;
}

std::unexpected<Error> WithRetry(std::unexpected<Error> failure,
                                 std::vector<CommandOption> options) {
  failure.error().retry = std::move(options);
  return failure;
}

std::unexpected<Error> Overridable(std::unexpected<Error> failure) {
  failure.error().retry.push_back({"--accept", failure.error().code});
  return failure;
}

}  // namespace rescue
