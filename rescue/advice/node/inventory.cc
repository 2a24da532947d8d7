#include "rescue/advice/node/inventory.h"

#include "rescue/advice/node/configured.h"
#include "rescue/advice/node/unconfigured.h"

namespace rescue::node {
namespace {

// A disk must give the same result each time that it is opened, so its scan has no time limit.
constexpr std::size_t kMaxDirectoriesOnVolume = 4000;

// etcd would read the directory, whether or not its storage is mounted.
bool IsExpected(const DataDirectory& entry) {
  return entry.role == Role::kAwaited ||
         (entry.role == Role::kNotMounted && entry.evidence == Evidence::kConfiguration &&
          !entry.layout.covered_by.empty());
}

void AddPath(Role role, Evidence evidence, std::string path, Inventory& inventory) {
  DataDirectory entry{role, evidence, {}, /*is_enabled=*/role == Role::kAwaited};
  entry.layout.data_directory = std::move(path);
  AddEntry(std::move(entry), inventory.entries);
}

void TakeConfigured(const FileView& view, Configured configured, Inventory& inventory) {
  if (configured.elsewhere) inventory.elsewhere = std::move(configured.elsewhere);
  std::ranges::move(configured.faults, std::back_inserter(inventory.faults));
  for (DataDirectory& entry : configured.entries) {
    const bool is_usual = entry.role == Role::kVacant && entry.evidence == Evidence::kUsualPlace &&
                          entry.layout.host.kind->places.empty();
    if (is_usual && inventory.usual_place.empty() && inventory.faults.empty()) {
      const auto names = view.List(entry.layout.data_directory);
      if (names && names->empty()) inventory.usual_place = entry.path();
    }
    AddEntry(std::move(entry), inventory.entries);
  }
}

void TakeScan(const FileView& view, ScanResult scan, Inventory& inventory) {
  const bool is_configured = std::ranges::any_of(inventory.entries, IsExpected);
  for (const std::string& path : scan.found) {
    if (FindEntry(inventory.entries, path) != nullptr) continue;
    DataDirectory entry = JudgeUnconfigured(path);
    if (!is_configured && !FindOwningUnit(view, path).empty()) {
      entry.role = Role::kInUse;
      entry.evidence = Evidence::kStateDirectory;
    }
    inventory.entries.push_back(std::move(entry));
  }
  inventory.scan = std::move(scan);
}

// Intact data or a running etcd is better evidence than a default behind a script.
void DropGuesses(Inventory& inventory) {
  const bool has_other = std::ranges::any_of(inventory.entries, [](const DataDirectory& entry) {
    return entry.role == Role::kUnknown || entry.evidence == Evidence::kProcess;
  });
  for (DataDirectory& entry : inventory.entries) {
    // The volumes of a container were searched already.
    const bool is_guess = entry.layout.is_guessed && !entry.layout.host.container.is_known();
    if (has_other && is_guess && entry.role == Role::kAwaited) entry.role = Role::kVacant;
  }
}

bool IsOnVolumeOf(const EtcdPod& pod, const DataDirectory& entry) {
  return entry.layout.data_directory.starts_with(pod.directory + "/");
}

// Finds the directories of Inventory::lost_pods among the entries.
void TakeDataOfPods(const FileView& root, Inventory& inventory) {
  if (inventory.lost_pods.empty()) return;
  std::vector<EtcdPod> found;
  for (DataDirectory& entry : inventory.entries) {
    if (entry.role != Role::kInUse && entry.role != Role::kUnknown) continue;
    const auto pod = PodOfMember(root, entry.layout.data_directory);
    if (!pod || !compat::Contains(inventory.lost_pods, *pod)) continue;
    if (std::exchange(entry.role, Role::kInUse) != Role::kInUse) entry.evidence = Evidence::kPod;
    found.push_back(*pod);
  }
  for (const EtcdPod& pod : found) {
    std::erase(inventory.lost_pods, pod);
    std::erase_if(inventory.entries, [&](auto& entry) { return IsOnVolumeOf(pod, entry); });
  }
}

}  // namespace

std::vector<std::string> Inventory::PathsWith(Role role) const {
  std::vector<std::string> paths;
  for (const DataDirectory& entry : entries) {
    if (entry.role == role) paths.push_back(entry.path());
  }
  return paths;
}

const Layout* Inventory::awaited() const {
  const auto found = std::ranges::find(entries, Role::kAwaited, &DataDirectory::role);
  return found == entries.end() ? nullptr : &found->layout;
}

std::vector<std::string> Inventory::with_data() const {
  const bool is_known = !in_use().empty() || std::ranges::any_of(entries, IsExpected);
  return PathsWith(is_known ? Role::kInUse : Role::kUnknown);
}

std::vector<std::string> Inventory::UnusedData() const {
  std::vector<std::string> paths = PathsWith(Role::kUnknown);
  std::ranges::move(PathsWith(Role::kSetAside), std::back_inserter(paths));
  return paths;
}

std::string Inventory::MissingDirectory() const {
  if (!with_data().empty()) return {};
  const std::vector<std::string> all = All();
  const auto missing = std::ranges::find_first_of(all, PathsWith(Role::kAwaited));
  if (missing == all.end()) return {};
  const bool is_guessed = FindEntry(entries, missing->substr(1))->layout.is_guessed;
  return is_guessed && !PathsWith(Role::kUnknown).empty() ? "" : *missing;
}

std::vector<std::string> Inventory::All() const {
  std::vector<std::string> all = with_data();
  for (const DataDirectory& entry : entries) {
    if (IsExpected(entry) && entry.is_enabled) all.push_back(entry.path());
  }
  const auto expected = std::ranges::find_if(entries, IsExpected);
  if (all.empty() && expected != entries.end()) all.push_back(expected->path());
  return all;
}

std::string Inventory::FindGap() const {
  if (!faults.empty()) {
    return fmt::format("{} cannot be parsed, and may name another data directory",
                       Printable(faults.front().file, 200));
  }
  if (const auto hidden = PathsWith(Role::kNotMounted); !hidden.empty()) {
    return fmt::format("the storage of {} is not mounted", Printable(hidden.front(), 200));
  }
  if (scan.stopped_at.empty()) return {};
  return "the search of the disk stopped in /" + Printable(scan.stopped_at.front(), 200);
}

Inventory TakeInventory(const FileView& root, const LiveClues& clues) {
  Inventory inventory;
  for (const Running& etcd : clues.running) {
    AddPath(Role::kInUse, Evidence::kProcess, etcd.data_directory, inventory);
  }
  TakeConfigured(root, ReadConfigured(root, ""), inventory);
  if (Exists(root, kHostRoot).value_or(true)) {
    TakeConfigured(root, ReadConfigured(root, std::string(kHostRoot)), inventory);
  }
  // A running etcd shows which directory is in use, and a default does not.
  for (DataDirectory& entry : inventory.entries) {
    if (IsDefaultInUse(entry) && !clues.running.empty()) entry.role = Role::kUnknown;
  }
  for (const PodData& pod : FindPodData(root)) {
    AddPath(pod.has_data ? Role::kInUse : Role::kAwaited, Evidence::kPod, pod.directory, inventory);
  }
  for (const std::string& path : clues.locked) {
    if (compat::Contains(inventory.in_use(), path)) continue;
    AddPath(Role::kInUse, Evidence::kProcess, path.substr(1), inventory);
  }
  DropGuesses(inventory);
  if (!clues.scan) return inventory;
  inventory.lost_pods = FindPodsWithoutData(root);
  TakeDataOfPods(root, inventory);
  if (clues.always_scans || inventory.in_use().empty() || !inventory.lost_pods.empty()) {
    TakeScan(root, clues.scan(), inventory);
    DropGuesses(inventory);
    TakeDataOfPods(root, inventory);
  }
  // The emptyDir of such a pod gets a diagnosis of its own.
  std::erase_if(inventory.lost_pods, [&](const EtcdPod& pod) {
    return std::ranges::any_of(inventory.entries,
                               [&](auto& entry) { return IsOnVolumeOf(pod, entry); });
  });
  return inventory;
}

Inventory TakeVolumeInventory(const FileView& volume, bool always_scans) {
  Inventory inventory;
  TakeConfigured(volume, ReadConfigured(volume, std::nullopt), inventory);
  if (always_scans || inventory.in_use().empty()) {
    const NodeFiles files(volume, KindOf("kubeadm"));
    TakeScan(volume, ScanForData(files, "", {.directories = kMaxDirectoriesOnVolume}), inventory);
    DropGuesses(inventory);
  }
  return inventory;
}

// A restore beside data that is in use is a common way to try a backup, so only a directory inside or
// around that data counts as a mistake.
std::string FindMeantDirectory(const Inventory& inventory, const Layout& named) {
  const std::string path = "/" + named.data_directory;
  const std::vector<std::string> in_use = inventory.in_use();
  std::vector<std::string> empty;
  for (const DataDirectory& entry : inventory.entries) {
    const bool is_next =
        in_use.empty() && &entry.layout == inventory.awaited() && entry.layout.etcd;
    if (entry.role == Role::kAwaited && (entry.is_enabled || is_next))
      empty.push_back(entry.path());
  }
  if (compat::Contains(empty, path) || compat::Contains(in_use, path)) return {};
  const auto is_nested = [&](const std::string& other) { return AreNested(other, path); };
  const auto used = std::ranges::find_if(in_use, is_nested);
  if (used != in_use.end()) return *used;
  const bool is_usual_place = !named.host.kind->data_directory.empty() && !named.pod;
  const auto meant = std::ranges::find_if(empty, [&](const std::string& other) {
    return is_nested(other) || ParentPath(other) == ParentPath(path) || is_usual_place;
  });
  return meant == empty.end() ? "" : *meant;
}

}  // namespace rescue::node
