// The table of causes. Each has a section in manual/troubleshooting.md, and a test scene.
#pragma once

#include "rescue/advice/causes/diagnosis.h"

namespace rescue::causes {

struct Situation;

// When a row's detector is asked.
enum class Applies {
  kAlways,
  kWithoutExit,  // no outage other than an alarm, on which etcd keeps running
  kWithoutOutage,
  kWithoutAnyCause,
};

struct Row {
  std::string_view code;  // stable
  std::optional<Cause> (*detect)(const Situation&);
  // As etcd or a client prints them. "...", and N and M as words of their own, match any text.
  std::vector<std::string_view> messages = {};
  Applies applies = Applies::kAlways;
};

// In the order of precedence.
std::span<const Row> AllRows();
// The code must be that of a row.
const Row& RowOf(std::string_view code);

// Returns the part of the line that matches one of Row::messages, or an empty string.
std::string_view Match(std::string_view message, std::string_view line);
// Returns the newest match of one of the row's messages, or an empty string.
std::string FindInLog(const Row& row, std::span<const std::string> lines);

}  // namespace rescue::causes
