// Substitutes for what the standard libraries of Debian 12, the oldest supported system, lack.
// They are used on every system, so that all builds run the same code.
#pragma once

#include <algorithm>
#include <charconv>  // which a later <chrono> includes
#include <cstdint>
#include <expected>
#include <functional>
#include <ranges>
#include <type_traits>
#include <utility>

namespace rescue::compat {

// std::ranges::contains
template <std::ranges::input_range Range, typename T, typename Projection = std::identity>
constexpr bool Contains(Range&& range, const T& value, Projection projection = {}) {
  return std::ranges::find(range, value, std::move(projection)) != std::ranges::end(range);
}

// std::expected::and_then
template <typename T, typename E, typename Next>
std::invoke_result_t<Next, T> AndThen(std::expected<T, E> result, Next next) {
  if (!result) return std::unexpected(std::move(result).error());
  return next(*std::move(result));
}

template <typename E, typename Next>
std::invoke_result_t<Next> AndThen(std::expected<void, E> result, Next next) {
  if (!result) return std::unexpected(std::move(result).error());
  return next();
}

// std::expected::transform
template <typename T, typename E, typename Change>
std::expected<std::invoke_result_t<Change, T>, E> Transform(std::expected<T, E> result,
                                                            Change change) {
  if (!result) return std::unexpected(std::move(result).error());
  return change(*std::move(result));
}

// The kernel's struct sched_attr, which glibc declares only since version 2.41.
struct SchedAttr {
  std::uint32_t size;
  std::uint32_t sched_policy;
  std::uint64_t sched_flags;
  std::int32_t sched_nice;
  std::uint32_t sched_priority;
  std::uint64_t sched_runtime;
  std::uint64_t sched_deadline;
  std::uint64_t sched_period;
};

}  // namespace rescue::compat
