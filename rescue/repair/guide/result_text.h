// What was rescued, and what to do next. Pure.
#pragma once

#include "rescue/repair/guide/situation.h"

namespace rescue::guide {

// `result` is that of a successful apply, or a plan that has found an earlier rescue. `where` is
// "on /dev/vdb", and `leaves_newer_data` says whether another disk may have writes that it lacks.
Description DescribeResult(const session::Outcome& result, std::string_view where,
                           bool leaves_newer_data);
// The same for the chosen disk.
Description DescribeResult(const Situation& situation, const session::Outcome& result);

// The verdict on whether the node boots from the disk; empty if its rules are not known.
std::vector<Line> BootLines(const session::Outcome& outcome);

}  // namespace rescue::guide
