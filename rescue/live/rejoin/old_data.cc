#include "rescue/live/rejoin/old_data.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/rejoin/member_files.h"
#include "rescue/live/rejoin/plan.h"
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

ClusterKeys KeysOf(const ClusterMember& leader, EtcdClient& client) {
  const std::string& endpoint = leader.endpoint;
  return {.revision = leader.status->revision,
          .read = [&](std::string_view key,
                      std::uint64_t revision) -> Result<std::optional<etcd::KeyState>> {
            const auto state = client.GetKey(endpoint, key, revision);
            if (state) return *state;
            if (EtcdSaid(state.error(), "compacted")) return std::nullopt;
            if (EtcdSaid(state.error(), "future revision")) return etcd::KeyState();
            return Fail(state.error());
          },
          .for_each =
              [&](const std::string& from, const std::string& to, const KeyVisitor& visit) {
                return client.ForEachKey(endpoint, from, to, visit);
              },
          .hash = [&](std::uint64_t revision) { return client.HashKeys(endpoint, revision); }};
}

Result<LostWrites> CompareKeys(const OldData& data, const ClusterKeys& keys, bool has_same_ids) {
  const auto compare = [&](const FileView& view, const etcd::Findings& findings) {
    return FindLostWrites(ReadHistory(view, findings), keys, has_same_ids,
                          [&] { return rejoin::ReplayWholeWal(view, findings); });
  };
  auto lost = compare(*data.files, *data.findings);
  if (!lost || lost->count == 0 || !has_same_ids) return lost;
  // Stale pages look like writes that the cluster lacks. Only the slow, full inspection finds them.
  const auto checked = etcd::Inspect(*data.files);
  if (!checked || checked->recovery.cause.empty()) return lost;
  ASSIGN_OR_RETURN(const auto recovered, edit::MakeOverlay(*data.files, checked->amends));
  return compare(*recovered, *checked);
}

// A strategy that only lacks an option, such as the member's name, counts as a repair.
bool IsBeyondRepair(const FileView& files) {
  const auto findings = etcd::Inspect(files);
  if (!findings) return false;
  etcd::PlanOptions options;
  options.token = "etcd-rescue";
  const auto advice = etcd::Advise(files, *findings, options);
  return advice && !advice->recommended &&
         std::ranges::none_of(advice->alternatives, [](const etcd::Alternative& way) {
           return way.error && way.error->kind == ErrorKind::kUsage;
         });
}

}  // namespace

DataPosition OldData::Position() const {
  DataPosition position;
  if (findings && findings->log) {
    const raftlog::Log& log = *findings->log;
    position = {log.metadata.cluster_id, log.metadata.node_id, log.last_index(), log.last_term()};
  }
  if (findings && findings->backend) position.revision = findings->backend->latest.main;
  return position;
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
      etcd::Inspect(*data.files, {.check_backend = false, .progress = {}, .partial = true});
  if (!findings && findings.error().code == "no-data-directory") return data;
  if (!findings) return Fail(findings.error());
  if (const Error* const unknown = findings->Unknown(); unknown && unknown->code == "permission") {
    return Fail(*unknown);
  }
  data.findings = *std::move(findings);
  data.recorded_bumps = datadir::ReadRescueRecords(target).bumps;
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
                                EtcdClient& client) {
  if (!data.findings || HoldsNoWrites(*data.files, *data.findings)) return Loss();
  TakeFindings(*data.findings, local);
  const ClusterKeys keys = KeysOf(cluster.leader(), client);
  auto lost = CompareKeys(data, keys, HasSameIds(local, cluster));
  if (!lost) {
    return Fail(
        std::move(lost.error().Within("cannot compare this member's keys with the cluster")));
  }
  Loss loss =
      WeighLoss(etcd::DescribeCopy(*data.files, *data.findings, "this member", data.recorded_bumps),
                etcd::CopyAtRevision("the cluster", keys.revision, cluster.id), *std::move(lost));
  loss.is_beyond_repair = loss.is_ahead && IsBeyondRepair(*data.files);
  return loss;
}

}  // namespace rescue::rejoin
