// Keeps what a WAL proves if it is older than the pages, as in a copy of a running member.
//
// A compaction after the WAL's end removes the records that later writes have replaced. If such a
// write is lost, only the WAL has a value for its key. The replay (segment_replay.h) does not supply
// all of them: after a purge, deletions of unknown keys leave revisions and sub revisions open.
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {
namespace {

// A write that is newer than every known record of its key.
struct MissingWrite {
  std::uint64_t revision = 0;  // the lowest that it can have had, so that it hides nothing newer
  WrittenRecord record;
};

struct MissingWrites {
  std::vector<MissingWrite> writes;
  std::vector<KeyDoubt> doubts;
};

// Returns true if the operation does all of its writes, whatever the keys were.
bool IsUnconditionalOperation(const Operation& operation) {
  if (operation.kind == Operation::Kind::kTransaction) {
    return operation.comparisons.empty() && operation.failure.empty() && !operation.is_opaque &&
           std::ranges::all_of(operation.success, IsUnconditionalOperation);
  }
  return !operation.keeps_value && !operation.keeps_lease && operation.revision == 0;
}

bool HasCertainOutcome(const PendingWrite& write) {
  return write.request().kind != RequestKind::kLeaseRevoke && write.is_admitted.is_yes() &&
         !write.has_unknown_lease && write.expired_leases.empty() &&
         IsUnconditionalOperation(write.request().operation);
}

bool MustTakeRevision(const PendingWrite& write) {
  const auto is_put = [](const Operation& it) { return it.kind == Operation::Kind::kPut; };
  return AnyWrite(write.request(), is_put) && HasCertainOutcome(write);
}

// Returns the lowest possible revision after each write.
std::vector<std::uint64_t> FindLowestRevisions(std::span<const PendingWrite> writes) {
  std::vector<std::uint64_t> lowest;
  std::uint64_t revision = 1;
  for (const PendingWrite& write : writes) {
    if (MustTakeRevision(write)) ++revision;
    if (write.anchor != 0) revision = write.anchor;
    lowest.push_back(revision);
  }
  // No write before the first anchor has a revision for certain, but each takes one at most.
  const auto first = std::ranges::find_if(writes, &PendingWrite::anchor);
  if (first == writes.end()) return lowest;
  revision = first->anchor;
  for (auto i = static_cast<std::size_t>(first - writes.begin()); i-- > 0 && revision > 1;) {
    if (writes[i].run_end != first->run_end) break;
    lowest[i] = std::max(lowest[i], --revision);
  }
  return lowest;
}

// Takes the writes from the newest to the oldest.
class MissingWriteFinder {
 public:
  // The writes have reached at least revision `end`.
  MissingWriteFinder(const KeyHistory& history, std::uint64_t end, std::uint64_t compacted)
      : history_(history), end_(end), compacted_(compacted) {}

  void Take(const PendingWrite& write, std::uint64_t lowest) {
    if (write.is_admitted.is_no()) return;
    const KeyRequest& request = write.request();
    if (!HasCertainOutcome(write)) {
      if (write.is_matched) DoubtOtherKeys(request, lowest);
      maybe_written_later_.Add(request);
      return;
    }
    // A transaction may delete a key and then put it.
    std::vector<const Operation*> operations;
    ForEachWrite(request, [&](const Operation& it) { operations.push_back(&it); });
    for (const Operation* const operation : operations | std::views::reverse) {
      if (operation->range_end.empty()) {
        TakeKey(operation->key, *operation, lowest);
        continue;
      }
      for (const std::string_view key : history_.KeysOf(request)) {
        if (IsInRange(operation->key, operation->range_end, key)) TakeKey(key, *operation, lowest);
      }
    }
  }

  MissingWrites Finish() { return std::move(missing_); }

 private:
  // The pages may have only a part of a transaction.
  void DoubtOtherKeys(const KeyRequest& request, std::uint64_t lowest) {
    ForEachWrite(request, [&](const Operation& it) {
      if (it.kind != Operation::Kind::kPut || settled_.contains(it.key)) return;
      if (history_.At(it.key, kLargestRevision).revision >= lowest) return;
      missing_.doubts.push_back({std::string(it.key), lowest});
    });
  }

  void TakeKey(std::string_view key, const Operation& operation, std::uint64_t lowest) {
    if (!settled_.insert(key).second) return;
    const KnownState known = history_.At(key, kLargestRevision);
    const std::uint64_t revision = std::max(lowest, known.revision);
    WrittenRecord record{std::string(key), {}, std::nullopt};
    if (operation.kind == Operation::Kind::kPut) {
      if (maybe_written_later_.Revokes(operation.lease)) return;
      const std::uint64_t created = known.state.created != 0 ? known.state.created : revision;
      record.state = {created, revision, known.state.version + 1, operation.lease,
                      DigestOf(operation.value)};
      record.value = operation.value;
    }
    if (!IsNewerThan(known, record, lowest)) return;
    if (!record.deletes() || known.state.created != 0) {
      missing_.doubts.push_back({record.key, revision + 1});
    }
    // Clients can read and watch the revisions from the compaction on, so these must be exact.
    if (revision < compacted_) missing_.writes.push_back({revision, std::move(record)});
  }

  bool IsNewerThan(const KnownState& known, const WrittenRecord& record,
                   std::uint64_t lowest) const {
    if (known.revision < lowest) return true;
    // Up to the end of the WAL, any other state is from before the key's last write.
    const bool is_same =
        record.deletes() == (known.state.created == 0) && record.state.value == known.state.value;
    const bool may_be_revoked = known.state.created == 0 && record.state.lease != 0;
    return !is_same && !may_be_revoked && known.revision <= end_ &&
           !maybe_written_later_.Contains(record.key);
  }

  const KeyHistory& history_;
  const std::uint64_t end_;
  const std::uint64_t compacted_;
  std::unordered_set<std::string_view> settled_;
  TouchedKeys maybe_written_later_;
  MissingWrites missing_;
};

}  // namespace

// Supplies each key's last unconditional write, unless the history has that write or a newer one.
void WindowFill::SupplyMissingWrites() {
  if (writes_.empty()) return;
  const std::vector<std::uint64_t> lowest = FindLowestRevisions(writes_);
  MissingWriteFinder finder(*history_, lowest.back(), sources_.pages.compacted());
  for (std::size_t i = writes_.size(); i-- > 0;) finder.Take(writes_[i], lowest[i]);
  MissingWrites missing = finder.Finish();
  for (const auto& [main, record] : missing.writes) {
    const RevisionRecords* const held = evidence().Find(main);
    Revision revision{main, 0};
    if (held != nullptr) revision.sub = held->records.back().revision.sub + 1;
    const auto after = fill_.records.lower_bound({main + 1, 0});
    if (after != fill_.records.begin() && std::prev(after)->first.main == main) {
      revision.sub = std::max(revision.sub, std::prev(after)->first.sub + 1);
    }
    SupplyRecord(revision, record, /*is_exact=*/false);
  }
  std::ranges::move(missing.doubts, std::back_inserter(fill_.doubts));
}

}  // namespace rescue::etcd
