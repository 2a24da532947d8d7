#include "rescue/repair/guide/disk_access.h"

namespace rescue::guide {
namespace {

void FindIgnoredDisks(Examined& own, const std::vector<Examined>& all, const secret::Secret* secret,
                      disk::UnlockCache& cache) {
  for (const Examined& other : all) {
    if (!own.look.disk || !other.look.disk || !other.is_locked()) continue;
    const auto reason =
        session::JudgeUnreadDisk(own.look.disk->found, other.look.disk->found, other.status.error(),
                                 own.is_locked() ? nullptr : secret, cache);
    // Beside a disk without data, any locked disk may be the one that is meant.
    if (reason && (own.has_data() || reason == session::Ignored::kNeverJoined))
      own.ignored.emplace(other.place.disk, *reason);
  }
}

}  // namespace

void AdmitEmptiedDisks(std::vector<disk::FoundDisk>& disks) {
  // An emptied disk may also be a node's root, whose etcd has its data on another disk.
  if (std::ranges::none_of(disks, &disk::FoundDisk::is_candidate)) {
    for (disk::FoundDisk& disk : disks) disk.is_candidate = disk.is_emptied;
  }
}

Result<secret::Secret> DiskAccess::ReadSecret() {
  auto secret = secret_.Read();
  // Whatever the reason is, such as a missing file, the disk stays locked.
  if (!secret) secret.error().kind = ErrorKind::kCannotUnlock;
  return secret;
}

session::Request DiskAccess::MakeRequest(const Place& place) {
  session::Request request = common_;
  request.data_directory = place.data_directory;
  if (!place.is_disk()) {
    request.disk.reset();
    return request;
  }
  session::DiskRequest& disk = *request.disk;
  disk.name = place.disk;
  disk.consent_uuid = place.luks_uuid;
  disk.compares_attached = false;           // The situation has that comparison.
  request.change.shows_preparation = true;  // in the confirmation
  disk.secret = [this, path = place.disk] {
    tried_.insert(path);
    return ReadSecret();
  };
  return request;
}

std::vector<Examined> DiskAccess::Examine(const std::vector<Place>& places,
                                          const std::vector<FoundBackup>& backups,
                                          session::Observer& observer) {
  std::vector<Examined> all = guide::Examine(
      places, [this](const Place& place) { return MakeRequest(place); }, observer, backups);
  for (Examined& own : all) {
    FindIgnoredDisks(own, all, tried_.contains(own.place.disk) ? secret_.get() : nullptr,
                     *common_.disk->unlocked);
  }
  return all;
}

Status DiskAccess::Run(session::Request request, const session::ChangeRequest& change,
                       const std::optional<Place>& base, session::Observer& observer,
                       session::Outcome& outcome) {
  request.change = change;
  request.change.shows_preparation = request.disk.has_value();
  return base ? RunOnBase(request, MakeRequest(*base), observer, outcome)
              : session::Run(request, observer, outcome);
}

}  // namespace rescue::guide
