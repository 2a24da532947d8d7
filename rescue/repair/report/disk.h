// A disk in a report: as JSON for machines, as lines for people.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::report {

nlohmann::json ToJson(const disk::FoundDisk& found);
nlohmann::json ToJson(const DiskFacts& facts);

std::vector<AnswerLine> Details(const DiskFacts& facts, bool is_written);
// What is there, one below the other, in 80 columns.
TextLines DescribeDisks(const std::vector<disk::FoundDisk>& disks);

// "unlocking needs 112 MiB of memory; key slots: 1".
std::string Describe(const disk::UnlockCost& cost);

}  // namespace rescue::report
