#include <unistd.h>

#include "rescue/base/json.h"
#include "rescue/cli/conversation.h"
#include "rescue/cli/look.h"
#include "rescue/observe/observe.h"
#include "rescue/report/diagnosis_text.h"
#include "rescue/report/disk.h"
#include "rescue/session/rejoin_status.h"

namespace rescue::cli {
namespace {

// What `next` has found. Without a member list there is no way back, but there may be a diagnosis.
struct Progress {
  std::optional<causes::Diagnosis> diagnosis;
  std::optional<report::WayBack> way;
};

Status FindProgress(const datadir::Target& target, Progress& progress) {
  observe::Observed observed = observe::Observe(target);
  progress.diagnosis = observed.diagnosis;
  if (observed.error) return Fail(*observed.error);
  progress.way = session::FindWayBack(target, *observed.findings, observed.observations,
                                      std::move(observed.diagnosis));
  return {};
}

Status FindProgressHere(PlaceWords words, Progress& progress) {
  if (words.directories.empty()) {
    if (auto observed = observe::ObserveMissingDirectory()) {
      progress.diagnosis = std::move(observed->diagnosis);
    }
    ASSIGN_OR_RETURN(words.directories, datadir::LocalDataDirectories());
    if (words.directories.empty()) {
      return Fail(ErrorKind::kUsage, "no-target",
                  "no etcd data directory was found on this machine",
                  "run `etcd-rescue next` on the node of a voting member to see how to add this "
                  "node again");
    }
  }
  ASSIGN_OR_RETURN(const auto request, MakeRequest(words));
  const auto target = datadir::OpenDirectory(request.data_directory, request.journal_directory,
                                             request.log_directory);
  if (target) return FindProgress(*target, progress);
  auto observed = observe::ObserveUnopened(request.data_directory, target.error());
  if (observed) progress.diagnosis = std::move(observed->diagnosis);
  return Fail(target.error());
}

std::vector<report::AnswerLine> AnswerOf(const Progress& progress) {
  if (progress.way) return report::Answer(*progress.way);
  if (!progress.diagnosis) return {};
  std::vector<report::AnswerLine> lines = report::CauseLines(*progress.diagnosis);
  report::SayCure(progress.diagnosis->first(), lines);
  return lines;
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
    Progress progress;
    const auto on_disk = [&](const datadir::Target& target) -> Result<std::string> {
      RETURN_IF_ERROR(FindProgress(target, progress));
      return progress.diagnosis->first().summary;
    };
    PlaceWords words = places;
    words.request.disk_words = WordsForSameData(typed, typed.words);
    const Status status =
        places.disks.empty() ? FindProgressHere(places, progress) : looking.Into(words, on_disk);
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (!places.json) return out.Lines(report::ToText(AnswerOf(progress)));
      nlohmann::json document = report::FrameJson("next", status);
      if (const auto& disk = looking.outcomes.front().disk)
        document["disks"].push_back(report::ToJson(disk->found));
      if (progress.diagnosis) document["diagnosis"] = causes::ToJson(*progress.diagnosis);
      if (progress.way) document["next"] = report::ToJson(*progress.way);
      out.Line(JsonText(document));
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
