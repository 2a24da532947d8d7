// Reads what encoder.h writes, and what a person may write in its place.
#pragma once

#include <charconv>

#include "rescue/common/base/text_encoding.h"
#include "tests/checks/decisions/fields.h"
#include "tests/checks/decisions/recording.h"

namespace rescue::decisions {

// Each Read changes the fields of a structure that the tree names, and replaces any other value.
class Decoder {
 public:
  using Tree = nlohmann::json;

  Status ReadMemberTable(const Tree& table) {
    if (!table.is_object()) return Expected("a label for each member");
    for (const auto& [label, fields] : table.items()) {
      RETURN_IF_ERROR(Within(label, ReadFields(fields, members_[label])));
    }
    return {};
  }

  template <typename T>
  Status Read(const Tree& tree, T& value) const {
    if constexpr (std::is_enum_v<T>) {
      return ReadWord(tree, value);
    } else if constexpr (std::is_integral_v<T>) {
      return ReadNumber(tree, value);
    } else {
      return ReadFields(tree, value);
    }
  }

  template <typename T>
  Status Read(const Tree& tree, std::optional<T>& value) const {
    value.reset();
    return tree == "none" ? Status() : Read(tree, value.emplace());
  }

  template <typename T>
  Status Read(const Tree& tree, std::vector<T>& values) const {
    if (!tree.is_array()) return Expected("a list");
    values.clear();
    for (const Tree& item : tree) {
      const std::string position = fmt::format("item {}", values.size() + 1);
      RETURN_IF_ERROR(Within(position, Read(item, values.emplace_back())));
    }
    return {};
  }

  template <typename Count, typename Unit>
  Status Read(const Tree& tree, std::chrono::duration<Count, Unit>& duration) const {
    Count count = 0;
    RETURN_IF_ERROR(ReadNumber(tree, count));
    duration = std::chrono::duration<Count, Unit>(count);
    return {};
  }

  template <typename Signature>
  Status Read(const Tree& /*tree*/, std::function<Signature>& /*function*/) const {
    return Wrong("a function cannot be recorded");
  }

  static Status Read(const Tree& tree, std::string& text) {
    if (!tree.is_string()) return Expected("a text");
    text = tree.get<std::string>();
    return {};
  }

  static Status Read(const Tree& tree, Prose& prose) {
    std::string text;
    RETURN_IF_ERROR(Read(tree, text));
    prose = std::move(text);
    return {};
  }

  // A command is recorded as it is typed. One of etcd-rescue gets its verb and options back.
  static Status Read(const Tree& tree, StepCommand& command) {
    command = {};
    RETURN_IF_ERROR(Read(tree, command.shell));
    const std::vector<std::string> words = WordsOf(command.shell);
    if (words.size() < 2 || words.front() != "etcd-rescue") return {};
    command = RescueCommand(words[1]);
    for (const std::string& word : std::span(words).subspan(2)) {
      if (command.target.empty() && command.options.empty() && !word.starts_with('-')) {
        command.target = word;
      } else {
        command.options.push_back({word});
      }
    }
    return {};
  }

  static Status Read(const Tree& tree, bool& flag) {
    if (!tree.is_boolean()) return Expected("true or false");
    flag = tree.get<bool>();
    return {};
  }

  static Status Read(const Tree& tree, Fact& fact) {
    for (const Fact each : {Fact::Yes(), Fact::No(), Fact::Unknown()}) {
      fact = each;
      if (tree == each.name()) return {};
    }
    return Expected("yes, no or unknown");
  }

  static Status Read(const Tree& tree, ErrorKind& kind) {
    int exit_code = 0;
    RETURN_IF_ERROR(ReadNumber(tree, exit_code));
    kind = static_cast<ErrorKind>(exit_code);
    return {};
  }

  template <typename Value>
  Status Read(const Tree& tree, std::map<std::string, Value>& values) const {
    if (!tree.is_object()) return Expected("names, each with a value");
    values.clear();
    for (const auto& [name, value] : tree.items()) {
      RETURN_IF_ERROR(Within(name, Read(value, values[name])));
    }
    return {};
  }

  static Status Read(const Tree& tree, etcd::HistorySamples& samples) {
    if (!tree.is_object()) return Expected("ranges of revisions, each with a number");
    samples.clear();
    for (const auto& [range, history] : tree.items()) {
      RETURN_IF_ERROR(Within(range, AddSamples(range, history, samples)));
    }
    return {};
  }

  static Status Read(const Tree& tree, std::shared_ptr<const etcd::KeyIndex>& keys) {
    const auto document = ParseJson(tree.is_string() ? tree.get<std::string>() : "");
    keys = document ? etcd::KeysFromJson(*document) : nullptr;
    return keys || tree == "none" ? Status() : Expected("the keys as a report has them");
  }

  Status Read(const Tree& tree, raftlog::Member& member) const {
    member = {};
    if (!tree.is_string()) return ReadFields(tree, member);
    const auto listed = members_.find(tree.get<std::string>());
    if (listed == members_.end()) return Wrong(tree.dump() + " is not listed under `members`");
    member = listed->second;
    return {};
  }

  static Status Wrong(std::string reason) {
    return Fail(ErrorKind::kUsage, "bad-recording", std::move(reason));
  }

  // Puts the name of the enclosing field in front of an error.
  static Status Within(std::string_view field, Status status) {
    if (!status) status.error().Within(field);
    return status;
  }

 private:
  static Status Expected(std::string_view what) { return Wrong(fmt::format("expected {}", what)); }

  static std::optional<std::uint64_t> ParseNumber(std::string_view text, int base = 10) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
    return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
  }

  template <typename T>
  static Status ReadNumber(const Tree& tree, T& value) {
    std::optional<std::uint64_t> number;
    if (tree.is_number_unsigned()) number = tree.get<std::uint64_t>();
    if (const auto* text = tree.get_ptr<const std::string*>(); text && text->starts_with("0x")) {
      number = ParseNumber(std::string_view(*text).substr(2), 16);
    }
    if (!number || !std::in_range<T>(*number)) {
      return Expected(fmt::format("a number from 0 to {}", std::numeric_limits<T>::max()));
    }
    value = static_cast<T>(*number);
    return {};
  }

  template <typename Enum>
  static Status ReadWord(const Tree& tree, Enum& value) {
    std::vector<std::string_view> words;
    for (std::size_t number = 0; number < CountOf<Enum>(); ++number) {
      value = static_cast<Enum>(number);
      if (tree == words.emplace_back(WordOf(value))) return {};
    }
    return Expected(fmt::format("one of {}", fmt::join(words, ", ")));
  }

  template <typename T>
  Status ReadFields(const Tree& tree, T& value) const {
    if (!tree.is_object()) return Expected("fields");
    for (const auto& item : tree.items()) {
      std::vector<std::string_view> names;
      std::optional<Status> read;
      Fields<T>::ForEach([&](const char* name, auto field) {
        if (item.key() == names.emplace_back(name)) read = this->Read(item.value(), value.*field);
      });
      if (!read) read = Wrong(fmt::format("no such field; there are {}", fmt::join(names, ", ")));
      RETURN_IF_ERROR(Within(item.key(), *read));
    }
    return {};
  }

  // `range` is FIRST, FIRST-LAST or FIRST-LAST/SPACING.
  static Status AddSamples(std::string_view range, const Tree& number,
                           etcd::HistorySamples& samples) {
    constexpr std::uint64_t kMostSamples = 10'000;
    const std::size_t slash = range.find('/');
    const std::string_view ends = range.substr(0, slash);
    const std::size_t dash = ends.find('-');
    const auto first = ParseNumber(ends.substr(0, dash));
    const auto last = dash == std::string_view::npos ? first : ParseNumber(ends.substr(dash + 1));
    const auto spacing =
        ParseNumber(slash == std::string_view::npos ? "1" : range.substr(slash + 1));
    if (!first || !last || !spacing || *last < *first || *spacing == 0 ||
        (*last - *first) / *spacing >= kMostSamples) {
      return Expected("FIRST, FIRST-LAST or FIRST-LAST/SPACING, with at most 10000 samples");
    }
    std::uint32_t history = 0;
    RETURN_IF_ERROR(ReadNumber(number, history));
    for (std::uint64_t count = 0; count <= (*last - *first) / *spacing; ++count) {
      const std::uint64_t revision = *first + count * *spacing;
      samples[revision] = ChecksumOfSample(revision, history);
    }
    return {};
  }

  std::map<std::string, raftlog::Member> members_;
};

}  // namespace rescue::decisions
