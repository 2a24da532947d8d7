#include "rescue/repair/guide/proposal_text.h"

#include "rescue/repair/guide/result_text.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/cautions.h"
#include "rescue/repair/report/plan_summary.h"

namespace rescue::guide {
namespace {

// One label for all of them.
void SayAll(std::string label, const std::vector<std::string>& texts, Style style,
            Description& description) {
  for (const std::string& text : texts)
    description.Say(Labelled(std::exchange(label, ""), text, style));
}

std::vector<std::string> LossesOf(const session::Outcome& outcome, std::string_view details) {
  const etcd::PlanFacts& facts = outcome.plan->facts;
  const etcd::PlanText text = etcd::DescribeFacts(facts);
  std::vector<std::string> losses;
  if (!facts.loss.none()) losses = WithoutOptions(text.lost);
  if (!losses.empty() && !(text.lost_details.empty() && facts.affected_keys.names.empty())) {
    losses.back() += details;
  }
  std::ranges::move(WithoutOptions(text.left_behind), std::back_inserter(losses));
  std::ranges::move(session::DescribeWorstCases(outcome.options), std::back_inserter(losses));
  return losses;
}

std::vector<std::string> LossesElsewhere(const Situation& situation, const Proposal& proposal) {
  const session::Outcome& outcome = proposal.outcome;
  const Examined& chosen = situation.chosen();
  // The plan of a restore states what this member loses, and the other disks may have only that.
  const bool is_in_plan =
      outcome.backup && !outcome.plan->facts.loss.none() && chosen.data.usable() &&
      chosen.data.damage.empty() &&
      CostOnOtherDisks(situation.examined, situation.assessment, UnreadDisks(situation), {})
          .lost.empty();
  std::vector<std::string> losses;
  if (!is_in_plan) losses = CostBeside(situation, outcome).lost;
  std::vector<etcd::Copy> stated;
  if (!outcome.backup) stated = OtherCopies(situation.examined, situation.assessment);
  std::ranges::move(LossesInBackups(chosen, proposal.change.source, stated),
                    std::back_inserter(losses));
  return losses;
}

// On every attached disk.
std::vector<std::string> AllLosses(const Situation& situation, const Proposal& proposal,
                                   std::string_view details) {
  const session::Outcome& outcome = proposal.outcome;
  std::vector<std::string> losses = LossesElsewhere(situation, proposal);
  std::ranges::move(LossesOf(outcome, details), std::back_inserter(losses));
  for (const session::Outcome& other : outcome.others) {
    for (const std::string& loss : LossesOf(other, details)) {
      losses.push_back(
          fmt::format("of {}: {}", causes::NameOf(other.plan->cluster.survivor), loss));
    }
  }
  return losses;
}

// The plan knows only its own disk. Every acknowledged write has reached a quorum, so none is missed
// unless the members that were not compared are one.
void SayFacts(const Situation& situation, const Proposal& proposal, Description& description) {
  using enum etcd::Risk::Others;
  etcd::PlanFacts facts = proposal.outcome.plan->facts;
  std::ranges::move(LossesElsewhere(situation, proposal), std::back_inserter(facts.left_behind));
  const bool was_compared =
      facts.risk.others != kHaveNoMore && situation.assessment.cluster.size() > 1;
  if (was_compared) {
    facts.risk.voters = UncomparedVoters(situation.examined, situation.assessment);
    facts.risk.others =
        facts.risk.voters.size() > situation.assessment.voters / 2 ? kMayHaveMore : kWereCompared;
  }
  const Place& place = situation.chosen().place;
  const etcd::PlanText text =
      etcd::DescribeFacts(facts, place.is_disk() ? "on " + place.Name() : "in this data directory");
  SayAll("Kept", WithoutOptions(text.kept), Style::kGood, description);
  SayAll("May return", WithoutOptions(text.may_return), Style::kWarn, description);
  if (was_compared && !facts.loses_data())
    description.Say(Labelled("Compared", "the other disks here have nothing newer", Style::kGood));
  std::vector<Prose> risks = facts.loss.none() ? text.lost : std::vector<Prose>();
  std::ranges::copy(text.at_risk, std::back_inserter(risks));
  SayAll("At risk", WithoutOptions(risks), text.has_no_risk ? Style::kGood : Style::kWarn,
         description);
}

void SaySource(const Proposal& proposal, Description& description) {
  const session::Outcome& outcome = proposal.outcome;
  if (proposal.change.source.merges()) return;
  if (const auto& base = proposal.base) {
    description.Say(
        Labelled("Database", fmt::format("is copied from {}, which stays as it is", base->Name())));
  } else if (outcome.backup) {
    description.Say(Labelled(
        "Backup", fmt::format("revision {}, {}{}", outcome.backup->revision,
                              backup::DescribeTime(outcome.backup->at, outcome.backup->by_file),
                              report::DescribeReplay(outcome))));
  }
}

void SayPreparation(const session::Outcome& outcome, Description& description) {
  if (!outcome.disk) return;
  for (const report::AnswerLine& line :
       report::PreparationLines(outcome.disk->preparation, /*is_written=*/false)) {
    if (line.label == "space") continue;  // The situation has said it.
    const bool needs_consent = line.weight == report::AnswerLine::Weight::kBad;
    description.Say(
        Labelled(Capitalized(line.label), line.text, needs_consent ? Style::kBad : Style::kPlain));
  }
}

void SayChanges(const session::Outcome& outcome, Description& description) {
  const etcd::Plan& plan = *outcome.plan;
  if (!plan.cluster.removed.empty()) {
    description.Say(
        Labelled("Removed", causes::NamesOf(plan.cluster.removed) +
                                ", which must be switched off and never start with the old data"));
  }
  if (plan.database.lists_again || plan.database.compaction) {
    description.Say(Labelled("History", "old revisions are dropped, so clients reload their data"));
  }
  if (outcome.options.clear_alarms) description.Say(Labelled("Alarms", "are cleared"));
  for (const session::Outcome& other : outcome.others) {
    if (other.plan->nothing_to_do()) continue;
    description.Say(Labelled("Also", DescribeRepair({other, {}})));
  }
  if (outcome.prepares_disk() && plan.nothing_to_do()) return;
  if (outcome.running.empty())
    description.Say(Labelled("Undo", "is possible until etcd starts on the result"));
}

// Whether the operator has already been told about this subject.
bool IsCovered(etcd::Warning::Subject subject, const Examined& chosen,
               const session::Outcome& outcome) {
  switch (subject) {
    case etcd::Warning::Subject::kOtherMembers:  // The screen before has asked about them.
      return !outcome.members.is_member_running;
    case etcd::Warning::Subject::kBackupMayHelp:  // That screen has named the backups.
      return !chosen.backups.empty() || !chosen.refused.empty();
    case etcd::Warning::Subject::kForeignBackup:  // It is the first line.
      return !session::StrangersWarning(outcome).empty();
    default:
      return false;
  }
}

void SayWarnings(const Situation& situation, const Proposal& proposal, Description& description) {
  session::Outcome outcome = proposal.outcome;
  std::vector<etcd::Warning>& warnings = outcome.plan->warnings;
  std::erase_if(warnings, [&](const etcd::Warning& warning) {
    return IsCovered(warning.subject, situation.chosen(), proposal.outcome);
  });
  if (!outcome.others.empty() && situation.assessment.cluster.size() > 1) {
    warnings.emplace_back("only the first etcd of each disk was compared with the other disks");
  }
  for (const report::AnswerLine& line : report::CautionsOfPlan(outcome)) {
    const bool is_command = line.to_type || (line.is_step && line.text.pieces().back().is_command);
    const bool is_plain = line.label == "note" || line.label == "database";
    description.Say(Labelled(line.label == "WARNING" ? "Warning" : Capitalized(line.label),
                             is_command ? line.text.text() : line.text.WithoutOptions(),
                             is_command ? Style::kCommand
                             : is_plain ? Style::kPlain
                                        : Style::kWarn));
  }
  SayAll("Note", WithoutOptions(CostBeside(situation, outcome).notes), Style::kPlain, description);
  for (Line& line : BootLines(outcome)) {
    if (line.style == Style::kBad) description.notice.push_back(std::move(line));
  }
  if (outcome.disk && outcome.disk->found.unwritable) {
    std::ranges::move(ErrorLines(*outcome.disk->found.unwritable),
                      std::back_inserter(description.notice));
  }
}

}  // namespace

Confirmation DescribeProposal(const Situation& situation, const Proposal& proposal,
                              std::string_view details) {
  Description description;
  description.Say(fmt::format("{}, on {}.", Capitalized(DescribeRepair(proposal)),
                              DescribePlace(situation, situation.chosen().place)),
                  Style::kStrong);
  description.Say("");
  // What can be lost comes first, where it is in sight on the smallest screen.
  const std::string strangers = session::StrangersWarning(proposal.outcome);
  if (!strangers.empty()) description.Say(Labelled("Warning", strangers, Style::kBad));
  const std::vector<std::string> losses = AllLosses(situation, proposal, details);
  SayAll("Lost", losses, Style::kBad, description);
  SayAll("Left out", SetAside(situation), Style::kWarn, description);
  SayPreparation(proposal.outcome, description);
  SaySource(proposal, description);
  SayFacts(situation, proposal, description);
  SayChanges(proposal.outcome, description);
  SayWarnings(situation, proposal, description);
  const std::string word(losses.empty() ? session::ConfirmationWord(proposal.outcome)
                                        : session::kAcceptWord);
  if (word == session::kAcceptWord) {
    // Only what has to be accepted stands out.
    const bool has_red = compat::Contains(description.body, Style::kBad, &Line::style);
    for (Line& line : description.body) {
      if (has_red && (line.style == Style::kGood || line.style == Style::kWarn))
        line.style = Style::kPlain;
    }
    return {std::move(description), losses, {word}};
  }
  // Scripts type the words that the command line asks for.
  std::vector<std::string> words = report::ConfirmingWords(*proposal.outcome.plan);
  words.insert(words.begin(), word);
  return {std::move(description), losses, std::move(words)};
}

std::string DescribeRepair(const Proposal& proposal) {
  const etcd::Plan& plan = *proposal.outcome.plan;
  const std::string name = causes::NameOf(plan.cluster.survivor);
  const std::string compacts = plan.database.compaction ? " and compact it" : "";
  if (plan.nothing_to_do() && proposal.outcome.prepares_disk()) {
    return fmt::format("make the disk of {} bootable", name);
  }
  if (proposal.change.source.merges()) {
    return fmt::format("recover {} with records from {}{}", name, proposal.change.source.name(),
                       compacts);
  }
  if (proposal.base) {
    return fmt::format("recover {} with the intact database of {}{}", name, proposal.base->Name(),
                       compacts);
  }
  if (proposal.outcome.backup)
    return fmt::format("restore the backup {} as {}{}", proposal.change.source.name(), name,
                       compacts);
  if (plan.strategy == etcd::Strategy::kRebuild) {
    return fmt::format("rebuild the database of {} from its WAL{}", name, compacts);
  }
  if (plan.strategy == etcd::Strategy::kRestore) {
    return fmt::format("recover {} with {}{}", name,
                       plan.cluster.id == plan.cluster.former_id ? "a new WAL" : "new IDs",
                       compacts);
  }
  if (!plan.cluster.removed.empty())
    return fmt::format("recover {} as the only member{}", name, compacts);
  return plan.database.compaction ? "compact the database of " + name : "repair " + name;
}

}  // namespace rescue::guide
