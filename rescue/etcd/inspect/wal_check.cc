#include "rescue/etcd/inspect/wal_check.h"

#include "rescue/etcd/inspect/forced_change.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/key_filter.h"

namespace rescue::etcd {
namespace {

// So many records from before the last compaction are looked up.
constexpr std::size_t kMaxPredecessors = 256;
// The state of a key is searched for among this many of the newest records.
constexpr std::size_t kMaxLookupRecords = 50'000;
constexpr std::uint64_t kMaxLookupBytes = 32 * kMiB;

// The database that some revisions come from.
struct RevisionContext {
  const raftlog::Log& log;
  std::uint64_t compacted = 0;
  std::uint64_t rescued_at = 0;  // the last WAL entry before the newest rescue, or 0
  bool may_reject = false;       // an alarm is set, or authentication is enabled
};

// Returns how many of the newest requests were applied under the rules that the database has now.
std::size_t CountUnderCurrentRules(std::span<const WalRequest> window, std::uint64_t rescued_at) {
  const auto end = std::ranges::find_if(window, [&](const WalRequest& it) {
    return it.entry.index <= rescued_at || ChangesRules(it);
  });
  return static_cast<std::size_t>(end - window.begin());
}

// Returns true if the request puts a key of this revision with a value of the same length.
bool IsNearMiss(const KeyRequest& request, const RevisionRecords& revision) {
  return AnyWrite(request, [&](const Operation& write) {
    return std::ranges::any_of(revision.records, [&](const HeldRecord& record) {
      return write.kind == Operation::Kind::kPut && write.key == record.key &&
             write.value.size() == LengthIn(record.state.value);
    });
  });
}

// Returns the smallest number of records that the operation leaves if it writes at all.
std::size_t CountCertainRecords(const Operation& operation) {
  std::size_t fewest = SIZE_MAX;
  for (const auto* branch : {&operation.success, &operation.failure}) {
    const auto reads = std::ranges::count(*branch, Operation::Kind::kRange, &Operation::kind);
    const auto puts = std::ranges::count(*branch, Operation::Kind::kPut, &Operation::kind);
    if (reads < std::ssize(*branch)) fewest = std::min(fewest, static_cast<std::size_t>(puts));
  }
  return fewest == SIZE_MAX ? 1 : fewest;
}

class MismatchFinder {
 public:
  MismatchFinder(std::span<const WalRequest> window, std::span<const RevisionRecords> revisions,
                 const RevisionContext& context)
      : window_(window),
        revisions_(revisions),
        context_(context),
        forced_at_(FindCompactedForcedChange(context.log, window, revisions, context.compacted)),
        certain_(context.may_reject ? 0 : CountUnderCurrentRules(window, context.rescued_at)) {}

  std::vector<Mismatch> Run() {
    for (std::size_t i = 0; i < revisions_.size(); ++i) {
      const RevisionRecords& revision = revisions_[i];
      if (revision.is_bump()) continue;
      if (!revision.writer) {
        CheckValue(i);
        continue;
      }
      if (window_[*revision.writer].entry.index <= context_.rescued_at) break;
      for (; next_ <= *revision.writer; ++next_) later_.Add(window_[next_].request);
      CheckRecordCount(revision);
      if (i + 1 < revisions_.size()) CheckBetween(revision, revisions_[i + 1]);
    }
    return std::move(found_);
  }

 private:
  // A revision without a writer is older than the window, unless a request nearly fits it and either
  // had to write or is followed by the writers of older revisions.
  void CheckValue(std::size_t i) {
    constexpr std::size_t kNeighbours = 3;
    const RevisionRecords& revision = revisions_[i];
    const auto older = revisions_.subspan(i + 1);
    const auto neighbours = older.first(std::min(kNeighbours, older.size()));
    const auto has_writer = [](const RevisionRecords& it) { return it.writer.has_value(); };
    const auto matched = std::ranges::count_if(neighbours, has_writer);
    const auto below = std::ranges::find_if(neighbours, has_writer);
    const std::size_t end =
        below != neighbours.end() ? *below->writer : std::min(next_ + 1, window_.size());
    const bool follows_writer =
        !older.empty() && older.front().writer && older.front().main + 1 == revision.main;
    for (std::size_t at = next_; at < end; ++at) {
      const WalRequest& it = window_[at];
      const bool had_to_write = at < certain_ && IsUnconditionalPut(it.request);
      if (it.entry.index <= context_.rescued_at || (matched < 2 && !had_to_write)) continue;
      if (!IsNearMiss(it.request, revision)) continue;
      // The request may have been rejected, or its own revision may have been compacted.
      if ((!had_to_write || !follows_writer) && MayLackWriterAfter(at)) continue;
      found_.push_back(
          {1, fmt::format("the value at revision {} differs from the write in WAL entry {}",
                          revision.main, it.entry.index)});
      for (; next_ <= at; ++next_) later_.Add(window_[next_].request);
      return;
    }
    const bool is_between_anchors =
        i > 0 && revisions_[i - 1].is_anchor && !older.empty() && older.front().is_anchor;
    if (!is_between_anchors || window_[end].entry.index <= context_.rescued_at) return;
    if (MayLackWriterAfter(end)) return;
    found_.push_back({1, fmt::format("no WAL entry has written revision {}", revision.main)});
  }

  // Returns true if the WAL may have lost an applied request between the one at `position` and the
  // writer of the next newer revision.
  bool MayLackWriterAfter(std::size_t position) const {
    const std::uint64_t newer =
        next_ == 0 ? context_.log.last_index() : window_[next_ - 1].entry.index;
    return FindForcedChange(context_.log, window_[position].entry.index, newer) != 0;
  }

  // The matched writer may be a rejected transaction that repeats an earlier put among others.
  bool HasOtherWriter(const RevisionRecords& revision) const {
    const std::size_t count = revision.records.size();
    const bool is_guarded = !window_[*revision.writer].request.operation.comparisons.empty();
    if ((*revision.writer < certain_ && !is_guarded) ||
        revision.records.front().revision.sub >= count)
      return false;
    return std::ranges::any_of(window_.subspan(*revision.writer + 1), [&](const WalRequest& it) {
      return CountCertainRecords(it.request.operation) <= count &&
             NamedWrites(it.request).MayLeaveAll(revision.records);
    });
  }

  void CheckRecordCount(const RevisionRecords& revision) {
    if (revision.main <= context_.compacted || &revision == &revisions_.back()) return;
    const std::size_t expected =
        std::max<std::size_t>(CountCertainRecords(window_[*revision.writer].request.operation),
                              revision.records.front().revision.sub + 1);
    if (revision.records.size() >= expected || HasOtherWriter(revision)) return;
    found_.push_back({1, fmt::format("revision {} is incomplete", revision.main)});
  }

  // Above the compacted revision none may be missing. Below it, the last put of each key remains.
  void CheckBetween(const RevisionRecords& newer, const RevisionRecords& older) {
    if (newer.main - older.main < 2) return;
    const std::uint64_t uncompacted = std::max(older.main, context_.compacted) + 1;
    std::uint64_t writes = newer.main - std::min(newer.main, uncompacted);
    std::uint64_t puts = 0;
    for (; older.writer && next_ < *older.writer; ++next_) {
      const KeyRequest& request = window_[next_].request;
      if (next_ < certain_ && window_[next_].entry.index > forced_at_ &&
          IsUnconditionalPut(request) && !later_.Contains(request.operation.key)) {
        ++puts;
      }
      later_.Add(request);
    }
    writes = std::max(writes, puts);
    if (writes == 0) return;
    found_.push_back(
        {writes, fmt::format("revisions {} to {} are missing", older.main + 1, newer.main - 1)});
  }

  std::span<const WalRequest> window_;
  std::span<const RevisionRecords> revisions_;
  RevisionContext context_;
  // A write that the WAL has lost may have superseded any put before this entry.
  std::uint64_t forced_at_;
  std::size_t certain_;   // etcd accepted every unconditional put among this many newest requests
  std::size_t next_ = 0;  // the newest request that is not in `later_`
  TouchedKeys later_;
  std::vector<Mismatch> found_;
};

// Checks the end of the database against the consistent index.
class EndCheck {
 public:
  EndCheck(const bolt::Database& database, const Backend& backend,
           std::span<const WalRequest> applied, std::span<const WalRequest> unapplied)
      : database_(database), backend_(backend), applied_(applied), unapplied_(unapplied) {}

  // The requests after the writer of the newest revision must all have changed nothing.
  Result<std::string> FindUnappliedWrite(std::size_t count) {
    const auto requests = applied_.first(count);
    if (std::ranges::none_of(requests, [](const auto& it) { return it.request.MayWrite(); })) {
      return std::string();
    }
    RETURN_IF_ERROR(LookUpKeys(requests));
    std::set<std::uint64_t> granted_later;
    for (const WalRequest& it : requests) {
      if (it.request.kind == RequestKind::kLeaseGrant) granted_later.insert(it.request.lease);
      ASSIGN_OR_RETURN(const KeySpace space, KeySpaceFor(it.request, granted_later));
      if (std::ranges::all_of(space.Possible(it.request, 0), &Effect::writes)) {
        return fmt::format("the write of WAL entry {} is missing", it.entry.index);
      }
    }
    return std::string();
  }

  // An inline bucket is stored in the same page as the consistent index, so it cannot be stale.
  Result<std::string> FindStaleLease(std::size_t count) const {
    ASSIGN_OR_RETURN(const auto leases, database_.FindBucket(AsBytes("lease")));
    if (!leases || leases->is_inline()) return std::string();
    // etcd 3.4 stores leases without advancing the consistent index.
    std::set<std::uint64_t> seen;
    for (const WalRequest& it : unapplied_) seen.insert(it.request.lease);
    for (const WalRequest& it : applied_.first(count)) {
      const KeyRequest& request = it.request;
      const bool grants = GrantsLease(request);
      const bool revokes = request.kind == RequestKind::kLeaseRevoke;
      if ((!grants && !revokes) || !seen.insert(request.lease).second) continue;
      if (revokes && backend_.users.are_in_force) continue;
      ASSIGN_OR_RETURN(const auto stored, leases->Get(BytesOf(ub64(request.lease))));
      if (stored.has_value() == grants) continue;
      return fmt::format("lease {} does not match WAL entry {}", Hex16(request.lease),
                         it.entry.index);
    }
    return std::string();
  }

 private:
  Status LookUpKeys(std::span<const WalRequest> requests) {
    for (const WalRequest& it : requests) {
      const Operation& operation = it.request.operation;
      for (const Condition& comparison : operation.comparisons) states_[comparison.key];
      if (operation.kind == Operation::Kind::kDeletion) states_[operation.key];
    }
    ASSIGN_OR_RETURN(const auto keys, database_.FindBucket(AsBytes(kKeyBucket)));
    if (states_.empty() || !keys) return {};
    const auto may_be_wanted = SieveOf(states_);
    std::size_t unknown = states_.size();
    std::size_t records = 0;
    std::uint64_t bytes = 0;
    const auto goes_on = [&] { return records < kMaxLookupRecords && bytes < kMaxLookupBytes; };
    const auto visit = [&](ByteView key, ByteView value, bool) {
      ++records;
      bytes += value.size();
      if (!MayBeWanted(value, may_be_wanted)) return goes_on();
      const auto record = DecodeKeyRecord(key, value);
      const auto state = record ? states_.find(AsText(record->key)) : states_.end();
      if (state != states_.end() && !state->second) {
        state->second = HeldOf(*record).state;
        --unknown;
      }
      return unknown > 0 && goes_on();
    };
    ASSIGN_OR_RETURN(const std::uint64_t skipped_pages, keys->ForEachBack(visit));
    if (skipped_pages > 0 || !goes_on()) return {};
    for (auto& [key, state] : states_) state = state.value_or(KeyState());
    return {};
  }

  Result<KeySpace> KeySpaceFor(const KeyRequest& request,
                               const std::set<std::uint64_t>& granted_later) const {
    KeySpace space(
        [this](std::string_view key) {
          const auto state = states_.find(key);
          return state == states_.end() ? std::nullopt : state->second;
        },
        backend_.users);
    std::set<std::uint64_t> named;
    ForEachWrite(request, [&](const Operation& write) { named.insert(write.lease); });
    named.erase(0);
    if (named.empty()) return space;
    ASSIGN_OR_RETURN(const auto leases, database_.FindBucket(AsBytes("lease")));
    for (const std::uint64_t lease : named) {
      if (!leases || granted_later.contains(lease)) continue;
      ASSIGN_OR_RETURN(const auto stored, leases->Get(BytesOf(ub64(lease))));
      KeyRequest grant;
      grant.kind = RequestKind::kLeaseGrant;
      grant.lease = lease;
      if (stored) space.Take(grant, {});
    }
    return space;
  }

  const bolt::Database& database_;
  const Backend& backend_;
  std::span<const WalRequest> applied_;
  std::span<const WalRequest> unapplied_;
  std::map<std::string_view, std::optional<KeyState>> states_;
};

// A compaction keeps the record that a later, successful update has named in its guard.
Result<std::string> FindMissingPredecessor(const bolt::Database& database,
                                           const Alignment& alignment,
                                           const RevisionContext& context) {
  std::size_t lookups = 0;
  for (const RevisionRecords& revision : alignment.revisions) {
    if (revision.main <= context.compacted || lookups == kMaxPredecessors) break;
    if (!revision.is_anchor) continue;
    const WalRequest& writer = alignment.window[*revision.writer];
    if (writer.entry.index <= context.rescued_at) break;
    const auto guard = FindGuard(writer.request);
    if (!guard || guard->revision == 0 || guard->revision > context.compacted) continue;
    ++lookups;
    ASSIGN_OR_RETURN(const auto is_there, HoldsRecord(database, *guard));
    if (is_there == false) {
      return fmt::format("revision {} of key {} is missing", guard->revision,
                         Printable(guard->key, 60));
    }
  }
  return std::string();
}

// Returns why the last writes or a lease do not fit the consistent index, or an empty string.
Result<std::string> FindStaleState(const bolt::Database& database, const Backend& backend,
                                   const Alignment& alignment, std::size_t under_current_rules) {
  EndCheck end(database, backend, alignment.window, alignment.unapplied);
  ASSIGN_OR_RETURN(std::string reason, end.FindStaleLease(under_current_rules));
  if (!reason.empty() || alignment.revisions.empty()) return reason;
  if (const std::uint64_t entry = alignment.FindWriteAhead(); entry != 0) {
    return fmt::format("it has the write of WAL entry {}, which is not applied yet", entry);
  }
  const RevisionRecords& newest = alignment.revisions.front();
  if (!newest.writer || newest.main < backend.compacted) return reason;
  return end.FindUnappliedWrite(std::min(under_current_rules, *newest.writer));
}

}  // namespace

Result<std::vector<Mismatch>> CheckAgainstWal(const raftlog::Log& log,
                                              const bolt::Database& database,
                                              const Backend& backend, const Alignment& alignment) {
  // Of a database that is ahead of the WAL, only the part up to the WAL's end can be compared.
  const bool is_ahead = log.Find(backend.consistent_index) == nullptr;
  const auto first = is_ahead
                         ? std::ranges::find_if(alignment.revisions, &RevisionRecords::is_anchor)
                         : alignment.revisions.begin();
  // etcd 3.4 also stores alarms and users without advancing the consistent index.
  const bool has_alarm =
      !backend.alarms.empty() || std::ranges::any_of(alignment.unapplied, ChangesRules);
  const RevisionContext context{log, backend.compacted, LastEntryBeforeRescue(log),
                                is_ahead || has_alarm || backend.users.are_in_force};
  std::vector<Mismatch> mismatches =
      MismatchFinder(alignment.window, {first, alignment.revisions.end()}, context).Run();
  const std::size_t current =
      has_alarm ? 0 : CountUnderCurrentRules(alignment.window, context.rescued_at);
  ASSIGN_OR_RETURN(std::string reason, is_ahead
                                           ? std::string()
                                           : FindStaleState(database, backend, alignment, current));
  if (reason.empty()) {
    ASSIGN_OR_RETURN(reason, FindMissingPredecessor(database, alignment, context));
  }
  // The same write may be among the other mismatches.
  if (!reason.empty()) mismatches.push_back({mismatches.empty() ? 1U : 0U, std::move(reason)});
  return mismatches;
}

}  // namespace rescue::etcd
