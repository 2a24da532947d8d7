#include "rescue/repair/rpc/shared_console.h"

#include <sys/random.h>

#include "rescue/common/base/text_encoding.h"

namespace rescue::rpc {
namespace {

constexpr std::size_t kTokenBits = 24;
constexpr ConsoleToken kTokenMask = (1U << kTokenBits) - 1;
constexpr char kOfferStart = '\x02';
constexpr char kOfferZero = '\x06';
// The digit 1 in an offer and in a greeting. In a record, it joins the next line to this one.
constexpr std::byte kUnitSeparator{0x1F};

constexpr std::int64_t kBurstMilliseconds = 250;
// After such a pause the client is gone, and the next bytes may be a person's.
constexpr std::int64_t kAbandonedMilliseconds = 5000;

// A console program may turn LF into CR, or into both.
bool EndsConsoleLine(std::byte byte) { return byte == kRecordEnd || byte == std::byte{'\r'}; }

}  // namespace

ConsoleToken NewConsoleToken() {
  ConsoleToken random = 0;
  (void)::getrandom(&random, sizeof(random), 0);
  // It starts with the digits 10, so that a key that is held down never produces it.
  return (random & kTokenMask >> 2U) | 1U << (kTokenBits - 1);
}

std::string ConsoleOffer(ConsoleToken token) {
  std::string offer(1, kOfferStart);
  for (std::size_t bit = kTokenBits; bit-- > 0;) {
    offer += (token >> bit & 1U) != 0 ? static_cast<char>(kUnitSeparator) : kOfferZero;
  }
  return offer;
}

void ConsoleInput::Expire(std::int64_t now) {
  if (now - read_at_ < kAbandonedMilliseconds) return;
  reader_.Reset();
  in_record_ = in_fold_ = false;
  bit_count_ = 0;
}

ConsoleInput::Sorted ConsoleInput::Sort(std::span<std::byte> bytes, std::int64_t now) {
  Expire(now);
  if (now - std::exchange(read_at_, now) >= kBurstMilliseconds) {
    burst_has_keys_ = burst_has_noise_ = after_line_ = false;
    utf8_missing_ = 0;
  }
  Sorted sorted;
  for (const std::byte byte : bytes) {
    if (std::exchange(after_line_, false) && byte == kRecordEnd) continue;
    if (in_record_ && byte != kRecordStart) {
      AddToRecord(byte, sorted);
    } else if (!AddToGreeting(byte, sorted)) {
      burst_has_noise_ = IsNoise(std::to_integer<unsigned char>(byte)) || burst_has_noise_;
      burst_has_keys_ = true;
      bytes[sorted.keys++] = byte;
    }
  }
  // A greeting amid other bytes is part of a paste, or of noise. A client greets again.
  if (burst_has_keys_) sorted.greeting.reset();
  sorted.is_noise = burst_has_noise_;
  return sorted;
}

void ConsoleInput::AddToRecord(std::byte byte, Sorted& sorted) {
  in_fold_ = byte == kUnitSeparator || (in_fold_ && EndsConsoleLine(byte));
  if (in_fold_) return;
  if (EndsConsoleLine(byte)) {
    byte = kRecordEnd;
    in_record_ = false;
    after_line_ = true;
  }
  reader_.Feed({&byte, 1}, [&](Record record) { sorted.records.push_back(std::move(record)); });
}

bool ConsoleInput::AddToGreeting(std::byte byte, Sorted& sorted) {
  if (byte == kRecordStart || byte == kUnitSeparator) {
    reader_.Reset();
    in_record_ = in_fold_ = false;
    bits_ = (bits_ << 1U | (byte == kUnitSeparator ? 1U : 0U)) & kTokenMask;
    ++bit_count_;
    burst_has_noise_ = burst_has_noise_ || burst_has_keys_;
    return true;
  }
  const std::size_t count = std::exchange(bit_count_, 0);
  if (count == 0) return false;
  if (byte == std::byte{'{'} && (bits_ & 1U) == 0) {
    in_record_ = true;
    reader_.Feed(std::array{kRecordStart, byte}, {});
    return true;
  }
  if (EndsConsoleLine(byte)) {
    if (count >= kTokenBits) sorted.greeting = bits_;
    after_line_ = true;
    return true;
  }
  burst_has_noise_ = true;
  return false;
}

bool ConsoleInput::IsNoise(unsigned char byte) {
  const bool continues = ContinuesCharacter(static_cast<char>(byte));
  if (utf8_missing_ > 0) {
    utf8_missing_ = continues ? utf8_missing_ - 1 : 0;
    return !continues;
  }
  if (byte >= 0xC2 && byte < 0xF5) {
    utf8_missing_ = CharacterSize(static_cast<char>(byte)) - 1;
    return false;
  }
  // Ctrl-C, Ctrl-D, Backspace, Tab, Enter, Ctrl-L, Ctrl-U and Esc.
  constexpr std::string_view kControlKeys = "\x03\x04\b\t\n\r\f\x15\x1b";
  return byte >= 0x80 || (byte < ' ' && !kControlKeys.contains(static_cast<char>(byte)));
}

}  // namespace rescue::rpc
