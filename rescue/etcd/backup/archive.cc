#include "rescue/etcd/backup/archive.h"

#include <charconv>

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
    {"Salted__", "openssl enc", "openssl enc -d -aes-256-cbc -pbkdf2 -in {} -out snapshot.db"},
    {"age-encryption.org", "age", "age -d -i KEYFILE -o snapshot.db {}"},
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

std::unexpected<Error> IsDataDirectory(std::string_view shown, const Prose& how) {
  return Fail(ErrorKind::kUsage, "data-directory",
              fmt::format("restore from {}: this is not a snapshot but a whole data directory, "
                          "which can be recovered without a restore",
                          shown),
              how);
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
  ArchiveEntries(std::string_view shown, bool is_zip)
      : shown_(shown),
        unpack_((is_zip ? "unzip " : "tar -xf ") + ShellWord(shown)),
        directory_option_(is_zip ? "-d" : "-C") {}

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

  std::unexpected<Error> AskToUnpack(std::string_view reason) const {
    return Fail(ErrorKind::kUsage, "packed", fmt::format("restore from {}: {}", shown_, reason),
                "unpack the archive, then restore from the new directory: " +
                    AsCommand(fmt::format("mkdir -m 700 unpacked && {} {} unpacked", unpack_,
                                          directory_option_)));
  }

  Result<OpenOptions> OnlySnapshot() const {
    constexpr std::size_t kMaxNames = 10;
    if (!has_snapshot()) return RefuseWithoutSnapshot();
    const std::string& first = snapshots_.front();
    if (first.ends_with("member/snap/db")) {
      const std::string directory = ParentPath(ParentPath(ParentPath(first)));
      return IsDataDirectory(shown_, Offer("{}; then run: etcd-rescue plan {}", AsCommand(unpack_),
                                           ShellWord(directory.empty() ? "." : directory)));
    }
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
  std::string unpack_;
  std::string_view directory_option_;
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

Result<Bytes> ZipDirectory(const ReadableFile& file, const ArchiveEntries& entries) {
  constexpr std::uint64_t kMostComment = 64 * kKiB;
  const std::uint64_t tail = std::min(file.size(), kMostComment + sizeof(ZipEnd));
  ASSIGN_OR_RETURN(const Bytes end, ReadExactly(file, file.size() - tail, tail));
  for (std::size_t at = end.size(); at-- > 0;) {
    const auto found = ByteReader(ByteView(end).subspan(at)).Read<ZipEnd>();
    if (!found || found->signature != kZipEnd) continue;
    if (found->offset == kInExtra) return entries.AskToUnpack(kIsZip64);
    if (found->size > kMiB) return entries.AskToUnpack("the archive has too many entries");
    if (std::uint64_t{found->offset} + found->size > file.size()) break;
    return ReadExactly(file, found->offset, found->size);
  }
  Error error = entries.AskToUnpack("the zip archive is truncated or corrupt").error();
  error.code = "no-backup";
  error.hint = "download the file again, or use another backup";
  return Fail(std::move(error));
}

Result<OpenOptions> FindInZip(const ReadableFile& file, const std::string& name,
                              std::string_view shown) {
  ArchiveEntries entries(shown, /*is_zip=*/true);
  ASSIGN_OR_RETURN(const Bytes directory, ZipDirectory(file, entries));
  ByteReader reader(directory);
  while (const auto entry = reader.Read<ZipEntry>()) {
    const ZipFile& packed = entry->file;
    const auto called = reader.Take(packed.name);
    if (entry->signature != kZipEntry || !called) break;
    (void)reader.Take(std::size_t{packed.extra} + entry->comment);
    if ((packed.flags & 1) != 0) return entries.AskToUnpack("the archive has a password");
    if (packed.size == kInExtra || packed.plain == kInExtra || entry->offset == kInExtra)
      return entries.AskToUnpack(kIsZip64);
    ASSIGN_OR_RETURN(const Bytes local, ReadExactly(file, entry->offset, sizeof(ZipLocal)));
    const ZipFile header = ByteReader(local).Read<ZipLocal>()->file;
    OpenOptions options{Compression::kNone, packed.plain, name};
    options.stored = {std::uint64_t{entry->offset} + sizeof(ZipLocal) + header.name + header.extra,
                      packed.size};
    constexpr std::uint16_t kDeflated = 8;
    if (packed.method == kDeflated) {
      options.compression = Compression::kDeflate;
    } else if (packed.method != 0) {
      entries.AddOpaque(AsText(*called), "is compressed with a method other than deflate");
      continue;
    }
    if (packed.size == 0) continue;
    const auto first = OpenObject(file, options)->ReadUpTo(kFirstBytes);
    if (first) {
      entries.Add(AsText(*called), *first, options);
    } else {
      entries.AddOpaque(AsText(*called), "is corrupt");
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

Result<OpenOptions> FindInTar(const ReadableFile& file, OpenOptions options, std::string_view shown,
                              ArchiveSearch search) {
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
  ArchiveEntries entries(shown, /*is_zip=*/false);
  std::uint64_t at = 0;
  for (std::size_t count = 0; count < kMostEntries; ++count) {
    ASSIGN_OR_RETURN(const Bytes header, read(at, kTarBlock));
    if (!StartsAsTar(header)) return entries.OnlySnapshot();
    const std::string_view text = AsText(header);
    const std::string name(text.substr(0, std::min<std::size_t>(text.find('\0'), 100)));
    constexpr std::size_t kSizeAt = 124;
    constexpr std::size_t kTypeAt = 156;
    const std::uint64_t size = TarNumber(text.substr(kSizeAt, 12));
    if (text[kTypeAt] == 'S' || name.contains("GNUSparseFile"))
      return entries.AskToUnpack(Printable(name, 200) + " is stored as a sparse file");
    at += kTarBlock;
    if (text[kTypeAt] == '0' || text[kTypeAt] == '\0') {
      ASSIGN_OR_RETURN(const Bytes first, read(at, std::min<std::uint64_t>(size, kFirstBytes)));
      options.plain = {at, size};
      options.limit = size;
      entries.Add(name, first, options);
    }
    if (search == ArchiveSearch::kFirstSnapshot && entries.has_snapshot())
      return entries.OnlySnapshot();
    at += (size + kTarBlock - 1) / kTarBlock * kTarBlock;
  }
  return entries.AskToUnpack("the archive has too many entries");
}

}  // namespace

bool StartsAsBackend(ByteView first_bytes) {
  // A page's header, then the meta page's magic number (../bolt/FORMAT.md).
  constexpr std::size_t kMagicAt = 16;
  return first_bytes.size() >= kMagicAt + 4 &&
         AsText(first_bytes).substr(kMagicAt, 4) == "\xED\xDA\x0C\xED";
}

Result<OpenOptions> FindSnapshot(const ReadableFile& file, const std::string& name,
                                 std::string_view shown, ArchiveSearch search) {
  OpenOptions options{Compression::kNone, file.size(), name};
  ASSIGN_OR_RETURN(Bytes first, OpenObject(file, options)->ReadUpTo(kFirstBytes));
  if (StartsAsBackend(first)) return options;
  std::string_view start = AsText(first);
  if (start.starts_with(kZipMagic)) return FindInZip(file, name, shown);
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
  if (StartsAsTar(first)) return FindInTar(file, options, shown, search);
  if (const auto inner = PackerOf(AsText(first)); is_unpacked && !inner.empty()) {
    return Packed(shown, fmt::format("{}, and then with gzip", inner),
                  fmt::format("gzip -dc {} > unpacked", ShellWord(shown)));
  }
  return options;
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
    const std::string word = ShellWord(shown);
    return IsDataDirectory(shown, Offer("{}[; or, to restore without the writes that exist only in "
                                        "the WAL, use <--from> {}/{}]",
                                        is_member ? "run `etcd-rescue plan` on the parent directory"
                                                  : "run " + AsCommand("etcd-rescue plan " + word),
                                        word, backend));
  }
  return {};
}

}  // namespace rescue::backup
