#include "rescue/repair/rpc/service.h"

#include "rescue/common/base/exception.h"
#include "rescue/repair/report/disk.h"
#include "rescue/repair/report/image_hints.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/rpc/console_rights.h"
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
};
constexpr Method kMethods[] = {{"diagnose", Command::kDiagnose}, {"inspect", Command::kInspect},
                               {"plan", Command::kPlan},         {"examine", Command::kPlan},
                               {"verify", Command::kVerify},     {"undo", Command::kUndo},
                               {"run", Command::kApply}};

const Method* FindMethod(std::string_view name) {
  const auto* const found = std::ranges::find(kMethods, name, &Method::name);
  return found == std::end(kMethods) ? nullptr : found;
}

// Such a call must not be executed twice.
bool WritesToDisk(std::string_view name) {
  const Method* const method = FindMethod(name);
  return method != nullptr && report::WritesData(method->command);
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

// Formats a summary for the client's terminal. Commands are indented, so that they stand out.
std::vector<std::string> FormatForClient(report::TextLines lines) {
  for (report::TextLine& line : lines) {
    // The client has none of the command line's options.
    if (std::ranges::any_of(line.text.pieces(), &Prose::Piece::is_option))
      line.text = line.text.WithoutOptions();
    if (!line.text.empty() && line.text.pieces().front().is_command) line.label += "    ";
  }
  return report::Format(lines, {kTextColumns});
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
  if (is_retry && (running_ || WritesToDisk(method_) || method_ == "examine" || !outbox_.empty())) {
    is_awaited_ = true;
    if (!running_) outbox_.Put(answer_, Outbox::Kind::kAnswer);
    return;
  }
  const auto answer = [&](const Answer& with) {
    if (!call->id.is_null()) outbox_.Put(AnswerRecord(call->id, with), Outbox::Kind::kAnswer);
  };
  const std::string method = call->method;
  if (first_result_ && method != "status" && method != "cancel") AbandonRetry();
  if (const auto now = AnswerNow(*call)) return answer(*now);

  auto work = Prepare(*call);
  if (method == "run") ++job_;
  // What cannot be begun has its final record, too, and a retry gets no second one.
  if (method == "run" && !work) {
    unattended::JobEnd end;
    end.status = Fail(work.error().error);
    end.text = work.error().error.message;
    if (hooks_.shares_console) hooks_.show_end(end);
    Finish(call->id, end);
    method_ = method;
    mark_ = call->mark;
    answer_ = AnswerRecord(call->id, std::unexpected<RpcError>(work.error()));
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
  return std::nullopt;
}

json Service::State() const {
  const secret::AgeIdentity* const key = secret::OneTimeKey();
  json state = {{"protocol", kProtocolVersion},
                {"program", "etcd-rescue " RESCUE_VERSION},
                {"state", running_ ? "running" : "idle"},
                {"job", job_},
                {"job_open", running_ && method_ == "run"},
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
  wanted_end_ = wanted;
  return json{{"action", action}};
}

// ---- work, whose answer comes when it has ended ----

std::expected<Service::Work, RpcError> Service::Prepare(Call& call) {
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
  const bool writes = report::WritesData(method->command);
  auto job = unattended::ReadJob(call.params, writes ? JobUse::kChange : JobUse::kLook);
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
  asked_ = *job;
  // Only now, because a request that the console has damaged is sent again.
  if (examines || (writes && !has_proposal)) examination_.reset();

  session::Request& request = job->request;
  session::DiskRequest& disk = *request.disk;
  if (call.secret) {
    disk.secret = Giver(*std::move(call.secret), secret_is == "passphrase", *job);
  } else {
    // A TPM gives its secret once in each boot. What came with a call opens nothing for others.
    disk.unlocked = &unlocked_;
    disk.secret = [this] { return hooks_.secret(asked_); };
  }
  if (disk.use_token) disk.secret = {};
  // These calls mount every attached disk, so a master secret is replaced with its keys first.
  const bool reads_secret_first = call.secret && (examines || has_proposal);
  disk.compares_attached = true;
  request.cancelled = [this] { return phase_ == Phase::kCancelled; };
  request.begin_writing = [this] { return Enter(Phase::kWriting); };
  request.command = method->command;
  request.diagnose = !writes;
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
  if (status) return result;
  return std::unexpected<RpcError>(
      RpcError{static_cast<int>(status.error().kind), status.error(), std::move(result)});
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
    if (WritesToDisk(method_)) hooks_.show_change(method_, result_);
    return;
  }
  hooks_.show_end(*end_);
  Finish(id_, *end_);
  examination_.reset();
  if (hooks_.appliance) {
    wanted_end_ =
        unattended::ActionAfter(asked_, end_->status.has_value(), unattended::AtEnd::kWait);
  }
}

void Service::Finish(const json& call_id, const unattended::JobEnd& end) {
  final_ = {{"job", job_},
            {"exit", end.exit_code()},
            {"text", end.text},
            {"warnings", end.warnings},
            {"refuses_writes", end.refuses_writes},
            {"report", report::ToJson(Command::kApply, end.outcome, end.status)}};
  if (!call_id.is_null()) final_["call"] = call_id;
  if (end.status && end.outcome.plan) {
    final_["summary"] = examination_ ? examination_->Summarize(end.outcome)
                                     : FormatForClient(unattended::SummaryLines(end));
  }
  if (!end.status) {
    final_["error"] = ErrorData(end.status.error());
    final_["error"]["message"] = end.status.error().message;
  }
  outbox_.Put(NotificationRecord("final", final_));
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
}

}  // namespace rescue::rpc
