// The state of one run, and the etcd instances that it works on. A disk may hold several, such as
// Kubernetes' main etcd and the one for events: each goes through the same stages, and has an outcome
// of its own. Private to this library.
#pragma once

#include "rescue/repair/pipeline/apply_gate.h"
#include "rescue/repair/pipeline/change.h"

namespace rescue::session {

// What the stages need to work on one etcd, whose data directory is open.
struct Instance {
  const Context& context;
  Place& place;
  Change& change;
  ApplyGate& gate;
  bool is_first = true;
  bool is_reopened = false;  // since its plan was made

  const Request& request() const { return context.request; }
  const datadir::Target& target() const { return place.target(); }
};

// What lasts from the first stage to the last. The changes are destroyed before the place, because
// they may have its files open.
struct Session {
  const Context context;
  const PlaceMaker make_place;
  std::unique_ptr<Place> place = {};  // null before Find and after Close
  std::unique_ptr<Change> change;
  ApplyGate gate = {};
  std::vector<Request> other_requests = {};
  std::vector<std::unique_ptr<Change>> other_changes = {};
};

// The result of Unlock. The first instance is open before and after each call.
class Instances {
 public:
  using Prepare = Result<Rehearsed> (*)(const Instance& instance);
  using Write = Status (*)(const Instance& instance, Rehearsed rehearsed);

  explicit Instances(Session& session) : session_(session) {}

  Instance first() const;
  // Opens each of the others in turn.
  Status ForEachOther(const std::function<Status(const Instance& instance)>& act) const;

  // These two begin with the first instance. Error: kRefused "one-cluster" if another one is a member
  // of the same cluster.
  Status InspectEach(
      const std::function<Result<Inspected>(const Instance& instance)>& inspect) const;
  Result<std::vector<Rehearsed>> PrepareEach(Prepare prepare) const;
  // Opens the place for writing, and calls `write` for each plan that changes anything.
  Status WriteEach(std::vector<Rehearsed> plans, Write write) const;

  // `plan` is the first instance's, or null for an undo. Returns Instance::is_reopened.
  Result<bool> OpenToWrite(const etcd::Plan* plan) const;

 private:
  Session& session_;
};

// Publishes what the place now knows about the open data directory. `plan` may be null.
void PublishPlace(const Context& context, const Place& place, const etcd::Plan* plan);

}  // namespace rescue::session
