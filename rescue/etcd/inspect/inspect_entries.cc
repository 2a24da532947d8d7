// The part of an inspection that reads the membership changes and the unapplied entries of the WAL.
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {
namespace {

// Members publish their attributes in entries of a few hundred bytes; larger ones at or below the
// consistent index are data that the backend already has.
constexpr std::uint64_t kLargestMembershipEntry = 4 * kKiB;

void NoteRequest(const raftlog::Entry& entry, bool in_tail, Findings& findings) {
  const auto request = DecodeRequest(entry.data);
  if (!request) {
    if (!in_tail) return;
    ++findings.tail.undecodable;
    findings.tail.write_indexes.push_back(entry.index);
    return;
  }
  if (request->v2_key) findings.v2_keys_in_log = true;
  if (request->v2_request) findings.last_v2_request = entry.index;
  if (request->published) findings.published.push_back({entry.index, *request->published});
  if (!request->cluster_version.empty()) {
    findings.log_was_downgraded =
        findings.log_was_downgraded ||
        MinorOf(request->cluster_version) < MinorOf(findings.log_cluster_version);
    findings.log_cluster_version = request->cluster_version;
  }
  findings.oldest_writer = std::max(findings.oldest_writer, request->oldest_writer);
  if (request->alarm && !in_tail) {
    std::erase(findings.applied_alarms, request->alarm->alarm);
    if (request->alarm->activate) findings.applied_alarms.push_back(request->alarm->alarm);
  }
  if (!in_tail) return;
  if (request->downgrade) findings.tail_downgrade = request->downgrade;
  ++findings.tail.requests[request->kind];
  if (request->MayWrite()) {
    ++findings.tail.may_write;
    findings.tail.write_indexes.push_back(entry.index);
  }
  if (request->alarm) findings.alarm_requests.push_back({entry.index, *request->alarm});
}

}  // namespace

Status InspectEntries(const FileView& data, Findings& findings) {
  const raftlog::Log& log = *findings.log;
  const std::uint64_t ci = findings.ConsistentIndex();
  // A v2 request of any size stops an upgrade to etcd 3.6.
  const bool is_upgrade = findings.node.minor >= 3006 && findings.MinorVersion() < 3006;
  raftlog::EntryReader reader(data, log);
  for (const auto& ref : log.entries) {
    const bool in_tail = ref.index > ci;
    if (in_tail) {
      ++findings.tail.entries;
      if (ref.index > findings.CommitIndex()) ++findings.tail.above_commit;
    }
    const bool changes_members = ref.type != raftlog::EntryType::kNormal;
    if (!in_tail && ref.has_request()) ++findings.applied_requests;
    if (!changes_members && !in_tail &&
        (ref.data_size == 0 || ref.is_routine ||
         (ref.data_size > kLargestMembershipEntry && !is_upgrade))) {
      continue;
    }
    ASSIGN_OR_RETURN(const auto entry, reader.Read(ref));
    if (changes_members) {
      findings.conf_changes.push_back(ReadConfChange(entry));
    } else {
      NoteRequest(entry, in_tail, findings);
    }
  }
  MarkRefusedChanges(findings);
  return {};
}

}  // namespace rescue::etcd
