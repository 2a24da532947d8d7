// What every stage is given: the request, and the way to report its progress and its result.
#pragma once

#include "rescue/repair/pipeline/request.h"

namespace rescue::session {

using report::Applied;
using report::Inspected;
using report::Outcome;
using report::Planned;
using report::Rehearsed;
using report::Stage;
using report::StageTime;
using report::Verified;

// Called when a stage starts and when it ends.
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void Started(Stage /*stage*/) {}
  virtual void Ended(const StageTime& /*stage*/) {}
  // Bytes done and in all, of a long stage.
  virtual void Progress(Stage /*stage*/, std::uint64_t /*done*/, std::uint64_t /*total*/) {}
  // The same, and which object is being read. Progress is called, too.
  virtual void Working(Stage /*stage*/, std::string_view /*object*/, std::uint64_t /*done*/,
                       std::uint64_t /*total*/) {}
};

class Context {
 public:
  Context(const Request& asked, Observer& watching, Outcome& outcome)
      : request(asked), observer(watching), outcome_(outcome) {}

  // Runs `work` as this stage, and records its time and the line that it returns.
  Status Do(Stage stage, const std::function<Result<std::string>()>& work) const;

  // Lets `work` complete a stage's result, and publishes that even if `work` fails.
  template <typename Part, typename Work>
  Result<Part> Produce(Part part, Work work) const {
    Status done = work(part);
    Publish(part);
    if (!done) return Fail(std::move(done).error());
    return part;
  }

  // The same for a result that includes the previous stage's.
  template <typename Part, typename Previous, typename Work>
  Result<Part> Extend(Previous previous, Work work) const {
    Part part;
    static_cast<Previous&>(part) = std::move(previous);
    return Produce(std::move(part), work);
  }

  // Makes a result part of the outcome that the interfaces show.
  template <typename Part>
  void Publish(const Part& part) const {
    static_cast<Part&>(outcome_) = part;
  }
  // For reports and diagnoses. A stage takes its input from the stage before it instead.
  const Outcome& published() const { return outcome_; }

  // Returns a context for each of the disk's other etcd instances. The requests must outlive them.
  std::vector<Context> ForOthers(const std::vector<Request>& requests) const;

  const Request& request;
  Observer& observer;

 private:
  Outcome& outcome_;
};

// Whether the new state comes from a backup, with or without the survivor's WAL.
bool RestoresBackup(const Request& request);

// Error kRefused "cancelled" if the operator has asked to stop, by a signal or in the interface.
Status CheckNotCancelled(const Context& context);
// The same check for the last time, because a write is never cancelled.
Status BeginWriting(const Context& context);

// These use Request::kept_findings.
const etcd::Findings* FindEarlierFindings(const Request& request, const datadir::Target& target);
void KeepFindings(const Request& request, const datadir::Target& target,
                  std::shared_ptr<const etcd::Findings> findings);

etcd::InspectOptions InspectOptionsFor(const Context& context, const datadir::Target& target,
                                       Stage stage, const etcd::Findings* earlier);
Result<std::vector<edit::JournalInfo>> ListJournals(const datadir::Target& target);

}  // namespace rescue::session
