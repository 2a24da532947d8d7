#include "rescue/repair/datadir/interrupted_apply.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/common/edit/unchanged.h"
#include "rescue/etcd/bolt/format.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::datadir {
namespace {

constexpr std::size_t kMetaBytes = sizeof(bolt::PageHeader) + sizeof(bolt::MetaBody);

std::optional<bolt::MetaBody> DecodeMeta(ByteView bytes) {
  ByteReader reader(bytes);
  const auto header = reader.Read<bolt::PageHeader>();
  const auto body = reader.Read<bolt::MetaBody>();
  const bool sound = header && body && header->flags == bolt::kMetaPage &&
                     body->magic == bolt::kMagic && body->checksum == bolt::MetaChecksum(*body);
  return sound ? body : std::nullopt;
}

// Since 3.6 each commit writes the root page anew, with the same content. One that was ended before
// its meta page may so have taken the former root, and only that shows it.
bool FormerRootIsGone(const ReadableFile& file, const edit::EditList& edits,
                      const bolt::MetaBody& planned, const bolt::MetaBody& former) {
  for (const edit::Edit& edit : edits) {
    const auto* root = std::get_if<edit::WriteRange>(&edit);
    if (root == nullptr || root->offset != planned.root_page * planned.page_size) continue;
    const ByteView content = ByteView(root->bytes).subspan(sizeof(bolt::PageHeader));
    const auto now = ReadExactly(
        file, former.root_page * former.page_size + sizeof(bolt::PageHeader), content.size());
    return now && Equal(*now, content);
  }
  return false;
}

// What etcd has left in a backend that a change writes to. It found a log that it could not use,
// and closed the backend in order, which commits: seen with every version from 3.4 to 3.7. The
// first commit takes the place of the meta page that the change writes as well, the second one that
// of the page that counted before. This puts that one back; nothing: etcd was not there.
Result<std::optional<edit::WriteRange>> FormerMeta(const FileView& data,
                                                   const edit::EditList& edits) {
  ASSIGN_OR_RETURN(const bool guarded, Exists(data, etcd::kGuardPath));
  if (!guarded) return std::nullopt;  // etcd may have done more
  const edit::WriteRange* write = nullptr;
  std::optional<bolt::MetaBody> planned;
  for (const edit::Edit& edit : edits) {
    const auto* range = std::get_if<edit::WriteRange>(&edit);
    if (range == nullptr || range->bytes.size() != kMetaBytes) continue;
    if (const auto meta = DecodeMeta(range->bytes)) write = range, planned = meta;
  }
  if (!planned) return std::nullopt;
  edit::WriteRange former;
  // A received backend may have got its name already.
  ASSIGN_OR_RETURN(const bool there, Exists(data, write->path));
  former.path = there ? write->path : std::string(etcd::kBackendPath);
  former.offset = write->offset == 0 ? planned->page_size.Get() : 0;
  ASSIGN_OR_RETURN(const auto file, data.Open(former.path));
  ASSIGN_OR_RETURN(former.bytes, ReadExactly(*file, former.offset, kMetaBytes));
  auto now = DecodeMeta(former.bytes);
  if (!now) return std::nullopt;
  if (now->transaction_id <= planned->transaction_id &&
      !FormerRootIsGone(*file, edits, *planned, *now)) {
    return std::nullopt;
  }
  now->transaction_id = planned->transaction_id - 1;
  now->checksum = bolt::MetaChecksum(*now);
  std::ranges::copy(BytesOf(*now), former.bytes.begin() + sizeof(bolt::PageHeader));
  return former;
}

// An exchange replaces a directory in which etcd may have written since, unless that is the WAL and
// its guard has kept etcd from starting.
bool MayFinish(const edit::EditList& names, bool is_guarded) {
  return !names.empty() && std::ranges::all_of(names, [&](const edit::Edit& edit) {
    const auto* const exchange = std::get_if<edit::Exchange>(&edit);
    return exchange == nullptr || (is_guarded && exchange->first == etcd::kLogDirectory);
  });
}

// With these names the survivor has to lead alone, by the log, the .snap and the backend.
Result<etcd::Plan> PlanNames(const FileView& data, const edit::EditList& names) {
  ASSIGN_OR_RETURN(const auto result, edit::MakeOverlay(data, names));
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*result, {false, {}}));
  ASSIGN_OR_RETURN(const auto verdict, etcd::Verify(findings));
  const auto& backend_members = verdict.state.backend_store.members;
  if (backend_members.size() != 1 || !backend_members.contains(verdict.self)) {
    return Fail(ErrorKind::kVerificationFailed, "membership-disagrees",
                "the database does not contain the new membership");
  }
  // The interrupted restore has stated its own loss and risk. The renames add none.
  etcd::Plan plan(etcd::Strategy::kRestore, {{etcd::Kept::Source::kInterruptedRestore},
                                             etcd::Loss::Nothing(),
                                             etcd::Risk(etcd::Risk::Others::kHaveNoMore)});
  plan.edits = names;
  plan.fingerprint = edit::Fingerprint(names);
  plan.cluster.survivor = verdict.state.store.members.at(verdict.self);
  plan.cluster.former_member_id = verdict.self;
  plan.cluster.id = plan.cluster.former_id = findings.log->metadata.cluster_id;
  plan.wal.commit_before = plan.wal.commit_after = findings.CommitIndex();
  plan.database.revision_before = plan.database.revision_after = findings.backend->latest.main;
  plan.warnings.emplace_back("this plan only finishes the interrupted restore");
  return plan;
}

// The way back of every name that a restore in place has moved, but for the backend's.
std::vector<edit::Rename> FormerNames(const edit::EditList& edits) {
  std::vector<edit::Rename> names;
  for (const edit::Edit& edit : edits | std::views::reverse) {
    const auto* rename = std::get_if<edit::Rename>(&edit);
    if (rename == nullptr || rename->from == etcd::kBackendPath || rename->to == etcd::kBackendPath)
      continue;
    names.push_back({rename->to, rename->from});
  }
  const bool guarded = compat::Contains(names, etcd::kGuardPath, &edit::Rename::from);
  return guarded ? names : std::vector<edit::Rename>();
}

Result<std::vector<edit::JournalInfo>> Journals(const Target& target, const FileView& data) {
  return edit::ListJournals(data, *target.journal.files, target.journal.directory);
}

// Whether undo would take this journal back once the page is as it was.
Result<bool> UndoWorksWith(const Target& target, const std::string& journal,
                           const edit::WriteRange& former_meta) {
  ASSIGN_OR_RETURN(const auto before, edit::MakeOverlay(*target.data, {former_meta}));
  ASSIGN_OR_RETURN(const auto journals, Journals(target, *before));
  return std::ranges::any_of(journals, [&](const edit::JournalInfo& info) {
    return info.name == journal && info.state == edit::JournalState::kUnfinished;
  });
}

}  // namespace

Result<std::optional<Interrupted>> FindInterrupted(const Target& target) {
  ASSIGN_OR_RETURN(const auto journals, Journals(target, *target.data));
  ASSIGN_OR_RETURN(const bool guarded, Exists(*target.data, etcd::kGuardPath));
  for (auto journal = journals.rbegin(); journal != journals.rend(); ++journal) {
    const bool unfinished = journal->state == edit::JournalState::kUnfinished;
    if (!unfinished && journal->state != edit::JournalState::kPassed) continue;
    Interrupted found;
    found.journal = journal->name;
    ASSIGN_OR_RETURN(found.former_meta, FormerMeta(*target.data, journal->edits));
    if (unfinished && !found.former_meta) return found;
    if (MayFinish(journal->names_left, guarded)) {
      auto finish = PlanNames(*target.data, journal->names_left);
      if (!finish && IsReadError(finish.error())) return Fail(std::move(finish).error());
      if (finish) {
        found.finish = *std::move(finish);
        return found;
      }
      // The backend's new state counts, and its pages may have been used again since.
      if (journal->writes_done) continue;
    }
    if (!found.former_meta) continue;
    ASSIGN_OR_RETURN(const bool works, UndoWorksWith(target, journal->name, *found.former_meta));
    if (works) return found;
  }
  for (auto journal = journals.rbegin(); guarded && journal != journals.rend(); ++journal) {
    if (journal->state != edit::JournalState::kPassed) continue;
    Interrupted found;
    found.journal = journal->name;
    found.former_names = FormerNames(journal->edits);
    if (found.former_names.empty()) continue;
    // The guard may be that of another change, or may have been truncated to make room.
    ASSIGN_OR_RETURN(const bool are_original,
                     edit::AreOriginalFiles(*target.data, *target.journal.files,
                                            JoinPath(target.journal.directory, journal->name),
                                            found.former_names));
    if (are_original) return found;
  }
  return std::nullopt;
}

Result<StartsReverted> PlanRevertingStarts(const Target& target) {
  ASSIGN_OR_RETURN(const auto found, FindInterrupted(target));
  if (found && found->finish) {
    return Fail(
        ErrorKind::kRefused, "changed-since",
        fmt::format("cannot undo {}: apply was interrupted during its final file renames, and "
                    "etcd has already used the new data",
                    found->journal),
        "run apply to finish renaming the files; no data is lost");
  }
  StartsReverted plan;
  if (found && found->former_meta) plan.edits.emplace_back(*found->former_meta);
  if (!found || found->former_names.empty()) return plan;
  for (const edit::Rename& name : found->former_names) {
    ASSIGN_OR_RETURN(const auto so_far, edit::MakeOverlay(*target.data, plan.edits));
    ASSIGN_OR_RETURN(const bool there, Exists(*so_far, name.from));
    ASSIGN_OR_RETURN(const bool taken, Exists(*so_far, name.to));
    if (there && !taken) plan.edits.emplace_back(name);
  }
  plan.outcome = edit::UndoOutcome{found->journal, plan.edits.size()};
  return plan;
}

}  // namespace rescue::datadir
