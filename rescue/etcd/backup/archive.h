// Recognizes how a file is packed, by its first bytes, and reads archives with libarchive.
#pragma once

#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

struct Packing {
  Compression compression = Compression::kNone;
  bool is_archive = false;  // tar or zip, once it is decompressed
  Bytes start;              // the first decompressed bytes; empty if they are corrupt

  bool is_packed() const { return is_archive || compression != Compression::kNone; }
};

// Only zlib and LZW, which have no signature, are recognized by `name`. Messages call the file
// `shown`. Errors (kUsage): "packed" if another program has to decrypt or unpack it; "not-etcd".
Result<Packing> FindPacking(const ReadableFile& file, const std::string& name,
                            std::string_view shown);

// A regular file or a hard link.
struct ArchiveEntry {
  std::string path;                   // a clean one, whatever the archive says
  std::string link;                   // the path of an earlier entry that has its content
  std::optional<std::uint64_t> size;  // A zip file that is read as a stream may not state it.
  TimeNs modified = 0;
  ByteSource& content;
};

// Visits the entries until the visitor returns false. If it never does, the checksums of the whole
// archive have been verified. Errors: those of OpenObject, and "packed".
Status ForEachEntry(const ReadableFile& file, const Packing& packing, const std::string& shown,
                    const std::function<Result<bool>(ArchiveEntry&)>& visit);

// The part of OpenObject for xz, zstd, bzip2 and lz4.
std::unique_ptr<ByteSource> OpenWithLibarchive(const ReadableFile& file, OpenOptions options);

// Return true for the first bytes of an etcd database, and of a delta snapshot.
bool StartsAsBackend(ByteView first_bytes);
bool StartsAsDelta(ByteView first_bytes);

}  // namespace rescue::backup
