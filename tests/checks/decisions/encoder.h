// Turns observations into a tree of plain values. Fields that have their default are left out.
#pragma once

#include "tests/checks/decisions/fields.h"
#include "tests/checks/decisions/recording.h"

namespace rescue::decisions {

class Encoder {
 public:
  using Tree = nlohmann::ordered_json;

  // With a table, each member is written once, and is elsewhere named by its label.
  explicit Encoder(bool has_member_table = false) : has_member_table_(has_member_table) {}

  const Tree& member_table() const { return member_table_; }

  // Returns the fields in which `value` differs from `base`.
  template <typename T>
  Tree Changes(const T& value, const T& base) {
    Tree changes = Tree::object();
    Fields<T>::ForEach([&]<typename Field>(const char* name, Field T::* field) {
      if (Encoder().Encode(value.*field) == Encoder().Encode(base.*field)) return;
      if constexpr (requires { sizeof(Fields<Field>); } && !std::same_as<Field, raftlog::Member>) {
        changes[name] = Changes(value.*field, base.*field);
      } else {
        changes[name] = Encode(value.*field);
      }
    });
    return changes;
  }

  template <typename T>
  Tree Encode(const T& value) {
    if constexpr (std::is_enum_v<T>) {
      return WordOf(value);
    } else if constexpr (std::is_arithmetic_v<T>) {
      return value;
    } else {
      return Changes(value, T{});
    }
  }

  template <typename T>
  Tree Encode(const std::optional<T>& value) {
    return value ? Encode(*value) : Tree("none");
  }

  template <typename T>
  Tree Encode(const std::vector<T>& values) {
    Tree list = Tree::array();
    for (const T& value : values) list.push_back(Encode(value));
    return list;
  }

  template <typename Count, typename Unit>
  Tree Encode(std::chrono::duration<Count, Unit> duration) {
    return std::max<Count>(duration.count(), 0);
  }

  // A function cannot be recorded. Its caller has a default for it.
  template <typename Signature>
  Tree Encode(const std::function<Signature>& /*function*/) {
    return nullptr;
  }

  static Tree Encode(const std::string& text) { return text; }
  static Tree Encode(const Prose& prose) { return prose.text(); }
  static Tree Encode(const StepCommand& command) { return command.text(); }
  static Tree Encode(Fact fact) { return fact.name(); }
  static Tree Encode(ErrorKind kind) { return std::to_underlying(kind); }

  // IDs are written as etcd shows them.
  static Tree Encode(std::uint64_t number) {
    constexpr std::uint64_t kLargestCount = std::uint64_t{1} << 44;
    return number <= kLargestCount ? Tree(number) : Tree(fmt::format("{:#x}", number));
  }

  static Tree Encode(const std::map<std::string, Fact>& facts) {
    Tree object = Tree::object();
    for (const auto& [name, fact] : facts) object[name] = fact.name();
    return object;
  }

  static Tree Encode(const std::map<std::string, std::string>& texts) { return texts; }

  // As in a report.
  static Tree Encode(const std::shared_ptr<const etcd::KeyIndex>& keys) {
    return keys ? etcd::KeysToJson(*keys).dump() : "none";
  }

  // Evenly spaced samples of one history are joined: {"2-40/2": 1, "41-87": 2}.
  static Tree Encode(const etcd::HistorySamples& samples) {
    const auto history_of = [](const auto& sample) {
      return sample->second - ChecksumOfSample(sample->first, 0);
    };
    Tree runs = Tree::object();
    for (auto first = samples.begin(); first != samples.end();) {
      auto next = std::next(first);
      const std::uint64_t spacing = next == samples.end() ? 1 : next->first - first->first;
      std::uint64_t last = first->first;
      while (next != samples.end() && next->first == last + spacing &&
             history_of(next) == history_of(first)) {
        last = (next++)->first;
      }
      std::string range = std::to_string(first->first);
      if (last != first->first) range += fmt::format("-{}", last);
      if (last != first->first && spacing > 1) range += fmt::format("/{}", spacing);
      runs[range] = history_of(first);
      first = next;
    }
    return runs;
  }

  Tree Encode(const raftlog::Member& member) {
    Tree fields = Changes(member, raftlog::Member());
    if (!has_member_table_ || fields.empty()) return fields;
    const std::string name = member.name.empty() ? "unnamed" : member.name;
    std::string label = name;
    for (int variant = 2; member_table_.value(label, fields) != fields; ++variant) {
      label = fmt::format("{}.{}", name, variant);
    }
    member_table_[label] = std::move(fields);
    return label;
  }

 private:
  bool has_member_table_;
  Tree member_table_ = Tree::object();
};

}  // namespace rescue::decisions
