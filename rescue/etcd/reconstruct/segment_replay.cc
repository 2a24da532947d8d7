#include "rescue/etcd/reconstruct/segment_replay.h"

#include <unordered_map>

namespace rescue::etcd {
namespace {

// What a request does if the keys are as they were last seen.
struct LikelyEffect {
  std::vector<WrittenRecord> records;
  bool may_write = false;  // Also if it can only have deleted keys that are unknown.
  bool is_certain = true;
};

bool HasKeyRange(const KeyRequest& request) {
  bool has_range = request.kind == RequestKind::kLeaseRevoke;
  ForEachKeyRange(request.operation, [&](std::string_view, std::string_view range_end) {
    has_range = has_range || !range_end.empty();
  });
  return has_range;
}

bool IsPlainPut(const Operation& operation) {
  return operation.kind == Operation::Kind::kPut && !operation.keeps_value &&
         !operation.keeps_lease;
}

// Returns true if the request writes the same, whatever the keys were.
bool IgnoresKeys(const Operation& operation) {
  return IsPlainPut(operation) ||
         (operation.kind == Operation::Kind::kTransaction && operation.comparisons.empty() &&
          std::ranges::all_of(operation.success, IsPlainPut));
}

// Returns true for a transaction that takes a revision, whatever its deletions and reads find.
bool AlwaysPuts(const Operation& operation) {
  const auto cannot_fail = [](const Operation& it) {
    return IsPlainPut(it) || it.kind == Operation::Kind::kDeletion ||
           (it.kind == Operation::Kind::kRange && it.revision == 0);
  };
  return operation.comparisons.empty() && std::ranges::any_of(operation.success, IsPlainPut) &&
         std::ranges::all_of(operation.success, cannot_fail);
}

bool HasWritingBranches(const Operation& operation) {
  const auto writes = [](const Operation& it) { return it.kind != Operation::Kind::kRange; };
  return std::ranges::any_of(operation.success, writes) &&
         std::ranges::any_of(operation.failure, writes);
}

// Returns true if no request has written the revision, and this one puts its value under a key of
// the same length.
bool HasCorruptName(const KeyRequest& request, const RevisionRecords& revision) {
  if (revision.writer || revision.records.size() != 1) return false;
  const HeldRecord& held = revision.records.front();
  return AnyWrite(request, [&](const Operation& write) {
    return !write.value.empty() && write.key.size() == held.key.size() &&
           DigestOf(write.value) == held.state.value;
  });
}

class SegmentReplayer {
 public:
  SegmentReplayer(const ReplayEvidence& evidence, std::uint64_t revision, Presume presume)
      : evidence_(evidence), start_(revision), presume_(presume) {
    segment_.revision = revision;
  }

  ReplayedSegment Replay(std::span<const PendingWrite> writes) {
    while (segment_.count < writes.size() && ReplayOne(writes[segment_.count])) ++segment_.count;
    segment_.is_ambiguous = has_presumed_write_ && has_presumed_no_write_;
    return std::move(segment_);
  }

 private:
  std::uint64_t next_revision() const { return segment_.revision + 1; }

  // Returns true if some writes between the two revisions may be unknown. After the compaction, the
  // ones that it has removed no longer matter.
  bool MayMissWrites(std::uint64_t first, std::uint64_t last) const {
    first = std::max<std::uint64_t>(first, 2);
    last = std::min(last, start_);
    return evidence_.holes.ContainsAny(first, last) ||
           (start_ < evidence_.compacted && !evidence_.explained.ContainsAll(first, last));
  }

  KnownState LastState(std::string_view key) const {
    if (const auto written = written_.find(std::string(key)); written != written_.end()) {
      return written->second;
    }
    KnownState known = evidence_.history.At(key, start_);
    if (known.is_compacted && start_ >= evidence_.compacted) known.state = {};
    return known;
  }

  bool IsCurrent(std::string_view key, const KnownState& known) const {
    return !presumed_keys_.contains(key) && !MayMissWrites(known.revision + 1, start_);
  }

  // The compaction would have removed the key's older record if the guard were right.
  bool HasKeptOlderRecord(const SeenRevision& guard) const {
    const KnownState kept = evidence_.history.At(guard.key, evidence_.compacted);
    const bool is_on_pages =
        evidence_.Find(kept.revision) != nullptr || !evidence_.explained.Contains(kept.revision);
    return kept.state.created != 0 && is_on_pages && !kept.is_compacted &&
           kept.revision < guard.revision && guard.revision <= evidence_.compacted &&
           !evidence_.holes.ContainsAny(kept.revision, evidence_.compacted);
  }

  // A guard that names a missing revision shows that the key existed there.
  bool NamesMissingWrite(const SeenRevision& guard, const KnownState& known) const {
    return guard.revision > known.revision && MayMissWrites(guard.revision, guard.revision) &&
           !HasKeptOlderRecord(guard);
  }

  // No later write that is missing could make this guard hold.
  bool IsOutdated(const SeenRevision& guard) const {
    const KnownState known = LastState(guard.key);
    return guard.revision != 0 && guard.revision != known.revision &&
           !NamesMissingWrite(guard, known) && !presumed_keys_.contains(guard.key);
  }

  // Returns the keys and leases that the request can see. `inexact` gets the keys whose number of
  // versions is in doubt.
  KeySpace PrepareKeys(const PendingWrite& write, LikelyEffect& effect,
                       std::set<std::string_view>& inexact) const {
    const KeyRequest& request = write.request();
    const auto guard = FindGuard(request);
    Effect existing;
    for (const std::string_view key : evidence_.history.KeysOf(request)) {
      KnownState known = LastState(key);
      const bool is_current = IsCurrent(key, known);
      effect.is_certain = effect.is_certain && (is_current || IgnoresKeys(request.operation));
      if (guard && NamesMissingWrite(*guard, known)) {
        const std::uint64_t created = known.state.created;
        known.state = {created != 0 ? created : guard->revision, guard->revision,
                       known.state.version + 1};
        known.is_exact = false;
      }
      const bool is_created = guard && guard->revision == 0;
      if (!is_created && (!known.is_exact || (!is_current && !guard))) inexact.insert(key);
      if (known.state.created != 0) existing.records.push_back({std::string(key), known.state, {}});
    }
    KeySpace space;
    space.Take({}, existing);
    const auto grant = [&](std::uint64_t lease) {
      if (lease != 0 && !compat::Contains(write.expired_leases, lease)) space.SetLease(lease, true);
    };
    grant(request.lease);
    ForEachWrite(request, [&](const Operation& it) { grant(it.lease); });
    return space;
  }

  LikelyEffect Evaluate(const PendingWrite& write) const {
    const KeyRequest& request = write.request();
    const auto guard = FindGuard(request);
    if (write.is_admitted.is_no() || (guard && IsOutdated(*guard))) return {};
    LikelyEffect effect;
    std::set<std::string_view> inexact;
    const KeySpace space = PrepareKeys(write, effect, inexact);
    // The sender was admitted or not by the real users, which this key space does not have.
    KeyRequest anonymous;
    anonymous.kind = request.kind;
    anonymous.operation = request.operation;
    anonymous.lease = request.lease;
    std::vector<Effect> possible = space.Possible(anonymous, next_revision());
    if (const auto writes = std::ranges::find_if(possible, &Effect::writes);
        writes != possible.end()) {
      effect.records = std::move(writes->records);
      effect.may_write = true;
    }
    for (WrittenRecord& record : effect.records) {
      record.is_exact = record.deletes() || !inexact.contains(record.key);
    }
    const bool may_miss_keys =
        HasKeyRange(request) && (!presumed_keys_.empty() || MayMissWrites(0, start_));
    const bool compares_guesses =
        !inexact.empty() && !guard && !request.operation.comparisons.empty();
    effect.is_certain =
        effect.is_certain && possible.size() == 1 && !may_miss_keys && !compares_guesses;
    const bool only_deletes =
        request.kind == RequestKind::kLeaseRevoke || request.kind == RequestKind::kDeleteRange;
    effect.may_write = effect.may_write || (only_deletes && !effect.is_certain);
    if (effect.may_write && (!write.is_admitted.is_yes() || write.has_unknown_lease)) {
      effect.is_certain = false;
    }
    return effect;
  }

  // Returns whether the request wrote, or nullopt if the replay has to stop.
  std::optional<bool> PresumeOutcome(const PendingWrite& write, const LikelyEffect& effect) {
    // Only the deletions of such a request are in doubt, but not that it took a revision.
    if (effect.may_write && write.is_admitted.is_yes() && !write.has_unknown_lease &&
        AlwaysPuts(write.request().operation)) {
      return true;
    }
    if (presume_ == Presume::kNothing || HasWritingBranches(write.request().operation)) {
      return std::nullopt;
    }
    if (presume_ == Presume::kGuardHeld) {
      const bool is_guarded = FindGuard(write.request()) && write.is_admitted.is_yes();
      return is_guarded && effect.may_write ? std::optional(true) : std::nullopt;
    }
    const bool writes = presume_ == Presume::kWritten && effect.may_write;
    (writes ? has_presumed_write_ : has_presumed_no_write_) = true;
    for (const std::string_view key : evidence_.history.KeysOf(write.request())) {
      presumed_keys_.insert(key);
    }
    return writes;
  }

  bool ReplayOne(const PendingWrite& write) {
    if (write.anchor != 0 && write.anchor != next_revision()) return false;
    LikelyEffect effect = Evaluate(write);
    const RevisionRecords* const held = evidence_.Find(next_revision());
    const bool fits = held != nullptr && NamedWrites(write.request()).MayLeaveAll(held->records);
    const bool is_other = held != nullptr && !fits && !NamesKeyOf(write.request(), *held);
    const bool is_counted = presume_ == Presume::kWritten || presume_ == Presume::kNotWritten;

    const bool had_to_write =
        effect.is_certain && effect.may_write && !has_presumed_write_ && !has_presumed_no_write_;
    if (had_to_write && !fits && segment_.taken == nullptr) segment_.taken = held;

    std::optional<bool> wrote;
    if (write.anchor != 0) {
      wrote = true;
    } else if (effect.is_certain) {
      wrote = effect.may_write;
    } else if (fits || (is_other && !(is_counted && HasCorruptName(write.request(), *held)))) {
      wrote = fits;
      // That the next revision is taken proves nothing if an earlier request need not have written.
      if (!fits && has_presumed_write_) has_presumed_no_write_ = true;
    }
    const bool is_presumed = !wrote;
    if (is_presumed) wrote = PresumeOutcome(write, effect);
    if (!wrote) return false;
    if (!*wrote) return true;
    if ((!effect.may_write && !fits) || (is_other && !is_counted && write.anchor == 0))
      return false;
    AddWrite({&write, next_revision(), std::move(effect.records), is_presumed && !is_counted},
             fits ? held : nullptr);
    return true;
  }

  // `held` are the records on the pages, if the request can have written all of them.
  void AddWrite(ReplayedWrite write, const RevisionRecords* held) {
    const auto on_pages =
        held != nullptr ? std::span(held->records) : std::span<const HeldRecord>();
    write.is_open = !std::ranges::all_of(on_pages, [&](const HeldRecord& it) {
      return it.revision.sub < write.records.size() &&
             write.records[it.revision.sub].key == it.key &&
             write.records[it.revision.sub].state.value == it.state.value;
    });
    if (write.is_open) write.records.clear();
    for (const HeldRecord& it : on_pages) {
      if (write.is_open) {
        written_[it.key] = {write.revision, it.state};
      } else {
        write.records[it.revision.sub].state = it.state;
        write.records[it.revision.sub].is_exact = true;
      }
    }
    for (const WrittenRecord& it : write.records) {
      written_[it.key] = {write.revision, it.state, it.is_exact};
    }
    ++segment_.revision;
    segment_.writes.push_back(std::move(write));
  }

  const ReplayEvidence& evidence_;
  const std::uint64_t start_;
  const Presume presume_;
  std::unordered_map<std::string, KnownState> written_;
  std::set<std::string_view> presumed_keys_;
  bool has_presumed_write_ = false;
  bool has_presumed_no_write_ = false;
  ReplayedSegment segment_;
};

}  // namespace

const RevisionRecords* ReplayEvidence::Find(std::uint64_t revision) const {
  const auto found =
      std::ranges::lower_bound(revisions, revision, std::greater(), &RevisionRecords::main);
  return found != revisions.end() && found->main == revision ? &*found : nullptr;
}

ReplayedSegment ReplaySegment(const ReplayEvidence& evidence, std::span<const PendingWrite> writes,
                              std::uint64_t revision, Presume presume) {
  return SegmentReplayer(evidence, revision, presume).Replay(writes);
}

bool NamesKeyOf(const KeyRequest& request, const RevisionRecords& revision) {
  return AnyWrite(request, [&](const Operation& write) {
    return write.key == revision.records.front().key || write.key == revision.records.back().key;
  });
}

}  // namespace rescue::etcd
