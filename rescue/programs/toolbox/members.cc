#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

struct MembersCommand {
  PlaceWords places;

  void Declare(CLI::App& command) { places.Declare(command); }
  int Run(const Typed&) const {
    const auto list = [&](Looking& looking, Found& found) -> Status {
      ASSIGN_OR_RETURN(const auto findings, looking.InspectQuickly(places));
      const auto audit = etcd::AuditMembership(findings);
      found.Take(audit);
      if (!places.verbose) found.lines = report::Brief(audit);
      return {};
    };
    return ShowFound(places, "members", /*has_written=*/false, list);
  }
};

}  // namespace

const Command kMembersCommand = {
    .name = "members",
    .help = "list the members recorded in the WAL, the database and the .snap file",
    .examples = R"(
  etcd-rescue members /var/lib/etcd
  etcd-rescue members --disk /dev/vdb --secret master-secret.json)",
    .declare = Own<MembersCommand>};

}  // namespace rescue::cli
