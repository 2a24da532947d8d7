#include "rescue/etcd/compare/loss_text.h"

#include <ranges>

#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kGroupsShown = 4;
constexpr std::size_t kNamespacesShown = 3;

using GroupCounts = std::vector<std::pair<KeyGroup, std::uint64_t>>;

// Adds up the namespaces of each resource. Returns the largest first.
GroupCounts MergeGroups(const KeySet& keys, bool by_first_directory) {
  std::map<KeyGroup, std::uint64_t> merged;
  for (const auto& [group, count] : keys.groups) {
    std::string prefix = group.resource.empty() ? group.place : "";
    const std::size_t slash = prefix.find('/', 1);
    if (by_first_directory && slash != std::string::npos) prefix.resize(slash + 1);
    merged[{group.resource, std::move(prefix)}] += count;
  }
  GroupCounts counts(merged.begin(), merged.end());
  std::ranges::stable_sort(counts, std::greater(), &GroupCounts::value_type::second);
  return counts;
}

// " in shop", or nothing if none of the keys has a namespace.
std::string DescribeNamespaces(const KeySet& keys) {
  std::set<std::string> namespaces;
  std::uint64_t inside = 0;
  for (const auto& [group, count] : keys.groups) {
    if (group.resource.empty() || group.place.empty()) continue;
    namespaces.insert(group.place);
    inside += count;
  }
  if (inside == 0) return {};
  const std::string places = namespaces.size() > kNamespacesShown
                                 ? Plural(namespaces.size(), "# namespace", "# namespaces")
                                 : JoinWithAnd({namespaces.begin(), namespaces.end()});
  if (inside == keys.count) return " in " + places;
  return fmt::format(" ({} of the {} in {})", inside, keys.count, places);
}

std::string ListGroups(const KeySet& keys, const GroupCounts& groups) {
  std::vector<std::string> parts;
  std::uint64_t rest = keys.count;
  for (const auto& [group, count] : groups | std::views::take(kGroupsShown)) {
    parts.push_back(fmt::format("{} {}", count,
                                group.resource.empty()
                                    ? "under " + group.place
                                    : kubernetes::KindOfResource(group.resource, count != 1)));
    rest -= count;
  }
  if (rest > 0) parts.push_back(fmt::format("{} more", rest));
  return JoinWithAnd(parts) + DescribeNamespaces(keys);
}

// ", which m0 may have deleted"
std::string DescribeDoubt(const KeySet& keys, std::string_view kept, std::string_view verb) {
  if (keys.uncertain == 0) return {};
  return fmt::format(", {}which {} may have {}",
                     keys.certain() == 0 ? "" : fmt::format("{} of ", keys.uncertain), kept, verb);
}

}  // namespace

std::string DescribeKeys(const KeySet& keys, std::string_view qualifier) {
  GroupCounts groups = MergeGroups(keys, /*by_first_directory=*/false);
  if (groups.size() > kGroupsShown) groups = MergeGroups(keys, /*by_first_directory=*/true);
  const bool are_objects =
      std::ranges::none_of(groups, [](const auto& it) { return it.first.resource.empty(); });
  const std::string total = are_objects ? Plural(keys.count, "# object", "# objects")
                                        : Plural(keys.count, "# key", "# keys");
  std::erase_if(groups, [](const auto& it) { return it.first == KeyGroup(); });
  if (groups.empty()) return total + std::string(qualifier);
  if (!are_objects && groups[0].second == keys.count) {
    return fmt::format("{} under {}{}", total, groups[0].first.place, qualifier);
  }
  return fmt::format("{}{}: {}", total, qualifier, ListGroups(keys, groups));
}

std::string DescribeKinds(const KeySet& keys) {
  return ListGroups(keys, MergeGroups(keys, /*by_first_directory=*/false));
}

std::string DescribeMaybeDeleted(const OwnPart& part, std::string_view holder,
                                 std::string_view kept) {
  const std::string doubt = fmt::format(" that {} lacks, and may have deleted since", kept);
  return fmt::format("{} has {}", holder, DescribeKeys(part.keys->missing, doubt));
}

std::string Describe(const WriteCount& writes) {
  const auto counted = [](std::uint64_t count) { return Plural(count, "# write", "# writes"); };
  if (writes.none()) return "no writes";
  if (!writes.at_most) {
    return writes.at_least == 0 ? "an unknown number of writes"
                                : "at least " + counted(writes.at_least);
  }
  if (writes.at_least == *writes.at_most) return counted(writes.at_least);
  return writes.at_least == 0 ? "up to " + counted(*writes.at_most)
                              : fmt::format("{} to {}", writes.at_least, counted(*writes.at_most));
}

std::string DescribeLoss(const OwnPart& lost, std::string_view kept,
                         const std::vector<std::string>& holders) {
  const std::string names = JoinWithAnd(raftlog::SortedByName(holders, std::identity()));
  const std::string only = holders.empty() ? ""
                                           : fmt::format(" that only {} {}", names,
                                                         Plural(holders.size(), "has", "have"));
  const std::string on = holders.empty() ? "" : " on " + names;
  if (!lost.keys) {
    return lost.is_contained() ? "nothing" : Describe(lost.writes) + only;
  }
  const KeyLoss& keys = *lost.keys;
  std::vector<std::string> parts;
  if (keys.missing.count > 0) {
    parts.push_back(DescribeKeys(keys.missing, only) +
                    DescribeDoubt(keys.missing, kept, "deleted"));
  }
  if (keys.changed.count > 0) {
    parts.push_back("changes to " + DescribeKeys(keys.changed, on) +
                    DescribeDoubt(keys.changed, kept, "replaced"));
  }
  if (keys.revived.count > 0) parts.push_back("the deletion of " + DescribeKeys(keys.revived, on));
  if (lost.counts_deleted()) {
    parts.push_back(DescribeKeys(keys.deleted, fmt::format(" that {} has deleted", kept)));
  }
  if (lost.has_own_users) parts.push_back("changes to users, roles or authentication" + on);
  if (!parts.empty()) {
    const bool is_complete = lost.is_contained() ? !keys.may_hide_deletions : keys.is_complete;
    return fmt::format("{}{}", is_complete ? "" : "at least ", fmt::join(parts, "; and "));
  }
  if (lost.is_contained()) return "nothing";
  if (!keys.is_complete) return Describe(lost.writes) + only;
  if (keys.heartbeats == 0)
    return fmt::format("no {}{}", keys.is_kubernetes ? "object" : "key", on);
  return (keys.is_kubernetes ? "no object, only heartbeats and events"
                             : "only keys with a short lease") +
         on;
}

std::string DescribeChoice(std::string_view kept, const OwnPart& lost) {
  const std::string loss = DescribeLoss(lost, kept);
  if (!lost.may_be_restore) return fmt::format("keeping {} loses {}", kept, loss);
  return fmt::format("keeping {} {}{}", kept,
                     lost.is_restore ? "undoes the restore" : "may undo a restore",
                     lost.is_contained() && !lost.counts_deleted() ? "" : ", and loses " + loss);
}

std::string DescribeBothChoices(const Parting& parting, std::string_view first,
                                std::string_view second) {
  if (!parting.first.keys && !parting.second.keys && !parting.has_common_past) {
    const auto total = [](const OwnPart& part) {
      return Describe(WriteCount{part.total_writes, part.total_writes});
    };
    return fmt::format("{} has {}, and {} has {}", first, total(parting.first), second,
                       total(parting.second));
  }
  return fmt::format("{}. K{}", DescribeChoice(first, parting.second),
                     DescribeChoice(second, parting.first).substr(1));
}

std::vector<std::string> ListLostKeys(const OwnPart& lost) {
  std::vector<std::string> lines;
  const auto add = [&](const KeySet& keys, std::string_view state, std::string_view doubt) {
    for (const LostKey& key : keys.names) {
      lines.push_back(
          fmt::format("{}: {}{}", state, Printable(key.name, 1000), key.is_uncertain ? doubt : ""));
    }
    if (keys.names.size() < keys.count) {
      lines.push_back(fmt::format("{}: {} more", state, keys.count - keys.names.size()));
    }
  };
  if (!lost.keys) return lines;
  add(lost.keys->missing, "lost", " (may have been deleted)");
  add(lost.keys->changed, "differs", " (may have been replaced)");
  add(lost.keys->revived, "comes back", "");
  if (lost.counts_deleted()) add(lost.keys->deleted, "stays deleted", "");
  return lines;
}

}  // namespace rescue::etcd
