// Answers what a store's names leave open by reading as little as tells it.

#include <deque>

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/backup/chain.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/backup/full.h"
#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {
namespace {

// A full of which the pages are read that tell something.
struct OpenSnapshot {
  StoreObject object;
  std::unique_ptr<WatchedView> files;
  std::unique_ptr<ReadableFile> file;
  std::optional<bolt::Database> database;
  etcd::RevisionBounds bounds;
  std::uint64_t revision = 0;  // with the WAL of a copy
  std::string damage;          // of a copy
};

// The writes that two objects are compared by: the last ones that both should have.
constexpr std::size_t kCompared = 64;
struct KnownWrite {
  etcd::Revision revision;
  Bytes key;
  std::string record;
};

// The last events of a delta up to `last`.
Result<std::deque<KnownWrite>> LastWrites(const FileView& files, const StoreObject& delta,
                                          std::uint64_t last) {
  std::deque<KnownWrite> writes;
  RETURN_IF_ERROR(ForEachEvent(files, delta, [&](const Event& event) -> Status {
    if (event.main > last) return {};
    if (writes.size() == kCompared) writes.pop_front();
    auto& write = writes.emplace_back();
    write.revision = {event.main, event.sub};
    write.key = etcd::EncodeRecordKey(RecordOf(event));
    etcd::EncodeRecordValue(RecordOf(event), write.record);
    return {};
  }));
  return writes;
}

etcd::KeyMatch MatchOfWrite(const KnownWrite& write, bool is_same) {
  return is_same ? etcd::KeyMatch{.agreed = write.revision.main, .identical = 1}
                 : etcd::KeyMatch{.different = write.revision.main};
}

Result<etcd::KeyMatch> CompareDeltas(const FileView& files, const StoreObject& one,
                                     const StoreObject& other) {
  const std::uint64_t last = std::min(one.name.last, other.name.last);
  ASSIGN_OR_RETURN(const auto ours, LastWrites(files, one, last));
  ASSIGN_OR_RETURN(const auto theirs, LastWrites(files, other, last));
  if (ours.empty() || theirs.empty()) return etcd::KeyMatch();
  // Both end with the same revision, and so with the same writes.
  return MatchOfWrite(ours.back(),
                      ours.back().revision == theirs.back().revision &&
                          IsSameWrite(AsBytes(ours.back().record), AsBytes(theirs.back().record)));
}

class Snapshots {
 public:
  Snapshots(const FileView& files, std::string root, std::string named)
      : files_(files), root_(std::move(root)), named_(std::move(named)) {}

  std::string Name(const StoreObject& object) const {
    return NameBelow(named_, root_, object.path);
  }

  Result<std::uint64_t> Held(const StoreObject& full) {
    ASSIGN_OR_RETURN(const auto snapshot, Open(full));
    return snapshot->revision;
  }

  std::string Damage(const StoreObject& full) {
    const auto snapshot = Open(full);
    return snapshot ? (*snapshot)->damage : "";
  }

  Result<etcd::KeyMatch> Compare(const StoreObject& one, const StoreObject& other) {
    const bool is_full = one.name.kind == ObjectKind::kFull;
    if (is_full != (other.name.kind == ObjectKind::kFull)) {
      return is_full ? CompareWithDelta(one, other) : CompareWithDelta(other, one);
    }
    if (!is_full) {
      return ReadAll(files_,
                     [&](const FileView& files) { return CompareDeltas(files, one, other); });
    }
    ASSIGN_OR_RETURN(const auto ours, Open(one));
    ASSIGN_OR_RETURN(const auto theirs, Open(other));
    return Ask(*ours, *theirs, [&] { return MatchSnapshots(*ours->database, *theirs->database); });
  }

 private:
  using Shared = std::shared_ptr<const OpenSnapshot>;

  // A read error goes before what was made of it.
  template <typename Work>
  static auto Ask(const OpenSnapshot& one, const OpenSnapshot& other, Work work)
      -> decltype(work()) {
    auto answer = work();
    RETURN_IF_ERROR(one.files->WasRead());
    RETURN_IF_ERROR(other.files->WasRead());
    return answer;
  }

  Result<Shared> Open(const StoreObject& full) {
    for (const Shared& each : last_) {
      if (each && each->object == full) return each;
    }
    auto snapshot = std::make_shared<OpenSnapshot>();
    snapshot->object = full;
    snapshot->files = std::make_unique<WatchedView>(files_);
    const Status opened = Read(*snapshot);
    RETURN_IF_ERROR(snapshot->files->WasRead());
    RETURN_IF_ERROR(opened);
    // The first one is what all others are compared with.
    last_[last_[0] ? 1 : 0] = snapshot;
    return snapshot;
  }

  Status Read(OpenSnapshot& snapshot) const {
    const std::string& path = snapshot.object.path;
    ASSIGN_OR_RETURN(const Full full, FindFull(*snapshot.files, path, Name(snapshot.object)));
    ASSIGN_OR_RETURN(snapshot.file, full.Open(*snapshot.files));
    ASSIGN_OR_RETURN(const auto found, full.Judge(*snapshot.file, {.read = false}));
    snapshot.revision = found.revision;
    if (full.copy) snapshot.damage = full.copy->damage;
    if (found.verdict != Verdict::kNoTrailer) {
      RETURN_IF_ERROR(
          Accept(found, {.hash_mismatch = true, .in_store = !snapshot.object.is_loose}, path));
    }
    ASSIGN_OR_RETURN(snapshot.database, bolt::Database::Open(*snapshot.file));
    ASSIGN_OR_RETURN(snapshot.bounds, etcd::ReadRevisionBounds(*snapshot.database));
    return {};
  }

  Result<etcd::KeyMatch> CompareWithDelta(const StoreObject& full, const StoreObject& delta) {
    ASSIGN_OR_RETURN(const auto snapshot, Open(full));
    ASSIGN_OR_RETURN(const auto writes, ReadAll(files_, [&](const FileView& files) {
                       return LastWrites(files, delta, snapshot->bounds.latest);
                     }));
    return Ask(*snapshot, *snapshot, [&]() -> Result<etcd::KeyMatch> {
      ASSIGN_OR_RETURN(const auto records,
                       snapshot->database->FindBucket(AsBytes(etcd::kKeyBucket)));
      for (auto write = writes.rbegin(); records && write != writes.rend(); ++write) {
        ASSIGN_OR_RETURN(const auto held, records->Get(write->key));
        if (held) return MatchOfWrite(*write, IsSameWrite(*held, AsBytes(write->record)));
        // What was compacted may be gone.
        if (write->revision.main > snapshot->bounds.compacted)
          return MatchOfWrite(*write, /*is_same=*/false);
      }
      return etcd::KeyMatch();
    });
  }

  const FileView& files_;
  std::string root_;
  std::string named_;
  std::array<Shared, 2> last_;
};

}  // namespace

Contents ReadContents(const FileView& files, std::string root, std::string named) {
  const auto snapshots = std::make_shared<Snapshots>(files, std::move(root), std::move(named));
  return {
      .held = [snapshots](const StoreObject& full) { return snapshots->Held(full); },
      .compare = [snapshots](const StoreObject& one,
                             const StoreObject& other) { return snapshots->Compare(one, other); },
      .damage = [snapshots](const StoreObject& full) { return snapshots->Damage(full); },
      .name = [snapshots](const StoreObject& object) { return snapshots->Name(object); }};
}

}  // namespace rescue::backup
