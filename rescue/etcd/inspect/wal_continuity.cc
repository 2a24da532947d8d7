#include "rescue/etcd/inspect/wal_continuity.h"

#include <ranges>
#include <unordered_map>

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/wal_window.h"
#include "rescue/raftlog/snap.h"

namespace rescue::etcd {
namespace {

// How far back the two are compared. Different pasts differ at once; more only costs time.
constexpr std::uint64_t kMostWrites = 2000;
constexpr std::uint64_t kMostChanges = 4000;  // a request may hold a hundred
constexpr std::uint64_t kMostBytes = 4 * kMiB;
// So many writes in a row are no coincidence, whatever was before them.
constexpr std::uint64_t kEnough = 16;
// Requests whose senders' knowledge is looked up.
constexpr std::size_t kMostSeen = 100;

// What whoever sent a request had read before: the key was created or last changed at this revision.
struct SeenRevision {
  std::string_view key;
  std::uint64_t revision = 0;
};

struct LoggedWrites {
  raftlog::Entry entry;
  KeyRequest request;  // with views into the entry
  bool may_be_forbidden = false;
};

// All records of one revision that are still there.
struct HeldRevision {
  std::uint64_t main = 0;
  std::vector<HeldRecord> records;
};

std::vector<SeenRevision> SeenBy(const KeyRequest& request) {
  std::vector<SeenRevision> seen;
  for (const Condition& it : request.operation.comparisons) {
    const bool names_revision =
        it.target == Condition::Target::kCreation || it.target == Condition::Target::kModification;
    if (names_revision && it.relation == Condition::Relation::kEqual && it.range_end.empty() &&
        it.number != 0) {
      seen.push_back({it.key, it.number});
    }
  }
  return seen;
}

// The two, walked back side by side.
struct Alignment {
  std::vector<LoggedWrites> logged;  // newest first
  std::vector<HeldRevision> held;    // newest first
  bool held_all = false;             // `held` reaches back to the first record
  std::uint64_t found = 0;
  std::uint64_t found_first = 0;  // before the first one that is missing
  std::uint64_t missing = 0;
  std::uint64_t newest_missing = 0;  // its entry
  std::uint64_t undecided = 0;       // requests that need not have written
  std::uint64_t in_doubt = 0;        // of these, for users only
  std::string difference;
};

class HistoryComparison {
 public:
  HistoryComparison(const FileView& files, const raftlog::Log& log, const bolt::Database& backend)
      : files_(files), log_(log), backend_(backend), reader_(files, log) {}

  Result<HistoryVerdict> Run() {
    RETURN_IF_ERROR(ReadMeta());
    ASSIGN_OR_RETURN(both_, AlignUpTo(applied_));
    if (both_.found == 0 && both_.missing > 0 && log_.last_index() > applied_) {
      ASSIGN_OR_RETURN(const Alignment later, AlignUpTo(log_.last_index()));
      // What is missing there is newer than the backend.
      if (later.found > later.missing) {
        Answer(Continuity::kUnknown, fmt::format("the database contains writes from WAL entries "
                                                 "above the database's consistent index {}",
                                                 applied_));
        return history_;
      }
    }
    ASSIGN_OR_RETURN(const bool was_applied_twice, JudgeKnown());
    if (was_applied_twice || JudgeApplied() || JudgeStart()) return history_;
    RETURN_IF_ERROR(CheckSeen());
    RETURN_IF_ERROR(CheckRest());
    JudgeRest();
    return history_;
  }

 private:
  Status ReadMeta() {
    ASSIGN_OR_RETURN(const auto bounds, ReadRevisionBounds(backend_));
    compacted_ = bounds.compacted;
    latest_ = bounds.latest;
    if (const auto meta = backend_.FindBucket(AsBytes("meta")); meta && *meta) {
      const auto index = (*meta)->Get(AsBytes("consistent_index")).value_or(std::nullopt);
      if (index && index->size() >= sizeof(ub64)) applied_ = ByteReader(*index).Read<ub64>()->Get();
    }
    users_ = ReadUsers(backend_);
    const auto alarms = backend_.FindBucket(AsBytes("alarm"));
    has_alarms_ = alarms && *alarms && (*alarms)->Last().value_or(std::nullopt);
    return {};
  }

  Result<Alignment> AlignUpTo(std::uint64_t index) {
    Alignment both;
    RETURN_IF_ERROR(ReadWrites(index, both));
    // A log that ends before the backend does has to be found in it first.
    const std::uint64_t newer =
        std::min(kMostWrites, applied_ - std::min(applied_, log_.last_index()));
    RETURN_IF_ERROR(ReadNewestRevisions(both.logged.size() + newer, both));
    Align(newer, both);
    return both;
  }

  Status ReadWrites(std::uint64_t up_to, Alignment& both) {
    std::uint64_t requests = 0;
    std::uint64_t changes = 0;
    std::uint64_t bytes = 0;
    bool has_users = users_.are_in_force;
    for (auto ref = log_.entries.rbegin(); ref != log_.entries.rend(); ++ref) {
      if (ref->index > up_to || !ref->has_request()) continue;
      bytes += ref->data_size;
      if (++requests > kMostWrites || changes > kMostChanges ||
          (bytes > kMostBytes && changes > 0)) {
        break;
      }
      ASSIGN_OR_RETURN(auto entry, reader_.Read(*ref));
      auto request = DecodeKeyRequest(entry.data);
      if (!request) continue;
      // Whoever lists alarms leaves a request, too.
      has_alarms_ = has_alarms_ ||
                    (request->alarm && (request->alarm->activate || request->alarm->deactivate));
      has_users = has_users || request->kind == RequestKind::kAuth;
      if (!request->MayWrite()) continue;
      ForEachWrite(*request, [&](const Operation&) { ++changes; });
      const bool may_be_forbidden = has_users && !users_.SurelyAllow(*request);
      both.logged.push_back({std::move(entry), *std::move(request), may_be_forbidden});
    }
    return {};
  }

  // All that are `needed`, and of those before them as many as say cheaply how keys were.
  Status ReadNewestRevisions(std::uint64_t needed, Alignment& both) const {
    ASSIGN_OR_RETURN(const auto bucket, backend_.FindBucket(AsBytes(kKeyBucket)));
    if (!bucket) return {};
    std::uint64_t bytes = 0;
    std::uint64_t changes = 0;
    both.held_all = true;
    const auto walked = bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
      const auto record = DecodeKeyRecord(key, value);
      // A raised revision leaves a record without a key, which no request asked for.
      if (!record || record->key.empty()) return true;
      if (both.held.empty() || both.held.back().main != record->revision.main) {
        const bool is_cheap = both.held.size() < kMostWrites && changes <= kMostChanges;
        both.held_all = (both.held.size() < needed || is_cheap) && bytes <= 2 * kMostBytes;
        if (!both.held_all) return false;
        both.held.push_back({record->revision.main, {}});
      }
      bytes += value.size();
      ++changes;
      both.held.back().records.push_back(HeldOf(*record));
      return true;
    });
    if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
    both.held_all = both.held_all && walked && *walked == 0;
    return {};
  }

  // Every revision took one request; requests that took none are passed over. `newer`: so many
  // revisions may be newer than the log.
  void Align(std::uint64_t newer, Alignment& both) const {
    const auto& logged = both.logged;
    const auto& held = both.held;
    std::size_t at = 0;
    std::uint64_t next = latest_ + 1;  // the revision found last
    std::unordered_map<std::string_view, const KeyState*> newest;
    for (const HeldRevision& revision : held) {
      for (const HeldRecord& it : revision.records | std::views::reverse) {
        newest.try_emplace(it.key, &it.state);
      }
    }
    // A request that wrote nothing left its keys as they were; and what no later one has changed is as
    // it was then. If etcd's rules say that it wrote all the same, it was skipped.
    TouchedKeys later;
    const auto was = [&](std::string_view key) -> std::optional<KeyState> {
      const auto it = newest.find(key);
      if (later.Contains(key) || (it == newest.end() && !both.held_all)) return std::nullopt;
      const KeyState state = it == newest.end() ? KeyState() : *it->second;
      return state.created == 0 && later.revokes_leases() ? std::nullopt : std::optional(state);
    };
    const KeySpace space(was, Users());
    for (std::size_t i = 0; i < logged.size(); ++i) {
      if (i > 0) later.Add(logged[i - 1].request);
      const KeyRequest& request = logged[i].request;
      const NamedWrites writes(request);
      const auto end = held.begin() + static_cast<std::ptrdiff_t>(
                                          std::min<std::uint64_t>(held.size(), at + newer + 1));
      const auto match =
          std::find_if(held.begin() + static_cast<std::ptrdiff_t>(at), end,
                       [&](const HeldRevision& it) { return writes.MayLeaveAll(it.records); });
      if (match != end) {
        newer = 0;
        next = match->main;
        at = static_cast<std::size_t>(match - held.begin()) + 1;
        // Deletions have no value that could tell pasts apart.
        const auto deletes = [](const HeldRecord& it) { return it.state.created == 0; };
        if (!std::ranges::all_of(match->records, deletes)) ++both.found;
        continue;
      }
      const bool would_write = std::ranges::all_of(space.Possible(request, next), &Effect::writes);
      if (!would_write || has_alarms_ || logged[i].may_be_forbidden) {
        ++both.undecided;
        if (would_write && !has_alarms_) ++both.in_doubt;
        continue;
      }
      if (at == held.size() && !both.held_all) break;
      // Its revision lies between the one found last and the next one that is there. A compaction
      // leaves only the newest value of each key, and damage leaves a gap.
      std::string_view key;
      ForEachWrite(request, [&](const Operation& it) { key = key.empty() ? it.key : key; });
      const std::uint64_t before = at < held.size() ? held[at].main : 0;
      if (before < compacted_ && (later.Contains(key) || later.revokes_leases())) continue;
      if (!both.held_all && next - before > 1) continue;
      if (both.missing++ > 0) continue;
      both.found_first = both.found;
      both.newest_missing = logged[i].entry.index;
      both.difference =
          fmt::format("WAL entry {} writes key {}, but that write is not in the database",
                      logged[i].entry.index, Printable(key, 60));
    }
    if (both.missing == 0) both.found_first = both.found;
  }

  // Who puts an older db beside a whole log has etcd apply all of it a second time: the newest writes
  // are there, but not what those who wrote them had read. The same where etcd has skipped writes.
  Result<bool> JudgeKnown() {
    if (log_.entries.empty()) return false;
    for (const LoggedWrites& it : both_.logged) {
      for (const SeenRevision& seen : SeenBy(it.request)) {
        if (history_.named == kEnough) break;
        ASSIGN_OR_RETURN(const auto is_true, WasSeen(seen));
        if (!is_true) continue;
        ++history_.named;
        if (*is_true) continue;
        ++history_.unseen;
        history_.newest_misfit = std::max(history_.newest_misfit, it.entry.index);
      }
    }
    const bool most = history_.named == kEnough && 3 * history_.unseen > 2 * kEnough;
    const bool is_restored = BeganWithARestore(log_);
    // After a restore clients name what they had read before, until they have read it anew.
    if (is_restored && !most) history_.named = history_.unseen = 0;
    return most && !is_restored && log_.entries.front().index == 1 &&
           Answer(Continuity::kDiffers, fmt::format("the database lacks {} of the {} revisions "
                                                    "that the newest requests in the WAL refer to",
                                                    history_.unseen, kEnough));
  }

  bool JudgeApplied() {
    history_.found = both_.found;
    history_.in_doubt = both_.in_doubt;
    if (both_.found == 0) {
      return both_.missing > 0 && Answer(Continuity::kDiffers, std::move(both_.difference));
    }
    const bool few_missing = both_.found >= kEnough * both_.missing &&
                             (both_.found >= kEnough || both_.undecided <= kEnough * both_.found);
    // Beyond so many writes in a row, others belong to a past that etcd itself has left behind.
    const bool left_behind = !few_missing && both_.found_first >= kEnough;
    history_.missing = left_behind ? 0 : both_.missing;
    history_.newest_misfit = std::max(history_.newest_misfit, both_.newest_missing);
    if (!few_missing && !left_behind) return false;
    return Answer(Continuity::kContinues,
                  fmt::format("the database contains the last {} writes that the WAL records up to "
                              "the consistent index {}",
                              both_.found, applied_));
  }

  // Where the log holds no write up to the backend's index.
  bool JudgeStart() {
    if (log_.entries.empty()) {
      return Answer(Continuity::kContinues,
                    "the WAL has no entries that could conflict with the database");
    }
    const std::uint64_t first = log_.entries.front().index;
    const auto snapshot_at = [&](std::uint64_t from, std::uint64_t to) {
      return std::ranges::any_of(
          log_.marks, [&](const auto& mark) { return from <= mark.index && mark.index <= to; });
    };
    // Etcd 3.4 writes these records without a configuration, and passes over those without a file.
    const auto is_start = [&](const raftlog::SnapshotMark& mark) {
      const std::string name = raftlog::FormatSnapName({mark.term, mark.index});
      return mark.index > 0 && (mark.conf_state || files_.Stat(JoinPath(kSnapDirectory, name)));
    };
    // Whatever its requests were answered, the log tells all of it.
    if (first == 1 && applied_ == 0 && latest_ <= 1 && std::ranges::none_of(log_.marks, is_start)) {
      return Answer(Continuity::kContinues, "the database is empty, and the WAL starts at entry 1");
    }
    // Received from a leader, and nothing written since.
    if (first == applied_ + 1 && first > 1 && snapshot_at(applied_, applied_)) {
      return Answer(
          Continuity::kContinues,
          fmt::format("the WAL and the database both continue from the snapshot at entry {}",
                      applied_));
    }
    if (first != 1 || snapshot_at(1, applied_) || both_.found > 0) return false;
    // A cluster that began empty: every revision took a request.
    const auto requests = static_cast<std::uint64_t>(std::ranges::count_if(
        log_.entries,
        [&](const raftlog::EntryRef& ref) { return ref.index <= applied_ && ref.has_request(); }));
    if (latest_ <= requests + 1) return false;
    return Answer(
        Continuity::kDiffers,
        fmt::format(
            "the database is at revision {}, but WAL entries 1 to {} contain at most {} writes",
            latest_, applied_, requests));
  }

  Status CheckSeen() {
    const std::span<const LoggedWrites> logged(both_.logged);
    for (const LoggedWrites& it : logged.first(std::min(kMostSeen, logged.size()))) {
      for (const SeenRevision& seen : SeenBy(it.request)) {
        ASSIGN_OR_RETURN(const auto is_true, WasSeen(seen));
        Count(is_true);
      }
    }
    return {};
  }

  // What follows names revisions of the backend, and of the requests before it.
  Status CheckRest() {
    std::uint64_t bytes = 0;
    for (const auto& ref : log_.entries) {
      if (ref.index <= applied_ || ref.type != raftlog::EntryType::kNormal) continue;
      bytes += ref.data_size;
      if (rest_ >= kMostWrites || bytes > kMostBytes) break;
      ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader_, ref));
      if (!request || !request->MayWrite()) continue;
      for (const SeenRevision& seen : SeenBy(*request)) {
        if (seen.revision > latest_ && seen.revision <= latest_ + rest_) continue;
        std::optional<bool> is_true = false;
        if (seen.revision <= latest_) {
          ASSIGN_OR_RETURN(is_true, WasSeen(seen));
        }
        Count(is_true);
      }
      ++rest_;
    }
    return {};
  }

  // True or false; nothing when the record may be compacted.
  Result<std::optional<bool>> WasSeen(const SeenRevision& seen) const {
    ASSIGN_OR_RETURN(const auto bucket, backend_.FindBucket(AsBytes(kKeyBucket)));
    if (!bucket) return std::optional<bool>();
    bool there = false;
    const auto from = etcd::EncodeRevision({seen.revision, 0});
    const auto walked = bucket->ForEach(
        [&](ByteView key, ByteView value, bool) {
          const auto record = DecodeKeyRecord(key, value);
          if (record && record->revision.main != seen.revision) return false;
          there = record && AsText(record->key) == seen.key;
          return !there;
        },
        ByteView(from).first(etcd::kRevisionSize));
    if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
    if (there) return std::optional<bool>(true);
    if (!walked || seen.revision <= compacted_) return std::optional<bool>();
    return std::optional<bool>(false);
  }

  void Count(std::optional<bool> is_true) {
    if (is_true) ++(*is_true ? true_ : false_);
  }

  void JudgeRest() {
    // Somebody's old knowledge after a restore is normal; that most of it is wrong is not.
    if (true_ > 4 * false_) {
      Answer(Continuity::kContinues, fmt::format("the database matches {} of the {} revisions that "
                                                 "recent requests in the WAL refer to",
                                                 true_, true_ + false_));
    } else if (false_ > 4 * true_ + 1) {  // one may be anybody's mistake
      Answer(Continuity::kDiffers, fmt::format("the database does not match {} of the {} revisions "
                                               "that recent requests in the WAL refer to",
                                               false_, true_ + false_));
    } else if (rest_ == 0 && both_.found == 0 && both_.undecided == 0) {
      Answer(Continuity::kContinues, "the WAL has no writes that could conflict with the database");
    } else if (both_.missing > 0) {
      Answer(
          Continuity::kUnknown,
          fmt::format("the WAL has {} writes up to entry {}, but the database has only {} of them",
                      both_.found + both_.missing, applied_, both_.found));
    } else {
      Answer(Continuity::kUnknown, fmt::format("the applied WAL entries (up to entry {}) contain "
                                               "no writes to compare with the database",
                                               applied_));
    }
  }

  bool Answer(Continuity answer, std::string reason) {
    history_.answer = answer;
    history_.reason = std::move(reason);
    return true;
  }

  const FileView& files_;
  const raftlog::Log& log_;
  const bolt::Database& backend_;
  raftlog::EntryReader reader_;

  std::uint64_t applied_ = 0;    // the backend's consistent index
  std::uint64_t compacted_ = 0;  // revisions up to here may be gone
  std::uint64_t latest_ = 1;
  Users users_;
  bool has_alarms_ = false;  // which may have kept any request from being carried out

  Alignment both_;
  std::uint64_t true_ = 0;  // of what requests say about revisions
  std::uint64_t false_ = 0;
  std::uint64_t rest_ = 0;  // requests after applied_ that write
  HistoryVerdict history_;
};

}  // namespace

bool BeganWithARestore(const raftlog::Log& log) {
  std::uint64_t members = 0;
  for (const auto& entry : log.entries) {
    if (entry.term != 1 || entry.type != raftlog::EntryType::kConfChange) break;
    members = entry.index;
  }
  return std::ranges::any_of(log.marks, [&](const raftlog::SnapshotMark& mark) {
    return mark.index > 0 && mark.index <= members;
  });
}

Result<HistoryVerdict> CompareHistory(const FileView& files, const raftlog::Log& log,
                                      const bolt::Database& backend) {
  return HistoryComparison(files, log, backend).Run();
}

}  // namespace rescue::etcd
