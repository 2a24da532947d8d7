// Diagnoses a data directory, and translates the result into etcdbrctl's states. Private to this
// library.
#pragma once

#include "rescue/live/initialize/initialize.h"
#include "rescue/repair/backups/known_members.h"

namespace rescue::unattended {

struct Validated {
  DirectoryVerdict verdict;  // without anything about the backups
  bool is_empty = false;     // there is no data
  // There is no data here, and no sign of any elsewhere on this machine.
  bool may_be_new = false;
  bool knows_members = false;  // the data has the current member list
  std::vector<raftlog::Member> other_voters;
  session::MemberClues clues;
};

// Diagnoses data that is open and locked. No member is contacted.
Validated ValidateTarget(const datadir::Target& target, const Request& request,
                         Validation validation);

// Checks the volume, then opens and diagnoses the request's data directory or disk. Fails only if
// that is not possible at all: for wrong usage, a locked disk, or an unfinished undo journal.
Result<Validated> Validate(const Request& request, const InitializeRequest& wanted,
                           Observer& observer, Outcome& outcome);

}  // namespace rescue::unattended
