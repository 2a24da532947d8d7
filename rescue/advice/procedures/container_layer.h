// A container's flags change only by creating it again, which deletes its own layer. If etcd's data
// is in that layer, these steps move it to a volume first.
#pragma once

#include "rescue/advice/node/node.h"

namespace rescue::procedures {

// Returns the steps that end etcd, copy its data out of the layer, and name the volume that the new
// container needs. Empty if the layer has none of etcd's data.
Steps LeaveLayerSteps(const node::Node& host);

// Returns a step that changes etcd's flags or its version, after those steps.
Steps ReconfigureStep(const node::Node& host, std::string sentence);

}  // namespace rescue::procedures
