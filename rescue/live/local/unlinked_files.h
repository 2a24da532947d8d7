// Files that were deleted under an etcd that runs: as long as it lives, it has their only copy.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::live {

// Error kRefused "deleted-files", with the commands that put them back, when an etcd has files of
// this data directory open that are no longer there.
Status RefuseDeleted(const std::string& directory);

}  // namespace rescue::live
