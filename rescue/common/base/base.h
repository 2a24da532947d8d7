// What everything here is written with: the everyday headers of the standard library, fmt, and this
// project's own words for bytes, errors and sizes. Every header begins with it.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <expected>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "rescue/common/base/compat.h"
#include "rescue/common/base/fact.h"
#include "rescue/common/base/step.h"

namespace rescue {

// `Of`, or a const one: for functions that describe a type by its fields, to read and to write it.
template <typename T, typename Of>
concept MaybeConst = std::same_as<std::remove_const_t<T>, Of>;

// Whether an enumeration has a name for this value: the compiler shows others as a number.
template <auto kValue>
consteval bool IsEnumerator() {
  return std::string_view(__PRETTY_FUNCTION__).find("= (") == std::string_view::npos;
}

// How many enumerators there are, from 0 on without a gap.
template <typename Enum, std::size_t kFrom = 0>
consteval std::size_t CountOf() {
  if constexpr (IsEnumerator<static_cast<Enum>(kFrom)>()) return CountOf<Enum, kFrom + 1>();
  return kFrom;
}

// The word for an enumerator. `words` has one for each, in the order of the enumeration.
template <typename Enum, std::size_t kCount>
constexpr std::string_view WordFor(Enum value, const std::string_view (&words)[kCount]) {
  static_assert(kCount == CountOf<Enum>(), "not one word for each enumerator");
  return words[static_cast<std::size_t>(value)];
}

// The enumerator whose Name() is `word`.
template <typename Enum>
std::optional<Enum> ParseName(std::string_view word) {
  for (std::size_t number = 0; number < CountOf<Enum>(); ++number) {
    if (Name(static_cast<Enum>(number)) == word) return static_cast<Enum>(number);
  }
  return std::nullopt;
}

// Byte buffers, views on them, and a bounded reader that cannot run past the end.

using Bytes = std::vector<std::byte>;
using ByteView = std::span<const std::byte>;

inline ByteView AsBytes(std::string_view text) { return std::as_bytes(std::span(text)); }
inline std::string_view AsText(ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline Bytes ToBytes(ByteView view) { return {view.begin(), view.end()}; }
void Append(Bytes& to, ByteView more);
// The bytes of a disk struct or endian integer (below).
template <typename T>
ByteView BytesOf(const T& value) {
  static_assert(std::is_trivially_copyable_v<T> && alignof(T) == 1);
  return std::as_bytes(std::span(&value, 1));
}
inline bool Equal(ByteView a, ByteView b) { return AsText(a) == AsText(b); }
// Comparing bytes with themselves, shifted by one, runs at the speed of memory.
inline bool IsZero(ByteView bytes) {
  return bytes.empty() || (bytes[0] == std::byte{0} &&
                           std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

// Lower-case hexadecimal, two digits a byte.
std::string ToHex(ByteView bytes);
// Accepts upper and lower case; nothing for an odd length or a foreign character.
std::optional<Bytes> ParseHex(std::string_view text);
// The same into memory of the caller's, half as long as the text; false for what is not.
bool DecodeHex(std::string_view text, std::span<std::byte> into);
// RFC 4648 section 4, padding optional on input; white space is not accepted.
std::string ToBase64(ByteView bytes);
std::optional<Bytes> ParseBase64(std::string_view text);
// The same into memory of the caller's, at least as long as the text, which may be the text's own.
// Returns the number of bytes, and leaves no copy of them elsewhere.
std::optional<std::size_t> DecodeBase64(std::string_view text, std::span<std::byte> into);

// Text from a disk, the network or a user stays raw until it becomes part of a sentence or of a
// command. The results of these functions are only for printing.

// For a sentence. Valid UTF-8 stays as it is. Control characters, invisible characters and other
// bytes become \xNN. After `limit` characters, "..." stands for the rest.
std::string Printable(std::string_view text, std::size_t limit = 120);
inline std::string Printable(ByteView bytes, std::size_t limit = 120) {
  return Printable(AsText(bytes), limit);
}
// The same without a limit.
std::string Escaped(std::string_view text);
// For a command: a word from which the shell makes exactly these bytes, and which is safe to print.
// No argument can have a zero byte, so the word for such text makes the shell refuse the command.
std::string ShellWord(std::string_view word);
inline bool CanBeArgument(std::string_view text) { return !text.contains('\0'); }

// Reads disk structures front to back. Every read is checked against the end of the view; after a
// failed read the reader stays where it was.
class ByteReader {
 public:
  explicit ByteReader(ByteView bytes) : bytes_(bytes) {}

  std::size_t position() const { return position_; }
  std::size_t left() const { return bytes_.size() - position_; }

  // T is an endian type (below) or a struct made only of them.
  template <typename T>
  std::optional<T> Read() {
    static_assert(std::is_trivially_copyable_v<T> && alignof(T) == 1);
    if (left() < sizeof(T)) return std::nullopt;
    T value;
    std::memcpy(&value, bytes_.data() + position_, sizeof(T));
    position_ += sizeof(T);
    return value;
  }

  std::optional<ByteView> Take(std::size_t count) {
    if (left() < count) return std::nullopt;
    ByteView taken = bytes_.subspan(position_, count);
    position_ += count;
    return taken;
  }

 private:
  ByteView bytes_;
  std::size_t position_ = 0;
};

// A bounded piece of a view; nothing when any part of it lies outside.
inline std::optional<ByteView> Slice(ByteView bytes, std::uint64_t offset, std::uint64_t count) {
  if (offset > bytes.size() || count > bytes.size() - offset) return std::nullopt;
  return bytes.subspan(static_cast<std::size_t>(offset), static_cast<std::size_t>(count));
}

// Errors as values: every library returns Result<T>; only the program layer prints or exits.
//
// An Error says what was done, to what, and why it failed, in one line; the hint says what to do
// next. The kind is the program's exit code; the code is a stable word for scripts.

// The numbers are the program's exit codes; rescue/manual/commands.md and --help explain them.
enum class ErrorKind : int {
  kOther = 1,
  kUsage = 2,
  kNoStateDisk = 3,          // no, or no unambiguous, state disk
  kCannotUnlock = 4,         // no key slot opens with this secret
  kVolumeRefused = 5,        // LUKS header or volume refused
  kDataDamaged = 6,          // beyond the chosen strategy
  kRefused = 7,              // refused for safety: in use, no space, plan stale, not confirmed
  kRolledBack = 8,           // apply failed and was rolled back
  kUnfinishedJournal = 9,    // an interrupted apply was found
  kVerificationFailed = 10,  // after apply
};

// Every line that can fail moves and destroys errors: done in base.cc instead of in each of these
// places, that halves the program and the time that it takes to compile.
struct Error {
  Error();
  Error(ErrorKind error_kind, std::string_view code_word, std::string text, Prose next = {});
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  ErrorKind kind = ErrorKind::kOther;
  std::string code;     // stable, kebab-case: "log-hole", "header-null-cipher"
  std::string message;  // one line: operation, object, reason
  Prose hint;           // one line for the operator: what to do next; may be empty
  // What the hint offers, as values: options with which the same command gets past this error, and
  // steps that remove its cause.
  std::vector<CommandOption> retry;
  Steps steps;

  bool operator==(const Error&) const = default;

  // Puts the larger operation in front: "read log: segment 3: short record".
  Error& Within(std::string_view operation);
};

template <typename T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

[[gnu::cold]] std::unexpected<Error> Fail(ErrorKind kind, std::string_view code,
                                          std::string message, std::string_view hint = {});
[[gnu::cold]] std::unexpected<Error> Fail(Error error);
// For a hint with options. It is a template so that a string literal chooses the function above.
template <std::same_as<Prose> Hint>
std::unexpected<Error> Fail(ErrorKind kind, std::string_view code, std::string message, Hint hint) {
  return Fail(Error(kind, code, std::move(message), std::move(hint)));
}

// Fails with errno's text: "open member/snap/db: Permission denied".
[[gnu::cold]] std::unexpected<Error> FailErrno(std::string_view operation, std::string_view object,
                                               int errno_value);
// The hint of an error with the code "permission", for the user who runs this process.
std::string_view HintForDeniedAccess();

// The program that is one file (preset static) has no encrypted disks, mounts and TPMs: Debian's
// libraries for them are shared ones. What would call them returns this refusal first, `if
// (kIsOneFile)`, so that the compiler leaves the rest out. `what` is what cannot be done.
#ifdef RESCUE_STATIC
inline constexpr bool kIsOneFile = true;
#else
inline constexpr bool kIsOneFile = false;
#endif
std::unexpected<Error> NeedsFullProgram(std::string_view what);

// Counts, sizes and durations as people read them.

inline constexpr std::uint64_t kKiB = 1024;
inline constexpr std::uint64_t kMiB = 1024 * kKiB;
inline constexpr std::uint64_t kGiB = 1024 * kMiB;

// Returns `one` if `count` is 1, and otherwise `many`, with the count in place of '#':
// Plural(3, "# entry is", "# entries are") is "3 entries are". Both must be our own text.
std::string Plural(std::uint64_t count, std::string_view one, std::string_view many);
inline std::string Plural(std::signed_integral auto count, std::string_view one,
                          std::string_view many) {
  return Plural(count < 0 ? 0 : static_cast<std::uint64_t>(count), one, many);
}
// "a", "a and b", "a, b and c".
std::string JoinWithAnd(const std::vector<std::string>& items,
                        std::string_view conjunction = " and ");

// "0 B", "512 B", "1.5 KiB", "64 MiB": at most one digit after the point.
std::string FormatSize(std::uint64_t bytes);
// "0.02 s", "3.80 s", "125 s".
std::string FormatSeconds(std::chrono::milliseconds duration);
// "5 minutes", "3 hours" or "90 days".
std::string FormatAge(std::chrono::seconds age);
// "2026-11-21 09:00:12 UTC", of seconds since 1970; formats are those of strftime(3).
std::string FormatTime(std::int64_t seconds, const char* format = "%F %T UTC");
// 16 lower-case digits, as etcd's log lines and file names show identifiers.
std::string Hex16(std::uint64_t id);
// Only what Hex16 writes.
std::optional<std::uint64_t> ParseHex16(std::string_view text);

// Returns nullopt unless the whole text is a number that fits into the type.
template <typename Integer = std::uint64_t>
std::optional<Integer> ParseInteger(std::string_view text, int base = 10) {
  Integer number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// Integers as they lie on disk. ul* are little-endian (bbolt, write-ahead log), ub* are big-endian
// (LUKS2, revisions in etcd's keys).
//
// Disk structs are declared with these types only: they have alignment 1, no padding, and are read
// and written byte by byte, so a struct may be copied out of any buffer on any machine. Native
// integers never appear in a disk struct.

template <typename Native, bool kLittle>
class EndianInteger {
 public:
  EndianInteger() = default;
  EndianInteger(Native value)  // NOLINT(google-explicit-constructor)
      : bytes_(std::bit_cast<std::array<std::uint8_t, sizeof(Native)>>(Turned(value))) {}
  operator Native() const { return Get(); }  // NOLINT(google-explicit-constructor)

  Native Get() const { return Turned(std::bit_cast<Native>(bytes_)); }

 private:
  static Native Turned(Native value) {
    return kLittle == (std::endian::native == std::endian::little) ? value : std::byteswap(value);
  }

  std::array<std::uint8_t, sizeof(Native)> bytes_{};
};

using ul16 = EndianInteger<std::uint16_t, true>;
using ul32 = EndianInteger<std::uint32_t, true>;
using ul64 = EndianInteger<std::uint64_t, true>;
using ub16 = EndianInteger<std::uint16_t, false>;
using ub32 = EndianInteger<std::uint32_t, false>;
using ub64 = EndianInteger<std::uint64_t, false>;

static_assert(sizeof(ul64) == 8 && alignof(ul64) == 1);

}  // namespace rescue

#define RESCUE_CONCAT_INNER(a, b) a##b
#define RESCUE_CONCAT(a, b) RESCUE_CONCAT_INNER(a, b)

// RETURN_IF_ERROR(expression): leaves the function with the expression's error, if it has one.
#define RETURN_IF_ERROR(expression)                            \
  do {                                                         \
    if (auto rescue_status = (expression); !rescue_status)     \
      return ::rescue::Fail(std::move(rescue_status).error()); \
  } while (false)

// ASSIGN_OR_RETURN(declaration, expression): declares from the value, or leaves with the error.
#define ASSIGN_OR_RETURN(declaration, expression)                                      \
  auto RESCUE_CONCAT(rescue_result_, __LINE__) = (expression);                         \
  if (!RESCUE_CONCAT(rescue_result_, __LINE__))                                        \
    return ::rescue::Fail(std::move(RESCUE_CONCAT(rescue_result_, __LINE__)).error()); \
  declaration = *std::move(RESCUE_CONCAT(rescue_result_, __LINE__))
