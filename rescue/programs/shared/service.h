// What `run` and `serve` share: they work without an operator, and show their progress on consoles.
#pragma once

#include "rescue/programs/shared/output.h"
#include "rescue/repair/unattended/job_run.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::cli {

struct ServiceOptions {
  std::vector<std::string> consoles;  // terminals that show the progress too
  bool appliance = false;             // the machine may be powered off or rebooted
  secret::SecretSources sources = secret::DefaultSources();
  const session::LiveNode* live = nullptr;  // as in session::Request
};

// A PIN for sealing is read from `sources`.
unattended::JobHooks MakeJobHooks(const ServiceOptions& options, secret::SecretSources sources);

// The summary of a job. The last line is "RESULT exit=<code> <text>".
std::vector<std::string> ResultLines(const Console& console, const unattended::JobEnd& end);
// Shows the end of a job: the detailed report if `report` is set, and then ResultLines.
void ShowEnd(Console& console, const unattended::JobEnd& end, bool report);

}  // namespace rescue::cli
