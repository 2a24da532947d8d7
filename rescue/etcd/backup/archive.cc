#include "rescue/etcd/backup/archive.h"

#include <zlib.h>

#include <charconv>
#include <filesystem>

#include "rescue/common/base/step_list.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::backup {
namespace {

constexpr std::size_t kTarBlock = 512;
constexpr std::size_t kFirstBytes = 2 * kTarBlock;
constexpr std::size_t kMostEntries = 10'000;
constexpr std::string_view kGzipMagic = "\x1F\x8B";
constexpr std::string_view kZipMagic = "PK\x03\x04";

// What another program has to unpack: its library would be larger than this one's gain.
struct Packer {
  std::string_view start;
  std::string_view name;
  std::string_view command;  // {} is the file
};
constexpr std::string_view kGnuPg = "GnuPG";
constexpr std::string_view kDecrypt = "gpg -o snapshot.db -d {}";
constexpr Packer kPackers[] = {
    {"\xFD"
     "7zXZ",
     "xz", "xz -dk {}"},
    {"\x28\xB5\x2F\xFD", "zstd", "zstd -dk {}"},
    {"BZh", "bzip2", "bzip2 -dk {}"},
    {"\x04\x22\x4D\x18", "lz4", "lz4 -dk {}"},
    {"7z\xBC\xAF", "7z", "7z x {}"},
    {"Salted__", "openssl enc",
     "test ! -e snapshot.db && openssl enc -d -aes-256-cbc -pbkdf2 -in {} -out snapshot.db"},
    {"age-encryption.org", "age", "test ! -e snapshot.db && age -d -i KEYFILE -o snapshot.db {}"},
    // Its first bytes tell of a passphrase, or of an RSA or elliptic key.
    {"-----BEGIN PGP", kGnuPg, kDecrypt},
    {"\x8C\x0D", kGnuPg, kDecrypt},
    {"\x85\x01", kGnuPg, kDecrypt},
    {"\x85\x02", kGnuPg, kDecrypt},
    {"\x84\x5E", kGnuPg, kDecrypt}};

std::unexpected<Error> Packed(std::string_view shown, std::string_view how,
                              const std::string& command) {
  return Fail(
      ErrorKind::kUsage, "packed",
      fmt::format("restore from {}: the file is compressed or encrypted with {}", shown, how),
      "unpack the file, then restore from the result: " + AsCommand(command));
}

// The commands that unpack the archive {0} into the directory {1}.
constexpr std::string_view kUnpackTar = "tar -xf {0} -C {1}";
constexpr std::string_view kUnpackZip = "unzip -q {0} -d {1}";
// unzip needs the end of the archive, but gzip can read the first entry without it.
constexpr std::string_view kUnpackFirstOfZip = "gzip -dc < {0} > {1}/snapshot.db";

// The command fails if `directory` exists, so it cannot overwrite anything.
Step UnpackStep(std::string sentence, std::string_view command, std::string_view archive,
                const std::string& directory) {
  // tar takes a relative name with a colon for a file on another host.
  std::error_code error;
  const std::string file = std::filesystem::exists(archive, error)
                               ? std::filesystem::absolute(archive, error).string()
                               : std::string(archive);
  const std::string word = ShellWord(directory);
  return {.sentence = std::move(sentence),
          .command = fmt::format("mkdir -m 700 {} && {}", word,
                                 fmt::format(fmt::runtime(command), ShellWord(file), word)),
          .destroys = Destroys::kNewDirectory};
}

Step PlanFromStep(std::string sentence, StepCommand plan, std::string from) {
  plan.options.push_back({"--from", std::move(from)});
  return {.sentence = std::move(sentence), .command = std::move(plan), .action = Action::kPlan};
}

// Returns the directory that has snap/, if the entry is a member's database. Like tar and unzip,
// this keeps the path below the directory into which the archive is unpacked.
std::optional<std::string> MemberDirectoryOf(const std::string& name) {
  const auto path = std::filesystem::path("/" + name).lexically_normal();
  if (!path.string().ends_with("/snap/db")) return std::nullopt;
  return path.parent_path().parent_path().relative_path().string();
}

// Reads to the end, where a gzip stream has its checksum. Returns zip's CRC-32 of those bytes.
Result<std::uint32_t> ReadRest(ByteSource& source) {
  Bytes buffer(64 * kKiB);
  for (uLong crc = 0;;) {
    ASSIGN_OR_RETURN(const std::size_t count, source.Read(buffer));
    if (count == 0) return static_cast<std::uint32_t>(crc);
    crc = crc32_z(crc, reinterpret_cast<const Bytef*>(buffer.data()), count);
  }
}

// Returns the name of the program whose output begins like this, or an empty string.
std::string_view PackerOf(std::string_view start) {
  if (start.starts_with(kGzipMagic)) return "gzip";
  if (start.starts_with(kZipMagic)) return "zip";
  for (const Packer& packer : kPackers) {
    if (start.starts_with(packer.start)) return packer.name;
  }
  return {};
}

// The entries of one archive that are backups, or may be.
class ArchiveEntries {
 public:
  ArchiveEntries(std::string_view shown, std::string_view command, Unpacking unpacking)
      : shown_(shown), command_(command), unpacking_(std::move(unpacking)) {}

  // `options.limit` is the size of the entry.
  void Add(std::string_view name, ByteView first, const OpenOptions& options) {
    if (StartsAsBackend(first)) {
      snapshots_.emplace_back(name);
      options_ = options;
    } else if (const std::string_view packer = PackerOf(AsText(first)); !packer.empty()) {
      AddOpaque(name, fmt::format("is compressed or encrypted with {}", packer));
    } else if (ParseObjectName(LastName(name))) {
      AddOpaque(name, "is part of a backup store");
    }
  }
  void AddOpaque(std::string_view name, std::string reason) {
    opaque_.emplace_back(name, std::move(reason));
  }
  bool has_snapshot() const { return !snapshots_.empty(); }

  // Whether the archive's own checksum can be left unread.
  bool has_sha256() const { return has_snapshot() && etcd::HasSnapshotTrailer(options_.limit); }
  const OpenOptions& last_snapshot() const { return options_; }

  std::unexpected<Error> AskToUnpack(std::string_view reason) const {
    return WithUnpacking(
        {ErrorKind::kUsage, "packed", fmt::format("restore from {}: {}", shown_, reason)},
        "unpack the archive, then restore from the new directory", command_);
  }

  // For an archive whose damage begins after a whole snapshot.
  std::unexpected<Error> AskToSalvage(Error damage, std::string_view command) const {
    std::string sentence =
        "if you have no intact copy, unpack it, and ignore the error about its end";
    if (has_snapshot() && !has_sha256()) sentence += "; no checksum can verify the result";
    return WithUnpacking(std::move(damage), std::move(sentence), command);
  }

  Result<OpenOptions> OnlySnapshot() const {
    constexpr std::size_t kMaxNames = 10;
    if (!has_snapshot()) return RefuseWithoutSnapshot();
    if (FindOnlyMember()) {
      if (unpacking_.directory.empty()) return IsDataDirectory(shown_);
      return WithUnpacking(IsDataDirectory(shown_).error(), "unpack the archive", command_);
    }
    const std::string& first = snapshots_.front();
    std::vector<std::string> names = snapshots_;
    // OpenShift and others put an archive of certificates beside their snapshot.
    for (const auto& [name, reason] : opaque_) {
      if (name.contains(".db.") || ParseObjectName(LastName(name)) ||
          WithoutDigits(LastName(name)).starts_with(WithoutDigits(LastName(first)))) {
        names.push_back(name);
      }
    }
    const std::size_t count = names.size();
    if (count == 1) return options_;
    names.resize(std::min(count, kMaxNames));
    return AskToUnpack(fmt::format("the archive has {} backups: {}{}", count,
                                   Printable(fmt::to_string(fmt::join(names, ", ")), 1200),
                                   count > kMaxNames ? ", and others" : ""));
  }

 private:
  // Returns the member directory, if the archive has one and no snapshot outside of it.
  std::optional<std::string> FindOnlyMember() const {
    const auto is_beside_first = [&](const std::string& name) {
      return ParentPath(name) == ParentPath(snapshots_.front());
    };
    if (!has_snapshot() || !std::ranges::all_of(snapshots_, is_beside_first)) return std::nullopt;
    for (const std::string& name : snapshots_) {
      if (auto member = MemberDirectoryOf(name)) return member;
    }
    return std::nullopt;
  }

  std::unexpected<Error> WithUnpacking(Error error, std::string sentence,
                                       std::string_view command) const {
    const auto member = FindOnlyMember();
    std::string directory = member ? unpacking_.directory : "";
    if (directory.empty()) directory = UnusedPath("unpacked");
    error.steps = {UnpackStep(std::move(sentence), command, shown_, directory),
                   PlanFromStep(member ? "then get the steps that move the result into place" : "",
                                unpacking_.plan, JoinPath(directory, member.value_or("")))};
    error.hint = InOneLine({error.steps.front()});
    return Fail(std::move(error));
  }

  std::unexpected<Error> RefuseWithoutSnapshot() const {
    if (!opaque_.empty()) {
      const auto& [name, reason] = opaque_.front();
      return AskToUnpack(fmt::format("{} {}, and cannot be read inside the archive",
                                     Printable(name, 200), reason));
    }
    return Fail(ErrorKind::kUsage, "no-backup",
                fmt::format("restore from {}: the archive contains no etcd snapshot", shown_),
                "specify a file created by etcdctl snapshot save or by the cluster's backup job");
  }

  std::string_view shown_;
  std::string_view command_;
  Unpacking unpacking_;
  std::vector<std::string> snapshots_;
  OpenOptions options_;
  std::vector<std::pair<std::string, std::string>> opaque_;  // with the reason
};

// ---- .zip: what APPNOTE.TXT calls the central directory says where its entries are ----

struct ZipEnd {
  ul32 signature;
  ul16 disks[2];
  ul16 entries[2];
  ul32 size;
  ul32 offset;
  ul16 comment;
};
// What an entry says of itself, before its bytes and in the directory.
struct ZipFile {
  ul16 version;
  ul16 flags;
  ul16 method;
  ul32 changed;
  ul32 checksum;
  ul32 size;  // as stored
  ul32 plain;
  ul16 name;
  ul16 extra;
};
struct ZipEntry {
  ul32 signature;
  ul16 made_by;
  ZipFile file;
  ul16 comment;
  ul16 disk;
  ul16 inner;
  ul32 outer;
  ul32 offset;
};
struct ZipLocal {
  ul32 signature;
  ZipFile file;
};
constexpr std::uint32_t kZipEnd = 0x06054b50;
constexpr std::uint32_t kZipEntry = 0x02014b50;

// ZIP64 has this in place of a size or an offset.
constexpr std::uint32_t kInExtra = ~std::uint32_t{0};
constexpr std::string_view kIsZip64 = "the archive has the ZIP64 format";

constexpr std::uint16_t kDeflated = 8;

Error CorruptZip(std::string_view shown, std::string_view code = "object-corrupt",
                 ErrorKind kind = ErrorKind::kDataDamaged) {
  return {kind, code,
          fmt::format("restore from {}: the zip archive is truncated or corrupt", shown),
          "download the file again, or use another backup"};
}

// The header in front of an entry's bytes.
struct LocalEntry {
  ZipFile file;
  std::string name;
  std::uint64_t start = 0;  // of those bytes
};

Result<LocalEntry> ReadLocalEntry(const ReadableFile& file, std::uint64_t offset) {
  ASSIGN_OR_RETURN(const Bytes local, ReadExactly(file, offset, sizeof(ZipLocal)));
  const ZipFile header = ByteReader(local).Read<ZipLocal>()->file;
  offset += sizeof(ZipLocal);
  ASSIGN_OR_RETURN(const Bytes name, ReadExactly(file, offset, header.name));
  return LocalEntry{header, std::string(AsText(name)), offset + header.name + header.extra};
}

// Without the central directory, only the first entry can be unpacked.
std::unexpected<Error> RefuseCutZip(const ReadableFile& file, std::string_view shown,
                                    ArchiveEntries& entries) {
  const Error cut = CorruptZip(shown, "no-backup", ErrorKind::kUsage);
  const auto local = ReadLocalEntry(file, 0);
  if (!local || local->start >= file.size() || MemberDirectoryOf(local->name)) return Fail(cut);
  const bool is_deflated = local->file.method == kDeflated;
  if (!is_deflated && local->file.size == 0) return Fail(cut);
  OpenOptions options{is_deflated ? Compression::kDeflate : Compression::kNone, ~std::uint64_t{0},
                      ""};
  options.stored = {local->start, is_deflated ? 0U : std::uint32_t{local->file.size}};
  const auto source = OpenObject(file, options);
  const Bytes first = source->ReadUpTo(kFirstBytes).value_or(Bytes());
  const auto rest = ReadRest(*source);
  const bool is_whole = rest || rest.error().code == "object-trailing-bytes";
  if (!is_whole || !StartsAsBackend(first)) return Fail(cut);
  return entries.AskToSalvage(cut, kUnpackFirstOfZip);
}

std::optional<ZipEnd> FindZipEnd(ByteView tail) {
  for (std::size_t at = tail.size(); at-- > 0;) {
    auto found = ByteReader(tail.subspan(at)).Read<ZipEnd>();
    if (found && found->signature == kZipEnd) return found;
  }
  return std::nullopt;
}

Result<OpenOptions> FindInZip(const ReadableFile& file, const std::string& name,
                              std::string_view shown, ArchiveSearch search,
                              const Unpacking& unpacking) {
  constexpr std::uint64_t kMostComment = 64 * kKiB;
  ArchiveEntries entries(shown, kUnpackZip, unpacking);
  const std::uint64_t tail_size = std::min(file.size(), kMostComment + sizeof(ZipEnd));
  ASSIGN_OR_RETURN(const Bytes tail, ReadExactly(file, file.size() - tail_size, tail_size));
  const auto end = FindZipEnd(tail);
  if (end && end->offset == kInExtra) return entries.AskToUnpack(kIsZip64);
  if (end && end->size > kMiB) return entries.AskToUnpack("the archive has too many entries");
  if (!end || std::uint64_t{end->offset} + end->size > file.size())
    return RefuseCutZip(file, shown, entries);
  ASSIGN_OR_RETURN(const Bytes directory, ReadExactly(file, end->offset, end->size));
  ByteReader reader(directory);
  // The directory has no checksum, so each entry must agree with its local header.
  std::size_t agreeing = 0;
  std::vector<std::pair<OpenOptions, std::uint32_t>> checksums;
  while (const auto entry = reader.Read<ZipEntry>()) {
    const ZipFile& packed = entry->file;
    const auto called = reader.Take(packed.name);
    if (entry->signature != kZipEntry || !called) break;
    (void)reader.Take(std::size_t{packed.extra} + entry->comment);
    if ((packed.flags & 1) != 0) return entries.AskToUnpack("the archive has a password");
    if (packed.size == kInExtra || packed.plain == kInExtra || entry->offset == kInExtra)
      return entries.AskToUnpack(kIsZip64);
    ASSIGN_OR_RETURN(const LocalEntry local, ReadLocalEntry(file, entry->offset));
    if (local.name == AsText(*called) && local.file.method == packed.method &&
        (packed.size != 0 || packed.plain == 0)) {
      ++agreeing;
    }
    std::string path(AsText(*called));
    std::ranges::replace(path, '\\', '/');  // as some Windows programs write it
    OpenOptions options{Compression::kNone, packed.plain, name};
    options.stored = {local.start, packed.size};
    if (packed.method == kDeflated) {
      options.compression = Compression::kDeflate;
    } else if (packed.method != 0) {
      entries.AddOpaque(path, "is compressed with a method other than deflate");
      continue;
    }
    if (packed.size == 0) continue;
    checksums.emplace_back(options, packed.checksum);
    const auto first = OpenObject(file, options)->ReadUpTo(kFirstBytes);
    if (first) {
      entries.Add(path, *first, options);
    } else {
      entries.AddOpaque(path, "is corrupt");
    }
  }
  if (search == ArchiveSearch::kAllEntries && entries.has_snapshot() && !entries.has_sha256()) {
    if (agreeing != end->entries[1]) return Fail(CorruptZip(shown));
    for (const auto& [options, expected] : checksums) {
      ASSIGN_OR_RETURN(const std::uint32_t crc, ReadRest(*OpenObject(file, options)));
      if (crc != expected) return Fail(CorruptZip(shown));
    }
  }
  return entries.OnlySnapshot();
}

// ---- .tar ----

bool StartsAsTar(ByteView first) {
  constexpr std::size_t kMagicAt = 257;
  return first.size() >= kTarBlock && AsText(first).substr(kMagicAt, 5) == "ustar";
}

// Octal digits, or with the highest bit set a number as it is.
std::uint64_t TarNumber(std::string_view field) {
  std::uint64_t number = 0;
  if (!field.empty() && (static_cast<unsigned char>(field[0]) & 0x80) != 0) {
    for (const char c : field.substr(field.size() - 8)) {
      number = number << 8 | static_cast<unsigned char>(c);
    }
    return number;
  }
  field.remove_prefix(std::min(field.find_first_not_of(' '), field.size()));
  std::from_chars(field.data(), field.data() + field.size(), number, 8);
  return number;
}

std::string_view UpToZero(std::string_view field) { return field.substr(0, field.find('\0')); }

// POSIX splits a long name into two fields. GNU's header has other data in place of the prefix.
std::string TarName(std::string_view header) {
  constexpr std::size_t kMagicEndAt = 262;
  constexpr std::size_t kPrefixAt = 345;
  const bool is_posix = header[kMagicEndAt] == '\0';
  return JoinPath(is_posix ? UpToZero(header.substr(kPrefixAt, 155)) : "",
                  UpToZero(header.substr(0, 100)));
}

// Returns the path in a pax header, whose records are "LENGTH KEY=VALUE\n", or an empty string.
std::string_view PaxPath(std::string_view records) {
  constexpr std::string_view kKey = " path=";
  for (std::size_t length = 0;; records.remove_prefix(length)) {
    const auto [end, error] = std::from_chars(records.begin(), records.end(), length);
    const auto digits = static_cast<std::size_t>(end - records.begin());
    if (error != std::errc() || length <= digits || length > records.size()) return {};
    const std::string_view record = records.substr(digits, length - digits - 1);
    if (record.starts_with(kKey)) return record.substr(kKey.size());
  }
}

std::uint64_t InWholeBlocks(std::uint64_t size) {
  return (size + kTarBlock - 1) / kTarBlock * kTarBlock;
}

Result<OpenOptions> FindInTar(const ReadableFile& file, OpenOptions options, std::string_view shown,
                              ArchiveSearch search, const Unpacking& unpacking) {
  constexpr std::uint64_t kMaxNameEntry = 64 * kKiB;
  options.limit = ~std::uint64_t{0};
  const auto source = OpenObject(file, options);
  std::uint64_t position = 0;  // of `source`
  // Offsets only grow. The result is short at the end of the archive.
  const auto read = [&](std::uint64_t offset, std::uint64_t count) -> Result<Bytes> {
    if (options.compression == Compression::kNone) {
      offset = std::min(offset, file.size());
      return ReadExactly(file, offset, std::min(count, file.size() - offset));
    }
    while (position < offset) {
      ASSIGN_OR_RETURN(const Bytes skipped,
                       source->ReadUpTo(std::min<std::uint64_t>(offset - position, kMiB)));
      if (skipped.empty()) return Bytes();
      position += skipped.size();
    }
    position += count;
    return source->ReadUpTo(count);
  };
  ArchiveEntries entries(shown, kUnpackTar, unpacking);
  const auto scan = [&]() -> Result<OpenOptions> {
    std::uint64_t at = 0;
    std::string long_name;  // of the next entry
    for (std::size_t count = 0; count < kMostEntries; ++count) {
      ASSIGN_OR_RETURN(const Bytes header, read(at, kTarBlock));
      if (!StartsAsTar(header)) {
        // A header that is not all zeros may be the corrupt one of another snapshot.
        const bool needs_checksum = !entries.has_sha256() || !IsZero(header);
        if (needs_checksum && options.compression != Compression::kNone)
          RETURN_IF_ERROR(ReadRest(*source));
        return entries.OnlySnapshot();
      }
      const std::string_view text = AsText(header);
      constexpr std::size_t kSizeAt = 124;
      constexpr std::size_t kTypeAt = 156;
      const std::uint64_t size = TarNumber(text.substr(kSizeAt, 12));
      const char type = text[kTypeAt];
      const std::uint64_t start = at + kTarBlock;
      at = start + InWholeBlocks(size);
      if (type == 'L' || type == 'x') {
        ASSIGN_OR_RETURN(const Bytes content, read(start, std::min(size, kMaxNameEntry)));
        long_name = type == 'L' ? UpToZero(AsText(content)) : PaxPath(AsText(content));
        continue;
      }
      const std::string name = long_name.empty() ? TarName(text) : std::exchange(long_name, {});
      if (type == 'S' || name.contains("GNUSparseFile"))
        return entries.AskToUnpack(Printable(name, 200) + " is stored as a sparse file");
      if (type == '0' || type == '\0') {
        ASSIGN_OR_RETURN(const Bytes first,
                         read(start, std::min<std::uint64_t>(size, kFirstBytes)));
        options.plain = {start, size};
        options.limit = size;
        entries.Add(name, first, options);
      }
      if (search == ArchiveSearch::kFirstSnapshot && entries.has_snapshot())
        return entries.OnlySnapshot();
    }
    return entries.AskToUnpack("the archive has too many entries");
  };
  auto found = scan();
  if (found || !entries.has_snapshot()) return found;
  const std::string& code = found.error().code;
  const Piece& snapshot = entries.last_snapshot().plain;
  const bool is_usable =
      code == "object-truncated" || (code == "object-corrupt" && entries.has_sha256());
  if (!is_usable || position < snapshot.offset + InWholeBlocks(snapshot.size)) return found;
  return entries.AskToSalvage(std::move(found).error(), kUnpackTar);
}

}  // namespace

std::string UnusedPath(const std::string& wanted) {
  std::string path = wanted;
  std::error_code error;
  for (int number = 2; std::filesystem::exists(path, error); ++number)
    path = fmt::format("{}-{}", wanted, number);
  return path;
}

bool StartsAsBackend(ByteView first_bytes) {
  // A page's header, then the meta page's magic number (../bolt/FORMAT.md).
  constexpr std::size_t kMagicAt = 16;
  return first_bytes.size() >= kMagicAt + 4 &&
         AsText(first_bytes).substr(kMagicAt, 4) == "\xED\xDA\x0C\xED";
}

Result<OpenOptions> FindSnapshot(const ReadableFile& file, const std::string& name,
                                 std::string_view shown, ArchiveSearch search,
                                 const Unpacking& unpacking) {
  OpenOptions options{Compression::kNone, file.size(), name};
  ASSIGN_OR_RETURN(Bytes first, OpenObject(file, options)->ReadUpTo(kFirstBytes));
  if (StartsAsBackend(first)) return options;
  std::string_view start = AsText(first);
  if (start.starts_with(kZipMagic)) return FindInZip(file, name, shown, search, unpacking);
  for (const auto& [magic, packer, command] : kPackers) {
    if (!start.starts_with(magic)) continue;
    return Packed(shown, packer, fmt::format(fmt::runtime(command), ShellWord(shown)));
  }
  if (start.starts_with("SQLite format 3")) {
    return Fail(
        ErrorKind::kUsage, "not-etcd",
        fmt::format(
            "restore from {}: this is an SQLite database, so this K3s server did not use etcd",
            shown),
        "stop K3s, copy the file to server/db/state.db, and start K3s again");
  }
  options.compression = start.starts_with(kGzipMagic) ? Compression::kGzip : CompressionOf(name);
  bool is_unpacked = false;
  if (options.compression != Compression::kNone) {
    OpenOptions beginning = options;
    beginning.limit = kFirstBytes + 1;
    const auto plain = OpenObject(file, beginning)->ReadUpTo(kFirstBytes);
    if (plain) first = *plain;
    is_unpacked = plain && options.compression == Compression::kGzip;
  }
  if (StartsAsTar(first)) return FindInTar(file, options, shown, search, unpacking);
  if (const auto inner = PackerOf(AsText(first)); is_unpacked && !inner.empty()) {
    return Packed(shown, fmt::format("{}, and then with gzip", inner),
                  fmt::format("test ! -e unpacked && gzip -dc {} > unpacked", ShellWord(shown)));
  }
  return options;
}

std::unexpected<Error> IsDataDirectory(std::string_view shown) {
  const Steps steps = {
      PlanFromStep("get the steps that move it into place", Unpacking().plan, std::string(shown))};
  return WithSteps(
      Fail(ErrorKind::kUsage, "data-directory",
           fmt::format("restore from {}: this is not a snapshot but a whole data directory, "
                       "which can be recovered without a restore",
                       shown),
           InOneLine(steps)),
      steps);
}

Status RefuseDataDirectory(const FileView& files, const std::string& path, std::string_view shown) {
  for (const std::string_view backend : {"member/snap/db", "snap/db"}) {
    ASSIGN_OR_RETURN(const bool there, Exists(files, JoinPath(path, backend)));
    if (!there) continue;
    const bool is_member = backend == "snap/db";
    ASSIGN_OR_RETURN(const auto beside, files.List(path));
    const bool has_snapshot = std::ranges::any_of(beside, [](const DirectoryEntry& entry) {
      return entry.type == FileType::kRegular && entry.name.ends_with(".db");
    });
    if (has_snapshot && !is_member) return {};
    return IsDataDirectory(shown);
  }
  return {};
}

}  // namespace rescue::backup
