#include "rescue/live/rejoin/old_data.h"

#include "rescue/common/base/side_by_side.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/online_inspection.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/live/cluster/running_member.h"
#include "rescue/live/rejoin/member_files.h"
#include "rescue/live/rejoin/plan.h"
#include "rescue/live/rejoin/wal_loss.h"
#include "rescue/repair/datadir/rescue_records.h"

namespace rescue::rejoin {
namespace {

// Shows a data directory as it was before a run began to move its files.
class UnmovedView final : public FileView {
 public:
  // `snap` and `wal` are the moved directories; each is null if it does not exist.
  UnmovedView(const FileView& data, std::unique_ptr<FileView> snap, std::unique_ptr<FileView> wal)
      : data_(data), snap_(std::move(snap)), wal_(std::move(wal)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(const Place place, Locate(path));
    return place.files->Open(place.path);
  }

  Result<FileStatus> Stat(std::string_view path) const override {
    ASSIGN_OR_RETURN(const Place place, Locate(path));
    return place.files->Stat(place.path);
  }

  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    ASSIGN_OR_RETURN(const Place place, Locate(path));
    ASSIGN_OR_RETURN(auto entries, place.files->List(place.path));
    std::erase_if(entries, [&](const DirectoryEntry& entry) {
      return JoinPath(path, entry.name) == datadir::kRejoinGuard;
    });
    if (wal_ && path == etcd::kLogDirectory) {
      ASSIGN_OR_RETURN(const auto moved, wal_->List(""));
      entries.insert(entries.end(), moved.begin(), moved.end());
    }
    if (snap_ && path == ParentPath(etcd::kSnapDirectory)) {
      entries.push_back({LastName(etcd::kSnapDirectory), FileType::kDirectory});
    }
    std::ranges::sort(entries, {}, &DirectoryEntry::name);
    const auto repeated = std::ranges::unique(entries, {}, &DirectoryEntry::name);
    entries.erase(repeated.begin(), repeated.end());
    return entries;
  }

 private:
  struct Place {
    const FileView* files = nullptr;
    std::string path;
  };

  Result<Place> Locate(std::string_view path) const {
    if (snap_ && path == etcd::kSnapDirectory) return Place{snap_.get(), ""};
    if (snap_ && ParentPath(path) == etcd::kSnapDirectory) {
      return Place{snap_.get(), LastName(path)};
    }
    if (wal_ && ParentPath(path) == etcd::kLogDirectory) {
      ASSIGN_OR_RETURN(const bool is_moved, Exists(*wal_, LastName(path)));
      if (is_moved) return Place{wal_.get(), LastName(path)};
    }
    return Place{&data_, std::string(path)};
  }

  const FileView& data_;
  const std::unique_ptr<FileView> snap_;
  const std::unique_ptr<FileView> wal_;
};

// Returns null if the directory does not exist.
Result<std::unique_ptr<FileView>> OpenIfPresent(const std::string& directory) {
  auto files = RealFileSystem::OpenRoot(directory);
  if (files) return std::unique_ptr<FileView>(*std::move(files));
  if (IsNotFound(files.error())) return std::unique_ptr<FileView>();
  return Fail(std::move(files).error());
}

// A new member that has received nothing has only the WAL that `rejoin` wrote for it.
bool HoldsNoWrites(const FileView& files, const etcd::Findings& findings) {
  const bool has_no_entries =
      findings.log
          ? findings.LastIndex() == 0 && findings.log->end.kind <= raftlog::LogEndKind::kTorn
          : findings.log_error && findings.log_error->code == "log-missing";
  if (!has_no_entries) return false;
  if (findings.backend) return findings.backend->latest.main <= 1;
  const auto database = files.Stat(etcd::kBackendPath);
  return database ? database->size == 0 : IsNotFound(database.error());
}

// Sets both hashes if they are equal at the member's last revision, which proves that the cluster
// has all of its writes.
bool MatchHashes(const OldData& data, const std::string& endpoint, EtcdClient& client,
                 etcd::Copy& member, etcd::Copy& cluster) {
  // Above this size, hashing is faster than fetching the keys.
  constexpr std::uint64_t kBytesWorthHashing = 32 * kMiB;
  const auto& backend = data.findings->backend;
  if (!backend || backend->file_size < kBytesWorthHashing || member.unapplied_writes > 0 ||
      !member.damage.empty() || !member.is_log_intact ||
      // The hash for the revision of a compaction is a cached one.
      !client.GetKey(endpoint, "/", member.revision - 1) || !client.CheckPages(endpoint)) {
    return false;
  }
  const auto hash_own = [&](std::optional<std::uint64_t> compacted) -> Result<etcd::KeySpaceHash> {
    ASSIGN_OR_RETURN(const auto file, data.files->Open(data.findings->backend_path));
    ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
    return etcd::HashKeySpace(database, {.compact_revision = compacted});
  };
  Result<etcd::KeySpaceHash> own;
  Result<KeyHash> theirs;
  SideBySide(2, [&](std::size_t side) {
    if (side == 0) own = hash_own(std::nullopt);
    if (side == 1) theirs = client.HashKeys(endpoint, member.revision);
  });
  if (!own || !theirs) return false;
  const auto compacted =
      static_cast<std::uint64_t>(std::max<std::int64_t>(theirs->compact_revision, 0));
  if (compacted != own->compact_revision) own = hash_own(compacted);
  if (!own || own->revision != member.revision || own->hash != theirs->hash) return false;
  member.hash = cluster.hash = *own;
  return true;
}

// A record that a running etcd is writing looks corrupt, but only once.
Result<etcd::Findings> InspectBesideEtcd(const FileView& files,
                                         const etcd::InspectOptions& options = {}) {
  constexpr int kMaxInspections = 5;
  Result<etcd::Findings> findings;
  const auto inspect = [&, earlier = std::optional<std::uint64_t>()]() mutable {
    findings = etcd::Inspect(files, options);
    const raftlog::LogEnd* const end = findings && findings->log ? &findings->log->end : nullptr;
    return end == nullptr || end->kind != raftlog::LogEndKind::kDamaged ||
           std::exchange(earlier, end->offset) == end->offset;
  };
  etcd::RetryRead(inspect, kMaxInspections);
  return findings;
}

// Stale pages and flipped bits look like writes that the cluster lacks. Only the slow, full
// inspection and the WAL tell them apart. Returns that inspection, unless the keys cannot be read.
std::optional<etcd::Findings> RuleOutCorruption(const OldData& data, bool is_running,
                                                etcd::Copy& member) {
  auto checked = InspectBesideEtcd(*data.files);
  // A commit during that inspection looks like corruption, which would excuse the member's own keys.
  if (is_running && checked && !checked->recovery.cause.empty()) {
    const auto online = etcd::CheckBesideEtcd(*data.files, *data.findings);
    if (!online || online->damage.empty()) checked = *data.findings;
  }
  const auto keys = checked ? etcd::ReadKeys(*data.files, *checked) : nullptr;
  if (!keys) return std::nullopt;
  etcd::MarkUnloggedValues(*data.files, *checked, *keys);
  member.keys = keys;
  if (keys->is_corrupt) member.damage.push_back(keys->gap);
  return *std::move(checked);
}

// Whether the records that cannot be recovered are all from the common past.
bool HasReadOwnWrites(const etcd::Findings& checked, const etcd::Copy& member, const Loss& loss) {
  const std::optional<std::uint64_t>& own_writes = loss.parting.first.writes.at_most;
  if (!loss.parting.has_common_past || !own_writes) return false;
  if (*own_writes == 0 || !member.keys->is_corrupt) return true;
  const etcd::DatabaseLoss& lacking = checked.recovery.loss;
  if (checked.amends.empty() || (lacking.has_gaps && lacking.gaps.empty())) return false;
  return std::ranges::all_of(lacking.gaps, [&](const auto& gap) {
    return gap.second <= etcd::Excess(member.keys->revision, *own_writes);
  });
}

// Whether the cluster's history, unless it is compacted, shows that it never had a missing object.
bool HasNeverHad(const LossInWal& in_wal, const etcd::Copy& cluster, const std::string& endpoint,
                 EtcdClient& client) {
  if (in_wal.keys.missing.names.empty()) return false;
  const auto then = client.GetKey(endpoint, in_wal.keys.missing.names.front().name,
                                  std::min(in_wal.last_revision, cluster.revision));
  return then && then->modified == 0;
}

Result<Loss> CompareCopies(const OldData& data, const LocalMember& local, const Cluster& cluster,
                           const ClusterMember& reference, EtcdClient& client) {
  const std::string& endpoint = reference.endpoint;
  const bool has_same_ids = HasSameIds(local, cluster);
  etcd::Copy member = etcd::DescribeCopy(*data.files, *data.findings, "this member", data.traces);
  member.serves = local.follows_leader || local.serves_other_cluster.is_yes();
  etcd::Copy theirs = etcd::CopyAtRevision("the cluster", reference.status->revision, cluster.id);
  theirs.is_running = theirs.serves = true;
  std::vector<raftlog::Member> listed;
  std::ranges::transform(cluster.members, std::back_inserter(listed), &ClusterMember::member);
  etcd::SetMembers(theirs, reference.member, listed);
  const auto ask_position = [&] {
    // After a linearizable read, it has applied every entry that this member has seen committed.
    if (local.is_running) (void)client.GetKey(endpoint, "/", 0);
    live::AskPosition(client, endpoint, theirs);
  };
  ask_position();
  if (MatchHashes(data, endpoint, client, member, theirs))
    return WeighLoss(member, theirs, has_same_ids);
  member.keys = etcd::ReadKeys(*data.files, *data.findings);
  if (member.keys) RETURN_IF_ERROR(live::AskKeys(client, endpoint, *member.keys, theirs));
  Loss loss = WeighLoss(member, theirs, has_same_ids);
  const bool may_be_corrupt =
      loss.verdict().lost_objects > 0 && (has_same_ids || loss.parting.differs);
  const auto checked = may_be_corrupt || loss.verdict().may_hide_loss
                           ? RuleOutCorruption(data, local.is_running, member)
                           : std::nullopt;
  if (checked) {
    // A running etcd has gone on writing.
    if (!theirs.keys || checked->LastIndex() > data.findings->LastIndex()) {
      ask_position();
      RETURN_IF_ERROR(live::AskKeys(client, endpoint, *member.keys, theirs));
    }
    if (!loss.parting.is_explained)
      etcd::MarkSupersededWrites(*data.files, *checked, theirs, member);
    loss = WeighLoss(member, theirs, has_same_ids);
    loss.evidence.has_read_own_writes =
        loss.verdict().may_hide_loss && HasReadOwnWrites(*checked, member, loss);
  }
  if (!loss.verdict().may_hide_loss || loss.verdict().lost_objects > 0 || !member.is_log_intact ||
      local.is_alone) {
    return loss;
  }
  if (!theirs.keys) RETURN_IF_ERROR(live::AskKeys(client, endpoint, {}, theirs));
  auto in_wal = FindLossInWal(*data.files, *data.findings->log, *theirs.keys);
  if (!in_wal) return loss;
  loss.evidence.is_wal_ahead = in_wal->is_ahead || member.commit > theirs.last_index ||
                               HasNeverHad(*in_wal, theirs, endpoint, client);
  loss.evidence.lost_in_wal = std::move(in_wal->keys);
  return loss;
}

bool IsBeyondRepair(const FileView& files) {
  const auto findings = etcd::Inspect(files);
  if (!findings) return false;
  etcd::PlanOptions options;
  options.token = "etcd-rescue";
  const auto advice = etcd::Advise(files, *findings, options);
  return advice && etcd::JudgeRepair(*advice).is_possible.is_no();
}

}  // namespace

DataPosition OldData::Position() const {
  DataPosition position;
  if (findings && findings->log) {
    const raftlog::Log& log = *findings->log;
    position = {log.metadata.cluster_id, log.metadata.node_id, log.last_index(), log.last_term()};
    position.forced_at = findings->LedAloneFrom();
  }
  if (findings && findings->backend) position.revision = findings->backend->latest.main;
  return position;
}

bool OldData::IsInSameCluster(const DataPosition& earlier) const {
  const DataPosition now = Position();
  return now.cluster_id == earlier.cluster_id && now.member_id == earlier.member_id &&
         now.last_index >= earlier.last_index && now.forced_at <= earlier.forced_at;
}

Result<OldData> ReadOldData(const datadir::Target& target) {
  std::unique_ptr<FileView> snap;
  std::unique_ptr<FileView> wal;
  ASSIGN_OR_RETURN(const auto moving, FindInterruptedMove(target));
  if (moving) {
    ASSIGN_OR_RETURN(snap, OpenIfPresent(JoinPath(moving->path, etcd::kSnapDirectory)));
    ASSIGN_OR_RETURN(wal, OpenIfPresent(moving->WalDirectory()));
  }
  OldData data;
  data.files = std::make_unique<UnmovedView>(*target.data, std::move(snap), std::move(wal));
  auto findings =
      InspectBesideEtcd(*data.files, {.check_backend = false, .progress = {}, .partial = true});
  if (!findings && findings.error().code == "no-data-directory") return data;
  if (!findings) return Fail(findings.error());
  if (const Error* const unknown = findings->Unknown(); unknown && unknown->code == "permission") {
    return Fail(*unknown);
  }
  data.findings = *std::move(findings);
  data.traces = datadir::ReadRescueRecords(target);
  return data;
}

void TakeFindings(const etcd::Findings& findings, LocalMember& local) {
  local.revision = findings.backend ? findings.backend->latest.main : 0;
  // An etcd that fails to start leaves an empty database behind.
  const bool has_bad_database =
      findings.backend_error && findings.backend_error->code != "backend-missing";
  const bool has_bad_wal = findings.log_error && findings.log_error->code != "log-missing";
  local.has_data = findings.log || local.revision > 1 || has_bad_database || has_bad_wal;
  local.is_damaged = !local.is_running && (has_bad_database || !findings.log ||
                                           findings.log->end.kind == raftlog::LogEndKind::kDamaged);
  if (findings.log) {
    local.id = findings.log->metadata.node_id;
    local.cluster_id = findings.log->metadata.cluster_id;
    local.commit_index = findings.CommitIndex();
    local.term = findings.log->last_term();
  }
  const RaftRoles roles = FindRaftRoles(findings);
  local.false_voters = roles.false_voters;
  local.is_alone = roles.voters == std::set{local.id};
  const auto identity = etcd::Identify(findings, local.name);
  if (!identity) {
    if (findings.backend) local.others = findings.backend->members;
    return;
  }
  local.others = identity->others;
  if (local.id == 0) local.id = identity->self.id;
  if (!local.in_data) local.in_data = identity->self;
  if (local.is_configured || (!local.name.empty() && local.name != identity->self.name)) return;
  local.name = identity->self.name;
  if (local.peer_urls.empty()) local.peer_urls = identity->self.peer_urls;
}

Result<Loss> CompareWithCluster(const OldData& data, LocalMember local, const Cluster& cluster,
                                const ClusterMember& reference, EtcdClient& client) {
  if (!data.findings || HoldsNoWrites(*data.files, *data.findings)) return Loss();
  TakeFindings(*data.findings, local);
  auto loss = CompareCopies(data, local, cluster, reference, client);
  if (!loss) {
    return Fail(
        std::move(loss.error().Within("cannot compare this member's keys with the cluster")));
  }
  loss->is_beyond_repair = loss->is_better_copy() && IsBeyondRepair(*data.files);
  return loss;
}

}  // namespace rescue::rejoin
