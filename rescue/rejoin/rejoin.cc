#include "rescue/rejoin/rejoin.h"

#include <filesystem>

#include "rescue/edit/overlay.h"
#include "rescue/live/member_client.h"
#include "rescue/procedures/replace_member.h"
#include "rescue/rejoin/local_etcd.h"
#include "rescue/rejoin/member_files.h"
#include "rescue/rejoin/new_member.h"

namespace rescue::rejoin {
namespace {

// Returns where the manifest of etcd's static pod is, if it was moved away to stop etcd.
std::string MovedManifestOf(const datadir::Target& target) {
  if (!target.node || target.node->layout.data_directory.starts_with("host/")) return {};
  return target.node->layout.moved_manifest.empty() ? "" : "/" + target.node->layout.manifest;
}

// kubelet ignores files whose names begin with a dot, so it never reads a partial copy.
bool MoveManifestBack(const std::filesystem::path& from, const std::filesystem::path& to) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (fs::exists(to, error)) return true;
  if (!error) fs::rename(from, to, error);
  if (error != std::errc::cross_device_link) return !error;
  const fs::path hidden = to.parent_path() / ("." + to.filename().string());
  fs::copy_file(from, hidden, fs::copy_options::overwrite_existing, error);
  if (!error) fs::rename(hidden, to, error);
  if (!error) fs::remove(from, error);
  return !error;
}

void StartEtcd(const Outcome& outcome, const datadir::Target& target, const Progress& progress) {
  if (!outcome.unit.empty() && !StartUnit(outcome.unit)) {
    progress(fmt::format("systemctl could not start {}", Printable(outcome.unit)));
  }
  if (!outcome.moved_manifest.empty() &&
      !MoveManifestBack(outcome.moved_manifest, target.places.kind->manifest)) {
    progress(fmt::format("could not move {} back", Printable(outcome.moved_manifest)));
  }
}

}  // namespace

Result<LostWrites> Rejoin::CompareWithCluster(const Cluster& cluster) {
  const LocalMember& local = machine_.local;
  // A learner has only what the leader has sent it, and has acknowledged nothing.
  const bool was_learner = local.is_new && !local.roles.voters.contains(local.id);
  if (!local.has_data) return LostWrites();
  if (!machine_.findings || was_learner) {
    return LostWrites{.keys = {}, .gap = "an earlier run has replaced the old data"};
  }
  const std::string& leader = cluster.leader().endpoint;
  const ClusterKeys keys = {
      .revision = cluster.leader().status->revision,
      .read = [&](std::string_view key,
                  std::uint64_t revision) -> Result<std::optional<etcd::KeyState>> {
        const auto state = client_->GetKey(leader, key, revision);
        if (state) return *state;
        if (EtcdSaid(state.error(), "compacted")) return std::nullopt;
        if (EtcdSaid(state.error(), "future revision")) return etcd::KeyState();
        return Fail(state.error());
      },
      .for_each =
          [&](const std::string& from, const std::string& to, const KeyVisitor& visit) {
            return client_->ForEachKey(leader, from, to, visit);
          },
      .hash = [&](std::uint64_t revision) { return client_->HashKeys(leader, revision); }};
  const FileView& data = *machine_.target.data;
  const bool has_same_ids = HasSameIds(local, cluster);
  const auto compare = [&](const FileView& view, const etcd::Findings& findings) {
    return FindLostWrites(ReadHistory(view, findings), keys, has_same_ids,
                          [&] { return rejoin::ReplayWholeWal(view, findings); });
  };
  auto lost = compare(data, *machine_.findings);
  // Stale pages look like writes that the cluster lacks. Only the slow, full inspection finds them.
  if (lost && lost->count > 0 && has_same_ids) {
    if (const auto checked = etcd::Inspect(data); checked && !checked->recovery.cause.empty()) {
      ASSIGN_OR_RETURN(const auto recovered, edit::MakeOverlay(data, checked->amends));
      lost = compare(*recovered, *checked);
    }
  }
  if (!lost) lost.error().Within("cannot compare this member's keys with the cluster");
  return lost;
}

Status Rejoin::Observe(SecretBytes password) {
  ASSIGN_OR_RETURN(machine_, ReadMachine(request_));
  const datadir::Target& target = machine_.target;
  LocalMember& local = machine_.local;
  outcome_.directory = target.name;
  if (!procedures::Rejoins(*target.places.kind)) {
    outcome_.own_way = procedures::ReplaceMemberStep(
        *target.places.kind, {local.id, local.name, local.peer_urls, {}}, {});
    return Fail(ErrorKind::kRefused, "managed-membership",
                fmt::format("rejoin: on a {} node, the distribution manages etcd's membership",
                            target.places.kind->name),
                "use the distribution's own procedure");
  }
  ASSIGN_OR_RETURN(auto tls, live::LoadTls(live::ClientTlsFiles(target)));
  ASSIGN_OR_RETURN(auto endpoints, FindEndpoints(request_, machine_));
  client_.emplace(Credentials{std::move(tls), request_.user, std::move(password)});
  watcher_.emplace(*client_, local);
  ASSIGN_OR_RETURN(Cluster cluster, watcher_->Find(std::move(endpoints)));
  ProbePeerPorts(machine_, cluster);
  local.serves_other_cluster = watcher_->ServesOtherCluster();

  const ClusterMember* const own = FindOwnMember(local, cluster);
  if (own != nullptr) ObserveSite(machine_, own->member.peer_urls);
  Health health = Health::kDown;
  if (own != nullptr && !(local.is_new && own->member.id == local.id)) {
    ASSIGN_OR_RETURN(health, watcher_->CheckHealth(cluster, *own));
  }
  ASSIGN_OR_RETURN(Plan plan, MakePlan(local, cluster, health));
  if (!plan.continues) {
    ASSIGN_OR_RETURN(plan.lost, CompareWithCluster(cluster));
    if (target.data) {
      ASSIGN_OR_RETURN(const datadir::KeptData kept, NextKeptData(target));
      outcome_.kept_directory = kept.path;
    }
  }
  // An etcd that serves on its own may accept more writes until it is killed.
  const bool serves_alone = own != nullptr && own->status && own->status->leader == own->member.id;
  if (plan.lost.gap.empty() && plan.has_data && local.is_running &&
      (serves_alone || local.cluster_id != cluster.id) && !plan.was_serving) {
    plan.lost.gap = "etcd is running here, and may accept further writes";
  }
  machine_.findings.reset();
  local.peer_urls = plan.peer_urls;
  outcome_.unit = SystemdUnitOf(target);
  outcome_.moved_manifest = MovedManifestOf(target);
  outcome_.plan = std::move(plan);
  return {};
}

Status Rejoin::WithAdvice(Status status) {
  if (status) return status;
  Error& error = status.error();
  const datadir::Target& target = machine_.target;
  if (target.data && (outcome_.has_begun || datadir::HasUnfinishedRejoin(*target.data))) {
    const std::vector<datadir::KeptData> kept = datadir::FindKeptData(target);
    if (!kept.empty()) outcome_.survivor = kept.front();
  }
  // The same command continues once the cause is removed.
  const bool can_continue = error.code == "rejoin-timeout" ||
                            (error.kind == ErrorKind::kVerificationFailed && !error.steps.empty());
  if (can_continue && (error.steps.empty() || error.steps.back().action != Action::kDiagnose)) {
    error.steps.push_back({.command = request_.command, .action = Action::kRejoin});
  }
  return status;
}

Status Rejoin::Prepare(SecretBytes password) {
  network_ = FindNetwork(request_);
  Status status;
  host::RunIn(network_, [&] { status = Observe(std::move(password)); });
  return WithAdvice(std::move(status));
}

Result<std::uint64_t> Rejoin::ReplaceMember(const Plan& plan, Membership& membership,
                                            const Progress& progress) {
  const datadir::Target& target = machine_.target;
  ASSIGN_OR_RETURN(const datadir::KeptData kept, NextKeptData(target));
  MemberFiles files(target, kept);
  RETURN_IF_ERROR(files.Begin({plan.name, plan.peer_urls, watcher_->endpoints()}));
  RETURN_IF_ERROR(membership.RemoveOldMember());
  if (plan.has_data) progress("moving the old data to " + kept.path);
  RETURN_IF_ERROR(files.MoveAside([&](const datadir::Target& holder, const std::string& database) {
    return StopEtcd(holder, database, Waiter(progress, request_.timeout));
  }));
  ASSIGN_OR_RETURN(const std::uint64_t id, membership.AddMember());
  RETURN_IF_ERROR(files.Seed({id, plan.cluster_id}));
  return id;
}

// Returns the plan that replaces the new member once more, this time by a voter.
Result<Plan> Rejoin::PlanForFalseVoter() {
  LocalMember& local = machine_.local;
  ASSIGN_OR_RETURN(const Cluster cluster, watcher_->Survey());
  if (local.cluster_id != cluster.id) local.roles = {};
  local.id = outcome_.member_id;
  local.cluster_id = cluster.id;
  local.roles.false_voters.insert(local.id);
  local.in_data.reset();
  local.is_configured = local.has_data = true;
  ObserveSite(machine_, {});
  return MakePlan(local, cluster, Health::kDown);
}

Status Rejoin::Join(const Plan& plan, const Progress& progress) {
  const datadir::Target& target = machine_.target;
  Membership membership(*client_, *watcher_, machine_.local, plan,
                        Waiter(progress, request_.timeout));
  if (plan.continues) {
    outcome_.member_id = plan.listed->id;
  } else {
    ASSIGN_OR_RETURN(outcome_.member_id, ReplaceMember(plan, membership, progress));
  }
  StartEtcd(outcome_, target, progress);
  NewMember member(outcome_.member_id, target, *client_, *watcher_, membership);
  Status status = member.MakeVoter();
  if (!status && status.error().code == kFalseVoter && !plan.adds_voter) {
    const Result<Plan> again = PlanForFalseVoter();
    if (again && again->adds_voter) {
      progress("`etcdctl member update` has cleared the learner flag, so etcd cannot promote it");
      return Join(*again, progress);
    }
    return Fail(membership.Withdraw(outcome_.member_id, again ? status.error() : again.error()));
  }
  // A learner whose etcd has not run yet stays, so that it can join as soon as it is started.
  // Without a leader, it is the cluster that is stuck.
  const bool is_stuck = !status && member.has_run() && status.error().code == "rejoin-timeout" &&
                        watcher_->AskLeader().has_value();
  const Result<std::size_t> voters = status ? member.Verify() : Fail(status.error());
  if (voters) {
    outcome_.voters = *voters;
    return {};
  }
  const Error& error = voters.error();
  if (is_stuck || error.code == "log-diverges" || error.code == "quota-too-small") {
    return Fail(membership.Withdraw(outcome_.member_id, error));
  }
  return Fail(error);
}

// The cluster keeps its quorum after each step, because a learner does not vote:
//  1. The marker is written, so that a later run knows the member and the cluster.
//  2. The old member is removed. The others have been checked to be a majority.
//  3. etcd is stopped, and its data is moved aside (member_files.cc).
//  4. A learner is added, and the data directory gets its IDs.
//  5. The learner catches up, and is promoted. If it cannot be, it is removed again.
//  6. Its hash is compared with the leader's, and the marker is removed.
// A later run starts again at 1, or at 5 if the data directory belongs to a listed new member.
Status Rejoin::Replace(const Progress& progress) {
  const Plan& plan = *outcome_.plan;
  datadir::Target& target = machine_.target;
  UniqueFd lock;
  if (target.data) {
    ASSIGN_OR_RETURN(lock, datadir::LockDirectory(target.places));
  }
  if (!plan.continues) {
    RETURN_IF_ERROR(
        Membership(*client_, *watcher_, machine_.local, plan, Waiter(progress, request_.timeout))
            .WaitForTurn());
  }
  outcome_.has_begun = true;
  RETURN_IF_ERROR(CreateMemberDirectory(target));
  if (!target.data) {
    ASSIGN_OR_RETURN(target, datadir::OpenDirectory(target.name, {}, request_.wal_directory));
    ASSIGN_OR_RETURN(lock, datadir::LockDirectory(target.places));
  }
  const Status joined = Join(plan, progress);
  // Without the marker, the next run replaces a member whose hash differs.
  if (!joined && joined.error().code != "hash-mismatch") return joined;
  ASSIGN_OR_RETURN(outcome_.kept, FinishRejoins(target));
  outcome_.is_verified = joined.has_value();
  return joined;
}

Status Rejoin::Execute(const Progress& progress) {
  Status status;
  host::RunIn(network_, [&] { status = Replace(progress); });
  return WithAdvice(std::move(status));
}

}  // namespace rescue::rejoin
