// Reads the text of etcd's log. It is untrusted, and is only ever matched and shown. Private to this
// library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/advice/node/kinds.h"

namespace rescue::live {

struct EtcdLog {
  causes::Log log;
  unsigned version = 0;             // that etcd logged at its newest start; 0 if it is unknown
  std::vector<std::string> recent;  // the lines of the last minute
  TimeNs written = 0;
};

struct LogContext {
  node::LogFormat format = node::LogFormat::kEtcd;
  bool is_running = false;
  // An etcd in a crash loop that is starting has not failed yet, so its previous start counts.
  bool is_starting = false;
  unsigned restarts = 0;               // of a pod's container, by the name of its newest file
  std::string container_failure = {};  // as ContainerState::failure
  std::int64_t now = 0;                // in seconds since 1970
};

// Takes text in the formats of etcd, CRI, Docker and `journalctl -o short-unix`, oldest first. A pod
// has one text for each start.
EtcdLog ParseEtcdLog(const std::vector<std::string>& texts, const LogContext& context);

}  // namespace rescue::live
