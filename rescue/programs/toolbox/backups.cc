#include "rescue/live/local/this_node.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/backups/find_ways.h"
#include "rescue/repair/observe/member_data.h"

namespace rescue::cli {
namespace {

struct BackupsCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Add(command, session::Option::kBackupPlace);
    command.get_option("--from")->required();
    Group(command, "Backups");
    command.add_flag("--quick", places.request.quick,
                     "list only names and sizes, without verifying the backups");
    places.Declare(command);
  }
  int Run(const Typed&) const {
    GuardSecrets();  // of an object store
    return ShowFound(places, "backups", /*has_written=*/false,
                     [&](Looking& looking, Found& found) { return List(looking, found); });
  }

 private:
  Status List(Looking& looking, Found& found) const {
    ASSIGN_OR_RETURN(auto backups, session::OpenBackups::Open(places.request.change.source.backup(),
                                                              live::ThisNode()));
    ASSIGN_OR_RETURN(auto listing,
                     session::ListBackups(backups, !places.request.quick, looking.Progress()));
    if (!places.directories.empty() || !places.disks.empty()) {
      const auto compare = [&](const datadir::Target& target) -> Result<std::string> {
        const bool is_running =
            target.volume == nullptr &&
            !datadir::DataLock::Take(target.places, datadir::DataLock::Kind::kObserve);
        observe::MemberData member = observe::ReadMemberData(
            target, is_running, /*check_database=*/!places.request.quick && !is_running);
        if (!member.findings && member.findings.error().code != "no-data-directory")
          return Fail(member.findings.error());
        const etcd::Findings* const old = member.findings ? &*member.findings : nullptr;
        listing.survivor = old != nullptr ? report::RevisionsOf(*old) : report::SurvivorRevisions();
        ASSIGN_OR_RETURN(listing.ways_out, session::FindWaysOut(target, old, backups, listing));
        return std::string("the member was compared with the backup");
      };
      RETURN_IF_ERROR(looking.Beside(places, compare));
    }
    found.TakeAll(listing);
    RETURN_IF_ERROR(backups.Close());
    if (listing.obstacle) return Fail(*listing.obstacle);
    return {};
  }
};

}  // namespace

const Command kBackupsCommand = {.name = "backups",
                                 .help = "list backups, and check them for gaps and corruption",
                                 .examples = R"(
  etcd-rescue backups --from /mnt/backups/etcd-main
  etcd-rescue backups --from LABEL=BACKUP:/etcd-main --disk auto --secret master-secret.json
  etcd-rescue backups --from s3://backups/etcd-main --store-secret /etc/etcd-backup
  etcd-rescue backups --from snapshot.db --json
Reads and verifies every backup. The exit code is 6 if the latest backup cannot be fully restored.
Given a member's data, it also shows what a repair and a restore would lose, best first.)",
                                 .declare = Own<BackupsCommand>};

}  // namespace rescue::cli
