// A JSON-RPC client that has control in place of a person: rpc::Service on one of the wizard's
// consoles, and what people see meanwhile. Destroying it wipes the keys that the client has used.
#pragma once

#include "rescue/repair/rpc/service.h"
#include "tui/console.h"

namespace rescue::tui {

class ClientSession {
 public:
  // Switches `console` to JSON-RPC. It must outlive the session.
  ClientSession(Console& console, rpc::Hooks hooks);

  bool IsOn(const Console& console) const { return &console == &console_; }
  bool is_running() const { return service_.is_running(); }
  // The TPM releases its secret once per boot.
  bool has_written() const { return has_written_; }
  bool has_used_tpm() const { return has_used_tpm_; }
  // What the machine is to do now; kWait: nothing.
  host::AtEnd wanted_end() const;
  int exit_code() const { return service_.exit_code(); }

  void Receive(std::vector<rpc::Record> records);
  // Readable when Collect() has something to do.
  int fd() const { return service_.fd(); }
  void Collect() { service_.Collect(); }
  void ConsoleHungUp() { service_.CallerLeft(); }
  // Tells a client that connects late that it can start. Returns whether that was due.
  bool Beat(std::int64_t now);
  // Passes on as many records as the console takes now. Returns false if the console is gone.
  bool Send();
  // Cancels the running call or waits for it, and sends the final record if the console takes it.
  void End();

  // Returns whether Show() has changed since the last call.
  bool TakeChange() { return std::exchange(has_changed_, false); }
  // Who has control, and the state of the client's work. The full summary of its last job is left
  // out if `is_brief`.
  View Show(bool asks_takeover, bool is_brief) const;
  // The result of the last job in one line, and with its next steps. Empty without a job.
  const std::vector<Line>& result() const { return result_; }
  const std::vector<Line>& summary() const { return summary_; }

 private:
  rpc::Hooks WithDisplay(rpc::Hooks hooks);

  Console& console_;
  std::int64_t beat_at_ = 0;
  bool has_written_ = false;
  bool has_changed_ = true;
  std::string activity_;
  std::vector<Line> result_;
  std::vector<Line> summary_;
  std::atomic<bool> has_used_tpm_ = false;  // set by the service's worker
  rpc::Service service_;                    // last: its hooks use all of the above
};

}  // namespace rescue::tui
