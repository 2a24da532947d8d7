// Checks etcd's configuration: for errors in its files, and against the member's own address.
#pragma once

#include "rescue/repair/observe/live_source.h"

namespace rescue::observe {

// Adds its results to Observations::configuration. The members must have been probed.
void CheckConfiguration(Observation& observation, const node::Resolver& resolve);

}  // namespace rescue::observe
