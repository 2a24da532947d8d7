#include "rescue/common/base/base.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <charconv>
#include <ctime>
#include <system_error>

#include "rescue/common/base/secret_bytes.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue {
namespace {

// Decodes groups of four letters without padding into three bytes each.
bool DecodeBase64Groups(std::string_view groups, std::span<std::byte> into) {
  if (groups.empty()) return true;
  // OpenSSL takes '=' for a zero anywhere. It also skips white space at both ends, which the size
  // of the result shows.
  if (groups.contains('=') || !std::in_range<int>(groups.size())) return false;
  const int size = ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(into.data()),
                                     reinterpret_cast<const unsigned char*>(groups.data()),
                                     static_cast<int>(groups.size()));
  return std::cmp_equal(size, into.size());
}

}  // namespace

// Here and not in the header: inlined with a view of known size, g++ 12 sees an overflow that is
// not there (-Warray-bounds).
void Append(Bytes& to, ByteView more) { to.insert(to.end(), more.begin(), more.end()); }

std::string ToHex(ByteView bytes) {
  const std::span numbers(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  return fmt::format("{:02x}", fmt::join(numbers, ""));
}

bool DecodeHex(std::string_view text, std::span<std::byte> into) {
  if (text.size() != 2 * into.size()) return false;
  for (std::byte& byte : into) {
    const std::string_view digits = text.substr(0, 2);
    std::uint8_t value = 0;
    if (std::from_chars(digits.begin(), digits.end(), value, 16).ptr != digits.end()) return false;
    byte = static_cast<std::byte>(value);
    text.remove_prefix(2);
  }
  return true;
}

std::optional<Bytes> ParseHex(std::string_view text) {
  Bytes bytes(text.size() / 2);
  return DecodeHex(text, bytes) ? std::optional(std::move(bytes)) : std::nullopt;
}

std::string ToBase64(ByteView bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3), '\0');
  (void)::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                          reinterpret_cast<const unsigned char*>(bytes.data()),
                          static_cast<int>(bytes.size()));
  return text;
}

std::optional<std::size_t> DecodeBase64(std::string_view text, std::span<std::byte> into) {
  if (text.ends_with('=')) {
    if (text.size() % 4 != 0) return std::nullopt;
    text.remove_suffix(text.ends_with("==") ? 2 : 1);
  }
  const std::size_t groups = text.size() / 4;
  if (!DecodeBase64Groups(text.substr(0, 4 * groups), into.first(3 * groups))) return std::nullopt;
  const std::string_view rest = text.substr(4 * groups);
  if (rest.empty()) return 3 * groups;

  // 'A' stands for zero. Bits that are left over belong to no byte, and must be zero too.
  std::array<char, 4> letters = {'A', 'A', 'A', 'A'};
  std::ranges::copy(rest, letters.begin());
  const auto last = std::as_writable_bytes(std::span(letters));
  const std::size_t count = rest.size() - 1;
  const bool is_valid =
      count > 0 && DecodeBase64Groups(AsText(last), last.first(3)) && last[count] == std::byte{0};
  std::ranges::copy(last.first(count), into.subspan(3 * groups).begin());
  Wipe(last);
  return is_valid ? std::optional(3 * groups + count) : std::nullopt;
}

std::optional<Bytes> ParseBase64(std::string_view text) {
  Bytes bytes(text.size());
  const auto size = DecodeBase64(text, bytes);
  if (!size) return std::nullopt;
  bytes.resize(*size);
  return bytes;
}

namespace {

std::string_view CodeOf(int errno_value) {
  constexpr std::pair<int, std::string_view> kCodes[] = {
      {ENOENT, "not-found"}, {ENOTDIR, "not-found"}, {ENOSPC, "no-space"},   {EDQUOT, "no-space"},
      {EEXIST, "exists"},    {EROFS, "read-only"},   {EACCES, "permission"}, {EPERM, "permission"}};
  for (const auto& [value, code] : kCodes) {
    if (value == errno_value) return code;
  }
  return "io";
}

}  // namespace

Error::Error() = default;
Error::Error(ErrorKind error_kind, std::string_view code_word, std::string text, Prose next)
    : kind(error_kind), code(code_word), message(std::move(text)), hint(std::move(next)) {}
Error::Error(const Error&) = default;
Error::Error(Error&&) noexcept = default;
Error& Error::operator=(const Error&) = default;
Error& Error::operator=(Error&&) noexcept = default;
Error::~Error() = default;

Error& Error::Within(std::string_view operation) {
  message = std::string(operation) + ": " + message;
  return *this;
}

std::unexpected<Error> Fail(ErrorKind kind, std::string_view code, std::string message,
                            std::string_view hint) {
  return std::unexpected<Error>(std::in_place, kind, code, std::move(message), hint);
}

std::unexpected<Error> Fail(Error error) { return std::unexpected<Error>(std::move(error)); }

std::unexpected<Error> NeedsFullProgram(std::string_view what) {
  return Fail(ErrorKind::kUsage, "needs-full-program",
              fmt::format("cannot {}: the static binary does not support disks or TPMs", what),
              "use the Debian 13 package or the rescue image");
}

std::string_view HintForDeniedAccess() {
  if (::geteuid() != 0) return "run the command as root, for example with sudo";
  return "even root is denied access; on NFS with root_squash, or in a container without "
         "capabilities, run the command as the owner of etcd's files";
}

std::unexpected<Error> FailErrno(std::string_view operation, std::string_view object,
                                 int errno_value) {
  const std::string reason = std::generic_category().message(errno_value);
  const bool forbidden = errno_value == EACCES || errno_value == EPERM;
  return Fail(errno_value == ENOSPC ? ErrorKind::kRefused : ErrorKind::kOther, CodeOf(errno_value),
              fmt::format("{} {}: {}", operation, object, reason),
              forbidden ? HintForDeniedAccess() : "");
}

std::string Plural(std::uint64_t count, std::string_view one, std::string_view many) {
  std::string text(count == 1 ? one : many);
  if (const std::size_t mark = text.find('#'); mark != std::string::npos) {
    text.replace(mark, 1, std::to_string(count));
  }
  return text;
}

std::string JoinWithAnd(const std::vector<std::string>& items, std::string_view conjunction) {
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) text += i + 1 == items.size() ? conjunction : ", ";
    text += items[i];
  }
  return text;
}

std::string FormatSize(std::uint64_t bytes) {
  if (bytes < kKiB) return fmt::format("{} B", bytes);
  static constexpr std::array<std::string_view, 5> kUnits = {"KiB", "MiB", "GiB", "TiB", "PiB"};
  double value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  // 1023.95 would be shown as 1024 of the smaller unit.
  while (value >= 1023.95 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  std::string number = fmt::format("{:.1f}", value);
  if (number.ends_with(".0")) number.resize(number.size() - 2);
  return fmt::format("{} {}", number, kUnits[unit]);
}

std::string FormatSeconds(std::chrono::milliseconds duration) {
  const double seconds = std::chrono::duration<double>(duration).count();
  return seconds < 100 ? fmt::format("{:.2f} s", seconds) : fmt::format("{:.0f} s", seconds);
}

std::string FormatAge(std::chrono::seconds age) {
  using std::chrono::days, std::chrono::hours, std::chrono::minutes;
  if (age < hours(2)) return Plural(age / minutes(1), "# minute", "# minutes");
  if (age < days(2)) return Plural(age / hours(1), "# hour", "# hours");
  return Plural(age / days(1), "# day", "# days");
}

std::string FormatTime(std::int64_t seconds, const char* format) {
  const std::time_t time = seconds;
  std::tm parts{};
  std::array<char, 64> text{};
  if (::gmtime_r(&time, &parts) == nullptr) return {};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

std::string Hex16(std::uint64_t id) { return fmt::format("{:016x}", id); }

std::optional<std::uint64_t> ParseHex16(std::string_view text) {
  const auto id = ParseInteger(text, 16);
  return id && Hex16(*id) == text ? id : std::nullopt;
}

namespace {

// `read` takes what is left of the buffer, and how much came before.
template <typename Read>
ssize_t Fill(std::span<std::byte> into, Read read) {
  std::size_t have = 0;
  while (have < into.size()) {
    const ssize_t got = read(into.subspan(have), have);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return got;
    if (got == 0) break;
    have += static_cast<std::size_t>(got);
  }
  return static_cast<ssize_t>(have);
}

}  // namespace

bool WriteToAt(int fd, ByteView bytes, std::uint64_t offset) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t put =
        ::pwrite(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (put < 0 && errno == EINTR) continue;
    if (put == 0) errno = EIO;  // no progress would mean no end
    if (put <= 0) return false;
    done += static_cast<std::size_t>(put);
  }
  return true;
}

bool WriteTo(int fd, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(fd, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(count));
  }
  return true;
}

ssize_t ReadFrom(int fd, std::span<std::byte> into) {
  return Fill(into, [&](std::span<std::byte> rest, std::size_t) {
    return ::read(fd, rest.data(), rest.size());
  });
}

ssize_t ReadFromAt(int fd, std::span<std::byte> into, std::uint64_t offset) {
  return Fill(into, [&](std::span<std::byte> rest, std::size_t have) {
    return ::pread(fd, rest.data(), rest.size(), static_cast<off_t>(offset + have));
  });
}

Result<std::optional<Bytes>> ReadSmallFile(const std::string& path, std::size_t limit) {
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (!fd && errno == ENOENT) return std::nullopt;
  Bytes content;
  for (std::size_t size = 0; size <= limit;) {
    content.resize(std::min<std::size_t>(limit + 1, 2 * size + 64 * kKiB));
    const ssize_t got = fd ? ReadFrom(fd.get(), std::span(content).subspan(size)) : -1;
    if (got < 0) return FailErrno("read", Printable(path), errno);
    size += static_cast<std::size_t>(got);
    if (size == content.size()) continue;
    content.resize(size);
    return std::optional(std::move(content));
  }
  return Fail(ErrorKind::kOther, "io",
              fmt::format("read {}: the file is larger than the limit of {}", Printable(path),
                          FormatSize(limit)),
              "check that this is the right file");
}

}  // namespace rescue
