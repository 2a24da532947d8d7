#include "rescue/common/base/watched_view.h"

namespace rescue {

struct WatchedView::Watch {
  // Of one read. A disk that fails for longer is not waited for: the operator can try again.
  static constexpr int kAttempts = 3;

  template <typename Read>
  auto operator()(Read read) -> decltype(read()) {
    auto result = read();
    // Once something is lost for good, more attempts would only take time: a bad disk needs seconds
    // for each.
    for (int i = 1; i < kAttempts && !failure && !result && IsReadError(result.error()); ++i) {
      result = read();
    }
    if (!result && IsReadError(result.error())) Remember(result.error());
    return result;
  }

  void Remember(Error error) {
    if (failure) return;
    if (error.hint.empty()) {
      error.hint = error.code == "permission"
                       ? HintForDeniedAccess()
                       : "try again; if the error persists, copy the disk with ddrescue, which "
                         "records the unreadable sectors, and work on the copy";
    }
    failure = std::move(error);
  }

  std::optional<Error> failure;
};

namespace {

class WatchedFile final : public ForwardingFile {
 public:
  WatchedFile(std::unique_ptr<ReadableFile> base, std::string path,
              std::shared_ptr<WatchedView::Watch> watch)
      : ForwardingFile(std::move(base)), path_(std::move(path)), watch_(std::move(watch)) {}

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    auto got = (*watch_)([&] { return base_->ReadAt(offset, into); });
    if (got && *got < into.size() && offset + *got < size()) {
      watch_->Remember(
          {ErrorKind::kOther, "io",
           fmt::format("read {}: the file was truncated while it was being read", Printable(path_)),
           "make sure that no other process is using the file"});
    }
    return got;
  }

 private:
  std::string path_;
  std::shared_ptr<WatchedView::Watch> watch_;
};

}  // namespace

WatchedView::WatchedView(const FileView& base) : base_(base), watch_(std::make_shared<Watch>()) {}

Result<std::unique_ptr<ReadableFile>> WatchedView::Open(std::string_view path) const {
  ASSIGN_OR_RETURN(auto file, (*watch_)([&] { return base_.Open(path); }));
  return std::make_unique<WatchedFile>(std::move(file), std::string(path), watch_);
}

Result<FileStatus> WatchedView::Stat(std::string_view path) const {
  return (*watch_)([&] { return base_.Stat(path); });
}

Result<std::vector<DirectoryEntry>> WatchedView::List(std::string_view path) const {
  return (*watch_)([&] { return base_.List(path); });
}

Status WatchedView::WasRead() const {
  if (watch_->failure) return Fail(*watch_->failure);
  return {};
}

}  // namespace rescue
