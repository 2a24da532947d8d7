// Causes in the cluster: membership and quorum, and what remains when no other cause fits.
#include "rescue/causes/detectors.h"

namespace rescue::causes {
namespace {

constexpr std::chrono::seconds kStartupTime{10};

bool IsUnstarted(const raftlog::Member& member) { return member.name.empty(); }

// Whether quorum is lost only because of members that were added and never started.
bool WaitsForAddedMembers(const Situation& s) {
  return s.lacks_quorum() && !s.down.empty() && s.silent.empty() && s.foreign.empty() &&
         std::ranges::all_of(s.down, IsUnstarted);
}

// Sets the cure for a cluster without quorum, in which this member's data is usable.
Cause WithQuorumCure(const Situation& s, Cause cause) {
  if (!s.silent.empty()) {
    cause.note = "a hung member may have newer data";
    cause.next = fmt::format(
        "restart etcd on {}; if {} lost for good, power {} off and run this "
        "command again",
        NamesOf(s.silent), Verb(s.silent, "it is", "they are"), Verb(s.silent, "it", "them"));
  } else if (!s.waiting.empty()) {
    cause.note = fmt::format(
        "if {} {} lost for good, stop etcd on {} and recover the member that `etcd-rescue compare` "
        "recommends",
        NamesOf(s.down), Verb(s.down, "is", "are"), NamesOf(s.waiting));
    cause.next = "start etcd on " + NamesOf(s.down);
  } else {
    return s.WithApply(std::move(cause));
  }
  return cause;
}

std::string ShowLog(const Situation& s) {
  return s.log.command.empty() ? "read etcd's log" : s.log.command;
}

std::string NotProbedNote(const Situation& s) {
  return fmt::format("if {} {} lost for good:\n{}", NamesOf(s.not_probed),
                     Verb(s.not_probed, "is", "are"), s.Command("plan"));
}

}  // namespace

Detected MemberRemoved(const Situation& s) {
  if (!s.has_data() || s.self.member.id == 0 || s.serves) return {};
  bool was_asked = false;
  bool is_listed = false;
  for (const MemberState& other : s.others) {
    if (!std::ranges::contains(s.leading, other.member) || other.members.empty()) continue;
    was_asked = true;
    is_listed =
        is_listed || std::ranges::contains(other.members, s.self.member.id, &raftlog::Member::id);
  }
  const bool is_unlisted = was_asked && !is_listed;
  if (!is_unlisted && !s.data.is_removed && (is_listed || !s.Logs("member-removed"))) return {};
  Cause cause{.summary = s.Failing("") + ": this member was removed from its cluster.",
              .evidence = fmt::format("member {} is no longer in the member list",
                                      raftlog::FormatMemberId(s.self.member.id))};
  if (s.others_lead) return s.WithRejoin(std::move(cause));
  if (!s.waiting.empty() || !s.silent.empty()) return s.WithRepair(std::move(cause));
  cause.note = "if the cluster still exists, start it and run this command again";
  cause.next = s.Command("plan");
  return cause;
}

Detected ClusterIdMismatch(const Situation& s) {
  if (s.foreign.empty()) return {};
  const auto is_foreign = [&](const MemberState& other) {
    return std::ranges::contains(s.foreign, other.member);
  };
  // A cluster that works, and expects a member at this address, is the one to keep.
  auto other = std::ranges::find_if(s.others, [&](const MemberState& state) {
    return is_foreign(state) && state.reach == Reach::kHasLeader && s.IsListedBy(state);
  });
  const bool is_outsider = other != s.others.end() && s.leading.empty();
  if (!is_outsider) {
    other = std::ranges::max_element(s.others, {}, [&](const MemberState& state) {
      return std::pair(is_foreign(state), state.reach);
    });
  }
  Cause cause{.evidence =
                  fmt::format("cluster ID mismatch: {} has {}, and {} has {}", s.name,
                              raftlog::FormatMemberId(s.data.cluster_id), NameOf(other->member),
                              raftlog::FormatMemberId(other->cluster_id))};
  cause.summary =
      fmt::format("etcd on {} is in a different cluster than {}.", s.name, NamesOf(s.foreign));
  if (is_outsider) return s.WithRejoin(std::move(cause));
  if (!s.lacks_quorum()) {
    cause.severity = Severity::kDegraded;
    cause.next = DiagnoseOn(other->member);
    return cause;
  }
  cause.summary = fmt::format("etcd on {} has no quorum: it is in a different cluster than {}.",
                              s.name, NamesOf(s.foreign));
  cause.note =
      "keep the member that `etcd-rescue compare` recommends, and run `etcd-rescue rejoin` on the "
      "others";
  if (other->reach != Reach::kHasLeader) return WithQuorumCure(s, std::move(cause));
  // Only the operator knows whether that cluster replaces this one, or merely uses its machines.
  cause.note = fmt::format(
      "{} has a leader; to keep the data of its cluster instead, run `etcd-rescue rejoin` on this "
      "node",
      NameOf(other->member));
  cause.next = s.Command("plan");
  return cause;
}

Detected MemberNeverStarted(const Situation& s) {
  const auto added = std::ranges::find_if(s.down, IsUnstarted);
  if (added == s.down.end() || added->id == 0) return {};
  Cause cause{.evidence = fmt::format("the {} at {} has never joined",
                                      added->is_learner ? "learner" : "voter", NameOf(*added))};
  if (WaitsForAddedMembers(s)) {
    cause.summary =
        fmt::format("etcd on {} has lost quorum: a member was added and never started.", s.name);
    cause.note = "if the added member can be started, start it instead of recovering the cluster";
    return WithQuorumCure(s, std::move(cause));
  }
  if (!s.serves) return {};
  cause.severity = Severity::kDegraded;
  cause.summary =
      fmt::format("etcd on {} works, but a member was added and never started.", s.name);
  cause.next = fmt::format(
      "start the added member, or remove it:\n"
      "{} member remove {}",
      s.commands.etcdctl, raftlog::FormatMemberId(added->id));
  return cause;
}

Detected QuorumLost(const Situation& s) {
  if (!s.lacks_quorum() || WaitsForAddedMembers(s)) return {};
  const std::size_t left =
      (s.self.member.is_learner ? 0 : 1) +
      static_cast<std::size_t>(std::ranges::count(s.waiting, false, &raftlog::Member::is_learner));
  return WithQuorumCure(
      s, {.summary =
              s.process.is_running
                  ? fmt::format("etcd on {} has lost quorum.", s.name)
                  : fmt::format(
                        "etcd on {} is not running, and would have no quorum if it were started.",
                        s.name),
          .evidence = fmt::format("{} of {} voting members {} available, and quorum requires {}",
                                  left, s.voters, left == 1 ? "is" : "are", s.voters / 2 + 1)});
}

Detected MemberDown(const Situation& s) {
  if (!s.serves) return {};
  Members missing = s.down;
  std::erase_if(missing, IsUnstarted);
  std::ranges::copy(s.silent, std::back_inserter(missing));
  for (const MemberState& other : s.others) {
    if (other.reach == Reach::kNoLeader && std::ranges::contains(s.waiting, other.member)) {
      missing.push_back(other.member);
    }
  }
  if (missing.empty()) return {};
  const auto lost =
      static_cast<std::size_t>(std::ranges::count(missing, false, &raftlog::Member::is_learner));
  const std::size_t left = s.voters - std::min(lost, s.voters);
  const MemberState& first = *std::ranges::find(s.others, missing.front(), &MemberState::member);
  const std::string state = first.reach == Reach::kDown       ? "is down"
                            : first.reach == Reach::kNoLeader ? "has no leader"
                            : first.reach == Reach::kNoAnswer ? "gave " + first.reason
                                                              : "cannot be reached";
  Cause cause{
      .severity = Severity::kDegraded,
      .summary = fmt::format("etcd on {} works, but its cluster has lost redundancy: {} {}.",
                             s.name, NameOf(first.member), state),
      .evidence = fmt::format("{} of {} voting members are available, and quorum requires {}", left,
                              s.voters, s.voters / 2 + 1),
      .next = DiagnoseOn(first.member)};
  if (first.reach <= Reach::kDown) {
    cause.note =
        fmt::format("if {} is lost for good, remove it:\n{} member remove {}", NameOf(first.member),
                    s.commands.etcdctl, raftlog::FormatMemberId(first.member.id));
  }
  return cause;
}

Detected UnknownFailure(const Situation& s) {
  if (s.responds() || s.log.last_fatal.empty()) return {};
  // The disk has free space again, or there would be an outage already.
  if (s.Logs("disk-full")) return {};
  return Cause{.summary = fmt::format("etcd on {} has exited with an unrecognized error.", s.name),
               .evidence = "its last fatal log line: " + s.log.last_fatal,
               .note = s.IfAlreadyCorrected(),
               .next = ShowLog(s)};
}

Detected Stopped(const Situation& s) {
  if (s.process.is_running) return {};
  Cause cause{.summary = s.is_copy ? fmt::format("The data of {} is intact. No etcd on this "
                                                 "machine is using that data directory.",
                                                 s.name)
                                   : fmt::format("etcd on {} is not running.", s.name),
              .evidence = "no problem was found that would prevent etcd from starting",
              .next = s.commands.start};
  if (s.others_lead && s.commands.rejoin.starts_with("etcd-rescue")) {
    cause.note = "if etcd exits again, replace this member:\n" + s.commands.rejoin;
  }
  if (!s.others_lead && !s.not_probed.empty()) cause.next += "\n" + NotProbedNote(s);
  return cause;
}

Detected NoAnswer(const Situation& s) {
  if (s.responds() || s.self.reach == Reach::kNotProbed) return {};
  const bool is_starting = s.process.age && *s.process.age < kStartupTime;
  return Cause{
      .summary = fmt::format("etcd on {} is {}, but does not respond.", s.name,
                             is_starting ? "starting" : "running"),
      .evidence = "its peer port: " + s.self.reason,
      .note = "etcd may be replaying its WAL, or be stalled by its disk or by a lack of CPU",
      .next = is_starting
                  ? "wait a minute, and run this command again"
                  : "check the disk and the load; if etcd still does not respond, restart it"};
}

Detected NoLeader(const Situation& s) {
  if (s.serves || s.self.reach != Reach::kNoLeader) return {};
  if (!s.leading.empty()) {
    return Cause{.summary = fmt::format(
                     "etcd on {} is cut off from its leader, and its data is stale.", s.name),
                 .evidence = "this member has no leader, although other members have one",
                 .next =
                     "check that the other members can reach this member's peer port; then "
                     "restart etcd on this node"};
  }
  Cause cause{
      .summary = fmt::format("etcd on {} has no leader.", s.name),
      .evidence = s.not_probed.empty()
                      ? "enough members for quorum are running, but they have not elected a leader"
                      : "the state of the other members is unknown",
      .next =
          "wait a minute; if there is still no leader, check the disks of all members and the "
          "network between them"};
  if (!s.not_probed.empty()) cause.next = NotProbedNote(s);
  return cause;
}

Detected Undetermined(const Situation& s) {
  if (s.serves) return {};
  return Cause{
      .severity = Severity::kWarning,
      .summary = fmt::format("etcd on {} is running; whether it has a leader is unknown.", s.name),
      .evidence = s.self.reason,
      .next = s.commands.etcdctl + " endpoint health"};
}

Detected Healthy(const Situation& s) {
  return Cause{.severity = Severity::kNone,
               .summary = fmt::format("etcd on {} is healthy.", s.name),
               .cure = Cure::kNone,
               .next = "nothing to do"};
}

}  // namespace rescue::causes
