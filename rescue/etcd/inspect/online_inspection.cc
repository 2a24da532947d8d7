#include "rescue/etcd/inspect/online_inspection.h"

#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/mvcc/online_check.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

// A comparison counts only if it fits between two commits. If it does not, a shorter one may.
constexpr WindowLimits kFirstOnlineComparison{10'000, 16 * kMiB};
constexpr WindowLimits kLaterOnlineComparison{1000, kMiB};
constexpr int kMaxOnlineComparisons = 20;

Result<std::string> FindMismatch(const FileView& data, const Findings& findings,
                                 const ReadableFile& file, const bolt::Database& database,
                                 const WindowLimits& limits) {
  ASSIGN_OR_RETURN(const Backend backend, ReadBackend(file, findings.backend_path));
  ASSIGN_OR_RETURN(const Alignment alignment,
                   Align(data, *findings.log, database, backend.consistent_index, limits));
  ASSIGN_OR_RETURN(const auto mismatches,
                   CheckAgainstWal(*findings.log, database, backend, alignment));
  return mismatches.empty() ? "" : mismatches.front().reason;
}

Result<OnlineVerdict> CompareBetweenCommits(const FileView& data, const Findings& findings) {
  for (int attempt = 0; findings.log && attempt < kMaxOnlineComparisons; ++attempt) {
    Result<std::string> mismatch;
    const auto compare = [&](const ReadableFile& file, const bolt::Database& database) {
      mismatch = FindMismatch(data, findings, file, database,
                              attempt == 0 ? kFirstOnlineComparison : kLaterOnlineComparison);
      return false;
    };
    ASSIGN_OR_RETURN(const auto is_unreadable, LookAtOnce(data, findings.backend_path, compare));
    if (is_unreadable == false && mismatch) return OnlineVerdict{*std::move(mismatch)};
  }
  return OnlineVerdict{.damage = "", .is_complete = false};
}

// A page that etcd is overwriting looks torn, too, so the same key has to be found twice.
Result<OnlineVerdict> CheckPagesTwice(const FileView& data, Findings findings) {
  std::set<std::string> suspects;
  for (int pass = 0; pass < 2; ++pass) {
    ASSIGN_OR_RETURN(std::string damage, FindDamage(data, findings.backend_path, &findings.check));
    if (!damage.empty()) return OnlineVerdict{std::move(damage)};
    ASSIGN_OR_RETURN(auto torn, FindTornValues(data, findings));
    if (torn.empty()) break;
    for (const std::string& key : torn) {
      if (suspects.contains(key)) return OnlineVerdict{DescribeTornValue(key)};
    }
    suspects = std::move(torn);
  }
  return OnlineVerdict();
}

}  // namespace

Result<OnlineVerdict> CheckBesideEtcd(const FileView& data, const Findings& findings) {
  // This comes first, while the WAL that was read is still close to the database.
  ASSIGN_OR_RETURN(const OnlineVerdict content, CompareBetweenCommits(data, findings));
  ASSIGN_OR_RETURN(const OnlineVerdict pages, CheckPagesTwice(data, findings));
  return pages.damage.empty() ? content : pages;
}

}  // namespace rescue::etcd
