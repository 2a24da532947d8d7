#include "rescue/repair/datadir/set_aside.h"

#include <filesystem>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/edit/without_exchange.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::datadir {
namespace {

using Origin = SetAside::Origin;

// Bounds the work in a directory that holds very many copies.
constexpr std::size_t kMaxCopies = 16;

Result<std::unique_ptr<RealFileSystem>> OpenBeside(const Target& target, const std::string& path) {
  return target.volume != nullptr ? target.volume->OpenAsRoot(path)
                                  : RealFileSystem::OpenRoot(path);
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
  std::pair<const FileView*, std::string_view> Resolve(std::string_view path) const {
    if (auto rest = node::After(path, etcd::kLogDirectory); rest && wal_)
      return {wal_.get(), *rest};
    return {member_.get(), node::After(path, "member").value_or(path)};
  }

  std::unique_ptr<FileView> member_;
  std::unique_ptr<FileView> wal_;
};

Origin OriginOf(std::string_view name) {
  if (name.starts_with(kBeforeRejoin)) return Origin::kRejoin;
  if (name.starts_with("member.before-restore")) return Origin::kRestore;
  if (name.starts_with("member.replaced")) return Origin::kPutBack;
  return name.ends_with(".part") ? Origin::kPartialRestore : Origin::kByHand;
}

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

std::vector<SetAside> ListCopies(const Target& target) {
  std::vector<SetAside> copies;
  if (target.name.empty() && target.volume == nullptr) return copies;
  if (target.data && edit::IsStartBlocked(*target.data)) return copies;
  for (const KeptData& kept : FindKeptData(target)) {
    copies.push_back({Origin::kRejoin, JoinPath(kept.path, "member"), kept.wal_path});
  }
  const bool is_on_disk = target.volume != nullptr;
  const auto view = is_on_disk ? VolumeFiles(*target.volume) : MachineFiles();
  const std::string own =
      is_on_disk ? target.node->layout.data_directory : RealPathOf(target).substr(1);
  for (const node::DataDirectory& entry : node::FindDataAround(*view, own)) {
    const std::string& directory = entry.layout.data_directory;
    const std::string path = is_on_disk ? directory : entry.path();
    const Origin origin = OriginOf(LastName(path));
    // On a machine, FindKeptData has listed the copies of rejoin, each with its WAL.
    if ((origin == Origin::kRejoin && !is_on_disk) || LastName(path) == backup::kFreshMember ||
        compat::Contains(target.other_directories, path) || copies.size() >= kMaxCopies) {
      continue;
    }
    const bool is_member = node::IsDirectory(*view, JoinPath(directory, "snap"));
    copies.push_back({.origin = origin,
                      .path = is_member ? path : JoinPath(path, "member"),
                      .evidence = entry.evidence});
  }
  return copies;
}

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
