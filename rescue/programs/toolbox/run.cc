#include <unistd.h>

#include <iostream>

#include "rescue/common/base/json.h"
#include "rescue/programs/shared/run_job.h"
#include "rescue/programs/toolbox/job_console.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

std::string DescribeJob(const unattended::Job& job) {
  if (job.seal) return "the job is valid, and will seal the secret to the machine's TPM";
  const session::DiskRequest& disk = *job.request.disk;
  return fmt::format("the job is valid, and will run strategy {} on {} if the disk's UUID is {}",
                     etcd::Name(job.request.change.options.strategy),
                     disk.name.empty() ? "the disk with etcd data" : Printable(disk.name, 80),
                     Printable(disk.consent_uuid, 60));
}

struct RunCommand {
  std::vector<std::string> jobs;  // the first one that exists
  bool check = false;
  unsigned wait_for_disk = 0;  // seconds
  ConsoleWords terminals;
  PlaceWords words;  // of the secret

  void Declare(CLI::App& command) {
    Group(command, "Job");
    command
        .add_option("--job", jobs,
                    "the job file, or '-' for standard input; if repeated, the first file that "
                    "exists is used (see also --schema)")
        ->required()
        ->allow_extra_args(false)
        ->type_name("FILE");
    command.add_flag_callback(
        "--schema",
        [] {
          std::cout << unattended::JobSchema().dump(2) << "\n";
          throw CLI::Success();
        },
        "print the JSON schema of job files, and exit");
    command.add_flag("--check", check, "validate the job file without running it");
    command
        .add_option("--wait-for-disk", wait_for_disk,
                    "wait this many seconds for the disk to appear; default: 0")
        ->type_name("SECONDS");
    terminals.Declare(command);
    words.Add(command, session::Option::kSecret);
    Group(command, kOutput);
    command.add_flag("--json", words.json, "print the result as JSON instead of text");
    words.AddProgress(command);
  }

  int Run(const Typed&) const {
    if (check) return Check();
    return RunJobFile(
        {.service = terminals.With(words),
         .files = jobs,
         .wait_for_disk = std::chrono::seconds(wait_for_disk),
         .secret = words.secrets.empty() ? std::nullopt : std::optional(OnlySecret(words)),
         .json = words.json,
         .json_progress = !words.progress.empty()});
  }

 private:
  int Check() const {
    const Result<Bytes> text = ReadJobFile(jobs);
    const auto job = text ? unattended::ParseJob(AsText(*text)) : Fail(text.error());
    if (words.json) {
      const Status status = job ? Status() : Fail(job.error());
      return Finish(status, /*has_written=*/false, [&](Console& out) {
        out.Document(JsonText(report::FrameJson("run", status)));
      });
    }
    if (!job) return Finish(Fail(job.error()));
    Console(STDOUT_FILENO).Line(DescribeJob(*job));
    for (const std::string& note : job->notes) Console(STDERR_FILENO).Line("note: " + note);
    return 0;
  }
};

}  // namespace

const Command kRunCommand = {.name = "run",
                             .help = "run a recovery job unattended",
                             .examples = R"(
  etcd-rescue run --job job.json --secret master-secret.json
  etcd-rescue run --job job.json --check)",
                             .declare = Own<RunCommand>};

}  // namespace rescue::cli
