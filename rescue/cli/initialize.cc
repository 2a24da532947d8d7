#include "rescue/unattended/initialize.h"

#include "rescue/cli/look.h"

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

const Command kInitializeCommand = {.name = "initialize",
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
                                    .for_experts = true};

}  // namespace rescue::cli
