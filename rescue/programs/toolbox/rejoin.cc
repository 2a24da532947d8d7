#include "rescue/live/rejoin/rejoin.h"

#include <unistd.h>

#include <csignal>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/json.h"
#include "rescue/live/rejoin/answer.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/access_options.h"
#include "rescue/programs/toolbox/confirmation.h"
#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/report/steps_text.h"
#include "rescue/unlock/secret/prompt.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::cli {
namespace {

// Without a file, the password is asked for on the terminal, or read from standard input.
Result<SecretBytes> ReadEtcdPassword(const std::string& user, const std::string& file) {
  if (user.empty()) return SecretBytes();
  if (user.contains(':')) {
    return Fail(
        ErrorKind::kUsage, "password-in-arguments",
        "--user contains a password, which every user of this machine can see",
        "give only the user name, and type the password at the prompt or use --password-file");
  }
  GuardSecrets();
  const bool is_stdin = file.empty() || file == "-";
  auto password = !is_stdin ? secret::ReadSecretFile(file)
                  : ::isatty(STDIN_FILENO) == 1
                      ? secret::AskOnTerminals(
                            {"/dev/tty"}, "\r\nPassword (not shown): ", secret::AnswerForm::kLine)
                      : secret::ReadSecretFd(STDIN_FILENO, "standard input");
  if (password) password = secret::FirstLine(*std::move(password));
  if (password && !password->empty()) return password;
  return Fail(
      ErrorKind::kUsage, "no-password",
      fmt::format("cannot read the password of {}: {}", Printable(user, 40),
                  password ? "it is empty" : password.error().message),
      "put the password on the first line of a file, and pass the file with --password-file");
}

// From now on, a signal that ends the program first prints how to go on.
void SayOnInterruption(const std::string& command) {
  static const std::string kText = fmt::format(
      "\nrejoin was interrupted, and this member may not be a voter yet.\nnext      {}\n", command);
  struct sigaction action{};
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
  action.sa_handler = [](int number) {
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kText.data(), kText.size());
    (void)::raise(number);
    ::_exit(128 + number);  // The first process of a container survives that signal.
  };
  for (const int number : {SIGHUP, SIGINT, SIGTERM}) {
    // nohup has it ignored.
    if (std::signal(number, SIG_IGN) != SIG_IGN) (void)::sigaction(number, &action, nullptr);
  }
}

struct RejoinCommand {
  rejoin::Request request;
  std::string password_file;
  unsigned timeout = 600;
  bool accept_loss = false;
  bool dry_run = false;
  bool yes = false;
  bool json = false;
  bool verbose = false;

  void Declare(CLI::App& command);
  int Run(const Typed& typed) const;

 private:
  Status Confirm(const rejoin::Outcome& outcome) const;
  std::string Repeated(const Typed& typed) const;
  Steps StepsAfter(const Error& error, const rejoin::Outcome& outcome) const;
  Consent consent() const { return FindConsent(yes, json); }
};

void RejoinCommand::Declare(CLI::App& command) {
  const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
    return command.add_option(name, value, help)->type_name(type);
  };
  const auto add_urls = [&](const char* name, auto& value, const char* help) {
    add(name, value, "URL", help)->delimiter(',')->allow_extra_args(false);
  };
  Group(command, "This member");
  add("--data-dir,DIRECTORY", request.data_directory, "DIR", "etcd's data directory");
  add("--name", request.name, "NAME", "etcd's --name; default: detected on this node");
  add_urls("--peer-url", request.peer_urls,
           "etcd's --initial-advertise-peer-urls; default: detected on this node");
  Group(command, "This member", /*for_experts=*/true);
  add("--wal-dir", request.wal_directory, "DIR",
      "etcd's --wal-dir; default: detected on this node");
  AddAccessOptions(command, request.access);
  Group(command, "Cluster");
  CLI::Option* const user =
      add("--user", request.user, "NAME", "etcd user with the root role; prompts for the password");
  Group(command, "Cluster", /*for_experts=*/true);
  add("--password-file", password_file, "FILE",
      "read the password from the first line of this file")
      ->needs(user);
  add("--timeout", timeout, "SECONDS",
      "time out after this many seconds without progress; default: 600")
      ->take_last();
  Group(command, "Changes");
  command.add_flag("--dry-run", dry_run, "show the plan without changing anything");
  command.add_flag(
      "--accept-loss", accept_loss,
      "continue even if this member has writes that the cluster lacks; at worst, those "
      "writes remain only in the member's old data");
  command.add_flag("--yes", yes,
                   "do not ask for confirmation; at worst, a stopped but intact member has to copy "
                   "all data again");
  Group(command, kOutput);
  command.add_flag("-v,--verbose", verbose, "list the keys that are lost");
  command.add_flag("--json", json, "print the result as JSON");
}

Status RejoinCommand::Confirm(const rejoin::Outcome& outcome) const {
  const rejoin::Plan& plan = *outcome.plan;
  // A restore has already decided against the old data, so the prompt is enough.
  const bool is_prompt_enough = plan.loss.follows_restore() && HasOperator(consent());
  if (plan.loss.needs_consent() && !accept_loss && !is_prompt_enough) {
    return Fail(rejoin::RefuseLoss(plan.loss, outcome.to_keep));
  }
  if (yes) return {};
  if (consent() != Consent::kPrompt)
    return Fail(NotConfirmed(consent(), json, "nothing was changed", "rejoin"));
  std::vector<std::string> words = {"rejoin"};
  if (!plan.name.empty() && plan.name == Printable(plan.name, 64)) {
    words.insert(words.begin(), plan.name);
  }
  if (plan.name == "default") words.insert(words.begin(), "rejoin");
  const std::string loss = plan.loss.needs_consent()
                               ? fmt::format("This loses {}.\n", rejoin::DescribeLoss(plan.loss))
                               : "";
  const std::string question = fmt::format(
      "{}This changes the cluster and the data directory.\nType {} to write, or anything else to "
      "cancel:",
      loss, words.front());
  if (cli::Confirm(question, words, /*uses_secret=*/!request.user.empty())) return {};
  return Fail(ErrorKind::kRefused, "declined",
              fmt::format("you did not type {}, so nothing was changed", words.front()));
}

// Returns the typed command with what it needs to be carried out, but without consent to a loss.
std::string RejoinCommand::Repeated(const Typed& typed) const {
  std::string line = "etcd-rescue";
  for (const std::string& word : typed.words) {
    if (word != "--dry-run" && !word.starts_with("--accept-loss")) line += " " + ShellWord(word);
  }
  return consent() == Consent::kNowhere && !dry_run ? line + " --yes" : line;
}

// Returns the error's steps, in which a diagnosis on this machine names the typed directory.
Steps RejoinCommand::StepsAfter(const Error& error, const rejoin::Outcome& outcome) const {
  Steps steps = error.steps;
  if (request.data_directory.empty() || outcome.diagnose.empty()) return steps;
  if (steps.empty() && error.code == "only-member") steps.push_back({.action = Action::kDiagnose});
  for (Step& step : steps) {
    if (step.action == Action::kDiagnose && step.place == StepPlace() &&
        step.command.target.empty()) {
      step.command = outcome.diagnose;
    }
  }
  return steps;
}

int RejoinCommand::Run(const Typed& typed) const {
  rejoin::Request complete = request;
  complete.command = Repeated(typed) + (dry_run ? " --dry-run" : "");
  complete.has_consent = yes && !dry_run;
  complete.timeout = std::chrono::seconds(timeout);
  complete.access = WithSchemes(request.access);
  rejoin::Outcome outcome;
  rejoin::Rejoin rejoin(std::move(complete), outcome);
  Console out(json ? -1 : STDOUT_FILENO);
  Console talk(STDERR_FILENO);
  Status status = [&]() -> Status {
    ASSIGN_OR_RETURN(SecretBytes password, ReadEtcdPassword(request.user, password_file));
    const Activity preparing("examining the cluster");
    RETURN_IF_ERROR(rejoin.Prepare(std::move(password)));
    out.Answer(rejoin::DescribePlan(outcome, verbose));
    if (dry_run && outcome.plan->unreadable_voter) return Fail(*outcome.plan->unreadable_voter);
    if (dry_run) return {};
    RETURN_IF_ERROR(Confirm(outcome));
    SayOnInterruption(Repeated(typed));
    const Activity executing("replacing the member");
    return rejoin.Execute({.accepts_loss = accept_loss, .was_prompted = !yes},
                          [&](const std::string& line) { talk.Line(line); });
  }();
  if (!status && status.error().code == "no-cluster" && !request.access.endpoints.empty())
    status.error().hint = "check the scheme and the client port, usually 2379, in --endpoints";

  std::vector<report::AnswerLine> last;
  if (outcome.is_verified) {
    last = rejoin::DescribeResult(outcome);
  } else if (!outcome.own_way.empty()) {
    report::SaySteps("next", outcome.own_way, last);
  } else if (status || status.error().code == "not-confirmed" ||
             status.error().code == "would-lose-writes") {
    // Scripts run the command behind `next`, so one that accepts a loss has another label.
    const rejoin::Loss& loss = outcome.plan->loss;
    const bool loses = loss.needs_consent();
    if (loss.is_better_copy()) report::SaySteps("next", outcome.to_keep, last);
    last.push_back(
        {loses ? "override" : "next", Repeated(typed) + (loses ? " --accept-loss" : ""), true});
  } else {
    last = rejoin::DescribeKeptData(outcome);
    report::SaySteps("next", StepsAfter(status.error(), outcome), last);
  }
  const auto print_result = [&](Console& console) {
    if (json) {
      console.Document(JsonText(rejoin::ToJson(outcome, status)));
    } else if (status) {
      console.Answer(last);
    }
  };
  if (json) last.clear();
  return Finish(status, outcome.has_begun, print_result, [&] { return last; });
}

}  // namespace

const Command kRejoinCommand = {.name = "rejoin",
                                .help = "replace this member while the others have quorum",
                                .examples = R"(
  etcd-rescue rejoin
  etcd-rescue rejoin /var/lib/etcd --endpoints https://10.0.0.1:2379 --dry-run
Run it on the broken member while the other members have a leader. The old data is kept, and etcd's
flags do not need to change. If it is interrupted, run the same command again.)",
                                .declare = Own<RejoinCommand>};

}  // namespace rescue::cli
