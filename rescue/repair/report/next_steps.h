// What is left to do after a rescue. Answers and reports say it with the same sentences.
#pragma once

#include "rescue/repair/report/outcome.h"

namespace rescue::report {

// Returns what is to be done after an apply, as the items of a numbered list. "Here" is the survivor,
// and "there" is the node that comes back.
std::vector<Steps> NextSteps(const Outcome& outcome);

// Returns the items as they are, unless the disk is not safe to boot. They then end before the node
// is started, with a step that says so.
std::vector<Steps> UpToUnsafeBoot(const Outcome& outcome, std::vector<Steps> items);

// Of a backup that comes from another kind of node than it is restored to; "" of any other.
std::string OtherOrigin(const node::NodeKind* origin, const node::NodeKind& here);
// Whether the database has reached the node's quota, or has a NOSPACE alarm. Clearing that alarm
// frees no space.
bool IsFull(const Outcome& outcome);

// Whether neither the recovered data nor the node's configuration lists another member.
bool HadOnlyOneMember(const Outcome& outcome);

// After a restore from a backup: the command that prints what it has given up, or an empty string.
std::string FetchCommand(const Outcome& outcome);

// The last step after a restore.
std::string SnapshotAdvice(const node::Node& host);

}  // namespace rescue::report
