#include <unistd.h>

#include <iostream>

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/host/rescue_image.h"
#include "rescue/programs/toolbox/at_boot.h"
#include "rescue/programs/toolbox/job_console.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/programs/toolbox/seal_secret.h"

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

// By its descriptor: ssh gives a socket, which cannot be opened as /dev/stdin.
Result<std::optional<Bytes>> ReadInput() {
  Bytes text(kLargestJob + 1);
  const ssize_t size = ReadFrom(STDIN_FILENO, text);
  if (size < 0 || static_cast<std::uint64_t>(size) > kLargestJob) {
    return FailErrno("read", "standard input", size < 0 ? errno : EFBIG);
  }
  text.resize(static_cast<std::size_t>(size));
  return std::optional(std::move(text));
}

// `at_failure`: what the machine is to do when this is no job.
Result<unattended::Job> ReadJob(const std::vector<std::string>& jobs, bool check,
                                unattended::AtEnd& at_failure) {
  // One that is there and cannot be read is an error, not a reason to take another.
  const auto there = std::ranges::find_if(jobs, [](const std::string& path) {
    return path == "-" || ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
  });
  const std::string& path = there == jobs.end() ? jobs.front() : *there;
  const auto text = path == "-" ? ReadInput() : ReadSmallFile(path, kLargestJob);
  if (text && *text) {
    auto job = unattended::ParseJob(AsText(**text));
    if (!job) at_failure = unattended::AtFailureOf(AsText(**text));
    if (job && check) RETURN_IF_ERROR(CheckSpelling(AsText(**text), *job));
    return job;
  }
  return Fail(ErrorKind::kUsage, "bad-job",
              fmt::format("cannot read the job: {}",
                          text ? Printable(path) + ": no such file" : text.error().message),
              "specify a readable job file of at most 1 MiB");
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
    unattended::AtEnd at_failure = unattended::AtEnd::kWait;
    const auto job = ReadJob(jobs, check, at_failure);
    if (check) {
      if (words.json) {
        const Status status = job ? Status() : Fail(job.error());
        return Finish(status, /*has_written=*/false,
                      [&](Console& out) { out.Line(JsonText(report::FrameJson("run", status))); });
      }
      if (!job) return Finish(Fail(job.error()));
      Console(STDOUT_FILENO).Line(DescribeJob(*job));
      Console(STDERR_FILENO).Lines(job->notes, "note: ");
      return 0;
    }
    GuardSecrets();
    Console console(words.json ? -1 : STDOUT_FILENO);
    for (const auto& device : terminals.consoles) console.Add(device);
    console.Line("etcd-rescue " RESCUE_VERSION ": running an unattended job");
    if (const auto mark = host::ImageMark(); !mark.empty()) console.Line(mark);
    unattended::JobEnd end;
    if (job) {
      StageLines lines(console, /*brief=*/false, !words.progress.empty());
      end = Do(*job, lines);
    } else {
      end.text = job.error().message;
      end.status = Fail(Error(job.error()));
    }
    ShowEnd(console, end, !job || job->report.console);
    if (words.json) {
      nlohmann::json document = report::ToJson(session::Command::kApply, end.outcome, end.status);
      document.update({{"command", "run"},
                       {"text", end.text},
                       {"warnings", end.warnings},
                       {"refuses_writes", end.refuses_writes}});
      if (!end.blob_lines.empty()) document["blob"] = end.blob_lines;
      Console(STDOUT_FILENO).Line(JsonText(document));
    }
    if (terminals.appliance) {
      console.Drain();
      (void)host::CarryOut(
          job ? unattended::ActionAfter(*job, end.status.has_value(), unattended::AtEnd::kPowerOff)
              : at_failure);
    }
    return end.exit_code();
  }

 private:
  unattended::JobEnd Do(unattended::Job job, session::Observer& observer) const {
    session::DiskRequest& disk = *job.request.disk;
    disk.wait = std::chrono::seconds(wait_for_disk);
    disk.sources = SourcesFrom(words, terminals.consoles);
    unattended::JobHooks hooks;
    hooks.seal = [sources = disk.sources](const unattended::SealJob& seal, const auto& read) {
      return Seal(seal, "", read, sources);
    };
    disk.sources.any_text = !job.seal;
    if (!words.secrets.empty()) disk.secret_from = OnlySecret(words);
    const auto read = SecretFrom(disk.secret_from, disk.sources);
    disk.secret = [this, read]() -> Result<secret::Secret> {
      auto given = read();
      if (!given && given.error().code == "no-secret" && terminals.appliance) {
        given.error().hint =
            "pass the secret to the machine as the systemd credential etcd-rescue.master-secret";
      }
      return given;
    };
    if (disk.use_token) disk.secret = {};
    return unattended::RunJob(job, hooks, observer);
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
