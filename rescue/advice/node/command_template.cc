#include "rescue/advice/node/command_template.h"

#include <cctype>

namespace rescue::node {
namespace {

// Returns the name of the word with which `text` begins. The braces of JSON and of kubectl's
// jsonpath are no words.
std::optional<std::string_view> LeadingWord(std::string_view text) {
  if (!text.starts_with('{')) return std::nullopt;
  const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", 1);
  if (end == 1 || end == std::string_view::npos || text[end] != '}') return std::nullopt;
  return text.substr(1, end - 1);
}

bool BelongsToArgument(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
         std::string_view("-_+.:/@%").contains(c);
}

class TemplateRenderer {
 public:
  TemplateRenderer(const Words& words, bool has_quotes) : words_(words), has_quotes_(has_quotes) {}

  RenderedText Run(std::string_view rest) {
    while (!rest.empty()) {
      if (const auto word = LeadingWord(rest)) {
        AddWord(*word);
        rest.remove_prefix(word->size() + 2);
      } else {
        AddCharacter(rest.front());
        rest.remove_prefix(1);
      }
    }
    EndArgument();
    return std::move(result_);
  }

 private:
  void AddWord(std::string_view name) {
    const auto found = words_.find(name);
    if (found == words_.end() || !found->second.is_known()) {
      AddText(PlaceholderOf(name));
      if (!compat::Contains(result_.unknown, name)) result_.unknown.emplace_back(name);
    } else if (found->second.is_shell) {
      EndArgument();
      result_.text += found->second.text;
    } else {
      const std::string before = arguments_.front();
      AddText(found->second.text);
      for (const std::string& value : found->second.more) arguments_.push_back(before + value);
    }
  }

  void AddText(std::string_view text) {
    for (std::string& argument : arguments_) argument += text;
  }

  void AddCharacter(char c) {
    if (BelongsToArgument(c)) {
      AddText({&c, 1});
      return;
    }
    EndArgument();
    result_.text += c;
    if (c == quote_) {
      quote_ = 0;
    } else if (has_quotes_ && quote_ == 0 && (c == '\'' || c == '"')) {
      quote_ = c;
    }
  }

  void EndArgument() {
    if (arguments_.front().empty()) return;
    for (std::string& argument : arguments_) {
      const std::string quoted = ShellWord(argument);
      // The surrounding quotes are closed before it, and opened again after it.
      const bool is_nested = quote_ != 0 && quoted != argument;
      argument = is_nested ? quote_ + ShellWord(quoted) + quote_ : quoted;
    }
    result_.text += fmt::to_string(fmt::join(arguments_, " "));
    arguments_ = {""};
  }

  const Words& words_;
  bool has_quotes_;
  RenderedText result_;
  std::vector<std::string> arguments_ = {""};  // one and its repetitions, until its end is seen
  char quote_ = 0;                             // the one that is open
};

}  // namespace

RenderedText RenderCommand(Template command, const Words& words) {
  return TemplateRenderer(words, /*has_quotes=*/true).Run(command.source());
}

RenderedText RenderSentence(Template sentence, const Words& words) {
  return TemplateRenderer(words, /*has_quotes=*/false).Run(sentence.source());
}

std::string PlaceholderOf(std::string_view word) {
  std::string placeholder;
  for (const char c : word) {
    placeholder += c == '_' ? '-' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return placeholder;
}

bool UsesWord(Template text, std::string_view word) {
  return compat::Contains(RenderSentence(text, {}).unknown, word);
}

bool UsesWord(const Steps& templates, std::string_view word) {
  return std::ranges::any_of(templates, [&](const Step& step) {
    return UsesWord(Template(step.sentence.text()), word) ||
           UsesWord(Template(step.command.shell), word);
  });
}

}  // namespace rescue::node
