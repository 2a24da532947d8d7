#include "rescue/etcd/backup/snapshot_file.h"

#include <cctype>

#include "rescue/etcd/backup/archive.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::backup {
namespace {

// The smallest sector: a backend is a multiple of it, a snapshot with its digest is not.
constexpr std::uint64_t kSector = 512;
// What a walk of the tree may remember: enough for 20 GiB of pages of 4 KiB.
constexpr std::uint64_t kWalkMemory = 192 * kMiB;

constexpr std::string_view kNameAnother =
    "specify an etcd snapshot, a copy of member/snap/db, or a backup store";

Status ReadDigest(const ReadableFile& file, const JudgeOptions& options, SnapshotFile& found) {
  if (const Digested* const known = KnownDigest(file)) {
    found.stored_digest = known->last;
    found.digest = known->without_last;
    found.encryption = known->encryption;
    return {};
  }
  EncryptionFinder encryption;
  auto digests = etcd::ReadDigests(file, [&](ByteView piece, std::uint64_t done) {
    encryption.Look(piece);
    if (options.progress) options.progress(done, found.size);
  });
  if (!digests) {
    Error error = std::move(digests).error();
    // The word that scripts know for it.
    if (error.code == "bolt-truncated") error.code = "snapshot-truncated";
    return Fail(std::move(error));
  }
  found.stored_digest = digests->stored;
  found.digest = digests->computed;
  found.encryption = encryption.provider();
  return {};
}

Status JudgeDigest(const ReadableFile& file, const JudgeOptions& options, SnapshotFile& found) {
  RETURN_IF_ERROR(ReadDigest(file, options, found));
  found.verdict = VerdictOf(found.stored_digest, found.digest);
  if (found.verdict == Verdict::kTrailerZero) {
    found.reason = "the SHA-256 checksum at the end of the file is all zeros";
  } else if (found.verdict == Verdict::kTrailerDiffers) {
    found.reason = fmt::format("SHA-256 checksum mismatch (computed {}, stored {})",
                               ToHex(*found.digest), ToHex(*found.stored_digest));
  }
  return {};
}

void SetDamaged(SnapshotFile& found, std::string reason) {
  found.verdict = Verdict::kDamaged;
  found.reason = std::move(reason);
}

std::string Describe(const bolt::CheckReport& check) {
  const auto& first = check.problems.front();
  return fmt::format("the database has {}; the first is page {}: {}",
                     Plural(check.problem_count, "# corrupt page", "# corrupt pages"), first.page,
                     first.reason);
}

Status Walk(const ReadableFile& file, const JudgeOptions& options, SnapshotFile& found) {
  bolt::CheckOptions check;
  check.max_memory = kWalkMemory;
  check.progress = options.progress;
  ASSIGN_OR_RETURN(found.check, bolt::Check(file, check));
  if (found.check->clean()) return {};
  const bool said_before =
      found.verdict == Verdict::kTrailerZero || found.verdict == Verdict::kTrailerDiffers;
  if (!said_before) SetDamaged(found, Describe(*found.check));
  return {};
}

// What no digest is needed for: the meta pages and the size. True when more can be found out.
Result<bool> JudgePages(const ReadableFile& file, SnapshotFile& found) {
  const auto database = bolt::Database::Open(file);
  if (!database) {
    const Error& error = database.error();
    if (!error.code.starts_with("bolt-")) return Fail(error);
    found.reason = error.message;
    found.verdict = VerdictOf(error);
    return false;
  }
  found.page_size = database->meta().page_size;
  found.backend_size = database->meta().high_water_mark * found.page_size;
  const std::uint64_t after = found.size - found.backend_size;
  if (found.size % kSector == 0 || found.has_trailer) return true;
  if (after < kSha256Size) {
    found.verdict = Verdict::kTruncated;
    found.reason = fmt::format("the SHA-256 checksum is truncated ({} of 32 bytes)", after);
  } else {
    SetDamaged(
        found,
        fmt::format(
            "invalid file size of {} (expected whole pages and an optional SHA-256 checksum)",
            Plural(found.size, "# byte", "# bytes")));
  }
  return false;
}

Status ReadRevisions(const ReadableFile& file, SnapshotFile& found) {
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  const auto read = [&]() -> Status {
    for (const std::string_view name : {std::string_view("meta"), etcd::kKeyBucket}) {
      ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
      if (bucket) continue;
      found.verdict = Verdict::kNotABackend;
      found.reason = fmt::format("not an etcd database (bucket {} not found)", name);
      return {};
    }
    ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
    found.revision = bounds.latest;
    found.compacted = bounds.compacted;
    return {};
  };
  if (Status status = read(); !status) {
    if (status.error().kind != ErrorKind::kDataDamaged) return status;
    if (found.verdict == Verdict::kTrailerMatches || found.verdict == Verdict::kNoTrailer) {
      SetDamaged(found, status.error().message);
    }
  }
  return {};
}

}  // namespace

std::string_view Name(Verdict verdict) {
  return WordFor(verdict, {"trailer-matches", "no-trailer", "trailer-zero", "trailer-differs",
                           "truncated", "not-a-backend", "damaged"});
}

std::string_view Describe(Verdict verdict) {
  return WordFor(verdict, {"intact", "no corruption found", "cannot be verified", "CORRUPT",
                           "TRUNCATED", "not an etcd database", "CORRUPT"});
}

Verdict VerdictOf(const Error& unread) {
  if (unread.code == "bolt-truncated") return Verdict::kTruncated;
  const bool has_meta = unread.code != "bolt-too-short" && unread.code != "bolt-no-meta";
  return has_meta ? Verdict::kDamaged : Verdict::kNotABackend;
}

Verdict VerdictOf(const std::optional<Sha256Digest>& stored,
                  const std::optional<Sha256Digest>& digest) {
  if (!stored) return Verdict::kNoTrailer;
  if (stored == digest) return Verdict::kTrailerMatches;
  return stored == Sha256Digest{} ? Verdict::kTrailerZero : Verdict::kTrailerDiffers;
}

SnapshotDigest::SnapshotDigest(std::optional<std::uint64_t> size)
    : may_have_checksum_(!size || etcd::HasSnapshotTrailer(*size)) {}

void SnapshotDigest::Update(ByteView bytes) {
  size_ += bytes.size();
  encryption_.Look(bytes);
  if (!may_have_checksum_) return;
  // The last 32 bytes so far may be the digest: they wait until more comes.
  if (bytes.size() >= kSha256Size) {
    hasher_.Update(held_);
    hasher_.Update(bytes.first(bytes.size() - kSha256Size));
    held_ = ToBytes(bytes.last(kSha256Size));
    return;
  }
  Append(held_, bytes);
  if (held_.size() > kSha256Size) {
    const std::size_t over = held_.size() - kSha256Size;
    hasher_.Update(ByteView(held_).first(over));
    held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(over));
  }
}

Digested SnapshotDigest::Finish() {
  Digested digested{size_, hasher_.Finish(), {}, encryption_.provider()};
  std::ranges::copy(held_, digested.last.begin());
  return digested;
}

Result<SnapshotFile> JudgeSnapshot(const ReadableFile& file, const JudgeOptions& options) {
  SnapshotFile found;
  found.size = file.size();
  found.has_trailer = etcd::HasSnapshotTrailer(found.size);
  ASSIGN_OR_RETURN(const bool readable, JudgePages(file, found));
  if (!readable) return found;
  // `gzip -c *.db` joins its files, and the first one would pass for a copy of a database.
  constexpr std::uint64_t kHeaderBytes = 32;
  const std::uint64_t end = found.backend_size + kSha256Size;
  if (found.size >= end + kHeaderBytes) {
    ASSIGN_OR_RETURN(const Bytes next, ReadExactly(file, end, kHeaderBytes));
    if (StartsAsBackend(next)) {
      found.verdict = Verdict::kNotABackend;
      found.reason =
          fmt::format("several snapshots are joined in this file; the first has {} bytes", end);
      return found;
    }
  }
  found.verdict = Verdict::kNoTrailer;
  found.reason = found.has_trailer ? "the SHA-256 checksum was not verified"
                                   : "the file has no SHA-256 checksum";
  if (found.has_trailer && options.read) {
    found.reason.clear();
    RETURN_IF_ERROR(JudgeDigest(file, options, found));
  }
  // Where the digest does not say what it is worth, the tree does.
  if (options.read && found.verdict != Verdict::kTrailerMatches) {
    RETURN_IF_ERROR(Walk(file, options, found));
  }
  if (found.verdict != Verdict::kDamaged) RETURN_IF_ERROR(ReadRevisions(file, found));
  return found;
}

Status Accept(const SnapshotFile& snapshot, const AcceptOptions& options, std::string_view label) {
  if (snapshot.verdict == Verdict::kTrailerMatches) return {};
  constexpr std::string_view kFetchAgain = "download the file again, or use another snapshot";
  constexpr std::string_view kAcceptHint =
      "download the file again[; as a last resort, use <--accept-hash-mismatch>, which accepts the "
      "file if all its pages are valid]";
  struct Refusal {
    ErrorKind kind;
    std::string_view code;
    std::string_view hint;  // as markup
  };
  constexpr std::array<Refusal, 6> kRefusals = {{
      // by verdict, without the first
      {ErrorKind::kRefused, "snapshot-hash-missing", kAcceptHint},
      {ErrorKind::kRefused, "snapshot-hash-zero", kAcceptHint},
      {ErrorKind::kRefused, "snapshot-hash-mismatch", kAcceptHint},
      {ErrorKind::kDataDamaged, "snapshot-truncated", kFetchAgain},
      {ErrorKind::kDataDamaged, "snapshot-not-a-backend", kNameAnother},
      {ErrorKind::kDataDamaged, "snapshot-damaged", kFetchAgain},
  }};
  Refusal refusal = kRefusals.at(static_cast<std::size_t>(snapshot.verdict) - 1);
  std::string reason = snapshot.reason;
  const bool accepted =
      refusal.kind == ErrorKind::kRefused &&
      (options.hash_mismatch || (snapshot.verdict == Verdict::kNoTrailer && !options.in_store));
  if (accepted && !snapshot.check) {
    refusal = {ErrorKind::kRefused, "snapshot-not-walked", "check all pages of the snapshot first"};
  } else if (accepted) {
    if (snapshot.check->clean()) return {};
    refusal = kRefusals.back();
    reason = Describe(*snapshot.check);
  }
  return Fail(refusal.kind, refusal.code, fmt::format("check {}: {}", label, reason),
              FromMarkup(refusal.hint));
}

const Digested* KnownDigest(const ReadableFile& file) {
  const auto* const digested = dynamic_cast<const DigestedFile*>(&file.origin());
  return digested != nullptr && digested->digest() ? &*digested->digest() : nullptr;
}

Result<std::size_t> FirstBytes::ReadAt(std::uint64_t offset, std::span<std::byte> into) const {
  const ByteView rest = bytes_.subspan(std::min<std::uint64_t>(offset, bytes_.size()));
  const std::size_t count = std::min(rest.size(), into.size());
  std::copy_n(rest.begin(), count, into.begin());
  return count;
}

Result<std::uint64_t> DeclaredBackendSize(const ReadableFile& file, OpenOptions options) {
  options.limit = ~std::uint64_t{0};  // no more than the first bytes are read
  ASSIGN_OR_RETURN(const Bytes first_bytes,
                   OpenObject(file, options)->ReadUpTo(kDeclaredSizeNeeds));
  ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(FirstBytes(first_bytes)));
  const bolt::Meta* const newest = bolt::NewestOf(metas);
  constexpr std::uint64_t kMost = std::uint64_t{1} << 50;
  if (newest == nullptr || newest->high_water_mark > kMost / newest->page_size) {
    // A page that asks to log in, a list of checksums, a pointer of Git's.
    const bool is_text = std::ranges::all_of(
        AsText(first_bytes).substr(0, 64),
        [](unsigned char c) { return std::isprint(c) != 0 || std::isspace(c) != 0; });
    return Fail(ErrorKind::kDataDamaged, "snapshot-not-a-backend",
                fmt::format("check {}: {}", options.name,
                            first_bytes.empty() ? "the file is empty"
                            : is_text           ? "this is a text file, not an etcd database"
                                                : "the file does not have an etcd database header"),
                kNameAnother);
  }
  return newest->high_water_mark * newest->page_size;
}

}  // namespace rescue::backup
