// A comparison of members as JSON, and the summary of a member that `compare` reads from a report.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/compare/compare_members.h"

namespace rescue::etcd {

nlohmann::json ToJson(const Comparison& comparison);
// What `compare` needs to know of a survivor, from the machine where it is.
nlohmann::json ToJson(const Copy& survivor);
// Error: kUsage "bad-summary"; the message is the field that is missing or another.
Result<Copy> ReadSummary(const nlohmann::json& document);

}  // namespace rescue::etcd
