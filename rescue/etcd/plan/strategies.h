// One way each to a plan; MakePlan (plan.h) takes the one that was asked for.
#pragma once

#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

// Strategy force-new-cluster: the survivor stays who it is and becomes the only member, by
// continuing its WAL. force_new_cluster.cc opens with the algorithm.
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
