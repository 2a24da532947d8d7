#include "rescue/repair/session/missing_members.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/json.h"

namespace rescue::session {
namespace {

using raftlog::Member;

// Returns the members that a rescue has removed. Malformed entries are skipped.
std::vector<Member> Removed(const report::KeptReport& report) {
  static const nlohmann::json::json_pointer kRemoved("/plan/removed_members");
  static const nlohmann::json::json_pointer kRestored("/restored");
  static const nlohmann::json::json_pointer kOnlyMember("/restored/only_member");
  std::vector<Member> members;
  if (!report.document.contains(kRemoved)) return members;
  for (const auto& entry : report.document.at(kRemoved)) {
    if (!entry.is_object()) continue;
    Member& member = members.emplace_back();
    const nlohmann::json name = entry.value("name", nlohmann::json());
    if (name.is_string()) member.name = name.get<std::string>();
    for (const auto& url : entry.value("peer_urls", nlohmann::json::array())) {
      if (url.is_string()) member.peer_urls.push_back(url.get<std::string>());
    }
  }
  // The members of a backup may be unknown, so assume a cluster of three.
  const bool was_alone =
      report.document.contains(kOnlyMember) && report.document.at(kOnlyMember) == true;
  if (members.empty() && report.document.contains(kRestored) && !was_alone) members.resize(2);
  return members;
}

}  // namespace

bool IsOfOtherCluster(const report::KeptReport& report, const etcd::Findings* findings) {
  static const nlohmann::json::json_pointer kRevision("/plan/revision_after");
  const auto id = ParseHex16(TextAt(report.document, "/plan/cluster_id"));
  if (findings == nullptr || !findings->log || findings->LastIndex() == 0 || !id) return false;
  if (*id != findings->log->metadata.cluster_id) return true;
  // A new cluster with the same addresses gets the same ID, but starts again at revision 1.
  const nlohmann::json revision = report.document.value(kRevision, nlohmann::json());
  return revision.is_number_unsigned() && findings->backend &&
         findings->backend->problems.empty() && findings->ConsistentIndex() > 0 &&
         findings->backend->revision() + findings->tail.may_write < revision.get<std::uint64_t>();
}

std::optional<std::vector<Member>> MissingBefore(const datadir::JournalPlace& journal,
                                                 const etcd::Findings* findings,
                                                 std::string_view before) {
  const auto report = report::ReadKeptReport(*journal.files, journal.directory, before);
  if (report && (!*report || IsOfOtherCluster(**report, findings))) return std::vector<Member>();
  if (!report || (*report)->document.is_null()) return std::nullopt;
  std::vector<Member> removed = Removed(**report);
  if (std::ranges::none_of(removed, &std::string::empty, &Member::name)) return removed;
  return procedures::ToBringBack(std::move(removed),
                                 MissingBefore(journal, /*findings=*/nullptr, (*report)->journal)
                                     .value_or(std::vector<Member>()));
}

}  // namespace rescue::session
