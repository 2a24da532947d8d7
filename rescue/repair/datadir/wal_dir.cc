#include "rescue/repair/datadir/wal_dir.h"

#include <filesystem>
#include <system_error>

#include "rescue/common/base/step_list.h"
#include "rescue/common/edit/without_exchange.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::datadir {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kLogPath = etcd::kLogDirectory;

std::unexpected<Error> LeavesVolume(const RealFileSystem& directory, std::string_view reason) {
  const auto text = directory.ReadLink(kLogPath);
  return Fail(ErrorKind::kRefused, "link-leaves-volume",
              fmt::format("cannot open the WAL: {} is a symbolic link to {}, {}", kLogPath,
                          text ? Printable(*text) : "an unknown target", reason),
              Offer("[specify the WAL directory with <--wal-dir>]"));
}

Result<bool> IsLink(const FileView& files, std::string_view path) {
  const auto status = files.Stat(path);
  if (status) return status->type == FileType::kSymlink;
  if (IsNotFound(status.error())) return false;
  return Fail(status.error());
}

// Only the log may lie elsewhere: edits never go through a link.
Status RefuseOtherLinks(const RealFileSystem& directory) {
  for (const std::string_view path : {std::string_view("member"), etcd::kSnapDirectory}) {
    ASSIGN_OR_RETURN(const bool link, IsLink(directory, path));
    if (!link) continue;
    return Fail(
        ErrorKind::kRefused, "link-unsupported",
        fmt::format(
            "cannot open the data directory: {} is a symbolic link, which is only supported for {}",
            path, kLogPath),
        "replace the link with the directory that it points to, or work on a copy without links");
  }
  return {};
}

// One file must not have two names below the data directory: what is known about one of them would
// be wrong after an edit of the other.
Status RefuseOverlap(const RealFileSystem& directory, const LogPlace& log) {
  if (!log.files) return {};
  ASSIGN_OR_RETURN(const auto place, log.files->IdentityOf(""));
  for (const std::string_view path :
       {std::string_view(), std::string_view("member"), etcd::kSnapDirectory}) {
    const auto other = directory.IdentityOf(path);
    if (!other && !IsNotFound(other.error())) return Fail(other.error());
    if (!other || *other != place) continue;
    return Fail(
        ErrorKind::kRefused, "log-overlaps",
        fmt::format("cannot use {} as the WAL directory: it is the same as the data directory's {}",
                    log.display_path, path.empty() ? "root" : path),
        "specify the directory that contains the .wal files and no other etcd files");
  }
  return {};
}

Result<LogPlace> Checked(const RealFileSystem& directory, Result<LogPlace> place) {
  if (place) RETURN_IF_ERROR(RefuseOverlap(directory, *place));
  return place;
}

// --- on this machine

Result<LogPlace> NamedOnMachine(const std::string& path) {
  std::error_code error;
  LogPlace place;
  place.display_path = fs::weakly_canonical(path, error).string();
  auto files = RealFileSystem::OpenRoot(path);
  if (!files) {
    return Fail(ErrorKind::kUsage, "not-found", files.error().message,
                "specify etcd's --wal-dir, the directory that contains the .wal files");
  }
  place.files = *std::move(files);
  return place;
}

// Besides links, also where something else is mounted at member/wal: its free space counts.
Result<LogPlace> LinkedOnMachine(const RealFileSystem& directory, const fs::path& path) {
  const auto status = directory.Stat(kLogPath);
  if (!status && IsNotFound(status.error())) return LogPlace{};
  if (!status) return Fail(status.error());
  ASSIGN_OR_RETURN(const auto here, directory.IdentityOf(""));
  ASSIGN_OR_RETURN(const auto there, directory.IdentityOf(kLogPath));
  const bool link = status->type == FileType::kSymlink;
  if (!link && here.device == there.device) return LogPlace{};
  auto files = RealFileSystem::OpenRoot((path / kLogPath).string());
  if (!files && link) return LeavesVolume(directory, "which cannot be opened");
  if (!files) return Fail(files.error());
  ASSIGN_OR_RETURN(const auto target, (*files)->IdentityOf(""));
  if (link && target.device != here.device) {
    return LeavesVolume(directory, "which is on another file system");
  }
  std::error_code error;
  return LogPlace{*std::move(files), fs::weakly_canonical(path / kLogPath, error).string()};
}

// --- on an open volume

std::string Shown(const std::string& path) { return path + " on the volume"; }

Result<LogPlace> NamedOnVolume(const RealFileSystem& volume, const std::string& named) {
  const std::string path = PathBelowRoot(named);
  auto files = volume.OpenAsRoot(path);
  if (files) return LogPlace{*std::move(files), Shown(path)};
  return Fail(ErrorKind::kUsage, "not-found", files.error().message,
              "specify the directory on the volume that contains the .wal files");
}

// Nothing when the node does not say, or says what is so anyway. `open` opens a path of its view.
template <typename Open>
Result<LogPlace> NamedByNode(const node::Layout& layout, const Open& open) {
  if (layout.log_named.empty()) return LogPlace{};
  if (!layout.log_directory.empty()) {
    if (auto place = open(layout.log_directory)) return place;
  }
  return Fail(ErrorKind::kRefused, "log-not-on-volume",
              fmt::format("cannot open the WAL: {} sets --wal-dir {}, which was not found",
                          Printable(layout.manifest), Printable(layout.log_named)),
              Offer("[specify the WAL directory with <--wal-dir> (use an empty directory if the "
                    "WAL is lost)]"));
}

Result<bool> HoldsLog(const FileView& files, std::string_view directory) {
  const auto entries = files.List(directory);
  if (!entries && !IsNotFound(entries.error())) return Fail(entries.error());
  return entries && std::ranges::any_of(*entries, [](const DirectoryEntry& entry) {
           return raftlog::ParseSegmentName(entry.name).has_value();
         });
}

// Nobody says where the log is, and it is not where it belongs. A folder nearby that holds one may
// be it: taken for lost, it would take acknowledged writes with it. `files` holds the data
// directory at `path`, `root` is what people write before its paths.
Result<LogPlace> UnlessNearby(const RealFileSystem& directory, const FileView& files,
                              const std::string& path, std::string_view root, LogPlace usual,
                              const node::Layout& layout) {
  ASSIGN_OR_RETURN(const bool has_backend, Exists(directory, etcd::kBackendPath));
  ASSIGN_OR_RETURN(const bool has_log,
                   usual.files ? HoldsLog(*usual.files, "") : HoldsLog(directory, kLogPath));
  if (has_log || !has_backend || edit::IsStartBlocked(directory)) return usual;
  for (const std::string& folder : {JoinPath(path, "member"), path, ParentPath(path)}) {
    for (const DirectoryEntry& entry : node::EntriesOf(files, folder)) {
      const std::string near = JoinPath(folder, entry.name);
      // etcd leaves these behind when it fails to create its first WAL.
      if (entry.name == "wal.tmp" || entry.name.starts_with("wal.broken.")) continue;
      if (entry.type != FileType::kDirectory) continue;
      // The neighbors may belong to other users.
      const auto holds_log = HoldsLog(files, near);
      if (!holds_log && holds_log.error().code == "io") return Fail(holds_log.error());
      if (!holds_log.value_or(false)) continue;
      const std::string suggested = fmt::format("{}{}", root, near);
      const std::string shown = ShellWord(suggested);
      return WithRetry(Fail(ErrorKind::kRefused, "log-nearby",
                            fmt::format("cannot open the WAL: {} has no WAL files, but {} does{}{}",
                                        kLogPath, shown, layout.unread.empty() ? "" : "; ",
                                        fmt::join(layout.unread, "; ")),
                            Offer("[if those files are this member's WAL, add <--wal-dir> {}; if "
                                  "the WAL is lost, set <--wal-dir> to an empty directory]",
                                  shown)),
                       {{"--wal-dir", suggested}});
    }
  }
  return usual;
}

// A flag that was added, and etcd not started since: then the log is not lost but where it was.
Result<LogPlace> UnlessEmpty(const RealFileSystem& directory, const node::Layout& layout,
                             LogPlace by_node) {
  ASSIGN_OR_RETURN(const bool is_where_named, HoldsLog(*by_node.files, ""));
  if (is_where_named) return Checked(directory, std::move(by_node));
  ASSIGN_OR_RETURN(const bool is_in_member, HoldsLog(directory, kLogPath));
  if (!is_in_member) return Checked(directory, std::move(by_node));
  const std::string suggested = fmt::format("/{}/{}", layout.data_directory, kLogPath);
  return WithRetry(
      Fail(ErrorKind::kRefused, "log-in-two-places",
           fmt::format("cannot open the WAL: etcd's --wal-dir {} has no WAL files, but {} does",
                       Printable(layout.log_named), kLogPath),
           Offer("[add <--wal-dir> {}]; before you start etcd, remove etcd's own --wal-dir flag "
                 "from {}",
                 ShellWord(suggested), Printable(layout.manifest))),
      {{"--wal-dir", suggested}});
}

Result<LogPlace> LinkedOnVolume(const RealFileSystem& volume, const RealFileSystem& directory,
                                const node::Layout& layout) {
  ASSIGN_OR_RETURN(const bool link, IsLink(directory, kLogPath));
  if (!link) return LogPlace{};
  ASSIGN_OR_RETURN(const std::string text, directory.ReadLink(kLogPath));
  std::optional<std::string> path = JoinPath(layout.data_directory, kLogPath);
  if (text.starts_with('/')) {
    const auto on_node = layout.etcd ? node::HostPath(*layout.etcd, text) : std::nullopt;
    path = node::NodeFiles(volume, *layout.host.kind).PathOf(on_node.value_or(text));
  }
  if (path) {
    if (auto files = volume.OpenBelow(*path)) return LogPlace{*std::move(files), Shown(text)};
  }
  return LeavesVolume(directory, "which is not on this volume");
}

}  // namespace

std::string PathBelowRoot(const std::string& path) { return CleanPath("/" + path); }

Result<LogPlace> FindLogOnMachine(const RealFileSystem& directory, const std::string& path,
                                  const node::Layout& layout, const std::string& named) {
  RETURN_IF_ERROR(RefuseOtherLinks(directory));
  if (!named.empty()) return Checked(directory, NamedOnMachine(named));
  ASSIGN_OR_RETURN(LogPlace by_node, NamedByNode(layout, [](const std::string& log) {
                     return NamedOnMachine("/" + log);
                   }));
  if (by_node.files) return UnlessEmpty(directory, layout, std::move(by_node));
  ASSIGN_OR_RETURN(LogPlace usual, Checked(directory, LinkedOnMachine(directory, path)));
  ASSIGN_OR_RETURN(const auto root, RealFileSystem::OpenRoot("/"));
  return UnlessNearby(directory, *root, path.substr(1), "/", std::move(usual), layout);
}

Result<LogPlace> FindLogOnVolume(const RealFileSystem& volume, const RealFileSystem& directory,
                                 const node::Layout& layout, const std::string& named) {
  RETURN_IF_ERROR(RefuseOtherLinks(directory));
  if (!named.empty()) return Checked(directory, NamedOnVolume(volume, named));
  ASSIGN_OR_RETURN(LogPlace by_node,
                   NamedByNode(layout, [&](const std::string& log) -> Result<LogPlace> {
                     ASSIGN_OR_RETURN(auto files, volume.OpenAsRoot(log));
                     return LogPlace{std::move(files), Shown(log)};
                   }));
  if (by_node.files) return UnlessEmpty(directory, layout, std::move(by_node));
  ASSIGN_OR_RETURN(LogPlace usual, Checked(directory, LinkedOnVolume(volume, directory, layout)));
  return UnlessNearby(directory, volume, layout.data_directory, "", std::move(usual), layout);
}

}  // namespace rescue::datadir
