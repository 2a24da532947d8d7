#include "rescue/common/base/step_guard.h"

#include "rescue/common/base/base.h"

namespace rescue {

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
  steps.insert(first, protection.begin(), protection.end());
  return steps;
}

Steps GuardNewContainer(Step change, Steps leave_layer) {
  if (!leave_layer.empty()) change.destroys = Destroys::kContainerLayer;
  return GuardData({std::move(change)}, {.set_aside = std::move(leave_layer)});
}

}  // namespace rescue
