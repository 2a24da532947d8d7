#include "rescue/repair/datadir/set_aside.h"

#include <filesystem>

#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::datadir {
namespace {

using Origin = SetAside::Origin;

// Bounds the work in a directory that holds very many copies.
constexpr std::size_t kMaxCopies = 16;

Result<std::unique_ptr<RealFileSystem>> OpenBeside(const Target& target, const std::string& path) {
  return target.volume != nullptr ? target.volume->OpenAsRoot(path)
                                  : RealFileSystem::OpenRoot(path.empty() ? "/" : path);
}

// Shows a directory as member/, and possibly another one as member/wal.
class MemberView final : public FileView {
 public:
  MemberView(std::unique_ptr<FileView> member, std::unique_ptr<FileView> wal)
      : member_(std::move(member)), wal_(std::move(wal)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    const auto [view, rest] = Resolve(path);
    return view->Open(rest);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    const auto [view, rest] = Resolve(path);
    return view->Stat(rest);
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    if (path.empty()) return std::vector<DirectoryEntry>{{"member", FileType::kDirectory}};
    const auto [view, rest] = Resolve(path);
    return view->List(rest);
  }

 private:
  static std::optional<std::string> Below(std::string_view directory, std::string_view path) {
    if (path == directory) return "";
    if (!path.starts_with(directory) || path[directory.size()] != '/') return std::nullopt;
    return std::string(path.substr(directory.size() + 1));
  }

  std::pair<const FileView*, std::string> Resolve(std::string_view path) const {
    if (auto rest = Below(etcd::kLogDirectory, path); rest && wal_) return {wal_.get(), *rest};
    return {member_.get(), Below("member", path).value_or(std::string(path))};
  }

  std::unique_ptr<FileView> member_;
  std::unique_ptr<FileView> wal_;
};

class SetAsideSearch {
 public:
  explicit SetAsideSearch(const Target& target)
      : target_(target),
        data_(target.volume != nullptr && target.node ? target.node->layout.data_directory
                                                      : RealPathOf(target)) {}

  std::vector<SetAside> Run() && {
    for (const KeptData& kept : FindKeptData(target_)) {
      found_.push_back({Origin::kRejoin, JoinPath(kept.path, "member"), kept.wal_path});
    }
    for (const std::string& name : DirectoriesIn(data_)) {
      if (name == "member" || name == backup::kFreshMember) continue;
      const bool is_of_rejoin = name.starts_with(kBeforeRejoin);
      if (is_of_rejoin && target_.volume == nullptr) continue;
      const Origin origin = is_of_rejoin                                ? Origin::kRejoin
                            : name.starts_with("member.before-restore") ? Origin::kRestore
                                                                        : Origin::kByHand;
      Add(JoinPath(data_, name), origin, /*is_inside=*/true);
    }
    if (!data_.empty()) AddSiblings();
    if (found_.size() > kMaxCopies) found_.resize(kMaxCopies);
    return std::move(found_);
  }

 private:
  std::vector<std::string> DirectoriesIn(const std::string& path) const {
    std::vector<std::string> names;
    const auto files = OpenBeside(target_, path);
    const auto entries = files ? (*files)->List("") : Fail(files.error());
    for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
      if (entry.type == FileType::kDirectory) names.push_back(entry.name);
    }
    return names;
  }

  // `path` may be a member directory, or a data directory.
  void Add(const std::string& path, Origin origin, bool is_inside) {
    for (const std::string& member : {path, JoinPath(path, "member")}) {
      if (!compat::Contains(DirectoriesIn(member), "snap")) continue;
      found_.push_back({.origin = origin, .path = member, .is_inside = is_inside});
      return;
    }
  }

  // etcd.bak, etcd-old-1795252080 or old-etcd, beside etcd.
  void AddSiblings() {
    const std::string own(LastName(data_));
    const std::string parent = ParentPath(data_);
    const bool is_absolute = data_.starts_with('/');
    for (const std::string& name : DirectoriesIn(parent)) {
      if (name == own || (!name.contains(own) && !name.starts_with("member"))) continue;
      const std::string path = is_absolute && parent.empty() ? "/" + name : JoinPath(parent, name);
      if (compat::Contains(target_.other_directories, path)) continue;
      Add(path, name.ends_with(".part") ? Origin::kPartialRestore : Origin::kByHand,
          /*is_inside=*/false);
    }
  }

  const Target& target_;
  const std::string data_;
  std::vector<SetAside> found_;
};

bool PathExists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

std::string UnusedPath(const std::string& wanted) {
  std::string path = wanted;
  for (int number = 2; PathExists(path); ++number) path = fmt::format("{}-{}", wanted, number);
  return path;
}

std::string MoveCommand(const std::string& from, const std::string& to) {
  return fmt::format("mv {} {}", ShellWord(from), ShellWord(to));
}

// For a member directory that is a mount point, or a WAL on other storage.
Steps PutBackInPlace(const Target& target, const SetAside& copy) {
  const std::string member = RealPathOf(target) + "/member";
  const std::string wal = target.places.log_path.empty() ? member + "/wal" : target.places.log_path;
  const std::string old_wal = copy.wal_path.empty() ? copy.path + "/wal" : copy.wal_path;
  const std::string replaced_wal = UnusedPath(old_wal + "/replacement");
  // etcd creates member/snap when it starts, which it may still do until it is stopped.
  return {{.command =
               fmt::format("mkdir -p {} {}", ShellWord(member + "/snap"), ShellWord(replaced_wal))},
          {.command = MoveCommand(member + "/snap", UnusedPath(copy.path + "/replacement"))},
          {.command = MoveCommand(copy.path + "/snap", member + "/snap")},
          {.command = fmt::format("mv {}/*.wal {}", ShellWord(wal), ShellWord(replaced_wal + "/"))},
          {.command = fmt::format("mv {}/*.wal {}", ShellWord(old_wal), ShellWord(wal + "/"))}};
}

}  // namespace

std::vector<SetAside> FindSetAside(const Target& target) { return SetAsideSearch(target).Run(); }

Result<std::unique_ptr<FileView>> OpenSetAside(const Target& target, const SetAside& copy) {
  ASSIGN_OR_RETURN(auto member, OpenBeside(target, copy.path));
  std::unique_ptr<FileView> wal;
  if (!copy.wal_path.empty()) {
    ASSIGN_OR_RETURN(wal, OpenBeside(target, copy.wal_path));
  }
  return std::make_unique<MemberView>(std::move(member), std::move(wal));
}

Steps PutBackSteps(const Target& target, const SetAside& copy) {
  if (target.volume != nullptr) return {};
  const std::string data = RealPathOf(target);
  const std::string member = data + "/member";
  if (!copy.wal_path.empty() || IsMountPoint(member)) return PutBackInPlace(target, copy);
  if (!PathExists(data) && LastName(copy.path) == "member") {
    return {
        {.command = fmt::format("mv -T {} {}", ShellWord(ParentPath(copy.path)), ShellWord(data))}};
  }
  Steps steps;
  if (!PathExists(data)) steps.push_back({.command = "mkdir -m 700 " + ShellWord(data)});
  if (PathExists(member)) {
    steps.push_back({.command = MoveCommand(member, UnusedPath(member + ".replaced"))});
  }
  // -T fails if an etcd has created member/ since, where plain mv would move the copy into it.
  steps.push_back({.command = fmt::format("mv -T {} {}", ShellWord(copy.path), ShellWord(member))});
  return steps;
}

}  // namespace rescue::datadir
