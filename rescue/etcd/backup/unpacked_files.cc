#include "rescue/etcd/backup/unpacked_files.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::backup {
namespace {

constexpr std::uint64_t kStreamCache = 64 * kMiB;

// The stored file below a decompressor that is kept. It is open only while a reader holds it.
class BorrowedFile final : public ReadableFile {
 public:
  explicit BorrowedFile(const std::weak_ptr<ReadableFile>& file) : file_(file) {}
  std::uint64_t size() const override { return file_.lock()->size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    return file_.lock()->ReadAt(offset, into);
  }

 private:
  const std::weak_ptr<ReadableFile>& file_;
};

// A stream whose first bytes have been looked at.
class PeekedSource final : public ByteSource {
 public:
  PeekedSource(ByteView start, ByteSource& rest, bool has_rest)
      : start_(start), rest_(rest), has_rest_(has_rest) {}
  Result<std::size_t> Read(std::span<std::byte> into) override {
    const std::size_t known = std::min(start_.size(), into.size());
    std::ranges::copy(start_.first(known), into.begin());
    start_ = start_.subspan(known);
    if (!has_rest_) return known;
    ASSIGN_OR_RETURN(const std::size_t more, rest_.Read(into.subspan(known)));
    return known + more;
  }
  std::uint64_t stored_position() const override { return rest_.stored_position(); }

 private:
  ByteView start_;
  ByteSource& rest_;
  bool has_rest_;
};

bool IsNamedLikeBackup(const std::string& path) {
  return std::ranges::any_of(std::array{".db", "etcd", "snap", "backup"},
                             [name = LastName(path)](auto word) { return name.contains(word); });
}

// The files that etcd leaves in snap/ while it defragments or receives a database are incomplete.
bool BelongsToBackup(const std::string& path, ByteView start) {
  const std::string name = LastName(path);
  if (raftlog::ParseSegmentName(name) || FindObjectName(name)) return true;
  if (LastName(ParentPath(path)) == "snap" && name.contains("tmp")) return false;
  if (name.ends_with(".snap") || ("/" + path).ends_with("/snap/db")) return true;
  const auto packing = FindPacking(FirstBytes(start), name, name);
  if (packing && (StartsAsBackend(packing->start) || StartsAsDelta(packing->start))) return true;
  const bool is_opaque = packing
                             ? packing->is_archive || packing->compression == Compression::kBzip2
                             : packing.error().code == "packed";
  return is_opaque && IsNamedLikeBackup(path);
}

class Unpacker {
 public:
  Unpacker(UnpackCache& cache, UnpackedFiles& files)
      : cache_(cache), files_(files), activity_("unpacking the backup", files.stamp.size) {}

  Status Run(const std::shared_ptr<ReadableFile>& file, const Packing& packing) {
    if (!packing.is_archive) return AddContent(file, packing);
    const auto add = [&](ArchiveEntry& entry) -> Result<bool> {
      RETURN_IF_ERROR(AddEntry(entry));
      return true;
    };
    RETURN_IF_ERROR(ForEachEntry(*file, packing, files_.path, add));
    if (is_short_) return Fail(ScratchFile::LacksSpace(cache_.place, files_.bytes, files_.path));
    return {};
  }

 private:
  // Formats that can be read in place need no space. But each reading of a large file would
  // decompress it again, so it is unpacked if there is plenty of room.
  Status AddContent(const std::shared_ptr<ReadableFile>& file, const Packing& packing) {
    OpenOptions options{packing.compression, kMaxFullSize, files_.path};
    ASSIGN_OR_RETURN(const std::uint64_t size, DeclaredBackendSize(*file, options));
    if (size > kMaxFullSize) return Fail(TooLarge(files_.path, kMaxFullSize));
    options.limit = MaxFileSize(size);
    UnpackedEntry& entry = files_.entries[JoinPath(files_.path, kContent)];
    if (!IsSeekable(packing.compression)) {
      ASSIGN_OR_RETURN(const auto scratch, CreateScratch(size));
      return Store(*OpenObject(*file, options), *scratch, entry);
    }
    const auto scratch = size > kStreamCache
                             ? ScratchFile::Create(cache_.place, 3 * size, files_.path)
                             : Fail(Error());
    if (scratch) return Store(*OpenObject(*file, options), **scratch, entry);
    files_.stored = file;
    SnapshotDigest digest;
    ASSIGN_OR_RETURN(entry.file,
                     OpenSeekable(std::make_unique<BorrowedFile>(files_.stored), options,
                                  kStreamCache, [&](ByteView piece) { digest.Update(piece); }));
    entry.digest = digest.Finish();
    entry.status.size = entry.file->size();
    files_.cached_bytes = std::min(entry.status.size, kStreamCache);
    return {};
  }

  // Without room, this only adds up what is needed.
  Status AddEntry(ArchiveEntry& found) {
    const std::string name = JoinPath(files_.path, found.path);
    const bool is_all_wanted = !cache_.wanted.starts_with(files_.path + "/");
    const bool is_wanted = is_all_wanted || (name + "/").starts_with(cache_.wanted + "/") ||
                           cache_.wanted.starts_with(name + "/") ||
                           raftlog::ParseSegmentName(LastName(name));
    if (const auto same = files_.entries.find(files_.path + "/" + found.link);
        same != files_.entries.end()) {
      files_.entries[name] = same->second;
      return {};
    }
    if (found.path.empty() || !is_wanted) return {};
    if (!found.link.empty() && !is_all_wanted && (name.ends_with("db") || name == cache_.wanted)) {
      return Fail(ErrorKind::kUsage, "packed",
                  fmt::format("read {}: it is a hard link to the entry {}", Printable(name, 400),
                              Printable(found.link, 400)),
                  "specify that entry instead, or the whole archive");
    }
    ASSIGN_OR_RETURN(const Bytes start, found.content.ReadUpTo(kDeclaredSizeNeeds));
    UnpackedEntry entry;
    entry.status.modified = found.modified;
    const bool is_database = StartsAsBackend(start);
    const std::uint64_t size =
        found.size.value_or(DeclaredBackendSize(FirstBytes(start), {Compression::kNone, 0, name})
                                .value_or(start.size()));
    // The start of what is only named like a backup is enough to say why it is none.
    const bool is_kept = BelongsToBackup(found.path, start);
    if (!is_kept && (is_database || !IsNamedLikeBackup(name))) return {};
    if (is_kept && size > kMaxFullSize) return Fail(TooLarge(name, kMaxFullSize));
    const std::uint64_t needed = is_kept ? size : start.size();
    const auto scratch = is_database || !shared_ ? CreateScratch(needed) : shared_;
    is_short_ = is_short_ || !scratch || !(*scratch)->HasRoom(needed);
    if (is_short_) {
      files_.bytes += needed;
      return {};
    }
    if (!is_database) shared_ = *scratch;
    PeekedSource content(start, found.content, is_kept);
    RETURN_IF_ERROR(Store(content, **scratch, entry, found.size));
    files_.entries[name] = std::move(entry);
    return {};
  }

  Result<std::shared_ptr<ScratchFile>> CreateScratch(std::uint64_t size) const {
    if (auto scratch = ScratchFile::Create(cache_.place, size, files_.path)) return scratch;
    cache_.KeepOnly(files_.path);
    return ScratchFile::Create(cache_.place, size, files_.path);
  }

  // A database has a scratch file to itself. All other entries share one, because a store has
  // thousands.
  Status Store(ByteSource& content, ScratchFile& scratch, UnpackedEntry& entry,
               std::optional<std::uint64_t> size = std::nullopt) {
    const bool is_database = &scratch != shared_.get();
    entry.offset = scratch.size();
    const auto progress = [&](std::uint64_t done) -> Status {
      activity_.Reach(content.stored_position());
      return done > kMaxFullSize ? Fail(TooLarge(files_.path, kMaxFullSize)) : Status();
    };
    ASSIGN_OR_RETURN(Digested digest, scratch.Append(content, size, is_database, progress));
    entry.status.size = scratch.size() - entry.offset;
    files_.bytes += entry.status.size;
    if (is_database) entry.digest = std::move(digest);
    auto& reader = is_database ? entry.file : shared_reader_;
    if (!reader) {
      ASSIGN_OR_RETURN(reader, scratch.Open());
    }
    entry.file = reader;
    return {};
  }

  UnpackCache& cache_;
  UnpackedFiles& files_;
  Activity activity_;
  bool is_short_ = false;
  std::shared_ptr<ScratchFile> shared_;
  std::shared_ptr<const ReadableFile> shared_reader_;
};

// A directory may have hundreds of backups, which are all read. They are kept while they take at
// most a quarter of the space, which a running etcd may share.
bool KeepsTooMuch(const UnpackCache& cache) {
  constexpr std::size_t kMaxKept = 100;  // Each has a few open files.
  std::uint64_t memory = 0;
  std::uint64_t disk = 0;
  for (const auto& files : cache.recent) {
    memory += files->cached_bytes;
    (cache.place.memory ? memory : disk) += files->bytes;
  }
  return memory > kStreamCache || cache.recent.size() > kMaxKept ||
         (disk > 0 && !ScratchFile::Create(cache.place, 3 * disk, {}));
}

}  // namespace

Result<FileStatus> UnpackedFiles::Stat(std::string_view at) const {
  if (const auto found = entries.find(at); found != entries.end()) return found->second.status;
  if (List(at).empty()) return FailErrno("open", at, ENOENT);
  return FileStatus{FileType::kDirectory, 0, {}, 0};
}

std::vector<DirectoryEntry> UnpackedFiles::List(std::string_view at) const {
  const std::string prefix = fmt::format("{}/", at);
  std::map<std::string, FileType> names;
  for (auto it = entries.lower_bound(prefix); it != entries.end() && it->first.starts_with(prefix);
       ++it) {
    const std::string rest = it->first.substr(prefix.size());
    names.emplace(rest.substr(0, rest.find('/')),
                  rest.contains('/') ? FileType::kDirectory : FileType::kRegular);
  }
  std::vector<DirectoryEntry> list;
  list.reserve(names.size());
  for (const auto& [name, type] : names) list.push_back({name, type});
  return list;
}

void UnpackCache::KeepOnly(std::string_view path) {
  std::erase_if(recent, [&](const auto& files) {
    return files.use_count() == 1 && !fmt::format("{}/", path).starts_with(files->path + "/");
  });
}

Status Unpack(const std::shared_ptr<ReadableFile>& file, const Packing& packing, UnpackCache& cache,
              UnpackedFiles& into) {
  if (KeepsTooMuch(cache)) cache.KeepOnly(into.path);
  return Unpacker(cache, into).Run(file, packing);
}

Status CheckHasBackup(const ReadableFile& file, const Packing& packing, const std::string& shown) {
  bool has_backup = false;
  RETURN_IF_ERROR(ForEachEntry(file, packing, shown, [&](ArchiveEntry& entry) -> Result<bool> {
    ASSIGN_OR_RETURN(const Bytes start, entry.content.ReadUpTo(kDeclaredSizeNeeds));
    has_backup = BelongsToBackup(entry.path, start);
    return !has_backup;
  }));
  if (has_backup) return {};
  return Fail(ErrorKind::kUsage, "no-backup",
              fmt::format("restore from {}: the archive contains no etcd snapshot", shown),
              "specify a file created by etcdctl snapshot save or by the cluster's backup job");
}

}  // namespace rescue::backup
