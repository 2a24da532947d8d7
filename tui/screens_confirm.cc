// The fourth screen: what will be written and lost, and the word that allows it.

#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/compaction_text.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/plan_summary.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// One label for all of them.
void SayAll(std::string label, const std::vector<std::string>& texts, Style style, Page& page) {
  for (const std::string& text : texts) page.Say(Labelled(std::exchange(label, ""), text, style));
}

std::vector<std::string> LossesOf(const session::Outcome& outcome) {
  const etcd::PlanFacts& facts = outcome.plan->facts;
  const etcd::PlanText text = etcd::DescribeFacts(facts);
  std::vector<std::string> losses;
  if (!facts.loss.none()) losses = WithoutOptions(text.lost);
  if (!losses.empty() && !(text.lost_details.empty() && facts.affected_keys.names.empty())) {
    losses.back() += " (details: F3)";
  }
  std::ranges::move(WithoutOptions(text.left_behind), std::back_inserter(losses));
  std::ranges::move(session::DescribeWorstCases(outcome.options), std::back_inserter(losses));
  return losses;
}

// On every attached disk.
std::vector<std::string> AllLosses(const Model& model) {
  const session::Outcome& outcome = model.proposal->outcome;
  std::vector<std::string> losses = LossesBeside(model, outcome);
  std::ranges::move(LossesOf(outcome), std::back_inserter(losses));
  for (const session::Outcome& other : outcome.others) {
    for (const std::string& loss : LossesOf(other)) {
      losses.push_back(
          fmt::format("of {}: {}", causes::NameOf(other.plan->cluster.survivor), loss));
    }
  }
  return losses;
}

// The plan knows only its own disk. Every acknowledged write has reached a quorum, so none is missed
// unless the members that were not compared are one.
void SayFacts(const Model& model, Page& page) {
  using enum etcd::Risk::Others;
  etcd::PlanFacts facts = model.proposal->outcome.plan->facts;
  std::ranges::move(LossesBeside(model, model.proposal->outcome),
                    std::back_inserter(facts.left_behind));
  const bool was_compared = facts.risk.others != kHaveNoMore && model.assessment.cluster.size() > 1;
  if (was_compared) {
    facts.risk.voters = UncomparedVoters(model.examined, model.assessment);
    facts.risk.others =
        facts.risk.voters.size() > model.assessment.voters / 2 ? kMayHaveMore : kWereCompared;
  }
  const Place& place = model.chosen().place;
  const etcd::PlanText text =
      etcd::DescribeFacts(facts, place.is_disk() ? "on " + place.Name() : "in this data directory");
  SayAll("Kept", WithoutOptions(text.kept), Style::kGood, page);
  SayAll("May return", WithoutOptions(text.may_return), Style::kWarn, page);
  if (was_compared && !facts.loses_data())
    page.Say(Labelled("Compared", "the other disks here have nothing newer", Style::kGood));
  std::vector<Prose> risks = facts.loss.none() ? text.lost : std::vector<Prose>();
  std::ranges::copy(text.at_risk, std::back_inserter(risks));
  SayAll("At risk", WithoutOptions(risks), text.has_no_risk ? Style::kGood : Style::kWarn, page);
}

void SaySource(const Model& model, Page& page) {
  const session::Outcome& outcome = model.proposal->outcome;
  if (model.proposal->change.source.merges()) return;
  if (const auto& base = model.proposal->base) {
    page.Say(
        Labelled("Database", fmt::format("is copied from {}, which stays as it is", base->Name())));
  } else if (outcome.backup) {
    const std::string made = FormatTime(outcome.backup->at, "%F %H:%M UTC");
    page.Say(Labelled(
        "Backup",
        fmt::format("{}, revision {}{}{}", model.proposal->change.source.name(),
                    outcome.backup->revision, outcome.backup->at == 0 ? "" : ", made " + made,
                    report::DescribeReplay(outcome))));
  }
}

void SayPreparation(const session::Outcome& outcome, Page& page) {
  if (!outcome.disk) return;
  for (const report::AnswerLine& line : report::PreparationLines(outcome.disk->preparation)) {
    if (line.label == "space") continue;  // The screen before has said it.
    const bool needs_consent = line.weight == report::AnswerLine::Weight::kBad;
    page.Say(
        Labelled(Capitalized(line.label), line.text, needs_consent ? Style::kBad : Style::kPlain));
  }
}

void SayChanges(const session::Outcome& outcome, Page& page) {
  const etcd::Plan& plan = *outcome.plan;
  if (!plan.cluster.removed.empty()) {
    page.Say(
        Labelled("Removed", causes::NamesOf(plan.cluster.removed) +
                                ", which must be switched off and never start with the old data"));
  }
  if (plan.database.compaction)
    page.Say(Labelled("Database", report::DescribeCompaction(*plan.database.compaction)));
  if (plan.database.lists_again || plan.database.compaction) {
    page.Say(Labelled("History", "old revisions are dropped, so clients reload their data"));
  }
  if (outcome.options.clear_alarms) page.Say(Labelled("Alarms", "are cleared"));
  for (const session::Outcome& other : outcome.others) {
    if (other.plan->nothing_to_do()) continue;
    page.Say(Labelled("Also", DescribeRepair({other, {}})));
  }
  if (outcome.prepares_disk() && plan.nothing_to_do()) return;
  if (outcome.running.empty()) {
    page.Say(Labelled("Undo", "is possible until etcd starts on the result"));
  } else {
    page.Say(Labelled("Running",
                      report::CanTakeOver(plan)
                          ? "etcd is killed with SIGKILL; once it restarts, undo is not possible"
                          : "stop etcd first, because it would not notice the new WAL",
                      Style::kWarn));
  }
}

void SayWarnings(const Model& model, Page& page) {
  const session::Outcome& outcome = model.proposal->outcome;
  std::vector<std::string> warnings = WithoutOptions(outcome.plan->warnings);
  // The screen before has asked about the members that were not seen.
  if (!outcome.members.is_member_running) std::erase(warnings, outcome.members.warning);
  // These are among the first lines.
  std::erase(warnings, session::StrangersWarning(outcome));
  for (const std::string& line : outcome.plan->facts.left_behind) std::erase(warnings, line);
  if (report::IsFull(outcome))
    warnings.emplace_back("etcd will refuse writes until space is freed");
  if (!outcome.host.kind->procedures.undone_by.empty()) {
    warnings.emplace_back(outcome.host.kind->procedures.undone_by);
  }
  if (!outcome.others.empty() && model.assessment.cluster.size() > 1) {
    warnings.emplace_back("only the first etcd of each disk was compared with the other disks");
  }
  SayAll("Warning", warnings, Style::kWarn, page);
  Steps first = report::QuotaStep(outcome);
  Append(first, outcome.full_disk);
  if (auto command = procedures::HoldBack(outcome.host, outcome.plan->cluster.removed);
      !command.empty()) {
    Append(first, procedures::WithCommand({.sentence = "before you confirm"}, std::move(command)));
  }
  page.Say(StepLines({first}));
  for (Line& line : BootLines(outcome)) {
    if (line.style == Style::kBad) page.view.notice.push_back(std::move(line));
  }
  if (outcome.disk && outcome.disk->found.unwritable) {
    std::ranges::move(ErrorLines(*outcome.disk->found.unwritable),
                      std::back_inserter(page.view.notice));
  }
}

// Each of these three describes its purpose, and returns the words that confirm it.

std::vector<std::string> DescribeRescue(const Model& model, Page& page) {
  page.Say(fmt::format("{}, on {}.", Capitalized(DescribeRepair(*model.proposal)),
                       DescribePlace(model, model.chosen().place)),
           Style::kStrong);
  page.Say("");
  // What can be lost comes first, where it is in sight on the smallest screen.
  const std::string strangers = session::StrangersWarning(model.proposal->outcome);
  if (!strangers.empty()) page.Say(Labelled("Warning", strangers, Style::kBad));
  const std::vector<std::string> losses = AllLosses(model);
  SayAll("Lost", losses, Style::kBad, page);
  SayAll("Left out", SetAside(model), Style::kWarn, page);
  SayPreparation(model.proposal->outcome, page);
  SaySource(model, page);
  SayFacts(model, page);
  SayChanges(model.proposal->outcome, page);
  SayWarnings(model, page);
  page.view.commands = {{Action::kDetails, "Details"}};
  const std::string word(losses.empty() ? session::ConfirmationWord(model.proposal->outcome)
                                        : session::kAcceptWord);
  if (word == session::kAcceptWord) {
    // Only what has to be accepted stands out.
    const bool has_red = compat::Contains(page.view.body, Style::kBad, &Line::style);
    for (Line& line : page.view.body) {
      if (has_red && (line.style == Style::kGood || line.style == Style::kWarn))
        line.style = Style::kPlain;
    }
    return {word};
  }
  // Scripts type the words that the command line asks for.
  std::vector<std::string> words = report::ConfirmingWords(*model.proposal->outcome.plan);
  words.insert(words.begin(), word);
  return words;
}

std::vector<std::string> DescribeUndo(const Model& model, Page& page) {
  page.Say(fmt::format("Undo the last rescue on {}.", DescribePlace(model, model.chosen().place)),
           Style::kStrong);
  page.Say("");
  page.Say(
      "The repair of etcd's data is rolled back. If a file has been modified since the rescue, "
      "nothing is written.");
  if (model.chosen().place.is_disk())
    page.Say("Undo does not restore files that were deleted to make room, or corrupt sectors.");
  return {"undo"};
}

std::vector<std::string> DescribeSealing(const Model& model, Page& page) {
  page.Say("Seal the secret to this machine's TPM.", Style::kStrong);
  page.Say("");
  if (model.sealed && model.sealed->has_value()) {
    page.Say(Labelled("Replaced", "a secret that is sealed in the TPM now", Style::kWarn));
  }
  page.Say(Labelled("Released to", fmt::format("rescue images with this image's signing key{}{}",
                                               model.setup.secure_boot ? ", with Secure Boot" : "",
                                               model.new_pin.empty() ? "" : ", with the PIN")));
  page.Say(std::ranges::any_of(MarkedPlaces(model), IsEncrypted)
               ? Labelled("Checked", "the secret must unlock one of the marked disks")
               : Labelled("Not checked", "no encrypted disk is marked to try the secret on",
                          Style::kWarn));
  page.Say(Labelled("Disks", "are not changed"));
  return {"seal"};
}

Effects CarryOut(Model& model) {
  if (model.purpose == Purpose::kRescue) {
    return Start(model, TaskKind::kApply, "Writing the changes",
                 RunTask{session::Command::kApply,
                         model.chosen().place,
                         model.proposal->change,
                         {},
                         model.proposal->base});
  }
  if (model.purpose == Purpose::kSeal) {
    std::vector<Place> disks = MarkedPlaces(model);
    std::erase_if(disks, std::not_fn(IsEncrypted));
    return Start(model, TaskKind::kSeal, "Sealing the secret",
                 SealTask{std::exchange(model.to_seal, {}), std::exchange(model.new_pin, {}),
                          std::move(disks)});
  }
  const Place& place = model.chosen().place;
  const bool is_locked = IsEncrypted(place) && !model.unlocked.contains(place.luks_uuid);
  return is_locked ? AskForSecret(model, Purpose::kUndo) : Undo(model, std::nullopt);
}

}  // namespace

Page ConfirmPage(const Model& model) {
  constexpr std::vector<std::string> (*kDescribe[])(const Model&, Page&) = {
      DescribeRescue, DescribeUndo, DescribeSealing};
  static_assert(std::size(kDescribe) == CountOf<Purpose>());
  Page page = Blank(model);
  const std::vector<std::string> words =
      kDescribe[static_cast<std::size_t>(model.purpose)](model, page);
  page.Add(Field{.label = fmt::format("Type {} to write", words.front()),
                 .kind = Field::Kind::kConfirm,
                 .value = model.typed_confirmation,
                 .words = words},
           [](Model& m, std::string_view value) { m.typed_confirmation = value; });
  page.on_enter = [words](Model& m) -> Effects {
    if (compat::Contains(words, std::exchange(m.typed_confirmation, ""))) return CarryOut(m);
    m.notice = {Text(fmt::format("You did not type {}. Nothing was written.", words.front()),
                     Style::kWarn)};
    return {};
  };
  return page;
}

Effects AskToConfirm(Model& model, Purpose purpose) {
  if (purpose != Purpose::kSeal) {
    model.notice = ReadOnlyLines(model);
    if (!model.notice.empty()) return {};
  }
  model.purpose = purpose;
  model.typed_confirmation.clear();
  return Open(model, Screen::kConfirm);
}

Effects Undo(Model& model, std::optional<SecretFrom> secret) {
  return Start(model, TaskKind::kUndo, "Undoing the last rescue",
               RunTask{session::Command::kUndo, model.chosen().place, {}, std::move(secret)});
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
  if (proposal.outcome.backup) return fmt::format("restore the backup as {}{}", name, compacts);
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

}  // namespace rescue::tui
