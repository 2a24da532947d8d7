// A few records of a database, by which two machines can tell how far they share a history. Equal
// IDs and Raft positions do not prove that: a cluster that is bootstrapped again repeats both.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// The checksum of the first record of a revision, by revision.
using HistorySamples = std::map<std::uint64_t, std::uint32_t>;

// A jump of the revision that no write has caused: by a rescue, or by etcdutl --bump-revision.
struct RevisionBump {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  bool operator==(const RevisionBump&) const = default;
};

struct SampledHistory {
  HistorySamples samples;
  std::vector<RevisionBump> bumps;  // ascending
};

// Samples about 200 writes, more densely towards the newest. Their numbers are multiples of powers
// of two, so two databases have samples in common close to the end of the shorter history. Records
// that are compacted or unreadable are left out.
//
// A bump leaves a record without a key, which is found unless the bump is small beside the number
// of writes since. Its start is taken from `recorded`, or else from the record before it.
SampledHistory SampleHistory(const FileView& data, const Findings& findings,
                             const std::vector<RevisionBump>& recorded = {});

}  // namespace rescue::etcd
