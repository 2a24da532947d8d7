// The source of the survivor's new state: its own data, a backup, or a backup plus its WAL. Each
// function completes the result of one stage, and returns the line for that stage.
#pragma once

#include "rescue/repair/pipeline/inspect_member.h"
#include "rescue/repair/pipeline/place.h"

namespace rescue::session {

class Change {
 public:
  Change() = default;
  virtual ~Change() = default;
  Change(const Change&) = delete;
  Change& operator=(const Change&) = delete;

  virtual Result<std::string> Inspect(const Context& context, const Place& place,
                                      Inspected& result) = 0;
  virtual Result<std::string> Plan(const Context& context, Place& place, Planned& result) = 0;
  // False if the new data is instead verified while it is built, before any old data is moved.
  virtual bool IsRehearsed(const Request& /*request*/) const { return true; }
  virtual Result<std::string> Rehearse(const Context& context, const Place& place,
                                       Rehearsed& result) = 0;
  // For data that was reopened. Error: kRefused "plan-stale" if the plan is no longer the same.
  virtual Status PlanAgain(const Context& context, Place& place, Rehearsed& result) = 0;
  // Hands the plan to edit::Apply, which writes the undo journal and then the data.
  virtual Result<std::string> Apply(const Context& context, const Place& place,
                                    Applied& result) = 0;
};

std::unique_ptr<Change> FromSurvivor(Inspector inspect = InspectAlone);

// The line for the stage that has applied a plan.
std::string ApplyText(const edit::ApplyOutcome& applied, const datadir::Target& target);
// Name and peer URLs, where nobody has said them: what the node starts its etcd with.
void TakeFromNode(const datadir::Target& target, etcd::PlanOptions& options);
// Adds the node's quota to the plan's compaction, if it has one.
void NoteQuota(const datadir::Target& target, etcd::Plan& plan);
// What this kind of node reads beside the member when it starts: the member's name belongs there, and
// nothing that makes it throw the data directory away.
Status PrepareForNode(const datadir::Target& target, etcd::Plan& plan);
// Between the fingerprints of plans for several etcds on one disk.
inline constexpr char kBetweenPlans = '+';
// Whether this is what the operator has confirmed: the plan itself, or one of the same `meaning`.
// Error: kRefused "plan-stale".
Status CheckConfirmed(const ChangeRequest& change, const etcd::Plan& plan,
                      std::string_view meaning = {});
// The error for a plan that is not the one that was "confirmed", or "rehearsed".
std::unexpected<Error> IsStale(std::string_view than);

}  // namespace rescue::session
