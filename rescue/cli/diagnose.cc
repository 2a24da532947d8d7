#include <unistd.h>

#include "rescue/base/json.h"
#include "rescue/cli/conversation.h"
#include "rescue/cli/output.h"
#include "rescue/observe/observe.h"
#include "rescue/report/diagnosis_text.h"
#include "rescue/report/report.h"

namespace rescue::cli {
namespace {

struct DiagnoseCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal | session::Option::kReading);
  }

  int Run(const Typed& typed) const {
    session::Outcome outcome;
    const Status status = Diagnose(typed, outcome);
    const report::NextCommands commands = CommandsForSameData(typed, typed.words);
    const int code = Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        out.Line(JsonText(report::ToJson(session::Command::kDiagnose, outcome, status)));
      } else if (outcome.diagnosis) {
        out.Lines(report::ToText(*outcome.diagnosis, commands.way, places.verbose));
      }
    });
    return code == 0 && !outcome.diagnosis->is_healthy() ? 1 : code;
  }

 private:
  Status Diagnose(const Typed& typed, session::Outcome& outcome) const {
    PlaceWords words = places;
    words.request.disk_words = WordsForSameData(typed, typed.words);
    NameTheOnly(words);
    if (words.directories.empty() && words.disks.empty()) {
      std::string missing = observe::FindMissingDirectory();
      if (!missing.empty()) words.directories = {std::move(missing)};
    }
    ASSIGN_OR_RETURN(session::Request request, MakeRequest(words));
    request.command = session::Command::kDiagnose;
    // Stage lines would count against the ten lines of the answer.
    Console talk(places.verbose && !places.json ? STDERR_FILENO : -1);
    StageLines lines(talk, /*brief=*/false, !places.progress.empty());
    return session::Run(request, lines, outcome);
  }
};

}  // namespace

const Command kDiagnoseCommand = {.name = "diagnose",
                                  .help = "show why etcd is down, and what to run next",
                                  .examples = R"(
  etcd-rescue diagnose
  etcd-rescue diagnose /var/lib/etcd --json
  etcd-rescue diagnose --disk /dev/vdb
This command is read-only. etcd may be running, crash-looping or stopped. The exit code is 0 if etcd
is healthy, and 1 if something needs attention.)",
                                  .declare = Own<DiagnoseCommand>};

}  // namespace rescue::cli
