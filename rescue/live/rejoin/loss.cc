#include "rescue/live/rejoin/loss.h"

#include "rescue/etcd/compare/preference.h"

namespace rescue::rejoin {
namespace {

bool HasFurtherKeys(const Loss& found, const Loss& stated) {
  if (found.verdict().lost_objects > stated.verdict().lost_objects) return true;
  const std::vector<std::string> names = stated.lost_keys();
  if (names.size() < stated.verdict().lost_objects) return false;
  const std::set<std::string_view> known(names.begin(), names.end());
  return !std::ranges::all_of(found.lost_keys(),
                              [&](const auto& key) { return known.contains(key); });
}

}  // namespace

std::vector<std::string> Loss::lost_keys() const {
  std::vector<std::string> names;
  if (verdict().lost_objects == 0) return names;
  const etcd::KeyLoss lost = keys();
  for (const etcd::KeySet* set : {&lost.missing, &lost.changed, &lost.revived}) {
    for (const etcd::LostKey& key : set->names) names.push_back(key.name);
  }
  return names;
}

std::uint64_t Loss::unproven() const {
  return keys().unproven + (verdict().lost_objects > 0 ? 0 : keys().changed.count);
}

bool Loss::follows_restore() const {
  return parting.second.may_be_restore && !parting.first.may_be_restore && !parting.first.serves;
}

bool Loss::is_better_copy() const {
  if (is_beyond_repair || follows_restore() || (is_corrupt && parting.first.has_same_leader))
    return false;
  // What the cluster may have deleted or replaced is no proof, even where it needs consent.
  const etcd::Parting known = etcd::WithLossInWal(parting, evidence);
  const bool has_only_doubts = known.has_common_past && keys().any() && keys().certain() == 0;
  if (has_only_doubts && !parting.first.may_be_restore) return false;
  // A request that is only in the WAL may have failed, so its count alone proves nothing.
  const bool has_own_writes = parting.first.writes.at_least > 0 || verdict().lost_objects > 0 ||
                              parting.second.total_writes == 0;
  const bool is_readable_restore = parting.first.may_be_restore && known.first.keys;
  return (has_own_writes || is_readable_restore) && etcd::MayBeBetterThanCluster(parting, evidence);
}

bool Loss::is_redundant() const {
  return verdict().certainty == etcd::Certainty::kNone && !needs_consent() && gap.empty() &&
         unproven() == 0 && keys().heartbeats == 0 &&
         (parting.first.writes.none() || keys().deleted.count == 0);
}

Loss WeighLoss(const etcd::Copy& member, const etcd::Copy& cluster, bool has_same_ids) {
  Loss loss = {.parting = etcd::FindParting(member, cluster), .is_corrupt = member.is_damaged()};
  if (member.keys) {
    loss.compared = member.keys->CountLiveKeys();
    loss.gap = member.keys->gap;
  } else if (!etcd::HaveSameHash(member, cluster).is_yes()) {
    loss.gap = "the database cannot be read";
  }
  // An etcd that finds no database creates an empty one, which its WAL does not continue.
  const bool lacks_database = !loss.gap.empty() && (!member.keys || member.keys->is_corrupt ||
                                                    member.is_log_intact || member.revision <= 1);
  loss.evidence = {
      .was_examined = true, .lacks_database = lacks_database, .has_same_ids = has_same_ids};
  return loss;
}

bool ExceedsConsent(const Loss& found, const Loss& stated, bool accepts_further_writes) {
  const bool is_new = found.is_better_copy() && !stated.is_better_copy();
  const bool has_cluster_nothing =
      etcd::JudgeLoss(found.parting.Reversed()).certainty == etcd::Certainty::kNone;
  if (is_new && (!accepts_further_writes || has_cluster_nothing)) return true;
  if (!found.needs_consent() || accepts_further_writes) return false;
  if (!stated.needs_consent()) return true;
  if (found.verdict().may_hide_loss && !stated.verdict().may_hide_loss) return true;
  return HasFurtherKeys(found, stated) || found.keys().newest > stated.keys().newest;
}

std::string DescribeLoss(const Loss& loss) {
  if (loss.verdict().may_hide_loss && !loss.keys().any()) {
    return "any writes that only this member has: " + loss.gap;
  }
  const etcd::OwnPart member = loss.own();
  std::string text = etcd::DescribeLoss(member, "the cluster");
  if (!member.may_be_restore) return text;
  return fmt::format("{} restore of this member{}", member.is_restore ? "the" : "what may be a",
                     loss.verdict().certainty != etcd::Certainty::kNone ? ", and " + text : "");
}

std::string DescribeOtherChoice(const Loss& loss) {
  return etcd::DescribeChoice("this member", loss.parting.second);
}

Error RefuseLoss(const Loss& loss, Steps to_keep) {
  Error error(ErrorKind::kRefused, "would-lose-writes",
              "cannot rejoin without consent: it loses " + DescribeLoss(loss),
              "check that this is the member to replace, then add --accept-loss. The old data is "
              "kept, and `etcd-rescue deleted --from` can fetch keys from it");
  if (loss.follows_restore()) {
    error.hint =
        "the cluster seems to have been restored from a backup. To complete the restore, run this "
        "command in a terminal without --yes, or add --accept-loss (the old data is kept)";
  }
  if (loss.verdict().is_only_in_wal) {
    error.hint =
        "those writes are only in this member's WAL. To keep them, repair this member with a "
        "backup; otherwise add --accept-loss (the old data is kept)";
  }
  if (!loss.is_better_copy()) return error;
  error.hint =
      "this member may be the one to keep: `etcd-rescue diagnose` and `etcd-rescue compare` show "
      "how. Add --accept-loss only if you want the cluster's state instead (the old data is kept)";
  error.steps = std::move(to_keep);
  return error;
}

}  // namespace rescue::rejoin
