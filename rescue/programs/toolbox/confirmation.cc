#include "rescue/programs/toolbox/confirmation.h"

#include <unistd.h>

#include <algorithm>

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/shared/output.h"
#include "tui/screens.h"

namespace rescue::cli {
namespace {

constexpr std::string_view kEndKeys = "\n\x03\x04";  // Enter, Ctrl-C, Ctrl-D
constexpr char kControlU = 0x15;
constexpr char kDelete = 0x7f;
constexpr std::string_view kHidden = "(pasted text is not shown)";

// Returns the columns that a character takes, or 0 for a control character or invalid UTF-8.
std::size_t Columns(std::string_view character) {
  if (LineNotInUtf8(character) != 0) return 0;
  // UTF-8 sorts like the code points.
  const auto is_in = [&](std::string_view first, std::string_view last) {
    return character >= first && character <= last;
  };
  if (character < " " || is_in("\x7f", "\u009f")) return 0;
  const bool is_wide =
      is_in("\u2e80", "\ud7a3") || is_in("\uff01", "\uff60") || is_in("\U0001f300", "\U0003fffd");
  return is_wide ? 2 : 1;
}

}  // namespace

Consent FindConsent(bool yes, bool json) {
  if (yes) return Consent::kOption;
  if (::isatty(STDIN_FILENO) != 1) return Consent::kNowhere;
  if (::isatty(STDOUT_FILENO) != 1) return Consent::kBehindPipe;
  return json ? Consent::kNowhere : Consent::kPrompt;
}

Error NotConfirmed(Consent consent, bool json, std::string result, std::string_view verb) {
  std::string hint = fmt::format("add --yes to {} without confirmation", verb);
  if (consent == Consent::kBehindPipe) {
    result += ": cannot ask for confirmation while the output is piped or redirected";
    hint = fmt::format("run it without {}the pipe or redirection", json ? "--json and " : "");
  } else if (!json) {
    result += ": there is no terminal to ask for confirmation";
  }
  return {ErrorKind::kRefused, "not-confirmed", result, hint};
}

std::string ConfirmationLine::Take(std::string_view input) {
  const std::size_t end = input.find_first_of(kEndKeys);
  const std::string_view keys = input.substr(0, end);
  std::string echo;
  if (MustHide(keys)) {
    echo = ShowPending() + std::string(kHidden);
    const std::size_t before = text_.size();
    text_.Add(keys);
    shown_.push_back({text_.size() - before, kHidden.size()});
  } else {
    for (const char key : keys) {
      if (key == '\b' || key == kDelete || key == kControlU) {
        echo += ShowPending();
        echo += Erase(key == kControlU ? shown_.size() : 1);
      } else {
        echo += Append(key);
      }
    }
  }
  if (end == std::string_view::npos) return echo;
  is_finished_ = true;
  is_confirmed_ = input[end] == '\n' && compat::Contains(answers_, text_.text());
  return echo + ShowPending();
}

bool ConfirmationLine::MustHide(std::string_view input) const {
  const std::string_view typed = text_.text();
  const bool continues_answer = std::ranges::any_of(answers_, [&](std::string_view answer) {
    return answer.starts_with(typed) && answer.substr(typed.size()).starts_with(input);
  });
  // A held backspace key can arrive in one piece, too.
  const bool only_erases = input.find_first_not_of("\b\x7f") == std::string_view::npos;
  if (continues_answer || only_erases || input.size() < 2) return false;
  return tui::LooksLikeSecret(input) || (uses_secret_ && input.size() > kLongestCharacter);
}

std::string ConfirmationLine::Append(char byte) {
  std::string echo = ContinuesCharacter(byte) ? "" : ShowPending();
  const std::size_t before = text_.size();
  text_.Add(std::string_view(&byte, 1));
  if (text_.size() == before) return echo;  // the line is full
  ++pending_;
  if (pending_ == CharacterSize(text_.text()[text_.size() - pending_])) echo += ShowPending();
  return echo;
}

std::string ConfirmationLine::ShowPending() {
  if (pending_ == 0) return "";
  const std::string_view character = text_.text().substr(text_.size() - std::exchange(pending_, 0));
  const std::size_t columns = Columns(character);
  std::string echo = columns == 0 ? Printable(character) : std::string(character);
  shown_.push_back({character.size(), columns == 0 ? echo.size() : columns});
  return echo;
}

std::string ConfirmationLine::Erase(std::size_t count) {
  std::string echo;
  for (; count > 0 && !shown_.empty(); --count) {
    text_.Shorten(text_.size() - shown_.back().bytes);
    for (std::size_t i = 0; i < shown_.back().columns; ++i) echo += "\b \b";
    shown_.pop_back();
  }
  return echo;
}

bool Confirm(std::string_view question, std::vector<std::string> answers, bool uses_secret) {
  ConfirmationLine line(std::move(answers), uses_secret);
  const report::Medium medium = Console(STDOUT_FILENO).medium();
  std::string prompt;
  for (const Prose& paragraph : SplitLines(question)) {
    for (const std::string& row : report::Format({paragraph}, medium)) prompt += "\r\n" + row;
  }
  secret::AskKeyByKey(prompt + " ", [&](std::string_view input, std::string& echo) {
    echo = line.Take(input);
    return !line.is_finished();
  });
  return line.is_confirmed();
}

}  // namespace rescue::cli
