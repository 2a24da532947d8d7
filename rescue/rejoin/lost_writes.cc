#include "rescue/rejoin/lost_writes.h"

#include <ranges>

namespace rescue::rejoin {
namespace {

using KeyStates = std::map<std::string, etcd::KeyState, std::less<>>;

LocalWrite WriteOf(const etcd::KeyRecord& record) {
  return {std::string(AsText(record.key)), etcd::HeldOf(record).state, record.revision.main};
}

// Visits the database's records from the newest to the oldest, until `visit` returns false.
Status ForEachRecordBack(const bolt::Database& database,
                         const std::function<bool(const etcd::KeyRecord&)>& visit) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  if (!bucket) return {};
  bool is_corrupt = false;
  ASSIGN_OR_RETURN(const std::uint64_t damaged_pages,
                   bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
                     const auto record = etcd::DecodeKeyRecord(key, value);
                     is_corrupt = is_corrupt || !record;
                     // A revision bump leaves a record without a key.
                     return !record || record->key.empty() || visit(*record);
                   }));
  if (damaged_pages == 0 && !is_corrupt) return {};
  return Fail(ErrorKind::kDataDamaged, "backend-damaged", "the database is corrupt");
}

Status ForEachTailRequest(const FileView& data, const etcd::Findings& findings,
                          std::uint64_t through,
                          const std::function<void(const etcd::KeyRequest&)>& visit) {
  if (!findings.log) return {};
  raftlog::EntryReader reader(data, *findings.log);
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    if (entry.index <= findings.ConsistentIndex() || entry.index > through) continue;
    ASSIGN_OR_RETURN(const auto request, etcd::ReadKeyRequest(reader, entry));
    if (request) visit(*request);
  }
  return {};
}

// Returns the database's state of each key that the tail of the WAL writes.
Result<KeyStates> ReadStatesBeforeTail(const FileView& data, const etcd::Findings& findings,
                                       const bolt::Database& database, std::uint64_t through) {
  std::set<std::string, std::less<>> wanted;
  RETURN_IF_ERROR(ForEachTailRequest(data, findings, through, [&](const auto& request) {
    etcd::ForEachWrite(request, [&](const etcd::Operation& write) { wanted.emplace(write.key); });
    for (const etcd::Condition& each : request.operation.comparisons) wanted.emplace(each.key);
  }));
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

// Returns the last write of each key in the tail, newest first. A request whose outcome the WAL
// does not determine is assumed to have succeeded.
Result<std::vector<LocalWrite>> ReplayTail(const FileView& data, const etcd::Findings& findings,
                                           const bolt::Database& database, std::uint64_t through) {
  ASSIGN_OR_RETURN(const KeyStates before, ReadStatesBeforeTail(data, findings, database, through));
  const auto former = [&](std::string_view key) -> std::optional<etcd::KeyState> {
    const auto found = before.find(key);
    return found == before.end() ? std::nullopt : std::optional(found->second);
  };
  etcd::KeySpace space(former, findings.backend->users);
  std::uint64_t revision =
      std::max({findings.backend->latest.main, findings.backend->compacted, std::uint64_t{1}});
  bool is_exact = true;
  std::map<std::string, LocalWrite> last;
  RETURN_IF_ERROR(ForEachTailRequest(data, findings, through, [&](const auto& request) {
    const std::vector<etcd::Effect> possible = space.Possible(request, revision + 1);
    const auto writes = std::ranges::find_if(possible, &etcd::Effect::writes);
    const etcd::Effect& effect = writes != possible.end() ? *writes : possible.front();
    is_exact = is_exact && possible.size() == 1;
    if (effect.writes()) ++revision;
    for (const etcd::WrittenRecord& record : effect.records) {
      last[record.key] = {record.key, record.state, revision, is_exact};
    }
    space.Take(request, effect);
  }));
  std::vector<LocalWrite> writes;
  writes.reserve(last.size());
  for (LocalWrite& write : last | std::views::values) writes.push_back(std::move(write));
  std::ranges::stable_sort(writes, std::greater(), &LocalWrite::revision);
  return writes;
}

Status AddLocalWrites(const FileView& data, const etcd::Findings& findings, std::uint64_t through,
                      LocalWrites& local) {
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  std::set<std::string> seen;
  const auto add = [&](const LocalWrite& write) {
    if (seen.contains(write.key)) return true;
    local.has_more = seen.size() == kMaxComparedKeys;
    if (local.has_more) return false;
    seen.insert(write.key);
    local.newest_first.push_back(write);
    return true;
  };
  ASSIGN_OR_RETURN(const auto tail, ReplayTail(data, findings, database, through));
  if (!std::ranges::all_of(tail, add)) return {};
  return ForEachRecordBack(database, [&](const auto& record) { return add(WriteOf(record)); });
}

enum class Verdict { kShared, kHarmless, kLost, kMaybeLost };

bool HasSameContent(const etcd::KeyState& a, const etcd::KeyState& b) {
  return (a.created == 0) == (b.created == 0) && (a.created == 0 || a.value == b.value);
}

// Judges a write whose content the cluster does not have now, without the cluster's history.
Verdict JudgeByCurrentState(const LocalWrite& write, const etcd::KeyState& now) {
  const etcd::KeyState& own = write.state;
  // A key with a lease was meant to expire.
  if (now.created == 0) return own.lease != 0 ? Verdict::kHarmless : Verdict::kMaybeLost;
  if (own.created == 0) return now.created < write.revision ? Verdict::kLost : Verdict::kHarmless;
  const bool has_fewer_versions = now.created == own.created && now.version <= own.version;
  const bool is_older = write.is_exact && now.modified <= write.revision;
  return has_fewer_versions || is_older ? Verdict::kLost : Verdict::kHarmless;
}

Result<Verdict> Judge(const LocalWrite& write, bool shares_history, const ReadClusterKey& read) {
  ASSIGN_OR_RETURN(const auto current, read(write.key, 0));
  const etcd::KeyState now = current.value_or(etcd::KeyState());
  const bool is_put = write.state.created != 0;
  if (is_put && now == write.state) return Verdict::kShared;
  if (HasSameContent(now, write.state)) return Verdict::kHarmless;
  std::optional<etcd::KeyState> then;
  if (write.is_exact) {
    ASSIGN_OR_RETURN(then, read(write.key, write.revision));
  }
  if (then && HasSameContent(*then, write.state)) {
    return is_put && *then == write.state ? Verdict::kShared : Verdict::kHarmless;
  }
  if (shares_history) {
    return then && then->created == 0 && now.created == 0 ? Verdict::kLost : Verdict::kHarmless;
  }
  return then ? Verdict::kLost : JudgeByCurrentState(write, now);
}

}  // namespace

LocalWrites ReadLocalWrites(const FileView& data, const etcd::Findings& findings,
                            std::uint64_t through) {
  LocalWrites local;
  if (!findings.backend) {
    if (findings.LastIndex() > 0) local.unreadable = "the database is missing or corrupt";
  } else if (const Status read = AddLocalWrites(data, findings, through, local); !read) {
    local.unreadable = read.error().message;
  }
  return local;
}

Result<LostWrites> FindLostWrites(const LocalWrites& local, bool shares_history,
                                  const ReadClusterKey& read) {
  LostWrites lost;
  for (const LocalWrite& write : local.newest_first) {
    ASSIGN_OR_RETURN(const Verdict verdict, Judge(write, shares_history, read));
    if (verdict == Verdict::kShared) return lost;
    if (verdict == Verdict::kHarmless) continue;
    lost.keys.push_back(write.key);
    lost.is_uncertain = lost.is_uncertain || verdict == Verdict::kMaybeLost;
  }
  if (shares_history) return lost;
  lost.has_more = local.has_more;
  lost.unreadable = local.unreadable;
  return lost;
}

}  // namespace rescue::rejoin
