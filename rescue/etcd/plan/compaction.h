// Option `compact` of a plan: a new database without history takes the place of the old one.
//
// A strategy plans its transaction as usual. The transaction is then never written to the old file.
// It is applied in memory, and the copy (mvcc/compacted_copy.h) is made from the result.
//
//   member/before-compact/new    is built and read back; it gets the .snap file that etcd needs
//   member/snap                  changes places with it in one step
//   member/before-compact/snap   is the old directory, which undo needs
#pragma once

#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/plan/compaction_tail.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

inline constexpr std::string_view kBeforeCompaction = "before-compact";  // in member/

// The first step of a strategy with `compact` or `clear_alarms`: sets WalChange::replaced_entries,
// and for the former DatabaseChange::compaction. Without either option it returns an empty tail.
Result<CompactionTail> BeginCompaction(const FileView& data, const Findings& findings,
                                       const PlanOptions& options, std::uint64_t through,
                                       Plan& plan);
// The step after AddRaise: marks the newest revision as compacted.
void AddCompactionMarks(Plan& plan, bolt::TransactionRequest& request);

// How the database gets to its new state.
struct DatabaseEdits {
  edit::EditList prepare;  // etcd does not see these
  edit::EditList commit;   // the first of them makes the new state visible
  // The directory that `commit` turns into member/snap. Empty if the database is changed in place.
  std::string new_directory;
};
// Without `compact`, returns the pages and the meta page of `commit`. With it, reads every record,
// completes DatabaseChange::compaction, and sets the plan's builder and stand-ins. The edits are
// empty if a compaction would change nothing.
Result<DatabaseEdits> PlanDatabase(const FileView& data, const Findings& findings,
                                   const PlanOptions& options, const bolt::CommitPlan& commit,
                                   Plan& plan);

// Adds the .snap file that etcd starts from to DatabaseEdits::new_directory.
Status KeepNewestSnap(const FileView& data, const Findings& findings, DatabaseEdits& database);

// Fills in the sizes, the largest prefix and the live records, which it finds if `live` is null.
Status SummarizeCompaction(const bolt::Database& database, std::shared_ptr<const LiveRecords> live,
                           CompactionSummary& summary);

// A database file as it is after some edits, which are applied in memory.
struct EditedDatabase {
  const FileView& files;
  std::string path;
  edit::EditList edits;

  Result<std::unique_ptr<ReadableFile>> Open() const;
};
// Writes the compacted copy to `path`, an empty file, and reads it back. Nothing is synced.
Status WriteCompactedDatabase(const bolt::Database& database, const LiveRecords& live,
                              FileSystem& files, const std::string& path);

}  // namespace rescue::etcd
