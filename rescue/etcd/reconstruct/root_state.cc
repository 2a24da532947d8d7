#include "rescue/etcd/reconstruct/root_state.h"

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
    {BucketGroup::kLeases, {"lease"}, "Leases without keys may be missing or outdated"},
    {BucketGroup::kMembers, {"members", "members_removed"}, ""},
    {BucketGroup::kUsers,
     {"auth", "authUsers", "authRoles"},
     "Users and roles may be missing or outdated, and authentication may be disabled: check "
     "`etcdctl user list` before clients connect"},
    {BucketGroup::kAlarms, {"alarm"}, "An alarm may be missing or outdated"}};

struct SmallBucket {
  BucketRecords records;  // that etcd can read
  bool is_intact = true;
};

// An absent bucket is empty.
Result<SmallBucket> ReadSmallBucket(const bolt::Database& database, std::string_view name) {
  SmallBucket result;
  const auto read = [&]() -> Result<std::uint64_t> {
    ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
    if (!bucket) return 0;
    return bucket->ForEachBack([&](ByteView key, ByteView value, bool is_bucket) {
      // The bucket's page may still hold a leaf of the key bucket.
      const bool is_readable =
          !is_bucket && !DecodeRevision(key) && kRecordRules.problem(name, key, value).empty();
      if (is_readable) result.records.emplace(AsText(key), ToBytes(value));
      result.is_intact = result.is_intact && is_readable;
      return true;
    });
  };
  const auto skipped_pages = read();
  if (!skipped_pages && skipped_pages.error().kind != ErrorKind::kDataDamaged) {
    return Fail(skipped_pages.error());
  }
  result.is_intact = result.is_intact && skipped_pages == 0U;
  return result;
}

std::uint64_t RevisionIn(const BucketRecords& records, const std::string& key) {
  const auto found = records.find(key);
  return found == records.end() ? 0 : DecodeRevision(found->second).value_or(Revision()).main;
}

Bytes EncodeNumber(std::uint64_t number) { return ToBytes(BytesOf(ub64(number))); }

class RootRecovery {
 public:
  RootRecovery(const DamagedMember& member, const StateTarget& target)
      : member_(member), target_(target) {}

  Result<RootState> Run(std::span<const RootPage> roots) {
    for (const GroupRow& row : kBucketGroups) {
      ASSIGN_OR_RETURN(const GroupSource source, TakeGroup(row, roots));
      const bool is_current = source.is_intact && IsUpToDate(row.group, *source.root);
      if (!is_current && !row.doubt.empty() && !IsUnused(row, source)) {
        state_.doubts.emplace_back(row.doubt);
      }
      if (row.group == BucketGroup::kSettings) SetSettings(source.root != nullptr);
      if (row.group == BucketGroup::kLeases) SetLeases(source.root);
      if (row.group == BucketGroup::kMembers && !is_current) SetMembers(source.is_intact);
    }
    return std::move(state_);
  }

 private:
  struct GroupSource {
    const RootPage* root = nullptr;
    bool is_intact = false;
  };

  // Returns true if no entry between the root page and the target changes the group in a way that
  // cannot be reproduced here.
  bool IsUpToDate(BucketGroup group, const RootPage& root) const {
    const auto [low, high] = std::minmax(root.consistent_index, target_.consistent_index);
    if (low == high || group == BucketGroup::kSettings) return true;
    if (target_.window_start == 0 || member_.log->Find(low + 1) == nullptr ||
        high > member_.LastIndex()) {
      return false;
    }
    const auto is_between = [&](std::uint64_t index) { return low < index && index <= high; };
    if (group == BucketGroup::kMembers) {
      return std::ranges::none_of(member_.log->entries, [&](const raftlog::EntryRef& entry) {
        return entry.type != raftlog::EntryType::kNormal && is_between(entry.index);
      });
    }
    if (std::ranges::any_of(member_.log->entries, [&](const raftlog::EntryRef& entry) {
          return entry.has_request() && is_between(entry.index) &&
                 entry.index < target_.window_start;
        })) {
      return false;
    }
    return group == BucketGroup::kLeases || !IsChangedBetween(group, low, high);
  }

  bool IsChangedBetween(BucketGroup group, std::uint64_t low, std::uint64_t high) const {
    const RequestKind kind =
        group == BucketGroup::kUsers ? RequestKind::kAuth : RequestKind::kAlarm;
    return std::ranges::any_of(target_.window, [&](const WalRequest& it) {
      return low < it.entry.index && it.entry.index <= high && it.request.kind == kind &&
             ChangesRules(it);
    });
  }

  // Without any sign of users or alarms, a gap in the WAL is no reason to warn of them.
  bool IsUnused(const GroupRow& row, const GroupSource& source) {
    return row.group != BucketGroup::kLeases && source.is_intact &&
           state_.buckets[std::string(row.buckets.back())].empty() &&
           !IsChangedBetween(row.group, 0, kLargestRevision);
  }

  // Prefers an intact root page that is up to date, then an intact one, then what is readable.
  Result<GroupSource> TakeGroup(const GroupRow& row, std::span<const RootPage> roots) {
    GroupSource best;
    for (const RootPage& root : roots) {
      SmallBuckets buckets;
      bool is_intact = true;
      for (const std::string_view name : row.buckets) {
        ASSIGN_OR_RETURN(SmallBucket bucket, ReadSmallBucket(root.database(), name));
        buckets.emplace(name, std::move(bucket.records));
        is_intact = is_intact && bucket.is_intact;
      }
      const bool is_current = is_intact && IsUpToDate(row.group, root);
      if (!is_current && best.root != nullptr && (best.is_intact || !is_intact)) continue;
      best = {&root, is_intact};
      for (auto& [name, records] : buckets) state_.buckets[name] = std::move(records);
      if (is_current) break;
    }
    return best;
  }

  void SetSettings(bool has_root) {
    BucketRecords& meta = state_.buckets["meta"];
    meta["consistent_index"] = EncodeNumber(target_.consistent_index);
    const unsigned version = member_.minor_version;
    const auto* const entry = member_.log ? member_.log->Find(target_.consistent_index) : nullptr;
    if (entry != nullptr && (has_root ? meta.contains("term") : version >= 3005)) {
      meta["term"] = EncodeNumber(entry->term);
    } else if (!has_root && version >= 3005 && member_.log) {
      meta["term"] = EncodeNumber(member_.log->last_term());
    }
    const auto set_revision = [&](const std::string& key, std::uint64_t main) {
      meta[key] = StartOfRevision(main);
      if (main == 0) meta.erase(key);
    };
    set_revision("scheduledCompactRev", target_.scheduled);
    set_revision("finishedCompactRev", target_.is_compaction_finished ? target_.compacted : 0);
    const std::string& cluster_version = member_.cluster_version;
    if (has_root || cluster_version.empty()) return;
    state_.buckets["cluster"]["clusterVersion"] = ToBytes(AsBytes(cluster_version));
    if (version >= 3006) {
      meta["storageVersion"] =
          ToBytes(AsBytes(fmt::format("{}.{}.0", version / 1000, version % 1000)));
    }
  }

  // The grant or revocation nearest to the target decides whether a lease exists there.
  void SetLeases(const RootPage* root) {
    BucketRecords& leases = state_.buckets["lease"];
    const auto add = [&](std::uint64_t id, std::uint64_t seconds) {
      leases.try_emplace(std::string(AsText(EncodeNumber(id))), EncodeLease(id, seconds));
    };
    const auto remove = [&](std::uint64_t id) {
      leases.erase(std::string(AsText(EncodeNumber(id))));
    };
    const std::uint64_t stored = root != nullptr ? root->consistent_index : 0;
    const bool may_reject = member_.backend && (member_.backend->users.are_in_force ||
                                                !member_.backend->alarms.empty());
    const bool trusts_wal = !may_reject && std::ranges::none_of(target_.window, ChangesRules);
    // Undo what the root page has beyond the target, newest first.
    for (const WalRequest& it : target_.window) {
      if (it.entry.index <= target_.consistent_index || it.entry.index > stored) continue;
      if (GrantsLease(it.request)) remove(it.request.lease);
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
        add(request.lease, request.lease_ttl);
      }
    }
    // etcd would never delete a key whose lease is missing.
    const std::size_t known = leases.size();
    for (const std::uint64_t id : *target_.leases_of_keys) add(id, kAssumedLeaseSeconds);
    if (leases.size() > known) {
      state_.doubts.push_back(fmt::format(
          "{} re-created for {} in one hour",
          Plural(leases.size() - known, "# lease was", "# leases were"),
          Plural(leases.size() - known, "its keys, and expires", "their keys, and expire")));
    }
  }

  // The .snap file and the WAL have the membership without the database.
  void SetMembers(bool has_members) {
    const std::uint64_t index = std::min(target_.consistent_index, member_.LastIndex());
    if (has_members && index < target_.consistent_index) return;
    const auto replayed = member_.members_at(index);
    if (!replayed) {
      state_.doubts.emplace_back("The member list may be missing or outdated");
      return;
    }
    BucketRecords& members = state_.buckets["members"] = {};
    for (const auto& [id, member] : replayed->members) {
      members[raftlog::FormatMemberId(id)] = ToBytes(AsBytes(raftlog::WriteMemberJson(member)));
    }
    BucketRecords& removed = state_.buckets["members_removed"] = {};
    for (const std::uint64_t id : replayed->removed) {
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

  const DamagedMember& member_;
  const StateTarget& target_;
  RootState state_;
};

}  // namespace

bolt::Database RootPage::database() const {
  bolt::Meta meta = file->meta;
  meta.root_page = page;
  return bolt::Database::WithRoot(*file->file, meta);
}

Result<std::vector<RootPage>> ReadRootPages(const ScannedFile& file) {
  std::vector<RootPage> roots;
  for (const std::uint64_t page : file.scan.roots) {
    RootPage root;
    root.file = &file;
    root.page = page;
    root.has_meta_page = page == file.meta.root_page;
    ASSIGN_OR_RETURN(const SmallBucket settings, ReadSmallBucket(root.database(), "meta"));
    const auto index = settings.records.find("consistent_index");
    const auto keys = root.database().FindBucket(AsBytes(kKeyBucket));
    if (!settings.is_intact || index == settings.records.end() || !keys || !*keys) continue;
    root.consistent_index = ByteReader(index->second).Read<ub64>()->Get();
    const std::uint64_t finished = RevisionIn(settings.records, "finishedCompactRev");
    const std::uint64_t scheduled = RevisionIn(settings.records, "scheduledCompactRev");
    root.keys = {(*keys)->root_page(), finished, std::max(finished, scheduled)};
    roots.push_back(root);
  }
  std::ranges::stable_sort(roots, std::greater(), [](const RootPage& root) {
    return std::tuple(root.consistent_index, root.keys.scheduled, root.keys.finished,
                      root.has_meta_page);
  });
  return roots;
}

Result<std::optional<std::set<std::uint64_t>>> ReadLeaseIds(const RootPage& root) {
  ASSIGN_OR_RETURN(const SmallBucket leases, ReadSmallBucket(root.database(), "lease"));
  if (!leases.is_intact) return std::nullopt;
  std::set<std::uint64_t> ids;
  for (const auto& [key, value] : leases.records) {
    if (const auto id = ByteReader(AsBytes(key)).Read<ub64>()) ids.insert(id->Get());
  }
  return ids;
}

Result<RootState> RecoverRootState(std::span<const RootPage> roots, const DamagedMember& member,
                                   const StateTarget& target) {
  return RootRecovery(member, target).Run(roots);
}

}  // namespace rescue::etcd
