// A snapshot as it lies there: bare, compressed, or in an archive (k3s and RKE2 make a .zip of one
// file, k0s and Charmed Kubernetes a .tar.gz). Told by its first bytes, whatever its name says.
#pragma once

#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

// A compressed tar file has to be read to its end to see that it has only one snapshot.
enum class ArchiveSearch { kAllEntries, kFirstSnapshot };

// Where an archived data directory is to be unpacked, and the command that goes on from there.
struct Unpacking {
  std::string directory;  // must not exist; empty if the destination is unknown
  StepCommand plan = RescueCommand("plan", "DIR");  // without --from

  bool operator==(const Unpacking&) const = default;
};

// How to open the snapshot in a file; `limit` is left to the caller. `shown` is the file as the
// operator named it. Errors (kUsage): "packed" for what has to be unpacked by another program, such
// as an archive of several backups, with its steps; "not-etcd" for another database;
// "data-directory" for an archive of one. With kAllEntries, also those of OpenObject if the archive's
// checksum is wrong, unless the snapshot has a SHA-256 of its own.
Result<OpenOptions> FindSnapshot(const ReadableFile& file, const std::string& name,
                                 std::string_view shown,
                                 ArchiveSearch search = ArchiveSearch::kAllEntries,
                                 const Unpacking& unpacking = {});

// For a printed command: returns `wanted`, with a number appended if it exists on this machine.
std::string UnusedPath(const std::string& wanted);

// Of the first bytes of a file: true for a backend of etcd.
bool StartsAsBackend(ByteView first_bytes);

// Error kUsage "data-directory", whose only step is the command that prints how to use that data.
std::unexpected<Error> IsDataDirectory(std::string_view shown);

// A copied data directory, or its member/, is not restored like a snapshot, because that would drop
// the writes in its WAL. Error: as IsDataDirectory.
Status RefuseDataDirectory(const FileView& files, const std::string& path, std::string_view shown);

}  // namespace rescue::backup
