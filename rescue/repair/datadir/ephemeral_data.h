// Data that is deleted with its pod or container. etcd must not be ended before a copy exists.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

inline constexpr const char* kEphemeralData = "ephemeral-data";

// For an open directory of this machine: sets Node::ephemeral_storage and Node::save_first of the
// target's host, and adds a warning. `facts` is what is known about its node.
void NoteEphemeralData(Target& target, NodeFacts& facts);

// Returns the step that makes the copy, or none if none is needed.
Steps SaveFirstStep(const node::Node& host);

// Error: kRefused "ephemeral-data" if that step is due.
Status RefuseUnsavedData(const Target& target);

// Error: kVerificationFailed "ephemeral-data" if the data was deleted after etcd had been ended.
Status CheckDataRemains(const Target& target);

}  // namespace rescue::datadir
