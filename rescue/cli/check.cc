#include <ctime>

#include "rescue/base/json.h"
#include "rescue/check/readiness.h"
#include "rescue/cli/check_textfile.h"
#include "rescue/cli/check_unit.h"
#include "rescue/cli/output.h"
#include "rescue/cli/places.h"
#include "rescue/observe/observe.h"
#include "rescue/report/report.h"

namespace rescue::cli {
namespace {

struct CheckCommand {
  PlaceWords places;
  std::string textfile;
  bool print_unit = false;
  bool no_probe = false;

  void Declare(CLI::App& command) {
    places.Add(command, session::Option::kBackupPlace);
    places.Declare(command);
    Group(command, "Target");
    command.add_flag("--no-probe", no_probe, "do not connect to any etcd member");
    Group(command, "Output");
    command
        .add_option("--textfile", textfile,
                    "also write metrics to this file, for node_exporter's textfile collector")
        ->type_name("FILE");
    command.add_flag("--print-unit", print_unit,
                     "print systemd units that run this check every night");
  }

  int Run(const Typed& typed) const {
    if (print_unit) {
      return Finish({}, /*has_written=*/false, [&](Console& out) { out.Line(CheckUnits(typed)); });
    }
    std::optional<CheckTextfile> file;
    if (!textfile.empty()) file.emplace(textfile, check::FailureMetrics(std::time(nullptr)));
    GuardSecrets();
    const Result<check::Readiness> ready = Look();
    Status status = !ready ? Fail(ready.error()) : ready->error ? Fail(*ready->error) : Status();
    if (file) {
      const std::int64_t now = std::time(nullptr);
      Status written =
          file->Write(ready ? check::ToMetrics(*ready, now) : check::FailureMetrics(now));
      if (status) status = std::move(written);
    }
    const int worried = ready && !ready->concerns.empty() ? 1 : 0;
    const int code = Finish(status, /*has_written=*/false, [&](Console& out) {
      if (places.json) {
        nlohmann::json document = report::FrameJson("check", status);
        if (ready) document["check"] = check::ToJson(*ready);
        if (ready && !ready->is_secret_only)
          document["diagnosis"] = causes::ToJson(ready->diagnosis);
        if (status) document["exit"] = document["exit_code"] = worried;
        return out.Line(JsonText(document));
      }
      if (ready) out.Lines(report::ToText(check::Answer(*ready), out.emphasis()));
    });
    return code == 0 ? worried : code;
  }

 private:
  Result<check::Readiness> Look() const {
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
    if (const std::string missing = here.directories.empty() ? observe::FindMissingDirectory() : "";
        !missing.empty()) {
      here.directories = {missing};
    }
    if (here.directories.empty() && locked.disk) {
      const auto found = datadir::LocalDataDirectories();
      const bool has_no_etcd = found && found->empty();
      // Metrics without a member would hide that it is gone.
      if (has_no_etcd && backup.from.empty() && textfile.empty()) {
        return check::CheckSecretOnly(*locked.disk);
      }
      if (has_no_etcd) {
        return Fail(ErrorKind::kUsage, "no-target",
                    "cannot find etcd's data directory on this machine; check uses --disk only to "
                    "test the secret",
                    "specify the data directory, or omit --from and --textfile");
      }
    }
    ASSIGN_OR_RETURN(const auto request, MakeRequest(here));
    return check::CheckReadiness(
        request, {.backup = backup, .disk = locked.disk, .probe = !no_probe, .step_back = [] {
                    StepBack(/*is_waiting=*/false);
                  }});
  }
};

}  // namespace

const Command kCheckCommand = {.name = "check",
                               .help = "check whether a healthy node could be recovered",
                               .examples = R"(
  etcd-rescue check --from /backup
  etcd-rescue check --disk /dev/vda3 --secret master-secret.json
  etcd-rescue check --from /backup --print-unit
Runs the diagnosis, and checks backups, certificates and free space before an outage. It reads at
the lowest priority while etcd is running. The exit code is 1 if something needs attention.)",
                               .declare = Own<CheckCommand>};

}  // namespace rescue::cli
