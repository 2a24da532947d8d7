// The survivor's new state from a backup, and from what its WAL has after it.
#pragma once

#include "rescue/repair/pipeline/change.h"

namespace rescue::session {

std::unique_ptr<Change> FromBackup();

}  // namespace rescue::session
