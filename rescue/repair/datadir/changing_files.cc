#include "rescue/repair/datadir/changing_files.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/holders.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::datadir {
namespace {

// Returns the sizes and times of etcd's files. Returns nullopt if one of them was written within
// the last tick of the file system's clock, because the next write might then not show.
std::optional<std::string> SizesAndTimes(const FileView& data) {
  constexpr TimeNs kTick = 10'000'000;
  const TimeNs now =
      std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
  std::string state;
  for (const std::string_view directory : {etcd::kSnapDirectory, etcd::kLogDirectory}) {
    for (const DirectoryEntry& entry : node::EntriesOf(data, directory)) {
      const auto file = data.Stat(JoinPath(directory, entry.name));
      if (!file || (file->modified > now - kTick && file->modified < now + kTick)) return {};
      state += fmt::format("{} {} {}\n", entry.name, file->size, file->modified);
    }
  }
  return state;
}

}  // namespace

bool ReadConsistently(const Target& target, const std::function<bool()>& read) {
  return etcd::RetryRead([&] {
    const auto before = SizesAndTimes(*target.data);
    return read() || (before && SizesAndTimes(*target.data) == before);
  });
}

std::unexpected<Error> WritesTooMuch(const Target& target, std::string_view writer) {
  const Prose stop = node::StopCommand(target.places.host).InProse();
  return Fail(
      ErrorKind::kRefused, "etcd-writes",
      fmt::format("cannot read the data directory: {} writes to it continuously, so a consistent "
                  "read is not possible",
                  writer),
      Offer("try again, or stop etcd first{}{}", stop.empty() ? "" : ": ", stop));
}

std::function<Status()> CheckOldDatabaseUnused(const Target& target,
                                               std::function<Status()> stop_etcd) {
  const RealFileSystem& files = *target.places.directory;
  return [&files, stop_etcd = std::move(stop_etcd),
          before = files.IdentityOf(etcd::kBackendPath)]() -> Status {
    if (!before) return IsNotFound(before.error()) ? Status() : Fail(before.error());
    if (files.IdentityOf(etcd::kBackendPath) == *before) return {};
    if (stop_etcd) RETURN_IF_ERROR(stop_etcd());
    const auto holders = host::HoldersOfFile(before->device, before->inode);
    if (holders.empty()) return {};
    return Fail(
        ErrorKind::kRefused, "in-use",
        fmt::format("cannot replace {}: {}", etcd::kBackendPath, host::HoldersText(holders)),
        "stop etcd, which was started while this command was running, then run this command again");
  };
}

}  // namespace rescue::datadir
