// Shows, with a few small reads, that a data directory is still as an inspection found it.
#pragma once

#include "rescue/etcd/raftlog/log.h"

namespace rescue::etcd {

struct DataVersion {
  std::map<std::string, FileVersion::Stamp> files;
  // Of the database's meta pages, and of the bytes after the WAL's end. etcd changes one of these
  // with every write, whereas a power cut can lose the new time of a file.
  std::uint32_t checksum = 0;

  bool operator==(const DataVersion&) const = default;
};

// `log` tells where the WAL ended. Returns nullopt if any file is edited, or has no version.
std::optional<DataVersion> ReadDataVersion(const FileView& data,
                                           const std::optional<raftlog::Log>& log);

}  // namespace rescue::etcd
