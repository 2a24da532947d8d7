// backups and snapshot save, which change nothing on the survivor; initialize, which may restore
// it; and status of a delta.
#include "rescue/backup/backups_json.h"
#include "rescue/backup/events.h"
#include "rescue/cli/look.h"
#include "rescue/cli/output.h"
#include "rescue/session/open_backups.h"
#include "rescue/unattended/initialize.h"

namespace rescue::cli {
namespace {

session::BackupProgress ProgressOf(session::Observer& observer) {
  return [&observer](std::uint64_t done, std::uint64_t total) {
    observer.Progress(session::Stage::kLook, done, total);
  };
}

template <typename T>
void TakeAll(const T& value, Found& found) {
  found.document = report::ToJson(value);
  found.lines = report::ToText(value);
  found.says_what_failed = true;
}

struct BackupsCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Add(command, session::Option::kBackupPlace);
    command.get_option("--from")->required();
    Group(command, "Backups");
    command.add_flag("--quick", places.request.quick, "names and sizes only: read no object");
    places.Declare(command);
  }
  int Run(const Typed&) const {
    GuardSecrets();  // of an object store
    return ShowFound(places, "backups", /*has_written=*/false,
                     [&](session::Observer& observer, auto& outcomes, Found& found) {
                       return List(observer, outcomes.front(), found);
                     });
  }

 private:
  Status List(session::Observer& observer, session::Outcome& outcome, Found& found) const {
    ASSIGN_OR_RETURN(auto backups, session::OpenBackups::Open(places.request.change.backup));
    ASSIGN_OR_RETURN(auto listing,
                     session::ListBackups(backups, !places.request.quick, ProgressOf(observer)));
    if (!places.directories.empty() || !places.disks.empty()) {
      const auto look = [&](const session::Target& target) -> Result<std::string> {
        ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, {false, {}}));
        listing.survivor = report::RevisionsOf(findings);
        return fmt::format("the survivor's backend is at revision {}", listing.survivor->backend);
      };
      RETURN_IF_ERROR(LookInto(places, observer, outcome, look));
    }
    TakeAll(listing, found);
    RETURN_IF_ERROR(backups.Close());
    if (listing.obstacle) return Fail(*listing.obstacle);
    return {};
  }
};

struct SaveCommand {
  PlaceWords places;
  std::string out;  // a new file
  bool with_tail = false;

  void Declare(CLI::App& command) {
    places.Declare(command);
    Group(command, "Backups");
    command.add_option("--out", out, "the new file")->required()->type_name("FILE");
    command.add_flag("--with-tail", with_tail,
                     "refuse when entries are only in the log, which no snapshot can hold");
    places.Add(command, session::Option::kReading);
    command.get_option("--quick")->group("Backups");
  }
  int Run(const Typed&) const {
    return ShowFound(places, "snapshot-save", /*has_written=*/true,
                     [&](session::Observer& observer, auto& outcomes, Found& found) {
                       const auto save = [&](const session::Target& target) -> Result<std::string> {
                         ASSIGN_OR_RETURN(
                             const auto saved,
                             session::SaveSnapshot(target, {out, with_tail, !places.request.quick},
                                                   ProgressOf(observer)));
                         TakeAll(saved, found);
                         return fmt::format("{} written", saved.out);
                       };
                       return LookInto(places, observer, outcomes.front(), save);
                     });
  }
};

struct InitializeCommand {
  PlaceWords places;
  std::string validation = "sanity";
  std::string owner;
  bool yes = false;

  void Declare(CLI::App& command) {
    places.Declare(command);
    command
        .add_option("--validation", validation,
                    "sanity (structure, revision) or full (and every page, the log)")
        ->check(CLI::IsMember({"sanity", "full"}));
    command
        .add_option("--owner", owner,
                    "what safe_guard beside the data directory must say (etcdbrctl puts the "
                    "pod's namespace there)")
        ->type_name("TEXT");
    places.Add(command, session::Option::kForInitialize);
    Group(command, "What to change");
    command
        .add_flag("--yes", yes,
                  "really restore; at worst, an older state takes the member's place, until undo")
        ->needs(command.get_option("--from"));
    places.Add(command, session::Option::kJournal);
  }
  int Run(const Typed&) const {
    return ShowFound(places, "initialize", yes,
                     [&](session::Observer& observer, auto& outcomes, Found& found) -> Status {
                       ASSIGN_OR_RETURN(const auto request, MakeRequest(places));
                       unattended::InitializeRequest wanted;
                       wanted.validation = validation == "full" ? unattended::Validation::kFull
                                                                : unattended::Validation::kSanity;
                       wanted.owner = owner;
                       wanted.may_restore = yes;
                       unattended::Initialized done;
                       Status status = unattended::Initialize(request, wanted, observer, done);
                       outcomes.front() = done.validation;
                       // Of an error before the first look there is nothing to say.
                       if (status || !done.found.reason.empty()) TakeAll(done, found);
                       return status;
                     });
  }
};

constexpr Command kBackupCommands[] = {
    {.name = "backups",
     .help = "list snapshots and deltas, gaps and damage, and who has more",
     .examples = R"(
  etcd-rescue backups --from /mnt/backups/etcd-main
  etcd-rescue backups --from LABEL=BACKUP:/etcd-main --disk auto --secret master-secret.json
  etcd-rescue backups --from s3://backups/etcd-main --store-secret /etc/etcd-backup
  etcd-rescue backups --from snapshot.db --json
Reads every object and proves it; exit code 6 when the newest set cannot be restored to its end.
With --data-dir or --disk it says who has more, the backup or the survivor.)",
     .declare = Own<BackupsCommand>},
    {.name = "snapshot save",
     .help = "write the backend as etcdctl does, with its SHA-256",
     .examples = R"(
  etcd-rescue snapshot save /var/lib/etcd --out before.db
  etcd-rescue snapshot save --disk auto --secret master-secret.json --out before.db
What `etcdctl snapshot save` would have written, from a survivor that is stopped.)",
     .declare = Own<SaveCommand>},
    {.name = "initialize",
     .help = "leave a valid data directory alone, restore any other",
     .examples = R"(
  etcd-rescue initialize --data-dir /var/etcd/data/new.etcd --validation full
  etcd-rescue initialize --data-dir /var/etcd/data/new.etcd --from /backups/etcd-main \
    --owner shoot--a --name etcd-main-0 --peer-url https://etcd-main-0:2380 --yes
For automation, before etcd starts. Verdicts are those of etcdbrctl's initialize: a valid directory
is left alone; one that is not valid is restored from --from as `apply` does it, with journal,
verification and undo; a wrong volume is refused. Without --yes it says what it would do.
Exit code 0: valid, or restored; 6: to be restored, and there is no --yes or no backup; 7: refused
(wrong volume, in use); 9: an earlier restore was interrupted, undo takes it back. Others as apply.)",
     .declare = Own<InitializeCommand>,
     .for_experts = true},
};

}  // namespace

std::span<const Command> BackupCommands() { return kBackupCommands; }

std::optional<Status> LookAtDelta(const std::string& path, Found& found) {
  const auto name = backup::ParseObjectName(LastName(path));
  if (!name || name->kind != backup::ObjectKind::kDelta) return std::nullopt;
  backup::SurveyedObject object;
  const auto read = [&]() -> Status {
    session::BackupOptions options;
    options.from = path;
    ASSIGN_OR_RETURN(const auto place, session::OpenBackups::Open(options));
    ASSIGN_OR_RETURN(const FileStatus status, place.files().Stat(place.path()));
    object.object = {place.path(), *name, status.size, 0};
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
  found.lines = {
      fmt::format("{:<12} revisions {} to {}, made {}", "delta", name->start, name->last,
                  backup::TimeText(name->created)),
      fmt::format("{:<12} {}, {} of them deletions", "events", object.events, object.deletions),
      fmt::format("{:<12} {}", "verdict", status ? "whole: its SHA-256 matches" : "DAMAGED")};
  return status;
}

}  // namespace rescue::cli
