// The one pipeline behind every interface: find, unlock, inspect, plan, rehearse, apply, verify,
// close. Interfaces call it through session/run.h, which chooses the place and the change.
#pragma once

#include "rescue/repair/pipeline/change.h"

namespace rescue::session {

Status RunPipeline(const Request& request, PlaceMaker make_place, std::unique_ptr<Change> change,
                   Observer& observer, Outcome& outcome);

}  // namespace rescue::session
