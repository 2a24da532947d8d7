#include "rescue/rejoin/rejoin.h"

#include <filesystem>

#include "rescue/base/whole_file.h"
#include "rescue/rejoin/local_etcd.h"
#include "rescue/rejoin/member_files.h"
#include "rescue/rejoin/membership.h"
#include "rescue/report/replace_member.h"

namespace rescue::rejoin {
namespace {

// etcd preallocates the next WAL segment while it writes the current one.
constexpr std::uint64_t kWalBytes = std::uint64_t{2} * 64'000'000;

// Each directory gets the owner of its parent, which is the user that etcd would create it as.
Status MakeLikeParent(const std::filesystem::path& directory) {
  std::error_code error;
  if (std::filesystem::exists(directory, error)) return {};
  RETURN_IF_ERROR(MakeLikeParent(directory.parent_path()));
  ASSIGN_OR_RETURN(const auto parent, RealFileSystem::OpenRoot(directory.parent_path()));
  const Status made =
      parent->MakeDirectory(directory.filename().string(), KeptBeside(*parent, 0700));
  // A starting etcd creates it too.
  return made || std::filesystem::exists(directory, error) ? parent->SyncDirectory("") : made;
}

}  // namespace

Result<LostWrites> Rejoin::CompareWithCluster(const Cluster& cluster) {
  if (!machine_.findings || !machine_.local.has_data) return LostWrites();
  const etcd::Findings& findings = *machine_.findings;
  const bool shares_history = SharesHistory(machine_.local, cluster);
  // Entries above the commit index on disk may have been acknowledged. If the history is shared,
  // the cluster has those that were.
  const std::uint64_t through = shares_history ? findings.CommitIndex() : findings.LastIndex();
  const auto read = [&](std::string_view key,
                        std::uint64_t revision) -> Result<std::optional<etcd::KeyState>> {
    const auto state = client_->GetKey(cluster.leader().endpoint, key, revision);
    if (state) return *state;
    if (EtcdSaid(state.error(), "compacted")) return std::nullopt;
    if (EtcdSaid(state.error(), "future revision")) return etcd::KeyState();
    return Fail(Error(state.error()).Within("cannot compare this member's keys with the cluster"));
  };
  return FindLostWrites(ReadLocalWrites(*machine_.target.data, findings, through), shares_history,
                        read);
}

Status Rejoin::CheckFreeSpace(std::uint64_t db_size) const {
  const datadir::Target& target = machine_.target;
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(target.name, error);
  while (!std::filesystem::exists(existing, error) && existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  ASSIGN_OR_RETURN(const auto directory, RealFileSystem::OpenRoot(existing));
  ASSIGN_OR_RETURN(const std::uint64_t free, directory->FreeSpace());
  const std::uint64_t needed = db_size + (target.places.log != nullptr ? 0 : kWalBytes);
  if (free >= needed) return {};
  return Fail(ErrorKind::kRefused, "no-space",
              fmt::format("rejoin: the new member needs {} in {}, but only {} is free",
                          FormatSize(needed), target.name, FormatSize(free)),
              "free some space, or stop etcd and move the old member directory to another disk");
}

Status Rejoin::Prepare(SecretBytes password) {
  ASSIGN_OR_RETURN(machine_, ReadMachine(request_));
  const datadir::Target& target = machine_.target;
  outcome_.directory = target.name;
  if (!report::Rejoins(*target.places.kind)) {
    outcome_.own_way = report::ReplaceMemberStep(*target.places.kind, machine_.local.name, {});
    return Fail(ErrorKind::kRefused, "managed-membership",
                fmt::format("rejoin: on a {} node, the distribution manages etcd's membership",
                            target.places.kind->name),
                "use the distribution's own procedure");
  }
  ASSIGN_OR_RETURN(auto tls, LoadClientTls(request_, machine_));
  ASSIGN_OR_RETURN(auto endpoints, FindEndpoints(request_, machine_));
  client_.emplace(Credentials{std::move(tls), request_.user, std::move(password)});
  watcher_.emplace(*client_, machine_.local);
  ASSIGN_OR_RETURN(const Cluster cluster, watcher_->Find(std::move(endpoints)));

  const ClusterMember* const own = FindOwnMember(machine_.local, cluster);
  Health health = Health::kDown;
  if (own != nullptr && !(machine_.local.is_new && own->member.id == machine_.local.id)) {
    ASSIGN_OR_RETURN(health, watcher_->CheckHealth(cluster, *own));
  }
  ASSIGN_OR_RETURN(Plan plan, MakePlan(machine_.local, cluster, health));
  if (!plan.continues) {
    RETURN_IF_ERROR(CheckFreeSpace(plan.db_size));
    ASSIGN_OR_RETURN(plan.lost, CompareWithCluster(cluster));
    if (target.data) {
      outcome_.kept_directory =
          std::filesystem::path(target.name) / NextKeptDirectory(*target.data);
    }
  }
  machine_.findings.reset();
  machine_.local.peer_urls = plan.peer_urls;
  outcome_.unit = SystemdUnitOf(target);
  outcome_.plan = std::move(plan);
  return {};
}

Status Rejoin::CreateDirectory() {
  datadir::Target& target = machine_.target;
  std::error_code error;
  RETURN_IF_ERROR(MakeLikeParent(
      (std::filesystem::absolute(target.name, error) / "member").lexically_normal()));
  if (target.data) return {};
  ASSIGN_OR_RETURN(target, datadir::OpenDirectory(target.name, {}, request_.wal_directory));
  return {};
}

// The cluster keeps its quorum after each step, because a learner does not vote:
//  1. The marker is written, so that a later run knows the member and the cluster.
//  2. The old member is removed. The others have been checked to be a majority.
//  3. etcd is stopped, and its data is moved aside (member_files.cc).
//  4. A learner is added, and the data directory gets its IDs.
//  5. The learner catches up, and is promoted.
//  6. Its hash is compared with the leader's, and the marker is removed.
// A later run starts again at 1, or at 5 if the data directory belongs to a listed new member.
Status Rejoin::Execute(const Progress& progress) {
  const Plan& plan = *outcome_.plan;
  RETURN_IF_ERROR(CreateDirectory());
  const datadir::Target& target = machine_.target;
  ASSIGN_OR_RETURN(const UniqueFd lock, datadir::LockDirectory(target.places));
  MemberFiles files(*target.data, target.places.log != nullptr);
  Membership membership(*client_, *watcher_, plan, Waiter(progress, request_.timeout));

  outcome_.member_id = plan.continues ? plan.listed->id : 0;
  if (!plan.continues) {
    RETURN_IF_ERROR(membership.WaitForTurn());
    outcome_.has_begun = true;
    RETURN_IF_ERROR(files.Begin({plan.name, plan.peer_urls, watcher_->endpoints()}));
    RETURN_IF_ERROR(membership.RemoveOldMember());
    if (plan.has_data) progress("moving the old data to " + outcome_.kept_directory);
    RETURN_IF_ERROR(files.MoveAside([&](const std::string& database) {
      return StopEtcd(target, database, Waiter(progress, request_.timeout));
    }));
    ASSIGN_OR_RETURN(outcome_.member_id, membership.AddLearner());
    RETURN_IF_ERROR(files.Seed({outcome_.member_id, plan.cluster_id}));
  }
  outcome_.has_begun = true;
  if (!outcome_.unit.empty() && !StartUnit(outcome_.unit)) {
    progress(fmt::format("systemctl could not start {}", Printable(outcome_.unit)));
  }
  RETURN_IF_ERROR(membership.WaitUntilCaughtUp(outcome_.member_id, target));
  RETURN_IF_ERROR(membership.Promote(outcome_.member_id));
  const Result<std::size_t> voters = membership.Verify(outcome_.member_id);
  // Without the marker, the next run replaces a member whose hash differs.
  if (!voters && voters.error().kind != ErrorKind::kVerificationFailed) return Fail(voters.error());
  ASSIGN_OR_RETURN(const auto kept, files.Finish());
  for (const std::string& directory : kept) {
    outcome_.kept.push_back(std::filesystem::path(target.name) / directory);
  }
  ASSIGN_OR_RETURN(outcome_.voters, voters);
  outcome_.is_verified = true;
  return {};
}

}  // namespace rescue::rejoin
