// The one call with which every interface runs a command. An interface makes a request, watches the
// stages, and shows the outcome.
#pragma once

#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

// Runs one command, on a disk for each of its etcd instances (Outcome::others). Nothing is changed
// unless the command is kApply or kUndo. `outcome` is filled in as far as the run gets.
Status Run(const Request& request, Observer& observer, Outcome& outcome);

}  // namespace rescue::session
