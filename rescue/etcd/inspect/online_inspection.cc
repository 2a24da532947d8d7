#include "rescue/etcd/inspect/online_inspection.h"

#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/mvcc/online_check.h"
#include "rescue/etcd/mvcc/pinned_commit.h"
#include "rescue/etcd/mvcc/raft_request.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

constexpr int kMaxOnlineComparisons = 20;
constexpr int kMaxOnlinePageChecks = 3;

// One commit, and the WAL at a later moment, are what a crash of etcd would leave.
Result<OnlineVerdict> CompareOneCommit(const FileView& data, const Findings& quick,
                                       std::uint64_t copy_limit) {
  ASSIGN_OR_RETURN(const PinnedCommit commit, TryToPinCommit(data, quick.backend_path, copy_limit));
  if (!commit.file) return OnlineVerdict();
  Findings now;
  now.backend_path = quick.backend_path;
  now.log = quick.log;
  ASSIGN_OR_RETURN(now.backend, ReadBackend(*commit.file, now.backend_path));
  if (now.ConsistentIndex() != quick.ConsistentIndex()) {
    ASSIGN_OR_RETURN(now.log,
                     raftlog::ReadLog(data, kLogDirectory,
                                      {.is_routine = IsRoutineRequest, .earlier = &*quick.log}));
  }
  RETURN_IF_ERROR(
      CompareWithWal(data, *commit.file, /*is_thorough=*/true, /*replays_wal=*/true, now));
  // A compaction meanwhile makes every read fail, and some readers take that for a corrupt page.
  RETURN_IF_ERROR(ReadExactly(*commit.file, 0, 1));
  return OnlineVerdict{.damage = FindWrongContent(now),
                       .confirmed_values = DescribeConfirmedValues(now),
                       .has_failed_guards = now.history && now.history->has_failed_guards()};
}

// A page that etcd is overwriting looks corrupt, too, so the same symptom has to be found twice.
Status CheckPagesTwice(const FileView& data, const Findings& quick, OnlineVerdict& verdict) {
  Findings now;
  now.backend_path = quick.backend_path;
  now.backend = Backend();
  now.log = quick.log;
  std::string earlier;
  for (int pass = 0; pass < kMaxOnlinePageChecks; ++pass) {
    ASSIGN_OR_RETURN(std::string damage, FindDamage(data, now.backend_path, &now.check));
    if (!damage.empty()) {
      verdict.is_fatal = !now.check || HasFatalDamage(now);
    } else {
      ASSIGN_OR_RETURN(now.torn_values, FindTornValues(data, now));
      damage = FindWrongContent(now);
      if (damage.empty()) break;
      if (damage != std::exchange(earlier, damage)) continue;
    }
    verdict.damage = std::move(damage);
    break;
  }
  return {};
}

}  // namespace

Result<OnlineVerdict> CheckBesideEtcd(const FileView& data, const Findings& findings) {
  OnlineVerdict verdict;
  // Only a copy outlasts a compaction, but a busy etcd may leave no time for one.
  const auto compare = [&, copies = true]() mutable {
    copies = !copies;
    verdict =
        CompareOneCommit(data, findings, copies ? kMaxCopiedDatabase : 0).value_or(OnlineVerdict());
    return !verdict.confirmed_values.empty();
  };
  if (findings.log) RetryRead(compare, kMaxOnlineComparisons);
  RETURN_IF_ERROR(CheckPagesTwice(data, findings, verdict));
  if (verdict.damage.empty()) verdict.damage = findings.recovery.cause;
  return verdict;
}

}  // namespace rescue::etcd
