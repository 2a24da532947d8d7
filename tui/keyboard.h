// From the bytes of a terminal to keys: what xterm, screen, tmux, linux, vt100 and vt220 send, by
// one table; and what was typed told from what was pasted. Pure; the caller reads, and knows when.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::tui {

struct Key {
  enum class Kind {
    kCharacter,
    kEnter,
    kTab,
    kBackTab,
    kEscape,
    kBackspace,
    kDelete,
    kUp,
    kDown,
    kLeft,
    kRight,
    kHome,
    kEnd,
    kPageUp,
    kPageDown,
    kFunction,  // `number` says which
    kControlC,
    kControlD,
    kControlL,
    kControlU,
    kPasteBegin,  // what comes up to kPasteEnd was pasted
    kPasteEnd,    // `number` is 1 when only the time tells: more may follow
    kCursorAt,    // the answer to "where is the cursor?": row `number`, column `column`, from 1
  };
  Kind kind = Kind::kCharacter;
  char32_t character = 0;
  int number = 0;
  int column = 0;
  bool operator==(const Key&) const = default;
};

// Escape by itself and the first byte of a longer sequence look alike until time has passed. Long
// enough for a key's bytes to arrive over a slow line, too short to be noticed.
inline constexpr int kEscapeMilliseconds = 100;

class KeyDecoder {
 public:
  // The key that this byte completes; nothing in the middle of one, and for sequences that no key
  // of ours sends: those are swallowed, so that they never end up in a field.
  std::optional<Key> Push(std::byte byte);
  // Something has begun that may be complete: call Timeout() when kEscapeMilliseconds pass.
  bool waiting() const { return !sequence_.empty(); }
  std::optional<Key> Timeout();

 private:
  std::optional<Key> PushEscape(char c);
  std::optional<Key> PushPlain(unsigned char c);

  std::string sequence_;                             // from ESC on; never part of typed text
  std::array<char, kLongestCharacter> character_{};  // in UTF-8
  std::size_t received_ = 0;                         // of its bytes
  bool after_return_ = false;
};

// Keys, with kPasteBegin and kPasteEnd around what was pasted also where the terminal does not send
// them: a serial line, the Linux console. Time tells there. A person's keys come one by one; the
// characters of a paste follow each other as fast as the line carries them.
class KeyReader {
 public:
  // So many characters together were not typed. Short words of a script, the answers to single
  // questions, are like keys.
  static constexpr int kPasted = 5;

  void SetSpeed(unsigned bits_per_second);
  // A script's answers come all at once, and nobody pastes there.
  void ReadPipe();
  // What was read, and when (in milliseconds).
  void Push(ByteView bytes, std::int64_t now);
  // The next key that is certain.
  std::optional<Key> Next(std::int64_t now);
  bool HoldsBytes() const { return begin_ < end_; }
  // Forgets everything that has not become a key yet.
  void Discard();
  // When there is one although nothing more was read; 0: never.
  std::int64_t due() const;

 private:
  enum class Paste { kNone, kTold, kFound };

  // From the first byte that is held on: how many are text, and whether they were pasted.
  std::size_t CountText(bool& pasted) const;
  std::int64_t Patience() const;

  KeyDecoder decoder_;
  SecretBytes held_;  // read, and not yet given out as keys
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t typed_ = 0;  // of these, those that are known to be keys
  Paste paste_ = Paste::kNone;
  bool is_pipe_ = false;
  std::int64_t read_at_ = 0;
  // No keys of a person are so close, again and again; those are that a virtual machine's host
  // types.
  std::int64_t together_ = 30;
};

}  // namespace rescue::tui
