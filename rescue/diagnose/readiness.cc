#include "rescue/diagnose/readiness.h"

#include <ctime>

#include "rescue/base/watched_view.h"
#include "rescue/disk/tree.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/startup_simulator.h"
#include "rescue/etcd/mvcc/online_check.h"
#include "rescue/live/peer_probe.h"
#include "rescue/live/stop_etcd.h"
#include "rescue/node/etcdctl.h"
#include "rescue/node/machine.h"
#include "rescue/session/open_backups.h"
#include "rescue/session/unlock.h"

namespace rescue::diagnose {
namespace {

constexpr std::int64_t kDay = std::int64_t{24} * 60 * 60;
constexpr std::int64_t kSoon = 30 * kDay;             // to renew certificates
constexpr std::int64_t kOldBackup = kDay + kDay / 8;  // one each night takes its time
constexpr std::uint64_t kUsualQuota = 2 * kGiB;       // etcd's own (server/storage/quota.go)
constexpr double kNearlyFull = 0.8;
constexpr int kMostLooks = 10;

class Check {
 public:
  explicit Check(const datadir::Target& target) : target_(target), kind_(*target.places.kind) {}

  Result<Readiness> Run(const session::BackupOptions& backup,
                        const std::optional<session::DiskRequest>& disk) {
    RETURN_IF_ERROR(Inspect());
    const auto identity = etcd::Identify(findings_, "");
    if (identity) {
      others_ = identity->others.size();
      if (!identity->self.client_urls.empty()) client_url_ = identity->self.client_urls.front();
    }
    ready_.member =
        identity && !identity->self.name.empty() ? report::NameOf(identity->self) : "this member";
    if (findings_.backend) ready_.revision = findings_.backend->latest.main;
    RETURN_IF_ERROR(LookAtData());
    if (target_.node) {
      for (const std::string& line : target_.node->layout.unread) Worry(Topic::kManifest, line);
    }
    LookAtCertificates();
    LookAtQuota();
    LookAtRoom();
    if (disk) LookAtSecret(*disk);
    if (!backup.from.empty()) LookAtBackup(backup);
    return std::move(ready_);
  }

 private:
  void Worry(Topic topic, std::string text, std::string mend = {}) {
    ready_.concerns.push_back({topic, std::move(text), std::move(mend)});
  }
  void Worry(Topic topic, const Error& error) { Worry(topic, error.message, error.hint); }
  void Praise(std::string text) { ready_.fine.push_back(std::move(text)); }
  std::string Etcdctl(std::string_view words) const {
    return fmt::format("{} {}", node::EtcdctlFor(kind_, client_url_), words);
  }

  // Beside an etcd that writes, log and backend may not look whole.
  Status Inspect() {
    Result<etcd::Findings> found;
    std::string end;  // of the log, where it looks damaged
    const auto look = [&] {
      found = etcd::Inspect(*target_.data, {false, {}});
      if (!found || !found->backend || !found->log) return false;
      const raftlog::LogEnd& now = found->log->end;
      if (now.kind <= raftlog::LogEndKind::kTorn) return true;
      // Damage stays where it is; what was being written does not.
      const std::string place = fmt::format("{} {}", now.path, now.offset);
      is_log_damaged_ = place == end;
      return !std::exchange(end, place).empty();
    };
    for (int i = 0; i < kMostLooks && !look(); ++i) {
    }
    ASSIGN_OR_RETURN(findings_, std::move(found));
    return {};
  }

  Status LookAtData() {
    const std::string heal =
        others_ > 0
            ? fmt::format("stop etcd here{}{}; etcd-rescue next then says how the others heal it",
                          kind_.stop.empty() ? "" : ": ", kind_.stop)
            : "etcd-rescue plan " + target_.words;
    ASSIGN_OR_RETURN(const std::string damage,
                     etcd::FindDamage(*target_.data, findings_.backend_path));
    if (!damage.empty()) Worry(Topic::kData, "the database is damaged: " + damage, heal);
    if (is_log_damaged_ || !findings_.log) {
      Worry(Topic::kLog,
            "the log is damaged: " + (is_log_damaged_       ? findings_.log->end.reason
                                      : findings_.log_error ? findings_.log_error->message
                                                            : "it is not there"),
            heal);
    }
    if (ready_.concerns.empty()) Praise("data and log whole");
    const unsigned known = std::end(etcd::kVersions)[-1].minor;
    if (findings_.MinorVersion() <= known) {
      Praise(findings_.Release() + " is known");
    } else {
      Worry(Topic::kVersion,
            fmt::format("{} runs here, and this program knows up to {}.{}", findings_.Release(),
                        known / 1000, known % 1000),
            "get a newer release of etcd-rescue");
    }
    return {};
  }

  void LookAtCertificates() {
    const auto faults = live::FindCertificateFaults(target_);
    ready_.certificates_until = faults.until;
    std::string fault = faults.refused.empty() ? "" : faults.refused.front();
    if (fault.empty() && faults.until == 0) return;
    const std::string end = FormatTime(faults.until, "%F");
    if (fault.empty() && faults.until > now_ + kSoon) return Praise("certificates until " + end);
    if (fault.empty()) {
      fault = fmt::format("the first ends on {}, in {} days", end, (faults.until - now_) / kDay);
    }
    Worry(Topic::kCerts, fault, node::RenewStep(kind_, faults));
  }

  void LookAtQuota() {
    if (!findings_.backend) return;
    const pid_t running = live::HolderOf(target_).number;
    const node::Manifest* const manifest = target_.manifest();
    const std::string said = running != 0          ? node::ArgumentsOf(running).quota_backend_bytes
                             : manifest != nullptr ? manifest->quota_backend_bytes
                                                   : "";
    std::uint64_t quota = std::strtoull(said.c_str(), nullptr, 10);
    if (quota == 0) quota = kUsualQuota;
    // The file grows in larger steps.
    const bolt::Meta& meta = findings_.backend->meta;
    ready_.quota_used =
        static_cast<double>(meta.high_water_mark * meta.page_size) / static_cast<double>(quota);
    const std::string used = fmt::format("{:.0f} % of the quota", 100 * ready_.quota_used);
    if (std::ranges::contains(findings_.backend->alarms, etcd::AlarmType::kNoSpace,
                              &etcd::Alarm::type)) {
      return Worry(Topic::kQuota, "etcd refuses all writes: the database was full",
                   fmt::format("{} && {}", Etcdctl("defrag"), Etcdctl("alarm disarm")));
    }
    if (ready_.quota_used < kNearlyFull) return Praise(used);
    Worry(Topic::kQuota, used + ": when it is full, etcd refuses all writes", Etcdctl("defrag"));
  }

  // A restore makes the new member beside the old one.
  void LookAtRoom() {
    const auto free = target_.data->FreeSpaceAt("member");
    if (!free) return;
    const std::uint64_t needed = kMiB + (findings_.backend ? findings_.backend->file_size : 0);
    if (*free >= needed) return Praise("room for a rescue");
    Worry(Topic::kRoom,
          fmt::format("{} are free, and a restore from a backup needs {}", FormatSize(*free),
                      FormatSize(needed)),
          fmt::format("du -xhd1 {} | sort -h", ShellWord(target_.name)));
  }

  void LookAtSecret(const session::DiskRequest& request) {
    // Only the rescue image gets a sealed one out.
    if (const auto blob_file = secret::BlobFileIn(request.secret_from)) {
      const Status kept = secret::CheckSealedSecret(*blob_file, request.sources);
      return kept ? Praise("this TPM keeps the secret") : Worry(Topic::kSecret, kept.error());
    }
    const auto open = [&]() -> Status {
      if (kIsOneFile) return NeedsFullProgram("open a disk");
      ASSIGN_OR_RETURN(const auto disk, disk::ExamineDisk(request.name));
      ASSIGN_OR_RETURN(const auto header, disk::ReadHeader(disk));
      RETURN_IF_ERROR(disk::CheckHeader(header, disk.size, request.policy));
      RETURN_IF_ERROR(session::Unlock(request, disk, header));
      return {};
    };
    if (const Status opens = open(); !opens) return Worry(Topic::kSecret, opens.error());
    Praise("the secret opens " + request.name);
  }

  Result<bool> IsOfThisPast(const session::OpenBackups& backups,
                            const report::BackupListing& listing) const {
    const std::string path = listing.survey ? listing.survey->chain->full.path : backups.path();
    ASSIGN_OR_RETURN(const auto full, backup::OpenFull(backups.files(), path));
    ASSIGN_OR_RETURN(const auto theirs, bolt::Database::Open(*full));
    ASSIGN_OR_RETURN(const auto file, target_.data->Open(findings_.backend_path));
    ASSIGN_OR_RETURN(const auto ours, bolt::Database::Open(*file));
    ASSIGN_OR_RETURN(const auto kinship, backup::Compare(ours, theirs));
    return kinship == backup::Kinship::kSamePast;
  }

  Status LookInto(session::OpenBackups& backups) {
    // Of a container's files, etcd's own directory is the only one that stays.
    const node::Manifest* const manifest = target_.manifest();
    const std::string path =
        manifest != nullptr && !manifest->data_dir.empty() ? manifest->data_dir : target_.name;
    const std::string save = "save one, and take it away from this disk: " +
                             Etcdctl("snapshot save " + ShellWord(path + "/snapshot.db"));
    ASSIGN_OR_RETURN(const auto listing, session::ListBackups(backups, /*read=*/true));
    if (listing.newest.revision == 0) {
      Worry(Topic::kBackup,
            listing.obstacle ? listing.obstacle->message : "nothing in it can be restored", save);
      return {};
    }
    ready_.backup_revision = listing.newest.revision;
    ready_.backup_made = listing.newest.at;
    const std::string reach =
        fmt::format("revision {} of {}", fmt::group_digits(ready_.backup_revision),
                    fmt::group_digits(ready_.revision));
    // What etcd writes meanwhile may be in the way; then nothing is said.
    if (!IsOfThisPast(backups, listing).value_or(true)) {
      Worry(Topic::kBackup, "the newest is of another cluster, or of a past that was given up",
            save);
    } else if (listing.newest.at + kOldBackup < now_) {
      Worry(Topic::kBackup,
            fmt::format("the newest is {} days old ({}): nothing newer could come back if all "
                        "disks were lost",
                        (now_ - listing.newest.at) / kDay, reach),
            save);
    } else if (listing.obstacle) {
      Worry(Topic::kBackup, *listing.obstacle);
    } else {
      Praise("backup up to " + reach);
    }
    return {};
  }

  void LookAtBackup(const session::BackupOptions& options) {
    const auto look = [&]() -> Status {
      ASSIGN_OR_RETURN(auto backups, session::OpenBackups::Open(options));
      RETURN_IF_ERROR(LookInto(backups));
      return backups.Close();
    };
    if (const Status looked = look(); !looked) Worry(Topic::kBackup, looked.error());
  }

  const datadir::Target& target_;
  const node::NodeKind& kind_;
  const std::int64_t now_ = std::time(nullptr);
  etcd::Findings findings_;
  bool is_log_damaged_ = false;
  std::size_t others_ = 0;
  std::string client_url_;
  Readiness ready_;
};

}  // namespace

Result<Readiness> CheckReadiness(const datadir::Target& target,
                                 const session::BackupOptions& backup,
                                 const std::optional<session::DiskRequest>& disk) {
  return Check(target).Run(backup, disk);
}

}  // namespace rescue::diagnose
