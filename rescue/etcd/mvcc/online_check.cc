#include "rescue/etcd/mvcc/online_check.h"

#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/record_check.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

constexpr int kMostChecks = 5;  // of all pages

// Reads only the pages that lead to one key, and its record.
Result<bool> IsReachable(const FileView& data, std::string_view path, ByteView from) {
  return ReadOneCommit<bool>(data, path, [&](const auto&, const auto& database) {
    const auto keys = database.FindBucket(AsBytes(kKeyBucket));
    bool is_readable = true;
    const auto read = [&](ByteView key, ByteView value, bool) {
      is_readable = IsReadable(key, value);
      return false;
    };
    return keys && *keys && (*keys)->ForEach(read, from) && is_readable;
  });
}

}  // namespace

Result<std::string> FindDamage(const FileView& data, std::string_view path,
                               std::optional<bolt::CheckReport>* last_check) {
  for (int i = 0; i < kMostChecks; ++i) {
    bolt::CheckOptions options;
    options.records = &kRecordRules;
    // The first key that may be affected, and why.
    std::vector<std::pair<Bytes, std::string>> doubts;
    ASSIGN_OR_RETURN(const auto damaged, LookAtOnce(data, path, [&](const auto& file, auto&) {
                       const auto check = bolt::Check(file, options);
                       if (!check) doubts.emplace_back(Bytes(), check.error().message);
                       if (!check) return true;
                       if (last_check != nullptr) *last_check = *check;
                       if (std::string foreign = FindForeignBucket(*check); !foreign.empty()) {
                         doubts.emplace_back(Bytes(), std::move(foreign));
                       }
                       for (const bolt::PageProblem& problem : check->problems) {
                         if (!problem.is_damage()) continue;
                         // What is wrong outside of the keys shows when these are looked for.
                         doubts.emplace_back(
                             problem.bucket == kKeyBucket ? problem.from : Bytes(),
                             fmt::format("page {}: {}", problem.page, problem.reason));
                       }
                       for (const bolt::UnreadableRecord& record : check->unreadable) {
                         if (record.bucket == kKeyBucket)
                           doubts.emplace_back(record.key, record.reason);
                       }
                       return !doubts.empty();
                     }));
    if (damaged == true)
      return doubts.empty() ? "the database is not a valid bbolt file" : doubts.front().second;
    if (doubts.empty()) return std::string();
    for (const auto& [from, reason] : doubts) {
      ASSIGN_OR_RETURN(const bool is_reachable, IsReachable(data, path, from));
      if (!is_reachable) return reason;
    }
  }
  return std::string();
}

}  // namespace rescue::etcd
