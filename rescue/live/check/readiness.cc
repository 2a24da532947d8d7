#include "rescue/live/check/readiness.h"

#include <ctime>

#include "rescue/advice/node/quota.h"
#include "rescue/common/base/step_list.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/live/check/readiness_backup.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/observe_directory.h"
#include "rescue/repair/datadir/leftovers.h"
#include "rescue/repair/disks/unlock.h"
#include "rescue/repair/observe/certificate_checks.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::check {
namespace {

constexpr std::int64_t kDay = std::int64_t{24} * 60 * 60;
constexpr std::int64_t kSoon = 30 * kDay;  // to renew certificates
constexpr double kNearlyFull = 0.8;

Readiness FromDiagnosis(const observe::Observed& observed, bool has_probed) {
  Readiness ready;
  ready.diagnosis = observed.diagnosis;
  ready.member = observed.diagnosis.member;
  ready.error = observed.error;
  if (observed.findings && observed.findings->backend) {
    ready.revision = observed.findings->backend->latest.main;
  }
  if (observed.diagnosis.is_healthy() && observed.observations.log.slowness.is_lasting) {
    ready.notes.push_back(observed.diagnosis.first().note.front().sentence);
  }
  for (const causes::Cause& cause : observed.diagnosis.causes) {
    const bool was_not_asked = !has_probed && cause.code == "undetermined";
    if (cause.cure != causes::Cure::kNone && !was_not_asked && !IsOnlyNoted(cause)) {
      ready.concerns.push_back(ToConcern(cause));
    }
  }
  return ready;
}

Status TryToUnlock(const session::DiskRequest& request) {
  if (kIsOneFile) return NeedsFullProgram("open a disk");
  ASSIGN_OR_RETURN(const auto disk, disk::ExamineDisk(request.name));
  ASSIGN_OR_RETURN(const auto header, disk::ReadHeader(disk));
  RETURN_IF_ERROR(disk::CheckHeader(header, disk.size, request.policy));
  RETURN_IF_ERROR(session::FindVolumeKey(request, disk, header));
  return {};
}

void CheckSecret(const session::DiskRequest& request, Readiness& ready) {
  // Only the rescue image can unseal a sealed secret.
  const auto blob_file = secret::BlobFileIn(request.secret_from);
  const Status works =
      blob_file ? secret::CheckSealedSecret(*blob_file, request.sources) : TryToUnlock(request);
  if (works) {
    ready.fine.push_back(blob_file ? "this TPM holds the sealed secret"
                                   : "the secret unlocks " + request.name);
  } else {
    ready.concerns.push_back({Topic::kSecret, works.error().message, works.error().hint});
  }
}

// The checks for what is not a problem yet.
class LookAhead {
 public:
  LookAhead(const datadir::Target& target, const observe::Observed& observed, Readiness& ready)
      : target_(target),
        observed_(observed),
        seen_(observed.observations),
        findings_(*observed.findings),
        ready_(ready) {}

  void Run(const CheckOptions& options) {
    if (ready_.diagnosis.is_healthy() && !seen_.others.empty()) Praise("all members respond");
    if (seen_.data.keys) Praise(Plural(*seen_.data.keys, "# key", "# keys"));
    LookAtVersion();
    if (target_.node && !Has(Topic::kManifest)) {
      for (const std::string& line : target_.node->layout.unread) Worry(Topic::kManifest, line);
    }
    LookAtCertificates();
    LookAtQuota();
    if (!Has(Topic::kRoom)) LookAtRoom();
    if (options.disk) CheckSecret(*options.disk, ready_);
    ValueCheck values(target_, observed_, options.backup);
    if (!options.backup.from.empty())
      CheckBackup(options.backup, {target_, observed_, values, SaveStep()}, ready_);
    values.Report(ready_);
    LookAtLeftovers();
    if (!seen_.commands.leave_layer.empty()) ready_.notes.emplace_back(causes::kDataInLayer);
    if (!ready_.diagnosis.warning.empty()) {
      ready_.notes.push_back(ready_.diagnosis.warning);
    } else if (!Has(Topic::kData) && !Has(Topic::kLog)) {
      ready_.fine.emplace(ready_.fine.begin(),
                          seen_.data.is_database_checked
                              ? "database and WAL intact"
                              : "WAL intact; the database changed too quickly to be checked");
    }
  }

 private:
  bool Has(Topic topic) const { return compat::Contains(ready_.concerns, topic, &Concern::topic); }
  void Worry(Topic topic, std::string text, Prose mend = {}) {
    ready_.concerns.push_back({topic, std::move(text), std::move(mend)});
  }
  void Praise(std::string text) { ready_.fine.push_back(std::move(text)); }

  Prose SaveStep() const {
    // A snapshot of a member that has lost data would take the place of a better one.
    if (ready_.diagnosis.has_better_copy()) return {};
    if (!seen_.commands.has_etcdctl) {
      return fmt::format("to save a snapshot, run: {} snapshot snapshot.db",
                         seen_.commands.etcdctl);
    }
    // In a container, only the data directory outlives it.
    const node::Manifest* const manifest = target_.manifest();
    const std::string path =
        manifest != nullptr && !manifest->data_dir.empty() ? manifest->data_dir : target_.name;
    return "save a snapshot, and copy it to another machine: " +
           AsCommand(fmt::format("{} snapshot save {}", seen_.commands.etcdctl,
                                 ShellWord(path + "/snapshot.db")));
  }

  void LookAtVersion() {
    const unsigned known = std::end(etcd::kVersions)[-1].minor;
    if (findings_.MinorVersion() <= known) {
      Praise(findings_.Release() + " supported");
    } else {
      Worry(Topic::kVersion,
            fmt::format("this node runs {}, but etcd-rescue supports versions up to {}.{}",
                        findings_.Release(), known / 1000, known % 1000),
            "get a newer release of etcd-rescue");
    }
  }

  void LookAtCertificates() {
    const auto faults = observe::FindCertificateFaults(target_);
    ready_.certificates_until = faults.until;
    if (Has(Topic::kCerts) || faults.until == 0) return;
    const std::int64_t left = faults.until - std::time(nullptr);
    const std::string end = FormatTime(faults.until, "%F");
    if (left > kSoon) return Praise("certificates valid until " + end);
    Worry(Topic::kCerts,
          fmt::format("the earliest certificate expiry is on {}, in {}", end,
                      Plural(left / kDay, "# day", "# days")),
          AsScript(node::RenewStep(target_.places.host, faults)));
  }

  void LookAtQuota() {
    if (!findings_.backend) return;
    const std::optional<std::uint64_t>& quota = seen_.configuration.quota;
    ready_.quota_used = static_cast<double>(seen_.data.size) /
                        static_cast<double>(quota.value_or(node::kDefaultQuota));
    if (Has(Topic::kQuota)) return;
    const std::string used =
        fmt::format("database at {:.0f} % of {}", 100 * ready_.quota_used,
                    quota ? "the quota" : "etcd's default quota (the configured quota is unknown)");
    if (ready_.quota_used < kNearlyFull) return Praise(used);
    Worry(Topic::kQuota, used + "; at 100 %, etcd rejects all writes",
          AsScript(seen_.commands.free_quota));
  }

  void LookAtLeftovers() {
    std::vector<std::string> old;
    for (const datadir::MeasuredPath& it : datadir::ListLeftovers(target_)) {
      if (it.bytes == 0 || std::time(nullptr) - SecondsOf(it.modified) <= 7 * kDay) continue;
      old.push_back(fmt::format("{} ({})", Printable(it.path, 400), FormatSize(it.bytes)));
    }
    if (old.empty()) return;
    ready_.notes.push_back(fmt::format(
        "these undo journals or copies are older than a week, and can hold Secrets: {}{}",
        fmt::join(old, ", "),
        ready_.concerns.empty()
            ? ". Delete them once you have checked the data and have a new backup"
            : ""));
  }

  // A restore makes the new member beside the old one.
  void LookAtRoom() {
    const auto free = target_.data->FreeSpaceAt("member");
    if (!free) return;
    const std::uint64_t needed = kMiB + (findings_.backend ? findings_.backend->file_size : 0);
    if (*free >= needed) return Praise("enough free space");
    Worry(Topic::kRoom,
          fmt::format("only {} is free, but a restore from a backup needs {}", FormatSize(*free),
                      FormatSize(needed)),
          AsCommand(fmt::format("du -xhd1 {} | sort -h", ShellWord(target_.name))));
  }

  const datadir::Target& target_;
  const observe::Observed& observed_;
  const causes::Observations& seen_;
  const etcd::Findings& findings_;
  Readiness& ready_;
};

}  // namespace

Readiness CheckSecretOnly(const session::DiskRequest& disk) {
  Readiness ready;
  ready.is_secret_only = true;
  CheckSecret(disk, ready);
  return ready;
}

Result<Readiness> CheckReadiness(const session::Request& request, const CheckOptions& options) {
  const observe::Options how{.probe = options.probe, .before_reading = options.step_back};
  const auto target =
      live::OpenDirectory(request.data_directory, request.journal_directory, request.log_directory);
  ASSIGN_OR_RETURN(const observe::Observed observed,
                   target ? live::Observe(*target, how)
                          : live::ObserveUnopened(request.data_directory, target.error(), how));
  Readiness ready = FromDiagnosis(observed, options.probe);
  if (options.step_back) options.step_back();
  if (target && observed.findings) LookAhead(*target, observed, ready).Run(options);
  return ready;
}

}  // namespace rescue::check
