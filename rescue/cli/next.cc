// next, report: after a rescue, for whoever goes on with it. An etcd may run there again: nothing
// is locked.
#include "rescue/cli/look.h"
#include "rescue/report/markdown.h"
#include "rescue/session/cluster_state.h"

namespace rescue::cli {
namespace {

using TakeFrom = std::function<Result<std::string>(const session::Target& target, Found& found)>;

// The only place that was named, else the data directory that this machine's etcd uses.
int ShowAfterwards(const PlaceWords& words, const char* name, const TakeFrom& take_from) {
  return ShowFound(
      words, name, /*has_written=*/false,
      [&](session::Observer& observer, auto& outcomes, Found& found) -> Status {
        PlaceWords here = words;
        if (here.directories.empty() && here.disks.empty()) {
          ASSIGN_OR_RETURN(here.directories, session::LocalDataDirectories());
          if (here.directories.empty()) {
            return Fail(ErrorKind::kUsage, "no-target", "no etcd has data on this machine",
                        "on the node of a member that votes, `etcd-rescue next` says how this one "
                        "comes back");
          }
        }
        ASSIGN_OR_RETURN(auto request, MakeRequest(here));
        if (!request.disk) {
          ASSIGN_OR_RETURN(const auto target,
                           session::OpenDirectory(request.data_directory, request.journal_directory,
                                                  request.log_directory));
          RETURN_IF_ERROR(take_from(target, found));
          return {};
        }
        request.command = session::Command::kReadOnlyTask;
        request.look = [&](const session::Target& target) { return take_from(target, found); };
        return session::Run(request, observer, outcomes.front());
      });
}

Result<std::string> TakeNext(const session::Target& target, Found& found) {
  ASSIGN_OR_RETURN(const auto way, session::FindWayBack(target));
  found.document = report::ToJson(way);
  found.lines = report::ToText(report::Answer(way));
  return found.lines.front();
}

// It ends with what `next` says.
Result<std::string> TakeReport(const session::Target& target, Found& found) {
  const session::JournalPlace& journal = target.journal;
  ASSIGN_OR_RETURN(const auto kept, report::ReadKeptReport(*journal.files, journal.directory));
  const auto way = session::FindWayBack(target);
  std::string page = kept ? report::Page(*kept, way && way->runs) : "";
  if (page.empty()) {
    return Fail(ErrorKind::kRefused, "no-report",
                fmt::format("no rescue of {} is reported here", target.name),
                "--journal names another place of the undo journal and its report");
  }
  while (page.ends_with("\n\n")) page.pop_back();
  if (way) {
    page += fmt::format("\n## How far this is now\n\n```\n{}\n```\n",
                        fmt::join(report::ToText(report::Answer(*way)), "\n"));
  }
  found.document = {{"page", page}};
  found.lines = {page.substr(0, page.size() - 1)};
  return "the last one";
}

struct PlacedCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal);
  }
};
struct ReportCommand : PlacedCommand {
  int Run(const Typed&) const { return ShowAfterwards(places, "report", TakeReport); }
};
struct NextCommand : PlacedCommand {
  int Run(const Typed&) const { return ShowAfterwards(places, "next", TakeNext); }
};

constexpr Command kCommands[] = {
    {.name = "next",
     .help = "how far it is to three members that vote, and what to type next",
     .examples = R"(
  etcd-rescue next
  etcd-rescue next /var/lib/etcd --json
On any node with a member, at any time after a rescue. Nothing is written, and an etcd that runs is
not disturbed.)",
     .declare = Own<NextCommand>},
    {.name = "report",
     .help = "the last rescue on one page: what was lost, changed, and is left to do",
     .examples = R"(
  etcd-rescue report /var/lib/etcd
  etcd-rescue report /var/lib/etcd > report.md)",
     .declare = Own<ReportCommand>},
};

}  // namespace

std::span<const Command> AfterwardsCommands() { return kCommands; }

}  // namespace rescue::cli
