// Sources: systemd.syntax(7), and EnvironmentFile= in systemd.exec(5).
#include "rescue/advice/node/unit_syntax.h"

#include <ranges>

#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kUnclosedQuote = "a closing quote is missing";

bool HasUnclosedQuote(std::string_view text) {
  char quote = '\0';
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == quote) {
      quote = '\0';
    } else if (quote == '\0' && (text[at] == '"' || text[at] == '\'')) {
      quote = text[at];
    }
  }
  return quote != '\0';
}

// Without a data directory, etcd derives one from its name.
bool MayNameData(std::string_view line) {
  const std::string lower = LowerCase(std::string(line));
  return std::ranges::any_of(std::array{"dir", "name", "config", "environmentfile"},
                             [&](const char* word) { return lower.contains(word); });
}

}  // namespace

std::vector<UnitLine> SplitUnit(std::string_view text) {
  std::vector<UnitLine> lines;
  UnitLine whole;
  const auto finish = [&] {
    const std::string line(Trimmed(std::exchange(whole.text, "")));
    if (line.starts_with('[')) {
      whole.section = line;
    } else if (!line.empty()) {
      lines.push_back({whole.number, whole.section, line});
    }
  };
  int number = 0;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    ++number;
    if (Trimmed(line).starts_with('#') || Trimmed(line).starts_with(';')) continue;
    if (whole.text.empty()) whole.number = number;
    whole.text += line;
    if (whole.text.ends_with('\\')) {
      whole.text.back() = ' ';
    } else {
      finish();
    }
  }
  // The file may end inside a continued line.
  finish();
  return lines;
}

std::optional<ConfigurationFault> FindFaultInUnit(const std::string& file, const UnitLine& line,
                                                  bool is_drop_in) {
  const auto fault = [&](std::string_view reason, bool is_ignored = true) {
    return ConfigurationFault{file, line.number, std::string(reason), is_ignored,
                              MayNameData(line.text)};
  };
  if (line.text.starts_with("--")) {
    return fault(
        "systemd ignores this flag, because the line before it does not end with a backslash");
  }
  const std::string_view key = Trimmed(std::string_view(line.text).substr(0, line.text.find('=')));
  if (key != "ExecStart" && key != "Environment" && key != "EnvironmentFile") return {};
  if (is_drop_in && line.section != "[Service]") {
    return fault(fmt::format("systemd ignores {}= outside the section [Service]", key));
  }
  if (key == "EnvironmentFile" || !HasUnclosedQuote(line.text)) return {};
  return fault(kUnclosedQuote, /*is_ignored=*/key == "Environment");
}

std::optional<ConfigurationFault> FindFaultInVariables(const std::string& file,
                                                       std::string_view text) {
  for (std::size_t begin = 0; begin < text.size();) {
    std::size_t end = std::min(text.find('\n', begin), text.size());
    const std::string_view line = Trimmed(text.substr(begin, end - begin));
    const auto fault = [&](std::string_view reason, bool is_ignored = false) {
      return ConfigurationFault{file, static_cast<int>(LineAt(text, begin)), std::string(reason),
                                is_ignored, MayNameData(line)};
    };
    const std::size_t equals = line.find('=');
    const bool is_comment = line.starts_with('#') || line.starts_with(';');
    if (line.starts_with("ETCD_") && equals == std::string_view::npos) {
      return fault("expected NAME=VALUE", /*is_ignored=*/true);
    }
    const std::string_view value =
        is_comment || equals == std::string_view::npos ? "" : Trimmed(line.substr(equals + 1));
    // A quoted value may have several lines, but then none of them sets a variable of etcd.
    if (value.starts_with('"') || value.starts_with('\'')) {
      const auto open = static_cast<std::size_t>(value.data() - text.data());
      const std::size_t close = text.find(value.front(), open + 1);
      if (close == std::string_view::npos || text.substr(open, close - open).contains("\nETCD_")) {
        return fault(kUnclosedQuote);
      }
      end = std::min(text.find('\n', close), text.size());
    }
    begin = end + 1;
  }
  return std::nullopt;
}

}  // namespace rescue::node
