#include "rescue/repair/datadir/pinned_data.h"

#include "rescue/common/base/mounted_file_system.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/repair/datadir/changing_files.h"

namespace rescue::datadir {
namespace {

// Returns nullopt if neither meta page is valid.
Result<std::optional<bolt::Meta>> ReadNewestCommit(const ReadableFile& database) {
  ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(database));
  const bolt::Meta* const newest = bolt::NewestOf(metas);
  return newest != nullptr ? std::optional(*newest) : std::nullopt;
}

// bbolt overwrites no page of a commit before the next commit is complete. Whatever is read while
// the meta page stays the same therefore belongs to that commit.
struct PinnedCommit {
  std::unique_ptr<ReadableFile> file;
  std::optional<bolt::Meta> meta;
  bool is_copied = false;
  Bytes copy;

  Result<bool> IsNewest() const {
    ASSIGN_OR_RETURN(const auto newest, ReadNewestCommit(*file));
    return newest == meta;
  }
};

class PinnedDatabase final : public ReadableFile {
 public:
  explicit PinnedDatabase(std::shared_ptr<const PinnedCommit> commit)
      : commit_(std::move(commit)) {}

  std::uint64_t size() const override { return commit_->file->size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    if (commit_->is_copied) {
      const ByteView rest = ByteView(commit_->copy).subspan(std::min(offset, size()));
      const std::size_t count = std::min(rest.size(), into.size());
      std::ranges::copy(rest.first(count), into.begin());
      return count;
    }
    ASSIGN_OR_RETURN(const std::size_t count, commit_->file->ReadAt(offset, into));
    ASSIGN_OR_RETURN(const bool is_newest, commit_->IsNewest());
    if (is_newest) return count;
    return Fail(ErrorKind::kOther, "io",
                fmt::format("read {}: etcd keeps writing to it, and it is too large to be read "
                            "between two commits",
                            etcd::kBackendPath),
                "try again, or use a snapshot of the running member instead");
  }

 private:
  std::shared_ptr<const PinnedCommit> commit_;
};

// The start of a WAL segment, which etcd only appends to.
class PinnedSegment final : public ReadableFile {
 public:
  PinnedSegment(std::unique_ptr<ReadableFile> file, std::uint64_t size)
      : file_(std::move(file)), size_(size) {}

  std::uint64_t size() const override { return size_; }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    const std::uint64_t left = size_ - std::min(offset, size_);
    return file_->ReadAt(offset, into.first(std::min<std::uint64_t>(left, into.size())));
  }

 private:
  std::unique_ptr<ReadableFile> file_;
  std::uint64_t size_;
};

class PinnedFiles final : public RedirectedFileSystem {
 public:
  PinnedFiles(std::unique_ptr<FileSystem> live, std::shared_ptr<const PinnedCommit> commit,
              std::optional<raftlog::LogEnd> wal_end)
      : live_(std::move(live)), commit_(std::move(commit)), wal_end_(std::move(wal_end)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    if (path == etcd::kBackendPath) return std::make_unique<PinnedDatabase>(commit_);
    ASSIGN_OR_RETURN(auto file, live_->Open(path));
    if (!wal_end_ || path != wal_end_->path) return file;
    return std::make_unique<PinnedSegment>(std::move(file), wal_end_->offset);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto entries, live_->List(path));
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
  std::shared_ptr<const PinnedCommit> commit_;
  std::optional<raftlog::LogEnd> wal_end_;
};

// Returns false if etcd has committed meanwhile.
Result<bool> TryToPinCommit(const FileView& data, std::uint64_t memory_limit,
                            PinnedCommit& commit) {
  ASSIGN_OR_RETURN(const auto before, data.Open(etcd::kBackendPath));
  ASSIGN_OR_RETURN(commit.meta, ReadNewestCommit(*before));
  // A file has the size that it had when it was opened, and that commit may have extended it.
  ASSIGN_OR_RETURN(commit.file, data.Open(etcd::kBackendPath));
  commit.is_copied = commit.file->size() <= memory_limit;
  if (commit.is_copied) {
    commit.copy.resize(commit.file->size());
    ASSIGN_OR_RETURN(const std::size_t count, commit.file->ReadAt(0, commit.copy));
    if (count != commit.copy.size()) return false;
  }
  return commit.IsNewest();
}

// Returns the end of the last complete record. A record that etcd is writing looks corrupt, but only
// once. If the WAL really is corrupt, this returns nullopt, so that the corruption is not hidden.
std::optional<raftlog::LogEnd> FindCleanWalEnd(const FileView& data) {
  constexpr int kMaxWalReads = 20;
  std::optional<raftlog::LogEnd> earlier;
  for (int attempt = 0; attempt < kMaxWalReads; ++attempt) {
    const auto log = raftlog::ReadLog(data, etcd::kLogDirectory);
    if (!log) break;
    if (log->end.kind == raftlog::LogEndKind::kClean) return log->end;
    if (earlier && earlier->path == log->end.path && earlier->offset == log->end.offset) {
      return std::nullopt;
    }
    earlier = log->end;
  }
  return earlier;
}

}  // namespace

Status PinData(Target& target, std::uint64_t memory_limit) {
  const auto commit = std::make_shared<PinnedCommit>();
  Result<bool> is_pinned;
  (void)ReadConsistently(target, [&] {
    is_pinned = TryToPinCommit(*target.data, memory_limit, *commit);
    return is_pinned.value_or(true);
  });
  RETURN_IF_ERROR(is_pinned);
  if (!*is_pinned) return WritesTooMuch(target);
  // etcd writes an entry to the WAL before it applies it, so the WAL is read second.
  auto wal_end = FindCleanWalEnd(*target.data);
  target.data = std::make_unique<PinnedFiles>(std::move(target.data), commit, std::move(wal_end));
  return {};
}

}  // namespace rescue::datadir
