#include "rescue/advice/node/configured.h"

#include <ranges>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/advice/node/unit.h"

namespace rescue::node {
namespace {

bool HasOneOf(const NodeFiles& files, std::span<const std::string_view> signs) {
  return std::ranges::any_of(signs, [&](std::string_view sign) {
    if (!sign.starts_with('/')) return ReadUnit(files, sign).has_value();
    const std::size_t blank = std::min(sign.find(' '), sign.size());
    const std::string_view path = sign.substr(0, blank);
    return blank == sign.size() ? files.Find(path).has_value()
                                : files.Text(path).value_or("").contains(sign.substr(blank + 1));
  });
}

// The places where a kind has its data: paths that need not be there, or with '*' are.
std::vector<std::string> UsualDirectories(const NodeFiles& files, const NodeKind& kind) {
  auto paths = files.PathsOf(kind.data_directory);
  // Each volume has one of its own.
  std::string index;
  for (const std::string& path : files.PathsOf(kind.names_current)) {
    const auto text = ReadWhole(files.view(), path, kMiB);
    if (text) index += AsText(*text);
  }
  if (!index.empty()) {
    std::erase_if(paths, [&](const std::string& path) { return !index.contains(LastName(path)); });
  }
  return paths;
}

// A pod may only have etcd in its name, and run a manager or a backup. It has no data in the default
// directory without a volume for it. A mount of the node's whole root says nothing about that.
bool LacksVolumeForDefault(const Said& found) {
  const NodeKind& kind = *found.host.kind;
  if (!found.manifest || !IsStaticPod(kind) || found.manifest->container == "etcd") return false;
  return std::ranges::none_of(found.manifest->mounts, [&](const Mount& mount) {
    const std::string path = NormalPath(mount.host_path);
    return path != "/" && AreNested(path, found.host.PathOf(kind.data_directory));
  });
}

// The lower the value, the more certain the entry is.
auto RankOf(const DataDirectory& entry) {
  const bool is_used = entry.role == Role::kInUse || entry.role == Role::kNotMounted;
  return std::tuple(entry.role != Role::kInUse, is_used ? entry.evidence : Evidence::kNone,
                    !entry.is_enabled, entry.evidence != Evidence::kOtherConfigured,
                    !entry.layout.etcd, entry.role != Role::kAwaited);
}

// Reads the node's files, for each row of the table of kinds.
class ConfigurationReader {
 public:
  ConfigurationReader(const FileView& view, const std::optional<std::string>& above)
      : view_(view), above_(above) {}

  Configured Run() && {
    result_.mounted = NodeFiles(view_, KindOf("kubeadm"), above_).ReadMounted();
    for (const NodeKind& row : NodeKinds()) LookFor(row);
    LookForOthers();
    SetDefaultsAside();
    std::ranges::stable_partition(result_.entries, IsNamedInUse);
    return std::move(result_);
  }

 private:
  void LookFor(const NodeKind& row) {
    if (row.data_directory.empty()) {
      if (!above_ && HoldsMember(view_, "")) Add(Role::kInUse, Evidence::kUsualPlace, {});
      return;
    }
    const NodeFiles files(view_, row, above_, result_.mounted);
    const bool has_sign = HasOneOf(files, row.signs);
    if (!has_sign && !row.signs.front().empty()) return;
    const bool is_another = HasOneOf(files, row.others_signs);
    const bool is_less =
        !row.needs.front().empty() && files.Find("/etc") && !HasOneOf(files, row.needs);
    if (is_another || is_less) return;
    const Node host = ReadDistribution(files, row);
    const bool is_moved = host.home.value != row.home.usual;
    auto places = UsualDirectories(files, row);
    if (!result_.elsewhere && row.places.empty() && places.empty()) NoteHiddenDefault(files, row);
    const bool is_known = std::ranges::all_of(
        places, [&](const std::string& path) { return compat::Contains(looked_, path); });
    if (is_known && !places.empty() && !is_moved) return;
    std::ranges::copy(places, std::back_inserter(looked_));

    Said found = ReadEtcd(files, host);
    if (found.data_directory.empty() && is_moved) {
      found.data_directory = host.PathOf(row.data_directory);
    }
    if (!found.data_directory.empty()) return AddNamed(files, found, places);
    for (const std::string& candidate : found.candidates) {
      const auto path = files.PathOf(candidate);
      if (path && !compat::Contains(places, *path)) places.push_back(*path);
    }
    for (const std::string& path : places) AddDefault(files, found, path, has_sign);
  }

  // People give etcd's pod or service any name, and run several beside each other.
  void LookForOthers() {
    const NodeFiles files(view_, KindOf("kubeadm"), above_, result_.mounted);
    std::vector<Node> hosts;
    for (const DataDirectory& entry : result_.entries) {
      const Layout& one = entry.layout;
      if (!IsNamedInUse(entry) || !one.etcd || one.manifest.empty()) continue;
      if (one.host.kind->form != ManifestForm::kPod) continue;
      std::ranges::copy(OtherPods(files, one.host, *one.etcd), std::back_inserter(hosts));
    }
    for (const std::string& service : OtherServices(files, /*all=*/!Has(IsNamedInUse))) {
      hosts.emplace_back(NodeOfKind(KindOf("service"))).unit.value = service;
    }
    for (const Node& host : hosts) {
      const Said found = ReadEtcd(files, host);
      if (found.data_directory.empty()) {
        NoteFaults(found);
      } else {
        AddNamed(files, found, {});
      }
    }
    const bool is_all = !Has(IsNamedInUse);
    for (const Said& found : ReadContainers(files, is_all)) {
      if (found.manifest) AddNamed(files, found, {});
      for (DataDirectory& entry : result_.entries | std::views::filter(IsDefaultInUse)) {
        std::ranges::copy(found.warnings, std::back_inserter(entry.layout.unread));
      }
    }
    // A stopped container may be a former etcd. Without /etc, it is unknown what else the node starts.
    if (!is_all || !Has(IsDefaultInUse) || files.Find("/etc")) return;
    for (DataDirectory& entry : result_.entries) {
      if (IsNamedInUse(entry)) entry.evidence = Evidence::kUsualPlace;
    }
  }

  // If a file names etcd's directory, the default one has the data of a former etcd.
  void SetDefaultsAside() {
    const auto shown = [&](const std::string& path) {
      return above_ ? Printable("/" + path) : ShownOnVolume(path);
    };
    for (DataDirectory& used : result_.entries | std::views::filter(IsNamedInUse)) {
      const std::string& path = used.layout.data_directory;
      for (DataDirectory& other : result_.entries) {
        if (IsDefaultInUse(other) && !other.layout.etcd &&
            After(used.layout.host.kind->data_directory, other.layout.host.kind->data_directory)) {
          SetAside(other);
          other.layout.instead = path;
        }
        if (other.role != Role::kSetAside || other.layout.instead != path) continue;
        used.layout.warnings.push_back(
            fmt::format("there is another data directory in {}, which is left unchanged; the "
                        "node's etcd uses {}",
                        shown(other.layout.data_directory), shown(path)));
      }
    }
  }

  static void SetAside(DataDirectory& entry) {
    entry.role = Role::kSetAside;
    entry.evidence = Evidence::kOtherConfigured;
  }

  // No file names a directory for this etcd, so it uses the default, unless a file is unreadable.
  void AddDefault(const NodeFiles& files, const Said& found, const std::string& path,
                  bool has_sign) {
    Layout layout = MakeLayout(path, files, found);
    NoteFaults(found);
    if (HoldsMember(view_, path))
      return Add(Role::kInUse, Evidence::kUsualPlace, std::move(layout));
    if (!found.faults.empty() || HasEntryFor(found) || LacksVolumeForDefault(found)) {
      return Add(Role::kVacant, Evidence::kUsualPlace, std::move(layout));
    }
    const bool is_enabled = IsStarted(files, layout);
    const bool is_awaited = is_enabled || has_sign || HasOwnUnit(files, found.host);
    Add(is_awaited ? Role::kAwaited : Role::kVacant, Evidence::kUsualPlace, std::move(layout),
        is_enabled);
    if (has_sign) AddAbsent(nullptr, found.host.kind->data_directory, files, found);
  }

  // A file names the directory of this etcd, so it does not use the default `places`.
  void AddNamed(const NodeFiles& files, const Said& found, const std::vector<std::string>& places) {
    const auto path = files.PathOf(found.data_directory);
    const bool is_there = path && found.covered_by.empty() && HoldsMember(view_, *path);
    for (const std::string& place : places) {
      if (place == path) continue;
      Layout layout = MakeLayout(place, files, found);
      if (is_there) layout.instead = *path;
      Add(HoldsMember(view_, place) ? Role::kSetAside : Role::kVacant, Evidence::kOtherConfigured,
          std::move(layout));
    }
    if (!is_there) return AddWithoutData(files, found);
    Add(Role::kInUse, Evidence::kConfiguration, MakeLayout(*path, files, found));
  }

  void AddWithoutData(const NodeFiles& files, const Said& found) {
    const NodeKind& kind = *found.host.kind;
    const bool is_only_etcd = !Has(IsNamedInUse);
    for (DataDirectory& entry : result_.entries) {
      const bool is_its_default = entry.layout.host.kind->data_directory == kind.data_directory;
      if (is_only_etcd && IsDefaultInUse(entry) && !entry.layout.etcd && is_its_default) {
        SetAside(entry);
      }
    }
    const NodeMount* const mount = files.MountOf(found.data_directory);
    const auto path = mount == nullptr
                          ? files.PathOf(found.data_directory)
                          : NodeFiles(view_, kind, above_).PathOf(found.data_directory);
    if (path) {
      Layout layout = MakeLayout(*path, files, found);
      if (mount != nullptr) layout.covered_by = mount->what;
      const bool is_hidden = found.is_started_first || !layout.covered_by.empty();
      // A unit may run a container without a volume, whose data is then in its own layer.
      const bool is_in_layer = found.host.container.is_known() && found.manifest &&
                               FindMount(*found.manifest, found.manifest->data_dir) == nullptr;
      const bool is_enabled = IsStarted(files, layout) && !is_in_layer;
      Add(is_hidden ? Role::kNotMounted : Role::kAwaited, Evidence::kConfiguration,
          std::move(layout), is_enabled);
    }
    AddAbsent(mount, found.data_directory, files, found);
    std::string why = path ? "" : "; the data directory is not on this volume";
    if (found.is_started_first) {
      why = fmt::format("; files inside a container are visible only while it is running: `{}`",
                        HowToStart(found.host).command.shell);
    } else if (mount != nullptr) {
      why = fmt::format("; the node mounts {} at {}", Printable(mount->what), mount->at);
    } else if (!found.covered_by.empty()) {
      why = fmt::format("; its volume {} is not mounted", Printable(found.covered_by));
    }
    const std::string file = found.path.empty() ? "the node's unit" : files.Shown(found.path);
    result_.elsewhere = NoDataDirectory(Printable(found.data_directory),
                                        fmt::format(" (configured in {}{})", file, why));
  }

  void NoteHiddenDefault(const NodeFiles& files, const NodeKind& row) {
    const NodeMount* const mount = files.MountOf(row.data_directory);
    if (mount == nullptr) return;
    Layout layout;
    layout.data_directory = mount->path;
    layout.covered_by = mount->what;
    Add(Role::kNotMounted, Evidence::kUsualPlace, std::move(layout));
    result_.elsewhere =
        Error(ErrorKind::kDataDamaged, "no-data-directory",
              fmt::format("cannot find the data directory: the node mounts {} at {}",
                          Printable(mount->what), mount->at),
              above_ ? "mount it first: " + AsCommand("mount " + ShellWord(mount->at))
                     : Offer("[specify that disk with <--disk>]"));
  }

  // What is mounted there has the data; null: nothing says what that is. Several rows read the same
  // manifest: the first counts.
  void AddAbsent(const NodeMount* mount, std::string_view data_directory, const NodeFiles& files,
                 const Said& found) {
    const auto there = [&](std::string_view path) {
      return std::string(After(NormalPath(path), mount == nullptr ? "/" : mount->at).value_or(""));
    };
    const std::string path = there(data_directory);
    if (compat::Contains(result_.absent, path, &Layout::data_directory)) return;
    Layout& layout = result_.absent.emplace_back(MakeLayout(path, files, found));
    if (mount != nullptr) layout.covered_by = mount->what;
    if (!layout.log_named.empty()) layout.log_directory = there(layout.log_named);
  }

  // Several rows read the same file.
  void NoteFaults(const Said& found) {
    for (const ConfigurationFault& fault : found.faults) {
      if (!compat::Contains(result_.faults, fault)) result_.faults.push_back(fault);
    }
  }

  // Whether an earlier row has read the same file, which starts only one etcd.
  bool HasEntryFor(const Said& found) const {
    return !found.path.empty() && std::ranges::any_of(result_.entries, [&](const auto& entry) {
      return entry.layout.manifest == found.path;
    });
  }

  // Several packages call their unit etcd. Their files of settings tell them apart.
  static bool HasOwnUnit(const NodeFiles& files, const Node& host) {
    const NodeKind& kind = *host.kind;
    const bool is_package = kind.form == ManifestForm::kVariables && !kind.manifest.empty();
    return (!is_package || files.Find(kind.manifest)) && ReadUnit(files, host.unit.value);
  }

  // Whether kubelet or systemd is going to start this etcd.
  static bool IsStarted(const NodeFiles& files, const Layout& layout) {
    return layout.etcd &&
           (IsStaticPod(*layout.host.kind) ? !layout.host.moved_manifest.is_known()
                                           : IsEnabled(files, layout.host.unit.value));
  }

  void Add(Role role, Evidence evidence, Layout layout, bool is_enabled = false) {
    AddEntry({role, evidence, std::move(layout), is_enabled}, result_.entries);
  }

  bool Has(bool (*is_wanted)(const DataDirectory&)) const {
    return std::ranges::any_of(result_.entries, is_wanted);
  }

  const FileView& view_;
  const std::optional<std::string>& above_;
  std::vector<std::string> looked_;
  Configured result_;
};

}  // namespace

Configured ReadConfigured(const FileView& view, const std::optional<std::string>& above) {
  return ConfigurationReader(view, above).Run();
}

Layout DescribeDirectory(const Configured& configured, const FileView& view,
                         std::string_view path) {
  if (const DataDirectory* const entry = FindEntry(configured.entries, path)) return entry->layout;
  Layout layout;
  layout.data_directory = path;
  layout.user = FindVolumeUser(view, path);
  for (const NodeMount& mount : configured.mounted) {
    if (After(path, mount.path)) layout.covered_by = mount.what;
  }
  if (!HoldsMember(view, path)) return layout;
  for (const DataDirectory& entry : configured.entries) {
    const Layout& used = entry.layout;
    if (entry.evidence == Evidence::kOtherConfigured) continue;
    if (ParentPath(used.data_directory) != ParentPath(path)) continue;
    // K3s, RKE2 and k0s use a fixed directory, also if no file names it or it is empty.
    if (IsNamedInUse(entry) || !used.host.kind->home.usual.empty()) {
      layout.host = used.host;
      layout.instead = used.data_directory;
      break;
    }
    if (MayBeUsedInstead(path, entry)) layout.host = used.host;
  }
  return layout;
}

void TakeUnread(const Configured& configured, Layout& layout) {
  if (layout.faults.empty()) layout.faults = configured.faults;
  if (!layout.manifest.empty()) return;
  for (const DataDirectory& entry : configured.entries) {
    const Layout& other = entry.layout;
    const bool is_unread = !other.faults.empty() || (!other.etcd && !other.unread.empty());
    const bool is_guess = other.is_guessed && !other.host.container.is_known();
    if (!is_guess && (entry.evidence != Evidence::kUsualPlace || !is_unread)) continue;
    layout.host = other.host;
    layout.manifest = other.manifest;
    layout.unread = other.unread;
    if (is_guess && other.unread.empty()) {
      layout.unread.emplace_back("a script starts etcd, so its data directory is not confirmed");
    }
    return;
  }
}

void AddEntry(DataDirectory entry, std::vector<DataDirectory>& entries) {
  if (const DataDirectory* const known = FindEntry(entries, entry.layout.data_directory)) {
    if (RankOf(*known) <= RankOf(entry)) return;
    entries.erase(entries.begin() + (known - entries.data()));
  }
  entries.push_back(std::move(entry));
}

const DataDirectory* FindEntry(const std::vector<DataDirectory>& entries, std::string_view path) {
  const auto found = std::ranges::find_if(
      entries, [&](const DataDirectory& entry) { return entry.layout.data_directory == path; });
  return found == entries.end() ? nullptr : &*found;
}

}  // namespace rescue::node
