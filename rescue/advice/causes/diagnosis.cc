#include "rescue/advice/causes/diagnosis.h"

#include <nlohmann/json.hpp>

#include "rescue/advice/causes/cures.h"
#include "rescue/advice/causes/data_at_risk.h"
#include "rescue/advice/causes/describe.h"
#include "rescue/advice/causes/detectors.h"
#include "rescue/advice/causes/table.h"
#include "rescue/common/base/step_guard.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

bool IsAsked(const Row& row, const std::vector<Cause>& found) {
  switch (row.applies) {
    case Applies::kWithoutOutage:
      return !compat::Contains(found, Severity::kOutage, &Cause::severity);
    case Applies::kWithoutExit:
      return std::ranges::none_of(found, [](const Cause& cause) {
        return cause.severity == Severity::kOutage && cause.code != "quota-exceeded" &&
               cause.code != "corrupt-alarm";
      });
    case Applies::kWithoutAnyCause:
      return std::ranges::all_of(found, &Cause::is_upgrade_risk);
    case Applies::kAlways:
      break;
  }
  return true;
}

void AddLogEvidence(const Row& row, const Log& log, Cause& cause) {
  const std::string logged = cause.cure == Cure::kNone ? "" : FindInLog(row, log.lines);
  if (logged.empty()) return;
  cause.evidence = cause.evidence.empty()
                       ? fmt::format("etcd logs \"{}\"", logged)
                       : fmt::format("{} (etcd logs \"{}\")", cause.evidence, logged);
}

// The node itself has to be put right before its member can be started, recovered or replaced.
constexpr std::string_view kObstaclesOfNode[] = {
    "data-unreadable",     "no-volume",       "other-directory",      "data-locked",
    "disk-full",           "wrong-version",   "certificate-missing",  "unknown-flag",
    "certificate-expired", "force-flag-left", "certificate-mismatch", "configuration-invalid"};
// These concern the data, so a new member would not have them.
constexpr std::string_view kObstaclesOfData[] = {"files-deleted", "cloned-member", "v2-data",
                                                 "better-copy"};

bool IsObstacle(const Situation& s, const Cause& cause) {
  const bool is_in_node = compat::Contains(kObstaclesOfNode, cause.code) ||
                          compat::Contains(kObstaclesOfData, cause.code) ||
                          (cause.code == "unfinished-repair" && s.access.unfinished_apply);
  return is_in_node && cause.severity == Severity::kOutage && !cause.Does(Action::kCompare);
}

// Whether a new member would fail on this node for the same reason.
bool OutlastsReplacement(const Situation& s, const Cause& cause) {
  if (cause.is_only_logged) return false;
  if (cause.code == "address-in-use") return true;
  // A file with a read error can be left behind.
  if (cause.code == "data-unreadable" && !s.access.unreadable.empty()) return false;
  // Another member's certificate can wait, and a distribution issues new ones to a new member.
  const auto is_own = [](const CertificateProblem& problem) { return problem.member.empty(); };
  if (cause.code.starts_with("certificate-") &&
      (s.configuration.is_generated || std::ranges::none_of(s.certificates, is_own))) {
    return false;
  }
  return IsObstacle(s, cause) && compat::Contains(kObstaclesOfNode, cause.code) &&
         cause.cure != Cure::kRejoin;
}

// Returns how many causes have to be removed before the member is replaced, and puts those first.
std::ptrdiff_t RankAboveReplacement(const Situation& s, std::vector<Cause>& causes) {
  // A supervisor would start etcd after the correction, which must not happen on such data.
  constexpr std::string_view kOtherHistory[] = {"cloned-member", "cluster-split",
                                                "cluster-id-mismatch", "members-diverged"};
  const auto must_not_run = [&](const Cause& cause) {
    return compat::Contains(kOtherHistory, cause.code) && cause.severity == Severity::kOutage;
  };
  const bool would_found_cluster = s.data.state == DataState::kEmpty &&
                                   s.configuration.lists_only_itself && !s.IsRejoinUnfinished();
  if (would_found_cluster || std::ranges::any_of(causes, must_not_run)) return 0;
  const auto rest = std::ranges::stable_partition(
      causes, [&](const Cause& cause) { return OutlastsReplacement(s, cause); });
  return rest.begin() - causes.begin();
}

// A supervisor starts etcd as soon as an obstacle is gone. Without its data, etcd would then found
// an empty cluster. So the data comes first, or else etcd is stopped until it is back.
void KeepFromStartingEmpty(const Situation& s, std::vector<Cause>& causes) {
  const auto is_obstacle = [](const Cause& cause) {
    return compat::Contains(kObstaclesOfNode, cause.code) && cause.code != "no-volume" &&
           cause.code != "other-directory";
  };
  if (!s.WouldStartEmpty() || !is_obstacle(causes.front())) return;
  // On a full disk, there is only room to rename a directory.
  const bool has_room = !compat::Contains(causes, "disk-full", &Cause::code);
  const auto data = std::ranges::find_if(causes, [&](const Cause& cause) {
    return cause.code == "better-copy" ||
           (has_room && (cause.code == "no-data" || cause.code == "member-emptied"));
  });
  if (data != causes.end()) {
    std::rotate(causes.begin(), data, data + 1);
    return;
  }
  Cause& cause = causes.front();
  cause.details.emplace_back("its data is missing too, so etcd would start as an empty cluster");
  Steps steps = s.commands.stop;
  // Stopping a static pod moves the manifest, so the cure would name a file that is gone.
  if (steps.empty() || !s.configuration.is_pod) Append(steps, cause.steps);
  std::erase_if(steps, [](const Step& step) { return step.action == Action::kStart; });
  if (steps.empty() || steps.back().action != Action::kDiagnose) {
    steps.push_back(OwnCommand(s, Action::kDiagnose));
  }
  cause.steps = std::move(steps);
}

// Starting an intact member helps only if it is merely stopped, or lacks quorum. Causes that lead
// to a command of this program, or to a question, concern the whole cluster.
bool KeepsFromStarting(const Cause& cause) {
  const auto is_own_command = [](const Step& step) { return step.action >= Action::kDiagnose; };
  return cause.severity == Severity::kOutage && cause.code != "stopped" &&
         cause.code != "quorum-lost" && cause.cure == Cure::kManual && cause.question.empty() &&
         std::ranges::none_of(cause.steps, is_own_command);
}

std::string FindObstacle(const Situation& s, const std::vector<Cause>& causes, bool is_intact) {
  const auto found =
      std::ranges::find_if(causes, [&](auto& cause) { return IsObstacle(s, cause); });
  if (found != causes.end()) return found->summary;
  const bool would_be_started = is_intact && !s.responds();
  return would_be_started && KeepsFromStarting(causes.front()) ? causes.front().summary : "";
}

// Whether the line with which etcd has exited is one of the messages of this cause.
bool IsKnownByExit(const Situation& s, const Cause& cause) {
  return !s.log.has_script_failed &&
         (s.DiedOf(cause.code) || (cause.code == "member-removed" && s.Logs(cause.code)));
}

// Quotes the last line of what has failed, in the evidence of the first cause.
void QuoteLastError(const Situation& s, Diagnosis& diagnosis) {
  Cause& first = diagnosis.causes.front();
  if (s.responds() || IsKnownByExit(s, first)) return;
  diagnosis.last_error = DescribeExit(s.log);
  // These two consist of that quote.
  if (diagnosis.last_error.empty() || first.code == "unknown" || first.code == "crash-loop") return;
  first.evidence += (first.evidence.empty() ? "" : "; ") + diagnosis.last_error;
}

void QuoteKernel(const Situation& s, Cause& first) {
  // Most denials do no harm, so one counts only if etcd may have failed on it.
  const bool is_denied = !s.responds() && (s.log.lines.empty() || s.Logs("data-unreadable") ||
                                           DescribeExit(s.log).contains("permission denied"));
  for (const std::string& line : {s.WasKilledForMemory() ? s.kernel.oom_kill : "",
                                  is_denied ? s.kernel.denial : "", s.kernel.device_error}) {
    if (line.empty() || line == first.evidence) continue;
    (first.evidence.empty() ? first.evidence : first.details.emplace_back()) = line;
  }
}

Steps AfterSaving(const Situation& s, Steps steps) {
  if (steps.empty() || !s.has_data()) return steps;
  return AfterCopy(s.commands.save_first, std::move(steps));
}

// Returns how the first command of this program in the steps is typed on a node without a shell.
std::string Launch(const Commands& commands, const Steps& steps) {
  const auto own = std::ranges::find_if(steps, [](const Step& step) {
    return step.action >= Action::kDiagnose && !step.command.verb.empty();
  });
  if (commands.launcher.empty() || own == steps.end()) return {};
  const std::vector<std::string> arguments = own->command.arguments();
  // The launcher takes the arguments as one word, with commas between them.
  const bool fits = std::ranges::none_of(arguments, [](const std::string& argument) {
    return argument.find_first_of("', ") != std::string::npos;
  });
  const bool is_local = own->place == StepPlace() || own->place == StepPlace::Here();
  if (!is_local || own->action == Action::kCompare || !fits) {
    return commands.launcher + ",ARGUMENTS (with the address of the node in question)";
  }
  return fmt::format("{},{}", commands.launcher, fmt::join(arguments, ","));
}

bool IsOutvoted(const Situation& s) {
  Members majority = s.leading;
  std::erase_if(majority, [&](const raftlog::Member& member) {
    const MemberState& other = s.StateOf(member);
    return !HaveSameData(s.self, other).is_no() || !HaveSameData(*s.home, other).is_yes();
  });
  return s.serves && 2 * CountVoters(majority) > s.voters &&
         !s.WeighAgainst(*s.home).has_more.is_yes();
}

MemberReport MakeReport(const Situation& s, const Steps& unguarded_rejoin,
                        const std::vector<Cause>& causes) {
  const Data& data = s.data;
  MemberReport report;
  report.member = s.self.member;
  for (const MemberState& other : s.others) {
    report.others.push_back(other.member);
    const bool is_behind = other.reach == Reach::kHasLeader && data.summary.revision > 1 &&
                           other.member.id != 0 && s.WeighAgainst(other).has_forked() &&
                           s.WeighAgainst(other).has_more.is_yes();
    if (is_behind || HaveSameData(s.self, other).is_no()) {
      report.differs_from.push_back(NameOf(other.member));
    }
  }
  for (const raftlog::Member& up : OnRunningMachines(s)) report.seen_up.push_back(NameOf(up));
  report.has_data = s.has_data();
  report.is_intact = s.has_data() && !data.corruption.any() && !data.is_removed &&
                     !s.IsRejoinUnfinished() &&
                     !compat::Contains(data.alarms.corrupt, s.self.member.id);
  // Without a leader, the member list cannot be updated, so starting this member would not help.
  if (const Configuration& now = s.configuration;
      !now.new_peer_urls.empty() && !s.serves && s.leading.empty()) {
    std::vector<std::string>& urls = report.member.peer_urls;
    urls.insert(urls.begin(), now.new_peer_urls.begin(), now.new_peer_urls.end());
    report.member.client_urls = now.new_client_urls;
    report.is_intact = false;
  }
  report.is_unreadable = data.state == DataState::kUnknown ||
                         (!s.has_data() && !s.access.unmounted.empty()) ||
                         (s.search.has_found_nothing && !s.search.is_complete());
  if (s.self.member.peer_urls.empty()) report.addresses = s.search.addresses;
  if (s.better_copy && !s.better_copy->copy->put_back.empty()) {
    report.set_aside_writes = s.better_copy->writes;
  }
  report.target = TargetArguments(s.commands);
  report.responds = s.responds();
  report.serves = s.serves;
  report.is_outvoted = s.home != nullptr && IsOutvoted(s);
  report.is_repairable = s.has_data() && data.summary.usable() && !data.repair.is_possible.is_no();
  report.obstacle = FindObstacle(s, causes, report.is_intact);
  report.loss = data.repair.loss;
  report.start = s.commands.start;
  const auto explains_exit = [&](const Cause& cause) { return IsKnownByExit(s, cause); };
  if (const std::string exit = DescribeExit(s.log);
      !exit.empty() && !s.responds() && std::ranges::none_of(causes, explains_exit)) {
    report.start.push_back({.sentence = "if it exits again, first remove the cause of " + exit});
  }
  if (s.commands.shut_down.empty()) {
    report.stop = AfterSaving(s, ConfirmedStop(s));
  } else if (s.responds() || report.is_intact) {
    report.stop = s.commands.shut_down;
  }
  report.apply = AfterSaving(s, ApplySteps(s));
  report.consents = data.repair.consents;
  // compare may keep another copy than the one that has all of this member's data.
  report.rejoin =
      GuardData(unguarded_rejoin, {.has_nothing_of_its_own = !s.has_data() && IsDataSafe(s),
                                   .set_aside = s.commands.set_aside});
  report.untried = s.commands.untried;
  return report;
}

// Unlike rejoin, a distribution does not compare the old data with the cluster's first.
void StateLossOfReplacement(const Situation& s, Cause& cause) {
  const auto heading = std::ranges::find(cause.steps, Action::kReplaceMember, &Step::action);
  if (heading == cause.steps.end() || IsDataSafe(s)) return;
  heading->sentence += "; any write that only this member has is lost";
}

// Whatever the cause is, the data of an empty member may only be in another place.
void MentionOtherData(const Situation& s, Cause& cause) {
  const std::vector<std::string> lines = DescribeSearch(s);
  if (!lines.empty() && cause.evidence.empty()) cause.evidence = "this member has no keys";
  std::ranges::copy(lines, std::back_inserter(cause.details));
}

std::string DescribeComparison(const Observations& seen) {
  if (!compat::Contains(seen.checked, "hashes") && !compat::Contains(seen.unchecked, "hashes"))
    return {};
  Members compared;
  Members left_out;
  for (const MemberState& other : seen.others) {
    if (other.member.id == 0 || other.member.is_learner) continue;
    (HaveSameData(seen.self, other).is_unknown() ? left_out : compared).push_back(other.member);
  }
  if (compared.empty()) return "hash not compared with " + NamesOf(left_out, " or ");
  return "hash compared with " + NamesOf(compared, " and ") +
         (left_out.empty() ? "" : ", but not with " + NamesOf(left_out, " or "));
}

}  // namespace

std::string_view Name(Severity severity) {
  return WordFor(severity, {"outage", "degraded", "warning", "none", "warning"});
}

std::string_view Name(Cure cure) { return WordFor(cure, {"none", "apply", "rejoin", "manual"}); }

Diagnosis Diagnose(const Observations& observations) {
  const Situation situation(observations);
  Diagnosis diagnosis;
  const raftlog::Member& self = situation.self.member;
  diagnosis.member = self.name.empty() ? situation.name : NameOf(self);
  diagnosis.serves = situation.serves;
  diagnosis.checked = observations.checked;
  diagnosis.unchecked = observations.unchecked;
  diagnosis.compared = DescribeComparison(observations);
  diagnosis.confirmed_values = observations.data.confirmed_values;
  diagnosis.warning = observations.endpoint_problem;
  if (observations.data.summary.has_failed_guards) diagnosis.warning = etcd::kFailedGuards;
  for (const Row& row : AllRows()) {
    auto cause = IsAsked(row, diagnosis.causes) ? row.detect(situation) : std::nullopt;
    if (!cause) continue;
    cause->code = row.code;
    AddLogEvidence(row, observations.log, *cause);
    StateLossOfReplacement(situation, *cause);
    diagnosis.causes.push_back(*std::move(cause));
  }
  std::ranges::stable_sort(diagnosis.causes, {}, &Cause::severity);
  if (compat::Contains(diagnosis.causes, Cure::kRejoin, &Cause::cure)) {
    std::ranges::stable_partition(diagnosis.causes, std::not_fn(&Cause::is_only_logged));
  }
  // compare would only send the operator back here.
  if (diagnosis.first().Does(Action::kCompare)) {
    std::ranges::stable_partition(diagnosis.causes,
                                  [&](const Cause& cause) { return IsObstacle(situation, cause); });
  } else if (diagnosis.first().Does(Action::kRejoin) || diagnosis.first().cure == Cure::kRejoin ||
             situation.IsRejoinUnfinished()) {
    RankAboveReplacement(situation, diagnosis.causes);
  }
  KeepFromStartingEmpty(situation, diagnosis.causes);
  if (observations.is_empty()) MentionOtherData(situation, diagnosis.causes.front());
  Cause& first = diagnosis.causes.front();
  Append(first.note, NoteGivenUpCopy(situation));
  if (!situation.commands.leave_layer.empty() &&
      !compat::Contains(first.steps, Destroys::kContainerLayer, &Step::destroys)) {
    first.note.push_back({.sentence = std::string(kDataInLayer)});
  }
  QuoteLastError(situation, diagnosis);
  QuoteKernel(situation, first);
  // Almost every cure ends etcd or replaces its pod, if only to change a flag.
  const bool only_refers =
      situation.serves && first.steps.size() == 1 && first.Does(Action::kDiagnose);
  if (first.severity <= Severity::kDegraded && first.cure != Cure::kRejoin && !only_refers) {
    Steps& earliest = first.if_yes.empty() ? first.steps : first.if_yes;
    earliest = AfterSaving(situation, earliest);
  }
  diagnosis.launch = Launch(situation.commands, first.steps);
  const bool is_data_safe = first.cure == Cure::kRejoin && IsDataSafe(situation);
  diagnosis.cluster = DescribeCluster(situation, is_data_safe ? ", so no data is at risk" : "");
  const bool lacks_leader = !situation.serves && situation.home == nullptr;
  const bool may_recover = first.cure == Cure::kApply || first.Does(Action::kCompare) ||
                           (!first.if_yes.empty() && !situation.serves) ||
                           (lacks_leader && situation.voters > 1);
  if (situation.has_data() && may_recover) diagnosis.data = DescribeData(situation);
  // An emptied node may no longer know which member it was.
  const bool is_empty = situation.data.state == DataState::kEmpty;
  if (!situation.is_copy && (is_empty || !situation.self.member.peer_urls.empty())) {
    diagnosis.report = MakeReport(situation, observations.commands.rejoin, diagnosis.causes);
  }
  return diagnosis;
}

std::optional<Cause> FindObstacleToNewMember(const Observations& observations) {
  std::vector<Cause> causes = Diagnose(observations).causes;
  // rejoin examines a lock itself, for longer.
  std::erase_if(causes, [](const Cause& cause) { return cause.code == "data-locked"; });
  if (RankAboveReplacement(Situation(observations), causes) == 0) return std::nullopt;
  return causes.front();
}

std::string DescribeExit(const Log& log) {
  const std::string& fatal = log.last_fatal.empty() ? log.foreign_fatal : log.last_fatal;
  if (!fatal.empty()) return "the last fatal log line: " + fatal;
  if (!log.last_before_exit.empty()) return "the last log line: " + log.last_before_exit;
  return log.supervisor_report.empty() ? "" : "the supervisor's report: " + log.supervisor_report;
}

Diagnosis DiagnoseLostPod(const std::string& name_space, const std::string& pod,
                          const std::vector<std::string>& candidates) {
  Diagnosis diagnosis;
  diagnosis.member = Printable(pod);
  diagnosis.checked = {"processes", "this machine's disk"};
  diagnosis.causes = {
      {.code = "undetermined",
       .severity = Severity::kWarning,
       .summary = fmt::format("etcd in pod {}/{} was not seen running, and its data was not found.",
                              Printable(name_space), Printable(pod)),
       .steps = {{.sentence = "find the pod's volume, and run diagnose on its data directory",
                  .command = fmt::format("kubectl -n {} describe pod {}", ShellWord(name_space),
                                         ShellWord(pod)),
                  .action = Action::kLook}}}};
  Cause& cause = diagnosis.causes.front();
  if (!candidates.empty()) cause.evidence = "its etcd may use any of these directories:";
  for (const std::string& path : candidates) cause.details.push_back("/" + Printable(path, 400));
  return diagnosis;
}

nlohmann::json ToJson(const Diagnosis& diagnosis) {
  nlohmann::json causes = nlohmann::json::array();
  for (const Cause& cause : diagnosis.causes) {
    std::vector<std::string> evidence = cause.details;
    if (!cause.evidence.empty()) evidence.insert(evidence.begin(), cause.evidence);
    causes.push_back({{"code", cause.code},
                      {"severity", Name(cause.severity)},
                      {"summary", cause.summary},
                      {"evidence", std::move(evidence)},
                      {"cure", Name(cause.cure)},
                      {"note", TextOf(WithoutHere(cause.note))},
                      {"next", AsScript(cause.steps).text()},
                      {"steps", rescue::ToJson(cause.steps)}});
  }
  const Cause& first = diagnosis.first();
  nlohmann::json document = {
      {"healthy", diagnosis.is_healthy()}, {"cause", first.code},
      {"causes", std::move(causes)},       {"steps", rescue::ToJson(first.steps)},
      {"member", diagnosis.member},        {"cluster", diagnosis.cluster},
      {"checked", diagnosis.checked},      {"unchecked", diagnosis.unchecked}};
  if (!first.question.empty()) document["question"] = first.question;
  if (!first.if_yes.empty()) document["if_yes"] = rescue::ToJson(first.if_yes);
  if (!diagnosis.confirmed_values.empty())
    document["confirmed_values"] = diagnosis.confirmed_values;
  if (!diagnosis.compared.empty()) document["compared"] = diagnosis.compared;
  if (!diagnosis.warning.empty()) document["warning"] = diagnosis.warning;
  if (!diagnosis.launch.empty()) document["launch"] = diagnosis.launch;
  if (!diagnosis.data.empty()) document["data"] = diagnosis.data;
  if (diagnosis.report) document["member_data"] = ToJson(*diagnosis.report);
  return document;
}

}  // namespace rescue::causes
