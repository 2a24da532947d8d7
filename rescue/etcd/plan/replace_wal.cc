#include "rescue/common/edit/executor.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/etcd/plan/new_member.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kAside = "before-restore";
constexpr std::string_view kFresh = "new";  // beside the old files, until it gets its name
constexpr std::string_view kGuard = kGuardPath.substr(kLogDirectory.size() + 1);
constexpr std::string_view kNewLog = "member/wal.new";  // a long one, until it changes places
// Its only segment: no old one has this name, which edits could name.
constexpr std::string_view kLongSegment = "0000000000000001-0000000000000000.wal";
constexpr std::string_view kFirstSegment = "0000000000000000-0000000000000000.wal";
constexpr std::size_t kMostSnaps = 100;     // etcd itself keeps five (--max-snapshots)
constexpr std::uint64_t kGuardSize = 4096;  // what is left of it while there is no room

std::string FirstLogPath() { return JoinPath(kLogDirectory, kFirstSegment); }

struct OldFiles {
  std::vector<std::string> segments;  // names in the log's directory
  std::vector<std::string> snaps;     // names in member/snap
  bool has_log_directory = false;
};

Result<OldFiles> FindOldFiles(const FileView& data, const raftlog::SnapshotMetadata& metadata) {
  OldFiles files;
  const auto entries = data.List(kLogDirectory);
  if (!entries && !IsNotFound(entries.error())) return Fail(entries.error());
  files.has_log_directory = entries.has_value();
  if (entries) {
    for (const auto& entry : *entries) {
      if (raftlog::ParseSegmentName(entry.name)) files.segments.push_back(entry.name);
    }
  }
  ASSIGN_OR_RETURN(const auto listing, raftlog::ListSnaps(data, kSnapDirectory));
  // Newest first, as etcd looks through them. Older ones may stay: no record of the new log vouches
  // for them, and they go first when etcd cleans up. Each that moves makes every step dearer.
  for (const auto& name : listing.snaps) {
    const bool newer = std::tie(name.term, name.index) >= std::tie(metadata.term, metadata.index);
    if (!newer && files.snaps.size() >= kMostSnaps) break;
    files.snaps.push_back(raftlog::FormatSnapName(name));
  }
  return files;
}

Status AddNewDirectory(const FileView& data, const std::string& path, std::string_view like,
                       edit::EditList& edits) {
  ASSIGN_OR_RETURN(auto attributes, AttributesLike(data, "", {std::string(like)}, "member", 0700));
  edits.push_back(edit::MakeDirectory{path, std::move(attributes)});
  return {};
}

class Swap {
 public:
  // `log`: its content; of one that is too long for that, where and from what it is built.
  using NewLog = std::variant<Bytes, edit::BuildDirectory>;
  Swap(const FileView& data, const Findings& findings, const OldFiles& old,
       const NewSnapshot& snapshot, NewLog log)
      : data_(data), findings_(findings), old_(old), snapshot_(snapshot), log_(std::move(log)) {}

  Result<edit::EditList> KeepOldFiles(const DatabaseEdits& database) {
    // A compaction replaces member/snap as a whole, so nothing in it moves. Its database is built
    // first, together with the new .snap.
    const bool in_place = database.new_directory.empty();
    edit::EditList edits;
    if (!in_place) {
      edits = database.prepare;
      RETURN_IF_ERROR(
          CreateSnap(JoinPath(database.new_directory, LastName(snapshot_.path())), edits));
    }
    // What belongs together has one name.
    ASSIGN_OR_RETURN(const std::string aside,
                     FreeName(data_, {kLogDirectory, kSnapDirectory}, kAside));
    const std::string log_aside = JoinPath(kLogDirectory, aside);
    const std::string snap_aside = JoinPath(kSnapDirectory, aside);
    // 1. The new log and .snap, under names that etcd does not look at.
    if (!old_.has_log_directory) {
      RETURN_IF_ERROR(AddNewDirectory(data_, std::string(kLogDirectory), kSnapDirectory, edits));
    }
    const auto* const build = std::get_if<edit::BuildDirectory>(&log_);
    if (build != nullptr) {
      edits.push_back(*build);
    } else {
      const auto& log_like = old_.has_log_directory ? kLogDirectory : kSnapDirectory;
      RETURN_IF_ERROR(AddNewDirectory(data_, log_aside, log_like, edits));
      RETURN_IF_ERROR(CreateLog(JoinPath(log_aside, kFresh), edits));
    }
    // 2. A received backend takes the place of db, as etcd would have it at its next start.
    // 3. New pages of the backend, which its meta page does not show yet.
    if (in_place) RETURN_IF_ERROR(PrepareInPlace(snap_aside, database.prepare, edits));
    // 4. The last old segment gets a name that keeps etcd from starting; then the others leave.
    SetGuard(edits);
    for (std::size_t i = 0; build == nullptr && i + 1 < old_.segments.size(); ++i) {
      MoveAside(kLogDirectory, log_aside, old_.segments[i], edits);
    }
    if (in_place) {
      // 5. Old .snap files leave; the new one gets its name.
      for (const auto& name : old_.snaps) MoveAside(kSnapDirectory, snap_aside, name, edits);
      edits.push_back(edit::Rename{JoinPath(snap_aside, kFresh), snapshot_.path()});
      // 6. The meta page: from here on the backend's new state counts.
      AddWrites(database.commit, edits);
    } else {
      // Instead of 5 and 6, the directories change places.
      std::ranges::copy(database.commit, std::back_inserter(edits));
    }
    // 7. The new log gets its name, and the last old segment goes to the others.
    if (build != nullptr) {
      AddExchange(build->path, JoinPath("member", "wal." + aside), edits);
      return edits;
    }
    edits.push_back(edit::Rename{JoinPath(log_aside, kFresh), FirstLogPath()});
    if (!old_.segments.empty()) {
      edits.push_back(edit::Rename{Guard(), JoinPath(log_aside, old_.segments.back())});
    }
    return edits;
  }

  Result<edit::EditList> RemoveOldFiles(const bolt::CommitPlan& commit) {
    edit::EditList edits;
    if (findings_.received_index) {
      ASSIGN_OR_RETURN(const bool has_db, Exists(data_, kBackendPath));
      if (has_db) edits.push_back(edit::Remove{std::string(kBackendPath)});
      edits.push_back(edit::Rename{findings_.backend_path, std::string(kBackendPath)});
    }
    ASSIGN_OR_RETURN(const bool guarded, SetGuardInItsOwnRoom(edits));
    const auto cut = old_.segments.end() - (guarded ? 1 : 0);
    for (auto name = old_.segments.begin(); name != cut; ++name) {
      RemoveAtOnce(kLogDirectory, *name, edits);
    }
    for (const auto& name : old_.snaps) RemoveAtOnce(kSnapDirectory, name, edits);
    if (!old_.has_log_directory) {
      RETURN_IF_ERROR(AddNewDirectory(data_, std::string(kLogDirectory), kSnapDirectory, edits));
    }
    AddWrites(commit.pages(), edits);
    RETURN_IF_ERROR(CreateLog(FirstLogPath(), edits));
    RETURN_IF_ERROR(CreateSnap(snapshot_.path(), edits));
    AddWrites(commit.meta_page(), edits);
    // Not cut first: after the new log, etcd would take an empty guard for its next segment.
    if (guarded) edits.push_back(edit::Remove{Guard()});
    return edits;
  }

 private:
  static std::string Guard() { return JoinPath(kLogDirectory, kGuard); }

  Status PrepareInPlace(const std::string& aside, const edit::EditList& pages,
                        edit::EditList& edits) {
    RETURN_IF_ERROR(AddNewDirectory(data_, aside, kSnapDirectory, edits));
    RETURN_IF_ERROR(CreateSnap(JoinPath(aside, kFresh), edits));
    if (findings_.received_index) {
      ASSIGN_OR_RETURN(const bool has_db, Exists(data_, kBackendPath));
      if (has_db) MoveAside(kSnapDirectory, aside, "db", edits);
      edits.push_back(edit::Rename{findings_.backend_path, std::string(kBackendPath)});
    }
    AddWrites(pages, edits);
    return {};
  }

  // Without any segment there is no log to etcd: told to be a new cluster of one (kubeadm's first
  // control plane node is), it serves the backend without its tail and applies nothing that is
  // written next. With the guard alone it ends with "wal: file not found", with the guard after
  // the new log with "wal: crc mismatch" (tried with 3.4.23, 3.5.16, 3.5.30).
  void SetGuard(edit::EditList& edits) const {
    if (old_.segments.empty() || old_.segments.back() == kGuard) return;
    edits.push_back(edit::Rename{JoinPath(kLogDirectory, old_.segments.back()), Guard()});
  }

  // The guard's new name may need a block while there is none: the zeros that etcd allocated ahead
  // in this segment give it. Of the guard itself, its head is enough. False: there are no zeros.
  Result<bool> SetGuardInItsOwnRoom(edit::EditList& edits) const {
    if (old_.segments.empty() || old_.segments.back() == kGuard || !findings_.log) return false;
    const std::string path = JoinPath(kLogDirectory, old_.segments.back());
    const auto& tail = findings_.log->end;
    if (tail.path != path || tail.kind != raftlog::LogEndKind::kClean) return false;
    ASSIGN_OR_RETURN(const auto file, data_.Open(path));
    const std::uint64_t end = std::max(tail.offset, kGuardSize);
    if (file->size() <= end || file->allocated() < end + 2 * kGuardSize) return false;
    edits.push_back(edit::Truncate{path, end});
    edits.push_back(edit::Rename{path, Guard()});
    if (end > kGuardSize) edits.push_back(edit::Truncate{Guard(), kGuardSize});
    return true;
  }

  // The whole directory changes places with the new one. The guard tells them apart.
  void AddExchange(const std::string& fresh, const std::string& aside,
                   edit::EditList& edits) const {
    edits.push_back(edit::Exchange{std::string(kLogDirectory), fresh, std::string(kGuard)});
    edits.push_back(edit::Rename{JoinPath(fresh, kGuard), JoinPath(fresh, old_.segments.back())});
    edits.push_back(edit::Rename{fresh, aside});
  }

  Status CreateLog(const std::string& path, edit::EditList& edits) {
    ASSIGN_OR_RETURN(auto attributes, AttributesLike(data_, kLogDirectory, old_.segments,
                                                     findings_.backend_path, 0600));
    edits.push_back(
        edit::CreateFile{path, std::get<Bytes>(std::move(log_)), std::move(attributes)});
    return {};
  }

  Status CreateSnap(const std::string& path, edit::EditList& edits) {
    ASSIGN_OR_RETURN(auto attributes, AttributesLike(data_, kSnapDirectory, old_.snaps,
                                                     findings_.backend_path, 0644));
    edits.push_back(edit::CreateFile{path, snapshot_.Encode(), std::move(attributes)});
    return {};
  }

  // The locks on the log keep its files open, and what is open keeps its storage after a removal:
  // only a truncation gives it back.
  static void RemoveAtOnce(std::string_view directory, const std::string& name,
                           edit::EditList& edits) {
    const std::string path = JoinPath(directory, name);
    edits.push_back(edit::Truncate{path, 0});
    edits.push_back(edit::Remove{path});
  }

  static void MoveAside(std::string_view directory, const std::string& aside,
                        const std::string& name, edit::EditList& edits) {
    edits.push_back(edit::Rename{JoinPath(directory, name), JoinPath(aside, name)});
  }

  // A received backend has its usual name by now.
  static void AddWrites(std::span<const edit::Edit> planned, edit::EditList& edits) {
    for (const edit::Edit& edit : planned) {
      edit::WriteRange write = std::get<edit::WriteRange>(edit);
      write.path = kBackendPath;
      edits.emplace_back(std::move(write));
    }
  }

  const FileView& data_;
  const Findings& findings_;
  const OldFiles& old_;
  const NewSnapshot& snapshot_;
  NewLog log_;
};

Status BuildLog(FileSystem& place, const std::string& path, const Attributes& attributes,
                const FileView& data, const Findings& findings, const NewMember& member) {
  RETURN_IF_ERROR(place.CreateFile(path, attributes));
  std::uint64_t written = 0;
  return WriteNewLog(data, findings, member, [&](ByteView piece) -> Status {
    RETURN_IF_ERROR(place.WriteAt(path, written, piece));
    written += piece.size();
    return {};
  });
}

// Plans once more, from the same data, and writes what the plan had no room for.
class LogBuilder final : public edit::Builder {
 public:
  // `other` builds the plan's other directory, if it has one.
  LogBuilder(PlanOptions options, std::shared_ptr<edit::Builder> other)
      : options_(std::move(options)), other_(std::move(other)) {}

  Status Build(FileSystem& data, const edit::BuildDirectory& edit) override {
    if (edit.path != kNewLog) return other_->Build(data, edit);
    ASSIGN_OR_RETURN(const Findings findings, Inspect(data, {/*check_backend=*/false, {}}));
    ASSIGN_OR_RETURN(const NewMember member, PlanNewMember(data, findings, options_));
    ASSIGN_OR_RETURN(const FileStatus like, data.Stat(findings.log->segments.back().path));
    RETURN_IF_ERROR(
        BuildLog(data, JoinPath(edit.path, kLongSegment), like.attributes, data, findings, member));
    ASSIGN_OR_RETURN(const raftlog::Log log, raftlog::ReadLog(data, edit.path));
    if (log.end.kind == raftlog::LogEndKind::kClean &&
        log.last_index() == member.plan.wal.commit_after) {
      return {};
    }
    return Fail(ErrorKind::kOther, "io",
                "cannot verify the new WAL: the data read back differs from what was written");
  }

 private:
  PlanOptions options_;
  std::shared_ptr<edit::Builder> other_;
};

// The new log without what its entries hold: all that a start looks at, apart from the keys.
Result<Bytes> Outline(const Findings& findings, const NewMember& member) {
  raftlog::FreshLog log = member.log;
  for (const auto& entry : findings.log->entries) {
    if (entry.index <= findings.ConsistentIndex() || entry.index > member.through) continue;
    log.entries.push_back(
        {entry.term, entry.index + member.carry.shift, raftlog::EntryType::kNormal, {}});
  }
  std::ranges::copy(member.appended, std::back_inserter(log.entries));
  return raftlog::EncodeFreshLog(log);
}

Result<edit::BuildDirectory> PlanBuild(const FileView& data, const Findings& findings,
                                       const NewMember& member) {
  RETURN_IF_ERROR(NeedFree(data, kNewLog));
  ASSIGN_OR_RETURN(const FileStatus directory, data.Stat(kLogDirectory));
  const raftlog::LogEnd& end = findings.log->end;
  // All that decides about its content.
  std::string recipe = fmt::format(
      "entries {} to {} of the log that ends at {} of {} with checksum {:08x}, for member {} of "
      "cluster {}, moved by {}, revisions by {}{}",
      findings.ConsistentIndex() + 1, member.through, end.offset, end.path, end.crc,
      Hex16(member.log.metadata.node_id), Hex16(member.log.metadata.cluster_id), member.carry.shift,
      member.carry.renumbering.by, member.carry.without_alarms ? ", without alarms" : "");
  const std::uint64_t entries = member.plan.wal.carried_entries + member.appended.size();
  const std::uint64_t bytes = member.tail_bytes + (entries + 64) * kMostFrame;
  return edit::BuildDirectory{std::string(kNewLog), std::move(recipe), bytes, directory.attributes};
}

// etcd's backend lags behind its log by 10 000 requests or 100 ms: what a crash leaves mostly fits
// into a plan, where all of it can be rehearsed.
constexpr std::uint64_t kLongestPlanned = 16 * kMiB;
// Of what has to be in the plan all the same: it passes through memory several times.
constexpr std::uint64_t kLargestTail = 256 * kMiB;

// A directory that etcd has elsewhere cannot change places with one beside it.
bool CanBeBuilt(const FileView& data, bool tight_space) {
  return !tight_space && data.StorageOf(kLogDirectory) == data.StorageOf("member");
}

}  // namespace

Status BuildNewMember(FileSystem& place, const FileView& data, const Findings& findings,
                      const NewMember& member) {
  for (const edit::Edit& edit : member.backend.edits) RETURN_IF_ERROR(edit::Perform(place, edit));
  ASSIGN_OR_RETURN(const FileStatus directory, place.Stat(kSnapDirectory));
  RETURN_IF_ERROR(place.MakeDirectory(kLogDirectory, directory.attributes));
  ASSIGN_OR_RETURN(FileStatus like, place.Stat(kBackendPath));
  // In a pod, etcd may have access through its group.
  like.attributes.mode = (like.attributes.mode & 020) != 0 ? 0660 : 0600;
  RETURN_IF_ERROR(BuildLog(place, FirstLogPath(), like.attributes, data, findings, member));
  const std::string snap = member.snapshot.path();
  like.attributes.mode = 0644;
  RETURN_IF_ERROR(place.CreateFile(snap, like.attributes));
  return place.WriteAt(snap, 0, member.snapshot.Encode());
}

Status PlanSwap(const FileView& data, const Findings& findings, const PlanOptions& options,
                NewMember& member) {
  ASSIGN_OR_RETURN(const OldFiles old, FindOldFiles(data, member.snapshot.metadata));
  Plan& plan = member.plan;
  ASSIGN_OR_RETURN(const auto database,
                   PlanDatabase(data, findings, options, member.backend, plan));
  if (member.tail_bytes > kLongestPlanned && CanBeBuilt(data, options.tight_space)) {
    ASSIGN_OR_RETURN(auto build, PlanBuild(data, findings, member));
    ASSIGN_OR_RETURN(Bytes outline, Outline(findings, member));
    Swap swap(data, findings, old, member.snapshot, std::move(build));
    ASSIGN_OR_RETURN(plan.edits, swap.KeepOldFiles(database));
    plan.stand_ins.push_back(
        edit::CreateFile{JoinPath(kLogDirectory, kLongSegment), std::move(outline), {}});
    plan.builder = std::make_shared<LogBuilder>(options, plan.builder);
    return {};
  }
  if (member.tail_bytes > kLargestTail) {
    return Fail(
        ErrorKind::kRefused, "tail-too-large",
        fmt::format("cannot copy {} of unapplied entries to the new WAL: the limit is {} if the "
                    "WAL is outside the data directory or there is no free space for a second WAL",
                    FormatSize(member.tail_bytes), FormatSize(kLargestTail)),
        "if possible, use the force-new-cluster strategy, which keeps the current WAL; or free up "
        "space for a second WAL");
  }
  Bytes log;
  RETURN_IF_ERROR(WriteNewLog(data, findings, member, [&](ByteView piece) {
    Append(log, piece);
    return Status();
  }));
  Swap swap(data, findings, old, member.snapshot, std::move(log));
  ASSIGN_OR_RETURN(plan.edits, options.tight_space ? swap.RemoveOldFiles(member.backend)
                                                   : swap.KeepOldFiles(database));
  return {};
}

}  // namespace rescue::etcd
