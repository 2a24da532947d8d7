#include "rescue/etcd/backup/archive.h"

#include <charconv>

namespace rescue::backup {
namespace {

constexpr std::size_t kTarBlock = 512;
constexpr std::size_t kFirstBytes = 2 * kTarBlock;
constexpr std::size_t kMostEntries = 10'000;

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

// A name of a file within a data directory.
bool IsOfMember(std::string_view name) { return name.ends_with("member/snap/db"); }

std::unexpected<Error> Nothing(std::string_view shown) {
  return Fail(ErrorKind::kUsage, "no-backup",
              fmt::format("restore from {}: the archive contains no etcd snapshot", shown),
              "specify a file created by etcdctl snapshot save or by the cluster's backup job");
}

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

Result<Bytes> ZipDirectory(const ReadableFile& file) {
  constexpr std::uint64_t kMostComment = 64 * kKiB;
  const std::uint64_t tail = std::min(file.size(), kMostComment + sizeof(ZipEnd));
  ASSIGN_OR_RETURN(const Bytes end, ReadExactly(file, file.size() - tail, tail));
  for (std::size_t at = end.size(); at-- > 0;) {
    const auto found = ByteReader(ByteView(end).subspan(at)).Read<ZipEnd>();
    if (!found || found->signature != kZipEnd) continue;
    if (found->size > kMiB || std::uint64_t{found->offset} + found->size > file.size()) break;
    return ReadExactly(file, found->offset, found->size);
  }
  return Bytes();
}

Result<OpenOptions> FindInZip(const ReadableFile& file, const std::string& name,
                              std::string_view shown) {
  const std::string unpack = fmt::format("unzip {}", ShellWord(shown));
  ASSIGN_OR_RETURN(const Bytes directory, ZipDirectory(file));
  ByteReader reader(directory);
  while (const auto entry = reader.Read<ZipEntry>()) {
    const ZipFile& packed = entry->file;
    const auto called = reader.Take(packed.name);
    if (entry->signature != kZipEntry || !called) break;
    (void)reader.Take(std::size_t{packed.extra} + entry->comment);
    constexpr std::uint32_t kInExtra = ~std::uint32_t{0};  // larger than 4 GiB
    const bool is_encrypted = (packed.flags & 1) != 0;
    if (is_encrypted || packed.size == kInExtra || entry->offset == kInExtra) {
      return Packed(shown, is_encrypted ? "zip and a password" : "the ZIP64 format", unpack);
    }
    ASSIGN_OR_RETURN(const Bytes local, ReadExactly(file, entry->offset, sizeof(ZipLocal)));
    const ZipFile header = ByteReader(local).Read<ZipLocal>()->file;
    OpenOptions options{Compression::kNone, packed.plain, name};
    options.stored = {std::uint64_t{entry->offset} + sizeof(ZipLocal) + header.name + header.extra,
                      packed.size};
    constexpr std::uint16_t kDeflated = 8;
    if (packed.method == kDeflated) {
      options.compression = Compression::kDeflate;
    } else if (packed.method != 0) {
      continue;
    }
    if (packed.size == 0) continue;
    const auto first = OpenObject(file, options)->ReadUpTo(kFirstBytes);
    if (!first || !StartsAsBackend(*first)) continue;
    if (IsOfMember(AsText(*called))) {
      return IsDataDirectory(
          shown, AsCommand(unpack) +
                     "; then run `etcd-rescue plan` on the directory that contains member/");
    }
    return options;
  }
  return Nothing(shown);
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

Result<OpenOptions> FindInTar(const ReadableFile& file, OpenOptions options,
                              std::string_view shown) {
  OpenOptions whole = options;
  whole.limit = ~std::uint64_t{0};
  const auto source = OpenObject(file, whole);
  std::uint64_t at = 0;
  const auto read = [&](std::uint64_t count) -> Result<Bytes> {
    ASSIGN_OR_RETURN(Bytes bytes, source->ReadUpTo(count));
    at += bytes.size();
    return bytes;
  };
  for (std::size_t entries = 0; entries < kMostEntries; ++entries) {
    ASSIGN_OR_RETURN(const Bytes header, read(kTarBlock));
    if (!StartsAsTar(header)) break;
    const std::string_view text = AsText(header);
    const std::string name(text.substr(0, std::min<std::size_t>(text.find('\0'), 100)));
    constexpr std::size_t kSizeAt = 124;
    constexpr std::size_t kTypeAt = 156;
    const std::uint64_t size = TarNumber(text.substr(kSizeAt, 12));
    const bool is_file = text[kTypeAt] == '0' || text[kTypeAt] == '\0';
    const std::uint64_t begin = at;
    ASSIGN_OR_RETURN(const Bytes first, read(std::min<std::uint64_t>(size, kFirstBytes)));
    if (is_file && StartsAsBackend(first)) {
      if (IsOfMember(name)) {
        return IsDataDirectory(shown, Offer("{}; then run: etcd-rescue plan {}",
                                            AsCommand("tar -xf " + ShellWord(shown)),
                                            ShellWord(ParentPath(ParentPath(ParentPath(name))))));
      }
      options.plain = {begin, size};
      options.limit = size;
      return options;
    }
    const std::uint64_t end = begin + (size + kTarBlock - 1) / kTarBlock * kTarBlock;
    while (at < end) {
      ASSIGN_OR_RETURN(const Bytes skipped, read(std::min<std::uint64_t>(end - at, kMiB)));
      if (skipped.empty()) return Nothing(shown);
    }
  }
  return Nothing(shown);
}

}  // namespace

bool StartsAsBackend(ByteView first_bytes) {
  // A page's header, then the meta page's magic number (../bolt/FORMAT.md).
  constexpr std::size_t kMagicAt = 16;
  return first_bytes.size() >= kMagicAt + 4 &&
         AsText(first_bytes).substr(kMagicAt, 4) == "\xED\xDA\x0C\xED";
}

Result<OpenOptions> FindSnapshot(const ReadableFile& file, const std::string& name,
                                 std::string_view shown) {
  OpenOptions options{Compression::kNone, file.size(), name};
  ASSIGN_OR_RETURN(Bytes first, OpenObject(file, options)->ReadUpTo(kFirstBytes));
  if (StartsAsBackend(first)) return options;
  std::string_view start = AsText(first);
  if (start.starts_with("PK\x03\x04")) return FindInZip(file, name, shown);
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
  options.compression = start.starts_with("\x1F\x8B") ? Compression::kGzip : CompressionOf(name);
  if (options.compression != Compression::kNone) {
    OpenOptions beginning = options;
    beginning.limit = kFirstBytes + 1;
    const auto plain = OpenObject(file, beginning)->ReadUpTo(kFirstBytes);
    if (plain) first = *plain;
  }
  if (StartsAsTar(first)) return FindInTar(file, options, shown);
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
