#include "rescue/live/undelete/other_source.h"

#include <filesystem>
#include <ranges>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/backup/survey.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/datadir/set_aside.h"

namespace rescue::undelete {
namespace {

// Returns nullopt unless `path` is a data directory or a member directory on this machine.
std::optional<datadir::SetAside> LocateMember(const std::string& path,
                                              const datadir::Target* target) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (const fs::path& member : {fs::path(path) / "member", fs::path(path)}) {
    const bool has_wal = fs::is_directory(member / "wal", error);
    if (!has_wal && !fs::is_regular_file(member / "snap/db", error)) continue;
    datadir::SetAside found{.path = fs::canonical(member, error).string(),
                            .wal_path = fs::canonical(member / "wal", error).string()};
    if (has_wal || target == nullptr) return found;
    for (const datadir::KeptData& kept : datadir::FindKeptData(*target)) {
      if (fs::equivalent(kept.path + "/member", member, error) &&
          fs::is_directory(kept.wal_path, error)) {
        found.wal_path = kept.wal_path;
      }
    }
    return found;
  }
  return std::nullopt;
}

std::string_view DescribeDamage(const etcd::Findings& findings) {
  if (!findings.backend) return "its database is missing or corrupt";
  if (!findings.recovery.is_lossless()) return "its database is corrupt";
  if (!findings.log) return "its WAL is missing or unreadable";
  if (etcd::LogIsForeign(findings)) return "its WAL does not match its database";
  return etcd::WalHasLostWrites(findings) ? "its WAL is corrupt or incomplete" : "";
}

void AddGap(std::string_view subject, std::string_view reason, DivergedCopy& copy) {
  if (reason.empty()) return;
  copy.gaps.push_back(fmt::format("keys of {} may be missing or outdated, because {}",
                                  Printable(subject, 400), reason));
}

// Values are looked up by their revisions, which name other writes in a diverged history.
Status CheckStoredSnapshot(const KeyStates& cluster, const ReadableFile& snapshot,
                           std::string_view name) {
  const auto view = ViewOfSnapshot(snapshot);
  const auto states = KeyStates::Read(*view, etcd::kBackendPath, /*has_wal=*/false);
  if (!states || !etcd::MatchKeys(states->keys(), cluster.keys()).forked) return {};
  return Fail(ErrorKind::kUsage, "other-past",
              fmt::format("cannot use {}: the backup is from another cluster, or from a history "
                          "that was discarded by an earlier restore",
                          Printable(name, 400)),
              "to compare that snapshot with this cluster, pass the file itself to --from");
}

}  // namespace

Status OtherSource::Open(const session::BackupOptions& options, bool is_diverged,
                         const datadir::Target* target, DataSource& cluster,
                         std::shared_ptr<backup::UnpackCache> unpacked) {
  if (options.from.empty()) return {};
  if (const auto member = LocateMember(options.from, target)) {
    std::error_code error;
    if (target != nullptr && target->volume == nullptr &&
        std::filesystem::equivalent(datadir::RealPathOf(*target) + "/member", member->path,
                                    error)) {
      return Fail(ErrorKind::kUsage, "inside-member",
                  fmt::format("cannot compare {} with itself", Printable(options.from, 400)),
                  "name the data of a member that was kept with --data-dir");
    }
    // The paths are on this machine, even if the target is a disk.
    ASSIGN_OR_RETURN(files_, datadir::OpenSetAside(datadir::Target(), *member));
    RETURN_IF_ERROR(CompareDirectory(*files_, options.from, cluster));
  } else {
    ASSIGN_OR_RETURN(auto backups,
                     session::OpenBackups::Open(options, live::ThisNode(), std::move(unpacked)));
    if (backups_.emplace(std::move(backups)).is_file()) {
      RETURN_IF_ERROR(CompareSnapshot(is_diverged, cluster));
    }
  }
  if (diverged_) {
    cluster.diverged = &*diverged_;
  } else if (is_diverged) {
    return Fail(ErrorKind::kUsage, "not-found",
                fmt::format("cannot compare with {}: it is not a snapshot file or a data directory",
                            Printable(options.from, 400)),
                "pass one snapshot file to --from, or omit --diverged");
  } else {
    cluster.visit_backups = [this, &cluster](const BackupVisitor& visitor) {
      return snapshot_ ? visitor.snapshot(*snapshot_) : VisitStore(cluster, visitor);
    };
  }
  return {};
}

Status OtherSource::Close() {
  snapshot_.reset();
  return backups_ ? backups_->Close() : Status();
}

Status OtherSource::Compare(const std::string& label, KeyStates copy, const DataSource& cluster) {
  ASSIGN_OR_RETURN(auto own, KeyStates::Read(cluster.data, etcd::kBackendPath, cluster.has_wal));
  diverged_ = DivergedCopy{label, std::move(copy), std::move(own)};
  AddGap(label, diverged_->copy.gap(), *diverged_);
  AddGap("this member", diverged_->cluster.gap(), *diverged_);
  return {};
}

Status OtherSource::CompareDirectory(const FileView& files, const std::string& label,
                                     const DataSource& cluster) {
  ASSIGN_OR_RETURN(const etcd::Findings findings, etcd::Inspect(files));
  ASSIGN_OR_RETURN(repaired_, edit::MakeOverlay(files, findings.amends));
  auto copy = KeyStates::Read(*repaired_, findings.backend ? findings.backend_path : "",
                              findings.log.has_value());
  if (!copy) return Fail(std::move(copy.error().Within("cannot read " + Printable(label, 400))));
  RETURN_IF_ERROR(Compare(label, *std::move(copy), cluster));
  if (diverged_->copy.gap().empty() || !findings.backend)
    AddGap(label, DescribeDamage(findings), *diverged_);
  return {};
}

Status OtherSource::CompareSnapshot(bool is_diverged, const DataSource& cluster) {
  ASSIGN_OR_RETURN(const auto full,
                   backup::FindFull(backups_->files(), backups_->path(), backups_->label()));
  if (full.copy) {
    copy_ = full.copy;
    return CompareDirectory(*copy_->views.front(), backups_->label(), cluster);
  }
  ASSIGN_OR_RETURN(snapshot_, full.Open(backups_->files()));
  files_ = ViewOfSnapshot(*snapshot_);
  auto copy = KeyStates::Read(*files_, etcd::kBackendPath, /*has_wal=*/false);
  Status compared = copy ? Compare(backups_->label(), *std::move(copy), cluster)
                         : Status(Fail(std::move(copy).error()));
  if (is_diverged) return compared;
  // Single pages of a corrupt database can still supply values.
  if (!compared) return compared.error().kind == ErrorKind::kDataDamaged ? Status() : compared;
  const KeyStates& theirs = diverged_->copy;
  const KeyStates& ours = diverged_->cluster;
  if (theirs.position() > ours.position() || etcd::MatchKeys(theirs.keys(), ours.keys()).forked)
    return {};
  const auto note_key = [&](etcd::KeyVersions in_copy, etcd::KeyVersions in_cluster) {
    if (in_cluster.empty() && in_copy[0].is_live() && !in_copy[0].is_heartbeat)
      has_unexplained_keys_ = true;
  };
  etcd::ForEachKeyOfBoth(theirs.keys().index, ours.keys().index, note_key);
  diverged_.reset();
  return {};
}

Status OtherSource::VisitStore(const DataSource& cluster, const BackupVisitor& visitor) const {
  const FileView& files = backups_->files();
  ASSIGN_OR_RETURN(auto catalogue, backup::ListStore(files, backups_->path(), backups_->label()));
  ASSIGN_OR_RETURN(const auto store, backup::OnlyStore(std::move(catalogue)));
  const auto own = KeyStates::Read(cluster.data, etcd::kBackendPath, cluster.has_wal);
  for (const backup::StoreObject& object : store.objects | std::views::reverse) {
    if (visitor.is_done()) break;
    if (object.name.kind == backup::ObjectKind::kFull) {
      ASSIGN_OR_RETURN(const auto snapshot, backup::OpenFull(files, object.path));
      if (own) RETURN_IF_ERROR(CheckStoredSnapshot(*own, *snapshot, object.path));
      RETURN_IF_ERROR(visitor.snapshot(*snapshot));
      continue;
    }
    RETURN_IF_ERROR(backup::ForEachEvent(files, object, [&](const backup::Event& event) {
      if (!event.tombstone) visitor.put(event.key, event.main, AsBytes(event.value));
      return Status();
    }));
  }
  return {};
}

}  // namespace rescue::undelete
