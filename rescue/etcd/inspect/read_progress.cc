#include "rescue/etcd/inspect/read_progress.h"

namespace rescue::etcd {

class ReadProgress::Segment final : public ForwardingFile {
 public:
  Segment(std::unique_ptr<ReadableFile> file, std::uint64_t start, const ReadProgress& progress)
      : ForwardingFile(std::move(file)), start_(start), progress_(progress) {}

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    auto count = base_->ReadAt(offset, into);
    if (count) progress_.Advance(start_ + offset + *count);
    return count;
  }

 private:
  std::uint64_t start_;
  const ReadProgress& progress_;
};

ReadProgress::ReadProgress(const FileView& data, const InspectOptions& options,
                           const std::optional<Backend>& backend)
    : data_(data), options_(options) {
  if (!options.progress) return;
  if (backend && options.check_backend) {
    database_bytes_ = backend->meta.high_water_mark * backend->meta.page_size;
  }
  // ReadLog reports what cannot be listed or opened.
  const auto entries = data.List(kLogDirectory);
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    if (!raftlog::ParseSegmentName(entry.name) || entry.type != FileType::kRegular) continue;
    std::string path = JoinPath(kLogDirectory, entry.name);
    const auto status = data.Stat(path);
    if (!status) continue;
    starts_.emplace(std::move(path), wal_bytes_);
    wal_bytes_ += status->size;
  }
  if (wal_bytes_ > 0) options.progress(0, wal_bytes_ + database_bytes_);
}

Result<std::unique_ptr<ReadableFile>> ReadProgress::Open(std::string_view path) const {
  ASSIGN_OR_RETURN(auto file, data_.Open(path));
  const auto start = starts_.find(path);
  if (start == starts_.end()) return file;
  return std::make_unique<Segment>(std::move(file), start->second, *this);
}

void ReadProgress::Advance(std::uint64_t position) const {
  position = std::min(position, wal_bytes_);
  if (position < reported_ + kMiB) return;
  reported_ = position;
  options_.progress(position, wal_bytes_ + database_bytes_);
}

InspectOptions ReadProgress::AfterWal() const {
  InspectOptions options = options_;
  if (wal_bytes_ == 0) return options;
  options_.progress(wal_bytes_, wal_bytes_ + database_bytes_);
  options.progress = [this](std::uint64_t done, std::uint64_t total) {
    options_.progress(wal_bytes_ + done, wal_bytes_ + total);
  };
  return options;
}

}  // namespace rescue::etcd
