#include "rescue/repair/rpc/service.h"

#include "rescue/common/base/exception.h"
#include "rescue/repair/report/disk.h"
#include "rescue/repair/report/image_hints.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/rpc/console_rights.h"
#include "rescue/repair/rpc/proposal.h"
#include "rescue/unlock/secret/age.h"

namespace rescue::rpc {
namespace {

using nlohmann::json;
using session::Command;
using unattended::JobUse;

// What works on a disk; all of them take the fields of a job.
struct Method {
  std::string_view name;
  Command command;
  JobUse use;
  // Of version 1, for programs that were written for the first release: as long as version 2 is
  // spoken. `seal` ends what they began.
  bool is_step = false;
};
constexpr Method kMethods[] = {{"diagnose", Command::kDiagnose, JobUse::kLook},
                               {"inspect", Command::kInspect, JobUse::kLook},
                               {"plan", Command::kPlan, JobUse::kLook},
                               {"examine", Command::kPlan, JobUse::kLook},
                               {"verify", Command::kVerify, JobUse::kLook},
                               {"undo", Command::kUndo, JobUse::kChange},
                               {"run", Command::kApply, JobUse::kChange},
                               {"unlock", Command::kReadOnlyTask, JobUse::kLook, true},
                               {"rehearse", Command::kRehearse, JobUse::kLook, true},
                               {"apply", Command::kApply, JobUse::kChange, true}};

const Method* FindMethod(std::string_view name) {
  const auto* const found = std::ranges::find(kMethods, name, &Method::name);
  return found == std::end(kMethods) ? nullptr : found;
}

// Returns whether a call writes to the disk or ends a job, and so must not be executed twice.
bool IsExecutedOnce(std::string_view name) {
  const Method* const method = FindMethod(name);
  return name == "seal" || (method != nullptr && report::WritesData(method->command));
}

// In version 1 a call that names nothing of a disk, or no option, means those of the call before.
void TakeOver(const unattended::Job& said, const json& params, unattended::Job& job) {
  const auto is_named = [&](std::string_view field) {
    return params.contains(field.substr(0, field.find('.')));
  };
  constexpr std::string_view kDisk[] = {"disk", "profile", "accept-header", "wal-dir", "secret"};
  session::Request& request = job.request;
  if (std::ranges::none_of(kDisk, is_named)) {
    std::string consent = std::move(request.disk->consent_uuid);
    request.disk = said.request.disk;
    request.disk->consent_uuid = std::move(consent);
    request.log_directory = said.request.log_directory;
  }
  const auto changes_plan = [&](const session::Option& option) {
    return option.Is(session::Option::kOfPlan | session::Option::kBackup) && is_named(option.field);
  };
  if (std::ranges::none_of(session::AllOptions(), changes_plan)) {
    etcd::PlanOptions& options = request.change.options;
    const auto accepted = std::exchange(options, said.request.change.options).accepted;
    options.accepted.insert(accepted.begin(), accepted.end());
  }
}

// What the next such call means when it names nothing: the same disk, and the plan as it was made.
unattended::Job SaidBy(unattended::Job job, const session::Outcome& outcome) {
  if (outcome.disk && !outcome.disk->found.inside.uuid.empty()) {
    job.request.disk->name = "UUID=" + outcome.disk->found.inside.uuid;
  }
  if (outcome.plan) job.request.change.options = outcome.options;
  return job;
}

std::unexpected<RpcError> BadParams(const std::string& reason) {
  return Refuse(kInvalidParams, {ErrorKind::kUsage, "bad-params", "invalid params: " + reason,
                                 "see rescue/repair/rpc/PROTOCOL.md"});
}

// Whether the parameters are only these, besides the secret.
bool HasOnly(const json& params, std::initializer_list<std::string_view> names) {
  std::size_t known = params.count("secret") + params.count("version");
  for (const std::string_view name : names) known += params.count(name);
  return known == params.size();
}

// Reads the secret that a call brought. Unless it is to be sealed, the first use wipes its text.
session::SharedSecret::Reader Giver(SecretBytes text, bool passphrase, const unattended::Job& job) {
  session::SharedSecret::Reader parse =
      [text = std::make_shared<const SecretBytes>(std::move(text)), passphrase,
       seals = job.seal.has_value()]() -> Result<secret::Secret> {
    SecretBytes copy = SecretBytes::CopyOf(text->Reveal());
    if (passphrase) return secret::Secret(secret::Passphrase{std::move(copy)});
    return seals ? secret::ParseSecret(std::move(copy)) : secret::ParseAnySecret(std::move(copy));
  };
  if (job.seal) return parse;
  return std::bind_front(
      &session::SharedSecret::Read,
      std::make_shared<session::SharedSecret>(std::move(parse), job.request.disk->selectors()));
}

unattended::JobEnd Failed(const Error& error) {
  unattended::JobEnd end;
  end.status = Fail(error);
  end.text = error.message;
  return end;
}

json ReportOf(const unattended::JobEnd& end) {
  return report::ToJson(Command::kApply, end.outcome, end.status);
}

}  // namespace

void Service::HandleRecord(Record record) {
  auto call = ReadCall(std::move(record));
  if (!call) {
    return outbox_.Put(AnswerRecord(call.error().id, Answer(std::unexpect, call.error().error)),
                       Outbox::Kind::kAnswer);
  }
  // A client that may have missed the answer sends the same record again. Only a read-only call is
  // executed again, so that it sees the disks as they are now. A second examination would
  // replace the proposals of the first, whose answer may still be on its way.
  const bool is_retry = !call->id.is_null() && call->mark == mark_;
  if (is_retry &&
      (running_ || IsExecutedOnce(method_) || method_ == "examine" || !outbox_.empty())) {
    is_awaited_ = true;
    if (!running_) outbox_.Put(answer_, Outbox::Kind::kAnswer);
    return;
  }
  const auto answer = [&](const Answer& with) {
    if (!call->id.is_null()) outbox_.Put(AnswerRecord(call->id, with), Outbox::Kind::kAnswer);
  };
  const std::string method = call->method;
  const auto answer_and_remember = [&](const Answer& with) {
    method_ = method;
    mark_ = call->mark;
    answer_ = AnswerRecord(call->id, with);
    answer(with);
  };
  if (first_result_ && method != "status" && method != "cancel") AbandonRetry();
  if (const auto now = AnswerNow(*call)) {
    return method == "seal" && *now ? answer_and_remember(*now) : answer(*now);
  }

  auto work = Prepare(*call, is_retry);
  const Method* const known = FindMethod(method);
  const bool is_step = work && known != nullptr && known->is_step;
  if (method == "run" || is_step) OpenJob(method == "run" ? call->id : json());
  steps_ = steps_ || is_step;
  // What cannot be begun has its final record, too.
  if (method == "run" && !work) {
    const unattended::JobEnd end = Failed(work.error().error);
    if (hooks_.shares_console) hooks_.show_end(end);
    Finish(end, ReportOf(end));
    return answer_and_remember(std::unexpected<RpcError>(work.error()));
  }
  if (!work) return answer(std::unexpected<RpcError>(work.error()));

  if (is_retry) first_result_ = result_;
  running_ = is_awaited_ = true;
  id_ = call->id;
  method_ = method;
  mark_ = call->mark;
  began_ = std::chrono::steady_clock::now();
  progress_ = json::object();
  end_.reset();
  phase_ = Phase::kCancellable;
  hooks_.show_line(method + ": requested over JSON-RPC");
  worker_.Start([this, work = *std::move(work)](session::Observer& observer) {
    try {
      result_ = work(observer);
    } catch (const std::exception& error) {
      result_ = Refuse(1, ErrorFromException(error));
    }
  });
}

// A retry can cross the answer on the line. The client then has its answer and sends its next call,
// which must not be refused as busy. The retry ends as if it had never been executed.
void Service::AbandonRetry() {
  (void)Enter(Phase::kCancelled);
  worker_.Join();
  result_ = *first_result_;
  phase_ = Phase::kCancellable;
  Collect();
}

std::optional<Answer> Service::AnswerNow(const Call& call) {
  if (call.method == "status" || call.method == "cancel") {
    if (!call.params.empty()) return BadParams(call.method + " takes no parameters");
    if (call.method == "cancel") return Cancel();
    json state = State();
    state["final"] = final_;
    return state;
  }
  if (running_) {
    return Refuse(kBusy, {ErrorKind::kRefused, "busy",
                          fmt::format("cannot start {}: {} is still running",
                                      Printable(call.method, 40), method_),
                          "wait for the running JSON-RPC request to finish, or cancel it"});
  }
  if (call.method == "power") return Power(call.params);
  if (call.method == "seal") return Seal(call.params);
  return std::nullopt;
}

void Service::OpenJob(const json& call_id) {
  job_call_ = call_id;
  if (!std::exchange(job_open_, true)) ++job_;
}

Answer Service::Seal(const json& params) {
  if (!params.empty()) return BadParams("seal takes no parameters");
  if (!job_open_ && !said_) {
    return Refuse(
        2,
        {ErrorKind::kUsage, "no-job", "cannot close the disk: no rescue job is open",
         "a standalone request closes the disk when it finishes; use the seal method only to end a "
         "rescue job that spans several requests"});
  }
  const json sealed = result_ ? result_->value("sealed", json()) : json();
  EndSteps("sealed: the disk is closed and its keys are wiped from memory");
  return json{{"sealed", sealed}, {"exit", exit_code()}};
}

void Service::EndSteps(const std::string& why) {
  OpenJob();
  unattended::JobEnd end;
  end.text = why;
  if (!result_) end = Failed(result_.error().error);
  Finish(end, result_ ? *result_ : result_.error().report);
}

json Service::State() const {
  const secret::AgeIdentity* const key = secret::OneTimeKey();
  json state = {{"protocol", kProtocolVersion},
                {"program", "etcd-rescue " RESCUE_VERSION},
                {"state", running_ ? "running" : "idle"},
                {"job", job_},
                {"job_open", job_open_},
                {"appliance", hooks_.appliance},
                {"examines", true},
                {"recipient", key == nullptr ? json() : json(key->recipient())}};
  if (hooks_.shares_console) state["shared_console"] = true;
  if (!running_) return state;
  const auto since = std::chrono::steady_clock::now() - began_;
  state["method"] = method_;
  state["ms"] = std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
  state.update(progress_);
  return state;
}

Answer Service::Cancel() {
  if (!running_) return json{{"cancelling", false}, {"reason", "nothing is running"}};
  if (Enter(Phase::kCancelled)) return json{{"cancelling", true}};
  return json{{"cancelling", false},
              {"reason", "writing to the disk has started and cannot be interrupted"}};
}

bool Service::Enter(Phase phase) {
  Phase now = Phase::kCancellable;
  return phase_.compare_exchange_strong(now, phase) || now == phase;
}

Answer Service::Power(const json& params) {
  const json action = params.value("action", json());
  if (params.size() != 1 || (action != "power-off" && action != "reboot")) {
    return BadParams("action: must be \"power-off\" or \"reboot\"");
  }
  if (!hooks_.appliance) {
    return Refuse(7, {ErrorKind::kRefused, "not-an-appliance",
                      "cannot power off or reboot: this machine is not running the rescue image",
                      "power off or reboot the machine manually"});
  }
  const auto wanted =
      action == "reboot" ? unattended::AtEnd::kReboot : unattended::AtEnd::kPowerOff;
  if (hooks_.shares_console) {
    const Status allowed = CheckConsoleRights(wanted);
    if (!allowed) return Refuse(kInvalidParams, allowed.error());
  }
  if (job_open_) EndSteps("the client requested a " + action.get<std::string>());
  wanted_end_ = wanted;
  return json{{"action", action}};
}

// ---- work, whose answer comes when it has ended ----

std::expected<Service::Work, RpcError> Service::Prepare(Call& call, bool is_retry) {
  if (call.method == "find") {
    if (!call.params.empty()) return BadParams("find takes no parameters");
    return Work([this](session::Observer&) { return Find(); });
  }
  const Method* const method = FindMethod(call.method);
  if (method == nullptr) {
    return Refuse(
        kMethodNotFound,
        {ErrorKind::kUsage, "no-such-method",
         "cannot call " + Printable(call.method, 40) + ": method not found",
         "use find, examine, diagnose, inspect, plan, verify, run, undo, status, cancel or power"});
  }
  const json secret_is = call.params.value("secret-is", json("master-secret"));
  if (secret_is != "master-secret" && secret_is != "passphrase") {
    return BadParams("secret-is: must be \"master-secret\" or \"passphrase\"");
  }
  call.params.erase("secret-is");
  call.params.emplace("version", 1);
  const bool examines = call.method == "examine";
  if (examines && !HasOnly(call.params, {})) return BadParams("examine takes only the secret");
  const bool has_proposal = call.method == "run" && call.params.contains("proposal");
  if (has_proposal) {
    if (auto selected = SelectProposal(call); !selected)
      return std::unexpected(std::move(selected).error());
  }
  auto job = unattended::ReadJob(call.params, method->use);
  if (!job) return Refuse(kInvalidParams, job.error());
  if (hooks_.shares_console) {
    const Status allowed = CheckConsoleRights(*job);
    if (!allowed) return Refuse(kInvalidParams, allowed.error());
  }
  if (job->seal && call.method != "run")
    return BadParams("seal: only allowed with the JSON-RPC method run");
  if (call.secret) {
    auto plain = secret::DecryptIfEncrypted(*std::move(call.secret));
    if (!plain) return Refuse(kInvalidParams, plain.error());
    call.secret = *std::move(plain);
  }
  const bool unlocks = call.method == "unlock";
  // Only clients of version 2 give a secret to another method, and they say everything each time.
  if ((call.secret && !unlocks) || examines) ForgetSteps();
  // A key that is kept would hide that this secret is wrong.
  if (unlocks && !is_retry) unlocked_.Clear();
  if (said_ && !unlocks && (method->is_step || steps_)) TakeOver(*said_, call.params, *job);
  // The client may go on with either answer, so both must have the same plan.
  if (is_retry && said_ && result_ && said_->request.change.options.token_is_random) {
    job->request.change.options.token = said_->request.change.options.token;
    job->request.change.options.token_is_random = true;
  }
  if (call.method == "apply" && job->request.change.confirmed_plan.empty()) {
    return BadParams("plan: missing; set it to the fingerprint of the plan that you reviewed");
  }
  asked_ = *job;
  // Only now, because a request that the console has damaged is sent again.
  if (examines || (report::WritesData(method->command) && !has_proposal)) examination_.reset();

  session::Request& request = job->request;
  session::DiskRequest& disk = *request.disk;
  // A TPM gives its secret once in each boot. What came with a call opens nothing for others.
  if (unlocks || !call.secret) disk.unlocked = &unlocked_;
  if (call.secret) {
    disk.secret = Giver(*std::move(call.secret), secret_is == "passphrase", *job);
  } else {
    disk.secret = [this] { return hooks_.secret(asked_); };
  }
  if (disk.use_token) disk.secret = {};
  // These calls mount every attached disk, so a master secret is replaced with its keys first.
  const bool reads_secret_first = call.secret && (examines || has_proposal);
  disk.may_be_emptied = unlocks;  // a later call may restore a backup
  disk.compares_attached = true;
  request.cancelled = [this] { return phase_ == Phase::kCancelled; };
  request.begin_writing = [this] { return Enter(Phase::kWriting); };
  request.command = method->command;
  request.diagnose = !report::WritesData(method->command);
  request.look = [](const datadir::Target&) -> Result<std::string> {
    return "the disk was unlocked and closed again; the disk key is kept until this rescue job "
           "ends";
  };
  request.change.recommend = method->command == Command::kPlan && !call.params.contains("strategy");
  return Work([this, job = *std::move(job), examines, reads_secret_first,
               is_job = call.method == "run"](session::Observer& observer) {
    if (reads_secret_first) (void)job.request.disk->secret();
    if (examines) return Examine(job.request, observer);
    return is_job ? DoJob(job, observer) : Do(job.request, observer);
  });
}

std::expected<void, RpcError> Service::SelectProposal(Call& call) {
  const json fingerprint = call.params["proposal"];
  call.params.erase("proposal");
  if (!fingerprint.is_string() ||
      fingerprint.get<std::string>().size() != 2 * sizeof(Sha256Digest)) {
    return BadParams("proposal: must be a fingerprint as returned by examine");
  }
  if (!HasOnly(call.params, {"consent", "at-end", "at-failure"})) {
    return BadParams("proposal: allows only consent, secret, at-end and at-failure beside it");
  }
  if (examination_ && examination_->Select(fingerprint.get<std::string>())) return {};
  return Refuse(7, {ErrorKind::kRefused, "plan-stale",
                    "this proposal is out of date: another examination or a write has followed it",
                    "examine the disks again"});
}

Answer Service::Examine(const session::Request& request, session::Observer& observer) {
  auto made = Examination::Make(hooks_.find, request, hooks_.job.is_in_image, observer);
  if (!made) return Refuse(static_cast<int>(made.error().kind), made.error());
  return examination_.emplace(*std::move(made)).answer();
}

Answer Service::Find() {
  const auto disks = hooks_.find();
  if (!disks) return Refuse(static_cast<int>(disks.error().kind), disks.error());
  json list = json::array();
  for (const auto& disk : *disks) list.push_back(report::ToJson(disk));
  const auto chosen = disk::ChooseDisk(*disks);
  return json{{"disks", std::move(list)},
              {"state_disk", chosen ? json(chosen->path) : json()},
              {"why", chosen ? chosen->why : chosen.error().message}};
}

Answer Service::Do(const session::Request& request, session::Observer& observer) {
  session::Outcome outcome;
  Status status = NotCancelled(hooks_.job.run(request, observer, outcome));
  if (!status && hooks_.job.is_in_image) status = Fail(report::ForRescueImage(status.error()));
  json result = report::ToJson(request.command, outcome, status);
  if (request.command == Command::kPlan) result["proposal"] = MakeProposal(outcome, status);
  if (!status) {
    return std::unexpected<RpcError>(
        RpcError{static_cast<int>(status.error().kind), status.error(), std::move(result)});
  }
  said_ = SaidBy(asked_, outcome);
  return result;
}

Answer Service::DoJob(const unattended::Job& job, session::Observer& observer) {
  unattended::JobEnd& end =
      end_.emplace(examination_ ? examination_->Apply(hooks_.find, job, hooks_.job, observer)
                                : unattended::RunJob(job, hooks_.job, observer));
  end.status = NotCancelled(std::move(end.status));
  if (!end.status) {
    end.text = end.status.error().message;
    return Refuse(end.exit_code(), end.status.error());
  }
  json result = {{"exit", 0}, {"text", end.text}, {"refuses_writes", end.refuses_writes}};
  if (!end.blob_lines.empty()) result["blob"] = end.blob_lines;
  return result;
}

// What was told to stop and had nothing left to ask has done nothing either.
Status Service::NotCancelled(Status status) const {
  if (!status || phase_ != Phase::kCancelled) return status;
  return Fail(ErrorKind::kRefused, "cancelled", "the call was cancelled");
}

void Service::Collect() {
  for (const auto& event : worker_.Take()) {
    if (std::holds_alternative<session::TaskEnded>(event)) {
      HasEnded();
    } else {
      Show(event);
    }
  }
}

void Service::Show(const session::Event& event) {
  json params = session::ToJson(event);
  if (const auto* ended = std::get_if<session::StageEnded>(&event)) {
    hooks_.show_stage(ended->stage);
  } else {
    progress_ = params;
    progress_.erase("state");
  }
  params["job"] = job_;
  const bool gives_way = std::holds_alternative<session::Progressed>(event);
  outbox_.Put(NotificationRecord("progress", params),
              gives_way ? Outbox::Kind::kProgress : Outbox::Kind::kNews);
}

void Service::HasEnded() {
  worker_.Join();
  running_ = false;
  first_result_.reset();
  answer_ = AnswerRecord(id_, result_);
  if (!id_.is_null() && is_awaited_) outbox_.Put(answer_, Outbox::Kind::kAnswer);
  if (!end_) {
    if (IsExecutedOnce(method_)) hooks_.show_change(method_, result_);
    // Nobody may come to end it.
    if (steps_ && phase_ == Phase::kCancelled) EndSteps("");
    return;
  }
  hooks_.show_end(*end_);
  Finish(*end_, ReportOf(*end_));
  examination_.reset();
  if (hooks_.appliance) {
    wanted_end_ =
        unattended::ActionAfter(asked_, end_->status.has_value(), unattended::AtEnd::kWait);
  }
}

void Service::Finish(const unattended::JobEnd& end, json report) {
  final_ = {{"job", job_},
            {"exit", end.exit_code()},
            {"text", end.text},
            {"warnings", end.warnings},
            {"refuses_writes", end.refuses_writes},
            {"report", std::move(report)}};
  if (!job_call_.is_null()) final_["call"] = job_call_;
  if (end.status && end.outcome.plan) {
    final_["summary"] = examination_ ? examination_->Summarize(end.outcome)
                                     : FormatForClient(unattended::SummaryLines(end));
  }
  if (!end.status) {
    final_["error"] = ErrorData(end.status.error());
    final_["error"]["message"] = end.status.error().message;
  }
  outbox_.Put(NotificationRecord("final", final_));
  ForgetSteps();
}

void Service::ForgetSteps() {
  job_open_ = false;
  said_.reset();
  if (std::exchange(steps_, false)) unlocked_.Clear();
}

void Service::SendReady() {
  outbox_.Put(NotificationRecord("ready", State()));
  if (final_.is_null()) return;
  json again = final_;
  again["again"] = true;
  outbox_.Put(NotificationRecord("final", again));
}

void Service::CallerLeft() {
  is_awaited_ = false;
  outbox_.Lost();
}

void Service::SendHeartbeat() {
  outbox_.Put(NotificationRecord("ready", State()), Outbox::Kind::kProgress);
}

void Service::End() {
  (void)Enter(Phase::kCancelled);
  worker_.Join();
  Collect();
  if (job_open_) EndSteps("the connection was closed");
}

}  // namespace rescue::rpc
