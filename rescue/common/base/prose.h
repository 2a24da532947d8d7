// Text for people that may offer options of this program. The options are values, so that each
// interface renders them in its own way: the command line as they are, a job as its fields, and the
// wizard not at all.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

namespace rescue {

// A plain string converts to Prose, and Prose reads as the text for the command line.
// NOLINTBEGIN(google-explicit-constructor)
class Prose {
 public:
  struct Piece {
    std::string text;
    bool is_option = false;      // "--disk", or with a placeholder "--disk DEVICE"
    bool needs_options = false;  // it makes no sense where no option can be given
    bool is_command = false;     // it is meant to be pasted, so it is never wrapped
  };

  Prose();
  Prose(std::string text);
  Prose(std::string_view text);
  Prose(const char* text);
  explicit Prose(const std::vector<Piece>& pieces);
  // Defined in prose.cc, because there are thousands of copies and moves.
  Prose(const Prose&);
  Prose(Prose&&) noexcept;
  Prose& operator=(const Prose&);
  Prose& operator=(Prose&&) noexcept;
  ~Prose();

  const std::string& text() const { return text_; }
  operator const std::string&() const { return text_; }
  bool empty() const { return text_.empty(); }
  std::vector<Piece> pieces() const;

  // Leaves out the pieces that need options. Any other option becomes a plain word.
  std::string WithoutOptions() const;
  // Replaces the name of each option, such as "--disk".
  std::string WithOptionsAs(const std::function<std::string(std::string_view name)>& rename) const;

  Prose& operator+=(const Prose& more);
  friend Prose operator+(Prose first, const Prose& second) { return std::move(first += second); }
  friend bool operator==(const Prose& a, const Prose& b) { return a.text_ == b.text_; }

 private:
  void Append(Piece piece);

  std::string text_;
  std::vector<Piece> pieces_;  // empty for plain text
};
// NOLINTEND(google-explicit-constructor)

std::ostream& operator<<(std::ostream& out, const Prose& prose);

// `markup` must be our own text. In it, <--name> is an option, <$ls -l> is a command without a {},
// [square brackets] enclose what needs options, and each {} stands for the next argument. The
// arguments are never read as markup.
Prose FromMarkup(std::string_view markup, std::initializer_list<Prose> arguments = {});

Prose AsCommand(std::string command);
// Splits the text at its line breaks.
std::vector<Prose> SplitLines(const Prose& prose);

inline Prose AsProse(const Prose& prose) { return prose; }
template <typename T>
Prose AsProse(const T& value) {
  return fmt::format("{}", value);
}

// Offer("add the missing file[, or use <--to-revision> {}]", revision)
template <typename... Arguments>
Prose Offer(fmt::format_string<const Arguments&...> markup, const Arguments&... arguments) {
  const fmt::string_view text = markup;
  return FromMarkup({text.data(), text.size()}, {AsProse(arguments)...});
}

}  // namespace rescue

template <>
struct fmt::formatter<rescue::Prose> : formatter<string_view> {
  auto format(const rescue::Prose& prose, format_context& context) const {
    return formatter<string_view>::format(prose.text(), context);
  }
};
