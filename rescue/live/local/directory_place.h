// A data directory of this machine, under the locks that etcd itself takes. A running etcd is left
// alone while its files are read, and is killed for the write (local_etcd.h). If etcd is in a
// crash loop, the locks are taken between two of its starts.
#pragma once

#include "rescue/repair/pipeline/place.h"

namespace rescue::live {

std::unique_ptr<session::Place> DirectoryPlace(const session::Context& context);

}  // namespace rescue::live
