#include "rescue/etcd/backup/backups_json.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/live/local/this_node.h"
#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

Status ShowStatus(bool check, const ReadableFile& file, Found& found) {
  etcd::SnapshotStatusOptions wanted;
  wanted.check = check;
  etcd::SnapshotStatus status;
  const Status read = etcd::ReadSnapshotStatus(file, wanted, status);
  // Nothing else is known of a file that cannot be opened as a backend.
  if (read || read.error().code == "backend-damaged") found.Take(status);
  const auto verdict = read ? backup::VerdictOf(status.stored_digest, status.digest)
                            : backup::VerdictOf(read.error());
  found.document["verdict"] = backup::Name(verdict);
  const bool is_unchecked = verdict == backup::Verdict::kNoTrailer && !status.check;
  report::Row(found.lines, "verdict", "{}",
              is_unchecked ? "not checked" : backup::Describe(verdict));
  RETURN_IF_ERROR(read);
  if (verdict == backup::Verdict::kTrailerZero) {
    return Fail(ErrorKind::kDataDamaged, "snapshot-hash-zero",
                "cannot verify the snapshot: its stored SHA-256 checksum is all zeros",
                "download or copy the file again, or use another snapshot");
  }
  if (verdict != backup::Verdict::kTrailerDiffers) return {};
  return Fail(ErrorKind::kDataDamaged, "snapshot-hash-mismatch",
              "the snapshot is corrupt: its content does not match its stored SHA-256 checksum",
              "download or copy the file again, or use another snapshot");
}

Status ShowDelta(const std::string& path, const backup::ObjectName& name, Found& found) {
  backup::SurveyedObject object;
  const auto read = [&]() -> Status {
    session::BackupOptions options;
    options.from = path;
    ASSIGN_OR_RETURN(const auto place, session::OpenBackups::Open(options, live::ThisNode()));
    ASSIGN_OR_RETURN(const FileStatus status, place.files().Stat(place.path()));
    object.object = {place.path(), name, status.size, 0};
    object.read = true;
    return backup::ForEachEvent(place.files(), object.object, [&](const auto& event) -> Status {
      ++object.events;
      if (event.tombstone) ++object.deletions;
      return {};
    });
  };
  Status status = read();
  object.object.path = path;
  if (!status) object.problem = status.error();
  found.document = backup::ToJson(object);
  found.lines = {fmt::format("{:<12} revisions {} to {}, created {}", "delta", name.start,
                             name.last, backup::TimeText(name.created)),
                 fmt::format("{:<12} {}, including {}", "events", object.events,
                             Plural(object.deletions, "# deletion", "# deletions")),
                 fmt::format("{:<12} {}", "verdict",
                             status ? "intact: the SHA-256 checksum matches" : "CORRUPT")};
  return status;
}

struct StatusCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    places.Add(command, session::Option::kReading);
  }
  int Run(const Typed&) const {
    const std::string path = OnlyFile(places);
    const auto name = backup::ParseObjectName(LastName(path));
    if (name && name->kind == backup::ObjectKind::kDelta) {
      return ShowFound(places, "status", /*has_written=*/false,
                       [&](Looking&, Found& found) { return ShowDelta(path, *name, found); });
    }
    return LookAtBackend(places, "status", [&](const auto& file, Found& found) {
      return ShowStatus(!places.request.quick, file, found);
    });
  }
};

}  // namespace

const Command kStatusCommand = {
    .name = "status",
    .help = "show the hash, revision, key count and size of a snapshot or database",
    .examples = R"(
  etcd-rescue status snapshot.db
  etcd-rescue status Full-00000000-00081234-1795252080.gz
  etcd-rescue status /var/lib/etcd --json
Checks every page, then prints the same figures as `etcdutl snapshot status`. For a delta snapshot,
it prints the revisions and the number of events.)",
    .declare = Own<StatusCommand>};

}  // namespace rescue::cli
