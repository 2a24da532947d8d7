#include <ctime>
#include <future>

#include "rescue/common/base/json.h"
#include "rescue/live/check/readiness.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/check_textfile.h"
#include "rescue/programs/toolbox/check_unit.h"
#include "rescue/programs/toolbox/local_diagnosis.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

struct CheckedEtcd {
  std::string directory;  // empty unless the machine has several, and none was named
  Result<check::Readiness> ready;

  Status status() const {
    return !ready ? Fail(ready.error()) : ready->error ? Fail(*ready->error) : Status();
  }
  std::size_t concerns() const { return ready ? ready->concerns.size() : 0; }
};

// The metrics are those of the member that was compared with the backup, which is the last one, and
// count the concerns of all members.
std::string MetricsOf(const std::vector<CheckedEtcd>& all) {
  const std::int64_t now = std::time(nullptr);
  if (!std::ranges::all_of(all, [](const CheckedEtcd& one) { return one.status().has_value(); })) {
    return check::FailureMetrics(now);
  }
  check::Readiness total = *all.back().ready;
  for (const CheckedEtcd& one : std::span(all).first(all.size() - 1)) {
    std::ranges::copy(one.ready->concerns, std::back_inserter(total.concerns));
  }
  return check::ToMetrics(total, now);
}

nlohmann::json JsonOfCheck(const CheckedEtcd& one, const Status& status) {
  nlohmann::json document = report::FrameJson("check", status);
  if (!one.directory.empty()) document["directory"] = one.directory;
  if (one.ready) document["check"] = check::ToJson(*one.ready);
  if (one.ready && !one.ready->is_secret_only) {
    document["diagnosis"] = causes::ToJson(one.ready->diagnosis);
  }
  if (status) document["exit"] = one.concerns() > 0 ? 1 : 0;
  return document;
}

struct CheckCommand {
  PlaceWords places;
  std::string textfile;
  bool print_unit = false;
  bool no_probe = false;
  bool quiet = false;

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
    command.add_flag("-q,--quiet", quiet,
                     "print nothing unless something needs attention, for cron");
    command.add_flag("--print-unit", print_unit,
                     "print systemd units that run this check every night");
  }

  int Run(const Typed& typed) const {
    if (print_unit) {
      return Finish({}, /*has_written=*/false,
                    [&](Console& out) { out.Line(AsCommand(CheckUnits(typed))); });
    }
    std::optional<CheckTextfile> file;
    if (!textfile.empty()) file.emplace(textfile, check::FailureMetrics(std::time(nullptr)));
    GuardSecrets();
    std::vector<CheckedEtcd> all = LookAtAll();
    Status written = file ? file->Write(MetricsOf(all)) : Status();
    // The worst one comes first, and gives the exit code.
    std::ranges::stable_sort(all, std::greater(), [](const CheckedEtcd& one) {
      return std::pair(!one.status(), one.concerns());
    });
    const Status status = all.front().status() ? std::move(written) : all.front().status();
    // The error is not repeated if the answer gives it as the evidence for a cause.
    const auto& worst = all.front().ready;
    const bool is_in_answer =
        !places.json && worst && worst->error &&
        compat::Contains(worst->diagnosis.causes, worst->error->message, &causes::Cause::evidence);
    const int code =
        Finish(is_in_answer ? Status() : status, /*has_written=*/false, [&](Console& out) {
          if (quiet && status && all.front().concerns() == 0) return;
          std::vector<nlohmann::json> documents;
          for (const CheckedEtcd& one : all) {
            const bool is_first = &one == &all.front();
            if (places.json) {
              documents.push_back(JsonOfCheck(one, is_first ? status : one.status()));
              continue;
            }
            if (!is_first) out.Line("");
            if (all.size() > 1) out.Line(Printable(one.directory, 400) + ":");
            if (one.ready) out.Answer(check::Answer(*one.ready));
            if (!one.ready && !is_first) out.Lines(report::ToText(one.ready.error()));
          }
          if (places.json) out.Document(JsonText(WithOtherEtcds(std::move(documents))));
        });
    if (is_in_answer) return static_cast<int>(status.error().kind);
    return code == 0 && all.front().concerns() > 0 ? 1 : code;
  }

 private:
  // Returns at least one. Any member of this machine may be the one that survives, so each is checked.
  std::vector<CheckedEtcd> LookAtAll() const {
    const auto directories =
        places.directories.empty() ? live::DirectoriesWithData() : std::vector<std::string>();
    if (directories.size() < 2) return {{"", Look(places)}};
    const std::vector<node::LocalCluster> clusters = node::FindClusters(directories);
    if (clusters.size() > 1 && !places.request.change.source.is_own_data()) {
      return {{"", Fail(ErrorKind::kUsage, "no-target",
                        "this machine has several etcd clusters, and --from is the backup of one",
                        fmt::format("add one of the data directories: {}",
                                    fmt::join(directories, ", ")))}};
    }
    std::vector<CheckedEtcd> all;
    for (const std::string& directory : std::set(directories.begin(), directories.end())) {
      PlaceWords one = places;
      one.directories = {directory};
      // The backup and the disk's secret are checked once.
      if (all.size() + 1 < directories.size()) {
        one.request.change.source = {};
        one.disks.clear();
        one.secrets.clear();
      }
      // A check lowers the priority of its thread, at which the next member's probe could time out.
      all.push_back({directory, std::async(std::launch::async, [&] { return Look(one); }).get()});
    }
    return all;
  }

  Result<check::Readiness> Look(PlaceWords here) const {
    const auto backup = std::exchange(here.request.change.source, {}).backup();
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
    const auto search = here.directories.empty() ? live::SearchMachine() : node::Inventory();
    if (search && (search->with_data().size() == 1 || !search->MissingDirectory().empty())) {
      here.directories = {search->All().front()};
    }
    if (here.directories.empty() && locked.disk) {
      const bool has_no_etcd = search && search->All().empty() && !search->elsewhere;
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
