// The way out after an apply that was killed, also when etcd was started since, any number of
// times.
//
//   it died                    etcd, when somebody starts it        the way out
//   before names moved         waits for the former members         none needed: plan goes on from there
//   while names moved          ends, at most after empty            undo, to the byte
//                              transactions in the backend
//   when only names were left  the same, or it leads and serves     apply gives the last names
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/plan/plan.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

struct Interrupted {
  std::string journal;  // its name
  // What an undo has to write first: the backend's meta page as it was before etcd was started.
  std::optional<edit::WriteRange> former_meta;
  // There is no way back, but forward: all that is missing, and what it leads to.
  std::optional<etcd::Plan> finish;
  // An undo has nothing else to do than this, where the other one exists no more: etcd has taken
  // over a received backend by itself, as it would have done without us, and its old one is gone.
  std::vector<edit::Rename> former_names;
};

// The newest change that has to be taken back or finished before anything else; nothing: none.
Result<std::optional<Interrupted>> FindInterrupted(const Target& target);

// The part of an undo that the journal cannot describe: reverting what failed starts of etcd did.
struct StartsReverted {
  edit::EditList edits;                      // for edit::Revert
  std::optional<edit::UndoOutcome> outcome;  // set if these edits are the whole undo
};

// Fails with "changed-since" (kRefused) if the interrupted change can only be finished.
Result<StartsReverted> PlanRevertingStarts(const Target& target);

}  // namespace rescue::datadir
