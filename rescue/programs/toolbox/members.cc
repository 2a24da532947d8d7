#include "rescue/programs/toolbox/look.h"

namespace rescue::cli {
namespace {

struct MembersCommand {
  PlaceWords places;

  void Declare(CLI::App& command) { places.Declare(command); }
  int Run(const Typed&) const {
    return ShowFound(places, "members", /*has_written=*/false, [&](Looking& looking, Found& found) {
      return looking.Into(places, [&](const datadir::Target& target) -> Result<std::string> {
        ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, {false, {}}));
        const auto audit = etcd::AuditMembership(findings);
        found.Take(audit);
        if (!places.verbose) found.lines = report::Brief(audit);
        return fmt::format(
            "{} in {}, {}", Plural(audit.rows.size(), "# member", "# members"),
            Plural(audit.places.size(), "# membership source", "# membership sources"),
            Plural(audit.differences.size(), "# difference", "# differences"));
      });
    });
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
