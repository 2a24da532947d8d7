#include "rescue/etcd/inspect/full_replay.h"

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kLongestFullReplay = 16 * kMiB;
// More differences than these are not corruption, but a history that the WAL does not have.
constexpr std::uint64_t kMaxChangedRevisions = 20;

bool CanReplayWholeWal(const Findings& findings) {
  const raftlog::Log& log = *findings.log;
  if (log.Find(1) == nullptr || BeganWithARestore(log)) return false;
  std::uint64_t bytes = 0;
  std::uint64_t requests = 0;
  for (const raftlog::EntryRef& entry : log.entries) {
    if (entry.index > findings.ConsistentIndex()) break;
    bytes += entry.data_size;
    if (entry.has_request()) ++requests;
  }
  // Each request takes one revision at most, and a bump takes many.
  return bytes <= kLongestFullReplay && findings.backend->latest.main <= requests + 1;
}

Result<HeldRecords> ReadAllRecords(const ReadableFile& file, const Findings& findings) {
  HeldRecords held;
  held.may_lack = [compacted = findings.backend->compacted](std::uint64_t revision) {
    return revision <= compacted;
  };
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  const Status read = ForEachKeyRecord(database, [&](const KeyRecord& record) {
    if (!record.key.empty()) held.records.push_back(HeldOf(record));
    return true;
  });
  if (!read && read.error().kind != ErrorKind::kDataDamaged) return Fail(read.error());
  return held;
}

}  // namespace

Result<std::optional<FullReplay>> ReplayWholeWal(const FileView& data, const Findings& findings,
                                                 const ReadableFile* database) {
  if (!CanReplayWholeWal(findings)) return std::nullopt;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(const HeldRecords held,
                   ReadAllRecords(database != nullptr ? *database : *file, findings));
  ASSIGN_OR_RETURN(auto wal, WalInterpreter::Open(data, *findings.log, {.held = &held}));
  FullReplay replay{.is_complete = true, .is_reproducible = true};
  std::uint64_t revision = 1;
  RETURN_IF_ERROR(wal.ForEach([&](const InterpretedEntry& entry) {
    if (entry.index > findings.ConsistentIndex()) return false;
    if (entry.differs) ++replay.changed;
    revision = std::max(revision, entry.revision);
    replay.is_reproducible = replay.is_reproducible && entry.is_by_rules && !entry.differs;
    replay.is_complete = entry.is_exact && replay.changed <= kMaxChangedRevisions;
    return replay.is_complete;
  }));
  return replay.is_complete && revision >= findings.backend->latest.main ? replay : FullReplay();
}

}  // namespace rescue::etcd
