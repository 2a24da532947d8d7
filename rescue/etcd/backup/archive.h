// A snapshot as it lies there: bare, compressed, or in an archive (k3s and RKE2 make a .zip of one
// file, k0s and Charmed Kubernetes a .tar.gz). Told by its first bytes, whatever its name says.
#pragma once

#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

// A compressed tar file has to be read to its end to see that it has only one snapshot.
enum class ArchiveSearch { kAllEntries, kFirstSnapshot };

// How to open the snapshot in a file; `limit` is left to the caller. `shown` is the file as the
// operator named it. Errors (kUsage): "packed" for what has to be unpacked by another program, such
// as an archive of several backups, with its command; "not-etcd" for another database;
// "data-directory" for an archive of one.
Result<OpenOptions> FindSnapshot(const ReadableFile& file, const std::string& name,
                                 std::string_view shown,
                                 ArchiveSearch search = ArchiveSearch::kAllEntries);

// Of the first bytes of a file: true for a backend of etcd.
bool StartsAsBackend(ByteView first_bytes);

// A copied data directory is no backup but a survivor. Error: kUsage "data-directory", with the
// commands for one. `shown` as above.
Status RefuseDataDirectory(const FileView& files, const std::string& path, std::string_view shown);

}  // namespace rescue::backup
