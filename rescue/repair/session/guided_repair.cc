#include "rescue/repair/session/guided_repair.h"

#include "rescue/repair/backups/known_members.h"
#include "rescue/repair/disks/member_copy.h"
#include "rescue/repair/report/next_steps.h"

namespace rescue::session {

etcd::PlanOptions WithAlarmsCured(etcd::PlanOptions options, const report::Outcome& examined) {
  if (options.strategy == etcd::Strategy::kRebuild) return options;
  const bool exceeds_quota =
      examined.diagnosis &&
      compat::Contains(examined.diagnosis->causes, std::string_view("quota-exceeded"),
                       &causes::Cause::code);
  options.compact = exceeds_quota || (examined.plan && report::IsFull(examined));
  options.clear_alarms = !MemberCopyOf(examined, "").data.corrupt_members.empty();
  return options;
}

std::vector<std::string> DescribeWorstCases(const etcd::PlanOptions& options) {
  std::vector<std::string> lines;
  for (const auto& [code, worst_case] : etcd::kAcceptable) {
    if (options.accepted.contains(std::string(code)))
      lines.push_back(fmt::format("in the worst case, {}", worst_case));
  }
  return lines;
}

std::string_view ConfirmationWord(const report::Outcome& planned) {
  const auto loses = [](const report::Outcome& one) {
    return !one.plan->facts.loss.none() || one.plan->facts.leaves_other_data() ||
           !DescribeWorstCases(one.options).empty();
  };
  const bool is_irreversible = planned.disk && planned.disk->preparation.needs_consent();
  const bool needs_acceptance = loses(planned) || std::ranges::any_of(planned.others, loses) ||
                                is_irreversible || !StrangersWarning(planned).empty();
  return needs_acceptance ? kAcceptWord : "rescue";
}

}  // namespace rescue::session
