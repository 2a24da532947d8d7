#include "rescue/repair/report/answer.h"

#include <cctype>
#include <ctime>
#include <ranges>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/repair/report/compaction_text.h"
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

void SayRefusal(const Outcome& outcome, Lines& lines) {
  if (const auto& compaction = outcome.plan->database.compaction) {
    lines.push_back({"database", DescribeCompaction(*compaction)});
    // After an apply, this is one of the numbered steps.
    if (!outcome.applied) SaySteps("WARNING", QuotaStep(outcome), lines);
  }
  if (!IsFull(outcome)) return;
  lines.push_back(
      {"WARNING", outcome.plan->database.refuses_writes
                      ? "etcd will refuse every write until space is freed (alarm NOSPACE)"
                      : "the database is full: etcd will refuse writes until space is freed"});
}

// Whoever sets things right on this kind of node would undo the rescue.
void SayWhoUndoesIt(const Outcome& outcome, Lines& lines) {
  node::Node host = outcome.host;
  if (host.kind->procedures.undone_by.empty()) return;
  // An emptied volume has no member list.
  node::TakePeerUrls(host, outcome.plan->cluster.survivor.peer_urls);
  lines.push_back({"caution", std::string(host.kind->procedures.undone_by)});
  const node::NodeCommand hold_back = procedures::HoldBack(host, outcome.plan->cluster.removed);
  if (hold_back.empty()) return;
  lines.push_back({"first", hold_back.shell, true});
  for (const StepLine& line : Render(hold_back.lookups)) lines.push_back(StepAnswer("", line.text));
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

// Says what apply does with the etcd that is running.
void SayRunning(const Outcome& outcome, Lines& lines) {
  if (outcome.running.empty()) return;
  const auto say = [&](std::string_view text) {
    lines.push_back({"running", fmt::format("{}: {}", outcome.running, text)});
  };
  const node::Layout* const layout = outcome.node ? &outcome.node->layout : nullptr;
  if (layout != nullptr && layout->host.moved_manifest.is_known()) {
    return say(
        fmt::format("etcd's manifest was moved to {}, but kubelet has not stopped etcd; apply "
                    "kills etcd with SIGKILL",
                    Printable(layout->host.moved_manifest.value, 200)));
  }
  const node::NodeCommand stop = node::StopCommand(outcome.host);
  if (!CanTakeOver(*outcome.plan)) {
    say("stop it first, because it would not notice the new WAL");
    if (!stop.empty()) lines.push_back({"", stop.shell, true});
  } else if (!outcome.host.save_first.empty()) {
    say("apply kills it, which may delete the data, so copy that first:");
    lines.push_back({"", outcome.host.save_first, true});
    return;
  } else if (outcome.supervision.restarts.is_no()) {
    return say("apply kills etcd with SIGKILL; nothing restarts etcd, so start it afterwards");
  } else {
    say(outcome.supervision.restarts.is_yes()
            ? "apply kills it with SIGKILL, and it restarts"
            : "apply kills it with SIGKILL; whether anything restarts it is unknown");
    lines.push_back(StepAnswer("", Offer("to keep undo possible, stop it first{}{}",
                                         stop.empty() ? "" : ": ", AsCommand(stop.shell))));
  }
  for (const StepLine& line : Render(stop.lookups)) lines.push_back(StepAnswer("", line.text));
}

void SayCause(const Outcome& outcome, Lines& lines) {
  if (!outcome.diagnosis) return;
  lines.push_back(
      {outcome.diagnosis->is_healthy() ? "state" : "cause", outcome.diagnosis->first().summary});
  lines.back().need = AnswerLine::Need::kUseful;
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
void SayDoubts(const causes::ApplyPermit& members, Lines& lines) {
  if (!members.caution.empty()) lines.push_back({"caution", members.caution});
  if (members.question.empty()) return;
  const bool were_asked = members.were_all_asked && !members.not_responding.empty();
  lines.push_back(
      {"question",
       members.question +
           (were_asked
                ? " A member that does not respond may still be running behind a network partition"
                : "")});
}

// Returns the repair with records of the backup, if it ranks above the planned restore.
const etcd::WayOut* FindBetterMerge(const Outcome& outcome) {
  const bool is_best =
      !outcome.ways_out.empty() && outcome.ways_out.front().kind == etcd::WayOut::Kind::kMerge;
  return is_best ? outcome.ways_out.data() : nullptr;
}

// The first line of a plan, after the member's name.
std::string DescribeVerdict(const Outcome& outcome) {
  const etcd::Plan& plan = *outcome.plan;
  if (const etcd::WayOut* const merge = FindBetterMerge(outcome)) {
    return merge->is_best ? " can be restored, but a repair with the same backup loses less."
                          : " can be restored or repaired, and each way loses something else.";
  }
  const auto& ways = outcome.ways_out;
  if (ways.size() > 1 && ways[0].kind == etcd::WayOut::Kind::kRepair && ways[0].wrong &&
      ways.back().wrong && ways[0].wrong->count < ways.back().wrong->count)
    return " can be restored, but a repair without the backup loses less.";
  return fmt::format(" can be {} as a single-member cluster{}.",
                     plan.database.compaction ? "compacted and run" : "recovered",
                     plan.facts.loses_data()        ? ", but some data is lost"
                     : plan.facts.may_return_keys() ? ", but deleted keys may return"
                                                    : "");
}

void OfferMerge(const etcd::WayOut& way, const std::string& apply, Lines& lines) {
  lines.push_back(
      {way.is_best ? "better" : "or",
       Offer("repair this member, and take only what it lacks from {}[ (<--merge>)]", way.source),
       false, AnswerLine::Weight::kStrong});
  for (const Prose& kept : etcd::DescribeFacts(way.facts).kept)
    lines.push_back({.label = "kept", .text = kept, .need = AnswerLine::Need::kUseful});
  // Its own plan names the keys that may return, before it asks for consent.
  if (way.loses_own_writes() || !way.only_in_backups.empty())
    lines.push_back({"it loses", etcd::SummarizeLoss(way)});
  if (!apply.empty()) lines.push_back({way.is_best ? "next" : "repair", apply + " --merge", true});
}

void SayWarnings(const Outcome& outcome, const std::vector<Prose>& warnings, Lines& lines) {
  using enum AnswerLine::Need;
  List(lines, "warning", warnings);
  for (AnswerLine& line : std::span(lines).last(warnings.size())) {
    if (compat::Contains(outcome.lasting_warnings, line.text) ||
        compat::Contains(outcome.plan->lasting_warnings, line.text))
      continue;
    const bool is_for_worse_way = FindBetterMerge(outcome) != nullptr;
    line.need =
        is_for_worse_way || compat::Contains(outcome.plan->notes, line.text) ? kDetail : kUseful;
  }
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
    SayRefusal(outcome, lines);
    if (outcome.disk) SaySteps("WARNING", outcome.full_disk, lines);
    if (prepares || is_unsafe) SayBoot(outcome, lines);
    if (command != Command::kPlan || next.apply.empty() ||
        (!prepares && !OffersDeletion(outcome))) {
      return SayFormer(outcome, next, lines);
    }
    lines.push_back({NextLabel(outcome.options), next.apply + AddedFlags(outcome), true});
    return;
  }
  lines.push_back({"", survivor + DescribeVerdict(outcome)});
  const etcd::WayOut* const merge = FindBetterMerge(outcome);
  std::vector<Prose> warnings = plan.warnings;
  for (const std::string& line : plan.facts.left_behind) std::erase(warnings, line);
  // The question covers members that were asked and did not respond.
  const causes::ApplyPermit& members = outcome.members;
  const bool is_urgent = members.is_member_running || !members.were_all_asked;
  if (std::erase(warnings, members.warning) > 0 && is_urgent) {
    lines.push_back({"warning", members.warning});
  }
  SayCause(outcome, lines);
  SayRefusal(outcome, lines);
  SaySteps("WARNING", outcome.full_disk, lines);
  std::ranges::move(PlanSummary(outcome), std::back_inserter(lines));
  SayPreparation(outcome, /*is_written=*/false, lines);
  SayWarnings(outcome, warnings, lines);
  SayBoot(outcome, lines);
  SayDoubts(members, lines);
  SayWhoUndoesIt(outcome, lines);
  SayRunning(outcome, lines);
  if (outcome.disk && outcome.disk->found.unwritable) {
    lines.push_back({"WARNING", outcome.disk->found.unwritable->message});
    lines.push_back({"first", outcome.disk->found.unwritable->hint});
  }
  if (const auto& refusal = outcome.apply_refusal) {
    lines.push_back(
        {"note", Offer("apply would refuse now ({}): {}", refusal->code, refusal->hint)});
  } else if (command == Command::kPlan && !next.apply.empty()) {
    lines.push_back({merge != nullptr ? "restore" : NextLabel(outcome.options),
                     next.apply + AddedFlags(outcome), true});
  }
  if (merge != nullptr)
    OfferMerge(*merge, command == Command::kPlan && !outcome.apply_refusal ? next.apply : "",
               lines);
}

// More than half of the former members serve without this one, as long as it does not tell them
// that they were removed.
void SayOthers(const Outcome& outcome, Lines& lines) {
  if (outcome.ended_at == 0 || outcome.plan->cluster.removed.size() < 2) return;
  const std::string when =
      outcome.leads == true ? fmt::format("between {} and {}", FormatTime(outcome.ended_at, "%T"),
                                          FormatTime(outcome.started_at, "%T UTC"))
                            : FormatTime(outcome.ended_at, "since %T UTC");
  lines.push_back(
      {"note",
       fmt::format(
           "etcd was down on this node {}: if {} {}", when,
           causes::NamesOf(outcome.plan->cluster.removed),
           Plural(
               outcome.plan->cluster.removed.size(),
               "was running then, the writes that it acknowledged are only on its disk",
               "were running then, the writes that they acknowledged are only on their disks"))});
}

void AnswerApply(const Outcome& outcome, const NextCommands& next, Lines& lines) {
  lines.push_back({"", SurvivorOf(outcome) + " is now a single-member cluster."});
  lines.push_back({"checked", fmt::format("the changes were written and verified{}",
                                          outcome.leads == true ? "; etcd is running again" : "")});
  SayRefusal(outcome, lines);
  std::ranges::move(PromiseLines(outcome), std::back_inserter(lines));
  SayPreparation(outcome, /*is_written=*/true, lines);
  if (const etcd::WayOut* const merge = FindBetterMerge(outcome);
      merge != nullptr && merge->is_best && !outcome.was_shown) {
    lines.push_back({"better", Offer("undo this restore, and repair the member with the same "
                                     "backup[ (<--merge>)]. That loses {}",
                                     etcd::SummarizeLoss(*merge))});
  }
  // Before the steps: without the old keys an API server would start, and read no Secret.
  if (outcome.built) List(lines, "warning", outcome.built->notes);
  List(lines, "warning", outcome.lasting_warnings);
  SayOthers(outcome, lines);
  SayBoot(outcome, lines);
  // What etcd has written since is not taken back.
  if (!next.undo.empty() && outcome.leads != true) lines.push_back({"undo", next.undo, true});
  SayNumberedSteps(UpToUnsafeBoot(outcome, NextSteps(outcome)), lines);
  if (std::string fetch = FetchCommand(outcome); !fetch.empty())
    lines.push_back({"fetch", std::move(fetch), true});
  // Of a disk, the node that gets it back may not have this program.
  if (!next.way.empty() && !outcome.disk) lines.push_back({"later", next.way, true});
  if (outcome.closed && !outcome.closed->used_by.empty()) {
    lines.push_back(
        {"note",
         "everything is written, but do not detach the disk while another program is using it: " +
             outcome.closed->used_by});
  }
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
