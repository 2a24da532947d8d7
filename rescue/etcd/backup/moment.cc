#include "rescue/etcd/backup/moment.h"

#include <cctype>
#include <ctime>

namespace rescue::backup {
namespace {

constexpr std::chrono::days kOneDay{1};

// A name may have only a date.
bool HasTimeOfDay(std::int64_t time, bool is_file_time) {
  return is_file_time || (std::chrono::seconds(time) % kOneDay).count() != 0;
}

// Returns an empty string if the time is too vague for the age.
std::string AgeText(const Moment& moment, std::chrono::seconds age) {
  if (moment.by_file) {
    return age < std::chrono::hours(1) ? "" : fmt::format(", at least {} old", FormatAge(age));
  }
  if (!HasTimeOfDay(moment.at, moment.by_file) && age < 2 * kOneDay) return {};
  return age < std::chrono::minutes(2) ? ", taken just now"
                                       : fmt::format(", {} old", FormatAge(age));
}

bool IsDigit(char c) { return std::isdigit(static_cast<unsigned char>(c)) != 0; }

// So many digits, and moves behind them.
std::optional<int> TakeNumber(std::string_view text, std::size_t& at, std::size_t digits) {
  const std::string_view number = text.substr(std::min(at, text.size()), digits);
  if (number.size() < digits || !std::ranges::all_of(number, IsDigit)) return std::nullopt;
  at += digits;
  return ParseInteger<int>(number);
}

struct Date {
  int month = 0;
  int day = 0;
  bool is_ambiguous = false;
};
std::optional<Date> DateOf(std::optional<int> month, std::optional<int> day) {
  if (!month || !day || *month < 1 || *month > 12 || *day < 1 || *day > 31) return std::nullopt;
  return Date{*month, *day};
}

// "2026-11-21", "20261121": the year ends at `at`, which moves behind the day. What stands between
// the numbers is the same, or "29-11-2026_02-15" would be of February.
std::optional<Date> DateAfter(std::string_view path, std::size_t& at) {
  const bool has_separator = at < path.size() && !IsDigit(path[at]);
  std::size_t next = at + (has_separator ? 1 : 0);
  const auto month = TakeNumber(path, next, 2);
  if (has_separator) {
    if (next >= path.size() || path[next] != path[at]) return std::nullopt;
    ++next;
  }
  const auto date = DateOf(month, TakeNumber(path, next, 2));
  if (date) at = next;
  return date;
}

// "29-11-2026": the year starts at `at`. Where only the month can be first, it is.
std::optional<Date> DateBefore(std::string_view path, std::size_t at) {
  constexpr std::size_t kLength = 6;
  if (at < kLength || (at > kLength && IsDigit(path[at - kLength - 1]))) return std::nullopt;
  std::size_t next = at - kLength;
  const auto first = TakeNumber(path, next, 2);
  if (!first || IsDigit(path[next]) || path[next] != path[at - 1]) return std::nullopt;
  ++next;
  const auto second = TakeNumber(path, next, 2);
  auto date = DateOf(second, first);
  if (!date) return DateOf(first, second);
  date->is_ambiguous = first != second && DateOf(first, second);
  return date;
}

// Returns nullopt without a date, and 0 for an ambiguous one.
std::optional<std::int64_t> FindTime(std::string_view path) {
  std::optional<std::int64_t> time;
  for (std::size_t at = 0; at < path.size(); ++at) {
    if (path[at] != '1' && path[at] != '2') continue;
    if (at > 0 && IsDigit(path[at - 1])) continue;
    constexpr std::size_t kUnixDigits = 10;
    const std::size_t end = std::min(path.find_first_not_of("0123456789", at), path.size());
    if (end - at == kUnixDigits && path[at] == '1') {
      time = ParseInteger<std::int64_t>(path.substr(at, kUnixDigits));
      continue;
    }
    std::size_t next = at;
    const auto year = TakeNumber(path, next, 4);
    if (!year || *year < 2000) continue;
    auto date = DateAfter(path, next);
    if (!date) date = DateBefore(path, at);
    if (!date) continue;
    std::tm parts{};
    parts.tm_year = *year - 1900;
    parts.tm_mon = date->month - 1;
    parts.tm_mday = date->day;
    for (int* const field : {&parts.tm_hour, &parts.tm_min, &parts.tm_sec}) {
      std::size_t behind = next;
      if (behind < path.size() && !IsDigit(path[behind])) ++behind;
      const auto number = TakeNumber(path, behind, 2);
      if (!number || *number >= (field == &parts.tm_hour ? 24 : 60)) break;
      *field = *number;
      next = behind;
    }
    time = date->is_ambiguous ? 0 : ::timegm(&parts);
    at = next - 1;
  }
  return time;
}

}  // namespace

etcd::Copy CopyOf(const Moment& moment) {
  etcd::Copy copy =
      etcd::CopyAtRevision("the backup", moment.keys ? moment.keys->revision : moment.revision);
  copy.keys = moment.keys;
  return copy;
}

std::string Describe(const Moment& moment, std::int64_t now) {
  const bool this_year = FormatTime(moment.at, "%Y") == FormatTime(now, "%Y");
  std::string date = FormatTime(moment.at, this_year ? "%-d %B" : "%-d %B %Y");
  if (HasTimeOfDay(moment.at, moment.by_file)) date += FormatTime(moment.at, " %H:%M UTC");
  std::string text = moment.at <= 0   ? "backup of unknown date"
                     : moment.by_file ? fmt::format("backup (file modified {})", date)
                                      : "backup of " + date;
  if (moment.revision > 0) text += fmt::format(", revision {}", moment.revision);
  // An old snapshot may have been copied under a new name.
  if (moment.renewed > 0 && moment.renewed < now &&
      std::chrono::seconds(moment.at - moment.renewed) > 2 * kOneDay) {
    return fmt::format("{}, but its last Kubernetes lease renewal is {} old", text,
                       FormatAge(std::chrono::seconds(now - moment.renewed)));
  }
  if (moment.at > 0 && moment.at <= now)
    text += AgeText(moment, std::chrono::seconds(now - moment.at));
  return text;
}

std::string DescribeTime(std::int64_t time, bool is_file_time) {
  if (time <= 0) return "date unknown";
  return (is_file_time ? "file modified " : "made ") +
         FormatTime(time, HasTimeOfDay(time, is_file_time) ? "%F %H:%M UTC" : "%F");
}

std::int64_t TimeIn(std::string_view path) { return FindTime(path).value_or(0); }

bool HasDate(std::string_view path) { return FindTime(path).has_value(); }

Moment MomentOf(const FileStatus& file, std::string_view path) {
  const std::int64_t named = TimeIn(path);
  return {named != 0 ? named : SecondsOf(file.modified), named == 0};
}

}  // namespace rescue::backup
