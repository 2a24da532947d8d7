// One line of a log, without what a container runtime, the journal or a supervisor has added.
// Private to this library.
#pragma once

#include "rescue/advice/node/kinds.h"

namespace rescue::live {

struct LogRecord {
  enum class Source { kEtcd, kSystemd, kOtherComponent };
  Source source = Source::kEtcd;
  std::string text;
  std::int64_t time = 0;    // in seconds since 1970; 0 if the line has none
  bool is_partial = false;  // the next line continues it
};

LogRecord ReadLogRecord(std::string_view line, node::LogFormat format);

// Returns the message and the error of a structured line, or else the whole line.
std::string MessageOfRecord(std::string_view text);

}  // namespace rescue::live
