#include "tests/checks/decisions/yaml_text.h"

#include <ranges>

namespace rescue::decisions {
namespace {

using YamlTree = nlohmann::ordered_json;

constexpr std::size_t kColumns = 100;

// Whether a text reads back as the same text without quotes. `is_in_flow`: within brackets.
bool NeedsNoQuotes(std::string_view text, bool is_in_flow) {
  const std::string_view punctuation = is_in_flow ? " -_./:=()" : " -_./:=(),;'`";
  const auto is_letter_or_digit = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0;
  };
  const auto is_safe = [&](char c) { return is_letter_or_digit(c) || punctuation.contains(c); };
  constexpr std::string_view kKeywords[] = {"true", "false", "null", "Null", "NULL"};
  const bool is_number = text.find_first_not_of("0123456789") == std::string_view::npos;
  return !is_number && (is_letter_or_digit(text.front()) || text.front() == '/') &&
         std::ranges::all_of(text, is_safe) && !text.contains(": ") && !text.ends_with(':') &&
         !text.ends_with(' ') && !compat::Contains(kKeywords, text);
}

std::string Scalar(const YamlTree& value, bool is_in_flow) {
  const auto* text = value.get_ptr<const std::string*>();
  if (text != nullptr && NeedsNoQuotes(*text, is_in_flow)) return *text;
  return value.dump(-1, ' ', false, YamlTree::error_handler_t::replace);
}

std::string Key(const std::string& name) { return Scalar(name, /*is_in_flow=*/true) + ":"; }

std::string Flow(const YamlTree& tree) {
  if (tree.is_primitive()) return Scalar(tree, /*is_in_flow=*/true);
  std::vector<std::string> items;
  for (const auto& item : tree.items()) {
    items.push_back((tree.is_object() ? Key(item.key()) + " " : "") + Flow(item.value()));
  }
  const std::string_view brackets = tree.is_object() ? "{}" : "[]";
  return fmt::format("{}{}{}", brackets[0], fmt::join(items, ", "), brackets[1]);
}

bool IsBlockText(const YamlTree& value) {
  const auto* text = value.get_ptr<const std::string*>();
  return text != nullptr && text->ends_with('\n') && !text->ends_with("\n\n") &&
         !text->starts_with(' ') && !text->starts_with('\n');
}

std::string BlockText(const std::string& text, std::size_t indent) {
  std::string block = " |\n";
  for (const auto line :
       std::string_view(text).substr(0, text.size() - 1) | std::views::split('\n')) {
    block += fmt::format("{:{}}{}\n", "", line.empty() ? 0 : indent, std::string_view(line));
  }
  return block;
}

bool IsShortScalar(const YamlTree& value) {
  constexpr std::size_t kLongest = 40;
  return value.is_primitive() && !IsBlockText(value) && Flow(value).size() <= kLongest;
}

// Returns a collection of scalars in brackets, on as many lines as it takes.
std::string WrappedFlow(const YamlTree& tree, std::size_t column) {
  std::string text = tree.is_object() ? " {" : " [";
  const std::size_t indent = column + text.size();
  column = indent;
  for (const auto& item : tree.items()) {
    const std::string entry = (tree.is_object() ? Key(item.key()) + " " : "") + Flow(item.value());
    if (column > indent) {
      const bool fits = column + entry.size() + 3 <= kColumns;
      text += fits ? ", " : fmt::format(",\n{:{}}", "", indent);
      column = fits ? column + 2 : indent;
    }
    text += entry;
    column += entry.size();
  }
  return text + (tree.is_object() ? "}\n" : "]\n");
}

std::string Block(const YamlTree& tree, std::size_t indent);

// Returns what follows "KEY:" or "-", which ends at `column`.
std::string Value(const YamlTree& value, std::size_t column, std::size_t indent, bool is_in_list) {
  if (IsBlockText(value)) return BlockText(value.get<std::string>(), indent);
  if (value.is_primitive()) return fmt::format(" {}\n", Scalar(value, /*is_in_flow=*/false));
  const std::string flow = Flow(value);
  if (column + flow.size() < kColumns || value.empty()) return fmt::format(" {}\n", flow);
  if (std::ranges::all_of(value, IsShortScalar)) return WrappedFlow(value, column);
  const std::string block = Block(value, indent);
  return is_in_list ? block.substr(indent - 1) : "\n" + block;
}

std::string Block(const YamlTree& tree, std::size_t indent) {
  std::string text;
  for (const auto& item : tree.items()) {
    const std::string head = std::string(indent, ' ') + (tree.is_object() ? Key(item.key()) : "-");
    text += head + Value(item.value(), head.size(), indent + 2, tree.is_array());
  }
  return text;
}

}  // namespace

std::string YamlText(const nlohmann::ordered_json& document) { return Block(document, 0); }

}  // namespace rescue::decisions
