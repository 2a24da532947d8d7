// A few records of a database, by which two machines can tell whether they share a history. Equal
// IDs and Raft positions do not prove that: a cluster that is bootstrapped again repeats both.
#pragma once

#include "rescue/base/base.h"
#include "rescue/base/file.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// The checksum of the first record of a revision, by revision.
using HistorySamples = std::map<std::uint64_t, std::uint32_t>;

// Samples about 200 revisions, more densely towards the newest. They are multiples of powers of two,
// so two databases have samples in common close to the end of the shorter history. Records that
// are compacted or unreadable are left out.
HistorySamples SampleHistory(const FileView& data, const Findings& findings);

// Returns the lowest revision that the two databases have with different content.
std::optional<std::uint64_t> FirstDifference(const HistorySamples& a, const HistorySamples& b);

}  // namespace rescue::etcd
