#include <filesystem>

#include "rescue/base/json.h"
#include "rescue/cli/look.h"
#include "rescue/session/survivors.h"

namespace rescue::cli {
namespace {

std::string NodeOf(const etcd::SurvivorSummary& survivor) {
  return ShellWord(survivor.member_name.empty() ? "its node" : Printable(survivor.member_name, 40));
}

// What `inspect --json` has printed on another machine; "-" reads standard input. An etcd that runs
// there goes on as soon as it finds the others: `to_stop` gets the command.
Result<etcd::SurvivorSummary> ReadInspected(const std::string& path,
                                            std::vector<std::string>& to_stop) {
  constexpr std::size_t kLargest = std::size_t{64} << 20;
  ASSIGN_OR_RETURN(const auto text, ReadSmallFile(path == "-" ? "/dev/stdin" : path, kLargest));
  auto document = ParseJson(text ? AsText(*text) : std::string_view());
  if (!document) return Fail(document.error().Within("read " + path));
  auto summary = etcd::ReadSummary(
      document->is_object() ? document->value("survivor", nlohmann::json()) : nlohmann::json());
  if (!summary) {
    const std::size_t line = LineOfField(AsText(*text), "survivor." + summary.error().message);
    return Fail(ErrorKind::kUsage, summary.error().code,
                fmt::format("cannot read {}: {}the file is not valid `inspect --json` output of "
                            "this etcd-rescue version",
                            path, line == 0 ? "" : fmt::format("line {}: ", line)));
  }
  summary->label = path;
  static const nlohmann::json::json_pointer kStop("/taken_over/stop");
  if (document->contains(kStop) && document->at(kStop).is_string()) {
    to_stop.push_back(fmt::format("on {}: {}", NodeOf(*summary),
                                  Printable(document->at(kStop).get<std::string>())));
  }
  return summary;
}

// People know the nodes; programs get the places that were named.
void NameByNode(std::vector<etcd::SurvivorSummary>& survivors) {
  const std::vector<etcd::SurvivorSummary> all = survivors;
  for (etcd::SurvivorSummary& survivor : survivors) {
    if (survivor.member_name.empty()) continue;
    const bool is_alone =
        std::ranges::count(all, survivor.member_name, &etcd::SurvivorSummary::member_name) == 1;
    const std::string name = Printable(survivor.member_name, 40);
    survivor.label = is_alone ? name : fmt::format("{} ({})", name, survivor.label);
  }
}

// To be run where the survivors are, so that their data is compared, too.
void AskForHashes(std::uint64_t revision, const etcd::Comparison& comparison, Found& found) {
  const bool all = std::ranges::all_of(comparison.survivors, [](const auto& survivor) {
    return survivor.hash || !survivor.has_backend;
  });
  if (all || !comparison.common) return;
  found.lines.push_back(
      "The keys and values were not compared. To compare them, run the following command on each "
      "machine:");
  found.lines.push_back(fmt::format("  etcd-rescue inspect --json --hash-at {}:{}",
                                    revision != 0 ? revision : comparison.common->revision,
                                    comparison.common->compact_revision));
}

Status CompareAll(const PlaceWords& words, std::uint64_t revision, Looking& looking, Found& found) {
  PlaceWords here = words;
  const auto files = std::ranges::stable_partition(here.directories, [](const auto& path) {
    std::error_code error;
    return path != "-" &&
           (std::filesystem::is_directory(path, error) || !std::filesystem::exists(path, error));
  });
  std::vector<etcd::SurvivorSummary> inspected;
  std::vector<std::string> to_stop;
  for (const std::string& path : files) {
    ASSIGN_OR_RETURN(inspected.emplace_back(), ReadInspected(path, to_stop));
  }
  here.directories.erase(files.begin(), files.end());
  ASSIGN_OR_RETURN(const auto requests, MakeRequests(here));
  if (requests.size() + inspected.size() < 2) {
    return Fail(ErrorKind::kUsage, "no-target",
                "cannot compare: at least two survivors are required",
                "for each survivor, give its data directory (--data-dir), its disk (--disk), or a "
                "file with its `inspect --json` output");
  }
  ASSIGN_OR_RETURN(auto comparison,
                   session::CompareSurvivors(requests, looking.observer, looking.outcomes));
  if (!inspected.empty()) {
    std::ranges::move(inspected, std::back_inserter(comparison.survivors));
    comparison = etcd::Compare(std::move(comparison.survivors));
  }
  std::string next;
  if (comparison.recommended) {
    const std::size_t best = *comparison.recommended;
    const etcd::SurvivorSummary& survivor = comparison.survivors[best];
    next = best >= requests.size() ? fmt::format("on {}: etcd-rescue plan", NodeOf(survivor))
                                   : fmt::format("etcd-rescue plan {}{}",
                                                 best >= here.directories.size() ? "--disk " : "",
                                                 ShellWord(survivor.label));
  }
  if (!words.json && !words.verbose) {
    NameByNode(comparison.survivors);
    comparison = etcd::Compare(std::move(comparison.survivors));
  }
  found.Take(comparison);
  if (!words.verbose) found.lines = report::Brief(comparison);
  if (!inspected.empty()) AskForHashes(revision, comparison, found);
  if (next.empty()) return etcd::Judge(comparison);
  for (const std::string& stop : to_stop) {
    found.lines.push_back(fmt::format("{:<12} {}", &stop == to_stop.data() ? "first" : "", stop));
  }
  found.lines.push_back(fmt::format("{:<12} {}", "next", next));
  return etcd::Judge(comparison);
}

struct CompareCommand {
  PlaceWords places;
  std::uint64_t revision = 0;  // 0: the newest that all have

  void Declare(CLI::App& command) {
    places.Declare(command);
    command.get_option("--data-dir")->allow_extra_args();
    command
        .add_option("--hash-at", revision,
                    "revision at which to compare survivors on other machines; default: the latest "
                    "revision that all of them have")
        ->type_name("REVISION");
    places.Add(command, session::Option::kReading);
  }
  int Run(const Typed&) const {
    return ShowFound(places, "compare", /*has_written=*/false, [&](Looking& looking, Found& found) {
      return CompareAll(places, revision, looking, found);
    });
  }
};

}  // namespace

const Command kCompareCommand = {.name = "compare",
                                 .help = "find out which of several survivors has the newest data",
                                 .examples = R"(
  etcd-rescue compare node-a/etcd node-b/etcd
  etcd-rescue compare --disk /dev/vdb --disk /dev/vdc --secret master-secret.json
  ssh node-b etcd-rescue inspect --json | etcd-rescue compare /var/lib/etcd -
The exit code is 6 if the survivors have different data, and 7 if they are from different clusters.)",
                                 .declare = Own<CompareCommand>};

}  // namespace rescue::cli
