#include "rescue/repair/guide/situation_text.h"

#include "rescue/advice/causes/names.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/guide/result_text.h"
#include "rescue/repair/report/next_steps.h"

namespace rescue::guide {
namespace {

// ---- the table of members ----

struct TableRow {
  std::array<std::string, 3> cells;
  Style style = Style::kPlain;
};

std::string ShortPath(const std::string& path) {
  constexpr std::size_t kLongest = 16;
  return path.size() <= kLongest ? path : "..." + path.substr(path.size() - kLongest + 3);
}

std::string DescribeState(const Situation& situation, std::size_t position) {
  const Examined& one = situation.examined[position];
  const Assessment& assessment = situation.assessment;
  if (one.has_never_joined()) return "never joined; ignored";
  if (one.is_locked()) return "locked";
  if (one.is_interrupted()) return "rescue interrupted";
  if (one.is_empty()) return "no etcd data";
  if (!one.has_data()) return "cannot be read";
  if (assessment.verdict == Verdict::kSeveralClusters) {
    return "cluster " + Hex16(one.data.cluster_id).substr(0, 8);
  }
  if (!compat::Contains(assessment.cluster, position)) return "another cluster";
  const char* const state = one.data.removed ? "removed" : one.is_intact() ? "intact" : "corrupt";
  const bool is_comparable = situation.chosen().has_data() && !situation.chosen().is_interrupted();
  if (position == assessment.chosen || !is_comparable) return state;
  const etcd::OwnPart& ahead = WritesOnlyOn(assessment, position, assessment.chosen);
  const etcd::OwnPart& behind = WritesOnlyOn(assessment, assessment.chosen, position);
  if (ahead.is_contained() && behind.is_contained()) return state;
  if (!ahead.is_contained() && !behind.is_contained()) return fmt::format("{}, diverged", state);
  const etcd::WriteCount& lead = ahead.is_contained() ? behind.writes : ahead.writes;
  const char* const direction = ahead.is_contained() ? "behind" : "ahead";
  return lead.at_most ? fmt::format("{}, {} {}", state, Describe(lead), direction)
                      : fmt::format("{}, may be {}", state, direction);
}

void SayCopies(const Situation& situation, Description& description) {
  std::set<std::string> named;
  for (const Examined& one : situation.examined) {
    std::vector<std::string> paths = {one.place.disk};
    for (const auto* const copy : CopiesOf(situation, one.place)) paths.push_back(copy->path);
    if (paths.size() == 1 || named.contains(one.place.disk)) continue;
    named.insert(paths.begin(), paths.end());
    description.Say(JoinWithAnd(paths) + " are copies of one disk.");
  }
}

void SayMembers(const Situation& situation, Description& description) {
  if (std::ranges::none_of(situation.examined, &Examined::has_data) &&
      situation.examined.size() < 2)
    return;
  std::vector<TableRow> rows = {{{"Member", "Seen on", "State"}, Style::kLabel}};
  const ShortNames names(NamesByCluster(situation, std::nullopt));
  const auto name_of = [&](const raftlog::Member& member) {
    return member.name.empty() && member.peer_urls.empty() ? "unknown"
                                                           : names.In(causes::NameOf(member));
  };
  const auto add_disk = [&](std::size_t i) {
    const Examined& one = situation.examined[i];
    const raftlog::Member configured{0, one.configured_name, {}, {}};
    rows.push_back({{one.has_never_joined() ? "replacement"
                                            : name_of(one.is_empty() ? configured : one.member),
                     ShortPath(one.place.Name()), DescribeState(situation, i)},
                    one.has_data() && !one.is_intact() ? Style::kWarn : Style::kPlain});
  };
  add_disk(situation.assessment.chosen);
  for (std::size_t i = 0; i < situation.examined.size(); ++i) {
    if (i != situation.assessment.chosen) add_disk(i);
  }
  const auto& silent = situation.chosen().look.members.not_responding;
  // The steps for a quorum need the room, and name the members that were not seen.
  const bool has_steps = situation.assessment.verdict == Verdict::kStartMajority;
  for (const raftlog::Member& member : situation.assessment.unseen) {
    if (has_steps && situation.assessment.voters > 3) break;
    if (!member.name.empty() &&
        compat::Contains(situation.examined, member.name, &Examined::configured_name))
      continue;
    const bool is_silent = compat::Contains(silent, member.id, &raftlog::Member::id);
    rows.push_back({{name_of(member), "not seen", is_silent ? "does not respond" : "unknown"}});
  }
  // After the heading and the chosen disk, the members come in the order of the later screens.
  std::ranges::stable_sort(std::span(rows).subspan(2), {},
                           [](const TableRow& row) { return std::string_view(row.cells.front()); });
  std::array<std::size_t, 2> widths{};
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < widths.size(); ++i)
      widths[i] = std::max(widths[i], row.cells[i].size());
  }
  for (const auto& [row, style] : rows) {
    description.Say(
        fmt::format("{:<{}}   {:<{}}   {}", row[0], widths[0], row[1], widths[1], row[2]), style);
  }
  SayCopies(situation, description);
  if (!has_steps) description.Say("");
}

// ---- what is wrong ----

// Returns null if the diagnosis only says that no etcd runs on a disk that was attached here.
const causes::Cause* FindCause(const Examined& examined) {
  if (!examined.look.diagnosis) return nullptr;
  const causes::Cause& first = examined.look.diagnosis->first();
  if (!examined.place.is_disk()) return &first;
  return first.severity == causes::Severity::kOutage && first.code != "stopped" ? &first : nullptr;
}

std::string DescribeQuorum(const Situation& situation) {
  const std::size_t voters = situation.assessment.voters;
  const Examined& chosen = situation.chosen();
  if (situation.preference.disk || situation.preference.kept) {
    return fmt::format("You chose the data on {}.", chosen.place.Name());
  }
  if (CanStartAsItIs(situation)) return "etcd can start from this data, but a backup has more.";
  if (chosen.proposal->outcome.plan->nothing_to_do()) {
    return "etcd's data needs no repair, but the node cannot run from the disk as it is.";
  }
  if (voters < 2) return "etcd cannot serve from this data until it is repaired.";
  if (situation.assessment.cluster.size() > 1) {
    const auto intact = std::ranges::count_if(situation.assessment.cluster, [&](std::size_t i) {
      return situation.examined[i].is_intact();
    });
    return fmt::format(
        "Too few members are {} for quorum, and {} has the best data.",
        2 * static_cast<std::size_t>(intact) > voters ? "up to date" : "intact",
        chosen.place.is_disk() ? chosen.place.Name() : causes::NameOf(chosen.member));
  }
  return fmt::format("Only 1 of {} is here, and etcd needs {} for quorum.",
                     Plural(voters, "# member", "# members"), voters / 2 + 1);
}

void SayCure(const causes::Cause& cause, Description& description) {
  if (!cause.evidence.empty()) description.Say(Capitalized(cause.evidence) + ".");
  for (const Steps& steps : {cause.note, cause.steps}) {
    if (steps.empty()) continue;
    description.Say("");
    description.Say(StepLines({steps}));
  }
}

std::string DescribeRefusal(const RefusedWay& way) {
  const std::string name = Printable(way.source.name());
  if (way.needs_master_secret()) {
    return fmt::format(
        "More data can be recovered with {}, but a secret that was sealed without a PIN may not "
        "use it.",
        name);
  }
  return fmt::format(
      "{}: {}.",
      way.source.is_own_data()
          ? "The recommended repair was refused"
          : name + (way.source.merges() ? " cannot be merged" : " cannot be restored"),
      ForPeople(way.reason).message);
}

// ---- a majority, which is the last answer, and so has the steps ----

// "cp-0 (LUN 1) and cp-2 (LUN 2)"
std::string NodesToStart(const Situation& situation) {
  std::vector<std::string> nodes;
  for (const std::size_t i : situation.assessment.majority) {
    const Examined& one = situation.examined[i];
    nodes.push_back(WithIdentity(situation, causes::NameOf(one.member), one.place));
  }
  return JoinWithAnd(raftlog::SortedByName(std::move(nodes), std::identity()));
}

// A member that stays in the list keeps a new one from being added.
Steps RemoveMissingMembers(const Situation& situation) {
  std::vector<raftlog::Member> missing = raftlog::SortedByName(situation.chosen().others);
  std::erase_if(missing, [&](const raftlog::Member& member) {
    return std::ranges::any_of(situation.assessment.majority, [&](std::size_t i) {
      return IsSameMember(situation.examined[i].member, member);
    });
  });
  if (missing.empty()) return {};
  return {
      {.sentence = fmt::format("if {} {} lost, remove {} from etcd's member list before you add "
                               "a node",
                               causes::NamesOf(missing), Plural(missing.size(), "is", "are"),
                               Plural(missing.size(), "it", "them"))}};
}

std::vector<Steps> StepsToQuorum(const Situation& situation) {
  const Examined& chosen = situation.chosen();
  const bool is_disk = chosen.place.is_disk();
  std::vector<Steps> items = {
      {{.sentence =
            (is_disk ? "return the disks, and start " : "start ") + NodesToStart(situation)}},
      is_disk ? procedures::AfterNodesStart(
                    chosen.look.host, chosen.look.supervision.starts_at_boot, chosen.member.name)
              : Steps(),
      RemoveMissingMembers(situation)};
  std::erase(items, Steps());
  return items;
}

// The first warning if there is one, and otherwise the verdict that all disks share.
std::vector<Line> BootLinesOfQuorum(const Situation& situation) {
  std::vector<Line> verdict;
  for (const std::size_t i : situation.assessment.majority) {
    std::vector<Line> lines = BootLines(situation.examined[i].look);
    if (!lines.empty() && lines.front().style == Style::kBad) return lines;
    if (verdict.empty()) verdict = std::move(lines);
  }
  return verdict;
}

// `verdict` is green only if every disk was compared, and nothing is lost.
void SayStart(const Situation& situation, std::string verdict, Description& description) {
  const CostOfStart cost = WeighStart(situation);
  const bool is_lossless = cost.lost.empty() && UnreadDisks(situation).empty();
  description.Say(std::move(verdict), is_lossless ? Style::kGood : Style::kStrong);
  for (const std::string& lost : cost.lost)
    description.Say(Labelled("Lost", lost, cost.needs_consent ? Style::kBad : Style::kWarn));
  for (const std::string& note : WithoutOptions(cost.notes))
    description.Say(Labelled("Note", note));
}

void SayQuorum(const Situation& situation, Description& description) {
  const Assessment& assessment = situation.assessment;
  const CostOfStart cost = WeighStart(situation);
  const std::string quorum =
      fmt::format("{} of {} are a quorum", assessment.majority.size(), assessment.voters);
  const bool loses_nothing = cost.lost.empty() && cost.notes.empty() && LeftOut(situation).empty();
  SayStart(situation,
           cost.lost.empty() ? fmt::format("No rescue is needed: {}.{}", quorum,
                                           loses_nothing ? " Starting them loses nothing." : "")
                             : quorum + ", but starting them loses data.",
           description);
  const Examined& chosen = situation.chosen();
  if (chosen.proposal && chosen.proposal->outcome.plan->database.compaction) {
    description.Say("The database is full. Compact it once etcd has a leader.", Style::kWarn);
  }
  if (assessment.diverged.empty()) return;
  description.Say(
      fmt::format("Never start {} with that data again.",
                  JoinWithAnd(raftlog::SortedByName(assessment.diverged, std::identity()), " or ")),
      Style::kWarn);
}

// Starting these disks involves no rescue, which would prepare them.
void WarnOfUnpreparedDisks(const Situation& situation, Description& description) {
  for (const std::size_t i : situation.assessment.majority) {
    const Examined& one = situation.examined[i];
    if (!one.look.disk) continue;
    const report::DiskPreparation& preparation = one.look.disk->preparation;
    if (!preparation.full && preparation.initialized_bytes == 0) continue;
    description.notice.push_back(
        Text(fmt::format(
                 "A node cannot run from {}, because it is {}. If the other disks are no quorum, "
                 "rescue one of them.",
                 one.place.Name(), preparation.full ? "full" : "a larger copy"),
             Style::kBad));
  }
}

// ---- one function for each verdict ----

// Shows what the backups say about the member's history, whichever way is proposed.
void SayLineage(const Examined& chosen, Description& description) {
  const auto is_telling = [](const etcd::WayOut& way) {
    const etcd::LineageVerdict& verdict = way.lineage;
    return verdict.is_abandoned() ||
           (!way.is_foreign && (verdict.has_lost_data() || verdict.is_in_doubt()));
  };
  const auto way = std::ranges::find_if(chosen.ways, is_telling);
  if (way == chosen.ways.end()) return;
  const bool is_abandoned = way->lineage.is_abandoned();
  description.Say(
      fmt::format("{}. {} {}.", Capitalized(etcd::Describe(way->lineage, "this member")),
                  Printable(way->source),
                  is_abandoned ? "has that history, and is not used" : "has more"),
      is_abandoned ? Style::kPlain : Style::kWarn);
  if (!is_abandoned) description.Say("If that was meant, go on without this backup.");
}

void SayMajority(const Situation& situation, Description& description) {
  SayLineage(situation.chosen(), description);
  SayQuorum(situation, description);
  description.notice = BootLinesOfQuorum(situation);
  if (IsMajorityUnsafeToBoot(situation)) {
    description.Say("Do not boot from the disk that the warning names until its cause is fixed.");
  } else {
    description.Say(StepLines(StepsToQuorum(situation)));
  }
  WarnOfUnpreparedDisks(situation, description);
}

void SayWhyThisSource(const Examined& chosen, Description& description) {
  const Proposal& proposal = *chosen.proposal;
  if (!proposal.change.source.is_own_data()) {
    const etcd::WayOut* const own = chosen.FindWay({});
    if (own == nullptr) return;
    return description.Say(
        fmt::format("A repair from its own data alone would lose {}.", etcd::SummarizeLoss(*own)));
  }
  if (chosen.backups.empty() || !chosen.refused.empty()) return;
  const FoundBackup& best = chosen.backups.front();
  const std::string name = Printable(best.From(chosen.place.disk));
  const etcd::WayOut* const way =
      chosen.FindWay(session::Source::Restore(best.From(chosen.place.disk)));
  if (chosen.IsStranger(best)) {
    description.Say(name + " is not used: this node knows none of its members.");
  } else if (way != nullptr && way->is_foreign && !way->lineage.is_abandoned()) {
    description.Say(name + " is not used: it has no common past with this member.");
  } else if (!proposal.outcome.plan->facts.loss.none()) {
    description.Say(name + " is not used: it could not be shown to reduce the loss.");
  }
}

void SayRepair(const Situation& situation, Description& description) {
  const causes::Cause* const cause = FindCause(situation.chosen());
  const bool is_compared = situation.assessment.cluster.size() > 1;
  const bool has_own_fault = cause != nullptr && (!is_compared || cause->code != "quorum-lost");
  description.Say(has_own_fault ? cause->summary : DescribeQuorum(situation), Style::kStrong);
  if (const auto& disk = situation.chosen().proposal->outcome.disk; disk && disk->preparation.full)
    description.Say(Capitalized(report::Describe(*disk->preparation.full)) + ".", Style::kWarn);
  SayLineage(situation.chosen(), description);
  SayWhyThisSource(situation.chosen(), description);
  const causes::ApplyPermit& permit = situation.chosen().proposal->outcome.members;
  if (permit.is_member_running) description.Say(Capitalized(permit.warning) + ".", Style::kWarn);
  if (!permit.caution.empty()) description.Say(Capitalized(permit.caution) + ".", Style::kWarn);
}

void SayNothingToDo(const Situation& situation, Description& description) {
  const Examined& chosen = situation.chosen();
  const session::Outcome& outcome = chosen.proposal->outcome;
  const causes::Cause* const cause = FindCause(chosen);
  if (cause != nullptr) description.Say(cause->summary, Style::kStrong);
  SayLineage(chosen, description);
  SayStart(situation,
           causes::NameOf(outcome.plan->cluster.survivor) + " is already a single-member cluster" +
               (WeighStart(situation).needs_consent ? ", but it may not have the best data."
                                                    : ": there is nothing to repair."),
           description);
  for (const std::string& lost : WithoutOptions(etcd::DescribeFacts(outcome.plan->facts).lost))
    description.Say(Labelled("Lost", lost, Style::kBad));
  SayWhyThisSource(chosen, description);
  if (report::IsFull(outcome))
    description.Say("The database is full, so etcd refuses writes.", Style::kBad);
  if (cause != nullptr && cause->severity < causes::Severity::kWarning)
    SayCure(*cause, description);
  description.notice = outcome.former && !WeighStart(situation).needs_consent
                           ? DescribeResult(situation, outcome).notice
                           : BootLines(outcome);
}

void SayOtherCure(const Situation& situation, Description& description) {
  const causes::Cause& cause = *FindCause(situation.chosen());
  description.Say(cause.summary, Style::kStrong);
  SayCure(cause, description);
}

void SayNoRepair(const Situation& situation, Description& description) {
  const Examined& chosen = situation.chosen();
  const causes::Cause* const cause = FindCause(chosen);
  const bool serves = chosen.look.diagnosis && chosen.look.diagnosis->serves;
  if (cause != nullptr) description.Say(cause->summary, Style::kStrong);
  if (chosen.needs_name()) return;
  if (cause != nullptr && !chosen.place.is_disk()) {
    if (!serves) description.Say(ErrorLines(chosen.status.error()).front());
    SayCure(*cause, description);
  } else {
    description.Say(ErrorLines(chosen.status.error()));
  }
}

void SayInterrupted(const Situation& situation, Description& description) {
  description.Say(fmt::format("A rescue was interrupted while it was writing to {}.",
                              situation.chosen().place.Name()),
                  Style::kStrong);
  description.Say(
      "Do not start etcd on this data. Undo restores it, and the wizard then repeats the "
      "rescue.");
}

void SayNoData(const Situation& situation, Description& description) {
  const Examined& chosen = situation.chosen();
  const causes::Cause* const cause = chosen.place.is_disk() ? nullptr : FindCause(chosen);
  description.Say(
      cause != nullptr ? cause->summary : fmt::format("{} has no etcd data.", chosen.place.Name()),
      Style::kStrong);
  if (cause != nullptr) SayCure(*cause, description);
  description.Say(
      "Another member's disk would have newer data than a backup. Attach one if you can.");
  if (const BackupList list = ListBackups(chosen, situation.backups); !list.doubt.empty())
    description.Say(list.doubt, Style::kWarn);
}

void SaySeveralClusters(const Situation&, Description& description) {
  description.Say("These disks belong to different clusters.", Style::kStrong);
}

void SayEachLoses(const Situation&, Description& description) {
  description.Say("No copy has all writes, so each choice loses some.", Style::kStrong);
}

}  // namespace

Description DescribeSituation(const Situation& situation) {
  constexpr void (*kSay[])(const Situation&, Description&) = {
      SayRepair, SayMajority,        SayNothingToDo, SayOtherCure,  SayNoRepair,
      SayNoData, SaySeveralClusters, SayEachLoses,   SayInterrupted};
  static_assert(std::size(kSay) == CountOf<Verdict>());
  Description description;
  const Verdict verdict = situation.assessment.verdict;
  SayMembers(situation, description);
  kSay[static_cast<std::size_t>(verdict)](situation, description);
  if (verdict == Verdict::kSeveralClusters) return description;
  const bool needs_no_repair =
      verdict == Verdict::kStartMajority || verdict == Verdict::kNothingToDo;
  for (const RefusedWay& way : ListRefusedWays(situation)) {
    if (needs_no_repair && !NeedsMasterSecret(situation)) break;
    if (way.source.is_own_data() && situation.chosen().needs_name()) continue;
    description.Say(DescribeRefusal(way), Style::kWarn);
  }
  if (needs_no_repair && WeighStart(situation).needs_consent) {
    for (Line& line : description.notice) {
      if (line.style == Style::kGood) line.style = Style::kPlain;
    }
  }
  for (std::string& line : LeftOut(situation)) {
    description.notice.push_back(Text(Capitalized(std::move(line)) + ".", Style::kWarn));
  }
  return description;
}

bool IsMajorityUnsafeToBoot(const Situation& situation) {
  return compat::Contains(BootLinesOfQuorum(situation), Style::kBad, &Line::style);
}

std::vector<raftlog::Member> MembersToSwitchOff(const Situation& situation) {
  std::vector<raftlog::Member> members = raftlog::SortedByName(situation.chosen().others);
  std::erase_if(members, [](const raftlog::Member& member) { return member.name.empty(); });
  return members;
}

}  // namespace rescue::guide
