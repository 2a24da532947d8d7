#include "rescue/etcd/inspect/zeroed_sectors.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/json.h"

namespace rescue::etcd {
namespace {

using ZeroedRows = std::vector<std::array<std::uint64_t, 3>>;

constexpr std::string_view kZeroedPrefix = "zeroed-";

Result<std::uint32_t> ChecksumAround(const ReadableFile& file, std::uint64_t offset) {
  constexpr std::uint64_t kBefore = 4 * kKiB;
  constexpr std::uint64_t kSmallestSector = 512;
  const std::uint64_t before = std::min(offset, kBefore);
  Bytes bytes(before + kSmallestSector);
  RETURN_IF_ERROR(file.ReadAt(offset - before, bytes));
  return Crc32c(0, bytes);
}

ZeroedRows ReadZeroedRows(const nlohmann::json& record, const char* field) {
  try {
    return record.at(field).get<ZeroedRows>();
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

class ZeroedFile final : public ForwardingFile {
 public:
  ZeroedFile(std::unique_ptr<ReadableFile> base, std::vector<ByteRange> sectors)
      : ForwardingFile(std::move(base)), sectors_(std::move(sectors)) {}

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    return base_->ReadAt(offset, into);
  }
  std::vector<ByteRange> destroyed() const override {
    std::vector<ByteRange> all = base_->destroyed();
    all.insert(all.end(), sectors_.begin(), sectors_.end());
    std::ranges::sort(all, {}, &ByteRange::offset);
    return all;
  }

 private:
  std::vector<ByteRange> sectors_;
};

}  // namespace

Result<std::pair<std::string, std::string>> RecordZeroedSectors(const FileView& data,
                                                                const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, data.Open(path));
  ZeroedRows sectors;
  for (const ByteRange& range : file->destroyed()) {
    ASSIGN_OR_RETURN(const std::uint32_t crc, ChecksumAround(*file, range.offset));
    sectors.push_back({range.offset, range.length, crc});
  }
  ZeroedRows records;
  if (!path.starts_with(kLogDirectory)) {
    for (const auto& [revision, crc] : FindDestroyedRecords(*file))
      records.push_back({revision.main, revision.sub, crc});
  }
  const std::string text =
      JsonText({{"version", 1}, {"path", path}, {"sectors", sectors}, {"records", records}});
  return std::pair(fmt::format("member/{}{:08x}.json", kZeroedPrefix, Crc32c(0, AsBytes(text))),
                   text + "\n");
}

WithZeroedSectors::WithZeroedSectors(const FileView& data) : data_(data) {
  for (const DirectoryEntry& entry : data.List("member").value_or(std::vector<DirectoryEntry>())) {
    if (!entry.name.starts_with(kZeroedPrefix)) continue;
    const auto text = ReadWhole(data, JoinPath("member", entry.name), 16 * kMiB);
    const auto record = ParseJson(text ? AsText(*text) : "");
    if (!record) continue;
    for (const auto& [main, sub, crc] : ReadZeroedRows(*record, "records"))
      records_.push_back({{main, sub}, static_cast<std::uint32_t>(crc)});
    const std::string path = TextAt(*record, "/path");
    const auto file = data.Open(path);
    for (const auto& [offset, length, crc] : ReadZeroedRows(*record, "sectors")) {
      if (file && offset < (*file)->size() && ChecksumAround(**file, offset) == crc)
        sectors_[path].push_back({offset, length});
    }
  }
}

Result<std::unique_ptr<ReadableFile>> WithZeroedSectors::Open(std::string_view path) const {
  ASSIGN_OR_RETURN(auto file, data_.Open(path));
  const auto found = sectors_.find(path);
  if (found == sectors_.end()) return file;
  return std::make_unique<ZeroedFile>(std::move(file), found->second);
}

}  // namespace rescue::etcd
