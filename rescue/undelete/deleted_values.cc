#include "rescue/undelete/deleted_values.h"

#include <ranges>

#include "rescue/backup/events.h"
#include "rescue/backup/past.h"
#include "rescue/backup/snapshot_file.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/session/open_backups.h"

namespace rescue::undelete {
namespace {

// Etcd removes the oldest segment of its log when it has begun a new one.
constexpr int kMostTries = 5;

bool HasAll(const KeyCopies& copies) {
  // Where nobody knows the revision, there is no better one.
  return std::ranges::all_of(copies, [](const auto& it) {
    return it.second.is_last || (it.second.wanted == 0 && it.second.found != 0);
  });
}

// Revisions tell nothing when they are those of another cluster, or of a past that was given up.
Status RefuseOtherPast(const datadir::Target& target, const ReadableFile& snapshot,
                       std::string_view name) {
  ASSIGN_OR_RETURN(const auto theirs, bolt::Database::Open(snapshot));
  ASSIGN_OR_RETURN(const auto file, target.data->Open(etcd::kBackendPath));
  ASSIGN_OR_RETURN(const auto ours, bolt::Database::Open(*file));
  const auto kinship = backup::Compare(ours, theirs);
  // What etcd writes meanwhile may be in the way; then nothing speaks against it.
  if (!kinship || *kinship == backup::Kinship::kSamePast) return {};
  return Fail(
      ErrorKind::kUsage, "other-past",
      fmt::format("look into {}: it is of another cluster, or of a past that this one gave up",
                  name),
      "name a backup of this cluster");
}

struct BackupSearch {
  const datadir::Target& target;
  const WantsKey& wants;  // that the log says nothing of
  KeyCopies& copies;
  bool has_compared = false;  // what a snapshot has with what is there
};

Status SearchFull(const session::OpenBackups& backups, const std::string& path,
                  BackupSearch& search) {
  ASSIGN_OR_RETURN(const auto snapshot, backup::OpenFull(backups.files(), path));
  RETURN_IF_ERROR(RefuseOtherPast(search.target, *snapshot, backups.label()));
  RETURN_IF_ERROR(FindCopies(*snapshot, search.copies));
  if (std::exchange(search.has_compared, true)) return {};
  return FindVanished(*search.target.data, etcd::kBackendPath, *snapshot, search.wants,
                      search.copies);
}

// The newest first: what was deleted last is in none, or in these.
Status SearchStore(const session::OpenBackups& backups, BackupSearch& search) {
  ASSIGN_OR_RETURN(auto catalogue,
                   backup::ListStore(backups.files(), backups.path(), backups.label()));
  ASSIGN_OR_RETURN(const auto store, backup::OnlyStore(std::move(catalogue)));
  for (const backup::StoreObject& object : store.objects | std::views::reverse) {
    if (search.has_compared && HasAll(search.copies)) break;
    if (object.name.kind == backup::ObjectKind::kFull) {
      RETURN_IF_ERROR(SearchFull(backups, object.path, search));
      continue;
    }
    RETURN_IF_ERROR(backup::ForEachEvent(backups.files(), object, [&](const backup::Event& event) {
      const auto copy = search.copies.find(event.key);
      if (copy != search.copies.end() && !event.tombstone) {
        copy->second.Offer(event.main, AsBytes(event.value));
      }
      return Status();
    }));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<LostValues>> LostValues::Find(const datadir::Target& target,
                                                     WantsKey wants) {
  for (int tries = 1;; ++tries) {
    const auto look = [&]() -> Result<std::unique_ptr<LostValues>> {
      // What was written until now stands in the log, or was removed with its oldest segment.
      ASSIGN_OR_RETURN(const auto bounds, ReadBoundsBeside(*target.data, etcd::kBackendPath));
      ASSIGN_OR_RETURN(auto log, raftlog::ReadLog(*target.data, "member/wal"));
      std::unique_ptr<LostValues> found(new LostValues(target, std::move(log), wants));
      ASSIGN_OR_RETURN(found->reader_, PastValueReader::Open(*target.data, found->log_));
      ASSIGN_OR_RETURN(auto deletions, FindDeletions(*target.data, found->log_, wants));
      found->keys_ = std::move(deletions.keys);
      for (const DeletedKey& key : found->keys_) found->by_name_[key.key] = &key;
      // Some requests were refused.
      const std::uint64_t writes = deletions.writes - deletions.writes / 8;
      found->reach_ = {bounds.latest - std::min(bounds.latest, writes), bounds.latest};
      return found;
    };
    auto found = look();
    const bool was_changed =
        !found && (IsNotFound(found.error()) || found.error().code == "log-changed");
    if (!was_changed || tries == kMostTries) return found;
  }
}

Status LostValues::Search(const session::BackupOptions& backup, KeyCopies& copies) const {
  // Of the others the log knows better.
  const WantsKey wants = [this](std::string_view key) {
    return wants_(key) && DeletionOf(key) == nullptr;
  };
  const FileView& data = *target_.data;
  const Status read = FindInHistory(data, etcd::kBackendPath, reach_, wants, copies);
  // Of a damaged backend the log and single pages are left.
  if (!read && read.error().kind != ErrorKind::kDataDamaged) return read;
  if (!HasAll(copies)) {
    ASSIGN_OR_RETURN(const auto backend, data.Open(etcd::kBackendPath));
    RETURN_IF_ERROR(FindCopies(*backend, copies));
  }
  if (backup.from.empty()) return {};
  ASSIGN_OR_RETURN(auto backups, session::OpenBackups::Open(backup));
  BackupSearch search{target_, wants, copies};
  RETURN_IF_ERROR(backups.is_file() ? SearchFull(backups, backups.path(), search)
                                    : SearchStore(backups, search));
  return backups.Close();
}

}  // namespace rescue::undelete
