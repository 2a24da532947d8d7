// Damage in a backend that an etcd may go on writing to.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/check.h"

namespace rescue::etcd {

// One line about a page or record that is damaged for certain; empty: there is none. All pages are
// read while etcd changes them, which alone makes many look damaged. Errors: those of bolt::Check.
// `last_check` gets the report of the last pass over all pages.
Result<std::string> FindDamage(const FileView& data, std::string_view path,
                               std::optional<bolt::CheckReport>* last_check = nullptr);

}  // namespace rescue::etcd
