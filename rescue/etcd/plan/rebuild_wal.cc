#include "rescue/etcd/plan/rebuild_wal.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::etcd {
namespace {

// A WAL that was re-created beside an older database starts at entry 1, too. Its clients then refer
// to revisions that it cannot have written. But any client can name any revision, so a single
// request proves nothing.
class UnreachedRevisions {
 public:
  explicit UnreachedRevisions(bool was_bumped) : was_bumped_(was_bumped) {}

  // The highest revision that the requests so far can have written.
  std::uint64_t reachable() const { return reachable_; }
  bool IsUnreached(std::uint64_t revision) const { return WithoutBumps(revision) > reachable_; }

  void Add(std::uint64_t index, const KeyRequest& request) {
    if (request.kind == RequestKind::kCompaction &&
        JudgeCompaction(WithoutBumps(request.compaction), {1, reachable_}, Fact::Yes()).is_no()) {
      Note(index, request.compaction);
    }
    for (const SeenRevision& seen : SeenBy(request)) AddGuard(index, seen);
    if (request.MayWrite()) ++reachable_;
  }

  // Returns true if a client has watched a key advance through such revisions, or if most clients'
  // guards name them.
  bool ProveEarlierData() const {
    constexpr std::size_t kFewestGuards = 3;
    return has_advancing_key_ ||
           (unreached_guards_ >= kFewestGuards && unreached_guards_ > others_);
  }

  // Returns an empty string if no request names such a revision.
  const std::string& first_example() const { return first_example_; }

 private:
  std::uint64_t WithoutBumps(std::uint64_t revision) const {
    return was_bumped_ ? revision % kRevisionUnit : revision;
  }

  void AddGuard(std::uint64_t index, const SeenRevision& seen) {
    const auto last = last_guards_.find(seen.key);
    if (!IsUnreached(seen.revision)) {
      ++others_;
      if (last != last_guards_.end()) last_guards_.erase(last);
      return;
    }
    Note(index, seen.revision);
    if (last != last_guards_.end()) {
      if (last->second.revision == seen.revision) return;
      // The revision that the earlier request wrote is the next one that its key can have.
      has_advancing_key_ = has_advancing_key_ ||
                           (last->second.index < index && last->second.revision < seen.revision);
    }
    ++unreached_guards_;
    last_guards_[std::string(seen.key)] = {index, seen.revision};
  }

  void Note(std::uint64_t index, std::uint64_t revision) {
    if (!first_example_.empty()) return;
    first_example_ = fmt::format(
        "WAL entry {} refers to revision {}, but the entries before it reach revision {} at most",
        index, revision, reachable_);
  }

  struct Guard {
    std::uint64_t index = 0;
    std::uint64_t revision = 0;
  };

  bool was_bumped_;
  std::uint64_t reachable_ = 1;                            // an empty key space
  std::map<std::string, Guard, std::less<>> last_guards_;  // of each key, if it is unreached
  std::size_t unreached_guards_ = 0;
  std::size_t others_ = 0;
  bool has_advancing_key_ = false;
  std::string first_example_;
};

std::unexpected<Error> LacksEarlierWrites(std::string_view evidence) {
  return Unsuitable(
      Strategy::kRebuild, "log-lacks-base",
      fmt::format("the WAL does not contain all of the cluster's writes: {}", evidence),
      UseBackup());
}

// Returns the warning of NeedWholeWal.
Result<std::string> CheckRevisions(const FileView& data, const Findings& findings) {
  raftlog::EntryReader reader(data, *findings.log);
  UnreachedRevisions revisions(WasRescuedBefore(findings));
  // If the WAL was removed and etcd was started as a new cluster, the database's index is not one of
  // this WAL.
  const std::uint64_t applied =
      LogIsForeign(findings) ? findings.LastIndex() : findings.ConsistentIndex();
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (request) revisions.Add(entry.index, *request);
    if (findings.backend && entry.index == applied &&
        revisions.IsUnreached(findings.backend->latest.main)) {
      return LacksEarlierWrites(fmt::format(
          "the WAL entries up to index {} create at most {}, but the database is at revision {}",
          entry.index, Plural(revisions.reachable() - 1, "# revision", "# revisions"),
          findings.backend->latest.main));
    }
  }
  const std::string& example = revisions.first_example();
  if (revisions.ProveEarlierData()) return LacksEarlierWrites(example);
  if (example.empty()) return std::string();
  return example +
         ". That request is taken for a client's mistake, which had no effect. If the WAL was "
         "ever re-created beside an existing database, the rebuild lacks that database's keys";
}

// After a downgrade, the WAL still sets the newer version first, at which the older etcd exits. So
// does the start of an earlier downgrade. Those entries now set the cluster's final version.
Status SetOneVersion(const FileView& data, const Findings& findings, edit::EditList& edits) {
  if (!findings.log_was_downgraded) return {};
  const raftlog::Log& log = *findings.log;
  const std::string& version = findings.log_cluster_version;
  const std::size_t shortest = EncodeClusterVersion(version, raftlog::kFreeBytes).size();
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& ref : log.entries) {
    if (ref.type != raftlog::EntryType::kNormal || ref.data_size < shortest) continue;
    ASSIGN_OR_RETURN(const auto entry, reader.Read(ref));
    const auto request = DecodeRequest(entry.data);
    if (!request) continue;
    const unsigned newest =
        std::max(MinorOf(request->cluster_version), MinorOf(request->downgrade.value_or("")));
    if (newest <= MinorOf(version)) continue;
    const std::size_t spare = raftlog::kFreeBytes + entry.data.size() - shortest;
    ASSIGN_OR_RETURN(edits.emplace_back(),
                     PlanOtherData(data, log, ref, EncodeClusterVersion(version, spare)));
  }
  return {};
}

// etcd 3.5 and earlier publish members and the cluster version as v2 requests. etcd 3.7.0 to 3.7.3
// panic on every v2 request, and later releases drop them. A cluster that has reached version 3.6
// has published both again in the v3 format, and has no v2 keys.
Status ReplaceV2Requests(const FileView& data, const Findings& findings, edit::EditList& edits) {
  if (MinorOf(findings.log_cluster_version) < 3006) return {};
  const raftlog::Log& log = *findings.log;
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    if (!entry.has_request()) continue;
    ASSIGN_OR_RETURN(const ByteView encoded, reader.ReadData(entry));
    if (!DecodeRequest(encoded).value_or(Request()).is_v2) continue;
    auto replacement = EncodeNoOperation(encoded.size());
    if (!replacement) {
      return Unsuitable(Strategy::kRebuild, "v2-data",
                        fmt::format("WAL entry {} is a v2 API request that cannot be replaced, and "
                                    "etcd 3.7 may panic on it",
                                    entry.index),
                        UseBackup());
    }
    ASSIGN_OR_RETURN(edits.emplace_back(),
                     raftlog::PlanOtherData(data, log, entry, *std::move(replacement)));
  }
  return {};
}

}  // namespace

bool WasRescuedBefore(const Findings& findings) {
  return findings.LedAloneFrom() != 0 || LastEntryBeforeRescue(*findings.log) != 0;
}

Result<std::string> NeedWholeWal(const FileView& data, const Findings& findings) {
  if (!findings.log) {
    Error error = findings.log_error.value_or(Error{});
    error.hint = "use the restore strategy, which does not need a WAL";
    return Fail(std::move(error.Within("cannot use the rebuild strategy")));
  }
  const raftlog::Log& log = *findings.log;
  if (log.entries.empty() || log.entries.front().index != 1) {
    return Unsuitable(
        Strategy::kRebuild, "log-not-from-start",
        log.entries.empty()
            ? "the WAL has no entries"
            : fmt::format(
                  "the WAL starts at entry {}, and earlier writes exist only in the database",
                  log.entries.front().index),
        UseBackup());
  }
  if (!findings.snaps.empty() && findings.snaps.front().metadata.index > findings.LastIndex()) {
    return Unsuitable(
        Strategy::kRebuild, "log-lacks-base",
        "a .snap file is newer than the last WAL entry, so the WAL must have been re-created",
        UseBackup());
  }
  if (BeganWithARestore(log)) {
    return Unsuitable(
        Strategy::kRebuild, "log-lacks-base",
        "the cluster was restored from a backup, and the backup's data is not in the WAL",
        Offer("restore from that backup[ (<--from>)]; newer writes in the WAL are replayed on top "
              "of it"));
  }
  if (findings.ConsistentIndex() > findings.LastIndex()) {
    return Unsuitable(Strategy::kRebuild, "log-ends-before-backend", DescribeOlderWal(findings),
                      "use the restore strategy, which keeps the readable part of the database");
  }
  const bool is_complete = findings.full_replay && findings.full_replay->is_complete;
  return is_complete ? std::string() : CheckRevisions(data, findings);
}

Status AddReplayableEntries(const FileView& data, const Findings& findings, edit::EditList& edits) {
  RETURN_IF_ERROR(SetOneVersion(data, findings, edits));
  return ReplaceV2Requests(data, findings, edits);
}

}  // namespace rescue::etcd
