#include "rescue/etcd/compare/ways_out.h"

#include "rescue/etcd/compare/loss_text.h"

namespace rescue::etcd {
namespace {

// Whether the first copy is proven to have writes that the second lacks.
bool IsProvenAhead(const Parting& parting) {
  const OwnPart& own = parting.first;
  if (own.writes.none() || own.only_lags) return false;
  return own.writes.at_least > 0 || (own.keys && own.keys->certain() > 0);
}

WayOut WayByRepair(const OwnRepair& repair, std::span<const OtherSource> sources) {
  WayOut way{.loses_own_writes = !repair.loss.empty(),
             .lacks_saved_writes = repair.has_gaps,
             .has_gaps = repair.has_gaps};
  std::vector<std::string> losses;
  if (way.loses_own_writes) losses.push_back(repair.loss);
  for (const OtherSource& source : sources) {
    const bool is_ahead = source.parting && IsProvenAhead(source.parting->Reversed());
    if (is_ahead)
      losses.push_back(DescribeLoss(source.parting->second, "this member", {source.label}));
    if (is_ahead) way.lacks_saved_writes = true;
  }
  way.loss = losses.empty() ? "nothing" : fmt::format("{}", fmt::join(losses, "; and "));
  return way;
}

WayOut WayFrom(const OtherSource& source) {
  const std::optional<Parting>& parting = source.parting;
  const bool is_ahead = parting && IsProvenAhead(*parting);
  WayOut way{.kind = source.is_member ? WayOut::Kind::kRepairOnBase : WayOut::Kind::kRestore,
             .source = source.label,
             .loss = source.loss.empty() ? "nothing" : source.loss,
             .loses_own_writes = !source.loss.empty(),
             .gives_up_objects = !source.replays_wal &&
                                 (source.is_superseded || (is_ahead && parting->first.matters())),
             .lacks_saved_writes = source.is_superseded,
             .is_related = source.replays_wal || (parting && parting->has_common_past)};
  if (is_ahead || (!parting && source.later_requests > 0)) {
    way.is_member_ahead = Fact::Yes();
  } else if (!way.loses_own_writes && source.later_requests == 0) {
    way.is_member_ahead = Fact::No();
  }
  return way;
}

}  // namespace

std::string_view Name(WayOut::Kind kind) {
  return WordFor(kind, {"repair", "repair-on-base", "restore", "merge"});
}

std::vector<WayOut> ListWaysOut(const std::optional<OwnRepair>& repair,
                                std::span<const OtherSource> sources) {
  std::vector<WayOut> ways;
  for (const OtherSource& source : sources) {
    if (!source.merge) continue;
    WayOut& way = ways.emplace_back(WayByRepair(*source.merge, sources));
    way.kind = WayOut::Kind::kMerge;
    way.source = source.label;
    way.supplied = source.merge->supplied;
  }
  if (repair) ways.push_back(WayByRepair(*repair, sources));
  std::ranges::transform(sources, std::back_inserter(ways), WayFrom);
  std::ranges::stable_sort(ways, {}, [](const WayOut& way) {
    return std::tuple(way.gives_up_objects, way.lacks_saved_writes, way.loses_own_writes);
  });
  return ways;
}

}  // namespace rescue::etcd
