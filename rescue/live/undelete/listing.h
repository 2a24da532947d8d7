// The list that `deleted` prints, with the commands that restore its entries.
#pragma once

#include "rescue/live/undelete/restore_plan.h"

namespace rescue::undelete {

struct ListingOptions {
  std::string command;  // with the options that name the data
  bool older = false;
  bool verbose = false;
};

// `offers` adds the command that restores the newest incident, or all objects of a diverged copy.
report::TextLines ListObjects(const RestorePlan& plan, bool offers, const ListingOptions& options);
// `offers` adds the command that writes the values to files.
report::TextLines ListKeys(const Missing& missing, bool offers, const ListingOptions& options);

// Adds the first few commands, or all of them if `verbose` is set.
void ListCommands(report::TextLines& lines, const char* label,
                  std::span<const std::string> commands, bool verbose);

}  // namespace rescue::undelete
