// What earlier rescues of a data directory have recorded about where they forked its history. The
// source is the reports beside the undo journals, which every release has written.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/compare/copy.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

struct RescueRecords : etcd::RescueTraces {
  std::vector<raftlog::Member> removed;  // by the newest rescue
};

// Reads a report's list of members, without their IDs.
std::vector<raftlog::Member> MembersIn(const nlohmann::json& list);

// A report that is missing or corrupt is left out.
RescueRecords ReadRescueRecords(const Target& target);

// Whether the data is still as the newest rescue has left it, so that `undo` takes that back.
bool CanUndoRescue(const Target& target);

}  // namespace rescue::datadir
