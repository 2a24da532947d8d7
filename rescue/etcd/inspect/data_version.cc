#include "rescue/etcd/inspect/data_version.h"

#include "rescue/common/base/checksum.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {
namespace {

bool AddToChecksum(const ReadableFile& file, const ByteRange& range, DataVersion& version) {
  Bytes bytes(range.length);
  if (!file.ReadAt(range.offset, bytes)) return false;
  version.checksum = Crc32c(version.checksum, bytes);
  return true;
}

bool AddFileVersion(const FileView& data, const std::string& path,
                    const std::optional<raftlog::Log>& log, DataVersion& version) {
  constexpr ByteRange kMetaPages{0, 65 * kKiB};  // for pages of up to 64 KiB
  const auto file = data.Open(path);
  const auto own = file ? (*file)->version() : std::nullopt;
  if (!own || !own->edited.empty()) return false;
  version.files[path] = own->stamp;
  if (path == kBackendPath) return AddToChecksum(**file, kMetaPages, version);
  return !log || path != log->end.path || AddToChecksum(**file, {log->end.offset, kKiB}, version);
}

}  // namespace

std::optional<DataVersion> ReadDataVersion(const FileView& data,
                                           const std::optional<raftlog::Log>& log) {
  DataVersion version;
  for (const std::string_view directory : {kSnapDirectory, kLogDirectory}) {
    const auto entries = data.List(directory);
    if (!entries && IsNotFound(entries.error())) continue;
    if (!entries) return std::nullopt;
    for (const DirectoryEntry& entry : *entries) {
      const std::string path = JoinPath(directory, entry.name);
      version.files[path] = {};
      const bool is_file = entry.type == FileType::kRegular || entry.type == FileType::kSymlink;
      if (is_file && !AddFileVersion(data, path, log, version)) return std::nullopt;
    }
  }
  return version;
}

}  // namespace rescue::etcd
