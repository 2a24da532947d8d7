#include "rescue/etcd/backup/archive.h"

#include <archive.h>
#include <archive_entry.h>

#include <clocale>

#include "rescue/common/base/compression.h"

namespace rescue::backup {
namespace {

constexpr std::size_t kFirstBytes = 1024;
constexpr std::size_t kArchiveBuffer = 256 * kKiB;
constexpr std::size_t kMaxArchiveEntries = 1'000'000;
constexpr std::uint64_t kMaxArchiveSize = 1024 * kGiB;

// What another program has to decrypt or unpack.
struct Packer {
  std::string_view start;
  std::string_view name;
  std::string_view command;  // {} is the file
};
constexpr std::string_view kGnuPg = "GnuPG";
constexpr std::string_view kDecrypt = "gpg -o snapshot.db -d {}";
constexpr Packer kPackers[] = {
    {k7zSignature, "7z", "7z x {}"},
    {"Salted__", "openssl enc",
     "test ! -e snapshot.db && openssl enc -d -aes-256-cbc -pbkdf2 -in {} -out snapshot.db"},
    {"age-encryption.org", "age", "test ! -e snapshot.db && age -d -i KEYFILE -o snapshot.db {}"},
    // Its first bytes tell of a passphrase, or of an RSA or elliptic key.
    {"-----BEGIN PGP", kGnuPg, kDecrypt},
    {"\x8C\x0D", kGnuPg, kDecrypt},
    {"\x85\x01", kGnuPg, kDecrypt},
    {"\x85\x02", kGnuPg, kDecrypt},
    {"\x84\x5E", kGnuPg, kDecrypt}};

std::unexpected<Error> Packed(std::string_view shown, std::string_view reason,
                              const Prose& command = {}) {
  return Fail(ErrorKind::kUsage, "packed", fmt::format("restore from {}: {}", shown, reason),
              "unpack the file, then restore from the result" + command);
}

// The oldest tar format has no signature, but every header has an octal checksum.
bool StartsAsTar(std::string_view start) {
  constexpr std::size_t kHeaderSize = 512;
  return start.size() >= kHeaderSize &&
         (start.substr(257, 5) == "ustar" ||
          (start.find_first_not_of("01234567", 148) == 154 && start[154] == '\0'));
}

Compression CompressionBySignature(std::string_view start) {
  // Unlike the other signatures, these letters can begin the first name in a tar file.
  if (start.starts_with("BZh") && StartsAsTar(start)) return Compression::kNone;
  const Compressor* const compressor = FindCompressor(start);
  using enum Compression;
  for (const Compression compression : {kGzip, kXz, kZstd, kBzip2, kLz4}) {
    if (compressor != nullptr && compressor->name == Name(compression)) return compression;
  }
  return kNone;
}

// Some Windows programs separate names with backslashes.
std::string CleanEntryPath(std::string name) {
  std::ranges::replace(name, '\\', '/');
  return CleanPath("/" + name);
}

// Reads the current entry of an archive, or the content of a compressed file.
class ArchiveReader final : public ByteSource {
 public:
  // Reads from `stream` if there is one. Otherwise it can also seek in `file`.
  ArchiveReader(const ReadableFile& file, std::unique_ptr<ByteSource> stream, OpenOptions options)
      : file_(file), stream_(std::move(stream)), options_(std::move(options)) {}

  Status OpenArchive() {
    archive_read_support_format_tar(get());
    // Read as a stream, a zip file would not show that its end is missing.
    (stream_ ? archive_read_support_format_zip : archive_read_support_format_zip_seekable)(get());
    // Otherwise a second archive in the same file would be ignored.
    archive_read_set_format_option(get(), "tar", "read_concatenated_archives", "1");
    if (!stream_) archive_read_set_seek_callback(get(), OnSeek);
    return Open();
  }

  // Returns null at the end.
  Result<archive_entry*> NextEntry() {
    // libarchive converts a zip file's names to the locale's encoding when they are first needed,
    // and drops those that do not fit.
    static const locale_t kUtf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    const locale_t former = uselocale(kUtf8);
    archive_entry* entry = nullptr;
    const int result = archive_read_next_header(get(), &entry);
    const bool has_header = result == ARCHIVE_OK || result == ARCHIVE_WARN;
    const bool lacks_name = has_header && archive_entry_pathname(entry) == nullptr;
    uselocale(former);
    if (result == ARCHIVE_EOF && LacksEndMarker()) {
      return Fail(Broken("object-truncated", options_.name,
                         "the tar archive is truncated (it has no end marker)"));
    }
    if (result == ARCHIVE_EOF) return nullptr;
    if (lacks_name && kUtf8 == nullptr)
      return Packed(options_.name, "a name in it is not ASCII, and the locale C.UTF-8 is missing");
    // A tar file only gets warnings about names and attributes.
    if (!has_header || lacks_name || (result == ARCHIVE_WARN && is_zip())) return Fail(LastError());
    missing_ = is_zip() ? 0 : static_cast<std::uint64_t>(archive_entry_size(entry));
    return entry;
  }

  Result<std::size_t> Read(std::span<std::byte> into) override {
    if (!is_open_) RETURN_IF_ERROR(OpenCompressed());
    std::size_t done = 0;
    while (done < into.size()) {
      const la_ssize_t count = archive_read_data(get(), into.data() + done, into.size() - done);
      if (count < 0) return Fail(LastError());
      if (count == 0) break;
      done += static_cast<std::size_t>(count);
    }
    // A sparse file in a tar archive may end with a hole.
    const std::size_t filled = std::max(done, std::min<std::size_t>(missing_, into.size()));
    std::ranges::fill(into.subspan(done, filled - done), std::byte{});
    missing_ -= std::min<std::uint64_t>(missing_, filled);
    produced_ += filled;
    if (produced_ > options_.limit) return Fail(TooLarge(options_.name, options_.limit));
    return filled;
  }

  std::uint64_t stored_position() const override {
    return stream_ ? stream_->stored_position() : position_;
  }
  bool is_zip() const {
    return (archive_format(get()) & ARCHIVE_FORMAT_BASE_MASK) == ARCHIVE_FORMAT_ZIP;
  }
  // A stream has its checksum at its end, which libarchive does not need.
  Status FinishStream() { return stream_ ? stream_->SkipRest() : Status(); }

 private:
  archive* get() const { return archive_.get(); }

  Status Open() {
    is_open_ = true;
    const int result = archive_read_open(get(), this, nullptr, OnRead, nullptr);
    return result == ARCHIVE_OK ? Status() : Fail(LastError());
  }

  Status OpenCompressed() {
    archive_read_support_format_raw(get());
    for (const auto enable : {archive_read_support_filter_xz, archive_read_support_filter_zstd,
                              archive_read_support_filter_bzip2, archive_read_support_filter_lz4}) {
      // With a warning, libarchive would start another program.
      if (enable(get()) != ARCHIVE_OK) return Packed(options_.name, "libarchive lacks a library");
    }
    RETURN_IF_ERROR(Open());
    if (archive_filter_code(get(), 0) == ARCHIVE_FILTER_NONE) return Fail(LastError());
    RETURN_IF_ERROR(NextEntry());
    return {};
  }

  // libarchive accepts a tar file that is cut between two entries, where a WAL file may be missing.
  bool LacksEndMarker() const {
    return (archive_format(get()) & ARCHIVE_FORMAT_BASE_MASK) == ARCHIVE_FORMAT_TAR &&
           archive_filter_bytes(get(), 0) == archive_read_header_position(get());
  }

  Error LastError() const {
    if (failure_) return *failure_;
    const char* const text = archive_error_string(get());
    const std::string reason = Printable(text != nullptr ? text : "invalid data", 200);
    // libarchive reads no zstd window above 128 MiB, which `zstd --long=28` and higher write.
    if (reason.starts_with("Unsupported") || reason.contains("too much memory"))
      return Packed(options_.name, reason).error();
    return Broken(reason.contains("runcated") ? "object-truncated" : "object-corrupt",
                  options_.name, fmt::format("the file is truncated or corrupt ({})", reason));
  }

  static la_ssize_t OnRead(archive* /*archive*/, void* data, const void** buffer) {
    auto& self = *static_cast<ArchiveReader*>(data);
    const auto into = self.buffer_.bytes();
    const auto count =
        self.stream_ ? self.stream_->Read(into) : self.file_.ReadAt(self.position_, into);
    if (!count) {
      self.failure_ = count.error();
      return ARCHIVE_FATAL;
    }
    self.position_ += *count;
    *buffer = into.data();
    return static_cast<la_ssize_t>(*count);
  }

  static la_int64_t OnSeek(archive* /*archive*/, void* data, la_int64_t offset, int whence) {
    auto& self = *static_cast<ArchiveReader*>(data);
    const std::uint64_t size = self.file_.size();
    const std::uint64_t from = whence == SEEK_END ? size : whence == SEEK_CUR ? self.position_ : 0;
    self.position_ = std::min(from + static_cast<std::uint64_t>(offset), size);
    return static_cast<la_int64_t>(self.position_);
  }

  const ReadableFile& file_;
  std::unique_ptr<ByteSource> stream_;
  OpenOptions options_;
  ReadBuffer buffer_{kArchiveBuffer};
  std::optional<Error> failure_;  // of the input
  std::uint64_t position_ = 0;
  std::uint64_t produced_ = 0;
  std::uint64_t missing_ = 0;  // of the entry's stated size
  bool is_open_ = false;
  std::unique_ptr<archive, int (*)(archive*)> archive_{archive_read_new(), archive_read_free};
};

Error CorruptZip(const std::string& shown) {
  return Broken("object-corrupt", shown, "the zip archive is corrupt");
}

// Zip has no checksum for an entry's type. libarchive would skip the content of a special file.
Result<bool> IsFile(archive_entry* entry, bool is_zip, const std::string& shown) {
  if (archive_entry_is_encrypted(entry) != 0) return Packed(shown, "the archive has a password");
  const auto type = archive_entry_filetype(entry);
  if (!is_zip) return type == AE_IFREG || archive_entry_hardlink(entry) != nullptr;
  if (type == AE_IFREG) return true;
  const char* const target = archive_entry_symlink(entry);
  if (type == AE_IFLNK ? target != nullptr && *target != '\0' : archive_entry_size(entry) == 0)
    return false;
  return Fail(CorruptZip(shown));
}

}  // namespace

bool StartsAsDelta(ByteView first_bytes) {
  return AsText(first_bytes).starts_with("[{\"etcdEvent\"");
}

bool StartsAsBackend(ByteView first_bytes) {
  // A page's header, then the meta page's magic number (../bolt/FORMAT.md).
  constexpr std::size_t kMagicAt = 16;
  return first_bytes.size() >= kMagicAt + 4 &&
         AsText(first_bytes).substr(kMagicAt, 4) == "\xED\xDA\x0C\xED";
}

Result<Packing> FindPacking(const ReadableFile& file, const std::string& name,
                            std::string_view shown) {
  Packing packing;
  ASSIGN_OR_RETURN(packing.start, ReadExactly(file, 0, std::min(file.size(), kFirstBytes)));
  if (AsText(packing.start).starts_with(kZipSignature)) return Packing{Compression::kZip, true, {}};
  // The signature comes first, because lz4 leaves so much unchanged that it can look like its input.
  packing.compression = CompressionBySignature(AsText(packing.start));
  if (!packing.is_packed() && StartsAsBackend(packing.start)) return packing;
  if (!packing.is_packed() && !StartsAsTar(AsText(packing.start)))
    packing.compression = CompressionOf(name);
  bool is_decompressed = false;
  if (packing.compression != Compression::kNone) {
    auto start =
        OpenObject(file, {packing.compression, kMaxArchiveSize, name})->ReadUpTo(kFirstBytes);
    if (!start && IsReadError(start.error())) return Fail(std::move(start).error());
    is_decompressed = start.has_value();
    if (start) packing.start = *std::move(start);
  }
  const std::string_view start = AsText(packing.start);
  packing.is_archive = start.starts_with(kZipSignature) || StartsAsTar(start);
  if (start.starts_with("SQLite format 3")) {
    return Fail(
        ErrorKind::kUsage, "not-etcd",
        fmt::format(
            "restore from {}: this is an SQLite database, so this K3s server did not use etcd",
            shown),
        "stop K3s, copy the file to server/db/state.db, and start K3s again");
  }
  if (is_decompressed && CompressionBySignature(start) != Compression::kNone)
    return Packed(shown, "the file is compressed twice");
  for (const auto& [signature, packer, command] : kPackers) {
    if (!start.starts_with(signature)) continue;
    const std::string reason = fmt::format("the file is compressed or encrypted with {}", packer);
    if (is_decompressed)
      return Packed(shown, fmt::format("{}, and then with {}", reason, Name(packing.compression)));
    return Packed(shown, reason,
                  ": " + AsCommand(fmt::format(fmt::runtime(command), ShellWord(shown))));
  }
  return packing;
}

Status ForEachEntry(const ReadableFile& file, const Packing& packing, const std::string& shown,
                    const std::function<Result<bool>(ArchiveEntry&)>& visit) {
  const OpenOptions options{packing.compression, kMaxArchiveSize, shown};
  const bool is_stream = !options.is_bare() && packing.compression != Compression::kZip;
  ArchiveReader reader(file, is_stream ? OpenObject(file, options) : nullptr, options);
  RETURN_IF_ERROR(reader.OpenArchive());
  std::uint64_t total = 0;
  for (std::size_t count = 0; count <= kMaxArchiveEntries; ++count) {
    ASSIGN_OR_RETURN(archive_entry* const header, reader.NextEntry());
    // The file begins with an entry, but libarchive only reads those in the central directory.
    if (header == nullptr && count == 0 && packing.compression == Compression::kZip)
      return Fail(CorruptZip(shown));
    if (header == nullptr) return reader.FinishStream();
    const auto size = static_cast<std::uint64_t>(archive_entry_size(header));
    if (size > kMaxArchiveSize - total) return Fail(TooLarge(shown, kMaxArchiveSize));
    total += size;
    ASSIGN_OR_RETURN(const bool is_file, IsFile(header, reader.is_zip(), shown));
    const char* const link = archive_entry_hardlink(header);
    if (!is_file) continue;
    ArchiveEntry entry{CleanEntryPath(archive_entry_pathname(header)),
                       link != nullptr ? CleanEntryPath(link) : "",
                       archive_entry_size_is_set(header) != 0 ? std::optional(size) : std::nullopt,
                       archive_entry_mtime(header) * kNsPerSecond, reader};
    ASSIGN_OR_RETURN(const bool goes_on, visit(entry));
    if (!goes_on) return {};
    // Corruption can make a backup look like any other file.
    if (reader.is_zip()) RETURN_IF_ERROR(reader.SkipRest());
  }
  return Fail(
      ErrorKind::kRefused, "store-too-large",
      fmt::format("read {}: the archive has more than {} entries", shown, kMaxArchiveEntries),
      "unpack the backup that you need, and specify that");
}

std::unique_ptr<ByteSource> OpenWithLibarchive(const ReadableFile& file, OpenOptions options) {
  return std::make_unique<ArchiveReader>(file, nullptr, std::move(options));
}

}  // namespace rescue::backup
