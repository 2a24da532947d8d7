#include "rescue/live/rejoin/local_history.h"

#include <ranges>

#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::rejoin {
namespace {

using KeyStates = std::map<std::string, etcd::KeyState, std::less<>>;
using RecordVisitor = std::function<bool(const etcd::KeyRecord&)>;

// A replay holds about 400 bytes for each key.
constexpr std::size_t kMaxReplayedKeys = 150'000;

std::unexpected<Error> CorruptDatabase() {
  return Fail(ErrorKind::kDataDamaged, "backend-damaged", "the database is corrupt");
}

// Visits the database's records from the newest to the oldest, and skips corrupt pages.
Status ForEachRecordBack(const bolt::Database& database, const RecordVisitor& visit) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  if (!bucket) return {};
  bool is_corrupt = false;
  ASSIGN_OR_RETURN(const std::uint64_t damaged_pages,
                   bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
                     const auto record = etcd::DecodeKeyRecord(key, value);
                     is_corrupt = is_corrupt || !record;
                     return !record || visit(*record);
                   }));
  if (damaged_pages == 0 && !is_corrupt) return {};
  return CorruptDatabase();
}

template <typename Use>
auto WithDatabase(const FileView& data, const etcd::Findings& findings, const Use& use)
    -> decltype(use(std::declval<const bolt::Database&>())) {
  if (!findings.backend) {
    return Fail(ErrorKind::kDataDamaged, "backend-damaged", "the database is missing or corrupt");
  }
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  return use(database);
}

Status ForEachStoredWrite(const bolt::Database& database, WriteOrder order,
                          const std::function<bool(const LocalWrite&)>& visit) {
  const RecordVisitor visit_record = [&](const etcd::KeyRecord& record) {
    // A revision bump leaves a record without a key.
    if (record.key.empty()) return true;
    etcd::HeldRecord held = etcd::HeldOf(record);
    return visit({std::move(held.key), held.state, record.revision.main});
  };
  // Reading forwards is faster, but ends at the first corrupt page.
  if (order == WriteOrder::kAny && etcd::ForEachKeyRecord(database, visit_record)) return {};
  return ForEachRecordBack(database, visit_record);
}

// Visits the requests after the entry `after`, whatever their outcome was.
Status ForEachLoggedRequest(const FileView& data, const etcd::Findings& findings,
                            std::uint64_t after,
                            const std::function<void(const etcd::KeyRequest&)>& visit) {
  if (!findings.log) return {};
  raftlog::EntryReader reader(data, *findings.log);
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    if (entry.index <= after) continue;
    ASSIGN_OR_RETURN(const auto request, etcd::ReadKeyRequest(reader, entry));
    if (request) visit(*request);
  }
  return {};
}

// Returns the database's state of each key that the tail of the WAL writes.
Result<KeyStates> ReadStatesBeforeTail(const FileView& data, const etcd::Findings& findings,
                                       const bolt::Database& database) {
  std::set<std::string, std::less<>> wanted;
  const auto note_keys = [&](const etcd::KeyRequest& request) {
    etcd::ForEachWrite(request, [&](const etcd::Operation& write) { wanted.emplace(write.key); });
    for (const etcd::Condition& each : request.operation.comparisons) wanted.emplace(each.key);
  };
  RETURN_IF_ERROR(ForEachLoggedRequest(data, findings, findings.ConsistentIndex(), note_keys));
  KeyStates states;
  if (wanted.empty()) return states;
  RETURN_IF_ERROR(ForEachRecordBack(database, [&](const etcd::KeyRecord& record) {
    if (const auto key = wanted.find(AsText(record.key)); key != wanted.end()) {
      states.emplace(*key, etcd::HeldOf(record).state);
      wanted.erase(key);
    }
    return !wanted.empty();
  }));
  for (const std::string& key : wanted) states[key] = {};
  return states;
}

// Returns the last write of each key after `start`, newest first. A write whose outcome is unknown is
// included, but is not exact. The same holds above the commit index on disk, because such a write
// may have been acknowledged.
Result<std::vector<LocalWrite>> ReplayEntries(const FileView& data, const etcd::Findings& findings,
                                              etcd::WalStart start) {
  if (!findings.log) return {};
  std::map<std::string, LocalWrite> last;
  ASSIGN_OR_RETURN(auto wal, etcd::WalInterpreter::Open(data, *findings.log, std::move(start)));
  RETURN_IF_ERROR(wal.ForEach([&](const etcd::InterpretedEntry& entry) {
    const bool is_exact = entry.is_exact && entry.index <= findings.CommitIndex();
    for (const etcd::WrittenRecord& record : entry.records) {
      last[record.key] = {record.key, record.state, entry.revision, is_exact && record.is_exact};
    }
    return last.size() <= kMaxReplayedKeys;
  }));
  if (last.size() > kMaxReplayedKeys) {
    return Fail(ErrorKind::kRefused, "too-many-keys", "the WAL has too many keys to replay");
  }
  std::vector<LocalWrite> writes;
  writes.reserve(last.size());
  for (LocalWrite& write : last | std::views::values) writes.push_back(std::move(write));
  std::ranges::stable_sort(writes, std::greater(), &LocalWrite::revision);
  return writes;
}

Result<std::vector<LocalWrite>> ReplayTail(const FileView& data, const etcd::Findings& findings,
                                           const bolt::Database& database,
                                           std::uint64_t database_revision) {
  ASSIGN_OR_RETURN(const KeyStates before, ReadStatesBeforeTail(data, findings, database));
  const auto former = [&](std::string_view key) -> std::optional<etcd::KeyState> {
    const auto found = before.find(key);
    return found == before.end() ? std::nullopt : std::optional(found->second);
  };
  etcd::StoredRules rules = etcd::RulesOf(*findings.backend);
  rules.index = findings.ConsistentIndex();
  return ReplayEntries(
      data, findings,
      {.after = rules.index, .revision = database_revision, .keys = former, .rules = rules});
}

// The WAL may have held writes that the database does not have yet.
Status CheckWalIsWhole(const etcd::Findings& findings) {
  if (!findings.log || findings.log->end.kind == raftlog::LogEndKind::kDamaged) {
    return Fail(ErrorKind::kDataDamaged, "log-damaged", "the WAL is missing or corrupt");
  }
  const auto& entries = findings.log->entries;
  if (entries.empty() || entries.front().index <= findings.ConsistentIndex() + 1) return {};
  return Fail(ErrorKind::kDataDamaged, "log-hole", "the database is older than the WAL");
}

// A restore writes a WAL that starts with the first entry too, but has a snapshot directly after
// the membership.
bool BeginsWithEmptyCluster(const etcd::Findings& findings) {
  if (!findings.log || findings.log->entries.empty() || findings.log->entries.front().index != 1) {
    return false;
  }
  return std::ranges::none_of(findings.log->marks, [&](const raftlog::SnapshotMark& mark) {
    const auto is_before = [&](const etcd::ConfChangeAt& at) { return at.index <= mark.index; };
    return mark.index > 0 &&
           std::cmp_equal(std::ranges::count_if(findings.conf_changes, is_before), mark.index);
  });
}

}  // namespace

LocalHistory ReadHistory(const FileView& data, const etcd::Findings& findings) {
  LocalHistory history;
  history.is_corrupt = !findings.recovery.cause.empty();
  if (findings.backend) {
    history.database_revision =
        std::max({findings.backend->latest.main, findings.backend->compacted, std::uint64_t{1}});
  }
  Status wal = CheckWalIsWhole(findings);
  if (wal || wal.error().code != "log-hole") {
    auto tail = WithDatabase(data, findings, [&](const bolt::Database& database) {
      return ReplayTail(data, findings, database, history.database_revision);
    });
    if (tail) {
      history.after_database = *std::move(tail);
    } else {
      wal = Fail(std::move(tail).error());
    }
  }
  history.for_each = [&data, &findings, wal, tail = history.after_database](
                         WriteOrder order, const auto& visit) -> Status {
    if (!std::ranges::all_of(tail, visit)) return wal;
    RETURN_IF_ERROR(WithDatabase(data, findings, [&](const bolt::Database& database) {
      return ForEachStoredWrite(database, order, visit);
    }));
    return wal;
  };
  history.for_each_logged_put = [&data, &findings](const auto& visit) {
    (void)ForEachLoggedRequest(data, findings, 0, [&](const auto& request) {
      etcd::ForEachWrite(request, [&](const etcd::Operation& write) {
        if (write.kind != etcd::Operation::Kind::kPut) return;
        visit(write.key,
              write.keeps_value ? std::nullopt : std::optional(etcd::DigestOf(write.value)));
      });
    });
  };
  history.hash = [&data, &findings](std::optional<std::uint64_t> compact_revision) {
    return WithDatabase(data, findings, [&](const bolt::Database& database) {
      return etcd::HashKeySpace(database, {.compact_revision = compact_revision, .progress = {}});
    });
  };
  return history;
}

std::optional<LocalHistory> ReplayWholeWal(const FileView& data, const etcd::Findings& findings) {
  if (!BeginsWithEmptyCluster(findings)) return std::nullopt;
  auto writes = ReplayEntries(data, findings, {});
  if (!writes) return std::nullopt;
  LocalHistory history;
  history.for_each = [writes = *std::move(writes)](WriteOrder, const auto& visit) -> Status {
    (void)std::ranges::all_of(writes, visit);
    return {};
  };
  return history;
}

}  // namespace rescue::rejoin
