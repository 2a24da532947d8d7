#include "rescue/repair/backups/open_backups.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>
#include <system_error>
#include <thread>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/repair/backups/open_file.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/pipeline/live_node.h"
#include "rescue/repair/store/remote_files.h"
#include "rescue/unlock/disk/crypt.h"
#include "rescue/unlock/disk/find.h"
#include "rescue/unlock/disk/leftovers.h"
#include "rescue/unlock/disk/mounting.h"

namespace rescue::session {
namespace {

Error StillWritten(std::string_view path) {
  return {ErrorKind::kRefused, "backup-unfinished",
          Printable(path, 400) + " is still being written",
          "wait until the backup job has finished"};
}

Status ListFile(const OpenBackups& backups, bool read, const BackupProgress& progress,
                BackupListing& listing) {
  const WatchedView files(backups.files());
  ASSIGN_OR_RETURN(const FileStatus status, files.Stat(backups.path()));
  listing.stored_size = status.size;
  const auto judge = [&]() -> Status {
    ASSIGN_OR_RETURN(const auto full, backup::FindFull(files, backups.path(), backups.label()));
    listing.compression = full.compression;
    RETURN_IF_ERROR(backup::SurveyFull(files, full, backups.label(), {read, progress},
                                       /*in_store=*/false, listing.snapshot));
    listing.newest = full.moment;
    listing.newest.revision = listing.snapshot->revision;
    return {};
  };
  Status judged = judge();
  if (!judged) listing.obstacle = std::move(judged).error();
  if (const Status all = files.WasRead(); !all) listing.obstacle = all.error();
  if (listing.obstacle && backups.IsBeingWritten(backups.path(), listing.stored_size))
    listing.obstacle = StillWritten(backups.label());
  return {};
}

Status ListFolder(const OpenBackups& backups, bool read, const BackupProgress& progress,
                  BackupListing& listing) {
  const FileView& files = backups.files();
  ASSIGN_OR_RETURN(auto catalogue, backup::ListStore(files, backups.path(), backups.label()));
  listing.foreign = std::move(catalogue.foreign);
  listing.foreign_count = catalogue.foreign_count;
  for (auto& [object, reason] : catalogue.passed_over) {
    if (backups.IsBeingWritten(object.path, object.size)) reason = StillWritten(object.path);
    listing.notes.push_back(
        fmt::format("{} was skipped: {}", Printable(object.path), reason.message));
  }
  ASSIGN_OR_RETURN(const auto store, backup::OnlyStore(std::move(catalogue)));
  const auto contents = backup::ReadContents(files, backups.path(), backups.label());
  ASSIGN_OR_RETURN(listing.survey, backup::SurveyStore(files, store, contents, {read, progress}));
  if (const auto& chain = listing.survey->chain) {
    listing.newest = backup::MomentOf(*chain, listing.survey->reachable);
  }
  for (backup::SurveyedObject& each : listing.survey->objects) {
    if (!each.problem || !backups.IsBeingWritten(each.object.path, each.object.size)) continue;
    const bool is_obstacle = listing.survey->obstacle == each.problem;
    each.problem = StillWritten(each.object.path);
    if (is_obstacle) listing.survey->obstacle = each.problem;
  }
  listing.obstacle = listing.survey->obstacle;
  // The name of a plain snapshot has no revision.
  if (const auto& named = listing.survey->chain; !read && named && named->full.is_loose) {
    const auto chain = backup::NewestChain(store, contents);
    if (chain) listing.newest = backup::MomentOf(*chain, chain->reachable);
    listing.survey->chain = chain.value_or(*named);
    if (!chain) listing.obstacle = chain.error();
  }
  return {};
}

}  // namespace

BackupProgress TrackBackupReading() {
  return [activity = std::shared_ptr<Activity>(), last_total = std::uint64_t{0}](
             std::uint64_t done, std::uint64_t total) mutable {
    if (std::exchange(last_total, total) != total || done >= total) activity.reset();
    if (done >= total) return;
    if (!activity) activity = std::make_shared<Activity>("reading the backup", total);
    activity->Reach(done);
  };
}

Result<BackupListing> ListBackups(const OpenBackups& backups, bool read,
                                  const BackupProgress& progress) {
  const Activity activity("listing the backups");
  const BackupProgress tracked = [&, track = TrackBackupReading()](std::uint64_t done,
                                                                   std::uint64_t total) {
    track(done, total);
    if (progress) progress(done, total);
  };
  BackupListing listing;
  listing.from = backups.label();
  listing.notes = backups.notes();
  const bool is_one =
      backups.is_file() && !backup::IsArchivedStore(backups.files(), backups.path());
  RETURN_IF_ERROR(is_one ? ListFile(backups, read, tracked, listing)
                         : ListFolder(backups, read, tracked, listing));
  return listing;
}

const node::NodeKind* OriginOf(std::string_view signs) {
  const node::NodeKind* origin = nullptr;
  // A family's plain row is its last.
  for (const node::NodeKind& kind : node::NodeKinds()) {
    const auto has = [&](std::string_view sign) { return !sign.empty() && signs.contains(sign); };
    if (has(kind.annotation) || (origin == nullptr && has(kind.config_map))) origin = &kind;
  }
  return origin;
}

namespace {

namespace fs = std::filesystem;

std::unexpected<Error> NotFound(std::string_view from, std::string_view reason) {
  return Fail(ErrorKind::kUsage, "not-found", fmt::format("cannot open {}: {}", from, reason),
              "specify a snapshot file, or the backup directory that contains v1/ or v2/");
}

bool IsWebAddress(std::string_view from) {
  return from.starts_with("http://") || from.starts_with("https://");
}

// What follows the question mark may be a signature, which opens it for anybody.
std::unexpected<Error> WebAddress(std::string_view from) {
  return Fail(ErrorKind::kUsage, "web-address",
              fmt::format("cannot open {}: HTTP and HTTPS URLs are not supported",
                          from.substr(0, from.find('?'))),
              Offer("download the file with curl -fLo snapshot.db 'URL' (keep the quotes)[, then "
                    "use <--from> snapshot.db]; for an object store, use s3://BUCKET/PREFIX"));
}

}  // namespace

BackupPlace ParseBackupPlace(std::string_view from) {
  if (store::IsStore(from) || IsWebAddress(from)) return InStore{std::string(from)};
  // /dev/shm holds files, too.
  std::error_code error;
  const fs::file_status status = fs::status(from, error);
  if (fs::is_regular_file(status) || fs::is_directory(status)) return PathHere{std::string(from)};
  for (const std::string_view start : {"LABEL=", "UUID=", "SERIAL=", "/dev/"}) {
    if (!from.starts_with(start)) continue;
    // A serial number or a label may hold a colon, too: the path starts after ":/".
    const std::size_t colon = from.find(":/");
    const std::string_view path = colon == std::string_view::npos ? "" : from.substr(colon + 1);
    return PathOnDisk{std::string(from.substr(0, colon)), CleanPath(path)};
  }
  return PathHere{std::string(from)};
}

Status OpenBackups::OpenStore(const BackupOptions& options, const LiveNode* live) {
  ASSIGN_OR_RETURN(const store::Access access, store::ReadAccess(options.from, options.store));
  const Activity activity("waiting for the object store");
  std::function<Result<store::ReaderPipes>()> start;
  if (live != nullptr) start = [live] { return live->StartStoreReader(); };
  ASSIGN_OR_RETURN(auto files, store::RemoteFiles::Open(access, start));
  path_ = files->only();
  notes_ = files->notes();
  stored_ = std::move(files);
  return {};
}

Status OpenBackups::OpenLocal(const BackupPlace& place) {
  if (const auto* here = std::get_if<PathHere>(&place)) {
    // The path may lead into an archive.
    std::error_code error;
    fs::path named = here->path;
    fs::path inside;
    while (!fs::exists(named, error) && error != std::errc::permission_denied &&
           named.has_relative_path()) {
      inside = named.filename() / inside;
      named = named.parent_path();
    }
    if (!fs::is_regular_file(named, error)) named = here->path;
    const fs::path real = fs::canonical(named, error);
    if (error) return NotFound(label_, error.message());
    const bool is_folder = fs::is_directory(real, error);
    root_ = (is_folder ? real : real.parent_path()).string();
    path_ = is_folder ? "" : CleanPath((real.filename() / inside).string());
  } else {
    const auto& there = std::get<PathOnDisk>(place);
    path_ = there.path;
    ASSIGN_OR_RETURN(const auto disk, disk::ExamineDisk(there.disk));
    until_closed_ = std::make_unique<SignalsWait>();
    ASSIGN_OR_RETURN(mount_point_,
                     disk::MountWithoutJournalReplay(disk.path, disk.content, disk::NewName("")));
    root_ = mount_point_;
  }
  ASSIGN_OR_RETURN(auto files, RealFileSystem::OpenRoot(root_));
  local_ = files.get();
  stored_ = std::move(files);
  return {};
}

std::shared_ptr<backup::UnpackCache> NewUnpackCache(bool is_on_volume) {
  auto cache = std::make_shared<backup::UnpackCache>();
  if (is_on_volume || host::IsAppliance())
    cache->place.memory = [] { return disk::AvailableMemory().value_or(0); };
  return cache;
}

Result<OpenBackups> OpenBackups::Open(const BackupOptions& options, const LiveNode* live,
                                      std::shared_ptr<backup::UnpackCache> cache) {
  const std::string& from = options.from;
  if (IsWebAddress(from)) return WebAddress(from);
  RETURN_IF_ERROR(RefusePipe(from));
  const BackupPlace place = ParseBackupPlace(from);
  OpenBackups open;
  open.label_ = from;
  RETURN_IF_ERROR(std::holds_alternative<InStore>(place) ? open.OpenStore(options, live)
                                                         : open.OpenLocal(place));
  if (!cache) cache = NewUnpackCache();
  cache->wanted = open.path_;
  open.files_ = std::make_unique<backup::BackupFiles>(*open.stored_, std::move(cache));
  const auto status = open.files_->Stat(open.path_);
  if (!status) {
    const bool is_packed =
        backup::IsUnread(status.error()) || backup::SpeaksOfBackup(status.error());
    return is_packed ? Fail(status.error()) : NotFound(from, status.error().message);
  }
  if (status->type != FileType::kRegular && status->type != FileType::kDirectory) {
    return NotFound(from, "the path is not a regular file or directory");
  }
  open.is_file_ = status->type == FileType::kRegular;
  return open;
}

void OpenBackups::HideMember(const datadir::Target& target) {
  if (local_ == nullptr || target.volume != nullptr) return;
  files_->Hide((fs::path(datadir::RealPathOf(target)) / "member").lexically_relative(root_));
}

OpenBackups::OpenBackups(OpenBackups&& other) noexcept
    : stored_(std::move(other.stored_)),
      files_(std::move(other.files_)),
      root_(std::move(other.root_)),
      local_(other.local_),
      notes_(std::move(other.notes_)),
      path_(std::move(other.path_)),
      is_file_(other.is_file_),
      label_(std::move(other.label_)),
      mount_point_(std::exchange(other.mount_point_, {})),
      until_closed_(std::move(other.until_closed_)) {}

OpenBackups::~OpenBackups() { (void)Close(); }

bool OpenBackups::IsBeingWritten(const std::string& path, std::uint64_t size) const {
  constexpr std::chrono::minutes kLongestPause{10};
  constexpr std::chrono::seconds kToWatch{1};
  if (local_ == nullptr) return false;
  const auto file = local_->OpenDescriptor(path, O_RDONLY);
  if (!file) return IsNotFound(file.error()) && !files_->Stat(path);
  struct stat status{};
  if (::fstat(file->get(), &status) != 0 || S_ISDIR(status.st_mode)) return false;
  const auto modified = std::chrono::system_clock::from_time_t(status.st_mtime);
  const auto now = std::chrono::system_clock::now();
  if (now - modified > kLongestPause) return false;
  // rsync writes to a hidden file.
  if (backup::IsTemporaryName(path) || LastName(path).starts_with('.') ||
      !host::WriterOf(status.st_dev, status.st_ino).empty())
    return true;
  // A writer on another machine, or in another container, shows only by its progress.
  std::this_thread::sleep_until(std::min(now, modified + kToWatch) + kToWatch);
  return ::fstat(file->get(), &status) == 0 && std::cmp_not_equal(status.st_size, size);
}

Status OpenBackups::Close() {
  files_ = nullptr;
  stored_ = nullptr;
  const std::string mount_point = std::exchange(mount_point_, {});
  const Status closed = mount_point.empty() ? Status() : disk::Unmount(mount_point);
  until_closed_ = nullptr;
  return closed;
}

Result<BackupLocation> LocateBackup(const Request& request, const datadir::Target& target,
                                    std::shared_ptr<backup::UnpackCache> cache) {
  const BackupOptions& options = request.change.source.backup();
  const auto beside = [&](const FileView& files, const RealFileSystem* local, std::string path) {
    BackupLocation location{nullptr, local, std::move(path), local == target.volume, cache};
    if (!cache) location.cache = NewUnpackCache(/*is_on_volume=*/true);
    location.cache->wanted = location.path;
    location.beside = std::make_unique<backup::BackupFiles>(files, location.cache);
    if (location.is_on_volume)
      location.beside->Hide(JoinPath(target.node->layout.data_directory, "member"));
    location.files = location.beside.get();
    return location;
  };
  if (const datadir::Target* const member = request.change.source.member()) {
    return beside(*member->data, member->places.directory, "member");
  }
  const BackupPlace place = ParseBackupPlace(options.from);
  const auto* const named = std::get_if<PathHere>(&place);
  if (target.volume != nullptr && named != nullptr) {
    // If the disk is attached to another machine, the path may be one of that machine.
    std::error_code error;
    BackupLocation location = beside(*target.volume, target.volume, CleanPath(named->path));
    ASSIGN_OR_RETURN(const bool found, Exists(*location.files, location.path));
    if (found || !std::filesystem::exists(named->path, error)) return location;
  }
  if (!cache) cache = request.unpacked ? request.unpacked : NewUnpackCache();
  if (request.command == Command::kApply && target.volume == nullptr)
    cache->place.data_directory = datadir::RealPathOf(target);
  ASSIGN_OR_RETURN(auto open, OpenBackups::Open(options, request.live, cache));
  open.HideMember(target);
  BackupLocation location{&open.files(), open.local(), open.path(), false, std::move(cache)};
  location.elsewhere = std::make_unique<OpenBackups>(std::move(open));
  return location;
}

Result<backup::SavedSnapshot> SaveSnapshot(const datadir::Target& target,
                                           const backup::SaveRequest& request,
                                           const BackupProgress& progress) {
  const std::string folder = fs::absolute(request.out).parent_path().string();
  if (const auto files = RealFileSystem::OpenRoot(folder)) {
    RETURN_IF_ERROR(datadir::RefuseInside(target.places, **files, "", request.out));
  }
  return backup::SaveSnapshot(*target.data, request, progress);
}

}  // namespace rescue::session
