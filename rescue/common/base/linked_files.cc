#include "rescue/common/base/linked_files.h"

#include <filesystem>
#include <ranges>

namespace rescue {
namespace {

namespace fs = std::filesystem;

// A folder, and a name in it that is no link.
struct Real {
  std::unique_ptr<RealFileSystem> folder;
  std::string name;
};

// Hundreds of paths are looked for, most of them below a few folders that are not there: each name
// on the way is looked up once.
class OnMachine {
 public:
  Result<Real> operator()(std::string_view path) {
    const Resolved real = Resolve(path);
    if (!real) return FailErrno("open", Printable(path), real.error());
    ASSIGN_OR_RETURN(auto folder, RealFileSystem::OpenRoot(real->parent_path().string()));
    return Real{std::move(folder), real->filename().string()};
  }

 private:
  using Resolved = std::expected<fs::path, int>;  // without links, or an errno

  Resolved Resolve(std::string_view path) {
    std::string real;
    for (const auto part : std::views::split(path, '/')) {
      const std::string next = fmt::format("{}/{}", real, std::string_view(part));
      auto known = resolved_.find(next);
      if (known == resolved_.end()) {
        std::error_code error;
        const bool is_plain = !fs::is_symlink(next, error) && IsCleanPath(next.substr(1));
        std::string found = error || is_plain ? next : fs::canonical(next, error).string();
        // What could not be read may be tried again.
        if (error && error.value() != ENOENT) return std::unexpected(error.value());
        known = resolved_.emplace(next, error ? "" : std::move(found)).first;
      }
      if (known->second.empty()) return std::unexpected(ENOENT);
      real = known->second;
    }
    return real.empty() ? "/" : real;
  }

  std::map<std::string, std::string> resolved_;  // "": it is not there
};

Result<Real> OnVolume(const RealFileSystem& volume, std::string_view path) {
  constexpr int kMostLinks = 40;  // as the kernel
  fs::path at(path);
  for (int links = 0;; ++links) {
    ASSIGN_OR_RETURN(auto folder, volume.OpenAsRoot(at.parent_path().string()));
    const std::string name = at.filename().string();
    const auto link = folder->ReadLink(name);
    if (!link || links == kMostLinks) return Real{std::move(folder), name};
    // An absolute one takes the place of the whole path.
    at = (fs::path("/") / at.parent_path() / *link).lexically_normal().relative_path();
  }
}

// What was listed or looked at stays as it was then: every kind of node is looked for in the same
// folders.
class LinkedFiles final : public FileView {
 public:
  using Find = std::function<Result<Real>(std::string_view path)>;
  explicit LinkedFiles(Find find) : find_(std::move(find)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(const Real real, find_(path));
    return real.folder->Open(real.name);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return Once(statuses_, path, [](const Real& real) { return real.folder->Stat(real.name); });
  }
  std::uint64_t StorageOf(std::string_view path) const override {
    const auto look = [](const Real& real) -> Result<std::uint64_t> {
      ASSIGN_OR_RETURN(const auto opened, real.folder->OpenAsRoot(real.name));
      return opened->StorageOf("");
    };
    return Once(storages_, path, look).value_or(0);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return Once(lists_, path, [](const Real& real) { return real.folder->List(real.name); });
  }
  bool HasEntry(std::string_view directory, std::string_view name) const override {
    const auto known = lists_.find(directory);
    if (known == lists_.end()) return FileView::HasEntry(directory, name);
    const auto& entries = known->second;
    return entries && std::ranges::binary_search(*entries, name, {}, &DirectoryEntry::name);
  }

 private:
  template <typename T>
  using Seen = std::map<std::string, Result<T>, std::less<>>;

  template <typename T, typename Look>
  Result<T> Once(Seen<T>& seen, std::string_view path, Look look) const {
    const auto known = seen.find(path);
    if (known != seen.end()) return known->second;
    const auto real = find_(path);
    Result<T> found = real ? look(*real) : Result<T>(Fail(real.error()));
    // What could not be read may be tried again.
    if (found || !IsReadError(found.error())) seen.emplace(path, found);
    return found;
  }

  Find find_;
  mutable Seen<FileStatus> statuses_;
  mutable Seen<std::uint64_t> storages_;
  mutable Seen<std::vector<DirectoryEntry>> lists_;
};

}  // namespace

std::unique_ptr<FileView> MachineFiles() { return std::make_unique<LinkedFiles>(OnMachine()); }

std::unique_ptr<FileView> VolumeFiles(const RealFileSystem& volume) {
  return std::make_unique<LinkedFiles>(
      [&volume](std::string_view path) { return OnVolume(volume, path); });
}

}  // namespace rescue
