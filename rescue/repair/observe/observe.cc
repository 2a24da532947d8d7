#include "rescue/repair/observe/observe.h"

#include <filesystem>
#include <thread>

#include "rescue/advice/node/machine.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/host/processes.h"
#include "rescue/live/cluster/certificate_checks.h"
#include "rescue/live/cluster/changing_files.h"
#include "rescue/live/cluster/etcd_network.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/cluster/rejoin_site.h"
#include "rescue/repair/datadir/rescue_records.h"
#include "rescue/repair/observe/commands.h"
#include "rescue/repair/observe/etcd_log.h"
#include "rescue/repair/observe/logged_urls.h"
#include "rescue/repair/observe/member_data.h"
#include "rescue/repair/observe/members.h"
#include "rescue/repair/observe/node_state.h"
#include "rescue/repair/observe/other_copies.h"
#include "rescue/repair/observe/repair.h"
#include "rescue/repair/observe/running_copies.h"
#include "rescue/repair/observe/tls_files.h"

namespace rescue::observe {
namespace {

using causes::Reach;

constexpr int kMaxProbesWhenStarved = 3;

Listener listener_of_observations = nullptr;

// Whether far more threads are waiting to run than there are processors. The number is the fourth
// field of /proc/loadavg, or the average of the last minute in the first.
bool IsCpuStarved() {
  const auto fields = WordsOf(host::FirstLine("/proc/loadavg"));
  if (fields.size() < 4) return false;
  const double runnable =
      std::max(std::strtod(fields[0].c_str(), nullptr), std::strtod(fields[3].c_str(), nullptr));
  return runnable > 2.0 * std::thread::hardware_concurrency();
}

bool HasTimeout(const live::MemberSurvey& survey) {
  return std::ranges::any_of(survey.others, [](const live::Peer& peer) {
    return peer.contact == live::Contact::kUnknown || peer.contact == live::Contact::kNoAnswer;
  });
}

// One observation, step by step. The target has no `data` if its directory could not be opened.
class Observer {
 public:
  Observer(const datadir::Target& target, const Options& options)
      : target_(target), options_(options), node_(target), process_(FindProcess(target)) {
    seen().is_copy = live::IsCopy(target);
    seen().process = process_.observed;
    seen().access = CheckAccess(target, node_);
  }

  void ReadData() {
    if (options_.findings != nullptr) {
      TakeFindings(*options_.findings, /*is_settled=*/true, options_.findings->check.has_value());
      return;
    }
    MemberData data =
        ReadMemberData(target_, process_.observed.is_running, options_.check_database);
    if (!data.findings) return TakeError(data.findings.error());
    TakeFindings(result_.findings.emplace(*std::move(data.findings)), data.is_settled,
                 data.is_database_checked);
    if (!data.database_damage.empty())
      seen().data.corruption.database = std::move(data.database_damage);
  }

  void TakeError(const Error& error) {
    result_.error = error;
    if (error.code == "no-data-directory" || IsNotFound(error)) {
      seen().data.state = causes::DataState::kEmpty;
    } else if (error.code == "deleted-files") {
      seen().access.deleted_files = error;
    } else {
      seen().access.unreadable = error.message;
      seen().access.needs_root = error.code == "permission";
    }
  }

  Observed Finish() {
    if (!options_.is_for_apply) log_ = ReadEtcdLog(target_, node_, process_);
    seen().log = log_.log;
    if (!options_.is_for_apply && !process_.observed.is_running) {
      seen().process.overdue = FindOverdueStart(target_, node_, log_);
    }
    // This comes first, because the probe's own connections would count.
    seen().process.is_connected = IsConnectedToMember(target_, process_, findings_);
    host::RunIn(live::FindEtcdNetwork(target_, live::Outlives::kNothing),
                [&] { ObserveCluster(); });
    if (listener_of_observations != nullptr && !options_.is_for_apply) {
      listener_of_observations(seen());
    }
    return std::move(result_);
  }

 private:
  void ObserveCluster() {
    ProbeUntilCertain();
    causes::Configuration& configuration = seen().configuration;
    configuration = ReadConfiguration(target_, survey().self, process_.observed.is_running);
    if (configuration.version == 0) configuration.version = log_.version;
    for (const std::string& url : FindExpectedOwnUrl(log_)) {
      if (!std::ranges::contains(survey().self.peer_urls, url) && live::IsLocalUrl(url)) {
        configuration.new_peer_urls = {url};
      }
    }
    const node::CertificateFaults faults = live::FindCertificateFaults(target_);
    seen().certificates = CheckTlsFiles(target_, node_.view(), faults, survey());
    seen().commands = MakeCommands(target_, seen(), findings_, faults);
    if (!options_.is_for_apply) return Diagnose(faults);
    AskRevisionOfSmallCluster(target_, survey(), seen());
    if (!MayHaveOtherCopies(target_)) return;
    if (has_data()) seen().data.summary = SummarizeData(target_, *findings_);
    seen().copies = ReadOtherCopies(target_, seen());
  }

  causes::Observations& seen() { return result_.observations; }
  live::MemberSurvey& survey() { return result_.survey; }
  bool has_data() { return seen().data.state == causes::DataState::kPresent; }

  void TakeFindings(const etcd::Findings& findings, bool is_settled, bool is_database_checked) {
    if (const Error* const unknown = findings.Unknown()) return TakeError(*unknown);
    findings_ = &findings;
    seen().data = DescribeData(findings, is_settled);
    seen().data.is_database_checked = is_database_checked;
    if (options_.is_for_apply || !has_data()) return;
    seen().data.summary = SummarizeData(target_, findings);
    // What a running etcd writes while it is read resembles damage.
    if (!is_settled) seen().data.summary.damage.clear();
    if (seen().data.summary.alone && !process_.observed.is_running &&
        datadir::CanUndoRescue(target_)) {
      seen().data.can_undo = true;
      seen().data.removed_by_rescue = datadir::ReadRescueRecords(target_).removed;
    }
  }

  // On a starved machine this program's own delays look like timeouts of healthy members. In a
  // cluster that works, a longer wait is better than a false alarm.
  void ProbeUntilCertain() {
    for (int round = 0; round < kMaxProbesWhenStarved; ++round) {
      Probe();
      const bool serves = seen().self.reach == Reach::kHasLeader || seen().process.commits;
      if (!serves || !HasTimeout(survey()) || !IsCpuStarved()) return;
    }
  }

  void Probe() {
    const bool is_running = process_.observed.is_running;
    const bool is_outside = process_.id != 0 && !host::SharesNetworkWith(process_.id);
    const bool asks_local = is_running && !options_.is_for_apply && !is_outside;
    survey() = options_.survey != nullptr && !is_running && !seen().data.can_undo
                   ? *options_.survey
                   : live::SurveyMembers(target_, has_data() ? findings_ : nullptr,
                                         {.name = options_.name,
                                          .why_not = options_.probe ? "" : "probing is disabled",
                                          .includes_local = asks_local,
                                          .logged_urls = FindLoggedCallers(log_),
                                          .logged_cluster = FindLoggedCluster(log_),
                                          .former_members = seen().data.removed_by_rescue});
    if (has_data()) {
      seen().data.cluster_id = survey().cluster_id;
      seen().data.is_removed = survey().is_removed;
    }
    TakeSurvey(survey(), is_outside, seen());
    if (!survey().local && is_running) {
      seen().self.reason = options_.probe
                               ? "etcd's peer port cannot be probed from where etcd-rescue runs"
                               : "it was not probed";
    }
    if (is_running && !options_.is_for_apply && has_data() &&
        seen().self.reach != Reach::kHasLeader) {
      seen().process.commits = HasCommittedSince(target_, *findings_);
    }
  }

  void Diagnose(const node::CertificateFaults& faults) {
    CheckService(target_, survey(), seen());
    if (has_data() && options_.check_database) CompareHashes(target_, *findings_, survey(), seen());
    seen().copies = ReadOtherCopies(target_, seen());
    AskRevisions(target_, survey(), seen());
    if (seen().data.state == causes::DataState::kEmpty) {
      AskRevisionOfSmallCluster(target_, survey(), seen());
    }
    if (seen().data.alarms.no_space) {
      AddUsage(target_, *findings_, seen().configuration.quota, seen().data);
    }
    if (std::ranges::contains(seen().others, Reach::kHasLeader, &causes::MemberState::reach)) {
      seen().site = live::ObserveRejoinSite(target_, survey().self.peer_urls);
    }
    NoteCoverage();
    result_.diagnosis = causes::Diagnose(seen());
    if (!result_.diagnosis.is_healthy() && AskClusterStates(target_, survey(), seen())) {
      seen().commands = MakeCommands(target_, seen(), findings_, faults);
      result_.diagnosis = causes::Diagnose(seen());
    }
    // Assessing a repair is as much work as a plan, so it is done only if the diagnosis states it.
    const bool has_choice = has_data() && seen().data.corruption.any() && !seen().copies.empty() &&
                            !result_.diagnosis.serves;
    if (result_.diagnosis.data.empty() && !has_choice) return;
    CompleteRepair();
    result_.diagnosis = causes::Diagnose(seen());
  }

  void NoteCoverage() {
    const auto note = [&](const char* what, bool is_checked) {
      (is_checked ? seen().checked : seen().unchecked).emplace_back(what);
    };
    const bool has_configuration = target_.manifest() != nullptr;
    note("database", seen().data.is_database_checked);
    note("WAL", findings_ != nullptr);
    note("alarms", findings_ != nullptr);
    note("free space", target_.data != nullptr);
    note("configuration", has_configuration);
    note("certificates", has_configuration);
    if (!seen().others.empty()) {
      note("other members", std::ranges::none_of(seen().others, [](const auto& other) {
             return other.reach <= Reach::kUnresolved;
           }));
    }
    if (seen().self.reach == Reach::kHasLeader || seen().process.commits) {
      note("reads", !seen().self.reads.is_unknown());
      const auto is_compared = [&](const causes::MemberState& other) {
        return other.member.id == 0 || other.member.is_learner ||
               !causes::HaveSameData(seen().self, other).is_unknown();
      };
      const bool has_others = std::ranges::any_of(
          seen().others, [](const causes::MemberState& other) { return other.member.id != 0; });
      if (has_others) note("hashes", std::ranges::all_of(seen().others, is_compared));
    }
    note("etcd's log", !seen().log.command.empty());
  }

  void CompleteRepair() {
    causes::Data& data = seen().data;
    MemberData full;
    const bool needs_full_check =
        data.corruption.any() && !findings_->check && options_.advice == nullptr;
    if (needs_full_check) {
      full = InspectUntilSettled(target_, /*check_database=*/true);
      if (!full.findings || !full.is_settled) return;
      data.summary = SummarizeData(target_, *full.findings);
    }
    data.repair = AssessRepair(target_, needs_full_check ? *full.findings : *findings_,
                               options_.advice, data.alarms, data.summary);
    if (data.repair.is_possible.is_no() && !seen().is_copy) ConfirmNoRepair();
  }

  // Every rehearsal also fails if an etcd in a crash loop has written since the inspection.
  void ConfirmNoRepair() {
    causes::Data& data = seen().data;
    const bool is_consistent = live::ReadConsistently(target_, [&] {
      const MemberData fresh = InspectUntilSettled(target_, /*check_database=*/true);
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
  const NodeView node_;
  const LocalProcess process_;
  EtcdLog log_;
  Observed result_;
  const etcd::Findings* findings_ = nullptr;
};

}  // namespace

Observed Observe(const datadir::Target& target, const Options& options) {
  Observer observer(target, options);
  if (options.before_reading) {
    std::thread([&] {
      options.before_reading();
      observer.ReadData();
    }).join();
  } else {
    observer.ReadData();
  }
  return observer.Finish();
}

Result<Observed> ObserveUnopened(const std::string& directory, const Error& error,
                                 const Options& options) {
  std::error_code ignored;
  const bool is_missing = IsNotFound(error) && !std::filesystem::exists(directory, ignored);
  if (!is_missing && !IsReadError(error) && error.code != "deleted-files") return Fail(error);
  node::Layout layout = node::LayoutOnMachine(
      *node::MachineFiles(), std::filesystem::absolute(directory, ignored).string());
  const bool is_of_node = layout.etcd || !layout.sqlite.empty() || !layout.covered_by.empty() ||
                          !layout.without_etcd.empty() || directory == FindMissingDirectory() ||
                          !options.access.endpoints.empty();
  if (is_missing && !is_of_node) return Fail(error);
  datadir::Target target;
  target.name = directory;
  target.words = target.words_without_journal = ShellWord(directory);
  target.places.kind = layout.kind;
  target.access = options.access;
  if (is_of_node) target.node.emplace().layout = std::move(layout);
  Observer observer(target, options);
  observer.TakeError(error);
  return observer.Finish();
}

Result<Observed> ObserveDirectory(const std::string& directory, const std::string& journal,
                                  const std::string& wal_directory, const Options& options) {
  auto target = datadir::OpenDirectory(directory, journal, wal_directory);
  if (!target) return ObserveUnopened(directory, target.error(), options);
  target->access = options.access;
  return Observe(*target, options);
}

std::string FindMissingDirectory() {
  const auto present = datadir::LocalDataDirectories();
  if (present ? !present->empty() : present.error().code != "no-data-directory") return {};
  const auto place = node::FindPlaceForData(*node::MachineFiles());
  return place ? "/" + place->data_directory : "";
}

std::vector<std::string> FindAllDirectories() {
  auto directories = datadir::LocalDataDirectories().value_or(std::vector<std::string>());
  const auto add = [&](std::string path) {
    if (!path.empty() && !std::ranges::contains(directories, path))
      directories.push_back(std::move(path));
  };
  const auto files = node::MachineFiles();
  for (const std::string& path : node::FindPodDataDirectories(*files)) add("/" + path);
  std::ranges::for_each(node::FindEmptiedDirectories(*files), add);
  if (directories.empty()) add(FindMissingDirectory());
  return directories;
}

std::optional<Observed> ObserveMissingDirectory() {
  const std::string directory = FindMissingDirectory();
  if (directory.empty()) return std::nullopt;
  auto observed = ObserveDirectory(directory, {}, {});
  return observed ? std::optional(*std::move(observed)) : std::nullopt;
}

void SetListener(Listener listener) { listener_of_observations = listener; }

}  // namespace rescue::observe
