#include "rescue/repair/datadir/leftovers.h"

#include "rescue/common/base/linked_files.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/datadir/set_aside.h"

namespace rescue::datadir {

MeasuredPath MeasurePath(const FileView& files, const std::string& path) {
  constexpr std::size_t kMaxPaths = 10'000;
  MeasuredPath total{path};
  std::vector<std::string> paths = {path};
  for (std::size_t i = 0; i < std::min(paths.size(), kMaxPaths); ++i) {
    const FileStatus status = files.Stat(paths[i]).value_or(FileStatus());
    total.bytes += status.size;
    if (status.type == FileType::kRegular)
      total.modified = std::max(total.modified, status.modified);
    if (status.type != FileType::kDirectory) continue;
    for (const DirectoryEntry& entry : node::EntriesOf(files, paths[i])) {
      if (entry.type != FileType::kSymlink) paths.push_back(JoinPath(paths[i], entry.name));
    }
  }
  return total;
}

std::vector<MeasuredPath> ListLeftovers(const Target& target) {
  const auto machine = MachineFiles();
  std::vector<MeasuredPath> found;
  const auto add = [&](const std::string& path) {
    const auto covers = [&](const MeasuredPath& it) {
      return (path + "/").starts_with(it.path + "/");
    };
    if (std::ranges::any_of(found, covers)) return;
    found.emplace_back(MeasurePath(*machine, path.substr(1))).path = path;
  };
  const std::string data = RealPathOf(target);
  const std::string wal =
      target.places.log_path.empty() ? data + "/member/wal" : target.places.log_path;
  for (const std::string& place :
       {data, data + ".rejoin", data + "/member", data + "/member/snap", wal}) {
    for (const DirectoryEntry& entry : node::EntriesOf(*machine, place.substr(1))) {
      if (entry.name.starts_with("before-") || entry.name.contains(".before-"))
        add(JoinPath(place, entry.name));
    }
  }
  for (const SetAside& copy : ListCopies(target)) add(copy.path);
  const JournalPlace& journal = target.journal;
  if (!journal.files) return found;
  for (const DirectoryEntry& entry : node::EntriesOf(*journal.files, journal.directory)) {
    if (!entry.name.contains(".journal")) continue;
    found.push_back(MeasurePath(*journal.files, JoinPath(journal.directory, entry.name)));
    found.back().path = JoinPath(journal.display_path, entry.name);
  }
  return found;
}

}  // namespace rescue::datadir
