#include "rescue/advice/causes/local_copies.h"

#include "rescue/advice/causes/names.h"

namespace rescue::causes {
namespace {

// This member's data is the first of the comparison, and `others` follow in their order.
etcd::Comparison CompareWithOwn(const Observations& seen,
                                const std::vector<const OtherCopy*>& others) {
  std::vector<etcd::Copy> copies = {OwnCopy(seen)};
  for (const OtherCopy* other : others) copies.push_back(other->data);
  return etcd::Compare(std::move(copies));
}

}  // namespace

etcd::Copy OwnCopy(const Observations& seen) {
  etcd::Copy own = seen.data.summary;
  own.label = "the current data";
  own.is_beyond_repair = seen.data.repair.is_possible.is_no();
  if (seen.data.state == DataState::kUnknown) own.unreadable = "it cannot be read";
  return own;
}

std::string DescribeBalance(const etcd::Comparison& comparison, std::size_t own,
                            std::size_t other) {
  const std::string& label = comparison.survivors[other].label;
  const std::string& own_label = comparison.survivors[own].label;
  const std::string theirs = etcd::Describe(comparison.Lost(own, other));
  if (comparison.standings[own].writes == 0) {
    return fmt::format("{} has {}, and {} has none", label, theirs, own_label);
  }
  return fmt::format("since they parted, {} has {}, and {} has {}", label, theirs, own_label,
                     etcd::Describe(comparison.Lost(other, own)));
}

Balance Weigh(etcd::Copy own, const MemberState& other) {
  if (!other.revision || !own.unreadable.empty()) return {};
  // The end of a WAL may never have been committed. Without a database, it is all there is.
  const bool is_same_cluster = other.cluster_id == own.cluster_id && other.member.id != 0;
  if (own.revision > 1 && is_same_cluster) own.unapplied_writes = 0;
  const std::string name = NameOf(other.member);
  const etcd::Comparison pair = etcd::Compare(
      {std::move(own), etcd::CopyAtRevision(name, *other.revision, other.cluster_id)});
  const auto total = [&](std::size_t copy) {
    const std::uint64_t writes = pair.standings[copy].writes;
    return etcd::Describe(etcd::WriteCount{writes, writes});
  };
  return {.has_more = Fact::Observed(pair.HasMoreWrites(0, 1)),
          .has_fewer = Fact::Observed(pair.HasMoreWrites(1, 0)),
          .text = fmt::format("this disk has {}, and {} has {}", total(0), name, total(1))};
}

std::optional<BetterLocalCopy> FindBetterCopy(const Observations& seen, bool serves,
                                              bool is_rejoin_unfinished, const MemberState* home) {
  if (seen.copies.empty() || seen.data.state == DataState::kUnknown) return std::nullopt;
  const bool has_nothing = seen.data.state == DataState::kEmpty || !seen.data.summary.usable() ||
                           seen.data.repair.is_possible.is_no();
  std::vector<const OtherCopy*> candidates;
  for (const OtherCopy& copy : seen.copies) {
    const bool is_needed_again =
        !serves && (has_nothing || (is_rejoin_unfinished && copy.is_from_rejoin));
    if (copy.is_other_member || copy.is_partial || (copy.is_given_up && !is_needed_again)) continue;
    if (!serves && home != nullptr && !Weigh(copy.data, *home).has_more.is_yes()) continue;
    candidates.push_back(&copy);
  }
  if (candidates.empty()) return std::nullopt;
  const etcd::Comparison all = CompareWithOwn(seen, candidates);
  const std::size_t best = all.ranking.front();
  const etcd::Copy& data = all.survivors[best];
  if (best == 0 || !data.usable() || data.is_beyond_repair || all.standings[best].writes == 0) {
    return std::nullopt;
  }
  const bool loses_by_repair = all.survivors[0].repair_loss.value_or(0) > 0;
  if (!has_nothing && !loses_by_repair && !all.HasMoreWrites(best, 0)) return std::nullopt;
  // A cluster that works on an earlier state of that copy was restored to it on purpose.
  const etcd::WriteCount& own_writes = all.Lost(best, 0);
  if (serves && own_writes.at_most != all.standings[0].writes) return std::nullopt;
  std::string balance = DescribeBalance(all, 0, best);
  if (!serves && home != nullptr) {
    balance = fmt::format("{}: {}", data.label, Weigh(data, *home).text);
  }
  return BetterLocalCopy{candidates[best - 1], all.standings[best].writes,
                         has_nothing ? etcd::WriteCount() : own_writes, std::move(balance)};
}

const OtherCopy* FindBaseCopy(const Observations& seen) {
  if (seen.copies.empty() || !seen.data.corruption.any() ||
      seen.data.repair.is_possible.is_unknown()) {
    return nullptr;
  }
  std::vector<const OtherCopy*> candidates;
  for (const OtherCopy& copy : seen.copies) {
    if (!copy.is_partial) candidates.push_back(&copy);
  }
  const auto base = CompareWithOwn(seen, candidates).standings[0].base;
  return base ? candidates[*base - 1] : nullptr;
}

}  // namespace rescue::causes
