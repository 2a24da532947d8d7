// Chooses a data directory from the inventory of a volume, or explains why there is none.
#include "rescue/advice/node/configured.h"
#include "rescue/advice/node/unconfigured.h"

namespace rescue::node {
namespace {

std::unexpected<Error> Ambiguous(std::string_view what, const std::vector<Layout>& layouts) {
  std::vector<std::string> paths;
  paths.reserve(layouts.size());
  for (const Layout& layout : layouts) paths.push_back(ShownOnVolume(layout.data_directory));
  return Fail(ErrorKind::kRefused, "ambiguous-data-directory",
              fmt::format("more than one {} was found: {}", what, fmt::join(paths, ", ")),
              Offer("[select the right one with <--data-dir>]"));
}

std::unexpected<Error> NothingInUse(const Inventory& inventory) {
  Error error = inventory.elsewhere.value_or(NoDataDirectory("any of the usual locations"));
  if (!inventory.elsewhere && !inventory.FindGap().empty()) {
    error.message += "; " + inventory.FindGap();
  }
  std::vector<std::string> paths = inventory.UnusedData();
  if (paths.empty()) return Fail(std::move(error));
  for (std::string& path : paths) path = ShellWord(path.substr(1));
  const Prose other =
      Offer("other etcd data was found, which may be older[; to use it, add <--data-dir> {}]",
            fmt::to_string(fmt::join(paths, ", or ")));
  error.hint = inventory.elsewhere ? Offer("{}; {}", error.hint, other) : other;
  return Fail(std::move(error));
}

// Returns the directories that a command may work on, those that a file names first.
std::vector<Layout> FindCandidates(const Inventory& inventory, const FileView& volume) {
  const NodeFiles files(volume, KindOf("kubeadm"));
  // If etcd's own directory is there and empty, any other data is a copy.
  const bool is_open = inventory.in_use().empty() && inventory.awaited() == nullptr &&
                       !inventory.elsewhere && !files.Find("/var/lib/etcd");
  std::vector<Layout> layouts;
  for (const DataDirectory& entry : inventory.entries) {
    // On a disk that has nothing else, the name of the directory does not matter.
    const bool is_possible =
        entry.role == Role::kUnknown || (entry.role == Role::kSetAside && !files.Find("/etc"));
    if (entry.role != Role::kInUse && !(is_open && is_possible)) continue;
    layouts.push_back(entry.layout);
    if (entry.evidence != Evidence::kUsualPlace) continue;
    for (const DataDirectory& near : FindDataAround(volume, entry.layout.data_directory)) {
      const std::string& path = near.layout.data_directory;
      if (MayBeUsedInstead(path, entry) && HoldsMember(volume, path) &&
          FindEntry(inventory.entries, path) == nullptr) {
        layouts.emplace_back(entry.layout).data_directory = path;
      }
    }
  }
  return layouts;
}

// A missing directory needs the node's own word, because a worker node has none either.
bool WasEmptied(const Inventory& inventory, const FileView& volume, const DataDirectory& entry) {
  const Layout& layout = entry.layout;
  const bool is_usual = entry.role == Role::kVacant && entry.evidence == Evidence::kUsualPlace &&
                        inventory.faults.empty();
  if ((entry.role != Role::kAwaited && !is_usual) || !layout.sqlite.empty()) return false;
  const bool is_first = &layout == inventory.awaited();
  if (inventory.elsewhere && !layout.etcd && !is_first) return false;
  if (IsDirectory(volume, layout.data_directory)) return true;
  return is_first && (layout.etcd || !layout.host.kind->home.usual.empty()) &&
         IsDirectory(volume, ParentPath(layout.data_directory));
}

std::optional<Layout> DescribeEmptied(const FileView& volume, std::string_view named) {
  if (HoldsMember(volume, named) || !IsDirectory(volume, ParentPath(named))) return std::nullopt;
  const Configured configured = ReadConfigured(volume, std::nullopt);
  Layout layout = DescribeDirectory(configured, volume, named);
  const auto is_used = [](const DataDirectory& entry) {
    return IsNamedInUse(entry) || (entry.role == Role::kAwaited && entry.layout.etcd);
  };
  const DataDirectory* const own = FindEntry(configured.entries, named);
  const auto used = std::ranges::find_if(configured.entries, is_used);
  if (used != configured.entries.end() && (own == nullptr || !is_used(*own))) {
    layout.instead = used->layout.data_directory;
  }
  return layout;
}

}  // namespace

Error NoDataDirectory(std::string_view where, std::string_view why) {
  return {ErrorKind::kDataDamaged, "no-data-directory",
          fmt::format("cannot find the data directory: no member/ in {}{}", where, why),
          Offer("[if the data directory is elsewhere on the disk, specify it with <--data-dir>]; "
                "if its content is lost, restore a backup[ with <--from>]")};
}

Result<Layout> FindLayout(const FileView& volume, std::string_view named) {
  if (!named.empty()) {
    if (!HoldsMember(volume, named)) return Fail(NoDataDirectory(ShownOnVolume(named)));
    const Configured configured = ReadConfigured(volume, std::nullopt);
    Layout layout = DescribeDirectory(configured, volume, named);
    if (FindEntry(configured.entries, named) == nullptr && layout.instead.empty()) {
      TakeUnread(configured, layout);
    }
    return layout;
  }
  const Inventory inventory = TakeVolumeInventory(volume);
  std::vector<Layout> found = FindCandidates(inventory, volume);
  if (found.empty()) return NothingInUse(inventory);
  const bool is_named = IsNamedInUse(inventory.entries.front());
  if (found.size() > 1 && !is_named) return Ambiguous("data directory", found);
  Layout& first = found.front();
  for (std::size_t i = 1; i < found.size(); ++i) first.others.push_back(found[i].data_directory);
  if (!is_named && first.faults.empty()) first.faults = inventory.faults;
  return std::move(first);
}

Result<std::optional<Layout>> FindEmptiedLayout(const FileView& volume,
                                                std::optional<std::string_view> named) {
  if (named) return DescribeEmptied(volume, *named);
  const Inventory inventory = TakeVolumeInventory(volume);
  if (!FindCandidates(inventory, volume).empty()) return std::nullopt;
  std::vector<Layout> found;
  for (const DataDirectory& entry : inventory.entries) {
    if (WasEmptied(inventory, volume, entry)) found.push_back(entry.layout);
  }
  // A directory whose etcd is known goes before a usual place.
  const auto is_usual = [](const Layout& layout) { return !layout.etcd; };
  if (!std::ranges::all_of(found, is_usual)) std::erase_if(found, is_usual);
  if (found.empty()) return std::nullopt;
  if (found.size() > 1) return Ambiguous("empty data directory", found);
  return std::move(found.front());
}

Result<std::vector<Layout>> FindLayouts(const FileView& volume) {
  const Inventory inventory = TakeVolumeInventory(volume);
  std::vector<Layout> found = FindCandidates(inventory, volume);
  if (found.empty() && inventory.elsewhere) return NothingInUse(inventory);
  return found;
}

std::vector<Layout> FindAbsent(const FileView& volume) {
  return ReadConfigured(volume, std::nullopt).absent;
}

}  // namespace rescue::node
