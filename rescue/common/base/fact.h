// A statement about the world that is proven, disproven or unknown.
//
// A Fact does not convert to bool, and has no operator `!`. Every decision therefore has to say
// what it does when the fact is unknown.
#pragma once

#include <optional>
#include <string_view>

namespace rescue {

class Fact {
 public:
  constexpr Fact() = default;  // unknown

  static constexpr Fact Yes() { return Fact(Value::kYes); }
  static constexpr Fact No() { return Fact(Value::kNo); }
  static constexpr Fact Unknown() { return {}; }
  // For an observation that was made, and so has proven one or the other.
  static constexpr Fact Observed(bool is_true) { return is_true ? Yes() : No(); }
  static constexpr Fact Observed(std::optional<bool> is_true) {
    return is_true.has_value() ? Observed(*is_true) : Unknown();
  }

  constexpr bool is_yes() const { return value_ == Value::kYes; }
  constexpr bool is_no() const { return value_ == Value::kNo; }
  constexpr bool is_unknown() const { return value_ == Value::kUnknown; }

  // "yes", "no" or "unknown"
  constexpr std::string_view name() const { return is_yes() ? "yes" : is_no() ? "no" : "unknown"; }

  constexpr bool operator==(const Fact&) const = default;

 private:
  enum class Value : unsigned char { kUnknown, kNo, kYes };
  constexpr explicit Fact(Value value) : value_(value) {}

  Value value_ = Value::kUnknown;
};

}  // namespace rescue
