#include <unistd.h>

#include <ranges>

#include "rescue/base/json.h"
#include "rescue/cli/access_options.h"
#include "rescue/cli/conversation.h"
#include "rescue/cli/output.h"
#include "rescue/live/member_client.h"
#include "rescue/observe/observe.h"
#include "rescue/report/diagnosis_text.h"
#include "rescue/report/report.h"

namespace rescue::cli {
namespace {

struct DiagnosedEtcd {
  std::string directory;  // empty if the machine has only one etcd, or one was named
  session::Outcome outcome;
  Status status;

  // From the worst to the best.
  causes::Severity severity() const {
    return outcome.diagnosis ? outcome.diagnosis->first().severity : causes::Severity::kWarning;
  }
};

// Advice to run diagnose on a member is needless if that member's diagnosis stands above it.
void DropReferrals(std::vector<DiagnosedEtcd>& all) {
  std::vector<std::string> above;
  for (DiagnosedEtcd& one : all) {
    if (!one.outcome.diagnosis) continue;
    causes::Cause& cause = one.outcome.diagnosis->causes.front();
    const auto is_answered = [&](const Step& step) {
      return step.action == Action::kDiagnose &&
             std::ranges::contains(above, step.place, &StepPlace::On);
    };
    if (std::erase_if(cause.steps, is_answered) > 0 && cause.steps.empty()) cause.note.clear();
    above.push_back(one.outcome.diagnosis->member);
  }
}

struct DiagnoseCommand {
  PlaceWords places;
  datadir::ClusterAccess access;
  std::string name;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal | session::Option::kReading);
    AddAccessOptions(command, access);
    Group(command, "Cluster", /*for_experts=*/true);
    command.add_option("--name", name, "etcd's --name, if neither the data nor the node tells it")
        ->type_name("NAME");
  }

  int Run(const Typed& typed) const {
    const std::vector<DiagnosedEtcd> all = DiagnoseAll(typed);
    const DiagnosedEtcd& worst = all.front();
    const int code = Finish(worst.status, /*has_written=*/false, [&](Console& out) {
      if (places.json) return out.Line(JsonText(JsonOf(all)));
      for (const DiagnosedEtcd& one : all) {
        if (&one != &worst) out.Line("");
        out.Lines(LinesOf(typed, one));
      }
    });
    return code == 0 && !worst.outcome.diagnosis->is_healthy() ? 1 : code;
  }

 private:
  // Returns at least one, the worst first.
  std::vector<DiagnosedEtcd> DiagnoseAll(const Typed& typed) const {
    const bool is_named = !places.directories.empty() || !places.disks.empty();
    const auto found = is_named ? std::vector<std::string>() : observe::FindAllDirectories();
    std::vector<DiagnosedEtcd> all(std::max<std::size_t>(found.size(), 1));
    for (std::size_t i = 0; i < all.size(); ++i) {
      PlaceWords words = places;
      if (!found.empty()) words.directories = {found[i]};
      if (found.size() > 1) all[i].directory = found[i];
      all[i].status = Diagnose(typed, std::move(words), all[i].outcome);
    }
    std::ranges::stable_sort(all, {}, &DiagnosedEtcd::severity);
    DropReferrals(all);
    return all;
  }

  Status Diagnose(const Typed& typed, PlaceWords words, session::Outcome& outcome) const {
    words.request.disk_words = WordsForSameData(typed, typed.words);
    ASSIGN_OR_RETURN(session::Request request, MakeRequest(words));
    request.command = session::Command::kDiagnose;
    request.access = WithSchemes(access);
    request.change.options.name = name;
    if (request.disk && !access.endpoints.empty()) {
      return Fail(ErrorKind::kUsage, "no-target", "--endpoints cannot be used with --disk",
                  "run diagnose on a running member to see the state of the cluster");
    }
    if (!access.tls.cacert.empty() || !access.tls.cert.empty()) {
      RETURN_IF_ERROR(live::LoadTls(access.tls));
    }
    // Stage lines would count against the ten lines of the answer.
    Console talk(places.verbose && !places.json ? STDERR_FILENO : -1);
    StageLines lines(talk, /*brief=*/false, !places.progress.empty());
    return session::Run(request, lines, outcome);
  }

  std::vector<std::string> LinesOf(const Typed& typed, const DiagnosedEtcd& one) const {
    std::vector<std::string> lines;
    std::string next = CommandsForSameData(typed, typed.words).way;
    if (!one.directory.empty()) {
      lines.push_back(Printable(one.directory, 400) + ":");
      next += " " + ShellWord(one.directory);
    }
    if (one.outcome.diagnosis) {
      std::ranges::move(report::ToText(*one.outcome.diagnosis, next, places.verbose),
                        std::back_inserter(lines));
    } else if (!one.directory.empty()) {
      lines.push_back("It cannot be diagnosed: " + one.status.error().message);
    }
    return lines;
  }

  static nlohmann::json JsonOf(const std::vector<DiagnosedEtcd>& all) {
    const auto document_of = [](const DiagnosedEtcd& one) {
      nlohmann::json document =
          report::ToJson(session::Command::kDiagnose, one.outcome, one.status);
      if (!one.directory.empty()) document["directory"] = one.directory;
      return document;
    };
    nlohmann::json document = document_of(all.front());
    for (const DiagnosedEtcd& one : all | std::views::drop(1)) {
      document["other_etcds"].push_back(document_of(one));
    }
    return document;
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
