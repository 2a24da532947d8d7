// One function for each row of the table. Each returns the cause if the situation shows it, and
// leaves the code to the table. Private to this library.
#pragma once

#include "rescue/advice/causes/cures.h"
#include "rescue/advice/causes/data_at_risk.h"

namespace rescue::causes {

using Detected = std::optional<Cause>;

// node_causes.cc: the node keeps etcd from its data, or from its peers.
Detected DataUnreadable(const Situation& s);
Detected FilesDeleted(const Situation& s);
Detected NoEtcd(const Situation& s);
Detected Sqlite(const Situation& s);
Detected NoVolume(const Situation& s);
Detected OtherDirectory(const Situation& s);
Detected ForceFlagLeft(const Situation& s);
Detected DataLocked(const Situation& s);
Detected DiskFull(const Situation& s);
Detected WrongVersion(const Situation& s);
Detected AddressChanged(const Situation& s);
Detected CertificateMissing(const Situation& s);
Detected CertificateExpired(const Situation& s);
Detected CertificateMismatch(const Situation& s);

// copy_causes.cc: a better copy is at hand.
// Names the newest copy that was given up, as the last resort of a member without usable data.
Steps NoteGivenUpCopy(const Situation& s);
Detected BetterCopy(const Situation& s);
Detected RemovedMemberReturned(const Situation& s);
Detected UnfinishedRejoin(const Situation& s);  // a part of UnfinishedRepair

// data_causes.cc: the data itself.
Detected PathUnusable(const Situation& s);  // a part of DataUnreadable
Detected UnfinishedRepair(const Situation& s);
Detected MemberEmptied(const Situation& s);
Detected NoData(const Situation& s);
Detected DatabaseCorrupt(const Situation& s);
Detected DatabaseBehindSnapshot(const Situation& s);
Detected WalCorrupt(const Situation& s);
Detected MemberRolledBack(const Situation& s);
Detected V2Data(const Situation& s);
Detected StaleLearners(const Situation& s);
Detected RevivedMembers(const Situation& s);
Detected CorruptAlarm(const Situation& s);
Detected QuotaExceeded(const Situation& s);
// For an empty member: returns a line for the data that is elsewhere, and for each gap in the search.
std::vector<std::string> DescribeSearch(const Situation& s);

// history_causes.cc: members that should share one history, and do not.
Detected ClonedMember(const Situation& s);
Detected ClusterSplit(const Situation& s);
Detected ClusterIdMismatch(const Situation& s);
Detected MembersDiverged(const Situation& s);

// cluster_causes.cc: membership and quorum.
Detected MemberRemoved(const Situation& s);
Detected MemberNeverStarted(const Situation& s);
Detected QuorumLost(const Situation& s);
Detected PeersUnresolved(const Situation& s);
Detected Learner(const Situation& s);
Detected HiddenLearner(const Situation& s);
Detected MemberUnreadable(const Situation& s);
Detected MemberDown(const Situation& s);

// start_causes.cc: etcd exits, or is not started, although its data is intact.
Detected ConfigurationInvalid(const Situation& s);
Detected UnknownFlag(const Situation& s);
Detected AddressInUse(const Situation& s);
Detected UnknownFailure(const Situation& s);
Detected PodNotStarted(const Situation& s);
Detected CrashLoop(const Situation& s);

// health_causes.cc: what remains when nothing else fits.
Detected DiskStalls(const Situation& s);
Detected Stopped(const Situation& s);
Detected NoAnswer(const Situation& s);
Detected NoLeader(const Situation& s);
Detected Undetermined(const Situation& s);
Detected Healthy(const Situation& s);

}  // namespace rescue::causes
