#include "rescue/repair/datadir/set_aside.h"

#include <filesystem>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/edit/without_exchange.h"
#include "rescue/etcd/backup/data_copy.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/raftlog/log.h"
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

// Returns `wanted`, with a number appended if it exists.
std::string UnusedPath(const std::string& wanted) {
  std::string path = wanted;
  for (int number = 2; PathExists(path); ++number) path = fmt::format("{}-{}", wanted, number);
  return path;
}

// With -T, mv fails if `to` has any content. Without it, mv would move `from` into that directory.
std::string MoveCommand(const std::string& from, const std::string& to) {
  return fmt::format("mv -T {} {}", ShellWord(from), ShellWord(to));
}

// For a member directory that is a mount point, or a WAL on other storage. WAL files of both copies
// have the same names, so this is one command, which fails at once if it is run again.
std::string PutBackInPlace(const Target& target, const SetAside& copy) {
  const std::string member = RealPathOf(target) + "/member";
  const std::string wal = target.places.log_path.empty() ? member + "/wal" : target.places.log_path;
  const std::string old_wal = copy.wal_path.empty() ? copy.path + "/wal" : copy.wal_path;
  const std::string replaced_wal = UnusedPath(old_wal + "/replacement");
  // etcd creates member/snap when it starts, which it may still do until it is stopped.
  return fmt::format(
      "mkdir {0} && mkdir -p {1} {2} && {3} && {4} && "
      "find {2}/ -maxdepth 1 -name '*.wal' -exec mv -t {0} {{}} + && mv {5}/*.wal {2}/",
      ShellWord(replaced_wal), ShellWord(member + "/snap"), ShellWord(wal),
      MoveCommand(member + "/snap", UnusedPath(copy.path + "/replacement")),
      MoveCommand(copy.path + "/snap", member + "/snap"), ShellWord(old_wal));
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
  const auto view = target.OpenNodeFiles();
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
  backup::SharedDirectory member;
  ASSIGN_OR_RETURN(member.files, OpenBeside(target, copy.path));
  backup::SharedDirectory wal{member.files, "wal"};
  if (!copy.wal_path.empty()) {
    ASSIGN_OR_RETURN(wal.files, OpenBeside(target, copy.wal_path));
    wal.path.clear();
  }
  return backup::ViewAsDataDirectory(std::move(member), std::move(wal));
}

Steps PutBackSteps(const Target& target, const SetAside& copy) {
  if (target.volume != nullptr) return {};
  const std::string data = RealPathOf(target);
  const std::string member = data + "/member";
  if (!copy.wal_path.empty() || IsMountPoint(member))
    return {{.command = PutBackInPlace(target, copy)}};
  if (!PathExists(data) && LastName(copy.path) == "member")
    return {{.command = MoveCommand(ParentPath(copy.path), data)}};
  Steps steps;
  if (!PathExists(data)) steps.push_back({.command = "mkdir -m 700 " + ShellWord(data)});
  if (PathExists(member)) {
    steps.push_back({.command = MoveCommand(member, UnusedPath(member + ".replaced"))});
  }
  steps.push_back({.command = MoveCommand(copy.path, member)});
  return steps;
}

Steps UseOnThisNodeStep(const Target& target, const raftlog::Member& member) {
  if (target.volume != nullptr || target.places.host.unused_volume.is_known()) return {};
  if (target.node && !target.is_copy() && target.node->layout.instead.empty()) {
    const node::Layout& layout = target.node->layout;
    if (layout.etcd || layout.pod || !layout.host.kind->data_directory.empty()) return {};
  }
  const auto files = MachineFiles();
  std::string found;
  for (const node::DataDirectory& entry : node::TakeInventory(*files).entries) {
    const bool is_awaited = entry.role == node::Role::kAwaited;
    if (!is_awaited && entry.role != node::Role::kInUse) continue;
    std::error_code error;
    if (std::filesystem::equivalent(entry.path(), target.name, error)) return {};
    const auto& etcd = entry.layout.etcd;
    // Every etcd that is given no name is called "default".
    const bool has_its_name = etcd && etcd->name == member.name && member.name != "default";
    const auto ids =
        raftlog::ReadMetadata(*files, JoinPath(entry.layout.data_directory, etcd::kLogDirectory));
    const bool has_its_id = ids && ids->node_id == member.id;
    // A package that was installed and never used does not wait for data.
    const bool needs_data =
        is_awaited && (entry.is_enabled || entry.layout.host.moved_manifest.is_known() ||
                       (etcd && etcd->name == member.name));
    if (has_its_name || (found.empty() && !target.is_copy() && (has_its_id || needs_data)))
      found = entry.path();
  }
  if (found.empty()) return {};
  return {{.sentence = fmt::format("this node's etcd reads {}, and not this directory; plan the "
                                   "restore of this data there",
                                   Printable(found, 200)),
           .command = RescueCommand("plan", ShellWord(found), {{"--from", RealPathOf(target)}}),
           .action = Action::kPlan}};
}

}  // namespace rescue::datadir
