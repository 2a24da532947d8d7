// Tells readers which parts of the files an applied plan has left alone.
//
// A write gives the whole file a new version. Where nothing but the executor can write, the old
// version and the edited ranges describe the file more exactly.
#pragma once

#include "rescue/common/base/file.h"
#include "rescue/common/edit/edit.h"

namespace rescue::edit {

using FileVersions = std::map<std::string, FileVersion, std::less<>>;

// Call this just before the edits are applied. It covers the files that they modify in place.
FileVersions PredictVersions(const FileView& data, const EditList& edits);

// Reads the real files, but reports the predicted versions. Both arguments must outlive it.
class EditedView final : public FileView {
 public:
  EditedView(const FileView& base, const FileVersions& versions)
      : base_(base), versions_(versions) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override { return base_.Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return base_.List(path);
  }
  std::uint64_t StorageOf(std::string_view path) const override { return base_.StorageOf(path); }

 private:
  const FileView& base_;
  const FileVersions& versions_;
};

}  // namespace rescue::edit
