// The part of `check` that shows what the backups say about the member's history.
#pragma once

#include "rescue/live/check/readiness_report.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/observe/observe.h"

namespace rescue::check {

struct BackupHistory {
  bool is_member_suspect = false;  // It has lost data, or may have.
  bool has_abandoned = false;      // A backup has a history that a restore has replaced.
  bool has_stranger = false;       // A recent backup is another cluster's.
  // If the directory has several histories of this cluster: the newest backup that the member
  // continues, as --from takes it.
  std::string newest_own = {};
};

// Adds a concern or a note for each backup that has more than the member.
BackupHistory CheckLineage(const datadir::Target& target, const observe::Observed& observed,
                           const session::BackupOptions& options,
                           const session::OpenBackups& backups,
                           const report::BackupListing& listing, Readiness& readiness);

}  // namespace rescue::check
