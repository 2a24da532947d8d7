#include "rescue/etcd/backup/full.h"

#include "rescue/etcd/backup/backup_files.h"
#include "rescue/etcd/backup/chain.h"

namespace rescue::backup {
namespace {

// The repairs of a copy exist only as long as the copy does.
class CopyDatabase final : public ForwardingFile {
 public:
  CopyDatabase(std::unique_ptr<ReadableFile> file, std::shared_ptr<const DataCopy> copy)
      : ForwardingFile(std::move(file)), copy_(std::move(copy)) {}
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    return base_->ReadAt(offset, into);
  }

 private:
  std::shared_ptr<const DataCopy> copy_;
};

// `path` is a directory or an archive.
Result<Full> FindInside(const FileView& files, const std::string& path, const std::string& shown,
                        std::string_view keys_read_first) {
  ASSIGN_OR_RETURN(const Store store, compat::AndThen(ListStore(files, path, shown), OnlyStore));
  Chain chain;
  chain.full = store.objects.front();
  if (store.objects.size() > 1 || !chain.full.is_loose) {
    ASSIGN_OR_RETURN(chain, ChooseChain(store, std::nullopt, ReadContents(files, path, shown)));
  }
  if (!chain.deltas.empty()) {
    return Fail(ErrorKind::kUsage, "packed",
                fmt::format("{} has a whole store, with delta snapshots", shown),
                Offer("restore from this archive alone[: <--from> {}]", ShellWord(shown)));
  }
  const std::string name = NameBelow(shown, path, chain.full.path);
  Full full{chain.full.path};
  if (chain.full.is_copy) {
    auto copy = OpenDataCopy(files, full.path, keys_read_first);
    if (!copy) return Fail(std::move(copy.error().Within("read " + name)));
    full.copy = *std::move(copy);
  } else {
    ASSIGN_OR_RETURN(full, FindFull(files, chain.full.path, name, keys_read_first));
  }
  full.moment = {chain.full.name.created, chain.full.by_file};
  std::ranges::move(chain.warnings, std::back_inserter(full.warnings));
  return full;
}

}  // namespace

Result<std::unique_ptr<ReadableFile>> Full::Open(const FileView& files) const {
  if (!copy) return files.Open(path);
  ASSIGN_OR_RETURN(auto database, copy->data().Open(etcd::kBackendPath));
  return std::make_unique<CopyDatabase>(std::move(database), copy);
}

Result<SnapshotFile> Full::Judge(const ReadableFile& database, const JudgeOptions& options) const {
  if (!copy) return JudgeSnapshot(database, options);
  SnapshotFile judged;
  judged.verdict = Verdict::kNoTrailer;
  judged.reason = "a data directory has no SHA-256 checksum";
  judged.size = judged.backend_size = database.size();
  judged.revision = copy->revision;
  judged.compacted = copy->findings.backend->compacted;
  judged.check.emplace();
  return judged;
}

Result<Full> FindFull(const FileView& files, const std::string& path, const std::string& shown,
                      std::string_view keys_read_first) {
  ASSIGN_OR_RETURN(const FileStatus status, files.Stat(path));
  const Moment own = MomentOf(status, shown);
  Packing packing{.is_archive = true, .start = {}};
  if (status.type != FileType::kDirectory) {
    ASSIGN_OR_RETURN(const auto file, files.Open(path));
    ASSIGN_OR_RETURN(packing, FindPacking(*file, path, shown));
  }
  if (!packing.is_archive) {
    const bool is_stream = packing.is_packed();
    return Full{JoinPath(path, is_stream ? kContent : ""), packing.compression, is_stream, {}, own};
  }
  ASSIGN_OR_RETURN(Full full, FindInside(files, path, shown, keys_read_first));
  full.compression = packing.compression;
  full.is_stream = false;
  // An entry keeps its time when the archive is copied. Some tools set it to 1970 or 1980.
  constexpr std::int64_t kFirstEtcdRelease = 1'375'000'000;
  if (!own.by_file || full.moment.at < kFirstEtcdRelease) full.moment = own;
  return full;
}

Result<std::unique_ptr<ReadableFile>> OpenFull(const FileView& files, const std::string& path,
                                               const std::string& shown) {
  ASSIGN_OR_RETURN(const Full full, FindFull(files, path, shown.empty() ? path : shown));
  return full.Open(files);
}

bool IsArchivedStore(const FileView& files, const std::string& path) {
  const auto file = files.Open(path);
  const auto packing = file ? FindPacking(**file, path, path) : Fail(file.error());
  const auto catalogue = packing && packing->is_archive ? ListStore(files, path) : Fail(Error());
  return catalogue && !catalogue->stores.empty() && !catalogue->has_one_backup();
}

}  // namespace rescue::backup
