// What the pipeline, its places and its changes share. Private to this library.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/datadir/node_etcd.h"
#include "rescue/repair/session/pipeline.h"

namespace rescue::session {

struct Context {
  const Request& request;
  Observer& observer;
  Outcome& outcome;

  // Does the work and reports it as this stage; what it gives is the stage's line.
  Status Do(Stage stage, const std::function<Result<std::string>()>& work) const;
};

// From a backup, or from a backup and the survivor's log.
bool RestoresBackup(const Request& request);

// What the operator stopped before anything was written, by a signal or as the interface offers it.
Status CheckNotCancelled(const Context& context);
// The last question of this kind: what follows cannot be left half-way.
Status BeginWriting(const Context& context);

Result<etcd::Findings> InspectData(const Context& context, const datadir::Target& target,
                                   bool check_backend, Stage stage,
                                   const bolt::CheckReport* checked = nullptr);
// The journals that are there now.
Status NoteJournals(const Context& context, const datadir::Target& target);

std::string ApplyText(const edit::ApplyOutcome& applied, const datadir::Target& target);

}  // namespace rescue::session
