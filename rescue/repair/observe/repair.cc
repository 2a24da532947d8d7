#include "rescue/repair/observe/repair.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan_text.h"
#include "rescue/etcd/plan/strategies.h"
#include "rescue/repair/datadir/rescue_records.h"

namespace rescue::observe {
namespace {

// A lost end of the WAL is not counted, because it already shortens the member's position.
std::uint64_t CountGaps(const etcd::Findings& findings, const etcd::Loss& loss) {
  if (etcd::LogIsForeign(findings)) {
    return findings.LastIndex() - std::min(findings.LastIndex(), findings.ConsistentIndex());
  }
  return loss.has_gaps() ? std::max<std::uint64_t>({loss.writes, loss.keys, 1}) : 0;
}

}  // namespace

Result<etcd::Advice> PlanEveryStrategy(const datadir::Target& target, const FileView& data,
                                       const etcd::Findings& findings) {
  etcd::PlanOptions base;
  base.token = "etcd-rescue";  // only to see whether a restore with new IDs works
  base.keys_read_first = target.places.host.kind->keys_read_first;
  if (const node::Manifest* const etcd = target.manifest(); etcd != nullptr && !findings.log) {
    base.name = etcd->name;
    base.peer_urls = etcd->initial_advertise_peer_urls;
  }
  return etcd::Advise(data, findings, base);
}

etcd::Copy SummarizeData(const datadir::Target& target, const etcd::Findings& findings) {
  const datadir::RescueRecords records = datadir::ReadRescueRecords(target);
  etcd::Copy summary = etcd::DescribeCopy(*target.data, findings, target.name, records);
  summary.was_rescued = summary.alone && !records.removed.empty();
  if (target.manifest() != nullptr) summary.server_version = target.manifest()->version;
  return summary;
}

causes::Repair AssessRepair(const datadir::Target& target, const etcd::Findings& findings,
                            const etcd::Advice* advice, const causes::Alarms& alarms,
                            etcd::Copy& summary) {
  Result<etcd::Advice> made;
  if (advice == nullptr) {
    made = PlanEveryStrategy(target, *target.data, findings);
    if (!made) return {};
    advice = &*made;
  }
  const etcd::RepairVerdict verdict = etcd::JudgeRepair(*advice);
  summary.is_beyond_repair = verdict.is_possible.is_no();
  // The missing option only names the member, so an intact database is kept whole.
  if (verdict.is_possible.is_unknown() && findings.backend && !etcd::BackendIsLost(findings))
    summary.repair_loss = 0;
  if (verdict.way == nullptr) return {.is_possible = verdict.is_possible};
  const etcd::Alternative& way = *verdict.way;
  const etcd::PlanOptions& options = way.options;
  summary.repair_loss = CountGaps(findings, way.facts->loss);
  causes::Repair repair{.is_possible = Fact::Yes()};
  if (!way.facts->loss.none()) repair.loss = etcd::Describe(way.facts->loss);
  repair.needs_stopped_etcd = options.strategy != etcd::Strategy::kForceNewCluster;
  if (repair.needs_stopped_etcd) {
    repair.options.push_back({"--strategy", std::string(etcd::Name(options.strategy))});
  }
  if (options.keep_ids) repair.options.push_back({"--keep-ids"});
  if (options.strategy != etcd::Strategy::kRebuild) {
    if (!alarms.corrupt.empty()) repair.options.push_back({"--clear-alarms"});
    if (alarms.no_space) repair.options.push_back({"--compact"});
  }
  if (options.accept_cut_tail) repair.consents.push_back({"--accept-cut-tail"});
  if (options.accept_loss) repair.consents.push_back({"--accept-loss"});
  for (const std::string& code : options.accepted) repair.consents.push_back({"--accept", code});
  return repair;
}

}  // namespace rescue::observe
