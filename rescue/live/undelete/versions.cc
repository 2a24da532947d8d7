#include "rescue/live/undelete/versions.h"

#include <ranges>

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/kubernetes/object.h"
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

std::string RestoreCommand(const VersionList& list, std::string_view command,
                           const Version& version, bool is_snapshot, std::string_view etcdctl) {
  const std::string& id = version.id;
  // An API server reads the current value before it replaces or deletes it.
  if (list.exists && (list.versions.front().is_corrupt || version.is_disputed)) {
    return fmt::format("{0} {1}{2} --older --at {3} --value | {4} put -- {2}", command,
                       kPlainArguments, ShellWord(list.key), id, etcdctl);
  }
  const std::string print = fmt::format("{} {} --older --at {}", command, list.arguments, id);
  if (list.arguments.starts_with(kPlainArguments)) return print + " --value";
  return fmt::format("{} | kubectl {} -f -", print,
                     list.exists || is_snapshot ? "replace" : "create");
}

// The values of the wanted keys in the database and in backups.
struct CopyCollector {
  const WantsKey& wants;
  std::map<std::string, std::multimap<std::uint64_t, Bytes>> copies = {};
  std::map<std::string, std::size_t> sizes = {};
  std::size_t count = 0;

  // `may_be_torn`: it continues in a free page, which may have been reused.
  void Keep(std::string_view key, std::uint64_t revision, ByteView value, bool may_be_torn) {
    if (!wants(key)) return;
    auto& kept = copies[std::string(key)];
    for (auto [it, end] = kept.equal_range(revision); it != end; ++it) {
      if (Equal(it->second, value)) return;
      if (may_be_torn && (!kubernetes::IsCorrupt(it->second) || kubernetes::IsCorrupt(value)))
        return;
    }
    kept.emplace(revision, ToBytes(value));
    std::size_t& size = sizes[std::string(key)] += value.size();
    ++count;
    while (size > kMaxCopyBytes) size -= kept.extract(kept.begin()).mapped().size();
  }

  Status KeepAll(const KeyCopies& current, const ReadableFile& database) {
    for (const auto& [key, copy] : current)
      Keep(key, copy.found, copy.value, /*may_be_torn=*/false);
    return ForEachCopy(database, wants, [&](const etcd::LeafRecord& it) {
      Keep(AsText(it.record.key), it.record.revision.main, it.record.value,
           it.trust != etcd::Trust::kCertain);
    });
  }

  // A store may have weeks of backups, so this stops at the first snapshot that adds a version. But
  // one with a current value may have been made after that was corrupted.
  Status KeepBackups(const DataSource& source, const KeyCopies& current) {
    bool is_done = false;
    const auto is_current = [&](const auto& it) {
      return current.contains(it.first) && current.at(it.first).value == it.second.value;
    };
    const auto keep_snapshot = [&](const ReadableFile& snapshot) {
      const std::size_t before = count;
      const KeyCopies newest =
          ReadCurrentValues(*ViewOfSnapshot(snapshot), etcd::kBackendPath, wants)
              .value_or(KeyCopies());
      Status read = KeepAll(newest, snapshot);
      is_done = count > before && std::ranges::none_of(newest, is_current);
      return read;
    };
    const auto keep_put = [&](std::string_view key, std::uint64_t revision, ByteView value) {
      Keep(key, revision, value, /*may_be_torn=*/false);
    };
    return source.visit_backups({keep_snapshot, keep_put, [&] { return is_done; }});
  }
};

std::string ChecksumSuffix(std::uint64_t digest) {
  return fmt::format("-{:08x}", static_cast<std::uint32_t>(digest));
}

}  // namespace

std::string VersionWithChecksum(std::uint64_t revision, std::uint64_t digest) {
  return std::to_string(revision) + ChecksumSuffix(digest);
}

Result<std::unique_ptr<KeyVersions>> KeyVersions::Find(const DataSource& source,
                                                       const WantsKey& wants) {
  // The database is read before the WAL, so that it has nothing newer.
  ASSIGN_OR_RETURN(const std::uint64_t applied, ReadAppliedIndex(source.data, etcd::kBackendPath));
  ASSIGN_OR_RETURN(const KeyCopies current,
                   ReadCurrentValues(source.data, etcd::kBackendPath, wants));
  ASSIGN_OR_RETURN(const auto database, source.data.Open(etcd::kBackendPath));
  CopyCollector collector{wants};
  RETURN_IF_ERROR(collector.KeepAll(current, *database));
  RETURN_IF_ERROR(collector.KeepBackups(source, current));
  auto& copies = collector.copies;

  auto found = std::make_unique<KeyVersions>();
  ASSIGN_OR_RETURN(
      found->wal_,
      LostValues::Find(source, {wants, [](std::string_view, ByteView) { return true; }}));
  for (const DeletedKey& key : found->wal_->wal().keys) copies[key.key];
  for (auto& [key, of_key] : copies) {
    const DeletedKey* const in_wal = found->wal_->HistoryOf(key);
    History history{.values = {},
                    .exists = in_wal != nullptr ? !in_wal->present.empty() : current.contains(key)};
    found->Merge(in_wal, std::move(of_key), current.contains(key) ? &current.at(key) : nullptr,
                 applied, history);
    found->TellCopiesApart(history);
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
void KeyVersions::Merge(const DeletedKey* key, Copies copies, const KeyCopy* current,
                        std::uint64_t applied, History& history) const {
  std::vector<PastValue> written;
  if (key != nullptr) {
    for (const KeyLife& life : key->lives)
      written.insert(written.end(), life.values.begin(), life.values.end());
    written.insert(written.end(), key->present.begin(), key->present.end());
  }
  std::erase_if(written,
                [](const PastValue& value) { return value.entry == PastValue::kElsewhere; });
  std::multimap<std::uint64_t, Copies::iterator> by_digest;  // then by revision
  for (auto it = copies.begin(); it != copies.end(); ++it)
    by_digest.emplace(etcd::DigestOf(it->second), it);
  for (PastValue& value : written | std::views::reverse) {
    const auto [first, last] = by_digest.equal_range(value.digest);
    if (first == last) continue;
    const Copies::iterator copy = by_digest.extract(std::prev(last)).mapped();
    if (value.revision == 0) value.revision = copy->first;
    copies.erase(copy);
  }
  // Even if the WAL has another value, etcd serves the database's until it applies a later write.
  const auto served = std::ranges::find_if(copies, [&](const auto& it) {
    return current != nullptr && it.first == current->found && it.second == current->value;
  });
  const bool is_unlogged = served != copies.end();
  if (is_unlogged) copies.erase(served);
  for (auto& [revision, value] : copies)
    history.values.push_back({std::to_string(revision), 0, std::move(value)});
  for (const PastValue& value : written) {
    const std::string id = value.revision != 0 ? std::to_string(value.revision)
                                               : fmt::format("w{}", wal_->IndexOf(value.entry));
    history.values.push_back({id, wal_->wal().clock.At(value.entry).time, value});
  }
  if (!is_unlogged) return;
  const auto unapplied = std::ranges::count_if(
      written, [&](const PastValue& it) { return wal_->IndexOf(it.entry) > applied; });
  history.values.insert(history.values.end() - unapplied,
                        {std::to_string(current->found), 0, current->value});
}

// The plain revision stays with a copy that decodes, and among those with one that is not current.
void KeyVersions::TellCopiesApart(History& history) const {
  std::map<std::string, std::vector<Stored*>> by_id;
  for (Stored& stored : history.values) by_id[stored.id].push_back(&stored);
  const auto read = [&](const Stored* it) { return Read(*it).value_or(Bytes()); };
  for (auto& [id, copies] : by_id) {
    if (copies.size() < 2) continue;
    std::ranges::stable_partition(
        copies, [&](const Stored* it) { return !kubernetes::IsCorrupt(read(it)); });
    for (Stored* const copy : copies) {
      copy->is_disputed = true;
      if (copy != copies.front()) copy->id += ChecksumSuffix(etcd::DigestOf(read(copy)));
    }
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
                    .is_disputed = stored.is_disputed,
                    .description = ""};
    const Bytes bytes = Read(stored).value_or(Bytes());
    if (version.is_newest) newest_bytes = bytes;
    version.differs = bytes != newest_bytes;
    version.is_corrupt = cluster == nullptr ? kubernetes::IsCorrupt(bytes)
                                            : cluster->keys().Judge(key, bytes).is_corrupt();
    if (cluster == nullptr) {
      version.description =
          FormatSize(bytes.size()) + (version.is_corrupt ? ", does not decode" : "");
    } else if (auto object = OpenObject(cluster->keys(), key, bytes); !object) {
      version.description = object.error().message + "; use --prefix with its key";
      later.reset();
    } else {
      // Corruption may be in a field that is not compared.
      const bool may_be_right =
          version.is_disputed || (!versions.empty() && versions.back().is_corrupt);
      if (later && !may_be_right && kubernetes::ChangedFields(*object, *later).empty()) continue;
      if (version.is_newest) newest.emplace(*object);
      if (version.written == 0) version.written = TimeOfLastWrite(*object);
      if (newest && !version.is_newest) {
        const std::vector<std::string> fields = kubernetes::ChangedFields(*object, *newest);
        version.differs = !fields.empty() || may_be_right;
        version.description = !fields.empty() ? "differs in " + DescribeFields(fields)
                              : may_be_right  ? "differs in its stored bytes"
                                              : "same as the newest";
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
    const auto stored = std::ranges::find_if(history.values, [&](const Stored& it) {
      return it.id == id ||
             (id.contains('-') &&
              id.ends_with(ChecksumSuffix(etcd::DigestOf(Read(it).value_or(Bytes())))));
    });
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
                         bool is_snapshot, bool verbose, std::string_view etcdctl) {
  report::TextLines lines;
  for (const VersionList& list : lists) {
    report::Gap(lines);
    lines.push_back(fmt::format("{}, newest version first:", list.title));
    const std::size_t shown =
        verbose ? list.versions.size() : std::min(list.versions.size(), kMaxVersionRows);
    std::size_t width = 9;
    for (const Version& version : list.versions) width = std::max(width, version.id.size());
    for (const Version& version : std::span(list.versions).first(shown)) {
      const std::string_view newest = version.id == kVersionOfCopy ? "only in the copy"
                                      : is_snapshot                ? "the newest in this snapshot"
                                      : list.exists                ? "current"
                                                                   : "deleted";
      lines.emplace_back(
          fmt::format("  {:>{}}  {:<16}  ", version.id, width, ShortTime(version.written)),
          fmt::format("{}{}{}", version.is_newest ? newest : "",
                      version.is_newest && !version.description.empty() ? ", " : "",
                      version.description));
    }
    if (shown < list.versions.size())
      lines.push_back(fmt::format("  and {} more: -v lists them", list.versions.size() - shown));
    auto offered = std::ranges::find_if(
        list.versions, [](const Version& it) { return it.differs && !it.is_corrupt; });
    if (offered == list.versions.end() && (is_snapshot || !list.exists))
      offered = list.versions.begin();
    if (offered == list.versions.end()) {
      lines.emplace_back("No earlier version was found. Add --from to search a snapshot too.");
    } else {
      report::Add(lines, {"bring back",
                          RestoreCommand(list, command, *offered, is_snapshot, etcdctl), true});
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
