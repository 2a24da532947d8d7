#include <unistd.h>

#include <iostream>

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/shared/run_job.h"
#include "rescue/programs/toolbox/job_console.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

// Releases before this one take a UUID as it stands: "UUID=..." is no disk's to them, and the image
// that the job is for may be older than the program that checks it.
Status CheckSpelling(std::string_view text, const unattended::Job& job) {
  const std::string& uuid = job.request.disk->consent_uuid;
  const auto is_same = [](unsigned char a, unsigned char b) {
    return std::tolower(a) == std::tolower(b);
  };
  const std::string plain = PlainText(text);
  const std::string wanted = fmt::format("\"{}\"", uuid);
  const bool is_plain = !std::ranges::search(plain, wanted, is_same).empty();
  const bool is_yaml = !Trimmed(text).starts_with('{');  // which they do not take at all
  if (uuid.empty() || is_plain || is_yaml) return {};
  return Fail(ErrorKind::kUsage, "bad-job",
              fmt::format("invalid job: consent.luks-uuid: older etcd-rescue releases do not "
                          "accept this UUID format; write exactly {}",
                          uuid));
}

Result<unattended::Job> ReadAndCheck(const std::vector<std::string>& files) {
  ASSIGN_OR_RETURN(const Bytes text, ReadJobFile(files));
  ASSIGN_OR_RETURN(unattended::Job job, unattended::ParseJob(AsText(text)));
  RETURN_IF_ERROR(CheckSpelling(AsText(text), job));
  return job;
}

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
    const auto job = ReadAndCheck(jobs);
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
