// Keeps a member's files as they were before a repair, because undo works only until etcd starts.
//
// Each copy is a data directory of its own, DATA.before-repair/N. It must be on the data's volume,
// which may be the only encrypted one. If the data directory is the top of that volume, or its
// parent is not writable, the copy is in DATA/.before-repair/N. No search for data enters either.
#pragma once

#include "rescue/common/base/step.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// If the plan rewrites or drops data, sets Plan::original and says where the copy will be. Without
// enough space for it and for etcd, the plan gets a warning instead.
Status PlanOriginal(const Target& target, const etcd::Findings& findings, etcd::Plan& plan);

// Makes the copy that the plan names, if any, and syncs it. After an error, nothing of it is left.
Status KeepOriginal(const Target& target, const etcd::Findings& findings, const etcd::Plan& plan);

// The note of the plan's undo journal, by which the next two functions find the copy.
std::string JournalNoteOf(const etcd::Plan& plan);

// For a repair that was rolled back. A copy that cannot be removed only takes space.
void RemoveOriginal(const Target& target, std::string_view journal_note);

// Returns the step that restores the copy, or none if there is no copy.
Steps RestoreOriginalStep(const Target& target, std::string_view journal_note);

}  // namespace rescue::datadir
