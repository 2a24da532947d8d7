// The one pipeline behind every interface of the product: find, unlock, inspect, plan, rehearse, apply,
// verify, close. The program layer says what it wants, watches the stages and shows the outcome.
//
// On a state disk everything before apply happens on a view in memory (disk/volume.h), the apply
// included: it is carried out, verified and taken back there before the disk itself is opened.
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

// Runs one command, on a disk for each of its etcds (main and events; Outcome::others). Nothing is
// changed unless the command is kApply or kUndo.
Status Run(const Request& request, Observer& observer, Outcome& outcome);

}  // namespace rescue::session
