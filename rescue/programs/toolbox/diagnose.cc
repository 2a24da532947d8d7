#include <unistd.h>

#include "rescue/common/base/json.h"
#include "rescue/live/cluster/member_client.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/expectation.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/access_options.h"
#include "rescue/programs/toolbox/conversation.h"
#include "rescue/programs/toolbox/local_diagnosis.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

// The commands for a StatefulSet start and stop all of its pods, so each pod has its own diagnosis.
std::vector<node::LocalCluster> WithPodsApart(const std::vector<node::LocalCluster>& clusters) {
  std::vector<node::LocalCluster> apart;
  for (const node::LocalCluster& cluster : clusters) {
    if (cluster.front().stateful_set.empty()) {
      apart.push_back(cluster);
      continue;
    }
    for (const node::LocalMember& pod : cluster) apart.push_back({pod});
  }
  return apart;
}

// Advice to run diagnose on a pod is needless if that pod's diagnosis stands above it.
void DropReferrals(std::vector<DiagnosedCluster>& all) {
  std::vector<std::string> above;
  for (DiagnosedCluster& cluster : all) {
    std::optional<causes::Diagnosis>& diagnosis = cluster.members.front().outcome.diagnosis;
    if (!diagnosis) continue;
    causes::Cause& cause = diagnosis->causes.front();
    const auto is_answered = [&](const Step& step) {
      return step.action == Action::kDiagnose &&
             compat::Contains(above, step.place, &StepPlace::On);
    };
    if (std::erase_if(cause.steps, is_answered) > 0 && cause.steps.empty()) cause.note.clear();
    above.push_back(diagnosis->member);
  }
}

struct DiagnoseCommand {
  PlaceWords places;
  datadir::ClusterAccess access;
  std::string name;
  std::optional<Expectation> expectation;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal | session::Option::kReading);
    const auto expect = [this](std::size_t word) { expectation = static_cast<Expectation>(word); };
    AddChoice(command, "--expect",
              {{std::begin(kExpectationWords), std::end(kExpectationWords)}, expect},
              "only confirm that etcd is stopped, that it also has no data, or that it has none "
              "outside the named directory; the exit code is 0 if so");
    AddAccessOptions(command, access);
    Group(command, "Cluster", /*for_experts=*/true);
    command.add_option("--name", name, "etcd's --name, if neither the data nor the node tells it")
        ->type_name("NAME");
  }

  int Run(const Typed& typed) const {
    if (expectation) return Confirm();
    const std::vector<DiagnosedCluster> all =
        is_named() ? std::vector{DiagnoseNamed(typed)} : DiagnoseAll(typed);
    const DiagnosedEtcd& worst = all.front().members.front();
    const int code = Finish(worst.status, /*has_written=*/false, [&](Console& out) {
      if (places.json) return out.Document(JsonText(JsonOf(all)));
      for (const DiagnosedCluster& cluster : all) {
        if (&cluster != &all.front()) out.Line("");
        if (all.size() > 1 && !cluster.local.empty()) out.Line(DirectoriesLine(cluster.local));
        out.Lines(LinesOf(typed, cluster, /*has_others=*/all.size() > 1));
      }
    });
    return code == 0 && !worst.outcome.diagnosis->is_healthy() ? 1 : code;
  }

 private:
  bool is_named() const { return !places.directories.empty() || !places.disks.empty(); }

  int Confirm() const {
    // kubelet takes up to 20 seconds to notice that a manifest is gone.
    constexpr std::chrono::seconds kToStop{30};
    const auto confirmed =
        !places.disks.empty() || places.directories.size() > 1
            ? Fail(ErrorKind::kUsage, "no-target",
                   "--expect takes at most one data directory, and no disk",
                   "run it on the node itself")
            : live::ConfirmExpectation(*expectation, is_named() ? places.directories.front() : "",
                                       kToStop);
    const Status status = confirmed ? Status() : Fail(confirmed.error());
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) return out.Document(JsonText(report::FrameJson("diagnose", status)));
      if (confirmed) out.Line(*confirmed);
    });
  }

  DiagnosedCluster DiagnoseNamed(const Typed& typed) const {
    DiagnosedEtcd named{.directory = places.directories.empty() ? "" : places.directories.front()};
    named.status = Diagnose(typed, places, named.outcome);
    const std::optional<causes::Diagnosis>& diagnosis = named.outcome.diagnosis;
    if (!places.disks.empty() || !diagnosis || diagnosis->is_healthy()) {
      return {.members = {std::move(named)}};
    }
    // The other options describe the member that was named.
    DiagnoseCommand other;
    other.places.request.quick = places.request.quick;
    other.access = access;
    return DiagnoseAround(std::move(named), other.DiagnoserFor(typed));
  }

  // Returns at least one, the worst first.
  std::vector<DiagnosedCluster> DiagnoseAll(const Typed& typed) const {
    const auto search = live::SearchMachine();
    if (!search) return {{.members = {{.status = Fail(search.error())}}}};
    std::vector<DiagnosedCluster> all;
    for (node::LocalCluster& local : WithPodsApart(node::FindClusters(search->All()))) {
      all.push_back(DiagnoseCluster(std::move(local), DiagnoserFor(typed)));
    }
    if (all.empty()) all.push_back({.members = {DiagnoserFor(typed)("")}});
    for (const node::EtcdPod& pod : search->lost_pods) {
      all.emplace_back().members.emplace_back().outcome.diagnosis =
          causes::DiagnoseLostPod(pod.name_space, pod.name, pod.candidates);
    }
    std::ranges::stable_sort(all, IsWorse, [](const DiagnosedCluster& cluster) -> const auto& {
      return cluster.members.front();
    });
    DropReferrals(all);
    return all;
  }

  Diagnoser DiagnoserFor(const Typed& typed) const {
    return [this, &typed](const std::string& directory) {
      PlaceWords words = places;
      words.directories = {directory};
      DiagnosedEtcd one{.directory = directory};
      one.status = Diagnose(typed, std::move(words), one.outcome);
      return one;
    };
  }

  Status Diagnose(const Typed& typed, PlaceWords words, session::Outcome& outcome) const {
    words.request.disk_words = WordsForSameData(typed, typed.words);
    ASSIGN_OR_RETURN(session::Request request, MakeRequest(words));
    request.command = session::Command::kDiagnose;
    request.reads_keys = places.json && !request.quick;
    request.access = WithSchemes(access);
    request.change.options.name = name;
    if (request.disk && !access.endpoints.empty()) {
      return Fail(ErrorKind::kUsage, "no-target", "--endpoints cannot be used with --disk",
                  "run diagnose on a running member to see the state of the cluster");
    }
    if (!access.tls.cacert.empty() || !access.tls.cert.empty()) {
      RETURN_IF_ERROR(live::LoadTls(access.tls));
    }
    // The answer is meant to be short, so stage lines need -v.
    Console talk(places.verbose && !places.json ? STDERR_FILENO : -1);
    StageLines lines(talk, /*brief=*/false, !places.progress.empty());
    return session::Run(request, lines, outcome);
  }

  report::TextLines LinesOf(const Typed& typed, const DiagnosedCluster& cluster,
                            bool has_others) const {
    const report::MemberOutcomes outcomes = cluster.outcomes();
    if (cluster.plan) return report::LayOut(report::Answer(outcomes, *cluster.plan));
    const bool is_one_of_several = has_others || cluster.members.size() > 1;
    std::string next = CommandsForSameData(typed, typed.words).way;
    if (is_one_of_several) next += " " + ShellWord(cluster.members.front().directory);
    report::TextLines lines;
    if (!outcomes.empty()) {
      lines =
          report::LayOut(report::Answer(report::MergeDiagnoses(outcomes), next, places.verbose));
    }
    for (const DiagnosedEtcd& one : cluster.members) {
      if (one.outcome.diagnosis || !is_one_of_several) continue;
      lines.push_back(fmt::format("{} cannot be diagnosed: {}", Printable(one.directory, 400),
                                  one.status.error().message));
    }
    return lines;
  }

  static nlohmann::json JsonOf(const std::vector<DiagnosedCluster>& all) {
    std::size_t members = 0;
    for (const DiagnosedCluster& cluster : all) members += cluster.members.size();
    std::vector<nlohmann::json> documents;
    for (const DiagnosedCluster& cluster : all) {
      for (const DiagnosedEtcd& one : cluster.members) {
        nlohmann::json& document = documents.emplace_back(
            report::ToJson(session::Command::kDiagnose, one.outcome, one.status));
        report::AddKeys(one.outcome, document, members);
        if (members > 1) document["directory"] = one.directory;
        if (cluster.plan) document["cluster_plan"] = causes::ToJson(cluster.plan->plan);
      }
    }
    return WithOtherEtcds(std::move(documents));
  }
};

}  // namespace

const Command kDiagnoseCommand = {.name = "diagnose",
                                  .help = "show why etcd is down, and what to run next",
                                  .examples = R"(
  etcd-rescue diagnose
  etcd-rescue diagnose /var/lib/etcd --json
  etcd-rescue diagnose --disk /dev/vdb
  etcd-rescue diagnose /bitnami/etcd/data --endpoints http://etcd-0.etcd-headless:2379
This command is read-only. etcd may be running, crash-looping or stopped. The exit code is 0 if etcd
is healthy, and 1 if something needs attention.)",
                                  .declare = Own<DiagnoseCommand>};

}  // namespace rescue::cli
