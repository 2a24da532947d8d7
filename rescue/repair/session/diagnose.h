// The diagnosis: as the command diagnose, and as the explanation of a run that has written nothing.
// Private to this library.
#pragma once

#include "rescue/repair/session/instances.h"

namespace rescue::session {

// Takes no locks on a data directory, because etcd may be running.
Status Diagnose(Session& session);

// With Request::diagnose, diagnoses the member after an inspect, a plan, or an apply that was refused
// because of the cluster. The place must still be open. Returns `done`, or a better reason for it.
Status ExplainEnd(Session& session, Status done);

}  // namespace rescue::session
