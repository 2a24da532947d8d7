// Finds etcd's log on the node, and returns the lines of its newest start. The log is untrusted
// text: it is only ever matched and shown.
#pragma once

#include "rescue/live/local/log_lines.h"
#include "rescue/live/local/process_state.h"
#include "rescue/repair/observe/node_state.h"

namespace rescue::live {

// Returns the end of a log file, or an empty string.
std::string ReadLogTail(const FileView& view, const std::string& path);

// A log is left out if the data or the configuration changed after its last line.
EtcdLog ReadEtcdLog(const datadir::Target& target, const observe::NodeView& node,
                    const LocalProcess& process);

// Returns Process::overdue.
std::optional<std::chrono::minutes> FindOverdueStart(const datadir::Target& target,
                                                     const observe::NodeView& node,
                                                     const EtcdLog& log);

}  // namespace rescue::live
