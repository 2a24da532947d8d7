#include "rescue/repair/pipeline/missing_members.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/json.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/repair/datadir/rescue_records.h"

namespace rescue::session {
namespace {

using raftlog::Member;

// Whether the WAL shows that the member was a voter again after that entry, and was then removed on
// purpose. A member that was only replaced is listed under a new ID.
bool WasRetired(const Member& former, const etcd::Findings& findings, std::uint64_t since) {
  using enum raftlog::ConfChangeType;
  bool was_retired = false;
  for (const etcd::MembershipRow& row : etcd::AuditMembership(findings).rows) {
    if (!procedures::IsSame(former, {row.id, row.name, row.peer_urls, {}})) continue;
    std::set<raftlog::ConfChangeType> changes;
    for (const etcd::ConfChangeAt& at : findings.conf_changes) {
      if (at.index > since && at.done() && at.change->id == row.id && !at.change->is_forced)
        changes.insert(at.change->type);
    }
    if (!compat::Contains(row.roles, etcd::MemberRole::kRemoved)) return false;
    const bool has_voted = changes.contains(kAddNode) || !changes.contains(kAddLearnerNode);
    was_retired |= changes.contains(kRemoveNode) && has_voted && !row.name.empty();
  }
  return was_retired;
}

}  // namespace

bool IsOfOtherCluster(const report::KeptReport& report, const etcd::Findings* findings) {
  const auto id = ParseHex16(TextAt(report.document, "/plan/cluster_id"));
  if (findings == nullptr || !findings->log || findings->LastIndex() == 0 || !id) return false;
  if (*id != findings->log->metadata.cluster_id) return true;
  // A new cluster with the same addresses gets the same ID, but starts again at revision 1.
  const std::uint64_t revision = NumberAt(report.document, "/plan/revision_after");
  return findings->backend && findings->backend->problems.empty() &&
         findings->ConsistentIndex() > 0 &&
         findings->backend->revision() + findings->tail.may_write < revision;
}

std::optional<std::vector<Member>> MissingBefore(const datadir::JournalPlace& journal,
                                                 const etcd::Findings* findings,
                                                 std::string_view before) {
  const auto report = report::ReadKeptReport(*journal.files, journal.directory, before);
  if (report && (!*report || IsOfOtherCluster(**report, findings))) return std::vector<Member>();
  if (!report || (*report)->document.is_null()) return std::nullopt;
  const nlohmann::json& document = (*report)->document;
  std::vector<Member> missing = datadir::MembersIn(ValueAt(document, "/plan/removed_members"));
  // The members of a backup may be unknown, so assume a cluster of three.
  const bool was_alone = ValueAt(document, "/restored/only_member") == true;
  if (missing.empty() && document.contains("restored") && !was_alone) missing.resize(2);
  // Reports of earlier releases lack this list.
  const auto earlier = document.contains("missing_before")
                           ? datadir::MembersIn(document.at("missing_before"))
                           : MissingBefore(journal, /*findings=*/nullptr, (*report)->journal);
  missing = procedures::ToBringBack(std::move(missing), earlier.value_or(std::vector<Member>()));
  std::erase_if(missing, [&](const Member& member) {
    return findings && WasRetired(member, *findings, NumberAt(document, "/plan/commit_after"));
  });
  return missing;
}

}  // namespace rescue::session
