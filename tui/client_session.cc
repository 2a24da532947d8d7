#include "tui/client_session.h"

#include <poll.h>

#include "rescue/repair/guide/result_text.h"
#include "rescue/repair/report/report.h"

namespace rescue::tui {
namespace {

constexpr std::int64_t kClientBeatMilliseconds = 5000;
// A console that takes no byte for this long does not delay the power-off any further.
constexpr int kLastRecordMilliseconds = 10000;

// Its notice has the result, and its body the next steps.
guide::Description DescribeJob(const unattended::JobEnd& end) {
  const session::Outcome& outcome = end.outcome;
  const std::string ended =
      fmt::format("The program's job ended with exit code {}", end.exit_code());
  guide::Description description;
  if (!end.status) {
    description.notice = ErrorLines(end.status.error());
    description.notice.insert(description.notice.begin(),
                              Text(ended + (end.began_writing ? ", after it had begun to write."
                                                              : ", and changed no disk.")));
    return description;
  }
  if (!outcome.applied || !outcome.disk) {
    description.notice = {Text(ended + ": " + end.text, Style::kGood)};
    return description;
  }
  const etcd::Plan& plan = *outcome.plan;
  description = guide::DescribeResult(outcome, "on " + outcome.disk->found.path,
                                      plan.facts.leaves_other_data());
  if (!plan.facts.loss.none())
    description.notice.push_back(Text("Lost: " + etcd::SummarizeLoss(plan.facts), Style::kWarn));
  for (const std::string& warning : end.warnings)
    description.notice.push_back(Text("Warning: " + warning, Style::kWarn));
  std::set<std::string> members = {plan.cluster.survivor.name};
  for (const raftlog::Member& member : plan.cluster.removed) members.insert(member.name);
  const ShortNames names(std::vector{members});
  for (Line& line : description.body) {
    if (line.style != Style::kCommand) line.text = names.In(line.text);
  }
  return description;
}

}  // namespace

ClientSession::ClientSession(Console& console, rpc::Hooks hooks)
    : console_(console), service_(WithDisplay(std::move(hooks))) {
  console_.CarryRecords(true);
}

rpc::Hooks ClientSession::WithDisplay(rpc::Hooks hooks) {
  hooks.shares_console = true;
  hooks.secret = [this, read = std::move(hooks.secret)](const unattended::Job& job) {
    auto secret = read(job);
    if (secret && job.request.disk->secret_from == "tpm") has_used_tpm_ = true;
    return secret;
  };
  hooks.show_line = [this](const std::string& line) {
    activity_ = line;
    has_changed_ = true;
  };
  hooks.show_stage = [this](const session::StageTime& stage) {
    activity_ =
        fmt::format("Last stage: {} ({})", report::Name(stage.stage), stage.ok ? "ok" : "failed");
    has_changed_ = true;
  };
  hooks.show_end = [this](const unattended::JobEnd& end) {
    guide::Description description = DescribeJob(end);
    result_ = std::move(description.notice);
    summary_ = std::move(description.body);
    has_written_ = has_written_ || end.began_writing;
    has_changed_ = true;
  };
  hooks.show_change = [this](const std::string& method, const rpc::Answer& answer) {
    result_ = {answer ? Text(fmt::format("The program's {} has succeeded.", method), Style::kGood)
                      : Text(fmt::format("The program's {} has failed: {}", method,
                                         answer.error().error.message),
                             Style::kBad)};
    summary_.clear();
    has_written_ = true;
    has_changed_ = true;
  };
  return hooks;
}

host::AtEnd ClientSession::wanted_end() const {
  return is_running() ? host::AtEnd::kWait : service_.wanted_end();
}

void ClientSession::Receive(std::vector<rpc::Record> records) {
  for (rpc::Record& record : records) {
    // The client sends a call again if it gets no response.
    if (!service_.outbox().is_full()) service_.HandleRecord(std::move(record));
  }
}

bool ClientSession::Beat(std::int64_t now) {
  if (now < beat_at_ || !console_.is_open() || console_.is_busy()) return false;
  beat_at_ = now + kClientBeatMilliseconds;
  service_.SendHeartbeat();
  return true;
}

bool ClientSession::Send() {
  rpc::Outbox& outbox = service_.outbox();
  // Whole records are queued, so that text for people never lands inside one.
  while (console_.is_open() && !console_.is_busy() && !outbox.empty()) {
    console_.Send(std::string(outbox.Front()));
    outbox.Sent(outbox.Front().size());
    if (!console_.Flush()) return false;
  }
  return true;
}

void ClientSession::End() {
  service_.End();
  while (console_.is_open() && console_.Flush() && Send() &&
         (console_.is_busy() || !service_.outbox().empty())) {
    pollfd output{console_.out(), POLLOUT, 0};
    if (::poll(&output, 1, kLastRecordMilliseconds) != 1) return;
  }
}

View ClientSession::Show(bool asks_takeover, bool is_brief) const {
  View view;
  view.title = "Automated rescue";
  view.body = {Text(fmt::format("A program has control: a JSON-RPC client on {}.", console_.name()),
                    Style::kStrong)};
  if (is_running()) {
    view.body.push_back(Text(activity_));
    view.question = "You can take over when the program's request has finished.";
    return view;
  }
  view.body.insert(view.body.end(), result_.begin(), result_.end());
  if (!is_brief) {
    view.body.insert(view.body.end(), summary_.begin(), summary_.end());
  }
  if (asks_takeover) {
    view.notice = {Text("The program loses control, and its keys are wiped from memory.")};
    view.question = "Take over the wizard? Type y for yes.";
    view.commands = {{Action::kBack, "Back"}};
  } else {
    view.question = "Nothing is running. Press Enter to use the wizard here.";
    view.commands = {{Action::kContinue, "Continue"}};
  }
  return view;
}

}  // namespace rescue::tui
