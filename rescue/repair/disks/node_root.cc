#include "rescue/repair/disks/node_root.h"

#include "rescue/common/base/linked_files.h"

namespace rescue::session {
namespace {

using disk::FoundDisk;

std::vector<node::Layout> ReadAbsent(const FoundDisk& root) {
  const auto volume = disk::OpenVolume(root, {}, disk::Access::kView);
  if (!volume) return {};
  auto absent = node::FindAbsent(*VolumeFiles((*volume)->files()));
  (void)std::move(**volume).Close();
  return absent;
}

// A volume that is called by what it is for.
const node::NodeKind* KindByName(const FoundDisk& data) {
  const auto is_it = [&](std::string_view sign) {
    return sign.starts_with("PARTLABEL=") && disk::IsCalled(data, std::string(sign));
  };
  const auto kind = std::ranges::find_if(node::NodeKinds(), [&](const node::NodeKind& one) {
    return std::ranges::any_of(one.signs, is_it);
  });
  return kind == node::NodeKinds().end() ? nullptr : &*kind;
}

}  // namespace

std::optional<node::Layout> LookBeside(const FoundDisk& data, const node::Layout& layout) {
  if (const node::NodeKind* const kind = KindByName(data); kind != nullptr) {
    node::Layout known = layout;
    known.host = node::NodeOfKind(*kind);
    return known;
  }
  auto disks = disk::FindDisks();
  const auto beside = disk::FindBeside(data);
  if (!disks || !beside) return std::nullopt;
  std::erase_if(*disks, [&](const FoundDisk& disk) {
    return disk.in_use || disk.path == data.path ||
           disk.inside.kind != disk::ContentKind::kFileSystem;
  });
  const auto is_beside = [&](const FoundDisk& disk) {
    return compat::Contains(*beside, disk.path, &FoundDisk::path);
  };
  std::ranges::stable_partition(*disks, is_beside);
  for (const FoundDisk& disk : *disks) {
    for (node::Layout& absent : ReadAbsent(disk)) {
      const std::string& here = layout.data_directory;
      // Without a name, a volume of the same drive has it.
      const bool is_it =
          absent.covered_by.empty()
              ? is_beside(disk) &&
                    (here.empty() || ("/" + absent.data_directory).ends_with("/" + here))
              : disk::IsCalled(data, absent.covered_by) && absent.data_directory == here;
      if (!is_it) continue;
      absent.data_directory = here;
      absent.covered_by.clear();
      return std::move(absent);
    }
  }
  return std::nullopt;
}

}  // namespace rescue::session
