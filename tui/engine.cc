#include "tui/engine.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "rescue/common/base/exception.h"
#include "rescue/repair/disks/choose_disk.h"
#include "rescue/repair/report/report.h"
#include "rescue/unlock/secret/tpm_places.h"
#include "rescue/unlock/secret/tpm_seal.h"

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

// It looks rarely, because the rest of the boot runs only while this process is idle.
bool WaitForBoot(const std::string& file, const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + kToStart;
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::path(file).parent_path(), error)) return false;
  while (!std::filesystem::exists(file, error)) {
    if (stop.stop_requested() || std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  return true;
}

Status SealToTpm(const secret::Secret& secret, const SecretBytes& pin) {
  if (kIsOneFile) return NeedsFullProgram("use a TPM");
  const secret::SecretSources sources = secret::DefaultSources();
  ASSIGN_OR_RETURN(const secret::Tpm tpm, secret::Tpm::Open(sources.tpm, sources.connect_socket));
  secret::SealOptions options;
  ASSIGN_OR_RETURN(options.key, secret::ReadImageKey(sources.image_key));
  ASSIGN_OR_RETURN(options.signatures, secret::ReadPcrSignatures(sources.image_signature));
  options.secure_boot = secret::SecureBootIsOn();
  options.pin = pin.Copy();
  ASSIGN_OR_RETURN(const Bytes blob, secret::SealSecret(tpm, secret, options));
  return secret::StoreInNv(tpm, blob, /*replace=*/true);
}

}  // namespace

std::set<std::string> ListBlockDevices() {
  std::set<std::string> names;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/sys/class/block", error)) {
    std::string name = entry.path().filename();
    if (!name.starts_with("dm-") && !name.starts_with("loop")) names.insert(std::move(name));
  }
  return names;
}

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
  unsealed_.reset();
  findings_->clear();
}

void Engine::Shutdown() {
  shutdown_.request_stop();
  Forget();
}

Status Engine::Do(const FindTask& task, session::Observer&) {
  if (!task.after.empty() && !WaitForBoot(task.after, shutdown_.get_token())) {
    return Fail(
        ErrorKind::kOther, "machine-not-ready",
        fmt::format("cannot scan for disks: the machine has not finished booting ({} is missing)",
                    task.after),
        "check the boot messages in the log");
  }
  if (task.tpm) finished_.sealed = session::FindSealedSecret();
  finished_.devices = ListBlockDevices();
  ASSIGN_OR_RETURN(finished_.disks, session::FindDisks(task.disks));
  if (task.disks.empty()) finished_.backups = guide::FindBackups(finished_.disks);
  guide::AdmitEmptiedDisks(finished_.disks);
  return {};
}

Result<secret::Secret> Engine::Read(const SecretFrom& from) {
  if (from.tpm && unsealed_) return secret::CopyOf(*unsealed_);
  auto secret = session::ReadSecret(from, finished_.pin_tries);
  if (secret && from.tpm) {
    unsealed_ = secret::CopyOf(*secret);
    finished_.has_unsealed = true;
  }
  return secret;
}

guide::DiskAccess Engine::AccessWith(std::optional<SecretFrom> secret,
                                     const std::vector<Place>& places) {
  session::Request request;
  request.live = live_;
  request.kept_findings = findings_;
  request.journal_directory = journal_directory_;
  session::DiskRequest& disk = request.disk.emplace();
  disk.unlocked = &unlocked_;
  disk.secret = session::NoSecretKept;
  if (secret) {
    disk.secret = [this, from = std::make_shared<SecretFrom>(*std::move(secret))] {
      return Read(*from);
    };
  }
  std::vector<std::string> disks;
  std::ranges::transform(places, std::back_inserter(disks), &Place::disk);
  return guide::DiskAccess(std::move(request), std::move(disks));
}

Status Engine::Do(ExamineTask& task, session::Observer& observer) {
  if (task.replaces_keys) unlocked_.Clear();
  has_several_places_ = task.places.size() > 1;
  const bool was_typed = task.secret && !task.secret->typed.empty();
  guide::DiskAccess access = AccessWith(std::move(task.secret), task.places);
  // This wipes the typed text before a disk is mounted. An error is reported for each disk.
  if (was_typed) (void)access.ReadSecret();
  finished_.examined = access.Examine(task.places, task.backups, observer);
  return {};
}

Status Engine::Do(RunTask& task, session::Observer& observer) {
  guide::DiskAccess access = AccessWith(std::move(task.secret), {task.place});
  session::Request request = access.MakeRequest(task.place);
  request.reads_keys = has_several_places_;
  request.command = task.command;
  return access.Run(std::move(request), task.change, task.base, observer, finished_.outcome);
}

Status Engine::Do(const SealTask& task, session::Observer& observer) {
  auto read = Read(task.secret);
  if (!read) read.error().kind = ErrorKind::kCannotUnlock;
  ASSIGN_OR_RETURN(const secret::Secret secret, std::move(read));
  guide::DiskAccess access = AccessWith(std::nullopt, {});
  const auto* const passphrase = std::get_if<secret::Passphrase>(&secret);
  if (passphrase != nullptr && passphrase->instead) return Fail(*passphrase->instead);
  // A mistyped secret would otherwise be noticed only in the outage.
  Status unlocks;
  for (const Place& place : task.disks) {
    session::Request request = access.MakeRequest(place);
    request.disk->secret = [&] { return secret::CopyOf(secret); };
    request.disk->unlocked = nullptr;
    request.command = session::Command::kReadOnlyTask;
    request.look = [](const datadir::Target&) {
      return std::string("the secret unlocks the disk");
    };
    session::Outcome outcome;
    unlocks = session::Run(request, observer, outcome);
    if (outcome.disk && outcome.disk->key_slot >= 0) unlocks = {};
    if (unlocks) break;
  }
  RETURN_IF_ERROR(unlocks);
  return SealToTpm(secret, task.pin);
}

Status Engine::Do(const SaveTask& task, session::Observer&) {
  if (task.disk) return session::SaveReportOn(*task.disk, task.path, task.text, task.json);
  return report::SaveReport(task.path, task.text, task.json);
}

}  // namespace rescue::tui
