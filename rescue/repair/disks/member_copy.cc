#include "rescue/repair/disks/member_copy.h"

#include "rescue/advice/causes/names.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::session {

MemberCopy MemberCopyOf(const report::Outcome& outcome, const std::string& place) {
  MemberCopy copy;
  copy.data.label = place;
  if (!outcome.findings || outcome.findings->Unknown() != nullptr) return copy;
  const etcd::Findings& findings = *outcome.findings;
  copy.data = outcome.summary ? *outcome.summary : etcd::Summarize(findings, "");
  const bool has_manifest = outcome.node && outcome.node->layout.etcd;
  auto identity = etcd::Identify(findings, has_manifest ? outcome.node->layout.etcd->name : "");
  if (identity) {
    copy.member = std::move(identity->self);
    copy.others = std::move(identity->others);
  } else if (findings.backend) {
    // Without a WAL, it is one of the members that its database lists.
    copy.others = findings.backend->members;
  }
  copy.data.label = copy.member.name.empty()
                        ? place
                        : fmt::format("{} on {}", causes::NameOf(copy.member), place);
  return copy;
}

bool MeansNoData(const Error& error) {
  return error.code == "no-data-directory" || error.code == "no-state-disk";
}

etcd::Copy UnreadablePlace(std::string place, const Error& error) {
  const bool is_locked = error.kind == ErrorKind::kCannotUnlock;
  return etcd::UnreadableCopy(std::move(place), is_locked ? "it is locked" : "it cannot be read");
}

// Talos keeps only its configuration in STATE.
bool MayHoldEtcd(const disk::FoundDisk& disk) { return disk.partition != "STATE"; }

bool MayBeOneCluster(const MemberCopy& a, const MemberCopy& b) {
  // Without a WAL there is no ID. A node's configuration may name members that are long gone.
  const std::uint64_t id = a.data.cluster_id;
  if (id == 0 || b.data.cluster_id == 0 || id == b.data.cluster_id) return true;
  // A cluster that was restored has another ID, but still the addresses of the old one.
  const auto lists = [](const MemberCopy& one, const MemberCopy& other) {
    return std::ranges::any_of(
        one.others, [&](const auto& listed) { return IsSameMember(listed, other.member); });
  };
  return IsSameMember(a.member, b.member) || lists(a, b) || lists(b, a);
}

GivenUp KeepCopy(etcd::Copy kept, std::vector<etcd::Copy> others) {
  others.insert(others.begin(), std::move(kept));
  GivenUp given_up;
  given_up.comparison = etcd::Compare(std::move(others));
  given_up.cost = etcd::CostOfKeeping(given_up.comparison, 0);
  return given_up;
}

GivenUp KeepBackup(const backup::Moment& backup, std::vector<etcd::Copy> others) {
  etcd::Copy kept = backup::CopyOf(backup);
  // A disk that was restored from the same backup is not given up.
  std::erase_if(others, [&](const etcd::Copy& other) {
    return kept.keys && other.origin == etcd::LogOrigin::kRestore &&
           etcd::FindParting(kept, other).second.is_contained();
  });
  GivenUp given_up = KeepCopy(std::move(kept), std::move(others));
  if (given_up.comparison.survivors.front().revision != 0) return given_up;
  given_up.cost = {};
  for (const etcd::Copy& other : std::span(given_up.comparison.survivors).subspan(1)) {
    given_up.cost.lost.push_back(
        fmt::format("any writes of {} that are newer than the backup", other.label));
  }
  return given_up;
}

}  // namespace rescue::session
