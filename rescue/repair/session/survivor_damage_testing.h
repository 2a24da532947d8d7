// For this library's tests: a real survivor in a temporary directory, its fingerprint, and one
// function for every way in which it may have been left behind.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "rescue/repair/session/run.h"
#include "tests/support/fixtures.h"
#include "tests/support/tree_snapshot.h"

namespace rescue::session::testing {

using rescue::testing::Tree;
using rescue::testing::TreeOf;
using rescue::testing::Unpacked;

// A command on a survivor; MustRun fails the test when that does.
Result<Outcome> RunOn(const Unpacked& survivor, Command command, etcd::Strategy strategy,
                      const std::string& log_directory = {});
Outcome MustRun(const Unpacked& survivor, Command command, etcd::Strategy strategy,
                const std::string& log_directory = {});

// What may have happened to a survivor before it came to us. All change the files at `data`.
namespace damage {

using Damage = std::function<void(FileSystem& data)>;

// The log.
void RemoveLog(FileSystem& data);
void RemoveLogDirectory(FileSystem& data);
// The log's last entry is `entries_before_backend` before the backend's consistent index (negative:
// after it).
Damage CutLogBelowBackend(std::int64_t entries_before_backend);
void CutLogBelowCommit(FileSystem& data);
void TearLastRecord(FileSystem& data);   // half a frame, then zeros
void ZeroLastSectors(FileSystem& data);  // whole sectors of the last entry
void FlipLastEntry(FileSystem& data);    // one byte, no sector of zeros
void FlipEntryInTail(FileSystem& data);  // after the backend, with good records after it
void FlipEntryBelowBackend(FileSystem& data);
void LoseOldSegment(FileSystem& data);    // the log starts in the middle, no .snap that helps
Damage ForeignLog(std::string fixture);   // of another cluster
void LogOfAnotherTime(FileSystem& data);  // same member, but the backend says another term
// Entries that the cluster had decided on before it died.
void RemoveSurvivor(FileSystem& data);
void AddLearner(FileSystem& data);
void AddUnstarted(FileSystem& data);
void ChangeOwnUrl(FileSystem& data);
void NoSpaceInLog(FileSystem& data);
// The backend is past them: one's lease had run out, the other's sender did not know the newest.
void RefusedPuts(FileSystem& data);
void RaiseTerm(FileSystem& data);  // an election that this survivor only heard of

// The backend.
Damage Set(std::string bucket, const std::string& key, const std::string& value);
Damage RemoveKey(std::string bucket, const std::string& key);
Damage SetAlarm(int type, bool own);
void ListZombie(FileSystem& data);
void ForgetPromotion(FileSystem& data);
void ForgetNames(FileSystem& data);
Damage BreakMeta(bool newest, bool torn);
void BreakBothMetas(FileSystem& data);
Damage BreakLeaf(const std::string& bucket);  // a page of the bucket's tree, not its root
void BreakRootPage(FileSystem& data);
void StoreWrongFreelist(FileSystem& data);
void CutBackend(FileSystem& data);
void RemoveBackend(FileSystem& data);
void ForgetAppliedEntries(FileSystem& data);  // as an older copy of the backend would be

// Beside them.
void BreakNewestSnap(FileSystem& data);
void BreakAllSnaps(FileSystem& data);
void RemoveSnaps(FileSystem& data);
void JoinConfigurations(FileSystem& data);  // the newest .snap lies inside a joint configuration
void ReceiveBackend(FileSystem& data);      // <index>.snap.db waits to be taken over
void LeaveLeftovers(FileSystem& data);
void RemoveMember(FileSystem& data);  // no member/ at all

Damage Both(Damage first, Damage second);

}  // namespace damage
}  // namespace rescue::session::testing
