// Several survivors at once: which one is ahead.
#pragma once

#include "rescue/etcd/compare/compare_members.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/repair/session/pipeline.h"

namespace rescue::session {

// What `compare` needs to know of a survivor.
etcd::Copy SummaryOf(const datadir::Target& target, const etcd::Findings& findings);
// The key space of an open survivor at a revision that others have, too. With `amends`, it is that
// of the recovered database, from which a rescue would start.
Result<etcd::KeySpaceHash> HashAt(const datadir::Target& target, const std::string& backend_path,
                                  const edit::EditList& amends, const etcd::CommonRevision& common);

// Opens every survivor (each disk is unlocked once), compares them while all are open, closes them
// again. `requests` name the places (--data-dir or --disk, secret); everything else in them is
// ignored. `outcomes` gets one outcome each, as far as it came. Fails when one of them cannot be
// opened: leaving it out is the operator's decision.
Result<etcd::Comparison> CompareSurvivors(const std::vector<Request>& requests, Observer& observer,
                                          std::vector<Outcome>& outcomes);

}  // namespace rescue::session
