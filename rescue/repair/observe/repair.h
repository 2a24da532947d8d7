// Works out what `apply` would do with a member's data, and what it would lose.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

Result<etcd::Advice> PlanEveryStrategy(const datadir::Target& target, const FileView& data,
                                       const etcd::Findings& findings);

// Returns the data's position and history, for `compare`. Copy::repair_loss stays unset.
etcd::Copy SummarizeData(const datadir::Target& target, const etcd::Findings& findings);

// Sets `summary.repair_loss` too. This plans every strategy, unless `advice` has the result.
causes::Repair AssessRepair(const datadir::Target& target, const etcd::Findings& findings,
                            const etcd::Advice* advice, const causes::Alarms& alarms,
                            etcd::Copy& summary);

}  // namespace rescue::observe
