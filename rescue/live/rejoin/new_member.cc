#include "rescue/live/rejoin/new_member.h"

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/live/cluster/cluster_state.h"
#include "rescue/live/local/etcd_log.h"
#include "rescue/live/rejoin/local_etcd.h"

namespace rescue::rejoin {
namespace {

// Reading the WAL takes time, and the client port usually answers sooner.
constexpr std::chrono::seconds kBetweenWalReads{2};
constexpr std::chrono::seconds kBetweenLogReads{3};
constexpr std::chrono::milliseconds kBetweenProposals{500};
// Without the bump, `apply` finds nothing to do on a single member.
std::vector<CommandOption> RestoreInPlace() {
  return {{"--strategy", "restore"}, {"--keep-ids"}, {"--bump-revision", "1"}};
}
constexpr int kTimesBehindToBelieve = 8;

// Returns the size of the largest file in member/snap whose name has this prefix.
std::uint64_t LargestInSnap(const FileView& data, std::string_view prefix) {
  std::uint64_t largest = 0;
  for (const DirectoryEntry& entry : node::EntriesOf(data, etcd::kSnapDirectory)) {
    const auto file = data.Stat(JoinPath(etcd::kSnapDirectory, entry.name));
    if (file && entry.name.starts_with(prefix)) largest = std::max(largest, file->size);
  }
  return largest;
}

std::unexpected<Error> ListedAsVoter() {
  return Fail(ErrorKind::kVerificationFailed, kFalseVoter,
              "rejoin: `etcdctl member update` has cleared the new member's learner flag, so etcd "
              "cannot promote it, and the cluster is too small to add a voter safely",
              "keep etcd's start script from running `member update`, or let that script add the "
              "member to an empty data directory");
}

std::unexpected<Error> DataReplaced(const node::Node& host) {
  Error error(
      ErrorKind::kVerificationFailed, kDataReplaced,
      "rejoin: the new member's files have been deleted or replaced, probably by etcd's start "
      "script",
      "the script's log shows why. If the script adds the member itself, nothing is left to do");
  error.steps = {{.sentence = "keep the start script from emptying the data directory"}};
  if (host.kind->name == "bitnami") {
    const node::NodeCommand hold_back = procedures::HoldBack(host, {});
    Append(error.steps, hold_back.lookups);
    error.steps.push_back({.sentence = "if the chart's disaster recovery is enabled, turn it off",
                           .command = hold_back.shell});
  }
  return Fail(std::move(error));
}

// etcd's --force-new-cluster drops WAL entries that its database has already applied. A new member
// is built from the WAL as long as the leader has no snapshot, and a restore writes one.
std::unexpected<Error> LogDiverges(const Cluster& cluster, const datadir::Target& target,
                                   std::uint64_t revision, std::uint64_t leader_revision) {
  const std::string leader = causes::NameOf(cluster.leader().member);
  Error error(ErrorKind::kVerificationFailed, "log-diverges",
              fmt::format("rejoin: the Raft log of {} leads to revision {}, but its database is at "
                          "{}, as happens after --force-new-cluster",
                          leader, revision, leader_revision),
              fmt::format("recover {} with `etcd-rescue apply {}`, which keeps its "
                          "database, then rejoin the other members",
                          leader, FormatOptions(RestoreInPlace())));
  const StepPlace there = StepPlace::On(leader);
  const auto is_voter = [](const ClusterMember& each) { return !each.member.is_learner; };
  // With further voters, that recovery would remove serving members.
  if (std::ranges::count_if(cluster.members, is_voter) > 1) {
    error.hint =
        fmt::format("make another member the leader with `etcdctl move-leader`, or {}", error.hint);
    error.steps = {
        {.command = RescueCommand("diagnose"), .place = there, .action = Action::kDiagnose}};
    return Fail(std::move(error));
  }
  const node::Node leaders = node::NodeLike(target.places.host);
  error.steps = procedures::StopStep(leaders);
  error.steps.push_back(
      {.command = RescueCommand("apply", ShellWord(target.name), RestoreInPlace()),
       .action = Action::kApply});
  Append(error.steps, procedures::StartStep(leaders, /*starts_itself=*/false, leader));
  for (Step& step : error.steps) step.place = there;
  return Fail(std::move(error));
}

}  // namespace

Result<ClusterMember> NewMember::FindIn(const Cluster& cluster) {
  if (const ClusterMember* const found = cluster.Find(id_)) return *found;
  return Fail(ErrorKind::kRefused, "plan-stale",
              "rejoin: the new member has been removed from the cluster",
              "find out who or what removed the new member, then run the same command again");
}

void NewMember::NoteProgress(std::uint64_t now, std::uint64_t& most) {
  if (now > most) membership_.waiter().Restart();
  most = std::max(most, now);
}

std::uint64_t NewMember::FollowWal(const Cluster& cluster, bool is_receiving_snapshot) {
  if (std::chrono::steady_clock::now() - wal_read_at_ >= kBetweenWalReads) {
    const auto log = raftlog::ReadLog(*target_.data, etcd::kLogDirectory);
    // Later entries, such as those of ProposeEntry, are no progress.
    const std::uint64_t enough = goal_ ? goal_->commit_index : first_commit_index_;
    if (log) NoteProgress(std::min(log->last_index(), enough), last_index_);
    if (log && !is_receiving_snapshot && (!goal_ || last_index_ < enough))
      relay_.Assist(target_, cluster.leader(), *log);
    wal_read_at_ = std::chrono::steady_clock::now();
  }
  return last_index_;
}

// After a snapshot, etcd 3.6 and 3.7 update their applied index only with the next Raft entry. Until
// then, a member that seems to be 5,000 entries behind rejects its own proposals with "too many
// requests", and so cannot publish its name. Listing the alarms goes through Raft, changes nothing,
// and works under every alarm.
void NewMember::ProposeEntry(const Cluster& cluster) {
  if (std::chrono::steady_clock::now() - proposed_at_ < kBetweenProposals) return;
  (void)client_.ListAlarms(cluster.leader().endpoint);  // The next attempt repeats it.
  proposed_at_ = std::chrono::steady_clock::now();
}

Status NewMember::CheckIsRunning(ClusterMember& own) {
  // The lock of an etcd in a container's own layer cannot be seen from outside. The member list
  // alone is no proof, because it keeps the name of a member that has exited again.
  const bool is_locked = datadir::IsLocked(target_.places).is_yes();
  if (!is_locked && !own.member.name.empty() && !own.status) watcher_.AskMember(own);
  if (is_locked || own.status) {
    has_run_ = true;
    return {};
  }
  if (std::chrono::steady_clock::now() - log_read_at_ >= kBetweenLogReads) {
    exit_ = causes::DescribeExit(live::ReadEtcdLog(target_, observe::NodeView(target_), {}).log);
    log_read_at_ = std::chrono::steady_clock::now();
  }
  const std::string quote = exit_.empty() ? "" : fmt::format(" ({})", exit_);
  if (has_run_ || is_started_) {
    return NotYet((has_run_ ? "etcd has started and exited again"
                            : "etcd was started, and has not opened its database yet") +
                      quote,
                  {{.command = RescueCommand("diagnose"), .action = Action::kDiagnose}});
  }
  const Steps start = {HowToStart(target_)};
  return NotYet(fmt::format("etcd is not running{}: {}", quote, TextOf(start)), start);
}

// An etcd that starts on an emptied directory may still join as this learner, so it gets some time.
Status NewMember::CheckFilesRemain(bool is_listed) {
  constexpr std::chrono::seconds kToCreateWal{6};
  const auto now = std::chrono::steady_clock::now();
  if (is_listed && now - files_seen_at_ < kBetweenWalReads) return {};
  const auto log = raftlog::ReadLog(*target_.data, etcd::kLogDirectory);
  const bool is_gone = log ? log->metadata.node_id != id_
                           : log.error().code == "log-missing" || IsNotFound(log.error());
  if (!is_gone) {
    files_seen_at_ = std::chrono::steady_clock::now();
    return {};
  }
  if (!is_listed || now - files_seen_at_ > kToCreateWal) return DataReplaced(target_.places.host);
  membership_.waiter().Restart();
  return NotYet("the new member's files have disappeared");
}

// The quota of an etcd in another container is not known beforehand. A member that has received
// a snapshot raises NOSPACE only at the next write, so the absence of an alarm proves nothing.
Status NewMember::CheckQuota(const Cluster& cluster, const ClusterMember& own,
                             bool always_list_alarms) {
  const MemberStatus& leader = *cluster.leader().status;
  if (own.status && quota_ == 0) {
    quota_ = own.status->quota;
    // Before etcd 3.6, the status lacks the quota.
    if (quota_ == 0)
      quota_ =
          live::AskMetric(target_, own.endpoint, "etcd_server_quota_backend_bytes").value_or(0);
  }
  bool is_too_small = quota_ != 0 && quota_ <= leader.db_size;
  if (!is_too_small && (!leader.errors.empty() || always_list_alarms)) {
    ASSIGN_OR_RETURN(const auto alarms, client_.ListAlarms(cluster.leader().endpoint));
    is_too_small = compat::Contains(alarms, etcd::Alarm{id_, etcd::AlarmType::kNoSpace});
  }
  if (!is_too_small) return {};
  Error error(ErrorKind::kVerificationFailed, "quota-too-small",
              fmt::format("rejoin: the database of {} exceeds the new member's quota, which would "
                          "stop all writes",
                          FormatSize(leader.db_size)),
              "set this member's --quota-backend-bytes to the value of the other members");
  // Without a Raft snapshot, a new member also replays the writes that were compacted since.
  if (quota_ > leader.db_size) {
    error.message = fmt::format(
        "rejoin: the new member reached its quota of {} while it caught up, which would stop all "
        "writes",
        FormatSize(quota_));
    error.hint = "raise this member's --quota-backend-bytes, and defragment it after it has joined";
  }
  error.steps = {{.sentence = error.hint}};
  return Fail(std::move(error));
}

Result<bool> NewMember::IsCaughtUp(const Cluster& cluster) {
  if (!goal_ || !datadir::IsLocked(target_.places).is_yes())
    RETURN_IF_ERROR(CheckFilesRemain(cluster.Find(id_) != nullptr));
  ASSIGN_OR_RETURN(ClusterMember own, FindIn(cluster));
  const MemberStatus& leader = *cluster.leader().status;
  const std::uint64_t bytes = LargestInSnap(*target_.data, "");
  // The database proves nothing, because etcd preallocates it. A snapshot arrives under this name.
  const std::uint64_t incoming = LargestInSnap(*target_.data, "tmp");
  NoteProgress(incoming, most_incoming_);
  relay_.NoteLeader(leader);
  if (first_commit_index_ == 0) first_commit_index_ = leader.commit_index;
  if (!goal_) NoteProgress(bytes, most_bytes_);
  RETURN_IF_ERROR(CheckQuota(cluster, own));
  RETURN_IF_ERROR(CheckIsRunning(own));
  if (!goal_ || most_applied_ < goal_->commit_index) ProposeEntry(cluster);
  // etcd publishes its name through the leader, and then begins to serve clients.
  if (!own.member.name.empty()) {
    if (!goal_) goal_ = leader;
    NoteProgress(std::min(bytes, goal_->db_size), most_bytes_);
    if (!own.status) watcher_.AskMember(own);
    RETURN_IF_ERROR(CheckQuota(cluster, own));
  }
  if (own.status) {
    NoteProgress(std::min(own.status->applied_index, goal_->commit_index), most_applied_);
    if (own.status->applied_index < goal_->commit_index) {
      return NotYet(fmt::format("etcd has applied {} of {}", own.status->applied_index,
                                Plural(goal_->commit_index, "# Raft entry", "# Raft entries")));
    }
    if (own.status->revision >= goal_->revision) return true;
    // The fields of one status are read at different moments, so a single one proves nothing.
    if (++times_behind_ < kTimesBehindToBelieve) return NotYet("etcd is behind the leader");
    return LogDiverges(cluster, target_, own.status->revision, leader.revision);
  }
  // A start script may keep the client port closed until the member is a voter.
  const std::uint64_t last_index = FollowWal(cluster, /*is_receiving_snapshot=*/incoming > 0);
  const bool is_applying = own.error && own.error->code == http::failure::kTimeout;
  if (goal_ && last_index >= goal_->commit_index && !is_applying) return true;
  if (!relay_.problem().empty() && incoming == 0) {
    return NotYet("etcd receives no data, and its replies cannot be passed on to the leader: " +
                      relay_.problem(),
                  {{.sentence = fmt::format(
                        "check the firewall and the peer certificates between this node and {0}, "
                        "and that --initial-advertise-peer-urls of {0} has its current address",
                        causes::NameOf(cluster.leader().member))}});
  }
  if (last_index == 0 && incoming == 0) {
    return NotYet("etcd is running, but has received nothing from the leader",
                  {{.sentence = fmt::format(
                        "check the firewall and the peer certificates between the other "
                        "members and {}",
                        Printable(fmt::format("{}", fmt::join(own.member.peer_urls, ",")), 200))}});
  }
  const std::string received =
      incoming > 0
          ? fmt::format("{} of the leader's {} database",
                        FormatSize(std::min(incoming, leader.db_size)), FormatSize(leader.db_size))
          : fmt::format("the leader's log up to index {}", last_index);
  return NotYet(
      "etcd is running, and has received " + received,
      {{.sentence = "check etcd's log, and the network between this node and the leader"}});
}

Result<bool> NewMember::IsPromoted(const Cluster& cluster) {
  ASSIGN_OR_RETURN(ClusterMember own, FindIn(cluster));
  RETURN_IF_ERROR(CheckQuota(cluster, own));
  if (own.member.is_learner) {
    // etcd would promote a learner that has just died, and a cluster of one would lose its quorum.
    RETURN_IF_ERROR(CheckIsRunning(own));
    // Success means that Raft has applied the change. The leader refuses while the learner lags.
    RETURN_IF_ERROR(client_.PromoteMember(cluster.leader().endpoint, id_));
    return true;
  }
  const auto findings =
      etcd::Inspect(*target_.data, {.check_backend = false, .progress = {}, .partial = true});
  const RaftRoles roles = findings ? FindRaftRoles(*findings) : RaftRoles();
  if (roles.false_voters.contains(id_)) return ListedAsVoter();
  if (roles.voters.contains(id_)) return true;
  return NotYet("the member list shows a voter, but the member's WAL does not yet");
}

// A false voter catches up too, because only a connected etcd learns of its removal and exits.
Status NewMember::MakeVoter(bool is_started) {
  is_started_ = is_started;
  membership_.waiter().Say(
      "waiting for etcd to start and catch up; if interrupted, run this again");
  RETURN_IF_ERROR(membership_.Repeat([&](const Cluster& cluster) { return IsCaughtUp(cluster); }));
  membership_.waiter().Say("promoting it to a voter");
  return membership_.Repeat([&](const Cluster& cluster) { return IsPromoted(cluster); });
}

Result<std::size_t> NewMember::Verify() {
  membership_.waiter().Say("comparing the new member's hash with the leader's");
  std::size_t voters = 0;
  RETURN_IF_ERROR(membership_.Repeat([&](const Cluster& cluster) -> Result<bool> {
    ASSIGN_OR_RETURN(ClusterMember own, FindIn(cluster));
    if (!own.status) watcher_.AskMember(own);
    RETURN_IF_ERROR(CheckQuota(cluster, own));
    if (own.error) return Fail(*own.error);
    ClusterMember reference = cluster.leader();
    voters = 0;
    for (const ClusterMember& each : cluster.members) {
      if (each.member.is_learner) continue;
      ++voters;
      // The new member may have been elected in the meantime.
      if (each.member.id == id_ || (reference.member.id != id_ && reference.status)) continue;
      reference = each;
      watcher_.AskMember(reference);
    }
    if (reference.member.id == id_ || !reference.status) return NotYet("no other voter responds");
    // After a promotion that did not use the client port, it may still be applying its WAL.
    if (goal_ && own.status->applied_index < goal_->commit_index) {
      NoteProgress(own.status->applied_index, most_applied_);
      return NotYet("etcd is still applying the leader's log");
    }
    if (const Status pages = client_.CheckPages(reference.endpoint); !pages) {
      if (pages.error().kind != ErrorKind::kDataDamaged) return Fail(pages.error());
      Error error = UnreadableVoter(reference.member, pages.error());
      error.kind = ErrorKind::kVerificationFailed;
      return Fail(std::move(error));
    }
    ASSIGN_OR_RETURN(const bool matches, watcher_.HashesMatch(own.endpoint, reference.endpoint));
    if (matches) {
      // etcd raises NOSPACE in the background, after it has applied the write.
      RETURN_IF_ERROR(CheckQuota(cluster, own, /*always_list_alarms=*/true));
      return true;
    }
    return Fail(ErrorKind::kVerificationFailed, "hash-mismatch",
                fmt::format("rejoin: the new member's hash differs from that of {}",
                            causes::NameOf(reference.member)),
                "one of the two members is corrupt: `etcdctl endpoint hashkv` on each running "
                "member shows which members agree. Run rejoin on the member whose hash differs");
  }));
  return voters;
}

}  // namespace rescue::rejoin
