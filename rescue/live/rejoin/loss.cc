#include "rescue/live/rejoin/loss.h"

#include <ranges>

namespace rescue::rejoin {
namespace {

constexpr std::size_t kKeysShown = 3;

// Only whether two samples are equal matters to the comparison.
void TakeAsSamples(const LostWrites& keys, etcd::Copy& member, etcd::Copy& cluster) {
  member.samples.clear();
  cluster.samples.clear();
  if (keys.shared_revision != 0) {
    member.samples[keys.shared_revision] = cluster.samples[keys.shared_revision] = 0;
  }
  if (keys.different_revision != 0) {
    member.samples[keys.different_revision] = 1;
    cluster.samples[keys.different_revision] = 2;
  }
}

bool HasFurtherKeys(const LostWrites& found, const LostWrites& stated) {
  if (found.count > stated.count) return true;
  if (stated.keys.size() < stated.count) return false;
  const std::set<std::string_view> known(stated.keys.begin(), stated.keys.end());
  return !std::ranges::all_of(found.keys, [&](const auto& key) { return known.contains(key); });
}

}  // namespace

Loss WeighLoss(etcd::Copy member, etcd::Copy cluster, LostWrites keys) {
  constexpr std::size_t kMember = 0;
  constexpr std::size_t kCluster = 1;
  TakeAsSamples(keys, member, cluster);
  const etcd::Comparison comparison = etcd::Compare({std::move(member), std::move(cluster)});
  Loss loss = {.keys = std::move(keys),
               .only_member = comparison.Lost(kCluster, kMember),
               .only_cluster = comparison.Lost(kMember, kCluster)};
  // A request that is only in the WAL may have failed, so its count alone proves nothing.
  const bool has_own_writes = loss.only_member.at_least > 0 || loss.keys.any() ||
                              comparison.standings[kCluster].writes == 0;
  loss.is_ahead = has_own_writes && comparison.HasMoreWrites(kMember, kCluster);
  return loss;
}

bool ExceedsConsent(const Loss& found, const Loss& stated, bool accepts_further_writes) {
  if (found.is_ahead && !stated.is_ahead) return true;
  if (!found.needs_consent() || accepts_further_writes) return false;
  if (found.keys.gap_may_hide_loss && !stated.keys.gap_may_hide_loss) return true;
  const auto& most = stated.only_member.at_most;
  return HasFurtherKeys(found.keys, stated.keys) || (most && found.only_member.at_least > *most);
}

std::string CountOfKeys(std::uint64_t count) {
  return fmt::format("{} key{}", count, count == 1 ? "" : "s");
}

std::string DescribeLoss(const Loss& loss) {
  const LostWrites& lost = loss.keys;
  if (!lost.any()) return "this member holds writes that the cluster lacks";
  if (lost.count == 0) return "this member may hold writes that the cluster lacks: " + lost.gap;
  std::vector<std::string> names;
  for (const std::string& key : lost.keys | std::views::take(kKeysShown)) {
    names.push_back(Printable(key, 100));
  }
  if (lost.count > names.size()) names.emplace_back("...");
  return fmt::format("this member holds writes to {}{} that the cluster lacks{}: {}",
                     lost.gap.empty() ? "" : "at least ", CountOfKeys(lost.count),
                     lost.is_uncertain ? " or has replaced or deleted since" : "",
                     fmt::join(names, ", "));
}

std::string DescribeBothSides(const Loss& loss) {
  return fmt::format("since they parted, this member has {} and the cluster has {}",
                     etcd::Describe(loss.only_member), etcd::Describe(loss.only_cluster));
}

Error RefuseLoss(const Loss& loss, const std::string& diagnose) {
  Error error(ErrorKind::kRefused, "would-lose-writes",
              fmt::format("cannot rejoin: {}; {}", DescribeLoss(loss), DescribeBothSides(loss)),
              "check that this is the member to replace, copy the keys you need with "
              "`etcd-rescue keys`, then add --accept-loss (the old data is kept)");
  if (!loss.is_better_copy()) return error;
  error.hint =
      "this member has more writes than the cluster, so keep its data: `etcd-rescue diagnose` and "
      "`etcd-rescue compare` show how. Add --accept-loss only if you want the cluster's state "
      "instead (the old data is kept)";
  error.steps = {{.command = diagnose, .action = Action::kDiagnose}};
  return error;
}

}  // namespace rescue::rejoin
