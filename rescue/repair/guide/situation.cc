#include "rescue/repair/guide/situation.h"

#include "rescue/advice/causes/names.h"
#include "rescue/repair/guide/proposal_text.h"

namespace rescue::guide {
namespace {

bool IsReadOnlyDisk(const Situation& situation, const Place& place) {
  const disk::FoundDisk* const disk = DiskAt(situation, place.disk);
  return disk != nullptr && disk->read_only;
}

// Returns "the newest copy" or "the oldest copy" if the comparison has shown that, or else nothing.
std::string_view AgeAmongCopies(const Situation& situation, const Place& place) {
  const Assessment& assessment = situation.assessment;
  const auto find = [&](const std::string& path) {
    return std::ranges::find(assessment.cluster, path,
                             [&](std::size_t i) { return situation.examined[i].place.disk; });
  };
  const auto own = find(place.disk);
  bool is_newest = true;
  bool is_oldest = true;
  for (const disk::FoundDisk* const copy : CopiesOf(situation, place)) {
    const auto other = find(copy->path);
    if (own == assessment.cluster.end() || other == assessment.cluster.end()) return {};
    const bool is_ahead = !WritesOnlyOn(assessment, *own, *other).is_contained();
    const bool is_behind = !WritesOnlyOn(assessment, *other, *own).is_contained();
    is_newest = is_newest && is_ahead && !is_behind;
    is_oldest = is_oldest && is_behind && !is_ahead;
  }
  return is_newest ? "the newest copy" : is_oldest ? "the oldest copy" : "";
}

std::string NotCompared(std::string_view name, std::string_view reason) {
  return fmt::format("{} was not compared ({}), and may have newer data", name, reason);
}

std::vector<Alternative> ListClusters(const Situation& situation) {
  std::vector<Alternative> clusters;
  std::set<std::uint64_t> offered;
  for (std::size_t i = 0; i < situation.examined.size(); ++i) {
    const Examined& one = situation.examined[i];
    const std::uint64_t id = one.data.cluster_id;
    if (!one.has_data() || (id != 0 && !offered.insert(id).second)) continue;
    Alternative& cluster = clusters.emplace_back();
    cluster.label =
        fmt::format("the cluster of {} on {}", causes::NameOf(one.member), one.place.Name());
    cluster.preference.cluster = i;
  }
  return clusters;
}

}  // namespace

std::vector<Alternative> ListAlternatives(const Situation& situation) {
  const Verdict verdict = situation.assessment.verdict;
  if (verdict == Verdict::kSeveralClusters) return ListClusters(situation);
  std::vector<Alternative> all;
  for (const etcd::Choice& choice : situation.assessment.choices) {
    all.push_back(
        {choice.text, situation.examined[choice.kept].data.last_change, situation.preference});
    all.back().preference.kept = choice.kept;
  }
  const auto add_repair = [&](std::size_t disk) {
    const std::optional<Proposal>& proposal = situation.examined[disk].proposal;
    if (!proposal) return;
    all.push_back({DescribeRepair(*proposal), "", situation.preference});
    all.back().preference.disk = disk;
  };
  if (verdict == Verdict::kStartMajority) add_repair(situation.assessment.chosen);
  if (situation.preference.disk) return all;
  const bool has_locked_disk = FindLockedDisk(situation) != nullptr;
  if (verdict == Verdict::kRepair && has_locked_disk) add_repair(situation.assessment.chosen);
  const std::vector<std::size_t> targets = RestoreTargets(situation);
  if (verdict == Verdict::kNoData && (targets.size() > 1 || has_locked_disk))
    std::ranges::for_each(targets, add_repair);
  return all;
}

bool CanStartAsItIs(const Situation& situation) {
  const Examined& chosen = situation.chosen();
  return chosen.restores_better_backup() &&
         (!situation.assessment.majority.empty() || (chosen.data.alone && chosen.is_intact()));
}

std::vector<std::size_t> RestoreTargets(const Situation& situation) {
  std::vector<std::size_t> targets;
  for (std::size_t i = 0; i < situation.examined.size(); ++i) {
    const Examined& one = situation.examined[i];
    if (!one.is_locked() && !one.is_interrupted()) targets.push_back(i);
  }
  std::ranges::stable_partition(targets,
                                [&](std::size_t i) { return situation.examined[i].is_empty(); });
  return targets;
}

std::vector<RefusedWay> ListRefusedWays(const Situation& situation) {
  const Assessment& assessment = situation.assessment;
  if (assessment.verdict == Verdict::kSeveralClusters ||
      assessment.verdict == Verdict::kInterrupted)
    return {};
  std::vector<RefusedWay> refused = situation.chosen().refused;
  for (const std::size_t i : assessment.cluster) {
    if (i == assessment.chosen || !situation.chosen().has_data() ||
        WritesOnlyOn(assessment, i, assessment.chosen).is_contained())
      continue;
    for (const RefusedWay& way : situation.examined[i].refused) {
      if (!compat::Contains(refused, way.source, &RefusedWay::source)) refused.push_back(way);
    }
  }
  std::ranges::stable_partition(refused, &RefusedWay::needs_master_secret);
  return refused;
}

bool NeedsMasterSecret(const Situation& situation) {
  // A majority that has every write is better than any repair.
  if (situation.assessment.verdict == Verdict::kStartMajority && WeighStart(situation).lost.empty())
    return false;
  return std::ranges::any_of(ListRefusedWays(situation), &RefusedWay::needs_master_secret);
}

const disk::FoundDisk* DiskAt(const Situation& situation, const std::string& path) {
  const auto disk = std::ranges::find(situation.disks, path, &disk::FoundDisk::path);
  return disk == situation.disks.end() ? nullptr : &*disk;
}

std::vector<Place> WritableFirst(const Situation& situation, std::vector<Place> places) {
  std::ranges::stable_partition(
      places, [&](const Place& place) { return !IsReadOnlyDisk(situation, place); });
  return places;
}

std::string IdentifyDisk(const disk::FoundDisk& disk) {
  if (!disk.serial.empty()) {
    return fmt::format("{}{}serial {}", disk.slot, disk.slot.empty() ? "" : ", ", disk.serial);
  }
  return disk.slot.empty() ? "UUID " + disk.inside.uuid : disk.slot;
}

std::string WithIdentity(const Situation& situation, const std::string& name, const Place& place) {
  const disk::FoundDisk* const disk = DiskAt(situation, place.disk);
  if (disk == nullptr) return name;
  std::vector<std::string> twins;
  for (const disk::FoundDisk* const copy : CopiesOf(situation, place)) {
    if (IdentifyDisk(*copy) == IdentifyDisk(*disk)) twins.push_back(copy->path);
  }
  if (twins.empty()) return fmt::format("{} ({})", name, IdentifyDisk(*disk));
  const std::string_view age = AgeAmongCopies(situation, place);
  return fmt::format("{} ({}{}{}not {} with the same UUID)", name,
                     name == disk->path ? "" : disk->path + ", ", age, age.empty() ? "" : ", ",
                     JoinWithAnd(twins, " or "));
}

std::vector<const disk::FoundDisk*> CopiesOf(const Situation& situation, const Place& place) {
  std::vector<const disk::FoundDisk*> copies;
  const disk::FoundDisk* const disk = DiskAt(situation, place.disk);
  if (disk == nullptr || disk->inside.uuid.empty()) return copies;
  for (const disk::FoundDisk& other : situation.disks) {
    if (&other != disk && other.is_candidate && other.inside.uuid == disk->inside.uuid) {
      copies.push_back(&other);
    }
  }
  return copies;
}

std::vector<Line> ReadOnlyLines(const Situation& situation) {
  const Place& place = situation.chosen().place;
  if (!IsReadOnlyDisk(situation, place)) return {};
  return {Text(place.Name() + " is read-only, so it cannot be changed.", Style::kBad),
          Text("Attach it again as read-write, or attach a writable copy. Then scan again.")};
}

std::string DescribePlace(const Situation& situation, const Place& place) {
  return WithIdentity(situation, place.Name(), place);
}

std::vector<etcd::Copy> UnreadDisks(const Situation& situation) {
  std::vector<etcd::Copy> unread;
  for (const disk::FoundDisk& disk : situation.disks) {
    if (disk.is_candidate || disk.in_use || !session::MayHoldEtcd(disk)) continue;
    if (disk.inside.kind != disk::ContentKind::kLuks2) continue;
    unread.push_back(etcd::UnreadableCopy(disk.path, "it cannot be opened"));
  }
  for (std::size_t i = 0; i < situation.examined.size(); ++i) {
    const Examined& other = situation.examined[i];
    if (i == situation.assessment.chosen || other.has_data() || other.is_empty()) continue;
    if (situation.chosen().ignored.contains(other.place.disk)) continue;
    const disk::FoundDisk* const disk = DiskAt(situation, other.place.disk);
    if (disk != nullptr && !session::MayHoldEtcd(*disk)) continue;
    unread.push_back(session::UnreadablePlace(other.place.Name(),
                                              other.status ? Error() : other.status.error()));
  }
  if (situation.has_new_devices) {
    unread.push_back(etcd::UnreadableCopy("a new disk", "it was attached after the scan"));
  }
  return unread;
}

const Examined* FindLockedDisk(const Situation& situation) {
  const std::vector<etcd::Copy> unread = UnreadDisks(situation);
  const auto found = std::ranges::find_if(situation.examined, [&](const Examined& one) {
    return one.is_locked() && compat::Contains(unread, one.place.Name(), &etcd::Copy::label);
  });
  return found == situation.examined.end() ? nullptr : &*found;
}

std::vector<std::string> SetAside(const Situation& situation) {
  std::vector<std::string> lines;
  lines.reserve(situation.unmarked.size());
  for (const std::string& name : situation.unmarked)
    lines.push_back(NotCompared(name, "not marked"));
  for (std::size_t i = 0; i < situation.examined.size(); ++i) {
    const Examined& other = situation.examined[i];
    if (!other.has_data() || compat::Contains(situation.assessment.cluster, i)) continue;
    lines.push_back(other.place.Name() + " belongs to another cluster, and stays as it is");
  }
  // Two disks are not open at once for that, so only the newest backup of each is named.
  for (const Examined& other : situation.examined) {
    std::vector<FoundBackup> unread = other.backups;
    std::erase_if(unread, [&](const FoundBackup& backup) {
      return compat::Contains(situation.chosen().backups, backup);
    });
    if (unread.empty()) continue;
    lines.push_back(NotCompared(
        "the backup " + Printable(std::ranges::max(unread, {}, &FoundBackup::made).From("")),
        "it is on another member's disk"));
  }
  for (const auto& [path, reason] : situation.chosen().ignored) {
    if (reason != session::Ignored::kNeverJoined) lines.push_back(Describe(reason, path));
  }
  return lines;
}

std::vector<std::string> LeftOut(const Situation& situation) {
  std::vector<std::string> lines = SetAside(situation);
  for (const etcd::Copy& copy : UnreadDisks(situation)) {
    lines.push_back(NotCompared(copy.label, copy.unreadable));
  }
  return lines;
}

etcd::Cost CostBeside(const Situation& situation, const session::Outcome& outcome) {
  // With its own WAL on top of the backup, the member keeps its position.
  const bool keeps_wal = outcome.plan && outcome.plan->wal.carried_entries > 0;
  return CostOnOtherDisks(situation.examined, situation.assessment, UnreadDisks(situation),
                          keeps_wal ? std::nullopt : outcome.backup);
}

CostOfStart WeighStart(const Situation& situation) {
  const Assessment& assessment = situation.assessment;
  const Examined& chosen = situation.chosen();
  CostOfStart cost = {assessment.verdict == Verdict::kStartMajority
                          ? assessment.cost
                          : CostOnOtherDisks(situation.examined, assessment, {}, {})};
  const bool are_disks_given_up =
      situation.preference.kept || chosen.data.was_rescued || chosen.data.replaced_cluster;
  cost.needs_consent =
      chosen.has_better_backup() ||
      (!are_disks_given_up && !(cost.lost.empty() && UnreadDisks(situation).empty()));
  std::ranges::move(LossesInBackups(chosen, {}), std::back_inserter(cost.lost));
  for (const std::size_t i : assessment.cluster) {
    const auto& diagnosis = situation.examined[i].look.diagnosis;
    if (!diagnosis || !diagnosis->has_better_copy()) continue;
    cost.lost.push_back("the better data that was set aside on " +
                        situation.examined[i].place.Name());
    cost.needs_consent = true;
  }
  return cost;
}

std::string DescribeBetterCopy(const Situation& situation) {
  for (const etcd::WayOut& way : situation.chosen().ways) {
    if (way.is_foreign || !way.lineage.has_lost_data()) continue;
    return fmt::format("{}; {}", etcd::Describe(way.lineage, "this member"),
                       etcd::DescribeWitness(*way.parting, Printable(way.source)));
  }
  return "another disk, a directory or a backup may have data that this member lacks";
}

// The disks come first, so that no backup changes what their members are called.
std::vector<std::set<std::string>> NamesByCluster(const Situation& situation,
                                                  const std::optional<Proposal>& proposal) {
  std::vector<std::set<std::string>> clusters;
  const auto add = [&](std::initializer_list<session::MemberList> lists) {
    std::set<std::string>& names = clusters.emplace_back();
    for (const session::MemberList& members : lists) {
      for (const raftlog::Member& member : members) names.insert(member.name);
    }
  };
  for (const Examined& one : situation.examined) {
    add({{one.member}, one.others, one.known_to_node, one.look.missing_before});
  }
  for (const Examined& one : situation.examined) {
    for (const FoundBackup& backup : one.backups) add({backup.members});
  }
  for (const FoundBackup& backup : situation.backups) add({backup.members});
  if (proposal) {
    const etcd::Plan& plan = *proposal->outcome.plan;
    add({{plan.cluster.survivor}, plan.cluster.removed});
  }
  return clusters;
}

}  // namespace rescue::guide
