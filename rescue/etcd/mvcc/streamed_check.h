// Checks every page of a database that arrives as a stream, such as a running member's snapshot.
// The leaves of the key bucket, which are nearly all of the file, are not kept in memory.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// Returns the next bytes of the file, which are valid until the next call. An error ends the stream.
using NextBytes = std::function<Result<ByteView>()>;

// Errors: those of `next`; kDataDamaged for a database on which etcd could crash.
Status CheckStreamedDatabase(const NextBytes& next);

}  // namespace rescue::etcd
