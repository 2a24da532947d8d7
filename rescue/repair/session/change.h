// What a rescue makes the survivor's new state from: its own data; a backup; or a backup and all
// that the survivor's log has after it. Each function is the work of one stage and gives its line.
// Private to this library.
#pragma once

#include "rescue/repair/session/stages.h"

namespace rescue::session {

class Change {
 public:
  Change() = default;
  virtual ~Change() = default;
  Change(const Change&) = delete;
  Change& operator=(const Change&) = delete;

  virtual Result<std::string> Inspect(const Context& context, const datadir::Target& target) = 0;
  virtual Result<std::string> Plan(const Context& context, const datadir::Target& target) = 0;
  // False: it is proven while it is carried out, before anything old goes.
  virtual bool IsRehearsed(const Request& /*request*/) const { return true; }
  virtual Result<std::string> Rehearse(const Context& context, const datadir::Target& target) = 0;
  // On data that were opened anew. Error: kRefused "plan-stale" when it is another plan now.
  virtual Status PlanAgain(const Context& context, const datadir::Target& target) = 0;
  // Carries the plan out behind a journal that stays.
  virtual Result<std::string> Apply(const Context& context, const datadir::Target& target) = 0;
};

std::unique_ptr<Change> FromSurvivor();
std::unique_ptr<Change> FromBackup();

// Looks at the member that is there.
Result<std::string> InspectMember(const Context& context, const datadir::Target& target);
// Name and peer URLs, where nobody has said them: what the node starts its etcd with.
void TakeFromNode(const datadir::Target& target, etcd::PlanOptions& options);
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
