// What backups hold, whether the survivor has more, and a snapshot that was saved.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/save.h"
#include "rescue/etcd/backup/survey.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/repair/report/lines.h"

namespace rescue::report {

// What a survivor's disk says about its newest revision.
struct SurvivorRevisions {
  bool has_backend = false;
  std::uint64_t backend = 0;
  // Log entries after the backend that may each have taken a revision: what the survivor has once
  // etcd has applied its log lies between `backend` and `backend` + `log_only`.
  std::uint64_t log_only = 0;
  bool log_known = false;
};
SurvivorRevisions RevisionsOf(const etcd::Findings& findings);
// "41 in the database, and up to 3 more in the WAL"
std::string Describe(const SurvivorRevisions& revisions);

struct BackupListing {
  std::string from;
  // A store:
  std::optional<backup::StoreSurvey> survey;
  std::vector<backup::ForeignFile> foreign;
  std::uint64_t foreign_count = 0;
  std::vector<std::string> notes;
  // Or a file; its size as stored:
  std::optional<backup::SnapshotFile> snapshot;
  backup::Compression compression = backup::Compression::kNone;
  std::uint64_t stored_size = 0;

  backup::Moment newest;          // that can be restored; revision 0: nothing
  std::optional<Error> obstacle;  // why not, or why not more
  std::optional<SurvivorRevisions> survivor;
  std::vector<etcd::WayOut> ways_out;  // for that survivor, best first
};

nlohmann::json ToJson(const std::vector<etcd::WayOut>& ways);
nlohmann::json ToJson(const BackupListing& listing);
TextLines ToText(const BackupListing& listing);

nlohmann::json ToJson(const backup::SavedSnapshot& saved);
TextLines ToText(const backup::SavedSnapshot& saved);

}  // namespace rescue::report
