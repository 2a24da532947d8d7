#include "rescue/common/base/linked_files.h"

#include <filesystem>
#include <ranges>

namespace rescue {
namespace {

namespace fs = std::filesystem;

constexpr int kMostLinks = 40;  // as the kernel

bool (*path_guard)(const std::string&) = nullptr;

// A folder, and a name in it that is no link.
struct Real {
  std::unique_ptr<RealFileSystem> folder;
  std::string name;
};

// Hundreds of paths are looked for, most of them below a few folders that are not there: each name
// on the way is looked up once.
class OnMachine {
 public:
  explicit OnMachine(std::string root) : root_(std::move(root)) {}

  Result<Real> operator()(std::string_view path) {
    const Resolved real = Resolve(path);
    if (!real) return FailErrno("open", Printable(path), real.error());
    ASSIGN_OR_RETURN(auto folder, RealFileSystem::OpenRoot(root_ + real->parent_path().string()));
    return Real{std::move(folder), real->filename().string()};
  }

 private:
  using Resolved = std::expected<fs::path, int>;  // without links, or an errno

  // Links are followed name by name, so that the guard sees every mount point on the way.
  Resolved Resolve(std::string_view path, int links = 0) {
    std::string real;
    for (const auto part : std::views::split(path, '/')) {
      const std::string_view name(part);
      if (name == "..") real.resize(std::min(real.rfind('/'), real.size()));
      if (name.empty() || name == "." || name == "..") continue;
      const std::string next = fmt::format("{}/{}", real, name);
      auto known = resolved_.find(next);
      if (known == resolved_.end()) {
        const Resolved found = ResolveName(next, links);
        // What could not be read may be tried again.
        if (!found && found.error() != ENOENT) return found;
        known = resolved_.emplace(next, found ? found->string() : "").first;
      }
      if (known->second.empty()) return std::unexpected(ENOENT);
      real = known->second == "/" ? "" : known->second;
    }
    return real.empty() ? "/" : real;
  }

  // Only the last name of `path` may be a link.
  Resolved ResolveName(const fs::path& path, int links) {
    const std::string whole = root_ + path.string();
    if (path_guard != nullptr && !path_guard(whole)) return std::unexpected(ETIMEDOUT);
    std::error_code error;
    const bool is_link = fs::is_symlink(whole, error);
    const fs::path target = is_link ? fs::read_symlink(whole, error) : fs::path();
    if (error) return std::unexpected(error.value());
    if (!is_link) return path;
    if (links == kMostLinks) return std::unexpected(ELOOP);
    return Resolve((path.parent_path() / target).string(), links + 1);
  }

  std::string root_;
  std::map<std::string, std::string> resolved_;  // "": it is not there
};

Result<Real> OnVolume(const RealFileSystem& volume, std::string_view path) {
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
      // The name may be a mount point, which OpenAsRoot would not enter.
      ASSIGN_OR_RETURN(const auto identity, real.folder->IdentityOf(real.name));
      return identity.device;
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

void SetPathGuard(bool (*may_touch)(const std::string& path)) { path_guard = may_touch; }

std::unique_ptr<FileView> MachineFiles() { return FilesBelowRoot(""); }

std::unique_ptr<FileView> FilesBelowRoot(const std::string& root) {
  return std::make_unique<LinkedFiles>(OnMachine(root));
}

std::unique_ptr<FileView> VolumeFiles(const RealFileSystem& volume) {
  return std::make_unique<LinkedFiles>(
      [&volume](std::string_view path) { return OnVolume(volume, path); });
}

}  // namespace rescue
