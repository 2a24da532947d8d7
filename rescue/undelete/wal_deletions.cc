#include "rescue/undelete/wal_deletions.h"

#include <deque>
#include <unordered_set>

#include "rescue/base/proto.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::undelete {
namespace {

// Some keys, such as locks, are deleted and created again all the time.
constexpr std::size_t kMaxLives = 8;

// The highest revision that a request compares with; 0: none.
std::uint64_t RevisionNamedBy(const etcd::KeyRequest& request) {
  std::uint64_t named = 0;
  for (const etcd::Condition& it : request.operation.comparisons) {
    if (it.target == etcd::Condition::Target::kModification) named = std::max(named, it.number);
  }
  return named;
}

// Of one key, while the log goes by.
struct Course {
  std::vector<KeyLife> lives;
  bool is_there = false;
  std::vector<PastValue> values;  // of the present life
  std::uint64_t lease = 0;
  std::uint64_t replaced = 0;  // the revision that its last write has named
  std::uint64_t since = 0;     // that write's own is this one at least
};

class DeletionFinder {
 public:
  DeletionFinder(const FileView& data, const raftlog::Log& log, const WalFilter& filter)
      : log_(log), reader_(data, log), filter_(filter) {}

  Result<Deletions> Run() {
    RETURN_IF_ERROR(LookThrough());
    const auto may_be_deleted = etcd::SieveOfHashes(deleted_);
    const auto is_deleted = [&](std::uint32_t key) {
      return may_be_deleted(key) && deleted_.contains(key);
    };
    const etcd::PutMatters is_followed = [&](std::string_view key) {
      return (!ranges_.empty() || may_be_deleted(etcd::QuickHash(key))) && IsFollowed(key);
    };
    auto keys = mentioned_.begin();
    for (const Mention& mention : mentions_) {
      const auto first = std::exchange(keys, keys + mention.keys);
      const bool matters = !ranges_.empty() || !revoked_.empty() || mention.keys == 0 ||
                           std::any_of(first, keys, is_deleted);
      if (!matters) continue;
      ASSIGN_OR_RETURN(const auto request,
                       etcd::ReadKeyRequest(reader_, log_.entries[mention.entry], is_followed));
      if (request) Follow(mention, *request);
    }
    for (auto& [key, course] : courses_) {
      const bool is_watched = course.is_there && watched_.contains(etcd::QuickHash(key));
      if (course.lives.empty() && !is_watched) continue;
      found_.keys.push_back({key, std::move(course.lives), {}});
      if (course.is_there) found_.keys.back().present = std::move(course.values);
    }
    std::ranges::stable_sort(found_.keys, {}, [](const DeletedKey& key) {
      return key.lives.empty() ? 0 : key.lives.back().deleted;
    });
    return std::move(found_);
  }

 private:
  // A request that may name wanted keys. There are millions.
  struct Mention {
    std::uint64_t named = 0;  // the highest revision that anybody has named up to there
    std::uint32_t keys = 0;   // so many in mentioned_; none: a lease or an alarm
    std::uint32_t entry = 0;
  };

  // Most keys are never deleted: only of those that are, the requests are looked at again.
  Status LookThrough() {
    mentions_.reserve(log_.entries.size());
    // Of one among many: asking whether it is wanted would cost more than it saves.
    const etcd::PutMatters mark_at_once = [this](std::string_view key) {
      mentioned_.push_back(etcd::QuickHash(key));
      return false;
    };
    for (std::uint32_t entry = 0; entry < log_.entries.size(); ++entry) {
      const std::size_t before = mentioned_.size();
      ASSIGN_OR_RETURN(const auto request,
                       etcd::ReadKeyRequest(reader_, log_.entries[entry], mark_at_once));
      if (request) Mark(entry, *request);
      const auto keys = static_cast<std::uint32_t>(mentioned_.size() - before);
      if (keys > 0) mentions_.push_back({named_, keys, entry});
    }
    return {};
  }

  void Mark(std::uint32_t entry, const etcd::KeyRequest& request) {
    named_ = std::max(named_, RevisionNamedBy(request));
    if (request.MayWrite()) ++found_.writes;
    if (filter_.includes_leased_keys) TrackLease(entry, request);
    if (request.alarm) mentions_.push_back({named_, 0, entry});
    if (request.kind == etcd::RequestKind::kLeaseRevoke && leases_.contains(request.lease)) {
      mentions_.push_back({named_, 0, entry});
      revoked_.insert(request.lease);
    }
    etcd::ForEachWrite(request, [&](const etcd::Operation& write) {
      const bool is_put = write.kind == etcd::Operation::Kind::kPut;
      if (is_put) found_.clock.Observe(entry, write.key, write.value);
      if (filter_.observe)
        filter_.observe(write.key, is_put ? std::optional(write.value) : std::nullopt);
      if (!write.range_end.empty()) {
        ranges_.emplace(write.key, write.range_end);
        found_.ranges.push_back(
            {std::string(write.key), std::string(write.range_end), entry, found_.writes});
      } else if (!filter_.wants(write.key)) {
        return;
      }
      mentioned_.push_back(etcd::QuickHash(write.key));
      const bool is_watched = is_put && filter_.watches && filter_.watches(write.key, write.value);
      if (is_watched) watched_.insert(mentioned_.back());
      if (is_watched || !is_put) deleted_.insert(mentioned_.back());
      if (write.lease != 0) leases_.insert(write.lease);
    });
  }

  void TrackLease(std::uint32_t entry, const etcd::KeyRequest& request) {
    if (request.kind == etcd::RequestKind::kLeaseGrant) granted_.insert(request.lease);
    if (request.kind == etcd::RequestKind::kLeaseRevoke && granted_.insert(request.lease).second) {
      found_.old_lease = {"", "", entry, found_.writes};
    }
  }

  bool IsFollowed(std::string_view key, std::uint64_t lease = 0) const {
    const auto holds = [&](const auto& range) {
      return etcd::IsInRange(range.first, range.second, key);
    };
    return (deleted_.contains(etcd::QuickHash(key)) || (lease != 0 && revoked_.contains(lease)) ||
            std::ranges::any_of(ranges_, holds)) &&
           filter_.wants(key);
  }

  void Follow(const Mention& mention, const etcd::KeyRequest& request) {
    for (const etcd::Condition& comparison : request.operation.comparisons) {
      if (IsFollowed(comparison.key)) Learn(comparison);
    }
    auto possible = space_.Possible(request, mention.named + 1);
    // Where nothing is known against it, it was carried out: who asked had looked.
    const auto found = std::ranges::find_if(possible, &etcd::Effect::writes);
    etcd::Effect did = found == possible.end() ? etcd::Effect() : std::move(*found);
    std::erase_if(did.records, [this](const etcd::WrittenRecord& record) {
      return !IsFollowed(record.key, record.state.lease);
    });
    space_.Take(request, did);
    for (const etcd::WrittenRecord& record : did.records) {
      Course& course = courses_[record.key];
      if (record.deletes()) {
        Delete(course, mention, request);
      } else {
        Put(course, mention, request, record);
      }
    }
    if (did.is_open) DeleteKnown(mention, request);
  }

  // Which keys a range or a lease has deleted is known of those that the log has.
  void DeleteKnown(const Mention& mention, const etcd::KeyRequest& request) {
    etcd::Effect gone;
    const auto remove = [&](const std::string& key, Course& course) {
      if (!course.is_there) return;
      Delete(course, mention, request);
      gone.records.emplace_back().key = key;
    };
    if (request.kind == etcd::RequestKind::kLeaseRevoke) {
      for (auto& [key, course] : courses_) {
        if (course.lease == request.lease) remove(key, course);
      }
    }
    etcd::ForEachWrite(request, [&](const etcd::Operation& write) {
      if (write.kind != etcd::Operation::Kind::kDeletion) return;
      for (auto it = courses_.lower_bound(write.key);
           it != courses_.end() && etcd::IsInRange(write.key, write.range_end, it->first); ++it) {
        remove(it->first, it->second);
      }
    });
    space_.Take({}, gone);
  }

  // Who names a revision has seen the key with it. Numbers that the log does not tell are taken from
  // there: the log's own writes are known by what they replaced.
  void Learn(const etcd::Condition& comparison) {
    using Target = etcd::Condition::Target;
    const std::uint64_t seen = comparison.number;
    if (comparison.target == Target::kValue || comparison.target == Target::kLease || seen == 0 ||
        comparison.relation != etcd::Condition::Relation::kEqual || !comparison.range_end.empty()) {
      return;
    }
    auto [it, is_new] = courses_.try_emplace(std::string(comparison.key));
    Course& course = it->second;
    const auto known = space_.keys().find(comparison.key);
    etcd::KeyState state = known == space_.keys().end() ? etcd::KeyState() : known->second;
    if (comparison.target == Target::kModification) {
      if (!is_new && seen <= course.replaced) return;  // it comes too late
      if (!is_new && seen < course.since) {
        // The last write was not carried out: what it named had been replaced before the log begins.
        if (!course.values.empty()) course.values.pop_back();
        if (!course.is_there && !course.lives.empty()) course.lives.pop_back();
        course.is_there = false;
      }
      state.modified = seen;
    }
    if (!course.is_there) {
      course.values = {{}};
      course.is_there = true;
    }
    if (comparison.target == Target::kModification) course.values.back().revision = seen;
    state.created = comparison.target == Target::kCreation ? seen : std::max(state.created, 1UL);
    state.version = comparison.target == Target::kVersion ? seen : std::max(state.version, 1UL);
    etcd::Effect effect;
    effect.records.push_back({it->first, state, {}, false});
    space_.Take({}, effect);
  }

  void Put(Course& course, const Mention& mention, const etcd::KeyRequest& request,
           const etcd::WrittenRecord& record) {
    PastValue value;
    if (record.value) {
      value.entry = mention.entry;
      value.offset = static_cast<std::uint32_t>(OffsetIn(request.encoded, *record.value));
      value.digest = record.state.value;
    } else if (!course.values.empty()) {  // it only gets another lease
      value = course.values.back();
      value.revision = 0;
    }
    if (!course.is_there) course.values.clear();
    course.values.push_back(value);
    course.is_there = true;
    course.lease = record.state.lease;
    course.replaced = RevisionNamedBy(request);
    course.since = mention.named + 1;
  }

  void Delete(Course& course, const Mention& mention, const etcd::KeyRequest& request) {
    // A second deletion of a key that is already gone changes nothing.
    if (course.is_there || course.lives.empty()) {
      if (course.lives.size() == kMaxLives) course.lives.erase(course.lives.begin());
      course.lives.push_back({std::exchange(course.values, {}), mention.entry, course.lease != 0});
    }
    course.is_there = false;
    course.replaced = std::max(course.replaced, RevisionNamedBy(request));
    course.since = mention.named + 1;
  }

  const raftlog::Log& log_;
  raftlog::EntryReader reader_;
  const WalFilter& filter_;

  Deletions found_;
  std::uint64_t named_ = 0;
  std::vector<Mention> mentions_;
  std::deque<std::uint32_t> mentioned_;        // hashes of their keys
  std::unordered_set<std::uint32_t> deleted_;  // hashes of deleted and watched keys
  std::unordered_set<std::uint32_t> watched_;
  std::unordered_set<std::uint64_t> granted_;
  std::set<std::pair<std::string, std::string>> ranges_;  // that were deleted at once
  std::unordered_set<std::uint64_t> leases_;              // of wanted keys
  std::unordered_set<std::uint64_t> revoked_;             // of these

  etcd::KeySpace space_{[](std::string_view) { return std::nullopt; }, etcd::Users()};
  std::map<std::string, Course, std::less<>> courses_;
};

}  // namespace

Result<Deletions> FindDeletions(const FileView& data, const raftlog::Log& log,
                                const WalFilter& filter) {
  return DeletionFinder(data, log, filter).Run();
}

Result<PastValueReader> PastValueReader::Open(const FileView& data, const raftlog::Log& log) {
  PastValueReader reader;
  reader.entries_ = log.entries;
  for (const raftlog::Segment& segment : log.segments) {
    ASSIGN_OR_RETURN(reader.segments_.emplace_back(), data.Open(segment.path));
  }
  return reader;
}

Result<Bytes> PastValueReader::Read(const PastValue& value) const {
  if (value.entry < entries_.size()) {
    const raftlog::EntryRef& ref = entries_[value.entry];
    auto bytes = ReadExactly(*segments_[ref.segment], std::uint64_t{ref.data_offset} + value.offset,
                             etcd::LengthIn(value.digest));
    if (!bytes || etcd::DigestOf(*bytes) == value.digest) return bytes;
  }
  return Fail(ErrorKind::kOther, "log-changed",
              "cannot read the WAL: it changed while it was being read");
}

}  // namespace rescue::undelete
