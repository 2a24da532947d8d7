#include "rescue/advice/node/layout.h"

#include "rescue/advice/node/address.h"
#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/node/moved_manifest.h"
#include "rescue/advice/node/node_files.h"
#include "rescue/advice/node/program_version.h"
#include "rescue/advice/node/unconfigured.h"
#include "rescue/advice/node/unit.h"

namespace rescue::node {
namespace {

constexpr std::string_view kHost = "host";                  // a container's sight of its node
constexpr std::string_view kPodVolumes = "/kubelet/pods/";  // where kubelet mounts a pod's volumes

std::string Shown(std::string_view path) {
  return path.empty() ? "the root directory" : Printable(path);
}

Error NoDataDirectory(std::string_view where, std::string_view why = {}) {
  return {ErrorKind::kDataDamaged, "no-data-directory",
          fmt::format("cannot find the data directory: no member/ in {}{}", where, why),
          Offer("[if the data directory is elsewhere on the disk, specify it with <--data-dir>]; "
                "if its content is lost, restore a backup[ with <--from>]")};
}

// What kubeadm saves before an upgrade, and K3s and RKE2 before they restore a snapshot; then where
// people put an etcd that they start by hand.
constexpr std::string_view kCopies[] = {"/etc/kubernetes/tmp/*",
                                        "/etc/kubernetes/tmp/*/etcd",
                                        "/var/lib/rancher/*/server/db/*",
                                        "/*",
                                        "/data/*",
                                        "/opt/*",
                                        "/srv/*",
                                        "/var/lib/*"};

bool HasOneOf(const NodeFiles& files, std::span<const std::string_view> signs) {
  return std::ranges::any_of(signs, [&](std::string_view sign) {
    if (!sign.starts_with('/')) return ReadUnit(files, sign).has_value();
    const std::size_t blank = std::min(sign.find(' '), sign.size());
    const std::string_view path = sign.substr(0, blank);
    return blank == sign.size() ? files.Find(path).has_value()
                                : files.Text(path).value_or("").contains(sign.substr(blank + 1));
  });
}

// Where the node's root directory may be, as seen by this process.
std::vector<std::string_view> NodeRoots(const FileView& root) {
  if (Exists(root, kHost).value_or(true)) return {"", kHost};
  return {""};
}

// A part of a view as a whole one: a node's volume that is mounted on this machine.
class Below final : public FileView {
 public:
  Below(const FileView& view, std::string_view top) : view_(view), top_(top) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return view_.Open(JoinPath(top_, path));
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return view_.Stat(JoinPath(top_, path));
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return view_.List(JoinPath(top_, path));
  }
  std::uint64_t StorageOf(std::string_view path) const override {
    return view_.StorageOf(JoinPath(top_, path));
  }

 private:
  const FileView& view_;
  std::string top_;
};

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

// What the operator should know before the node starts with this manifest again.
void AddWarnings(const Manifest& manifest, const NodeFiles& files, Layout& layout) {
  const std::string where = Printable(files.Shown(layout.manifest));
  const auto warn = [&](std::string text) {
    layout.warnings.push_back(where + ": " + std::move(text));
  };
  for (const std::string& note : manifest.notes) {
    layout.unread.push_back(fmt::format("{}: {}", where, note));
  }
  if (manifest.force_new_cluster) {
    // Whoever does not know it loses the first member that joins.
    const auto said = manifest.where.find("force-new-cluster");
    const bool names_file = said != manifest.where.end() && said->second.place.starts_with('/');
    layout.unread.push_back(
        fmt::format("{} is set: at every start, etcd removes all other members and discards "
                    "uncommitted WAL entries; remove the flag",
                    names_file ? Printable(said->second.Text()) : where + ": --force-new-cluster"));
  }
  if (!manifest.config_file.empty()) {
    warn(
        fmt::format("etcd reads {} and ignores its other flags, so values shown from those flags "
                    "may not be in effect",
                    Printable(manifest.config_file)));
  }
  if (manifest.shell_command)
    warn("cannot parse the command that starts etcd, so its flags are unknown");
  if (!layout.log_named.empty()) {
    warn(fmt::format("the WAL is not in the data directory but in {} (--wal-dir)",
                     Printable(layout.log_named)));
  }
  if (!manifest.data_dir.empty() && !manifest.image.empty() &&
      !HostPath(manifest, manifest.data_dir)) {
    // What lies there on the node is not etcd's.
    layout.unread.push_back(
        fmt::format("{}: --data-dir {} is not on a hostPath volume, so etcd's data would be lost "
                    "with its container",
                    where, Printable(manifest.data_dir)));
  }
}

// A unit that runs etcd in a container has its etcdctl there, too.
const NodeKind& InContainer(const NodeKind& kind, const Container& container) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (container.name.empty() || !kind.procedures.etcdctl.program.empty()) return kind;
  return WithEtcdctl(kind,
                     {.exec = container.runtime + " exec",
                      .program = ShellWord(Printable(container.name, 200)) + " etcdctl"},
                     Told::kInContainer);
}

// Everything that a view has of etcd, by the rows of the table.
class Search {
 public:
  Search(const FileView& view, std::optional<std::string> above)
      : view_(view), above_(std::move(above)) {
    mounted = NodeFiles(view, KindOf("kubeadm"), above_).ReadMounted();
    for (const NodeKind& row : NodeKinds()) LookFor(row);
    LookForOthers();
    Settle();
    if (said.empty() && usual.empty() && !above_ && !elsewhere) LookEverywhere();
    // What a file names goes before another kind's usual place, which is the same one.
    std::ranges::stable_partition(empty, [](const Layout& one) { return one.etcd.has_value(); });
  }

  // With the node's own word first; others are left out when it names one.
  std::vector<Layout> said;
  std::vector<Layout> usual;
  // In a usual place, which the node's etcd does not use.
  std::vector<Layout> abandoned;
  // Where one belongs, and none is yet, or any more; of the first, something is there that starts it.
  std::vector<Layout> empty;
  std::optional<Layout> awaited;
  std::vector<std::string> looked;
  std::optional<Error> elsewhere;  // the node's own word leads to nothing here
  std::vector<Layout> absent;      // as FindAbsent gives them
  std::vector<NodeMount> mounted;

 private:
  void LookFor(const NodeKind& row) {
    if (row.data_directory.empty()) {
      if (!above_ && HoldsMember(view_, "")) usual.emplace_back();
      return;
    }
    const NodeFiles files(view_, row, above_, mounted);
    const bool has_sign = HasOneOf(files, row.signs);
    if (!has_sign && !row.signs.front().empty()) return;
    const bool is_another = HasOneOf(files, row.others_signs);
    const bool is_less =
        !row.needs.front().empty() && files.Find("/etc") && !HasOneOf(files, row.needs);
    if (is_another || is_less) return;
    const NodeKind& service = WithUnit(row, FindUnit(files, row));
    const std::string home = FindHome(files, service);
    const NodeKind& at_home = WithHome(service, home);
    auto places = UsualDirectories(files, row);
    if (const NodeMount* const mount = files.MountOf(row.data_directory);
        !elsewhere && row.places.empty() && places.empty() && mount != nullptr) {
      elsewhere = Error(ErrorKind::kDataDamaged, "no-data-directory",
                        fmt::format("cannot find the data directory: the node mounts {} at {}",
                                    Printable(mount->what), mount->at),
                        above_ ? Offer("mount it first: mount {}", mount->at)
                               : Offer("[specify that disk with <--disk>]"));
    }
    const bool is_known = std::ranges::all_of(
        places, [&](const std::string& path) { return compat::Contains(looked, path); });
    if (is_known && !places.empty() && home.empty()) return;
    std::ranges::copy(places, std::back_inserter(looked));

    Said found = ReadEtcd(files, at_home);
    const NodeKind& kind = found.kind != nullptr ? *found.kind : at_home;
    if (found.data_directory.empty() && !home.empty()) found.data_directory = kind.data_directory;
    if (!found.data_directory.empty()) return FollowWord(files, kind, found, places);
    for (const std::string& candidate : found.candidates) {
      const auto path = files.PathOf(candidate);
      if (path && !compat::Contains(places, *path)) places.push_back(*path);
    }
    for (const std::string& path : places) {
      if (!HoldsMember(view_, path)) {
        empty.push_back(LayoutAt(path, files, kind, found));
        if (!awaited && (has_sign || ReadUnit(files, kind.unit))) awaited = empty.back();
        if (has_sign) AddAbsent(nullptr, kind.data_directory, files, kind, found);
        continue;
      }
      usual.push_back(LayoutAt(path, files, kind, found));
      AddCopies(files, kind, found, path);
    }
  }

  // People give etcd's pod or service any name, and run several beside each other.
  void LookForOthers() {
    const NodeFiles files(view_, KindOf("kubeadm"), above_, mounted);
    std::vector<const NodeKind*> kinds;
    for (const Layout& one : said) {
      if (one.kind->form == ManifestForm::kPod && one.etcd && !one.manifest.empty()) {
        std::ranges::copy(OtherPods(files, *one.kind, *one.etcd), std::back_inserter(kinds));
      }
    }
    for (const std::string& service : OtherServices(files, /*all=*/said.empty())) {
      kinds.push_back(&WithUnit(KindOf("service"), service));
    }
    for (const NodeKind* const kind : kinds) {
      const Said found = ReadEtcd(files, *kind);
      if (!found.data_directory.empty()) FollowWord(files, *kind, found, {});
    }
    const bool is_all = said.empty();
    for (const Said& found : ReadContainers(files, is_all)) {
      if (found.manifest) FollowWord(files, *found.kind, found, {});
      for (Layout& layout : usual) {
        std::ranges::copy(found.warnings, std::back_inserter(layout.unread));
      }
    }
    // A stopped one may be a former etcd: what else the node starts stands in /etc.
    if (is_all && !usual.empty() && !files.Find("/etc")) {
      std::ranges::move(std::exchange(said, {}), std::back_inserter(usual));
    }
  }

  // Where one file names the directory of etcd, what lies in the usual one is a former etcd's,
  // unless another file names that.
  void Settle() {
    const auto at = [](const Layout& layout) {
      return fmt::format("{}/", layout.kind->data_directory);
    };
    std::erase_if(usual, [&](Layout& layout) {
      if (compat::Contains(said, layout.data_directory, &Layout::data_directory)) return true;
      const auto used = std::ranges::find_if(
          said, [&](const Layout& other) { return at(other).starts_with(at(layout)); });
      if (layout.etcd || used == said.end()) return false;
      layout.instead = used->data_directory;
      abandoned.push_back(std::move(layout));
      return true;
    });
    const auto shown = [&](const std::string& path) {
      return above_ ? Printable("/" + path) : Shown(path);
    };
    for (Layout& used : said) {
      for (const Layout& other : abandoned) {
        if (other.instead != used.data_directory || !HoldsMember(view_, other.data_directory)) {
          continue;
        }
        used.warnings.push_back(
            fmt::format("there is another data directory in {}, which is left unchanged; the "
                        "node's etcd uses {}",
                        shown(other.data_directory), shown(used.data_directory)));
      }
    }
  }

  // A volume that only etcd has, in folders that somebody chose; or nothing says where it is. Not
  // where etcd's own directory is there, and empty: then what is elsewhere is a copy.
  void LookEverywhere() {
    constexpr int kDeepest = 4;
    constexpr std::size_t kMostFolders = 2000;
    if (NodeFiles(view_, KindOf("kubeadm")).Find("/var/lib/etcd")) return;
    std::vector<std::string> folders = {""};
    for (std::size_t i = 0; i < folders.size() && i < kMostFolders; ++i) {
      for (const DirectoryEntry& entry : EntriesOf(view_, folders[i])) {
        // Nothing that changes lies in /usr, which has most folders; in /tmp are copies.
        const bool is_passed_over = entry.name == "usr" || entry.name == "tmp";
        if (entry.type != FileType::kDirectory || is_passed_over) continue;
        const std::string path = JoinPath(folders[i], entry.name);
        if (view_.Stat(JoinPath(path, "member/snap"))) {
          usual.emplace_back().data_directory = path;
        } else if (std::ranges::count(path, '/') + 1 < kDeepest) {
          folders.push_back(path);
        }
      }
    }
  }

  Layout LayoutAt(std::string path, const NodeFiles& files, const NodeKind& kind,
                  const Said& found) const {
    Layout layout;
    layout.kind = &kind;
    layout.data_directory = std::move(path);
    layout.manifest = found.path;
    layout.etcd = found.manifest;
    layout.unread = found.warnings;
    layout.faults = found.faults;
    layout.covered_by = found.covered_by;
    layout.supervision = found.supervision;
    layout.user = found.user;
    layout.container = found.container;
    layout.is_manifest_moved = found.is_manifest_moved;
    const auto sqlite = kind.sqlite.empty() ? std::nullopt : files.Find(kind.sqlite);
    if (sqlite) layout.sqlite = files.Shown(*sqlite);
    layout.member_hosts = found.member_hosts;
    layout.log_file = found.log_file;
    layout.without_etcd = found.without_etcd;
    // A disk may lack what a running node has.
    const WithoutEtcd& signs = kind.without_etcd;
    if (above_ && !signs.worker.empty() && files.Find(signs.worker) && !files.Find(signs.server) &&
        !IsEnabled(files, kind.unit)) {
      layout.without_etcd = fmt::format("it is a worker node, without {}", signs.server);
    }
    for (const auto& [flag, file] : kind.tls) {
      const auto place = files.Find(file);
      if (place) layout.tls[flag] = *place;
      if (place && layout.etcd) layout.etcd->tls.try_emplace(flag, file);
    }
    if (!found.manifest) return layout;
    layout.kind = &WithArguments(InContainer(kind, found.container), *found.manifest);
    if (found.manifest->mounts.empty() && found.manifest->program.starts_with('/')) {
      const auto program = files.PathOf(found.manifest->program);
      if (program) layout.etcd->version = ReadEtcdVersion(files.view(), *program);
    }
    if (const std::string& named = found.manifest->wal_dir; !named.empty()) {
      // Without a mount there, what etcd wrote is lost with its container.
      const auto host =
          found.manifest->mounts.empty() ? std::optional(named) : HostPath(*found.manifest, named);
      layout.log_named = host.value_or(named);
      layout.log_directory = host ? files.PathOf(*host).value_or("") : "";
    }
    for (const auto& [flag, file] : found.manifest->tls) {
      layout.tls[flag] = files.PathOf(HostPath(*found.manifest, file).value_or(file)).value_or("");
    }
    if (layout.log_directory == JoinPath(layout.data_directory, "member/wal")) {
      layout.log_named = layout.log_directory = "";
    }
    AddWarnings(*found.manifest, files, layout);
    return layout;
  }

  // What is mounted there has the data; null: nothing says what that is. Several rows read the same
  // manifest: the first counts.
  void AddAbsent(const NodeMount* mount, std::string_view data_directory, const NodeFiles& files,
                 const NodeKind& kind, const Said& found) {
    const auto there = [&](std::string_view path) {
      return std::string(After(NormalPath(path), mount == nullptr ? "/" : mount->at).value_or(""));
    };
    const std::string path = there(data_directory);
    if (compat::Contains(absent, path, &Layout::data_directory)) return;
    Layout& layout = absent.emplace_back(LayoutAt(path, files, kind, found));
    if (mount != nullptr) layout.covered_by = mount->what;
    if (!layout.log_named.empty()) layout.log_directory = there(layout.log_named);
  }

  void FollowWord(const NodeFiles& files, const NodeKind& kind, const Said& found,
                  const std::vector<std::string>& places) {
    const auto path = files.PathOf(found.data_directory);
    const bool is_there = path && HoldsMember(view_, *path);
    for (const std::string& place : places) {
      if (place == path) continue;
      abandoned.push_back(LayoutAt(place, files, kind, found));
      if (is_there) abandoned.back().instead = *path;
    }
    if (!is_there) {
      // Then what lies in the usual place is a former etcd's.
      const auto former = [&](const Layout& one) {
        return !one.etcd && one.kind->data_directory == kind.data_directory;
      };
      if (said.empty()) {
        std::ranges::copy_if(usual, std::back_inserter(abandoned), former);
        std::erase_if(usual, former);
      }
      if (path) empty.push_back(LayoutAt(*path, files, kind, found));
      if (path && !awaited && !found.is_started_first) awaited = empty.back();
      const NodeMount* const mount = files.MountOf(found.data_directory);
      AddAbsent(mount, found.data_directory, files, kind, found);
      elsewhere = NoDataDirectory(
          Printable(found.data_directory),
          fmt::format(
              " (configured in {}{})",
              found.path.empty() ? "the node's unit" : files.Shown(found.path),
              found.is_started_first
                  ? fmt::format(
                        "; files inside a container are visible only while it is running: {}",
                        kind.procedures.start)
              : mount != nullptr
                  ? fmt::format("; the node mounts {} at {}", Printable(mount->what), mount->at)
              : path ? ""
                     : "; the data directory is not on this volume"));
    } else if (!compat::Contains(said, *path, &Layout::data_directory)) {
      said.push_back(LayoutAt(*path, files, kind, found));
    }
  }

  // Where nothing says which directory etcd uses, a copy beside the usual one may be it.
  void AddCopies(const NodeFiles& files, const NodeKind& kind, const Said& found,
                 const std::string& path) {
    if (found.manifest || kind.data_directory.find('*') != std::string_view::npos) return;
    if (!kind.home.usual.empty()) return;  // the distribution uses only its own directory
    const std::string above = ParentPath(path);
    for (const DirectoryEntry& entry : EntriesOf(view_, above)) {
      const std::string name = LastName(path);
      const bool is_copy = entry.name.size() > name.size() && entry.name.starts_with(name) &&
                           std::ispunct(static_cast<unsigned char>(entry.name[name.size()])) != 0;
      const bool has_a_row = std::ranges::any_of(NodeKinds(), [&](const NodeKind& other) {
        return LastName(other.data_directory) == entry.name;
      });
      const std::string copy = JoinPath(above, entry.name);
      if (is_copy && !has_a_row && HoldsMember(view_, copy)) {
        usual.push_back(LayoutAt(copy, files, kind, found));
      }
    }
  }

  const FileView& view_;
  std::optional<std::string> above_;
};

// The one that was asked for, with what is known of it.
Layout Named(const Search& search, const FileView& view, std::string_view named) {
  for (const auto* layouts : {&search.said, &search.usual, &search.abandoned, &search.empty}) {
    const auto found = std::ranges::find(*layouts, named, &Layout::data_directory);
    if (found != layouts->end()) return *found;
  }
  Layout layout;
  layout.data_directory = named;
  for (const NodeMount& mount : search.mounted) {
    if (fmt::format("{}/", named).starts_with(mount.path + "/")) layout.covered_by = mount.what;
  }
  for (const auto* layouts : {&search.said, &search.usual, &search.empty}) {
    for (const Layout& used : *layouts) {
      // K3s, RKE2 and k0s use a fixed directory, also if no file names it or it is empty.
      const bool is_certain = layouts == &search.said || !used.kind->home.usual.empty();
      // Beside the one in use: a former one, or a copy.
      if (!is_certain || ParentPath(used.data_directory) != ParentPath(named) ||
          !HoldsMember(view, named)) {
        continue;
      }
      layout.kind = used.kind;
      layout.instead = used.data_directory;
      return layout;
    }
  }
  return layout;
}

// Nobody names this directory; but a manifest that cannot be read may.
void TakeUnread(const Search& search, Layout& layout) {
  for (const auto* layouts : {&search.usual, &search.empty}) {
    for (const Layout& other : *layouts) {
      if (other.etcd || other.unread.empty() || !layout.unread.empty()) continue;
      layout.kind = other.kind;
      layout.manifest = other.manifest;
      layout.unread = other.unread;
    }
  }
}

// Data that nothing says etcd uses: of one that people start by hand, or a copy that an upgrade or a
// restore has left.
std::vector<std::string> FindCopies(const FileView& volume) {
  const NodeFiles files(volume, KindOf("kubeadm"));
  std::vector<std::string> copies;
  for (const std::string_view place : kCopies) {
    std::ranges::copy_if(files.PathsOf(place), std::back_inserter(copies),
                         [&](const std::string& path) { return HoldsMember(volume, path); });
  }
  return copies;
}

bool HasDirectory(const FileView& volume, std::string_view path) {
  const auto status = volume.Stat(path);
  return status && status->type == FileType::kDirectory;
}

// A missing directory needs the node's own word, because a worker node has none either.
bool WasEmptied(const Search& search, const FileView& volume, const Layout& layout) {
  const bool is_awaited = search.awaited && search.awaited->data_directory == layout.data_directory;
  if (!layout.sqlite.empty() || (search.elsewhere && !layout.etcd && !is_awaited)) return false;
  if (HasDirectory(volume, layout.data_directory)) return true;
  return is_awaited && (layout.etcd || !layout.kind->home.usual.empty()) &&
         HasDirectory(volume, ParentPath(layout.data_directory));
}

}  // namespace

Result<std::optional<Layout>> FindEmptiedLayout(const FileView& volume,
                                                std::optional<std::string_view> named) {
  Search search(volume, std::nullopt);
  if (named) {
    if (HoldsMember(volume, *named) || !HasDirectory(volume, ParentPath(*named))) {
      return std::nullopt;
    }
    Layout layout = Named(search, volume, *named);
    const Layout* const used = !search.said.empty()                     ? &search.said.front()
                               : search.awaited && search.awaited->etcd ? &*search.awaited
                                                                        : nullptr;
    const bool is_in_use = std::ranges::any_of(
        search.empty, [&](const Layout& one) { return one.etcd && one.data_directory == *named; });
    if (used != nullptr && !is_in_use) layout.instead = used->data_directory;
    return layout;
  }
  if (!search.said.empty() || !search.usual.empty()) return std::nullopt;
  std::vector<const Layout*> found;
  std::vector<std::string> paths;
  for (const Layout& layout : search.empty) {
    const bool is_less_certain = !found.empty() && found.front()->etcd && !layout.etcd;
    if (is_less_certain || !WasEmptied(search, volume, layout)) continue;
    if (compat::Contains(paths, Shown(layout.data_directory))) continue;
    found.push_back(&layout);
    paths.push_back(Shown(layout.data_directory));
  }
  if (found.empty()) return std::nullopt;
  if (found.size() == 1) return *found.front();
  return Fail(
      ErrorKind::kRefused, "ambiguous-data-directory",
      fmt::format("more than one empty data directory was found: {}", fmt::join(paths, ", ")),
      Offer("[select the right one with <--data-dir>]"));
}

std::string PlaceOfFlags(const Layout& layout) {
  if (layout.manifest.ends_with("/config.v2.json") ||
      layout.manifest.ends_with("/userdata/config.json")) {
    return fmt::format(
        "the Compose file, unit or command that creates container {}, and create it "
        "again",
        Printable(layout.container.name, 80));
  }
  return layout.manifest.empty() ? "" : "/" + layout.manifest;
}

Result<Layout> FindLayout(const FileView& volume, std::string_view named) {
  Search search(volume, std::nullopt);
  if (!named.empty()) {
    if (!HoldsMember(volume, named)) return Fail(NoDataDirectory(Shown(named)));
    Layout layout = Named(search, volume, named);
    if (layout.kind->data_directory.empty()) TakeUnread(search, layout);
    return layout;
  }
  auto found = search.said;
  std::ranges::copy(search.usual, std::back_inserter(found));
  if (found.empty() && search.elsewhere) return Fail(*std::move(search.elsewhere));
  if (found.empty()) {
    constexpr std::size_t kShown = 3;
    const auto& looked = search.looked;
    Error error = NoDataDirectory(fmt::format(
        "{} or {}", fmt::join(looked.begin(), looked.begin() + kShown, ", "),
        Plural(looked.size() - kShown, "# other usual location", "# other usual locations")));
    if (const auto copies = FindCopies(volume); !copies.empty()) {
      error.hint =
          Offer("other etcd data was found, which may be older[; to use it, add <--data-dir> {}]",
                fmt::to_string(fmt::join(copies, ", or ")));
    }
    return Fail(std::move(error));
  }
  std::vector<std::string> paths;
  paths.reserve(found.size());
  for (const Layout& layout : found) paths.push_back(layout.data_directory);
  if (search.said.empty() && found.size() > 1) {
    std::ranges::transform(paths, paths.begin(), Shown);
    return Fail(ErrorKind::kRefused, "ambiguous-data-directory",
                fmt::format("more than one data directory was found: {}", fmt::join(paths, ", ")),
                Offer("[select the right one with <--data-dir>]"));
  }
  found.front().others.assign(paths.begin() + 1, paths.end());
  return std::move(found.front());
}

Result<std::vector<Layout>> FindLayouts(const FileView& volume) {
  Search search(volume, std::nullopt);
  std::ranges::move(search.usual, std::back_inserter(search.said));
  if (search.said.empty() && search.elsewhere) return Fail(*std::move(search.elsewhere));
  return std::move(search.said);
}

std::vector<Layout> FindAbsent(const FileView& volume) {
  return Search(volume, std::nullopt).absent;
}

ConfiguredPlaces FindConfiguredPlaces(const FileView& root) {
  ConfiguredPlaces places;
  for (const std::string_view above : NodeRoots(root)) {
    Search search(root, std::string(above));
    for (const Layout& layout : search.said) places.named.push_back(layout.data_directory);
    for (const Layout& layout : search.usual) places.usual.push_back(layout.data_directory);
    for (const Layout& layout : search.empty) {
      const NodeKind& kind = *layout.kind;
      const NodeFiles files(root, kind, std::string(above));
      const bool is_on =
          IsStaticPod(kind) ? !layout.is_manifest_moved : IsEnabled(files, kind.unit);
      if (is_on && layout.etcd) places.emptied.push_back(layout.data_directory);
      const auto entries = root.List(layout.data_directory);
      if (places.usual_place.empty() && kind.places.empty() && entries && entries->empty()) {
        places.usual_place = layout.data_directory;
      }
    }
    if (!places.awaited) places.awaited = std::move(search.awaited);
    if (search.elsewhere) places.elsewhere = std::move(search.elsewhere);
  }
  return places;
}

namespace {

// Of a data directory on another node's volume, mounted here: what that node's files say. None of
// this machine's etcds matters there.
std::optional<Layout> LayoutOnMounted(const FileView& root, const std::string& path) {
  constexpr std::string_view kSigns[] = {"etc", "ostree/deploy", "constellation"};
  for (std::string top = ParentPath(path); !top.empty(); top = ParentPath(top)) {
    const Below volume(root, top);
    if (std::ranges::none_of(kSigns, [&](auto sign) { return volume.Stat(sign).has_value(); })) {
      continue;
    }
    auto found = FindLayout(volume, path.substr(top.size() + 1));
    if (!found) return std::nullopt;
    for (std::string* const place :
         {&found->data_directory, &found->manifest, &found->log_directory, &found->instead}) {
      if (!place->empty()) *place = JoinPath(top, *place);
    }
    for (std::string& other : found->others) other = JoinPath(top, other);
    for (auto& [flag, file] : found->tls) file = file.empty() ? file : JoinPath(top, file);
    found->is_mounted = true;
    return *std::move(found);
  }
  return std::nullopt;
}

// Where a pod mounts its volume is known only while it runs.
void NoteGuessedPlace(const FileView& root, Layout& layout) {
  if (HoldsMember(root, layout.data_directory)) return;
  for (const PodData& pod : FindPodData(root)) {
    if (pod.directory != layout.data_directory || pod.assumed_mount.empty()) continue;
    layout.unread.push_back(
        fmt::format("etcd reads this directory only if its pod mounts the volume at {}",
                    Printable(pod.assumed_mount, 200)));
  }
}

}  // namespace

Layout LayoutOnMachine(const FileView& root, std::string_view data_directory,
                       std::span<const Running> running) {
  const std::string path = NormalPath(data_directory).substr(1);
  // Whose root is where: this machine's, a container's sight of its node, a volume of a pod.
  std::vector<std::string> roots = {""};
  if (path.starts_with(fmt::format("{}/", kHost))) roots.insert(roots.begin(), std::string(kHost));
  const std::size_t pods = ("/" + path).find(kPodVolumes);
  for (std::string above = ParentPath(path);
       pods != std::string::npos && above.size() >= pods + kPodVolumes.size();
       above = ParentPath(above)) {
    roots.insert(roots.begin(), above);
  }
  Layout layout;
  layout.data_directory = path;
  Layout unread = layout;
  bool is_said = false;
  for (const std::string& above : roots) {
    Search search(root, above);
    Layout found = Named(search, root, path);
    if (found.kind->data_directory.empty() && found.covered_by.empty()) {
      TakeUnread(search, unread);
      continue;
    }
    layout = std::move(found);
    is_said = compat::Contains(search.said, path, &Layout::data_directory);
    for (const auto* more : {&search.said, &search.usual}) {
      for (const Layout& other : *more) {
        if (other.data_directory != path) layout.others.push_back(other.data_directory);
      }
    }
    break;
  }
  layout.pod = PodOfDirectory(root, path);
  if (layout.pod && layout.kind->data_directory.empty())
    layout.kind = &KindOf("statefulset-volume");
  const auto runs = std::ranges::find(running, path, &Running::data_directory);
  if (runs == running.end() && layout.kind->data_directory.empty() && layout.covered_by.empty()) {
    if (auto mounted = LayoutOnMounted(root, path)) return *std::move(mounted);
    if (!unread.unread.empty()) return unread;
  }
  if (layout.pod) NoteGuessedPlace(root, layout);
  if (runs != running.end()) {
    const std::optional<Manifest> configured = std::exchange(layout.etcd, runs->manifest);
    // The quota is changed in the file that sets it. Setting it a second time would stop etcd.
    const std::string quota = "quota-backend-bytes";
    if (configured && configured->where.contains(quota) &&
        configured->quota_backend_bytes == runs->manifest.quota_backend_bytes) {
      layout.etcd->where[quota] = configured->where.at(quota);
    }
    // A flag that was added since the start takes effect at the next one.
    if (configured && configured->force_new_cluster) layout.etcd->force_new_cluster = true;
    layout.log_named = runs->manifest.wal_dir;
    layout.log_directory = runs->log_directory;
    layout.tls = runs->tls;
    if (layout.kind->checks_own_address) AdvertiseListenAddress(*layout.etcd);
    layout.kind = &WithArguments(*layout.kind, runs->manifest, runs->tls);
    layout.instead.clear();
    layout.covered_by.clear();
  } else if (!is_said && !layout.pod && !layout.kind->data_directory.empty() &&
             layout.kind->supervisor != Supervisor::kContainer) {
    // An etcd on another port, or in a pod or container of its own, runs beside this one and not in its place.
    const auto rival = std::ranges::find_if(running, [&](const Running& other) {
      return (!layout.etcd || PeerPortOf(other.manifest) == PeerPortOf(*layout.etcd)) &&
             !PodOfDirectory(root, other.data_directory);
    });
    if (rival != running.end()) layout.instead = rival->data_directory;
  }
  if (layout.kind->data_directory.empty() && layout.covered_by.empty()) {
    DescribeByPlace(root, layout);
  }
  NoticeMovedManifest(root, path.starts_with(fmt::format("{}/", kHost)) ? kHost : "",
                      runs == running.end() ? 0 : runs->process, layout);
  return layout;
}

Supervision SupervisionOf(const NodeKind& kind, const Layout* layout) {
  return layout != nullptr && layout->supervision != Supervision() ? layout->supervision
                                                                   : kind.supervision;
}

std::vector<Setting> FactsOf(const Layout& layout) {
  std::vector<Setting> facts;
  if (!layout.etcd) return facts;
  const Manifest& etcd = *layout.etcd;
  const auto add = [&](std::string_view name, std::string value, const char* flag) {
    const auto where = etcd.where.find(flag);
    if (value.empty()) return;
    facts.push_back(
        {name, std::move(value), where == etcd.where.end() ? "" : where->second.Text()});
  };
  const auto list = [](const auto& texts) { return fmt::format("{}", fmt::join(texts, ",")); };
  add("data directory", etcd.data_dir, "data-dir");
  add("WAL directory", etcd.wal_dir, "wal-dir");
  add("name", etcd.name, "name");
  add("peer URLs", list(etcd.initial_advertise_peer_urls), "initial-advertise-peer-urls");
  add("client URLs", list(etcd.advertise_client_urls), "advertise-client-urls");
  add("quota", etcd.quota_backend_bytes, "quota-backend-bytes");
  add("version", etcd.version, "");
  return facts;
}

}  // namespace rescue::node
