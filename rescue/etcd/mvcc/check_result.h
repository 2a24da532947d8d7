// The result of one check of a database. A check that could not be made has not passed, so there
// are three values, and none of them converts to bool.
#pragma once

#include <string>
#include <utility>

namespace rescue::etcd {

class [[nodiscard]] CheckResult {
 public:
  static CheckResult Passed() { return {Value::kPassed, {}}; }
  // The check gave up, or has found something that an intact database can show, too.
  static CheckResult Inconclusive(std::string reason) {
    return {Value::kInconclusive, std::move(reason)};
  }
  static CheckResult Failed(std::string reason) { return {Value::kFailed, std::move(reason)}; }

  bool has_passed() const { return value_ == Value::kPassed; }
  bool is_inconclusive() const { return value_ == Value::kInconclusive; }
  bool has_failed() const { return value_ == Value::kFailed; }
  const std::string& reason() const { return reason_; }

  // Keeps the worse of the two results, and of two equal ones the first.
  void Add(CheckResult other) {
    if (other.value_ > value_) *this = std::move(other);
  }

 private:
  enum class Value : unsigned char { kPassed, kInconclusive, kFailed };
  CheckResult(Value value, std::string reason) : value_(value), reason_(std::move(reason)) {}

  Value value_;
  std::string reason_;
};

}  // namespace rescue::etcd
