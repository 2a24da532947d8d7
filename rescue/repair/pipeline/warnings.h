// The warnings that a plan cannot derive from the data alone. Private to this library.
#pragma once

#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

// About the node: its certificates, its configuration, and an unfinished migration.
void AddNodeWarnings(const datadir::Target& target, Planned& planned);

// About the other members, as far as their state is unknown. A script cannot be asked about them, so
// its warning lasts beyond the apply.
void AddMemberWarnings(const Request& request, causes::ApplyPermit permit, Rehearsed& rehearsed);

}  // namespace rescue::session
