#include "tui/engine.h"

#include <sys/resource.h>
#include <unistd.h>

#include "rescue/base/exception.h"
#include "rescue/report/report.h"
#include "rescue/session/disk/choose_disk.h"

namespace rescue::tui {
namespace {

// On a busy machine the thread that answers keys comes first. (Linux: a thread has a priority of
// its own, which the threads that it starts inherit.)
void StepBack() {
  constexpr int kNiceness = 5;  // a third of the processor while others want it, too
  const auto self = static_cast<id_t>(::gettid());
  (void)::setpriority(PRIO_PROCESS, self, ::getpriority(PRIO_PROCESS, self) + kNiceness);
}

// The slowest emulated machine needs a tenth of it.
constexpr std::chrono::minutes kToStart(2);

}  // namespace

void Engine::Start(Task task) {
  worker_.Start(
      [this, task = std::make_shared<Task>(std::move(task))](session::Observer& observer) {
        StepBack();
        finished_ = Finished{};
        try {
          finished_.status = std::visit([&](auto& t) { return Do(t, observer); }, *task);
        } catch (const std::exception& error) {
          finished_.status = Fail(ErrorFromException(error));
        }
      });
}

std::vector<Report> Engine::Take() {
  std::vector<Report> reports;
  const auto add = [&](auto&& event) {
    if constexpr (std::is_same_v<std::decay_t<decltype(event)>, session::TaskEnded>) {
      reports.emplace_back(std::move(finished_));
    } else {
      reports.emplace_back(std::forward<decltype(event)>(event));
    }
  };
  for (auto& event : worker_.Take()) std::visit(add, std::move(event));
  return reports;
}

void Engine::Forget() {
  worker_.Join();
  unlocked_.Clear();
}

void Engine::Shutdown() {
  shutdown_.request_stop();
  Forget();
}

Status Engine::Do(const FindTask& task, session::Observer&) {
  const auto deadline = std::chrono::steady_clock::now() + kToStart;
  if (!task.after.empty() && !disk::WaitForFile(task.after, deadline, shutdown_.get_token())) {
    return Fail(
        ErrorKind::kOther, "machine-not-ready",
        fmt::format("cannot scan for disks: the machine has not finished booting ({} is missing)",
                    task.after),
        "press l to check the boot messages, then r to scan again");
  }
  if (task.tpm) finished_.sealed = session::FindSealedSecret();
  ASSIGN_OR_RETURN(finished_.disks, session::FindDisks(task.disks));
  return {};
}

Status Engine::Do(const RunTask& task, session::Observer& observer) {
  std::vector<session::Request> requests;
  for (const auto& place : task.places) {
    session::Request& request = requests.emplace_back();
    request.command = task.command;
    request.change = task.change;
    request.diagnose = task.diagnose && task.places.size() == 1;
    request.journal_directory = journal_directory_;
    request.data_directory = place.data_directory;
    if (!place.is_disk()) continue;
    session::DiskRequest& disk = request.disk.emplace();
    disk.name = place.disk;
    disk.consent_uuid = place.luks_uuid;
    disk.unlocked = &unlocked_;
    disk.secret = session::NoSecretKept;
    if (task.secret) {
      disk.secret = [&] { return session::ReadSecret(*task.secret, finished_.pin_tries); };
    }
  }
  if (requests.size() == 1) return session::Run(requests.front(), observer, finished_.outcome);
  std::vector<session::Outcome> outcomes;
  ASSIGN_OR_RETURN(finished_.comparison, session::CompareSurvivors(requests, observer, outcomes));
  return {};
}

Status Engine::Do(const SaveTask& task, session::Observer&) {
  if (task.disk) return session::SaveReportOn(*task.disk, task.path, task.text, task.json);
  return report::SaveReport(task.path, task.text, task.json);
}

}  // namespace rescue::tui
