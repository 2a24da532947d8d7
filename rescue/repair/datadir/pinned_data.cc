#include "rescue/repair/datadir/pinned_data.h"

#include "rescue/common/base/mounted_file_system.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/pinned_commit.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/repair/datadir/changing_files.h"

namespace rescue::datadir {
namespace {

using OpenFiles = std::map<std::string, std::shared_ptr<const ReadableFile>, std::less<>>;

// Opens the .snap files up to an entry, because etcd deletes them once it has newer ones.
OpenFiles OpenSnapFiles(const FileView& data, std::uint64_t applied) {
  OpenFiles files;
  const auto listing = raftlog::ListSnaps(data, etcd::kSnapDirectory);
  if (!listing) return files;
  for (const raftlog::SnapName& name : listing->snaps) {
    const std::string path = JoinPath(etcd::kSnapDirectory, raftlog::FormatSnapName(name));
    if (auto file = data.Open(path); file && name.index <= applied) files[path] = *std::move(file);
  }
  return files;
}

class PinnedFiles final : public RedirectedFileSystem {
 public:
  PinnedFiles(std::unique_ptr<FileSystem> live, OpenFiles pinned,
              std::optional<raftlog::LogEnd> wal_end)
      : live_(std::move(live)), pinned_(std::move(pinned)), wal_end_(std::move(wal_end)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    if (const auto found = pinned_.find(path); found != pinned_.end()) {
      return std::make_unique<FilePrefix>(found->second, found->second->size());
    }
    ASSIGN_OR_RETURN(auto file, live_->Open(path));
    if (!wal_end_ || path != wal_end_->path) return file;
    return std::make_unique<FilePrefix>(std::move(file), wal_end_->offset);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto entries, live_->List(path));
    if (path == etcd::kSnapDirectory) {
      entries.clear();
      for (const auto& file : pinned_)
        entries.push_back({LastName(file.first), FileType::kRegular});
    }
    if (!wal_end_ || path != etcd::kLogDirectory) return entries;
    std::erase_if(entries, [last = LastName(wal_end_->path)](const DirectoryEntry& entry) {
      return entry.name.ends_with(".wal") && entry.name > last;
    });
    return entries;
  }
  Result<std::uint64_t> FreeSpace() const override { return live_->FreeSpace(); }

 private:
  Result<Place> Find(std::string_view path) const override {
    return Place{live_.get(), std::string(path)};
  }

  std::unique_ptr<FileSystem> live_;
  OpenFiles pinned_;  // the content of member/snap
  std::optional<raftlog::LogEnd> wal_end_;
};

// Waits for a pause between two commits, and for the end of a compaction.
Result<std::shared_ptr<const ReadableFile>> PinDatabase(const Target& target) {
  Result<etcd::PinnedCommit> pinned;
  etcd::RetryRead([&] {
    pinned = etcd::TryToPinCommit(*target.data, etcd::kBackendPath);
    return !pinned || (pinned->file && !pinned->is_compacting);
  });
  if (!pinned) return Fail(pinned.error());
  if (!pinned->file) return WritesTooMuch(target);
  return std::move(pinned->file);
}

// Returns the end of the last complete record. A record that etcd is writing looks corrupt, but only
// once. If the WAL really is corrupt, this returns nullopt, so that the corruption is not hidden.
std::optional<raftlog::LogEnd> FindCleanWalEnd(const FileView& data, std::uint64_t applied) {
  constexpr int kMaxWalReads = 20;
  std::optional<raftlog::LogEnd> end;
  const auto read = [&] {
    const auto log = raftlog::ReadLog(data, etcd::kLogDirectory);
    if (!log) return true;
    // A Raft snapshot that etcd has taken since the pinned commit would make that look outdated.
    for (const raftlog::SnapshotMark& mark : log->marks) {
      if (mark.index <= applied || !log->CanReplayAfter(applied)) continue;
      end = raftlog::LogEnd();
      end->path = log->segments[mark.segment].path;
      end->offset = mark.offset;
      return true;
    }
    const bool is_clean = log->end.kind == raftlog::LogEndKind::kClean;
    const bool is_repeated = end && end->path == log->end.path && end->offset == log->end.offset;
    end = !is_clean && is_repeated ? std::nullopt : std::optional(log->end);
    return is_clean || is_repeated;
  };
  etcd::RetryRead(read, kMaxWalReads);
  return end;
}

}  // namespace

Status PinData(Target& target) {
  ASSIGN_OR_RETURN(const auto commit, PinDatabase(target));
  const auto backend = etcd::ReadBackend(*commit, etcd::kBackendPath);
  const std::uint64_t applied = backend ? backend->consistent_index : ~std::uint64_t{0};
  OpenFiles pinned = OpenSnapFiles(*target.data, applied);
  pinned.emplace(etcd::kBackendPath, commit);
  // etcd writes an entry to the WAL before it applies it, so the WAL is read second.
  auto wal_end = FindCleanWalEnd(*target.data, applied);
  target.data =
      std::make_unique<PinnedFiles>(std::move(target.data), std::move(pinned), std::move(wal_end));
  return {};
}

}  // namespace rescue::datadir
