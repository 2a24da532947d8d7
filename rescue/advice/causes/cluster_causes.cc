// Causes in the cluster's membership and quorum.
#include "rescue/advice/causes/detectors.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

bool IsUnstarted(const raftlog::Member& member) { return member.name.empty(); }

// Whether quorum is lost only because of members that were added and never started.
bool WaitsForAddedMembers(const Situation& s) {
  const Members absent = Joined({s.stopped, s.unreachable});
  return s.LacksQuorum().is_yes() && !absent.empty() && s.silent.empty() && s.foreign.empty() &&
         std::ranges::all_of(absent, IsUnstarted);
}

Steps RemovalOf(const Situation& s, const raftlog::Member& member, std::string sentence) {
  return WithEtcdctl(s, {.sentence = std::move(sentence),
                         .command = fmt::format("{} {}", AdminCommand(s, Admin::kRemoveMember),
                                                raftlog::FormatMemberId(member.id)),
                         .action = Action::kRemoveMember,
                         .members = {NameOf(member)}});
}

// Returns how another member falls short, seen from one that serves, or an empty string.
std::string DescribeAbsence(const Situation& s, const MemberState& other) {
  if (IsUnstarted(other.member) && other.reach <= Reach::kDown) return {};
  if (compat::Contains(s.foreign, other.member) || !other.fault.empty()) return {};
  if (other.is_peer_port_blocked) return "cannot be reached on its peer port";
  switch (other.reach) {
    case Reach::kUnreachable:
      return "cannot be reached";
    case Reach::kDown:
      return "is down";
    case Reach::kNoAnswer:
      return "gave " + other.reason;
    case Reach::kNoLeader:
      return "has no leader";
    case Reach::kAlive:
      // The local etcd has accepted the same certificate.
      return other.cluster_id == 0 && s.self.cluster_id != 0 ? "rejects this node's certificate"
                                                             : "";
    default:
      return {};
  }
}

}  // namespace

Detected MemberRemoved(const Situation& s) {
  if (!s.has_data() || s.self.member.id == 0 || s.serves) return {};
  Fact is_listed;
  if (s.home != nullptr && compat::Contains(s.leading, s.home->member) &&
      !s.home->members.empty()) {
    is_listed =
        Fact::Observed(compat::Contains(s.home->members, s.self.member.id, &raftlog::Member::id));
  }
  const bool is_logged = is_listed.is_unknown() && s.Logs("member-removed");
  if (!is_listed.is_no() && !s.data.is_removed && !is_logged) return {};
  return WithRepair(s, {.summary = s.Failing("") + ": this member was removed from its cluster.",
                        .evidence = fmt::format("member {} is no longer in the member list",
                                                raftlog::FormatMemberId(s.self.member.id))});
}

Detected MemberNeverStarted(const Situation& s) {
  const Members absent = Joined({s.stopped, s.unreachable});
  const auto added = std::ranges::find_if(absent, IsUnstarted);
  if (added == absent.end() || added->id == 0) return {};
  Cause cause{.evidence = fmt::format("the {} at {} has never joined",
                                      added->is_learner ? "learner" : "voter", NameOf(*added))};
  if (WaitsForAddedMembers(s)) {
    cause.summary =
        fmt::format("etcd on {} has lost quorum: a member was added and never started.", s.name);
    cause.note =
        Say("if the added member can be started, start it instead of recovering the cluster");
    return WithRecovery(s, std::move(cause));
  }
  if (!s.serves) return {};
  cause.severity = Severity::kDegraded;
  cause.summary =
      fmt::format("etcd on {} works, but a member was added and never started.", s.name);
  if (s.StateOf(*added).reach == Reach::kUnreachable) {
    cause.note = Say("if its machine is running, check the network");
  }
  cause.steps = RemovalOf(s, *added, "start the added member, or remove it");
  return cause;
}

Detected QuorumLost(const Situation& s) {
  if (!s.LacksQuorum().is_yes() || s.data.is_removed || WaitsForAddedMembers(s)) return {};
  const std::size_t left = s.CountAvailableVoters();
  return WithRecovery(
      s, {.summary =
              s.process.is_running
                  ? fmt::format("etcd on {} has lost quorum.", s.name)
                  : fmt::format(
                        "etcd on {} is not running, and would have no quorum if it were started.",
                        s.name),
          .evidence = fmt::format("{} of {} {} available, and quorum requires {}", left,
                                  Plural(s.voters, "# voting member", "# voting members"),
                                  Plural(left, "is", "are"), s.voters / 2 + 1)});
}

Detected PeersUnresolved(const Situation& s) {
  Members unresolved;
  for (const MemberState& other : s.others) {
    if (other.reach == Reach::kUnresolved) unresolved.push_back(other.member);
  }
  const std::string fix_names = "correct DNS or /etc/hosts for etcd on this node";
  if (!s.responds() && s.DiedOf("peers-unresolved")) {
    return Cause{.summary = s.Failing("") + ": it cannot resolve a member's host name.",
                 .note = IfAlreadyCorrected(s),
                 .steps = Say(fix_names + "; then start etcd")};
  }
  if (unresolved.empty() || !s.process.is_running || (!s.serves && s.home != nullptr)) return {};
  Cause cause{
      .severity = s.serves ? Severity::kDegraded : Severity::kOutage,
      .summary = fmt::format("etcd on {} {} cannot resolve the host {} of {}.", s.name,
                             s.serves ? "works, but" : "has no leader, and",
                             Plural(unresolved.size(), "name", "names"), NamesOf(unresolved)),
      .evidence = Printable(unresolved.front().peer_urls.front(), 100) + " does not resolve",
      .steps = Say(fix_names + "; if a name exists only while its member runs, start "
                               "that member")};
  if (s.serves) return cause;
  if (!s.is_dns_down) cause.note = cause.steps;
  return WithRecovery(s, std::move(cause));
}

Detected Learner(const Situation& s) {
  if (!s.serves || !s.IsListedAsLearner(s.self.member) || s.IsRejoinUnfinished()) return {};
  Cause cause{.severity = Severity::kDegraded,
              .summary = fmt::format("etcd on {} is a learner, so it rejects its clients.", s.name),
              .evidence = fmt::format("it has not been promoted, so the cluster has {}",
                                      Plural(s.voters, "# voter", "# voters")),
              .note = Say("ignore this if it is joining right now, or is meant to stay a learner")};
  if (compat::Contains(s.commands.rejoin, Action::kRejoin, &Step::action)) {
    if (s.home != nullptr) return WithRejoin(s, std::move(cause));
    cause.steps = s.commands.rejoin;
    return cause;
  }
  // The distribution's own procedure would replace the member, which a learner rarely needs.
  if (s.home != nullptr && s.commands.has_etcdctl && s.commands.is_etcdctl_portable) {
    cause.steps = Promotion(s, s.self.member, s.commands.etcdctl_of_others);
    cause.steps.back().place = StepPlace::On(NameOf(s.home->member));
    return cause;
  }
  cause.steps = Say("wait a few minutes for the distribution to promote it", Action::kWait);
  cause.note = {Heading("if it stays a learner, replace it")};
  Append(cause.note, s.commands.rejoin);
  return cause;
}

Detected HiddenLearner(const Situation& s) {
  const std::vector<std::uint64_t>& hidden = s.data.hidden_learners;
  if (hidden.empty() || !s.serves || s.home == nullptr) return {};
  const bool is_self = compat::Contains(hidden, s.self.member.id);
  const auto other = std::ranges::find_if(s.others, [&](const MemberState& state) {
    return compat::Contains(hidden, state.member.id);
  });
  if (!is_self && other == s.others.end()) return {};
  Cause cause{
      .severity = Severity::kDegraded,
      .summary = fmt::format("{} is listed as a voter, but it is a learner and does not vote.",
                             is_self ? s.name : NameOf(other->member)),
      .evidence =
          "the Raft configuration has it as a learner; `etcdctl member update` "
          "clears that flag in the member list only"};
  if (is_self) return WithRejoin(s, std::move(cause));
  cause.steps = DiagnoseOn(other->member);
  return cause;
}

Detected MemberUnreadable(const Situation& s) {
  const auto other =
      std::ranges::find_if(s.others, [](const MemberState& it) { return !it.fault.empty(); });
  const MemberState& state = other == s.others.end() ? s.self : *other;
  if (state.fault.empty()) return {};
  return Cause{.severity = Severity::kDegraded,
               .summary = fmt::format("etcd on {} {}.", NameOf(state.member), state.fault),
               .evidence = state.reads.is_no() ? "it served reads before, and no longer does" : "",
               .steps = DiagnoseOn(state.member)};
}

Detected MemberDown(const Situation& s) {
  if (!s.serves) return {};
  Members missing;
  for (const MemberState& other : s.others) {
    if (!DescribeAbsence(s, other).empty()) missing.push_back(other.member);
  }
  if (missing.empty()) return {};
  const std::size_t left = s.voters - std::min(CountVoters(missing), s.voters);
  const MemberState& first = s.StateOf(missing.front());
  Cause cause{
      .severity = Severity::kDegraded,
      .summary = fmt::format("etcd on {} works, but {} {} {}.", s.name,
                             left == s.voters ? "the learner" : "its cluster has lost redundancy:",
                             NameOf(first.member), DescribeAbsence(s, first)),
      .evidence = fmt::format("{} of {} {} available, and quorum requires {}", left,
                              Plural(s.voters, "# voting member", "# voting members"),
                              Plural(left, "is", "are"), s.voters / 2 + 1),
      .steps = DiagnoseOn(first.member)};
  if (first.reach < Reach::kDown && first.member.id != 0) {
    cause.note = RemovalOf(s, first.member,
                           fmt::format("if {} is lost for good, remove it", NameOf(first.member)));
  }
  return cause;
}

}  // namespace rescue::causes
