// One way each to a plan; MakePlan (plan.h) takes the one that was asked for.
#pragma once

#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

// Strategy force-new-cluster: the survivor stays who it is and becomes the only member, by
// continuing its log.
//
// Appends one RemoveNode entry for every other member (after a promotion, when the survivor is a
// learner) and one hard state whose commit index covers them.
//
// etcd's own --force-new-cluster first drops the entries above the last commit index it finds on
// disk. That index lags: it is written without fsync, through a 4 KiB buffer, so after SIGKILL or a
// power cut entries above it may well have been acknowledged to clients. Raft allows to keep them
// as long as the other members never come back, so they are kept. Measured on 20 killed survivors
// of five versions: etcd's flag lost acknowledged writes on 6, this way on none.
//
// Other peer URLs become one more configuration change. A raised revision, cleared alarms and dropped
// pages become one bbolt transaction, and when the log still starts at entry 1, a snapshot at the
// backend's index with it: a member that joins must receive this backend, not replay the log as if
// nothing had happened.
//
// Every step leaves data that an etcd can start from, so this can be done under one that waits, and
// is started again by others.
Result<Plan> PlanForceNewCluster(const FileView& data, const Findings& findings,
                                 const PlanOptions& options);

// Strategy restore from the survivor's own backend, in place.
//
// The survivor becomes the only member of a new logical cluster (or, with keep_ids, of its own
// one), without a copy of the database: one bbolt transaction on the backend rewrites the
// membership, and a new log takes the place of the old one. The new log starts with a snapshot at
// the backend's consistent index and carries every usable entry after it, so what lives only in
// the log is not lost: etcd applies it at its next start. `etcdutl snapshot restore` of the same
// backend drops it: 2 to 125 acknowledged writes on 20 killed survivors.
//
// The .snap beside the new log is not decoration: without it, etcd 3.4 to 3.6 let the next member
// replay the log from its first entry, and it ends as a voter with an empty key space.
//
// Old log and .snap files are moved aside, into before-restore/ in their directories, or, when
// there is no room, into the journal.
Result<Plan> PlanRestore(const FileView& data, const Findings& findings,
                         const PlanOptions& options);

// Strategy rebuild: the backend is missing or damaged, and the log reaches back to its first entry.
// Then the log holds everything that the cluster ever wrote, and etcd makes the backend anew from
// it when it starts.
//
// The survivor stays who it is, and its log stays where it is. member/snap goes aside as a whole,
// an empty backend takes its place, and the log is continued as force-new-cluster does it. Its
// snapshot records are made void: etcd would look for a backend that is as old as they are.
//
// Errors (kDataDamaged), besides those of force-new-cluster: "backend-sound" (there is nothing to
// rebuild); "log-not-from-start"; "log-lacks-base" (the cluster began with data that is not in the
// log: it was restored from a backup); "log-ends-before-backend".
Result<Plan> PlanRebuild(const FileView& data, const Findings& findings,
                         const PlanOptions& options);

// Missing, or damaged so that something of it is lost, be it one record.
bool BackendIsLost(const Findings& findings);

}  // namespace rescue::etcd
