// A serial console that serves either a person or a client (PROTOCOL.md, "The wizard's console").
//
// The wizard repeats an offer with a random token, and a client greets it with that token. Both
// consist of control characters that terminals ignore. So a person can neither see nor copy the
// token, and no part of a damaged greeting is a key.
#pragma once

#include "rescue/repair/rpc/record.h"

namespace rescue::rpc {

using ConsoleToken = std::uint32_t;
// Offered in place of a token while a person has control, or a client on another console.
inline constexpr ConsoleToken kConsoleIsTaken = 0;
// The same while this console serves JSON-RPC, so that a client that reconnects can go on at once.
inline constexpr ConsoleToken kConsoleServesCalls = 1;

ConsoleToken NewConsoleToken();
std::string ConsoleOffer(ConsoleToken token);

// Separates a client's greetings and records, and line noise, from a person's keys. It does no I/O.
class ConsoleInput {
 public:
  struct Sorted {
    std::size_t keys = 0;   // this many bytes at the front of the buffer are for the keyboard
    bool is_noise = false;  // they came together with bytes that no key sends
    std::optional<ConsoleToken> greeting;
    std::vector<Record> records;
  };

  // Takes one read, of any size, and moves the keyboard's bytes to its front. `now` is in
  // milliseconds.
  Sorted Sort(std::span<std::byte> bytes, std::int64_t now);
  // Wipes a record whose end has not arrived in time.
  void Expire(std::int64_t now);

 private:
  void AddToRecord(std::byte byte, Sorted& sorted);
  // Returns whether the byte belongs to a greeting, or starts a record.
  bool AddToGreeting(std::byte byte, Sorted& sorted);
  bool IsNoise(unsigned char byte);

  RecordReader reader_;
  bool in_record_ = false;
  bool in_fold_ = false;
  ConsoleToken bits_ = 0;
  std::size_t bit_count_ = 0;
  bool after_line_ = false;  // the last byte ended a greeting or a record
  std::size_t utf8_missing_ = 0;
  std::int64_t read_at_ = 0;
  // A burst is input without a pause.
  bool burst_has_keys_ = false;
  bool burst_has_noise_ = false;
};

}  // namespace rescue::rpc
