#include "rescue/repair/datadir/rescue_records.h"

#include "rescue/common/edit/executor.h"

namespace rescue::datadir {
namespace {

constexpr std::uint64_t kMaxRecordBytes = 16 * kMiB;
constexpr std::size_t kMaxRemovedMembers = 16;

}  // namespace

std::vector<raftlog::Member> MembersIn(const nlohmann::json& list) {
  std::vector<raftlog::Member> members;
  for (const nlohmann::json& entry : list) {
    if (!entry.is_object() || members.size() == kMaxRemovedMembers) continue;
    members.push_back(
        {0, TextAt(entry, "/name"), TextsAt(entry, "/peer_urls"), TextsAt(entry, "/client_urls")});
  }
  return members;
}

RescueRecords ReadRescueRecords(const Target& target) {
  RescueRecords records;
  const JournalPlace& journal = target.journal;
  if (!journal.files) return records;
  for (const DirectoryEntry& entry : node::EntriesOf(*journal.files, journal.directory)) {
    if (!entry.name.ends_with(".report.json")) continue;
    const auto text =
        ReadWhole(*journal.files, JoinPath(journal.directory, entry.name), kMaxRecordBytes);
    const auto report = ParseJson(text ? AsText(*text) : "");
    if (!report) continue;
    records.removed = MembersIn(ValueAt(*report, "/plan/removed_members"));
    std::erase_if(records.removed, [](const auto& member) { return member.peer_urls.empty(); });
    const std::string cluster = TextAt(*report, "/plan/cluster_id");
    if (const auto id = ParseHex16(cluster);
        id && cluster != TextAt(*report, "/plan/former_cluster_id") &&
        TextAt(*report, "/plan/strategy") == "restore") {
      const bool goes_back =
          report->contains("restored") && ValueAt(*report, "/plan/carried_entries") == 0;
      records.origins[*id] = goes_back ? etcd::LogOrigin::kRestore : etcd::LogOrigin::kRepair;
      if (goes_back) {
        records.replaced_clusters[*id] =
            ParseHex16(TextAt(*report, "/plan/former_cluster_id")).value_or(0);
      }
    }
    const std::uint64_t from = NumberAt(*report, "/plan/revision_before");
    const std::uint64_t to = NumberAt(*report, "/plan/revision_after");
    // For a restore from a backup, the revision before is that of the replaced data.
    if (from < to && !report->contains("restored")) records.bumps.push_back({from, to});
  }
  return records;
}

bool CanUndoRescue(const Target& target) {
  if (!target.data || !target.journal.files) return false;
  const auto journals =
      edit::ListJournals(*target.data, *target.journal.files, target.journal.directory);
  return journals && !journals->empty() && journals->back().can_undo &&
         journals->back().state == edit::JournalState::kApplied;
}

}  // namespace rescue::datadir
