// Finds etcd's log on the node, and returns the lines of its newest start. The log is untrusted
// text: it is only ever matched and shown.
#pragma once

#include "rescue/causes/observations.h"
#include "rescue/observe/node_state.h"

namespace rescue::observe {

struct EtcdLog {
  causes::Log log;
  unsigned version = 0;  // that etcd logged at its newest start; 0 if it is unknown
};

// Takes text in the formats of etcd, CRI, Docker and `journalctl -o short-unix`. An etcd in a crash
// loop that `is_starting` has not failed yet, so its previous start is included.
EtcdLog ParseEtcdLog(std::string_view text, bool is_starting);

// A log is left out if the data or the configuration changed after its last line.
EtcdLog ReadEtcdLog(const datadir::Target& target, const NodeView& node,
                    const LocalProcess& process);

}  // namespace rescue::observe
