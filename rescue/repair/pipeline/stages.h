// The stages of the pipeline. Each takes the result of the one before it, and returns its own; the
// results are declared in report/outcome.h. Private to this library.
#pragma once

#include "rescue/repair/pipeline/instances.h"

namespace rescue::session {

// ---- open_stages.cc ----

// Chooses the disk, and checks its LUKS header and the job's consent.
Result<Place*> Find(Session& session);
// Opens a disk with its key on an overlay in memory, or takes the locks of a data directory.
Result<Instances> Unlock(Session& session, Place& found);
// Closes the disk and checks it once more, or releases the locks. Returns `done` unless that fails.
Status Close(Session& session, Status done = {});

// ---- read_stages.cc: nothing is written ----

// Reads the database and the WAL.
Result<Inspected> Inspect(const Instance& instance);
// Computes the edits, if the other members allow a rescue.
Result<Planned> Plan(const Instance& instance, Inspected inspected);
// Simulates etcd's start on the result. On a disk it also applies and undoes the plan on the overlay.
Result<Rehearsed> Rehearse(const Instance& instance, Planned planned);

// ---- write_stages.cc ----

// Whether the request is an apply, and the place or any of the plans changes anything.
bool IsToBeWritten(const Request& request, const Place& place, const std::vector<Rehearsed>& plans);
// Asks the operator if the interface can, and then checks the other members again.
Status Confirm(const Instances& unlocked, const std::vector<Rehearsed>& plans);
// Writes the undo journal, and then the edits.
Result<Applied> Apply(const Instance& instance, Rehearsed rehearsed);
// Reads the data back, checks it against the plan's promise, and simulates etcd's start on it. If
// that fails, the change is rolled back.
Result<Verified> Verify(const Instance& instance, Applied applied);
// Saves the report beside the undo journal. If that fails, the rescue gets a warning.
Status KeepReport(const Instance& instance, Verified verified);

// ---- for other commands than apply ----

// Verify for data that this run has not written.
Status VerifyAsItIs(const Instance& instance);
// The check of Verify, without a stage of its own.
Result<etcd::BootVerdict> SimulateStart(const Instance& instance, const Planned& before,
                                        const edit::FileVersions& written, bool check_backend);

// ---- undo.cc ----

// The command undo: find, unlock, and roll back the newest journal.
Status Undo(Session& session);

// ---- diagnose.cc ----

// The command diagnose. It takes no locks on a data directory, because etcd may be running.
Status Diagnose(Session& session);
// With Request::diagnose, diagnoses the member after an inspect, a plan, or an apply that was refused
// because of the cluster. The place must still be open. Returns `done`, or a better reason for it.
Status ExplainEnd(Session& session, Status done);

}  // namespace rescue::session
