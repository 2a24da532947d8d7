#include "rescue/etcd/backup/restore_source.h"

#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/inspect/lease_renewal.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {
namespace {

// Deltas are JSON with base64 in it: what they say takes less as records. Compressed ones are taken
// to be this much longer; a store that shrank more runs into a full disk, which is taken back.
constexpr std::uint64_t kMostRatio = 12;
constexpr std::uint64_t kLogAndSnap = std::uint64_t{1} << 20;

Status SetBase(const std::string& path, Source& source) {
  source.base_path = path;
  source.base_revision.reset();
  std::string& shown = source.moment.file;
  shown = source.store ? NameBelow(source.label, source.root, path) : source.label;
  Full& base = source.base;
  ASSIGN_OR_RETURN(base, FindFull(*source.files, path, shown, source.options.keys_read_first));
  std::ranges::copy(base.warnings, std::back_inserter(source.skipped));
  // A compressed snapshot is not unpacked yet, because a restore may only need to copy it.
  ASSIGN_OR_RETURN(const auto stored,
                   base.is_stream ? source.files->Open(path) : OpenPlainBase(source));
  source.base_size = stored->size();
  const Compression compression = base.is_stream ? base.compression : Compression::kNone;
  ASSIGN_OR_RETURN(source.backend_bytes, DeclaredBackendSize(*stored, {compression, 0, path}));
  if (base.is_stream) return {};
  if (base.copy) {
    source.base_revision = base.copy->revision;
    source.moment.keys = base.copy->keys.index;
    source.moment.renewed = base.copy->findings.last_renewed;
    if (source.deltas.empty()) return {};
    return Fail(ErrorKind::kUsage, "several-stores",
                fmt::format("{} is a data directory, which delta snapshots cannot continue", shown),
                "specify that archive by itself");
  }
  // Without reading all of it; nothing where the file does not tell.
  const auto database = bolt::Database::Open(*stored);
  const auto bounds = database ? etcd::ReadRevisionBounds(*database) : Fail(database.error());
  if (bounds) source.base_revision = bounds->latest;
  if (bounds && source.deltas.empty())
    source.moment.renewed = etcd::LastRenewal(*database).value_or(0);
  return {};
}

// The chain's objects as the source. A full whose first bytes are damaged is one that was read.
Status TakeChain(const Chain& chain, Source& source) {
  std::vector<std::string> order = {chain.full.path};
  for (const StoreObject& delta : chain.deltas) order.push_back(delta.path);
  source.files->WillRead(order);
  source.in_store = !chain.full.is_loose;
  source.deltas = chain.deltas;
  source.target = chain.target;
  source.moment = MomentOf(chain, chain.target);
  source.skipped = chain.warnings;
  source.notes.clear();
  if (chain.newest > chain.target) {
    source.notes.push_back(
        fmt::format("the backups reach revision {}; the restore stops at revision {}, as requested",
                    chain.newest, chain.target));
  }
  Status set = SetBase(chain.full.path, source);
  if (set || !SpeaksOfBackup(set.error())) return set;
  ASSIGN_OR_RETURN(source, Avoid(source, chain.full, set.error()));
  return {};
}

Result<Chain> Choose(const Source& source, const Store& store) {
  return ChooseChain(store, source.options.to_revision,
                     ReadContents(*source.beside, source.root, source.label));
}

// What else lies there, of a folder of snapshots.
Status NoteOthers(const std::vector<PassedOver>& unlisted, const Chain& chain, Source& source) {
  std::vector<PassedOver> passed_over = chain.passed_over;
  if (chain.full.is_loose) std::ranges::copy(unlisted, std::back_inserter(passed_over));
  for (const auto& [object, reason] : passed_over) {
    if (object.name.created <= chain.full.name.created) continue;
    if (IsReadError(reason)) return Fail(reason);
    source.skipped.push_back(
        fmt::format("skipped the newer backup {}: {}", object.path,
                    IsTemporaryName(object.path) ? "it is not finished" : reason.message));
  }
  return {};
}

// In a directory such as /tmp, any user can add a backup that seems to be the newest.
Status RefuseOtherUsersFiles(const Source& source) {
  constexpr std::uint32_t kShared = 01002;  // sticky, and writable by all
  const auto root = source.beside->Stat(source.root);
  if (!root || (root->attributes.mode & kShared) != kShared) return {};
  for (const StoreObject& object : source.store->objects) {
    std::string top = object.path;
    while (!top.empty() && ParentPath(top) != source.root) top = ParentPath(top);
    ASSIGN_OR_RETURN(const FileStatus status, source.beside->Stat(top));
    if (IsOnlyWritableBy(status.attributes, root->attributes.uid)) continue;
    return Fail(ErrorKind::kRefused, "backup-untrusted",
                fmt::format("a user other than root could have written {}",
                            Printable(NameBelow(source.label, source.root, top), 400)),
                "specify the snapshot file itself, or a directory that is not open to all users");
  }
  return {};
}

Status OpenStore(const std::string& path, Catalogue catalogue, Source& source) {
  const std::vector<PassedOver> unlisted = catalogue.passed_over;
  ASSIGN_OR_RETURN(Store store, OnlyStore(std::move(catalogue)));
  source.root = path;
  source.store = std::make_shared<const Store>(std::move(store));
  RETURN_IF_ERROR(RefuseOtherUsersFiles(source));
  ASSIGN_OR_RETURN(const Chain chain, Choose(source, *source.store));
  RETURN_IF_ERROR(TakeChain(chain, source));
  return NoteOthers(unlisted, chain, source);
}

Status OpenPath(const std::string& path, Source& source) {
  const auto status = source.files->Stat(path);
  if (!status && !IsNotFound(status.error())) return Fail(status.error());
  if (!status || (status->type != FileType::kRegular && status->type != FileType::kDirectory)) {
    return Fail(ErrorKind::kUsage, "not-found",
                fmt::format("restore from {}: no such file or directory", source.label),
                "specify a snapshot file, a copy of the data directory, or a directory of backups");
  }
  if (status->type == FileType::kDirectory || IsArchivedStore(*source.beside, path)) {
    ASSIGN_OR_RETURN(Catalogue catalogue, ListStore(*source.beside, path, source.label));
    // A data directory is one backup, unless it is somewhere below the directory that was named.
    const StoreObject* const only =
        catalogue.has_one_backup() ? catalogue.stores[0].objects.data() : nullptr;
    if (only == nullptr || !only->is_copy || (only->path != path && ParentPath(only->path) != path))
      return OpenStore(path, std::move(catalogue), source);
  }
  RETURN_IF_ERROR(SetBase(path, source));
  source.moment.at = source.base.moment.at;
  source.moment.by_file = source.base.moment.by_file;
  const auto& wanted = source.options.to_revision;
  if (!wanted || source.base_revision == wanted) return {};
  return Fail(
      ErrorKind::kUsage, "revision-in-snapshot",
      fmt::format(
          "cannot restore {} to revision {}: a {} can only be restored "
          "to its own revision{}",
          source.label, *wanted, source.base.copy ? "data directory" : "snapshot file",
          source.base_revision ? fmt::format(", {}", *source.base_revision) : std::string()),
      Offer("[omit <--to-revision>, or ]specify a backup store that has delta snapshots"));
}

Result<Verified> VerifyAll(const Source& source, const SourceProgress& progress,
                           StoreObject& reading) {
  Verified verified;
  verified.source = std::make_shared<const Source>(source);
  verified.notes = source.avoided;
  ASSIGN_OR_RETURN(const auto plain, OpenPlainBase(source));
  ASSIGN_OR_RETURN(verified.base, VerifyBase(source, *plain, progress));
  verified.node = SignsOfOrigin(*plain);
  if (const auto& copy = source.base.copy) {
    verified.restored = copy->findings;
    verified.base_revision = verified.revision = copy->revision;
    return verified;
  }
  ASSIGN_OR_RETURN(verified.restored.backend, etcd::ReadBackend(*plain, source.base_path));
  const FollowOptions follow{.last = source.options.to_revision,
                             .progress = ProgressOf(source, progress)};
  ASSIGN_OR_RETURN(static_cast<Followed&>(verified),
                   FollowDeltas(*source.files, *plain, source.deltas, follow, reading));
  if (verified.revision < source.target) return Unreached(source, verified.revision);
  return verified;
}

}  // namespace

std::string NewestNode(const ReadableFile& backend) {
  constexpr int kMostRecords = 5000;
  std::string node;
  const auto database = bolt::Database::Open(backend);
  const auto records =
      database ? database->FindBucket(AsBytes(etcd::kKeyBucket)) : Fail(database.error());
  if (!records || !*records) return node;
  (void)(*records)->ForEachBack(
      [&, left = kMostRecords](ByteView key, ByteView value, bool) mutable {
        const auto record = etcd::DecodeKeyRecord(key, value);
        if (record && AsText(record->key).contains("/minions/")) node = AsText(record->value);
        return node.empty() && --left > 0;
      });
  return node;
}

std::string SignsOfOrigin(const ReadableFile& backend) {
  constexpr int kRecordsAtEachEnd = 20'000;
  std::string signs = NewestNode(backend);
  const auto database = bolt::Database::Open(backend);
  const auto records =
      database ? database->FindBucket(AsBytes(etcd::kKeyBucket)) : Fail(database.error());
  if (!records || !*records) return signs;
  int count = 0;
  const auto take = [&](ByteView key, ByteView value, bool) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (record && AsText(record->key).contains("/configmaps/kube-system/")) {
      signs += fmt::format("\n{}", AsText(record->key));
    }
    return ++count % kRecordsAtEachEnd != 0;
  };
  (void)(*records)->ForEach(take);
  if (count == kRecordsAtEachEnd) (void)(*records)->ForEachBack(take);
  return signs;
}

std::uint64_t Source::stored_bytes() const {
  std::uint64_t bytes = base_size;
  for (const StoreObject& delta : deltas) bytes += delta.size;
  return bytes;
}

std::uint64_t Source::restored_bytes() const {
  std::uint64_t bytes = backend_bytes + kLogAndSnap;
  if (!base.is_stream) bytes = std::max(bytes, base_size + kLogAndSnap);
  for (const StoreObject& delta : deltas) {
    bytes += delta.name.compression == Compression::kNone ? delta.size : delta.size * kMostRatio;
  }
  return bytes;
}

Result<Source> OpenSource(const FileView& files, const std::string& path, std::string label,
                          const SourceOptions& options) {
  Source source;
  source.files = std::make_shared<const WatchedView>(files);
  source.beside = &files;
  source.label = std::move(label);
  source.options = options;
  const Status opened = OpenPath(path, source);
  RETURN_IF_ERROR(source.files->WasRead());
  RETURN_IF_ERROR(opened);
  if (source.moment.revision == 0) source.moment.revision = source.base_revision.value_or(0);
  return source;
}

bool SpeaksOfBackup(const Error& error) {
  return error.kind == ErrorKind::kDataDamaged || error.code.starts_with("snapshot-") ||
         error.code.starts_with("object-") || error.code.starts_with("delta-");
}

Result<Source> Avoid(const Source& source, const StoreObject& damaged, const Error& reason) {
  Store others = *source.store;
  std::erase_if(others.objects,
                [&](const StoreObject& object) { return object.path == damaged.path; });
  const auto chain = Choose(source, others);
  if (chain && chain->target >= source.target) {
    Source sound = source;
    sound.store = std::make_shared<const Store>(std::move(others));
    sound.avoided.push_back(
        fmt::format("{} is corrupt but not needed, because the backups starting with {} reach the "
                    "same revision ({})",
                    damaged.path, chain->full.path, reason.message));
    RETURN_IF_ERROR(TakeChain(*chain, sound));
    return sound;
  }
  Error error = reason;
  // What is whole, and of another past, says itself where to end.
  if (reason.code == "delta-other-past" || reason.code == "delta-disagrees") return Fail(error);
  const auto left = NewestChain(others, ReadContents(*source.beside, source.root, source.label));
  if (!source.options.to_revision && left && left->reachable > 0) {
    const StoreObject& full = left->full;
    error.hint =
        Offer("download the file again[, or restore to revision {} with {}]", left->reachable,
              full.is_loose
                  ? Offer("<--from> {}", ShellWord(NameBelow(source.label, source.root, full.path)))
                  : Offer("<--to-revision> {}", left->reachable));
  }
  return Fail(std::move(error));
}

Result<Source> StartingFrom(Source source, const StoreObject& full) {
  Store store = *source.store;
  std::erase_if(store.objects, [&](const StoreObject& it) {
    return it.name.kind == ObjectKind::kFull && it != full;
  });
  source.store = std::make_shared<const Store>(std::move(store));
  source.base = {};
  source.files = std::make_shared<const WatchedView>(*source.beside);
  ASSIGN_OR_RETURN(const Chain chain, NewestChain(*source.store));
  RETURN_IF_ERROR(TakeChain(chain, source));
  return source;
}

std::function<void(const StoreObject&, std::uint64_t)> ProgressOf(const Source& source,
                                                                  const SourceProgress& progress) {
  if (!progress) return {};
  return [&source, &progress, done = source.base_size, last = std::string(),
          size = std::uint64_t{0}](const StoreObject& delta, std::uint64_t read) mutable {
    if (delta.path != last) {
      done += size;
      last = delta.path;
      size = delta.size;
    }
    progress(LastName(delta.path), done + read, source.stored_bytes());
  };
}

Status AcceptBase(const Source& source, const SnapshotFile& judged) {
  return Accept(judged, {source.options.accept_hash_mismatch, source.in_store}, source.base_path);
}

Result<SnapshotFile> VerifyBase(const Source& source, const ReadableFile& plain,
                                const SourceProgress& progress) {
  const auto report = [&](std::uint64_t done, std::uint64_t total) {
    if (progress) progress(LastName(source.base_path), done, total);
  };
  ASSIGN_OR_RETURN(SnapshotFile judged, source.base.Judge(plain, {.progress = report}));
  RETURN_IF_ERROR(AcceptBase(source, judged));
  return judged;
}

std::unexpected<Error> Unreached(const Source& source, std::uint64_t revision) {
  return Fail(ErrorKind::kDataDamaged, "revision-not-reached",
              fmt::format("read {}: the backup ends at revision {}, but revision {} was expected",
                          source.label, revision, source.target),
              Offer("[list the backups with the backups command, then choose a revision with "
                    "<--to-revision>]"));
}

Result<std::unique_ptr<ReadableFile>> OpenPlainBase(const Source& source) {
  return source.base.Open(*source.files);
}

Result<std::uint64_t> RevisionOf(const Source& source) {
  if (source.reached() != 0) return source.reached();
  ASSIGN_OR_RETURN(const auto plain, OpenPlainBase(source));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*plain));
  ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
  return bounds.latest;
}

bool PutLatestFirst(std::vector<Source>& backups) {
  if (backups.size() < 2) return true;
  std::ranges::stable_sort(backups, std::greater(), [](const Source& it) { return it.moment.at; });
  Store store;
  for (const Source& source : backups) {
    StoreObject& object = store.objects.emplace_back();
    object.path = source.label;
    object.size = source.base_size;
    object.is_loose = true;
    object.name.kind = ObjectKind::kFull;
    object.name.created = source.moment.at;
    object.name.compression = source.base.is_stream ? source.base.compression : Compression::kNone;
  }
  const auto find = [&](const StoreObject& object) {
    return std::ranges::find(backups, object.path, &Source::label);
  };
  const auto compare = [&](const StoreObject& one,
                           const StoreObject& other) -> Result<etcd::KeyMatch> {
    ASSIGN_OR_RETURN(const auto first, OpenPlainBase(*find(one)));
    ASSIGN_OR_RETURN(const auto second, OpenPlainBase(*find(other)));
    ASSIGN_OR_RETURN(const auto ours, bolt::Database::Open(*first));
    ASSIGN_OR_RETURN(const auto theirs, bolt::Database::Open(*second));
    return MatchSnapshots(ours, theirs);
  };
  const auto chain = NewestChain(
      store,
      {.held = [&](const StoreObject& it) { return RevisionOf(*find(it)); }, .compare = compare});
  if (chain) std::rotate(backups.begin(), find(chain->full), find(chain->full) + 1);
  return chain.has_value();
}

Result<Verified> Verify(const Source& source, const SourceProgress& progress) {
  return ReadSound(source, [&](const Source& sound, StoreObject& reading) {
    return VerifyAll(sound, progress, reading);
  });
}

}  // namespace rescue::backup
