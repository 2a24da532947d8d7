#include "rescue/live/rejoin/rejoin.h"

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/procedures/replace_member.h"
#include "rescue/live/cluster/member_client.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/local_etcd.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/rejoin/local_etcd.h"
#include "rescue/live/rejoin/member_files.h"
#include "rescue/live/rejoin/new_member.h"
#include "rescue/live/rejoin/source.h"
#include "rescue/repair/datadir/ephemeral_data.h"

namespace rescue::rejoin {
namespace {

// Returns where the manifest of etcd's static pod is, if it was moved away to stop etcd.
std::string MovedManifestOf(const datadir::Target& target) {
  if (!target.node || target.node->layout.data_directory.starts_with("host/")) return {};
  return target.places.host.moved_manifest.is_known() ? "/" + target.node->layout.manifest : "";
}

Status CheckManifestIsKnown(const node::Node& host) {
  if (host.manifest_doubt.empty() || !host.lacks_manifest()) return {};
  return Fail(ErrorKind::kRefused, "manifest-unclear",
              "rejoin: cannot tell which manifest to move back; " + host.manifest_doubt,
              "keep only etcd's real manifest, with the owner root and the mode 600, and move any "
              "other candidate to a directory such as /var/backups; then run this command again");
}

// Returns whether etcd's unit or container was started. kubelet may still delay a static pod.
bool StartEtcd(const Outcome& outcome, datadir::Target& target, const Progress& progress) {
  bool is_started = false;
  if (!outcome.unit.empty()) {
    is_started = StartUnit(outcome.unit);
    if (!is_started) progress(fmt::format("systemctl could not start {}", Printable(outcome.unit)));
  }
  if (!outcome.container_start.empty()) {
    is_started = StartContainer(outcome.container_start);
    if (!is_started)
      progress(fmt::format("could not run `{}`",
                           Printable(fmt::to_string(fmt::join(outcome.container_start, " ")))));
  }
  if (outcome.moved_manifest.empty()) return is_started;
  const Status moved = MoveManifestBack(outcome.moved_manifest, target.places.host.manifest.value);
  if (!moved) {
    progress(fmt::format("could not move {} back: {}", Printable(outcome.moved_manifest),
                         moved.error().message));
  } else if (auto now = live::OpenDirectory(target.name, {}, {})) {
    // Later advice must name the manifest in its new place.
    target.node = std::move(now->node);
    target.places.host = std::move(now->places.host);
  }
  return is_started;
}

StepCommand DiagnoseCommand(const datadir::Target& target) {
  StepCommand command = RescueCommand("diagnose", target.argument, target.options);
  std::ranges::copy(datadir::OptionsOf(target.access), std::back_inserter(command.options));
  return command;
}

causes::Observations ObserveNode(const datadir::Target& target) {
  return live::Observe(target, {.check_database = false, .is_for_rejoin = true}).observations;
}

// The refusal also depends on this member's history, which takes longer to observe.
Status CheckEtcdCanStart(const datadir::Target& target) {
  if (causes::CheckNewMemberCanStart(ObserveNode(target))) return {};
  return causes::CheckNewMemberCanStart(live::Observe(target).observations);
}

// Says why etcd has not started, and how to correct that, as far as diagnose knows.
void ExplainFailedStart(const causes::Observations& seen, Error& error) {
  const std::string exit = causes::DescribeExit(seen.log);
  error.message = "rejoin: etcd did not start in time" + (exit.empty() ? "" : "; " + exit);
  if (const Status can_start = causes::CheckNewMemberCanStart(seen); !can_start) {
    error.message = can_start.error().message;
    error.steps = can_start.error().steps;
  }
}

// For a refusal after the old member has been removed.
Error WithFilesTakenBack(Error refusal, MemberFiles& files, const Plan& plan) {
  const Result<bool> is_back = files.TakeBack();
  if (plan.listed) refusal.message += "; the old member has already been removed from the cluster";
  if (!is_back) {
    refusal.message += "; etcd cannot start on its data: " + is_back.error().message;
  } else if (*is_back) {
    refusal.message += "; its data is in place, and its etcd has been stopped";
  }
  return refusal;
}

}  // namespace

Status Rejoin::StateLoss(const Cluster& cluster, const ClusterMember* own, Plan& plan) {
  const LocalMember& local = machine_.local;
  ASSIGN_OR_RETURN(plan.loss, CompareWithCluster(machine_.data, local, cluster,
                                                 watcher_->FindReference(cluster), *client_));
  compared_ = machine_.data.Position();
  const bool serves_alone = own != nullptr && own->status && own->status->leader == own->member.id;
  const bool is_apart = serves_alone || local.cluster_id != cluster.id || plan.loss.needs_consent();
  plan.may_lose_more = plan.has_data && local.is_running && is_apart && !plan.was_serving;
  if (plan.may_lose_more && plan.loss.gap.empty()) {
    plan.loss.gap = "etcd is running here, and may accept further writes";
  }
  stated_ = plan.loss;
  return {};
}

Status Rejoin::CompareAgain(Plan& plan, Membership& membership, bool even_if_unchanged) {
  ASSIGN_OR_RETURN(const OldData data, ReadOldData(machine_.target));
  // The files of a follower change all the time, but only by its leader's writes.
  bool& follows = machine_.local.follows_leader;
  follows = follows && data.IsInSameCluster(compared_);
  if (!even_if_unchanged && (follows || data.Position() == compared_)) return {};
  RETURN_IF_ERROR(membership.Repeat([&](Cluster cluster) -> Result<bool> {
    // This run's own removal of the member is no sign of another history.
    if (plan.listed && cluster.Find(plan.listed->id) == nullptr) {
      cluster.members.push_back({*plan.listed});
    }
    ASSIGN_OR_RETURN(plan.loss, CompareWithCluster(data, machine_.local, cluster,
                                                   watcher_->FindReference(cluster), *client_));
    return true;
  }));
  compared_ = data.Position();
  plan.has_data = plan.has_data || compared_.last_index > 0 || compared_.revision > 1;
  outcome_.has_loss_grown = outcome_.has_loss_grown || ExceedsConsent(plan.loss, stated_, false);
  // A script could otherwise never replace a member that keeps accepting writes.
  const bool accepts_more = consent_.accepts_loss && !consent_.was_prompted && plan.may_lose_more;
  if (!ExceedsConsent(plan.loss, stated_, accepts_more)) return {};
  Error refusal = RefuseLoss(plan.loss, outcome_.to_keep);
  refusal.message += "; that is more than the plan has stated";
  if (datadir::IsLocked(machine_.target.places).is_yes()) {
    refusal.hint = "stop etcd here, so that it accepts no further writes; " + refusal.hint;
  }
  return Fail(std::move(refusal));
}

Status Rejoin::Observe(SecretBytes password) {
  ASSIGN_OR_RETURN(machine_, ReadMachine(request_));
  const datadir::Target& target = machine_.target;
  LocalMember& local = machine_.local;
  outcome_.directory = target.name;
  outcome_.diagnose = DiagnoseCommand(target).text();
  if (!procedures::Rejoins(target.places.host)) {
    RETURN_IF_ERROR(CheckEtcdCanStart(target));
    outcome_.own_way = procedures::ReplaceMemberStep(
        target.places.host, {local.id, local.name, local.peer_urls, {}}, {});
    return Fail(ErrorKind::kRefused, "managed-membership",
                fmt::format("rejoin: on a {} node, the distribution manages etcd's membership",
                            target.places.host.kind->name),
                "use the distribution's own procedure");
  }
  RETURN_IF_ERROR(CheckManifestIsKnown(target.places.host));
  ASSIGN_OR_RETURN(auto tls, live::LoadTls(live::ClientTlsFiles(target)));
  ASSIGN_OR_RETURN(auto endpoints, FindEndpoints(request_, machine_));
  client_.emplace(Credentials{std::move(tls), request_.user, std::move(password)});
  if (!request_.user.empty()) local.host.login = request_.user;
  watcher_.emplace(*client_, local);
  ASSIGN_OR_RETURN(Cluster cluster, watcher_->Find(std::move(endpoints)));
  for (const ClusterMember& each : cluster.members) {
    KeepListedSpelling(request_, each.member, machine_);
  }
  ProbePeerPorts(machine_, cluster);
  local.serves_other_cluster = watcher_->ServesOtherCluster();

  const ClusterMember* const own = FindOwnMember(local, cluster);
  if (own != nullptr) ObserveSite(machine_, own->member.peer_urls);
  Health health = Health::kDown;
  if (own != nullptr &&
      causes::PhaseOf(GatherFacts(local, cluster, own)) != causes::RejoinPhase::kPromote) {
    ASSIGN_OR_RETURN(health, watcher_->CheckHealth(cluster, *own));
  }
  ASSIGN_OR_RETURN(Plan plan, MakePlan(local, cluster, health));
  local.follows_leader = health != Health::kDown;
  if (own == nullptr || !own->status) RETURN_IF_ERROR(CheckEtcdCanStart(target));
  const Steps comparison = causes::ComparisonSteps(plan.voters, plan.name, DiagnoseCommand(target));
  if (plan.phase != causes::RejoinPhase::kCleanUp) {
    RETURN_IF_ERROR(CheckVotersPages(machine_, cluster, *client_, plan));
    plan.compares_voters_later = plan.voters.size() > (plan.unreadable_voter ? 2U : 1U) &&
                                 !request_.has_consent && !CanSpareVoter(cluster, plan);
    if (!plan.compares_voters_later)
      RETURN_IF_ERROR(CompareVoters(machine_, cluster, *watcher_, *client_, comparison, plan));
  }
  if (!plan.continues()) {
    RETURN_IF_ERROR(StateLoss(cluster, own, plan));
    if (target.data) {
      ASSIGN_OR_RETURN(const datadir::KeptData kept, NextKeptData(target));
      outcome_.kept_directory = kept.path;
    }
  }
  // diagnose has no login, and does not read a corrupt member's keys. It would lead back here.
  outcome_.to_keep = request_.user.empty() && !plan.loss.is_corrupt
                         ? Steps{{.command = outcome_.diagnose, .action = Action::kDiagnose}}
                         : comparison;
  machine_.data = {};
  local.peer_urls = plan.peer_urls;
  outcome_.unit = SystemdUnitOf(target);
  outcome_.container_start = ContainerStartOf(target);
  outcome_.moved_manifest = MovedManifestOf(target);
  outcome_.plan = std::move(plan);
  return {};
}

// Returns the request with what this run has learned from files that a start script may delete.
std::string Rejoin::CompleteCommand() const {
  std::string command = request_.command;
  const auto add = [&](std::string_view option, const std::vector<std::string>& values) {
    const std::string value = fmt::to_string(fmt::join(values, ","));
    if (!value.empty()) command += fmt::format(" {} {}", option, ShellWord(value));
  };
  if (request_.data_directory.empty()) add("--data-dir", {outcome_.directory});
  if (request_.access.endpoints.empty()) add("--endpoints", watcher_->endpoints());
  if (request_.name.empty()) add("--name", {outcome_.plan->name});
  if (request_.peer_urls.empty()) add("--peer-url", outcome_.plan->peer_urls);
  return command;
}

Status Rejoin::WithAdvice(Status status) {
  if (status) return status;
  Error& error = status.error();
  const datadir::Target& target = machine_.target;
  if (target.data && error.code != "would-lose-writes" &&
      (outcome_.has_begun || machine_.local.has_marker)) {
    const std::vector<datadir::KeptData> kept = datadir::FindKeptData(target);
    if (!kept.empty()) outcome_.kept_after_failure = kept.front().path;
  }
  if (error.code == "access-denied" && client_ && client_->lacks_login()) {
    error.steps = {{.command = fmt::format("{} --user {}", request_.command, datadir::kRootUser),
                    .action = Action::kRejoin}};
  }
  // The same command continues once the cause is removed.
  const bool can_continue = error.code == "rejoin-timeout" ||
                            (error.kind == ErrorKind::kVerificationFailed && !error.steps.empty());
  if (can_continue && (error.steps.empty() || error.steps.back().action != Action::kDiagnose)) {
    const bool may_lose_marker = error.code == kDataReplaced ||
                                 (outcome_.has_begun && target.places.host.kind->name == "bitnami");
    error.steps.push_back({.command = may_lose_marker ? CompleteCommand() : request_.command,
                           .action = Action::kRejoin});
  }
  return status;
}

Status Rejoin::Prepare(SecretBytes password) {
  network_ = FindNetwork(request_);
  Status status;
  host::RunIn(network_, [&] { status = Observe(std::move(password)); });
  return WithAdvice(std::move(status));
}

std::vector<std::string> Rejoin::KnownPeerUrls(const Plan& plan) const {
  std::vector<std::string> urls = plan.peer_urls;
  for (const auto& member : {plan.listed, machine_.local.in_data}) {
    if (member) std::ranges::copy(member->peer_urls, std::back_inserter(urls));
  }
  return urls;
}

Status Rejoin::CompareVotersAfterConsent(Plan& plan, const Progress& progress) {
  progress("comparing the hashes of the other voters");
  ASSIGN_OR_RETURN(const Cluster cluster, watcher_->Survey());
  if (machine_.target.data) {
    ASSIGN_OR_RETURN(machine_.data, ReadOldData(machine_.target));
  }
  const std::size_t shown = plan.warnings.size();
  const Status compared = CompareVoters(
      machine_, cluster, *watcher_, *client_,
      causes::ComparisonSteps(plan.voters, plan.name, DiagnoseCommand(machine_.target)), plan);
  machine_.data = {};
  for (const std::string& warning : std::span(plan.warnings).subspan(shown)) progress(warning);
  return compared;
}

Status Rejoin::CheckBeforeFirstChange(Plan& plan, const Progress& progress) {
  Membership membership(*client_, *watcher_, machine_.local, plan,
                        Waiter(progress, request_.timeout));
  RETURN_IF_ERROR(membership.WaitForTurn());
  if (!machine_.target.data) return {};
  RETURN_IF_ERROR(live::LocalEtcd(machine_.target, etcd::kBackendPath, KnownPeerUrls(plan))
                      .RefuseForeignHolder());
  RETURN_IF_ERROR(RefuseLockFromElsewhere(machine_.target, KnownPeerUrls(plan)));
  // Without a loss, the cluster is the copy. From inside a pod, a copy cannot be seen.
  const node::Node& host = machine_.target.places.host;
  const bool is_on_node = host.pod_uid.is_known() || host.container.is_known();
  if (plan.loss.needs_consent() && machine_.local.is_running && is_on_node) {
    RETURN_IF_ERROR(datadir::RefuseUnsavedData(machine_.target));
  }
  if (plan.was_serving && !consent_.was_prompted) return {};
  return CompareAgain(plan, membership, /*even_if_unchanged=*/consent_.was_prompted);
}

Result<std::uint64_t> Rejoin::ReplaceMember(Plan& plan, Membership& membership,
                                            const Progress& progress) {
  const datadir::Target& target = machine_.target;
  ASSIGN_OR_RETURN(const datadir::KeptData kept, NextKeptData(target));
  MemberFiles files(target, kept);
  RETURN_IF_ERROR(files.Begin({plan.name, plan.peer_urls, watcher_->endpoints()}));
  RETURN_IF_ERROR(membership.RemoveOldMember());
  const auto stop = [&](const datadir::Target& holder, const std::string& database) {
    return StopEtcd(holder, database, KnownPeerUrls(plan), Waiter(progress, request_.timeout));
  };
  RETURN_IF_ERROR(files.PlaceGuard(stop));
  if (const Status compared = CompareAgain(plan, membership, /*even_if_unchanged=*/false);
      !compared) {
    const Error& error = compared.error();
    return Fail(error.code == "would-lose-writes" ? WithFilesTakenBack(error, files, plan) : error);
  }
  if (plan.has_data) progress("moving the old data to " + kept.path);
  RETURN_IF_ERROR(files.MoveAside(stop));
  ASSIGN_OR_RETURN(const std::uint64_t id, membership.AddMember());
  RETURN_IF_ERROR(files.Seed({id, plan.cluster_id}));
  return id;
}

// Returns the plan that replaces the new member once more, this time by a voter.
Result<Plan> Rejoin::PlanForFalseVoter() {
  LocalMember& local = machine_.local;
  ASSIGN_OR_RETURN(const Cluster cluster, watcher_->Survey());
  if (local.cluster_id != cluster.id) local.false_voters.clear();
  local.id = outcome_.member_id;
  local.cluster_id = cluster.id;
  local.false_voters.insert(local.id);
  local.in_data.reset();
  local.is_configured = local.has_data = true;
  stated_ = {};
  ObserveSite(machine_, {});
  return MakePlan(local, cluster, Health::kDown);
}

Status Rejoin::Join(Plan& plan, const Progress& progress) {
  const datadir::Target& target = machine_.target;
  Membership membership(*client_, *watcher_, machine_.local, plan,
                        Waiter(progress, request_.timeout));
  if (plan.continues()) {
    outcome_.member_id = plan.listed->id;
  } else {
    ASSIGN_OR_RETURN(outcome_.member_id, ReplaceMember(plan, membership, progress));
  }
  NewMember member(outcome_.member_id, target, *client_, *watcher_, membership);
  if (plan.phase == causes::RejoinPhase::kCleanUp) {
    ASSIGN_OR_RETURN(outcome_.voters, member.Verify());
    return {};
  }
  const bool is_started = StartEtcd(outcome_, machine_.target, progress);
  Status status = member.MakeVoter(is_started);
  if (!status && status.error().code == kFalseVoter && !plan.adds_voter) {
    Result<Plan> again = PlanForFalseVoter();
    if (again && again->adds_voter) {
      progress("`etcdctl member update` has cleared the learner flag, so etcd cannot promote it");
      return Join(*again, progress);
    }
    return Fail(membership.Withdraw(outcome_.member_id, again ? status.error() : again.error()));
  }
  // A learner whose etcd has not run yet stays, so that it can join as soon as it is started.
  // Without a leader, it is the cluster that is stuck.
  const bool is_late = !status && status.error().code == "rejoin-timeout" && watcher_->AskLeader();
  if (is_late && !member.has_run()) ExplainFailedStart(ObserveNode(target), status.error());
  const Result<std::size_t> voters = status ? member.Verify() : Fail(status.error());
  if (voters) {
    outcome_.voters = *voters;
    return {};
  }
  const Error& error = voters.error();
  // A learner without its files would block the start script's own `member add`.
  if ((is_late && member.has_run()) || error.code == kDataReplaced ||
      error.code == "log-diverges" || error.code == "quota-too-small") {
    return Fail(membership.Withdraw(outcome_.member_id, error));
  }
  return Fail(error);
}

// The cluster keeps its quorum after each step, because a learner does not vote:
//  1. The marker is written, so that a later run knows the member and the cluster.
//  2. The old member is removed. The others have been checked to be a majority.
//  3. etcd is stopped. Its data is compared again if it has changed, and is moved aside
//     (member_files.cc).
//  4. A learner is added, and the data directory gets its IDs.
//  5. The learner catches up, and is promoted. If it cannot be, it is removed again.
//  6. Its hash is compared with the leader's, and the marker is removed.
// A later run starts again at 1, 5 or 6, as causes::PhaseOf decides.
Status Rejoin::Replace(const Progress& progress) {
  Plan& plan = *outcome_.plan;
  datadir::Target& target = machine_.target;
  UniqueFd lock;
  if (target.data) {
    ASSIGN_OR_RETURN(lock, datadir::LockDirectory(target.places));
  }
  if (plan.compares_voters_later) RETURN_IF_ERROR(CompareVotersAfterConsent(plan, progress));
  if (!plan.continues()) RETURN_IF_ERROR(CheckBeforeFirstChange(plan, progress));
  outcome_.has_begun = true;
  RETURN_IF_ERROR(CreateMemberDirectory(target));
  if (!target.data) {
    ASSIGN_OR_RETURN(target, live::OpenDirectory(target.name, {}, request_.wal_directory));
    ASSIGN_OR_RETURN(lock, datadir::LockDirectory(target.places));
  }
  const Status joined = Join(plan, progress);
  // A member whose hash differs has joined, and is now a corrupt member like any other.
  if (!joined && joined.error().code != "hash-mismatch") return joined;
  auto kept = FinishRejoins(target);
  if (!kept) return joined ? Fail(std::move(kept).error()) : joined;
  outcome_.kept = *std::move(kept);
  outcome_.is_verified = joined.has_value();
  return joined;
}

Status Rejoin::Execute(const Consent& consent, const Progress& progress) {
  consent_ = consent;
  Status status;
  host::RunIn(network_, [&] { status = Replace(progress); });
  return WithAdvice(std::move(status));
}

}  // namespace rescue::rejoin
