#include "rescue/repair/disks/attached_disks.h"

#include "rescue/common/base/rescue_image.h"
#include "rescue/repair/disks/choose_disk.h"
#include "rescue/repair/disks/disk_place.h"
#include "rescue/repair/pipeline/pipeline.h"
#include "rescue/unlock/disk/tree.h"
#include "rescue/unlock/secret/node_keys.h"

namespace rescue::session {
namespace {

// Returns the copies on one disk, or the reason why there are none.
Result<std::vector<MemberCopy>> InspectDisk(Request request) {
  request.command = Command::kInspect;
  request.disk->wait = {};
  request.disk->compares_attached = false;
  request.diagnose = false;
  request.reads_keys = !request.quick;
  request.confirm = {};
  request.begin_writing = {};
  Observer silent;
  Outcome outcome;
  Status status = RunPipeline(request, DiskPlace, FromSurvivor(), silent, outcome);
  // A disk whose data is gone has an empty copy, which a backup can replace.
  if (!outcome.disk || !outcome.node) RETURN_IF_ERROR(status);
  const std::string& path = outcome.disk->found.path;
  std::vector<MemberCopy> copies;
  const auto add = [&](const Outcome& one) {
    MemberCopy& copy = copies.emplace_back(MemberCopyOf(one, path));
    if (copy.data.usable() || (!status && MeansNoData(status.error()))) return;
    copy.data = UnreadablePlace(path, status ? Error() : status.error());
  };
  add(outcome);
  std::ranges::for_each(outcome.others, add);
  return copies;
}

// Only the way to unlock a disk carries over. Overrides were given for the job's own disk.
Request RequestForOtherDisk(const Request& own, const disk::FoundDisk& other) {
  Request request;
  request.cancelled = own.cancelled;
  request.quick = !NeedsPlan(own.command);  // only its key is wanted
  DiskRequest& disk = request.disk.emplace();
  disk.name = other.path;
  disk.policy.profile = own.disk->policy.profile;
  disk.secret = own.disk->secret;
  disk.secret_was_named = own.disk->secret_was_named;
  disk.use_token = own.disk->use_token;
  disk.unlocked = own.disk->unlocked;
  return request;
}

bool IsOnSameDrive(const disk::FoundDisk& own, const disk::FoundDisk& other) {
  const auto beside = disk::FindBeside(own);
  return beside && compat::Contains(*beside, other.path, &disk::FoundDisk::path);
}

// "cp-1 on /dev/vdc has 330 writes", or "/dev/vdc was not compared (it is locked)".
std::string DescribeSize(const etcd::Comparison& comparison, std::size_t position) {
  const etcd::Copy& copy = comparison.survivors[position];
  if (!copy.unreadable.empty()) {
    return fmt::format("{} was not compared ({})", copy.label, copy.unreadable);
  }
  const std::uint64_t writes = comparison.standings[position].writes;
  const bool is_counted = copy.revision != 0 || copy.has_log;
  return fmt::format(
      "{} has {}", copy.label,
      Describe(is_counted ? etcd::WriteCount{writes, writes} : etcd::WriteCount::Unknown()));
}

// Returns how many writes keeping the first copy loses at most, if there is a bound.
std::optional<std::uint64_t> CountMostWrites(const etcd::Comparison& comparison) {
  std::map<std::size_t, std::uint64_t> by_history;
  for (std::size_t i = 1; i < comparison.survivors.size(); ++i) {
    const auto at_most = comparison.Lost(0, i).writes.at_most;
    if (!at_most) return std::nullopt;
    std::uint64_t& most = by_history[comparison.standings[i].history];
    most = std::max(most, *at_most);
  }
  std::uint64_t sum = 0;
  for (const auto& [history, most] : by_history) sum += most;
  return sum;
}

bool IsFromMasterSecret(const secret::Secret* secret) {
  return secret != nullptr && std::holds_alternative<secret::DerivedKeys>(*secret);
}

// Returns the disks that may have etcd data, other than `own` and those on which it lies.
Result<std::vector<disk::FoundDisk>> FindOtherDisks(const disk::FoundDisk& own,
                                                    bool is_constellation) {
  ASSIGN_OR_RETURN(auto disks, disk::FindDisks());
  std::erase_if(disks, [&](const disk::FoundDisk& disk) {
    // The host chooses the disks. Beside Constellation's, one is mounted only if its key opens it.
    // Unlocking a volume of Talos would first mount the partition beside it.
    const bool is_foreign = disk.luks_uuid.empty() || secret::IsTalosVolume(disk.partition);
    return disk::LiesOn(own, disk.path) || !MayHoldEtcd(disk) || (is_constellation && is_foreign);
  });
  // A file system that cannot be mounted is not known to be a node's.
  (void)FindEtcds(disks, [](const disk::FoundDisk& disk) {
    return disk::OpenVolume(disk, {}, disk::Access::kView);
  });
  std::erase_if(disks, [](const disk::FoundDisk& disk) { return !disk.is_candidate; });
  return disks;
}

bool IsImageFile(const disk::FoundDisk& disk) {
  return disk.is_image_file || std::ranges::any_of(disk.below, IsImageFile);
}

}  // namespace

std::vector<GivenUp> FindLosses(const AttachedCopies& copies,
                                const std::optional<backup::Moment>& backup) {
  std::vector<GivenUp> losses;
  for (const MemberCopy& own : copies.own) {
    if (!backup && !own.data.usable()) continue;
    std::vector<etcd::Copy> others;
    for (const MemberCopy& other : copies.others) {
      if (MayBeOneCluster(own, other)) others.push_back(other.data);
    }
    GivenUp given_up =
        backup ? KeepBackup(*backup, std::move(others)) : KeepCopy(own.data, std::move(others));
    if (!given_up.cost.lost.empty() || !given_up.cost.notes.empty())
      losses.push_back(std::move(given_up));
  }
  return losses;
}

Status RefuseLosses(const std::vector<GivenUp>& losses) {
  std::vector<std::string> sentences;
  bool has_unreadable = false;
  for (const auto& [comparison, cost] : losses) {
    if (cost.lost.empty()) continue;
    std::vector<std::string> sizes = {DescribeSize(comparison, 0)};
    for (std::size_t i = 1; i < comparison.survivors.size(); ++i) {
      if (!etcd::NeedsConsent(comparison.Verdict(0, i))) continue;
      sizes.push_back(DescribeSize(comparison, i));
      has_unreadable = has_unreadable || !comparison.survivors[i].unreadable.empty();
    }
    sentences.push_back(fmt::format("refusing to lose {}; {}", fmt::join(cost.lost, ", and "),
                                    fmt::join(sizes, ", and ")));
  }
  if (sentences.empty()) return {};
  Error error(
      ErrorKind::kRefused, "better-copy", fmt::format("{}", fmt::join(sentences, "; ")),
      has_unreadable
          ? Offer("provide a secret that unlocks every disk of the cluster, or detach the disks of "
                  "other clusters[; to go on without them, use <--accept-loss>]")
          : Offer("recover the other disk instead[; to give up its writes, use <--accept-loss>]"));
  error.retry = {{"--accept-loss"}};
  return Fail(std::move(error));
}

void StateLosses(const std::vector<GivenUp>& losses, etcd::Plan& plan) {
  for (const GivenUp& given_up : losses) {
    const auto& [lost, notes] = given_up.cost;
    for (const Prose& note : notes) {
      if (!compat::Contains(plan.warnings, note)) plan.AddNote(note);
    }
    std::vector<std::string>& lines = plan.facts.on_other_disks;
    if (lost.empty() || compat::Contains(lines, lost.front())) continue;
    lines.insert(lines.begin(), lost.begin(), lost.end());
    etcd::Loss& loss = plan.facts.loss;
    const auto most = CountMostWrites(given_up.comparison);
    if (most && loss.none()) {
      loss.writes = *most;
    } else {
      loss.GiveUpBound();  // The two losses may overlap.
    }
  }
}

std::string Describe(Ignored reason, std::string_view path) {
  return fmt::format(
      "{} {}", path,
      WordFor(reason, {"is ignored: its node never joined the cluster",
                       "belongs to another cluster: the master secret does not unlock it",
                       "was not read, and is not the disk of another member"}));
}

std::optional<Ignored> JudgeUnreadDisk(const disk::FoundDisk& own, const disk::FoundDisk& other,
                                       const Error& error, const secret::Secret* secret,
                                       disk::UnlockCache& cache) {
  // The token is not authenticated, so it counts only if the disk also stays locked.
  if (other.has_never_joined && error.kind == ErrorKind::kCannotUnlock)
    return Ignored::kNeverJoined;
  // Constellation's nodes never share a cluster with other nodes, and a drive belongs to one node.
  if (own.has_state_token != other.has_state_token || IsOnSameDrive(own, other))
    return Ignored::kNoMember;
  // Constellation derives the keys of all disks of a cluster from one master secret.
  if (own.has_state_token && IsFromMasterSecret(secret) && error.code == "wrong-secret")
    cache.NoteOtherCluster(own.luks_uuid, other.luks_uuid);
  if (cache.IsOtherCluster(own.luks_uuid, other.luks_uuid)) return Ignored::kOtherCluster;
  return std::nullopt;
}

AttachedDisks::AttachedDisks(const Context& context)
    : context_(context),
      request_(context.request),
      secret_(request_.disk->secret, request_.disk->selectors()) {
  DiskRequest& disk = *request_.disk;
  if (!disk.compares_attached.has_value()) disk.compares_attached = host::IsAppliance();
  if (!*disk.compares_attached) return;
  if (disk.unlocked == nullptr) disk.unlocked = &keys_;
  if (disk.secret) disk.secret = [this] { return secret_.Read(); };
}

Status AttachedDisks::Compare(const disk::FoundDisk& own, std::vector<std::string>& warnings) {
  const bool plans = NeedsPlan(request_.command);
  // An interface that keeps keys may plan later, when the secret is no longer available.
  const secret::Secret* const own_secret = secret_.get();
  const bool keeps_keys = context_.request.disk->unlocked != nullptr && own_secret != nullptr;
  // An image file is not attached, and has nothing to do with this machine's disks.
  if (!*request_.disk->compares_attached || !(plans || keeps_keys) || IsImageFile(own)) {
    secret_ = {nullptr, {}};
    return {};
  }
  // Constellation's releases before 2.10 write no token.
  const bool is_constellation = own.has_state_token || IsFromMasterSecret(own_secret);
  ASSIGN_OR_RETURN(const auto others, FindOtherDisks(own, is_constellation));
  for (const disk::FoundDisk& other : others) ReadOtherDisk(own, other, own_secret, warnings);
  const bool is_compared = plans && !copies_.others.empty();
  if (is_compared) {
    Request inspection = request_;
    inspection.disk->may_be_emptied = RestoresBackup(request_);
    // If the disk itself cannot be read, the run goes on to report why.
    copies_.own = InspectDisk(std::move(inspection)).value_or(std::vector<MemberCopy>());
  }
  secret_ = {nullptr, {}};
  RETURN_IF_ERROR(CheckNotCancelled(context_));
  return is_compared && !RestoresBackup(request_) ? Judge(std::nullopt) : Status();
}

void AttachedDisks::ReadOtherDisk(const disk::FoundDisk& own, const disk::FoundDisk& other,
                                  const secret::Secret* own_secret,
                                  std::vector<std::string>& warnings) {
  auto found = InspectDisk(RequestForOtherDisk(request_, other));
  if (found) {
    std::ranges::move(*found, std::back_inserter(copies_.others));
    return;
  }
  const Error& error = found.error();
  if (MeansNoData(error)) return;
  const auto ignored = JudgeUnreadDisk(own, other, error, own_secret, *request_.disk->unlocked);
  if (!ignored) {
    copies_.others.emplace_back().data = UnreadablePlace(other.path, error);
  } else if (*ignored != Ignored::kNoMember) {
    warnings.push_back(Describe(*ignored, other.path));
  }
}

Status AttachedDisks::Weigh(Planned& planned) {
  Status judged;
  if (!copies_.own.empty() && planned.backup && !planned.plan->nothing_to_do()) {
    // With its own WAL on top of the backup, the member keeps its position.
    const bool keeps_wal = planned.plan->wal.carried_entries > 0;
    judged = Judge(keeps_wal ? std::nullopt : planned.backup);
  }
  AddLossesTo(*planned.plan);
  return judged;
}

Status AttachedDisks::Judge(const std::optional<backup::Moment>& backup) {
  losses_ = FindLosses(copies_, backup);
  return request_.change.options.accept_loss ? Status() : RefuseLosses(losses_);
}

}  // namespace rescue::session
