#include "rescue/programs/toolbox/after_refusal.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/plan_summary.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::cli {
namespace {

// Returns the lines that show the commands, each of which ends with `suffix`.
std::vector<report::AnswerLine> Show(const std::vector<WholeCommand>& commands, const char* verb,
                                     std::string_view suffix, const RescueWords& words) {
  std::vector<report::AnswerLine> lines;
  const auto say_once = [&](const char* label, const Prose& text) {
    if (!compat::Contains(lines, text, &report::AnswerLine::text)) lines.push_back({label, text});
  };
  for (const WholeCommand& command : commands) {
    for (const std::string& text : command.also) say_once("also", text);
    if (command.planned && !command.planned->plan->facts.loss.none()) {
      for (const report::AnswerLine& line : report::FactLines(command.planned->plan->facts))
        say_once(line.label.c_str(), line.text);
    }
    if (!command.first) continue;
    say_once("also", command.first->message);
    if (!command.first->hint.empty())
      lines.push_back(report::StepAnswer("first", command.first->hint));
  }
  const bool is_override = std::ranges::any_of(commands, [](const WholeCommand& command) {
    return command.overrides || command.accepts_loss;
  });
  std::string label = is_override ? "override" : "next";
  if (commands.size() > 1) {
    const bool is_member = compat::Contains(commands[0].options, "--name", &CommandOption::name);
    lines.push_back({std::exchange(label, ""),
                     fmt::format("choose the command that names {}:",
                                 is_member ? "this node's etcd member" : "the backup to restore")});
  }
  for (const WholeCommand& command : commands) {
    std::string text = words.without(verb, command.options);
    if (!command.options.empty()) text += " " + FormatOptions(command.options);
    lines.push_back({std::exchange(label, ""), fmt::format("{}{}", text, suffix), true});
  }
  return lines;
}

const char* ConfirmingSuffix(const RefusedCommand& refused) {
  return refused.command == session::Command::kPlan || refused.has_prompt ? "" : " --yes";
}

// Returns the command to repeat once the obstacle is gone. A dry run stays a dry run.
std::string ApplyAgain(const RescueWords& words) {
  return words.next.apply + (words.is_dry_run ? " --dry-run" : "");
}

bool NeedsUndo(const RefusedCommand& refused) {
  return refused.error.code == "unfinished-journal" || refused.error.code == "already-repaired" ||
         refused.outcome.applied;
}

// Returns a command to paste, or one for each name.
std::vector<report::AnswerLine> CommandLines(const RefusedCommand& refused,
                                             const std::vector<WholeCommand>& commands) {
  const auto& [command, words, has_prompt, outcome, error] = refused;
  // The hint has the next step, and deleted data cannot be undone.
  if (error.code == "ephemeral-data") return {};
  if (NeedsUndo(refused)) return {{"next", words.next.undo, true}};
  const bool undoes = command == session::Command::kUndo;
  if (undoes && error.code == "changed-since" && !outcome.journals.empty() &&
      !report::CheckUndo(outcome)) {
    return {{"next", words.next.way, true}};
  }
  const bool lacks_only_target = words.is_guess && error.code == "no-target" && commands.empty();
  if (error.code == "not-confirmed" || lacks_only_target) {
    return {{report::NextLabel(words.places.request.change.options),
             (undoes ? words.next.undo : words.next.apply) + report::AddedFlags(outcome) +
                 (has_prompt ? "" : " --yes"),
             true}};
  }
  return Show(commands, command == session::Command::kPlan ? "plan" : "apply",
              ConfirmingSuffix(refused), words);
}

}  // namespace

bool MayOptionsHelp(const RefusedCommand& refused) {
  return NeedsPlan(refused.command) && !NeedsUndo(refused) &&
         refused.error.code != "ephemeral-data" && refused.error.code != "not-confirmed";
}

std::vector<report::AnswerLine> LinesAfterRefusal(const RefusedCommand& refused,
                                                  const std::vector<WholeCommand>& commands) {
  const auto& [command, words, has_prompt, outcome, error] = refused;
  std::vector<report::AnswerLine> next = CommandLines(refused, commands);
  // The diagnosis does not know the backup, and would advise joining the cluster that is in its way.
  if (error.code == "members-answer" && !error.steps.empty()) {
    Steps steps = error.steps;
    if (!words.next.apply.empty()) steps.back().command = ApplyAgain(words);
    report::SaySteps("next", steps, next);
    return next;
  }
  // These steps renew the certificates.
  const bool is_expired = error.code == "certificates-ended";
  if (next.empty() && !error.steps.empty() && is_expired) {
    report::SaySteps("next", error.steps, next);
    return next;
  }
  if (!outcome.diagnosis || outcome.plan) return next;
  const causes::Cause& cause = outcome.diagnosis->first();
  const bool is_about_cluster =
      error.code == "members-answer" || error.code == "dns-failure" || is_expired;
  // That etcd is stopped explains no other refusal.
  if (!is_about_cluster && (cause.code == "stopped" || outcome.diagnosis->is_healthy()))
    return next;
  std::vector<report::AnswerLine> lines = report::CauseLines(*outcome.diagnosis);
  lines.front().label = "cause";
  const bool has_command = compat::Contains(next, "next", &report::AnswerLine::label) ||
                           (!next.empty() && !is_about_cluster);
  if (is_about_cluster && !next.empty())
    lines.push_back({"caution", "the override loses any data that only the other members have"});
  std::ranges::move(next, std::back_inserter(lines));
  // These two cures would lead back to the command that has just failed.
  const bool repeats = cause.cure == causes::Cure::kApply || cause.Does(Action::kPlan);
  if (!has_command && !repeats) report::SayCure(cause, lines);
  return lines;
}

bool LacksOnlyConsent(const std::vector<WholeCommand>& commands) {
  if (commands.size() != 1) return false;
  const WholeCommand& command = commands.front();
  const auto gives_consent = [](const CommandOption& option) {
    return option.name == "--accept-loss" || option.name == "--accept-cut-tail";
  };
  return command.planned && !command.overrides && !command.planned->nothing_to_do() &&
         std::ranges::any_of(command.options, gives_consent);
}

std::vector<report::AnswerLine> LinesForConsent(const RefusedCommand& refused,
                                                WholeCommand command) {
  command.also.clear();
  command.planned.reset();
  // A plan is saved only once it has the consent.
  std::vector<report::AnswerLine> lines =
      Show({command}, refused.words.out.empty() ? "apply" : "plan", ConfirmingSuffix(refused),
           refused.words);
  lines.insert(lines.begin(),
               {"note",
                "nothing was written. If neither another member nor a backup has better data, "
                "this command gives your consent:"});
  return lines;
}

std::vector<report::AnswerLine> LinesForServingCluster(const RefusedCommand& refused) {
  const auto& [command, words, has_prompt, outcome, error] = refused;
  const causes::Diagnosis& diagnosis = *outcome.diagnosis;
  std::vector<report::AnswerLine> lines = {{"", "The cluster is healthy and needs no rescue."}};
  if (!diagnosis.is_healthy()) {
    lines = report::CauseLines(diagnosis);
    lines.push_back({"plan", "not needed: " + error.message});
    report::SayCure(diagnosis.first(), lines);
  }
  // The operator may know that this cluster has lost its data.
  if (words.places.request.change.source.restores() && !words.next.apply.empty()) {
    const node::NodeCommand stop = node::StopCommand(outcome.host);
    Steps steps = {Heading(
        "to replace its data with the backup, stop etcd on every member, and restore it here")};
    if (!stop.empty()) Append(steps, procedures::WithCommand({.action = Action::kStop}, stop));
    steps.push_back({.command = ApplyAgain(words), .action = Action::kRestore});
    report::SaySteps("otherwise", steps, lines);
  }
  return lines;
}

}  // namespace rescue::cli
