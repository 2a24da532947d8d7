// Whether a data directory was fit to start etcd on, and what was done about it. The verdicts are
// etcdbrctl's, one to one.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/repair/report/backups_text.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::report {

enum class DirectoryState {
  kValid,
  kWrongVolume,     // safe_guard beside it names another owner
  kMissing,         // no data directory
  kBadStructure,    // member, member/snap or member/wal is missing
  kCorrupt,         // log, .snap or pages are damaged, or there is no backend
  kBackendCorrupt,  // the newest revision cannot be read from the backend
  kUnknown,         // it cannot be found out
  kBehindBackup,    // the backup reaches a later revision, log included
  kInUse,           // etcd holds its locks
};
std::string_view Name(DirectoryState state);           // "valid", "wrong-volume", ...
std::string_view Describe(DirectoryState state);       // "on the wrong volume", ...
std::string_view EtcdbrctlName(DirectoryState state);  // "DataDirectoryValid", ...

struct DirectoryVerdict {
  DirectoryState state = DirectoryState::kUnknown;
  std::string reason;  // one line
  std::optional<SurvivorRevisions> survivor;
  backup::Moment backup;  // revision 0: none
  std::string cause;      // the code of the diagnosis that has led to `state`; may be empty
  bool restore = false;   // the data has to be replaced by the backup
};

struct Initialized {
  DirectoryVerdict found;       // before anything was done
  Outcome validation;           // of the run that only looked
  bool is_first_start = false;  // there is neither data nor a backup
  bool repairs = false;         // from the member's own files, which loses no more than a restore
  // Of the restore or the repair, or of the plan for it when it was not agreed to.
  std::optional<Outcome> change;
  bool is_applied = false;
};

nlohmann::json ToJson(const Initialized& done);
TextLines ToText(const Initialized& done);

}  // namespace rescue::report
