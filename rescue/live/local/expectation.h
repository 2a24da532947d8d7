// `diagnose --expect`: confirms that a step has stopped etcd, or has removed its data, before a later
// step starts a member.
#pragma once

#include "rescue/common/base/step_list.h"

namespace rescue::live {

// Examines `directory`, or without one the whole machine, and waits up to `patience` for an etcd that
// is about to exit. Returns the confirmation as a sentence. Errors: kOther "not-as-expected", also
// if the inventory is incomplete; those of SearchMachine and OpenDirectory.
Result<std::string> ConfirmExpectation(Expectation expectation, const std::string& directory,
                                       std::chrono::seconds patience);

}  // namespace rescue::live
