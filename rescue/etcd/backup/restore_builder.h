// Strategy restore from a backup: the plan, and the builder that the executor calls for its one
// long edit.
//
//   member.new/   built: the base streamed and hashed, deltas after it, membership, log and .snap
//                 as of the other restore; inspected and booted in the simulator; synced once
//   member        <-> member.new in one step; the old one is kept as member.before-restore
//
// Nothing of the old member is touched before the new one is complete and proven, and at every
// moment one of both stands at member/. A failure at any point removes what was built.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/executor.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/compare/parting.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::backup {

// Where the new member is built; after an interruption it may hold the old one.
inline constexpr std::string_view kFreshMember = "member.new";

struct RestorePlan {
  // Both the loss and the risk are unknown until the backup has been compared with a member.
  etcd::Plan plan{etcd::Strategy::kRestore,
                  {{etcd::Kept::Source::kBackup},
                   etcd::Loss::Unknown(),
                   etcd::Risk(etcd::Risk::Others::kNoneKnown)}};
  etcd::PlanOptions options;  // complete: name, peer URLs and token are set
  etcd::NodeEtcd node;
  Attributes file;  // of the files that are built
  // The survivor's log leads on from the base: its entries take the place of the deltas.
  bool carries_log = false;
  // Requests in the WAL that may write, after the last one that the delta snapshots have too.
  std::uint64_t unmatched_writes = 0;
  // The member has, or may have, writes that the backup lacks, and is not just ahead of it.
  bool is_other_past = false;
  bool loses_keys = false;               // of the member, other than heartbeats
  std::optional<etcd::Parting> parting;  // of the member and the backup, if they were compared
  // For a copied data directory whose own WAL is replayed.
  std::optional<etcd::Findings> copy;
  std::uint64_t bytes = 0;           // of storage that the new member takes at most
  std::uint64_t bytes_in_place = 0;  // of those, a database that was unpacked on that storage
};

// A backend from somewhere else beside the log of a data directory, as if both were one member.
class BackendWithLog final : public FileView {
 public:
  using OpenBackend = std::function<Result<std::unique_ptr<ReadableFile>>()>;
  // `data` must outlive it. If it is null, the member consists of the backend alone.
  BackendWithLog(const FileView* data, OpenBackend backend)
      : data_(data), backend_(std::move(backend)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override;
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override;

 private:
  const FileView* data_;
  OpenBackend backend_;
};

// `old` is what was found in the data directory, null when it holds no member or one that cannot be
// looked at. Where its backend is lost and its log leads on from the backup, everything since the
// backup comes from the log, unless a revision to stop at was asked for. `options` are those of a
// restore; name and peer URLs default to the survivor's. The same data, source and options always
// give the same plan.
// Errors: kUsage "no-name", "no-peer-url" (the survivor's are not known: give them),
// "bad-peer-url", "not-for-strategy"; kRefused "name-taken".
Result<RestorePlan> PlanRestoreFrom(const FileView& data, const etcd::Findings* old,
                                    const Source& source, const etcd::PlanOptions& options,
                                    const etcd::NodeEtcd& node = {});

// Returns true if the member has a WAL, but no intact database. `old` may be null.
bool NeedsBase(const etcd::Findings* old);

// Returns the database if it was unpacked, and can become the member's file without being copied.
std::unique_ptr<ReadableFile> OpenIfLinkable(const Source& source, const RestorePlan& restore);

// How the database of a backup is inspected: as it is, without a search for a better state.
etcd::InspectOptions QuickInspection(const RestorePlan& restore);

// Fails where building the member would fail, without writing anything. `data` is the data directory.
Status RehearseMember(const FileView& data, const Source& source, const RestorePlan& restore);

// Says of what comes from a backup what a plan says of a survivor: alarms, a downgrade. `restored` is
// that, as etcd::Inspect sees it.
void ExplainRestored(const etcd::Findings& restored, const RestorePlan& restore, etcd::Plan& plan);

// What a build found and did.
struct Built : Followed {
  Moment moment;                      // of the source without the damaged objects that were avoided
  std::uint64_t applied = 0;          // changes of the deltas
  std::uint64_t carried_entries = 0;  // of the survivor's log
  std::uint64_t copied_bytes = 0;     // of the base
  std::uint64_t delta_bytes = 0;      // of pages that the deltas made
  bool digest_matches = false;
  std::vector<std::string> notes;  // for people, one line each
  etcd::Findings restored;         // before it became a member
  std::string node;                // SignsOfOrigin
  std::optional<etcd::CompactionSummary> compaction;
  etcd::PromisedState promised;  // the plan's, with what was learned by reading the backup
};

class RestoreBuilder final : public edit::Builder {
 public:
  // All must outlive the builder.
  RestoreBuilder(const Source& source, const RestorePlan& plan, SourceProgress progress)
      : source_(source), plan_(plan), progress_(std::move(progress)) {}

  // Errors: those of Verify(Source), and of etcd::PlanRestore and etcd::Verify on what was built.
  Status Build(FileSystem& data, const edit::BuildDirectory& edit) override;
  std::uint64_t bytes_in_place() const override { return plan_.bytes_in_place; }

  const Built& built() const { return built_; }

 private:
  Status CopyBase(const Source& source, FileSystem& data, const std::string& backend);
  Status ApplyDeltas(const Source& source, FileSystem& data, const std::string& backend,
                     StoreObject& reading);
  Status VerifyInPlace(const Source& source, StoreObject& reading);
  Status CheckMember(FileSystem& data, const std::string& place);
  Status RemoveGaps(FileSystem& data, const std::string& backend);
  Status MakeMember(FileSystem& member, const FileView& both);

  const Source& source_;
  const RestorePlan& plan_;
  SourceProgress progress_;
  Built built_;
  bool is_linked_ = false;
};

}  // namespace rescue::backup
