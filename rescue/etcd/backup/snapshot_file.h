// What a file that is said to be a snapshot is worth: `etcdctl snapshot save` writes the backend's
// pages and their SHA-256 (32 bytes); a copy of member/snap/db has no digest; and a file may have
// been cut, changed, or be something else. etcd's tools call all of these "hash mismatch"; here
// they are told apart by size, digest, meta pages and, where that decides, a walk of the tree.
//
// Source: etcdutl/snapshot/v3_snapshot.go, hasChecksum (file size modulo 512 is 32).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/backup/encryption_finder.h"
#include "rescue/etcd/backup/stored_object.h"
#include "rescue/etcd/bolt/check.h"

namespace rescue::backup {

enum class Verdict {
  kTrailerMatches,  // the file is what was saved
  kNoTrailer,       // a bare backend; accepted, with a warning, when its tree is consistent
  kTrailerZero,     // the digest is 32 zero bytes: only with --accept-hash-mismatch
  kTrailerDiffers,  // file or digest were changed: only with --accept-hash-mismatch
  kTruncated,       // shorter than its own meta page says
  kNotABackend,     // no valid meta page
  kDamaged,         // the tree is not consistent, or the size is odd
};
// "trailer-matches", "no-trailer", ...: stable words.
std::string_view Name(Verdict verdict);
// Returns the verdict for people.
std::string_view Describe(Verdict verdict);
// Of a file whose pages could not be read for this reason.
Verdict VerdictOf(const Error& unread);
// Of one whose pages could: by the digest at its end, and the one that it should be.
Verdict VerdictOf(const std::optional<Sha256Digest>& stored,
                  const std::optional<Sha256Digest>& digest);

struct Digested {
  std::uint64_t size = 0;       // all bytes
  Sha256Digest without_last{};  // of all but the last 32 bytes
  Sha256Digest last{};          // the last 32 bytes; all of them, when there are fewer
  std::string encryption;       // as EncryptionFinder says
};

// Digests a database while it is read from front to back.
class SnapshotDigest {
 public:
  // Nothing is hashed if `size` shows that the file has no checksum.
  explicit SnapshotDigest(std::optional<std::uint64_t> size = std::nullopt);
  void Update(ByteView bytes);
  Digested Finish();  // once

 private:
  bool may_have_checksum_;
  Sha256Hasher hasher_;
  EncryptionFinder encryption_;
  Bytes held_;  // the last bytes, not hashed yet
  std::uint64_t size_ = 0;
};

// A file that may have been hashed when it was unpacked.
class DigestedFile : public ReadableFile {
 public:
  virtual const std::optional<Digested>& digest() const = 0;
};
// Returns null for any other file.
const Digested* KnownDigest(const ReadableFile& file);

struct SnapshotFile {
  Verdict verdict = Verdict::kNotABackend;
  std::string reason;              // one line, for all but kTrailerMatches
  std::uint64_t size = 0;          // plain bytes, with the digest
  std::uint64_t backend_size = 0;  // bytes of the pages in use; the rest may be cut off
  std::uint64_t page_size = 0;
  bool has_trailer = false;  // the size says so
  std::optional<Sha256Digest> stored_digest;
  std::optional<Sha256Digest> digest;  // what it should be
  std::uint64_t revision = 0;          // of the last record; 1 for an empty key space
  std::uint64_t compacted = 0;
  std::string encryption;                  // as EncryptionFinder says, when all of it was read
  std::optional<bolt::CheckReport> check;  // when the tree was walked
};

struct JudgeOptions {
  // False: a first look, without digest and tree; the verdict is then kNoTrailer at best.
  bool read = true;
  std::function<void(std::uint64_t bytes_done, std::uint64_t bytes_total)> progress = {};
};

// Fails only when the file cannot be read; what is wrong with it is the verdict.
Result<SnapshotFile> JudgeSnapshot(const ReadableFile& file, const JudgeOptions& options = {});

struct AcceptOptions {
  bool hash_mismatch = false;  // --accept-hash-mismatch: take it all the same, if its tree is whole
  // A full of a backup store always has its digest: one without is not what was saved.
  bool in_store = false;
};
// Whether it may be restored. Errors: kDataDamaged "snapshot-truncated", "snapshot-not-a-backend",
// "snapshot-damaged" (also of one whose digest is accepted); kRefused "snapshot-hash-missing",
// "snapshot-hash-zero", "snapshot-hash-mismatch" unless accepted; "snapshot-not-walked" when that
// needs a walk of the tree which the judge was told to leave out. `label` is the file's name for
// the message.
Status Accept(const SnapshotFile& snapshot, const AcceptOptions& options, std::string_view label);

// Pages in use of a packed full; etcd advises against more than 8 GiB.
inline constexpr std::uint64_t kMaxFullSize = 64 * kGiB;
// For the second meta page, whatever the size of pages is.
inline constexpr std::size_t kDeclaredSizeNeeds = 64 * kKiB + 4096;
// bbolt grows a file of up to 16 MiB to a power of two, and a larger one in steps of 16 MiB.
inline std::uint64_t MaxFileSize(std::uint64_t in_use) { return 2 * in_use + 64 * kMiB; }

// The first bytes of a file, which must outlive this.
class FirstBytes final : public ReadableFile {
 public:
  explicit FirstBytes(ByteView bytes) : bytes_(bytes) {}
  std::uint64_t size() const override { return bytes_.size(); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override;

 private:
  ByteView bytes_;
};

// Plain bytes of the pages in use, by the meta pages at its start: what a full will need on disk
// before it is decompressed. `options` say how to open it. Errors: those of OpenObject and Accept.
Result<std::uint64_t> DeclaredBackendSize(const ReadableFile& file, OpenOptions options);

}  // namespace rescue::backup
