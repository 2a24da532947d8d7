#include "rescue/common/base/prose.h"

#include <algorithm>
#include <ostream>

namespace rescue {

Prose::Prose() = default;
Prose::Prose(std::string text) : text_(std::move(text)) {}
Prose::Prose(std::string_view text) : text_(text) {}
Prose::Prose(const char* text) : text_(text) {}
Prose::Prose(const Prose&) = default;
Prose::Prose(Prose&&) noexcept = default;
Prose& Prose::operator=(const Prose&) = default;
Prose& Prose::operator=(Prose&&) noexcept = default;
Prose::~Prose() = default;

Prose::Prose(const std::vector<Piece>& pieces) {
  for (const Piece& piece : pieces) Append(piece);
}

std::vector<Prose::Piece> Prose::pieces() const {
  return pieces_.empty() && !text_.empty() ? std::vector<Piece>{{text_}} : pieces_;
}

void Prose::Append(Piece piece) {
  if (piece.text.empty()) return;
  const bool stays_plain =
      pieces_.empty() && !piece.is_option && !piece.needs_options && !piece.is_command;
  if (!stays_plain && pieces_.empty()) pieces_ = pieces();
  text_ += piece.text;
  if (!stays_plain) pieces_.push_back(std::move(piece));
}

Prose& Prose::operator+=(const Prose& more) {
  for (Piece& piece : more.pieces()) Append(std::move(piece));
  return *this;
}

std::string Prose::WithoutOptions() const {
  if (pieces_.empty()) return text_;
  std::string text;
  for (const Piece& piece : pieces_) {
    if (piece.needs_options) continue;
    // The first piece that remains may begin with what separated it from the one before.
    const char* const skipped = piece.is_option ? "-" : text.empty() ? ";,.: " : "";
    text += piece.text.substr(std::min(piece.text.find_first_not_of(skipped), piece.text.size()));
  }
  return text;
}

std::string Prose::WithOptionsAs(
    const std::function<std::string(std::string_view name)>& rename) const {
  std::string text;
  for (const Piece& piece : pieces()) {
    const std::string name = piece.is_option ? piece.text.substr(0, piece.text.find(' ')) : "";
    text += (piece.is_option ? rename(name) : "") + piece.text.substr(name.size());
  }
  return text;
}

std::ostream& operator<<(std::ostream& out, const Prose& prose) { return out << prose.text(); }

Prose AsCommand(std::string command) {
  return Prose(std::vector<Prose::Piece>{{.text = std::move(command), .is_command = true}});
}

std::vector<Prose> SplitLines(const Prose& prose) {
  std::vector<Prose> lines(1);
  for (Prose::Piece& piece : prose.pieces()) {
    const std::string text = std::move(piece.text);
    for (std::size_t begin = 0; begin <= text.size(); begin += piece.text.size() + 1) {
      if (begin > 0) lines.emplace_back();
      piece.text = text.substr(begin, text.find('\n', begin) - begin);
      lines.back() += Prose(std::vector{piece});
    }
  }
  return lines;
}

Prose FromMarkup(std::string_view markup, std::initializer_list<Prose> arguments) {
  std::vector<Prose::Piece> pieces(1);
  bool needs_options = false;
  const auto begin_piece = [&](bool is_option) {
    pieces.push_back({"", is_option, needs_options});
  };
  const Prose* argument = arguments.begin();
  for (; !markup.empty(); markup.remove_prefix(1)) {
    const char letter = markup.front();
    if (letter == '[' || letter == ']') {
      needs_options = letter == '[';
      begin_piece(false);
    } else if (markup.starts_with("<$")) {
      begin_piece(false);
      pieces.back().is_command = true;
      markup.remove_prefix(1);
    } else if (markup.starts_with("<--") ||
               (letter == '>' && (pieces.back().is_option || pieces.back().is_command))) {
      begin_piece(letter == '<');
    } else if (markup.starts_with("{}") && argument != arguments.end()) {
      for (Prose::Piece& piece : (argument++)->pieces()) {
        piece.needs_options = piece.needs_options || needs_options;
        pieces.push_back(std::move(piece));
      }
      begin_piece(false);
      markup.remove_prefix(1);
    } else {
      pieces.back().text += letter;
    }
  }
  return Prose(pieces);
}

}  // namespace rescue
