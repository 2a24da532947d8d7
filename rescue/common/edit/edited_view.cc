#include "rescue/common/edit/edited_view.h"

#include "rescue/common/edit/overlay.h"

namespace rescue::edit {
namespace {

class FileWithKnownEdits final : public ForwardingFile {
 public:
  FileWithKnownEdits(std::unique_ptr<ReadableFile> base, FileVersion predicted)
      : ForwardingFile(std::move(base)), predicted_(std::move(predicted)) {}

  std::optional<FileVersion> version() const override {
    auto version = base_->version();
    if (!version || version->stamp.inode != predicted_.stamp.inode) return version;
    version->stamp = predicted_.stamp;
    std::ranges::copy(predicted_.edited, std::back_inserter(version->edited));
    return version;
  }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    return base_->ReadAt(offset, into);
  }

 private:
  FileVersion predicted_;
};

}  // namespace

FileVersions PredictVersions(const FileView& data, const EditList& edits) {
  FileVersions versions;
  const auto overlay = MakeOverlay(data, edits);
  if (!overlay) return versions;
  for (const Edit& edit : edits) {
    const auto* const write = std::get_if<WriteRange>(&edit);
    if (write == nullptr || versions.contains(write->path)) continue;
    const auto file = (*overlay)->Open(write->path);
    if (auto version = file ? (*file)->version() : std::nullopt) {
      versions.emplace(write->path, *std::move(version));
    }
  }
  return versions;
}

Result<std::unique_ptr<ReadableFile>> EditedView::Open(std::string_view path) const {
  auto file = base_.Open(path);
  const auto predicted = versions_.find(path);
  if (!file || predicted == versions_.end()) return file;
  return std::make_unique<FileWithKnownEdits>(*std::move(file), predicted->second);
}

}  // namespace rescue::edit
