// Notices that etcd's static pod manifest was moved out of kubelet's directory.
//
// Moving it normally stops etcd. But a kubelet that has not reached the API server since it started
// never stops a pod, so on a node that rebooted during the outage etcd keeps running. Either way,
// kubelet does not start etcd again until the manifest is back.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// If the manifest is not in kubelet's directory, records that in `layout`, and gives its kind the
// commands that stop and start etcd now. `top` is the node's root in `root`, and `process` is the
// running etcd, or 0.
void NoticeMovedManifest(const FileView& root, std::string_view top, int process, Layout& layout);

}  // namespace rescue::node
