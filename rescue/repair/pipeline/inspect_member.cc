#include "rescue/repair/pipeline/inspect_member.h"

#include "rescue/common/base/watched_view.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::session {
namespace {

std::string InspectText(const etcd::Findings& findings) {
  if (!findings.backend) return "the database cannot be read";
  return fmt::format("{}, revision {}, database size {}, {}", findings.Release(),
                     findings.backend->latest.main, FormatSize(findings.backend->file_size),
                     Plural(findings.tail.entries, "# newer WAL entry", "# newer WAL entries"));
}

}  // namespace

Result<etcd::Findings> InspectAlone(const Request& /*request*/, const datadir::Target& target,
                                    const etcd::InspectOptions& options) {
  return etcd::Inspect(*target.data, options);
}

Result<std::string> InspectMember(const Context& context, const datadir::Target& target,
                                  Inspected& result, Inspector inspect) {
  ASSIGN_OR_RETURN(result.journals, ListJournals(target));
  const auto inspection = InspectOptionsFor(context, target, Stage::kInspect,
                                            FindEarlierFindings(context.request, target));
  ASSIGN_OR_RETURN(etcd::Findings found, inspect(context.request, target, inspection));
  result.findings = std::make_shared<const etcd::Findings>(std::move(found));
  KeepFindings(context.request, target, result.findings);
  const etcd::Findings& findings = *result.findings;
  if (context.request.command == Command::kInspect) {
    auto summary = SummaryOf(target, findings);
    if (context.request.reads_keys) summary.keys = etcd::ReadKeys(*target.data, findings);
    if (context.request.hash_at && summary.has_backend) {
      ASSIGN_OR_RETURN(summary.hash, HashAt(target, findings.backend_path, findings.amends,
                                            *context.request.hash_at));
    }
    result.summary = std::move(summary);
  }
  if (findings.read_error) return Fail(*findings.read_error);
  return InspectText(findings);
}

etcd::Copy SummaryOf(const datadir::Target& target, const etcd::Findings& findings) {
  etcd::Copy summary = observe::SummarizeData(target, findings);
  // What a repair loses is known only if every page was checked, or there are none.
  if (!summary.damage.empty() && (findings.check || !findings.backend) &&
      findings.Unknown() == nullptr) {
    (void)observe::AssessRepair(target, findings, nullptr, {}, summary);
  }
  return summary;
}

Result<etcd::KeySpaceHash> HashAt(const datadir::Target& target, const std::string& backend_path,
                                  const edit::EditList& amends,
                                  const etcd::CommonRevision& common) {
  etcd::HashOptions options;
  options.revision = common.revision;
  options.compact_revision = common.compact_revision;
  return ReadAll(*target.data, [&](const FileView& data) -> Result<etcd::KeySpaceHash> {
    ASSIGN_OR_RETURN(const auto recovered, edit::MakeOverlay(data, amends));
    ASSIGN_OR_RETURN(const auto file, recovered->Open(backend_path));
    ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
    return etcd::HashKeySpace(database, options);
  });
}

}  // namespace rescue::session
