// What is typed in line mode on a terminal. The terminal echoes nothing by itself: what may be seen
// is sent back from here, so that a secret at the wrong question, or before one, never shows.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/secret/prompt.h"
#include "tui/keyboard.h"

namespace rescue::tui {

class LineInput {
 public:
  // Whether a line that begins like this may be seen.
  using MayShow = std::function<bool(std::string_view)>;

  std::string_view line() const { return line_.text(); }
  void Shorten(std::size_t size);
  void Clear() { Shorten(0); }

  // Characters and what removes them; gives what the terminal is sent for it.
  std::string Edit(const Key& key, const MayShow& may_show);
  // The rest of the line that may be seen: after a paste, or below a new question.
  std::string Echo(const MayShow& may_show, bool from_the_start);

 private:
  secret::TypedText line_;
  std::size_t shown_ = 0;  // of these bytes, on the terminal; none behind one that is hidden
};

}  // namespace rescue::tui
