// Causes in which a better copy than this member's data is at hand, and an interrupted rejoin, whose
// phase the data shows.
#include "rescue/advice/causes/detectors.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

// Beside a copy of this age, a backup is probably newer.
constexpr std::chrono::days kStaleCopyAge{7};

std::string DescribeAge(const OtherCopy& copy) {
  return copy.age ? fmt::format("was last written {} ago", FormatAge(*copy.age))
                  : "is of unknown age";
}

Steps WhileStopped(const Situation& s, const Steps& moves) {
  Steps steps = ConfirmedStop(s);
  Append(steps, moves);
  steps.push_back(OwnCommand(s, Action::kDiagnose));
  return steps;
}

// These commands ask for no consent, so their heading states the loss.
Steps PutBack(const Situation& s, const BetterLocalCopy& better) {
  Steps steps = WhileStopped(s, better.copy->put_back);
  if (better.loss.empty()) return steps;
  steps.insert(steps.begin(), Heading("put it back, which loses " + better.loss));
  return steps;
}

bool NeedsDataFromBeforeRejoin(const Situation& s) {
  return s.IsRejoinUnfinished() && s.better_copy && s.better_copy->copy->is_from_rejoin;
}

// After an interrupted rejoin the old data is needed only if the cluster does not come back.
Cause UnlessClusterReturns(const Situation& s, Cause cause, Steps steps) {
  if (!OnRunningMachines(s).empty()) {
    cause.steps = std::move(steps);
    return cause;
  }
  const Members others = Joined({s.stopped, s.unreachable, s.not_asked});
  cause.question = others.empty() ? "are all other members lost for good?" : AskWhetherOff(others);
  cause.if_yes = std::move(steps);
  cause.steps = others.empty() ? Say("run `etcd-rescue diagnose` on another member", Action::kLook)
                               : DiagnoseOn(others.front());
  return cause;
}

// A rescue that has not been started has taken no write, so taking it back loses nothing.
Cause WithUndo(const Situation& s, const Members& returned, Cause cause) {
  // A restored cluster has another ID, so the old members never hear of their removal.
  cause.note =
      Say(compat::Contains(s.foreign, returned.front())
              ? fmt::format("to keep the restored data instead, stop {} before you start it",
                            NamesOf(returned))
              : fmt::format("do not start this data: it would make {} exit", NamesOf(returned)));
  cause.steps = s.commands.stop;
  cause.steps.push_back(OwnCommand(s, Action::kUndo));
  cause.steps.push_back(OwnCommand(s, Action::kDiagnose));
  return cause;
}

}  // namespace

Steps NoteGivenUpCopy(const Situation& s) {
  if (s.better_copy || s.data.state == DataState::kUnknown || !LacksUsableData(s)) return {};
  const OtherCopy* newest = nullptr;
  for (const OtherCopy& copy : s.copies) {
    if (!copy.is_given_up || copy.is_partial || !copy.data.usable()) continue;
    if (newest == nullptr || copy.age < newest->age) newest = &copy;
  }
  if (newest == nullptr || newest == FindBaseCopy(s)) return {};
  if (s.home != nullptr && !Weigh(newest->data, *s.home).has_more.is_yes()) return {};
  return Say(fmt::format(
      "{} was given up earlier, and {}. Use it as the backup only if no other backup and no "
      "other member has newer data",
      newest->data.label, DescribeAge(*newest)));
}

Detected BetterCopy(const Situation& s) {
  const std::optional<BetterLocalCopy>& better = s.better_copy;
  if (!better || NeedsDataFromBeforeRejoin(s)) return {};
  const std::string& label = better->copy->data.label;
  Cause cause{
      .summary = fmt::format("{} has better data in a directory that was set aside.", s.name),
      .evidence = better->balance};
  const bool has_lost_data = better->lineage.has_lost_data();
  if (has_lost_data) {
    cause.summary = etcd::Describe(better->lineage, "etcd on " + s.name) + ".";
    cause.note = Say(fmt::format("if that was meant, move {} to another place", label));
  }
  if (better->copy->put_back.empty()) {
    cause.steps = Say(fmt::format("mount the disk, and swap {} with member/", label));
    return cause;
  }
  cause.steps = PutBack(s, *better);
  std::string rival = better->rival;
  if (better->copy->age > kStaleCopyAge) {
    cause.details = {"it " + DescribeAge(*better->copy) + ", and lacks all later writes"};
    if (rival.empty() && LacksUsableData(s)) rival = "the data of a backup or another member";
  }
  if (better->copy->is_untrusted) {
    cause.details.emplace_back("a user other than root and etcd's could have written it");
    if (rival.empty()) rival = "the current data";
  }
  if (rival.empty()) return cause;
  cause.note.clear();
  if (!has_lost_data) {
    cause.summary = fmt::format(
        "{} has other data in a directory that was set aside, and only one can be kept.", s.name);
  }
  if (better->lineage.is_in_doubt() && !s.data.corruption.any()) {
    cause.details.push_back(etcd::Describe(better->lineage, "this member"));
  }
  cause.question = fmt::format("do you want the data in {} instead of {}?", label, rival);
  cause.if_yes = std::exchange(
      cause.steps, Say(fmt::format("to keep {}, move {} to another place", rival, label)));
  return cause;
}

Detected UnfinishedRejoin(const Situation& s) {
  if (!s.IsRejoinUnfinished()) return {};
  Cause cause{.summary = fmt::format("An earlier rejoin of {} has not finished.", s.name),
              .evidence = s.access.has_rejoin_guard
                              ? "it has not finished moving the old data aside"
                          : s.has_data() ? "the new member is still a learner"
                                         : "the new member has not received any data"};
  if (s.home != nullptr && !NeedsDataFromBeforeRejoin(s)) return WithRejoin(s, std::move(cause));
  if (!s.access.remove_guard.empty()) {
    return UnlessClusterReturns(s, std::move(cause), WhileStopped(s, s.access.remove_guard));
  }
  if (!NeedsDataFromBeforeRejoin(s)) return WithRecovery(s, std::move(cause));
  cause.details = {s.better_copy->balance};
  if (const OtherCopy& copy = *s.better_copy->copy; copy.age > kStaleCopyAge)
    cause.details.push_back("that data " + DescribeAge(copy) + ", so a backup may be newer");
  OfferReplacement(s, "to give that data up instead, finish the rejoin", cause);
  return UnlessClusterReturns(s, std::move(cause), PutBack(s, *s.better_copy));
}

Detected RemovedMemberReturned(const Situation& s) {
  if (!s.data.can_undo || s.process.is_running) return {};
  Members newer;
  Members unknown;
  std::string balance;
  for (const MemberState& other : s.others) {
    const bool is_up = other.reach > Reach::kDown || compat::Contains(s.stopped, other.member);
    if (!s.WasRemovedByRescue(other) || !is_up) continue;
    const Balance& weighed = s.WeighAgainst(other);
    if (s.data.summary.replaced_cluster) {
      // Our own restore stands, unless the old cluster has gone on with a quorum of its own.
      if (other.reach != Reach::kHasLeader || weighed.parting.second.total_writes == 0) continue;
      return WithComparison(
          s,
          {.summary = fmt::format("{} was restored, but its old cluster is still running.", s.name),
           .evidence = weighed.text});
    }
    // Without a leader, a member does not apply the last writes that it has acknowledged.
    const bool may_have_tail = other.reach != Reach::kHasLeader && weighed.has_more.is_no() &&
                               other.cluster_id == s.data.cluster_id;
    if (weighed.has_fewer.is_yes() || may_have_tail) {
      newer.push_back(other.member);
      if (balance.empty()) balance = weighed.text;
    } else if (weighed.has_fewer.is_unknown() && other.reach != Reach::kHasLeader) {
      unknown.push_back(other.member);
    }
  }
  const Members& returned = newer.empty() ? unknown : newer;
  if (returned.empty()) return {};
  Cause cause{
      .summary = fmt::format("{}, which the rescue of {} has removed, {} back.", NamesOf(returned),
                             s.name, Plural(returned.size(), "is", "are")),
      .evidence = balance};
  if (!newer.empty()) return WithUndo(s, newer, std::move(cause));
  if (s.home != nullptr) return {};
  cause = WithComparison(s, std::move(cause));
  cause.evidence = fmt::format("{} may have newer writes, and undo still works here",
                               Plural(returned.size(), "it", "they"));
  cause.note =
      Say("if compare has chosen this member already, follow the steps that apply printed");
  return cause;
}

}  // namespace rescue::causes
