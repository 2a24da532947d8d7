// Several survivors at once: which one is ahead.
#pragma once

#include "rescue/etcd/compare/compare_members.h"
#include "rescue/repair/session/run.h"

namespace rescue::session {

// Opens every survivor (each disk is unlocked once), compares them while all are open, closes them
// again. `requests` name the places (--data-dir or --disk, secret); everything else in them is
// ignored. `outcomes` gets one outcome each, as far as it came. Fails when one of them cannot be
// opened: leaving it out is the operator's decision.
Result<etcd::Comparison> CompareSurvivors(const std::vector<Request>& requests, Observer& observer,
                                          std::vector<Outcome>& outcomes);

}  // namespace rescue::session
