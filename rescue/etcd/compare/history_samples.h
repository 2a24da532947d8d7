// A few records of a database and entries of a WAL, which are quick to read. The entries show whether
// two copies have the same Raft log. The records stand in for the keys where those are unknown, as
// beside a report of an earlier release.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/compare/revision_scale.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// The checksum of the first record of a revision, by revision; or that of an entry, by index.
using HistorySamples = std::map<std::uint64_t, std::uint32_t>;

struct SampledHistory {
  HistorySamples samples;
  std::vector<RevisionBump> bumps;  // ascending
};

// Samples about 200 writes, more densely towards the newest. Their numbers are multiples of powers
// of two, so two databases have samples in common close to the end of the shorter history. Records
// that are compacted or unreadable are left out, and so are deletions.
//
// A bump leaves a record without a key, which is found unless the bump is small beside the number
// of writes since. Its start is taken from `recorded`, or else from the record before it.
SampledHistory SampleHistory(const FileView& data, const Findings& findings,
                             const std::vector<RevisionBump>& recorded = {});

// Samples the requests in the same way, and the first one of each term.
HistorySamples SampleEntries(const FileView& data, const raftlog::Log& log);

}  // namespace rescue::etcd
