#include "rescue/repair/observe/member_data.h"

#include <thread>

#include "rescue/advice/node/quota.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/etcd/mvcc/usage.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/datadir/node_etcd.h"
#include "rescue/repair/observe/listed_members.h"

namespace rescue::observe {
namespace {

// Files that keep changing and seem damaged are read again. Beyond the minimum, there is a time limit.
constexpr int kMinInspections = 2;
constexpr int kMaxInspections = 5;
constexpr std::chrono::milliseconds kForRetries{400};
constexpr std::chrono::milliseconds kBeforeSecondOpinion{250};
constexpr unsigned kEtcd35 = 3005;

bool ShowsDamage(const etcd::Findings& findings) {
  return etcd::HasSeenDamage(findings) ||
         !etcd::Replay(findings, etcd::RuleFor(findings), findings.CommitIndex());
}

bool HasCorruptRecord(const etcd::Findings& findings) {
  return findings.log && findings.log->end.kind > raftlog::LogEndKind::kTorn;
}

std::string DescribeDatabaseDamage(const etcd::Findings& findings, const std::string& otherwise) {
  if (const auto& check = findings.CheckAsFound()) {
    const auto page = std::ranges::find_if(check->problems, &bolt::PageProblem::is_damage);
    if (page != check->problems.end()) return fmt::format("page {}: {}", page->page, page->reason);
  }
  return findings.recovery.cause.empty() ? otherwise : findings.recovery.cause;
}

// Sorts the damage that etcd::Diagnose lists by the file that it is in.
causes::Corruption FindCorruption(const etcd::Findings& findings) {
  causes::Corruption corruption;
  const auto keep_first = [](std::string& field, std::string text) {
    if (field.empty()) field = std::move(text);
  };
  const raftlog::SnapshotMark* const mark = findings.log ? findings.log->newest_mark() : nullptr;
  for (const etcd::Diagnosis& damage : etcd::Diagnose(findings)) {
    const std::string& code = damage.code;
    if (damage.severity != etcd::Severity::kDamage || code.starts_with("survivor-") ||
        code == "newer-past") {
      continue;
    }
    corruption.is_database_missing = corruption.is_database_missing || code == "backend-missing";
    corruption.is_wal_missing = corruption.is_wal_missing || code == "log-missing";
    const bool lacks_database = code == "backend-missing" && mark != nullptr && mark->index > 0;
    if (lacks_database) {
      keep_first(corruption.behind_snapshot, "member/snap/db is missing");
    } else if (code == "snapshot-ahead-of-backend") {
      keep_first(corruption.behind_snapshot,
                 fmt::format("the snapshot is at entry {}, but the database is only at entry {}",
                             mark->index, findings.ConsistentIndex()));
    } else if (code.starts_with("log-") ||
               (findings.log_error && code == findings.log_error->code)) {
      // The WAL only seems older, because it cannot be read past the corrupt record.
      if (corruption.is_wal_older && code == "log-damaged") corruption.wal.clear();
      corruption.is_wal_older = corruption.wal.empty() && code == "log-ends-before-backend";
      keep_first(corruption.wal, damage.text);
    } else {
      keep_first(corruption.database, DescribeDatabaseDamage(findings, damage.text));
      corruption.is_served = !findings.recovery.is_fatal && !etcd::HasFatalDamage(findings);
    }
  }
  corruption.skips_writes = findings.log && findings.backend && !HasCorruptRecord(findings) &&
                            findings.ConsistentIndex() > findings.LastIndex() &&
                            !findings.received_index;
  if (corruption.any()) return corruption;
  const auto replayed = etcd::Replay(findings, etcd::RuleFor(findings), findings.CommitIndex());
  if (!replayed) corruption.wal = replayed.error().message;
  return corruption;
}

causes::Alarms FindAlarms(const etcd::Findings& findings) {
  causes::Alarms alarms;
  for (const etcd::Alarm& alarm : etcd::ActiveAlarms(findings)) {
    if (alarm.type == etcd::AlarmType::kNoSpace) alarms.no_space = true;
    if (alarm.type == etcd::AlarmType::kCorrupt) alarms.corrupt.push_back(alarm.member_id);
  }
  return alarms;
}

causes::UpgradeObstacles FindUpgradeObstacles(const etcd::Findings& findings) {
  causes::UpgradeObstacles obstacles;
  if (findings.MinorVersion() < kEtcd35 || !findings.backend) return obstacles;
  obstacles.revived = FindRevivedMembers(findings);
  if (findings.MinorVersion() > kEtcd35) return obstacles;
  obstacles.v2_data = etcd::FindRejectedV2Data(findings, etcd::BootRule::kBackend36);
  const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
  if (!state) return obstacles;
  for (const auto& [id, member] : state->store.members) {
    const auto recorded = state->backend_store.members.find(id);
    if (state->voters.contains(id) && recorded != state->backend_store.members.end() &&
        recorded->second.is_learner) {
      obstacles.learners.push_back(member);
    }
  }
  return obstacles;
}

void DescribeMembers(const etcd::Findings& findings, causes::Data& data) {
  if (!findings.log || etcd::LogIsForeign(findings)) return;
  const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
  if (!state) return;
  data.has_current_members = true;
  for (const auto& [id, member] : state->store.members) {
    if (state->learners.contains(id) && !member.is_learner) data.hidden_learners.push_back(id);
  }
}

// etcd creates an empty database, and perhaps an empty WAL, before it finds out that it cannot join.
bool IsEmpty(const etcd::Findings& findings) {
  const bool lacks_wal = findings.log ? findings.LastIndex() == 0 && !HasCorruptRecord(findings)
                                      : findings.log_error->code == "log-missing";
  const bool lacks_keys = findings.backend ? findings.backend->latest.main <= 1
                                           : findings.backend_error->code == "backend-missing";
  return lacks_wal && lacks_keys;
}

}  // namespace

MemberData InspectUntilSettled(const datadir::Target& target, bool check_database,
                               const etcd::Findings* earlier) {
  etcd::InspectOptions options;
  options.earlier = earlier;
  options.check_backend = check_database;
  options.recover = check_database;
  options.node = datadir::EtcdOfNode(target);
  MemberData data;
  int inspections = 0;
  bool gave_up = false;
  const auto deadline = std::chrono::steady_clock::now() + kForRetries;
  std::set<std::pair<std::string, std::uint64_t>> wal_ends;
  const bool is_unchanged = datadir::ReadConsistently(target, [&] {
    data.findings = etcd::Inspect(*target.data, options);
    options.earlier = data.findings ? &*data.findings : nullptr;
    // A starting etcd truncates its WAL and extends it again, which makes a concurrent read fail.
    if (!data.findings && data.findings.error().code == "io") return false;
    if (data.findings && !ShowsDamage(*data.findings)) return true;
    if (data.findings && data.findings->log) {
      wal_ends.emplace(data.findings->log->end.path, data.findings->log->end.offset);
    }
    const bool is_late = check_database || std::chrono::steady_clock::now() > deadline;
    gave_up = ++inspections >= (is_late ? kMinInspections : kMaxInspections);
    return gave_up;
  });
  data.is_settled = is_unchanged && !gave_up;
  data.is_database_checked = data.is_settled && check_database;
  // A corrupt record stays where it is, unlike one that was being written.
  if (!data.is_settled && data.findings && data.findings->log && wal_ends.size() > 1) {
    data.findings->log->end.kind = raftlog::LogEndKind::kClean;
    data.findings->version.reset();
  }
  return data;
}

MemberData ReadMemberData(const datadir::Target& target, bool is_running, bool check_database) {
  if (!is_running) {
    MemberData data = InspectUntilSettled(target, check_database);
    // Otherwise an etcd in a crash loop has started meanwhile.
    if (data.is_settled || !check_database) return data;
  }
  MemberData data = InspectUntilSettled(target, /*check_database=*/false);
  // A starved etcd may pause between two writes that belong together.
  if (data.findings && data.is_settled && ShowsDamage(*data.findings)) {
    std::this_thread::sleep_for(kBeforeSecondOpinion);
    data = InspectUntilSettled(target, /*check_database=*/false);
  }
  if (!data.findings || !check_database) return data;
  auto verdict = etcd::CheckBesideEtcd(*target.data, *data.findings);
  data.is_database_checked = verdict && !verdict->confirmed_values.empty();
  if (verdict) data.online = *std::move(verdict);
  return data;
}

causes::Data DescribeData(const etcd::Findings& findings, bool is_settled) {
  causes::Data data;
  if (findings.Unknown() != nullptr) return data;
  data.state = IsEmpty(findings) ? causes::DataState::kEmpty : causes::DataState::kPresent;
  if (data.state == causes::DataState::kEmpty) return data;
  data.version = findings.MinorVersion();
  const unsigned downgrade = etcd::MinorOf(findings.DowngradeTarget());
  data.oldest_version = downgrade != 0 ? downgrade : data.version;
  if (findings.backend) {
    const bolt::Meta& meta = findings.backend->meta;
    data.size = meta.high_water_mark * meta.page_size;
  }
  data.alarms = FindAlarms(findings);
  DescribeMembers(findings, data);
  if (is_settled) {
    data.corruption = FindCorruption(findings);
    data.newer_history = findings.newer_past;
    if (!data.corruption.any()) data.upgrade = FindUpgradeObstacles(findings);
  } else if (HasCorruptRecord(findings)) {
    data.corruption.wal = fmt::format("{}: {}", findings.log->end.path, findings.log->end.reason);
  }
  data.corruption.zeroed_key = findings.recovery.zeroed_key;
  if (is_settled && findings.check) data.confirmed_values = etcd::DescribeConfirmedValues(findings);
  return data;
}

void AddUsage(const datadir::Target& target, const etcd::Findings& findings,
              std::optional<std::uint64_t> quota, causes::Data& data) {
  // It fails if etcd commits meanwhile, which it rarely does under the alarm.
  Result<etcd::Usage> usage;
  const auto measure = [&] {
    const auto file = target.data->Open(findings.backend_path);
    usage = file ? etcd::MeasureUsage(**file) : Fail(file.error());
    return usage.has_value();
  };
  if (!etcd::RetryRead(measure, kMinInspections)) return;
  data.usage = {etcd::DescribeSplit(*usage)};
  if (!usage->prefixes.empty()) data.usage.push_back(etcd::DescribeLargest(usage->prefixes));
  // The alarm shows that the quota is about the size of the database, if nothing else does. With
  // less than a quarter free, the history between two compactions soon fills it again.
  const std::uint64_t limit = quota.value_or(data.size);
  if (usage->compacted_size < limit - limit / 4) return;
  data.beyond_compaction =
      fmt::format("the live data {} the quota, so compaction is not enough: delete keys, or {}",
                  quota && usage->compacted_size >= limit ? "alone exceeds" : "nearly fills",
                  node::HowToSetQuota(target.node ? &target.node->layout : nullptr,
                                      node::SuggestQuota(usage->compacted_size)));
}

bool HasCommittedSince(const datadir::Target& target, const etcd::Findings& earlier) {
  if (!earlier.log || HasCorruptRecord(earlier)) return false;
  const auto log = raftlog::ReadLog(*target.data, etcd::kLogDirectory, {.earlier = &*earlier.log});
  // etcd writes its commit index late, so a higher one alone may be from before a loss of quorum.
  return log && log->hard_state && log->hard_state->commit > earlier.LastIndex();
}

}  // namespace rescue::observe
