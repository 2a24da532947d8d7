// Asks running members about their data where a choice between it and this member's may be
// due. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/live/cluster/live_members.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::live {

// Sets MemberState::revision of the members of another cluster, of those that this member's data
// does not list, and of a working cluster if a copy was set aside. It sends nothing to the members
// of a healthy cluster.
void AskRevisions(const datadir::Target& target, const MemberSurvey& survey,
                  causes::Observations& seen);

// Sets MemberState::data of the members that have a leader, unless this member serves with them and
// is not alone with its hash. The keys of both sides are read only if nothing else shows that this
// member merely lags.
void CompareWithClusters(const MemberSurvey& survey, observe::Observation& observation);

// Sets MemberState::revision for one member of a working cluster, if that has a small database. Emptied members may have
// founded it, and then a backup has more writes.
void AskRevisionOfSmallCluster(const datadir::Target& target, const MemberSurvey& survey,
                               causes::Observations& seen);

}  // namespace rescue::live
