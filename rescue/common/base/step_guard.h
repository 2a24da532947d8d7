// The guard of printed steps that destroy etcd's data. Such a step says so in Step::destroys, and
// every list that has one passes through GuardData before it is shown.
#pragma once

#include "rescue/common/base/step.h"

namespace rescue {

// What is known about the data that the steps destroy, and how it can be protected.
struct DataAtRisk {
  bool has_nothing_of_its_own = false;  // only if that is proven
  // These keep the data outside of what is destroyed. Empty if the platform allows no such step.
  Steps set_aside = {};
  // These compare it with the copy that is kept. Empty if the steps are the result of a comparison.
  Steps comparison = {};
};

// Returns whether the step destroys data that may still be needed.
bool NeedsGuard(const Step& step);

// Returns `steps` with the protection of `data` before the first one that needs it.
Steps GuardData(Steps steps, const DataAtRisk& data);

// Returns `copy` and then `steps`. If the last of the former and the first of the latter run in one
// place, they become one step, which does not go on if the copy fails.
Steps AfterCopy(Steps copy, Steps steps);

// GuardData for a step that changes how etcd is started. If etcd has data in its container's own
// layer, `leave_layer` has the steps that take it out. Otherwise the step destroys nothing.
Steps GuardNewContainer(Step change, Steps leave_layer);

}  // namespace rescue
