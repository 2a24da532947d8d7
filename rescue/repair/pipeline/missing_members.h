// Reads from the reports of earlier rescues which members they have removed.
#pragma once

#include "rescue/etcd/raftlog/member.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/markdown.h"

namespace rescue::session {

// Whether the member is not the one that the rescue has written, as after `kubeadm reset`.
// `findings` may be null.
bool IsOfOtherCluster(const report::KeptReport& report, const etcd::Findings* findings);

// Returns the members that were to come back after the rescues in this journal directory, up to the
// journal `before`. Returns nullopt if the last of those rescues has no report.
std::optional<std::vector<raftlog::Member>> MissingBefore(const datadir::JournalPlace& journal,
                                                          const etcd::Findings* findings,
                                                          std::string_view before = {});

}  // namespace rescue::session
