#include "rescue/repair/disks/disposable_files.h"

#include <sys/stat.h>

#include <deque>

namespace rescue::session {
namespace {

using report::PathSize;

// These bound the time on a slow disk, and on a hostile one.
constexpr std::size_t kMaxSurveyedEntries = 200'000;
constexpr std::ptrdiff_t kMaxSurveyedDepth = 64;

// Below the node's /var.
constexpr std::string_view kNodeLogs = "log";
constexpr std::string_view kCachesAndDumps[] = {"cache/apt",  "cache/dnf", "cache/yum",
                                                "cache/zypp", "crash",     "lib/systemd/coredump"};

std::uint64_t StorageOfFile(const FileView& volume, const std::string& path) {
  const auto file = volume.Open(path);
  return file ? (*file)->allocated() : 0;
}

// A link anywhere in the path could lead to other data.
bool IsDirectoryWithoutLinks(const FileView& volume, std::string path) {
  for (; !path.empty(); path = ParentPath(path)) {
    const auto status = volume.Stat(path);
    if (!status || status->type != FileType::kDirectory) return false;
  }
  return true;
}

// Returns the regular files below a directory, breadth first. What cannot be read is left out.
std::vector<PathSize> ListFilesBelow(const FileView& volume, const std::string& top) {
  std::vector<PathSize> files;
  if (!IsDirectoryWithoutLinks(volume, top)) return files;
  std::size_t seen = 0;
  for (std::deque<std::string> pending = {top}; !pending.empty(); pending.pop_front()) {
    const auto entries = volume.List(pending.front());
    if (!entries) continue;
    for (const DirectoryEntry& entry : *entries) {
      if (++seen > kMaxSurveyedEntries) return files;
      std::string path = JoinPath(pending.front(), entry.name);
      if (entry.type == FileType::kRegular) {
        files.push_back({path, StorageOfFile(volume, path)});
      } else if (entry.type == FileType::kDirectory &&
                 std::ranges::count(path, '/') < kMaxSurveyedDepth) {
        pending.push_back(std::move(path));
      }
    }
  }
  return files;
}

// "var" of "var/lib/etcd", "@/var" of "@/var/lib/etcd", and "" where the volume is /var itself.
std::string FindVarDirectory(std::string_view data_directory) {
  if (data_directory.starts_with("lib/")) return {};
  const std::size_t at = fmt::format("/{}", data_directory).find("/var/lib/");
  return at == std::string::npos ? "var" : std::string(data_directory.substr(0, at + 3));
}

// syslog.1, syslog.2.gz, messages-20260105, 0.log.20260105-101500, audit-2026-01-05T10-15-00.log,
// and the archived files of the systemd journal.
bool IsRotatedLog(std::string_view name) {
  constexpr std::string_view kEndings[] = {".gz", ".xz", ".zst", ".bz2", ".old", ".journal~"};
  if (std::ranges::any_of(kEndings, [&](auto ending) { return name.ends_with(ending); })) {
    return true;
  }
  if (name.ends_with(".journal")) return name.contains('@');
  if (name.ends_with(".log")) return name.contains("-20") && name.contains('T');
  const std::size_t number = name.find_last_not_of("0123456789");
  return number != std::string_view::npos && number + 1 < name.size() &&
         (name[number] == '.' || name[number] == '-');
}

// mysql-bin.000042 and mysql-bin.index are a database's data, although they are in /var/log.
bool IsBinaryLog(std::string_view name) {
  constexpr std::size_t kDigits = 6;
  const std::string_view ending = name.substr(name.rfind('.') + 1);
  return ending == "index" || (ending.size() == kDigits &&
                               ending.find_first_not_of("0123456789") == std::string_view::npos);
}

// Deleting one of several hard links frees nothing.
bool HasOtherNames(const FileView& volume, const std::string& path) {
  const auto file = volume.Open(path);
  struct stat status{};
  return file && ::fstat((*file)->descriptor(), &status) == 0 && status.st_nlink > 1;
}

bool MayBeEtcdData(const FileView& volume, const std::string& path) {
  constexpr std::string_view kWords[] = {"backup", "snap", "member/", ".db",  ".wal",
                                         ".tar",   ".tgz", "Full-",   "Incr-"};
  // The logs of a pod such as etcd-backup have its name.
  if (!LastName(path).contains(".log") &&
      std::ranges::any_of(kWords, [&](auto word) { return path.contains(word); })) {
    return true;
  }
  constexpr std::uint64_t kMagicOffset = 16;
  constexpr std::uint32_t kBoltMagic = 0xED0CDAED;
  const auto file = volume.Open(path);
  if (!file) return true;
  if ((*file)->size() < kMagicOffset + sizeof(ul32)) return false;
  const auto bytes = ReadExactly(**file, kMagicOffset, sizeof(ul32));
  return !bytes || ByteReader(*bytes).Read<ul32>()->Get() == kBoltMagic;
}

bool IsAtOrBelow(std::string_view path, std::string_view top) {
  return top.empty() || (path.starts_with(top) && (path == top || path[top.size()] == '/'));
}

}  // namespace

std::vector<DisposableFile> FindDisposableFiles(const FileView& volume,
                                                std::string_view data_directory,
                                                std::span<const std::string> kept) {
  using Kind = DisposableFile::Kind;
  const std::string var = FindVarDirectory(data_directory);
  std::vector<DisposableFile> found;
  const auto add = [&](std::string_view directory) {
    for (PathSize& file : ListFilesBelow(volume, JoinPath(var, directory))) {
      const auto keeps = [&](std::string_view top) { return IsAtOrBelow(file.path, top); };
      if (keeps(data_directory) || std::ranges::any_of(kept, keeps) ||
          MayBeEtcdData(volume, file.path) || HasOtherNames(volume, file.path) ||
          (directory == kNodeLogs && IsBinaryLog(file.path))) {
        continue;
      }
      const bool is_old = directory != kNodeLogs || IsRotatedLog(LastName(file.path));
      found.push_back({std::move(file), is_old ? Kind::kOld : Kind::kLog});
    }
  };
  add(kNodeLogs);
  std::ranges::for_each(kCachesAndDumps, add);
  std::ranges::sort(found, [](const DisposableFile& a, const DisposableFile& b) {
    return std::tie(a.kind, b.file.bytes, a.file.path) <
           std::tie(b.kind, a.file.bytes, b.file.path);
  });
  return found;
}

std::optional<DisposableFile> TakeBestFit(std::vector<DisposableFile>& files,
                                          DisposableFile::Kind kind, std::uint64_t bytes) {
  const auto best = std::ranges::min_element(files, {}, [&](const DisposableFile& one) {
    const auto [low, high] = std::minmax(one.file.bytes, bytes);
    return std::tuple(one.kind != kind, one.file.bytes < bytes, high - low);
  });
  if (best == files.end() || best->kind != kind || (best->file.bytes == 0 && bytes > 0)) {
    return std::nullopt;
  }
  DisposableFile taken = std::move(*best);
  files.erase(best);
  return taken;
}

std::vector<PathSize> FindLargestPaths(const FileView& volume) {
  constexpr std::size_t kShown = 3;
  std::map<std::string, std::uint64_t> sizes;
  for (auto& [path, bytes] : ListFilesBelow(volume, "")) {
    while (std::ranges::count(path, '/') > 2) path = ParentPath(path);
    sizes[path] += bytes;
  }
  std::vector<PathSize> largest;
  largest.reserve(sizes.size());
  for (const auto& [path, bytes] : sizes) largest.push_back({path, bytes});
  std::ranges::stable_sort(largest, std::greater(), &PathSize::bytes);
  largest.resize(std::min(largest.size(), kShown));
  // What has a hundredth of the largest explains nothing.
  while (largest.size() > 1 && largest.back().bytes < largest.front().bytes / 100)
    largest.pop_back();
  return largest;
}

}  // namespace rescue::session
