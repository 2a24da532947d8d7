// Causes in the data: it is missing, corrupt or too old, has an alarm, or would break an upgrade.
#include <ranges>

#include "rescue/advice/causes/detectors.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

constexpr unsigned kEtcd35 = 3005;
constexpr unsigned kEtcd36 = 3006;

Detected Corrupt(const Situation& s, const std::string& evidence, std::string_view what) {
  if (evidence.empty()) return {};
  return WithRepair(
      s, {.summary = fmt::format("{}: {}.", s.Failing("will fail at its next restart"), what),
          .evidence = evidence});
}

// A member that was just added has no data until the leader has sent it.
bool IsJoining(const Situation& s) {
  const bool has_no_sender =
      !s.serves && !s.others.empty() && s.stopped.size() + s.unreachable.size() == s.others.size();
  return s.responds() && !has_no_sender && !s.Logs("member-rolled-back");
}

bool IsUpgrading(const Situation& s) {
  return s.data.version == kEtcd35 && s.configuration.version >= kEtcd36;
}

// If the new etcd is installed already, the next restart is the upgrade.
Severity SeverityOfObstacle(const Situation& s) {
  return IsUpgrading(s) ? Severity::kWarning : Severity::kUpgradeRisk;
}

std::string BlocksUpgrade(const Situation& s, std::string_view what) {
  return fmt::format("An upgrade of {} to etcd 3.6 would fail: {}.", s.name, what);
}

bool AllHaveSameData(const Situation& s) {
  return std::ranges::all_of(s.others, [&](const MemberState& other) {
    return other.member.is_learner || HaveSameData(s.self, other).is_yes();
  });
}

// The alarms in the data of a member that is down may have been disarmed since.
bool HasOutdatedAlarms(const Situation& s) { return !s.serves && s.home != nullptr; }

std::string ListPaths(const std::vector<std::string>& paths) {
  constexpr std::size_t kShownPaths = 3;
  std::string list;
  for (const std::string& path : paths | std::views::take(kShownPaths)) {
    list += (list.empty() ? "" : ", ") + Printable(path, 200);
  }
  if (paths.size() > kShownPaths) list += fmt::format(" and {} more", paths.size() - kShownPaths);
  return list;
}

// An empty mount point says nothing about the data.
bool IsProvenEmpty(const Situation& s) {
  return s.data.state == DataState::kEmpty && s.access.unmounted.empty();
}

Cause NothingFound(const Situation& s) {
  const std::string target = s.search.copies.empty() ? "DIR" : ShellWord(s.search.copies.back());
  return {.summary = "No etcd data was found on this machine.",
          .evidence = s.search.missing.empty()
                          ? "searched processes, systemd units, manifests, containers and the disk"
                          : s.search.missing,
          .note = {{.sentence = s.search.copies.empty() ? "if it is in an unusual place"
                                                        : "to examine a copy",
                    .command = RescueCommand("diagnose", target),
                    .action = Action::kDiagnose,
                    .is_one_line = true}},
          .question = "is the data of all members lost?",
          .if_yes = ApplySteps(s),
          .steps = DiagnoseAt(StepPlace::Other("on another member, if there is one"))};
}

}  // namespace

std::vector<std::string> DescribeSearch(const Situation& s) {
  std::vector<std::string> lines;
  std::vector<std::string> copies = s.search.copies;
  for (const OtherCopy& copy : s.copies) {
    if (copy.is_partial) lines.push_back(copy.data.label + " is only an unfinished restore");
    // A better copy has a cause of its own.
    if (!copy.is_partial && !(s.better_copy && s.better_copy->copy == &copy)) continue;
    std::erase(copies, copy.path);
    std::erase(copies, ParentPath(copy.path));
  }
  const auto add = [&](std::string_view text, const std::vector<std::string>& paths) {
    if (!paths.empty()) lines.push_back(fmt::format("{} {}", text, ListPaths(paths)));
  };
  add("other etcd data, which may be an old copy, is in", copies);
  add("the data of another cluster is in", s.search.other_clusters);
  if (s.responds() && !s.access.unmounted.empty()) {
    lines.push_back(s.access.unmounted + " should hold etcd's data, but is not mounted");
  }
  add("the search of the disk stopped in", s.search.stopped_at);
  if (s.search.has_found_nothing) add("network mounts were not searched:", s.search.network_mounts);
  return lines;
}

Detected PathUnusable(const Situation& s) {
  const auto with_cure = [&](std::string summary, const PathProblem& problem) {
    Cause cause{.summary = std::move(summary), .evidence = problem.text, .steps = problem.cure};
    cause.steps.push_back(OwnCommand(s, Action::kDiagnose));
    return cause;
  };
  const PathProblem& parent = s.access.closed_parent;
  if (!parent.text.empty() && !s.responds() && (parent.is_proven || s.Logs("data-unreadable"))) {
    return with_cure(s.Failing("") + ": it cannot reach its data directory.", parent);
  }
  if (s.access.missing_wal.text.empty()) return {};
  return with_cure(fmt::format("The WAL directory of etcd on {} is missing.", s.name),
                   s.access.missing_wal);
}

Detected UnfinishedRepair(const Situation& s) {
  if (Detected rejoin = UnfinishedRejoin(s)) return rejoin;
  if (!s.access.unfinished_apply) return {};
  const Error& error = *s.access.unfinished_apply;
  return Cause{.summary = fmt::format("An earlier apply on {} was interrupted.", s.name),
               .evidence = error.message,
               .steps = error.steps.empty() ? Say(error.hint) : error.steps};
}

Detected MemberEmptied(const Situation& s) {
  if (!IsProvenEmpty(s) || IsJoining(s) || NoEtcd(s)) return {};
  if (Joined({s.leading, s.split, s.waiting, s.silent}).empty()) return {};
  Cause cause = WithRepair(
      s, {.summary = s.Failing("") + ": its data directory is empty.",
          .evidence = "this member has no WAL and no keys, but it belongs to an existing cluster"});
  const bool is_cluster_empty = std::ranges::any_of(s.others, [](const MemberState& other) {
    return other.reach == Reach::kHasLeader && other.revision == 1U;
  });
  if (is_cluster_empty && cause.note.empty()) {
    cause.note = Say("that cluster is empty too; if it should have data, restore a backup instead");
  }
  return cause;
}

Detected NoData(const Situation& s) {
  if (!IsProvenEmpty(s) || IsJoining(s) || MemberEmptied(s)) return {};
  if (!s.access.sqlite.empty() || NoEtcd(s)) return {};
  if (s.search.has_found_nothing) return NothingFound(s);
  const bool has_asked = s.knows_members() && s.not_asked.empty();
  return WithRecovery(
      s, {.summary = fmt::format("etcd on {} has no data.", s.name),
          .evidence = fmt::format("the data directory is empty or missing, and no other member {}",
                                  has_asked ? "responds" : "could be asked"),
          .note = Say("if another member still has its data, recover that member instead")});
}

Detected DatabaseCorrupt(const Situation& s) {
  const Corruption& found = s.data.corruption;
  if (found.database.empty() || !found.is_served || s.Logs("database-corrupt")) {
    return Corrupt(
        s, found.database,
        found.is_database_missing ? "its database is missing" : "its database is corrupt");
  }
  Cause cause{
      .summary = fmt::format("etcd on {} may serve wrong data: its database is corrupt.", s.name),
      .evidence = found.database};
  if (found.zeroed_key.empty() || s.voters > 1 || s.home != nullptr || !found.wal.empty())
    return WithRepair(s, std::move(cause));
  // A repair has already done what it can.
  if (!s.process.is_running) cause.steps = s.commands.start;
  cause.steps.push_back(
      {.sentence = "overwrite or delete that key; this finds its value in a backup",
       .command = fmt::format("etcd-rescue deleted --prefix {} --older --from BACKUP",
                              ShellWord(found.zeroed_key)),
       .action = Action::kLook});
  return cause;
}

Detected DatabaseBehindSnapshot(const Situation& s) {
  const Corruption& found = s.data.corruption;
  return Corrupt(s, found.behind_snapshot,
                 found.is_database_missing ? "its database is missing"
                                           : "its database is older than its Raft snapshot");
}

Detected WalCorrupt(const Situation& s) {
  const Corruption& found = s.data.corruption;
  // A member of a larger cluster would get the missing entries from its leader.
  if (found.skips_writes && !found.wal.empty() && s.responds() && s.voters == 1) {
    return WithRepair(
        s, {.summary = fmt::format("etcd on {} skips all writes: its database is ahead of its WAL.",
                                   s.name),
            .evidence = found.wal,
            .details = {
                "this happens if a snapshot is copied to member/snap/db instead of restored"}});
  }
  if (found.is_wal_older && !found.wal.empty()) {
    return WithRepair(s, {.summary = fmt::format(
                              "etcd on {} cannot {} safely: its WAL is older than its database.",
                              s.name, s.serves ? "restart" : "start"),
                          .evidence = found.wal});
  }
  return Corrupt(s, found.wal, found.is_wal_missing ? "its WAL is missing" : "its WAL is corrupt");
}

Detected MemberRolledBack(const Situation& s) {
  if (!s.has_data() || s.serves) return {};
  // Only the leader knows how much this member had acknowledged, so the data may look intact.
  const bool is_logged = s.Logs("member-rolled-back");
  if (!is_logged && s.data.newer_history.empty()) return {};
  Cause cause{
      .summary = fmt::format("The data of {} was rolled back to an older state.", s.name),
      .evidence =
          is_logged
              ? "this member's WAL lacks entries that the member had acknowledged to the leader"
              : s.data.newer_history};
  if (!is_logged || s.home != nullptr || s.voters > 1) return WithRepair(s, std::move(cause));
  // Only a leader causes that message, so there are members that this data does not list.
  cause.steps = {Heading("a cluster elsewhere expects this member; name one of its members")};
  for (Step step : s.commands.rejoin) {
    if (step.action != Action::kRejoin) continue;
    step.command.options.push_back({"--endpoints=", "URL"});
    step.command.options.push_back({"--dry-run"});
    cause.steps.push_back(std::move(step));
  }
  return cause;
}

Detected V2Data(const Situation& s) {
  const bool is_logged = !s.responds() && s.Logs("v2-data");
  if (s.data.upgrade.v2_data.empty() && !is_logged) return {};
  const bool fails = is_logged || (IsUpgrading(s) && !s.responds());
  Cause cause{.severity = fails ? Severity::kOutage : SeverityOfObstacle(s),
              .summary = fails ? s.Failing("") + ": etcd 3.6 rejects the v2 keys in its data."
                               : BlocksUpgrade(s, "it has v2 API keys"),
              .evidence = s.data.upgrade.v2_data,
              .steps = Reconfigure(
                  s, fmt::format("{}delete the v2 keys, and upgrade only after etcd's next "
                                 "snapshot (--snapshot-count)",
                                 fails ? "start etcd 3.5 again with --enable-v2, " : ""))};
  cause.steps.back().command = "ETCDCTL_API=2 etcdctl ls --recursive";
  return fails && s.LacksQuorum().is_yes() ? WithRepair(s, std::move(cause)) : cause;
}

Detected StaleLearners(const Situation& s) {
  const Members& learners = s.data.upgrade.learners;
  if (learners.empty()) return {};
  const bool fails = !s.responds() && s.Logs("stale-learners");
  const std::string_view what = "promoted members are still recorded as learners";
  return Cause{
      .severity = fails ? Severity::kOutage : SeverityOfObstacle(s),
      .summary = fails ? fmt::format("{}: {}.", s.Failing(""), what) : BlocksUpgrade(s, what),
      .evidence =
          fmt::format("{} {}, but the database still records the learner role; etcd "
                      "3.6 reads the roles from the database",
                      NamesOf(learners), Plural(learners.size(), "is a voter", "are voters")),
      .steps = Reconfigure(
          s,
          "run etcd 3.5.26 or a later 3.5 on every member first; those releases correct "
          "the member records")};
}

Detected RevivedMembers(const Situation& s) {
  const Members& revived = s.data.upgrade.revived;
  if (revived.empty()) return {};
  Cause cause{
      .severity = SeverityOfObstacle(s),
      .summary = BlocksUpgrade(s, "removed members would come back"),
      .evidence = fmt::format("the database lists {}, but the Raft configuration does not",
                              NamesOf(revived)),
      .steps = Reconfigure(s,
                           "run etcd 3.5.26 or a later 3.5 on every member first; those releases "
                           "delete the stale member records")};
  if (s.data.version < kEtcd36) return cause;
  cause.severity = Severity::kUpgradeRisk;
  cause.summary =
      fmt::format("etcd on {} lists members that were removed before its upgrade.", s.name);
  cause.note = Say(
      "`etcdctl member remove` crashes etcd for these members, and etcd 3.7 would count them as "
      "voters");
  const CommandOption restore[] = {{"--strategy", "restore"}};
  cause.steps = {Heading("stop all members, restore one of them with a new member list, and run "
                         "rejoin on the others"),
                 OwnCommand(s, Action::kPlan, restore)};
  return cause;
}

Detected CorruptAlarm(const Situation& s) {
  const std::vector<std::uint64_t>& named = s.data.alarms.corrupt;
  if (named.empty()) return {};
  Cause cause{.summary = "etcd rejects all writes: the CORRUPT alarm is set."};
  const auto differs = [&](std::string_view name) {
    cause.evidence = fmt::format("etcd found that the data of {} differs from the leader's", name);
  };
  if (compat::Contains(named, s.self.member.id) && s.voters > 1) {
    differs(s.name);
    return WithRepair(s, std::move(cause));
  }
  if (HasOutdatedAlarms(s)) return {};
  const auto other = std::ranges::find_if(s.others, [&](const MemberState& state) {
    return state.member.id != 0 && compat::Contains(named, state.member.id);
  });
  if (other != s.others.end()) {
    differs(NameOf(other->member));
    cause.note = Say("replace the corrupt member before you disarm the alarm");
    cause.steps = DiagnoseOn(other->member);
  } else if (compat::Contains(named, 0U) && !AllHaveSameData(s)) {
    cause.evidence =
        "the members' data differs, and etcd could not determine which member is corrupt";
    cause.note = Say("replace the member whose hash differs, then disarm the alarm");
    cause.steps = WithEtcdctl(s, {.command = AdminCommand(s, Admin::kShowHash),
                                  .place = StepPlace::Other("on each member"),
                                  .action = Action::kLook});
  } else {
    cause.evidence = "the CORRUPT alarm does not refer to any other current member";
    if (!s.process.is_running) cause.note = Prefixed("first ", s.commands.start);
    cause.steps = WithEtcdctl(s, {.command = AdminCommand(s, Admin::kDisarm)});
  }
  return cause;
}

Detected QuotaExceeded(const Situation& s) {
  const std::optional<std::uint64_t>& quota = s.configuration.quota;
  // If the alarm was merely disarmed, the next write sets it again.
  const bool is_full = s.serves && quota && s.data.size >= *quota;
  if ((!s.data.alarms.no_space && !is_full) || HasOutdatedAlarms(s)) return {};
  Cause cause{
      .summary = "etcd rejects all writes: its database has reached the quota (NOSPACE).",
      .evidence = fmt::format("the database size on {} is {}, and the quota is {}", s.name,
                              FormatSize(s.data.size), quota ? FormatSize(*quota) : "unknown"),
      .details = s.data.usage,
      .steps = s.commands.free_quota};
  // Compacting one member offline would make it differ from the others.
  const bool is_online = s.process.is_running || !s.waiting.empty();
  if (!is_online || s.LacksQuorum().is_yes()) {
    cause = WithRecovery(s, std::move(cause));
  } else if (!s.process.is_running) {
    cause.steps = s.commands.start;
  }
  if (s.data.beyond_compaction.empty()) return cause;
  // After an offline compaction, apply prints these steps itself.
  if (!s.commands.leave_layer.empty() && cause.cure != Cure::kApply) {
    cause.steps.push_back(Heading("unless you delete keys, raise the quota"));
    Append(cause.steps, Reconfigure(s, "create the container again, with the higher quota"));
  }
  if (cause.note.empty()) {
    cause.note = Say(s.data.beyond_compaction);
  } else {
    cause.details.push_back(s.data.beyond_compaction);
  }
  return cause;
}

}  // namespace rescue::causes
