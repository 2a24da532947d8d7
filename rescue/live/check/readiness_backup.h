// The part of `check` that examines the newest backup.
#pragma once

#include "rescue/live/check/readiness_report.h"
#include "rescue/live/check/readiness_values.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::check {

// Returns when a backup was made. `named` is the time in its name, taken as UTC, and `modified` is
// the file's. A name may have only a day, or the local time of any zone, so the file's time counts
// if it fits the name. Otherwise the file is a copy, and a day stands for its end.
std::int64_t BackupTime(std::int64_t named, std::int64_t modified, std::int64_t now);

struct BackupCheck {
  const datadir::Target& target;
  const observe::Observed& observed;  // with findings
  ValueCheck& values;
  Prose save;  // how to make a new backup; empty if none should be made
};

// Adds the backup's figures and concerns to `readiness`.
void CheckBackup(const session::BackupOptions& options, const BackupCheck& check,
                 Readiness& readiness);

}  // namespace rescue::check
