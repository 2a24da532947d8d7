// Plans the repair of a member and the restore of its backups, for etcd::RankWays. Nothing is
// written.
#pragma once

#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/plan/ways_out.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::session {

struct OtherSources {
  std::vector<backup::Source> backups;
  std::map<std::string, const FileView*> members;  // open data directories by name, for a merge
  // Is told why a source gives no way. If it is set, an unreadable source does not end the search.
  std::function<void(Source, Error)> refuse;
};

// `old` describes the target's member, and is null if it has none. Of the backups, the latest one is
// compared with it, and older ones while every way has a loss, or if they may show that it has lost
// data.
Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old, OtherSources sources);

// The same for one file or store, as far as the listing has found it restorable. The listing
// gets a note about each damaged snapshot.
Result<std::vector<etcd::WayOut>> FindWaysOut(const datadir::Target& target,
                                              const etcd::Findings* old, const OpenBackups& backups,
                                              BackupListing& listing);

// The same for a restore that is planned already, from a source that FindSoundSource has returned.
Result<std::vector<etcd::WayOut>> FindWaysBeside(const datadir::Target& target,
                                                 const etcd::Findings& old,
                                                 const backup::Source& source,
                                                 const backup::RestorePlan& restore);

}  // namespace rescue::session
