// The sentences about a compaction: its sizes, and what to do if that is not enough.
#pragma once

#include "rescue/repair/report/outcome.h"

namespace rescue::report {

// "2 GiB before, 210 MiB after compaction; the quota is 2 GiB"
std::string DescribeCompaction(const etcd::CompactionSummary& compaction);

// Each of these returns steps, or none if the plan does not need them.

// The live data exceed the quota, or nearly do: how to raise it, and which prefix to delete.
Steps QuotaStep(const Outcome& outcome);
// The old database still takes its space on the disk.
Steps RemoveOldDatabaseStep(const Outcome& outcome);

}  // namespace rescue::report
