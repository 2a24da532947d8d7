// The part of `check` that reads the values: it decodes the objects of the member and of the newest
// backup, and compares the member's records with those of the backups.
#pragma once

#include "rescue/live/check/missing_leases.h"
#include "rescue/live/check/readiness_report.h"
#include "rescue/live/check/record_comparison.h"
#include "rescue/live/check/unreadable_objects.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/observe/observe.h"

namespace rescue::check {

class ValueCheck {
 public:
  // Reads the member's database. `observed` must have findings.
  ValueCheck(const datadir::Target& target, const observe::Observed& observed,
             const session::BackupOptions& backup);

  // Reads the newest snapshot, the one before it and the oldest. Returns false if the newest one
  // has another history than the member.
  Result<bool> CompareBackups(const session::OpenBackups& backups,
                              const report::BackupListing& listing);

  // Adds the concerns, and what was checked.
  void Report(Readiness& readiness);

 private:
  struct ComparedBackup {
    std::string name;  // as --from takes it
    BackupComparison records;
  };
  // The member's side of the differences, and the last revision of each key that either side names.
  struct OwnSide {
    std::map<etcd::Revision, RecordCopy> records;
    std::map<std::string, etcd::Revision, std::less<>> last_writes;
    std::set<std::pair<std::string, std::uint64_t>>
        logged;  // the WAL's puts of these keys, by digest
  };

  Result<bool> Compare(const session::OpenBackups& backups, const std::string& path,
                       ObjectScan* objects);
  Result<OwnSide> ReadOwnSide() const;
  void ReportDifference(const OwnSide& side, const RecordCopy& own, std::vector<Concern>& concerns);
  void ReportUnreadable(const Unreadable& objects, bool is_backup,
                        std::vector<Concern>& concerns) const;
  void ReportMissingLeases(Readiness& readiness) const;
  std::string DeletedCommand(const std::string& from) const;

  const datadir::Target& target_;
  const causes::Observations& seen_;
  const etcd::Findings& findings_;
  const session::BackupOptions& options_;
  LeaseScan leases_;
  std::string etcdctl_;
  kubernetes::StorageKeys keys_;
  std::string scope_;
  RecordChecksums checksums_;
  std::uint64_t records_ = 0;
  Unreadable unreadable_;
  Unreadable unreadable_in_backup_;
  std::vector<ComparedBackup> backups_;  // newest first
};

}  // namespace rescue::check
