#include "rescue/etcd/backup/backup_files.h"

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/compare/revision_scale.h"

namespace rescue::backup {
namespace {

constexpr int kMaxNesting = 3;

class EntryFile final : public DigestedFile {
 public:
  EntryFile(std::shared_ptr<const UnpackedEntry> entry, std::shared_ptr<ReadableFile> stored)
      : entry_(std::move(entry)), stored_(std::move(stored)) {}

  const std::optional<Digested>& digest() const override { return entry_->digest; }
  int descriptor() const override { return entry_->digest ? entry_->file->descriptor() : -1; }
  std::uint64_t size() const override { return entry_->status.size; }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    const std::uint64_t count = std::min<std::uint64_t>(etcd::Excess(size(), offset), into.size());
    return entry_->file->ReadAt(entry_->offset + offset, into.first(count));
  }

 private:
  std::shared_ptr<const UnpackedEntry> entry_;
  std::shared_ptr<ReadableFile> stored_;
};

}  // namespace

Result<std::shared_ptr<UnpackedFiles>> BackupFiles::UnpackOnce(const std::string& path,
                                                               const FileStatus& status) const {
  auto& recent = cache_->recent;
  const auto known = std::ranges::find_if(
      recent, [&](const auto& files) { return files->path == path && files->stamp == status; });
  if (known != recent.end()) {
    RETURN_IF_ERROR((*known)->unpacked);
    return *known;
  }
  const WatchedView watched(*this);
  ASSIGN_OR_RETURN(const std::shared_ptr<ReadableFile> file, watched.Open(path));
  ASSIGN_OR_RETURN(const Packing packing, FindPacking(*file, path, path));
  if (!packing.is_packed()) return FailErrno("open", path + "/", ENOENT);
  auto files = std::make_shared<UnpackedFiles>(UnpackedFiles{path, status});
  Status unpacked = Unpack(file, packing, *cache_, *files);
  RETURN_IF_ERROR(watched.WasRead());
  if (!unpacked) {
    Error& error = unpacked.error();
    if (error.kind == ErrorKind::kDataDamaged && error.code.starts_with("object-"))
      error.hint = "download or copy the file again, or use another backup";
    *files = {path, status, unpacked};
  }
  recent.push_back(files);
  RETURN_IF_ERROR(unpacked);
  return files;
}

Result<std::shared_ptr<UnpackedFiles>> BackupFiles::FindPacked(std::string_view path) const {
  std::shared_ptr<UnpackedFiles> packed;
  int nesting = 0;
  for (auto end = path.find('/'); end != std::string_view::npos; end = path.find('/', end + 1)) {
    const std::string above(path.substr(0, end));
    const auto status = packed ? packed->Stat(above) : stored_.Stat(above);
    if (!status && IsReadError(status.error())) return Fail(status.error());
    if (!status) break;
    if (status->type != FileType::kRegular) continue;
    if (++nesting > kMaxNesting) {
      return Fail(ErrorKind::kUsage, "packed",
                  fmt::format("read {}: the archives are nested too deeply", Printable(above, 400)),
                  "unpack the outer archive, then restore from the result");
    }
    ASSIGN_OR_RETURN(packed, UnpackOnce(above, *status));
  }
  return packed;
}

Result<std::unique_ptr<ReadableFile>> BackupFiles::Open(std::string_view path) const {
  ASSIGN_OR_RETURN(const auto packed, FindPacked(path));
  if (!packed) return stored_.Open(path);
  const auto entry = packed->entries.find(path);
  if (entry == packed->entries.end()) return FailErrno("open", path, ENOENT);
  std::shared_ptr<ReadableFile> stored = packed->stored.lock();
  if (!stored && packed->cached_bytes > 0) {
    ASSIGN_OR_RETURN(stored, Open(packed->path));
    packed->stored = stored;
  }
  return std::make_unique<EntryFile>(std::shared_ptr<const UnpackedEntry>(packed, &entry->second),
                                     std::move(stored));
}

Result<FileStatus> BackupFiles::Stat(std::string_view path) const {
  if (auto status = stored_.Stat(path)) return status;
  ASSIGN_OR_RETURN(const auto packed, FindPacked(path));
  return packed ? packed->Stat(path) : stored_.Stat(path);
}

Result<std::vector<DirectoryEntry>> BackupFiles::List(std::string_view path) const {
  ASSIGN_OR_RETURN(const auto packed, FindPacked(fmt::format("{}/", path)));
  if (packed) return packed->List(path);
  ASSIGN_OR_RETURN(auto entries, stored_.List(path));
  std::erase_if(entries, [&](const auto& entry) { return JoinPath(path, entry.name) == hidden_; });
  return entries;
}

bool IsUnread(const Error& error) {
  return error.code == "packed" || error.code == "no-space" || error.code == "no-memory" ||
         error.code == "in-use" || error.code == "backup-unfinished";
}

}  // namespace rescue::backup
