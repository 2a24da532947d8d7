// Damage in a backend that an etcd may go on writing to.
#pragma once

#include "rescue/base/base.h"
#include "rescue/base/file.h"

namespace rescue::etcd {

// One line about a page or record that is damaged for certain; empty: there is none. All pages are
// read while etcd changes them, which alone makes many look damaged. Errors: those of bolt::Check.
Result<std::string> FindDamage(const FileView& data, std::string_view path);

}  // namespace rescue::etcd
