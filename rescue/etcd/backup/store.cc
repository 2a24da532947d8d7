#include "rescue/etcd/backup/store.h"

#include <tuple>

#include "rescue/common/base/step_list.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/backup/backup_files.h"
#include "rescue/etcd/backup/data_copy.h"
#include "rescue/etcd/backup/events.h"

namespace rescue::backup {
namespace {

// A delta every ten seconds for months.
constexpr std::size_t kMaxEntries = 1'000'000;
constexpr int kMaxDepth = 16;
constexpr std::size_t kMaxForeign = 1000;

// "Backup-1795252192": layout v1 has one for each full.
bool IsSetFolder(std::string_view name) {
  constexpr std::string_view kStart = "Backup-";
  return name.starts_with(kStart) && name.size() > kStart.size() &&
         name.find_first_not_of("0123456789", kStart.size()) == std::string_view::npos;
}

struct Place {
  std::string prefix;
  int layout = 0;
};

// What the folder that an object lies in says.
Place PlaceOf(const std::string& folder) {
  if (LastName(folder) == "v2") return {ParentPath(folder), 2};
  std::string above = folder;
  const bool in_set = IsSetFolder(LastName(folder));
  if (in_set) above = ParentPath(folder);
  if (LastName(above) == "v1") return {ParentPath(above), 1};
  return {above, in_set ? 1 : 0};
}

// What a delta that lost its name holds.
Result<ObjectName> NameDelta(const FileView& files, const std::string& path,
                             Compression compression) {
  ObjectName name{ObjectKind::kDelta, 0, 0, 0, compression};
  RETURN_IF_ERROR(ForEachEvent(files, {path, name}, [&](const Event& event) -> Status {
    if (name.start == 0) name.start = event.main;
    name.last = event.main;
    name.created = TimeIn(event.time);
    return {};
  }));
  return name;
}

bool HasNamedFull(const Store& store) {
  return std::ranges::any_of(store.objects, [](const StoreObject& object) {
    return object.name.kind == ObjectKind::kFull && !object.is_loose;
  });
}

// `named` is what messages call the file.
Result<Packing> ReadStart(const FileView& files, const std::string& path,
                          const std::string& named) {
  ASSIGN_OR_RETURN(const auto file, files.Open(path));
  ASSIGN_OR_RETURN(Packing packing, FindPacking(*file, path, named));
  if (packing.is_archive) RETURN_IF_ERROR(CheckHasBackup(*file, packing, named));
  return packing;
}

class Lister {
 public:
  Lister(const FileView& view, std::string_view root, std::string_view named)
      : view_(view), root_(root), named_(named) {
    const auto status = view.Stat(root);
    is_archive_ = status && status->type == FileType::kRegular;
  }

  Status Walk(const std::string& folder, int depth) {
    ASSIGN_OR_RETURN(const auto entries, view_.List(folder));
    entries_ += entries.size();
    if (entries_ > kMaxEntries) {
      return Fail(
          ErrorKind::kRefused, "store-too-large",
          fmt::format("list the backups: found more than {} files and directories", kMaxEntries),
          "specify the directory that directly contains v1/ or v2/");
    }
    const bool is_member = IsMemberDirectory(view_, folder, entries);
    if (is_member) RETURN_IF_ERROR(AddCopy(folder));
    for (const auto& entry : entries) {
      // A repair keeps old files under names such as snap.before-rebuild.
      const std::string stem = entry.name.substr(0, entry.name.find('.'));
      if (is_member && entry.type != FileType::kRegular && (stem == "snap" || stem == "wal"))
        continue;
      RETURN_IF_ERROR(Take(JoinPath(folder, entry.name), entry, depth));
    }
    return {};
  }

  // Deltas that lost their name, and snapshots that have any, where there are no others.
  Status LookIntoFiles() {
    KeepNewest();
    const bool has_names = !stores_.empty();
    for (const std::string& path : unnamed_) {
      if (has_names && !stores_.contains(PlaceOf(ParentPath(path)).prefix)) continue;
      const auto status = view_.Stat(path);
      // A backup job may have renamed the file since it was listed.
      if (!status && IsNotFound(status.error())) continue;
      RETURN_IF_ERROR(status);
      StoreObject object = LooseObject(path, *status);
      auto start = ReadAll(view_, [&](const FileView& files) {
        return ReadStart(files, path, NameBelow(named_, root_, path));
      });
      if (start) {
        RETURN_IF_ERROR(Sort(std::move(object), *start, has_names));
      } else {
        catalogue_.passed_over.push_back({std::move(object), std::move(start).error()});
      }
    }
    return {};
  }

  Catalogue Finish() {
    const std::size_t snapshot_stores = stores_.size();
    for (StoreObject& copy : copies_) {
      const std::string prefix = snapshot_stores == 0   ? std::string(root_)
                                 : snapshot_stores == 1 ? stores_.begin()->first
                                                        : copy.path;
      stores_[prefix].objects.push_back(std::move(copy));
    }
    ForgetOthers();
    for (auto& [prefix, store] : stores_) {
      store.prefix = prefix;
      // A copy's time is later than what it was copied from: no delta is older than its full.
      std::int64_t first_delta = std::numeric_limits<std::int64_t>::max();
      for (const StoreObject& object : store.objects) {
        if (object.name.kind == ObjectKind::kDelta)
          first_delta = std::min(first_delta, object.name.created);
      }
      for (StoreObject& object : store.objects) {
        if (object.by_file && !object.is_copy)
          object.name.created = std::min(object.name.created, first_delta);
      }
      std::ranges::sort(store.objects, MadeBefore);
      // The directory of one store may contain another.
      const auto is_inside = [&](const auto& other) {
        return other.first != store.prefix &&
               (store.prefix.empty() || other.first.starts_with(store.prefix + "/"));
      };
      const bool is_alone =
          std::ranges::none_of(stores_, is_inside) || !store.objects.back().is_loose;
      catalogue_.choices.push_back(
          {"--from", NameBelow(named_, root_, is_alone ? prefix : store.objects.back().path)});
      catalogue_.stores.push_back(std::move(store));
    }
    return std::move(catalogue_);
  }

 private:
  // A snapshot that has any name; its time is the one in its path, or the file's. The date of an
  // archive does not tell its entries apart.
  StoreObject LooseObject(const std::string& path, const FileStatus& status) const {
    const Moment moment = MomentOf(status, path.substr(is_archive_ ? root_.size() : 0));
    const ObjectName name{.created = moment.at};
    return {path, name, status.size, /*layout=*/0, /*is_loose=*/true, moment.by_file};
  }

  // Its size and time are those of its database and WAL files.
  Status AddCopy(const std::string& member) {
    FileStatus all;
    for (const std::string& directory : {JoinPath(member, "snap"), JoinPath(member, "wal")}) {
      const auto status = view_.Stat(directory);
      if (!status || status->type != FileType::kDirectory) continue;
      ASSIGN_OR_RETURN(const auto entries, view_.List(directory));
      for (const DirectoryEntry& entry : entries) {
        if (entry.name != "db" && !entry.name.ends_with(".wal")) continue;
        ASSIGN_OR_RETURN(const FileStatus file, view_.Stat(JoinPath(directory, entry.name)));
        all.size += file.size;
        all.modified = std::max(all.modified, file.modified);
      }
    }
    copies_.emplace_back(LooseObject(member, all)).is_copy = true;
    return {};
  }

  Status Take(const std::string& path, const DirectoryEntry& entry, int depth) {
    if (entry.type == FileType::kDirectory) {
      if (entry.name.starts_with('.') && !is_archive_) {
        Foreign(path, "hidden directory");
      } else if (depth == kMaxDepth) {
        Foreign(path, "directory is nested too deeply");
      } else {
        return Walk(path, depth + 1);
      }
      return {};
    }
    const auto name = FindObjectName(entry.name);
    if (entry.type != FileType::kRegular) {
      Foreign(path, entry.type == FileType::kSymlink ? "symbolic links are not followed"
                                                     : "not a regular file");
    } else if (!name) {
      // One that is called like a full, and is none, is a store's own affair.
      if (!entry.name.starts_with("Full-")) unnamed_.push_back(path);
      Foreign(path, "not a backup file name");
    } else {
      ASSIGN_OR_RETURN(const FileStatus status, view_.Stat(path));
      const Place place = PlaceOf(ParentPath(path));
      stores_[place.prefix].objects.push_back({path, *name, status.size, place.layout});
    }
    return {};
  }

  void Foreign(const std::string& path, std::string reason) {
    ++catalogue_.foreign_count;
    if (catalogue_.foreign.size() < kMaxForeign) {
      catalogue_.foreign.push_back({path, std::move(reason)});
    }
  }

  void Add(const std::string& prefix, StoreObject object) {
    std::erase_if(catalogue_.foreign,
                  [&](const ForeignFile& file) { return file.path == object.path; });
    --catalogue_.foreign_count;
    stores_[prefix].objects.push_back(std::move(object));
  }

  // Of thousands the newest: each is opened, and the others are not what is looked for.
  void KeepNewest() {
    if (unnamed_.size() <= kMaxForeign) return;
    std::vector<std::pair<std::int64_t, std::string>> by_time;
    for (std::string& path : unnamed_) {
      const auto status = view_.Stat(path);
      const std::int64_t time = status ? MomentOf(*status, path).at : 0;
      by_time.emplace_back(-time, std::move(path));
    }
    std::ranges::nth_element(by_time, by_time.begin() + kMaxForeign);
    unnamed_.clear();
    for (std::size_t i = 0; i < kMaxForeign; ++i) unnamed_.push_back(std::move(by_time[i].second));
    std::ranges::sort(unnamed_);
  }

  // Only what is newer than every snapshot, and named as one, is worth a word: other files lie there,
  // too.
  void ForgetOthers() {
    std::int64_t newest = 0;
    std::set<std::string> shapes;
    for (const auto& [prefix, store] : stores_) {
      for (const StoreObject& object : store.objects) {
        newest = std::max(newest, object.name.created);
        shapes.insert(WithoutDigits(object.path));
      }
    }
    std::erase_if(catalogue_.passed_over, [&](const PassedOver& each) {
      const std::string& path = each.object.path;
      const bool is_named = each.reason.code == "packed" || HasDate(LastName(path)) ||
                            shapes.contains(WithoutDigits(path));
      return !is_named || each.object.name.created <= newest;
    });
  }

  // Into the store that it belongs to, if it is a backup.
  Status Sort(StoreObject object, const Packing& packing, bool has_names) {
    const std::string beside = PlaceOf(ParentPath(object.path)).prefix;
    object.name.compression = packing.compression;
    object.is_archive = packing.is_archive;
    if (StartsAsDelta(packing.start)) {
      const auto name = NameDelta(view_, object.path, packing.compression);
      if (!name) return IsReadError(name.error()) ? Fail(name.error()) : Status();
      object.name = *name;
      object.is_loose = object.by_file = false;
      Add(beside, std::move(object));
    } else if (!packing.is_archive && !StartsAsBackend(packing.start)) {
      catalogue_.passed_over.push_back(
          {std::move(object),
           {ErrorKind::kDataDamaged, "snapshot-not-a-backend",
            packing.start.empty() ? "the file is empty"
                                  : "the file does not have an etcd database header",
            "download the file again, or use another snapshot"}});
    } else if (!has_names || !HasNamedFull(stores_[beside])) {
      // kOps has a folder for each.
      const std::string folder = ParentPath(object.path);
      const bool is_one_of_many = HasDate(LastName(folder));
      Add(is_one_of_many ? ParentPath(folder) : beside, std::move(object));
    }
    return {};
  }

  const FileView& view_;
  std::string_view root_;
  std::string_view named_;
  std::size_t entries_ = 0;
  std::map<std::string, Store> stores_;
  std::vector<std::string> unnamed_;
  std::vector<StoreObject> copies_;
  bool is_archive_ = false;
  Catalogue catalogue_;
};

}  // namespace

bool MadeBefore(const StoreObject& one, const StoreObject& other) {
  const auto order = [](const StoreObject& object) {
    return std::tuple(object.name.created, object.name.kind, object.name.last, object.name.start,
                      std::string_view(object.path));
  };
  return order(one) < order(other);
}

std::vector<StoreObject> ChooseOlderSnapshots(const Store& store, std::string_view newest) {
  std::vector<StoreObject> older;
  for (const StoreObject& object : store.objects | std::views::reverse) {
    if (object.name.kind != ObjectKind::kFull || object.path == newest) continue;
    if (older.size() == 2) older.pop_back();
    older.push_back(object);
  }
  return older;
}

std::string NameBelow(std::string_view named, std::string_view root, std::string_view path) {
  if (named.empty()) return std::string(path);
  if (!root.empty()) path.remove_prefix(std::min(root.size() + 1, path.size()));
  if (path.empty()) return std::string(named);
  return fmt::format("{}{}{}", named, named.ends_with('/') ? "" : "/", path);
}

Result<Catalogue> ListStore(const FileView& view, std::string_view root, std::string_view named) {
  // It reads again what failed; what stays unreadable is an error here, or may not be needed.
  const WatchedView files(view);
  Lister lister(files, root, named);
  if (Status walked = lister.Walk(std::string(root), 0); !walked) {
    if (!IsNotFound(walked.error())) return Fail(std::move(walked).error());
    return Fail(ErrorKind::kUsage, "not-found", walked.error().message,
                "specify a directory that contains backups");
  }
  RETURN_IF_ERROR(lister.LookIntoFiles());
  return lister.Finish();
}

Result<Store> OnlyStore(Catalogue catalogue) {
  if (catalogue.stores.size() == 1) return std::move(catalogue.stores.front());
  if (catalogue.stores.empty()) {
    const auto newest =
        std::ranges::max_element(catalogue.passed_over, MadeBefore, &PassedOver::object);
    if (newest != catalogue.passed_over.end()) {
      return Fail(std::move(newest->reason.Within(
          fmt::format("search for backups: {}", Printable(newest->object.path)))));
    }
    return Fail(
        ErrorKind::kUsage, "no-backup",
        fmt::format("no backups found ({} ignored)",
                    Plural(catalogue.foreign_count, "# other file was", "# other files were")),
        "specify a snapshot file, or the directory that contains v1/ or v2/");
  }
  std::vector<std::string> prefixes;
  prefixes.reserve(catalogue.stores.size());
  for (const auto& store : catalogue.stores) {
    prefixes.push_back(store.prefix.empty() ? "the directory itself" : Printable(store.prefix));
  }
  return WithRetry(Fail(ErrorKind::kUsage, "several-stores",
                        fmt::format("found backups in {}: {}",
                                    Plural(prefixes.size(), "# directory", "# directories"),
                                    fmt::join(prefixes, ", ")),
                        "specify one of these directories, or a snapshot in it"),
                   std::move(catalogue.choices));
}

}  // namespace rescue::backup
