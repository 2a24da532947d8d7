// The prompt at which the operator confirms a change by typing a word.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rescue/unlock/secret/prompt.h"

namespace rescue::cli {

// Where the consent to write comes from. With kBehindPipe, the operator is at a terminal but may not
// see the plan there. They are not asked, and never told to add --yes.
enum class Consent { kOption, kPrompt, kBehindPipe, kNowhere };
Consent FindConsent(bool yes, bool json);
inline bool HasOperator(Consent it) { return it == Consent::kPrompt || it == Consent::kBehindPipe; }

// The refusal of a command that cannot ask: "`result`: ...", and "add --yes to `verb` ...".
Error NotConfirmed(Consent consent, bool json, std::string result, std::string_view verb);

// The line that is being typed. The terminal does not echo, so this class decides what is shown:
// everything as it was typed, with \xNN for control characters and invalid UTF-8. Only pasted text
// that may be a secret, meant for another prompt, is hidden.
class ConfirmationLine {
 public:
  // `uses_secret`: the command has a passphrase or a password, which any pasted text could be.
  ConfirmationLine(std::vector<std::string> answers, bool uses_secret)
      : answers_(std::move(answers)), uses_secret_(uses_secret) {}

  // Takes one key press or one paste, and returns what to write to the terminal.
  std::string Take(std::string_view input);

  bool is_finished() const { return is_finished_; }
  bool is_confirmed() const { return is_confirmed_; }

 private:
  struct Character {
    std::size_t bytes;
    std::size_t columns;
  };

  bool MustHide(std::string_view input) const;
  std::string Append(char byte);
  std::string ShowPending();
  std::string Erase(std::size_t count);

  std::vector<std::string> answers_;
  bool uses_secret_;
  secret::TypedText text_;
  std::vector<Character> shown_;
  std::size_t pending_ = 0;  // bytes at the end of `text_` that are not yet a whole character
  bool is_finished_ = false;
  bool is_confirmed_ = false;
};

// Asks on the terminal. Returns true if one of the answers was entered.
bool Confirm(std::string_view question, std::vector<std::string> answers, bool uses_secret);

}  // namespace rescue::cli
