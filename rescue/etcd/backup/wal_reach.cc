#include "rescue/etcd/backup/wal_reach.h"

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::backup {
namespace {

// Returns the deltas' records after the revision `after`, up to `last` or the first corrupt delta.
Result<etcd::HeldRecords> ReadDeltaRecords(const Source& source, std::uint64_t after,
                                           std::uint64_t last) {
  etcd::HeldRecords held;
  std::uint64_t reached = after;
  for (const StoreObject& delta : source.deltas) {
    if (reached >= last) break;
    const std::size_t verified = held.records.size();
    const Status read = ForEachEvent(*source.files, delta, [&](const Event& event) -> Status {
      if (event.main <= reached || event.main > last) return {};
      held.records.push_back({{event.main, event.sub}, std::string(event.key), StateAfter(event)});
      return {};
    });
    RETURN_IF_ERROR(source.files->WasRead());
    if (!read) {
      held.records.resize(verified);
      break;
    }
    if (!held.records.empty()) reached = held.records.back().revision.main;
  }
  held.may_lack = [reached](std::uint64_t revision) { return revision > reached; };
  return held;
}

}  // namespace

Result<WalReach> MeasureWalReach(const FileView& both, const etcd::Findings& joined,
                                 std::uint64_t through, const Source& source) {
  const etcd::Backend& base = *joined.backend;
  WalReach reach{base.revision(), joined.ConsistentIndex()};
  if (reach.revision >= source.target) return reach;

  const std::uint64_t last = std::min(source.target, reach.revision + joined.tail.may_write);
  ASSIGN_OR_RETURN(const etcd::HeldRecords held, ReadDeltaRecords(source, reach.revision, last));
  // The snapshot's keys are not read. Where a request depends on one, the deltas show its outcome.
  const etcd::WalStart start{
      .after = reach.index,
      .revision = reach.revision,
      .keys = [](std::string_view) { return std::optional<etcd::KeyState>(); },
      .rules = etcd::RulesOf(base),
      .held = &held};
  ASSIGN_OR_RETURN(auto wal, etcd::WalInterpreter::Open(both, *joined.log, start));
  RETURN_IF_ERROR(wal.ForEach([&](const etcd::InterpretedEntry& entry) {
    if (entry.index > through || entry.differs) return false;
    if (entry.outcome == etcd::Applied::Outcome::kWrote) {
      // After an unknown outcome, only the certain writes are counted.
      reach = {entry.is_exact ? entry.revision : reach.revision + 1, entry.index};
    }
    return reach.revision < source.target;
  }));
  return reach;
}

}  // namespace rescue::backup
