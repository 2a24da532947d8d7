#include "rescue/etcd/plan/replayed_keys.h"

#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/rebuild_wal.h"

namespace rescue::etcd {
namespace {

// The records pass through memory several times, and through the undo journal.
constexpr std::uint64_t kMaxReplayedBytes = 64 * kMiB;

// What the whole WAL says about the part that has to be replayed.
struct ReplayExtent {
  std::uint64_t through = 0;
  std::uint64_t bytes = 0;
  // Of the revisions from after an earlier bump: the first entry that names one, and the lowest one
  // as it would be without the bump.
  std::uint64_t first_bumped_entry = kLargestRevision;
  std::uint64_t lowest_bumped = kLargestRevision;
};

Result<ReplayExtent> FindReplayExtent(const FileView& data, const raftlog::Log& log,
                                      std::string_view prefix) {
  ReplayExtent extent;
  std::uint64_t bytes = 0;
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    bytes += entry.data_size;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request) continue;
    ForEachWrite(*request, [&](const Operation& write) {
      if (!write.key.starts_with(prefix)) return;
      extent.through = entry.index;
      extent.bytes = bytes;
    });
    for (const std::uint64_t named :
         NamedRevisions(request->encoded).value_or(std::vector<std::uint64_t>())) {
      if (named < kRevisionUnit) continue;
      extent.first_bumped_entry = std::min(extent.first_bumped_entry, entry.index);
      extent.lowest_bumped = std::min(extent.lowest_bumped, named % kRevisionUnit);
    }
  }
  return extent;
}

// Collects what etcd would store for a sequence of entries.
class ReplayedState {
 public:
  // Returns why the entry's effect cannot be stored, or an empty string.
  std::string_view Add(const InterpretedEntry& entry) {
    const KeyRequest& request = entry.request;
    const Request general = DecodeRequest(request.encoded).value_or(Request());
    if (!entry.is_exact) return "has an unknown outcome";
    if (general.changes_users) return "changes users or roles";
    if (request.alarm && request.alarm->activate) return "raises an alarm";
    if (general.downgrade) return "begins or ends a downgrade";
    if (general.v2_key) return "writes a key of the v2 API";
    if (!general.cluster_version.empty()) cluster_version_ = general.cluster_version;
    if (GrantsLease(request)) lease_ttls_.try_emplace(request.lease, request.lease_ttl);
    if (request.kind == RequestKind::kLeaseRevoke) lease_ttls_.erase(request.lease);
    if (entry.compacts.is_yes()) compacted_ = std::max(compacted_, request.compaction);
    for (std::size_t sub = 0; sub < entry.records.size(); ++sub) {
      const WrittenRecord& record = entry.records[sub];
      if (!record.deletes() && !record.value) return "keeps a value that it does not contain";
      const KeyRecord stored = RecordOf({entry.revision, sub}, record);
      records_.push_back({EncodeRecordKey(stored), EncodeRecordValue(stored)});
      revision_ = entry.revision;
    }
    return {};
  }

  std::uint64_t revision() const { return revision_; }

  bolt::TransactionRequest Finish() {
    bolt::TransactionRequest request;
    request.buckets.push_back({std::string(kKeyBucket), false, std::move(records_)});
    for (const auto& [id, ttl] : lease_ttls_) {
      SetKey(request, "lease", BytesOf(ub64(id)), EncodeLease(id, ttl));
    }
    if (!cluster_version_.empty()) {
      SetKey(request, "cluster", AsBytes("clusterVersion"), AsBytes(cluster_version_));
    }
    // etcd carries out a scheduled compaction when it starts.
    if (compacted_ > 0) {
      const auto key = EncodeRevision({compacted_, 0});
      SetKey(request, "meta", AsBytes("scheduledCompactRev"), ByteView(key).first(kRevisionSize));
    }
    return request;
  }

 private:
  std::vector<bolt::KeyChange> records_;
  std::uint64_t revision_ = 1;
  std::uint64_t compacted_ = 0;
  std::map<std::uint64_t, std::uint64_t> lease_ttls_;
  std::string cluster_version_;
};

}  // namespace

Result<ReplayedKeys> ReplayKeysBelow(const FileView& data, const Findings& findings,
                                     std::string_view prefix) {
  const auto refuse = [&](std::string_view reason) {
    return Unsuitable(Strategy::kRebuild, "keys-not-replayable",
                      fmt::format("this node reads the keys under {} before it starts etcd, and "
                                  "they cannot be replayed from the WAL: {}",
                                  prefix, reason),
                      UseBackup());
  };
  ASSIGN_OR_RETURN(const ReplayExtent extent, FindReplayExtent(data, *findings.log, prefix));
  if (extent.through == 0) return ReplayedKeys();
  if (extent.bytes > kMaxReplayedBytes) {
    return refuse(
        fmt::format("their last write comes after {} of entries", FormatSize(extent.bytes)));
  }
  ReplayedState state;
  ASSIGN_OR_RETURN(auto wal, WalInterpreter::Open(data, *findings.log, {}));
  for (std::uint64_t index = 0; index < extent.through;) {
    ASSIGN_OR_RETURN(const auto entry, wal.Next());
    if (!entry) return refuse("the WAL changed while it was being read");
    index = entry->index;
    const std::string_view obstacle = state.Add(*entry);
    if (!obstacle.empty()) return refuse(fmt::format("entry {} {}", index, obstacle));
  }
  // Without an earlier rescue, such a revision is a client's mistake.
  if (WasRescuedBefore(findings) &&
      (extent.first_bumped_entry <= extent.through || extent.lowest_bumped <= state.revision())) {
    return refuse("their last write comes after an earlier revision bump");
  }
  return ReplayedKeys{extent.through, state.Finish()};
}

}  // namespace rescue::etcd
