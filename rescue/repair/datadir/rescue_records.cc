#include "rescue/repair/datadir/rescue_records.h"

#include "rescue/common/base/json.h"
#include "rescue/common/edit/executor.h"

namespace rescue::datadir {
namespace {

constexpr std::uint64_t kMaxRecordBytes = 16 * kMiB;
constexpr std::size_t kMaxRemovedMembers = 16;

nlohmann::json PlanField(const nlohmann::json& report, const std::string& name) {
  const nlohmann::json::json_pointer pointer("/plan/" + name);
  return report.contains(pointer) ? report.at(pointer) : nlohmann::json();
}

std::vector<raftlog::Member> RemovedIn(const nlohmann::json& report) {
  std::vector<raftlog::Member> members;
  for (const nlohmann::json& entry : PlanField(report, "removed_members")) {
    const std::string url = TextAt(entry, "/peer_urls/0");
    if (url.empty() || members.size() == kMaxRemovedMembers) continue;
    members.push_back({0, TextAt(entry, "/name"), {url}, {}});
    if (std::string client = TextAt(entry, "/client_urls/0"); !client.empty()) {
      members.back().client_urls.push_back(std::move(client));
    }
  }
  return members;
}

}  // namespace

RescueRecords ReadRescueRecords(const Target& target) {
  RescueRecords records;
  const JournalPlace& journal = target.journal;
  if (!journal.files) return records;
  const auto entries = journal.files->List(journal.directory);
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (!entry.name.ends_with(".report.json")) continue;
    const auto text =
        ReadWhole(*journal.files, JoinPath(journal.directory, entry.name), kMaxRecordBytes);
    const auto report = ParseJson(text ? AsText(*text) : "");
    if (!report) continue;
    records.removed = RemovedIn(*report);
    const std::string cluster = TextAt(*report, "/plan/cluster_id");
    if (const auto id = ParseHex16(cluster);
        id && cluster != TextAt(*report, "/plan/former_cluster_id") &&
        TextAt(*report, "/plan/strategy") == "restore") {
      const bool goes_back =
          report->contains("restored") && PlanField(*report, "carried_entries") == 0;
      records.origins[*id] = goes_back ? etcd::LogOrigin::kRestore : etcd::LogOrigin::kRepair;
      if (goes_back) {
        records.replaced_clusters[*id] =
            ParseHex16(TextAt(*report, "/plan/former_cluster_id")).value_or(0);
      }
    }
    const nlohmann::json from = PlanField(*report, "revision_before");
    const nlohmann::json to = PlanField(*report, "revision_after");
    // For a restore from a backup, the revision before is that of the replaced data.
    if (from.is_number_unsigned() && to.is_number_unsigned() && from < to &&
        !report->contains("restored")) {
      records.bumps.push_back({from.get<std::uint64_t>(), to.get<std::uint64_t>()});
    }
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
