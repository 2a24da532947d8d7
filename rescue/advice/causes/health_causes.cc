// What remains when no specific cause fits, down to "healthy", which needs proof like any other.
#include "rescue/advice/causes/detectors.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

constexpr std::chrono::seconds kStartupTime{10};

std::set<std::uint64_t> IdsOf(const Members& members) {
  std::set<std::uint64_t> ids;
  for (const raftlog::Member& member : members) ids.insert(member.id);
  return ids;
}

Steps CheckEndpoints(const Situation& s, Admin task) {
  return WithEtcdctl(s, {.command = AdminCommand(s, task), .action = Action::kLook});
}

// For a member that serves: whether the others have shown that they are in the same cluster.
Detected FindUnverifiedMember(const Situation& s) {
  for (const MemberState& other : s.others) {
    const std::string name = NameOf(other.member);
    Cause cause{
        .severity = Severity::kWarning,
        .summary = fmt::format("etcd on {} works, but the state of {} is unknown.", s.name, name),
        .evidence = other.reason,
        .steps = CheckEndpoints(s, Admin::kCheckCluster)};
    if (other.reach == Reach::kUnresolved) continue;  // PeersUnresolved
    if (other.reach == Reach::kNotProbed) return cause;
    if (!Runs(other).is_yes() || other.member.is_learner) continue;
    if (other.reach == Reach::kAlive) {
      cause.steps = DiagnoseOn(other.member);
      return cause;
    }
    if (other.members.empty()) {
      cause.evidence = "it did not tell its cluster ID and its member list";
      return cause;
    }
    const bool is_related = !compat::Contains(Joined({s.foreign, s.split}), other.member);
    if (is_related && !s.self.members.empty() && IdsOf(other.members) != IdsOf(s.self.members)) {
      cause.summary = fmt::format("{} and {} have different member lists.", s.name, name);
      cause.evidence =
          fmt::format("{} against {}", NamesOf(s.self.members), NamesOf(other.members));
      cause.note = Say("that is normal for a moment while a member is added or removed");
      cause.steps = DiagnoseOn(other.member);
      return cause;
    }
  }
  return {};
}

// Names a copy that was set aside, if it has something that the current data lacks.
Steps NoteOldCopy(const Situation& s) {
  Steps steps;
  for (const OtherCopy& copy : s.copies) {
    if (copy.is_given_up || copy.is_other_member || !steps.empty()) continue;
    const etcd::Parting parting = etcd::FindParting(OwnCopy(s), copy.data);
    if (!copy.data.usable() || parting.second.is_contained() ||
        etcd::JudgeLoss(parting.Reversed()).certainty == etcd::Certainty::kNone)
      continue;
    steps = {{.sentence = fmt::format("{} is not in use. It holds {}", copy.data.label,
                                      etcd::DescribeLoss(parting.second, "the cluster"))}};
    if (const auto verdict = JudgeBeside(s, copy);
        verdict.is_abandoned() || verdict.is_in_doubt()) {
      steps.front().sentence += "; " + etcd::Describe(verdict, "this member");
    }
    if (const auto& keys = parting.second.keys;
        keys && keys->missing.count + keys->changed.certain() > 0) {
      steps.push_back(
          {.command = FetchCommand(s.commands.directory, copy.path), .action = Action::kLook});
    }
  }
  return steps;
}

// What a healthy member's operator may want to know about its data directory.
Steps Leftovers(const Situation& s) {
  Steps steps = NoteOldCopy(s);
  std::string markers;
  for (const std::string& marker : s.access.rejoin_markers) markers += " " + ShellWord(marker);
  if (markers.empty()) return steps;
  steps.push_back({.sentence = "an earlier rejoin has left its marker file, which can be removed",
                   .command = "rm" + markers});
  return steps;
}

// The member is healthy, but there is work left until all others vote, also those that a rescue has
// removed.
Steps StepsOfHealthyMember(const Situation& s) {
  for (const MemberState& other : s.others) {
    if (other.member.id == 0 || !s.IsListedAsLearner(other.member)) continue;
    Steps steps = {Heading(fmt::format(
        "the cluster has {}; unless the learner {} is joining or meant to stay one, promote it",
        Plural(s.voters, "# voter", "# voters"), NameOf(other.member)))};
    Append(steps, s.commands.has_etcdctl ? Promotion(s, other.member, s.commands.etcdctl)
                                         : DiagnoseOn(other.member));
    return steps;
  }
  const auto peers = static_cast<std::size_t>(std::ranges::count_if(
      s.others, [](const MemberState& other) { return other.member.id != 0; }));
  if (peers >= s.data.peers_before_rescue) return Say("nothing to do", Action::kNothing);
  return {{.sentence = fmt::format("since the rescue, the cluster has only {} of {}; add the rest",
                                   peers + 1,
                                   Plural(s.data.peers_before_rescue + 1, "# member", "# members")),
           .command = RescueCommand("next", s.commands.target, s.commands.target_options),
           .action = Action::kLook}};
}

Step ExamineDisk(const Situation& s) {
  return {
      .sentence =
          "look for disk errors, and take other load off this disk or move etcd to a faster one",
      .command = fmt::format("dmesg | tail -n 50; findmnt -T {}", s.commands.directory),
      .action = Action::kLook};
}

// Says what the warnings point to. etcd reports a sync itself only if that takes over a second.
void DescribeSlowness(const Situation& s, Cause& cause) {
  const Slowness& slow = s.log.slowness;
  const bool has_large_reads = slow.syncs == 0 && 2 * slow.large_reads > slow.warnings;
  std::string_view reason =
      "They wait for other members, so the cause may be the network, or the disk or CPU of any "
      "member";
  if (slow.syncs > 0) {
    reason = "They include slow syncs of the WAL, and so point to the disk";
  } else if (has_large_reads) {
    reason = "Most are large reads, so they point to a client, and not to the disk";
  } else if (slow.writes > 0 || s.voters == 1) {
    reason = "They point to the disk, unless this machine lacks CPU time";
  }
  cause.summary = fmt::format("etcd on {} is healthy, but slow.", s.name);
  cause.note.insert(
      cause.note.begin(),
      {.sentence = fmt::format("in the last minute, etcd logged {} of slow requests, which took up "
                               "to {:.1f} s. {}",
                               Plural(slow.warnings, "# warning", "# warnings"),
                               std::chrono::duration<double>(slow.longest).count(), reason)});
  if (!cause.Does(Action::kNothing)) return;
  cause.steps = {has_large_reads ? Step{.sentence = "find the client by the keys in the warnings",
                                        .command = s.log.command,
                                        .action = Action::kLook}
                                 : ExamineDisk(s)};
}

}  // namespace

Detected DiskStalls(const Situation& s) {
  // A single slow sync is common, and no failure as long as requests do not time out.
  constexpr std::chrono::seconds kFailsRequests{5};
  const bool works = s.self.reads.is_yes();
  if (!s.process.is_running ||
      s.log.longest_sync < (works ? kFailsRequests : std::chrono::seconds(1)) ||
      (!works && !s.self.reads.is_no() && s.responds())) {
    return {};
  }
  return Cause{
      .severity = works ? Severity::kDegraded : Severity::kOutage,
      .summary = fmt::format("The disk of etcd on {} stalls, so that requests time out.", s.name),
      .evidence = fmt::format("in the last minute, a sync of the WAL took {} s; it should take "
                              "milliseconds",
                              s.log.longest_sync.count()),
      .note = Say("the data is not at fault, and a restart does not help"),
      .steps = {ExamineDisk(s)}};
}

Detected Stopped(const Situation& s) {
  if (s.process.is_running) return {};
  if (const Members partners = FindUnprovenPartners(s); !partners.empty()) {
    Cause unknown = WithComparison(
        s, {.summary = fmt::format("etcd on {} is not running.", s.name),
            .evidence = fmt::format(
                "from here, it cannot be seen whether its data has the same history as that of {}",
                NamesOf(partners))});
    unknown.note =
        Say("do not start it before that is known: a member with another history can overwrite the "
            "cluster's data");
    return unknown;
  }
  Cause cause{.summary = s.is_copy ? fmt::format("The data of {} is intact. No etcd on this "
                                                 "machine is using that data directory.",
                                                 s.name)
                                   : fmt::format("etcd on {} is not running.", s.name),
              .evidence = s.log.command.empty() && !s.is_copy
                              ? "its data is intact, but its log was not found, so it is unknown "
                                "whether it keeps exiting"
                              : "no problem was found that would prevent etcd from starting",
              .note = NoteOldCopy(s),
              .steps = s.commands.start};
  if (s.Logs("disk-full")) {
    // Diagnose adds the line itself.
    cause.evidence = "its last run failed for lack of space";
    Append(cause.note, Say("its disk has free space now; if it exits again, check the file system "
                           "and the quota of the path in that log line"));
  } else if (s.log.is_signalled_repeatedly) {
    cause.details = {"its last runs were short, and each ended on a signal (SIGTERM)"};
    cause.note = Prefixed("unless you did that, ", {ReadSupervisorLog(s)});
  } else if (s.log.was_signalled && !s.is_copy) {
    cause.evidence = "it was stopped by a signal (SIGTERM), and " + cause.evidence;
  }
  if (s.home != nullptr) {
    if (const auto& parting = s.WeighAgainst(*s.home).parting;
        etcd::JudgeLoss(parting).maybe_deleted > 0)
      Append(cause.note, NoteBeforeStart(parting.first, s.name, TargetArguments(s.commands)));
    OfferReplacement(s, "if etcd exits again, replace this member", cause);
  } else if (!s.not_asked.empty()) {
    cause.question = fmt::format("{} {} lost for good?", Plural(s.not_asked.size(), "is", "are"),
                                 NamesOf(s.not_asked));
    cause.if_yes = {OwnCommand(s, Action::kPlan)};
  }
  return cause;
}

Detected NoAnswer(const Situation& s) {
  const Steps check_then_restart =
      Say("check the disk and the load; if etcd still does not respond, restart it");
  if (s.self.reads.is_no()) {
    Cause cause{.summary = fmt::format("etcd on {} {}, but does not serve.", s.name,
                                       s.serves ? "has a leader" : "is running"),
                .evidence = "a read request timed out",
                .note = Say("etcd may be catching up, or be stalled by a disk or a lack of CPU"),
                .steps = check_then_restart};
    OfferReplacement(s, "if a restart does not help, replace this member", cause);
    return cause;
  }
  if (s.responds() || s.self.reach <= Reach::kUnresolved) return {};
  const bool is_starting = s.process.age && *s.process.age < kStartupTime;
  return Cause{
      .summary = fmt::format("etcd on {} is {}, but does not respond.", s.name,
                             is_starting ? "starting" : "running"),
      .evidence = "its peer port: " + s.self.reason,
      .note = Say("etcd may be replaying its WAL, or be stalled by its disk or by a lack of CPU"),
      .steps = is_starting ? Say("wait a minute, and run this command again", Action::kWait)
                           : check_then_restart};
}

Detected NoLeader(const Situation& s) {
  if (s.serves || s.self.reach != Reach::kNoLeader) return {};
  if (!s.leading.empty()) {
    return Cause{.summary = fmt::format(
                     "etcd on {} is cut off from its leader, and its data is stale.", s.name),
                 .evidence = "this member has no leader, although other members have one",
                 .steps = Say("check the network and the firewall between the members' peer "
                              "ports; then restart etcd on this node")};
  }
  Cause cause{.summary = fmt::format("etcd on {} has no leader.", s.name)};
  if (s.LacksQuorum().is_unknown()) {
    cause.evidence = "the state of the other members is unknown";
    return WithRecovery(s, std::move(cause));
  }
  cause.evidence = "enough members for quorum are running, but they have not elected a leader";
  cause.steps = Say(
      "wait a minute; if there is still no leader, check the disks of all members and the network "
      "between them",
      Action::kWait);
  // From here, a copy of this member looks like the member that it has replaced.
  if (!s.waiting.empty()) {
    cause.note = Say(fmt::format("diagnose on {} may show a cause that cannot be seen from here",
                                 NamesOf(s.waiting)));
  }
  return cause;
}

Detected Undetermined(const Situation& s) {
  if (s.serves && s.self.reads.is_yes()) return FindUnverifiedMember(s);
  return Cause{.severity = Severity::kWarning,
               .summary = fmt::format("etcd on {} is running; whether it {} is unknown.", s.name,
                                      s.serves ? "serves reads" : "has a leader"),
               .evidence = s.self.reason,
               .steps = CheckEndpoints(s, Admin::kCheckMember)};
}

Detected Healthy(const Situation& s) {
  Steps note = Leftovers(s);
  if (s.log.is_signalled_repeatedly) {
    note.push_back({.sentence = "etcd was restarted several times, lately by a signal (SIGTERM)"});
    Append(note, Prefixed("unless you did that, ", {ReadSupervisorLog(s)}));
  }
  Cause cause{.severity = Severity::kNone,
              .summary = fmt::format("etcd on {} is healthy.", s.name),
              .evidence = !s.data.keys ? ""
                          : *s.data.keys == 0
                              ? "it serves no keys"
                              : Plural(*s.data.keys, "it serves # key", "it serves # keys"),
              .cure = Cure::kNone,
              .note = std::move(note),
              .steps = StepsOfHealthyMember(s)};
  if (s.log.slowness.is_lasting) DescribeSlowness(s, cause);
  return cause;
}

}  // namespace rescue::causes
