// A client on the wizard's console may do only what the wizard lets a person do there. The owner of
// the machine has granted more only to a job, or to a port that was set up for JSON-RPC.
#pragma once

#include "rescue/repair/unattended/job.h"

namespace rescue::rpc {

// Error of both: kUsage "not-on-this-console".
Status CheckConsoleRights(const unattended::Job& job);
Status CheckConsoleRights(unattended::AtEnd action);

}  // namespace rescue::rpc
