// The copy of etcd's data on a disk or in a directory, together with the members that it names. It
// decides which copies are compared with each other, for the wizard and for jobs alike. Pure.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::session {

struct MemberCopy {
  etcd::Copy data;         // not usable if there is none, or if it could not be read
  raftlog::Member member;  // without a name if the data does not tell
  std::vector<raftlog::Member> others;
};

// Describes what a run has inspected. The copy's label is "MEMBER on PLACE", or only the place.
MemberCopy MemberCopyOf(const report::Outcome& outcome, const std::string& place);

// Whether a run failed because the place is known to have no etcd data.
bool MeansNoData(const Error& error);
// The copy on a disk or in a directory that could not be read because of this error.
etcd::Copy UnreadablePlace(std::string place, const Error& error);
// False for a partition that is known to serve another purpose, even while it is locked.
bool MayHoldEtcd(const disk::FoundDisk& disk);

// False only if the two are known to belong to different clusters.
bool MayBeOneCluster(const MemberCopy& a, const MemberCopy& b);

// What is given up by keeping one copy.
struct GivenUp {
  etcd::Comparison comparison;  // its first copy is the one that is kept
  etcd::Cost cost;
};
GivenUp KeepCopy(etcd::Copy kept, std::vector<etcd::Copy> others);
GivenUp KeepBackup(const backup::Moment& backup, std::vector<etcd::Copy> others);

}  // namespace rescue::session
