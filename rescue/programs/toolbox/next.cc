#include <unistd.h>

#include "rescue/common/base/json.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/local/rejoin_status.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/programs/toolbox/conversation.h"
#include "rescue/programs/toolbox/local_diagnosis.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/disk.h"

namespace rescue::cli {
namespace {

// What `next` has found. Without a member list there is no way back, but there may be a diagnosis.
struct Progress {
  Status status;
  std::optional<causes::Diagnosis> diagnosis;
  std::optional<report::WayBack> way;
  std::string directory;     // of the member that it was seen from
  DiagnosedCluster cluster;  // without members on a disk, and if no directory was found
};

Status FindWay(const datadir::Target& target, session::Outcome& outcome,
               std::optional<report::WayBack>& way) {
  observe::Observed observed = live::Observe(target);
  outcome.diagnosis = observed.diagnosis;
  if (observed.error) return Fail(*observed.error);
  if (const auto& summary = observed.observations.data.summary; summary.usable()) {
    outcome.summary = summary;
  }
  way = live::FindWayBack(target, *observed.findings, observed.observations,
                          std::move(observed.diagnosis));
  return {};
}

// Looks at the members on this machine, and keeps the way back as each of them sees it.
class WayFinder {
 public:
  Progress OfNamed(const PlaceWords& words) {
    DiagnosedEtcd named = Look(words);
    if (!named.outcome.diagnosis) return Choose({.members = {std::move(named)}});
    return Choose(DiagnoseAround(std::move(named), DiagnoserFor({})));
  }
  Progress OfCluster(node::LocalCluster local, const PlaceWords& words) {
    return Choose(DiagnoseCluster(std::move(local), DiagnoserFor(words)));
  }

 private:
  Diagnoser DiagnoserFor(PlaceWords words) {
    return [this, words = std::move(words)](const std::string& directory) {
      PlaceWords one = words;
      one.directories = {directory};
      return Look(one);
    };
  }

  DiagnosedEtcd Look(const PlaceWords& words) {
    DiagnosedEtcd one{.directory = words.directories.front()};
    one.status = [&]() -> Status {
      ASSIGN_OR_RETURN(const auto request, MakeRequest(words));
      const auto target = live::OpenDirectory(request.data_directory, request.journal_directory,
                                              request.log_directory);
      if (target) return FindWay(*target, one.outcome, ways_[one.directory]);
      auto observed = live::ObserveUnopened(request.data_directory, target.error());
      if (observed) one.outcome.diagnosis = std::move(observed->diagnosis);
      return Fail(target.error());
    }();
    return one;
  }

  // The way back is seen best from a member that works, and of those from the one that was
  // recovered, because it knows which members are missing. Otherwise the worst member counts.
  Progress Choose(DiagnosedCluster cluster) {
    const auto rank = [&](const DiagnosedEtcd& one) {
      const std::optional<report::WayBack>& way = ways_[one.directory];
      const bool works = way && !cluster.plan && !report::FollowsDiagnosis(*way);
      const auto is_known = [](const raftlog::Member& member) { return !member.peer_urls.empty(); };
      return std::tuple(way.has_value(), works,
                        works ? std::ranges::count_if(way->missing, is_known) : 0);
    };
    const DiagnosedEtcd& best = *std::ranges::max_element(cluster.members, {}, rank);
    Progress progress{
        best.status, best.outcome.diagnosis, ways_[best.directory], best.directory, {}};
    if (progress.way) {
      progress.way->local = cluster.local;
      // A member that works would only refer to the one that does not.
      progress.way->diagnosis = report::FollowsDiagnosis(*progress.way)
                                    ? report::MergeDiagnoses(cluster.outcomes())
                                    : *best.outcome.diagnosis;
    }
    progress.cluster = std::move(cluster);
    return progress;
  }

  std::map<std::string, std::optional<report::WayBack>> ways_;  // by data directory
};

// Returns at least one: one for each cluster of this machine, unless a directory was named.
std::vector<Progress> FindProgressHere(const PlaceWords& words) {
  if (!words.directories.empty()) return {WayFinder().OfNamed(words)};
  const auto search = live::SearchMachine();
  std::vector<Progress> all;
  for (node::LocalCluster& local :
       node::FindClusters(search ? search->with_data() : std::vector<std::string>())) {
    all.push_back(WayFinder().OfCluster(std::move(local), words));
  }
  if (!all.empty()) return all;
  Progress& nothing = all.emplace_back();
  if (auto observed = live::ObserveMissingDirectory()) {
    nothing.diagnosis = std::move(observed->diagnosis);
  }
  nothing.status =
      !search ? Fail(search.error())
      : search->elsewhere
          ? Fail(*search->elsewhere)
          : Fail(ErrorKind::kUsage, "no-target", "no etcd data directory was found on this machine",
                 "run `etcd-rescue next` on the node of a voting member to see how to add this "
                 "node again");
  return all;
}

Progress FindProgressOnDisk(const PlaceWords& words, Looking& looking) {
  Progress progress;
  progress.status = looking.Into(words, [&](const datadir::Target& target) -> Result<std::string> {
    session::Outcome outcome;
    const Status found = FindWay(target, outcome, progress.way);
    progress.diagnosis = std::move(outcome.diagnosis);
    RETURN_IF_ERROR(found);
    return progress.diagnosis->first().summary;
  });
  return progress;
}

std::vector<report::AnswerLine> AnswerOf(const Progress& progress) {
  const DiagnosedCluster& cluster = progress.cluster;
  if (cluster.plan) return report::Answer(cluster.outcomes(), *cluster.plan);
  if (progress.way) return report::Answer(*progress.way);
  if (!progress.diagnosis) return {};
  std::vector<report::AnswerLine> lines = report::CauseLines(*progress.diagnosis);
  report::SayCure(progress.diagnosis->first(), lines);
  return lines;
}

nlohmann::json JsonOfProgress(const std::vector<Progress>& all) {
  std::vector<nlohmann::json> documents;
  for (const Progress& progress : all) {
    nlohmann::json& document = documents.emplace_back(report::FrameJson("next", progress.status));
    if (all.size() > 1) document["directory"] = progress.directory;
    if (progress.diagnosis) document["diagnosis"] = causes::ToJson(*progress.diagnosis);
    if (progress.way) document["next"] = report::ToJson(*progress.way);
    if (const auto& local = progress.cluster.plan) {
      document["cluster_plan"] = causes::ToJson(local->plan);
    }
  }
  return WithOtherEtcds(std::move(documents));
}

struct NextCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal);
  }

  int Run(const Typed& typed) const {
    Console talk(places.json ? -1 : STDERR_FILENO);
    StageLines lines(talk, /*brief=*/!places.verbose, !places.progress.empty());
    Looking looking{lines};
    PlaceWords words = places;
    words.request.disk_words = WordsForSameData(typed, typed.words);
    std::vector<Progress> all = places.disks.empty()
                                    ? FindProgressHere(places)
                                    : std::vector{FindProgressOnDisk(words, looking)};
    // The first one gives the exit code.
    std::ranges::stable_partition(all, [](const Progress& progress) { return !progress.status; });
    return Finish(all.front().status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        nlohmann::json document = JsonOfProgress(all);
        if (const auto& disk = looking.outcomes.front().disk)
          document["disks"].push_back(report::ToJson(disk->found));
        return out.Document(JsonText(document));
      }
      for (const Progress& progress : all) {
        if (&progress != &all.front()) out.Line("");
        if (all.size() > 1) out.Line(DirectoriesLine(progress.cluster.local));
        out.Answer(AnswerOf(progress));
      }
    });
  }
};

}  // namespace

const Command kNextCommand = {.name = "next",
                              .help = "show the next step to get back to three voting members",
                              .examples = R"(
  etcd-rescue next
  etcd-rescue next /var/lib/etcd --json
Run it on any member's node, at any time after a recovery. It is read-only and does not disturb a
running etcd.)",
                              .declare = Own<NextCommand>};

}  // namespace rescue::cli
