#include "rescue/live/undelete/wal_deletions.h"

#include <deque>
#include <unordered_set>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::undelete {
namespace {

// Some keys, such as locks, are deleted and created again all the time.
constexpr std::size_t kMaxLives = 8;
// A WAL that begins with its cluster is replayed with all keys, up to these limits.
constexpr std::uint64_t kMaxReplayedBytes = 64 * kMiB;
constexpr std::size_t kMaxReplayedKeys = 50'000;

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
  std::uint64_t replaced = 0;        // the revision that its last write has named
  std::uint64_t since = 0;           // that write's own is this one at least
  bool was_written_blindly = false;  // its last write compared no revision
};

// Kubernetes writes a key only if it still has the revision that the writer has seen.
bool ComparesOnlyRevisionOf(std::string_view key, const etcd::KeyRequest& request) {
  const auto& comparisons = request.operation.comparisons;
  return comparisons.size() == 1 && comparisons.front().key == key &&
         comparisons.front().target == etcd::Condition::Target::kModification &&
         comparisons.front().relation == etcd::Condition::Relation::kEqual;
}

bool HasComparisons(const etcd::Operation& operation) {
  return !operation.comparisons.empty() || std::ranges::any_of(operation.success, HasComparisons);
}

class DeletionFinder {
 public:
  DeletionFinder(const FileView& data, const raftlog::Log& log, const WalFilter& filter,
                 const std::optional<etcd::Backend>& backend)
      : data_(data), log_(log), filter_(filter), backend_(backend) {}

  Result<Deletions> Run() {
    RETURN_IF_ERROR(LookThrough());
    ASSIGN_OR_RETURN(const bool is_replayed, ReplayFromNewCluster());
    if (!is_replayed) RETURN_IF_ERROR(FollowDeletedKeys());
    std::erase_if(found_.ranges,
                  [this](const RangeDeletion& range) { return rejected_.contains(range.entry); });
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
    std::uint32_t keys = 0;   // so many in mentioned_; none: it changes leases, alarms or users
    std::uint32_t entry = 0;
  };

  // Most keys are never deleted: only of those that are, the requests are looked at again.
  Status LookThrough() {
    raftlog::EntryReader reader(data_, log_);
    mentions_.reserve(log_.entries.size());
    // Of one among many: asking whether it is wanted would cost more than it saves.
    const etcd::PutMatters mark_at_once = [this](std::string_view key) {
      mentioned_.push_back(etcd::QuickHash(key));
      return false;
    };
    for (std::uint32_t entry = 0; entry < log_.entries.size(); ++entry) {
      const std::size_t before = mentioned_.size();
      ASSIGN_OR_RETURN(const auto request,
                       etcd::ReadKeyRequest(reader, log_.entries[entry], mark_at_once));
      if (request) Mark(entry, *request);
      const auto keys = static_cast<std::uint32_t>(mentioned_.size() - before);
      if (keys > 0) mentions_.push_back({named_, keys, entry});
    }
    return {};
  }

  void Mark(std::uint32_t entry, const etcd::KeyRequest& request) {
    named_ = std::max(named_, RevisionNamedBy(request));
    if (request.MayWrite()) ++found_.writes;
    const bool is_about_lease = request.kind == etcd::RequestKind::kLeaseGrant ||
                                request.kind == etcd::RequestKind::kLeaseRevoke;
    if (is_about_lease) TrackLease(entry, request);
    if (is_about_lease || request.alarm || etcd::ChangesUsers(request.auth_field)) {
      mentions_.push_back({named_, 0, entry});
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
    const bool is_first_mention = real_leases_.insert(request.lease).second;
    if (request.kind != etcd::RequestKind::kLeaseRevoke) return;
    if (leases_.contains(request.lease)) revoked_.insert(request.lease);
    if (is_first_mention && filter_.includes_leased_keys) {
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

  std::optional<etcd::StoredRules> rules() const {
    return backend_ ? std::optional(etcd::RulesOf(*backend_)) : std::nullopt;
  }

  // Returns false unless every outcome is known and the replay arrives at the database's revision.
  Result<bool> ReplayFromNewCluster() {
    std::uint64_t bytes = 0;
    for (const raftlog::EntryRef& entry : log_.entries) bytes += entry.data_size;
    if (!backend_ || log_.Find(1) == nullptr || bytes > kMaxReplayedBytes) return false;
    ASSIGN_OR_RETURN(auto wal, etcd::WalInterpreter::Open(data_, log_, {.rules = rules()}));
    std::uint64_t applied_revision = 1;
    bool is_exact = true;
    RETURN_IF_ERROR(wal.ForEach([&](const etcd::InterpretedEntry& entry) {
      if (entry.index <= backend_->consistent_index) applied_revision = wal.state().revision();
      is_exact = entry.is_exact && wal.state().space().keys().size() <= kMaxReplayedKeys;
      if (is_exact) Record(entry);
      return is_exact;
    }));
    const std::uint64_t stored_revision =
        std::max({backend_->latest.main, backend_->compacted, std::uint64_t{1}});
    if (is_exact && applied_revision == stored_revision) return true;
    courses_.clear();
    rejected_.clear();
    return false;
  }

  // Nothing is known of the keys before the WAL, so revisions are inferred from comparisons.
  Status FollowDeletedKeys() {
    const auto may_be_deleted = etcd::SieveOfHashes(deleted_);
    const auto is_deleted = [&](std::uint32_t key) {
      return may_be_deleted(key) && deleted_.contains(key);
    };
    auto mention = mentions_.begin();
    auto keys = mentioned_.begin();
    etcd::WalFocus focus;
    focus.visits = [&](std::size_t position) {
      if (mention == mentions_.end() || mention->entry != position) return false;
      const Mention& current = *mention++;
      const auto first = std::exchange(keys, keys + current.keys);
      named_ = current.named;
      return !ranges_.empty() || !revoked_.empty() || current.keys == 0 ||
             std::any_of(first, keys, is_deleted);
    };
    focus.follows = [&](std::string_view key, std::uint64_t lease) {
      const bool may_be_followed =
          !ranges_.empty() || lease != 0 || may_be_deleted(etcd::QuickHash(key));
      return may_be_followed && IsFollowed(key, lease);
    };
    focus.prepare = [this](const etcd::KeyRequest& request, etcd::KeyReplay& state) {
      state.PresumeRevision(named_);
      if (state.admission().Admits(request).is_no()) return;
      for (const etcd::Condition& comparison : request.operation.comparisons) {
        if (IsFollowed(comparison.key)) Learn(comparison, state);
      }
    };
    const etcd::WalStart start{.keys = [](std::string_view) { return std::nullopt; },
                               .rules = rules()};
    ASSIGN_OR_RETURN(auto wal, etcd::WalInterpreter::Open(data_, log_, start, focus));
    return wal.ForEach([&](const etcd::InterpretedEntry& entry) {
      Record(entry);
      if (entry.is_open) DeleteKnown(entry, wal.state());
      return true;
    });
  }

  void Record(const etcd::InterpretedEntry& entry) {
    if (entry.outcome == etcd::Applied::Outcome::kRejected && !ranges_.empty()) {
      rejected_.insert(static_cast<std::uint32_t>(entry.position));
    }
    for (const etcd::WrittenRecord& record : entry.records) {
      if (!courses_.contains(record.key) && !IsFollowed(record.key, record.state.lease)) continue;
      Course& course = courses_[record.key];
      if (record.deletes()) {
        Delete(course, entry, record.key);
      } else {
        Put(course, entry, record);
      }
    }
  }

  // Returns whether a presumed write of this key may not have happened. Among writers that all name
  // the revision they have seen, Learn tells who came too late.
  static bool IsDoubtful(const Course& course, const etcd::InterpretedEntry& entry,
                         std::string_view key) {
    if (entry.outcome == etcd::Applied::Outcome::kWrote) return false;
    if (!entry.is_admitted.is_yes()) return true;
    if (!HasComparisons(entry.request.operation)) return false;
    return course.was_written_blindly || !ComparesOnlyRevisionOf(key, entry.request);
  }

  // Which keys a range or a lease has deleted is known of those that the log has.
  void DeleteKnown(const etcd::InterpretedEntry& entry, etcd::KeyReplay& state) {
    const etcd::KeyRequest& request = entry.request;
    etcd::Effect gone;
    const auto remove = [&](const std::string& key, Course& course) {
      if (!course.is_there) return;
      Delete(course, entry, key);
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
    state.Presume(gone);
  }

  // Who names a revision has seen the key with it. Numbers that the log does not tell are taken from
  // there: the log's own writes are known by what they replaced.
  void Learn(const etcd::Condition& comparison, etcd::KeyReplay& replay) {
    using Target = etcd::Condition::Target;
    const std::uint64_t seen = comparison.number;
    if (comparison.target == Target::kValue || comparison.target == Target::kLease || seen == 0 ||
        comparison.relation != etcd::Condition::Relation::kEqual || !comparison.range_end.empty()) {
      return;
    }
    auto [it, is_new] = courses_.try_emplace(std::string(comparison.key));
    Course& course = it->second;
    const auto& keys = replay.space().keys();
    const auto known = keys.find(comparison.key);
    etcd::KeyState state = known == keys.end() ? etcd::KeyState() : known->second;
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
    replay.Presume(effect);
  }

  void Put(Course& course, const etcd::InterpretedEntry& entry, const etcd::WrittenRecord& record) {
    PastValue value;
    if (record.value) {
      value.entry = static_cast<std::uint32_t>(entry.position);
      value.offset = static_cast<std::uint32_t>(OffsetIn(entry.request.encoded, *record.value));
      value.digest = record.state.value;
    } else if (!course.values.empty()) {  // it only gets another lease
      value = course.values.back();
    }
    value.revision = entry.is_exact ? entry.revision : 0;
    const bool may_lack_lease =
        !entry.is_exact && record.state.lease != 0 && !real_leases_.contains(record.state.lease);
    value.is_doubtful =
        value.is_doubtful || may_lack_lease || IsDoubtful(course, entry, record.key);
    if (!course.is_there) course.values.clear();
    course.values.push_back(value);
    course.is_there = true;
    course.lease = record.state.lease;
    course.replaced = RevisionNamedBy(entry.request);
    course.since = named_ + 1;
    course.was_written_blindly = !ComparesOnlyRevisionOf(record.key, entry.request);
  }

  void Delete(Course& course, const etcd::InterpretedEntry& entry, std::string_view key) {
    // A second deletion of a key that is already gone changes nothing.
    if (course.is_there || course.lives.empty()) {
      if (course.lives.size() == kMaxLives) course.lives.erase(course.lives.begin());
      course.lives.push_back({std::exchange(course.values, {}),
                              static_cast<std::uint32_t>(entry.position), course.lease != 0,
                              IsDoubtful(course, entry, key)});
    }
    course.is_there = false;
    course.replaced = std::max(course.replaced, RevisionNamedBy(entry.request));
    course.since = named_ + 1;
    course.was_written_blindly = false;
  }

  const FileView& data_;
  const raftlog::Log& log_;
  const WalFilter& filter_;
  const std::optional<etcd::Backend>& backend_;

  Deletions found_;
  std::uint64_t named_ = 0;  // as Mention::named, of the current entry
  std::vector<Mention> mentions_;
  std::deque<std::uint32_t> mentioned_;        // hashes of their keys
  std::unordered_set<std::uint32_t> deleted_;  // hashes of deleted and watched keys
  std::unordered_set<std::uint32_t> watched_;
  std::unordered_set<std::uint64_t> real_leases_;         // that the WAL grants or revokes
  std::set<std::pair<std::string, std::string>> ranges_;  // that were deleted at once
  std::unordered_set<std::uint64_t> leases_;              // of wanted keys
  std::unordered_set<std::uint64_t> revoked_;             // of these

  std::unordered_set<std::uint32_t> rejected_;  // entries; only collected if there are ranges
  std::map<std::string, Course, std::less<>> courses_;
};

}  // namespace

Result<Deletions> FindDeletions(const FileView& data, const raftlog::Log& log,
                                const WalFilter& filter,
                                const std::optional<etcd::Backend>& backend) {
  return DeletionFinder(data, log, filter, backend).Run();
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
