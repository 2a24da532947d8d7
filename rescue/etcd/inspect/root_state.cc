#include "rescue/etcd/inspect/root_state.h"

#include "rescue/base/proto.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/mvcc/record_check.h"

namespace rescue::etcd {
namespace {

// For a lease whose grant is not in the WAL. Kubernetes gives its events the same TTL.
constexpr std::uint64_t kAssumedLeaseSeconds = 3600;

// Buckets that change together, and the requests that change them.
enum class BucketGroup { kSettings, kLeases, kMembers, kUsers, kAlarms };
struct GroupRow {
  BucketGroup group;
  std::vector<std::string_view> buckets;
  std::string_view doubt;  // if no root page has them as they were at the target
};
const GroupRow kBucketGroups[] = {
    {BucketGroup::kSettings, {"meta", "cluster"}, ""},
    {BucketGroup::kLeases,
     {"lease"},
     "Leases were re-created from the WAL and the keys. Leases that were granted before the first "
     "WAL entry expire in one hour"},
    {BucketGroup::kMembers, {"members", "members_removed"}, ""},
    {BucketGroup::kUsers,
     {"auth", "authUsers", "authRoles"},
     "Users and roles may be missing or outdated, and authentication may be disabled: check "
     "`etcdctl user list` before clients connect"},
    {BucketGroup::kAlarms, {"alarm"}, "An alarm may be missing or outdated"}};

// Returns nullopt if the bucket is corrupt. An absent bucket is empty.
Result<std::optional<BucketRecords>> ReadSmallBucket(const bolt::Database& database,
                                                     std::string_view name) {
  BucketRecords records;
  bool is_readable = true;
  const auto read = [&]() -> Status {
    ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
    if (!bucket) return {};
    return bucket->ForEach([&](ByteView key, ByteView value, bool is_bucket) {
      is_readable = !is_bucket && kRecordRules.problem(name, key, value).empty();
      records.emplace(AsText(key), ToBytes(value));
      return is_readable;
    });
  };
  const Status status = read();
  if (!status && status.error().kind != ErrorKind::kDataDamaged) return Fail(status.error());
  return status && is_readable ? std::optional(std::move(records)) : std::nullopt;
}

bolt::Database DatabaseAt(const ReadableFile& file, bolt::Meta meta, std::uint64_t root_page) {
  meta.root_page = root_page;
  return bolt::Database::WithRoot(file, meta);
}

std::uint64_t RevisionIn(const BucketRecords& records, const std::string& key) {
  const auto found = records.find(key);
  return found == records.end() ? 0 : DecodeRevision(found->second).value_or(Revision()).main;
}

Bytes EncodeNumber(std::uint64_t number) { return ToBytes(BytesOf(ub64(number))); }

// leasepb.Lease{ID = 1, TTL = 2}.
Bytes EncodeLease(std::uint64_t id, std::uint64_t seconds) {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint64(1, id);
  writer.add_uint64(2, seconds);
  return EncodedBytes(encoded);
}

class RootRecovery {
 public:
  RootRecovery(const ReadableFile& file, const bolt::Meta& meta, const Findings& findings,
               const StateTarget& target)
      : file_(file), meta_(meta), findings_(findings), target_(target) {}

  Result<RootState> Run(std::span<const RootPage> roots) {
    for (const GroupRow& row : kBucketGroups) {
      ASSIGN_OR_RETURN(const RootPage* const root, TakeGroup(row, roots));
      const bool is_current = root != nullptr && IsUpToDate(row.group, *root);
      if (!is_current && !row.doubt.empty()) state_.doubts.emplace_back(row.doubt);
      if (row.group == BucketGroup::kSettings) SetSettings(root != nullptr);
      if (row.group == BucketGroup::kLeases) SetLeases(root, is_current);
      if (row.group == BucketGroup::kMembers && !is_current) SetMembers();
    }
    return std::move(state_);
  }

 private:
  // Returns true if no entry between the root page and the target changes the group in a way that
  // cannot be reproduced here.
  bool IsUpToDate(BucketGroup group, const RootPage& root) const {
    const auto [low, high] = std::minmax(root.consistent_index, target_.consistent_index);
    if (low == high || group == BucketGroup::kSettings) return true;
    const auto& entries = findings_.log->entries;
    const auto is_between = [&](std::uint64_t index) { return low < index && index <= high; };
    if (entries.empty() || entries.front().index > low + 1) return false;
    if (group == BucketGroup::kMembers) {
      return std::ranges::none_of(findings_.conf_changes, is_between, &ConfChangeAt::index);
    }
    const std::uint64_t oldest =
        target_.window.empty() ? high + 1 : target_.window.back().entry.index;
    if (std::ranges::any_of(entries, [&](const raftlog::EntryRef& entry) {
          return entry.has_request() && is_between(entry.index) && entry.index < oldest;
        })) {
      return false;
    }
    const RequestKind kind =
        group == BucketGroup::kUsers ? RequestKind::kAuth : RequestKind::kAlarm;
    return group == BucketGroup::kLeases ||
           std::ranges::none_of(target_.window, [&](const WalRequest& it) {
             return is_between(it.entry.index) && it.request.kind == kind && ChangesRules(it);
           });
  }

  // Returns the root page that the group was taken from, or nullptr.
  Result<const RootPage*> TakeGroup(const GroupRow& row, std::span<const RootPage> roots) {
    for (const bool needs_current : {true, false}) {
      for (const RootPage& root : roots) {
        if (needs_current && !IsUpToDate(row.group, root)) continue;
        SmallBuckets buckets;
        for (const std::string_view name : row.buckets) {
          ASSIGN_OR_RETURN(auto records,
                           ReadSmallBucket(DatabaseAt(file_, meta_, root.page), name));
          if (records) buckets.emplace(name, *std::move(records));
        }
        if (buckets.size() < row.buckets.size()) continue;
        state_.buckets.merge(buckets);
        return &root;
      }
    }
    return nullptr;
  }

  void SetSettings(bool has_root) {
    BucketRecords& meta = state_.buckets["meta"];
    meta["consistent_index"] = EncodeNumber(target_.consistent_index);
    const unsigned version = findings_.MinorVersion();
    const auto* const entry =
        findings_.log ? findings_.log->Find(target_.consistent_index) : nullptr;
    if (entry != nullptr && (has_root ? meta.contains("term") : version >= 3005)) {
      meta["term"] = EncodeNumber(entry->term);
    }
    const auto set_revision = [&](const std::string& key, std::uint64_t main) {
      const auto revision = EncodeRevision({main, 0});
      meta[key] = ToBytes(ByteView(revision).first(kRevisionSize));
      if (main == 0) meta.erase(key);
    };
    set_revision("scheduledCompactRev", target_.compacted);
    set_revision("finishedCompactRev", target_.finished_compaction);
    const std::string cluster_version = findings_.ClusterVersion();
    if (has_root || cluster_version.empty()) return;
    state_.buckets["cluster"]["clusterVersion"] = ToBytes(AsBytes(cluster_version));
    if (version >= 3006) {
      meta["storageVersion"] =
          ToBytes(AsBytes(fmt::format("{}.{}.0", version / 1000, version % 1000)));
    }
  }

  // The grant or revocation nearest to the target decides whether a lease exists there.
  void SetLeases(const RootPage* root, bool is_current) {
    BucketRecords& leases = state_.buckets["lease"];
    const auto add = [&](std::uint64_t id, std::uint64_t seconds) {
      leases.try_emplace(std::string(AsText(EncodeNumber(id))), EncodeLease(id, seconds));
    };
    const auto remove = [&](std::uint64_t id) {
      leases.erase(std::string(AsText(EncodeNumber(id))));
    };
    if (!is_current) {
      for (const std::uint64_t id : *target_.leases_of_keys) add(id, kAssumedLeaseSeconds);
    }
    const std::uint64_t stored = root != nullptr ? root->consistent_index : 0;
    const bool may_reject = findings_.backend && (findings_.backend->users.are_in_force ||
                                                  !findings_.backend->alarms.empty());
    const bool trusts_wal = !may_reject && std::ranges::none_of(target_.window, ChangesRules);
    // Undo what the root page has beyond the target, newest first.
    for (const WalRequest& it : target_.window) {
      if (it.entry.index <= target_.consistent_index || it.entry.index > stored) continue;
      if (it.request.kind == RequestKind::kLeaseGrant) remove(it.request.lease);
      if (it.request.kind == RequestKind::kLeaseRevoke) add(it.request.lease, kAssumedLeaseSeconds);
    }
    // Then redo what led up to the target, which also corrects a stale page of leases.
    std::set<std::uint64_t> granted;
    for (const WalRequest& it : target_.window | std::views::reverse) {
      const KeyRequest& request = it.request;
      if (it.entry.index > target_.consistent_index) break;
      if (it.entry.index <= stored && !trusts_wal) continue;
      if (request.kind == RequestKind::kLeaseRevoke) {
        remove(request.lease);
        granted.erase(request.lease);
      } else if (GrantsLease(request) && granted.insert(request.lease).second) {
        if (!is_current) remove(request.lease);
        add(request.lease, request.lease_ttl);
      }
    }
  }

  // The .snap file and the WAL have the membership without the database.
  void SetMembers() {
    Findings without_database = findings_;
    without_database.backend = Backend();
    without_database.backend->consistent_index = target_.consistent_index;
    const auto replayed = Replay(without_database, BootRule::kStoreV2, target_.consistent_index);
    if (!replayed) {
      state_.doubts.emplace_back("The member list may be missing or outdated");
      return;
    }
    BucketRecords& members = state_.buckets["members"] = {};
    for (const auto& [id, member] : replayed->store.members) {
      members[raftlog::FormatMemberId(id)] = ToBytes(AsBytes(raftlog::WriteMemberJson(member)));
    }
    BucketRecords& removed = state_.buckets["members_removed"] = {};
    for (const std::uint64_t id : replayed->store.removed) {
      removed[raftlog::FormatMemberId(id)] = ToBytes(AsBytes("removed"));
    }
    BucketRecords& meta = state_.buckets["meta"];
    if (!meta.contains("term")) return;
    const std::string learners =
        replayed->learners.empty()
            ? ""
            : fmt::format(R"("learners":[{}],)", fmt::join(replayed->learners, ","));
    meta["confState"] = ToBytes(AsBytes(fmt::format(R"({{"voters":[{}],{}"auto_leave":false}})",
                                                    fmt::join(replayed->voters, ","), learners)));
  }

  const ReadableFile& file_;
  const bolt::Meta& meta_;
  const Findings& findings_;
  const StateTarget& target_;
  RootState state_;
};

}  // namespace

Result<std::vector<RootPage>> ReadRootPages(const ReadableFile& file, const bolt::Meta& meta,
                                            std::span<const std::uint64_t> pages) {
  std::vector<RootPage> roots;
  for (const std::uint64_t page : pages) {
    const bolt::Database database = DatabaseAt(file, meta, page);
    ASSIGN_OR_RETURN(const auto settings, ReadSmallBucket(database, "meta"));
    const auto keys = database.FindBucket(AsBytes(kKeyBucket));
    if (!settings || !settings->contains("consistent_index") || !keys || !*keys) continue;
    const std::uint64_t index = ByteReader(settings->at("consistent_index")).Read<ub64>()->Get();
    const std::uint64_t finished = RevisionIn(*settings, "finishedCompactRev");
    const std::uint64_t scheduled = RevisionIn(*settings, "scheduledCompactRev");
    roots.push_back({page, index, std::max(finished, scheduled), {(*keys)->root_page(), finished}});
  }
  std::ranges::stable_sort(roots, std::greater(), [](const RootPage& root) {
    return std::tuple(root.consistent_index, root.compacted, root.keys.compacted);
  });
  return roots;
}

Result<RootState> RecoverRootState(const ReadableFile& file, const bolt::Meta& meta,
                                   std::span<const RootPage> roots, const Findings& findings,
                                   const StateTarget& target) {
  return RootRecovery(file, meta, findings, target).Run(roots);
}

}  // namespace rescue::etcd
