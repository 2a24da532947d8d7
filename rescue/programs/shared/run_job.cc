#include "rescue/programs/shared/run_job.h"

#include <unistd.h>

#include "rescue/common/base/json.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/programs/shared/repeat_result.h"
#include "rescue/programs/shared/secret_option.h"
#include "rescue/repair/report/image_hints.h"
#include "rescue/repair/report/report.h"
#include "rescue/unlock/secret/age.h"

namespace rescue::cli {
namespace {

// By its descriptor: ssh gives a socket, which cannot be opened as /dev/stdin.
Result<std::optional<Bytes>> ReadInput() {
  Bytes text(unattended::kLargestJob + 1);
  const ssize_t size = ReadFrom(STDIN_FILENO, text);
  if (size < 0) return FailErrno("read", "standard input", errno);
  if (static_cast<std::uint64_t>(size) > unattended::kLargestJob) {
    return Fail(
        ErrorKind::kUsage, "bad-job",
        "standard input is larger than the limit of " + FormatSize(unattended::kLargestJob));
  }
  text.resize(static_cast<std::size_t>(size));
  return std::optional(std::move(text));
}

// Runs `attempt` again after a secret that was typed wrongly, because a new start costs a boot.
template <typename Attempt>
auto WithAttempts(Console& console, const Attempt& attempt) {
  constexpr int kAttempts = 3;
  constexpr std::string_view kMistakes[] = {"wrong-secret", "bad-secret"};
  for (int number = 1;; ++number) {
    auto result = attempt();
    if (result || number == kAttempts || !compat::Contains(kMistakes, result.error().code)) {
      return result;
    }
    console.Lines(report::ToText(result.error()));
    console.Line(fmt::format("Try again (attempt {} of {}).", number + 1, kAttempts));
  }
}

void AllowAttempts(Console& console, unattended::JobHooks& hooks) {
  hooks.run = [&console, run = hooks.run](const session::Request& request,
                                          session::Observer& observer, session::Outcome& outcome) {
    return WithAttempts(console, [&] {
      outcome = {};
      return run(request, observer, outcome);
    });
  };
  hooks.seal = [&console, seal = hooks.seal](const unattended::SealJob& job, const auto& read) {
    return seal(job, [&] { return WithAttempts(console, read); });
  };
}

unattended::JobEnd CarryOutJob(unattended::Job job, const JobOptions& options, Console& console) {
  const ServiceOptions& service = options.service;
  session::DiskRequest& disk = *job.request.disk;
  disk.wait = options.wait_for_disk;
  disk.sources = service.sources;
  if (!service.consoles.empty()) {
    disk.sources.terminals = service.consoles;
    disk.sources.when_empty = secret::WhenEmpty::kAskAgain;
  }
  unattended::JobHooks hooks = MakeJobHooks(service, disk.sources);
  disk.sources.any_text = !job.seal;
  if (options.secret) disk.secret_from = *options.secret;
  if (disk.secret_from.empty()) disk.secret_from = DefaultSecretWord(disk.sources);
  if (disk.secret_from == "prompt") AllowAttempts(console, hooks);
  // It does not ask by itself: every machine has a console, but nobody may be at it.
  if (disk.secret_from.empty() || disk.secret_from == "credential") {
    hooks.no_secret_hint =
        R"(to be asked on the console, put "secret": {"from": "prompt"} in the job; or pass the )"
        "secret as the systemd credential etcd-rescue.master-secret";
  }
  if (!disk.use_token) disk.secret = SecretFrom(disk.secret_from, disk.sources);
  StageLines lines(console, /*brief=*/false, options.json_progress);
  return unattended::RunJob(job, hooks, lines);
}

nlohmann::json JobEndJson(const unattended::JobEnd& end) {
  nlohmann::json document = report::ToJson(session::Command::kApply, end.outcome, end.status);
  document.update({{"command", "run"},
                   {"text", end.text},
                   {"warnings", end.warnings},
                   {"refuses_writes", end.refuses_writes}});
  if (!end.blob_lines.empty()) document["blob"] = end.blob_lines;
  return document;
}

}  // namespace

Result<Bytes> ReadJobFile(const std::vector<std::string>& files) {
  // A file that exists but cannot be read is an error, and no reason to take the next one.
  const auto there = std::ranges::find_if(files, [](const std::string& path) {
    return path == "-" || ::access(path.c_str(), F_OK) == 0 || errno != ENOENT;
  });
  const std::string& path = there == files.end() ? files.front() : *there;
  auto text = path == "-" ? ReadInput() : ReadSmallFile(path, unattended::kLargestJob);
  if (text && *text) return **std::move(text);
  return Fail(ErrorKind::kUsage, "bad-job",
              fmt::format("cannot read the job: {}",
                          text ? Printable(path) + ": no such file" : text.error().message),
              "specify a readable job file of at most 1 MiB");
}

int RunJobFile(const JobOptions& options) {
  const Result<Bytes> text = ReadJobFile(options.files);
  const Result<unattended::Job> job =
      text ? unattended::ParseJob(AsText(*text)) : Fail(text.error());
  GuardSecrets();
  Console console(options.json ? -1 : STDOUT_FILENO);
  for (const std::string& device : options.service.consoles) console.Add(device);
  console.Line("etcd-rescue " RESCUE_VERSION ": running an unattended job");
  if (const auto mark = host::ImageMark(); !mark.empty()) console.Line(mark);

  unattended::JobEnd end;
  auto at_end = host::AtEnd::kWait;
  if (job) {
    end = CarryOutJob(*job, options, console);
    at_end = unattended::ActionAfter(*job, end.status.has_value(), host::AtEnd::kPowerOff);
  } else {
    end.text = job.error().message;
    end.status =
        Fail(options.service.appliance ? report::ForRescueImage(job.error()) : job.error());
    if (text) at_end = unattended::AtFailureOf(AsText(*text));
  }

  ShowEnd(console, end, !job || job->report.console);
  if (options.json) Console(STDOUT_FILENO).Document(JsonText(JobEndJson(end)));
  if (options.service.appliance) {
    console.Drain();
    (void)host::CarryOut(at_end);
    if (at_end == host::AtEnd::kWait) {
      // The process stays, so the key that decrypts a recorded secret must go.
      (void)secret::RenewOneTimeKey();
      RepeatResult(options.service.consoles, ResultLines(console, end));
    }
  }
  return end.exit_code();
}

}  // namespace rescue::cli
