#include "rescue/live/initialize/initialize.h"

#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

struct InitializeCommand {
  PlaceWords places;
  std::string validation = "sanity";
  std::string owner;
  bool yes = false;

  void Declare(CLI::App& command) {
    places.Declare(command);
    command
        .add_option("--validation", validation,
                    "how thoroughly to check the data; sanity (default) checks the structure and "
                    "the revision, and full also checks every database page and the WAL")
        ->check(CLI::IsMember({"sanity", "full"}));
    command
        .add_option("--owner", owner,
                    "expected content of the safe_guard file; etcdbrctl writes the pod's namespace "
                    "to this file, next to the data directory")
        ->type_name("TEXT");
    places.Add(command, session::Option::kForInitialize);
    Group(command, "Changes");
    command
        .add_flag("--yes", yes,
                  "restore the backup if necessary; if older data replaces the member's "
                  "data by mistake, run undo")
        ->needs(command.get_option("--from"));
    places.Add(command, session::Option::kJournal);
  }
  int Run(const Typed&) const {
    return ShowFound(places, "initialize", yes, [&](Looking& looking, Found& found) -> Status {
      ASSIGN_OR_RETURN(const auto request, MakeRequest(places));
      unattended::InitializeRequest wanted;
      wanted.validation =
          validation == "full" ? unattended::Validation::kFull : unattended::Validation::kSanity;
      wanted.owner = owner;
      wanted.may_restore = yes;
      unattended::Initialized done;
      Status status = unattended::Initialize(request, wanted, looking.observer, done);
      looking.outcomes.front() = done.validation;
      // Of an error before the first look there is nothing to say.
      if (status || !done.found.reason.empty()) found.TakeAll(done);
      return status;
    });
  }
};

}  // namespace

const Command kInitializeCommand = {
    .name = "initialize",
    .help = "validate a data directory, and restore it from a backup if it is invalid",
    .examples = R"(
  etcd-rescue initialize --data-dir /var/etcd/data/new.etcd --validation full
  etcd-rescue initialize --data-dir /var/etcd/data/new.etcd --from /backups/etcd-main \
    --owner shoot--a --name etcd-main-0 --peer-url https://etcd-main-0:2380 --yes
Run this from automation before etcd starts. Like `etcdbrctl initialize`, it leaves a valid data
directory unchanged, restores an invalid one from --from, and refuses to work on the wrong volume.
A restore works as in `apply`, with verification and an undo journal. Without --yes, the command
only shows what it would do.
Exit codes: 0 valid or restored; 6 a restore is needed, but --yes or a backup is missing; 7 refused
(wrong volume, or in use); 9 an earlier restore was interrupted (run undo). Others are as in apply.)",
    .declare = Own<InitializeCommand>};

}  // namespace rescue::cli
