#include "rescue/live/local/rejoin_status.h"

#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/live/local/api_server.h"
#include "rescue/repair/pipeline/missing_members.h"

namespace rescue::live {
namespace {

using raftlog::Member;
using report::MemberNow;

// Returns the members that the data lists, in the order of their IDs.
std::vector<MemberNow> MembersOf(const causes::Observations& observations) {
  std::vector<MemberNow> members;
  if (observations.self.member.id != 0 && !observations.data.is_removed) {
    members.push_back({observations.self.member, true, true, {}});
  }
  for (const causes::MemberState& other : observations.others) {
    if (other.member.id == 0) continue;
    const std::uint64_t own_cluster = observations.data.cluster_id;
    const bool is_foreign =
        other.cluster_id != 0 && own_cluster != 0 && other.cluster_id != own_cluster;
    members.push_back({other.member, !other.member.name.empty(), false,
                       is_foreign ? causes::Reach::kDown : other.reach, "", is_foreign});
  }
  std::ranges::sort(members, {}, [](const MemberNow& each) { return each.member.id; });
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
    if (at.index != last + 1)
      missing = procedures::ToBringBack(std::exchange(members, {}), missing);
    last = at.index;
    const auto row = std::ranges::find(audit.rows, change->id, &etcd::MembershipRow::id);
    if (row == audit.rows.end()) continue;
    members.push_back({change->id, row->name, row->peer_urls, {}, false});
  }
  return procedures::ToBringBack(std::move(members), missing);
}

// Those that have not come back, also under another name.
void FindMissing(const std::vector<Member>& removed, report::WayBack& way) {
  const std::size_t wanted = removed.size() + 1;
  for (const Member& former : removed) {
    const auto now = std::ranges::find_if(way.members, [&](const MemberNow& each) {
      return procedures::IsSame(former, each.member);
    });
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

}  // namespace

report::WayBack FindWayBack(const datadir::Target& target, const etcd::Findings& findings,
                            const causes::Observations& observations, causes::Diagnosis diagnosis) {
  report::WayBack way;
  way.host = procedures::WithUser(target.places.host,
                                  findings.backend ? findings.backend->users : etcd::Users());
  way.diagnosis = std::move(diagnosis);
  way.plan = RescueCommand("plan", target.argument, target.options);
  way.runs = observations.process.is_running;
  way.members = MembersOf(observations);
  way.etcdctl = observations.commands.etcdctl;
  for (const causes::CertificateProblem& problem : observations.certificates) {
    if (problem.kind == causes::CertificateProblem::Kind::kExpired)
      way.expired.push_back(problem.text);
  }
  if (FindApiServer(target) == ApiServer::kBackOff)
    way.api_server = BackOffStep(ApiServer::kBackOff);
  const auto reported = session::MissingBefore(target.journal, &findings);
  FindMissing(raftlog::SortedByName(reported ? *reported : RemovedInLog(findings)), way);
  return way;
}

}  // namespace rescue::live
