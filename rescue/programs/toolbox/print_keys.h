// Prints a listing of keys piece by piece, so that its text is never in memory as a whole.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/etcd/mvcc/key_listing.h"
#include "rescue/programs/shared/output.h"

namespace rescue::cli {

void PrintKeys(const etcd::KeyListing& listing, Console& out);
// The keys go into the empty list "keys" of one of the document's objects.
void PrintKeysInDocument(const etcd::KeyListing& listing, const nlohmann::json& document,
                         Console& out);

}  // namespace rescue::cli
