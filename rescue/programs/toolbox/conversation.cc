#include "rescue/programs/toolbox/conversation.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/procedures/local_steps.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/command.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/confirmation.h"
#include "rescue/programs/toolbox/new_machine.h"
#include "rescue/programs/toolbox/whole_command.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/plan_summary.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::cli {
namespace {

// Returns the typed arguments that `verb` takes too and that `way` does not replace. Each has a
// space before it.
std::string RepeatArguments(const Typed& line, const std::vector<std::string>& words,
                            const char* verb, std::span<const CommandOption> way = {}) {
  const CLI::App* const typed = line.program.get_subcommand(words.front());
  const CLI::App* const other = line.program.get_subcommand(verb);
  std::string repeated;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string name = words[i].substr(0, words[i].find('='));
    const CLI::Option* const option =
        name.starts_with('-') ? typed->get_option_no_throw(name) : nullptr;
    const bool has_value =
        option != nullptr && option->get_items_expected_max() > 0 && name == words[i];
    const bool says_how = name == "--yes" || name == "--json" || name == "--quick" ||
                          name == "-v" || name == "--verbose" || name == "--dry-run";
    const bool decided = option != nullptr && IsReplaced(name, way);
    const bool keep =
        !says_how && !decided && (option == nullptr || other->get_option_no_throw(name) != nullptr);
    if (keep) repeated += " " + ShellWord(words[i]);
    if (!has_value) continue;
    // An option that may be repeated takes all that follows, up to the next one.
    do {
      if (++i < words.size() && keep) repeated += " " + ShellWord(words[i]);
    } while (option->get_allow_extra_args() && i + 1 < words.size() &&
             !words[i + 1].starts_with('-'));
  }
  return repeated;
}

std::string Repeat(const Typed& line, const std::vector<std::string>& words, const char* verb,
                   std::span<const CommandOption> way = {}) {
  return fmt::format("etcd-rescue {}{}", verb, RepeatArguments(line, words, verb, way));
}

// apply and undo without --yes, where nobody can be asked: show what would happen.
session::Command Unconfirmed(session::Command command) {
  return command == session::Command::kApply ? session::Command::kPlan : session::Command::kInspect;
}

constexpr std::string_view kDeclined = "declined";

// The plan, or what an undo would take back, is on the terminal. Typing the word also answers the
// plan's question. A loss that no option has accepted needs a word of its own.
Status AskForWord(const session::Request& request, const session::Outcome& outcome,
                  bool asks_for_loss) {
  const std::vector<std::string> words = asks_for_loss  ? std::vector<std::string>{"accept-loss"}
                                         : outcome.plan ? report::ConfirmingWords(*outcome.plan)
                                                        : std::vector<std::string>{"undo"};
  const std::string& place = request.disk ? request.disk->name : request.data_directory;
  const std::string& condition = outcome.members.condition;
  const std::string question =
      fmt::format("{}This changes the {}{}.\nType {} to write, or anything else to cancel:",
                  condition.empty() ? "" : condition + "\n", request.disk ? "disk" : "directory",
                  place.empty() ? "" : " " + Escaped(place), words.front());
  if (Confirm(question, words, /*uses_secret=*/request.disk.has_value())) return {};
  return Fail(ErrorKind::kRefused, kDeclined,
              fmt::format("You did not type {}. Nothing was written", words.front()));
}

// What may follow from the refusals that were overridden.
void SayWorstCases(session::Request request, Console& out) {
  const std::set<std::string> accepted = request.change.options.accepted;
  for (const auto& option : session::AllOptions()) {
    if (option.name == "accept-loss") continue;  // The plan has stated that loss itself.
    if (option.worst_case.empty() || session::OptionText(option.slot(request)) != "yes") continue;
    out.Line(fmt::format("--{}: at worst, {}", option.name, option.worst_case));
  }
  for (const auto& [code, worst_case] : etcd::kAcceptable) {
    if (!accepted.contains(std::string(code))) continue;
    out.Line(fmt::format("--accept {}: at worst, {}", code, worst_case));
  }
}

// What a plan names has to be there for whoever applies it in another folder.
void NameInFull(session::Request& request) {
  std::string source = request.change.source.name();
  std::vector<std::string*> paths = {&request.journal_directory, &source};
  if (request.disk) {
    paths.push_back(&request.disk->name);
  } else {
    paths.insert(paths.end(), {&request.data_directory, &request.log_directory});
  }
  for (std::string* const path : paths) {
    std::error_code error;
    if (!std::filesystem::exists(*path, error)) continue;
    *path = std::filesystem::absolute(*path, error).lexically_normal();
  }
  request.change.source.SetName(std::move(source));
}

// For `apply FILE`.
Status KeepPlan(session::Request request, const session::Outcome& outcome,
                const std::string& file) {
  request.command = session::Command::kApply;
  request.change.confirmed_plan = outcome.plan->fingerprint;
  request.change.options = outcome.options;
  if (request.disk) request.disk->consent_uuid = outcome.disk->found.inside.uuid;
  const std::string text = JsonText(unattended::WriteJob(std::move(request))) + "\n";
  return WriteWhole(file, AsBytes(text), /*replace=*/true);
}

Result<session::Request> RequestFor(session::Command command, const RescueWords& words) {
  if (!words.plan_file) return Fail(words.plan_file.error());
  // A script may run on another machine than it was meant for.
  if (words.is_guess && words.yes) {
    return Fail(ErrorKind::kUsage, "no-target",
                "--yes requires an explicit target, and none was given",
                "specify the data directory on the command line");
  }
  ASSIGN_OR_RETURN(auto request, MakeRequest(words.places));
  request.command = command;
  if (!words.out.empty()) NameInFull(request);
  if (!words.hash_at.empty()) {
    char* end = nullptr;
    auto& at = request.hash_at.emplace();
    at.revision = std::strtoull(words.hash_at.c_str(), &end, 10);
    if (*end == ':') at.compact_revision = std::strtoull(end + 1, &end, 10);
    if (*end != '\0') {
      return Fail(ErrorKind::kUsage, "usage", "--hash-at: invalid revision: " + words.hash_at);
    }
  }
  if (request.change.source.restores()) {
    if (words.has_strategy && request.change.options.strategy != etcd::Strategy::kRestore) {
      return Fail(ErrorKind::kUsage, "not-for-strategy",
                  "--from can only be used with --strategy restore");
    }
    request.change.options.strategy = etcd::Strategy::kRestore;
  }
  return request;
}

// A backup's data are to begin on a machine where nothing says who it is.
bool LacksNames(const Status& status, const RescueWords& words) {
  const session::ChangeRequest& change = words.places.request.change;
  return !status && status.error().code == "no-name" && change.source.restores() &&
         change.options.name.empty() && change.options.peer_urls.empty();
}

// Whether something starts etcd with a name and a peer URL of the operator's choice. K3s, RKE2 and
// k0s derive both from the machine, and so does kubeadm on a machine that has no etcd yet.
bool HasOwnSettings(const session::Outcome& outcome) {
  if (!outcome.node || !outcome.host.kind->home.usual.empty()) return false;
  const node::Layout& layout = outcome.node->layout;
  return layout.etcd || layout.pod || layout.host.unit.is_known();
}

std::string Options(const OwnNames& own) {
  return fmt::format("--name {} --peer-url {}", ShellWord(own.name), own.peer_url);
}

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
  // Scripts run the command behind `next`, so one that accepts a loss or a risk has another label.
  const bool is_override = std::ranges::any_of(commands, [](const WholeCommand& command) {
    return command.overrides || command.accepts_loss;
  });
  std::string label = is_override ? "override" : "next";
  if (commands.size() > 1) {
    lines.push_back(
        {std::exchange(label, ""), "choose the command that names this node's etcd member:"});
  }
  for (const WholeCommand& command : commands) {
    std::string text = words.without(verb, command.options);
    if (!command.options.empty()) text += " " + FormatOptions(command.options);
    lines.push_back({std::exchange(label, ""), fmt::format("{}{}", text, suffix), true});
  }
  return lines;
}

// Whether there is one plan, which needs the consent to a loss but overrides no safety check.
bool LacksOnlyConsent(const std::vector<WholeCommand>& commands) {
  if (commands.size() != 1) return false;
  const WholeCommand& command = commands.front();
  const auto gives_consent = [](const CommandOption& option) {
    return option.name == "--accept-loss" || option.name == "--accept-cut-tail";
  };
  return command.planned && !command.overrides && !command.planned->nothing_to_do() &&
         std::ranges::any_of(command.options, gives_consent);
}

// One of the five, from what was typed to its exit code.
class Conversation {
 public:
  Conversation(session::Command command, const RescueWords& words)
      : command_(command), words_(words) {}

  int Run() {
    const Status status = Work();
    RewriteCure();
    if (!status && status.error().code == kDeclined) {
      // With what went wrong when the disk was closed, if anything did.
      (void)Finish({}, /*has_written=*/false,
                   [&](Console& out) { out.Line(status.error().message + "."); });
      return static_cast<int>(status.error().kind);
    }
    if (!status && !json_ && status.error().code == "in-use" && outcome_.diagnosis &&
        outcome_.diagnosis->serves) {
      return SayNoRescueIsNeeded(status.error());
    }
    // Only planning again shows what a refusal of damaged data needs.
    const bool is_damaged = !status && !json_ && status.error().kind == ErrorKind::kDataDamaged;
    if (is_damaged && LacksOnlyConsent(WholeCommands(status.error()))) {
      return SayPlanThatNeedsConsent(status.error());
    }
    return Finish(
        status, may_write_, [&](Console& out) { Say(status, out); },
        [&] { return json_ ? std::vector<report::AnswerLine>() : WhatNextOrCure(status.error()); });
  }

 private:
  // A plan may be followed by the prompt, or by the command that confirms it.
  std::vector<report::AnswerLine> Fitted(const std::vector<report::AnswerLine>& plan,
                                         bool is_followed) const {
    constexpr std::size_t kFollowingRows = 4;
    return words_.places.verbose ? plan
                                 : report::FitOnScreen(plan, is_followed ? kFollowingRows : 0);
  }

  Status Work();
  Status RunPipeline();
  void RewriteCure();
  bool LeaveConsentToPrompt(const Error& refusal);
  report::NextCommands CommandsForThisPlan() const;
  void Say(const Status& status, Console& out) const;
  int SayNoRescueIsNeeded(const Error& refusal) const;
  int SayPlanThatNeedsConsent(const Error& refusal);
  const std::vector<WholeCommand>& WholeCommands(const Error& error);
  std::vector<report::AnswerLine> WhatNext(const Error& error);
  std::vector<report::AnswerLine> WhatNextOrCure(const Error& error);

  const session::Command command_;
  const RescueWords& words_;
  const bool json_ = words_.places.json;
  // Who is asked before it is written; programs get what they got since the first release.
  const bool is_person_ = !json_ && !words_.yes;
  const bool asks_ = is_person_ && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  const bool may_write_ = WritesData(command_) && (words_.yes || asks_);
  const bool only_shows_ = WritesData(command_) && !may_write_;

  Console talk_{json_ ? -1 : STDERR_FILENO};
  bool asks_for_loss_ = false;
  disk::UnlockCache unlocked_;
  std::optional<session::Request> request_;
  session::Outcome outcome_;
  std::optional<OwnNames> own_;  // of a new machine, where nothing else says who it is
  std::optional<std::vector<WholeCommand>> whole_commands_;
};

Status Conversation::Work() {
  auto request = RequestFor(only_shows_ ? Unconfirmed(command_) : command_, words_);
  if (!request) {
    const bool is_unnamed = words_.places.directories.empty() && words_.places.disks.empty();
    const bool explains = command_ == session::Command::kInspect || NeedsPlan(command_);
    if (is_unnamed && explains && words_.places.request.change.source.is_own_data()) {
      if (auto observed = live::ObserveMissingDirectory()) {
        outcome_.diagnosis = std::move(observed->diagnosis);
        // The error would suggest a restore, which is wrong if only this member's data is gone.
        const auto permit = causes::MayApply(observed->observations, {});
        if (NeedsPlan(command_) && !permit && permit.error().code == "members-answer") {
          return Fail(permit.error());
        }
      }
    }
    return Fail(std::move(request).error());
  }
  request_ = *std::move(request);
  request_->diagnose = command_ != session::Command::kUndo;
  request_->reads_keys = command_ == session::Command::kInspect && json_ && !request_->quick;
  request_->before_undo = command_ == session::Command::kUndo && only_shows_;
  if (request_->disk) request_->disk->unlocked = &unlocked_;
  session::ChangeRequest& change = request_->change;
  change.recommend = !change.source.restores()
                         ? command_ == session::Command::kPlan && !words_.has_strategy &&
                               change.confirmed_plan.empty()
                         : is_person_;
  change.advise = json_ && only_shows_ && !change.source.restores();
  if (may_write_ && asks_) {
    request_->confirm = [this] {
      Console out(STDOUT_FILENO);
      Say({}, out);
      return AskForWord(*request_, outcome_, asks_for_loss_);
    };
  }
  RETURN_IF_ERROR(RunPipeline());
  if (!words_.out.empty()) RETURN_IF_ERROR(KeepPlan(*request_, outcome_, words_.out));
  if (request_->before_undo) RETURN_IF_ERROR(report::CheckUndo(outcome_));
  if (!only_shows_ || outcome_.nothing_to_do()) return {};
  return Fail(ErrorKind::kRefused, "not-confirmed",
              json_ ? "nothing was written"
                    : "nothing was written: there is no terminal to ask for confirmation",
              "add --yes to write without confirmation");
}

// The cure may refer to other members that are on this machine.
void Conversation::RewriteCure() {
  if (!outcome_.diagnosis || outcome_.diagnosis->is_healthy() || !request_ || request_->disk)
    return;
  procedures::RewriteForThisMachine(*outcome_.diagnosis,
                                    node::FindLocalCluster(request_->data_directory));
}

// If the best strategy was chosen and lacks only the consent to a loss, the prompt asks for it.
bool Conversation::LeaveConsentToPrompt(const Error& refusal) {
  const auto& advice = outcome_.advice;
  if (!request_->confirm || refusal.kind != ErrorKind::kDataDamaged || outcome_.plan || !advice ||
      !advice->recommended) {
    return false;
  }
  const etcd::Alternative& way = advice->alternatives[*advice->recommended];
  etcd::PlanOptions& options = request_->change.options;
  if (!way.needs_acceptance || way.options.strategy != options.strategy ||
      way.options.keep_ids != options.keep_ids) {
    return false;
  }
  options.accept_loss = way.options.accept_loss;
  options.accept_cut_tail = way.options.accept_cut_tail;
  options.accepted.insert(way.options.accepted.begin(), way.options.accepted.end());
  return asks_for_loss_ = true;
}

// Where it ends for want of a name, once more with that of this machine.
Status Conversation::RunPipeline() {
  StageLines lines(talk_, /*brief=*/!words_.places.verbose, !words_.places.progress.empty());
  request_->kept_findings = std::make_shared<session::KeptFindings>();
  Status status = session::Run(*request_, lines, outcome_);
  if (!status && LeaveConsentToPrompt(status.error())) {
    outcome_ = {};
    status = session::Run(*request_, lines, outcome_);
  }
  if (is_person_ && LacksNames(status, words_) && !HasOwnSettings(outcome_)) {
    own_ = NamesOfThisMachine();
  }
  if (!own_) return status;
  request_->change.options.name = own_->name;
  request_->change.options.peer_urls = {own_->peer_url};
  outcome_ = {};
  status = session::Run(*request_, lines, outcome_);
  outcome_.added = Options(*own_) + (outcome_.added.empty() ? "" : " ") + outcome_.added;
  return status;
}

// Returns the commands that get past the error. They are searched for only once.
const std::vector<WholeCommand>& Conversation::WholeCommands(const Error& error) {
  if (whole_commands_) return *whole_commands_;
  std::vector<WholeCommand>& commands = whole_commands_.emplace();
  // Other options lead to another plan than the one that was approved.
  if (!request_ || !NeedsPlan(command_) || !request_->change.confirmed_plan.empty() ||
      outcome_.applied) {
    return commands;
  }
  session::Request request = *request_;
  request.diagnose = false;
  commands = FindWholeCommands(std::move(request), outcome_, error);
  for (WholeCommand& command : commands) {
    if (!own_) continue;
    command.options.insert(command.options.begin(),
                           {{"--name", own_->name}, {"--peer-url", own_->peer_url}});
  }
  return commands;
}

// A repair that loses something is a plan for people. Scripts get the exit code of the refusal, and
// find the command where it is after any refusal.
int Conversation::SayPlanThatNeedsConsent(const Error& refusal) {
  WholeCommand command = WholeCommands(refusal).front();
  session::Outcome planned = *command.planned;
  planned.diagnosis = outcome_.diagnosis;
  (void)Finish({}, /*has_written=*/false, [&](Console& out) {
    out.Answer(Fitted(report::Answer(command_, planned), /*is_followed=*/true));
    if (words_.places.verbose) out.Lines(report::ToText(planned));
  });
  const bool plans = command_ == session::Command::kPlan;
  std::vector<report::AnswerLine> lines = {
      {"note",
       "nothing was written. If neither another member nor a backup has better data, "
       "this command gives your consent:"}};
  command.also.clear();
  command.planned.reset();
  // A plan is saved only once it has the consent.
  std::ranges::move(Show({command}, words_.out.empty() ? "apply" : "plan",
                         plans || asks_ ? "" : " --yes", words_),
                    std::back_inserter(lines));
  talk_.Answer(lines);
  return static_cast<int>(refusal.kind);
}

// Returns a command to paste after a refusal, or one for each name.
std::vector<report::AnswerLine> Conversation::WhatNext(const Error& error) {
  const bool plans = command_ == session::Command::kPlan;
  // The hint has the next step, and deleted data cannot be undone.
  if (error.code == "ephemeral-data") return {};
  if (error.code == "unfinished-journal" || error.code == "already-repaired" || outcome_.applied)
    return {{"next", words_.next.undo, true}};
  if (command_ == session::Command::kUndo && error.code == "changed-since" &&
      !outcome_.journals.empty() && !report::CheckUndo(outcome_)) {
    return {{"next", words_.next.way, true}};
  }
  if (words_.is_guess && error.code == "no-target" && command_ == session::Command::kApply) {
    RescueWords named = words_;
    named.is_guess = false;
    const auto request = RequestFor(command_, named);
    const auto commands =
        request ? FindWholeCommands(*request, {}, error) : std::vector<WholeCommand>();
    if (!commands.empty()) return Show(commands, "apply", " --yes", words_);
  }
  if (error.code == "not-confirmed" || (words_.is_guess && error.code == "no-target")) {
    const std::string& same =
        command_ == session::Command::kUndo ? words_.next.undo : words_.next.apply;
    return {{report::NextLabel(words_.places.request.change.options),
             same + report::AddedFlags(outcome_) + " --yes", true}};
  }
  return Show(WholeCommands(error), plans ? "plan" : "apply", plans || asks_ ? "" : " --yes",
              words_);
}

// Returns WhatNext, with the cause before it, and with the cure if no command goes on with this one.
std::vector<report::AnswerLine> Conversation::WhatNextOrCure(const Error& error) {
  std::vector<report::AnswerLine> next = WhatNext(error);
  // The diagnosis does not know the backup, and would advise joining the cluster that is in its way.
  if (error.code == "members-answer" && !error.steps.empty()) {
    Steps steps = error.steps;
    if (!words_.next.apply.empty()) steps.back().command = words_.next.apply;
    report::SaySteps("next", steps, next);
    return next;
  }
  if (!outcome_.diagnosis || outcome_.plan) return next;
  const causes::Cause& cause = outcome_.diagnosis->first();
  const bool is_about_cluster =
      error.code == "members-answer" || error.code == "certificates-ended";
  // That etcd is stopped explains no other refusal.
  if (!is_about_cluster && (cause.code == "stopped" || outcome_.diagnosis->is_healthy()))
    return next;
  std::vector<report::AnswerLine> lines = report::CauseLines(*outcome_.diagnosis);
  lines.front().label = "cause";
  const bool has_command = compat::Contains(next, "next", &report::AnswerLine::label) ||
                           (!next.empty() && !is_about_cluster);
  std::ranges::move(next, std::back_inserter(lines));
  // These two cures would lead back to the command that has just failed.
  const bool repeats = cause.cure == causes::Cure::kApply || cause.Does(Action::kPlan);
  if (!has_command && !repeats) report::SayCure(cause, lines);
  return lines;
}

// A cluster that has a leader is no error for people. Scripts get the exit code of the refusal.
int Conversation::SayNoRescueIsNeeded(const Error& refusal) const {
  const causes::Diagnosis& diagnosis = *outcome_.diagnosis;
  std::vector<report::AnswerLine> lines = {{"", "The cluster is healthy and needs no rescue."}};
  if (!diagnosis.is_healthy()) {
    lines = report::CauseLines(diagnosis);
    lines.push_back({"plan", "not needed: " + refusal.message});
    report::SayCure(diagnosis.first(), lines);
  }
  // The operator may know that this cluster has lost its data.
  if (words_.places.request.change.source.restores() && !words_.next.apply.empty()) {
    const node::NodeCommand stop = node::StopCommand(outcome_.host);
    Steps steps = {Heading(
        "to replace its data with the backup, stop etcd on every member, and restore it here")};
    if (!stop.empty()) Append(steps, procedures::WithCommand({.action = Action::kStop}, stop));
    steps.push_back({.command = words_.next.apply, .action = Action::kRestore});
    report::SaySteps("otherwise", steps, lines);
  }
  (void)Finish({}, /*has_written=*/false, [&](Console& out) { out.Answer(lines); });
  return static_cast<int>(refusal.kind);
}

// A recommended strategy ignores the typed options of other strategies, which apply would refuse.
report::NextCommands Conversation::CommandsForThisPlan() const {
  report::NextCommands next = words_.next;
  const auto& advice = outcome_.advice;
  if (!next.apply.empty() && advice && advice->recommended) {
    next.apply = words_.without("apply", advice->alternatives[*advice->recommended].retry);
  }
  return next;
}

void Conversation::Say(const Status& status, Console& out) const {
  if (json_) {
    nlohmann::json document =
        report::ToJson(request_ ? request_->command : command_, outcome_, status);
    if (command_ == session::Command::kInspect) report::AddKeys(outcome_, document);
    out.Document(JsonText(document));
    return;
  }
  if (status || status.error().code == "not-confirmed") {
    auto answer = report::Answer(command_, outcome_, CommandsForThisPlan());
    if (own_) {
      answer.insert(answer.begin() + 1,
                    {"member", fmt::format("{} at {} (this machine's host name and address)",
                                           own_->name, own_->peer_url)});
    }
    if (!words_.out.empty()) {
      answer.push_back({"next",
                        fmt::format("etcd-rescue apply {}{}", ShellWord(words_.out),
                                    FormatOptions("--secret", words_.places.secrets)),
                        true});
    }
    const bool is_plan = outcome_.plan && !outcome_.applied;
    out.Answer(is_plan ? Fitted(answer, command_ != session::Command::kPlan) : answer);
    if (outcome_.plan) SayWorstCases(*request_, out);
  }
  if (!words_.places.verbose) return;
  const bool has_failed = !status && report::WritesData(command_);
  out.Lines(report::ToText(has_failed ? report::AfterFailure(outcome_) : outcome_));
}

}  // namespace

report::NextCommands CommandsForSameData(const Typed& typed, const std::vector<std::string>& line) {
  return {Repeat(typed, line, "plan"), Repeat(typed, line, "apply"), Repeat(typed, line, "undo"),
          Repeat(typed, line, "report"), Repeat(typed, line, "next")};
}

std::string WordsForSameData(const Typed& typed, const std::vector<std::string>& line) {
  return std::string(Trimmed(RepeatArguments(typed, line, "diagnose")));
}

int Converse(session::Command command, RescueWords words, const Typed& typed) {
  std::vector<std::string> line = typed.words;
  const std::vector<std::string> named = words.places.directories;
  NameTheOnly(words.places);
  words.is_guess = words.places.directories != named;
  if (words.is_guess) line.push_back(words.places.directories.front());
  const CLI::Option* const strategy =
      typed.program.get_subcommand(line.front())->get_option_no_throw("--strategy");
  words.has_strategy = strategy != nullptr && strategy->count() > 0;
  words.next = CommandsForSameData(typed, line);
  words.places.request.disk_words = WordsForSameData(typed, line);
  if (!words.apply_plan_file.empty()) words.next.apply = words.apply_plan_file;
  if (!words.out.empty()) words.next.apply.clear();  // the file is for that
  words.without = [&](const char* verb, std::span<const CommandOption> way) {
    return Repeat(typed, line, verb, way);
  };
  return Conversation(command, words).Run();
}

}  // namespace rescue::cli
