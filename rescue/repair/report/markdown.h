// The last rescue on one page, in Markdown that reads well as it is: for whoever has to be told
// what happened, and for whoever goes on with it. It is made from the report that is kept beside
// the journal, so that it can be had at any time.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::report {

struct KeptReport {
  // As ToJson made it, also that of a former release. Null: the run ended before it was written, or
  // somebody has damaged it.
  nlohmann::json document;
  std::int64_t written_at = 0;  // seconds since 1970
  std::string journal = {};     // "0002"
};

// Of the newest journal in this directory, or of the last one before `before`; nothing without any.
// Errors: "io", "permission".
Result<std::optional<KeptReport>> ReadKeptReport(const FileView& files,
                                                 const std::string& directory,
                                                 std::string_view before = {});

// Returns true if that rescue stated a loss, and was no merge with this backup.
bool HasLostWithout(const KeptReport& report, std::string_view backup);

// Empty for a report that is of no rescue. `runs`: an etcd has been started on the result.
// `is_done`: its cluster has all members again. `lists_keys`: as with -v.
std::string Page(const KeptReport& report, bool runs = false, bool is_done = false,
                 bool lists_keys = false);

}  // namespace rescue::report
