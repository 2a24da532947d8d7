#include "rescue/etcd/inspect/audit.h"

#include "rescue/common/base/activity.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/leaves.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/wal_audit.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::etcd {
namespace {

// The newest record of each key in the leaves that the state does not use.
using ShownRecords = std::map<std::string, HeldRecord, std::less<>>;

// Returns the leaves that the state has taken over from the file without a change.
Result<std::vector<bool>> FindKeptLeaves(const bolt::Database& database, const Findings& state) {
  const bolt::Meta& meta = database.meta();
  std::vector<bool> is_kept(meta.high_water_mark);
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  if (!keys) return is_kept;
  ASSIGN_OR_RETURN(const auto leaves, bolt::ListLeaves(*keys));
  for (const bolt::TreeSlot& leaf : leaves) {
    if (leaf.page < is_kept.size()) is_kept[leaf.page] = true;
  }
  for (const edit::Edit& edit : state.amends) {
    const auto& write = std::get<edit::WriteRange>(edit);
    const std::uint64_t end =
        std::min(meta.high_water_mark * meta.page_size, write.offset + write.bytes.size());
    for (std::uint64_t at = write.offset; at < end; at += meta.page_size) {
      is_kept[at / meta.page_size] = false;
    }
  }
  return is_kept;
}

// Adds the records after revision `explained` from the leaves of one tree that fit their places.
void AddRecordsOfTree(const ReadableFile& file, bolt::Meta meta, const std::vector<bool>& is_kept,
                      std::uint64_t explained, ShownRecords& shown) {
  meta.high_water_mark = std::min(meta.high_water_mark, file.size() / meta.page_size);
  const auto keys = bolt::Database::WithRoot(file, meta).FindBucket(AsBytes(kKeyBucket));
  if (!keys || !*keys) return;
  bolt::ForEachInFittingLeaves(**keys, is_kept, [&](ByteView key, ByteView value, bool is_bucket) {
    const auto record = DecodeKeyElement(key, value, is_bucket);
    if (!record || !IsConsistentRecord(*record) || record->key.empty() ||
        record->revision.main <= explained) {
      return true;
    }
    HeldRecord& newest = shown[std::string(AsText(record->key))];
    if (newest.revision < record->revision) newest = HeldOf(*record);
    return true;
  });
}

Result<ShownRecords> ReadTrees(const AuditEvidence& evidence, const bolt::Database& database,
                               const Findings& state) {
  ShownRecords shown;
  ASSIGN_OR_RETURN(const auto is_kept, FindKeptLeaves(database, state));
  ASSIGN_OR_RETURN(const auto file, evidence.unwatched.Open(state.backend_path));
  const auto metas = bolt::ReadMetas(*file);
  const bolt::Meta* const newest = metas ? bolt::NewestOf(*metas) : nullptr;
  if (newest == nullptr) return shown;
  AddRecordsOfTree(*file, *newest, is_kept, 0, shown);
  if (const auto& previous = metas->at(newest->slot == 0 ? 1 : 0)) {
    const std::uint64_t compacted =
        evidence.has_newest_tree_passed
            ? ReadSmallBuckets(bolt::Database::WithRoot(*file, *newest)).compacted
            : 0;
    AddRecordsOfTree(*file, *previous, is_kept, compacted, shown);
  }
  return shown;
}

// Returns the WAL with the consecutive entries that lead up to the state. Across a gap, nothing
// shows whether a key was written again.
raftlog::Log EntriesLeadingTo(const Findings& state) {
  raftlog::Log log = *state.log;
  const std::uint64_t applied = state.ConsistentIndex();
  const std::uint64_t after = LastEntryBeforeAudit(log);
  std::ranges::copy(state.entries_after_end, std::back_inserter(log.entries));
  auto& entries = log.entries;
  const auto end = std::ranges::upper_bound(entries, applied, {}, &raftlog::EntryRef::index);
  auto first = end;
  for (std::uint64_t index = applied;
       first != entries.begin() && index > after && std::prev(first)->index == index; --index) {
    --first;
  }
  entries = {first, end};
  return log;
}

class Auditor {
 public:
  Auditor(const FileView& data, const bolt::Database& database, const Findings& state)
      : data_(data),
        database_(database),
        state_(state),
        backend_(*state.backend),
        wal_(backend_, /*has_all_keys=*/true, state.CountRecords()) {}

  Result<AuditResult> Run(ShownRecords shown) {
    const bool has_wal = state_.log && !LogIsForeign(state_);
    const raftlog::Log applied = has_wal ? EntriesLeadingTo(state_) : raftlog::Log();
    if (shown.empty() && std::ranges::none_of(applied.entries, &raftlog::EntryRef::has_request)) {
      return AuditResult();
    }
    RETURN_IF_ERROR(ReadState(shown));
    for (const auto& [key, record] : shown) Compare(record);
    RETURN_IF_ERROR(FollowAppliedEntries(applied));
    if (has_wal) RETURN_IF_ERROR(FollowReplay());
    for (const auto& [key, record] : to_replay_) unexplained_.Add(key, Harm::kLost);
    for (const auto& [key, write] : wal_.Finish()) {
      if (write.is_certain)
        unexplained_.Add(key, write.entry != 0 ? Harm::kLost : Harm::kUncertain);
    }
    return AuditResult{std::move(unexplained_), !wal_.has_version_gap()};
  }

 private:
  // Removes the shown records that the state has under another name. The WAL has corrected those.
  Status ReadState(ShownRecords& shown) {
    std::map<Revision, ShownRecords::iterator> puts;
    for (auto it = shown.begin(); it != shown.end(); ++it) {
      if (it->second.state.created != 0) puts.emplace(it->second.revision, it);
    }
    RETURN_IF_ERROR(ForEachKeyOutline(database_, {.value_crc = true}, [&](const KeyOutline& it) {
      wal_.AddRecord(AsText(it.key), it.revision.main, StateOf(it));
      const auto put = puts.find(it.revision);
      if (put == puts.end() || put->second->second.state != StateOf(it)) return true;
      shown.erase(put->second);
      puts.erase(put);
      return true;
    }));
    return wal_.EndRecords();
  }

  void Compare(const HeldRecord& shown) {
    const std::uint64_t revision = wal_.RevisionOf(shown.key);
    const bool is_deletion = shown.state.created == 0;
    if (revision >= shown.revision.main || (is_deletion && !wal_.IsLive(shown.key))) return;
    if (shown.revision.main > backend_.revision()) {
      to_replay_.emplace(shown.key, shown);
    } else if (revision != 0 || shown.revision.main > backend_.compacted) {
      unexplained_.Add(shown.key, Harm::kLost);
    } else if (shown.state.lease == 0 ||
               compat::Contains(backend_.leases, shown.state.lease, &Lease::id)) {
      wal_.ExpectDeletion(shown);
    }
  }

  Status FollowAppliedEntries(const raftlog::Log& applied) {
    if (applied.entries.empty()) return {};
    raftlog::Log readable = *state_.log;
    std::ranges::copy(state_.entries_after_end, std::back_inserter(readable.entries));
    ASSIGN_OR_RETURN(
        Admission admission,
        Admission::After(data_, readable, applied.entries.front().index - 1, RulesOf(backend_)));
    raftlog::EntryReader reader(data_, applied);
    Activity activity("auditing the result", applied.entries.size());
    for (const raftlog::EntryRef& entry : applied.entries) {
      activity.Advance();
      ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
      if (!request) continue;
      wal_.Follow(entry.index, *request, admission.Admits(*request));
      admission.Follow(*request);
    }
    if (!wal_.has_unnamed_deletions()) return {};
    return ForEachKeyOutline(database_, {}, [&](const KeyOutline& it) {
      wal_.CheckLiveKey(AsText(it.key));
      return true;
    });
  }

  // Removes the records that etcd writes again when it starts. It must admit their requests with
  // the state's users, and must be able to reach their revisions.
  Status FollowReplay() {
    const raftlog::Log& log = *state_.log;
    if (to_replay_.empty() || !log.CanReplayAfter(backend_.consistent_index)) return {};
    Admission admission(RulesOf(backend_));
    raftlog::EntryReader reader(data_, log);
    std::uint64_t reachable = backend_.revision();
    for (const raftlog::EntryRef& entry : log.entries) {
      if (entry.index <= backend_.consistent_index || to_replay_.empty()) continue;
      ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
      if (!request) continue;
      if (request->MayWrite() && !admission.Admits(*request).is_no()) Replay(*request, ++reachable);
      admission.Follow(*request);
    }
    return {};
  }

  void Replay(const KeyRequest& request, std::uint64_t reachable) {
    const NamedWrites writes(request);
    const auto remove_written = [&](std::string_view from, std::string_view range_end) {
      auto it = to_replay_.lower_bound(from);
      while (it != to_replay_.end() && IsInRange(from, range_end, it->first)) {
        const bool is_written =
            it->second.revision.main <= reachable && writes.MayLeave(it->second);
        it = is_written ? to_replay_.erase(it) : std::next(it);
      }
    };
    if (request.kind == RequestKind::kLeaseRevoke) remove_written("", {"\0", 1});
    ForEachWrite(request, [&](const Operation& it) { remove_written(it.key, it.range_end); });
  }

  const FileView& data_;
  const bolt::Database& database_;
  const Findings& state_;
  const Backend& backend_;
  WalAudit wal_;
  ShownRecords to_replay_;  // They are newer than the state.
  AffectedKeys unexplained_;
};

}  // namespace

Result<AuditResult> Audit(const AuditEvidence& evidence, const Findings& state) {
  ASSIGN_OR_RETURN(const auto amended, edit::MakeOverlay(evidence.data, state.amends));
  ASSIGN_OR_RETURN(const auto file, amended->Open(state.backend_path));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  ASSIGN_OR_RETURN(ShownRecords shown, ReadTrees(evidence, database, state));
  return Auditor(evidence.data, database, state).Run(std::move(shown));
}

}  // namespace rescue::etcd
