// The command undo: find, unlock, roll back the newest journal, close. Private to this library.
#pragma once

#include "rescue/repair/session/instances.h"

namespace rescue::session {

Status Undo(Session& session);

}  // namespace rescue::session
