// Unlike the other plans this one holds no content: the backup is read when the plan is carried
// out. So the rehearsal is another one. `plan` reads and proves the whole backup, and so does an
// `apply` that asks first. Every `apply` proves it while it is copied, beside the old member; what
// was built is inspected and booted in the simulator before anything of the old member moves.
#include "rescue/repair/backups/from_backup.h"

#include <sys/stat.h>

#include <filesystem>

#include "rescue/advice/causes/names.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/command.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/encryption_finder.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/backup/sound_source.h"
#include "rescue/repair/backups/find_ways.h"
#include "rescue/repair/backups/known_members.h"
#include "rescue/repair/backups/open_backups.h"
#include "rescue/repair/datadir/node_etcd.h"
#include "rescue/repair/datadir/rescue_records.h"
#include "rescue/repair/observe/other_copies.h"
#include "rescue/repair/pipeline/bump_basis.h"
#include "rescue/repair/pipeline/locked_build.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/unlock/disk/crypt.h"

namespace rescue::session {
namespace {

// What a restore needs beside the page cache: buffers, and the check's 64 bytes a page.
constexpr std::uint64_t kBuffers = std::uint64_t{64} << 20;
constexpr std::uint64_t kCheckBytesPerPage = 64;
constexpr std::uint64_t kSmallestPage = 4096;

// A few times a second.
backup::SourceProgress TellOf(Stage stage, Observer& observer) {
  using Clock = std::chrono::steady_clock;
  return [stage, &observer, told = Clock::time_point(), track = TrackBackupReading()](
             std::string_view object, std::uint64_t done, std::uint64_t total) mutable {
    track(done, total);
    const auto now = Clock::now();
    if (now - told < std::chrono::milliseconds(250) && done < total) return;
    told = now;
    observer.Progress(stage, done, total);
    observer.Working(stage, object, done, total);
  };
}

Status CheckMemory(const backup::Source& source) {
  const std::uint64_t needed =
      kBuffers + source.restored_bytes() / kSmallestPage * kCheckBytesPerPage;
  const auto available = disk::AvailableMemory();
  if (!available || *available >= needed) return {};
  return Fail(ErrorKind::kRefused, "no-memory",
              fmt::format("not enough memory to restore {}: {} needed, {} available", source.label,
                          FormatSize(needed), FormatSize(*available)),
              "use a machine with more memory");
}

// A distribution has the backup's certificates only if its cluster has run here. K3s and RKE2 also
// show whether it has rotated them since.
bool MayLackCertificates(const datadir::Target& target, const backup::RestorePlan& restore) {
  const node::NodeKind& kind = *target.places.host.kind;
  if (kind.home.usual.empty() || restore.carries_log) return false;
  // The data may come from an earlier restore, and never have been started.
  if (!restore.parting || datadir::CanUndoRescue(target)) return true;
  if (!node::BootstrapsFromData(kind)) return !restore.parting->has_common_past;
  const auto& lost = restore.parting->first.keys;
  const auto is_bootstrap = [&](const etcd::LostKey& key) {
    return key.name.starts_with(kind.keys_read_first);
  };
  return !restore.parting->has_common_past || !lost ||
         std::ranges::any_of(lost->changed.names, is_bootstrap) ||
         std::ranges::any_of(lost->missing.names, is_bootstrap);
}

class FromElsewhere final : public Change {
 public:
  Result<std::string> Inspect(const Context& context, const Place& place,
                              Inspected& result) override;
  Result<std::string> Plan(const Context& context, Place& place, Planned& result) override;
  bool IsRehearsed(const Request& request) const override {
    return request.command != Command::kApply || request.confirm;
  }
  Result<std::string> Rehearse(const Context& context, const Place& place,
                               Rehearsed& result) override;
  Status PlanAgain(const Context& context, Place& place, Rehearsed& result) override {
    const std::string expected = result.plan->fingerprint;
    // Only a data directory can have been written to meanwhile.
    if (place.target().volume == nullptr) {
      result.findings.reset();
      RETURN_IF_ERROR(Inspect(context, place, result));
    }
    RETURN_IF_ERROR(Plan(context, place, result));
    return result.plan->fingerprint == expected ? Status() : IsStale("rehearsed");
  }
  Result<std::string> Apply(const Context& context, const Place& place, Applied& result) override;

 private:
  Status OpenSource(const Request& request, const datadir::Target& target,
                    const etcd::Findings* old);
  void ReadBackupKeys(const Request& request, const datadir::Target& target,
                      const etcd::Findings* old);
  Status NameFromBackup(const datadir::Target& target, Error nameless,
                        etcd::PlanOptions& member) const;
  Status CheckRoom(Place& place);
  std::string PlanText() const;
  // What is said of a survivor, too; and of which kind of node it is.
  void TakeRestored(const datadir::Target& target, const etcd::Findings& restored,
                    const std::string& node, Rehearsed& result) const;

  BackupLocation from_;
  std::string unreadable_;  // why the member that is replaced could not be read
  backup::Source source_;
  std::string sound_snapshot_;
  backup::RestorePlan restore_;
  UniqueFd new_database_lock_;
  backup::Moment compared_;                    // the backup whose keys have been read
  std::optional<etcd::BumpBasis> bump_basis_;  // once for the whole run
};

// The member that is to be replaced need not be readable, nor be there at all.
Result<std::string> FromElsewhere::Inspect(const Context& context, const Place& place,
                                           Inspected& result) {
  const datadir::Target& target = place.target();
  ASSIGN_OR_RETURN(const bool present, Exists(*target.data, "member"));
  if (!present) {
    ASSIGN_OR_RETURN(result.journals, ListJournals(target));
    return std::string("the data directory contains no member data");
  }
  auto text = InspectMember(context, target, result);
  // On an attached disk, the operator cannot move the member away. It is set aside as it is.
  const bool may_skip = target.volume != nullptr && context.request.change.options.accept_loss;
  if (!text && may_skip && IsReadError(text.error())) text = InspectMember(context, target, result);
  if (text) return text;
  Error error = std::move(text).error();
  if (error.kind == ErrorKind::kDataDamaged) return std::move(error.message);
  if (IsReadError(error) && may_skip) {
    unreadable_ = std::move(error.message);
    return unreadable_;
  }
  if (IsReadError(error) && target.volume != nullptr) {
    error.hint = Offer(
        "try again[; if the error persists, add <--accept-loss> to restore without reading the "
        "old data]");
  } else if (IsReadError(error)) {
    error.hint = Offer(
        "try again; if the error persists, move member/ away[ and identify this member with "
        "<--name> and <--peer-url>]");
  }
  return Fail(std::move(error));
}

Status FromElsewhere::OpenSource(const Request& request, const datadir::Target& target,
                                 const etcd::Findings* old) {
  const BackupOptions& options = request.change.source.backup();
  const auto cache = std::exchange(from_, {}).cache;  // A disk is closed before it is opened again.
  ASSIGN_OR_RETURN(from_, LocateBackup(request, target, cache));
  // The data directory may have snapshots beside its own member, which is hidden.
  const auto refuse_inside = [&](const std::string& path) {
    if (from_.local == nullptr || !from_.local->Stat(path)) return Status();
    return datadir::RefuseInside(target.places, *from_.local, path, options.from);
  };
  RETURN_IF_ERROR(refuse_inside(from_.path));
  backup::SourceOptions content = options.content;
  content.keys_read_first = target.places.host.kind->keys_read_first;
  auto opened = backup::OpenSource(*from_.files, from_.path, options.from, content);
  if (opened ? opened->base.copy != nullptr : opened.error().code == "no-backup")
    RETURN_IF_ERROR(refuse_inside(JoinPath(from_.path, "member")));
  ASSIGN_OR_RETURN(source_, std::move(opened));
  // In a store, another snapshot may take the place of one that cannot be unpacked.
  if (!source_.store) RETURN_IF_ERROR(backup::OpenPlainBase(source_));
  // A second plan does not inspect a snapshot again that was sound.
  if (old != nullptr && source_.base_path != sound_snapshot_) {
    ASSIGN_OR_RETURN(source_, backup::FindSoundSource(*target.data, *old, source_));
    if (source_.damage.evidence.empty()) sound_snapshot_ = source_.base_path;
  }
  if (from_.elsewhere)
    std::ranges::copy(from_.elsewhere->notes(), std::back_inserter(source_.notes));
  return {};
}

// That takes a pass over the backup, so it is done once, and only if there is a copy to lose.
void FromElsewhere::ReadBackupKeys(const Request& request, const datadir::Target& target,
                                   const etcd::Findings* old) {
  backup::Moment& moment = source_.moment;
  if (moment.at == compared_.at && moment.revision == compared_.revision)
    moment.keys = compared_.keys;
  const bool has_own_keys = old != nullptr && (old->backend || old->log);
  const bool may_have_other_disks =
      request.disk && request.disk->compares_attached.value_or(host::IsAppliance());
  if (!moment.keys && (request.reads_keys || has_own_keys || may_have_other_disks ||
                       observe::MayHaveOtherCopies(target))) {
    moment.keys = backup::ReadKeys(source_);
  }
  compared_ = moment;
}

// Completes the name and peer URL that neither the old data nor the node has. A pod keeps both for
// good, unlike a machine that was replaced, so only a pod's backup is asked. Fails with `nameless`.
Status FromElsewhere::NameFromBackup(const datadir::Target& target, Error nameless,
                                     etcd::PlanOptions& member) const {
  const MemberClues clues = GatherClues(target, member);
  if (clues.pod.empty() && !backup::FindObjectName(LastName(source_.base_path))) {
    return Fail(std::move(nameless));
  }
  const MemberList members = MembersOfBackup(source_);
  RETURN_IF_ERROR(source_.files->WasRead());
  const auto own = FindOwnMember(members, clues);
  if (own && member.name.empty()) member.name = own->name;
  if (own && member.peer_urls.empty()) member.peer_urls = own->peer_urls;
  if (own && !member.name.empty() && !member.peer_urls.empty()) return {};
  nameless.hint =
      members.empty()
          ? Offer("specify this member's name and peer URL[ with <--name> and <--peer-url>]")
          : Offer(
                "specify which member this is[ with <--name>, and <--peer-url> for a "
                "new one]; the backup lists {}",
                causes::NamesOf(members));
  return Fail(std::move(nameless));
}

// The new member is built beside the old one, which goes only when the new one is proven.
Status FromElsewhere::CheckRoom(Place& place) {
  const datadir::Target& target = place.target();
  const std::uint64_t needed = restore_.bytes + kSmallestPage * 16;
  RETURN_IF_ERROR(place.MakeRoom({needed, {.last_segment = false, .spare_segment = false}}));
  from_.cache->KeepOnly(source_.base.path);
  // A database that was unpacked on this file system becomes the member's.
  struct stat file{};
  struct stat directory{};
  if (const auto unpacked = backup::OpenIfLinkable(source_, restore_);
      unpacked && ::fstat(unpacked->descriptor(), &file) == 0 &&
      ::stat(target.name.c_str(), &directory) == 0 && file.st_dev == directory.st_dev) {
    restore_.bytes_in_place = unpacked->size();
  }
  ASSIGN_OR_RETURN(std::uint64_t free, target.data->FreeSpaceAt("member"));
  free += restore_.bytes_in_place;
  if (needed <= free) return {};
  const etcd::PlanOptions& member = restore_.options;
  return Fail(
      ErrorKind::kRefused, "no-space",
      fmt::format("not enough free space to restore {}: up to {} needed, {} free, {} missing; "
                  "nothing was changed",
                  source_.label, FormatSize(needed), FormatSize(free), FormatSize(needed - free)),
      Offer("free up enough space[, or restore into a directory on another disk: <--data-dir> "
            "DIRECTORY <--name> {}{}]",
            ShellWord(member.name), FormatOptions("--peer-url", member.peer_urls)));
}

std::string FromElsewhere::PlanText() const {
  const bool keeps_old = std::ranges::any_of(restore_.plan.edits, [](const edit::Edit& edit) {
    return std::holds_alternative<edit::Exchange>(edit);
  });
  return fmt::format(
      "the restore from {}{} reads {}{} and writes at most {}; {}", source_.label,
      from_.is_on_volume ? " on the volume" : "", FormatSize(source_.stored_bytes()),
      source_.deltas.empty()
          ? ""
          : fmt::format(" ({})",
                        Plural(source_.deltas.size(), "# delta snapshot", "# delta snapshots")),
      FormatSize(restore_.bytes),
      keeps_old ? "the old member directory is kept" : "there is no old member directory");
}

Result<std::string> FromElsewhere::Plan(const Context& context, Place& place, Planned& result) {
  const datadir::Target& target = place.target();
  std::optional<etcd::Plan> finish;
  RETURN_IF_ERROR(datadir::RefuseUnfinished(target, &finish));
  const auto& findings = result.findings;
  const etcd::Findings* const old = findings.get();
  RETURN_IF_ERROR(OpenSource(context.request, target, old));
  if (target.places.log != nullptr) {
    // Two directories cannot change places in one step.
    const std::string inside = ShellWord(fmt::format(
        "{}/{}", target.volume == nullptr ? target.name : "/" + target.node->layout.data_directory,
        etcd::kLogDirectory));
    return Fail(ErrorKind::kRefused, "log-elsewhere",
                fmt::format("cannot restore a backup: the WAL is outside the data directory, in {}",
                            target.places.log_path),
                Offer("copy the WAL into the data directory: {}; then remove --wal-dir from etcd's "
                      "configuration and run this command again",
                      AsCommand(fmt::format("mkdir -p {0} && cp -a {1}/. {0}/", inside,
                                            ShellWord(target.places.log_path)))));
  }
  ReadBackupKeys(context.request, target, old);
  etcd::PlanOptions member = context.request.change.options;
  TakeFromNode(target, member);
  const auto first = finish ? finish->edits : edit::EditList();
  ASSIGN_OR_RETURN(const auto finished, edit::MakeOverlay(*target.data, first));
  const ChangeRequest& change = context.request.change;
  const auto make_plan = [&]() -> Status {
    member.bump_basis = *bump_basis_;
    ASSIGN_OR_RETURN(restore_, backup::PlanRestoreFrom(*finished, old, source_, member,
                                                       datadir::EtcdForRestore(target)));
    restore_.plan.edits.insert(restore_.plan.edits.begin(), first.begin(), first.end());
    if (restore_.plan.database.compaction)
      member.live_records = restore_.plan.database.compaction->live;
    restore_.plan.fingerprint = edit::Fingerprint(restore_.plan.edits);
    return {};
  };
  if (!bump_basis_) bump_basis_ = FindBumpBasis(target, source_.moment.at);
  Status made = make_plan();
  const bool is_nameless =
      !made && (made.error().code == "no-name" || made.error().code == "no-peer-url");
  if (is_nameless) {
    RETURN_IF_ERROR(NameFromBackup(target, std::move(made).error(), member));
    made = make_plan();
  }
  RETURN_IF_ERROR(made);
  // What was confirmed was done already: nothing else gives a member these IDs.
  const bool is_done = !change.confirmed_plan.empty() && findings && findings->log &&
                       findings->log->metadata.cluster_id == restore_.plan.cluster.id;
  if (!change.confirmed_plan.empty() && !is_done &&
      restore_.options.bump() != change.options.bump()) {
    RETURN_IF_ERROR(RewindToApproval(*bump_basis_, [&]() -> Result<bool> {
      RETURN_IF_ERROR(make_plan());
      etcd::Plan prepared = restore_.plan;
      RETURN_IF_ERROR(PrepareForNode(target, prepared));
      return CheckConfirmed(change, prepared).has_value();
    }));
  }
  if (context.request.change.same_past && (restore_.is_other_past || restore_.loses_keys)) {
    return Fail(
        ErrorKind::kRefused, "another-past",
        fmt::format("refusing to restore {}: the backup has higher revisions, but is not known to "
                    "continue this member's history. It would lose {}",
                    source_.label, etcd::ListLost(restore_.plan.facts).front().WithoutOptions()),
        Offer("use a backup from this member's history[, or run `apply --from` to discard the "
              "member's data]"));
  }
  result.backup = source_.moment;
  result.may_lack_certificates = MayLackCertificates(target, restore_);
  if (target.volume == nullptr && source_.base_path.ends_with("gz")) {
    std::error_code error;  // The path stays empty if the operator has named a disk.
    result.archive = std::filesystem::canonical(source_.moment.file, error);
  }
  if (old != nullptr && result.ways_out.empty() &&
      (context.request.command == Command::kPlan || !restore_.plan.facts.loss.none())) {
    ASSIGN_OR_RETURN(result.ways_out, FindWaysBeside(target, *old, source_, restore_));
  }
  etcd::Plan& plan = restore_.plan;
  if (is_done) {
    plan.edits.clear();
    result.plan = plan;
    return std::string(
        "nothing to do: this backup has already been restored with this cluster token");
  }
  WarnAboutClock(target, source_.moment.at, plan);
  if (is_nameless) {
    plan.warnings.push_back(
        Offer("the member is restored as {} at {}, as the backup lists it[; <--name> and "
              "<--peer-url> change that]",
              Printable(member.name), Printable(member.peer_urls.front(), 200)));
  }
  if (!unreadable_.empty()) {
    plan.warnings.emplace_back(fmt::format(
        "the old data cannot be read, and may be newer than the backup ({}). It is kept; if the "
        "error may pass, try a rescue again first",
        unreadable_));
  }
  RETURN_IF_ERROR(PrepareForNode(target, plan));
  RETURN_IF_ERROR(CheckRoom(place));
  RETURN_IF_ERROR(CheckMemory(source_));
  etcd::PlanOptions& said = result.options = context.request.change.options;
  said.bump_revision = restore_.options.bump_revision;
  said.mark_compacted = restore_.options.mark_compacted;
  said.token = plan.cluster.token;
  RETURN_IF_ERROR(CheckConfirmed(context.request.change, plan));
  result.plan = plan;
  return PlanText();
}

// A backup of this member's cluster says who else was in it; before etcd 3.5 without their names.
std::vector<raftlog::Member> OthersIn(const etcd::Findings& restored, const etcd::Plan& plan) {
  auto others = restored.backend ? restored.backend->members : std::vector<raftlog::Member>();
  const std::size_t self = std::erase_if(others, [&](const auto& member) {
    return procedures::IsSame(member, plan.cluster.survivor);
  });
  const bool known = self == 1 && !compat::Contains(others, "", &raftlog::Member::name);
  return known ? others : std::vector<raftlog::Member>();
}

void FromElsewhere::TakeRestored(const datadir::Target& target, const etcd::Findings& restored,
                                 const std::string& node, Rehearsed& result) const {
  result.restored = restored;
  result.restored->node = restore_.node;
  backup::ExplainRestored(*result.restored, restore_, *result.plan);
  if (result.plan->cluster.removed.empty())
    result.plan->cluster.removed = OthersIn(restored, *result.plan);
  result.plan->facts.risk.AddListedMembers(result.plan->cluster.removed);
  result.origin = OriginOf(node);
  if (const std::string other = report::OtherOrigin(result.origin, *target.places.host.kind);
      !other.empty()) {
    result.plan->warnings.push_back(other);
  }
  const etcd::Warning strangers(StrangersWarning(result, target.node),
                                etcd::Warning::Subject::kForeignBackup);
  if (strangers.empty() || compat::Contains(result.plan->warnings, strangers)) return;
  result.plan->warnings.push_back(strangers);
  result.lasting_warnings.push_back(strangers);
}

// Reads all of the source and proves it.
Result<std::string> FromElsewhere::Rehearse(const Context& context, const Place& place,
                                            Rehearsed& result) {
  const datadir::Target& target = place.target();
  ASSIGN_OR_RETURN(const auto verified,
                   backup::Verify(source_, TellOf(Stage::kRehearse, context.observer)));
  RETURN_IF_ERROR(backup::RehearseMember(*target.data, *verified.source, restore_));
  result.backup->revision = result.plan->state.revision = verified.revision;
  std::ranges::copy(verified.notes, std::back_inserter(result.plan->warnings));
  if (const backup::Source& used = *verified.source; used.store && !used.in_store) {
    const std::size_t count = backup::Fulls(*used.store).size();
    const bool is_newest =
        count > 1 && used.skipped.empty() && used.avoided.empty() && !used.options.to_revision;
    result.chosen_snapshot = (used.base.copy ? "data directory " : "") +
                             Printable(used.base_path, 200) +
                             (is_newest ? fmt::format(" (latest of {})", count) : "");
  }
  // apply prints this with its result, right before the steps.
  if (!verified.base.encryption.empty() && context.request.command != Command::kApply)
    result.plan->warnings.emplace_back(backup::DescribeEncryption(verified.base.encryption));
  if (!restore_.carries_log) {
    etcd::Plan& plan = *result.plan;
    if (!verified.detached_keys.empty())
      plan.warnings.emplace_back(backup::DescribeDetachedKeys(verified));
    plan.database.revision_after = verified.revision + restore_.options.bump();
    if (plan.database.compaction) plan.database.compaction->revision = plan.database.revision_after;
  }
  TakeRestored(target, verified.restored, verified.node, result);
  if (const auto& copy = source_.base.copy) {
    return fmt::format(
        "the copy {}: {} in its WAL, revision {}",
        copy->is_repaired() ? "is corrupt, and was repaired in memory" : "is intact",
        Plural(restore_.plan.wal.carried_entries, "# newer entry", "# newer entries"),
        verified.revision);
  }
  return fmt::format(
      "the backup is intact: {}, {}, revision {}",
      verified.base.verdict == backup::Verdict::kTrailerMatches ? "checksum verified"
                                                                : "checksum not verified",
      Plural(verified.events, "# newer change", "# newer changes"), verified.revision);
}

// The locks that are held on the old files move with them.
Result<std::string> FromElsewhere::Apply(const Context& context, const Place& place,
                                         Applied& result) {
  const datadir::Target& target = place.target();
  backup::RestoreBuilder builder(source_, restore_, TellOf(Stage::kApply, context.observer));
  LockedBuild locked(builder, *target.places.directory, "snap/db", new_database_lock_);
  auto applied = edit::Apply(*target.data, *target.journal.files, target.journal.directory,
                             restore_.plan.edits, "restore from a backup", &locked,
                             place.CheckAfterLastEdit());
  from_.cache->recent.clear();  // An unpacked database may now be the member's, and has changed.
  result.built = builder.built();
  result.built->promised = {};
  if (!applied) return Fail(std::move(applied).error());
  const backup::Built& built = builder.built();
  applied->data_bytes = built.copied_bytes + built.delta_bytes;
  result.applied = *applied;
  etcd::Plan& plan = *result.plan;
  plan.state = built.promised;
  result.backup = built.moment;
  result.backup->revision = plan.state.revision;
  plan.database.revision_after = plan.state.revision + restore_.options.bump();
  if (built.compaction) {
    plan.database.compaction = built.compaction;
    NoteQuota(target, plan);
  }
  for (const std::string& note : built.notes) {
    if (!compat::Contains(plan.warnings, Prose(note))) plan.warnings.emplace_back(note);
  }
  TakeRestored(target, built.restored, built.node, result);
  return fmt::format(
      "restored revision {}: copied {}{}, then replayed {} from delta snapshots after revision {}; "
      "{}",
      built.revision, FormatSize(built.copied_bytes),
      built.digest_matches ? ", checksum verified" : "",
      Plural(built.applied, "# change", "# changes"), built.base_revision,
      ApplyText(*applied, target));
}

}  // namespace

std::unique_ptr<Change> FromBackup() { return std::make_unique<FromElsewhere>(); }

}  // namespace rescue::session
