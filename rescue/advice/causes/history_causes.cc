// Causes in which members that should share one history do not.
#include "rescue/advice/causes/detectors.h"

namespace rescue::causes {
namespace {

std::string DescribeList(const raftlog::Member& owner, const Members& list) {
  return fmt::format("{} lists {}", NameOf(owner),
                     list.size() == 1 ? "only itself" : NamesOf(list));
}

// The cure on a member that is in the right cluster, while `other` is not.
Cause WithStray(const Situation& s, const MemberState& other, Cause cause) {
  cause.severity = Severity::kDegraded;
  // If neither cluster expects the other's members, or both work, either may be the one to keep.
  const bool is_open = other.reach == Reach::kHasLeader && s.serves &&
                       (other.member.id == 0 || CountVoters(other.members) > 1 ||
                        s.WeighAgainst(other).has_fewer.is_yes());
  if (is_open) {
    AddBalance(s, other, cause);
    return WithComparison(s, std::move(cause));
  }
  cause.steps = DiagnoseOn(other.member);
  const bool has_more_there = s.WeighAgainst(other).has_fewer.is_yes();
  if (has_more_there) AddBalance(s, other, cause);
  if (s.serves && !has_more_there && !ClientUrlOf(s.self.member).empty()) {
    cause.note = RejoinSteps({{.sentence = "if diagnose finds no other member there",
                               .command = RescueCommand("rejoin"),
                               .place = StepPlace::On(NameOf(other.member)),
                               .action = Action::kRejoin}},
                             &s.self.member);
  }
  return cause;
}

Cause DescribeDivergence(const Situation& s, const Members& different) {
  Cause cause{.summary = fmt::format("The data of {} has diverged from that of {}.", s.name,
                                     NamesOf(different))};
  const MemberState& other = s.StateOf(different.front());
  for (const auto& [behind, ahead] : {std::pair(&s.self, &other), std::pair(&other, &s.self)}) {
    if (!LacksRevisionOf(*behind, *ahead)) continue;
    cause.evidence =
        fmt::format("{} has caught up with the Raft log, but lacks revision {}, which {} has",
                    NameOf(behind->member), *behind->lacked_revision, NameOf(ahead->member));
    return cause;
  }
  cause.evidence = fmt::format(
      "their hashes differ at revision {}, so each may have writes that the other lacks",
      s.self.hash->revision);
  return cause;
}

// The cure on a member that agrees with the majority. Under a NOSPACE alarm, the minority cannot
// rejoin yet. It must not take part in the compaction either, which would erase its own history.
Cause WithDivergedMinority(const Situation& s, const Members& same, const Members& different,
                           Cause cause) {
  const std::size_t remaining = CountVoters(same) + CountVoters({s.self.member});
  // A distribution replaces its members itself, and a CORRUPT alarm blocks the compaction.
  const bool has_cure = compat::Contains(s.commands.rejoin, Action::kRejoin, &Step::action) &&
                        s.data.alarms.corrupt.empty();
  if (!s.serves || !s.data.alarms.no_space || !has_cure || 2 * remaining <= s.voters) {
    cause.steps = DiagnoseOn(different.front());
    return cause;
  }
  cause.note = Say("a diverged member can rejoin only after the others have freed space");
  cause.steps = Say("stop etcd on " + NamesOf(different), Action::kStop);
  Append(cause.steps, s.commands.free_quota);
  for (const raftlog::Member& member : different) {
    cause.steps.push_back({.command = RescueCommand("rejoin"),
                           .place = StepPlace::On(NameOf(member)),
                           .action = Action::kRejoin});
  }
  return cause;
}

// A running member does not show whether it was restored from a backup or repaired from stale data.
// Its report does, so the comparison stays the next step, and the restored cluster keeps running.
Cause WithRestoredCluster(const Situation& s, const MemberState& restored, Cause cause) {
  cause = WithComparison(s, std::move(cause));
  cause.note = RejoinSteps(s.commands.rejoin, &restored.member);
  const std::string advice =
      fmt::format("if {} was restored on purpose, replace this member", NameOf(restored.member));
  if (cause.note.size() == 1 && cause.note.front().action == Action::kRejoin) {
    cause.note.front().sentence = advice;
    cause.note.front().is_one_line = true;
  } else {
    cause.note = Say(advice + " instead of starting it");
  }
  return cause;
}

// etcd has compared the hashes itself, when it started.
Detected FailedCorruptionCheck(const Situation& s) {
  if (s.responds() || !s.DiedOf("members-diverged")) return {};
  return WithRepair(s, {.summary = s.Failing("") + ": its data differs from that of its peers."});
}

// Without a leader anywhere, nothing has refused a member with another history yet.
Detected DiffersFromWaitingMember(const Situation& s) {
  Members different = s.waiting;
  std::erase_if(different, [&](const raftlog::Member& member) {
    return !HaveSameData(s.self, s.StateOf(member)).is_no();
  });
  if (different.empty()) return FailedCorruptionCheck(s);
  return WithComparison(
      s, {.summary = fmt::format("The data of {} has diverged from that of {}.", s.name,
                                 NamesOf(different)),
          .evidence = fmt::format("their hashes differ at revision {}, so starting this member "
                                  "would mix two histories",
                                  s.self.hash->revision)});
}

}  // namespace

Detected ClonedMember(const Situation& s) {
  if (!s.has_data() || s.self.member.id == 0) return {};
  // Members that have merely swapped their addresses keep their names.
  const bool is_renamed =
      !s.configuration.name.empty() && s.configuration.name != s.self.member.name;
  const auto original = std::ranges::find_if(s.others, [&](const MemberState& other) {
    const raftlog::Member* const entry = FindByAddress(other.members, other.member);
    return other.member.id == s.self.member.id ||
           (is_renamed && other.cluster_id == s.data.cluster_id && entry != nullptr &&
            entry->id == s.self.member.id && other.member.name == s.self.member.name);
  });
  if (original == s.others.end()) return {};
  const std::string owner = NameOf(original->member);
  Cause cause{
      .summary = fmt::format("This data belongs to {}, and must not be started here.", owner),
      .evidence = fmt::format("its WAL has the ID {} of the member at {}",
                              raftlog::FormatMemberId(s.self.member.id),
                              Printable(original->member.peer_urls.front(), 100))};
  if (s.home != nullptr && original->reach == Reach::kHasLeader) {
    return WithRejoin(s, std::move(cause));
  }
  cause.note = Say(fmt::format(
      "if {0} has no data, move this directory there; otherwise {1} until {0} has a leader", owner,
      s.process.is_running ? "stop etcd here" : "keep etcd stopped here"));
  // While the copy runs, its owner takes it for another member.
  if (s.process.is_running) cause.steps = s.commands.stop;
  Append(cause.steps, DiagnoseOn(original->member));
  return cause;
}

Detected ClusterSplit(const Situation& s) {
  // A member that was bootstrapped again looks like a cluster that has removed this one.
  const bool is_left_out = s.home != nullptr && !s.serves && !s.data.is_removed &&
                           compat::Contains(s.leading, s.home->member) &&
                           !s.home->members.empty() && !s.IsListedBy(*s.home) &&
                           s.WeighAgainst(*s.home).has_more.is_yes();
  if (s.split.empty() && !is_left_out) return {};
  const bool is_stray = is_left_out || compat::Contains(s.split, s.home->member);
  const MemberState& other = is_stray ? *s.home : s.StateOf(s.split.front());
  const Members& separate = s.split.empty() ? s.leading : s.split;
  Cause cause{
      .summary = fmt::format("{} {} as a separate cluster, with the same cluster ID as {}.",
                             NamesOf(separate), Plural(separate.size(), "runs", "run"), s.name),
      .evidence = DescribeList(other.member, other.members)};
  if (!is_stray) return WithStray(s, other, std::move(cause));
  if (!s.split.empty()) {
    cause.summary =
        fmt::format("etcd on {} has a cluster of its own, with the same cluster ID as {}.", s.name,
                    NamesOf(separate));
  }
  if (s.serves && !s.IsListedBy(other)) {
    AddBalance(s, other, cause);
    return WithComparison(s, std::move(cause));
  }
  // A member exits for good as soon as a peer tells it that it was removed.
  if (!s.process.is_running && !s.split.empty()) {
    cause.note = Say("this data must not be started: it can make the other members exit");
  }
  return WithRejoin(s, std::move(cause));
}

Detected ClusterIdMismatch(const Situation& s) {
  if (s.foreign.empty()) return {};
  const bool is_outsider = s.home != nullptr && compat::Contains(s.foreign, s.home->member);
  const MemberState& other =
      is_outsider ? *s.home
                  : s.StateOf(std::ranges::max(s.foreign, {}, [&](const raftlog::Member& member) {
                      return s.StateOf(member).reach;
                    }));
  Cause cause{
      .summary =
          fmt::format("etcd on {} is in a different cluster than {}.", s.name, NamesOf(s.foreign)),
      .evidence = fmt::format("cluster ID mismatch: {} has {}, and {} has {}", s.name,
                              raftlog::FormatMemberId(s.data.cluster_id), NameOf(other.member),
                              raftlog::FormatMemberId(other.cluster_id))};
  if (is_outsider) return WithRejoin(s, std::move(cause));
  if (s.serves || s.home != nullptr) return WithStray(s, other, std::move(cause));
  if (!s.LacksQuorum().is_no()) {
    cause.summary = fmt::format("etcd on {} has no quorum: it is in a different cluster than {}.",
                                s.name, NamesOf(s.foreign));
  } else if (other.reach != Reach::kHasLeader) {
    return WithStray(s, other, std::move(cause));
  }
  if (other.reach == Reach::kHasLeader && s.WeighAgainst(other).parting.second.may_be_restore) {
    return WithRestoredCluster(s, other, std::move(cause));
  }
  // Starting this member could bring up a second cluster beside the one that serves.
  return WithComparison(s, std::move(cause));
}

Detected MembersDiverged(const Situation& s) {
  if (!s.has_data()) return {};
  if (s.home == nullptr) return DiffersFromWaitingMember(s);
  if (!compat::Contains(s.leading, s.home->member)) return FailedCorruptionCheck(s);
  Members same;
  Members different;
  for (const raftlog::Member& member : s.leading) {
    const Fact is_same = HaveSameData(s.self, s.StateOf(member));
    if (is_same.is_yes()) same.push_back(member);
    if (is_same.is_no()) different.push_back(member);
  }
  const bool is_in_majority = !different.empty() && same.size() + 1 > different.size();
  // The leader may be the one that has diverged, so this comes before the comparison with it.
  if (is_in_majority)
    return WithDivergedMinority(s, same, different, DescribeDivergence(s, different));
  const Balance& balance = s.WeighAgainst(*s.home);
  const etcd::Parting& parting = balance.parting;
  if (balance.has_forked() && parting.second.may_be_restore && !s.serves) {
    Cause cause{
        .summary =
            fmt::format("{} seems to have data from before a restore of its cluster.", s.name),
        .evidence = "it must not run on that data, which could overwrite the restored cluster"};
    if (!balance.has_more.is_yes()) return WithRejoin(s, std::move(cause));
    AddBalance(s, *s.home, cause);
    return WithRestoredCluster(s, *s.home, std::move(cause));
  }
  if (balance.has_forked() && !parting.only_differs && !parting.first.may_be_restore &&
      balance.has_more.is_yes()) {
    return WithRejoin(
        s, {.summary = fmt::format("{} has writes that its cluster lacks.", s.name),
            .evidence = "the other members were emptied or rolled back, and serve older data"});
  }
  // The cause of a corrupt or removed member says more.
  if (different.empty() && balance.has_forked() && !s.serves && !s.data.corruption.any() &&
      compat::Contains(s.home->members, s.self.member.id, &raftlog::Member::id)) {
    return WithRejoin(
        s, {.summary = fmt::format("The data of {} has diverged from that of its cluster.", s.name),
            .evidence = "their histories have forked, so it must not run on that data"});
  }
  if (different.empty()) return FailedCorruptionCheck(s);
  Cause cause = DescribeDivergence(s, different);
  const MemberState& first = s.StateOf(different.front());
  const auto agree =
      static_cast<std::size_t>(std::ranges::count_if(different, [&](const raftlog::Member& member) {
        return HaveSameData(first, s.StateOf(member)).is_yes();
      }));
  const bool is_outvoted = agree > same.size() + 1 && !HaveSameData(s.self, *s.home).is_yes();
  return is_outvoted || (!s.serves && same.empty()) ? WithRejoin(s, std::move(cause))
                                                    : WithComparison(s, std::move(cause));
}

}  // namespace rescue::causes
