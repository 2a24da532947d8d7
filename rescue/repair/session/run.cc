#include "rescue/repair/session/run.h"

#include "rescue/repair/backups/from_backup.h"
#include "rescue/repair/backups/merge.h"
#include "rescue/repair/disks/disk_place.h"
#include "rescue/repair/pipeline/live_node.h"
#include "rescue/repair/pipeline/pipeline.h"

namespace rescue::session {
namespace {

Result<std::unique_ptr<Place>> MakePlace(const Context& context) {
  const Request& request = context.request;
  if (request.disk) return DiskPlace(context);
  if (request.live != nullptr) return request.live->DirectoryPlace(context);
  return Fail(ErrorKind::kUsage, "no-target",
              "cannot open a data directory of this machine: this program works only on disks",
              "use etcd-rescue on the node itself");
}

std::unique_ptr<Change> MakeChange(const Request& request) {
  if (RestoresBackup(request)) return FromBackup();
  const bool merges = request.change.source.merges() && NeedsPlan(request.command);
  return FromSurvivor(merges ? InspectAndMerge : InspectAlone);
}

}  // namespace

Status Run(const Request& request, Observer& observer, Outcome& outcome) {
  return RunPipeline(request, MakePlace, MakeChange(request), observer, outcome);
}

}  // namespace rescue::session
