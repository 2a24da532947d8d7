#include "rescue/etcd/inspect/wal_continuity.h"

#include <ranges>

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/forced_change.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/raftlog/snap.h"

namespace rescue::etcd {
namespace {

// How far back the two are compared. Different pasts differ at once; more only costs time.
constexpr std::uint64_t kMostWrites = 2000;
constexpr std::uint64_t kMostBytes = 4 * kMiB;
// So many writes in a row are no coincidence, whatever was before them.
constexpr std::uint64_t kEnough = 16;
// Requests whose senders' knowledge is looked up.
constexpr std::size_t kMostSeen = 100;

struct LoggedWrite {
  const WalRequest& logged;
  std::size_t position = 0;  // in the window
  bool may_be_denied = false;
};

// How many of the newest writes in the WAL are in the database.
struct WriteTally {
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
  HistoryComparison(const FileView& files, const raftlog::Log& log, const bolt::Database& backend,
                    const Alignment& alignment)
      : files_(files), log_(log), backend_(backend), alignment_(alignment), reader_(files, log) {}

  Result<HistoryVerdict> Run() {
    RETURN_IF_ERROR(ReadMeta());
    SelectWrites();
    CountWrites();
    if (tally_.found == 0 && tally_.missing > 0 && alignment_.FindWriteAhead() != 0) {
      Answer(Continuity::kUnknown, fmt::format("the database contains writes from WAL entries "
                                               "above the database's consistent index {}",
                                               applied_));
      return history_;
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

  // Selects the newest requests that may write, and the revisions that requests have written.
  void SelectWrites() {
    bool has_users = users_.are_in_force;
    const std::size_t count = std::min<std::size_t>(alignment_.window.size(), kMostWrites);
    for (std::size_t position = 0; position < count; ++position) {
      const WalRequest& it = alignment_.window[position];
      has_alarms_ = has_alarms_ || (it.request.alarm && ChangesRules(it));
      has_users = has_users || it.request.kind == RequestKind::kAuth;
      if (!it.request.MayWrite()) continue;
      writes_.push_back({it, position, has_users && !users_.SurelyAllow(it.request)});
    }
    for (const RevisionRecords& revision : alignment_.revisions) {
      if (!revision.is_bump()) revisions_.push_back(&revision);
    }
  }

  // Returns the state that a key had before the `later` requests, if none of them has changed it.
  // While `exact` is not 0, it returns the state at that revision instead.
  KeySpace::Former StatesBefore(const TouchedKeys& later, const std::uint64_t& exact) const {
    std::map<std::pair<std::string_view, std::uint64_t>, KeyState, std::greater<>> states;
    for (const RevisionRecords* const revision : revisions_) {
      for (const HeldRecord& it : revision->records)
        states.try_emplace({it.key, revision->main}, it.state);
    }
    return [&later, &exact, states = std::move(states), has_all = alignment_.has_all_revisions](
               std::string_view key) -> std::optional<KeyState> {
      const auto it = states.lower_bound({key, exact != 0 ? exact : UINT64_MAX});
      const bool is_held = it != states.end() && it->first.first == key;
      if ((exact == 0 && later.Contains(key)) || (!is_held && !has_all)) return std::nullopt;
      const KeyState state = is_held ? it->second : KeyState();
      return state.created == 0 && later.revokes_leases() ? std::nullopt : std::optional(state);
    };
  }

  // --force-new-cluster replaces the entries above the recorded commit index with membership
  // changes, even if they were applied. Returns how many such changes follow the newest write.
  std::uint64_t CountReplacedEntries() const {
    if (writes_.empty()) return 0;
    const auto first = std::ranges::upper_bound(log_.entries, writes_.front().logged.entry.index,
                                                {}, &raftlog::EntryRef::index);
    const auto end = std::find_if(first, log_.entries.end(), [](const raftlog::EntryRef& entry) {
      return entry.type != raftlog::EntryType::kConfChange;
    });
    return static_cast<std::uint64_t>(end - first);
  }

  // A write counts as found only while every newer revision has a writer, too. The exception is
  // the revisions that are newer than the whole WAL.
  void CountWrites() {
    const std::uint64_t ahead =
        applied_ - std::min(applied_, log_.last_index()) + CountReplacedEntries();
    std::size_t at = 0;  // the newest revision whose writer has not come yet
    while (at < std::min(ahead, revisions_.size()) && !revisions_[at]->writer) ++at;
    if (at == revisions_.size() || !revisions_[at]->writer) at = 0;
    std::uint64_t next = at == 0 ? latest_ + 1 : revisions_[at - 1]->main;
    TouchedKeys later;
    std::uint64_t exact = 0;  // the revision at which etcd applied the request, if that is certain
    KeySpace space(StatesBefore(later, exact), Users());
    std::size_t previous = 0;  // the position of the previous write in the window
    for (const LoggedWrite& write : writes_) {
      ForgetGrantedLeases(previous, write.position, space);
      previous = write.position;
      const bool follows_writer =
          at < revisions_.size() && revisions_[at]->writer && revisions_[at]->main + 1 == next;
      const bool is_writer = at < revisions_.size() && revisions_[at]->writer == write.position;
      const bool is_between = !is_writer && follows_writer && (at == 0 || Precedes(write, at - 1));
      // NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): `space` reads it by reference
      exact = is_between && next > compacted_ ? next - 1 : 0;
      if (is_writer) {
        // Deletions have no value that could tell histories apart.
        const auto deletes = [](const HeldRecord& it) { return it.state.created == 0; };
        if (!std::ranges::all_of(revisions_[at]->records, deletes)) ++tally_.found;
        RememberLeases(*revisions_[at], space);
        next = revisions_[at++]->main;
      } else if (at == revisions_.size() && !alignment_.has_all_revisions) {
        break;
      } else if (HadToWrite(write, space, next) && !IsRepeatedUnderGuard(write, at)) {
        CountMissing(write.logged, later, at < revisions_.size() ? revisions_[at]->main : 0, next);
      }
      later.Add(write.logged.request);
    }
    if (tally_.missing == 0) tally_.found_first = tally_.found;
  }

  // Returns whether etcd has certainly applied `write` before it wrote `revisions_[at]`. A revision
  // is matched with the newest request that fits, so no older one since the last anchor may fit.
  bool Precedes(const LoggedWrite& write, std::size_t at) const {
    const RevisionRecords& revision = *revisions_[at];
    if (revision.is_anchor) return true;
    const auto older = std::span(revisions_).subspan(at);
    const auto anchor = std::ranges::find_if(older, &RevisionRecords::is_anchor);
    if (!revision.writer || anchor == older.end()) return false;
    for (std::size_t position = write.position; position < (*anchor)->writer; ++position) {
      const NamedWrites named(alignment_.window[position].request);
      if (named.MayLeaveAll(revision.records)) return false;
    }
    return true;
  }

  // etcd rejects a put whose lease does not exist. A lease that a write has used has existed since
  // its grant, so it cannot explain why a put between the two is missing.
  static void RememberLeases(const RevisionRecords& revision, KeySpace& space) {
    if (!revision.is_anchor) return;
    for (const HeldRecord& it : revision.records) {
      if (it.state.lease != 0) space.SetLease(it.state.lease, true);
    }
  }

  void ForgetGrantedLeases(std::size_t from, std::size_t to, KeySpace& space) const {
    for (const WalRequest& it : std::span(alignment_.window).subspan(from, to - from)) {
      if (it.request.kind != RequestKind::kLeaseGrant) continue;
      space.SetLease(it.request.lease, std::nullopt);
    }
  }

  // One of the newest `count` revisions may be matched with a failed repetition of `write`.
  bool IsRepeatedUnderGuard(const LoggedWrite& write, std::size_t count) const {
    const NamedWrites named(write.logged.request);
    return std::ranges::any_of(std::span(revisions_).first(count), [&](const RevisionRecords* it) {
      return it->writer && !alignment_.window[*it->writer].request.operation.comparisons.empty() &&
             named.MayLeaveAll(it->records);
    });
  }

  bool HadToWrite(const LoggedWrite& write, const KeySpace& space, std::uint64_t revision) {
    const bool would_write =
        std::ranges::all_of(space.Possible(write.logged.request, revision), &Effect::writes);
    if (would_write && !has_alarms_ && !write.may_be_denied) return true;
    ++tally_.undecided;
    if (would_write && !has_alarms_) ++tally_.in_doubt;
    return false;
  }

  // The write belongs between the revisions `before` and `after`. A compaction leaves only the
  // newest value of each key, and a corrupt page leaves a gap.
  void CountMissing(const WalRequest& write, const TouchedKeys& later, std::uint64_t before,
                    std::uint64_t after) {
    std::string_view key;
    // Which branch of a transaction has written is not known, so each of its writes counts.
    bool may_be_obsolete = later.revokes_leases();
    ForEachWrite(write.request, [&](const Operation& it) {
      if (key.empty()) key = it.key;
      if (it.kind == Operation::Kind::kDeletion || later.Contains(it.key)) may_be_obsolete = true;
    });
    if (before < compacted_ && may_be_obsolete) return;
    if (!alignment_.has_all_revisions && after - before > 1) return;
    if (tally_.missing++ > 0) return;
    tally_.found_first = tally_.found;
    tally_.newest_missing = write.entry.index;
    tally_.difference =
        fmt::format("WAL entry {} writes key {}, but that write is not in the database",
                    write.entry.index, Printable(key, 60));
  }

  std::uint64_t CountAppliedRequests() const {
    return static_cast<std::uint64_t>(std::ranges::count_if(
        log_.entries,
        [&](const raftlog::EntryRef& ref) { return ref.index <= applied_ && ref.has_request(); }));
  }

  // Any client can send wrong guards, so they only confirm another sign of a different history.
  bool HasOtherEvidence() const {
    if (tally_.missing > 0 && !IsExplainedByForcedChange()) return true;
    const bool is_apart = applied_ > log_.last_index() || !log_.CanReplayAfter(applied_);
    if (is_apart && tally_.found == 0) return true;
    const auto members = ReadSmallBuckets(backend_).members;
    if (!compat::Contains(members, log_.metadata.node_id, &raftlog::Member::id)) return true;
    if (is_apart || log_.Find(1) == nullptr || BeganWithARestore(log_) ||
        LastEntryBeforeRescue(log_) != 0) {
      return false;
    }
    // In a cluster that began empty, every revision took a request.
    const std::uint64_t requests = CountAppliedRequests();
    return latest_ % kRevisionUnit > requests + 1 ||
           (alignment_.window.size() == requests && !revisions_.empty() &&
            !revisions_.back()->writer);
  }

  // Who puts an older db beside a whole log has etcd apply all of it a second time: the newest writes
  // are there, but not what those who wrote them had read. The same where etcd has skipped writes.
  Result<bool> JudgeKnown() {
    if (log_.entries.empty()) return false;
    for (const LoggedWrite& it : writes_) {
      for (const SeenRevision& seen : SeenBy(it.logged.request)) {
        if (history_.named == kEnough) break;
        ASSIGN_OR_RETURN(const auto is_true, WasSeen(seen));
        if (!is_true) continue;
        ++history_.named;
        if (!*is_true) ++history_.unseen;
      }
    }
    const bool most = history_.named == kEnough && 3 * history_.unseen > 2 * kEnough;
    const bool is_restored = BeganWithARestore(log_);
    // After a restore clients name what they had read before, until they have read it anew.
    if (is_restored && !most) history_.named = history_.unseen = 0;
    return most && !is_restored && log_.entries.front().index == 1 && HasOtherEvidence() &&
           Answer(
               Continuity::kDiffers,
               fmt::format(
                   "the database lacks {} of the {} that the newest requests in the WAL refer to",
                   history_.unseen, Plural(kEnough, "# revision", "# revisions")));
  }

  // Older writes only seem to be missing if a write whose entry was replaced has superseded them, or
  // if the count has stopped at its revision.
  bool IsExplainedByForcedChange() const {
    const std::uint64_t missing = tally_.newest_missing;
    if (missing <
        FindCompactedForcedChange(log_, alignment_.window, alignment_.revisions, compacted_)) {
      return true;
    }
    const auto last_found = std::ranges::adjacent_find(
        revisions_,
        [](const auto* newer, const auto* older) { return newer->writer && !older->writer; });
    return last_found != revisions_.end() &&
           FindForcedChange(log_, missing, alignment_.window[*(*last_found)->writer].entry.index) !=
               0;
  }

  bool JudgeApplied() {
    history_.found = tally_.found;
    history_.in_doubt = tally_.in_doubt;
    if (tally_.found == 0) {
      return tally_.missing > 0 && Answer(Continuity::kDiffers, std::move(tally_.difference));
    }
    const bool few_missing =
        tally_.found >= kEnough * tally_.missing &&
        (tally_.found >= kEnough || tally_.undecided <= kEnough * tally_.found);
    // Beyond so many writes in a row, others belong to a past that etcd itself has left behind.
    const bool left_behind = !few_missing && tally_.found_first >= kEnough;
    if (tally_.missing > 0 && (!left_behind || history_.has_failed_guards()) &&
        !IsExplainedByForcedChange()) {
      history_.missing = tally_.missing;
    }
    history_.newest_misfit = tally_.newest_missing;
    if (!few_missing && !left_behind) return false;
    return Answer(
        Continuity::kContinues,
        fmt::format(
            "the database contains the last {} that the WAL records up to the consistent index {}",
            Plural(tally_.found, "# write", "# writes"), applied_));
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
    if (first != 1 || snapshot_at(1, applied_) || tally_.found > 0) return false;
    // A cluster that began empty: every revision took a request.
    const std::uint64_t requests = CountAppliedRequests();
    if (latest_ <= requests + 1) return false;
    return Answer(
        Continuity::kDiffers,
        fmt::format("the database is at revision {}, but WAL entries 1 to {} contain at most {}",
                    latest_, applied_, Plural(requests, "# write", "# writes")));
  }

  Status CheckSeen() {
    for (const LoggedWrite& it : writes_ | std::views::take(kMostSeen)) {
      for (const SeenRevision& seen : SeenBy(it.logged.request)) {
        ASSIGN_OR_RETURN(const auto is_true, WasSeen(seen));
        Count(seen, is_true);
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
        Count(seen, is_true);
      }
      ++rest_;
    }
    return {};
  }

  // True or false; nothing when the record may be compacted.
  Result<std::optional<bool>> WasSeen(const SeenRevision& seen) const {
    ASSIGN_OR_RETURN(const auto is_there, HoldsRecord(backend_, seen));
    return is_there == false && seen.revision <= compacted_ ? std::nullopt : is_there;
  }

  // A client that repeats a wrong guard has made only one mistake.
  void Count(const SeenRevision& seen, std::optional<bool> is_true) {
    if (is_true == true) ++true_;
    if (is_true == false && wrong_guards_.emplace(seen.key, seen.revision).second) ++false_;
  }

  void JudgeRest() {
    // Somebody's old knowledge after a restore is normal; that most of it is wrong is not.
    if (true_ > 4 * false_) {
      Answer(
          Continuity::kContinues,
          fmt::format("the database matches {} of the {} that recent requests in the WAL refer to",
                      true_, Plural(true_ + false_, "# revision", "# revisions")));
    } else if (false_ > 4 * true_ + 1 && HasOtherEvidence()) {
      Answer(
          Continuity::kDiffers,
          fmt::format(
              "the database does not match {} of the {} that recent requests in the WAL refer to",
              false_, Plural(true_ + false_, "# revision", "# revisions")));
    } else if (rest_ == 0 && tally_.found == 0 && tally_.undecided == 0) {
      Answer(Continuity::kContinues, "the WAL has no writes that could conflict with the database");
    } else if (tally_.missing > 0) {
      Answer(Continuity::kUnknown,
             fmt::format("the WAL has {} up to entry {}, but the database has only {} of them",
                         Plural(tally_.found + tally_.missing, "# write", "# writes"), applied_,
                         tally_.found));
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
  const Alignment& alignment_;
  raftlog::EntryReader reader_;

  std::uint64_t applied_ = 0;    // the backend's consistent index
  std::uint64_t compacted_ = 0;  // revisions up to here may be gone
  std::uint64_t latest_ = 1;
  Users users_;
  bool has_alarms_ = false;  // which may have kept any request from being carried out

  std::vector<LoggedWrite> writes_;                // newest first
  std::vector<const RevisionRecords*> revisions_;  // newest first
  WriteTally tally_;
  std::uint64_t true_ = 0;  // of what requests say about revisions
  std::uint64_t false_ = 0;
  std::set<std::pair<std::string, std::uint64_t>> wrong_guards_;
  std::uint64_t rest_ = 0;  // requests after applied_ that write
  HistoryVerdict history_;
};

}  // namespace

Result<HistoryVerdict> CompareHistory(const FileView& files, const raftlog::Log& log,
                                      const bolt::Database& backend, const Alignment& alignment) {
  return HistoryComparison(files, log, backend, alignment).Run();
}

}  // namespace rescue::etcd
