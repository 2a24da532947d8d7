// Line mode: the wizard's questions one at a time, numbered, as plain text. For terminals that
// cannot do more, for screen readers, tiny windows and scripts; what it prints is a readable
// record.
#pragma once

#include "rescue/common/base/base.h"
#include "tui/line_input.h"
#include "tui/model.h"

namespace rescue::tui {

class LineMode {
 public:
  static constexpr std::size_t kWidest = 78;

  // Lines are wrapped for a terminal of so many columns.
  void FitTo(int columns);
  // A script's wrong answers are not echoed: one of them may be a secret at the wrong question.
  void SetScripted(bool scripted) { scripted_ = scripted; }
  // What is to be printed because the model has changed since the last call; usually nothing.
  std::string Update(const Model& model);
  // A key, from a terminal that echoes nothing by itself or from a pipe. `out` gets what is to be
  // printed about it: of what is typed and pasted only as much as may be seen.
  Effects Press(Model& model, const Key& key, std::string& out);
  // Returns the lines as a view's body is printed.
  std::string Format(const std::vector<Line>& lines) const;

 private:
  // The next line is (part of) a secret.
  static bool WantsSecret(const Model& model);
  Effects AnswerSecret(Model& model, std::string_view line);
  Effects Answer(Model& model, std::string_view line, std::string& text);
  Effects AnswerField(Model& model, const View& view, std::string_view line, std::string& text);
  Effects AnswerChoices(Model& model, const View& view, std::string_view line, std::string& text);
  Effects EndPaste(Model& model, bool more_may_follow, std::string& out);
  // Whether `line` is the start of a valid answer. Text that looks like a secret never is.
  bool IsAnswer(const Model& model, std::string_view line) const;
  // Whether typed text is echoed. A wrong answer is, unless it may be a secret.
  bool MayShow(const Model& model, std::string_view line) const;

  std::string PrintView(const View& view);
  std::string Prompt(const Model& model, const View& view);
  std::string PrintWork(const Model& model);

  std::size_t width_ = kWidest;
  std::string shown_;       // identity of the view that was printed last
  std::size_t stages_ = 0;  // of the running task, printed
  std::int64_t progress_at_ = 0;
  std::uint64_t progress_ = 0;  // 20ths of the stage
  bool working_ = false;
  std::size_t field_ = 0;  // the one that is asked for
  bool prompt_due_ = true;
  LineInput input_;
  bool scripted_ = false;
  bool pasting_ = false;
  bool hidden_ = false;       // the line was pasted, and might be a secret
  bool typed_ahead_ = false;  // the line was started while a task was running
  bool skips_armor_ =
      false;  // encrypted text was refused as too long, and its end is still to come
};

// "y" and the like. Nothing for anything else.
std::optional<bool> YesOrNo(std::string_view text);

}  // namespace rescue::tui
