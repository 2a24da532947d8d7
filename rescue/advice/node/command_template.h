// Renders the templates of the node table, such as "systemctl stop {unit}".
//
// A template is read once, from left to right. A value is quoted where it is inserted and is never
// read again, so it may contain anything.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::node {

// A distinct type, so that a template cannot be printed by mistake.
class Template {
 public:
  constexpr Template() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): the table consists of literals
  constexpr Template(const char* text) : text_(text) {}
  constexpr explicit Template(std::string_view text) : text_(text) {}

  bool empty() const { return text_.empty(); }
  std::string_view source() const { return text_; }

 private:
  std::string_view text_;
};

// The value of a word in braces.
struct Word {
  std::string text = {};
  bool is_shell = false;  // `text` is quoted already, and may be several arguments or none
  std::vector<std::string> more = {};  // further values, for each of which the argument is repeated

  bool is_known() const { return is_shell || !text.empty(); }
};
using Words = std::map<std::string, Word, std::less<>>;

struct RenderedText {
  std::string text;
  std::vector<std::string> unknown;  // the words for which `text` has a placeholder
};

// A value is quoted together with the rest of its argument: --file='/odd place/etcd.yaml'. What a
// command has in quotes is itself a command, for another shell, so a value there is quoted twice.
RenderedText RenderCommand(Template command, const Words& words);
// A sentence may have apostrophes, which are not quotes.
RenderedText RenderSentence(Template sentence, const Words& words);

// Returns what stands for an unknown word: "MEMBER-ID" for "member_id".
std::string PlaceholderOf(std::string_view word);

bool UsesWord(Template text, std::string_view word);
bool UsesWord(const Steps& templates, std::string_view word);

}  // namespace rescue::node
