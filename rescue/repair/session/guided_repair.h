// What the wizard and `rescue-client rescue` have in common: the options that they propose to a
// person, and the word that confirms the plan. Pure.
#pragma once

#include "rescue/repair/report/outcome.h"

namespace rescue::session {

// Returns the options with what etcd needs besides to accept writes: a compaction if the database
// is full, and no CORRUPT alarm.
etcd::PlanOptions WithAlarmsCured(etcd::PlanOptions options, const report::Outcome& examined);

// Returns a line for each check that the options override.
std::vector<std::string> DescribeWorstCases(const etcd::PlanOptions& options);

inline constexpr std::string_view kAcceptWord = "accept";
// Returns kAcceptWord if the plan loses data or cannot be undone, and otherwise "rescue".
std::string_view ConfirmationWord(const report::Outcome& planned);

}  // namespace rescue::session
