// Splits etcd's log into lines and starts.
#include <ranges>

#include "rescue/base/json.h"
#include "rescue/base/text_encoding.h"
#include "rescue/observe/etcd_log.h"

namespace rescue::observe {
namespace {

constexpr std::size_t kMaxLineLength = 2000;
constexpr std::size_t kMaxShownLength = 200;
constexpr std::size_t kMaxPrefixLength = 120;

// A start of etcd 3.5 and later logs the first; one of 3.4 the second.
constexpr std::string_view kStartMarks[] = {"Running: ", "etcd Version: "};
constexpr std::string_view kVersionMarks[] = {R"("etcd-version":")", R"("etcd-version": ")",
                                              "etcd Version: "};
constexpr std::string_view kFatalMarks[] = {R"("level":"fatal")",
                                            R"("level":"panic")",
                                            "\tfatal\t",
                                            "\tpanic\t",
                                            " C | ",
                                            "level=fatal",
                                            "failed to verify flags",
                                            "error verifying flags"};
constexpr std::string_view kFatalPrefixes[] = {
    "panic: ", "fatal error: ", "flag provided but not defined"};

bool HasOneOf(std::string_view line, std::span<const std::string_view> marks) {
  return std::ranges::any_of(marks, [&](std::string_view mark) { return line.contains(mark); });
}

bool IsFatal(std::string_view line) {
  return HasOneOf(line, kFatalMarks) ||
         std::ranges::any_of(kFatalPrefixes, [&](auto prefix) { return line.starts_with(prefix); });
}

std::string TextField(const nlohmann::json& record, const char* name) {
  const auto field = record.is_object() ? record.find(name) : record.end();
  return field != record.end() && field->is_string() ? field->get<std::string>() : "";
}

// Returns the line as etcd wrote it, without what a container runtime or the journal has added.
std::string Unwrap(std::string_view line) {
  if (line.starts_with(R"({"log":)")) {
    const auto record = ParseJson(line);
    return record ? TextField(*record, "log") : "";
  }
  if (line.starts_with('{')) return std::string(line);
  for (const std::string_view end : {" stderr F ", " stdout F ", "]: "}) {
    const std::size_t at = line.substr(0, kMaxPrefixLength).find(end);
    if (at != std::string_view::npos) return std::string(line.substr(at + end.size()));
  }
  return std::string(line);
}

std::string WithoutControls(std::string_view text, std::size_t limit) {
  std::string plain(Trimmed(text.substr(0, limit)));
  std::ranges::replace_if(plain, [](unsigned char c) { return c < ' ' || c > '~'; }, ' ');
  return plain;
}

// Of a structured line, only the message and the error are worth showing.
std::string Summarize(std::string_view line) {
  const auto record = ParseJson(line);
  std::string text = record ? TextField(*record, "msg") : "";
  if (text.empty()) return WithoutControls(line, kMaxShownLength);
  if (const std::string error = TextField(*record, "error"); !error.empty()) text += ": " + error;
  return WithoutControls(text, kMaxShownLength);
}

unsigned VersionIn(const std::string& line) {
  for (const std::string_view mark : kVersionMarks) {
    const std::size_t at = line.find(mark);
    if (at != std::string::npos) return etcd::MinorOf(line.substr(at + mark.size(), 16));
  }
  return 0;
}

}  // namespace

EtcdLog ParseEtcdLog(std::string_view text, bool is_starting) {
  EtcdLog previous;
  EtcdLog newest;
  bool is_in_stack_trace = false;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string line = Unwrap(std::string_view(part));
    if (HasOneOf(line, kStartMarks)) previous = std::exchange(newest, {});
    // A stack trace ends with the next record, which begins with a brace or a year.
    if (line.starts_with('{') || line.starts_with("20")) is_in_stack_trace = false;
    if (line.starts_with("goroutine ")) is_in_stack_trace = true;
    if (is_in_stack_trace || Trimmed(line).empty()) continue;
    if (newest.version == 0) newest.version = VersionIn(line);
    // Go prints a logged panic a second time, without its error.
    const bool repeats = line.starts_with("panic: ") && !newest.log.last_fatal.empty();
    if (IsFatal(line) && !repeats) newest.log.last_fatal = Summarize(line);
    newest.log.lines.push_back(WithoutControls(line, kMaxLineLength));
  }
  const bool has_failed = !newest.log.last_fatal.empty();
  return is_starting && !has_failed && !previous.log.last_fatal.empty() ? previous : newest;
}

}  // namespace rescue::observe
