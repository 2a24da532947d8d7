#include "rescue/etcd/backup/follow.h"

#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/etcd/backup/past.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::backup {
namespace {

// A look at one record of the base costs a few reads; a delta that repeats more than this many was
// made by someone else's clock, and its digest has to do.
constexpr std::uint64_t kMostCompared = 20'000;
// Writes and keys that are remembered: some 64 MiB each. What comes later is taken as it is.
constexpr std::size_t kMostRemembered = std::size_t{1} << 20;
// Of a base up to this size all keys are known beforehand, which takes a tenth of a second.
constexpr std::uint64_t kMostKnown = 64 * kMiB;

constexpr std::size_t kMaxDetached = 100'000;

// What a key is at.
struct KeyState {
  std::uint64_t key = 0;   // its hash; 0: nothing is here
  std::uint64_t life = 0;  // LifeOf its last write
};

// Create revision and version in one number: there may be a million of them. 0: the key is deleted.
std::uint64_t LifeOf(std::uint64_t create_revision, std::uint64_t version) {
  return create_revision == 0 ? 0 : (create_revision << 24) + version;
}

std::uint64_t HashOf(std::string_view key) {
  return std::max<std::uint64_t>(std::hash<std::string_view>()(key), 1);
}

// By their hashes, beside each other: there is one look-up for each change, and a map of nodes took a
// quarter of a restore's time.
class KeyStates {
 public:
  std::size_t size() const { return size_; }

  // Where it is, or belongs.
  KeyState& Find(std::uint64_t key) {
    std::size_t at = key & (slots_.size() - 1);
    while (slots_[at].key != 0 && slots_[at].key != key) at = (at + 1) & (slots_.size() - 1);
    return slots_[at];
  }
  // At a place that Find gave, which is then gone.
  void Set(KeyState& place, const KeyState& state) {
    const bool is_new = place.key == 0;
    place = state;
    if (!is_new || 2 * ++size_ < slots_.size()) return;
    std::vector<KeyState> former(2 * slots_.size());
    slots_.swap(former);
    for (const KeyState& each : former) {
      if (each.key != 0) Find(each.key) = each;
    }
  }

 private:
  std::vector<KeyState> slots_ = std::vector<KeyState>(1024);  // a power of two; half are free
  std::size_t size_ = 0;
};

class Follower {
 public:
  static Result<Follower> On(const bolt::Database& database) {
    Follower follower;
    ASSIGN_OR_RETURN(follower.bounds_, etcd::ReadRevisionBounds(database));
    ASSIGN_OR_RETURN(follower.records_, database.FindBucket(AsBytes(etcd::kKeyBucket)));
    follower.followed_.base_revision = follower.followed_.revision = follower.bounds_.latest;
    return follower;
  }

  // What the base's keys are at.
  Status LearnKeys(const bolt::Database& database) {
    RETURN_IF_ERROR(etcd::ForEachKeyOutline(database, {}, [&](const etcd::KeyOutline& record) {
      if (!record.key.empty()) {
        const std::uint64_t key = HashOf(AsText(record.key));
        keys_.Set(keys_.Find(key), {key, LifeOf(record.create_revision, record.version)});
      }
      return keys_.size() < kMostRemembered;
    }));
    knows_all_ = keys_.size() < kMostRemembered;
    return {};
  }

  // Writes from `repeated_from` on will come again, in a later delta.
  void Begin(const StoreObject& delta, std::uint64_t repeated_from) {
    delta_ = &delta;
    known_until_ = followed_.revision;
    repeated_from_ = repeated_from;
  }

  // Whether it is new.
  Result<bool> Take(const Event& event) {
    ++followed_.events;
    if (event.main > followed_.revision + 1) {
      return Fail(ErrorKind::kDataDamaged, "backup-gap",
                  fmt::format("read {}: this delta snapshot continues at revision {}, but the "
                              "previous backups end at revision {}",
                              delta_->path, event.main, followed_.revision),
                  Offer("[restore to the last revision before the gap with <--to-revision> {}]",
                        followed_.revision));
    }
    if (event.main <= known_until_) {
      ++followed_.repeated;
      RETURN_IF_ERROR(event.main <= bounds_.latest ? CompareWithBase(event)
                                                   : CompareWithDeltas(event));
      return false;
    }
    RETURN_IF_ERROR(CheckKey(event));
    if (event.main >= repeated_from_ && written_.size() < kMostRemembered) {
      written_.emplace_back(etcd::Revision{event.main, event.sub}, HashOfWrite(event));
    }
    followed_.revision = event.main;
    return true;
  }

  void LearnLeases(const bolt::Database& database) {
    for (const etcd::Lease& lease : etcd::ReadSmallBuckets(database).leases)
      leases_.insert(lease.id);
  }

  void DetachUnknownLease(Event& event) {
    auto& keys = followed_.detached_keys;
    if (event.lease == 0 || leases_.contains(event.lease)) {
      if (const auto earlier = keys.find(event.key); earlier != keys.end()) keys.erase(earlier);
      return;
    }
    if (keys.size() < kMaxDetached) keys.emplace(event.key);
    if (followed_.unknown_leases.size() < kMaxDetached)
      followed_.unknown_leases.insert(event.lease);
    event.lease = 0;
  }

  const Followed& followed() const { return followed_; }

 private:
  std::unexpected<Error> Refuse(std::string_view code, const Event& event,
                                const std::string& reason) const {
    return Fail(ErrorKind::kDataDamaged, code,
                fmt::format("read {}: revision {} {}", delta_->path, event.main, reason),
                Offer("this delta snapshot is from a diverged history or another cluster[; use "
                      "<--to-revision> {} to stop before it]",
                      delta_->name.start - 1));
  }

  // Without the lease, as for IsSameWrite.
  std::uint64_t HashOfWrite(Event event) {
    event.lease = 0;
    etcd::EncodeRecordValue(RecordOf(event), record_);
    return HashOf(record_);
  }

  Status CompareWithDeltas(const Event& event) {
    const etcd::Revision revision{event.main, event.sub};
    const auto found = std::ranges::lower_bound(written_, revision, {},
                                                [](const auto& written) { return written.first; });
    const bool is_known = found != written_.end() && found->first == revision;
    if (is_known ? found->second == HashOfWrite(event) : written_.size() == kMostRemembered)
      return {};
    return Refuse("delta-disagrees", event,
                  "differs from the same revision in an earlier delta snapshot");
  }

  // A record that is older than the last compaction may be gone.
  Status CompareWithBase(const Event& event) {
    if (!records_ || followed_.repeated > kMostCompared) return {};
    ASSIGN_OR_RETURN(const auto present, records_->Get(etcd::EncodeRecordKey(RecordOf(event))));
    etcd::EncodeRecordValue(RecordOf(event), record_);
    if (present ? IsSameWrite(*present, AsBytes(record_)) : event.main <= bounds_.compacted) {
      return {};
    }
    return Refuse("delta-disagrees", event,
                  present ? "differs from the same revision in the full snapshot"
                          : "is missing from the full snapshot");
  }

  Status CheckKey(const Event& event) {
    const KeyState now{HashOf(event.key), LifeOf(event.create_revision, event.version)};
    KeyState& before = keys_.Find(now.key);
    const bool is_known = before.key != 0;
    const bool is_created = event.create_revision == event.main;
    bool follows = false;
    if (before.life != 0) {
      follows = event.tombstone || now.life == before.life + 1;
    } else if (is_known || knows_all_) {
      follows = is_created;
    } else {
      // It is in the base at most, and was not created since.
      follows = event.tombstone || is_created || event.create_revision <= bounds_.latest ||
                keys_.size() == kMostRemembered;
    }
    if (!follows) {
      return Refuse("delta-other-past", event,
                    "changes a key that does not match the earlier backups");
    }
    if (is_known || keys_.size() < kMostRemembered) {
      keys_.Set(before, now);
    } else {
      knows_all_ = false;
    }
    return {};
  }

  Followed followed_;
  std::optional<bolt::Bucket> records_;
  etcd::RevisionBounds bounds_;
  const StoreObject* delta_ = nullptr;
  std::uint64_t known_until_ = 0;
  std::uint64_t repeated_from_ = 0;
  std::vector<std::pair<etcd::Revision, std::uint64_t>> written_;  // with their hashes
  KeyStates keys_;
  std::set<std::uint64_t> leases_;  // of the base
  bool knows_all_ = false;
  std::string record_;
};

// For each delta the first revision that one after it has.
std::vector<std::uint64_t> FirstOfLater(const std::vector<StoreObject>& deltas) {
  std::vector<std::uint64_t> first(deltas.size(), ~std::uint64_t{0});
  for (std::size_t i = deltas.size(); i-- > 1;) {
    first[i - 1] = std::min(first[i], deltas[i].name.start);
  }
  return first;
}

}  // namespace

std::string DescribeDetachedKeys(const Followed& followed) {
  constexpr std::size_t kMaxNames = 3;
  const std::size_t count = followed.detached_keys.size();
  std::vector<std::string_view> names(followed.detached_keys.begin(), followed.detached_keys.end());
  // A stale lock or registration matters more than Kubernetes' events.
  std::ranges::stable_partition(names,
                                [](std::string_view key) { return !key.contains("/events/"); });
  names.resize(std::min(count, kMaxNames));
  return fmt::format("delta snapshots have no leases, so {}{} and will not expire: {}{}",
                     count == kMaxDetached ? "at least " : "",
                     Plural(count, "# key is restored without its lease",
                            "# keys are restored without their leases"),
                     Printable(fmt::to_string(fmt::join(names, ", ")), 400),
                     count > kMaxNames ? ", and others" : "");
}

Result<Followed> FollowDeltas(const FileView& files, const ReadableFile& base,
                              const std::vector<StoreObject>& deltas, const FollowOptions& options,
                              StoreObject& reading) {
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(base));
  ASSIGN_OR_RETURN(Follower follower, Follower::On(database));
  const std::uint64_t last = options.last.value_or(~std::uint64_t{0});
  if (const std::uint64_t held = follower.followed().base_revision; held > last) {
    return Fail(
        ErrorKind::kUsage, "revision-in-full",
        fmt::format("cannot restore to revision {}: the full snapshot {} is already at revision {}",
                    last, LastName(reading.path), held),
        Offer("choose an older full snapshot[, or use <--to-revision> {}]", held));
  }
  if (!deltas.empty()) {
    if (base.size() <= kMostKnown) RETURN_IF_ERROR(follower.LearnKeys(database));
    follower.LearnLeases(database);
  }
  const auto later = FirstOfLater(deltas);
  for (std::size_t i = 0; i < deltas.size(); ++i) {
    const StoreObject& delta = deltas[i];
    reading = delta;
    follower.Begin(delta, later[i]);
    const auto take = [&](Event event) -> Status {
      // Read all the same: the digest comes last.
      if (event.main > last) return {};
      ASSIGN_OR_RETURN(const bool is_new, follower.Take(event));
      if (is_new && !options.keeps_unknown_leases) follower.DetachUnknownLease(event);
      return is_new && options.apply ? options.apply(event) : Status();
    };
    RETURN_IF_ERROR(ForEachEvent(files, delta, take, [&](std::uint64_t read) {
      if (options.progress) options.progress(delta, read);
    }));
  }
  return follower.followed();
}

}  // namespace rescue::backup
