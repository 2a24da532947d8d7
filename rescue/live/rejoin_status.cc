#include "rescue/live/rejoin_status.h"

#include <ctime>
#include <ranges>

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/live/peer_probe.h"
#include "rescue/live/stop_etcd.h"
#include "rescue/node/certificates.h"
#include "rescue/node/machine.h"

namespace rescue::live {
namespace {

using raftlog::Member;
using report::MemberNow;

// The etcd here is asked, too: whether writes get through is what it knows best.
void SeeWhoIsThere(const datadir::Target& target, const etcd::Findings& findings,
                   report::WayBack& way) {
  const auto identity = etcd::Identify(findings, "");
  if (!identity) return;
  std::vector<Member> members;
  for (const MemberNow& each : way.members) {
    if (way.runs || !each.here) members.push_back(each.member);
  }
  bool is_known = false;
  bool is_served = false;
  for (const Peer& peer :
       AskPeers(target, identity->self, identity->cluster_id, std::move(members))) {
    const auto each = std::ranges::find(way.members, peer.member.id,
                                        [](const MemberNow& one) { return one.member.id; });
    each->presence = peer.presence;
    each->other_cluster = peer.other_cluster;
    if (peer.presence != Presence::kServes) continue;
    is_served = true;
    is_known = is_known || peer.knows_survivor;
  }
  if (is_served && !is_known) way.removed = identity->self;
}

// Who was removed by the last rescue. What is none of ToJson's is passed over.
std::vector<Member> Removed(const report::KeptReport& report) {
  static const nlohmann::json::json_pointer kRemoved("/plan/removed_members");
  static const nlohmann::json::json_pointer kRestored("/restored");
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
  // Whose a backup was, nobody may know.
  if (members.empty() && report.document.contains(kRestored)) members.resize(2);
  return members;
}

// Those that the log removes right after each other, as a rescue does; of several such rows the last
// one counts.
std::vector<Member> RemovedInLog(const etcd::Findings& findings) {
  const auto audit = etcd::AuditMembership(findings);
  std::vector<Member> missing;
  std::vector<Member> members;
  std::uint64_t last = 0;
  for (const auto& at : findings.conf_changes) {
    const etcd::MemberChange* const change = at.done();
    if (change == nullptr || change->type != raftlog::ConfChangeType::kRemoveNode) continue;
    if (at.index != last + 1) missing = report::ToBringBack(std::exchange(members, {}), missing);
    last = at.index;
    const auto row = std::ranges::find(audit.rows, change->id, &etcd::MembershipRow::id);
    if (row == audit.rows.end()) continue;
    members.push_back({change->id, row->name, row->peer_urls, {}, false});
  }
  return report::ToBringBack(std::move(members), missing);
}

// Those that have not come back, also under another name.
void FindMissing(const std::vector<Member>& removed, report::WayBack& way) {
  const std::size_t wanted = removed.size() + 1;
  for (const Member& former : removed) {
    const auto now = std::ranges::find_if(
        way.members, [&](const MemberNow& each) { return report::IsSame(former, each.member); });
    if (now == way.members.end()) {
      way.missing.push_back(former);
    } else if (now->member.name.empty()) {
      now->member.name = former.name;
    }
  }
  for (MemberNow& each : way.members) {
    if (each.started || !each.member.name.empty() || way.missing.empty()) continue;
    each.stands_for = way.missing.front().name;
    way.missing.erase(way.missing.begin());
  }
  const std::size_t there = way.members.size();
  way.missing.resize(std::min(way.missing.size(), wanted > there ? wanted - there : 0));
  // Nobody wants two: this is a node that has come back.
  if (there + way.missing.size() == 2) way.missing.emplace_back();
}

// As the log has it up to this entry.
Status FindMembers(const etcd::Findings& findings, std::uint64_t up_to, report::WayBack& way) {
  way.members.clear();
  ASSIGN_OR_RETURN(const auto state, etcd::Replay(findings, etcd::RuleFor(findings), up_to));
  for (const auto& [id, member] : state.store.members) {
    MemberNow& now = way.members.emplace_back();
    now.member = member;
    now.member.is_learner = state.learners.contains(id);
    now.here = id == findings.log->metadata.node_id;
    now.started = now.here || !member.name.empty();
  }
  return {};
}

// The same from the log alone: an etcd that writes all the time changes the backend while it is
// read, and only continues its log. Names may be missing.
void FindMembersInLog(const etcd::Findings& findings, report::WayBack& way) {
  way.members.clear();
  const auto audit = etcd::AuditMembership(findings);
  const auto log =
      std::ranges::find(audit.places, etcd::MembershipPlace::kLog, &etcd::PlaceView::place);
  for (const auto& row : audit.rows) {
    const etcd::MemberRole role = log->RoleOf(row.id);
    if (role != etcd::MemberRole::kVoter && role != etcd::MemberRole::kLearner) continue;
    MemberNow& now = way.members.emplace_back();
    now.member.id = row.id;
    now.member.name = row.name;
    now.member.peer_urls = row.peer_urls;
    now.member.is_learner = role == etcd::MemberRole::kLearner;
    now.here = row.survivor;
  }
}

// That it was set, or ended, may stand only in the log.
bool HasSpaceAlarm(const etcd::Findings& findings) {
  if (!findings.backend) return false;
  auto alarms = findings.backend->alarms;
  for (const etcd::AlarmAt& at : findings.alarm_requests) {
    if (at.request.deactivate) std::erase(alarms, at.request.alarm);
    if (at.request.activate) alarms.push_back(at.request.alarm);
  }
  return std::ranges::contains(alarms, etcd::AlarmType::kNoSpace, &etcd::Alarm::type);
}

}  // namespace

std::optional<std::vector<Member>> MissingBefore(const datadir::JournalPlace& journal,
                                                 std::string_view before) {
  const auto report = report::ReadKeptReport(*journal.files, journal.directory, before);
  if (report && !*report) return std::vector<Member>();
  if (!report || (*report)->document.is_null()) return std::nullopt;
  std::vector<Member> removed = Removed(**report);
  if (std::ranges::none_of(removed, &std::string::empty, &Member::name)) return removed;
  return report::ToBringBack(
      std::move(removed),
      MissingBefore(journal, (*report)->journal).value_or(std::vector<Member>()));
}

Result<report::WayBack> FindWayBack(const datadir::Target& target) {
  report::WayBack way;
  way.kind = target.places.kind;
  way.plan = "etcd-rescue plan " + target.words;
  way.directory = ShellWord(target.name);
  if (target.volume == nullptr) {
    const auto faults = FindCertificateFaults(target);
    way.broken = faults.refused;
    way.renew = node::RenewStep(*way.kind, faults);
  }
  const bool is_elsewhere =
      target.volume != nullptr || (target.node && target.node->layout.is_mounted);
  way.start = is_elsewhere ? report::StartNodeStep(*way.kind)
                           : report::StartStep(*way.kind, datadir::StartsPod(target));
  const StuckEtcd etcd = HolderOf(target);
  way.runs = etcd.number != 0;
  Result<etcd::Findings> findings;
  Status read;
  const auto look = [&] {
    findings = etcd::Inspect(*target.data, {false, {}});
    // An etcd that runs has applied more since its log was read.
    if (way.runs && findings && findings->backend) {
      auto& applied = findings->backend->consistent_index;
      applied = std::min(applied, std::max<std::uint64_t>(findings->LastIndex(), 1));
    }
    read = findings ? FindMembers(*findings, findings->CommitIndex(), way) : Fail(findings.error());
    return read.has_value() && !way.members.empty();
  };
  // An etcd in a crash loop may start at any time, so this also applies if none is running now.
  if (!LookBeside(target, etcd, look)) {
    if (findings) FindMembersInLog(*findings, way);
    if (way.members.empty()) return WritesTooMuch(target, etcd);
    read = {};
  }
  RETURN_IF_ERROR(read);
  if (way.members.empty() && findings->backend_error) return Fail(*findings->backend_error);
  if (findings) SeeWhoIsThere(target, *findings, way);
  // With a majority the rest is committed, too: etcd writes that down only with the next entry.
  if (way.runs && findings && report::HasMajority(way)) {
    auto members = way.members;
    if (!FindMembers(*findings, findings->LastIndex(), way)) way.members = std::move(members);
    SeeWhoIsThere(target, *findings, way);
  }
  const auto self = std::ranges::find(way.members, true, &MemberNow::here);
  if (self != way.members.end()) {
    self->member = report::AsItListens(std::move(self->member), target.manifest());
    way.start = report::WithNumber(std::move(way.start), self->member.name);
  }
  if (HasSpaceAlarm(*findings)) {
    way.free_space =
        report::FreeSpaceStep(*way.kind, self != way.members.end() ? self->member : Member(),
                              *findings->backend, findings->backend->latest.main);
  }
  const auto reported = MissingBefore(target.journal);
  FindMissing(reported ? *reported : RemovedInLog(*findings), way);
  return way;
}

}  // namespace rescue::live
