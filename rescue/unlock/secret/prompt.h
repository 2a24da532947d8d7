// What somebody types or pastes on a terminal. A secret may come early, late or at the wrong
// question, so a terminal echoes nothing from the first moment to the end of the process; then it
// is as it was, whatever ends the process, and nothing that was typed is left for a shell.
#pragma once

#include <termios.h>

#include <functional>

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/secret/age_armor.h"

namespace rescue::secret {

// How an answer ends.
enum class AnswerForm {
  kLine,  // with the first line: a password
  // A pasted secret may contain line breaks, from a mail or a terminal's width. It ends with a line
  // break outside a bracketed paste after which nothing follows for kQuietMilliseconds, and outside
  // the braces of JSON and age's armor; or with Ctrl-D.
  kSecretText,
  kSecretLine,  // the same, but braces mean nothing: a PIN or a passphrase, which may be encrypted
};

// What Enter alone does. kAskAgain is for consoles that may be attached late: until an answer
// begins, the question is also repeated from time to time (reminder.h).
enum class WhenEmpty { kFail, kAskAgain };

inline constexpr int kQuietMilliseconds = 250;
// A terminal hands over lines of at most 4095 bytes; no plain secret is longer.
inline constexpr std::size_t kMaxAnswer = 4095;

inline constexpr tcflag_t kAnyEcho = ECHO | ECHOE | ECHOK | ECHONL;
// Terminals that know bracketed paste put marks around what is pasted; others ignore the request.
inline constexpr std::string_view kAskForBrackets = "\x1b[?2004h";
inline constexpr std::string_view kNoMoreBrackets = "\x1b[?2004l";

// What was typed, in secret memory: whatever was asked for, it may be a secret.
class TypedText {
 public:
  TypedText() = default;
  explicit TypedText(std::size_t longest) : longest_(longest) {}

  std::string_view text() const { return AsText(memory_.Reveal().first(size_)); }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // What is longer is no secret; the part that stays is a wrong one.
  void Add(std::string_view text);
  void Add(char32_t character);
  // As read(2).
  ssize_t Read(int fd);
  void Remove(std::size_t at, std::size_t count);
  // With all of its bytes.
  void RemoveLastCharacter();
  void Shorten(std::size_t size) { Remove(size, size_ - size); }
  SecretBytes Take();

 private:
  std::span<std::byte> Room();

  std::size_t longest_ = kMaxAgeInput + 1;  // one more, so that excess can be noticed
  SecretBytes memory_;
  std::size_t size_ = 0;
};

// Forgets what comes in on these terminals until nothing has for a while: the rest of a paste must
// not reach whoever reads there next, a shell perhaps. They must not wait for whole lines.
void ForgetInput(const std::vector<int>& terminals, std::chrono::milliseconds first_wait);

// Asks on all of these terminals at once and takes the answer of the one on which somebody types
// (an appliance has a screen and serial lines). Terminals that cannot be opened are left out.
//
// The lines stay in the kernel's canonical mode: with echo off it wipes its own buffers then
// (n_tty.c, zero_buffer), and backspace and Ctrl-U work as everywhere.
//
// Errors: kCannotUnlock "no-terminal", "no-secret" (nothing was typed), "bad-secret" or
// "age-too-long" (too long).
Result<SecretBytes> AskOnTerminals(const std::vector<std::string>& devices,
                                   std::string_view question, AnswerForm form,
                                   WhenEmpty when_empty = WhenEmpty::kFail);

// Gets one key press or one paste, and sets the text to echo. Returns false to end the question.
using KeyHandler = std::function<bool(std::string_view input, std::string& echo)>;

// Asks on standard input's terminal, which itself echoes nothing. Ctrl-C is passed on as a key.
void AskKeyByKey(std::string_view question, const KeyHandler& handle);

// From now on it echoes nothing. Without a question what was typed stays there for the shell.
void SilenceTerminal(const std::string& device);

// At the end of the process this comes by itself.
void GiveTerminalsBack();

}  // namespace rescue::secret
