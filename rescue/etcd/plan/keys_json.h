// The keys of a copy, and those that are lost with it, as JSON.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/compare/key_loss.h"

namespace rescue::etcd {

// With this, a report stays below 4 MiB.
inline constexpr std::size_t kReportedKeyBytes = 3400 * kKiB;

// Returns at most about `bytes` of JSON, by summarizing if it must. It holds names and checksums,
// and no values. The format is in README.md.
nlohmann::json KeysToJson(const KeyIndex& index, std::size_t bytes = kReportedKeyBytes);
// The document is untrusted. Returns null if it is not valid.
std::shared_ptr<const KeyIndex> KeysFromJson(const nlohmann::json& document);

nlohmann::json ToJson(const KeyLoss& loss);

}  // namespace rescue::etcd
