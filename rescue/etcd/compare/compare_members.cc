#include "rescue/etcd/compare/compare_members.h"

#include <numeric>
#include <ranges>

#include "rescue/etcd/compare/comparison_text.h"
#include "rescue/etcd/compare/log_match.h"

namespace rescue::etcd {
namespace {

using Numbers = std::vector<std::size_t>;

// The criteria within one history. An earlier one counts more, and the greater value is better.
struct CopyRank {
  bool can_be_kept = false;
  bool has_writes = false;
  bool is_member_or_needed = false;
  bool has_no_alarm = false;
  bool is_kept_current = false;
  bool is_repair_loss_known = false;
  std::uint64_t position_after_repair = 0;
  bool is_intact = false;
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  bool is_voter = false;
  std::uint64_t commit = 0;
  std::uint64_t consistent_index = 0;
  std::uint64_t revision = 0;

  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const CopyRank&) const = default;
};

// The same between histories, each of which is represented by its best copy.
struct HistoryRank {
  bool can_be_kept = false;
  bool has_writes = false;
  bool is_not_outvoted = false;
  bool has_no_alarm = false;
  std::ptrdiff_t histories_not_preferred = 0;  // to this one
  bool has_lossless_repair = false;
  bool serves = false;
  bool was_rescued = false;
  std::uint64_t writes_after_repair = 0;
  bool is_member = false;
  std::size_t members = 0;
  bool is_intact = false;
  bool is_readable = false;

  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const HistoryRank&) const = default;
};

// Whether `copy` differs from a serving member of its cluster, and is known to be the wrong one.
bool IsOutvotedBy(const Copy& copy, const Copy& other, const Parting& parting) {
  if (!other.serves || other.is_damaged() || other.is_outvoted) return false;
  return copy.is_outvoted ? parting.first.has_same_leader
                          : copy.is_damaged() && parting.only_differs && parting.has_common_past;
}

class Ranker {
 public:
  explicit Ranker(Comparison& comparison)
      : result_(comparison), copies_(comparison.survivors), all_(copies_.size()) {
    std::iota(all_.begin(), all_.end(), std::size_t{0});
  }

  RankingNotes Run() && {
    PartAll();
    std::vector<Numbers> histories = GroupByHistory();
    for (const Numbers& history : histories) {
      for (const std::size_t copy : history) standing(copy).position = PositionOf(copy, history);
      for (const std::size_t copy : history) standing(copy).base = FindBase(copy, history);
    }
    for (Numbers& history : histories) {
      std::ranges::sort(history);
      std::vector<CopyRank> ranks(copies_.size());
      for (const std::size_t copy : history) ranks[copy] = RankOfCopy(copy, history);
      std::ranges::stable_sort(history, std::greater(),
                               [&](std::size_t copy) { return ranks[copy]; });
    }
    OrderHistories(histories);
    return std::move(notes_);
  }

 private:
  Standing& standing(std::size_t copy) { return result_.standings[copy]; }
  const Standing& standing(std::size_t copy) const { return result_.standings[copy]; }
  const Parting& Between(std::size_t a, std::size_t b) const { return result_.Between(a, b); }

  void PartAll() {
    result_.standings.resize(copies_.size());
    for (const std::size_t a : all_) {
      standing(a).writes = CountWrites(copies_[a]);
      for (const std::size_t b : all_) {
        Parting parting;
        parting.relation = Relation::kOneHistory;
        if (a != b)
          parting = b < a ? Between(b, a).Reversed() : FindParting(copies_[a], copies_[b]);
        if (IsOutvotedBy(copies_[a], copies_[b], parting)) standing(a).is_outvoted = true;
        standing(a).partings.push_back(std::move(parting));
      }
    }
  }

  // A copy that is far behind, or has no WAL, may fit several histories. It joins the longest.
  std::vector<Numbers> GroupByHistory() const {
    Numbers order = all_;
    std::ranges::stable_sort(order, std::greater(), [&](std::size_t copy) {
      return std::pair(copies_[copy].cluster_id != 0, standing(copy).writes);
    });
    // Only some reports may show that it differs, and it must not draw the others to its side.
    std::ranges::stable_partition(order,
                                  [&](std::size_t copy) { return !standing(copy).is_outvoted; });
    std::vector<Numbers> histories;
    for (const std::size_t copy : order) {
      // The first copy of a history has all that the others have, so it settles what is unknown.
      const auto has_forked = [&](std::size_t other) {
        return Between(copy, other).relation == Relation::kForked;
      };
      const auto found = std::ranges::find_if(histories, [&](const Numbers& history) {
        return Between(copy, history.front()).is_one_history() &&
               std::ranges::none_of(history, has_forked);
      });
      (found == histories.end() ? histories.emplace_back() : *found).push_back(copy);
    }
    return histories;
  }

  std::uint64_t PositionOf(std::size_t number, const Numbers& history) const {
    const Copy& copy = copies_[number];
    std::uint64_t position = LastEntryOf(copy);
    // The term is unknown for a database that is ahead of its WAL, and for one of etcd 3.4.
    if (copy.last_term == 0 || position > copy.last_index) return position;
    for (const std::size_t i : history) {
      const Copy& other = copies_[i];
      if (other.last_term <= copy.last_term || LastEntryOf(other) == 0) continue;
      const std::uint64_t conflict = FirstConflict(copy, other).value_or(LastEntryOf(other));
      position = std::min(position, Excess(std::min(conflict, LastEntryOf(other)), 1));
    }
    return position;
  }

  std::optional<std::size_t> FindBase(std::size_t number, const Numbers& history) const {
    const Copy& copy = copies_[number];
    if (copy.damage.empty() || copy.repair_loss == 0U || !copy.is_log_intact ||
        copy.terms.empty()) {
      return std::nullopt;
    }
    std::optional<std::size_t> base;
    for (const std::size_t i : history) {
      const Copy& other = copies_[i];
      const bool connects = other.consistent_index + 1 >= copy.terms.front().first &&
                            standing(i).position < standing(number).position;
      if (!other.has_backend || !other.damage.empty() || !connects ||
          HasCorruptAlarm(other, copies_)) {
        continue;
      }
      if (!base || other.consistent_index > copies_[*base].consistent_index) base = i;
    }
    return base;
  }

  bool IsRepairLossKnown(std::size_t copy) const {
    return copies_[copy].damage.empty() || copies_[copy].repair_loss || standing(copy).base;
  }

  // Only a restore can use a removed member, so it is kept only for writes that no other copy has.
  bool IsRemovedInVain(std::size_t copy) const {
    return copies_[copy].removed && std::ranges::any_of(all_, [&](std::size_t other) {
             return result_.CanBeKept(other) && !copies_[other].removed &&
                    standing(other).writes >= standing(copy).writes;
           });
  }

  // Whether it is an intact voter that gets all writes of its history from the leader.
  bool IsKeptCurrent(std::size_t number, const Numbers& history) const {
    const Copy& copy = copies_[number];
    return copy.serves && !copy.is_damaged() && !copy.learner &&
           std::ranges::all_of(history, [&](std::size_t other) {
             return result_.Lost(number, other).is_contained();
           });
  }

  CopyRank RankOfCopy(std::size_t number, const Numbers& history) const {
    const Copy& copy = copies_[number];
    return {.can_be_kept = result_.CanBeKept(number),
            .has_writes = standing(number).writes > 0,
            .is_member_or_needed = !IsRemovedInVain(number),
            .has_no_alarm = !HasCorruptAlarm(copy, copies_),
            .is_kept_current = IsKeptCurrent(number, history),
            .is_repair_loss_known = IsRepairLossKnown(number),
            .position_after_repair = Excess(standing(number).position, result_.RepairLoss(number)),
            .is_intact = copy.damage.empty(),
            .last_term = copy.last_term,
            .last_index = copy.last_index,
            .is_voter = !copy.learner,
            .commit = copy.commit,
            .consistent_index = copy.consistent_index,
            .revision = copy.revision};
  }

  // Copies of one member count once.
  std::size_t CountMembers(const Numbers& history) const {
    std::set<std::uint64_t> members;
    for (const std::size_t copy : history) members.insert(copies_[copy].member_id);
    return members.size();
  }

  // Whether at least two members, and more than disagree, have this copy's hash.
  bool HasMajorityHash(std::size_t copy) const {
    Numbers same;
    Numbers different;
    for (const std::size_t other : all_) {
      const Fact agrees = HaveSameHash(copies_[copy], copies_[other]);
      if (!agrees.is_unknown()) (agrees.is_yes() ? same : different).push_back(other);
    }
    return CountMembers(same) >= 2 && CountMembers(same) > CountMembers(different);
  }

  // Hashes outrank alarms, because a corrupt leader raises alarms for the intact followers.
  Suspicion FindSuspicion(const Numbers& history, const std::vector<Numbers>& histories) const {
    const std::size_t copy = history.front();
    if (standing(copy).is_outvoted) return Suspicion::kOutvoted;
    Suspicion suspicion = Suspicion::kNone;
    for (const Numbers& rival : histories) {
      const Copy& witness = copies_[rival.front()];
      const Parting& parting = Between(copy, rival.front());
      if (!parting.differs || parting.is_explained) continue;
      if (parting.only_differs && HaveSameHash(copies_[copy], witness).is_no() &&
          HasMajorityHash(rival.front())) {
        return Suspicion::kOutvoted;
      }
      const auto& alarms = witness.corrupt_members;
      const auto& own_alarms = copies_[copy].corrupt_members;
      const std::uint64_t id = copies_[copy].member_id;
      if (id != 0 && CountMembers(rival) >= CountMembers(history) &&
          (compat::Contains(alarms, id) || compat::Contains(own_alarms, id)) &&
          !HasCorruptAlarm(witness, copies_)) {
        suspicion = Suspicion::kCorruptAlarm;
      }
    }
    return suspicion;
  }

  bool Serves(const Numbers& history) const {
    return std::ranges::any_of(history, [&](std::size_t copy) {
      return copies_[copy].serves && !SkipsWrites(copies_[copy]);
    });
  }

  bool IsServingMajority(Numbers history, const Numbers& rival) const {
    std::erase_if(history, [&](std::size_t copy) {
      return !copies_[copy].serves || copies_[copy].is_damaged();
    });
    return CountMembers(history) > CountMembers(rival);
  }

  // Only the member that was restored may show that, and not those that have joined it since.
  void ShareWithinHistories(const Numbers& one, const Numbers& other) {
    const auto share = [&](const Numbers& own, const Numbers& theirs) {
      OwnPart shared = {.serves = Serves(own)};
      for (const std::size_t a : own) {
        if (copies_[a].origin == LogOrigin::kRepair) return OwnPart{.serves = shared.serves};
        for (const std::size_t b : theirs) {
          shared.is_restore = shared.is_restore || Between(a, b).first.is_restore;
          shared.may_be_restore = shared.may_be_restore || Between(a, b).first.may_be_restore;
        }
      }
      return shared;
    };
    const auto take = [](const OwnPart& own, const OwnPart& theirs, OwnPart& part) {
      part.is_restore = own.is_restore && !theirs.is_restore;
      part.may_be_restore = own.is_restore || (own.may_be_restore && !theirs.is_restore);
      part.serves = own.serves;
    };
    const OwnPart first = share(one, other);
    const OwnPart second = share(other, one);
    for (const std::size_t a : one) {
      for (const std::size_t b : other) {
        Parting& parting = standing(a).partings[b];
        take(first, second, parting.first);
        take(second, first, parting.second);
        parting.first.is_serving_majority = IsServingMajority(one, other);
        parting.second.is_serving_majority = IsServingMajority(other, one);
        standing(b).partings[a] = parting.Reversed();
      }
    }
  }

  // Returns how many of the histories that could be kept are preferred to this one.
  std::ptrdiff_t CountBetter(const Numbers& history, const std::vector<Numbers>& histories) const {
    return std::ranges::count_if(histories, [&](const Numbers& rival) {
      const Parting& parting = Between(rival.front(), history.front());
      const bool is_outweighed_by_repair =
          result_.RepairLoss(rival.front()) > 0 && !parting.first.is_restore &&
          Excess(parting.first.total_writes, result_.RepairLoss(rival.front())) <=
              parting.second.total_writes;
      return IsCandidate(rival.front()) && IsListedFirst(parting) && !is_outweighed_by_repair;
    });
  }

  bool IsCandidate(std::size_t copy) const {
    return result_.CanBeKept(copy) && standing(copy).writes > 0 &&
           notes_.suspicions[copy] == Suspicion::kNone;
  }

  HistoryRank RankOfHistory(const Numbers& history, const std::vector<Numbers>& histories) const {
    const std::size_t best = history.front();
    return {.can_be_kept = result_.CanBeKept(best),
            .has_writes = standing(best).writes > 0,
            .is_not_outvoted = notes_.suspicions[best] != Suspicion::kOutvoted,
            .has_no_alarm = notes_.suspicions[best] != Suspicion::kCorruptAlarm,
            .histories_not_preferred = std::ssize(histories) - CountBetter(history, histories),
            .has_lossless_repair = IsRepairLossKnown(best) && result_.RepairLoss(best) == 0,
            .serves = Serves(history),
            .was_rescued = copies_[best].was_rescued,
            .writes_after_repair = Excess(standing(best).writes, result_.RepairLoss(best)),
            .is_member = !copies_[best].removed,
            .members = CountMembers(history),
            .is_intact = copies_[best].damage.empty(),
            .is_readable = copies_[best].unreadable.empty()};
  }

  void OrderHistories(std::vector<Numbers>& histories) {
    notes_.suspicions.resize(copies_.size());
    for (const Numbers& history : histories) {
      const Suspicion suspicion = FindSuspicion(history, histories);
      for (const std::size_t copy : history) notes_.suspicions[copy] = suspicion;
    }
    for (std::size_t i = 0; i < histories.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) ShareWithinHistories(histories[i], histories[j]);
    }
    std::vector<HistoryRank> ranks(copies_.size());
    for (const Numbers& history : histories)
      ranks[history.front()] = RankOfHistory(history, histories);
    const auto rank = [&](const Numbers& history) { return ranks[history.front()]; };
    // Labels break a tie, so that the order of the arguments does not matter.
    std::ranges::stable_sort(histories, {}, [&](const Numbers& history) -> const std::string& {
      return copies_[history.front()].label;
    });
    std::ranges::stable_sort(histories, std::greater(), rank);
    result_.needs_choice =
        std::ranges::any_of(histories | std::views::drop(1), [&](const Numbers& rival) {
          return IsCandidate(rival.front()) &&
                 NeedsChoice(Between(histories[0].front(), rival.front()));
        });
    notes_.is_tie = histories.size() > 1 && rank(histories[0]) == rank(histories[1]);
    for (std::size_t number = 0; number < histories.size(); ++number) {
      for (const std::size_t copy : histories[number]) {
        standing(copy).history = number;
        result_.ranking.push_back(copy);
      }
    }
  }

  Comparison& result_;
  const std::vector<Copy>& copies_;
  Numbers all_;
  RankingNotes notes_;
};

Status RefuseLoss(const Comparison& comparison) {
  const std::size_t kept = *comparison.recommended;
  const Copy& best = comparison.survivors[kept];
  // Beside a cluster that serves, only rejoin gives a copy up, and it can compare more.
  Numbers left_to_rejoin = comparison.ranking;
  std::erase_if(left_to_rejoin, [&](std::size_t copy) {
    return !best.serves || comparison.Verdict(kept, copy).certainty != Certainty::kUnknown;
  });
  const Cost cost = CostOfKeeping(comparison, kept, left_to_rejoin);
  if (cost.lost.empty()) return {};
  return Fail(
      ErrorKind::kRefused, "would-lose-writes",
      fmt::format("keeping {} loses {}", best.label, fmt::join(cost.lost, ", and ")),
      "keep the other copies: `etcd-rescue deleted --from` may be able to fetch keys from them");
}

}  // namespace

std::vector<std::size_t> Comparison::History(std::size_t number) const {
  Numbers history = ranking;
  std::erase_if(history, [&](std::size_t copy) { return standings[copy].history != number; });
  return history;
}

std::optional<CommonRevision> FindCommonRevision(const std::vector<Copy>& survivors) {
  std::optional<CommonRevision> common;
  std::size_t backends = 0;
  for (const auto& survivor : survivors) {
    if (!survivor.has_backend) continue;
    ++backends;
    if (!common) common = CommonRevision{survivor.revision, survivor.compact_revision};
    common->revision = std::min(common->revision, survivor.revision);
    common->compact_revision = std::max(common->compact_revision, survivor.compact_revision);
  }
  if (backends < 2 || common->compact_revision > common->revision) return std::nullopt;
  return common;
}

Comparison Compare(std::vector<Copy> copies) {
  Comparison comparison;
  comparison.survivors = std::move(copies);
  if (comparison.survivors.empty()) return comparison;
  comparison.common = FindCommonRevision(comparison.survivors);
  ExplainRanking(Ranker(comparison).Run(), comparison);
  return comparison;
}

Status Judge(const Comparison& comparison) {
  if (!comparison.divergence.empty()) {
    return Fail(ErrorKind::kDataDamaged, "survivors-diverge",
                "the survivors have diverged: " + comparison.divergence.front(),
                "keep the data that you do not recover: `etcd-rescue deleted --from` can fetch "
                "keys from it");
  }
  if (comparison.recommended) {
    const Copy& best = comparison.survivors[*comparison.recommended];
    const auto is_foreign = [&](const Copy& other) { return HaveOtherIds(best, other); };
    if (std::ranges::none_of(comparison.survivors, is_foreign)) return RefuseLoss(comparison);
    return Fail(ErrorKind::kRefused, "different-clusters",
                "the survivors belong to different clusters since the restore",
                "never start the old data again; `etcd-rescue rejoin` replaces it");
  }
  const std::string reason =
      comparison.reasons.empty() ? std::string("nothing to compare") : comparison.reasons.front();
  const bool damaged = std::none_of(comparison.survivors.begin(), comparison.survivors.end(),
                                    [](const auto& survivor) { return survivor.usable(); });
  return damaged ? Fail(ErrorKind::kDataDamaged, "no-survivor",
                        "cannot recommend a survivor: " + reason, "restore from a backup")
                 : Fail(ErrorKind::kRefused, "different-clusters",
                        "cannot recommend a survivor: " + reason,
                        "compare the survivors of one cluster at a time");
}

}  // namespace rescue::etcd
