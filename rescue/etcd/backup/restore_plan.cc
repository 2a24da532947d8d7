// The plan of a restore from a backup; the building is in restore_builder.cc.

#include <nlohmann/json.hpp>

#include "rescue/etcd/backup/compacted_restore.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/backup/restore_loss.h"
#include "rescue/etcd/backup/wal_reach.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/new_member.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/plan/strategies.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kMember = "member";
constexpr std::string_view kAside = "member.before-restore";
// A short text in the restored member: what it was restored from. It also tells the two members
// apart while they change places.
constexpr std::string_view kMarker = etcd::kRestoreMarker;

// Whose name and URLs the restored member gets.
Status CompleteMember(const etcd::Findings* old, const etcd::NodeEtcd& node,
                      etcd::PlanOptions& options, etcd::Plan& plan) {
  if (old != nullptr && old->backend) {
    if (const auto identity = etcd::Identify(*old, options.name)) {
      if (options.name.empty()) options.name = identity->self.name;
      if (options.peer_urls.empty()) options.peer_urls = identity->self.peer_urls;
      plan.cluster.former_id = identity->cluster_id;
      plan.cluster.former_member_id = identity->self.id;
      plan.cluster.removed = identity->others;
    }
  }
  if (options.name.empty()) options.name = node.name;
  if (options.peer_urls.empty()) options.peer_urls = node.peer_urls;
  if (options.name.empty()) {
    return Fail(
        ErrorKind::kUsage, "no-name",
        "plan restore: cannot determine the member's name from the data directory",
        Offer("specify this member's name and peer URL[; with kubeadm, use <--name> $(hostname) "
              "<--peer-url> https://ADDRESS:2380, where ADDRESS is this node's address]"));
  }
  if (options.peer_urls.empty()) {
    return Fail(ErrorKind::kUsage, "no-peer-url",
                "plan restore: cannot determine the member's peer URL from the data directory",
                Offer("[specify <--peer-url> (the value of etcd's --initial-advertise-peer-urls on "
                      "this node)]"));
  }
  ASSIGN_OR_RETURN(options.peer_urls, etcd::CheckPeerUrls(options.peer_urls));
  return {};
}

// etcd cannot open files that only root may use. Kubernetes leaves root as the owner of a volume, and
// gives it to the pod's fsGroup.
void MakeUsable(const Attributes& data_directory, const etcd::NodeEtcd& node, Attributes& created) {
  constexpr std::uint32_t kGroupMayWrite = 020;
  if (created.uid != 0) return;
  if (node.owner) {
    created.uid = node.owner->uid;
    created.gid = node.owner->gid;
  } else if (data_directory.gid != 0 && (data_directory.mode & kGroupMayWrite) != 0) {
    created.gid = data_directory.gid;
    created.mode |= (created.mode & 0700) >> 3;
  }
}

std::string Recipe(const Source& source, const RestorePlan& restore) {
  const etcd::PlanOptions& options = restore.options;
  nlohmann::json recipe = {{"base", source.base_path},
                           {"size", source.base_size},
                           {"from", source.label},
                           {"name", options.name},
                           {"peer-urls", options.peer_urls},
                           {"token", options.token},
                           {"bump-revision", options.bump()},
                           {"mark-compacted", options.mark_compacted},
                           {"clear-alarms", options.clear_alarms},
                           {"accept-hash-mismatch", source.options.accept_hash_mismatch}};
  if (options.compact) recipe["compact"] = true;
  if (source.options.to_revision) recipe["to-revision"] = *source.options.to_revision;
  if (const auto& copy = source.base.copy)
    recipe["copy"] = {source.base.path, copy->findings.LastIndex()};
  if (restore.carries_log) recipe["log-through"] = restore.plan.wal.commit_after;
  for (const StoreObject& delta : source.deltas) {
    recipe["deltas"].push_back({delta.path, delta.size});
  }
  return recipe.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
}

Result<edit::EditList> MakeEdits(const FileView& data, const Source& source, bool keeps_old,
                                 const Attributes& directory, const RestorePlan& restore) {
  const std::string fresh(kFreshMember);
  RETURN_IF_ERROR(etcd::NeedFree(data, fresh));
  edit::EditList edits;
  edits.push_back(edit::BuildDirectory{fresh, Recipe(source, restore), restore.bytes, directory});
  ASSIGN_OR_RETURN(const std::string marker,
                   etcd::FreeName(data, {keeps_old ? kMember : fresh}, kMarker));
  const std::string text =
      fmt::format("restored from {}{}\n", source.label,
                  source.target == 0 ? std::string() : fmt::format(", revision {}", source.target));
  Attributes plain = restore.file;
  plain.mode = 0600;
  edits.push_back(edit::CreateFile{JoinPath(fresh, marker), ToBytes(AsBytes(text)), plain});
  if (!keeps_old) {
    edits.push_back(edit::Rename{fresh, std::string(kMember)});
    return edits;
  }
  ASSIGN_OR_RETURN(const std::string aside, etcd::FreeName(data, {""}, kAside));
  edits.push_back(edit::Exchange{std::string(kMember), fresh, marker});
  edits.push_back(edit::Rename{fresh, aside});
  return edits;
}

// Returns the last revision that an object of etcd-backup-restore names, in the store or next to the
// single snapshot that is restored. Returns 0 for other backups.
std::uint64_t EndOfSidecarStore(const Source& source) {
  std::uint64_t end = 0;
  if (source.store) {
    for (const StoreObject& object : source.store->objects) {
      if (!object.is_loose) end = std::max(end, object.name.last);
    }
  } else if (ParseObjectName(LastName(source.base_path))) {
    const auto entries = source.beside->List(ParentPath(source.base_path));
    for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
      if (const auto name = ParseObjectName(entry.name)) end = std::max(end, name->last);
    }
  }
  return end < etcd::kRevisionLimit ? end : 0;
}

// A WAL that is replayed takes the place of the delta snapshots, so it must have all their writes.
Result<bool> MayReplaceDeltas(const FileView& both, const etcd::Findings& findings,
                              const Source& source, bool is_wal_behind, RestorePlan& restore) {
  if (source.deltas.empty()) return true;
  etcd::CarryOptions options;
  options.commit = restore.options.commit;
  const etcd::CarriedTail tail = etcd::FindTail(findings, options);
  ASSIGN_OR_RETURN(const WalReach reach, MeasureWalReach(both, findings, tail.through, source));
  restore.unmatched_writes = findings.tail.WritesAfter(reach.index);
  // A WAL that was cut off may end with a failed attempt at the store's last write.
  const bool is_cut_there = (is_wal_behind || !tail.loss.none()) &&
                            restore.unmatched_writes == findings.tail.WritesAfter(tail.through);
  if (reach.revision >= source.target && !is_cut_there) return true;
  restore.plan.warnings.emplace_back(
      fmt::format("this member's WAL is not replayed, because it may lack writes of the delta "
                  "snapshots, which reach revision {}",
                  source.target));
  return false;
}

// Plans with the member's WAL after the backup if that works, and otherwise says why not. `both`
// shows the two as one member, and `findings` describe that.
Status CarryLog(const FileView& both, const etcd::Findings& findings, const Source& source,
                bool is_wal_behind, RestorePlan& restore) {
  const std::string reason =
      findings.backend_error ? findings.backend_error->message : etcd::WhyNotCarried(findings);
  if (!reason.empty()) {
    restore.plan.AddNote("this member's WAL cannot be replayed on top of the restored database: " +
                         reason);
    return {};
  }
  ASSIGN_OR_RETURN(const bool may_replace,
                   MayReplaceDeltas(both, findings, source, is_wal_behind, restore));
  if (!may_replace) return {};
  // Clients have seen the revisions that only the corrupt database or the store has.
  const std::uint64_t end = source.store ? 0 : EndOfSidecarStore(source);
  const bool is_store_ahead = findings.backend->revision() + findings.tail.may_write < end;
  if ((is_wal_behind || is_store_ahead) && !restore.options.bump_revision) {
    restore.options.mark_compacted = true;
  }
  ASSIGN_OR_RETURN(const bool names_bumped, etcd::WasRaisedSince(both, findings));
  restore.options.wal_spans_bumps = names_bumped || etcd::FindUnappliedRescue(findings) != 0;
  ASSIGN_OR_RETURN(auto member, etcd::PlanNewMember(both, findings, restore.options));
  RETURN_IF_ERROR(etcd::CountLoss(both, findings, member.plan));
  restore.plan = std::move(member.plan);
  restore.carries_log = true;
  etcd::PromiseState(findings, restore.plan);
  restore.plan.AddNote(
      "this member's database is corrupt or missing, so it is replaced, and its WAL is replayed on "
      "top of the restored database");
  restore.options.bump_revision =
      restore.plan.database.revision_after - restore.plan.database.revision_before;
  restore.options.mark_compacted = restore.plan.database.lists_again && restore.options.bump() > 0;
  restore.options.name = restore.plan.cluster.survivor.name;
  restore.options.peer_urls = restore.plan.cluster.survivor.peer_urls;
  restore.bytes += member.tail_bytes + etcd::kMostFrame * restore.plan.wal.carried_entries;
  return {};
}

// Clients of the old cluster must not see a revision again that they know with another content. And
// at its next start, etcd-backup-restore deletes a data directory whose revision is below the end of
// its store, and restores the latest state.
void ChooseBump(const Source& source, RestorePlan& restore) {
  etcd::PlanOptions& options = restore.options;
  const std::uint64_t end = EndOfSidecarStore(source);
  // What is wrong with a backup is reported when all of it is read.
  const bool needs_revision = end != 0 || !options.bump_revision;
  const std::uint64_t revision = needs_revision ? RevisionOf(source).value_or(end) : 0;
  if (revision < end && (source.options.to_revision || !source.store))
    restore.plan.facts.store_end = end;
  if (!options.bump_revision) {
    options.bump_revision = etcd::ChooseRevisionBump(revision, options.bump_basis);
    options.mark_compacted = true;
  }
  if (revision < end && options.bump() < end - revision) {
    restore.plan.AddLastingWarning(
        Offer("the store ends at revision {}, above the restored one, so etcd-backup-restore would "
              "delete this data at its next start and restore the latest state[; omit "
              "<--bump-revision> to prevent that]",
              end));
  }
  if (options.bump() > 0) return;
  restore.plan.warnings.push_back(
      Offer("the restore moves the revision backwards, so clients that watched the old cluster "
            "would miss changes[; omit <--bump-revision> to prevent that]"));
}

// Plans a copied data directory as the restore strategy plans a survivor. The operator has chosen a
// backup, and so has accepted what it lacks.
Status AddCopy(const DataCopy& copy, RestorePlan& restore) {
  if (restore.carries_log && copy.damage.empty()) return {};
  etcd::Findings findings = copy.findings;
  findings.node = restore.node;
  restore.options.accept_cut_tail = true;
  restore.options.accepted.insert("survivor-removed");
  ASSIGN_OR_RETURN(auto member, etcd::PlanNewMember(copy.data(), findings, restore.options));
  etcd::Plan& own = member.plan;
  RETURN_IF_ERROR(etcd::CountLoss(copy.data(), findings, own));
  etcd::Plan& plan = restore.plan;
  AddLossOfCopy(own.facts, plan.facts);
  for (const etcd::Warning& warning : own.warnings) {
    if (warning.subject == etcd::Warning::Subject::kBackupMayHelp) continue;
    if (compat::Contains(plan.warnings, warning)) continue;
    plan.warnings.push_back(warning);
    if (compat::Contains(own.lasting_warnings, warning)) plan.lasting_warnings.push_back(warning);
  }
  if (restore.carries_log) return {};
  etcd::PromiseState(findings, own);
  plan.state = own.state;
  plan.wal = own.wal;
  plan.cluster.ends_downgrade = own.cluster.ends_downgrade;
  plan.database.refuses_writes = own.database.refuses_writes;
  plan.database.cleared_alarms = own.database.cleared_alarms;
  restore.bytes += member.tail_bytes + etcd::kMostFrame * plan.wal.carried_entries;
  restore.copy = std::move(findings);
  return {};
}

}  // namespace

Result<std::unique_ptr<ReadableFile>> BackendWithLog::Open(std::string_view path) const {
  if (path == etcd::kBackendPath) return backend_();
  return data_ != nullptr ? data_->Open(path) : FailErrno("open", path, ENOENT);
}

Result<FileStatus> BackendWithLog::Stat(std::string_view path) const {
  FileStatus status;
  if (path != etcd::kBackendPath) {
    if (data_ != nullptr) return data_->Stat(path);
    if (path != kMember) return FailErrno("stat", path, ENOENT);
    status.type = FileType::kDirectory;
    return status;
  }
  ASSIGN_OR_RETURN(const auto file, backend_());
  status.type = FileType::kRegular;
  status.size = file->size();
  return status;
}

Result<std::vector<DirectoryEntry>> BackendWithLog::List(std::string_view path) const {
  if (path != etcd::kSnapDirectory) {
    return data_ != nullptr ? data_->List(path) : FailErrno("list", path, ENOENT);
  }
  return std::vector<DirectoryEntry>{{LastName(etcd::kBackendPath), FileType::kRegular}};
}

void ExplainRestored(const etcd::Findings& restored, const RestorePlan& restore, etcd::Plan& plan) {
  // With the survivor's log all of it was said already, and so it was for a copy.
  if (restore.carries_log || restore.copy) return;
  plan.cluster.ends_downgrade = etcd::DowngradeIsOver(restored);
  etcd::ExplainState(restored, restore.options, plan);
}

bool NeedsBase(const etcd::Findings* old) {
  return old != nullptr && old->log && etcd::BackendIsLost(*old);
}

etcd::InspectOptions QuickInspection(const RestorePlan& restore) {
  return {.check_backend = false, .progress = {}, .recover = false, .node = restore.node};
}

Result<RestorePlan> PlanRestoreFrom(const FileView& data, const etcd::Findings* old,
                                    const Source& source, const etcd::PlanOptions& options,
                                    const etcd::NodeEtcd& node) {
  if (options.keep_ids) {
    return Fail(ErrorKind::kUsage, "not-for-strategy",
                "plan restore: a restore from a backup cannot keep the cluster and member IDs",
                Offer("[omit <--keep-ids>]"));
  }
  if (options.mark_compacted && options.bump_revision == 0U) {
    return Fail(ErrorKind::kUsage, "bad-bump",
                "marking revisions as compacted requires a revision bump",
                Offer("[set <--bump-revision> to a value above 0]"));
  }
  RestorePlan restore;
  restore.options = options;
  restore.options.strategy = etcd::Strategy::kRestore;
  restore.bytes = source.restored_bytes();
  restore.node = node;
  etcd::BumpBasis& basis = restore.options.bump_basis;
  basis.predates_rescues = true;
  basis.highest_revision = std::max(basis.highest_revision, EndOfSidecarStore(source));
  if (old != nullptr && old->backend && old->backend->latest.main < etcd::kRevisionLimit) {
    basis.highest_revision = std::max(basis.highest_revision, old->backend->latest.main);
  }
  etcd::Plan& plan = restore.plan;
  // An operator who names a revision, or whose member is intact, wants to go back.
  std::optional<etcd::Findings> joined;
  if (NeedsBase(old)) {
    const BackendWithLog both(&data, [&] { return OpenPlainBase(source); });
    ASSIGN_OR_RETURN(joined, etcd::Inspect(both, QuickInspection(restore)));
    const bool is_wal_behind = CountEntriesBeyondWal(data, *old) > 0;
    // Of two WALs that continue the database, the longer one has more writes.
    const auto& copy = source.base.copy;
    const bool is_copy_ahead = copy && copy->findings.LastIndex() > old->LastIndex() &&
                               etcd::WhyNotCarried(copy->findings).empty();
    if (!source.options.to_revision && !is_copy_ahead) {
      RETURN_IF_ERROR(CarryLog(both, *joined, source, is_wal_behind, restore));
    }
  }
  if (restore.carries_log) {
    ExplainEntriesBeyondWal(data, *old, restore);
  } else {
    // Without its own database, the member is named by the backup's member list.
    const bool is_listed = joined && !old->backend && etcd::IsMemberOfBackend(*joined);
    RETURN_IF_ERROR(CompleteMember(is_listed ? &*joined : old, node, restore.options, plan));
    plan.cluster.survivor.name = restore.options.name;
    plan.cluster.survivor.peer_urls = restore.options.peer_urls;
    plan.cluster.survivor.id =
        etcd::DeriveMemberId(plan.cluster.survivor.peer_urls, restore.options.token);
    plan.cluster.id = etcd::DeriveClusterId({plan.cluster.survivor.id});
    plan.cluster.token = restore.options.token;
    RETURN_IF_ERROR(ExplainRestoreLoss(data, old, joined ? &*joined : nullptr, source, restore));
    ChooseBump(source, restore);
    plan.database.revision_after = source.reached() + restore.options.bump();
    plan.database.lists_again =
        restore.options.bump() > 0 && (restore.options.mark_compacted || options.compact);
    plan.database.misleads_clients = !plan.database.lists_again;
  }
  AddDamageOfBackup(source, plan.facts);
  if (source.base.copy) RETURN_IF_ERROR(AddCopy(*source.base.copy, restore));
  // However the member is built, it has every write of the backup that was not dropped on request.
  if (!restore.copy || !plan.wal.drops_entries_after)
    plan.state.revision = std::max(plan.state.revision, source.reached());
  if (options.compact) RETURN_IF_ERROR(PlanCompactedRestore(source, restore));

  ASSIGN_OR_RETURN(const bool has_member, Exists(data, kMember));
  ASSIGN_OR_RETURN(Attributes directory,
                   etcd::AttributesLike(data, "", {std::string(kMember)}, "", 0700));
  ASSIGN_OR_RETURN(restore.file, etcd::AttributesLike(data, "", {std::string(etcd::kBackendPath)},
                                                      has_member ? kMember : "", 0600));
  ASSIGN_OR_RETURN(const Attributes top, etcd::AttributesLike(data, "", {""}, "", 0700));
  MakeUsable(top, node, directory);
  MakeUsable(top, node, restore.file);
  ASSIGN_OR_RETURN(plan.edits, MakeEdits(data, source, has_member, directory, restore));
  plan.fingerprint = edit::Fingerprint(plan.edits);
  plan.database.backend_pages = 1;  // a backend that has to be checked afterwards

  etcd::Kept& kept = plan.facts.kept;
  kept = {restore.carries_log ? etcd::Kept::Source::kBackupAndWal : etcd::Kept::Source::kBackup,
          source.base.copy ? source.moment.file : source.base_path, source.deltas.size()};
  if (has_member) kept.old_files = std::get<edit::Rename>(plan.edits.back()).to;
  for (const Prose& line : source.skipped) plan.AddLastingWarning(line);
  for (const std::string& note : source.notes) plan.warnings.push_back(note);
  return restore;
}

}  // namespace rescue::backup
