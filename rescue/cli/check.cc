#include <ctime>
#include <filesystem>

#include "rescue/base/json.h"
#include "rescue/base/whole_file.h"
#include "rescue/cli/output.h"
#include "rescue/cli/places.h"
#include "rescue/diagnose/readiness.h"
#include "rescue/report/report.h"

namespace rescue::cli {
namespace {

// With the words that were typed. Systemd reads quotes as a shell does, and these two characters in
// its own way.
std::string Units(const Typed& typed) {
  std::error_code error;
  std::string command = ShellWord(std::filesystem::read_symlink("/proc/self/exe", error).string());
  for (const std::string& word : typed.words) {
    if (word == "--print-unit") continue;
    command += ' ';
    for (const char c : ShellWord(word)) command.append(c == '%' || c == '$' ? 2 : 1, c);
  }
  return fmt::format(R"(# /etc/systemd/system/etcd-rescue-check.service
[Unit]
Description=whether this node's etcd could be rescued today

[Service]
Type=oneshot
EnvironmentFile=-/etc/default/etcd-rescue-check
ExecStart={} $OPTIONS

# /etc/systemd/system/etcd-rescue-check.timer
[Unit]
Description=every night: whether this node's etcd could be rescued

[Timer]
OnCalendar=daily
RandomizedDelaySec=1h
Persistent=true

[Install]
WantedBy=timers.target)",
                     command);
}

struct CheckCommand {
  PlaceWords places;
  std::string textfile;
  bool print_unit = false;

  void Declare(CLI::App& command) {
    places.Add(command, session::Option::kBackupPlace);
    places.Declare(command);
    Group(command, "Output");
    command
        .add_option("--textfile", textfile,
                    "write the figures for node_exporter's textfile collector, too")
        ->type_name("FILE");
    command.add_flag("--print-unit", print_unit,
                     "print a service and a timer for systemd that do this every night");
  }

  int Run(const Typed& typed) const {
    if (print_unit) {
      return Finish({}, /*has_written=*/false, [&](Console& out) { out.Line(Units(typed)); });
    }
    GuardSecrets();
    StepBack(/*is_waiting=*/false);
    Result<diagnose::Readiness> ready = Look();
    Status status = ready ? Status() : Fail(ready.error());
    if (ready && !textfile.empty()) {
      const std::string figures = diagnose::ToMetrics(*ready, std::time(nullptr));
      // Another user reads it, perhaps at this moment.
      status = WriteWhole(textfile, AsBytes(figures), /*replace=*/true, 0644);
    }
    const int worried = ready && !ready->concerns.empty() ? 1 : 0;
    const int code = Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        nlohmann::json document = report::FrameJson("check", status);
        if (ready) document["check"] = diagnose::ToJson(*ready);
        if (status) document["exit"] = document["exit_code"] = worried;
        return out.Line(JsonText(document));
      }
      if (ready) out.Lines(report::ToText(diagnose::Answer(*ready), out.emphasis()));
    });
    return code == 0 ? worried : code;
  }

 private:
  Result<diagnose::Readiness> Look() const {
    PlaceWords here = places;
    const auto backup = std::exchange(here.request.change.backup, {});
    PlaceWords disk = here;
    session::Request locked;
    disk.directories.clear();
    // A sealed one is looked at without its disk.
    if (disk.disks.empty() && !disk.secrets.empty()) disk.disks = {"auto"};
    if (!disk.disks.empty()) {
      ASSIGN_OR_RETURN(locked, MakeRequest(disk));
    }
    here.disks.clear();
    here.secrets.clear();
    NameTheOnly(here);
    ASSIGN_OR_RETURN(const auto request, MakeRequest(here));
    ASSIGN_OR_RETURN(const auto target,
                     datadir::OpenDirectory(request.data_directory, request.journal_directory,
                                            request.log_directory));
    return diagnose::CheckReadiness(target, backup, locked.disk);
  }
};

}  // namespace

const Command kCheckCommand = {.name = "check",
                               .help = "on a healthy node: whether it could be rescued today",
                               .examples = R"(
  etcd-rescue check --from /backup
  etcd-rescue check --disk /dev/vda3 --secret master-secret.json
  etcd-rescue check --from /backup --print-unit
Reads beside an etcd that serves, when nobody else needs the machine. Exit code 1 when something is
to be done.)",
                               .declare = Own<CheckCommand>};

}  // namespace rescue::cli
