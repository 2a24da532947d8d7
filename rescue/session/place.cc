#include "rescue/session/place.h"

#include <unistd.h>

#include "rescue/datadir/full_disk.h"
#include "rescue/live/api_server.h"
#include "rescue/node/machine.h"
#include "rescue/session/rejoin_status.h"

namespace rescue::session {

void Place::Describe(const Context& context) const {
  Outcome& outcome = context.outcome;
  outcome.journal_path = target_.journal.display_path;
  outcome.log_path = target_.places.log_path;
  outcome.other_directories = target_.other_directories;
  outcome.kind = target_.places.kind;
  outcome.node = target_.node;
  if (!outcome.plan)
    outcome.missing_before =
        MissingBefore(target_.journal).value_or(std::vector<raftlog::Member>());
  const node::Manifest* const manifest = target_.manifest();
  if (manifest != nullptr) outcome.server_version = manifest->version;
  const bool stays_stopped = target_.node && target_.node->layout.stays_stopped;
  outcome.starts_itself =
      !stays_stopped && !outcome.disk &&
      ((outcome.ended_at != 0 && outcome.kind->is_restarted) || datadir::StartsPod(target_));
  // Whoever has stopped etcd as its kind says has put the manifest there.
  const std::string moved = "/root/" + std::string(LastName(outcome.kind->manifest));
  outcome.new_machine = !outcome.disk && !stays_stopped && !outcome.starts_itself &&
                        !outcome.kind->first_start.empty() && ::access(moved.c_str(), F_OK) != 0;
  if (context.request.command == Command::kApply) {
    live::ApiServer api_server = live::FindApiServer(target_);
    // Until etcd is back, even one that has run for long may exit.
    if (api_server == live::ApiServer::kRunning && outcome.leads != true) {
      api_server = live::ApiServer::kStarting;
    }
    outcome.api_server = live::BackOffStep(api_server);
  }
  outcome.full_disk = datadir::FreeDiskStep(target_, *node::MachineFiles());
}

}  // namespace rescue::session
