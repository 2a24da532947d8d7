#include "rescue/repair/report/answer.h"

#include <cctype>
#include <ctime>
#include <ranges>

#include "rescue/advice/causes/names.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/repair/report/cautions.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/plan_summary.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/report/steps_text.h"
#include "rescue/repair/report/stored_steps.h"

namespace rescue::report {
namespace {

using Lines = std::vector<AnswerLine>;

std::string NameIn(const etcd::BootState& state, std::uint64_t self) {
  const auto member = state.store.members.find(self);
  return member == state.store.members.end() || member->second.name.empty()
             ? "the survivor"
             : causes::NameOf(member->second);
}

std::string SurvivorOf(const Outcome& outcome) {
  if (outcome.plan && !outcome.plan->cluster.survivor.name.empty()) {
    return causes::HasOwnName(outcome.plan->cluster.survivor)
               ? causes::NameOf(outcome.plan->cluster.survivor)
               : "etcd";
  }
  if (outcome.verdict) return NameIn(outcome.verdict->state, outcome.verdict->self);
  if (outcome.findings && outcome.findings->log) {
    const etcd::Findings& findings = *outcome.findings;
    const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
    if (state) return NameIn(*state, findings.log->metadata.node_id);
  }
  return "the survivor";
}

// Of a state disk: would the node boot from it?
void SayBoot(const Outcome& outcome, Lines& lines) {
  if (!outcome.disk) return;
  const BootSafety& boot = outcome.disk->boot;
  if (boot.answer == BootSafety::Answer::kYes) lines.push_back({"boot", "safe to boot: yes"});
  if (boot.answer != BootSafety::Answer::kNo) return;
  for (const auto& why : boot.because) lines.push_back({"WARNING", "NOT SAFE TO BOOT: " + why});
}

void SayPreparation(const Outcome& outcome, bool is_written, Lines& lines) {
  if (!outcome.disk) return;
  std::ranges::move(PreparationLines(outcome.disk->preparation, is_written),
                    std::back_inserter(lines));
}

// Whoever comes back after a rescue, or takes over from somebody, has to go on with it.
void SayFormer(const Outcome& outcome, const NextCommands& next, Lines& lines) {
  if (!outcome.former) return;
  const std::vector<Steps> steps = StepsOf(*outcome.former, !outcome.running.empty());
  if (steps.empty()) return;
  lines.push_back({"rescued", FormatTime(outcome.former->written_at)});
  if (!next.report.empty()) lines.push_back({"report", next.report, true});
  SayNumberedSteps(UpToUnsafeBoot(outcome, steps), lines);
}

void SayCause(const Outcome& outcome, Lines& lines) {
  if (!outcome.diagnosis) return;
  lines.push_back(
      {outcome.diagnosis->is_healthy() ? "state" : "cause", outcome.diagnosis->first().summary});
  if (!outcome.diagnosis->last_error.empty()) lines.push_back({"", outcome.diagnosis->last_error});
}

// Whether a member that needs no rescue has other trouble. After a rescue etcd is stopped, and the
// steps of that rescue say how to go on.
bool HasOtherTrouble(const Outcome& outcome) {
  if (!outcome.diagnosis || !outcome.plan->nothing_to_do()) return false;
  const causes::Cause& cause = outcome.diagnosis->first();
  return cause.severity < causes::Severity::kWarning && cause.code != "stopped" &&
         !cause.Does(Action::kPlan);
}

// What only the operator can know about the other members. apply asks it at its prompt.
void SayQuestion(const causes::ApplyPermit& members, Lines& lines) {
  if (members.question.empty()) return;
  const bool were_asked = members.were_all_asked && !members.not_responding.empty();
  lines.push_back(
      {"question",
       members.question +
           (were_asked
                ? " A member that does not respond may still be running behind a network partition"
                : "")});
}

// Returns the first way of the ranking, unless the planned restore is that, or loses nothing either.
const etcd::WayOut* FindBetterWay(const Outcome& outcome) {
  if (outcome.ways_out.empty()) return nullptr;
  const etcd::WayOut& first = outcome.ways_out.front();
  const auto has_wrong = [](const etcd::WayOut& way) { return way.wrong && way.wrong->count > 0; };
  const bool is_tie = first.kind == etcd::WayOut::Kind::kRepair &&
                      outcome.plan->facts.loss.none() &&
                      std::ranges::none_of(outcome.ways_out, has_wrong);
  return first.kind == etcd::WayOut::Kind::kRestore || is_tie ? nullptr : &first;
}

// The first line of a plan, after the member's name.
std::string DescribeVerdict(const Outcome& outcome) {
  const etcd::Plan& plan = *outcome.plan;
  if (const etcd::WayOut* const way = FindBetterWay(outcome)) {
    if (!way->is_best) return " can be restored or repaired, and each way loses something else.";
    return way->kind == etcd::WayOut::Kind::kMerge
               ? " can be restored, but a repair with the same backup loses less."
               : " can be restored, but keeping its own data loses less.";
  }
  const bool was_alone = plan.cluster.removed.empty() && HadOnlyOneMember(outcome);
  return fmt::format(" can be {}{}{}.",
                     plan.database.compaction ? "compacted and run" : "recovered",
                     was_alone ? "" : " as a single-member cluster",
                     plan.facts.loses_data()        ? ", but some data is lost"
                     : plan.facts.may_return_keys() ? ", but deleted keys may return"
                                                    : "");
}

// Beside a restore that loses something. If it ranks first and has anything to do, it is the next step.
void OfferRepair(const Outcome& outcome, const NextCommands& next, Lines& lines) {
  const auto way =
      std::ranges::find(outcome.ways_out, etcd::WayOut::Kind::kRepair, &etcd::WayOut::kind);
  const bool is_first = FindBetterWay(outcome) != nullptr;
  if (way == outcome.ways_out.end() || (!is_first && outcome.plan->facts.loss.none())) return;
  lines.push_back({"otherwise", Offer("recovering this member[ (omit <--from>)] loses {}",
                                      etcd::SummarizeLoss(*way))});
  if (!is_first || next.apply.empty()) return;
  const etcd::Copy member =
      outcome.findings ? etcd::Summarize(*outcome.findings, "") : etcd::Copy();
  if (!member.alone || !member.damage.empty()) lines.push_back({"next", next.repair, true});
}

void OfferMerge(const etcd::WayOut& way, const NextCommands& next, Lines& lines) {
  lines.push_back(
      {way.is_best ? "better" : "or",
       Offer("repair this member, and take only what it lacks from {}[ (<--merge>)]", way.source),
       false, AnswerLine::Weight::kStrong});
  List(lines, "kept", etcd::DescribeFacts(way.facts).kept);
  // Its own plan names the keys that may return, before it asks for consent.
  if (way.loses_own_writes() || !way.only_in_backups.empty())
    lines.push_back({"it loses", etcd::SummarizeLoss(way)});
  if (!next.apply.empty()) lines.push_back({"next", next.apply + " --merge", true});
}

void AnswerPlan(Command command, const Outcome& outcome, const NextCommands& next, Lines& lines) {
  const etcd::Plan& plan = *outcome.plan;
  const std::string survivor = SurvivorOf(outcome);
  if (plan.nothing_to_do() && !outcome.into_place.empty()) {
    lines.push_back({"", survivor + " is already a single-member cluster, but this is a copy."});
    List(lines, "warning", plan.warnings);
    return SaySteps("next", outcome.into_place, lines);
  }
  if (HasOtherTrouble(outcome) && !outcome.prepares_disk()) {
    lines = CauseLines(*outcome.diagnosis);
    lines.push_back(
        {"plan", survivor + " is already a single-member cluster, so a rescue has nothing to do"});
    List(lines, "warning", plan.warnings);
    return SayCure(outcome.diagnosis->first(), lines);
  }
  if (plan.nothing_to_do()) {
    const bool prepares = outcome.prepares_disk();
    const bool is_unsafe = outcome.disk && outcome.disk->boot.answer == BootSafety::Answer::kNo;
    lines.push_back(
        {"", fmt::format("{} is already a single-member cluster: {}.", survivor,
                         prepares ? "only its disk is changed" : "there is nothing to do")});
    SayPreparation(outcome, command == Command::kApply && outcome.closed, lines);
    List(lines, "lost", etcd::DescribeFacts(plan.facts).lost);
    List(lines, "warning", plan.warnings);
    SayCause(outcome, lines);
    SayQuota(outcome, lines);
    if (outcome.disk) SayNote("WARNING", outcome.full_disk, lines);
    if (prepares || is_unsafe) SayBoot(outcome, lines);
    if (command != Command::kPlan || next.apply.empty() ||
        (!prepares && !OffersDeletion(outcome))) {
      return SayFormer(outcome, next, lines);
    }
    lines.push_back({NextLabel(outcome.options), next.apply + AddedFlags(outcome), true});
    return;
  }
  lines.push_back({"", survivor + DescribeVerdict(outcome)});
  const etcd::WayOut* const better = FindBetterWay(outcome);
  Lines cautions = CautionsOfPlan(outcome);
  if (!cautions.empty() && cautions.front().text == outcome.members.warning) {
    lines.push_back(cautions.front());
    cautions.erase(cautions.begin());
  }
  SayCause(outcome, lines);
  const auto witness = std::ranges::find_if(outcome.ways_out, [&](const etcd::WayOut& way) {
    return outcome.backup && (way.lineage.has_lost_data() || way.lineage.is_in_doubt());
  });
  const bool has_witness = witness != outcome.ways_out.end();
  if (has_witness) lines.push_back({"why", etcd::Describe(witness->lineage, survivor)});
  std::ranges::move(PlanSummary(outcome), std::back_inserter(lines));
  if (better == nullptr) OfferRepair(outcome, next, lines);
  SayPreparation(outcome, /*is_written=*/false, lines);
  std::ranges::move(cautions, std::back_inserter(lines));
  SayBoot(outcome, lines);
  SayQuestion(outcome.members, lines);
  if (outcome.disk && outcome.disk->found.unwritable) {
    lines.push_back({"WARNING", outcome.disk->found.unwritable->message});
    lines.push_back({"first", outcome.disk->found.unwritable->hint});
  }
  const auto& refusal = outcome.apply_refusal;
  const bool must_stop_others = refusal && !outcome.plan->cluster.removed.empty() &&
                                (refusal->code == "in-use" || refusal->code == "members-answer");
  if (has_witness && must_stop_others && !next.apply.empty()) {
    // diagnose reads no backup, and so would call this cluster healthy.
    lines.push_back(
        {"next", "stop etcd on " + causes::NamesOf(outcome.plan->cluster.removed), true});
    lines.push_back({"", next.apply + AddedFlags(outcome), true});
  } else if (refusal) {
    lines.push_back(
        {"note", Offer("apply would refuse now ({}): {}", refusal->code, refusal->hint)});
  } else if (command == Command::kPlan && !next.apply.empty()) {
    lines.push_back({better != nullptr ? "restore" : NextLabel(outcome.options),
                     next.apply + AddedFlags(outcome), true});
  }
  if (better == nullptr) return;
  const NextCommands shown =
      command == Command::kPlan && !outcome.apply_refusal ? next : NextCommands();
  better->kind == etcd::WayOut::Kind::kMerge ? OfferMerge(*better, shown, lines)
                                             : OfferRepair(outcome, shown, lines);
}

void AnswerApply(const Outcome& outcome, const NextCommands& next, Lines& lines) {
  lines.push_back({"", SurvivorOf(outcome) + " is now a single-member cluster."});
  lines.push_back({"checked", fmt::format("the changes were written and verified{}",
                                          outcome.leads == true ? "; etcd is running again" : "")});
  SayQuota(outcome, lines);
  std::ranges::move(PromiseLines(outcome), std::back_inserter(lines));
  SayPreparation(outcome, /*is_written=*/true, lines);
  if (const etcd::WayOut* const merge = FindBetterWay(outcome);
      merge != nullptr && merge->kind == etcd::WayOut::Kind::kMerge && merge->is_best &&
      !outcome.was_shown) {
    lines.push_back({"better", Offer("undo this restore, and repair the member with the same "
                                     "backup[ (<--merge>)]. That loses {}",
                                     etcd::SummarizeLoss(*merge))});
  }
  std::ranges::move(CautionsOfResult(outcome), std::back_inserter(lines));
  SayBoot(outcome, lines);
  // What etcd has written since is not taken back.
  if (!next.undo.empty() && outcome.leads != true) lines.push_back({"undo", next.undo, true});
  const std::vector<Steps> steps = UpToUnsafeBoot(outcome, NextSteps(outcome));
  SayNumberedSteps(steps, lines);
  if (std::string fetch = FetchCommand(outcome); !fetch.empty())
    lines.push_back({"fetch", std::move(fetch), true});
  // Of a disk, the node that gets it back may not have this program.
  const bool is_named = compat::Contains(steps | std::views::join, Action::kNext, &Step::action);
  if (!next.way.empty() && !outcome.disk && !is_named) lines.push_back({"later", next.way, true});
  // A rescue machine's screen is gone when the node starts.
  if (outcome.closed) {
    lines.push_back(
        {"report", fmt::format("{}.txt in {}", ReportStem(outcome.applied->journal_name),
                               outcome.journal_path)});
  }
}

void AnswerInspect(const Outcome& outcome, const NextCommands& next, Lines& lines) {
  const etcd::Findings& findings = *outcome.findings;
  std::vector<std::string> damage;
  for (const auto& diagnosis : etcd::Diagnose(findings)) {
    if (diagnosis.severity == etcd::Severity::kDamage) damage.push_back(diagnosis.text);
  }
  std::string what = SurvivorOf(outcome);
  if (findings.backend) {
    const std::size_t members = findings.backend->members.size();
    what += Plural(members, ", the only member", ", one of # members");
    what += fmt::format(", revision {}", findings.backend->latest.main);
  }
  what += ", " + findings.Release();
  if (outcome.diagnosis) lines = CauseLines(*outcome.diagnosis);
  std::erase_if(lines, [](const AnswerLine& line) { return line.label == "data"; });
  lines.push_back(
      {lines.empty() ? "" : "data",
       fmt::format("{}; {}.", what, damage.empty() ? "no corruption found" : "CORRUPT")});
  List(lines, "corrupt", damage);
  // Otherwise the diagnosis has this warning.
  if (!outcome.diagnosis && findings.history && findings.history->has_failed_guards())
    lines.push_back({"warning", std::string(etcd::kFailedGuards)});
  if (damage.empty() && findings.check)
    lines.push_back({"checked", "database structure; " + etcd::DescribeConfirmedValues(findings)});
  SayPreparation(outcome, /*is_written=*/false, lines);
  if (findings.last_written != 0) {
    lines.push_back({"modified", fmt::format("{} (file modification time; copying can reset it)",
                                             FormatTime(findings.last_written))});
  }
  SayBoot(outcome, lines);
  if (NewestToUndo(outcome.journals) != nullptr && !next.undo.empty()) {
    lines.push_back({"undo", next.undo, true});
  }
  // Whether the members of a copy or a disk are lost is for the operator to say.
  const bool is_for_plan = !outcome.diagnosis || compat::Contains(outcome.diagnosis->first().if_yes,
                                                                  Action::kPlan, &Step::action);
  if (!is_for_plan) {
    SayCure(outcome.diagnosis->first(), lines);
  } else if (!next.plan.empty()) {
    lines.push_back({"next", next.plan, true});
  }
}

}  // namespace

const edit::JournalInfo* NewestToUndo(const std::vector<edit::JournalInfo>& journals) {
  for (const auto& journal : journals | std::views::reverse) {
    if (journal.can_undo) return &journal;
  }
  return nullptr;
}

std::vector<AnswerLine> Answer(Command command, const Outcome& outcome, const NextCommands& next) {
  Lines lines;
  if (outcome.undone) {
    lines.push_back({"", "Undone: the repair of etcd's data was rolled back."});
    if (outcome.deleted_files > 0)
      lines.push_back({"note", Plural(outcome.deleted_files,
                                      "the file that was deleted to make room stays deleted",
                                      "the # files that were deleted to make room stay deleted")});
    if (outcome.keeps_zeros)
      lines.push_back({"note",
                       "the corrupt sectors that were overwritten with zeros stay so, and still "
                       "count as corrupt"});
  } else if (command == Command::kUndo) {
    if (const auto* journal = NewestToUndo(outcome.journals)) {
      lines.push_back(
          {"", fmt::format("Undo rolls back the last repair of etcd's data ({}).", journal->note)});
    }
  } else if (outcome.applied) {
    AnswerApply(outcome, next, lines);
  } else if (outcome.plan) {
    AnswerPlan(command, outcome, next, lines);
  } else if (command == Command::kVerify && outcome.verdict) {
    lines.push_back({"", SurvivorOf(outcome) + " would start as a single-member cluster."});
  } else if (outcome.findings) {
    AnswerInspect(outcome, next, lines);
  }
  // What is typed next is for all of them.
  for (const Outcome& other : outcome.others) {
    Lines more = Answer(command, other);
    if (more.empty()) continue;
    more.front().text = Offer("{}: {}", other.node->layout.data_directory, more.front().text);
    lines.push_back({"", ""});
    std::ranges::move(more, std::back_inserter(lines));
  }
  return lines;
}

std::vector<std::string> ConfirmingWords(const etcd::Plan& plan) {
  const std::string& name = plan.cluster.survivor.name;
  std::vector<std::string> words = {plan.fingerprint.substr(0, 4), plan.fingerprint.substr(0, 12)};
  const bool can_be_typed = !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  });
  if (can_be_typed) words.insert(words.begin(), name);
  if (name == "default") words.insert(words.begin(), "rescue");
  return words;
}

bool CanTakeOver(const etcd::Plan& plan) {
  return plan.strategy == etcd::Strategy::kForceNewCluster;
}

Status CheckUndo(const Outcome& outcome) {
  if (outcome.journals.empty()) {
    return Fail(ErrorKind::kRefused, "nothing-to-undo", "undo: no undo journal was found");
  }
  // Of an interrupted change, undo finds out itself.
  const bool perhaps = std::ranges::any_of(outcome.journals, [](const auto& journal) {
    return journal.can_undo || journal.state != edit::JournalState::kApplied;
  });
  if (perhaps) return {};
  return Fail(ErrorKind::kRefused, "changed-since",
              "undo: etcd has used the data since the rescue, and its new writes would be lost",
              "keep the recovered data, and continue with the remaining steps");
}

bool OffersDeletion(const Outcome& outcome) {
  return outcome.disk && outcome.disk->preparation.full &&
         outcome.disk->preparation.full->disposable_files > 0 && !outcome.options.remove_disposable;
}

const char* NextLabel(const etcd::PlanOptions& options) {
  const bool accepts = options.accept_loss || options.accept_cut_tail || !options.accepted.empty();
  return accepts ? "override" : "next";
}

std::string AddedFlags(const Outcome& outcome) {
  std::string deletion = OffersDeletion(outcome) ? " --remove-disposable" : "";
  if (!outcome.added.empty()) return " " + outcome.added + deletion;
  const auto& advice = outcome.advice;
  if (!advice || !advice->recommended) return deletion;
  // What apply does by itself need not be said.
  const auto& way = advice->alternatives[*advice->recommended];
  return (way.is_default() ? "" : " " + way.flags.text()) + deletion;
}

}  // namespace rescue::report
