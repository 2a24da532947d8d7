// The table of causes. The diagnosis, the troubleshooting page and the list of test scenes are all
// derived from it.
#pragma once

#include "rescue/advice/causes/diagnosis.h"

namespace rescue::causes {

struct Situation;

struct Message {
  // As etcd or a client prints it. "...", and N and M as words of their own, match any text.
  std::string_view text;
  std::string_view meaning;
};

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
  std::string_view title;
  std::string_view cure;  // for the manual; indented lines are commands
  std::vector<Message> messages = {};
  Applies applies = Applies::kAlways;
};

// In the order of precedence.
std::span<const Row> AllRows();
// The code must be that of a row.
const Row& RowOf(std::string_view code);

// A message that points to no cause in this table: a slow disk, or a client's fault.
struct OtherMessage {
  std::string_view title;
  Message message;
  std::string_view advice;  // as Row::cure
};
std::span<const OtherMessage> OtherMessages();

// Returns the part of the line that matches a Message::text, or an empty string.
std::string_view Match(std::string_view message, std::string_view line);
// Returns the newest match of one of the row's messages, or an empty string.
std::string FindInLog(const Row& row, std::span<const std::string> lines);

}  // namespace rescue::causes
