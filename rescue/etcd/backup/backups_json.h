// Backups as JSON. Keys are stable; sizes are bytes, times seconds since 1970 and also as text.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/etcd/backup/survey.h"

namespace rescue::backup {

nlohmann::json ToJson(const SnapshotFile& snapshot);
nlohmann::json ToJson(const SurveyedObject& object);
nlohmann::json ToJson(const StoreSurvey& survey);

// "2026-11-21T09:08:00Z"; the number itself when it is no year of four digits.
std::string TimeText(std::int64_t seconds);

}  // namespace rescue::backup
