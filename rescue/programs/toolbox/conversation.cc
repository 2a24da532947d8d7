// The commands come first. The rest of this file has their steps: run the pipeline, show its
// outcome, ask, and end with the exit code.
#include "rescue/programs/toolbox/conversation.h"

#include <unistd.h>

#include "rescue/advice/procedures/local_steps.h"
#include "rescue/common/base/command.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/after_refusal.h"
#include "rescue/programs/toolbox/confirmation.h"
#include "rescue/programs/toolbox/new_machine.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

constexpr std::string_view kDeclined = "declined";

class Conversation {
 public:
  Conversation(session::Command command, RescueWords words)
      : command_(command), words_(std::move(words)) {}

  int Run() {
    if (command_ == session::Command::kPlan) return End(Plan());
    if (!WritesData(command_)) return End(Read());
    return End(may_write() ? Write() : Preview());
  }

 private:
  Status Read();
  Status Plan();
  Status Write();
  Status Preview();

  Status Prepare(session::Command command);
  Error ExplainMissingDirectory(Error error);
  Status RunPipeline();
  bool LeaveConsentToPrompt(const Error& refusal);
  bool UseNamesOfThisMachine(const Error& refusal);
  Status SavePlan() const;

  void Show(const Status& status, Console& out) const;
  report::NextCommands CommandsForThisPlan() const;
  Status Ask() const;

  int End(const Status& status);
  int EndWithRefusal(const Error& error);
  std::vector<WholeCommand> FindCommands(const RefusedCommand& refused) const;

  bool may_write() const {
    return WritesData(command_) && (words_.yes || consent_ == Consent::kPrompt);
  }

  const session::Command command_;
  const RescueWords words_;
  const Consent consent_ = FindConsent(words_.yes, words_.places.json);
  Console talk_{words_.places.json ? -1 : STDERR_FILENO};
  disk::UnlockCache unlocked_;
  std::optional<session::Request> request_;
  session::Outcome outcome_;
  bool asks_for_loss_ = false;
  std::optional<OwnNames> own_;  // of a new machine, where nothing else says who it is
};

// ---- the commands ----

// inspect and verify.
Status Conversation::Read() {
  RETURN_IF_ERROR(Prepare(command_));
  request_->reads_keys =
      command_ == session::Command::kInspect && words_.places.json && !request_->quick;
  return RunPipeline();
}

Status Conversation::Plan() {
  RETURN_IF_ERROR(Prepare(command_));
  session::ChangeRequest& change = request_->change;
  // A dry run shows the strategy that apply takes, also if another one is better.
  change.advise = words_.is_dry_run && words_.places.json && !change.source.restores();
  change.recommend = !words_.is_dry_run && !words_.has_strategy && change.confirmed_plan.empty() &&
                     !change.source.restores();
  RETURN_IF_ERROR(RunPipeline());
  return words_.out.empty() ? Status() : SavePlan();
}

// apply and undo: plan, show, ask, apply. The pipeline calls back between the plan and its first
// write, so that a disk is unlocked and read only once.
Status Conversation::Write() {
  RETURN_IF_ERROR(Prepare(command_));
  if (consent_ == Consent::kPrompt) {
    request_->confirm = [this] {
      Console out(STDOUT_FILENO);
      Show({}, out);
      return Ask();
    };
  }
  return RunPipeline();
}

// Without --yes and without a prompt, apply and undo only show what they would do.
Status Conversation::Preview() {
  const bool undoes = command_ == session::Command::kUndo;
  RETURN_IF_ERROR(Prepare(undoes ? session::Command::kInspect : session::Command::kPlan));
  request_->before_undo = undoes;
  request_->change.advise = words_.places.json && !request_->change.source.restores();
  RETURN_IF_ERROR(RunPipeline());
  if (undoes) RETURN_IF_ERROR(report::CheckUndo(outcome_));
  if (outcome_.nothing_to_do()) return {};
  return Fail(NotConfirmed(consent_, words_.places.json, "nothing was written", "write"));
}

// ---- running the pipeline ----

Status Conversation::Prepare(session::Command command) {
  auto request = RequestFor(command, words_);
  if (!request) return Fail(ExplainMissingDirectory(std::move(request).error()));
  request_ = *std::move(request);
  request_->diagnose = command_ != session::Command::kUndo;
  request_->kept_findings = std::make_shared<session::KeptFindings>();
  request_->unpacked = session::NewUnpackCache();
  if (request_->disk) request_->disk->unlocked = &unlocked_;
  return {};
}

Error Conversation::ExplainMissingDirectory(Error error) {
  const PlaceWords& places = words_.places;
  const bool is_unnamed = places.directories.empty() && places.disks.empty();
  const bool explains = command_ == session::Command::kInspect || NeedsPlan(command_);
  if (!is_unnamed || !explains || !places.request.change.source.is_own_data()) return error;
  auto observed = live::ObserveMissingDirectory();
  if (!observed) return error;
  outcome_.diagnosis = std::move(observed->diagnosis);
  // The error would suggest a restore, which is wrong if only this member's data is gone.
  const auto permit = causes::MayApply(observed->observations, {});
  if (NeedsPlan(command_) && !permit && permit.error().code == "members-answer")
    return permit.error();
  return error;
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

// Two refusals only lack something that the plan then shows. Each is answered once.
Status Conversation::RunPipeline() {
  StageLines lines(talk_, /*brief=*/!words_.places.verbose, !words_.places.progress.empty());
  Status status;
  do {
    outcome_ = {};
    status = session::Run(*request_, lines, outcome_);
  } while (!status &&
           (LeaveConsentToPrompt(status.error()) || UseNamesOfThisMachine(status.error())));
  if (own_) outcome_.added = Options(*own_);
  return status;
}

// If the best strategy was chosen and lacks only the consent to a loss, the prompt asks for it.
bool Conversation::LeaveConsentToPrompt(const Error& refusal) {
  const auto& advice = outcome_.advice;
  if (!request_->confirm || asks_for_loss_ || refusal.kind != ErrorKind::kDataDamaged ||
      outcome_.plan || !advice || !advice->recommended) {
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

// For a restore on a machine where nothing names the member. A disk belongs to another machine.
bool Conversation::UseNamesOfThisMachine(const Error& refusal) {
  etcd::PlanOptions& options = request_->change.options;
  const bool lacks_names = refusal.code == "no-name" && request_->change.source.restores() &&
                           options.name.empty() && options.peer_urls.empty();
  if (request_->disk || !lacks_names || HasOwnSettings(outcome_)) return false;
  own_ = NamesOfThisMachine();
  if (!own_) return false;
  options.name = own_->name;
  options.peer_urls = {own_->peer_url};
  return true;
}

// For `apply FILE`.
Status Conversation::SavePlan() const {
  session::Request request = *request_;
  request.command = session::Command::kApply;
  request.change.confirmed_plan = outcome_.plan->fingerprint;
  request.change.options = outcome_.options;
  if (request.disk) request.disk->consent_uuid = outcome_.disk->found.inside.uuid;
  const std::string text = JsonText(unattended::WriteJob(std::move(request))) + "\n";
  return WriteWhole(words_.out, AsBytes(text), /*replace=*/true);
}

// ---- showing and asking ----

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

void Conversation::Show(const Status& status, Console& out) const {
  if (words_.places.json) {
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
    out.Answer(answer);
    if (outcome_.plan) SayWorstCases(*request_, out);
  }
  if (!words_.places.verbose) return;
  const bool has_failed = !status && report::WritesData(command_);
  out.Lines(report::ToText(has_failed ? report::AfterFailure(outcome_) : outcome_));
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

// The plan, or what an undo would take back, is on the terminal. Typing the word also answers the
// plan's question. A loss that no option has accepted needs a word of its own.
Status Conversation::Ask() const {
  const std::vector<std::string> words = asks_for_loss_  ? std::vector<std::string>{"accept-loss"}
                                         : outcome_.plan ? report::ConfirmingWords(*outcome_.plan)
                                                         : std::vector<std::string>{"undo"};
  const std::string& place = request_->disk ? request_->disk->name : request_->data_directory;
  const std::string& condition = outcome_.members.condition;
  const std::string question =
      fmt::format("{}This changes the {}{}.\nType {} to write, or anything else to cancel:",
                  condition.empty() ? "" : condition + "\n", request_->disk ? "disk" : "directory",
                  place.empty() ? "" : " " + Escaped(place), words.front());
  if (Confirm(question, words, /*uses_secret=*/request_->disk.has_value())) return {};
  return Fail(ErrorKind::kRefused, kDeclined,
              fmt::format("You did not type {}. Nothing was written", words.front()));
}

// ---- the end ----

int Conversation::End(const Status& status) {
  // The cure may refer to other members that are on this machine.
  if (outcome_.diagnosis && !outcome_.diagnosis->is_healthy() && request_ && !request_->disk) {
    procedures::RewriteForThisMachine(*outcome_.diagnosis,
                                      node::FindLocalCluster(request_->data_directory));
  }
  if (!status && !words_.places.json) return EndWithRefusal(status.error());
  return Finish(
      status, may_write(), [&](Console& out) { Show(status, out); },
      [] { return std::vector<report::AnswerLine>(); });
}

int Conversation::EndWithRefusal(const Error& error) {
  const RefusedCommand refused{command_, words_, HasOperator(consent_), outcome_, error};
  // Three refusals are ordinary answers for a person. Scripts still get their exit codes.
  const auto answer = [&](const std::function<void(Console&)>& say) {
    (void)Finish({}, /*has_written=*/false, say);
    return static_cast<int>(error.kind);
  };
  if (error.code == kDeclined) return answer([&](Console& out) { out.Line(error.message + "."); });
  if (error.code == "in-use" && outcome_.diagnosis && outcome_.diagnosis->serves) {
    return answer([&](Console& out) { out.Answer(LinesForServingCluster(refused)); });
  }
  // Only planning again shows whether damaged data needs more than the consent to a loss.
  const bool is_damaged = error.kind == ErrorKind::kDataDamaged;
  const auto commands = is_damaged ? FindCommands(refused) : std::vector<WholeCommand>();
  if (LacksOnlyConsent(commands)) {
    session::Outcome planned = *commands.front().planned;
    planned.diagnosis = outcome_.diagnosis;
    return answer([&](Console& out) {
      out.Answer(report::Answer(command_, planned));
      if (words_.places.verbose) out.Lines(report::ToText(planned));
      talk_.Answer(LinesForConsent(refused, commands.front()));
    });
  }
  return Finish(
      Fail(error), may_write(), [&](Console& out) { Show(Fail(error), out); },
      [&] { return LinesAfterRefusal(refused, is_damaged ? commands : FindCommands(refused)); });
}

// Plans again, read-only, to find the commands that get past the refusal.
std::vector<WholeCommand> Conversation::FindCommands(const RefusedCommand& refused) const {
  if (!MayOptionsHelp(refused)) return {};
  if (words_.is_guess && refused.error.code == "no-target" &&
      command_ == session::Command::kApply) {
    RescueWords named = words_;
    named.is_guess = false;
    const auto request = RequestFor(command_, named);
    return request ? FindWholeCommands(*request, {}, refused.error) : std::vector<WholeCommand>();
  }
  // Other options lead to another plan than the one that was approved.
  if (!request_ || !request_->change.confirmed_plan.empty()) return {};
  session::Request request = *request_;
  request.diagnose = false;
  std::vector<WholeCommand> commands =
      FindWholeCommands(std::move(request), outcome_, refused.error);
  if (!own_) return commands;
  for (WholeCommand& command : commands) {
    command.options.insert(command.options.begin(),
                           {{"--name", own_->name}, {"--peer-url", own_->peer_url}});
  }
  return commands;
}

}  // namespace

int Converse(session::Command command, RescueWords words, const Typed& typed) {
  return Conversation(command, CompleteWords(std::move(words), typed)).Run();
}

}  // namespace rescue::cli
