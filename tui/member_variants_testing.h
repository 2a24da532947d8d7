// Members that are derived from the recorded ones in tests/fixtures/wizard. For tests only.
#pragma once

#include <filesystem>

#include "rescue/common/base/base.h"

namespace rescue::tui::testing {

// Creates a data directory. The variants are:
//
//   newer-corrupt           a page of its database is destroyed, and its WAL lacks the first writes
//   newer-corrupt-gap       the same, and its WAL begins after the end of the older member's
//   newer-interrupted       a rescue of it was cut short while it was writing
//   third                   the third member, which has all writes of the newer one
//   older-around-newer      the older member, with a newer copy of its own in member.bak
//   older-beside-newer      the same, with that copy in etcd.bak beside the data directory
//   older-rescued           the older member after a mistaken rescue
//   older-rescued-and-used  the same, with 3 writes since
void MakeVariant(const std::string& name, const std::filesystem::path& directory);

}  // namespace rescue::tui::testing
