#include "rescue/repair/guide/wording.h"

#include <cctype>

#include "rescue/common/base/step_list.h"

namespace rescue::guide {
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

using NameForms = std::map<std::string, std::string>;  // by name

bool AreDistinct(const NameForms& forms) {
  std::set<std::string> seen;
  return std::ranges::all_of(forms,
                             [&](const auto& one) { return seen.insert(one.second).second; });
}

// Applies the first rule that keeps these names distinct. Without one, they stay as they are.
NameForms ShortenTogether(const std::set<std::string>& names) {
  NameForms forms;
  const auto takes = [&](const auto& shorten) {
    for (const std::string& name : names) {
      const std::string& form = forms[name] =
          name.size() <= ShortNames::kLongest ? name : shorten(name);
      if (form.empty() || form.size() > ShortNames::kLongest) return false;
    }
    return AreDistinct(forms);
  };
  if (takes(LastWords)) return forms;
  const std::string& first = *names.begin();
  const auto common =
      static_cast<std::size_t>(std::ranges::mismatch(first, *names.rbegin()).in1 - first.begin());
  if (takes([&](const std::string& name) { return ExcerptAndEnd(name, common); })) return forms;
  constexpr std::size_t kLongestName = 256;
  for (std::size_t begin = 0; begin < kLongestName; ++begin) {
    if (takes([&](const std::string& name) { return Excerpt(name, begin); })) return forms;
  }
  for (const std::string& name : names) forms[name] = name;
  return forms;
}

// ---- errors ----

struct TpmRefusal {
  std::string_view code;  // or its beginning; the first row that fits applies
  std::string_view reason;
  std::string_view way;
};
constexpr TpmRefusal kTpmRefusals[] = {
    {"tpm-other-image", "it was sealed for an image with another signing key",
     "or boot that image"},
    {"tpm-pcr-11", "it was already used in this boot, or the image was modified",
     "or reboot this VM with the unmodified image"},
    {"tpm-pcr-", "the VM's boot settings have changed",
     "or boot with the Secure Boot keys, kernel arguments and credentials that it was sealed with"},
    {"tpm-cleared", "the TPM was cleared", "and seal it again later"},
    {"tpm-other", "it was sealed to another TPM", "and seal it again later"}};

const TpmRefusal* FindTpmRefusal(const Error& error) {
  const auto* const found = std::ranges::find_if(
      kTpmRefusals, [&](const TpmRefusal& row) { return error.code.starts_with(row.code); });
  return found == std::end(kTpmRefusals) ? nullptr : found;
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
    if (step.is_verbatim) {
      lines.push_back({std::exchange(number, ""), step.sentence, Style::kPlain, column});
      continue;
    }
    const bool is_command = !step.command.empty();
    const std::string sentence = step.sentence.WithoutOptions();
    const bool is_same_place = is_command && i > 0 && steps[i - 1].place == step.place;
    std::string text = is_same_place ? "" : PlaceText(step.place);
    text += (text.empty() || sentence.empty() ? "" : ", ") + sentence;
    if (!text.empty()) {
      text += is_command || IsHeading(steps, i) ? ":" : text.ends_with('.') ? "" : ".";
      lines.push_back({std::exchange(number, ""), Capitalized(text), Style::kPlain, column});
    }
    if (is_command) {
      lines.push_back(
          {std::exchange(number, ""), step.command.text(), Style::kCommand, column + 4});
    }
  }
}

}  // namespace

ShortNames::ShortNames(const std::vector<std::set<std::string>>& clusters) {
  NameForms all;
  for (std::set<std::string> names : clusters) {
    names.erase("");
    const auto adds_distinctly = [&] {
      NameForms joined = all;
      joined.merge(ShortenTogether(names));
      if (!AreDistinct(joined)) return false;
      all = std::move(joined);
      return true;
    };
    if (adds_distinctly()) continue;
    for (const auto& known : all) names.insert(known.first);
    if (adds_distinctly()) continue;
    for (const std::string& name : names) all.emplace(name, name);
  }
  for (const auto& [name, form] : all) {
    if (name != form) forms_.emplace_back(name, form);
  }
  std::ranges::sort(forms_, std::greater(), [](const auto& form) { return form.first.size(); });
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

std::vector<std::string> WithoutOptions(const std::vector<Prose>& texts) {
  std::vector<std::string> plain;
  plain.reserve(texts.size());
  for (const Prose& text : texts) plain.push_back(text.WithoutOptions());
  return plain;
}

bool IsRefusalOfTpm(const Error& error) { return FindTpmRefusal(error) != nullptr; }

Error ForPeople(Error error) {
  error.hint = error.hint.WithoutOptions();
  if (const TpmRefusal* const refusal = FindTpmRefusal(error)) {
    error.message = fmt::format("the TPM does not release the secret: {}", refusal->reason);
    error.hint = fmt::format("provide the secret yourself, {}", refusal->way);
  }
  if (error.code == "snapshot-hash-mismatch")
    error.message = "the snapshot does not match its checksum";
  return error;
}

std::vector<Line> ErrorLines(const Error& original) {
  const Error error = ForPeople(original);
  std::vector<Line> lines = {Text("Error: " + error.message, Style::kBad)};
  if (!error.steps.empty()) {
    std::ranges::move(StepLines({error.steps}), std::back_inserter(lines));
    return lines;
  }
  if (!error.hint.empty()) lines.push_back(Text(Capitalized(error.hint) + "."));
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

}  // namespace rescue::guide
