#include "rescue/live/local/directories.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/live/local/rejoin_status.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/pipeline/missing_members.h"
#include "rescue/repair/report/markdown.h"

namespace rescue::cli {
namespace {

// It ends with what `next` says.
Result<std::string> TakeReport(const datadir::Target& target, Found& found, bool verbose) {
  const datadir::JournalPlace& journal = target.journal;
  ASSIGN_OR_RETURN(const auto kept, report::ReadKeptReport(*journal.files, journal.directory));
  const observe::Observed observed = live::Observe(target, {.check_database = false});
  if (kept && observed.findings && session::IsOfOtherCluster(*kept, &*observed.findings)) {
    return Fail(
        ErrorKind::kRefused, "no-report",
        fmt::format("the last recovery of {} was made for an earlier cluster, not for this one",
                    target.name),
        fmt::format("its report is {}/{}.report.txt", journal.display_path, kept->journal));
  }
  std::optional<report::WayBack> way;
  if (!observed.error) {
    way = live::FindWayBack(target, *observed.findings, observed.observations, observed.diagnosis);
  }
  const bool runs = way && way->runs;
  const bool is_done = runs && report::NextStep(*way).empty();
  std::string page = kept ? report::Page(*kept, runs, is_done, verbose) : "";
  if (page.empty()) {
    return Fail(
        ErrorKind::kRefused, "no-report",
        fmt::format("no recovery report was found for {}", target.name),
        "if the undo journal and its report are in another directory, specify it with --journal");
  }
  while (page.ends_with("\n\n")) page.pop_back();
  if (way) {
    page += fmt::format(
        "\n"
        "## Current status\n"
        "\n"
        "```\n{}\n```\n",
        fmt::join(report::ToText(report::Answer(*way)), "\n"));
  }
  found.document = {{"page", page}};
  // The page is already wrapped, and has commands.
  std::ranges::move(SplitLines(AsCommand(page.substr(0, page.size() - 1))),
                    std::back_inserter(found.lines));
  return "read the latest report";
}

struct ReportCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal);
  }
  int Run(const Typed&) const {
    return ShowFound(places, "report", /*has_written=*/false,
                     std::bind_front(&ReportCommand::Read, this));
  }

  Status Read(Looking& looking, Found& found) const {
    PlaceWords here = places;
    if (here.directories.empty() && here.disks.empty()) {
      ASSIGN_OR_RETURN(const auto search, live::SearchMachine());
      here.directories = search.with_data();
      if (here.directories.empty() && search.elsewhere) return Fail(*search.elsewhere);
      if (here.directories.empty()) {
        return Fail(ErrorKind::kUsage, "no-target",
                    "no etcd data directory was found on this machine",
                    "run `etcd-rescue next` on the node of a voting member to see how to add this "
                    "node again");
      }
    }
    return looking.Beside(here, [&](const datadir::Target& target) {
      return TakeReport(target, found, places.verbose);
    });
  }
};

}  // namespace

const Command kReportCommand = {
    .name = "report",
    .help = "print the report of the last recovery: cause, losses, changes and next steps",
    .examples = R"(
  etcd-rescue report /var/lib/etcd
  etcd-rescue report /var/lib/etcd > report.md)",
    .declare = Own<ReportCommand>};

}  // namespace rescue::cli
