#include <filesystem>

#include "rescue/advice/causes/names.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/look.h"
#include "rescue/repair/report/cluster_plan_text.h"
#include "rescue/repair/session/survivors.h"

namespace rescue::cli {
namespace {

std::string NodeOf(const etcd::Copy& survivor) {
  return ShellWord(survivor.member_name.empty() ? "its node" : survivor.member_name);
}

// What `diagnose --json` or `inspect --json` has printed on another machine.
struct ReportFile {
  std::string name;                            // without its directory
  std::optional<etcd::Copy> summary;           // absent if the member has no readable data
  std::optional<causes::MemberReport> member;  // absent for a copy, and from earlier releases
  // The command that stops an etcd which runs there, and would go on as soon as it finds the others.
  std::string stop;
};

// With `ssh -t`, sudo's prompt and other messages of the terminal surround the document. The line
// breaks before it are kept, so that an error names the right line.
std::string WithoutTerminalText(std::string_view text) {
  std::size_t begin = text.find('{');
  while (begin != std::string_view::npos && !Trimmed(text.substr(begin + 1, 16)).starts_with('"')) {
    begin = text.find('{', begin + 1);
  }
  const std::size_t end = text.rfind('}');
  if (begin == std::string_view::npos || end == std::string_view::npos || end < begin) {
    return std::string(text);
  }
  std::string document(static_cast<std::size_t>(std::ranges::count(text.substr(0, begin), '\n')),
                       '\n');
  return document.append(text.substr(begin, end + 1 - begin));
}

// "-" reads standard input.
Result<ReportFile> ReadReportFile(const std::string& path) {
  constexpr std::size_t kLargest = std::size_t{64} << 20;
  constexpr std::size_t kMaxValues = 1'000'000;
  const auto parse = [](std::string_view json) {
    return ParseJson(json, kDeepestJson, kMaxValues);
  };
  const auto unusable = [](Error error) {
    if (error.code != "permission") {
      error.hint =
          "compare takes data directories, disks, or the output of `diagnose --json`; for a "
          "snapshot, use `status` or `plan --from`";
    }
    return Fail(std::move(error));
  };
  const auto text = ReadSmallFile(path == "-" ? "/dev/stdin" : path, kLargest);
  if (!text) return unusable(text.error());
  std::string_view content = *text ? AsText(**text) : std::string_view();
  auto document = parse(content);
  const std::string inner = document ? "" : WithoutTerminalText(content);
  if (auto again = parse(inner == Trimmed(content) ? "" : inner)) {
    content = inner;
    document = std::move(again);
  }
  if (!document) return unusable(document.error().Within("read " + path));
  const auto refuse = [&](std::string_view object, const Error& error) {
    const std::size_t line = LineOfField(content, fmt::format("{}.{}", object, error.message));
    return Fail(ErrorKind::kUsage, error.code,
                fmt::format("cannot read {}: {}the file is not valid `diagnose --json` or `inspect "
                            "--json` output of this etcd-rescue version",
                            path, line == 0 ? "" : fmt::format("line {}: ", line)));
  };
  ReportFile file;
  file.name = std::filesystem::path(path).filename();
  if (const auto& member_data = ValueAt(*document, "/diagnosis/member_data");
      !member_data.is_null()) {
    auto member = causes::ReadMemberReport(member_data);
    if (!member) return refuse("diagnosis.member_data", member.error());
    file.member = *std::move(member);
    const bool is_unreadable =
        !file.member->is_repairable && ValueAt(*document, "/survivor").is_null();
    if (!file.member->has_data || is_unreadable) return file;
  }
  const nlohmann::json& survivor = ValueAt(*document, "/survivor");
  auto summary = etcd::ReadSummary(survivor);
  // Without samples, even two equal copies would look like different histories.
  if (!survivor.contains("samples") && (summary || ValueAt(*document, "/ok") == true)) {
    return Fail(
        ErrorKind::kUsage, "bad-summary",
        fmt::format("cannot compare {}: the report has no samples of the member's history", path),
        "save a new report on that node with `diagnose --json`; early releases and other commands "
        "record none");
  }
  if (!summary) return refuse("survivor", summary.error());
  summary->label = path;
  if (const auto& stop = ValueAt(*document, "/taken_over/stop"); stop.is_string()) {
    file.stop = fmt::format("on {}: {}", NodeOf(*summary), Escaped(stop.get<std::string>()));
  }
  file.summary = *std::move(summary);
  return file;
}

// Returns nothing unless every file is a report of a node itself.
std::vector<causes::NodeReport> NodesOf(const std::vector<ReportFile>& files) {
  std::vector<causes::NodeReport> nodes;
  for (const ReportFile& file : files) {
    if (!file.member) return {};
    nodes.push_back({*file.member, file.summary.value_or(etcd::Copy()), file.name});
    nodes.back().data.label = causes::NameOf(file.member->member);
  }
  return nodes;
}

std::unexpected<Error> RefuseKeep(std::string_view reason) {
  return Fail(ErrorKind::kUsage, "no-target", fmt::format("cannot use --keep: {}", reason),
              "give each node's `diagnose --json` output, and the name of a member that has usable "
              "data");
}

// Returns the commands that print the plans for the choices other than the plan's.
Steps OtherChoices(const causes::ClusterPlan& plan, const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  files.reserve(paths.size());
  for (const std::string& path : paths) files.push_back(ShellWord(path));
  Steps steps;
  for (const etcd::Choice& choice : plan.choices) {
    const std::string& name = plan.comparison.survivors[choice.kept].label;
    if (name == plan.kept) continue;
    steps.push_back({.command = RescueCommand("compare", fmt::format("{}", fmt::join(files, " ")),
                                              {{"--keep", name}}),
                     .action = Action::kCompare});
  }
  return steps;
}

void ShowPlan(causes::ClusterPlan plan, const etcd::Comparison& comparison, const PlaceWords& words,
              Found& found) {
  // A choice is offered together with its loss, or not at all.
  const bool shows_choices = plan.needs_choice || !plan.comparison.needs_choice;
  const Steps others = shows_choices ? OtherChoices(plan, words.directories) : Steps();
  if (plan.needs_choice) {
    plan.steps = {{Heading("choose one of these, which prints its plan and changes nothing")}};
    Append(plan.steps.front(), others);
  }
  found.document["plan"] = causes::ToJson(plan);
  if (!words.verbose) {
    found.lines.clear();
    report::OfferListsOfKeys(plan.comparison, plan.choices);
  }
  std::vector<report::AnswerLine> answer = report::Answer(plan, comparison);
  std::string label = "otherwise";
  for (std::size_t i = 0; i < others.size(); ++i) {
    if (plan.needs_choice) report::SayChoice(plan.comparison, plan.choices[i], answer);
    answer.push_back(
        {plan.needs_choice ? "next" : std::exchange(label, ""), others[i].command.text(), true});
  }
  found.explains_failure = true;
  std::ranges::move(report::LayOut(answer), std::back_inserter(found.lines));
}

std::string PlanCommandFor(const etcd::Comparison& comparison, std::size_t best,
                           std::size_t directories, std::size_t local) {
  const etcd::Copy& survivor = comparison.survivors[best];
  if (best >= local) return fmt::format("on {}: etcd-rescue plan", NodeOf(survivor));
  std::string command = fmt::format("etcd-rescue plan {}{}", best >= directories ? "--disk " : "",
                                    ShellWord(survivor.label));
  if (const auto base = comparison.standings[best].base; base && *base < directories) {
    command +=
        " --from " + ShellWord(JoinPath(comparison.survivors[*base].label, etcd::kBackendPath));
  }
  return command;
}

// For copies that are not the reports of one cluster's nodes. `commands` has one for each copy.
void ShowChoices(const etcd::Comparison& comparison, std::vector<etcd::Choice> choices,
                 const std::vector<std::string>& commands, Found& found) {
  report::OfferListsOfKeys(comparison, choices);
  std::vector<report::AnswerLine> answer = {{"", etcd::kChooseHistory}};
  for (const std::string& warning : comparison.warnings) answer.push_back({"warning", warning});
  for (const etcd::Choice& choice : choices) {
    report::SayChoice(comparison, choice, answer);
    answer.push_back({"", commands[choice.kept], true});
  }
  found.lines = report::LayOut(answer);
  found.explains_failure = true;
}

// The exit code stays that of the comparison, but its message must not contradict the plan.
Status JudgeBesidePlan(const etcd::Comparison& comparison) {
  Status judged = etcd::Judge(comparison);
  if (judged || judged.error().code != "different-clusters") return judged;
  judged.error().message = "the survivors belong to different clusters, and only one can be kept";
  judged.error().hint = "make sure that the plan keeps the right one before you follow it";
  return judged;
}

// People know the nodes; programs get the places that were named.
void NameByNode(std::vector<etcd::Copy>& survivors) {
  const std::vector<etcd::Copy> all = survivors;
  for (etcd::Copy& survivor : survivors) {
    if (survivor.member_name.empty()) continue;
    const bool is_alone =
        std::ranges::count(all, survivor.member_name, &etcd::Copy::member_name) == 1;
    const std::string name = Escaped(survivor.member_name);
    survivor.label = is_alone ? name : fmt::format("{} ({})", name, survivor.label);
  }
}

// To be run where the survivors are, so that their data is compared, too.
void AskForHashes(std::uint64_t revision, const etcd::Comparison& comparison, Found& found) {
  const bool all = std::ranges::all_of(comparison.survivors, [](const auto& survivor) {
    return survivor.hash || survivor.keys || !survivor.has_backend;
  });
  if (all || !comparison.common) return;
  found.lines.push_back(
      "The keys and values were not compared. To compare them, run the following command on each "
      "machine:");
  found.lines.emplace_back(
      "  ", AsCommand(fmt::format("etcd-rescue inspect --json --hash-at {}:{}",
                                  revision != 0 ? revision : comparison.common->revision,
                                  comparison.common->compact_revision)));
}

Status CompareAll(const PlaceWords& words, std::uint64_t revision, const std::string& keep,
                  Looking& looking, Found& found) {
  PlaceWords here = words;
  const auto files = std::ranges::stable_partition(here.directories, [](const auto& path) {
    std::error_code error;
    return path != "-" &&
           (std::filesystem::is_directory(path, error) || !std::filesystem::exists(path, error));
  });
  std::vector<ReportFile> reports;
  std::vector<etcd::Copy> inspected;
  std::vector<std::string> to_stop;
  for (const std::string& path : files) {
    ASSIGN_OR_RETURN(ReportFile report, ReadReportFile(path));
    if (report.summary) {
      inspected.push_back(report.member ? causes::CopyOf({*report.member, *report.summary})
                                        : *report.summary);
    }
    if (!report.stop.empty()) to_stop.push_back(report.stop);
    reports.push_back(std::move(report));
  }
  here.directories.erase(files.begin(), files.end());
  ASSIGN_OR_RETURN(const auto requests, MakeRequests(here));
  if (requests.size() + reports.size() < 2) {
    return Fail(ErrorKind::kUsage, "no-target",
                "cannot compare: at least two survivors are required",
                "for each survivor, give its data directory (--data-dir), its disk (--disk), or a "
                "file with its `diagnose --json` output");
  }
  ASSIGN_OR_RETURN(auto comparison,
                   session::CompareSurvivors(requests, looking.observer, looking.outcomes));
  if (!inspected.empty()) {
    std::ranges::move(inspected, std::back_inserter(comparison.survivors));
    comparison = etcd::Compare(std::move(comparison.survivors));
  }
  std::vector<std::string> commands(comparison.survivors.size());
  for (std::size_t i = 0; i < commands.size(); ++i) {
    commands[i] = PlanCommandFor(comparison, i, here.directories.size(), requests.size());
  }
  if (!words.json && !words.verbose) {
    NameByNode(comparison.survivors);
    comparison = etcd::Compare(std::move(comparison.survivors));
  }
  found.Take(comparison);
  const auto plan = requests.empty() ? causes::PlanCluster(NodesOf(reports), keep) : std::nullopt;
  if (!keep.empty() && !plan) return RefuseKeep("there is no plan for the whole cluster");
  if (!keep.empty() && plan->kept.empty()) {
    return RefuseKeep(fmt::format("no report has usable data of {}", Printable(keep, 40)));
  }
  if (plan) {
    ShowPlan(*plan, comparison, words, found);
    return JudgeBesidePlan(comparison);
  }
  if (!words.verbose) found.lines = report::Brief(comparison);
  if (auto choices = etcd::ListChoices(comparison);
      !words.verbose && comparison.needs_choice && !choices.empty()) {
    ShowChoices(comparison, std::move(choices), commands, found);
  }
  if (!inspected.empty()) AskForHashes(revision, comparison, found);
  if (!comparison.recommended) return etcd::Judge(comparison);
  for (const std::string& stop : to_stop) {
    report::Add(found.lines, {&stop == to_stop.data() ? "first" : "", stop, true});
  }
  // Scripts run the command behind `next`, and this one does not know the other copies.
  const bool loses = !etcd::CostOfKeeping(comparison, *comparison.recommended).lost.empty();
  report::Add(found.lines, {loses ? "override" : "next", commands[*comparison.recommended], true});
  return etcd::Judge(comparison);
}

struct CompareCommand {
  PlaceWords places;
  std::uint64_t revision = 0;  // 0: the newest that all have
  std::string keep;

  void Declare(CLI::App& command) {
    places.Declare(command);
    command.get_option("--data-dir")->allow_extra_args();
    command
        .add_option("--hash-at", revision,
                    "revision at which to compare survivors on other machines; default: the latest "
                    "revision that all of them have")
        ->type_name("REVISION");
    command
        .add_option(
            "--keep", keep,
            "print the plan that keeps this member's data; needed if each has objects of its own")
        ->type_name("MEMBER");
    places.Add(command, session::Option::kReading);
  }
  int Run(const Typed&) const {
    return ShowFound(places, "compare", /*has_written=*/false, [&](Looking& looking, Found& found) {
      return CompareAll(places, revision, keep, looking, found);
    });
  }
};

}  // namespace

const Command kCompareCommand = {.name = "compare",
                                 .help = "find out which of several survivors has the best data",
                                 .examples = R"(
  etcd-rescue compare cp-0.json cp-1.json
  etcd-rescue compare node-a/etcd node-b/etcd
  etcd-rescue compare --disk /dev/vdb --disk /dev/vdc --secret master-secret.json
  ssh node-b etcd-rescue inspect --json | etcd-rescue compare /var/lib/etcd -
Given each node's `diagnose --json` output, it prints the plan for the whole cluster.
The exit code is 6 if the survivors have different data, and 7 if they are from different clusters,
or if keeping the best one loses data that another has.)",
                                 .declare = Own<CompareCommand>};

}  // namespace rescue::cli
