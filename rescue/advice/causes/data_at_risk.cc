#include "rescue/advice/causes/data_at_risk.h"

#include "rescue/advice/causes/cures.h"
#include "rescue/common/base/step_guard.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {

bool IsDataSafe(const Situation& s) {
  // A reset or a new machine also deletes the copies that were set aside, which rejoin keeps.
  const bool has_more_than_its_data =
      compat::Contains(s.copies, false, &OtherCopy::is_other_member) || !s.access.unmounted.empty();
  if (has_more_than_its_data && std::ranges::any_of(s.commands.rejoin, NeedsGuard)) return false;
  if (s.data.state == DataState::kEmpty) return true;
  const etcd::Copy& own = s.data.summary;
  return s.has_data() && s.home != nullptr && !s.data.corruption.any() &&
         own.unapplied_writes == 0 && HaveSameData(s.self, *s.home).is_yes() &&
         s.self.hash->revision >= own.revision;
}

Steps GuardReplacement(const Situation& s) {
  const Commands& commands = s.commands;
  if (!compat::Contains(commands.rejoin, Action::kReplaceMember, &Step::action)) {
    return commands.rejoin;
  }
  Steps comparison = {Heading("first compare its data with the cluster's")};
  Append(comparison,
         ComparisonSteps(OnRunningMachines(s), s.name, OwnCommand(s, Action::kDiagnose).command));
  Steps steps = GuardData(commands.rejoin, {.has_nothing_of_its_own = IsDataSafe(s),
                                            .set_aside = commands.set_aside,
                                            .comparison = std::move(comparison)});
  Append(steps, commands.untried);
  return steps;
}

Steps Reconfigure(const Situation& s, Prose sentence) {
  return GuardNewContainer({.sentence = std::move(sentence)}, s.commands.leave_layer);
}

}  // namespace rescue::causes
