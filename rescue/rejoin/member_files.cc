#include "rescue/rejoin/member_files.h"

#include "rescue/base/json.h"
#include "rescue/base/whole_file.h"
#include "rescue/datadir/rejoin_marker.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/raftlog/continuation.h"

namespace rescue::rejoin {
namespace {

constexpr std::uint64_t kMaxMarkerBytes = 64 * kKiB;
// The start script of older Bitnami images passes the ID in this file to `etcdctl member update`.
constexpr std::string_view kMemberIdFile = "member_id";

bool Has(const FileView& data, std::string_view path) { return data.Stat(path).has_value(); }

std::vector<std::string> TextsAt(const nlohmann::json& document, const char* field) {
  std::vector<std::string> texts;
  if (!document.contains(field)) return texts;
  for (const nlohmann::json& each : document.at(field)) {
    if (each.is_string()) texts.push_back(each.get<std::string>());
  }
  return texts;
}

Result<Bytes> EncodeEmptyWal(const raftlog::Metadata& ids) {
  raftlog::FreshLog log;
  log.metadata = ids;
  return raftlog::EncodeFreshLog(log);
}

// Removes the directory if there are only directories below it. Returns whether it is gone.
bool RemoveIfEmpty(FileSystem& data, const std::string& path, int depth) {
  const auto entries = data.List(path);
  if (!entries) return IsNotFound(entries.error());
  bool is_empty = true;
  for (const DirectoryEntry& entry : *entries) {
    is_empty = is_empty && depth > 0 && entry.type == FileType::kDirectory &&
               RemoveIfEmpty(data, JoinPath(path, entry.name), depth - 1);
  }
  return is_empty && data.Remove(path).has_value();
}

}  // namespace

std::optional<Unfinished> ReadUnfinished(const FileView& data) {
  const std::vector<std::string> directories = datadir::FindUnfinishedRejoins(data).value_or(std::vector<std::string>());
  if (directories.empty()) return std::nullopt;
  Unfinished unfinished;
  unfinished.is_guarded = Has(data, kGuardSegment);
  unfinished.is_seeded =
      !unfinished.is_guarded && Has(data, JoinPath(directories.back(), etcd::kSnapDirectory));
  const auto text =
      ReadWhole(data, JoinPath(directories.back(), datadir::kRejoinMarker), kMaxMarkerBytes);
  if (const auto document = ParseJson(text ? AsText(*text) : "")) {
    unfinished.marker = {TextAt(*document, "/name"), TextsAt(*document, "peer_urls"),
                         TextsAt(*document, "endpoints")};
  }
  return unfinished;
}

std::string NextKeptDirectory(const FileView& data) {
  const auto unfinished = ReadUnfinished(data);
  if (unfinished && !unfinished->is_seeded) return datadir::FindUnfinishedRejoins(data).value_or(std::vector<std::string>()).back();
  std::uint64_t last = 0;
  for (const DirectoryEntry& entry : data.List("").value_or(std::vector<DirectoryEntry>())) {
    if (!entry.name.starts_with(datadir::kBeforeRejoin)) continue;
    last = std::max<std::uint64_t>(
        last, std::strtoul(entry.name.c_str() + datadir::kBeforeRejoin.size(), nullptr, 10));
  }
  return fmt::format("{}{}", datadir::kBeforeRejoin, last + 1);
}

MemberFiles::MemberFiles(FileSystem& data, bool has_separate_wal)
    : data_(data), has_separate_wal_(has_separate_wal), directory_(KeptBeside(data, 0700)) {
  // In a pod, the volume may belong to root while etcd runs as another user.
  if (const auto member = data.Stat("member"); member && OwnAttributes(0).uid == 0) {
    directory_.uid = member->attributes.uid;
    directory_.gid = member->attributes.gid;
  }
  file_ = directory_;
  file_.mode = 0600;
}

Status MemberFiles::MakeDirectories(const std::string& path) {
  if (path.empty() || Has(data_, path)) return {};
  RETURN_IF_ERROR(MakeDirectories(ParentPath(path)));
  // A starting etcd creates some of these directories too.
  if (Status made = data_.MakeDirectory(path, directory_); !made && !Has(data_, path)) return made;
  return data_.SyncDirectory(ParentPath(path));
}

Status MemberFiles::Move(const std::string& from, const std::string& to) {
  RETURN_IF_ERROR(data_.Rename(from, to));
  RETURN_IF_ERROR(data_.SyncDirectory(ParentPath(to)));
  return data_.SyncDirectory(ParentPath(from));
}

Status MemberFiles::Begin(const Marker& marker) {
  kept_ = NextKeptDirectory(data_);
  RETURN_IF_ERROR(MakeDirectories(kept_));
  const std::string path = JoinPath(kept_, datadir::kRejoinMarker);
  if (Has(data_, path)) return {};
  const nlohmann::json document = {{"version", 1},
                                   {"name", marker.name},
                                   {"peer_urls", marker.peer_urls},
                                   {"endpoints", marker.endpoints}};
  RETURN_IF_ERROR(WriteWhole(data_, path, file_, AsBytes(JsonText(document) + "\n")));
  return data_.SyncDirectory(kept_);
}

// An etcd that has just found no WAL replaces the whole WAL directory, and the guard with it.
Status MemberFiles::PlaceGuard(const StopEtcd& stop) {
  constexpr int kAttempts = 5;
  // Behind an old segment, this one fails etcd's CRC check. Alone, its name is out of range.
  ASSIGN_OR_RETURN(const Bytes content, EncodeEmptyWal({}));
  Status placed;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    placed = MakeDirectories(std::string(etcd::kLogDirectory));
    if (placed && !Has(data_, kGuardSegment)) {
      placed = WriteWhole(data_, kGuardSegment, file_, content);
    }
    if (placed) placed = data_.SyncDirectory(etcd::kLogDirectory);
    if (!placed) continue;
    RETURN_IF_ERROR(stop(std::string(etcd::kBackendPath)));
    const auto guard = data_.Stat(kGuardSegment);
    if (guard) return {};
    placed = Fail(guard.error());
  }
  return placed;
}

// The order of writes. Each rename is made durable before the next step.
//  1. The guard. From here on, every etcd that starts exits before it applies or acknowledges
//     anything. It may create an empty database, which the new member can use.
//  2. The running etcd is stopped.
//  3. The old WAL files are moved, one by one.
//  4. member/snap is moved. Its presence in the kept directory marks this step as done.
//  5. An etcd that opened the old database in the meantime is stopped. It would combine that
//     database with the new WAL.
//  6. Seed: the guard gets the new IDs, and then the name of a first segment.
Status MemberFiles::MoveAside(const StopEtcd& stop) {
  RETURN_IF_ERROR(PlaceGuard(stop));
  const std::string kept_wal = has_separate_wal_ ? JoinPath(etcd::kLogDirectory, kept_)
                                                 : JoinPath(kept_, etcd::kLogDirectory);
  ASSIGN_OR_RETURN(const auto entries, data_.List(etcd::kLogDirectory));
  for (const DirectoryEntry& entry : entries) {
    const std::string path = JoinPath(etcd::kLogDirectory, entry.name);
    if (entry.type == FileType::kDirectory || path == kGuardSegment) continue;
    RETURN_IF_ERROR(MakeDirectories(kept_wal));
    RETURN_IF_ERROR(Move(path, JoinPath(kept_wal, entry.name)));
  }
  const std::string snap(etcd::kSnapDirectory);
  if (!Has(data_, JoinPath(kept_, snap))) {
    RETURN_IF_ERROR(MakeDirectories(JoinPath(kept_, "member")));
    RETURN_IF_ERROR(MakeDirectories(snap));
    RETURN_IF_ERROR(Move(snap, JoinPath(kept_, snap)));
  }
  return stop(JoinPath(kept_, etcd::kBackendPath));
}

Status MemberFiles::UpdateMemberIdFile(std::uint64_t id) {
  const std::string path(kMemberIdFile);
  const std::string kept = JoinPath(kept_, path);
  if (Has(data_, path)) RETURN_IF_ERROR(Has(data_, kept) ? data_.Remove(path) : Move(path, kept));
  if (!Has(data_, kept)) return {};
  RETURN_IF_ERROR(WriteWhole(data_, path, file_, AsBytes(raftlog::FormatMemberId(id) + "\n")));
  return data_.SyncDirectory("");
}

Status MemberFiles::Seed(const raftlog::Metadata& ids) {
  RETURN_IF_ERROR(UpdateMemberIdFile(ids.node_id));
  ASSIGN_OR_RETURN(const Bytes content, EncodeEmptyWal(ids));
  RETURN_IF_ERROR(data_.Truncate(kGuardSegment, 0));
  RETURN_IF_ERROR(data_.WriteAt(kGuardSegment, 0, content));
  RETURN_IF_ERROR(data_.SyncFile(kGuardSegment));
  return Move(std::string(kGuardSegment),
              JoinPath(etcd::kLogDirectory, raftlog::FormatSegmentName({0, 0})));
}

Result<std::vector<std::string>> MemberFiles::Finish() {
  std::vector<std::string> kept;
  for (const std::string& directory : datadir::FindUnfinishedRejoins(data_).value_or(std::vector<std::string>())) {
    RETURN_IF_ERROR(data_.Remove(JoinPath(directory, datadir::kRejoinMarker)));
    RETURN_IF_ERROR(data_.SyncDirectory(directory));
    if (!RemoveIfEmpty(data_, directory, 2)) kept.push_back(directory);
  }
  return kept;
}

}  // namespace rescue::rejoin
