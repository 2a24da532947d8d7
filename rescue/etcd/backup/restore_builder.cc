#include "rescue/etcd/backup/restore_builder.h"

#include "rescue/common/base/mounted_file_system.h"
#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/compacted_restore.h"
#include "rescue/etcd/backup/copy.h"
#include "rescue/etcd/backup/encryption_finder.h"
#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/plan/new_member.h"

namespace rescue::backup {
namespace {

// A member directory that stands somewhere else while it is being built, shown as the data
// directory that it will be part of: member/... is at the given place, and nothing else is there.
class MemberAt final : public RedirectedFileSystem {
 public:
  MemberAt(FileSystem& data, std::string place) : data_(data), place_(std::move(place)) {}

  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    if (!path.empty()) return RedirectedFileSystem::List(path);
    return std::vector<DirectoryEntry>{{"member", FileType::kDirectory}};
  }
  Result<std::uint64_t> FreeSpace() const override { return data_.FreeSpace(); }

 private:
  Result<Place> Find(std::string_view path) const override {
    if (path.empty()) return Place{&data_, ""};
    if (path == "member") return Place{&data_, place_};
    if (path.starts_with("member/")) {
      return Place{&data_, JoinPath(place_, path.substr(path.find('/') + 1))};
    }
    return Fail(
        ErrorKind::kOther, "not-found",
        fmt::format("open {}: the path is not part of the restored member", Printable(path)));
  }

  FileSystem& data_;
  std::string place_;
};

std::unexpected<Error> RejectMember(Error error) {
  error.kind = ErrorKind::kDataDamaged;
  if (error.hint.empty()) error.hint = "use another backup";
  return Fail(std::move(error.Within("verify the restored member")));
}

}  // namespace

Status RestoreBuilder::Build(FileSystem& data, const edit::BuildDirectory& edit) {
  const std::string snap = JoinPath(edit.path, "snap");
  // A compaction writes the member's database itself, from this one.
  const std::string backend = JoinPath(snap, plan_.options.compact ? "db.restored" : "db");
  RETURN_IF_ERROR(data.MakeDirectory(snap, edit.attributes));
  Source all = source_;
  // The log was found to lead on from this base.
  if (plan_.carries_log || source_.base.copy) all.store = nullptr;
  bool is_copied = false;
  Source used;
  RETURN_IF_ERROR(ReadSound(all, [&](const Source& source, StoreObject& reading) -> Status {
    if (std::exchange(is_copied, false)) RETURN_IF_ERROR(data.Remove(backend));
    used = source;
    built_ = {};
    built_.moment = source.moment;
    built_.notes = source.avoided;
    built_.promised = plan_.plan.state;
    if (source.base.copy && !source_.base.copy) {
      return Fail(ErrorKind::kRefused, "plan-stale", source.avoided.back(),
                  Offer("restore from the copy[: <--from> {}]", ShellWord(source.moment.file)));
    }
    if (source.base.copy) built_.base_revision = built_.revision = source.base.copy->revision;
    ASSIGN_OR_RETURN(const bool is_direct, CompactsDirectly(source, plan_));
    if (is_direct) return source.base.copy ? Status() : VerifyInPlace(source, reading);
    const auto unpacked = OpenIfLinkable(source, plan_);
    is_linked_ = unpacked && data.LinkUnnamed(*unpacked, backend);
    RETURN_IF_ERROR(is_linked_ ? data.SetAttributes(backend, plan_.file)
                               : data.CreateFile(backend, plan_.file));
    is_copied = true;
    RETURN_IF_ERROR(CopyBase(source, data, backend));
    if (source.base.copy) return {};
    return ApplyDeltas(source, data, backend, reading);
  }));
  // Without a matching checksum, only the keys can vouch for the copy. Those of a chain that was
  // skipped do not count.
  const auto keys = used.base.copy ? nullptr
                    : used.moment.keys || (built_.digest_matches && !source_.moment.keys)
                        ? used.moment.keys
                        : ReadKeys(used);
  if (keys) built_.promised.keys = {keys};
  MemberAt member(data, edit.path);
  const BackendWithLog both(plan_.carries_log ? &data : nullptr,
                            [&] { return is_copied ? data.Open(backend) : OpenPlainBase(used); });
  const Status finished = MakeMember(member, plan_.copy ? used.base.copy->data() : both);
  RETURN_IF_ERROR(used.files->WasRead());
  RETURN_IF_ERROR(finished);
  if (is_copied && plan_.options.compact) RETURN_IF_ERROR(data.Remove(backend));
  return CheckMember(data, edit.path);
}

// What CopyBase and ApplyDeltas prove, for a backup that is not copied.
Status RestoreBuilder::VerifyInPlace(const Source& source, StoreObject& reading) {
  ASSIGN_OR_RETURN(const auto base, OpenPlainBase(source));
  ASSIGN_OR_RETURN(const SnapshotFile judged, VerifyBase(source, *base, progress_));
  built_.digest_matches = judged.verdict == Verdict::kTrailerMatches;
  if (!judged.encryption.empty()) built_.notes.push_back(DescribeEncryption(judged.encryption));
  const FollowOptions follow{.last = source.options.to_revision};
  ASSIGN_OR_RETURN(static_cast<Followed&>(built_),
                   FollowDeltas(*source.files, *base, {}, follow, reading));
  if (!plan_.carries_log && built_.revision < source.target) {
    return Unreached(source, built_.revision);
  }
  return {};
}

Status RestoreBuilder::CopyBase(const Source& source, FileSystem& data,
                                const std::string& backend) {
  const std::string name = LastName(source.base_path);
  // Nothing else needs the content of a store's compressed snapshot, so it is not unpacked first.
  const bool is_streamed = source.base.is_stream && !is_linked_ && source.in_store;
  ASSIGN_OR_RETURN(const auto stored,
                   is_streamed ? source.files->Open(source.base_path) : OpenPlainBase(source));
  Digested copied;
  if (is_linked_) {
    copied = *KnownDigest(*stored);
  } else if (!is_streamed) {
    const auto progress = [&](std::uint64_t done) {
      if (progress_)
        progress_(name, done, stored->size() + source.stored_bytes() - source.base_size);
    };
    ASSIGN_OR_RETURN(copied, CopyFileHashed(*stored, data, backend, progress));
  } else {
    const auto stream = OpenObject(
        *stored, {source.base.compression, MaxFileSize(source.backend_bytes), source.base_path});
    const auto progress = [&](std::uint64_t) {
      if (progress_) progress_(name, stream->stored_position(), source.stored_bytes());
    };
    ASSIGN_OR_RETURN(copied, CopyHashed(*stream, data, backend, progress));
  }
  built_.digest_matches =
      etcd::HasSnapshotTrailer(copied.size) && copied.without_last == copied.last;
  if (!built_.digest_matches) {
    // It says itself what it is worth; this reads it once more.
    ASSIGN_OR_RETURN(const auto plain, OpenPlainBase(source));
    ASSIGN_OR_RETURN(const SnapshotFile judged, VerifyBase(source, *plain));
    if (judged.verdict == Verdict::kTrailerMatches) {
      return Fail(ErrorKind::kOther, "io", "the copy of the backup differs from the original",
                  "check the kernel log for disk errors, then try again");
    }
  }
  if (!copied.encryption.empty()) built_.notes.push_back(DescribeEncryption(copied.encryption));
  built_.copied_bytes = copied.size;
  if (!etcd::HasSnapshotTrailer(copied.size)) return {};
  built_.copied_bytes -= kSha256Size;
  return data.Truncate(backend, built_.copied_bytes);
}

Status RestoreBuilder::ApplyDeltas(const Source& source, FileSystem& data,
                                   const std::string& backend, StoreObject& reading) {
  ASSIGN_OR_RETURN(KeyspaceWriter writer, KeyspaceWriter::Open(data, backend));
  ASSIGN_OR_RETURN(const auto base, data.Open(backend));
  etcd::KeyIndexBuilder events;
  FollowOptions follow{.last = source.options.to_revision,
                       .progress = ProgressOf(source, progress_)};
  follow.apply = [&](const Event& event) {
    events.Add(event.key, event.main, StateAfter(event));
    return writer.Apply(event);
  };
  const auto none = std::vector<StoreObject>();
  ASSIGN_OR_RETURN(static_cast<Followed&>(built_),
                   FollowDeltas(*source.files, *base, plan_.carries_log ? none : source.deltas,
                                follow, reading));
  if (plan_.carries_log) return {};
  RETURN_IF_ERROR(writer.Finish());
  if (!source.deltas.empty()) {
    auto keys = std::make_shared<etcd::KeyIndex>(std::move(events).Finish(built_.revision, 0));
    keys->objects_after = built_.base_revision;
    built_.promised.keys.push_back(std::move(keys));
  }
  built_.applied = writer.applied();
  built_.delta_bytes = writer.bytes_written();
  if (built_.revision < source.target) return Unreached(source, built_.revision);
  if (!built_.detached_keys.empty()) built_.notes.push_back(DescribeDetachedKeys(built_));
  built_.promised.may_detach_after = built_.base_revision;
  return {};
}

// A backup has the gaps of the member that it was taken from.
Status RestoreBuilder::RemoveGaps(FileSystem& data, const std::string& backend) {
  ASSIGN_OR_RETURN(const auto file, data.Open(backend));
  ASSIGN_OR_RETURN(const auto gaps, etcd::PlanGapRemoval(*file, backend));
  RETURN_IF_ERROR(etcd::NeedRemovableGaps(gaps));
  for (const edit::Edit& edit : gaps.edits) RETURN_IF_ERROR(edit::Perform(data, edit));
  if (gaps.revision != 0) built_.notes.push_back(etcd::DescribeGapRemoval(gaps));
  return {};
}

// Membership, log and .snap, as a restore of a survivor's own backend makes them.
Status RestoreBuilder::MakeMember(FileSystem& member, const FileView& both) {
  ASSIGN_OR_RETURN(auto findings,
                   plan_.copy ? *plan_.copy : etcd::Inspect(both, QuickInspection(plan_)));
  ASSIGN_OR_RETURN(auto made, etcd::PlanNewMember(both, findings, plan_.options));
  // As etcdutl does: before 3.6 etcd reads it there, and refuses one that is newer than itself. The
  // new cluster finds its own within seconds.
  if (!plan_.carries_log) made.snapshot.store.cluster_version.clear();
  built_.carried_entries = made.plan.wal.carried_entries;
  etcd::PromisedState& promised = built_.promised;
  etcd::PromiseState(findings, made.plan);
  if (!plan_.copy) promised.revision = std::max(promised.revision, built_.revision);
  promised.applied_index = made.plan.state.applied_index;
  promised.users = made.plan.state.users;
  promised.bump = {built_.revision, built_.revision + plan_.options.bump()};
  if (source_.base.copy) promised.bump = made.plan.state.bump;
  if (plan_.carries_log || plan_.copy || !source_.moment.keys) {
    const etcd::KnownKeys known = plan_.copy ? source_.base.copy->keys : etcd::KnownKeys();
    RETURN_IF_ERROR(etcd::PromiseKeys(both, findings, made.plan, promised, known));
  }
  if (source_.base.copy && promised.keys.empty() && !is_linked_) {
    if (auto keys = etcd::ReadKeysAndHash(both, findings, {.through = 0}).keys)
      promised.keys.push_back(std::move(keys));
  }
  if (made.plan.database.compaction) {
    built_.compaction = made.plan.database.compaction;
    RETURN_IF_ERROR(BuildCompactedDatabase(both, std::exchange(made.backend, {}), plan_.file,
                                           member, *built_.compaction));
    built_.copied_bytes = built_.compaction->size_after;
    built_.delta_bytes = 0;
  }
  RETURN_IF_ERROR(etcd::BuildNewMember(member, both, findings, made));
  built_.restored = std::move(findings);
  ASSIGN_OR_RETURN(const auto backend, member.Open(etcd::kBackendPath));
  built_.node = SignsOfOrigin(*backend);
  return {};
}

// Then the member is inspected and booted where it stands.
Status RestoreBuilder::CheckMember(FileSystem& data, const std::string& place) {
  const MemberAt member(data, place);
  etcd::InspectOptions whole = QuickInspection(plan_);
  whole.check_backend = true;
  whole.progress = [&](std::uint64_t done, std::uint64_t total) {
    if (progress_) progress_("verifying the restored member", done, total);
  };
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(member, whole));
  if (const auto verdict = etcd::Verify(findings); !verdict) return RejectMember(verdict.error());
  // Looking for gaps would nearly double the time of a restore, and etcd itself leaves none.
  const auto& copy = source_.base.copy;
  const bool is_whole =
      copy ? !copy->findings.MayHaveGaps() && copy->findings.recovery.gaps.revision == 0
           : built_.digest_matches;
  const bool is_as_etcd_wrote_it = is_whole && source_.damage.evidence.empty() && findings.check &&
                                   findings.check->flaws.empty();
  return is_as_etcd_wrote_it ? Status() : RemoveGaps(data, JoinPath(place, "snap/db"));
}

// The file is changed once it is linked, so it must not be needed again: a corrupt delta would make
// the build start again.
std::unique_ptr<ReadableFile> OpenIfLinkable(const Source& source, const RestorePlan& restore) {
  if (!source.deltas.empty() || restore.options.compact || source.in_store) return nullptr;
  auto file = OpenPlainBase(source);
  const bool is_unpacked = file && KnownDigest(**file) != nullptr && (*file)->descriptor() >= 0;
  return is_unpacked ? *std::move(file) : nullptr;
}

Status RehearseMember(const FileView& data, const Source& source, const RestorePlan& restore) {
  if (restore.copy) return {};  // Opening and planning it have done all of this.
  const BackendWithLog both(restore.carries_log ? &data : nullptr,
                            [&] { return OpenPlainBase(source); });
  etcd::InspectOptions whole = QuickInspection(restore);
  whole.check_backend = true;
  ASSIGN_OR_RETURN(etcd::Findings findings, etcd::Inspect(both, whole));
  // The new WAL begins after this database, so nothing is compared with the old one.
  findings.full_replay.reset();
  if (const Status intact = etcd::VerifyBackend(findings); !intact) {
    return RejectMember(intact.error());
  }
  findings.check.reset();
  RETURN_IF_ERROR(etcd::PlanNewMember(both, findings, restore.options));
  return {};
}

}  // namespace rescue::backup
