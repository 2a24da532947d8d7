// This machine as a running node, for session::Request::live.
#pragma once

#include "rescue/repair/pipeline/live_node.h"

namespace rescue::live {

const session::LiveNode* ThisNode();

}  // namespace rescue::live
