#include "rescue/live/undelete/versions.h"

#include <ranges>

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_request.h"
#include "rescue/live/undelete/content.h"
#include "rescue/live/undelete/creation.h"
#include "rescue/live/undelete/live_objects.h"

namespace rescue::undelete {
namespace {

using nlohmann::json;

// Of one key's values from the database and backups, the newest are kept up to this size.
constexpr std::size_t kMaxCopyBytes = 128 * kMiB;
constexpr std::size_t kMaxVersionRows = 10;
constexpr std::string_view kPlainArguments = "--prefix ";

std::int64_t TimeOfLastWrite(const json& object) {
  const auto time = ParseTimeOption(kubernetes::LastWrite(object), 0);
  return time ? time->first : 0;
}

std::string RestoreCommand(const VersionList& list, std::string_view command, const std::string& id,
                           bool is_snapshot) {
  const std::string print = fmt::format("{} {} --older --at {}", command, list.arguments, id);
  if (list.arguments.starts_with(kPlainArguments)) return print + " --value";
  return fmt::format("{} | kubectl {} -f -", print,
                     list.exists || is_snapshot ? "replace" : "create");
}

}  // namespace

Result<std::unique_ptr<KeyVersions>> KeyVersions::Find(const DataSource& source,
                                                       const WantsKey& wants) {
  std::map<std::string, Copies> copies;
  std::map<std::string, std::size_t> sizes;
  std::size_t count = 0;
  const auto keep = [&](std::string_view key, std::uint64_t revision, ByteView value) {
    if (!wants(key)) return;
    Copies& kept = copies[std::string(key)];
    std::size_t& size = sizes[std::string(key)];
    if (!kept.try_emplace(revision, ToBytes(value)).second) return;
    size += value.size();
    ++count;
    while (size > kMaxCopyBytes) size -= kept.extract(kept.begin()).mapped().size();
  };
  const auto keep_all = [&](const ReadableFile& database) {
    return ForEachCopy(database, wants, [&](const etcd::KeyRecord& record) {
      keep(AsText(record.key), record.revision.main, record.value);
    });
  };
  // The database is read before the WAL, so that it has nothing newer.
  ASSIGN_OR_RETURN(const KeyCopies current,
                   ReadCurrentValues(source.data, etcd::kBackendPath, wants));
  for (const auto& [key, copy] : current) keep(key, copy.found, copy.value);
  ASSIGN_OR_RETURN(const auto database, source.data.Open(etcd::kBackendPath));
  RETURN_IF_ERROR(keep_all(*database));
  // A store may have weeks of backups: stop at the first snapshot that adds a version.
  bool is_done = false;
  const auto keep_snapshot = [&](const ReadableFile& snapshot) {
    const std::size_t before = count;
    Status read = keep_all(snapshot);
    is_done = count > before;
    return read;
  };
  RETURN_IF_ERROR(source.visit_backups({keep_snapshot, keep, [&] { return is_done; }}));

  auto found = std::make_unique<KeyVersions>();
  ASSIGN_OR_RETURN(
      found->wal_,
      LostValues::Find(source, {wants, [](std::string_view, ByteView) { return true; }}));
  for (const DeletedKey& key : found->wal_->wal().keys) copies[key.key];
  for (auto& [key, of_key] : copies) {
    const DeletedKey* const in_wal = found->wal_->HistoryOf(key);
    History history{.values = {},
                    .exists = in_wal != nullptr ? !in_wal->present.empty() : current.contains(key)};
    found->Merge(in_wal, std::move(of_key), history);
    if (!history.values.empty()) found->histories_[key] = std::move(history);
  }
  if (source.diverged != nullptr) RETURN_IF_ERROR(found->AddValuesOf(*source.diverged, wants));
  return found;
}

// The copy's value has no place in this history. It is listed directly after the current one.
Status KeyVersions::AddValuesOf(const DivergedCopy& diverged, const WantsKey& wants) {
  return diverged.copy.ForEachValue(wants, [&](std::string_view key, ByteView value) {
    History& history = histories_[std::string(key)];
    if (compat::Contains(history.values, kVersionOfCopy, &Stored::id)) return;
    history.values.insert(history.values.end() - (history.exists ? 1 : 0),
                          Stored{std::string(kVersionOfCopy), 0, ToBytes(value)});
  });
}

// The WAL has the newest values. Copies give them their revisions, and supply the older ones.
void KeyVersions::Merge(const DeletedKey* key, Copies copies, History& history) const {
  std::vector<PastValue> written;
  if (key != nullptr) {
    for (const KeyLife& life : key->lives)
      written.insert(written.end(), life.values.begin(), life.values.end());
    written.insert(written.end(), key->present.begin(), key->present.end());
  }
  std::erase_if(written,
                [](const PastValue& value) { return value.entry == PastValue::kElsewhere; });
  std::multimap<std::uint64_t, std::uint64_t> revisions;  // by digest, ascending
  for (const auto& [revision, value] : copies) revisions.emplace(etcd::DigestOf(value), revision);
  for (PastValue& value : written | std::views::reverse) {
    const auto [first, last] = revisions.equal_range(value.digest);
    if (first == last) continue;
    if (value.revision == 0) value.revision = std::prev(last)->second;
    copies.erase(std::prev(last)->second);
    revisions.erase(std::prev(last));
  }
  for (auto& [revision, value] : copies)
    history.values.push_back({std::to_string(revision), 0, std::move(value)});
  for (const PastValue& value : written) {
    const std::string id = value.revision != 0 ? std::to_string(value.revision)
                                               : fmt::format("w{}", wal_->IndexOf(value.entry));
    history.values.push_back({id, wal_->wal().clock.At(value.entry).time, value});
  }
}

Result<Bytes> KeyVersions::Read(const Stored& stored) const {
  const auto* const in_wal = std::get_if<PastValue>(&stored.value);
  return in_wal != nullptr ? wal_->Read(*in_wal) : std::get<Bytes>(stored.value);
}

Result<json> KeyVersions::Open(const DeletedObjects& cluster, const std::string& key,
                               const Stored& stored) const {
  ASSIGN_OR_RETURN(const Bytes bytes, Read(stored));
  return OpenObject(cluster.keys(), key, bytes);
}

std::vector<Version> KeyVersions::Compare(const DeletedObjects* cluster,
                                          const std::string& key) const {
  std::vector<Version> versions;
  std::optional<json> newest;
  std::optional<json> later;
  Bytes newest_bytes;
  for (const Stored& stored : histories_.at(key).values | std::views::reverse) {
    Version version{.id = stored.id,
                    .written = stored.written,
                    .is_newest = versions.empty(),
                    .description = ""};
    const Bytes bytes = Read(stored).value_or(Bytes());
    if (version.is_newest) newest_bytes = bytes;
    version.differs = bytes != newest_bytes;
    if (cluster == nullptr) {
      version.description = FormatSize(bytes.size());
    } else if (auto object = OpenObject(cluster->keys(), key, bytes); !object) {
      version.description = object.error().message + "; use --prefix with its key";
      later.reset();
    } else {
      if (later && kubernetes::ChangedFields(*object, *later).empty()) continue;
      if (version.is_newest) newest.emplace(*object);
      if (version.written == 0) version.written = TimeOfLastWrite(*object);
      if (newest && !version.is_newest) {
        const std::vector<std::string> fields = kubernetes::ChangedFields(*object, *newest);
        version.differs = !fields.empty();
        version.description =
            version.differs ? "differs in " + DescribeFields(fields) : "same as the newest";
      }
      later.emplace(*std::move(object));
    }
    versions.push_back(std::move(version));
  }
  return versions;
}

std::vector<VersionList> KeyVersions::List(const DeletedObjects* cluster) const {
  std::vector<VersionList> lists;
  for (const auto& [key, history] : histories_) {
    VersionList list{key, "key " + Printable(key, 400),
                     fmt::format("{}{}", kPlainArguments, ShellWord(key)), history.exists,
                     Compare(cluster, key)};
    if (cluster != nullptr) {
      const kubernetes::ObjectKey name = *kubernetes::ParseKey(key, cluster->prefix());
      const std::string place = name.Place();
      list.title = Printable(name.kind + (name.group.empty() ? "" : "." + name.group)) + " " +
                   Printable(place, 400);
      list.arguments = fmt::format("{} --kind {}", ShellWord(place), ShellWord(name.resource));
    }
    lists.push_back(std::move(list));
  }
  return lists;
}

Result<std::pair<std::string, Bytes>> KeyVersions::ReadStored(const std::string& id) const {
  if (id == kVersionOfCopy && histories_.size() > 1) {
    return Fail(
        ErrorKind::kUsage, "not-one-key",
        fmt::format("--at requires exactly one object, but {} have this name", histories_.size()),
        "choose one with --kind");
  }
  for (const auto& [key, history] : histories_) {
    const auto stored = std::ranges::find(history.values, id, &Stored::id);
    if (stored == history.values.end()) continue;
    ASSIGN_OR_RETURN(Bytes value, Read(*stored));
    return std::pair(key, std::move(value));
  }
  return Fail(
      ErrorKind::kUsage, "no-such-version", fmt::format("version {} was not found", Printable(id)),
      "use --older without --at to list the versions, or add --from to search a snapshot too");
}

Result<Document> KeyVersions::MakeDocument(const DeletedObjects& cluster,
                                           const std::string& id) const {
  ASSIGN_OR_RETURN(const auto stored, ReadStored(id));
  const std::string& key = stored.first;
  ASSIGN_OR_RETURN(json object, OpenObject(cluster.keys(), key, stored.second));
  const History& history = histories_.at(key);
  const auto current = Open(cluster, key, history.values.back());
  // A claim's volume is immutable, so it can only be replaced by deleting and creating it.
  const bool changes_volume = current && kubernetes::TextAt(*current, "spec.volumeName") !=
                                             kubernetes::TextAt(object, "spec.volumeName");
  if (history.exists && !changes_volume) {
    kubernetes::MakeReplacement(object, current ? &*current : nullptr);
  } else {
    kubernetes::MakeNew(object, [](const kubernetes::OwnerReference&) { return std::nullopt; });
  }
  LiveObjects live(cluster);
  live.Require(key, object);
  RETURN_IF_ERROR(live.Read());
  RETURN_IF_ERROR(live.Convert(key, object));
  return ToDocument(object, key);
}

report::TextLines ToText(std::span<const VersionList> lists, std::string_view command,
                         bool is_snapshot, bool verbose) {
  report::TextLines lines;
  for (const VersionList& list : lists) {
    report::Gap(lines);
    lines.push_back(fmt::format("{}, newest version first:", list.title));
    const std::size_t shown =
        verbose ? list.versions.size() : std::min(list.versions.size(), kMaxVersionRows);
    for (const Version& version : std::span(list.versions).first(shown)) {
      const std::string_view newest = version.id == kVersionOfCopy ? "only in the copy"
                                      : is_snapshot                ? "the newest in this snapshot"
                                      : list.exists                ? "current"
                                                                   : "deleted";
      lines.push_back(fmt::format("  {:>9}  {:<16}  {}{}{}", version.id, ShortTime(version.written),
                                  version.is_newest ? newest : "",
                                  version.is_newest && !version.description.empty() ? ", " : "",
                                  version.description));
    }
    if (shown < list.versions.size())
      lines.push_back(fmt::format("  and {} more: -v lists them", list.versions.size() - shown));
    auto offered = std::ranges::find_if(list.versions, &Version::differs);
    if (offered == list.versions.end() && (is_snapshot || !list.exists))
      offered = list.versions.begin();
    if (offered == list.versions.end()) {
      lines.emplace_back("No earlier version was found. Add --from to search a snapshot too.");
    } else {
      report::Row(lines, "bring back", "{}",
                  RestoreCommand(list, command, offered->id, is_snapshot));
    }
  }
  return lines;
}

json ToJson(std::span<const VersionList> lists) {
  json result = json::array();
  for (const VersionList& list : lists) {
    for (const Version& version : list.versions) {
      result.push_back({{"key", list.key},
                        {"at", version.id},
                        {"written_at", version.written},
                        {"current", version.is_newest && list.exists},
                        {"description", version.description}});
    }
  }
  return result;
}

}  // namespace rescue::undelete
