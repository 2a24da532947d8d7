#include "rescue/live/initialize/initialize.h"

#include <unistd.h>

#include "rescue/programs/toolbox/etcdbrctl_options.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::cli {
namespace {

struct InitializeCommand {
  PlaceWords places;
  EtcdbrctlOptions etcdbrctl;
  std::string validation;
  std::string owner;
  bool yes = false;
  // These need a backup, which --storage-provider can name as well as --from.
  std::vector<const CLI::Option*> need_backup;

  void Declare(CLI::App& command) {
    places.Declare(command);
    command
        .add_option("--validation", validation,
                    "how thoroughly to check the data; sanity (default) checks the WAL and the "
                    "revision, and full also checks every database page")
        ->check(CLI::IsMember({"sanity", "full"}));
    command
        .add_option("--owner", owner,
                    "expected content of the safe_guard file; etcdbrctl writes the pod's namespace "
                    "to this file, next to the data directory")
        ->type_name("TEXT");
    places.Add(command, session::Option::kForInitialize);
    Group(command, "Changes");
    need_backup.push_back(
        command.add_flag("--yes", yes,
                         "restore the backup if necessary; if older data replaces the member's "
                         "data by mistake, run undo"));
    places.Add(command, session::Option::kJournal);
    for (CLI::Option* const option : command.get_options()) {
      if (option->remove_needs(command.get_option("--from"))) need_backup.push_back(option);
    }
    etcdbrctl.Declare(command, places);
    command.add_option("--validation-mode", validation, "the same as --validation")
        ->check(CLI::IsMember({"sanity", "full"}))
        ->excludes("--validation");
  }

  int Run(const Typed&) const {
    for (const std::string& note : etcdbrctl.Notes()) Console(STDERR_FILENO).Line(note);
    return ShowFound(places, "initialize", yes, [&](Looking& looking, Found& found) -> Status {
      PlaceWords words = places;
      unattended::InitializeRequest wanted;
      const bool is_full = validation.empty() ? etcdbrctl.has_provider() : validation == "full";
      wanted.validation = is_full ? unattended::Validation::kFull : unattended::Validation::kSanity;
      wanted.owner = owner;
      wanted.may_write = yes;
      RETURN_IF_ERROR(etcdbrctl.Translate(words.request.change, wanted));
      if (words.request.change.source.is_own_data()) RETURN_IF_ERROR(RefuseOptionsForBackup());
      ASSIGN_OR_RETURN(auto request, MakeRequest(words));
      request.unpacked = session::NewUnpackCache();
      unattended::Initialized done;
      Status status = unattended::Initialize(request, wanted, looking.observer, done);
      looking.outcomes.front() = done.validation;
      // There is no verdict after an error that came before the validation had ended.
      if (status || !done.found.reason.empty()) found.TakeAll(done);
      return status;
    });
  }

  Status RefuseOptionsForBackup() const {
    for (const CLI::Option* const option : need_backup) {
      if (option->count() == 0) continue;
      return Fail(ErrorKind::kUsage, "usage",
                  fmt::format("{} requires a backup", option->get_name()),
                  "specify the backup with --from or --storage-provider");
    }
    return {};
  }
};

}  // namespace

const Command kInitializeCommand = {
    .name = "initialize",
    .help = "validate a data directory, and restore it from a backup if it is invalid",
    .examples = R"(
  etcd-rescue initialize /var/etcd/data/new.etcd --from /backups/etcd-main --yes
  etcd-rescue initialize --data-dir /var/etcd/data/new.etcd --yes \
    --storage-provider S3 --store-container backups --store-prefix etcd-main
Run this from automation before etcd starts. Like `etcdbrctl initialize`, whose options it takes, it
leaves a valid data directory unchanged, restores an invalid one, and refuses to work on the wrong
volume. It never restores one of several voting members. A restore works as in `apply`, with
verification and an undo journal. Without --yes, the command only shows what it would do.
Exit codes: 0 valid, restored, or new; 6 a restore is needed, but --yes or a backup is missing; 7
refused (wrong volume, in use, or other voters); 9 an earlier restore was interrupted (run undo).
Others are as in apply.)",
    .declare = Own<InitializeCommand>};

}  // namespace rescue::cli
