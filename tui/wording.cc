#include "tui/wording.h"

#include <cctype>

#include "rescue/common/base/step_list.h"
#include "rescue/repair/session/options.h"

namespace rescue::tui {
namespace {

constexpr std::size_t kNone = std::string_view::npos;

// ---- names ----

std::string WithoutDomain(const std::string& name) {
  const bool is_address = name.find_first_not_of("0123456789.") == kNone;
  return is_address ? name : name.substr(0, name.find('.'));
}

std::string LastWords(const std::string& name) {
  std::string rest = WithoutDomain(name);
  while (rest.size() > ShortNames::kLongest && rest.contains('-'))
    rest.erase(0, rest.find('-') + 1);
  return rest;
}

// Returns as much as fits of the name from `begin` on, with dots for what is left out.
std::string Excerpt(const std::string& name, std::size_t begin) {
  constexpr std::size_t kRoom = ShortNames::kLongest - 6;
  if (name.size() <= ShortNames::kLongest) return name;
  begin = std::min(begin, name.size() - kRoom);
  return (begin > 0 ? "..." : "") + name.substr(begin, kRoom) +
         (begin + kRoom < name.size() ? "..." : "");
}

// For names that differ both at their end and further ahead, as those of two clusters do.
std::string ExcerptAndEnd(const std::string& name, std::size_t begin) {
  constexpr std::size_t kEnd = 11;
  constexpr std::size_t kExcerpt = ShortNames::kLongest - kEnd - 3;
  return name.substr(std::min(begin, name.size() - kEnd), kExcerpt) + "..." +
         name.substr(name.size() - kEnd);
}

// ---- options ----

bool IsOurOption(std::string_view name) {
  return std::ranges::contains(session::AllOptions(), name, &session::Option::name) ||
         std::ranges::contains(std::initializer_list<std::string_view>{"yes", "to", "with-pin",
                                                                       "any-system", "replace"},
                               name);
}

// Returns the position of the first option of ours, or kNone.
std::size_t FindOption(std::string_view text) {
  for (auto at = text.find("--"); at != kNone; at = text.find("--", at + 2)) {
    const std::string_view rest = text.substr(at + 2);
    const auto name = rest.substr(0, rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz-"));
    if (!name.empty() && IsOurOption(name)) return at;
  }
  return kNone;
}

std::string WithoutOptionsInParentheses(std::string text) {
  for (auto open = text.find(" ("); open != kNone; open = text.find(" (", open)) {
    const std::size_t close = text.find(')', open);
    if (close == kNone) break;
    if (FindOption(std::string_view(text).substr(open, close - open)) == kNone) {
      open = close;
    } else {
      text.erase(open, close + 1 - open);
    }
  }
  return text;
}

// Returns the clauses that name no option. Each but the first begins with its separator.
std::string ClausesWithoutOptions(std::string_view text, bool keeps_first) {
  std::string kept;
  for (bool is_first = true; !text.empty(); is_first = false) {
    const std::size_t end = std::min({text.find("; ", 1), text.find(". ", 1), text.size()});
    std::string clause(text.substr(0, end));
    text.remove_prefix(end);
    if (is_first && keeps_first) {
      for (auto at = FindOption(clause); at != kNone; at = FindOption(clause)) clause.erase(at, 2);
    }
    if (FindOption(clause) != kNone) continue;
    kept += is_first || !kept.empty() ? clause : clause.substr(2);
  }
  return kept;
}

// ---- steps ----

std::string PlaceText(const StepPlace& place) {
  switch (place.kind) {
    case StepPlace::Kind::kHere:
      return "on this machine";
    case StepPlace::Kind::kThere:
      return "on that machine";
    case StepPlace::Kind::kMember:
      return "on " + place.name;
    case StepPlace::Kind::kOther:
    case StepPlace::Kind::kLocal:
      break;
  }
  return place.name;
}

void AddSteps(const Steps& steps, std::string number, std::vector<Line>& lines) {
  const int column = number.empty() ? 0 : 3;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Step& step = steps[i];
    const bool is_command = !step.command.empty();
    const bool is_same_place = is_command && i > 0 && steps[i - 1].place == step.place;
    std::string text = is_same_place ? "" : PlaceText(step.place);
    text += (text.empty() || step.sentence.empty() ? "" : ", ") + step.sentence;
    if (!text.empty()) {
      text += is_command || IsHeading(steps, i) ? ":" : text.ends_with('.') ? "" : ".";
      lines.push_back({std::exchange(number, ""), Capitalized(text), Style::kPlain, column});
    }
    if (is_command) {
      lines.push_back({std::exchange(number, ""), step.command, Style::kCommand, column + 4});
    }
  }
}

}  // namespace

ShortNames::ShortNames(std::set<std::string> names) {
  names.erase("");
  const auto takes = [&](const auto& shorten) {
    std::set<std::string> seen;
    for (const std::string& name : names) {
      const std::string form = name.size() <= kLongest ? name : shorten(name);
      if (form.empty() || form.size() > kLongest || !seen.insert(form).second) return false;
    }
    for (const std::string& name : names) {
      if (name.size() > kLongest) forms_.emplace_back(name, shorten(name));
    }
    std::ranges::sort(forms_, std::greater(), [](const auto& form) { return form.first.size(); });
    return true;
  };
  if (takes(LastWords)) return;
  const std::string& first = *names.begin();
  const auto common =
      static_cast<std::size_t>(std::ranges::mismatch(first, *names.rbegin()).in1 - first.begin());
  if (takes([&](const std::string& name) { return ExcerptAndEnd(name, common); })) return;
  constexpr std::size_t kLongestName = 256;
  for (std::size_t begin = 0; begin < kLongestName; ++begin) {
    if (takes([&](const std::string& name) { return Excerpt(name, begin); })) return;
  }
}

std::string ShortNames::In(std::string text) const {
  for (const auto& [name, form] : forms_) {
    for (auto at = text.find(name); at != kNone; at = text.find(name, at + 1)) {
      // It is part of a path or an address there.
      if (at == 0 || text[at - 1] != '/') text.replace(at, name.size(), form);
    }
  }
  return text;
}

std::string WithoutOptions(std::string_view text) {
  if (FindOption(text) == kNone) return std::string(text);
  return ClausesWithoutOptions(WithoutOptionsInParentheses(std::string(text)),
                               /*keeps_first=*/true);
}

std::vector<Line> ErrorLines(const Error& error) {
  std::vector<Line> lines = {Text("Error: " + WithoutOptions(error.message), Style::kBad)};
  if (!error.steps.empty()) {
    std::ranges::move(StepLines({error.steps}), std::back_inserter(lines));
    return lines;
  }
  const std::string hint =
      ClausesWithoutOptions(WithoutOptionsInParentheses(error.hint), /*keeps_first=*/false);
  if (!hint.empty()) lines.push_back(Text(Capitalized(hint) + "."));
  return lines;
}

std::vector<Line> StepLines(const std::vector<Steps>& items) {
  std::vector<Line> lines;
  for (std::size_t i = 0; i < items.size(); ++i) {
    AddSteps(items[i], items.size() > 1 ? fmt::format("{}.", i + 1) : "", lines);
  }
  return lines;
}

std::string Capitalized(std::string text) {
  // Names, and etcd's own, keep their spelling.
  const std::string_view word = std::string_view(text).substr(0, text.find_first_of(" ,"));
  const bool is_plain_word = word.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == kNone;
  if (!word.empty() && is_plain_word && word != "etcd") {
    text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
  }
  return text;
}

}  // namespace rescue::tui
