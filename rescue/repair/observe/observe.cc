#include "rescue/repair/observe/observe.h"

#include <unistd.h>

#include <future>

#include "rescue/common/base/activity.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/datadir/rescue_records.h"
#include "rescue/repair/observe/certificate_checks.h"
#include "rescue/repair/observe/commands.h"
#include "rescue/repair/observe/member_data.h"
#include "rescue/repair/observe/node_state.h"
#include "rescue/repair/observe/other_copies.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::observe {
namespace {

using causes::Reach;

Listener listener_of_observations = nullptr;

// One observation, step by step.
class Observer {
 public:
  Observer(const datadir::Target& target, const Options& options, LiveSource& live)
      : target_(target), options_(options), live_(live), node_(target) {
    seen().is_copy = target.is_copy();
    live_.FindProcess(observation_);
    seen().access = CheckAccess(target, node_);
  }

  void ReadData() {
    if (!target_.data) return TakeError({ErrorKind::kDataDamaged, "no-data-directory", {}, {}});
    if (options_.findings != nullptr) {
      TakeFindings(*options_.findings, /*is_settled=*/true, options_.findings->check.has_value());
      return;
    }
    MemberData data = ReadMemberData(target_, seen().process.is_running, options_.check_database);
    if (!data.findings) return TakeError(data.findings.error());
    TakeFindings(result_.findings.emplace(*std::move(data.findings)), data.is_settled,
                 data.is_database_checked);
    if (!data.online) return;
    seen().data.confirmed_values = std::move(data.online->confirmed_values);
    // A page that etcd has reused during the first read may hide a revision.
    seen().data.summary.has_failed_guards = data.online->has_failed_guards;
    if (data.online->damage.empty()) return;
    seen().data.corruption.database = std::move(data.online->damage);
    seen().data.corruption.is_served = !data.online->is_fatal;
    AddDamageToSummary();
  }

  void TakeError(const Error& error) {
    result_.error = error;
    if (error.code == "no-data-directory" || IsNotFound(error)) {
      seen().data.state = causes::DataState::kEmpty;
    } else if (error.code == "deleted-files") {
      seen().access.deleted_files = error;
    } else if (seen().access.missing_wal.text.empty()) {
      seen().access.unreadable = error.message;
      if (error.code != "permission") return;
      seen().access.needs_root = ::geteuid() != 0;
      if (const auto owner = datadir::FindEtcdUser(target_);
          owner && ::geteuid() == 0 && owner->uid != 0) {
        seen().access.as_owner =
            fmt::format("setpriv --reuid={} --regid={} --clear-groups", owner->uid, owner->gid);
      }
    }
  }

  Observed Finish() {
    if (!options_.is_for_apply) live_.ReadLog(observation_);
    live_.RunInNetwork(observation_, [&] { ObserveCluster(); });
    if (listener_of_observations != nullptr && !options_.is_for_apply) {
      listener_of_observations(seen());
    }
    result_.observations = std::move(seen());
    return std::move(result_);
  }

 private:
  void ObserveCluster() {
    live_.ProbeMembers(observation_);
    const raftlog::Member& self = seen().self.member;
    seen().configuration = ReadConfiguration(target_, seen().process.is_running);
    CheckConfiguration(observation_, options_.probe ? live_.ResolverOf(target_) : node::Resolver());
    live_.CompleteConfiguration(observation_);
    const node::CertificateFaults faults = FindCertificateFaults(target_);
    const std::vector<std::string>& moved_to = seen().configuration.new_peer_urls;
    seen().certificates = ListCertificateProblems(target_, node_.view(), faults,
                                                  moved_to.empty() ? self.peer_urls : moved_to,
                                                  live_.CheckCertificates(observation_));
    seen().commands = MakeCommands(target_, seen(), findings(), faults);
    if (options_.is_for_rejoin) {
      live_.AskClusterStates(observation_);
      return;
    }
    if (!options_.is_for_apply) {
      Diagnose(faults);
      if (options_.reads_keys || MayBeComparedWithNeighbors()) observation_.ReadKeys();
      return;
    }
    live_.PrepareChoice(observation_);
    if (!MayHaveOtherCopies(target_)) return;
    if (has_data()) seen().data.summary = SummarizeData(target_, *findings());
    seen().copies = ReadOtherCopies(observation_);
  }

  bool MayBeComparedWithNeighbors() {
    return !target_.other_directories.empty() &&
           (!result_.diagnosis.is_healthy() ||
            (seen().data.summary.alone && !datadir::ReadRescueRecords(target_).removed.empty()));
  }

  causes::Observations& seen() { return observation_.seen; }
  const etcd::Findings* findings() const { return observation_.findings; }
  bool has_data() const { return observation_.has_data(); }

  void TakeFindings(const etcd::Findings& findings, bool is_settled, bool is_database_checked) {
    if (const Error* const unknown = findings.Unknown()) return TakeError(*unknown);
    observation_.findings = &findings;
    seen().data = DescribeData(findings, is_settled);
    seen().data.is_database_checked = is_database_checked;
    if (options_.is_for_apply || !has_data()) return;
    seen().data.summary = SummarizeData(target_, findings);
    // What a running etcd writes while it is read resembles damage.
    if (!is_settled) seen().data.summary.damage.clear();
    AddDamageToSummary();
    if (seen().data.summary.alone && !seen().process.is_running &&
        datadir::CanUndoRescue(target_)) {
      seen().data.can_undo = true;
      seen().data.removed_by_rescue = datadir::ReadRescueRecords(target_).removed;
    }
  }

  // The summary comes from one inspection, which beside a running etcd does not see all damage.
  void AddDamageToSummary() {
    const causes::Corruption& found = seen().data.corruption;
    std::vector<std::string>& damage = seen().data.summary.damage;
    for (const std::string& text : {found.database, found.wal, found.behind_snapshot}) {
      if (damage.empty() && !text.empty()) damage.push_back(text);
    }
  }

  void Diagnose(const node::CertificateFaults& faults) {
    live_.CompareMembers(observation_);
    seen().copies = ReadOtherCopies(observation_);
    live_.PrepareChoice(observation_);
    if (seen().data.alarms.no_space) {
      AddUsage(target_, *findings(), seen().configuration.quota, seen().data);
    }
    NoteCoverage(faults);
    result_.diagnosis = causes::Diagnose(seen());
    if (!result_.diagnosis.is_healthy() && live_.AskClusterStates(observation_)) {
      seen().commands = MakeCommands(target_, seen(), findings(), faults);
      result_.diagnosis = causes::Diagnose(seen());
    }
    // Assessing a repair is as much work as a plan, so it is done only if the diagnosis states it.
    const bool has_choice = has_data() && seen().data.corruption.any() && !seen().copies.empty() &&
                            !result_.diagnosis.serves;
    if (result_.diagnosis.data.empty() && !has_choice) return;
    CompleteRepair();
    result_.diagnosis = causes::Diagnose(seen());
  }

  void NoteCoverage(const node::CertificateFaults& faults) {
    const auto note = [&](const char* what, bool is_checked) {
      (is_checked ? seen().checked : seen().unchecked).emplace_back(what);
    };
    const node::Manifest* const etcd = target_.manifest();
    const bool has_configuration =
        etcd != nullptr && !etcd->shell_command && etcd->config_file.empty();
    note("database", seen().data.is_database_checked);
    note("WAL", findings() != nullptr && findings()->log);
    note("alarms", findings() != nullptr && findings()->backend);
    note("free space", target_.data != nullptr && datadir::SpaceForEtcd(target_));
    note("configuration", has_configuration);
    if (!has_configuration || !etcd->tls.empty()) {
      const bool has_read_any = faults.until != 0 || !seen().certificates.empty();
      note("certificates", has_read_any && faults.warnings.empty());
    }
    if (!seen().others.empty()) {
      note("other members", std::ranges::none_of(seen().others, [](const auto& other) {
             return other.reach <= Reach::kUnresolved;
           }));
    }
    if (seen().self.reach == Reach::kHasLeader || seen().process.commits) {
      note("reads", !seen().self.reads.is_unknown());
      std::vector<Fact> compared;  // with each other voter
      for (const causes::MemberState& other : seen().others) {
        if (other.member.id != 0 && !other.member.is_learner)
          compared.push_back(causes::HaveSameData(seen().self, other));
      }
      if (!compared.empty()) note("hashes", std::ranges::none_of(compared, &Fact::is_unknown));
    }
    note("etcd's log", !seen().log.command.empty());
  }

  void CompleteRepair() {
    causes::Data& data = seen().data;
    MemberData full;
    const bool needs_full_check =
        data.corruption.any() && !findings()->check && options_.advice == nullptr;
    if (needs_full_check) {
      full = InspectUntilSettled(target_, /*check_database=*/true, findings());
      if (!full.findings || !full.is_settled) return;
      const bool needs_keys = data.summary.keys || options_.reads_keys;
      data.summary = SummarizeData(target_, *full.findings);
      AddDamageToSummary();
      if (needs_keys) data.summary.keys = etcd::ReadKeys(*target_.data, *full.findings);
    }
    data.repair = AssessRepair(target_, needs_full_check ? *full.findings : *findings(),
                               options_.advice, data.alarms, data.summary);
    if (data.repair.is_possible.is_no() && !seen().is_copy) ConfirmNoRepair();
  }

  // Every rehearsal also fails if an etcd in a crash loop has written since the inspection.
  void ConfirmNoRepair() {
    causes::Data& data = seen().data;
    const bool is_consistent = datadir::ReadConsistently(target_, [&] {
      const MemberData fresh = InspectUntilSettled(target_, /*check_database=*/true, findings());
      data.repair = fresh.findings
                        ? AssessRepair(target_, *fresh.findings, nullptr, data.alarms, data.summary)
                        : causes::Repair();
      return fresh.is_settled && data.repair.is_possible.is_yes();
    });
    if (is_consistent) return;
    data.repair = {};
    data.summary.is_beyond_repair = false;
  }

  const datadir::Target& target_;
  const Options& options_;
  LiveSource& live_;
  const NodeView node_;
  Observation observation_{target_, options_, node_};
  Observed result_;
};

}  // namespace

Observed Observe(const datadir::Target& target, const Options& options, LiveSource& live) {
  const Activity activity("examining the node and its peers");
  Observer observer(target, options, live);
  if (options.before_reading) {
    std::async(std::launch::async, [&] {
      options.before_reading();
      observer.ReadData();
    }).get();
  } else {
    observer.ReadData();
  }
  return observer.Finish();
}

Observed ObserveUnreadable(const datadir::Target& target, const Error& error,
                           const Options& options, LiveSource& live) {
  Observer observer(target, options, live);
  observer.TakeError(error);
  return observer.Finish();
}

void SetListener(Listener listener) { listener_of_observations = listener; }

}  // namespace rescue::observe
