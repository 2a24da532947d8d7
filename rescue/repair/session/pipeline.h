// The one pipeline behind every interface: find, unlock, inspect, plan, rehearse, apply, verify,
// close. An interface makes a request, watches the stages, and shows the outcome.
#pragma once

#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/outcome.h"
#include "rescue/repair/session/request.h"

namespace rescue::session {

using report::Outcome;
using report::Stage;
using report::StageTime;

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

// Runs one command, on a disk for each of its etcd instances (Outcome::others). Nothing is changed
// unless the command is kApply or kUndo. `outcome` is filled in as far as the run gets.
Status Run(const Request& request, Observer& observer, Outcome& outcome);

}  // namespace rescue::session
