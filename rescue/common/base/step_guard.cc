#include "rescue/common/base/step_guard.h"

#include "rescue/common/base/base.h"

namespace rescue {
namespace {

// This program's own commands stay steps of their own. They refuse to harm data that has no copy.
bool CanBeJoined(const Step& copy, const Step& next) {
  const auto place = [](const Step& step) {
    return step.place == StepPlace::Here() ? StepPlace() : step.place;
  };
  if (place(copy) != place(next) || !copy.command.verb.empty() || !next.command.verb.empty()) {
    return false;
  }
  if (!copy.command.empty()) return !next.command.empty();
  return next.command.empty() && !copy.is_one_line;
}

}  // namespace

bool NeedsGuard(const Step& step) {
  return step.destroys != Destroys::kNothing && step.destroys != Destroys::kLostMachine &&
         step.destroys != Destroys::kNewDirectory;
}

Steps GuardData(Steps steps, const DataAtRisk& data) {
  const auto first = std::ranges::find_if(steps, NeedsGuard);
  if (first == steps.end() || data.has_nothing_of_its_own) return steps;
  Steps protection = data.set_aside;
  if (protection.empty()) {
    protection = data.comparison;
    first->sentence +=
        fmt::format("{}this deletes the member's data for good, and any copy on its machine",
                    first->sentence.empty() ? "" : "; ");
  }
  // Both lists may begin by looking up the same placeholder.
  std::erase_if(protection,
                [&](const Step& step) { return std::find(steps.begin(), first, step) != first; });
  Steps guarded(steps.begin(), first);
  Append(guarded, AfterCopy(std::move(protection), {first, steps.end()}));
  return guarded;
}

Steps AfterCopy(Steps copy, Steps steps) {
  if (!copy.empty() && !steps.empty() && CanBeJoined(copy.back(), steps.front())) {
    const Step& first = copy.back();
    Step& second = steps.front();
    if (second.command.empty()) {
      second.sentence = Offer("{}, then {}", first.sentence, second.sentence);
    } else {
      const std::string& shell = second.command.shell;
      second.command =
          first.command.shell + " && " + (shell.contains(';') ? "(" + shell + ")" : shell);
      const bool has_both = !first.sentence.empty() && !second.sentence.empty();
      second.sentence = Offer("{}{}{}", first.sentence, has_both ? "; then " : "", second.sentence);
      second.is_one_line = false;
    }
    copy.pop_back();
  }
  Append(copy, std::move(steps));
  return copy;
}

Steps GuardNewContainer(Step change, Steps leave_layer) {
  if (!leave_layer.empty()) change.destroys = Destroys::kContainerLayer;
  return GuardData({std::move(change)}, {.set_aside = std::move(leave_layer)});
}

}  // namespace rescue
