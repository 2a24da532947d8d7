#include "rescue/common/base/step_list.h"

namespace rescue {
namespace {

bool HasCommand(const Step& step) { return !step.command.empty(); }

bool RunsOnlyHere(const Steps& steps) {
  const auto is_here = [](const Step& step) {
    return step.place == StepPlace() || step.place == StepPlace::Here();
  };
  const auto removes = [](const Step& step) {
    return step.action == Action::kRemoveMember || step.action == Action::kReplaceMember ||
           (step.destroys != Destroys::kNothing && step.destroys != Destroys::kNewDirectory);
  };
  return std::ranges::all_of(steps, is_here) &&
         (std::ranges::count_if(steps, HasCommand) < 2 || std::ranges::none_of(steps, removes));
}

}  // namespace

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

Steps WithoutHere(Steps steps) {
  return RunsOnlyHere(steps) ? WithPlaces(std::move(steps), {}, {}) : steps;
}

bool IsScript(const Steps& steps) {
  return RunsOnlyHere(steps) && std::ranges::any_of(steps, HasCommand);
}

std::vector<StepLine> RenderScript(const Steps& steps) {
  // A longer sentence may have a condition, which has to be read before the command.
  constexpr std::size_t kLongestLabel = 20;
  std::vector<StepLine> lines;
  bool is_guarded = false;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Step& step = steps[i];
    const std::string command = step.command.text();
    is_guarded = is_guarded && step.sentence.empty() && step.action == Action::kOther;
    if (is_guarded) {
      lines.back().text += AsCommand(" && " + command);
    } else if (command.empty()) {
      lines.push_back({"# " + step.sentence.text() + (IsHeading(steps, i) ? ":" : "")});
    } else if (step.is_one_line && !step.sentence.empty() &&
               step.sentence.text().size() <= kLongestLabel) {
      lines.push_back({AsCommand(fmt::format("{}  # {}", command, step.sentence)), true});
    } else {
      if (!step.sentence.empty()) lines.push_back({"# " + step.sentence.text() + ":"});
      lines.push_back({AsCommand(command), true});
      is_guarded = step.action == Action::kConfirm;
    }
  }
  return lines;
}

Prose AsScript(const Steps& steps) {
  return JoinLines(IsScript(steps) ? RenderScript(steps) : Render(WithoutHere(steps)));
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
