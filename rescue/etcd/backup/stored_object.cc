#include "rescue/etcd/backup/stored_object.h"

#include <zlib.h>

#include "rescue/etcd/backup/archive.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kFinal = ".final";
constexpr std::array<std::pair<std::string_view, Compression>, 3> kEndings = {
    {{".gz", Compression::kGzip}, {".zlib", Compression::kZlib}, {".Z", Compression::kLzw}}};

// Takes `ending` off; false when it is not there.
bool TakeEnding(std::string_view& name, std::string_view ending) {
  if (!name.ends_with(ending)) return false;
  name.remove_suffix(ending.size());
  return true;
}

Compression TakeCompression(std::string_view& name) {
  for (const auto& [ending, compression] : kEndings) {
    if (TakeEnding(name, ending)) return compression;
  }
  return Compression::kNone;
}

// Decimal digits only, not above Go's int64.
std::optional<std::uint64_t> ParseNumber(std::string_view digits) {
  const auto number = ParseInteger(digits);
  return number && std::in_range<std::int64_t>(*number) ? number : std::nullopt;
}

// The piece before the next '-', which is taken off with it.
std::string_view TakePiece(std::string_view& text) {
  const std::size_t end = text.find('-');
  const std::string_view piece = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  return piece;
}

// Objects as streams of plain bytes.

constexpr std::size_t kInputPiece = 64 * kKiB;
constexpr int kLargestWindow = 15;
constexpr int kGzipWindowBits = kLargestWindow + 16;

// What a decoder makes of one piece of input.
enum class Step { kMore, kEnd, kCorrupt };

class Decoder {
 public:
  virtual ~Decoder() = default;
  // Shortens both by what was used.
  virtual Step Decode(ByteView& input, std::span<std::byte>& output) = 0;
  // One that goes on from the same place.
  virtual std::unique_ptr<Decoder> Clone() const = 0;
};

// LZW as Go's compress/lzw writes it with LSB order and 8-bit
// literals, what etcd-backup-restore's ".Z" is (pkg/compressor, compressor.go). It is not the
// format of compress(1) and libarchive, which has a header and counts its widths differently.
//
// Codes are packed from the lowest bit up and 9 to 12 bits wide. 0..255 stand for themselves, 256
// clears the table, 257 ends the data; every other code is an earlier code and one byte more. A
// full table (4096 codes) stays as it is until it is cleared. Go 1.21 compress/lzw/reader.go.
class Lzw final : public Decoder {
 public:
  Step Decode(ByteView& input, std::span<std::byte>& output) override {
    while (state_ == Step::kMore) {
      if (pending_ < kCodes) {
        const std::size_t count = std::min(kCodes - pending_, output.size());
        if (count == 0) return state_;
        std::memcpy(output.data(), expansion_.data() + pending_, count);
        output = output.subspan(count);
        pending_ += count;
        continue;
      }
      while (bit_count_ < width_ && !input.empty()) {
        bits_ |= std::to_integer<std::uint32_t>(input.front()) << bit_count_;
        bit_count_ += 8;
        input = input.subspan(1);
      }
      if (bit_count_ < width_) return state_;
      const std::uint32_t code = bits_ & ((std::uint32_t{1} << width_) - 1);
      bits_ >>= width_;
      bit_count_ -= width_;
      if (code == kClear) {
        Clear();
      } else if (code == kEnd) {
        state_ = Step::kEnd;
      } else if (!Take(code)) {
        state_ = Step::kCorrupt;
      }
    }
    return state_;
  }

  std::unique_ptr<Decoder> Clone() const override { return std::make_unique<Lzw>(*this); }

 private:
  static constexpr std::uint32_t kClear = 256;
  static constexpr std::uint32_t kEnd = 257;
  static constexpr unsigned kMinWidth = 9;
  static constexpr unsigned kMaxWidth = 12;
  static constexpr std::size_t kCodes = std::size_t{1} << kMaxWidth;
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};

  void Clear() {
    width_ = kMinWidth;
    highest_ = kEnd;
    last_ = kNone;
  }

  // False for a code that cannot be there. What it stands for is then in pending_.
  bool Take(std::uint32_t code) {
    if (code > highest_) return false;
    // The code that is being defined right now: the last expansion and its own first byte again.
    const bool is_next = code == highest_ && last_ != kNone;
    Expand(is_next ? last_ : code, is_next);
    if (last_ != kNone) {
      prefix_[highest_] = static_cast<std::uint16_t>(last_);
      suffix_[highest_] = expansion_[pending_];
    }
    last_ = code;
    if (highest_ + 1 < (std::uint32_t{1} << width_)) {
      ++highest_;
    } else if (width_ == kMaxWidth) {
      last_ = kNone;
    } else {
      ++highest_;
      ++width_;
    }
    return true;
  }

  void Expand(std::uint32_t code, bool and_its_first) {
    // Back to front. A code is always larger than its prefix, so this ends, and after at most as many
    // steps as there are codes.
    pending_ = and_its_first ? kCodes - 1 : kCodes;
    while (code >= kClear) {
      expansion_[--pending_] = suffix_[code];
      code = prefix_[code];
    }
    expansion_[--pending_] = static_cast<std::uint8_t>(code);
    if (and_its_first) expansion_[kCodes - 1] = static_cast<std::uint8_t>(code);
  }

  Step state_ = Step::kMore;
  std::uint32_t bits_ = 0;
  unsigned bit_count_ = 0;
  unsigned width_ = kMinWidth;
  std::uint32_t highest_ = kEnd;  // the code that the next one will define
  std::uint32_t last_ = kNone;    // the code before, while the table grows
  std::array<std::uint16_t, kCodes> prefix_{};
  std::array<std::uint8_t, kCodes> suffix_{};
  // The expansion of a code, at the end of the array; what is not given out yet starts at pending_.
  std::array<std::uint8_t, kCodes> expansion_{};
  std::size_t pending_ = kCodes;
};

// libarchive reads no zlib stream, cannot seek, and does not verify gzip's CRC-32.
class Inflate final : public Decoder {
 public:
  // zlib's own numbers: the largest window, with 16 more for the header of gzip.
  explicit Inflate(int window) { ready_ = inflateInit2(&stream_, window) == Z_OK; }
  Inflate(const Inflate&) = delete;
  Inflate& operator=(const Inflate&) = delete;
  ~Inflate() override {
    if (ready_) inflateEnd(&stream_);
  }

  Step Decode(ByteView& input, std::span<std::byte>& output) override {
    if (!ready_) return Step::kCorrupt;
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): zlib does not write there
    stream_.next_in = const_cast<Bytef*>(reinterpret_cast<const Bytef*>(input.data()));
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(output.data());
    stream_.avail_out = static_cast<uInt>(std::min<std::size_t>(output.size(), kGiB));
    const uInt offered = stream_.avail_out;
    const int result = inflate(&stream_, Z_NO_FLUSH);
    input = input.last(stream_.avail_in);
    output = output.subspan(offered - stream_.avail_out);
    if (result == Z_STREAM_END) return Step::kEnd;
    // Z_BUF_ERROR: no input or no room, nothing wrong.
    return result == Z_OK || result == Z_BUF_ERROR ? Step::kMore : Step::kCorrupt;
  }

  std::unique_ptr<Decoder> Clone() const override {
    auto copy = std::unique_ptr<Inflate>(new Inflate);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): zlib's signature; it only reads
    copy->ready_ = ready_ && inflateCopy(&copy->stream_, const_cast<z_stream*>(&stream_)) == Z_OK;
    return copy;
  }

 private:
  Inflate() = default;

  z_stream stream_{};
  bool ready_ = false;
};

// An object that is stored as it is.
class Plain final : public ByteSource {
 public:
  Plain(const ReadableFile& file, OpenOptions options)
      : file_(&file), options_(std::move(options)), end_(file.size()) {}

  Result<std::size_t> Read(std::span<std::byte> into) override {
    if (end_ > options_.limit) return Fail(TooLarge(options_.name, options_.limit));
    std::size_t done = 0;
    while (done < into.size() && position_ < end_) {
      const auto want = std::min<std::uint64_t>(into.size() - done, end_ - position_);
      ASSIGN_OR_RETURN(const std::size_t count, file_->ReadAt(position_, into.subspan(done, want)));
      if (count == 0) {
        return Fail(Broken("object-truncated", options_.name,
                           "the file was truncated while it was being read"));
      }
      done += count;
      position_ += count;
    }
    return done;
  }
  std::uint64_t stored_position() const override { return position_; }
  std::unique_ptr<ByteSource> Clone() const override { return std::make_unique<Plain>(*this); }

 private:
  const ReadableFile* file_;
  OpenOptions options_;
  std::uint64_t position_ = 0;
  std::uint64_t end_;
};

class Decoded final : public ByteSource {
 public:
  Decoded(const ReadableFile& file, OpenOptions options, std::unique_ptr<Decoder> decoder)
      : file_(&file),
        options_(std::move(options)),
        decoder_(std::move(decoder)),
        end_(file.size()) {}

  Result<std::size_t> Read(std::span<std::byte> into) override {
    if (error_) return Fail(*error_);
    const std::size_t wanted = into.size();
    while (!into.empty() && !ended_) {
      if (Status step = produced_ < options_.limit ? Decode(into) : ExpectEnd(); !step) {
        error_ = std::move(step).error();
        return Fail(*error_);
      }
    }
    return wanted - into.size();
  }

  std::uint64_t stored_position() const override { return next_ - input_.size(); }

  std::unique_ptr<ByteSource> Clone() const override {
    auto copy = std::make_unique<Decoded>(*file_, options_, decoder_->Clone());
    copy->next_ = stored_position();  // the piece of input is read again, when it is needed
    copy->produced_ = produced_;
    copy->ended_ = ended_;
    copy->error_ = error_;
    return copy;
  }

 private:
  // One step: some output, some input, or the end.
  Status Decode(std::span<std::byte>& into) {
    if (input_.empty()) RETURN_IF_ERROR(Refill());
    const std::uint64_t room = std::min<std::uint64_t>(into.size(), options_.limit - produced_);
    std::span<std::byte> output = into.first(static_cast<std::size_t>(room));
    const std::size_t had_input = input_.size();
    const Step step = decoder_->Decode(input_, output);
    const std::size_t got = static_cast<std::size_t>(room) - output.size();
    produced_ += got;
    into = into.subspan(got);
    if (step == Step::kEnd) return EndMember();
    if (step == Step::kCorrupt) {
      return Fail(Broken("object-corrupt", options_.name,
                         fmt::format("invalid {} data near byte {}", Name(options_.compression),
                                     stored_position())));
    }
    if (got == 0 && had_input == input_.size() && input_.empty()) {
      return Fail(
          Broken("object-truncated", options_.name,
                 fmt::format("the {} data is truncated after {}", Name(options_.compression),
                             Plural(stored_position(), "# byte", "# bytes"))));
    }
    return {};
  }

  // As much as is allowed was given: only the end may follow.
  Status ExpectEnd() {
    std::byte one_more{};
    std::span<std::byte> output(&one_more, 1);
    const std::uint64_t limit = std::exchange(options_.limit, options_.limit + 1);
    Status step = Decode(output);
    options_.limit = limit;
    if (step && output.empty()) return Fail(TooLarge(options_.name, limit));
    return step;
  }

  // A gzip file may have several members, as bgzip and `cat` write it (RFC 1952, 2.2). It may also
  // end with zeros, with which bsdtar and tape drives fill their last block.
  Status EndMember() {
    const std::uint64_t rest = end_ - stored_position();
    if (input_.empty() && rest > 0) RETURN_IF_ERROR(Refill());
    const bool is_gzip = options_.compression == Compression::kGzip;
    if (is_gzip && AsText(input_).starts_with('\x1F')) {
      decoder_ = std::make_unique<Inflate>(kGzipWindowBits);
      return {};
    }
    while (is_gzip && !input_.empty() && IsZero(input_)) RETURN_IF_ERROR(Refill());
    ended_ = stored_position() == end_;
    if (ended_) return {};
    return Fail(Broken("object-trailing-bytes", options_.name,
                       fmt::format("the file has {} after the end of the {} data",
                                   Plural(rest, "# unexpected byte", "# unexpected bytes"),
                                   Name(options_.compression))));
  }

  // Leaves input_ empty at the end of the file.
  Status Refill() {
    buffer_.resize(std::min<std::uint64_t>(kInputPiece, end_ - next_));
    ASSIGN_OR_RETURN(const std::size_t count, file_->ReadAt(next_, buffer_));
    next_ += count;
    input_ = ByteView(buffer_).first(count);
    return {};
  }

  const ReadableFile* file_;
  OpenOptions options_;
  std::unique_ptr<Decoder> decoder_;
  Bytes buffer_;
  ByteView input_;          // the unused end of buffer_
  std::uint64_t next_ = 0;  // in the file: what comes after buffer_
  std::uint64_t end_;
  std::uint64_t produced_ = 0;
  bool ended_ = false;
  std::optional<Error> error_;
};

}  // namespace

Error Broken(std::string_view code, const std::string& name, const std::string& reason) {
  return {
      ErrorKind::kDataDamaged, code, fmt::format("read {}: {}", name, reason),
      Offer("download the file again[, or restore to an earlier revision with <--to-revision>]")};
}

Error TooLarge(const std::string& name, std::uint64_t limit) {
  return {ErrorKind::kRefused, "object-too-large",
          fmt::format("read {}: the content exceeds the size limit of {}", name, FormatSize(limit)),
          "check where the file came from; it is too large to be a valid backup"};
}

std::string_view Name(ObjectKind kind) { return kind == ObjectKind::kFull ? "full" : "delta"; }

std::string_view Name(Compression compression) {
  return WordFor(compression, {"none", "gzip", "zlib", "lzw", "zip", "xz", "zstd", "bzip2", "lz4"});
}

std::optional<ObjectName> ParseObjectName(std::string_view file_name) {
  ObjectName name;
  name.final = TakeEnding(file_name, kFinal);
  name.compression = TakeCompression(file_name);
  const std::string_view kind = TakePiece(file_name);
  if (kind != "Full" && kind != "Incr") return std::nullopt;
  name.kind = kind == "Full" ? ObjectKind::kFull : ObjectKind::kDelta;
  const auto start = ParseNumber(TakePiece(file_name));
  const auto last = ParseNumber(TakePiece(file_name));
  const auto created = ParseNumber(file_name);
  if (!start || !last || !created || *start > *last) return std::nullopt;
  if (name.kind == ObjectKind::kDelta && *start == 0) return std::nullopt;
  name.start = *start;
  name.last = *last;
  name.created = static_cast<std::int64_t>(*created);
  return name;
}

std::optional<ObjectName> FindObjectName(std::string_view file_name) {
  if (auto name = ParseObjectName(file_name)) return name;
  const std::size_t start = std::min(file_name.find("Full-"), file_name.find("Incr-"));
  if (start == std::string_view::npos) return std::nullopt;
  const std::string_view from = file_name.substr(start);
  const std::size_t end = from.find_first_not_of("0123456789-", 5);
  auto name = ParseObjectName(from.substr(0, end));
  if (!name || IsTemporaryName(from)) return std::nullopt;
  for (const auto& [ending, compression] : kEndings) {
    if (from.find(ending) != std::string_view::npos) name->compression = compression;
  }
  return name;
}

bool IsTemporaryName(std::string_view file_name) {
  return std::ranges::any_of(
      std::initializer_list<std::string_view>{".tmp", ".part", ".crdownload", ".download"},
      [&](std::string_view ending) { return file_name.ends_with(ending); });
}

std::string WithoutDigits(std::string path) {
  std::erase_if(path, [](char c) { return c >= '0' && c <= '9'; });
  return path;
}

Compression CompressionOf(std::string_view file_name) {
  TakeEnding(file_name, kFinal);
  return TakeCompression(file_name);
}

Result<Bytes> ByteSource::ReadUpTo(std::size_t count) {
  Bytes bytes(count);
  ASSIGN_OR_RETURN(const std::size_t got, Read(bytes));
  bytes.resize(got);
  return bytes;
}

Status ByteSource::SkipRest() {
  for (Bytes buffer(kInputPiece);;) {
    ASSIGN_OR_RETURN(const std::size_t count, Read(buffer));
    if (count == 0) return {};
  }
}

std::unique_ptr<ByteSource> OpenObject(const ReadableFile& file, OpenOptions options) {
  if (options.is_bare()) return std::make_unique<Plain>(file, std::move(options));
  if (!IsSeekable(options.compression)) return OpenWithLibarchive(file, std::move(options));
  std::unique_ptr<Decoder> decoder;
  if (options.compression == Compression::kLzw) {
    decoder = std::make_unique<Lzw>();
  } else {
    const bool is_gzip = options.compression == Compression::kGzip;
    decoder = std::make_unique<Inflate>(is_gzip ? kGzipWindowBits : kLargestWindow);
  }
  return std::make_unique<Decoded>(file, std::move(options), std::move(decoder));
}

}  // namespace rescue::backup
