// What a line's client can ask for: the methods, and the work that runs. Knows nothing of
// descriptors; PROTOCOL.md is its manual.
//
//   idle ── examine, plan, undo, find and the others ─────> running ── answer ──> idle
//        └─ run ──> running ── answer, final record ────────────────────────────> idle
//
// Remembered between two calls: the last answer and the last final record, for a client that missed
// them; the proposals of the last `examine`, until something is written; and volume keys that the
// machine's own secret has opened, because a TPM gives it once. While something runs, only `status`
// and `cancel` are answered.
#pragma once

#include <atomic>

#include "rescue/repair/disks/choose_disk.h"
#include "rescue/repair/rpc/examination.h"
#include "rescue/repair/rpc/message.h"
#include "rescue/repair/rpc/record.h"
#include "rescue/repair/session/worker.h"
#include "rescue/repair/unattended/job_run.h"

namespace rescue::rpc {

inline constexpr int kProtocolVersion = 2;

// What the program layer lends to the service; tests put others in the place of its work.
struct Hooks {
  unattended::JobHooks job;
  // From where the job says, when no secret came with the call.
  std::function<Result<secret::Secret>(const unattended::Job&)> secret;
  DiskScan find = [] { return session::FindDisks(); };
  // The machine is there for this only, and may be powered off.
  bool appliance = false;
  // The line is the wizard's console, where a client has only a person's rights (console_rights.h).
  bool shares_console = false;
  // For people, on other consoles: a stage, a line.
  std::function<void(const session::StageTime&)> show_stage = [](const session::StageTime&) {};
  std::function<void(const std::string&)> show_line = [](const std::string&) {};
  std::function<void(const unattended::JobEnd&)> show_end = [](const unattended::JobEnd&) {};
  // The end of a call that writes but is not a job, such as undo.
  std::function<void(const std::string& method, const Answer&)> show_change = [](const std::string&,
                                                                                 const Answer&) {};
};

class Service {
 public:
  explicit Service(Hooks hooks) : hooks_(std::move(hooks)) {}

  // A record from the line; what is to be answered goes to outbox().
  void HandleRecord(Record record);
  // Somebody may be listening anew: says what there is, and the last final record again.
  void SendReady();
  // Whoever comes next does not get the answers to others' calls.
  void CallerLeft();
  // Says that the program lives, for a client that has just come.
  void SendHeartbeat();
  int fd() const { return worker_.fd(); }
  // What the worker has to say.
  void Collect();

  Outbox& outbox() { return outbox_; }
  bool is_running() const { return running_; }
  // No more calls come: stops what can be stopped and waits for the rest.
  void End();
  // The last final record's exit code; 0 when there was no job.
  int exit_code() const { return final_.is_null() ? 0 : final_.value("exit", 0); }
  // What the machine is to do once everything was sent; kWait: nothing.
  unattended::AtEnd wanted_end() const { return wanted_end_; }

 private:
  using Work = std::function<Answer(session::Observer&)>;

  // Methods that are answered at once; nothing for others.
  std::optional<Answer> AnswerNow(const Call& call);
  Answer Cancel();
  Answer Power(const nlohmann::json& params);
  void AbandonRetry();
  std::expected<Work, RpcError> Prepare(Call& call);
  std::expected<void, RpcError> SelectProposal(Call& call);
  Answer Find();
  Answer Do(const session::Request& request, session::Observer& observer);
  Answer Examine(const session::Request& request, session::Observer& observer);
  Answer DoJob(const unattended::Job& job, session::Observer& observer);
  Status NotCancelled(Status status) const;
  void Show(const session::Event& event);
  void HasEnded();
  void Finish(const nlohmann::json& call_id, const unattended::JobEnd& end);
  nlohmann::json State() const;

  Hooks hooks_;
  Outbox outbox_;
  unsigned job_ = 0;                // number of the last one
  nlohmann::json final_ = nullptr;  // its final record
  unattended::AtEnd wanted_end_ = unattended::AtEnd::kWait;

  // What runs, or ran last.
  bool running_ = false;
  nlohmann::json id_;
  std::string method_;
  Sha256Digest mark_{};
  std::string answer_;       // for a client that asks again
  bool is_awaited_ = false;  // whoever has asked is still there
  // Set while the retry of an answered read-only call runs: the answer that was sent before.
  std::optional<Answer> first_result_;
  std::chrono::steady_clock::time_point began_;
  nlohmann::json progress_;
  unattended::Job asked_;  // without its secret
  // Written by the worker while it runs.
  Answer result_;
  disk::UnlockCache unlocked_;
  std::optional<Examination> examination_;  // during a job, only if that applies its proposal
  std::optional<unattended::JobEnd> end_;   // of `run`
  // It can be cancelled until it begins to write, and then no more.
  enum class Phase { kCancellable, kCancelled, kWriting };
  std::atomic<Phase> phase_ = Phase::kCancellable;
  bool Enter(Phase phase);  // false: the other one was first

  session::Worker worker_;  // last: its task uses all of the above
};

}  // namespace rescue::rpc
