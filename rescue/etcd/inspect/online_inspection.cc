#include "rescue/etcd/inspect/online_inspection.h"

#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/online_check.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

// A comparison counts only if it fits between two commits. If it does not, a shorter one may.
constexpr WindowLimits kFirstOnlineComparison{10'000, 16 * kMiB};
constexpr WindowLimits kLaterOnlineComparison{1000, kMiB};
constexpr int kMaxOnlineComparisons = 20;
constexpr std::size_t kMaxOnlineLookups = 256;

// An etcd that starts from an outdated tree uses its lost revisions again, so they leave no gap.
// But the guards in the WAL still show which keys had them. A single guard may be a client's
// mistake.
Result<std::string> FindReusedRevisions(const raftlog::Log& log, const bolt::Database& database,
                                        std::uint64_t compacted, const Alignment& alignment) {
  const std::vector<Anchor> anchors = FindAnchors(alignment.window, alignment.revisions);
  const std::uint64_t rescued_at = LastEntryBeforeRescue(log);
  std::set<std::string_view> keys;
  for (const Anchor& anchor : anchors | std::views::reverse | std::views::take(kMaxOnlineLookups)) {
    const WalRequest& writer = alignment.window[anchor.position];
    if (anchor.revision <= compacted || writer.entry.index <= rescued_at) break;
    const auto guard = FindGuard(writer.request);
    if (!guard) continue;
    ASSIGN_OR_RETURN(const auto is_there, HoldsRecord(database, {guard->key, anchor.revision}));
    if (is_there == false) keys.insert(guard->key);
    if (keys.size() > 1) {
      return fmt::format("the write of WAL entry {} is missing", writer.entry.index);
    }
  }
  return std::string();
}

Result<std::string> FindMismatch(const FileView& data, const Findings& findings,
                                 const ReadableFile& file, const bolt::Database& database,
                                 const WindowLimits& limits) {
  ASSIGN_OR_RETURN(const Backend backend, ReadBackend(file, findings.backend_path));
  ASSIGN_OR_RETURN(const Alignment alignment,
                   Align(data, *findings.log, database, backend.consistent_index, limits));
  ASSIGN_OR_RETURN(const auto mismatches,
                   CheckAgainstWal(*findings.log, database, backend, alignment));
  if (!mismatches.empty()) return mismatches.front().reason;
  return FindReusedRevisions(*findings.log, database, backend.compacted, alignment);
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
